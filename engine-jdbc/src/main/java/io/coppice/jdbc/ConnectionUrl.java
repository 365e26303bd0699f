package io.coppice.jdbc;

import io.coppice.base.check.Check;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.language.setting.QueryKeys;
import java.io.File;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;

/**
 * What a URL and its properties ask for: {@code jdbc:coppice:DIR?name=value&…}.
 *
 * @param location a directory, {@code temp:NAME}, or empty for a private temporary database
 * @param engine the options of the engine, which all its connections share
 * @param settings of the session
 * @param keep whether a named temporary database outlives its last connection
 * @param login the user and the password, which may be empty
 * @param standardTypeNames whether listings of columns have the type names of standard SQL
 * @param transactions whether statements without auto-commit belong to a transaction
 */
record ConnectionUrl(
    String location,
    Map<String, String> engine,
    Optional<String> database,
    Map<String, String> settings,
    boolean keep,
    UserLogin login,
    boolean standardTypeNames,
    boolean transactions) {
  static final String PREFIX = "jdbc:coppice:";

  /** The same for jOOQ, which chooses its dialect by the word between two colons. */
  static final String PREFIX_AS_CLICKHOUSE = "jdbc:coppice-as:clickhouse:";

  private static final String CACHE_SIZE = "columns_cache_size";
  private static final String HEAP_BYTES = "heap_bytes";
  static final List<String> ENGINE_OPTIONS =
      List.of(
          "read_only",
          "durability",
          "memory_bytes",
          HEAP_BYTES,
          CACHE_SIZE,
          "threads",
          "background_threads");

  static ConnectionUrl parse(String url, Properties properties) {
    Map<String, String> options = new LinkedHashMap<>();
    if (properties != null) {
      properties.stringPropertyNames().forEach(n -> options.put(n, properties.getProperty(n)));
      properties.forEach((name, value) -> options.put(name.toString(), value.toString()));
    }
    String prefix = url.startsWith(PREFIX) ? PREFIX : PREFIX_AS_CLICKHOUSE;
    String[] halves = url.substring(prefix.length()).split("\\?", 2);
    for (String pair : halves.length == 2 ? halves[1].split("&") : new String[0]) {
      String[] option = pair.split("=", 2);
      Check.argument(
          option.length == 2,
          "expected name=value in the URL, found '%s'",
          options.containsKey("password") ? "[HIDDEN]" : pair); // perhaps the rest of the password
      options.put(option[0], option[1]);
    }
    UserLogin login = new UserLogin(options.remove("user"), options.remove("password"));
    Optional<String> database = Optional.ofNullable(options.remove("database"));
    String mode = QueryKeys.STANDARD_SQL.name();
    if (flag(options.getOrDefault(mode, "0").toUpperCase(Locale.ROOT))) {
      options.put(mode, "1");
      options.putIfAbsent("transactions", "1");
      options.putIfAbsent("standard_type_names", "1");
      if (!options.containsKey(QueryKeys.SESSION_TIMEZONE.name())) {
        options.putIfAbsent("jvm_timezone", "1");
      }
    }
    if (takeFlag(options, "jvm_timezone")) {
      Check.argument(
          options.put(QueryKeys.SESSION_TIMEZONE.name(), ZoneId.systemDefault().getId()) == null,
          "give either jvm_timezone or session_timezone");
    }
    boolean standardTypeNames = takeFlag(options, "standard_type_names");
    boolean transactions = takeFlag(options, "transactions");
    boolean keep = takeFlag(options, "keep");
    String location = location(halves[0]);
    Check.argument(
        !keep || location.startsWith("temp:"),
        "the option keep works only with a URL of the form temp:NAME");
    Map<String, String> engine = new LinkedHashMap<>(options);
    engine.keySet().retainAll(ENGINE_OPTIONS);
    options.keySet().removeAll(ENGINE_OPTIONS);
    Check.argument(
        !halves[0].startsWith("//") || halves[0].startsWith("///"),
        "%s names a host, but this driver opens a directory; reach a server with ClickHouse's"
            + " driver",
        halves[0].replaceFirst("//.*@", "//"));
    return new ConnectionUrl(
        location, engine, database, options, keep, login, standardTypeNames, transactions);
  }

  /**
   * Translates the names that other drivers have. Earlier releases took them for directories, which
   * stay in use.
   */
  private static String location(String given) {
    String meant = given;
    if (given.equals(":memory:") || given.equals("mem:")) {
      meant = "";
    } else if (given.startsWith("mem:") || given.startsWith(":memory:")) {
      meant = "temp:" + given.substring(given.indexOf(':', 1) + 1);
    } else if (given.equals("~")
        || given.startsWith("~/")
        || given.startsWith("~" + File.separator)) {
      meant = System.getProperty("user.home") + given.substring(1);
    }
    return meant.equals(given) || new File(given, "metadata").isDirectory() ? given : meant;
  }

  private static boolean takeFlag(Map<String, String> options, String name) {
    return flag(Objects.requireNonNullElse(options.remove(name), "0").toUpperCase(Locale.ROOT));
  }

  /** A URL as tools may show it. */
  static String withoutPassword(String url) {
    return url.replaceAll("([?&]password=)[^&]*", "$1[HIDDEN]");
  }

  boolean temporary() {
    return location.isEmpty() || location.startsWith("temp:");
  }

  /** A configuration with the engine's options of this URL. */
  EngineConfig applyTo(EngineConfig base) {
    EngineConfig config = base;
    for (Map.Entry<String, String> option : engine.entrySet()) {
      String value = option.getValue().toUpperCase(Locale.ROOT);
      try {
        config =
            switch (option.getKey()) {
              case "read_only" -> config.withReadOnly(flag(value));
              case "durability" -> config.withDurability(Durability.valueOf(value));
              case "memory_bytes" -> config.withMemoryBytes(Long.parseLong(value));
              case CACHE_SIZE, HEAP_BYTES -> config; // they are set on the open engine
              case "threads" -> config.withThreads(Integer.parseInt(value));
              default -> config.withBackgroundThreads(Integer.parseInt(value));
            };
      } catch (IllegalArgumentException e) {
        throw new IllegalArgumentException(
            "the URL has an invalid option " + option + "; docs/java/jdbc.md lists the values", e);
      }
    }
    return config;
  }

  /** The limit of the cache of columns, if the URL has one. */
  Optional<Long> columnCacheBytes() {
    return bytes(CACHE_SIZE);
  }

  Optional<Long> heapBytes() {
    return bytes(HEAP_BYTES);
  }

  private Optional<Long> bytes(String option) {
    Optional<String> given = Optional.ofNullable(engine.get(option));
    given.ifPresent(
        text -> Check.argument(text.matches("\\d{1,18}"), "invalid option %s=%s", option, text));
    return given.map(Long::valueOf);
  }

  private static boolean flag(String value) {
    Check.argument(value.matches("TRUE|FALSE|1|0"), "expected true or false, found %s", value);
    return value.matches("TRUE|1");
  }
}
