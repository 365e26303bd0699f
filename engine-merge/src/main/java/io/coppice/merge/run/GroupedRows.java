package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import java.util.Arrays;
import java.util.BitSet;

/**
 * Rows in their order, as runs of neighbours in chunks, each with the number of the group that it
 * belongs to. Groups come one behind the other. Holds the chunks until it is cleared; confined to
 * one thread.
 *
 * <p>{@code groups()[n]} is the group of the n-th row, counted over all runs.
 */
final class GroupedRows {
  private ChunkRuns runs = new ChunkRuns();
  private int[] groups = new int[1024];

  /** Adds a row behind the others, which is of the last group or the first of the next. */
  void add(Chunk chunk, int row, int group) {
    int rows = runs.rows();
    if (rows == groups.length) {
      groups = Arrays.copyOf(groups, rows * 2);
    }
    groups[rows] = group;
    runs.add(chunk, row, 1);
  }

  int rows() {
    return runs.rows();
  }

  int runCount() {
    return runs.runCount();
  }

  Chunk chunk(int run) {
    return runs.chunk(run);
  }

  /** The first row of a run in its chunk. */
  int start(int run) {
    return runs.start(run);
  }

  int count(int run) {
    return runs.count(run);
  }

  /** The values of a column of all rows, one at least; valid until the memory is released. */
  BatchColumn values(int column, BatchMemory memory) {
    return runs.values(column, memory);
  }

  /** Forgets the rows of some groups. */
  void drop(BitSet gone) {
    ChunkRuns all = runs;
    runs = new ChunkRuns();
    int firstKept = gone.nextClearBit(0);
    for (int run = 0, n = 0; run < all.runCount(); n += all.count(run++)) {
      int count = all.count(run);
      for (int i = 0; groups[n + count - 1] >= firstKept && i < count; i++) {
        if (!gone.get(groups[n + i])) {
          add(all.chunk(run), all.start(run) + i, groups[n + i]);
        }
      }
    }
    all.clear();
  }

  int[] groups() {
    return groups;
  }

  /** Forgets all rows. */
  void clear() {
    runs.clear();
  }
}
