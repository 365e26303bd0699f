package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** Sorted rows, with the rows that WITH FILL adds in the gaps between them. */
public final class FillRows extends BlockRows {
  private static final long MAX_BATCH_BYTES = 64 << 20;

  private final Rows from;
  private final Spec spec;
  private final int batchRows;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final List<DataType> types;
  private final Block defaults;
  private final Schema placedSchema;

  /** Whether INTERPOLATE only repeats the values of the row before. */
  private final boolean repeats;

  /**
   * The present batch of the input, and its next row; null before the first and behind the last.
   */
  private Block input;

  private int row;
  private boolean ended;
  private RowKeys inputSeries;

  /** The values of the input in each filled column. */
  private List<Values> inputAxes;

  /** A row of the present series, and the keys that tell its series from others. */
  private Block sample;

  private RowKeys series;

  /** The last row of the series, for INTERPOLATE; before its first, one of default values. */
  private Block previous;

  private int previousRow;

  private FillCursor cursor;

  /** Whether the cursor is in a gap, and whether that is the one behind its series. */
  private boolean inGap;

  private boolean finishing;

  /** Whether the series has had only the NULLs that are sorted first. */
  private boolean leadingNulls;

  private List<FilledColumn> output;
  private int count;
  private long rowBytes;

  /**
   * What is filled, and how.
   *
   * @param nullsFirst whether the rows with NULL in the first filled column begin their series
   * @param prefix the keys before the first filled one; each of their values has its own series
   * @param same for each column that is computed as a filled or a prefix column is, that column
   * @param interpolated the value of some columns, over the row before. Its columns are named by
   *     their places
   */
  public record Spec(
      List<FillAxis> axes,
      boolean nullsFirst,
      List<SortKey> prefix,
      Map<Integer, Integer> same,
      Map<Integer, TypedExpression> interpolated) {}

  /**
   * @param check throws once no more rows are wanted
   */
  public FillRows(Rows from, Spec spec, int batchRows, Runnable check, BufferAllocator allocator) {
    super(from.columns(), allocator);
    this.from = from;
    this.spec = spec;
    this.batchRows = batchRows;
    this.check = check;
    this.allocator = allocator;
    this.types = Batches.types(from.columns());
    List<OutputColumn> placed = byPlace(from.columns());
    this.placedSchema = Batches.schema(placed);
    this.repeats =
        spec.interpolated().entrySet().stream()
            .allMatch(
                one ->
                    one.getValue() instanceof TypedExpression.ColumnReference column
                        && column.name().equals(placed.get(one.getKey()).name()));
    this.defaults = Block.defaults(types);
    this.previous = defaults;
  }

  /** Columns under the names that the expressions of INTERPOLATE know them by. */
  public static List<OutputColumn> byPlace(List<OutputColumn> columns) {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> new OutputColumn("column " + i, columns.get(i).type()))
        .toList();
  }

  @Override
  Block nextBlock() throws IOException {
    check.run();
    output = emptyColumns();
    count = 0;
    boolean more = true;
    long mostBytes = Heap.bufferBytes(MAX_BATCH_BYTES);
    while (more && count < batchRows && count * rowBytes < mostBytes) {
      more = step();
    }
    return count == 0 ? null : finish(output, count).countedBy(allocator);
  }

  private List<FilledColumn> emptyColumns() {
    return types.stream().map(FilledColumn::new).toList();
  }

  private Block finish(List<FilledColumn> columns, int rows) {
    return new Block(types, columns.stream().map(FilledColumn::finish).toList(), rows);
  }

  private void loadInput() throws IOException {
    dropInput();
    ended = !from.next();
    row = 0;
    if (!ended) {
      input = Block.copyOf(from, allocator);
      rowBytes = Math.max(rowBytes, input.rowBytes());
      inputSeries = new RowKeys(input, spec.prefix());
      inputAxes = spec.axes().stream().map(axis -> input.column(axis.column()).values()).toList();
    }
  }

  private void dropInput() {
    if (input != null) {
      input.close();
      input = null;
    }
  }

  /** Gives a row, or comes closer to one; false at the end. */
  private boolean step() throws IOException {
    if (inGap) {
      Optional<Number[]> key = cursor.next();
      inGap = key.isPresent();
      if (inGap) {
        add(key.get());
      } else if (finishing) {
        cursor = null;
      } else {
        copy();
      }
      return true;
    }
    while (!ended && (input == null || row == input.rows())) {
      loadInput();
    }
    Number[] none = new Number[spec.axes().size()];
    if (ended && cursor == null) {
      if (finishing) {
        return false;
      }
      cursor = new FillCursor(spec.axes(), none); // there was no row
    }
    if (cursor == null) {
      begin();
    }
    finishing = ended || series.compare(0, 0, inputSeries, row) != 0;
    if (leadingNulls && !finishing) {
      leadingNulls = key()[0] == null;
      if (leadingNulls) {
        copy();
        return true;
      }
      cursor = new FillCursor(spec.axes(), key());
    }
    cursor.aim(finishing ? none : key());
    inGap = true;
    return true;
  }

  private Number[] key() {
    Number[] key = new Number[spec.axes().size()];
    for (int i = 0; i < key.length; i++) {
      key[i] = FillAxis.read(inputAxes.get(i), row, spec.axes().get(i).type());
      if (key[i] instanceof Double real) { // NaN is sorted beside NULL, and -0.0 as 0
        key[i] = real.isNaN() ? null : Double.valueOf(real + 0.0);
      }
    }
    return key;
  }

  private void begin() {
    previous = defaults;
    previousRow = 0;
    sample = input.take(new int[] {row}, 0, 1);
    series = new RowKeys(sample, spec.prefix());
    cursor = new FillCursor(spec.axes(), key());
    leadingNulls = spec.nullsFirst() && key()[0] == null;
  }

  private void copy() {
    for (int i = 0; i < output.size(); i++) {
      output.get(i).add(input.column(i), row);
    }
    previous = input;
    previousRow = row++;
    count++;
  }

  private void add(Number[] key) {
    count++;
    if (repeats) {
      write(key, previous::column, previousRow, output);
      return;
    }
    Block before = previous.take(new int[] {previousRow}, 0, 1);
    Map<Integer, CompactColumn> computed = new HashMap<>();
    try (BatchMemory lender = new BatchMemory(allocator)) {
      TypedExpression.Batch values =
          new TypedExpression.Batch(
              new ColumnBatch(placedSchema, before.open(lender), 1, new DictionaryResults()),
              lender);
      spec.interpolated()
          .forEach(
              (column, value) ->
                  computed.put(
                      column, CompactColumn.copyOf(value.column(values), types.get(column), 0, 1)));
    }
    List<FilledColumn> made = emptyColumns();
    write(key, computed::get, 0, made);
    write(key, computed::get, 0, output);
    previous = finish(made, 1);
    previousRow = 0;
  }

  /**
   * @param interpolated gives the source of each column of INTERPOLATE
   */
  private void write(
      Number[] key,
      IntFunction<CompactColumn> interpolated,
      int interpolatedRow,
      List<FilledColumn> to) {
    for (int column = 0; column < to.size(); column++) {
      int source = spec.same().getOrDefault(column, -1);
      int axis = spec.axes().size() - 1;
      while (axis >= 0 && spec.axes().get(axis).column() != source) {
        axis--;
      }
      if (axis >= 0 && key[axis] != null) {
        to.get(column).add(key[axis]);
      } else if (axis < 0 && source >= 0 && sample != null) {
        to.get(column).add(sample.column(source), 0);
      } else if (spec.interpolated().containsKey(column)) {
        to.get(column).add(interpolated.apply(column), interpolatedRow);
      } else {
        to.get(column).add(defaults.column(column), 0);
      }
    }
  }

  @Override
  public void close() throws IOException {
    release();
    dropInput();
    from.close();
  }
}
