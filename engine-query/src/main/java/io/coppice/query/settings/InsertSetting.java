package io.coppice.query.settings;

import io.coppice.engine.AsyncInsertSettings;
import io.coppice.engine.InsertSettings;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.write.BlockLimits;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.replicated.insert.ReplicatedInsert;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** The settings of how rows go into tables, by ClickHouse's names and with 26.7's defaults. */
public enum InsertSetting {
  MAX_BLOCK(QueryKeys.MAX_BLOCK_SIZE),
  MIN_ROWS(InsertKeys.MIN_INSERT_BLOCK_SIZE_ROWS),
  MIN_BYTES(InsertKeys.MIN_INSERT_BLOCK_SIZE_BYTES),
  MAX_ROWS(InsertKeys.MAX_INSERT_BLOCK_SIZE),
  MAX_ROWS_TOO(InsertKeys.MAX_INSERT_BLOCK_SIZE, 1),
  MAX_BYTES(InsertKeys.MAX_INSERT_BLOCK_SIZE_BYTES),
  STRICT(InsertKeys.USE_STRICT_INSERT_BLOCK_LIMITS),
  PARALLEL_PARSING(InsertKeys.INPUT_FORMAT_PARALLEL_PARSING),
  CHUNK_BYTES(InsertKeys.MIN_CHUNK_BYTES_FOR_PARALLEL_PARSING),
  MAX_PARTITIONS(InsertKeys.MAX_PARTITIONS_PER_INSERT_BLOCK),
  THROW_ON_MAX_PARTITIONS(InsertKeys.THROW_ON_MAX_PARTITIONS_PER_INSERT_BLOCK),
  PARTS_TO_DELAY(InsertKeys.PARTS_TO_DELAY_INSERT),
  PARTS_TO_THROW(InsertKeys.PARTS_TO_THROW_INSERT),
  WITHOUT_VIEWS(InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS),
  FOLDING(InsertKeys.OPTIMIZE_ON_INSERT),
  ASYNC(InsertKeys.ASYNC_INSERT),
  ASYNC_WAIT(InsertKeys.WAIT_FOR_ASYNC_INSERT),
  ASYNC_WAIT_SECONDS(InsertKeys.WAIT_FOR_ASYNC_INSERT_TIMEOUT),
  ASYNC_BYTES(InsertKeys.ASYNC_INSERT_MAX_DATA_SIZE),
  ASYNC_INSERTS(InsertKeys.ASYNC_INSERT_MAX_QUERY_NUMBER),
  ASYNC_MIN_MILLIS(InsertKeys.ASYNC_INSERT_BUSY_TIMEOUT_MIN_MS),
  ASYNC_MAX_MILLIS(InsertKeys.ASYNC_INSERT_BUSY_TIMEOUT_MAX_MS),
  ASYNC_MAX_MILLIS_TOO(InsertKeys.ASYNC_INSERT_BUSY_TIMEOUT_MAX_MS, 1),
  ASYNC_ADAPTIVE(InsertKeys.ASYNC_INSERT_USE_ADAPTIVE_BUSY_TIMEOUT),
  ASYNC_DEDUPLICATE(InsertKeys.ASYNC_INSERT_DEDUPLICATE),
  DEDUPLICATE(InsertKeys.INSERT_DEDUPLICATE),
  QUORUM_MILLIS(InsertKeys.INSERT_QUORUM_TIMEOUT),
  QUORUM_PARALLEL(InsertKeys.INSERT_QUORUM_PARALLEL);

  private static final Duration MAX_WAIT = Duration.ofDays(365);

  @SuppressWarnings("ImmutableEnumChecker") // a declared key does not change
  private final SettingKey<?> key;

  private final String text;

  InsertSetting(SettingKey<?> key) {
    this(key, 0);
  }

  InsertSetting(SettingKey<?> key, int alias) {
    this.key = key;
    this.text = key.names().get(alias);
  }

  /** ClickHouse's name. */
  public String text() {
    return text;
  }

  public static Optional<InsertSetting> named(String name) {
    return Arrays.stream(values()).filter(setting -> setting.text.equals(name)).findFirst();
  }

  /** Its value among the settings of a statement: a flag as 0 or 1, a time in its own unit. */
  public long of(Map<String, Literal> settings) {
    Object value = key.in(settings);
    if (value instanceof Duration time) {
      return key.typeName().equals("Seconds") ? time.toSeconds() : time.toMillis();
    }
    return value instanceof Boolean on ? (on ? 1 : 0) : (Long) value;
  }

  /** Rows of a block of those that a query reads and gives. */
  public static int blockRows(Map<String, Literal> settings) {
    return (int) Math.min(QueryKeys.MAX_BLOCK_SIZE.in(settings), 1 << 24);
  }

  /** Blocks of the data that comes with an INSERT. */
  public static BlockLimits blocks(Map<String, Literal> settings) {
    return new BlockLimits(
        InsertKeys.MIN_INSERT_BLOCK_SIZE_ROWS.in(settings),
        InsertKeys.MIN_INSERT_BLOCK_SIZE_BYTES.in(settings),
        InsertKeys.MAX_INSERT_BLOCK_SIZE.in(settings),
        InsertKeys.MAX_INSERT_BLOCK_SIZE_BYTES.in(settings),
        InsertKeys.USE_STRICT_INSERT_BLOCK_LIMITS.in(settings));
  }

  /** Blocks of a file that a statement reads. */
  public static BlockLimits fileBlocks(Map<String, Literal> settings) {
    return new BlockLimits(0, 0, blockRows(settings), 0, false);
  }

  /** The pieces in which text is read. */
  public static BatchReader.Segment segment(Map<String, Literal> settings, BlockLimits blocks) {
    return InsertKeys.INPUT_FORMAT_PARALLEL_PARSING.in(settings)
        ? new BatchReader.Segment(
            blocks.maxRows(), InsertKeys.MIN_CHUNK_BYTES_FOR_PARALLEL_PARSING.in(settings))
        : BatchReader.Segment.NONE;
  }

  /** How an insert is carried out. */
  public static InsertSettings insert(Map<String, Literal> settings) {
    return InsertSettings.DEFAULT
        .withBlocks(blocks(settings))
        .withPartitions(
            new PartitionLimit(
                InsertKeys.MAX_PARTITIONS_PER_INSERT_BLOCK.in(settings),
                InsertKeys.THROW_ON_MAX_PARTITIONS_PER_INSERT_BLOCK.in(settings)))
        .withParts(
            OptionalLong.of(InsertKeys.PARTS_TO_DELAY_INSERT.in(settings)),
            OptionalLong.of(InsertKeys.PARTS_TO_THROW_INSERT.in(settings)))
        .withoutViews(InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS.in(settings))
        .withFolding(InsertKeys.OPTIMIZE_ON_INSERT.in(settings))
        .withReplicated(ReplicatedInsert.of(settings))
        .withConversions(settings);
  }

  /** When gathered inserts are written. */
  public static AsyncInsertSettings async(Map<String, Literal> settings) {
    return new AsyncInsertSettings(
        Math.max(1, InsertKeys.ASYNC_INSERT_MAX_DATA_SIZE.in(settings)),
        Math.max(1, InsertKeys.ASYNC_INSERT_MAX_QUERY_NUMBER.in(settings)),
        bounded(InsertKeys.ASYNC_INSERT_BUSY_TIMEOUT_MIN_MS.in(settings), 0),
        bounded(InsertKeys.ASYNC_INSERT_BUSY_TIMEOUT_MAX_MS.in(settings), 1),
        InsertKeys.ASYNC_INSERT_USE_ADAPTIVE_BUSY_TIMEOUT.in(settings),
        InsertKeys.ASYNC_INSERT_DEDUPLICATE.in(settings));
  }

  private static Duration bounded(Duration given, long minMillis) {
    return Duration.ofMillis(Math.max(minMillis, Math.min(MAX_WAIT.toMillis(), given.toMillis())));
  }
}
