package io.coppice.parts.sent;

import io.coppice.base.hash.SipHash;
import java.util.List;
import java.util.Optional;

/**
 * Blocks of one size, of which the last may be smaller. Their note holds the sizes instead of a
 * hash, so a table can tell a shorter insert. From the highest of its 53 bits: the version 1, 21
 * bits for {@code blockRows}, 30 for {@code rowCount}, and a 1 for {@link SplitClaim#binds}.
 */
record EvenBlocks(long blockRows, long rowCount) {
  private static final long MAX_BLOCK_ROWS = (1L << 21) - 1;
  private static final long MAX_ROWS = (1L << 30) - 1;

  /** Empty if the sizes vary, or do not fit in a note. */
  static Optional<EvenBlocks> of(List<SplitClaim.Run> runs) {
    boolean even =
        runs.size() == 1
            || (runs.size() == 2
                && runs.get(1).blocks() == 1
                && runs.get(1).rows() < runs.get(0).rows());
    return even
        ? of(runs.get(0).rows(), runs.stream().mapToLong(run -> run.blocks() * run.rows()).sum())
        : Optional.empty();
  }

  private static Optional<EvenBlocks> of(long blockRows, long rowCount) {
    return blockRows > 0 && blockRows <= MAX_BLOCK_ROWS && rowCount <= MAX_ROWS
        ? Optional.of(new EvenBlocks(blockRows, rowCount))
        : Optional.empty();
  }

  /** Empty if the note is a hash. */
  static Optional<EvenBlocks> in(long note) {
    return note >> 52 == 1
        ? of((note >> 31) & MAX_BLOCK_ROWS, (note >> 1) & MAX_ROWS)
        : Optional.empty();
  }

  long note() {
    return (1L << 52) | (blockRows << 31) | (rowCount << 1) | 1;
  }

  /** As {@link BlockSizes} computes it. */
  long hash() {
    long hash = 0;
    for (long left = rowCount; left > 0; left -= blockRows) {
      hash = SipHash.combine(hash, Math.min(left, blockRows));
    }
    return hash;
  }

  boolean isShorterThan(EvenBlocks other) {
    return blockRows == other.blockRows && rowCount < other.rowCount;
  }
}
