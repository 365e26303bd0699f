package io.coppice.merge.run;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Rows on their way into a part, which whoever got them closes. Confined to one thread. */
public final class MergedBlock implements AutoCloseable {
  /** Null for a column that is not wanted. */
  private final List<BatchColumn> columns;

  /** Null until they are asked for. */
  private List<FieldVector> vectors;

  private final int rows;
  private final List<SharedDictionaries> shared;
  private final Runnable closing;

  /** Vectors of its own. */
  MergedBlock(List<FieldVector> columns, int rows) {
    this(wrapped(columns, rows), rows, List.of(), () -> Vectors.close(columns));
  }

  /** Columns in a memory of its own. */
  MergedBlock(List<BatchColumn> columns, int rows, BatchMemory memory) {
    this(columns, rows, List.of(), memory::close);
  }

  /** A chunk as it is, whose hold goes over to the block. */
  MergedBlock(Chunk chunk) {
    this(
        chunk.columns().stream().map(ChunkColumn::all).toList(),
        chunk.rows(),
        chunk.shared(),
        chunk::release);
  }

  /** Vectors that are borrowed until this is closed, and the dictionaries of each. */
  public static MergedBlock borrowed(
      List<FieldVector> columns, int rows, List<SharedDictionaries> shared) {
    return new MergedBlock(wrapped(columns, rows), rows, shared, () -> {});
  }

  private static List<BatchColumn> wrapped(List<FieldVector> vectors, int rows) {
    return BatchColumn.of(vectors, rows, BatchMemory.ofVectors());
  }

  private MergedBlock(
      List<BatchColumn> columns, int rows, List<SharedDictionaries> shared, Runnable closing) {
    this.shared = shared;
    this.columns = columns;
    this.rows = rows;
    this.closing = closing;
  }

  /** In the order of their definitions; none where no rows are. */
  public List<FieldVector> columns() {
    if (vectors == null) {
      vectors = BatchColumn.vectors(columns);
    }
    return vectors;
  }

  /** A column in the form in which it was made. */
  BatchColumn column(int index) {
    return columns.get(index);
  }

  /** A copy of its columns on the heap, as a chunk without a key. */
  Chunk toChunk(List<ColumnDefinition> definitions, BufferAllocator allocator) {
    BatchMemory memory = new BatchMemory(allocator);
    List<ChunkColumn> copies = new ArrayList<>();
    for (BatchColumn column : columns) {
      DataType type = definitions.get(copies.size()).type();
      copies.add(column == null ? null : new ChunkColumn.OfHeap(column, type, memory));
    }
    return new Chunk(copies, List.of(), rows, memory::close);
  }

  /** How many rows there are. */
  public int rows() {
    return rows;
  }

  /** Dictionaries of each column, of a granule that passes as it is. */
  public List<SharedDictionaries> shared() {
    return shared;
  }

  /** This with another column in the place of one; it is closed with the result. */
  MergedBlock with(int index, FieldVector column) {
    List<BatchColumn> changed = new ArrayList<>(columns);
    changed.set(index, BatchColumn.of(column, rows, BatchMemory.ofVectors()));
    List<SharedDictionaries> dictionaries = new ArrayList<>(shared);
    if (!dictionaries.isEmpty()) {
      dictionaries.set(index, SharedDictionaries.NONE);
    }
    return new MergedBlock(
        changed,
        rows,
        dictionaries,
        () -> {
          column.close();
          closing.run();
        });
  }

  /** Some of its columns; the others are closed with the result. */
  MergedBlock only(int[] wanted) {
    if (rows == 0) {
      return this;
    }
    List<BatchColumn> some = new ArrayList<>();
    List<SharedDictionaries> dictionaries = new ArrayList<>();
    for (int index : wanted) {
      some.add(columns.get(index));
      if (!shared.isEmpty()) {
        dictionaries.add(shared.get(index));
      }
    }
    return new MergedBlock(some, rows, dictionaries, closing);
  }

  /**
   * A vector of rows of two others.
   *
   * @param rows for each row of the result its number in {@code a}, or {@code ~number} in {@code b}
   */
  static FieldVector either(
      FieldVector a, FieldVector b, int[] rows, int count, BufferAllocator allocator) {
    FieldVector to = Vectors.emptyLike(a, allocator);
    boolean done = false;
    try {
      int[] numbers = new int[count];
      for (int begin = 0; begin < count; ) {
        boolean first = rows[begin] >= 0;
        int end = begin;
        while (end < count && rows[end] >= 0 == first) {
          numbers[end] = first ? rows[end] : ~rows[end];
          end++;
        }
        Gather.append(first ? a : b, numbers, begin, end - begin, to, begin);
        begin = end;
      }
      Vectors.finish(to, count);
      done = true;
      return to;
    } finally {
      if (!done) {
        to.close();
      }
    }
  }

  @Override
  public void close() {
    closing.run();
  }
}
