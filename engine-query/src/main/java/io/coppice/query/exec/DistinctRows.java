package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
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
  private int takenRows;

  /** Null until it spills. */
  private Partitions partitions;

  private int nextPartition;

  /** The values that went on before it spilled, and their order by partition. */
  private List<FieldVector> seenKeys;

  private int[] seenOrder;

  private int[] seenStarts;

  /** Values, and the account of their memory. */
  private final class Seen implements AutoCloseable {
    final BufferAllocator own = allocator.newChildAllocator("distinct", 0, Long.MAX_VALUE);
    final GroupKeys groups = new GroupKeys(types, own);
    final Reserved reserved = new Reserved(own, "DISTINCT");

    /** Adds values; how many are new, whose rows are then in {@link #fresh}. */
    int add(List<BatchColumn> values, int rows, BatchMemory lender) {
      if (fresh.length <= rows) {
        fresh = new int[rows + 1];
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

    int add(List<FieldVector> values, int rows) {
      try (BatchMemory lender = new BatchMemory(allocator)) {
        return add(BatchColumn.of(values, rows, lender), rows, lender);
      }
    }

    @Override
    public void close() {
      groups.close();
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
  ColumnBatch nextBatch() throws IOException {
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
    partitions = new Partitions(BITS, resources);
    Chunk.Maker sorter = new Chunk.Maker(BITS);
    seenKeys = seen.groups.keys();
    seenStarts = sorter.sort(seenKeys, seen.groups.count());
    seenOrder = sorter.order();
    long most = resources.threshold().bytes() / 2;
    Chunk.Maker maker = new Chunk.Maker(BITS);
    do {
      List<FieldVector> vectors = from.batch().getFieldVectors();
      int rows = from.batch().getRowCount();
      if (rows > 0) {
        partitions.add(maker.of(Grouping.pick(vectors, keys), vectors, rows, allocator));
      }
      if (partitions.due(most)) {
        partitions.flush();
      }
    } while (from.next());
    partitions.finish();
  }

  private ColumnBatch newRowsOf(int partition) throws IOException {
    List<FieldVector> taken = Batches.vectors(columns(), allocator);
    taken.forEach(memory::own);
    takenRows = 0;
    try (Seen own = new Seen()) {
      int[] chosen =
          Arrays.copyOfRange(seenOrder, seenStarts[partition], seenStarts[partition + 1]);
      List<FieldVector> before = Batches.take(seenKeys, chosen, chosen.length, allocator);
      try {
        own.add(before, chosen.length);
      } finally {
        Vectors.close(before);
      }
      partitions.read(
          partition,
          (vectors, rows) -> {
            int count = own.add(Grouping.pick(vectors, keys), rows);
            for (int i = 0; i < vectors.size(); i++) {
              Gather.append(vectors.get(i), fresh, 0, count, taken.get(i), takenRows);
            }
            takenRows += count;
          });
    }
    taken.forEach(vector -> Vectors.finish(vector, takenRows));
    return ColumnBatch.of(Batches.of(schema, taken, takenRows), memory);
  }

  @Override
  public void close() throws IOException {
    memory.close();
    Closing.all(partitions == null ? List.of(seen, from) : List.of(partitions, seen, from));
  }
}
