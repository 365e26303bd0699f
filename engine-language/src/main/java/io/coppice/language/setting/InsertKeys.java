package io.coppice.language.setting;

import static io.coppice.language.setting.SettingKey.Trait.ANY_CASE;
import static io.coppice.language.setting.SettingKey.Trait.OWN;
import static io.coppice.language.setting.SettingKey.Trait.READONLY_MAY_CHANGE;
import static io.coppice.language.setting.SettingKey.Trait.SENT_WITH_ROWS;

import java.time.Duration;
import java.util.OptionalLong;

/** The query settings of INSERT. */
public final class InsertKeys {
  static final SettingTopic KEYS = new SettingTopic("Inserts");

  public static final SettingKey<Boolean> INSERT_NULL_AS_DEFAULT =
      KEYS.flag(
          "insert_null_as_default",
          true,
          "In INSERT SELECT, NULL for a column that is not Nullable stands for its default; else it is an error.");

  public static final SettingKey<Long> MAX_INSERT_BLOCK_SIZE =
      KEYS.positive("max_insert_block_size", 1_048_449, "Rows at which a block of the input ends.")
          .alias("max_insert_block_size_rows")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_INSERT_BLOCK_SIZE_BYTES =
      KEYS.count(
              "max_insert_block_size_bytes",
              0,
              "Bytes at which a block of the input ends; 0 for no limit.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MIN_INSERT_BLOCK_SIZE_ROWS =
      KEYS.count(
              "min_insert_block_size_rows",
              1_048_449,
              "Blocks are combined until they have this many rows.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MIN_INSERT_BLOCK_SIZE_BYTES =
      KEYS.count(
              "min_insert_block_size_bytes",
              268_402_944,
              "Blocks are combined until they have this many bytes.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> USE_STRICT_INSERT_BLOCK_LIMITS =
      KEYS.flag(
              "use_strict_insert_block_limits",
              false,
              "Blocks are combined until they reach both minimums, and are cut at either maximum.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> INPUT_FORMAT_PARALLEL_PARSING =
      KEYS.flag(
              "input_format_parallel_parsing",
              true,
              "Text is read in segments, and a block ends with its segment. CSV, TSV and JSON rows are parsed on several threads.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MIN_CHUNK_BYTES_FOR_PARALLEL_PARSING =
      KEYS.positive(
              "min_chunk_bytes_for_parallel_parsing",
              10_485_760,
              "Bytes at which a segment of text ends.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_PARTITIONS_PER_INSERT_BLOCK =
      KEYS.count(
              "max_partitions_per_insert_block",
              100,
              "Partitions that one block may have; 0 for no limit.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> THROW_ON_MAX_PARTITIONS_PER_INSERT_BLOCK =
      KEYS.flag(
              "throw_on_max_partitions_per_insert_block",
              true,
              "A block with too many partitions is an error, instead of a warning.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Long> PARTS_TO_DELAY_INSERT =
      KEYS.count(
              "parts_to_delay_insert",
              0,
              "Active parts in a partition at which an insert is delayed; 0 for the table's setting.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Long> PARTS_TO_THROW_INSERT =
      KEYS.count(
              "parts_to_throw_insert",
              0,
              "Active parts in a partition at which an insert is refused; 0 for the table's setting.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> MATERIALIZED_VIEWS_IGNORE_ERRORS =
      KEYS.flag(
              "materialized_views_ignore_errors",
              false,
              "An error of a materialized view does not fail the insert. In the query of a view, it applies to that view.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> OPTIMIZE_ON_INSERT =
      KEYS.flag(
              "optimize_on_insert",
              true,
              "An insert combines the rows with equal keys in each part, as a merge would.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> ASYNC_INSERT =
      KEYS.flag("async_insert", false, "Small inserts are queued and written together.")
          .clickHouseDefault("1")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> WAIT_FOR_ASYNC_INSERT =
      KEYS.flag(
              "wait_for_async_insert",
              true,
              "An asynchronous insert returns when its rows are durable, instead of when they are parsed.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> WAIT_FOR_ASYNC_INSERT_TIMEOUT =
      KEYS.seconds("wait_for_async_insert_timeout", 120, "Seconds after which that wait fails.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> ASYNC_INSERT_MAX_DATA_SIZE =
      KEYS.count(
              "async_insert_max_data_size",
              10_485_760,
              "Bytes at which queued inserts are written.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> ASYNC_INSERT_MAX_QUERY_NUMBER =
      KEYS.count(
              "async_insert_max_query_number",
              450,
              "The number of queued inserts at which they are written.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> ASYNC_INSERT_BUSY_TIMEOUT_MIN_MS =
      KEYS.millis(
              "async_insert_busy_timeout_min_ms",
              50,
              "The shortest time for which inserts are queued.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> ASYNC_INSERT_BUSY_TIMEOUT_MAX_MS =
      KEYS.millis(
              "async_insert_busy_timeout_max_ms",
              200,
              "The longest time for which inserts are queued.")
          .alias("async_insert_busy_timeout_ms")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> ASYNC_INSERT_USE_ADAPTIVE_BUSY_TIMEOUT =
      KEYS.flag(
              "async_insert_use_adaptive_busy_timeout",
              true,
              "That time grows from the shortest while inserts keep coming. With 0 it is always the longest.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> ASYNC_INSERT_DEDUPLICATE =
      KEYS.flag("async_insert_deduplicate", false, "Asynchronous inserts are deduplicated.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> INSERT_DEDUPLICATE =
      KEYS.flag(
              "insert_deduplicate",
              true,
              "A replicated table drops a repeated block. Plain tables ignore this.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<String> DEDUPLICATE_INSERT =
      KEYS.choice(
              "deduplicate_insert",
              "DeduplicateInsertMode",
              "enable|disable|backward_compatible_choice",
              "With disable, no table deduplicates the insert. With the others, insert_deduplicate and async_insert_deduplicate decide.")
          .with(SENT_WITH_ROWS, ANY_CASE);
  public static final SettingKey<String> DEDUPLICATE_INSERT_SELECT =
      KEYS.choice(
              "deduplicate_insert_select",
              "DeduplicateInsertSelectMode",
              "enable_when_possible|disable|force_enable|enable_even_for_bad_queries",
              "When INSERT SELECT is deduplicated. It is possible with ORDER BY ALL or a token; force_enable refuses other queries.")
          .with(ANY_CASE);
  public static final SettingKey<String> INSERT_DEDUPLICATION_TOKEN =
      KEYS.text(
              "insert_deduplication_token",
              "",
              "The id by which an insert is deduplicated, instead of a hash of its rows.")
          .with(SENT_WITH_ROWS);
  public static final SettingKey<String> INSERT_DEDUPLICATION_VERSION =
      KEYS.choice(
              "insert_deduplication_version",
              "String",
              "auto|compatible_double_hashes|old_separate_hashes|new_unified_hash",
              "Which kinds of deduplication ids a replicated table writes; auto for those that its replicas need.")
          .with(SENT_WITH_ROWS, ANY_CASE, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_IDS =
      KEYS.text(
              "coppice_block_ids",
              "",
              "The ids of the blocks that a spool sends. Only servers set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_IDENTITIES =
      KEYS.text(
              "coppice_block_identities",
              "",
              "The ids that a shard prefers to those of coppice_block_ids. Only servers set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_CLAIMS =
      KEYS.text(
              "coppice_block_claims",
              "",
              "How the rows of each block that a spool sends were split. Only servers set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_VARYING_COLUMNS =
      KEYS.text(
              "coppice_varying_columns",
              "",
              "The columns that a spool sends with other values in a retry. Only servers set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_PRODUCER =
      KEYS.text(
              "coppice_producer",
              "",
              "Names the idempotent producer of an insert, whose rows are then known by their sequence numbers.")
          .with(OWN);
  public static final SettingKey<Long> COPPICE_PRODUCER_EPOCH =
      KEYS.count("coppice_producer_epoch", 0, "An insert fences the producer's lower epochs.")
          .with(OWN);
  public static final SettingKey<Long> COPPICE_PRODUCER_SEQUENCE =
      KEYS.count(
              "coppice_producer_sequence",
              0,
              "The sequence number at which a producer's insert begins. Each insert needs it anew.")
          .with(OWN);
  public static final SettingKey<String> COPPICE_PRODUCER_SEQUENCE_COLUMN =
      KEYS.text(
              "coppice_producer_sequence_column",
              "",
              "The column with each row's sequence number; without one the numbers are consecutive.")
          .with(OWN);
  public static final SettingKey<OptionalLong> INSERT_QUORUM =
      KEYS.countOrAuto(
              "insert_quorum",
              "0",
              "Replicas that must have the parts before an insert returns; auto for a majority.")
          .with(SENT_WITH_ROWS);
  public static final SettingKey<Duration> INSERT_QUORUM_TIMEOUT =
      KEYS.millis(
              "insert_quorum_timeout",
              600_000,
              "Milliseconds after which the wait for a quorum fails.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> INSERT_QUORUM_PARALLEL =
      KEYS.flag(
              "insert_quorum_parallel",
              true,
              "Quorum inserts into one table may run at the same time. With 0 they queue.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);

  private InsertKeys() {}
}
