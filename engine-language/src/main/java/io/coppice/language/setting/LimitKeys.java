package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.CHANGES_ROWS;
import static io.coppice.language.setting.SettingKey.Trait.NOT_SENT_WITH_QUERY;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_LOWER;
import static io.coppice.language.setting.SettingKey.Trait.WHOLE_STATEMENT;

import io.coppice.base.error.ErrorCode;
import java.time.Duration;

/** The query settings that refuse or end a statement. */
public final class LimitKeys {
  static final SettingTopic KEYS = new SettingTopic("Limits");

  public static final SettingKey<Long> READONLY =
      KEYS.count(
              "readonly",
              0,
              "1 and 2 forbid every change of data. 1 also forbids changes of most settings.")
          .with(NOT_SENT_WITH_QUERY);
  public static final SettingKey<Boolean> ALLOW_DDL =
      KEYS.flag(
              "allow_ddl",
              true,
              "0 forbids CREATE, ALTER, DROP and the other DDL statements, and cannot be taken back.")
          .with(NOT_SENT_WITH_QUERY);
  public static final SettingKey<Boolean> ALLOW_DISTRIBUTED_DDL =
      KEYS.flag("allow_distributed_ddl", true, "0 forbids ON CLUSTER.");
  public static final SettingKey<Boolean> ALLOW_DROP_DETACHED =
      KEYS.flag(
          "allow_drop_detached", false, "Allows DROP DETACHED, which deletes parts permanently.");
  public static final SettingKey<Boolean> ALLOW_UNRESTRICTED_READS_FROM_KEEPER =
      KEYS.flag(
          "allow_unrestricted_reads_from_keeper",
          false,
          "Allows a read of system.zookeeper without a condition on the path.");
  public static final SettingKey<Duration> MAX_EXECUTION_TIME =
      KEYS.seconds(
              "max_execution_time", 0, "Seconds after which a statement fails; 0 for no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT);
  public static final SettingKey<Long> MAX_MEMORY_USAGE =
      KEYS.count(
              "max_memory_usage",
              0,
              "Bytes of memory that a statement may hold; 0 for the engine's limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT);
  public static final SettingKey<Long> MAX_MEMORY_USAGE_FOR_USER =
      KEYS.count(
              "max_memory_usage_for_user",
              0,
              "Bytes of memory that the statements of one user may hold together on a server; 0 for no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_CONCURRENT_QUERIES_FOR_USER =
      KEYS.count(
              "max_concurrent_queries_for_user",
              0,
              "Running statements of the user at which another is refused; 0 for no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_CONCURRENT_QUERIES_FOR_ALL_USERS =
      KEYS.count(
              "max_concurrent_queries_for_all_users",
              0,
              "Running statements of all users at which this one is refused; 0 for no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_SESSIONS_FOR_USER =
      KEYS.count(
              "max_sessions_for_user",
              0,
              "Open sessions of the user at which another is refused; 0 for no limit. Only a profile can set it.")
          .with(WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_QUERY_SIZE =
      KEYS.count(
          "max_query_size",
          262_144,
          "Bytes of a statement in the body of an HTTP request, at most 15 MiB.");
  public static final SettingKey<Long> MAX_AST_ELEMENTS =
      KEYS.count(
          "max_ast_elements", 50_000, "Names and calls that a SELECT may have; 0 for no limit.");
  public static final SettingKey<Long> MAX_EXPANDED_AST_ELEMENTS =
      KEYS.count(
          "max_expanded_ast_elements",
          500_000,
          "Names and calls that a SELECT may have after its aliases are expanded; 0 for no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_READ =
      KEYS.count(
              "max_rows_to_read",
              0,
              "Rows that a query may read, checked after each batch; 0 for no limit.")
          .with(READONLY_MAY_LOWER);
  public static final SettingKey<Long> MAX_BYTES_TO_READ =
      KEYS.count(
              "max_bytes_to_read",
              0,
              "Uncompressed bytes that a query may read, checked after each batch; 0 for no limit.")
          .with(READONLY_MAY_LOWER);
  public static final SettingKey<String> READ_OVERFLOW_MODE =
      KEYS.choice(
              "read_overflow_mode",
              "OverflowMode",
              "throw|break",
              "Whether a query fails at a limit of its reads, or returns a partial result.")
          .refusing(ErrorCode.UNKNOWN_OVERFLOW_MODE)
          .with(CHANGES_ROWS);
  public static final SettingKey<Long> MAX_COLUMNS_TO_READ =
      KEYS.count(
          "max_columns_to_read",
          0,
          "Columns that a query may read from one table; 0 for no limit.");
  public static final SettingKey<Long> MAX_PARTITIONS_TO_READ =
      KEYS.signed(
          "max_partitions_to_read",
          -1,
          "Partitions that a query may read from one table; 0 or less for no limit. It overrides the table's setting.");
  public static final SettingKey<Long> MAX_RESULT_ROWS =
      KEYS.count("max_result_rows", 0, "Rows of a result; 0 for no limit.")
          .with(READONLY_MAY_LOWER, NOT_SENT_WITH_QUERY);
  public static final SettingKey<Long> MAX_RESULT_BYTES =
      KEYS.count("max_result_bytes", 0, "Bytes of a result; 0 for no limit.")
          .with(READONLY_MAY_LOWER, NOT_SENT_WITH_QUERY);
  public static final SettingKey<String> RESULT_OVERFLOW_MODE =
      KEYS.choice(
              "result_overflow_mode",
              "OverflowMode",
              "throw|break",
              "Whether a query fails at a limit of its result, or returns a partial result.")
          .refusing(ErrorCode.UNKNOWN_OVERFLOW_MODE)
          .with(CHANGES_ROWS, NOT_SENT_WITH_QUERY);
  public static final SettingKey<Long> MAX_ROWS_IN_SET =
      KEYS.count("max_rows_in_set", 0, "Rows of the set of an IN; 0 for no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_SET =
      KEYS.count("max_bytes_in_set", 0, "Bytes of the set of an IN; 0 for no limit.");
  public static final SettingKey<Long> MAX_ROWS_IN_DISTINCT =
      KEYS.count("max_rows_in_distinct", 0, "Rows of the result of DISTINCT; 0 for no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_DISTINCT =
      KEYS.count("max_bytes_in_distinct", 0, "Bytes of the result of DISTINCT; 0 for no limit.");
  public static final SettingKey<Long> MAX_ROWS_IN_JOIN =
      KEYS.count("max_rows_in_join", 0, "Rows of the build side of a join; 0 for no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_JOIN =
      KEYS.count("max_bytes_in_join", 0, "Bytes of the build side of a join; 0 for no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_GROUP_BY =
      KEYS.count(
          "max_rows_to_group_by",
          0,
          "Groups that a GROUP BY may return; 0 for no limit. They are counted afterwards, so this does not limit memory.");
  public static final SettingKey<Long> MAX_ROWS_TO_SORT =
      KEYS.count(
          "max_rows_to_sort", 0, "Rows of the input of an ORDER BY without LIMIT; 0 for no limit.");
  public static final SettingKey<Long> MAX_BYTES_TO_SORT =
      KEYS.count(
          "max_bytes_to_sort",
          0,
          "Bytes of the input of an ORDER BY without LIMIT; 0 for no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_TRANSFER =
      KEYS.count(
          "max_rows_to_transfer",
          0,
          "Rows that GLOBAL IN or GLOBAL JOIN may send to the shards; 0 for no limit.");
  public static final SettingKey<Long> MAX_BYTES_TO_TRANSFER =
      KEYS.count(
          "max_bytes_to_transfer",
          0,
          "Bytes that GLOBAL IN or GLOBAL JOIN may send to the shards; 0 for no limit.");
  public static final SettingKey<Boolean> FORCE_PRIMARY_KEY =
      KEYS.flag("force_primary_key", false, "Refuses a query that does not use the primary index.");
  public static final SettingKey<Boolean> FORCE_INDEX_BY_DATE =
      KEYS.flag(
          "force_index_by_date",
          false,
          "Refuses a query on a partitioned table that does not use the partition key.");
  public static final SettingKey<String> FORCE_DATA_SKIPPING_INDICES =
      KEYS.text(
          "force_data_skipping_indices",
          "",
          "Names of skip indexes, separated by commas, that a query must use.");
  public static final SettingKey<Long> MAX_TABLE_SIZE_TO_DROP =
      KEYS.count(
          "max_table_size_to_drop",
          50_000_000_000L,
          "Bytes of a table above which DROP and TRUNCATE are refused; 0 for no limit.");
  public static final SettingKey<Long> MAX_PARTITION_SIZE_TO_DROP =
      KEYS.count(
          "max_partition_size_to_drop",
          50_000_000_000L,
          "Bytes of a partition above which DROP PARTITION is refused; 0 for no limit.");
  public static final SettingKey<Long> NUMBER_OF_MUTATIONS_TO_THROW =
      KEYS.count(
          "number_of_mutations_to_throw",
          0,
          "Unfinished mutations at which another is refused; 0 for the table's setting.");
  public static final SettingKey<Long> MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT =
      KEYS.count(
          "min_free_disk_bytes_to_perform_insert",
          0,
          "Free bytes on the disk below which an insert is refused; 0 for the table's setting.");
  public static final SettingKey<Long> MAX_TEMPORARY_DATA_ON_DISK_SIZE_FOR_QUERY =
      KEYS.count(
          "max_temporary_data_on_disk_size_for_query",
          0,
          "Bytes of the files that a statement may spill; 0 for no limit.");
  public static final SettingKey<Long> MIN_FREE_DISK_SPACE_FOR_TEMPORARY_DATA =
      KEYS.count(
          "min_free_disk_space_for_temporary_data",
          0,
          "Bytes that spilling must leave free on the disk.");

  public static final SettingKey<Long> FUNCTION_SLEEP_MAX_MICROSECONDS_PER_BLOCK =
      KEYS.count(
          "function_sleep_max_microseconds_per_block",
          3_000_000,
          "How long sleep and sleepEachRow may wait for one block; 0 for no limit.");

  private LimitKeys() {}
}
