package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Codes;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.SparseRows;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Fills batches from granules: reads the columns of the filter, then of the other columns only the
 * granules that still have rows, and keeps the rows that pass.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class GranuleReader implements AutoCloseable {
  /** The column by which a lightweight DELETE marks rows: 0 where the row is gone. */
  static final String ROW_EXISTS = VirtualColumns.ROW_EXISTS;

  /** Granules of one part to be read as one batch. */
  record Task(VirtualColumns.Place place, List<GranuleRange> ranges) {
    LoadedPart part() {
      return place.part();
    }

    int rows() {
      long rows = 0;
      for (GranuleRange range : ranges) {
        rows += part().granuleStart(range.to()) - part().granuleStart(range.from());
      }
      return Math.toIntExact(rows);
    }
  }

  private final Map<String, ColumnPlan> plans;
  private final Optional<RowFilter> filter;
  private final boolean masking;
  private final MarkCache marks;
  private final FrameCache frames;
  private final BufferAllocator allocator;
  private final Decompressor decompressor;
  private final FrameSource.Counters counters = new FrameSource.Counters();
  private Optional<PartCursor> cursor = Optional.empty();
  private final Map<String, FieldVector> scratch = new HashMap<>();

  /** What patches say of columns of the part that is being read. */
  private final Map<String, PatchedColumn> patched = new HashMap<>();

  private final Map<String, SparseRows> sparseScratch = new HashMap<>();
  private FieldVector sizes;
  private int[] identity = new int[0];
  private int[] selected = new int[0];
  private long rowsRead;
  private int[] passed;

  /**
   * @param masking whether rows that a lightweight DELETE has taken out are left out
   */
  GranuleReader(
      Map<String, ColumnPlan> plans,
      Optional<RowFilter> filter,
      boolean masking,
      MarkCache marks,
      FrameCache frames,
      BufferAllocator allocator) {
    this.plans = plans;
    this.filter = filter;
    this.masking = masking;
    this.marks = marks;
    this.frames = frames;
    this.allocator = allocator;
    this.decompressor = new Decompressor(allocator);
  }

  /** The dictionaries that the values of a column read last have in common with their part. */
  SharedDictionaries shared(String column) {
    return cursor
        .filter(c -> !c.part().patched(column))
        .map(c -> c.shared(column))
        .orElse(SharedDictionaries.NONE);
  }

  /** Which of the last task's rows are in its batch, ascending; null if all are. */
  int[] passed() {
    return passed;
  }

  long rowsRead() {
    return rowsRead;
  }

  long compressedBytes() {
    return counters.compressedBytes;
  }

  long uncompressedBytes() {
    return counters.uncompressedBytes;
  }

  private PartCursor cursor(LoadedPart part) throws IOException {
    if (cursor.isPresent() && cursor.get().part() == part) {
      return cursor.get();
    }
    if (cursor.isPresent()) {
      cursor.get().close();
    }
    patched.values().forEach(PatchedColumn::close);
    patched.clear();
    cursor = Optional.of(new PartCursor(part, marks, frames, allocator, decompressor, counters));
    return cursor.get();
  }

  /**
   * Fills the vectors of {@code to}, one per column of the scan, with the rows of a task that pass;
   * returns how many.
   */
  int fill(Task task, VectorSchemaRoot to) throws IOException {
    return fill(task, to, Map.of());
  }

  /** The same, where some columns are not in {@code to} but go to {@code coded}, by name. */
  int fill(Task task, VectorSchemaRoot to, Map<String, CodedColumn> coded) throws IOException {
    PartCursor part = cursor(task.part());
    int rows = task.rows();
    rowsRead += rows;
    passed = null;
    boolean masked = masking && part.part().masked();
    Batch batch = new Batch(part, task, rows);
    try {
      if (filter.isEmpty() && !masked) {
        return readAll(batch, to, coded);
      }
      int count = select(batch, masked, to);
      List<GranuleRange> surviving = new ArrayList<>();
      int[] restSelected = narrow(task, count, surviving);
      filter
          .flatMap(condition -> condition.known(task.part()))
          .ifPresent(known -> known.note(task.ranges(), surviving));
      if (count == 0) {
        for (FieldVector vector : to.getFieldVectors()) {
          Vectors.finish(vector, 0);
        }
        to.setRowCount(0);
        return 0;
      }
      if (count == rows) {
        return readAll(batch, to, coded);
      }
      passed = selected;
      Task left = new Task(task.place(), surviving);
      Batch rest = new Batch(part, left, left.rows());
      try {
        for (FieldVector vector : to.getFieldVectors()) {
          ColumnPlan plan = plans.get(vector.getName());
          boolean have = batch.has(plan.name());
          (have ? batch : rest).gather(plan, have ? selected : restSelected, count, vector);
          Vectors.finish(vector, count);
        }
        for (Map.Entry<String, CodedColumn> column : coded.entrySet()) {
          boolean have = batch.has(column.getKey());
          (have ? batch : rest).readCoded(plans.get(column.getKey()), column.getValue());
          column.getValue().keep(have ? selected : restSelected, count);
        }
      } finally {
        rest.close();
      }
      to.setRowCount(count);
      return count;
    } finally {
      batch.close();
    }
  }

  private int readAll(Batch batch, VectorSchemaRoot to, Map<String, CodedColumn> coded)
      throws IOException {
    for (Map.Entry<String, CodedColumn> column : coded.entrySet()) {
      batch.readCoded(plans.get(column.getKey()), column.getValue());
    }
    for (FieldVector vector : to.getFieldVectors()) {
      batch.readInto(plans.get(vector.getName()), vector);
    }
    to.setRowCount(batch.rows);
    return batch.rows;
  }

  /** Puts the numbers of the rows that pass into {@link #selected}, and returns how many. */
  private int select(Batch batch, boolean masked, VectorSchemaRoot wanted) throws IOException {
    int count = batch.rows;
    if (identity.length < count) {
      identity = new int[count];
      Arrays.setAll(identity, row -> row);
      selected = new int[count];
    }
    System.arraycopy(identity, 0, selected, 0, count);
    // Deleted rows go first, so that the filter cannot fail on one of their values.
    if (masked) {
      UInt1Vector exists =
          (UInt1Vector) batch.vector(ColumnPlan.stored(ROW_EXISTS, PlainType.UINT8));
      int kept = 0;
      for (int i = 0; i < count; i++) {
        if (exists.get(selected[i]) != 0) {
          selected[kept++] = selected[i];
        }
      }
      count = kept;
    }
    if (filter.isPresent()) {
      for (Selector selector : filter.get().selectors()) {
        if (count == 0) {
          return 0;
        }
        count = select(selector, batch, count, wanted);
      }
    }
    return count;
  }

  private int select(Selector selector, Batch batch, int count, VectorSchemaRoot wanted)
      throws IOException {
    if (selector.columns().size() == 1 && selector.repeatable()) {
      int kept = selectAsStored(selector, batch, count, wanted);
      if (kept >= 0) {
        return kept;
      }
    }
    List<FieldVector> vectors = new ArrayList<>();
    for (String column : selector.columns()) {
      vectors.add(batch.vector(plans.get(column)));
    }
    return filter.get().select(selector, view(vectors, batch.rows), selected, count, allocator);
  }

  /** Asks a condition of a column's dictionary, sparse values or sizes; -1 if that cannot be. */
  private int selectAsStored(Selector selector, Batch batch, int count, VectorSchemaRoot wanted)
      throws IOException {
    RowFilter rows = filter.orElseThrow();
    ColumnPlan plan = plans.get(selector.columns().iterator().next());
    if (batch.read.containsKey(plan.name()) || !batch.isAsStored(plan)) {
      return -1;
    }
    boolean onlySizes = wanted.getVector(plan.name()) == null && rows.onlyBySize(plan.name());
    if (onlySizes && batch.part.hasSizes(plan.name(), plan.type())) {
      return selector.selectBySize(batch.sizes(plan), selected, count);
    }
    if (batch.part.isSparse(plan.name(), plan.type())) {
      SparseRows sparse = batch.sparse(plan);
      try {
        return sparse.select(
            (values, indexes, size) ->
                rows.select(
                    selector,
                    view(List.of(values), values.getValueCount()),
                    indexes,
                    size,
                    allocator),
            selected,
            count);
      } catch (EngineException e) {
        return -1; // the error is to name the row
      }
    }
    if (selector.byValue()) {
      CodeTest test = new CodeTest(rows, selector, plan, batch.rows, allocator);
      if (batch.readCodes(plan, test) && !test.failed()) {
        return test.keep(selected, count);
      }
    }
    return -1;
  }

  private static VectorSchemaRoot view(List<FieldVector> vectors, int rows) {
    VectorSchemaRoot root =
        new VectorSchemaRoot(vectors.stream().map(FieldVector::getField).toList(), vectors, rows);
    return root;
  }

  /** The granules that hold selected rows, and the numbers of those rows among them. */
  private int[] narrow(Task task, int count, List<GranuleRange> surviving) {
    int[] moved = selected;
    int next = 0;
    int row = 0;
    int dropped = 0;
    for (GranuleRange range : task.ranges()) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        int rows = task.part().rowsIn(granule);
        row += rows;
        int found = Arrays.binarySearch(selected, next, count, row);
        int end = found >= 0 ? found : -found - 1;
        if (end == next) {
          dropped += rows;
          continue;
        }
        int last = surviving.size() - 1;
        if (last >= 0 && surviving.get(last).to() == granule) {
          surviving.set(last, new GranuleRange(surviving.get(last).from(), granule + 1));
        } else {
          surviving.add(new GranuleRange(granule, granule + 1));
        }
        if (dropped > 0 && moved == selected) {
          moved = Arrays.copyOf(selected, count);
        }
        for (int i = next; dropped > 0 && i < end; i++) {
          moved[i] -= dropped;
        }
        next = end;
      }
    }
    return moved;
  }

  /** Columns of some granules, read when first asked for. */
  private final class Batch {
    private final PartCursor part;
    private final VirtualColumns.Place place;
    private final List<GranuleRange> ranges;
    private final int rows;
    private final Map<String, FieldVector> read = new LinkedHashMap<>();
    private final Set<String> sparseRead = new HashSet<>();
    private final List<FieldVector> owned = new ArrayList<>();

    /** Those of the reader. */
    private final List<FieldVector> borrowed = new ArrayList<>();

    Batch(PartCursor part, Task task, int rows) {
      this.part = part;
      this.place = task.place();
      this.ranges = task.ranges();
      this.rows = rows;
    }

    boolean has(String column) {
      return read.containsKey(column) || sparseRead.contains(column);
    }

    /** Whether the column's values are those of the part's files. */
    boolean isAsStored(ColumnPlan plan) {
      return plan.isStoredIn(part.part());
    }

    /** The rows of a column that is sparse. Of a task's two batches, only one asks for a column. */
    SparseRows sparse(ColumnPlan plan) throws IOException {
      SparseRows values =
          sparseScratch.computeIfAbsent(
              plan.name(),
              name ->
                  new SparseRows(ArrowMapping.field(name, plan.type()).createVector(allocator)));
      if (sparseRead.add(plan.name())) {
        values.clear();
        for (GranuleRange range : ranges) {
          part.readSparse(plan.name(), plan.type(), range.from(), range.to(), values);
        }
      }
      return values;
    }

    /** The sizes of a column that has them apart, in the reader's vector until the next call. */
    FieldVector sizes(ColumnPlan plan) throws IOException {
      if (sizes == null) {
        sizes = ArrowMapping.field("size", PlainType.UINT64).createVector(allocator);
      }
      readSizes(plan.name(), sizes);
      return sizes;
    }

    private void readSizes(String column, FieldVector vector) throws IOException {
      int at = 0;
      for (GranuleRange range : ranges) {
        part.readSizes(column, range.from(), range.to(), vector, at);
        at += rowsIn(range);
      }
      Vectors.finish(vector, rows);
    }

    /** Whether a column is the sizes of another, and they are best read from their own stream. */
    private boolean isSizes(ColumnPlan plan) throws IOException {
      ColumnPlan of = plan.sizesOf().map(plans::get).orElse(null);
      return of != null && !has(of.name()) && isAsStored(of) && part.hasSizes(of.name(), of.type());
    }

    private int rowsIn(GranuleRange range) {
      return Math.toIntExact(
          part.part().granuleStart(range.to()) - part.part().granuleStart(range.from()));
    }

    /** Fills a vector with some rows of a column, which are not decoded where that is needless. */
    void gather(ColumnPlan plan, int[] chosen, int count, FieldVector to) throws IOException {
      if (!read.containsKey(plan.name()) && isAsStored(plan)) {
        if (part.isSparse(plan.name(), plan.type())) {
          sparse(plan).gather(chosen, count, to);
          return;
        }
        if (readCodes(plan, new ChosenCodes(chosen, count, to))) {
          return;
        }
      }
      Gather.append(vector(plan), chosen, 0, count, to, 0);
    }

    /** The column's values, owned by the batch or the reader. */
    FieldVector vector(ColumnPlan plan) throws IOException {
      FieldVector vector = read.get(plan.name());
      if (vector == null) {
        vector = isComputed(plan) && !isSizes(plan) ? compute(plan) : readStored(plan);
        if (part.part().patched(plan.name())) {
          vector = patch(plan, vector);
          owned.add(vector);
        }
        read.put(plan.name(), vector);
      }
      return vector;
    }

    private boolean isComputed(ColumnPlan plan) {
      return plan.computed().isPresent()
          && (plan.computed().get().always() || !part.holds(plan.name()));
    }

    private FieldVector patch(ColumnPlan plan, FieldVector before) throws IOException {
      PatchedColumn column = patched.get(plan.name());
      if (column == null) {
        column = PatchedColumn.read(part.part(), plan.name(), plan.type(), allocator);
        patched.put(plan.name(), column);
      }
      return column.apply(before, ranges, part.part(), allocator);
    }

    private FieldVector readStored(ColumnPlan plan) throws IOException {
      FieldVector vector =
          scratch.computeIfAbsent(
              plan.name(),
              n -> ArrowMapping.field(plan.name(), plan.type()).createVector(allocator));
      if (read.containsValue(vector)) {
        throw new AssertionError("column " + plan.name() + " is read twice");
      }
      // Two batches of one task may need the same column; the second gets memory of its own.
      if (inUse.contains(vector)) {
        vector = ArrowMapping.field(plan.name(), plan.type()).createVector(allocator);
        owned.add(vector);
      } else {
        inUse.add(vector);
        borrowed.add(vector);
      }
      read(plan, vector);
      return vector;
    }

    private void read(ColumnPlan plan, FieldVector vector) throws IOException {
      if (plan.sizesOf().isPresent()) {
        readSizes(plan.sizesOf().get(), vector);
      } else if (sparseRead.contains(plan.name())) {
        sparse(plan).expand(vector, 0);
        Vectors.finish(vector, rows);
      } else if (plan.virtual().isPresent() && !part.holds(plan.name())) {
        plan.virtual().get().fill(plan.name(), place, ranges, rows, vector, allocator);
        Vectors.finish(vector, rows);
      } else if (plan.name().equals(ROW_EXISTS) && !part.holds(ROW_EXISTS)) {
        readRanges(plan.name(), plan.type(), vector);
        VirtualColumns.fillWithOnes(vector);
      } else {
        readRanges(plan.name(), plan.type(), vector);
      }
    }

    private void readRanges(String column, DataType type, FieldVector vector) throws IOException {
      int at = 0;
      for (GranuleRange range : ranges) {
        part.read(column, type, range.from(), range.to(), vector, at);
        at += rowsIn(range);
      }
      Vectors.finish(vector, rows);
    }

    /** Tells the places of a column's values in dictionaries; false if it has none. */
    boolean readCodes(ColumnPlan plan, Codes codes) throws IOException {
      if (part.part().patched(plan.name()) || !part.hasCodes(plan.name(), plan.type())) {
        return false;
      }
      for (GranuleRange range : ranges) {
        part.readCodes(plan.name(), plan.type(), range.from(), range.to(), codes);
      }
      return true;
    }

    void readCoded(ColumnPlan plan, CodedColumn to) throws IOException {
      to.begin(rows);
      if (has(plan.name())
          || isComputed(plan)
          || plan.virtual().isPresent()
          || !readCodes(plan, to)) {
        to.values(vector(plan), rows);
      }
    }

    private FieldVector compute(ColumnPlan plan) throws IOException {
      ColumnPlan.Computed computed = plan.computed().orElseThrow();
      List<FieldVector> inputs = new ArrayList<>();
      for (String column : computed.columns()) {
        inputs.add(vector(plans.get(column)));
      }
      FieldVector vector = computed.evaluate(view(inputs, rows), allocator);
      owned.add(vector);
      return vector;
    }

    void readInto(ColumnPlan plan, FieldVector vector) throws IOException {
      boolean asStored = isSizes(plan) || (!isComputed(plan) && !part.part().patched(plan.name()));
      if (asStored && !read.containsKey(plan.name())) {
        read(plan, vector);
        return;
      }
      Gather.appendRange(vector(plan), 0, rows, vector, 0);
      Vectors.finish(vector, rows);
    }

    void close() {
      Vectors.close(owned);
      inUse.removeAll(borrowed);
      borrowed.clear();
      read.clear();
    }
  }

  private final Set<FieldVector> inUse =
      java.util.Collections.newSetFromMap(new java.util.IdentityHashMap<>());

  @Override
  public void close() throws IOException {
    try {
      if (cursor.isPresent()) {
        cursor.get().close();
      }
    } finally {
      cursor = Optional.empty();
      patched.values().forEach(PatchedColumn::close);
      patched.clear();
      for (FieldVector vector : scratch.values()) {
        vector.close();
      }
      scratch.clear();
      sparseScratch.values().forEach(SparseRows::close);
      if (sizes != null) {
        sizes.close();
      }
      decompressor.close();
    }
  }
}
