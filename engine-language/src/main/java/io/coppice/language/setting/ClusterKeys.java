package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.CHANGES_CLAUSES;
import static io.coppice.language.setting.SettingKey.Trait.CHANGES_ROWS;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.OWN;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;
import static io.coppice.language.setting.SettingKey.Trait.SENT_WITH_ROWS;

import io.coppice.base.error.ErrorCode;
import java.time.Duration;

/** The query settings of Distributed tables and of ON CLUSTER. */
public final class ClusterKeys {
  static final SettingTopic KEYS = new SettingTopic("Shards and ON CLUSTER");

  public static final SettingKey<Boolean> DISTRIBUTED_FOREGROUND_INSERT =
      KEYS.flag(
              "distributed_foreground_insert",
              false,
              "An insert into a Distributed table returns when all shards have its rows, instead of when the spool has them.")
          .alias("insert_distributed_sync");
  public static final SettingKey<Long> DISTRIBUTED_BACKGROUND_INSERT_TIMEOUT =
      KEYS.count(
              "distributed_background_insert_timeout",
              0,
              "Seconds after which a foreground insert fails; 0 for no limit.")
          .alias("insert_distributed_timeout");
  public static final SettingKey<Long> INSERT_SHARD_ID =
      KEYS.count(
          "insert_shard_id",
          0,
          "The shard that gets all rows, in the foreground; 0 to divide them by the key.");
  public static final SettingKey<Boolean> INSERT_DISTRIBUTED_ONE_RANDOM_SHARD =
      KEYS.flag(
          "insert_distributed_one_random_shard",
          false,
          "A Distributed table without a key sends all rows to one shard, chosen by weight.");
  public static final SettingKey<Boolean> USE_COMPACT_FORMAT_IN_DISTRIBUTED_PARTS_NAMES =
      KEYS.flag(
          "use_compact_format_in_distributed_parts_names",
          true,
          "The directories of a spool are named by shard and replica. With 0 they are named by address and password.");
  public static final SettingKey<Long> MAX_DISTRIBUTED_DEPTH =
      KEYS.count("max_distributed_depth", 5, "Distributed tables that rows or a query may pass.")
          .with(SENT_WITH_ROWS);
  public static final SettingKey<Boolean> PREFER_LOCALHOST_REPLICA =
      KEYS.flag("prefer_localhost_replica", true, "A local replica is read and written directly.");
  public static final SettingKey<String> LOAD_BALANCING =
      KEYS.choice(
              "load_balancing",
              "LoadBalancing",
              "random|in_order|first_or_random|round_robin|nearest_hostname|hostname_levenshtein_distance|hostname_longest_common_prefix|hostname_longest_common_suffix",
              "The order in which replicas are tried. It is random for all values but in_order and first_or_random.")
          .refusing(ErrorCode.UNKNOWN_LOAD_BALANCING);
  public static final SettingKey<Duration> CONNECT_TIMEOUT_WITH_FAILOVER_MS =
      KEYS.millis(
          "connect_timeout_with_failover_ms",
          1000,
          "The time to connect to a replica; 0 for no limit.");
  public static final SettingKey<Duration> CONNECT_TIMEOUT_WITH_FAILOVER_SECURE_MS =
      KEYS.millis(
          "connect_timeout_with_failover_secure_ms",
          1000,
          "The time to connect to a replica with TLS; 0 for no limit.");
  public static final SettingKey<Duration> HANDSHAKE_TIMEOUT_MS =
      KEYS.millis(
          "handshake_timeout_ms",
          10_000,
          "The time for a replica's answer to the login; 0 for no limit.");
  public static final SettingKey<Long> CONNECTIONS_WITH_FAILOVER_MAX_TRIES =
      KEYS.count(
          "connections_with_failover_max_tries",
          3,
          "Rounds in which the replicas of a shard are tried.");
  public static final SettingKey<Long> MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES =
      KEYS.count(
          "max_replica_delay_for_distributed_queries",
          300,
          "Seconds of delay at which a query avoids a replica; 0 for no limit. With 0 a query also ignores partitions that move between shards.");
  public static final SettingKey<Boolean> FALLBACK_TO_STALE_REPLICAS_FOR_DISTRIBUTED_QUERIES =
      KEYS.flag(
          "fallback_to_stale_replicas_for_distributed_queries",
          true,
          "If all replicas of a shard are delayed, the least delayed one is read.");
  public static final SettingKey<Boolean> SKIP_UNAVAILABLE_SHARDS =
      KEYS.flag(
              "skip_unavailable_shards",
              false,
              "A query leaves out the shards that have no usable replica.")
          .with(CHANGES_ROWS);
  public static final SettingKey<Boolean> OPTIMIZE_SKIP_UNUSED_SHARDS =
      KEYS.flag(
              "optimize_skip_unused_shards",
              false,
              "A filter on the sharding key limits the shards that are read.")
          .with(CHANGES_ROWS);
  public static final SettingKey<Long> OPTIMIZE_SKIP_UNUSED_SHARDS_LIMIT =
      KEYS.count(
          "optimize_skip_unused_shards_limit",
          1000,
          "The most values of the sharding key for which shards are skipped.");
  public static final SettingKey<Long> FORCE_OPTIMIZE_SKIP_UNUSED_SHARDS =
      KEYS.count(
          "force_optimize_skip_unused_shards",
          0,
          "1 refuses a query that cannot skip shards by the sharding key. 2 also refuses it for a table without a key.");
  public static final SettingKey<Long> DISTRIBUTED_GROUP_BY_NO_MERGE =
      KEYS.count(
              "distributed_group_by_no_merge",
              0,
              "1 and 2 leave all grouping to the shards. With 2 the initiator applies ORDER BY and LIMIT.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS, NOT_SENT_WITH_QUERY);
  public static final SettingKey<String> DISTRIBUTED_PRODUCT_MODE =
      KEYS.choice(
              "distributed_product_mode",
              "DistributedProductMode",
              "deny|local|global|allow",
              "What a Distributed table inside IN or JOIN means on the shards.")
          .refusing(ErrorCode.UNKNOWN_DISTRIBUTED_PRODUCT_MODE)
          .with(CHANGES_CLAUSES, CHANGES_ROWS);
  public static final SettingKey<Boolean> PREFER_GLOBAL_IN_AND_JOIN =
      KEYS.flag(
              "prefer_global_in_and_join",
              false,
              "IN and JOIN over a Distributed table are GLOBAL.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS);
  public static final SettingKey<Long> TABLE_FUNCTION_REMOTE_MAX_ADDRESSES =
      KEYS.count(
          "table_function_remote_max_addresses",
          1000,
          "Addresses that the pattern of remote() may stand for.");
  public static final SettingKey<Long> DISTRIBUTED_DDL_TASK_TIMEOUT =
      KEYS.signed(
          "distributed_ddl_task_timeout",
          180,
          "Seconds that ON CLUSTER waits for the hosts; 0 for no wait, negative for no limit.");
  public static final SettingKey<String> DISTRIBUTED_DDL_OUTPUT_MODE =
      KEYS.choice(
          "distributed_ddl_output_mode",
          "DistributedDDLOutputMode",
          "throw|none|null_status_on_timeout|never_throw|throw_only_active|none_only_active|null_status_on_timeout_only_active",
          "What ON CLUSTER returns when a host fails or the time is up.");
  public static final SettingKey<Long> DISTRIBUTED_DDL_ENTRY_FORMAT_VERSION =
      KEYS.count(
          "distributed_ddl_entry_format_version",
          5,
          "The version of the entries that ON CLUSTER writes; 1 for ClickHouse 18.16.");
  public static final SettingKey<Long> DATABASE_REPLICATED_INITIAL_QUERY_TIMEOUT_SEC =
      KEYS.count(
          "database_replicated_initial_query_timeout_sec",
          300,
          "Seconds that DDL in a Replicated database waits for earlier statements, and then for its own run on this replica.");
  public static final SettingKey<Boolean> DATABASE_REPLICATED_ALWAYS_DETACH_PERMANENTLY =
      KEYS.flag(
          "database_replicated_always_detach_permanently",
          false,
          "DETACH of a table in a Replicated database means DETACH PERMANENTLY.");
  public static final SettingKey<Boolean> DATABASE_REPLICATED_ALLOW_ONLY_REPLICATED_ENGINE =
      KEYS.flag(
          "database_replicated_allow_only_replicated_engine",
          false,
          "A Replicated database refuses new tables that store rows and are not replicated.");
  public static final SettingKey<Long> DATABASE_REPLICATED_ALLOW_EXPLICIT_UUID =
      KEYS.count(
          "database_replicated_allow_explicit_uuid",
          0,
          "The UUID of a new table in a Replicated database is refused (0), replaced (2) or used (1, 3).");
  public static final SettingKey<Long> DATABASE_REPLICATED_ALLOW_REPLICATED_ENGINE_ARGUMENTS =
      KEYS.count(
          "database_replicated_allow_replicated_engine_arguments",
          0,
          "The path and replica name of a new table in a Replicated database are refused (0), replaced by the defaults (2) or used (1, 3).");
  public static final SettingKey<Boolean> COPPICE_DDL_FIRST_SHARD_FIRST =
      KEYS.flag(
              "coppice_ddl_first_shard_first",
              false,
              "ON CLUSTER runs on the initiator's shard first, and on the others only if it succeeds there.")
          .with(OWN);

  public static final SettingKey<Boolean> IGNORE_ON_CLUSTER_FOR_REPLICATED_DATABASE =
      KEYS.flag(
              "ignore_on_cluster_for_replicated_database",
              false,
              "ON CLUSTER is ignored for a table of a Replicated database; else it is an error.")
          .with(READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> DATABASE_REPLICATED_ENFORCE_SYNCHRONOUS_SETTINGS =
      KEYS.flag(
              "database_replicated_enforce_synchronous_settings",
              false,
              "A mutation in the log of a Replicated database waits for the active replicas, unless mutations_sync is set.")
          .with(READONLY_MAY_CHANGE);

  private ClusterKeys() {}
}
