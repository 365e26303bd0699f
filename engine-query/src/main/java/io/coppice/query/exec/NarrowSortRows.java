package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.CodedValues;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.RowCodes;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.parallel.RunSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A sort of all rows that moves them in narrow columns: in {@link HeldTypes}, and with numbers for
 * the strings of a small dictionary, which keep their codes. If such a column turns out to have too
 * many values, the rows so far go into a second sort before the rest.
 */
final class NarrowSortRows extends ColumnRows {
  /** A first batch with fewer rows does not show that this pays. */
  private static final int MIN_ROWS = 1024;

  private static final int MIN_ROWS_OF_VALUE = 16;
  private static final long MAX_DICTIONARY_BYTES = 4 << 20;

  /** Longer strings could make a batch of narrow rows too large once it is decoded. */
  private static final int MAX_STRING_BYTES = 256;

  private final Rows from;
  private final List<OutputColumn> columns;
  private final Schema schema;
  private final List<SortKey> keys;
  private final Supplier<SortRows.Resources> resources;
  private final DictionaryResults results = new DictionaryResults();

  /** For each column, null unless its strings are numbered. */
  private final KeyNumbers[] numbered;

  private final Values[] dictionaries;

  /** For the first sort, until it is made. */
  private SortRows.Resources unused;

  private long maxDictionaryBytes;

  /** Null before the first batch. */
  private Rows sorted;

  private boolean overflowed;
  private boolean inputClosed;

  NarrowSortRows(Rows from, List<SortKey> keys, Supplier<SortRows.Resources> resources) {
    this(from, keys, resources, resources.get());
  }

  private NarrowSortRows(
      Rows from,
      List<SortKey> keys,
      Supplier<SortRows.Resources> resources,
      SortRows.Resources first) {
    super(first.allocator());
    this.from = from;
    this.columns = from.columns();
    this.schema = Batches.schema(columns);
    this.keys = keys;
    this.resources = resources;
    this.unused = first;
    this.numbered = new KeyNumbers[columns.size()];
    this.dictionaries = new Values[columns.size()];
  }

  /** Whether a column of a sort may get narrower. */
  static boolean mayPay(List<OutputColumn> columns, List<SortKey> keys) {
    return IntStream.range(0, columns.size())
        .anyMatch(
            i ->
                mayBeNumbered(columns, keys, i)
                    || !HeldTypes.of(columns.get(i).type()).equals(columns.get(i).type()));
  }

  private static boolean mayBeNumbered(List<OutputColumn> columns, List<SortKey> keys, int column) {
    DataType type = columns.get(column).type();
    // Other strings may differ under NULL, where a part keeps them.
    return type.bare() == PlainType.STRING
        && (!type.nullable() || type.isLowCardinality())
        && keys.stream().noneMatch(key -> key.column() == column);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  ColumnBatch nextBatch() throws IOException {
    if (sorted == null) {
      begin();
    }
    return sorted.next() ? sorted.columnBatch(memory) : null;
  }

  @Override
  public Optional<RunSource> runs(int maxBatches) throws IOException {
    begin();
    return sorted.runs(maxBatches);
  }

  private void begin() throws IOException {
    Optional<RunSource> runs = RunStages.within(unused.threshold().bytes(), from);
    if (runs.isPresent()) { // no strings are numbered, because one thread would have to do that
      RunSource narrow = RunStages.through(runs.get(), columns, Narrowed::new, memory.allocator());
      sorted = new Restored(SortRows.ofRuns(new Narrowed(new Input(false)), narrow, keys, unused));
      unused = null;
      return;
    }
    boolean any = from.next();
    boolean narrows = any && from.batchRows() >= MIN_ROWS;
    if (!narrows) {
      sorted = sort(new Input(any));
      return;
    }
    maxDictionaryBytes = Math.min(MAX_DICTIONARY_BYTES, unused.threshold().bytes() / 64);
    chooseNumbered(from.columnBatch(memory));
    memory.release();
    sorted = new Restored(sort(new Narrowed(new Input(true))));
    any = sorted.next();
    sorted = new Repeated(sorted, any);
    if (overflowed) {
      unused = resources.get();
      sorted = sort(new UnionRows(List.of(sorted, new Input(true))));
    }
  }

  private Rows sort(Rows input) {
    Rows sort = new SortRows(input, keys, Long.MAX_VALUE, unused);
    unused = null;
    return sort;
  }

  private void chooseNumbered(ColumnBatch first) {
    for (int i = 0; i < numbered.length; i++) {
      CodedValues coded = mayBeNumbered(columns, keys, i) ? first.columns().get(i).coded() : null;
      if (coded != null && coded.dictionary().size() <= first.rows() / MIN_ROWS_OF_VALUE) {
        numbered[i] = new KeyNumbers(columns.get(i).type(), memory.allocator());
      }
    }
  }

  /** A chain that has moved to a batch, or to its end, already. */
  private static class Repeated extends ForwardedRows {
    private final boolean any;
    private boolean begun;

    Repeated(Rows from, boolean any) {
      super(from);
      this.any = any;
    }

    @Override
    public boolean next() throws IOException {
      boolean more = begun ? any && from.next() : any;
      begun = true;
      return more;
    }

    @Override
    public OptionalLong rowsBeforeLimit() {
      return from.rowsBeforeLimit();
    }
  }

  /** The input from its present batch on. */
  private final class Input extends Repeated {
    Input(boolean any) {
      super(NarrowSortRows.this.from, any);
    }

    @Override
    public void close() throws IOException {
      closeInput();
    }
  }

  private void closeInput() throws IOException {
    if (!inputClosed) {
      inputClosed = true;
      from.close();
    }
  }

  /** The input in narrow columns, up to the batch for which a dictionary has no room. */
  private final class Narrowed extends ColumnRows {
    private final Rows input;
    private final List<OutputColumn> held = new ArrayList<>();
    private final Schema heldSchema;

    Narrowed(Rows input) {
      super(NarrowSortRows.this.memory.allocator());
      this.input = input;
      for (OutputColumn column : columns) {
        boolean numbers = numbered[held.size()] != null;
        held.add(
            new OutputColumn(
                column.name(), numbers ? KeyNumbers.TYPE : HeldTypes.of(column.type())));
      }
      this.heldSchema = Batches.schema(held);
    }

    @Override
    public List<OutputColumn> columns() {
      return held;
    }

    @Override
    ColumnBatch nextBatch() throws IOException {
      if (!input.next()) {
        return null;
      }
      ColumnBatch batch = input.columnBatch(memory);
      if (IntStream.range(0, numbered.length).anyMatch(i -> overflows(i, batch))) {
        overflowed = true;
        return null;
      }
      List<BatchColumn> narrow = new ArrayList<>();
      for (BatchColumn column : batch.columns()) {
        int i = narrow.size();
        narrow.add(
            numbered[i] != null
                ? numbered[i].of(column, memory)
                : HeldTypes.narrow(column, columns.get(i).type()));
      }
      return batch.with(heldSchema, narrow, batch.rows());
    }

    private boolean overflows(int column, ColumnBatch batch) {
      if (numbered[column] == null || batch.rows() == 0) {
        return false;
      }
      Values.Strings strings =
          (Values.Strings)
              batch.columns().get(column).indexedValues(columns.get(column).type()).values();
      return numbered[column].valueBytes() + numbered[column].heapBytes() > maxDictionaryBytes
          || IntStream.range(0, strings.size())
              .anyMatch(at -> strings.length(at) > MAX_STRING_BYTES);
    }

    @Override
    public void close() throws IOException {
      memory.close();
      if (!overflowed) {
        input.close();
      }
    }
  }

  /** Sorted narrow rows in their own types again. */
  private final class Restored extends ColumnRows {
    private final Rows narrow;

    Restored(Rows narrow) {
      super(NarrowSortRows.this.memory.allocator());
      this.narrow = narrow;
    }

    @Override
    public List<OutputColumn> columns() {
      return columns;
    }

    @Override
    ColumnBatch nextBatch() throws IOException {
      if (!narrow.next()) {
        return null;
      }
      ColumnBatch batch = narrow.columnBatch(memory);
      List<BatchColumn> restored = new ArrayList<>();
      for (BatchColumn column : batch.columns()) {
        int i = restored.size();
        restored.add(
            numbered[i] == null
                ? HeldTypes.restore(column, columns.get(i).type())
                : coded(i, column));
      }
      return new ColumnBatch(schema, restored, batch.rows(), results);
    }

    @Override
    public Optional<RunSource> runs(int maxBatches) throws IOException {
      return RunStages.of(narrow, maxBatches, Restored::new, memory.allocator());
    }

    private BatchColumn coded(int column, BatchColumn numbers) {
      if (dictionaries[column] == null) {
        dictionaries[column] = ScratchArrays.unlent(numbered[column]::dictionary);
      }
      RowCodes codes = RowCodes.of(numbers.numbers(KeyNumbers.TYPE)).inRuns();
      return BatchColumn.of(
          new CodedValues(dictionaries[column], codes), columns.get(column).type(), memory);
    }

    @Override
    public OptionalLong rowsBeforeLimit() {
      return narrow.rowsBeforeLimit();
    }

    @Override
    public void close() throws IOException {
      Closing.all(memory, narrow);
    }
  }

  @Override
  public OptionalLong rowsBeforeLimit() {
    return sorted == null ? OptionalLong.of(0) : sorted.rowsBeforeLimit();
  }

  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(List.of(memory));
    Stream.<AutoCloseable>concat(
            Stream.of(sorted, unused == null ? null : unused.files()), Arrays.stream(numbered))
        .filter(Objects::nonNull)
        .forEach(owned::add);
    owned.add(this::closeInput);
    Closing.all(owned);
  }
}
