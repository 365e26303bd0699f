package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A row for each element of some arrays, which have equal sizes. However long the arrays are, a
 * batch is of bounded size.
 */
public final class ArrayJoinRows implements Rows {
  private static final long BATCH_BYTES = 16 << 20;

  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> arrays;
  private final boolean left;
  private final int batchRows;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final int keptCount;
  private final List<FieldVector> made = new ArrayList<>();
  private Evaluation evaluation;
  private List<FieldVector> kept = List.of();
  private List<ListVector> lists = List.of();
  private int[][] offsets;
  private int rowCount;
  private int row;
  private int element;

  /** The row and the place in its arrays of each row that is given; -1 for an empty array. */
  private int[] rows = new int[0];

  private int[] places = new int[0];
  private int mostRows;
  private VectorSchemaRoot batch;

  /**
   * @param columns some of the chain's, then one for the elements of each array
   * @param left whether empty arrays count as arrays of one default value
   * @param check throws once no more rows are wanted
   */
  public ArrayJoinRows(
      Rows from,
      List<OutputColumn> columns,
      List<TypedExpression> arrays,
      boolean left,
      int batchRows,
      Runnable check,
      BufferAllocator allocator) {
    this.from = from;
    this.columns = columns;
    this.arrays = arrays;
    this.left = left;
    this.batchRows = batchRows;
    this.check = check;
    this.allocator = allocator;
    this.schema = Batches.schema(columns);
    this.keptCount = columns.size() - arrays.size();
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    Vectors.close(made);
    made.clear();
    int count = 0;
    while (count == 0) {
      check.run();
      if (row == rowCount && !nextBatch()) {
        return false;
      }
      count = list();
    }
    for (FieldVector vector : kept) {
      made.add(Gather.take(vector, rows, count, allocator));
    }
    for (int i = 0; i < lists.size(); i++) {
      FieldVector vector = schema.getFields().get(keptCount + i).createVector(allocator);
      made.add(vector);
      elements(lists.get(i), count, vector, Defaults.of(columns.get(keptCount + i).type()));
    }
    batch = Batches.of(schema, List.copyOf(made), count);
    return true;
  }

  private boolean nextBatch() throws IOException {
    release();
    if (!from.next()) {
      return false;
    }
    VectorSchemaRoot input = from.batch();
    row = 0;
    rowCount = input.getRowCount();
    evaluation = new Evaluation(input, allocator);
    lists = evaluation.of(arrays).stream().map(ListVector.class::cast).toList();
    offsets = new int[lists.size()][rowCount + 1];
    for (int i = 0; i < offsets.length && rowCount > 0; i++) {
      Objects.checkFromIndexSize(
          0, 4L * offsets[i].length, lists.get(i).getOffsetBuffer().capacity());
      Memory.copy(Vectors.offsets(lists.get(i)), offsets[i], offsets[i].length);
    }
    kept = columns.subList(0, keptCount).stream().map(one -> input.getVector(one.name())).toList();
    mostRows =
        (int) Math.max(1, Math.min(batchRows, BATCH_BYTES / new Block(kept, rowCount).rowBytes()));
    return true;
  }

  /** Lists the next rows to give; returns how many. */
  private int list() {
    int count = 0;
    for (; row < rowCount; row++, element = 0) {
      int size = size(row);
      for (int end = left ? Math.max(1, size) : size; element < end; element++) {
        if (count == mostRows) {
          return count;
        }
        if (count == rows.length) {
          rows = Heap.copyOf(rows, Math.max(1024, 4 * count));
          places = Heap.copyOf(places, rows.length);
        }
        rows[count] = row;
        places[count++] = size == 0 ? -1 : element;
      }
    }
    return count;
  }

  private int size(int at) {
    int size = size(offsets[0], at);
    for (int i = 1; i < offsets.length; i++) {
      if (size(offsets[i], at) != size) {
        throw EngineException.of(
            ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
            "ARRAY JOIN: %s has %d elements in a row, and %s has %d",
            arrays.get(0).text(),
            size,
            arrays.get(i).text(),
            size(offsets[i], at));
      }
    }
    return size;
  }

  private static int size(int[] offsets, int at) {
    return offsets[at + 1] - offsets[at];
  }

  /**
   * The elements of the listed rows are neighbours, with defaults for empty arrays between them.
   */
  private void elements(ListVector list, int count, FieldVector to, Defaults defaults) {
    Vectors.reserve(to, count);
    for (int start = 0, end; start < count; start = end) {
      boolean empty = places[start] < 0;
      end = start + 1;
      while (end < count && (places[end] < 0) == empty) {
        end++;
      }
      if (empty) {
        defaults.appendMissing(to, start, end - start);
      } else {
        int first = list.getElementStartIndex(rows[start]) + places[start];
        Gather.appendRange(list.getDataVector(), first, end - start, to, start);
      }
    }
    Vectors.finish(to, count);
  }

  private void release() {
    if (evaluation != null) {
      evaluation.close();
      evaluation = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return batch;
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public void close() throws IOException {
    Vectors.close(made);
    made.clear();
    release();
    from.close();
  }
}
