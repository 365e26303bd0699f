package io.coppice.query.exec;

import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/** Sorted rows, with the rows that WITH FILL adds in the gaps between them. */
public final class FillRows implements Rows {
  private final Rows from;
  private final Spec spec;
  private final int batchRows;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final Schema schema;
  private final List<Defaults> defaults;

  /** Whether INTERPOLATE only repeats the values of the row before. */
  private final boolean repeats;

  /**
   * The present batch of the input, and its next row; null before the first and behind the last.
   */
  private Block input;

  private int row;
  private boolean ended;
  private RowKeys inputSeries;

  /** A row of the present series, and the keys that tell its series from others. */
  private Block sample;

  private RowKeys series;

  /**
   * The row that was given last, if INTERPOLATE needs it; before the first, one of default values.
   */
  private Block previous;

  private int previousRow;

  /** Whether {@link #previous} is a copy, and not the present batch of the input. */
  private boolean ownsPrevious;

  private FillCursor cursor;

  /** Whether the cursor is in a gap, and whether that is the one behind its series. */
  private boolean inGap;

  private boolean finishing;

  /** Whether the series has had only the NULLs that are sorted first. */
  private boolean leadingNulls;

  private List<FieldVector> output = List.of();
  private int count;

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
    this.from = from;
    this.spec = spec;
    this.batchRows = batchRows;
    this.check = check;
    this.allocator = allocator;
    this.schema = Batches.schema(from.columns());
    List<OutputColumn> placed = byPlace(from.columns());
    this.repeats =
        spec.interpolated().entrySet().stream()
            .allMatch(
                one ->
                    one.getValue() instanceof TypedExpression.ColumnReference column
                        && column.name().equals(placed.get(one.getKey()).name()));
    this.defaults = from.columns().stream().map(column -> Defaults.of(column.type())).toList();
  }

  /** Columns under the names that the expressions of INTERPOLATE know them by. */
  public static List<OutputColumn> byPlace(List<OutputColumn> columns) {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> new OutputColumn("column " + i, columns.get(i).type()))
        .toList();
  }

  @Override
  public List<OutputColumn> columns() {
    return from.columns();
  }

  @Override
  public boolean next() throws IOException {
    check.run();
    Vectors.close(output);
    output = List.of();
    output = Batches.vectors(columns(), allocator);
    count = 0;
    boolean more = true;
    while (more && count < batchRows) {
      more = step();
    }
    output.forEach(vector -> Vectors.finish(vector, count));
    return count > 0;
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
      if (previous != null && !ownsPrevious) {
        remember(copyOfPrevious(), 0, true);
      }
      ended = !from.next();
      input = ended ? null : new Block(from.batch().getFieldVectors(), from.batch().getRowCount());
      inputSeries = ended ? null : new RowKeys(columns(), spec.prefix(), input.vectors());
      row = 0;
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
      FillAxis axis = spec.axes().get(i);
      key[i] = FillAxis.read(input.vectors().get(axis.column()), row, axis.type());
    }
    return key;
  }

  private void begin() {
    closeSample();
    sample = Block.take(input.vectors(), new int[] {row}, 0, 1, allocator);
    series = new RowKeys(columns(), spec.prefix(), sample.vectors());
    cursor = new FillCursor(spec.axes(), key());
    leadingNulls = spec.nullsFirst() && key()[0] == null;
  }

  private void copy() {
    for (int i = 0; i < output.size(); i++) {
      Gather.appendRange(input.vectors().get(i), row, 1, output.get(i), count);
    }
    if (!spec.interpolated().isEmpty()) {
      remember(input, row, false);
    }
    row++;
    count++;
  }

  private void remember(Block rows, int at, boolean owned) {
    if (ownsPrevious) {
      previous.close();
    }
    previous = rows;
    previousRow = at;
    ownsPrevious = owned;
  }

  private Block copyOfPrevious() {
    return Block.take(previous.vectors(), new int[] {previousRow}, 0, 1, allocator);
  }

  private void add(Number[] key) {
    if (spec.interpolated().isEmpty()) {
      write(key, Map.of(), 0, output, count++);
      return;
    }
    if (previous == null) {
      try (RowBuffer first = new RowBuffer(columns(), allocator)) {
        first.appendDefault();
        remember(first.take(), 0, true);
      }
    }
    if (repeats) {
      Map<Integer, FieldVector> same = new HashMap<>();
      spec.interpolated()
          .keySet()
          .forEach(column -> same.put(column, previous.vectors().get(column)));
      write(key, same, previousRow, output, count++);
      return;
    }
    if (!ownsPrevious) {
      remember(copyOfPrevious(), 0, true);
    }
    Block made = new Block(Batches.vectors(columns(), allocator), 1);
    try (BatchMemory memory = new BatchMemory(allocator)) {
      VectorSchemaRoot before =
          Batches.of(Batches.schema(byPlace(columns())), previous.vectors(), 1);
      TypedExpression.Batch values =
          new TypedExpression.Batch(ColumnBatch.of(before, memory), memory);
      Map<Integer, FieldVector> computed = new HashMap<>();
      spec.interpolated()
          .forEach((column, value) -> computed.put(column, value.column(values).vector()));
      write(key, computed, 0, made.vectors(), 0);
      write(key, computed, 0, output, count++);
    } catch (RuntimeException | Error e) {
      made.close();
      throw e;
    }
    made.vectors().forEach(vector -> Vectors.finish(vector, 1));
    remember(made, 0, true);
  }

  private void write(
      Number[] key,
      Map<Integer, FieldVector> computed,
      int computedRow,
      List<FieldVector> to,
      int at) {
    for (int column = 0; column < to.size(); column++) {
      int source = spec.same().getOrDefault(column, -1);
      int axis = spec.axes().size() - 1;
      while (axis >= 0 && spec.axes().get(axis).column() != source) {
        axis--;
      }
      if (axis >= 0 && key[axis] != null) {
        FillAxis.write(key[axis], spec.axes().get(axis).type(), to.get(column), at);
      } else if (axis < 0 && source >= 0 && sample != null) {
        Gather.appendRange(sample.vectors().get(source), 0, 1, to.get(column), at);
      } else if (computed.containsKey(column)) {
        Gather.appendRange(computed.get(column), computedRow, 1, to.get(column), at);
      } else {
        defaults.get(column).appendMissing(to.get(column), at, 1);
      }
    }
  }

  private void closeSample() {
    if (sample != null) {
      sample.close();
      sample = null;
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return Batches.of(schema, output, count);
  }

  @Override
  public void close() throws IOException {
    Vectors.close(output);
    remember(null, 0, false);
    closeSample();
    from.close();
  }
}
