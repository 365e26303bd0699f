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
              "An insert into a Distributed table returns when all shards have stored its"
                  + " rows. With 0, it returns when the rows are queued on the local disk.")
          .alias("insert_distributed_sync");
  public static final SettingKey<Long> DISTRIBUTED_BACKGROUND_INSERT_TIMEOUT =
      KEYS.count(
              "distributed_background_insert_timeout",
              0,
              "The number of seconds after which a foreground insert fails. 0 means no limit.")
          .alias("insert_distributed_timeout");
  public static final SettingKey<Long> INSERT_SHARD_ID =
      KEYS.count(
          "insert_shard_id",
          0,
          "The number of the shard that gets all rows of an insert into a Distributed"
              + " table. The insert waits for that shard. With 0, the sharding key divides the"
              + " rows.");
  public static final SettingKey<Boolean> INSERT_DISTRIBUTED_ONE_RANDOM_SHARD =
      KEYS.flag(
          "insert_distributed_one_random_shard",
          false,
          "A Distributed table without a key sends all rows to one shard, chosen by weight.");
  public static final SettingKey<Boolean> USE_COMPACT_FORMAT_IN_DISTRIBUTED_PARTS_NAMES =
      KEYS.flag(
          "use_compact_format_in_distributed_parts_names",
          true,
          "The directories in which a Distributed table queues rows are named by shard"
              + " and replica number. With 0, they are named by address and password.");
  public static final SettingKey<Long> MAX_DISTRIBUTED_DEPTH =
      KEYS.count(
              "max_distributed_depth",
              5,
              "The most Distributed tables through which an insert or a query may be forwarded.")
          .with(SENT_WITH_ROWS);
  public static final SettingKey<Boolean> PREFER_LOCALHOST_REPLICA =
      KEYS.flag(
          "prefer_localhost_replica",
          true,
          "If this server is a replica of a shard, a Distributed table reads and writes"
              + " it directly, without the network.");
  public static final SettingKey<String> LOAD_BALANCING =
      KEYS.choice(
              "load_balancing",
              "LoadBalancing",
              "random|in_order|first_or_random|round_robin|nearest_hostname|hostname_levenshtein_distance|hostname_longest_common_prefix|hostname_longest_common_suffix",
              "The order in which the replicas of a shard are tried. Coppice follows"
                  + " in_order and first_or_random, and treats all other values as random.")
          .refusing(ErrorCode.UNKNOWN_LOAD_BALANCING);
  public static final SettingKey<Duration> CONNECT_TIMEOUT_WITH_FAILOVER_MS =
      KEYS.millis(
          "connect_timeout_with_failover_ms",
          1000,
          "The time to connect to a replica. 0 means no limit.");
  public static final SettingKey<Duration> CONNECT_TIMEOUT_WITH_FAILOVER_SECURE_MS =
      KEYS.millis(
          "connect_timeout_with_failover_secure_ms",
          1000,
          "The time to connect to a replica with TLS. 0 means no limit.");
  public static final SettingKey<Duration> HANDSHAKE_TIMEOUT_MS =
      KEYS.millis(
          "handshake_timeout_ms",
          10_000,
          "The time for a replica's answer to the login. 0 means no limit.");
  public static final SettingKey<Long> CONNECTIONS_WITH_FAILOVER_MAX_TRIES =
      KEYS.count(
          "connections_with_failover_max_tries",
          3,
          "How many times each replica of a shard is tried before the shard counts as"
              + " unavailable.");
  public static final SettingKey<Long> MAX_REPLICA_DELAY_FOR_DISTRIBUTED_QUERIES =
      KEYS.count(
          "max_replica_delay_for_distributed_queries",
          300,
          "A query avoids a replica that lags by this many seconds. With 0, it accepts"
              + " any lag, and also does not check for partitions that are moving between shards.");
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
          "With 1, a query is refused if its table has a sharding key, but the query"
              + " cannot use that key to skip shards. With 2, a query is also refused if its"
              + " table has no sharding key.");
  public static final SettingKey<Long> DISTRIBUTED_GROUP_BY_NO_MERGE =
      KEYS.count(
              "distributed_group_by_no_merge",
              0,
              "With 1 or 2, the server that received the query does not merge the groups of"
                  + " different shards. With 2, it still applies ORDER BY and LIMIT.")
          .with(CHANGES_CLAUSES, CHANGES_ROWS, NOT_SENT_WITH_QUERY);
  public static final SettingKey<String> DISTRIBUTED_PRODUCT_MODE =
      KEYS.choice(
              "distributed_product_mode",
              "DistributedProductMode",
              "deny|local|global|allow",
              "What the shards do with a Distributed table inside IN or JOIN: deny refuses"
                  + " it, local reads each shard's own table, global reads it once and sends the rows to all shards, and allow lets"
                  + " each shard query all shards.")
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
          "The most addresses to which the pattern of remote() may expand.");
  public static final SettingKey<Long> DISTRIBUTED_DDL_TASK_TIMEOUT =
      KEYS.signed(
          "distributed_ddl_task_timeout",
          180,
          "The number of seconds that ON CLUSTER waits for the hosts. 0 means no wait,"
              + " and a negative value no limit.");
  public static final SettingKey<String> DISTRIBUTED_DDL_OUTPUT_MODE =
      KEYS.choice(
          "distributed_ddl_output_mode",
          "DistributedDDLOutputMode",
          "throw|none|null_status_on_timeout|never_throw|throw_only_active|none_only_active|null_status_on_timeout_only_active",
          "What ON CLUSTER returns. With throw, it returns a row for each host, and fails"
              + " if a host fails or distributed_ddl_task_timeout passes. With none, it fails in"
              + " the same cases, but returns no rows. With null_status_on_timeout, it does not"
              + " fail at the timeout, and unfinished hosts get the status NULL. With"
              + " never_throw, neither the timeout nor a host's error makes it fail, and the"
              + " host's row shows the error. The values that end in _only_active do not wait"
              + " for hosts that are offline.");
  public static final SettingKey<Long> DISTRIBUTED_DDL_ENTRY_FORMAT_VERSION =
      KEYS.count(
          "distributed_ddl_entry_format_version",
          5,
          "The format version in which ON CLUSTER writes statements to ZooKeeper. Use 1"
              + " if the cluster has ClickHouse 18.16.");
  public static final SettingKey<Long> DATABASE_REPLICATED_INITIAL_QUERY_TIMEOUT_SEC =
      KEYS.count(
          "database_replicated_initial_query_timeout_sec",
          300,
          "The number of seconds that DDL in a Replicated database waits for earlier"
              + " statements, and then for its own run on this replica.");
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
          "What happens if CREATE TABLE in a Replicated database gives a UUID: 0 refuses"
              + " it, 2 replaces it with a new one, and 1 or 3 uses it.");
  public static final SettingKey<Long> DATABASE_REPLICATED_ALLOW_REPLICATED_ENGINE_ARGUMENTS =
      KEYS.count(
          "database_replicated_allow_replicated_engine_arguments",
          0,
          "What happens if CREATE TABLE in a Replicated database gives a ZooKeeper path"
              + " and a replica name: 0 refuses them, 2 replaces them with the defaults, and 1"
              + " or 3 uses them.");
  public static final SettingKey<Boolean> COPPICE_DDL_FIRST_SHARD_FIRST =
      KEYS.flag(
              "coppice_ddl_first_shard_first",
              false,
              "An ON CLUSTER statement runs first on the shard of the server that received"
                  + " it. It runs on the other shards only if it succeeds there.")
          .with(OWN);

  public static final SettingKey<Boolean> IGNORE_ON_CLUSTER_FOR_REPLICATED_DATABASE =
      KEYS.flag(
              "ignore_on_cluster_for_replicated_database",
              false,
              "ON CLUSTER is ignored for a table of a Replicated database. With 0, it is an"
                  + " error.")
          .with(READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> DATABASE_REPLICATED_ENFORCE_SYNCHRONOUS_SETTINGS =
      KEYS.flag(
              "database_replicated_enforce_synchronous_settings",
              false,
              "In a Replicated database, an ALTER that starts a mutation waits until the"
                  + " active replicas have finished the mutation. Later DDL of the database waits"
                  + " meanwhile. If you have set mutations_sync, the ALTER waits as"
                  + " mutations_sync says instead.")
          .with(READONLY_MAY_CHANGE);

  private ClusterKeys() {}
}
