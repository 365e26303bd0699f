package io.coppice.keeper;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings of a {@link Keeper}, by the keys that docs/cluster/keeper.md lists. Values are text,
 * and are checked when the keeper starts. Immutable.
 */
public record KeeperSettings(SortedMap<String, String> values) {
  private static final Set<String> KEYS =
      Set.of(
          "path",
          "listen_host",
          "tcp_port",
          "tcp_port_secure",
          "prometheus_port",
          "server_id",
          "peers",
          "secret",
          "secure",
          "join",
          "recover",
          "key_store",
          "key_store_password",
          "require_client_certificate",
          "superdigest",
          "digest_enabled",
          "digest_enabled_on_commit",
          "max_connections",
          "max_request_size",
          "max_memory_usage_soft_limit",
          "min_session_timeout_ms",
          "session_timeout_ms",
          "snapshot_distance",
          "compress_snapshots_with_zstd_format",
          "ttl_gc_period_ms",
          "recover_automatically",
          "recover_interval_ms",
          "snapshots_to_keep",
          "snapshot_changed_percent",
          "reserved_log_items",
          "rotate_log_storage_interval",
          "max_log_file_size",
          "log_file_overallocate_size",
          "latest_logs_cache_size_threshold",
          "latest_logs_cache_entry_count_threshold",
          // These have no effect.
          "force_sync",
          "compress_logs",
          "startup_read_max_streams",
          "startup_read_buffer_size");

  /** Nothing is set. */
  public static final KeeperSettings NONE = new KeeperSettings(new TreeMap<>());

  /** Refuses an unknown key with UNKNOWN_ELEMENT_IN_CONFIG. */
  public KeeperSettings {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    for (String key : values.keySet()) {
      if (!KEYS.contains(key)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_ELEMENT_IN_CONFIG,
            "the keeper has no setting %s; docs/cluster/keeper.md lists the settings",
            key);
      }
    }
  }

  /** A keeper that runs alone in this directory, on a free port of the loopback address. */
  public static KeeperSettings at(Path directory) {
    return NONE.with("path", directory).with("tcp_port", 0);
  }

  /** The same with one more setting, or another value for one. */
  public KeeperSettings with(String key, Object value) {
    SortedMap<String, String> more = new TreeMap<>(values);
    more.put(key, value.toString());
    return new KeeperSettings(more);
  }

  /**
   * The same as a member of an ensemble.
   *
   * @param peers the peer ports of all members, as {@code 1=host:port,2=host:port,3=host:port}
   */
  public KeeperSettings withEnsemble(int id, String peers) {
    return with("server_id", id).with("peers", peers);
  }

  /** Without the values, among which are secrets. */
  @Override
  public String toString() {
    return "keeper settings " + values.keySet();
  }
}
