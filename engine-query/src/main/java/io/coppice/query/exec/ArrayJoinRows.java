package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.parallel.RunRequest;
import io.coppice.parts.parallel.RunSource;
import io.coppice.query.cost.RowCosts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A row for each element of some arrays, which have equal sizes. However long the arrays are, a
 * batch is of bounded size.
 */
public final class ArrayJoinRows extends ColumnRows {

  private final Rows from;
  private final List<OutputColumn> columns;
  private final List<TypedExpression> arrays;
  private final boolean left;
  private final int batchRows;
  private final Runnable check;
  private final Schema schema;
  private final int keptCount;

  /** For what is computed of the present batch of the input. */
  private final BatchMemory inputMemory;

  private ColumnBatch input;
  private final List<BatchColumn> kept = new ArrayList<>();
  private final List<Elements> lists = new ArrayList<>();
  private int rowCount;
  private int row;
  private int element;

  /** The rows of the input that the present batch is of begin here, behind so many elements. */
  private int firstRow;

  private int firstElement;

  /** Where each of those rows begins in the present batch, and where the last one ends. */
  private int[] offsets;

  /** Whether one of them has empty arrays, for which it gets default values. */
  private boolean takesDefaults;

  private int[] listed = new int[1];
  private int mostRows;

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
    super(allocator);
    this.from = from;
    this.columns = columns;
    this.arrays = arrays;
    this.left = left;
    this.batchRows = batchRows;
    this.check = check;
    this.inputMemory = new BatchMemory(allocator);

    this.schema = Batches.schema(columns);
    this.keptCount = columns.size() - arrays.size();
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected ColumnBatch nextBatch() throws IOException {
    int count = 0;
    while (count == 0) {
      check.run();
      if (row == rowCount && !nextInput()) {
        return null;
      }
      count = list();
    }
    int[] rows = Heap.ints(offsets.length - 1);
    Arrays.setAll(rows, i -> firstRow + i);
    Selection owners =
        Selection.ascending(memory.lendingTo(() -> Offsets.sequences(rows, 0, offsets)), count);
    List<BatchColumn> all = new ArrayList<>(columns.size());
    for (BatchColumn column : kept) {
      all.add(column.pick(owners, memory));
    }
    for (Elements elements : lists) {
      all.add(elements.listed(count));
    }
    return input.with(schema, all, count);
  }

  private boolean nextInput() throws IOException {
    inputMemory.release();
    kept.clear();
    lists.clear();
    if (!from.next()) {
      return false;
    }
    input = from.columnBatch(inputMemory);
    row = 0;
    rowCount = input.rows();
    listed = listed.length <= rowCount ? Heap.ints(rowCount + 1) : listed;
    for (BatchColumn column : Batches.evaluate(arrays, input, inputMemory)) {
      lists.add(new Elements(lists.size(), column));
    }
    for (int i = 0; i < keptCount; i++) {
      kept.add(input.column(columns.get(i).name()));
    }
    long rowBytes = BatchColumn.vectorBytes(kept) / Math.max(1, rowCount) + 1;
    mostRows =
        (int) Math.max(1, Threshold.JOIN_ARRAY_BATCH_BYTES.cap(batchRows * rowBytes) / rowBytes);
    return true;
  }

  /** Lists the next rows to give; returns how many. */
  private int list() {
    firstRow = row;
    firstElement = element;
    int least = left ? 1 : 0;
    int smallest = 1;
    int count = 0;
    int taken = 0;
    for (; row < rowCount; row++, element = 0) {
      int size = size(row);
      int rest = Math.max(least, size) - element;
      smallest = Math.min(smallest, size);
      if (rest > mostRows - count) {
        element += mostRows - count;
        count = mostRows;
        listed[++taken] = count;
        break;
      }
      count += rest;
      listed[++taken] = count;
    }
    takesDefaults = smallest < least;
    offsets = Arrays.copyOf(listed, taken + 1);
    return count;
  }

  private int size(int at) {
    int size = lists.get(0).bounds.length(at);
    for (int i = 1; i < lists.size(); i++) {
      if (lists.get(i).bounds.length(at) != size) {
        throw EngineException.of(
            ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
            "ARRAY JOIN needs arrays of equal size in each row, but %s has %d elements and %s has %d",
            arrays.get(0).text(),
            size,
            arrays.get(i).text(),
            lists.get(i).bounds.length(at));
      }
    }
    return size;
  }

  /** The elements of one of the arrays in the present batch of the input. */
  private final class Elements {

    private final DataType type;

    /** Only its offsets are read. */
    private final Values.Lists bounds;

    private final BatchColumn all;

    /** All elements, then the default value; null until an empty array needs it. */
    private BatchColumn withDefault;

    Elements(int number, BatchColumn column) {

      this.type = columns.get(keptCount + number).type();
      if (column.isVector()) {
        ListVector vector = (ListVector) column.vector();
        bounds = (Values.Lists) ArrowValues.offsetsOnly(vector);
        all = BatchColumn.of(vector.getDataVector(), bounds.offsets[bounds.size()], inputMemory);
      } else {
        bounds = (Values.Lists) column.values(arrays.get(number).type());
        Values held = bounds.elements;
        int count = held.constant() ? bounds.offsets[bounds.size()] : held.size();
        all = BatchColumn.of(held, type, count, inputMemory);
      }
    }

    /** The element of each listed row. */
    BatchColumn listed(int count) {
      if (count == all.rows() && !takesDefaults && !bounds.constant()) {
        // A vector of elements may have another field than the column, so it is not handed on.
        return all.isVector() ? all.part(all.values(type), type, count) : all;
      }
      int[] starts = Heap.ints(offsets.length - 1);
      int absent = all.rows();
      for (int i = 0; i < starts.length; i++) {
        starts[i] = bounds.length(firstRow + i) == 0 ? absent : bounds.from(firstRow + i);
      }
      starts[0] += firstElement;
      int[] chosen = memory.lendingTo(() -> Offsets.sequences(starts, 1, offsets));
      return takesDefaults || bounds.constant()
          ? (takesDefaults ? withDefault() : all).pick(Selection.of(chosen, count), type, memory)
          : all.pick(Selection.ascending(chosen, count), type, memory);
    }

    private BatchColumn withDefault() {
      if (withDefault == null) {
        Values held = all.values(type);
        Values both =
            inputMemory.lendingTo(
                () ->
                    Concatenation.of(
                        new Values[] {held.full(all.rows()), DefaultValues.of(type).full(1)}));
        withDefault = BatchColumn.of(both, type, both.size(), inputMemory);
      }
      return withDefault;
    }
  }

  @Override
  public Optional<RunSource> runs(RunRequest request) throws IOException {
    if (request.holdsRows() || !RunStages.allRepeatable(arrays)) {
      return Optional.empty();
    }
    BufferAllocator allocator = memory.allocator();
    return RunStages.of(
        from,
        request.costing(RowCosts.of(arrays) + RowCosts.ofReading(arrays)),
        input ->
            new ArrayJoinRows(
                input, columns, arrays, left, batchRows, Cancellation.current()::check, allocator),
        allocator);
  }

  @Override
  public boolean resumes() {
    return from.resumes();
  }

  @Override
  public void close() throws IOException {
    Closing.all(memory, inputMemory, from);
  }
}
