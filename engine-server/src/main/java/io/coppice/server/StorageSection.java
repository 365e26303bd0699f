package io.coppice.server;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import java.math.BigDecimal;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the configuration's {@code storage_configuration}. Stateless. */
public final class StorageSection {
  private static final String KEY = "storage_configuration/";
  private static final String PRIORITY = "/volume_priority";

  /**
   * The keys of the section. Those of a disk depend on its type, and are checked when it is read.
   */
  static final String KEYS =
      KEY
          + "(disks/[^/]+/.+|policies/[^/]+/(move_factor|volumes/[^/]+/(disk(/[0-9]+)?|max_data_part_size_bytes"
          + "|prefer_not_to_merge|perform_ttl_move_on_insert|load_balancing|least_used_ttl_ms|volume_priority)))";

  private static final String OF_S3 =
      EndpointSection.KEYS + "|metadata_path|s3_retry_attempts|object_storage_type|metadata_type";

  /** Keys that change nothing here; docs/operations/storage.md has the reasons. */
  private static final String HARMLESS = "skip_access_check";

  private static final Pattern SIZE =
      Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,9})?)(?:([KMGT])(i?))?");

  private StorageSection() {}

  /**
   * Notes the order of the volumes in a file, which sorted keys lose, as their priorities. Volumes
   * with a priority of their own come first.
   */
  static void keepOrder(String path, List<String> names, Map<String, String> values) {
    if ((path + "/").startsWith(KEY) && Set.copyOf(names).size() < names.size()) {
      throw EngineException.of(
          ErrorCode.EXCESSIVE_ELEMENT_IN_CONFIG,
          "the configuration's %s has a key twice; write each key once, and give several"
              + " disks as a list, as in disk: [a, b]",
          path);
    }
    if (path.matches(KEY + "policies/[^/]+/volumes")) {
      List<String> keys = names.stream().map(name -> path + "/" + name + PRIORITY).toList();
      long last = keys.stream().filter(values::containsKey).count();
      for (String key : keys) {
        if (!values.containsKey(key)) {
          values.put(key, Long.toString(++last));
        }
      }
    }
  }

  /**
   * The disks and policies.
   *
   * @throws EngineException UNKNOWN_ELEMENT_IN_CONFIG, INVALID_CONFIG_PARAMETER
   */
  public static StorageConfig read(ServerConfig config) {
    StorageConfig storage = StorageConfig.NONE;
    for (String name : config.names(KEY + "disks")) {
      String key = KEY + "disks/" + name + "/";
      if (name.equals(DiskConfig.DEFAULT)) {
        requireKeys(
            config, key, "the disk default, whose directory is path", "keep_free_space_bytes");
        storage = storage.withKeepFreeBytes(size(config, key + "keep_free_space_bytes"));
      } else {
        storage = storage.withDisk(disk(config, name, key));
      }
    }
    for (String name : config.names(KEY + "policies")) {
      storage = storage.withPolicy(policy(config, name, KEY + "policies/" + name + "/"));
    }
    return storage;
  }

  private static DiskConfig disk(ServerConfig config, String name, String key) {
    String type = config.text(key + "type").orElse("local");
    return switch (type) {
      case "local" -> {
        requireKeys(config, key, "a local disk", "type|path|keep_free_space_bytes");
        yield DiskConfig.local(name, path(config, key + "path"))
            .withKeepFreeBytes(size(config, key + "keep_free_space_bytes"));
      }
      case "s3", "object_storage" -> s3(config, name, key, type);
      case "cache" -> cache(config, name, key);
      default -> throw unsupported(config, key + "type", "local, s3, object_storage and cache");
    };
  }

  private static DiskConfig s3(ServerConfig config, String name, String key, String type) {
    if (!config.text(key + "object_storage_type").orElse(type).equals("s3")) {
      throw unsupported(config, key + "object_storage_type", "s3");
    }
    if (!config.text(key + "metadata_type").orElse("local").equals("local")) {
      throw unsupported(config, key + "metadata_type", "local");
    }
    requireKeys(config, key, "an S3 disk", "type|" + OF_S3);

    DiskConfig.S3 disk = DiskConfig.s3(name, EndpointSection.read(config, key));
    if (config.text(key + "metadata_path").isPresent()) {
      disk = disk.withMetadataPath(path(config, key + "metadata_path"));
    }
    return config.text(key + "s3_retry_attempts").isPresent()
        ? disk.withRetries(config.number(key + "s3_retry_attempts", 0, 0, Integer.MAX_VALUE))
        : disk;
  }

  private static DiskConfig cache(ServerConfig config, String name, String key) {
    requireKeys(config, key, "a cache disk", "type|disk|path|max_size");
    long sizeBytes = size(config, key + "max_size");
    if (sizeBytes == 0) {
      throw config.wrong(key + "max_size", "a size above 0, such as 10Gi");
    }
    return DiskConfig.cache(
        name,
        config.text(key + "disk").orElseThrow(() -> config.wrong(key + "disk", "an S3 disk")),
        path(config, key + "path"),
        sizeBytes);
  }

  private static void requireKeys(ServerConfig config, String key, String kind, String known) {
    for (String rest : config.below(key.substring(0, key.length() - 1)).keySet()) {
      if (!rest.matches(known + "|" + HARMLESS)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
            "the configuration has %s, which is not supported for %s; docs/operations/storage.md has the keys",
            key + rest,
            kind);
      }
    }
  }

  private static EngineException unsupported(ServerConfig config, String key, String supported) {
    return EngineException.of(
        ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
        "the configuration's %s is '%s', which is not supported; the supported values are: %s",
        key,
        config.text(key).orElse(""),
        supported);
  }

  private static Path path(ServerConfig config, String key) {
    try {
      return config
          .text(key)
          .map(Path::of)
          .filter(Path::isAbsolute)
          .orElseThrow(() -> config.wrong(key, "an absolute path"));
    } catch (InvalidPathException e) {
      throw config.wrong(key, "an absolute path");
    }
  }

  /** Bytes, with a suffix such as K for 1000 or Ki for 1024; 0 if the key is missing. */
  private static long size(ServerConfig config, String key) {
    Matcher size = SIZE.matcher(config.text(key).orElse("0"));
    if (size.matches()) {
      BigDecimal bytes = new BigDecimal(size.group(1));
      if (size.group(2) != null) {
        BigDecimal base = BigDecimal.valueOf(size.group(3).isEmpty() ? 1000 : 1024);
        bytes = bytes.multiply(base.pow(1 + "KMGT".indexOf(size.group(2))));
      }
      if (bytes.toBigInteger().bitLength() < Long.SIZE - 1) {
        return bytes.longValue();
      }
    }
    throw config.wrong(key, "a number of bytes, such as 1000000 or 10Gi");
  }

  private static StoragePolicy policy(ServerConfig config, String name, String key) {
    List<String> names = config.names(key + "volumes");
    Map<Long, Volume> volumes = new TreeMap<>();
    for (String volume : names) {
      String own = key + "volumes/" + volume;
      long priority = config.number(own + PRIORITY, names.size() == 1 ? 1 : -1, 1, names.size());
      if (volumes.put(priority, volume(config, volume, own + "/")) != null) {
        throw config.wrong(own + PRIORITY, "priorities 1, 2, 3 and so on, each of them once");
      }
    }
    StoragePolicy policy = StoragePolicy.of(name, volumes.values().toArray(Volume[]::new));
    return config
        .text(key + "move_factor")
        .map(
            text -> {
              if (!text.matches("0?\\.[0-9]+|[01](\\.0*)?")) {
                throw config.wrong(key + "move_factor", "a number from 0 to 1");
              }
              return policy.withMoveFactor(Double.parseDouble(text));
            })
        .orElse(policy);
  }

  private static Volume volume(ServerConfig config, String name, String key) {
    List<String> disks = new ArrayList<>();
    config.items(key + "disk").forEach(item -> config.text(item).ifPresent(disks::add));
    Volume.Balancing balancing =
        switch (config
            .text(key + "load_balancing")
            .orElse("round_robin")
            .toLowerCase(Locale.ROOT)) {
          case "round_robin" -> Volume.Balancing.ROUND_ROBIN;
          case "least_used" -> Volume.Balancing.LEAST_USED;
          default -> throw config.wrong(key + "load_balancing", "round_robin or least_used");
        };
    return new Volume(
        name,
        disks,
        size(config, key + "max_data_part_size_bytes"),
        config.flag(key + "prefer_not_to_merge", false),
        config.flag(key + "perform_ttl_move_on_insert", true),
        balancing);
  }
}
