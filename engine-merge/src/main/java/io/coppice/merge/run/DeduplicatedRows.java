package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.parts.aggregate.Groups;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Keeps the first of the merged rows that are equal in some columns. The columns must have all that
 * the sorting key is of, so that equal rows are among those with an equal key: only these are
 * remembered, and some before them. Floats are equal when their bits are.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class DeduplicatedRows implements AutoCloseable {

  private final List<ColumnDefinition> columns;
  private final int[] compared;
  private final KeyOrder order;
  private final BufferAllocator allocator;
  private Groups groups;
  private Chunk last;

  /**
   * @param columns of blocks
   * @param compared names of those that count
   */
  DeduplicatedRows(
      List<ColumnDefinition> columns,
      Set<String> compared,
      KeyOrder order,
      BufferAllocator allocator) {
    this.columns = List.copyOf(columns);
    // A column that no source holds is not among them, and is equal in all rows.
    this.compared =
        IntStream.range(0, columns.size())
            .filter(i -> compared.contains(columns.get(i).name()))
            .toArray();
    this.order = order;
    this.allocator = allocator;
    this.groups = groups();
  }

  private Groups groups() {
    return new Groups(
        Arrays.stream(compared).mapToObj(i -> columns.get(i).type()).toList(), allocator);
  }

  /** The rows of the next block that are the first of their kind, perhaps none. Takes the block. */
  MergedBlock of(MergedBlock block) {
    try (block) {
      int rows = block.rows();
      if (rows == 0) {
        return new MergedBlock(List.of(), 0);
      }
      forget(block);
      List<FieldVector> vectors = new ArrayList<>();
      for (int column : compared) {
        vectors.add(block.columns().get(column));
      }
      int before = groups.count();
      int[] of = groups.of(vectors, rows);
      int[] kept = new int[rows];
      int count = 0;
      for (int row = 0; row < rows; row++) {
        // Groups are numbered as they appear: the first row of each is the one that raises the
        // count.
        if (of[row] == before + count) {
          kept[count++] = row;
        }
      }
      return taken(block, kept, count);
    }
  }

  private MergedBlock taken(MergedBlock block, int[] rows, int count) {
    List<FieldVector> taken = new ArrayList<>();
    boolean done = false;
    try {
      for (FieldVector vector : block.columns()) {
        taken.add(Gather.take(vector, rows, count, allocator));
      }
      done = true;
      return new MergedBlock(taken, count);
    } finally {
      if (!done) {
        Vectors.close(taken);
      }
    }
  }

  /** Forgets what came before if the block begins with another key, and enough has come. */
  private void forget(MergedBlock block) {
    int rows = block.rows();
    Chunk first = edge(block, 0);
    try {
      if (last != null
          && Threshold.MERGE_IDLE_ROWS.isExceededBy(groups.count())
          && order.compare(last, 0, first, 0) != 0) {
        groups.close();
        groups = groups();
      }
    } finally {
      first.release();
    }
    if (last != null) {
      last.release();
      last = null;
    }
    last = edge(block, rows - 1);
  }

  /** A row of a block by itself, with its key. */
  private Chunk edge(MergedBlock block, int row) {
    List<FieldVector> copy = new ArrayList<>();
    try {
      for (FieldVector vector : block.columns()) {
        copy.add(Gather.take(vector, new int[] {row}, 1, allocator));
      }
    } catch (RuntimeException | Error e) {
      Vectors.close(copy);
      throw e;
    }
    return order.chunk(columns, copy, List.of(), allocator).orElseThrow();
  }

  @Override
  public void close() {
    if (last != null) {
      last.release();
      last = null;
    }
    groups.close();
  }
}
