package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedBatch;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.parallel.CompactBatch;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Fills batches from granules: reads the columns of each condition, and then the others, only where
 * rows are left.
 *
 * <p>Confined to one thread; the owner closes it.
 */
final class GranuleReader implements AutoCloseable {
  /** The column by which a lightweight DELETE marks rows: 0 where the row is gone. */
  static final String ROW_EXISTS = VirtualColumns.ROW_EXISTS;

  private static final ColumnPlan EXISTS = ColumnPlan.stored(ROW_EXISTS, PlainType.UINT8);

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

    static long rowsOf(List<Task> tasks) {
      long rows = 0;
      for (Task task : tasks) {
        rows += task.rows();
      }
      return rows;
    }

    /** The segment of the cache of columns in which the first granule lies. */
    int segment() {
      return segmentOf(ranges.get(0).from());
    }

    private int segmentOf(int granule) {
      return (int) Threshold.CACHE_SEGMENT_ROWS.timesIn(part().granuleStart(granule));
    }

    boolean isInOneSegment() {
      return !ranges.isEmpty() && segment() == segmentOf(ranges.get(ranges.size() - 1).to() - 1);
    }

    /** All granules of the {@link #segment}. */
    Task wholeSegment() {
      return wholeSegment(segment());
    }

    Task wholeSegment(int segment) {
      int from = firstGranule(segment);
      return new Task(place, List.of(new GranuleRange(from, firstGranule(segment + 1))));
    }

    private int firstGranule(int segment) {
      long row = (long) segment * Threshold.CACHE_SEGMENT_ROWS.size();
      if (row >= part().granuleStart(part().granuleCount())) {
        return part().granuleCount();
      }
      int granule = part().granuleOf(row);
      return part().granuleStart(granule) < row ? granule + 1 : granule;
    }

    /** The same granules in a task for each segment. */
    List<Task> bySegment() {
      List<Task> pieces = new ArrayList<>();
      List<GranuleRange> open = new ArrayList<>();
      for (GranuleRange range : ranges) {
        for (int from = range.from(); from < range.to(); ) {
          if (!open.isEmpty() && segmentOf(open.get(0).from()) != segmentOf(from)) {
            pieces.add(new Task(place, List.copyOf(open)));
            open.clear();
          }
          int to = Math.max(from + 1, Math.min(range.to(), firstGranule(segmentOf(from) + 1)));
          open.add(new GranuleRange(from, to));
          from = to;
        }
      }
      pieces.add(new Task(place, open));
      return pieces;
    }

    /** The same granules in tasks of at most so many rows, or of one granule. */
    List<Task> slices(int mostRows) {
      List<Task> slices = new ArrayList<>();
      List<GranuleRange> open = new ArrayList<>();
      long rows = 0;
      for (GranuleRange range : ranges) {
        int from = range.from();
        for (int granule = from; granule < range.to(); granule++) {
          if (rows > 0 && rows + part().rowsIn(granule) > mostRows) {
            if (from < granule) {
              open.add(new GranuleRange(from, granule));
            }
            slices.add(new Task(place, List.copyOf(open)));
            open.clear();
            from = granule;
            rows = 0;
          }
          rows += part().rowsIn(granule);
        }
        open.add(new GranuleRange(from, range.to()));
      }
      slices.add(new Task(place, open));
      return slices;
    }
  }

  private final Map<String, ColumnPlan> plans;
  private final Optional<RowFilter> filter;
  private final Optional<TextFilter> text;
  private final boolean masking;
  private final MarkCache marks;
  private final FrameCache frames;
  private final Optional<ScanPrefetch> prefetch;

  /** Ends the waits for remote disks, on whatever thread this reads. */
  private final Optional<Cancellation> cancellation;

  private final BufferAllocator allocator;
  private final Decompressor decompressor;
  private final FrameSource.Counters counters = new FrameSource.Counters();
  private Optional<PartCursor> cursor = Optional.empty();
  private final GranuleColumns.Kept kept;
  private final BatchMemory memory;
  private final DictionaryResults results = new DictionaryResults();

  /** The columns that each condition of the filter looks at. */
  private final Map<Selector, Schema> asked = new IdentityHashMap<>();

  /** What the cache of conditions knows of the cursor's part. */
  private Optional<ConditionCache.Granules> known = Optional.empty();

  /** Empty once it has been told what was read. */
  private Optional<Scan.Observer> observer;

  /** The best order of the filter's conditions; null before the first row. */
  private SelectorOrder learned;

  private int[] selected = new int[0];
  private long rowsRead;

  /**
   * @param masking whether rows that a lightweight DELETE has taken out are left out
   * @param columns null if the scan does not use that cache
   */
  GranuleReader(
      Map<String, ColumnPlan> plans,
      Optional<RowFilter> filter,
      Optional<TextFilter> text,
      boolean masking,
      MarkCache marks,
      FrameCache frames,
      CachedColumn.Access columns,
      BoundsPruning bounds,
      Optional<ScanPrefetch> prefetch,
      Optional<Scan.Observer> observer,
      BufferAllocator allocator) {
    this.observer = observer;
    this.plans = plans;
    this.filter = filter;
    this.text = text;
    this.masking = masking;
    this.marks = marks;
    this.frames = frames;
    this.prefetch = prefetch;
    this.cancellation = prefetch.map(ahead -> ahead.statement().child());
    this.allocator = allocator;
    this.decompressor = new Decompressor(allocator);
    this.kept = new GranuleColumns.Kept(columns, bounds, marks, counters);
    this.memory = new BatchMemory(allocator);
  }

  /** The dictionaries that the values of a column read last have in common with their part. */
  SharedDictionaries shared(String column) {
    return cursor
        .filter(c -> !c.part().patched(column))
        .map(c -> c.shared(column))
        .orElse(SharedDictionaries.NONE);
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
    kept.forgetPart();
    known = filter.flatMap(condition -> condition.known(part));
    cursor = Optional.of(new PartCursor(part, marks, frames, allocator, decompressor, counters));
    return cursor.get();
  }

  /**
   * Fills the vectors of {@code to}, one per column of the scan, with the rows of a task that pass;
   * returns how many.
   */
  int fill(Task task, VectorSchemaRoot to) throws IOException {
    int rows = collect(task, to.getSchema(), to.getFieldVectors(), false).rows();
    to.setRowCount(rows);
    return rows;
  }

  /**
   * The rows of a task that pass.
   *
   * @param vectors one for each column of the schema, which take the rows
   * @param keepsCodes whether strings may keep their codes instead
   */
  CollectedBatch collect(Task task, Schema schema, List<FieldVector> vectors, boolean keepsCodes)
      throws IOException {
    List<Task> pieces = pieces(task);
    IntFunction<DataType> types =
        i -> keepsCodes ? plans.get(vectors.get(i).getName()).type() : null;
    if (selects(task) || pieces.size() == 1) {
      return collect(pieces, schema, new CollectedBatch(schema, vectors, types));
    }
    long rowsBefore = rowsRead;
    long bytesBefore = counters.uncompressedBytes;
    try {
      for (FieldVector vector : vectors) {
        if (!keepsCodes || !plans.get(vector.getName()).type().isLowCardinality()) {
          reserve(vector, Threshold.SCAN_PIECE_ROWS.cap(task.rows()));
        }
      }
      return collect(pieces, schema, new CollectedBatch(schema, vectors, types));
    } catch (OutOfMemoryException e) {
      // One read of all granules bypasses the cache, and needs less because no vector has to grow.
      rowsRead = rowsBefore;
      counters.uncompressedBytes = bytesBefore;
      vectors.forEach(FieldVector::clear);
      return collect(List.of(task), schema, new CollectedBatch(schema, vectors, types));
    }
  }

  /** The rows of a task that pass, for an operator that holds them. The caller closes them. */
  CompactBatch compact(Task task, Schema schema, BufferAllocator counting) throws IOException {
    List<Task> pieces = pieces(task);
    CompactBatch batch =
        pieces.size() == 1
            ? CompactBatch.ofOnePiece(schema, types(schema), counting)
            : new CompactBatch(schema, types(schema), counting);
    for (Task piece : pieces) {
      read(piece, schema, batch::add);
    }
    batch.finish(batch.rows());
    return batch;
  }

  /** As {@link #compact}, in lent arrays. Unless rows are selected, they are decoded there. */
  CompactBatch lend(Task task, Schema schema, CompactBatch.Lender lender) throws IOException {
    CompactBatch batch = lender.batch(schema, types(schema));
    try {
      for (Task piece : pieces(task)) {
        if (selects(task)) {
          read(piece, schema, batch::add);
        } else {
          read(prefetch, piece, schema, batch.memory(), rows -> batch.adopt(rows.batch(schema)));
        }
      }
      batch.finish(batch.rows());
      return batch;
    } catch (IOException | RuntimeException | Error e) {
      batch.close();
      throw e;
    }
  }

  private List<DataType> types(Schema schema) {
    return schema.getFields().stream().map(field -> plans.get(field.getName()).type()).toList();
  }

  private boolean selects(Task task) {
    return filter.isPresent() || (masking && task.part().masked());
  }

  private List<Task> pieces(Task task) {
    if (kept.caches(task.part())) {
      return task.bySegment();
    }
    return selects(task) && !task.part().remote()
        ? task.slices(Threshold.SCAN_PIECE_ROWS.cap(Math.max(1, task.rows())))
        : List.of(task);
  }

  /** Makes room for rows. Strings get only one byte each, because they may need no more. */
  private static void reserve(FieldVector vector, int rows) {
    if (vector instanceof BaseVariableWidthVector strings && strings.getValueCapacity() == 0) {
      strings.allocateNew(rows, rows);
    }
    Vectors.reserve(vector, rows);
  }

  private CollectedBatch collect(List<Task> pieces, Schema schema, CollectedBatch to)
      throws IOException {
    int filled = 0;
    for (Task piece : pieces) {
      int at = filled;
      filled += read(prefetch, piece, schema, memory, rows -> rows.appendTo(schema, to, at));
    }
    to.finish(filled);
    return to;
  }

  /** Takes a batch, which is borrowed for the call. */
  interface Sink {
    void add(ColumnBatch batch) throws IOException;
  }

  /** Gives the rows of a task that pass, if there are any, as the columns of a schema. */
  void read(Task task, Schema schema, Sink to) throws IOException {
    read(prefetch, task, schema, memory, rows -> to.add(rows.batch(schema)));
  }

  /** As {@link #read(Task, Schema, Sink)}, for granules that do not follow the scan's order. */
  void readAlone(Task task, Schema schema, Sink to) throws IOException {
    try (ScanPrefetch alone = ScanPrefetch.of(List.of(task), plans, marks).orElse(null)) {
      read(Optional.ofNullable(alone), task, schema, memory, rows -> to.add(rows.batch(schema)));
    }
  }

  /** While a sink has fewer rows than its task, the number of each among those of the task. */
  int[] passed() {
    return selected;
  }

  /** Ends a read that waits for a remote disk. Any thread may call it. */
  void stop() {
    cancellation.ifPresent(own -> own.cancel("the scan is closed"));
  }

  /** Is told the granules in which rows have passed the filter. */
  private interface Passing {
    void accept(Task left) throws IOException;
  }

  /** Reads the rows that have passed. */
  private interface Output {
    void accept(PassedRows rows) throws IOException;
  }

  /**
   * The rows that have passed, one at least: among the granules that the filter has read, and among
   * those of them that have such rows. A selection is null if it has all rows.
   */
  private final class PassedRows {
    private final GranuleColumns asked;
    private final Selection ofAsked;
    private final GranuleColumns rest;
    private final Selection ofRest;

    PassedRows(GranuleColumns asked, Selection ofAsked, GranuleColumns rest, Selection ofRest) {
      this.asked = asked;
      this.ofAsked = ofAsked;
      this.rest = rest;
      this.ofRest = ofRest;
    }

    void appendTo(Schema schema, CollectedBatch to, int at) throws IOException {
      for (int i = 0; i < to.columns().size(); i++) {
        ColumnPlan plan = plans.get(schema.getFields().get(i).getName());
        boolean have = asked.hasAny(plan.name());
        (have ? asked : rest).appendTo(plan, have ? ofAsked : ofRest, to.columns().get(i), at);
      }
    }

    ColumnBatch batch(Schema schema) throws IOException {
      List<BatchColumn> columns = new ArrayList<>(schema.getFields().size());
      for (Field field : schema.getFields()) {
        ColumnPlan plan = plans.get(field.getName());
        GranuleColumns from = asked.hasAny(plan.name()) ? asked : rest;
        Selection wanted = asked.hasAny(plan.name()) ? ofAsked : ofRest;
        columns.add(wanted == null ? from.column(plan) : from.pick(plan, wanted));
      }
      return new ColumnBatch(
          schema, columns, ofAsked == null ? asked.rows : ofAsked.count(), results);
    }
  }

  /**
   * Returns how many rows have passed.
   *
   * @param into the memory of the columns; that of the reader is released afterwards
   */
  private int read(
      Optional<ScanPrefetch> ahead, Task task, Schema schema, BatchMemory into, Output output)
      throws IOException {
    if (ahead.isEmpty() || !task.part().remote()) {
      return read(task, schema, into, any -> {}, output);
    }
    Set<String> wanted = new LinkedHashSet<>();
    schema.getFields().forEach(field -> wanted.add(field.getName()));
    Set<String> first = new LinkedHashSet<>(filter.map(RowFilter::columns).orElse(wanted));
    Set<String> bySize = new HashSet<>(first);
    bySize.removeIf(name -> wanted.contains(name) || !filter.orElseThrow().onlyBySize(name));
    if (text.isPresent()) { // its index may answer without the columns
      first.clear();
    }
    wanted.removeAll(first);
    if (masking) {
      first.add(ROW_EXISTS);
    }
    ScanPrefetch.Columns rest = new ScanPrefetch.Columns(wanted, Set.of());
    try (Cancellation.Binding bound = cancellation.orElseThrow().bind()) {
      ahead.get().begin(task, new ScanPrefetch.Columns(first, bySize), rest, decompressor);
      try {
        return read(
            task, schema, into, left -> ahead.get().passed(left, rest, decompressor), output);
      } finally {
        ahead.get().end(task);
      }
    }
  }

  private int read(Task task, Schema schema, BatchMemory into, Passing passing, Output output)
      throws IOException {
    PartCursor part = cursor(task.part());
    GranuleColumns batch = new GranuleColumns(part, task, plans, kept, into);
    GranuleColumns rest = batch;
    rowsRead += batch.rows;
    try {
      boolean masked = masking && (part.holds(ROW_EXISTS) || batch.isPatched(EXISTS));
      int count = batch.rows;
      Selection ofAsked = null;
      Selection ofRest = null;
      if (filter.isPresent() || masked) {
        count = NotInlined.read(() -> select(task, batch, masked, schema));
        List<GranuleRange> surviving = new ArrayList<>();
        int[] restSelected = narrow(task, count, surviving);
        known.ifPresent(granules -> granules.note(task.ranges(), surviving));
        if (count == 0) {
          return 0;
        }
        Task left = new Task(task.place(), surviving);
        passing.accept(left);
        ofAsked = count == batch.rows ? null : Selection.ascending(selected, count);
        ofRest = ofAsked;
        if (left.rows() < batch.rows) {
          rest = new GranuleColumns(part, left, plans, kept, into);
          ofRest = count == rest.rows ? null : Selection.ascending(restSelected, count);
        }
      }
      if (count > 0) {
        output.accept(new PassedRows(batch, ofAsked, rest, ofRest));
      }
      return count;
    } finally {
      rest.close();
      batch.close();
      memory.release();
    }
  }

  /** Puts the numbers of the rows that pass into {@link #selected}, and returns how many. */
  private int select(Task task, GranuleColumns batch, boolean masked, Schema wanted)
      throws IOException {
    int count = batch.rows;
    if (selected.length < count) {
      selected = Heap.ints(count);
    }
    Optional<FoundRows> found = text.flatMap(one -> one.found(task.place()));
    if (found.isPresent()) {
      count = found.get().select(task, selected);
    } else {
      Selection.fillWithAll(selected, count);
    }
    // Deleted rows go before any condition that could fail on one of their values.
    if (found.isPresent() || filter.isEmpty()) {
      count = masked ? existing(batch, count) : count;
      FoundRows.Columns columns =
          (rows, places, size) -> {
            SelectorOrder order = orderOf(rows, batch);
            return select(order, 0, order.size(), batch, places, size, wanted);
          };
      return found.isPresent() ? found.get().keep(task, selected, count, columns) : count;
    }
    SelectorOrder order = orderOf(filter.get(), batch);
    int tests = masked && cannotFail(order, batch) ? order.movableCount() : 0;
    count = select(order, 0, tests, batch, selected, count, wanted);
    count = masked && count > 0 ? existing(batch, count) : count;
    return select(order, tests, order.size(), batch, selected, count, wanted);
  }

  private int existing(GranuleColumns batch, int count) throws IOException {
    return Selection.keepNonZero(batch.column(EXISTS).numbers(EXISTS.type()), selected, count);
  }

  /** Asks the conditions [from, to) of an order, and returns how many rows are left. */
  private int select(
      SelectorOrder order,
      int from,
      int to,
      GranuleColumns batch,
      int[] rows,
      int count,
      Schema wanted)
      throws IOException {
    int left = count;
    for (int i = from; i < to && left > 0; i++) {
      int tested = left;
      left = select(order.get(i), batch, rows, tested, wanted);
      order.note(i, tested, left);
    }
    return left;
  }

  /** Whether the leading tests of an order look only at columns that are as they are stored. */
  private boolean cannotFail(SelectorOrder order, GranuleColumns batch) {
    for (int i = 0; i < order.movableCount(); i++) {
      ColumnPlan plan = plans.get(order.get(i).columns().iterator().next());
      if (!batch.isStored(plan) || !batch.isUnconverted(plan)) {
        return false;
      }
    }
    return true;
  }

  /** A column that is computed or converted may fail, so its part keeps the written order. */
  private SelectorOrder orderOf(RowFilter rows, GranuleColumns batch) {
    if (!rows.equals(filter.orElseThrow())) {
      return new SelectorOrder(rows.selectors());
    }
    learned =
        learned != null ? learned : new SelectorOrder(rows.selectors()).fittedTo(batch.part.part());
    return learned.movableCount() <= 1 || cannotFail(learned, batch)
        ? learned
        : new SelectorOrder(rows.selectors());
  }

  private int select(Selector selector, GranuleColumns batch, int[] rows, int count, Schema wanted)
      throws IOException {
    if (selector.bySize() && selector.repeatable()) {
      ColumnPlan plan = plans.get(selector.columns().iterator().next());
      if (wanted.getFields().stream().noneMatch(field -> field.getName().equals(plan.name()))
          && filter.orElseThrow().onlyBySize(plan.name())
          && batch.hasSizes(plan)) {
        return selector.selectBySize(batch.sizes(plan).values(PlainType.UINT64), rows, count);
      }
    }
    Schema schema = asked.computeIfAbsent(selector, this::schemaOf);
    List<BatchColumn> columns = new ArrayList<>(selector.columns().size());
    for (String column : selector.columns()) {
      if (batch.readsSome(plans.get(column), rows, count) || !batch.hasAllRows(plans.get(column))) {
        return selectAlone(selector, schema, batch, rows, count);
      }
      columns.add(batch.column(plans.get(column)));
    }
    ColumnBatch all = new ColumnBatch(schema, columns, batch.rows, results);
    return filter.orElseThrow().select(selector, all, rows, count, allocator);
  }

  private Schema schemaOf(Selector selector) {
    return new Schema(
        selector.columns().stream()
            .map(name -> ArrowMapping.field(name, plans.get(name).type()))
            .toList());
  }

  /** Asks a condition whose columns are read or computed for the selected rows alone. */
  private int selectAlone(
      Selector selector, Schema schema, GranuleColumns batch, int[] rows, int count)
      throws IOException {
    Selection few = Selection.ascending(rows, count);
    List<BatchColumn> columns = new ArrayList<>();
    for (String column : selector.columns()) {
      columns.add(batch.pick(plans.get(column), few));
    }
    int[] passing = Selection.fillWithAll(Heap.ints(count), count);
    ColumnBatch picked = new ColumnBatch(schema, columns, count, results);
    int left = filter.orElseThrow().select(selector, picked, passing, count, allocator);
    for (int i = 0; i < left; i++) {
      rows[i] = rows[passing[i]];
    }
    return left;
  }

  /** The granules that hold selected rows, and the numbers of those rows among them. */
  @SuppressWarnings("ReferenceEquality")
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

  @Override
  public void close() throws IOException {
    observer.ifPresent(one -> one.read(rowsRead, compressedBytes(), uncompressedBytes()));
    observer.ifPresent(one -> one.askedCache(counters.cacheHits, counters.cacheMisses));
    observer = Optional.empty();
    try {
      if (cursor.isPresent()) {
        cursor.get().close();
      }
    } finally {
      cursor = Optional.empty();
      memory.close();
      kept.close();
      decompressor.close();
    }
  }
}
