package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.Reserved;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Holds the rows that may be among the first of their partition, in the order in which they came.
 * It compares only the {@linkplain RowKeys#firstWord first word} of the order, so further rows
 * remain. If the partitions do not fit into memory, it holds all rows. One thread at a time uses
 * it.
 */
final class PartitionTops implements AutoCloseable {
  private static final long MAX_HELD_BYTES = 64 << 20;
  private static final long MAX_HEAP_BYTES = 256 << 20;
  private static final long MAX_THINNING_WORDS = 1 << 19;
  private static final long MIN_ROWS_OF_WANTED = 16;

  private final List<SortKey> partition;
  private final KeyWords keys;
  private final BatchMemory memory;
  private final PartitionTopRows.Top top;
  private final long heldBytes;
  private final long heapBytes;
  private final GroupKeys groups;
  private final Reserved reserved;
  private final RowBuffer held;

  /** The least words of each partition, ascending. */
  private long[] least = new long[0];

  private int[] chosen = new int[0];
  private long[] words = new long[0];
  private int compactAtRows = Threshold.TOPS_HELD_ROWS.size();
  private boolean passesAll;

  /**
   * @param order not empty
   * @param memoryBytes what the rows and the partitions may take, each
   */
  PartitionTops(
      List<OutputColumn> columns,
      List<SortKey> partition,
      List<SortKey> order,
      PartitionTopRows.Top top,
      long memoryBytes,
      BufferAllocator allocator) {
    this.partition = partition;
    this.keys = new KeyWords(columns, order);
    this.memory = new BatchMemory(allocator);
    this.top = top;
    this.heldBytes = Math.min(MAX_HELD_BYTES, memoryBytes);
    this.heapBytes = Math.min(MAX_HEAP_BYTES, memoryBytes);
    this.groups =
        partition.isEmpty()
            ? null
            : new GroupKeys(
                partition.stream().map(key -> columns.get(key.column()).type()).toList());
    this.reserved = new Reserved(allocator, "the first rows of partitions");
    this.held = new RowBuffer(columns, allocator);
  }

  /** Adds rows, which are borrowed; true if the held rows should be taken now. */
  boolean add(ColumnBatch input) {
    if (passesAll) {
      held.append(input.columns(), input.rows());
    } else {
      offer(input);
      memory.release();
    }
    if (passesAll || (held.rows() < compactAtRows && held.sizeBytes() <= heldBytes)) {
      return passesAll;
    }
    compact();
    return isLarge();
  }

  /** Whether the held rows take so much memory that they should be taken. */
  boolean isLarge() {
    return held.sizeBytes() > heldBytes / 2;
  }

  /** Whether it drops no more rows. */
  boolean passesAll() {
    return passesAll;
  }

  /** Drops no more rows if many of so many are wanted, or if the bounds outgrow the caches. */
  void giveUpUnlessThinning(long allRows) {
    long wanted = (long) partitionCount() * top.count();
    passesAll |=
        Threshold.TOPS_TRIAL_ROWS.isReachedBy(wanted)
            && wanted > Math.min(MAX_THINNING_WORDS, allRows / MIN_ROWS_OF_WANTED);
  }

  /** Hands over the held rows. The bounds of the partitions stay. */
  Block take() {
    if (!passesAll) {
      compact();
    }
    compactAtRows = Threshold.TOPS_HELD_ROWS.size();
    return held.take();
  }

  private void offer(ColumnBatch input) {
    int[] of = read(input.columns(), input.rows());
    long needed = 2L * Long.BYTES * top.count() * partitionCount();
    passesAll = of == null || needed + sizeOfGroups() > heapBytes;
    if (passesAll) {
      held.append(input.columns(), input.rows());
      return;
    }
    if (least.length < top.count() * partitionCount()) {
      int known = least.length;
      least = Heap.copyOf(least, 2 * top.count() * partitionCount());
      Arrays.fill(least, known, least.length, Long.MAX_VALUE);
    }
    reserved.growTo((long) Long.BYTES * least.length + (groups == null ? 0 : groups.heapBytes()));
    int candidates = keepWithinBounds(of, input.rows());
    offer(of, candidates);
    keep(input.columns(), candidates, of);
  }

  private void offer(int[] of, int count) {
    for (int i = 0; i < count; i++) {
      offer(of[chosen[i]] * top.count(), words[chosen[i]]);
    }
  }

  private int partitionCount() {
    return groups == null ? 1 : groups.count();
  }

  private long sizeOfGroups() {
    return groups == null ? 0 : groups.heapBytes();
  }

  /** Fills {@link #words}, and gives the partition of each row; null if the order has no words. */
  private int[] read(List<BatchColumn> all, int rows) {
    keys.moveTo(all, memory);
    if (!keys.hasFirstWord()) {
      return null;
    }
    if (words.length < rows) {
      words = new long[rows];
      chosen = new int[rows];
    }
    keys.words(0, 0, Selection.fillWithAll(chosen, rows), rows, words);
    return groups == null
        ? new int[rows]
        : groups.of(partition.stream().map(key -> all.get(key.column())).toList(), rows, memory);
  }

  /** Enters a word among the least ones of the partition that begins at {@code first}. */
  private void offer(int first, long word) {
    int last = first + top.count() - 1;
    if (word >= least[last]) {
      return;
    }
    int place = last;
    while (place > first && least[place - 1] > word) {
      place--;
    }
    if (!top.distinct() || place == first || least[place - 1] != word) {
      for (int at = last; at > place; at--) {
        least[at] = least[at - 1];
      }
      least[place] = word;
    }
  }

  /** Holds those of the first {@link #chosen} rows that may be wanted. */
  private void keep(List<BatchColumn> all, int rows, int[] of) {
    int count = keepWithinBounds(of, rows);
    if (count > 0) {
      held.append(all, chosen, count);
    }
  }

  /** Narrows {@link #chosen}. It takes no branch, so that its cache misses overlap. */
  private int keepWithinBounds(int[] of, int rows) {
    int width = top.count();
    int count = 0;
    for (int i = 0; i < rows; i++) {
      int row = chosen[i];
      chosen[count] = row;
      count += (int) Bits.less(least[(of[row] + 1) * width - 1], words[row]) ^ 1;
    }
    return count;
  }

  /** Drops the held rows that later rows have overtaken. */
  private void compact() {
    if (held.rows() > 0) {
      try (Block block = held.take()) {
        List<BatchColumn> all = block.open(memory);
        keep(all, block.rows(), read(all, block.rows()));
        memory.release();
      }
    }
    compactAtRows = Threshold.TOPS_HELD_ROWS.orMore(2 * held.rows());
  }

  @Override
  public void close() {
    memory.close();
    held.close();
    reserved.close();
  }
}
