package io.coppice.query.exec;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Rows copied one after another into growing vectors. Confined to one thread. */
final class RowBuffer implements AutoCloseable {
  private final List<OutputColumn> columns;
  private final BufferAllocator allocator;
  private List<FieldVector> vectors;
  private int rows;
  private long sizeBytes;

  RowBuffer(List<OutputColumn> columns, BufferAllocator allocator) {
    this.columns = columns;
    this.allocator = allocator;
  }

  int rows() {
    return rows;
  }

  /** The size of the rows, estimated from the average row of each block that they came from. */
  long sizeBytes() {
    return sizeBytes;
  }

  private List<FieldVector> vectors() {
    if (vectors == null) {
      vectors = Batches.vectors(columns, allocator);
    }
    return vectors;
  }

  /** Copies the rows [from, to) of a block, which is borrowed. */
  void append(Block block, int from, int to) {
    for (int i = 0; i < columns.size(); i++) {
      Gather.appendRange(block.vectors().get(i), from, to - from, vectors().get(i), rows);
    }
    appended(block, to - from);
  }

  /** Copies the first {@code count} of some rows of a block, which is borrowed. */
  void append(Block block, int[] chosen, int count) {
    append(block, chosen, 0, count);
  }

  /** The same for {@code count} of the chosen rows from {@code first} on. */
  void append(Block block, int[] chosen, int first, int count) {
    for (int i = 0; i < columns.size(); i++) {
      Gather.append(block.vectors().get(i), chosen, first, count, vectors().get(i), rows);
    }
    appended(block, count);
  }

  /** Copies the first {@code count} of some rows of columns, which are borrowed. */
  void append(List<BatchColumn> batch, int[] chosen, int count) {
    try (BatchMemory memory = new BatchMemory(allocator)) {
      Selection selection = Selection.of(chosen, count);
      List<BatchColumn> picked = new ArrayList<>(batch.size());
      batch.forEach(column -> picked.add(column.pick(selection, memory)));
      append(picked, count);
    }
  }

  /** Copies all rows of columns, which are borrowed. */
  void append(List<BatchColumn> batch, int count) {
    long bytes = count + BatchColumn.vectorBytes(batch);
    for (int i = 0; i < columns.size(); i++) {
      batch.get(i).appendTo(vectors().get(i), rows);
    }
    rows = Math.addExact(rows, count);
    sizeBytes += bytes;
  }

  /** Adds a row of default values. */
  void appendDefault() {
    for (int i = 0; i < columns.size(); i++) {
      Defaults.of(columns.get(i).type()).appendMissing(vectors().get(i), rows, 1);
    }
    rows++;
  }

  private void appended(Block from, int count) {
    rows = Math.addExact(rows, count);
    sizeBytes += count * from.rowBytes();
  }

  /** Hands the rows over, and is empty again. */
  Block take() {
    vectors().forEach(vector -> Vectors.finish(vector, rows));
    Block block = new Block(vectors, rows);
    vectors = null;
    rows = 0;
    sizeBytes = 0;
    return block;
  }

  @Override
  public void close() {
    if (vectors != null) {
      Vectors.close(vectors);
      vectors = null;
    }
  }
}
