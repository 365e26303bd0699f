package io.coppice.expression.vector;

import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.IndexedVector;
import io.coppice.parts.column.RowRuns;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;

/**
 * One column of a batch, as operators hand it on. It has the form in which it was made: flat or
 * constant {@link Values}, {@link CodedValues}, an Arrow vector, {@link Deferred} values, or a
 * {@link Selection} of another column's rows. Any other form is made when it is first asked for, in
 * the {@link BatchMemory} of the column's maker. So a row that no later operator reads is never
 * copied.
 *
 * <p>Valid until that memory is released. Confined to one thread.
 */
public final class BatchColumn {
  /** A run of selected rows that is worth copying as a whole. */
  private static final int MIN_RUN = 16;

  private final int rows;
  private final BatchMemory memory;

  /** Null for a vector of unknown type. */
  private final DataType type;

  private Values values;
  private CodedValues coded;
  private FieldVector vector;
  private IndexedVector indexed;

  /** Whether the column was made from a vector, so that the vector costs least. */
  private boolean ofVector;

  /** Null unless the column is some rows of this one. */
  private BatchColumn source;

  private Selection selection;

  /** Null unless the values are those of a flat compact column. */
  private CompactColumn kept;

  /** Null unless the values are computed when they are first read. */
  private Deferred deferred;

  /** Computes the values of a column, of which perhaps few or none are ever read. */
  public interface Deferred {
    /** All rows. It is called once at most. */
    Values all();

    /** Some rows; empty if they should be picked from all. */
    default Optional<Values> only(Selection rows) {
      return Optional.empty();
    }

    /** About the size of a row. */
    default double rowBytes() {
      return Long.BYTES;
    }
  }

  private BatchColumn(DataType type, int rows, BatchMemory memory) {
    this.type = type;
    this.rows = rows;
    this.memory = memory;
  }

  /** Values with so many rows, or a constant. */
  public static BatchColumn of(Values values, DataType type, int rows, BatchMemory memory) {
    BatchColumn column = new BatchColumn(type, rows, memory);
    column.values = values;
    return column;
  }

  public static BatchColumn of(CodedValues values, DataType type, BatchMemory memory) {
    BatchColumn column = new BatchColumn(type, values.codes().size(), memory);
    column.coded = values;
    return column;
  }

  public static BatchColumn deferred(Deferred values, DataType type, int rows, BatchMemory memory) {
    BatchColumn column = new BatchColumn(type, rows, memory);
    column.deferred = values;
    return column;
  }

  /** Rows that are at hand in both forms. */
  public static BatchColumn of(
      Values values, CodedValues coded, DataType type, BatchMemory memory) {
    BatchColumn column = of(coded, type, memory);
    column.values = values;
    return column;
  }

  /** The first rows of a vector, which is borrowed. */
  public static BatchColumn of(FieldVector vector, int rows, BatchMemory memory) {
    BatchColumn column = new BatchColumn(null, rows, memory);
    column.vector = vector;
    column.ofVector = true;
    return column;
  }

  /** The first rows of each of some vectors, which are borrowed. */
  public static List<BatchColumn> of(List<FieldVector> vectors, int rows, BatchMemory memory) {
    List<BatchColumn> columns = new ArrayList<>(vectors.size());
    for (FieldVector vector : vectors) {
      columns.add(of(vector, rows, memory));
    }
    return columns;
  }

  /** A column for each of some values, which have so many rows or are constants. */
  public static List<BatchColumn> of(
      List<Values> values, List<DataType> types, int rows, BatchMemory memory) {
    List<BatchColumn> columns = new ArrayList<>(values.size());
    for (Values one : values) {
      columns.add(of(one, types.get(columns.size()), rows, memory));
    }
    return columns;
  }

  /** So many rows, one at least, that have the first of some values. They are no constant. */
  public static BatchColumn repeating(Values one, DataType type, int rows, BatchMemory memory) {
    return of(new CodedValues(one.full(1), RowCodes.ofOneRun(0, rows)), type, memory);
  }

  /** The {@link #vector} of each column. */
  public static List<FieldVector> vectors(List<BatchColumn> columns) {
    List<FieldVector> vectors = new ArrayList<>(columns.size());
    for (BatchColumn column : columns) {
      vectors.add(column.vector());
    }
    return vectors;
  }

  public int rows() {
    return rows;
  }

  /** Some of the rows. Nothing is copied until their values are asked for. */
  public BatchColumn pick(Selection wanted) {
    return pick(wanted, type, memory);
  }

  /** As {@link #pick(Selection)}, in the memory of another operator. */
  public BatchColumn pick(Selection wanted, BatchMemory into) {
    return pick(wanted, type, into);
  }

  /** As {@link #pick(Selection, BatchMemory)}, as a type that may add Nullable to the column's. */
  public BatchColumn pick(Selection wanted, DataType as, BatchMemory into) {
    BatchColumn picked = new BatchColumn(as, wanted.count(), into);
    picked.source = this;
    picked.selection = wanted;
    picked.ofVector = ofVector;
    return picked;
  }

  BatchColumn keptAs(CompactColumn same) {
    kept = same;
    return this;
  }

  /** The rows as a flat compact column, if that spares a copy; and else null. */
  CompactColumn kept() {
    if (kept == null && source != null && values == null && vector == null) {
      shorten();
      if (source.kept != null) {
        kept = source.kept.take(selection.rows(), rows);
        values = kept.values();
      }
    }
    return kept;
  }

  /** The values in arrays of a lender, if they have yet to be picked from others; else null. */
  Values pickedInto(ScratchArrays lender, DataType as) {
    if (source == null || values != null || ofVector || isCoded()) {
      return null;
    }
    shorten();
    Values all = source.values(as);
    return lender.lendingTo(() -> all.pick(selection.rows(), rows));
  }

  /** Selects from the first column that has its rows, so that no step between is copied. */
  private void shorten() {
    while (source.source != null
        && source.values == null
        && source.coded == null
        && source.vector == null) {
      Selection first = source.selection;
      selection = memory.lendingTo(() -> selection.behind(first));
      source = source.source;
    }
    if (source.deferred != null && source.values == null) {
      Optional<Values> some = source.memory.lendingTo(() -> source.deferred.only(selection));
      if (some.isPresent()) {
        source = source.part(some.get(), source.type, rows);
        selection = Selection.range(0, rows);
      }
    }
  }

  /** The column as a dictionary and codes; null if it is not held so. */
  public CodedValues coded() {
    if (coded == null && source != null && source.isCoded()) {
      shorten();
      CodedValues all = source.coded();
      coded =
          new CodedValues(all.dictionary(), memory.lendingTo(() -> all.codes().pick(selection)));
    }
    return coded;
  }

  private boolean isCoded() {
    return coded != null || (source != null && source.isCoded());
  }

  /** Whether {@link #vector} costs less than {@link #values}. */
  public boolean isVector() {
    return ofVector && values == null;
  }

  /**
   * The value of each row, or a constant.
   *
   * @param as the column's type, which a vector does not tell
   */
  public Values values(DataType as) {
    if (values == null) {
      values = memory.lendingTo(() -> makeValues(as));
    }
    return values;
  }

  private Values makeValues(DataType as) {
    if (deferred != null) {
      return deferred.all();
    }
    if (coded() != null) {
      return coded.decode();
    }
    if (source != null) {
      shorten();
    }
    if (source == null || (source.isVector() && !picksValues(as))) {
      FieldVector own = vector();
      int count = Math.min(rows, own.getValueCount());
      Values read = ArrowValues.readNarrow(own, as, count);
      // An aggregate function asks for its type without Nullable, and others share the values.
      return as.nullable() || !own.getField().isNullable()
          ? read
          : read.withNulls(ArrowValues.nulls(own, count));
    }
    Values all = source.values(as);
    if (all.constant()) {
      return all;
    }
    // A filter often drops all NULLs, and later operators are faster without their flags.
    Values some = all.pick(selection.rows(), rows);
    return some.nulls() == null || NullFlags.count(some.nulls(), rows) > 0
        ? some
        : some.withNulls(null);
  }

  /** Numbers are converted so quickly that it pays to convert all, unless few are selected. */
  private boolean picksValues(DataType as) {
    return rows >= source.rows / 4 && as.bare().widthBytes() > 0 && !Types.bytes(as.bare());
  }

  /** As {@link #values}, without decoding or picking where that would cost more. */
  public IndexedValues indexedValues(DataType as) {
    if (coded() != null
        && (coded.dictionary().size() <= rows / 2
            || (values == null && coded.dictionary() instanceof Values.Strings))) {
      Values dictionary = coded.dictionary();
      Values own = dictionary.withNulls(dictionary.nulls()); // other threads may read it
      return new IndexedValues(own, memory.lendingTo(coded.codes()::ints));
    }
    if (values == null && source != null && !ofVector && Types.bytes(as.bare())) {
      shorten();
      return new IndexedValues(source.values(as), selection.rows());
    }
    return new IndexedValues(values(as), null);
  }

  /** The arrays of a column, with just their elements and those from 0 on. */
  public Values.Lists lists(DataType as) {
    return memory.lendingTo(() -> ((Values.Lists) values(as)).packed(rows));
  }

  /** The elements of a column of tuples. */
  public List<BatchColumn> elements(DataType as) {
    Values.Tuples tuples = (Values.Tuples) values(as);
    List<BatchColumn> elements = new ArrayList<>();
    for (DataType element : as.bare().children()) {
      Values one = tuples.elements.get(elements.size());
      elements.add(part(tuples.constant() ? one.constantAt(0) : one, element, rows));
    }
    return elements;
  }

  /** A column in the same memory, of values that are this one's or a part of them. */
  public BatchColumn part(Values some, DataType as, int count) {
    return of(some, as, count, memory);
  }

  /** The numbers of a column of integers or floats of up to 64 bits. */
  public NumberBuffer numbers(DataType as) {
    return values(as) instanceof Values.Longs longs
        ? longs.buffer()
        : ((Values.Doubles) values).buffer();
  }

  /** Which rows are NULL, or null if none is. Not to be changed. */
  public boolean[] nulls() {
    if (isVector() || type == null) {
      return values != null ? NullFlags.of(values, rows) : ArrowValues.nulls(vector(), rows);
    }
    if (values == null && coded() != null && coded.dictionary().nulls() == null) {
      return null;
    }
    return NullFlags.of(values(type), rows);
  }

  /** About the size of a row in a vector. Nothing is copied to tell it. */
  public double rowBytes() {
    if (vector != null) {
      return (double) Integer.toUnsignedLong(vector.getBufferSize()) / Math.max(1, rows);
    }
    if (source != null) {
      return source.rowBytes();
    }
    if (deferred != null && values == null) {
      return deferred.rowBytes();
    }
    Values held = values != null ? values : coded.dictionary();
    return (double) ValueSizes.ofContent(held) / Math.max(1, held.size());
  }

  /** The exact size of the vectors of columns. No vector is made for it. */
  public static long vectorBytes(List<BatchColumn> columns) {
    long bytes = 0;
    for (BatchColumn column : columns) {
      bytes += column.rows == 0 ? 0 : column.vectorBytes();
    }
    return bytes;
  }

  private long vectorBytes() {
    if (vector == null) {
      try (FieldVector empty = emptyVector()) {
        if (empty instanceof BaseFixedWidthVector) {
          return empty.getBufferSizeFor(rows);
        }
        if (empty instanceof BaseVariableWidthVector
            && coded() != null
            && coded.dictionary() instanceof Values.Strings strings) {
          int[] codes = memory.lendingTo(coded.codes()::ints);
          long bytes = (rows + 7L) / 8 + 4 * (rows + 1L);
          for (int row = 0; row < rows; row++) {
            bytes += strings.length(codes[row]);
          }
          return bytes;
        }
        if (!ofVector) {
          return ValueSizes.ofVector(empty, values(type), 0, rows);
        }
      }
    }
    return Integer.toUnsignedLong(vector().getBufferSizeFor(rows));
  }

  /** Whether the type is Nothing, of which every row is NULL. */
  public boolean isNothing() {
    if (type != null) {
      return type.bare() == PlainType.NOTHING;
    }
    return source != null ? source.isNothing() : vector instanceof NullVector;
  }

  /** The column as an Arrow vector, which is borrowed. Its name may be any. */
  public FieldVector vector() {
    if (vector == null) {
      FieldVector made = memory.own(emptyVector());
      if (ofVector || made instanceof BaseFixedWidthVector || hasStringsOfRows(made)) {
        appendTo(made, 0);
        Vectors.finish(made, rows);
      } else {
        ResultVectors.write(values(type), type, made, rows);
      }
      vector = made;
    }
    return vector;
  }

  /**
   * The column for a writer of rows: its dictionary and codes if those are fewer values, and else
   * its {@link #vector}.
   */
  public IndexedVector indexed() {
    if (indexed == null) {
      indexed =
          vector == null && coded() != null && coded.dictionary().size() <= rows / 2
              ? new IndexedVector(dictionary().vector(), memory.lendingTo(coded.codes()::ints))
              : IndexedVector.of(vector());
    }
    return indexed;
  }

  /** The dictionary of a column that is {@link #coded}, as a column. */
  public BatchColumn dictionary() {
    return of(coded().dictionary(), type, coded.dictionary().size(), memory);
  }

  private boolean hasStringsOfRows(FieldVector to) {
    return to instanceof BaseVariableWidthVector && (values == null || !values.constant());
  }

  private FieldVector emptyVector() {
    if (type != null) {
      return ArrowMapping.field("value", type).createVector(memory.allocator());
    }
    return source != null ? source.emptyVector() : Vectors.emptyLike(vector, memory.allocator());
  }

  /** Puts the rows at row {@code at} of a vector that is being filled. */
  public void appendTo(FieldVector to, int at) {
    if (vector != null) {
      Gather.appendRange(vector, 0, rows, to, at);
    } else if (!ofVector) {
      memory.lendingTo(
          () -> {
            appendValues(to, at);
            return to;
          });
    } else if (rows > 0) {
      shorten();
      gather(source.vector(), to, at);
    }
  }

  /** Strings that are coded or selected go into the vector without a copy between. */
  private void appendValues(FieldVector to, int at) {
    if (values == null
        && deferred == null
        && rows > 0
        && to instanceof BaseVariableWidthVector strings) {
      if (coded() == null) {
        shorten();
      }
      Values all = coded != null ? coded.dictionary() : source.values(type);
      if (!all.constant()) {
        int[] picked = coded != null ? coded.codes().ints() : selection.rows();
        StringPicks.append((Values.Strings) all, picked, rows, strings, at);
        return;
      }
    }
    if (values == null && hasFewWideValues()) {
      Gather.append(dictionary().vector(), coded.codes().ints(), 0, rows, to, at);
    } else {
      ResultVectors.append(values(type), type, to, at, rows);
    }
  }

  /** Whether it has a small dictionary of values such as UUIDs, which are slow to decode. */
  private boolean hasFewWideValues() {
    return coded() != null
        && coded.dictionary().size() <= rows / 2
        && (coded.dictionary() instanceof Values.Strings
            || coded.dictionary() instanceof Values.Bigs);
  }

  private void gather(FieldVector from, FieldVector to, int at) {
    RowRuns runs = selection.ascends() ? longRuns(selection.rows()) : null;
    if (runs == null) {
      Gather.append(from, selection.rows(), 0, rows, to, at);
    } else {
      runs.copy(new FieldVector[] {from}, to, at);
    }
  }

  /** The selected rows as runs of neighbours; null if those are short. */
  private RowRuns longRuns(int[] selected) {
    RowRuns runs = new RowRuns();
    for (int first = 0; first < rows; ) {
      int end = first + 1;
      while (end < rows && selected[end] == selected[end - 1] + 1) {
        end++;
      }
      runs.add(0, selected[first], end - first);
      if (runs.size() > MIN_RUN + end / MIN_RUN) {
        return null;
      }
      first = end;
    }
    return runs;
  }
}
