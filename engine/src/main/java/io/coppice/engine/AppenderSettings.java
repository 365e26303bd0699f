package io.coppice.engine;

import io.coppice.base.check.Check;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Which columns an {@link Appender} fills, and when it writes a batch. Immutable.
 *
 * @param columns in the order of a row's values; none for all that an INSERT without a list takes
 * @param batchRows a batch is written when it has so many rows
 * @param batchBytes or when its values take about so many bytes, or fewer if the heap is short
 * @param delay or when its first row has waited so long
 * @param insert how each batch is inserted
 * @param sequence numbers the rows, so that those that the table has are left out
 * @param upserts whether a row changes the one that has its unique key, as INSERT OR REPLACE does
 */
public record AppenderSettings(
    List<String> columns,
    int batchRows,
    long batchBytes,
    Duration delay,
    InsertSettings insert,
    Optional<ProducerSequence> sequence,
    boolean upserts) {
  /** All columns; 262,144 rows, 16 MiB or one second. */
  public static final AppenderSettings DEFAULT =
      new AppenderSettings(
          List.of(), 1 << 18, 16 << 20, Duration.ofSeconds(1), InsertSettings.DEFAULT);

  public AppenderSettings {
    columns = List.copyOf(columns);
    Check.argument(batchRows > 0, "the appender's batchRows is %s, expected 1 or more", batchRows);
    Check.argument(
        0 < batchBytes && batchBytes <= 1 << 30,
        "the appender's batchBytes is %s, expected 1 byte to 1 GiB",
        batchBytes);
    Check.argument(!delay.isNegative(), "the appender's delay is %s, expected 0 or more", delay);
    Check.argument(
        !upserts || sequence.isEmpty(),
        "an appender cannot both upsert and use a producer's sequence numbers; choose one");
  }

  /** Settings for rows that are only inserted. */
  public AppenderSettings(
      List<String> columns,
      int batchRows,
      long batchBytes,
      Duration delay,
      InsertSettings insert,
      Optional<ProducerSequence> sequence) {
    this(columns, batchRows, batchBytes, delay, insert, sequence, false);
  }

  /** Settings for rows without sequence numbers. */
  public AppenderSettings(
      List<String> columns, int batchRows, long batchBytes, Duration delay, InsertSettings insert) {
    this(columns, batchRows, batchBytes, delay, insert, Optional.empty());
  }

  /** Appends the rows of an idempotent producer, beginning with these numbers. */
  public AppenderSettings withSequence(ProducerSequence first) {
    return new AppenderSettings(
        columns, batchRows, batchBytes, delay, insert, Optional.of(first), upserts);
  }

  /**
   * Upserts into a table with a unique key. The last row of a key wins. A row that the table has
   * keeps its values in the columns that the appender does not fill.
   */
  public AppenderSettings withUpserts() {
    return new AppenderSettings(columns, batchRows, batchBytes, delay, insert, sequence, true);
  }

  /** Fills only these columns. The others get their defaults. */
  public AppenderSettings withColumns(String... names) {
    return new AppenderSettings(
        List.of(names), batchRows, batchBytes, delay, insert, sequence, upserts);
  }

  public AppenderSettings withBatchRows(int rows) {
    return new AppenderSettings(columns, rows, batchBytes, delay, insert, sequence, upserts);
  }

  public AppenderSettings withBatchBytes(long bytes) {
    return new AppenderSettings(columns, batchRows, bytes, delay, insert, sequence, upserts);
  }

  public AppenderSettings withDelay(Duration longest) {
    return new AppenderSettings(columns, batchRows, batchBytes, longest, insert, sequence, upserts);
  }

  public AppenderSettings withInsert(InsertSettings other) {
    return new AppenderSettings(columns, batchRows, batchBytes, delay, other, sequence, upserts);
  }
}
