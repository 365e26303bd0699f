package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.COMPLETES_DEFINITION;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;

import java.time.Duration;

/** The query settings of CREATE, ALTER, UPDATE, DELETE and OPTIMIZE. */
public final class ChangeKeys {
  static final SettingTopic KEYS = new SettingTopic("Definitions, mutations and OPTIMIZE");

  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_CODECS =
      KEYS.flag(
          "allow_suspicious_codecs",
          false,
          "Allows codecs that do not suit their column or each other.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_FIXED_STRING_TYPES =
      KEYS.flag(
          "allow_suspicious_fixed_string_types", false, "Allows very long FixedString columns.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_INDICES =
      KEYS.flag(
          "allow_suspicious_indices",
          false,
          "Allows a key or a skip index that names an expression twice.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_LOW_CARDINALITY_TYPES =
      KEYS.flag(
          "allow_suspicious_low_cardinality_types",
          false,
          "Allows LowCardinality of numbers, dates and other small values.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_PRIMARY_KEY =
      KEYS.flag(
              "allow_suspicious_primary_key",
              false,
              "Allows a ReplacingMergeTree or CollapsingMergeTree without ORDER BY or"
                  + " PRIMARY KEY. All rows then count as having the same key, so a"
                  + " ReplacingMergeTree keeps only one row of each partition.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> COPPICE_IGNORE_PERSISTENT =
      KEYS.flag(
              "coppice_ignore_persistent",
              false,
              "A table with the engine Set or Join and persistent = 0 is normally empty"
                  + " after a restart. With 1, CREATE TABLE ignores persistent = 0, so the new"
                  + " table keeps its rows. The exception is CREATE TABLE … AS other_table"
                  + " without an ENGINE, which always takes over the choice of the other table.")
          .with(SettingKey.Trait.OWN)
          .with(SettingKey.Trait.COMPLETES_DEFINITION);
  public static final SettingKey<Boolean> STOP_REFRESHABLE_MATERIALIZED_VIEWS_ON_STARTUP =
      KEYS.flag(
              "stop_refreshable_materialized_views_on_startup",
              false,
              "A new refreshable view does not refresh until SYSTEM START VIEW. If the"
                  + " server's profile named default has this setting, it also applies to every"
                  + " view when the server starts.")
          .with(SettingKey.Trait.READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> MATERIALIZE_TTL_AFTER_MODIFY =
      KEYS.flag(
          "materialize_ttl_after_modify",
          true,
          "MODIFY TTL applies the new rule to the existing parts at once. With 0, they"
              + " follow it when they are next merged.");
  public static final SettingKey<Boolean> ALLOW_SUSPICIOUS_TTL_EXPRESSIONS =
      KEYS.flag(
          "allow_suspicious_ttl_expressions",
          false,
          "Allows three kinds of TTL rules. The first moves parts to an unknown disk or"
              + " volume, and so moves nothing. The second is a TTL GROUP BY whose SET computes a"
              + " key column. The third is a TTL GROUP BY whose values would change with each"
              + " merge, as with SET n = count().");
  public static final SettingKey<Boolean> DATABASE_ATOMIC_WAIT_FOR_DROP_AND_DETACH_SYNCHRONOUSLY =
      KEYS.flag(
              "database_atomic_wait_for_drop_and_detach_synchronously",
              true,
              "DROP TABLE deletes the data at once. With 0 and without SYNC it is kept for 8"
                  + " minutes, for UNDROP TABLE.")
          .clickHouseDefault("0");
  public static final SettingKey<Long> ALTER_SYNC =
      KEYS.count(
              "alter_sync",
              1,
              "Who must finish an ALTER, OPTIMIZE or TRUNCATE before it returns: 0 nobody, 1 this"
                  + " replica, 2 all replicas, 3 the active ones.")
          .alias("replication_alter_partitions_sync");
  public static final SettingKey<Long> MUTATIONS_SYNC =
      KEYS.count(
          "mutations_sync",
          1,
          "Who must finish a mutation before its statement returns: 0 nobody, 1 this"
              + " replica, 2 all replicas, 3 the active ones.");
  public static final SettingKey<Boolean> ALLOW_NONDETERMINISTIC_MUTATIONS =
      KEYS.flag(
          "allow_nondeterministic_mutations",
          false,
          "Allows an UPDATE or DELETE to choose rows by virtual columns such as _part,"
              + " even if a merge or another command could change these columns before the"
              + " mutation runs. The mutation can then change other rows than you meant.");
  public static final SettingKey<Long> LIGHTWEIGHT_DELETES_SYNC =
      KEYS.count(
              "lightweight_deletes_sync",
              1,
              "Who must finish a DELETE FROM before it returns: 0 nobody, 1 this replica, 2"
                  + " all replicas, 3 the active ones.")
          .clickHouseDefault("2");
  public static final SettingKey<Long> REPLICATION_WAIT_FOR_INACTIVE_REPLICA_TIMEOUT =
      KEYS.signed(
          "replication_wait_for_inactive_replica_timeout",
          120,
          "The number of seconds that a statement waits for replicas that lag. A"
              + " negative value means no limit.");
  public static final SettingKey<Boolean> FLATTEN_NESTED =
      KEYS.flag(
          "flatten_nested",
          true,
          "A new Nested column becomes an array for each of its elements. With 0, it is"
              + " one array of tuples.");

  public static final SettingKey<Boolean> ENABLE_LIGHTWEIGHT_UPDATE =
      KEYS.flag("enable_lightweight_update", true, "Allows UPDATE … SET.")
          .alias("allow_experimental_lightweight_update");
  public static final SettingKey<String> LIGHTWEIGHT_DELETE_MODE =
      KEYS.choice(
          "lightweight_delete_mode",
          "LightweightDeleteMode",
          "alter_update|lightweight_update|lightweight_update_force",
          "Whether DELETE FROM runs a mutation or writes a patch part. alter_update runs a"
              + " mutation. lightweight_update writes a patch part if the table allows that, and"
              + " otherwise runs a mutation. lightweight_update_force writes a patch part or"
              + " fails. The listed default is ClickHouse's, and Coppice acts otherwise until you set a value: a DELETE of few rows in a non-replicated table usually writes"
              + " a patch part, and a larger DELETE runs a mutation.");
  public static final SettingKey<Boolean> OPTIMIZE_SKIP_MERGED_PARTITIONS =
      KEYS.flag(
          "optimize_skip_merged_partitions",
          false,
          "OPTIMIZE FINAL skips a partition whose only part is the result of a merge.");
  public static final SettingKey<Boolean> OPTIMIZE_THROW_IF_NOOP =
      KEYS.flag(
          "optimize_throw_if_noop",
          false,
          "An OPTIMIZE that merges nothing fails and gives the reason.");
  public static final SettingKey<Duration> ORPHANED_OBJECTS_MIN_AGE_SECONDS =
      KEYS.seconds(
              "orphaned_objects_min_age_seconds",
              86_400,
              "system.orphaned_objects and SYSTEM DROP ORPHANED OBJECTS ignore S3 objects"
                  + " that are younger than this.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> TRAVERSE_SHADOW_REMOTE_DATA_PATHS =
      KEYS.flag(
          "traverse_shadow_remote_data_paths",
          false,
          "system.remote_data_paths lists frozen parts too.");

  public static final SettingKey<Boolean> COPPICE_ALLOW_ROW_LOSS =
      KEYS.flag(
              "coppice_allow_row_loss",
              false,
              "Forces a statement that was refused because it could lose or double rows. Set"
                  + " it only for that statement, after you have read its error. The table of"
                  + " forcing settings on this page lists the cases.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Boolean> COPPICE_ALLOW_VALUE_LOSS =
      KEYS.flag(
              "coppice_allow_value_loss",
              false,
              "Forces a statement that was refused because it could change or lose stored"
                  + " values. Set it only for that statement, after you have read its error. The"
                  + " table of forcing settings on this page lists the cases.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<String> COPPICE_TRANSLATION_BASIS =
      KEYS.text(
              "coppice_translation_basis",
              "",
              "Internal: tells other servers for which columns and constraints a standard"
                  + " SQL statement was checked. Do not set it.")
          .with(SettingKey.Trait.OWN, SettingKey.Trait.NOT_SENT_WITH_QUERY);

  public static final SettingKey<Boolean> COPPICE_ALLOW_FILL_ON_EACH_REPLICA =
      KEYS.flag(
              "coppice_allow_fill_on_each_replica",
              false,
              "Allows CREATE … AS SELECT and POPULATE with ON CLUSTER for a replicated"
                  + " table. Each replica then inserts the rows, which can double them.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> ALLOW_REPLACE_PARTITION_FROM_EMPTY_SOURCE =
      KEYS.flag(
          "allow_replace_partition_from_empty_source",
          false,
          "REPLACE PARTITION drops the partition if the source has no rows of it. With 0 it"
              + " fails.");

  public static final SettingKey<Boolean> COPPICE_SHARD_MOVE_DRY_RUN =
      KEYS.flag(
              "coppice_shard_move_dry_run",
              false,
              "MOVE PARTITION TO SHARD only checks that the move is allowed.")
          .with(SettingKey.Trait.OWN);
  public static final SettingKey<Boolean> COPPICE_SHARD_MOVE_IGNORES_SHARDING_KEY =
      KEYS.flag(
              "coppice_shard_move_ignores_sharding_key",
              false,
              "Allows MOVE PARTITION TO SHARD although a Distributed table places the rows"
                  + " by a sharding key. Queries that rely on that key can then miss the moved rows.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Boolean> IMPLICIT_TRANSACTION =
      KEYS.flag(
          "implicit_transaction",
          false,
          "Each statement that changes rows outside a transaction runs in a transaction"
              + " of its own.");
  public static final SettingKey<Duration> COPPICE_TRANSACTION_IDLE_TIMEOUT =
      KEYS.seconds(
              "coppice_transaction_idle_timeout",
              600,
              "A transaction fails when it has run no statement for this many seconds. 0"
                  + " means no limit.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Boolean> COPPICE_ALLOW_PARTIAL_TRANSACTIONS =
      KEYS.flag(
              "coppice_allow_partial_transactions",
              false,
              "Lets a query see only some of a transaction's rows, where the query would"
                  + " otherwise fail. That can happen on a replica that is catching up, or in a"
                  + " read-only engine that was opened while another process was committing. The"
                  + " setting also lets a transaction commit when deduplication skips only some"
                  + " of its inserts as retries.")
          .with(SettingKey.Trait.OWN);

  public static final SettingKey<Boolean> DATA_TYPE_DEFAULT_NULLABLE =
      KEYS.flag(
              "data_type_default_nullable",
              false,
              "A column of a CREATE is Nullable unless it says NOT NULL.")
          .with(COMPLETES_DEFINITION, NOT_SENT_WITH_QUERY);

  public static final SettingKey<String> DEFAULT_TABLE_ENGINE =
      KEYS.choice(
              "default_table_engine",
              "DefaultTableEngine",
              "MergeTree|Memory|None|Log|StripeLog|ReplacingMergeTree|ReplicatedMergeTree|ReplicatedReplacingMergeTree",
              "The engine of a table that names none; None refuses such a table.")
          .with(COMPLETES_DEFINITION, NOT_SENT_WITH_QUERY);

  public static final SettingKey<String> DEFAULT_TEMPORARY_TABLE_ENGINE =
      KEYS.choice(
              "default_temporary_table_engine",
              "DefaultTableEngine",
              "Memory|MergeTree|None|Log|StripeLog|ReplacingMergeTree|ReplicatedMergeTree|ReplicatedReplacingMergeTree|SharedMergeTree|SharedReplacingMergeTree",
              "The engine of a temporary table that names none.")
          .with(COMPLETES_DEFINITION, NOT_SENT_WITH_QUERY, READONLY_MAY_CHANGE);

  public static final SettingKey<Boolean> CREATE_IF_NOT_EXISTS =
      KEYS.flag(
              "create_if_not_exists",
              false,
              "CREATE of a table, view, dictionary or database implies IF NOT EXISTS.")
          .with(COMPLETES_DEFINITION, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Boolean> CREATE_INDEX_IGNORE_UNIQUE =
      KEYS.flag(
              "create_index_ignore_unique",
              false,
              "CREATE UNIQUE INDEX creates an ordinary skip index, which does not enforce"
                  + " uniqueness. With 0, the statement is refused.")
          .with(COMPLETES_DEFINITION, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Boolean> ENABLE_LIGHTWEIGHT_DELETE =
      KEYS.flag("enable_lightweight_delete", true, "Allows the statement DELETE FROM.")
          .alias("allow_experimental_lightweight_delete");

  private ChangeKeys() {}
}
