package io.coppice.merge.run;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.PartKeys;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/**
 * The settings of a table that say how parts are merged, under ClickHouse's names and with 26.7's
 * defaults. Immutable.
 *
 * @param maxBlockRows {@code merge_max_block_size}: rows that are merged at once. More: larger
 *     steps, more memory
 * @param maxBlockBytes {@code merge_max_block_size_bytes}: the same in bytes, 0 for no limit
 * @param vertical {@code enable_vertical_merge_algorithm}: whether columns besides the key may be
 *     merged one by one, with less memory and more reading
 * @param verticalMinRows {@code vertical_merge_algorithm_min_rows_to_activate}
 * @param verticalMinBytes {@code vertical_merge_algorithm_min_bytes_to_activate}
 * @param verticalMinColumns {@code vertical_merge_algorithm_min_columns_to_activate}: columns
 *     besides the key
 * @param verticalFromCompact {@code allow_vertical_merges_from_compact_to_wide_parts}
 * @param minRowsToSync {@code min_rows_to_fsync_after_merge}, 0 for never
 * @param minBytesToSync {@code min_compressed_bytes_to_fsync_after_merge}, 0 for never
 * @param blockNumbers {@code enable_block_number_column}: whether merged parts keep the number of
 *     the block that each row came in
 * @param blockOffsets {@code enable_block_offset_column}: whether they keep its place there
 * @param cleanup whether rows of a ReplacingMergeTree that are marked as deleted go
 * @param distinctIn columns in which rows are equal of which only the first remains, those of the
 *     keys among them; none for all rows to remain
 * @param ttl what becomes of what has expired
 * @param rollups of GraphiteMergeTree tables, by the names that their engines give
 */
public record MergeOptions(
    int maxBlockRows,
    long maxBlockBytes,
    boolean vertical,
    long verticalMinRows,
    long verticalMinBytes,
    long verticalMinColumns,
    boolean verticalFromCompact,
    long minRowsToSync,
    long minBytesToSync,
    boolean blockNumbers,
    boolean blockOffsets,
    boolean cleanup,
    Set<String> distinctIn,
    Ttl ttl,
    Map<String, GraphiteRollup> rollups) {
  /** What a merge does for the TTL of a table. */
  public enum Ttl {
    /** Nothing: {@code SYSTEM STOP TTL MERGES}. */
    LEFT,
    /** What has expired goes, by the times that parts tell. */
    WHEN_DUE,
    /**
     * The same, with all times found out anew whatever parts tell: {@code MATERIALIZE TTL} of a
     * part is its merge with itself in this way.
     */
    ANEW
  }

  public static final MergeOptions DEFAULTS = of(Map.of());

  public MergeOptions {
    Check.argument(maxBlockRows > 0, "merge_max_block_size %d", maxBlockRows);
    distinctIn = Set.copyOf(distinctIn);
    rollups = Map.copyOf(rollups);
  }

  /**
   * Those among the settings of a CREATE TABLE; others are left alone.
   *
   * @throws EngineException with ClickHouse's code for a value that a setting cannot have
   */
  public static MergeOptions of(Map<String, Literal> settings) {
    return new MergeOptions(
        (int) Math.min(Integer.MAX_VALUE, MergeKeys.MERGE_MAX_BLOCK_SIZE.in(settings)),
        MergeKeys.MERGE_MAX_BLOCK_SIZE_BYTES.in(settings),
        MergeKeys.ENABLE_VERTICAL_MERGE_ALGORITHM.in(settings) != 0,
        MergeKeys.VERTICAL_MERGE_ALGORITHM_MIN_ROWS_TO_ACTIVATE.in(settings),
        MergeKeys.VERTICAL_MERGE_ALGORITHM_MIN_BYTES_TO_ACTIVATE.in(settings),
        MergeKeys.VERTICAL_MERGE_ALGORITHM_MIN_COLUMNS_TO_ACTIVATE.in(settings),
        MergeKeys.ALLOW_VERTICAL_MERGES_FROM_COMPACT_TO_WIDE_PARTS.in(settings),
        MergeKeys.MIN_ROWS_TO_FSYNC_AFTER_MERGE.in(settings),
        MergeKeys.MIN_COMPRESSED_BYTES_TO_FSYNC_AFTER_MERGE.in(settings),
        PartKeys.ENABLE_BLOCK_NUMBER_COLUMN.in(settings),
        PartKeys.ENABLE_BLOCK_OFFSET_COLUMN.in(settings),
        false,
        Set.of(),
        Ttl.WHEN_DUE,
        Map.of());
  }

  /** These, with rows that are marked as deleted going or staying. */
  public MergeOptions withCleanup(boolean wanted) {
    return with(maxBlockRows, wanted, distinctIn, ttl, rollups);
  }

  /** These, with the rollups that engines may name. */
  public MergeOptions withRollups(Map<String, GraphiteRollup> known) {
    return with(maxBlockRows, cleanup, distinctIn, ttl, known);
  }

  /** These, with only the first of rows that are equal in some columns. */
  public MergeOptions withDistinctIn(Collection<String> columns) {
    return with(maxBlockRows, cleanup, Set.copyOf(columns), ttl, rollups);
  }

  /**
   * Those for the projections of a part: all rows stay. A small one is synced as a large one is.
   */
  MergeOptions forProjection(boolean sync) {
    return new MergeOptions(
        maxBlockRows,
        maxBlockBytes,
        vertical,
        verticalMinRows,
        verticalMinBytes,
        verticalMinColumns,
        verticalFromCompact,
        sync || minRowsToSync > 0 || minBytesToSync > 0 ? 1 : 0,
        0,
        false,
        false,
        false,
        Set.of(),
        Ttl.LEFT,
        Map.of());
  }

  /** These, with as many rows merged at once. */
  MergeOptions withMaxBlockRows(int rows) {
    return with(rows, cleanup, distinctIn, ttl, rollups);
  }

  /** These, with what has expired going or staying. */
  public MergeOptions withTtl(Ttl wanted) {
    return with(maxBlockRows, cleanup, distinctIn, wanted, rollups);
  }

  private MergeOptions with(
      int rows,
      boolean cleaned,
      Set<String> distinct,
      Ttl expiring,
      Map<String, GraphiteRollup> known) {
    return new MergeOptions(
        rows,
        maxBlockBytes,
        vertical,
        verticalMinRows,
        verticalMinBytes,
        verticalMinColumns,
        verticalFromCompact,
        minRowsToSync,
        minBytesToSync,
        blockNumbers,
        blockOffsets,
        cleaned,
        distinct,
        expiring,
        known);
  }
}
