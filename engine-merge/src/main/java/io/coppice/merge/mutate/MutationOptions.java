package io.coppice.merge.mutate;

import io.coppice.language.expression.Literal;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.setting.PartKeys;
import java.util.Map;

/**
 * The settings of a table that say what mutated parts are like, under ClickHouse's names.
 * Immutable.
 *
 * @param blockNumber {@code enable_block_number_column}: whether parts that are written anew keep
 *     the block that each row came in
 * @param blockOffset {@code enable_block_offset_column}: the same of the row's place there
 * @param onlyDropParts {@code ttl_only_drop_parts}: whether {@code MATERIALIZE TTL} lets rows go
 *     only with all others of their part
 * @param recalculateOnly {@code materialize_ttl_recalculate_only}: whether {@code MATERIALIZE TTL}
 *     only finds out when rows expire, and leaves deleting them to merges
 * @param dueBySeconds no setting: what expires after this time is left, even if that has come
 * @param recomputesDependents no setting: whether {@code MATERIALIZE COLUMN} also computes the
 *     MATERIALIZED columns that read its column
 */
public record MutationOptions(
    boolean blockNumber,
    boolean blockOffset,
    boolean onlyDropParts,
    boolean recalculateOnly,
    long dueBySeconds,
    boolean recomputesDependents) {

  /** Options by which a TTL goes by the present time. */
  public MutationOptions(
      boolean blockNumber, boolean blockOffset, boolean onlyDropParts, boolean recalculateOnly) {
    this(blockNumber, blockOffset, onlyDropParts, recalculateOnly, Long.MAX_VALUE, true);
  }

  /** Options by which {@code MATERIALIZE TTL} deletes what has expired. */
  public MutationOptions(boolean blockNumber, boolean blockOffset, boolean onlyDropParts) {
    this(blockNumber, blockOffset, onlyDropParts, false);
  }

  /** What the settings of a CREATE TABLE say. */
  public static MutationOptions of(Map<String, Literal> settings) {
    return new MutationOptions(
        PartKeys.ENABLE_BLOCK_NUMBER_COLUMN.in(settings),
        PartKeys.ENABLE_BLOCK_OFFSET_COLUMN.in(settings),
        MergeKeys.TTL_ONLY_DROP_PARTS.in(settings),
        MergeKeys.MATERIALIZE_TTL_RECALCULATE_ONLY.in(settings));
  }

  /** These, with only that expiring which was due by a time, in seconds since 1970. */
  public MutationOptions dueBy(long seconds) {
    return new MutationOptions(
        blockNumber, blockOffset, onlyDropParts, recalculateOnly, seconds, recomputesDependents);
  }

  /** These, with {@code MATERIALIZE COLUMN} writing no column but its own. */
  public MutationOptions leavingDependents() {
    return new MutationOptions(
        blockNumber, blockOffset, onlyDropParts, recalculateOnly, dueBySeconds, false);
  }

  /** These, with nothing expiring. The times of the rows are still found out. */
  public MutationOptions leavingTtl() {
    return dueBy(Long.MIN_VALUE);
  }
}
