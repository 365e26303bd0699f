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
          "In INSERT SELECT, NULL for a column that is not Nullable stands for its"
              + " default. With 0, it is an error.");

  public static final SettingKey<Long> MAX_INSERT_BLOCK_SIZE =
      KEYS.positive(
              "max_insert_block_size",
              1_048_449,
              "The most rows of a block when an insert's input is split into blocks.")
          .alias("max_insert_block_size_rows")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_INSERT_BLOCK_SIZE_BYTES =
      KEYS.count(
              "max_insert_block_size_bytes",
              0,
              "The most bytes of a block when an insert's input is split into blocks. 0"
                  + " means no limit.")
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
              "Changes how an insert forms its blocks. With 1, a block grows until it has"
                  + " both min_insert_block_size_rows and min_insert_block_size_bytes, but is cut"
                  + " at max_insert_block_size or max_insert_block_size_bytes. With 0, one of the"
                  + " two minimums is enough, and the maximums apply only while an input format"
                  + " is parsed.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> INPUT_FORMAT_PARALLEL_PARSING =
      KEYS.flag(
              "input_format_parallel_parsing",
              true,
              "Text input is cut into segments, and each segment ends a block. CSV, TSV and JSON rows are"
                  + " parsed on several threads.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MIN_CHUNK_BYTES_FOR_PARALLEL_PARSING =
      KEYS.positive(
              "min_chunk_bytes_for_parallel_parsing",
              10_485_760,
              "The size in bytes of the segments into which input_format_parallel_parsing"
                  + " cuts text input.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> MAX_PARTITIONS_PER_INSERT_BLOCK =
      KEYS.count(
              "max_partitions_per_insert_block",
              100,
              "The most partitions that one inserted block may write to. 0 means no limit.")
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
              "An insert is delayed if a partition has this many active parts. With 0, the"
                  + " table's setting applies.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Long> PARTS_TO_THROW_INSERT =
      KEYS.count(
              "parts_to_throw_insert",
              0,
              "An insert is refused if a partition has this many active parts. With 0, the"
                  + " table's setting applies.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> MATERIALIZED_VIEWS_IGNORE_ERRORS =
      KEYS.flag(
              "materialized_views_ignore_errors",
              false,
              "An insert succeeds even if a materialized view fails, and the view then"
                  + " misses the rows. In the SETTINGS of a view's query, it applies to that view"
                  + " alone.")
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
      KEYS.seconds(
              "wait_for_async_insert_timeout",
              120,
              "The most seconds that an asynchronous insert waits for its rows to be"
                  + " written. It then fails, but the rows may still be stored.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> ASYNC_INSERT_MAX_DATA_SIZE =
      KEYS.count(
              "async_insert_max_data_size",
              10_485_760,
              "Queued asynchronous inserts are written when they have this many bytes.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Long> ASYNC_INSERT_MAX_QUERY_NUMBER =
      KEYS.count(
              "async_insert_max_query_number",
              450,
              "Queued asynchronous inserts are written when there are this many.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> ASYNC_INSERT_BUSY_TIMEOUT_MIN_MS =
      KEYS.millis(
              "async_insert_busy_timeout_min_ms",
              50,
              "The shortest time for which asynchronous inserts are queued before they are"
                  + " written.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Duration> ASYNC_INSERT_BUSY_TIMEOUT_MAX_MS =
      KEYS.millis(
              "async_insert_busy_timeout_max_ms",
              200,
              "The longest time for which asynchronous inserts are queued before they are"
                  + " written.")
          .alias("async_insert_busy_timeout_ms")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> ASYNC_INSERT_USE_ADAPTIVE_BUSY_TIMEOUT =
      KEYS.flag(
              "async_insert_use_adaptive_busy_timeout",
              true,
              "The time for which asynchronous inserts are queued begins at its minimum, and"
                  + " grows while inserts keep coming. With 0, it is always the maximum.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> ASYNC_INSERT_DEDUPLICATE =
      KEYS.flag("async_insert_deduplicate", false, "Asynchronous inserts are deduplicated.")
          .with(READONLY_MAY_CHANGE);
  public static final SettingKey<Boolean> INSERT_DEDUPLICATE =
      KEYS.flag(
              "insert_deduplicate",
              true,
              "A replicated table discards an inserted block that it has already stored."
                  + " Non-replicated tables ignore this setting.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<String> DEDUPLICATE_INSERT =
      KEYS.choice(
              "deduplicate_insert",
              "DeduplicateInsertMode",
              "enable|disable|backward_compatible_choice",
              "With disable, no table deduplicates the insert. With the other values,"
                  + " insert_deduplicate and async_insert_deduplicate decide.")
          .with(SENT_WITH_ROWS, ANY_CASE);
  public static final SettingKey<String> DEDUPLICATE_INSERT_SELECT =
      KEYS.choice(
              "deduplicate_insert_select",
              "DeduplicateInsertSelectMode",
              "enable_when_possible|disable|force_enable|enable_even_for_bad_queries",
              "When INSERT SELECT is deduplicated. With enable_when_possible, it is"
                  + " deduplicated only if the query has ORDER BY ALL or the insert has a token."
                  + " force_enable refuses an INSERT SELECT that has neither."
                  + " enable_even_for_bad_queries deduplicates every INSERT SELECT, and disable"
                  + " none.")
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
              "Which kind of deduplication id a replicated table writes to ZooKeeper."
                  + " old_separate_hashes is a hash of each part's files, new_unified_hash is a"
                  + " hash of the whole block, and compatible_double_hashes writes both. auto"
                  + " writes the kinds that the table's replicas need.")
          .with(SENT_WITH_ROWS, ANY_CASE, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_IDS =
      KEYS.text(
              "coppice_block_ids",
              "",
              "Internal: the deduplication ids of the blocks that a Distributed table sends"
                  + " to a shard. Do not set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_IDENTITIES =
      KEYS.text(
              "coppice_block_identities",
              "",
              "Internal: a second deduplication id for the blocks that a Distributed"
                  + " table sends to a shard. Unlike the id in coppice_block_ids, this id also"
                  + " covers the names and types of the columns. The shard looks for both ids to"
                  + " recognize a retry, and normally stores this one. Do not set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_BLOCK_CLAIMS =
      KEYS.text(
              "coppice_block_claims",
              "",
              "Internal: tells a shard how a Distributed table has split an insert into"
                  + " blocks. Do not set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_VARYING_COLUMNS =
      KEYS.text(
              "coppice_varying_columns",
              "",
              "Internal: tells a shard which columns may have other values when an insert is"
                  + " retried. Do not set it.")
          .with(SENT_WITH_ROWS, OWN);
  public static final SettingKey<String> COPPICE_PRODUCER =
      KEYS.text(
              "coppice_producer",
              "",
              "The name of the idempotent producer that sends the insert. The table then"
                  + " recognizes retried rows by their sequence numbers.")
          .with(OWN);
  public static final SettingKey<Long> COPPICE_PRODUCER_EPOCH =
      KEYS.count(
              "coppice_producer_epoch",
              0,
              "The epoch of the producer that sends the insert. After this insert, the table"
                  + " refuses writers with the same name and a lower epoch.")
          .with(OWN);
  public static final SettingKey<Long> COPPICE_PRODUCER_SEQUENCE =
      KEYS.count(
              "coppice_producer_sequence",
              0,
              "The sequence number of the first row of a producer's insert. Set it for each"
                  + " insert.")
          .with(OWN);
  public static final SettingKey<String> COPPICE_PRODUCER_SEQUENCE_COLUMN =
      KEYS.text(
              "coppice_producer_sequence_column",
              "",
              "The column that holds each row's sequence number in a producer's insert. If"
                  + " empty, the rows are numbered consecutively.")
          .with(OWN);
  public static final SettingKey<OptionalLong> INSERT_QUORUM =
      KEYS.countOrAuto(
              "insert_quorum",
              "0",
              "The number of replicas that must have the rows before an insert returns. auto"
                  + " means a majority.")
          .with(SENT_WITH_ROWS);
  public static final SettingKey<Duration> INSERT_QUORUM_TIMEOUT =
      KEYS.millis(
              "insert_quorum_timeout",
              600_000,
              "The number of milliseconds after which the wait for a quorum fails.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);
  public static final SettingKey<Boolean> INSERT_QUORUM_PARALLEL =
      KEYS.flag(
              "insert_quorum_parallel",
              true,
              "Inserts with a quorum into one table may run at the same time. With 0, each"
                  + " waits for the one before it.")
          .with(READONLY_MAY_CHANGE, SENT_WITH_ROWS);

  private InsertKeys() {}
}
