package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The first row for each value of some columns: DISTINCT. Rows go on at once and in their order
 * while the values fit in memory. After that all further rows go to {@link Partitions} on disk, and
 * their new values come partition by partition.
 */
public final class DistinctRows extends ColumnRows {
  private static final int BITS = PartitionedStates.USUAL_BITS;

  private final Rows from;
  private final int[] keys;
  private final List<DataType> types;
  private final GroupResources resources;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final Seen seen;
  private int[] fresh = new int[0];

  /** Null until it spills. */
  private Partitions partitions;

  private int nextPartition;

  /** The new rows of the last partition; null before the first. */
  private Block taken;

  /** The values that went on before it spilled, and their order by partition. */
  private Block seenKeys;

  private int[] seenOrder;

  private int[] seenStarts;

  /** Values, and the account of their memory. */
  private final class Seen implements AutoCloseable {
    final BufferAllocator own = allocator.newChildAllocator("distinct", 0, Long.MAX_VALUE);
    GroupKeys groups = new GroupKeys(types);
    final Reserved reserved = new Reserved(own, "DISTINCT");

    /** Adds values; how many are new, whose rows are then in {@link #fresh}. */
    int add(List<BatchColumn> values, int rows, BatchMemory lender) {
      if (fresh.length <= rows) {
        fresh = Heap.ints(rows + 1);
      }
      int before = groups.count();
      int[] of = groups.of(values, rows, lender);
      reserved.growTo(groups.heapBytes());
      int count = 0;
      for (int row = 0; row < rows && before + count < groups.count(); row++) {
        fresh[count] = row;
        count += of[row] == before + count ? 1 : 0;
      }
      return count;
    }

    int add(List<BatchColumn> values, int rows) {
      try (BatchMemory lender = new BatchMemory(allocator)) {
        return add(values, rows, lender);
      }
    }

    @Override
    public void close() {

      groups = null; // the query may go on, and these no longer count
      reserved.close();
      own.close();
    }
  }

  /**
   * @param keys numbers of the columns whose values count
   */
  public DistinctRows(Rows from, int[] keys, GroupResources resources) {
    super(resources.allocator());
    this.from = from;
    this.keys = keys.clone();
    this.types = Arrays.stream(keys).mapToObj(key -> from.columns().get(key).type()).toList();
    this.resources = resources;
    this.allocator = resources.allocator();
    this.schema = Batches.schema(from.columns());
    this.seen = new Seen();
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    while (partitions == null && from.next()) {
      // Tables double when they grow, so it spills at half the threshold.
      long held = seen.own.getAllocatedMemory();
      if (seen.groups.count() > 0
          && resources.threshold().exceeded(2 * held, 2 * seen.groups.heapBytes())) {
        spill();
        break;
      }
      ColumnBatch input = from.columnBatch(memory);
      int count = seen.add(Grouping.pick(input.columns(), keys), input.rows(), memory);
      if (count > 0) {
        return count == input.rows()
            ? input
            : input.pick(Selection.ascending(fresh, count), memory);
      }
      memory.release();
    }
    while (partitions != null && nextPartition < partitions.count()) {
      ColumnBatch batch = newRowsOf(nextPartition++);
      if (batch.rows() > 0) {
        return batch;
      }
      memory.release();
    }
    return null;
  }

  /** Puts the present batch and all that follow into partitions. */
  private void spill() throws IOException {
    partitions = new Partitions(columns(), BITS, resources);
    Chunk.Maker sorter = new Chunk.Maker(types, BITS);
    Block copy = seen.groups.keys();
    seen.close();
    seenKeys = copy.countedBy(allocator);
    seenStarts = sorter.sort(seenKeys);
    seenOrder = sorter.order();
    long most = resources.threshold().bytes() / 2;
    Chunk.Maker maker = new Chunk.Maker(types, BITS);
    do {
      try (Block rows = Block.copyOf(from, allocator)) {
        if (rows.rows() > 0) {
          partitions.add(maker.of(rows, keys, allocator));
        }
      }
      if (partitions.due(most)) {
        partitions.flush();
      }
    } while (from.next());
    partitions.finish();
  }

  private ColumnBatch newRowsOf(int partition) throws IOException {
    dropTaken();
    try (Seen own = new Seen();
        RowBuffer found = new RowBuffer(columns(), allocator)) {
      Block before = seenKeys.take(seenOrder, seenStarts[partition], seenStarts[partition + 1]);
      own.add(before.open(memory), before.rows());
      partitions.read(
          partition,
          (columns, rows) -> {
            int count = own.add(Grouping.pick(columns, keys), rows);
            found.append(columns, fresh, count);
          });
      taken = found.take();
    }
    return new ColumnBatch(schema, taken.open(memory), taken.rows(), new DictionaryResults());
  }

  private void dropTaken() {
    Optional.ofNullable(taken).ifPresent(Block::close);
    taken = null;
  }

  @Override
  public void close() throws IOException {
    memory.close();
    dropTaken();
    Optional.ofNullable(seenKeys).ifPresent(Block::close);
    seenKeys = null;
    Closing.all(partitions == null ? List.of(seen, from) : List.of(partitions, seen, from));
  }
}
