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
              "With 1 or 2, the session cannot change data. With 1, it also cannot change"
                  + " most settings.")
          .with(NOT_SENT_WITH_QUERY);
  public static final SettingKey<Boolean> ALLOW_DDL =
      KEYS.flag(
              "allow_ddl",
              true,
              "With 0, CREATE, ALTER, DROP and the other DDL statements are forbidden. A"
                  + " session cannot set it back to 1.")
          .with(NOT_SENT_WITH_QUERY);
  public static final SettingKey<Boolean> ALLOW_DISTRIBUTED_DDL =
      KEYS.flag("allow_distributed_ddl", true, "With 0, statements with ON CLUSTER are forbidden.");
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
              "max_execution_time",
              0,
              "The number of seconds after which a statement fails. 0 means no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT);
  public static final SettingKey<Long> MAX_MEMORY_USAGE =
      KEYS.count(
              "max_memory_usage",
              0,
              "The most bytes of memory that a statement may hold. With 0, only the engine's"
                  + " limit applies.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT);
  public static final SettingKey<Long> MAX_MEMORY_USAGE_FOR_USER =
      KEYS.count(
              "max_memory_usage_for_user",
              0,
              "The most bytes of memory that the statements of one user may hold together on"
                  + " a server. 0 means no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_CONCURRENT_QUERIES_FOR_USER =
      KEYS.count(
              "max_concurrent_queries_for_user",
              0,
              "The most statements that the user may run at a time. A further one is"
                  + " refused. 0 means no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_CONCURRENT_QUERIES_FOR_ALL_USERS =
      KEYS.count(
              "max_concurrent_queries_for_all_users",
              0,
              "This statement is refused if all users together are already running this"
                  + " many. 0 means no limit.")
          .with(READONLY_MAY_LOWER, WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_SESSIONS_FOR_USER =
      KEYS.count(
              "max_sessions_for_user",
              0,
              "The most sessions that the user may have open. 0 means no limit. Only a"
                  + " profile can set it.")
          .with(WHOLE_STATEMENT, NOT_SENT_WITH_QUERY);

  public static final SettingKey<Long> MAX_QUERY_SIZE =
      KEYS.count(
          "max_query_size",
          262_144,
          "The most bytes of a statement's text in the body of an HTTP request, or in the"
              + " native protocol. Values above 15 MiB count as 15 MiB.");
  public static final SettingKey<Long> MAX_AST_ELEMENTS =
      KEYS.count(
          "max_ast_elements",
          50_000,
          "The most names and function calls that a SELECT may contain. 0 means no limit.");
  public static final SettingKey<Long> MAX_EXPANDED_AST_ELEMENTS =
      KEYS.count(
          "max_expanded_ast_elements",
          500_000,
          "The most names and function calls that a SELECT may contain after its aliases"
              + " are expanded. 0 means no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_READ =
      KEYS.count(
              "max_rows_to_read",
              0,
              "The most rows that a query may read, checked after each batch. 0 means no limit.")
          .with(READONLY_MAY_LOWER);
  public static final SettingKey<Long> MAX_BYTES_TO_READ =
      KEYS.count(
              "max_bytes_to_read",
              0,
              "The most uncompressed bytes that a query may read, checked after each batch."
                  + " 0 means no limit.")
          .with(READONLY_MAY_LOWER);
  public static final SettingKey<String> READ_OVERFLOW_MODE =
      KEYS.choice(
              "read_overflow_mode",
              "OverflowMode",
              "throw|break",
              "What happens when a query reaches max_rows_to_read or max_bytes_to_read:"
                  + " throw fails it, and break returns a partial result.")
          .refusing(ErrorCode.UNKNOWN_OVERFLOW_MODE)
          .with(CHANGES_ROWS);
  public static final SettingKey<Long> MAX_COLUMNS_TO_READ =
      KEYS.count(
          "max_columns_to_read",
          0,
          "The most columns that a query may read from one table. 0 means no limit.");
  public static final SettingKey<Long> MAX_PARTITIONS_TO_READ =
      KEYS.signed(
          "max_partitions_to_read",
          -1,
          "The most partitions that a query may read from one table. 0 or less means no"
              + " limit. It overrides the table's setting.");
  public static final SettingKey<Long> MAX_RESULT_ROWS =
      KEYS.count("max_result_rows", 0, "The most rows that a result may have. 0 means no limit.")
          .with(READONLY_MAY_LOWER, NOT_SENT_WITH_QUERY);
  public static final SettingKey<Long> MAX_RESULT_BYTES =
      KEYS.count("max_result_bytes", 0, "The most bytes that a result may have. 0 means no limit.")
          .with(READONLY_MAY_LOWER, NOT_SENT_WITH_QUERY);
  public static final SettingKey<String> RESULT_OVERFLOW_MODE =
      KEYS.choice(
              "result_overflow_mode",
              "OverflowMode",
              "throw|break",
              "What happens when a query reaches max_result_rows or max_result_bytes: throw"
                  + " fails it, and break returns a partial result.")
          .refusing(ErrorCode.UNKNOWN_OVERFLOW_MODE)
          .with(CHANGES_ROWS, NOT_SENT_WITH_QUERY);
  public static final SettingKey<Long> MAX_ROWS_IN_SET =
      KEYS.count(
          "max_rows_in_set",
          0,
          "The most rows of the set on the right side of IN. 0 means no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_SET =
      KEYS.count(
          "max_bytes_in_set",
          0,
          "The most bytes of the set on the right side of IN. 0 means no limit.");
  public static final SettingKey<Long> MAX_ROWS_IN_DISTINCT =
      KEYS.count(
          "max_rows_in_distinct", 0, "The most rows of the result of DISTINCT. 0 means no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_DISTINCT =
      KEYS.count(
          "max_bytes_in_distinct",
          0,
          "The most bytes of the result of DISTINCT. 0 means no limit.");
  public static final SettingKey<Long> MAX_ROWS_IN_JOIN =
      KEYS.count(
          "max_rows_in_join",
          0,
          "The most rows of the side of a join that is held in memory. 0 means no limit.");
  public static final SettingKey<Long> MAX_BYTES_IN_JOIN =
      KEYS.count(
          "max_bytes_in_join",
          0,
          "The most bytes of the side of a join that is held in memory. 0 means no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_GROUP_BY =
      KEYS.count(
          "max_rows_to_group_by",
          0,
          "The most groups that a GROUP BY may return. 0 means no limit. The groups are"
              + " counted after the aggregation, so this does not limit memory.");
  public static final SettingKey<Long> MAX_ROWS_TO_SORT =
      KEYS.count(
          "max_rows_to_sort",
          0,
          "The most rows of the input of an ORDER BY without LIMIT. 0 means no limit.");
  public static final SettingKey<Long> MAX_BYTES_TO_SORT =
      KEYS.count(
          "max_bytes_to_sort",
          0,
          "The most bytes of the input of an ORDER BY without LIMIT. 0 means no limit.");
  public static final SettingKey<Long> MAX_ROWS_TO_TRANSFER =
      KEYS.count(
          "max_rows_to_transfer",
          0,
          "The most rows that GLOBAL IN or GLOBAL JOIN may send to the shards. 0 means"
              + " no limit.");
  public static final SettingKey<Long> MAX_BYTES_TO_TRANSFER =
      KEYS.count(
          "max_bytes_to_transfer",
          0,
          "The most bytes that GLOBAL IN or GLOBAL JOIN may send to the shards. 0 means"
              + " no limit.");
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
          "DROP and TRUNCATE are refused for a table of more than this many bytes. 0"
              + " means no limit.");
  public static final SettingKey<Long> MAX_PARTITION_SIZE_TO_DROP =
      KEYS.count(
          "max_partition_size_to_drop",
          50_000_000_000L,
          "DROP PARTITION is refused for a partition of more than this many bytes. 0"
              + " means no limit.");
  public static final SettingKey<Long> NUMBER_OF_MUTATIONS_TO_THROW =
      KEYS.count(
          "number_of_mutations_to_throw",
          0,
          "A new mutation is refused if the table has this many unfinished ones. With 0,"
              + " the table's setting applies.");
  public static final SettingKey<Long> MIN_FREE_DISK_BYTES_TO_PERFORM_INSERT =
      KEYS.count(
          "min_free_disk_bytes_to_perform_insert",
          0,
          "An insert is refused if the disk has fewer free bytes than this. With 0, the"
              + " table's setting applies.");
  public static final SettingKey<Long> MAX_TEMPORARY_DATA_ON_DISK_SIZE_FOR_QUERY =
      KEYS.count(
          "max_temporary_data_on_disk_size_for_query",
          0,
          "The most bytes of temporary files that a statement may write when its data"
              + " does not fit in memory. 0 means no limit.");
  public static final SettingKey<Long> MIN_FREE_DISK_SPACE_FOR_TEMPORARY_DATA =
      KEYS.count(
          "min_free_disk_space_for_temporary_data",
          0,
          "A statement fails if its temporary files would leave fewer free bytes on the"
              + " disk than this.");

  public static final SettingKey<Long> FUNCTION_SLEEP_MAX_MICROSECONDS_PER_BLOCK =
      KEYS.count(
          "function_sleep_max_microseconds_per_block",
          3_000_000,
          "How long sleep and sleepEachRow may wait for one block. 0 means no limit.");

  private LimitKeys() {}
}
