package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.Reserved;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Drops rows that cannot be among the first of their partition, before a window sorts them. It
 * compares only the {@linkplain RowKeys#firstWord first word} of the order, so further rows remain.
 * They stay in the order of the input. If the partitions do not fit into memory, all rows pass.
 */
public final class PartitionTopRows implements Rows {
  private static final int MIN_HELD_ROWS = 65_536;
  private static final long MAX_HELD_BYTES = 64 << 20;
  private static final long MAX_HEAP_BYTES = 256 << 20;

  private final Rows from;
  private final Schema schema;
  private final List<SortKey> partition;
  private final KeyWords keys;
  private final BatchMemory memory;
  private final Top top;
  private final long heldBytes;
  private final long heapBytes;
  private final GroupKeys groups;
  private final Reserved reserved;
  private final RowBuffer held;

  /** The least words of each partition, ascending. */
  private long[] least = new long[0];

  private int[] chosen = new int[0];
  private long[] words = new long[0];
  private int compactAtRows = MIN_HELD_ROWS;
  private boolean passesAll;
  private boolean ended;
  private Block given;
  private VectorSchemaRoot batch;

  /**
   * How many rows of each partition are wanted, with those that tie with them.
   *
   * @param distinct whether equal rows count once, as for {@code dense_rank}
   */
  public record Top(int count, boolean distinct) {
    /** Each partition takes a word for each wanted row. */
    public static final int MAX_COUNT = 128;
  }

  /**
   * @param order not empty
   */
  public PartitionTopRows(
      Rows from, List<SortKey> partition, List<SortKey> order, Top top, GroupResources resources) {
    this.from = from;
    this.schema = Batches.schema(from.columns());
    this.partition = partition;
    this.keys = new KeyWords(from.columns(), order);
    this.memory = new BatchMemory(resources.allocator());
    this.top = top;
    long share = resources.threshold().bytes() / 8;
    this.heldBytes = Math.min(MAX_HELD_BYTES, share);
    this.heapBytes = Math.min(MAX_HEAP_BYTES, share);
    this.groups =
        partition.isEmpty()
            ? null
            : new GroupKeys(
                partition.stream().map(key -> columns().get(key.column()).type()).toList(),
                resources.allocator());
    this.reserved = new Reserved(resources.allocator(), "the first rows of partitions");
    this.held = new RowBuffer(from.columns(), resources.allocator());
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    release();
    // Rows go on once a compaction leaves half of their memory in use.
    for (boolean full = false; !ended && !passesAll && !full; ) {
      ended = !from.next();
      if (!ended) {
        add(from.columnBatch(memory));
        memory.release();
      }
      if (!passesAll && (ended || held.rows() >= compactAtRows || held.sizeBytes() > heldBytes)) {
        compact();
        full = held.sizeBytes() > heldBytes / 2;
      }
    }
    if (held.rows() > 0) {
      given = held.take();
      batch = Batches.of(schema, given.vectors(), given.rows());
      compactAtRows = MIN_HELD_ROWS;
      return true;
    }
    ended = ended || !from.next();
    batch = ended ? null : from.batch();
    return !ended;
  }

  private void add(ColumnBatch input) {
    int[] of = read(input.columns(), input.rows());
    long needed = 2L * Long.BYTES * top.count * partitionCount();
    passesAll = of == null || needed + sizeOfGroups() > heapBytes;
    if (passesAll) {
      held.append(input.columns(), input.rows());
      return;
    }
    if (least.length < top.count * partitionCount()) {
      int known = least.length;
      least = Heap.copyOf(least, 2 * top.count * partitionCount());
      Arrays.fill(least, known, least.length, Long.MAX_VALUE);
    }
    reserved.growTo((long) Long.BYTES * least.length + (groups == null ? 0 : groups.heapBytes()));
    for (int row = 0; row < input.rows(); row++) {
      offer(of[row] * top.count, words[row]);
    }
    keep(input.columns(), input.rows(), of);
  }

  private int partitionCount() {
    return groups == null ? 1 : groups.count();
  }

  private long sizeOfGroups() {
    return groups == null ? 0 : groups.heapBytes() + groups.keyBytes();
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
    int last = first + top.count - 1;
    if (word >= least[last]) {
      return;
    }
    int place = last;
    while (place > first && least[place - 1] > word) {
      place--;
    }
    if (!top.distinct || place == first || least[place - 1] != word) {
      System.arraycopy(least, place, least, place + 1, last - place);
      least[place] = word;
    }
  }

  private void keep(List<BatchColumn> all, int rows, int[] of) {
    int count = 0;
    for (int row = 0; row < rows; row++) {
      if (words[row] <= least[(of[row] + 1) * top.count - 1]) {
        chosen[count++] = row;
      }
    }
    if (count > 0) {
      held.append(all, chosen, count);
    }
  }

  /** Drops the held rows that later rows have overtaken. */
  private void compact() {
    if (held.rows() > 0) {
      try (Block block = held.take()) {
        List<BatchColumn> all = BatchColumn.of(block.vectors(), block.rows(), memory);
        keep(all, block.rows(), read(all, block.rows()));
        memory.release();
      }
    }
    compactAtRows = Math.max(MIN_HELD_ROWS, 2 * held.rows());
  }

  private void release() {
    if (given != null) {
      given.close();
      given = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public void close() throws IOException {
    Closing.all(
        Stream.<AutoCloseable>of(this::release, memory, held, groups, reserved, from)
            .filter(Objects::nonNull)
            .toList());
  }
}
