package io.coppice.keeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.net.NetworkConfig;
import io.coppice.keeper.raft.ReplicaConfig;
import io.coppice.keeper.session.ClientLimits;
import io.coppice.keeper.state.Identity;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.PreallocatedFile;
import io.coppice.keeper.store.Snapshots;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Checks {@link KeeperSettings}, and gives each part of the keeper its configuration. */
final class SettingsReader {
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
  private static final int MEBIBYTE = 1 << 20;
  private static final int MAX_ID = 999_999_999;
  private static final int DAY_MILLIS = 86_400_000;

  private final Map<String, String> values;

  SettingsReader(KeeperSettings settings) {
    values = settings.values();
  }

  Path path() {
    return Path.of(
        text("path")
            .filter(path -> !path.isEmpty())
            .orElseThrow(() -> wrong("path", "the keeper's directory")));
  }

  ReplicaConfig replica(ReplicaConfig.Tampering tampering) {
    Set<Integer> members = peers().keySet();
    int id = (int) number("server_id", members.isEmpty() ? 1 : 0, 1, MAX_ID);
    if (!members.isEmpty() && !members.contains(id)) {
      throw wrong("server_id", "one of the peers " + members);
    }
    boolean join = flag("join", false);
    boolean recover = flag("recover", false);
    if ((join || recover) && members.size() < 3) {
      throw wrong("peers", "the members of the ensemble to " + (join ? "join" : "recover from"));
    } else if (!join && !Set.of(0, 1, 3, 5).contains(members.size())) {
      throw wrong("peers", "one, three or five members");
    }
    boolean digest = flag("digest_enabled", true);
    boolean recomputed = flag("digest_enabled_on_commit", false);
    if (recomputed && !digest) {
      throw wrong("digest_enabled", "true, because digest_enabled_on_commit is true");
    }
    return new ReplicaConfig(
        id,
        members.isEmpty()
            ? List.of(id)
            : members.stream().filter(member -> !join || member != id).toList(),
        recover,
        recomputed
            ? ReplicaConfig.DigestMode.RECOMPUTED
            : digest ? ReplicaConfig.DigestMode.INCREMENTAL : ReplicaConfig.DigestMode.OFF,
        (int) number("snapshot_distance", 100_000, 10, 10_000_000),
        flag("compress_snapshots_with_zstd_format", true),
        logLimits(),
        number("max_memory_usage_soft_limit", HEAP_BYTES / 3, 1, Long.MAX_VALUE),
        number("ttl_gc_period_ms", 10_000, 100, DAY_MILLIS),
        tampering,
        new Snapshots.Policy(
            (int) number("snapshots_to_keep", 3, 1, 1000),
            number("reserved_log_items", 100_000, 0, 10_000_000),
            (int) number("snapshot_changed_percent", 20, 0, 100)),
        flag("recover_automatically", true)
            ? OptionalLong.of(number("recover_interval_ms", 3_600_000, 0, 365L * DAY_MILLIS))
            : OptionalLong.empty());
  }

  private Changelog.Limits logLimits() {
    flag("force_sync", true);
    flag("compress_logs", false);
    long cacheBytes = number("latest_logs_cache_size_threshold", 0, 0, Long.MAX_VALUE);
    long cacheEntries = number("latest_logs_cache_entry_count_threshold", 0, 0, Long.MAX_VALUE);
    return new Changelog.Limits(
        number("max_log_file_size", 16L * MEBIBYTE, 4096, 128L * MEBIBYTE),
        // The same size limits the commands that wait, so a smaller one would throttle writes.
        cacheBytes == 0
            ? share(32, 4, 32)
            : Math.max(MEBIBYTE, Math.min(cacheBytes, HEAP_BYTES / 16)),
        number("rotate_log_storage_interval", 100_000, 1, Long.MAX_VALUE),
        cacheEntries == 0 ? Long.MAX_VALUE : cacheEntries,
        (int)
            number("log_file_overallocate_size", PreallocatedFile.AHEAD_BYTES, 0, 64L * MEBIBYTE));
  }

  /** A fraction of the heap, between two sizes in MiB. */
  private static long share(int divisor, long least, long most) {
    return Math.max(least * MEBIBYTE, Math.min(most * MEBIBYTE, HEAP_BYTES / divisor));
  }

  ClientLimits clients() {
    long most = number("session_timeout_ms", 100_000, 500, DAY_MILLIS);
    Optional<Identity> superIdentity = text("superdigest").map(id -> new Identity("digest", id));
    if (superIdentity.isPresent() && !superIdentity.get().isGrantable()) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "the keeper's superdigest must be user:base64(sha1(user:password))");
    }
    return new ClientLimits(
        (int) number("min_session_timeout_ms", Math.min(most, 4000), 500, most),
        (int) most,
        (int) share(16, 16, 128),
        share(8, 4, Integer.MAX_VALUE),
        superIdentity);
  }

  NetworkConfig network() {
    boolean secure = values.containsKey("tcp_port_secure");
    boolean securePeers = flag("secure", false);
    Optional<SSLContext> tls = secure || securePeers ? Optional.of(tls()) : Optional.empty();
    boolean clientCertificates = flag("require_client_certificate", false);
    if (clientCertificates && !secure) {
      throw wrong("tcp_port_secure", "a port, because require_client_certificate is set");
    }
    String secret = text("secret").orElse("");
    if (secret.isEmpty() && !peers().values().stream().allMatch(SettingsReader::isLoopback)) {
      throw wrong(
          "secret", "a text that all members share, because the peers are not all on loopback");
    }
    return new NetworkConfig(
        secure && !values.containsKey("tcp_port")
            ? Optional.empty()
            : Optional.of(port("tcp_port", 9181)),
        text("tcp_port_secure").map(any -> port("tcp_port_secure", 0)),
        text("prometheus_port").map(any -> port("prometheus_port", 0)),
        tls,
        peers(),
        secret,
        tls.filter(any -> securePeers),
        (int) number("max_connections", 4096, 1, 1_000_000),
        (int) number("max_request_size", MEBIBYTE, 4096, 8L * MEBIBYTE),
        share(6, 40, 512),
        clientCertificates);
  }

  private static boolean isLoopback(InetSocketAddress address) {
    return address.getHostString().matches("localhost|::1|127(\\.\\d{1,3}){3}");
  }

  private InetSocketAddress port(String key, int otherwise) {
    return InetSocketAddress.createUnresolved(
        text("listen_host").orElse("127.0.0.1"), (int) number(key, otherwise, 0, 65_535));
  }

  private SortedMap<Integer, InetSocketAddress> peers() {
    SortedMap<Integer, InetSocketAddress> peers = new TreeMap<>();
    for (String peer : text("peers").map(all -> all.split(",", -1)).orElse(new String[0])) {
      String[] parts = peer.strip().split("=", 2);
      Optional<InetSocketAddress> address =
          parts.length == 2 && parts[0].matches("[1-9]\\d{0,8}")
              ? NetworkConfig.address(parts[1])
              : Optional.empty();
      if (address.isEmpty()
          || peers.containsValue(address.get())
          || peers.put(Integer.valueOf(parts[0]), address.get()) != null) {
        throw wrong("peers", "distinct ids and addresses, as 1=host:port,2=host:port,3=host:port");
      }
    }
    return peers;
  }

  /** The store holds the own key, and the certificates that are trusted. */
  private SSLContext tls() {
    String file = text("key_store").orElseThrow(() -> wrong("key_store", "a PKCS12 file, for TLS"));
    char[] password = text("key_store_password").orElse("").toCharArray();
    try {
      KeyStore store = KeyStore.getInstance(Path.of(file).toFile(), password);
      KeyManagerFactory keys =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keys.init(store, password);
      TrustManagerFactory trusted =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trusted.init(store);
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw wrong("key_store", "a PKCS12 file that key_store_password opens: " + e.getMessage());
    }
  }

  private Optional<String> text(String key) {
    return Optional.ofNullable(values.get(key));
  }

  private boolean flag(String key, boolean otherwise) {
    return switch (text(key).orElse(Boolean.toString(otherwise))) {
      case "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw wrong(key, "true or false");
    };
  }

  private long number(String key, long otherwise, long least, long most) {
    String text = text(key).orElse(Long.toString(otherwise));
    if (!text.matches("\\d{1,18}") || Long.parseLong(text) < least || Long.parseLong(text) > most) {
      throw wrong(key, "a number from " + least + " to " + most);
    }
    return Long.parseLong(text);
  }

  private EngineException wrong(String key, String expected) {
    return EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the keeper's setting %s is %s, expected %s",
        key,
        text(key).map(value -> "'" + value + "'").orElse("missing"),
        expected);
  }
}
