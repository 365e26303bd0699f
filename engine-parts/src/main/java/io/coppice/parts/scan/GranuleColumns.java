package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.CollectedColumn;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NotInlined;
import io.coppice.expression.vector.Replacements;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The columns of some granules of one part, each read when it is first asked for. For one thread.
 */
final class GranuleColumns {
  /** What a reader keeps from one task to the next. */
  static final class Kept implements AutoCloseable {
    /** Null if the scan does not use one. */
    private final CachedColumn.Access cache;

    private final BoundsPruning pruning;
    private final MarkCache marks;
    private final FrameSource.Counters counters;
    private final Map<String, FieldVector> vectors = new HashMap<>();
    private final Set<FieldVector> inUse = Collections.newSetFromMap(new IdentityHashMap<>());

    /** What each computed column is computed of. */
    private final Map<String, Schema> inputs = new HashMap<>();

    private final DictionaryResults results = new DictionaryResults();

    /** These five are of the part that is being read. A column that is not cached has null. */
    private final Map<String, ColumnDecoder> decoders = new HashMap<>();

    private final Map<String, CachedColumn> cached = new HashMap<>();
    private final Map<String, Optional<GranuleBounds>> bounds = new HashMap<>();
    private final Map<String, Long> storedBytes = new HashMap<>();
    private final Map<String, Values> constants = new HashMap<>();

    Kept(
        CachedColumn.Access cache,
        BoundsPruning pruning,
        MarkCache marks,
        FrameSource.Counters counters) {
      this.pruning = pruning;
      this.cache = cache;
      this.marks = marks;
      this.counters = counters;
    }

    /** Whether the columns of a part go through the cache. */
    boolean caches(LoadedPart part) {
      return cache != null && !part.remote();
    }

    void forgetPart() {
      decoders.values().forEach(ColumnDecoder::close);
      decoders.clear();
      cached.clear();
      bounds.clear();
      storedBytes.clear();
      constants.clear();
    }

    @Override
    public void close() {
      forgetPart();
      vectors.values().forEach(FieldVector::close);
      vectors.clear();
    }
  }

  /**
   * Names the values of a column, or their sizes, among those of a part. A pending RENAME gives a
   * name to other values, so the stored name counts too.
   */
  private record CacheKey(String column, String storedName, DataType type, boolean sizes) {}

  /** Names the values that some patches give to a column of a part. */
  private record PatchedKey(
      CachedPart.View part, List<CachedPart.View> patches, String column, DataType type) {}

  /** These stand behind a column's name for its sizes and its patched values. No name has them. */
  private static final String SIZES = "\uD800size";

  private static final String PATCHED = "\uD800patched";

  final PartCursor part;
  final int rows;
  private final GranuleReader.Task task;
  private final Map<String, ColumnPlan> plans;
  private final Kept kept;
  private final BatchMemory memory;
  private final BufferAllocator allocator;
  private final Map<String, BatchColumn> read = new HashMap<>();

  /** The columns of which only some rows have been decoded. */
  private final Map<String, Partial> partial = new HashMap<>();

  /** The columns that the cache has been asked for in vain. */
  private final Set<String> missed = new HashSet<>();

  /** Whether patches change these granules, for the columns that have been asked about. */
  private final Map<String, Boolean> patched = new HashMap<>(0);

  private record Partial(RowSpans spans, BatchColumn rows) {}

  /** The vectors of the reader that it uses. */
  private final List<FieldVector> borrowed = new ArrayList<>();

  /** Columns that are valid until this is closed and the memory released. */
  GranuleColumns(
      PartCursor part,
      GranuleReader.Task task,
      Map<String, ColumnPlan> plans,
      Kept kept,
      BatchMemory memory) {
    part.knowSubcolumns(plans);
    this.part = part;
    this.task = task;
    this.rows = task.rows();
    this.plans = plans;
    this.kept = kept;
    this.memory = memory;
    this.allocator = memory.allocator();
  }

  static VectorSchemaRoot view(List<FieldVector> vectors, int rows) {
    return new VectorSchemaRoot(
        vectors.stream().map(FieldVector::getField).toList(), vectors, rows);
  }

  /** Whether all rows of a column have been read. */
  boolean has(String column) {
    return read.containsKey(column);
  }

  /** Whether all or some rows of a column have been read. */
  boolean hasAny(String column) {
    return has(column) || partial.containsKey(column);
  }

  /** Whether the column's values in these granules are those of the part's files. */
  private boolean isAsStored(ColumnPlan plan) throws IOException {
    return isStored(plan) && !isPatched(plan);
  }

  /** The same for the rows that no patch has changed. */
  boolean isStored(ColumnPlan plan) {
    return plan.isStoredBeforePatches(part.part());
  }

  /** Whether a patch has a value of the column for these granules. */
  boolean isPatched(ColumnPlan plan) throws IOException {
    // A column may have become an ALIAS since it was updated.
    if (!part.part().patched(plan.name()) || plan.isAlias()) {
      return false;
    }
    Boolean known = patched.get(plan.name());
    if (known == null) {
      known = part.patches().changes(plan.name(), task.ranges());
      patched.put(plan.name(), known);
    }
    return known;
  }

  private Replacements patches(ColumnPlan plan) throws IOException {
    return isPatched(plan)
        ? part.patches().read(plan.name(), plan.type(), task.ranges(), memory)
        : Replacements.NONE;
  }

  /** All rows of a column. */
  BatchColumn column(ColumnPlan plan) throws IOException {
    BatchColumn column = read.get(plan.name());
    if (column == null) {
      column = isPatched(plan) ? NotInlined.read(() -> withPatches(plan)) : beforePatches(plan);
      read.put(plan.name(), column);
    }
    return column;
  }

  private BatchColumn beforePatches(ColumnPlan plan) throws IOException {
    if (isSizes(plan)) {
      return sizes(plans.get(plan.sizesOf().orElseThrow()));
    }
    if (isComputed(plan)) {
      return compute(plan);
    }
    BatchColumn found = cached(plan);
    BatchColumn column = found != null ? found : fromFiles(plan, task);
    kept.bounds
        .computeIfAbsent(
            plan.name(), name -> Optional.ofNullable(kept.pruning.find(part.part(), name)))
        .ifPresent(bounds -> bounds.note(task, () -> column.values(plan.type())));
    return column;
  }

  /** A segment that is read again with the same patches enters the cache as they have made it. */
  private BatchColumn withPatches(ColumnPlan plan) throws IOException {
    CachedColumn segments = patchedCacheOf(plan);
    BatchColumn column = segments == null ? null : segments.find(task, memory);
    if (segments != null && column == null) {
      CachedColumn.Reading patching =
          new CachedColumn.Reading() {
            @Override
            public BatchColumn read(GranuleReader.Task whole, FieldVector spare)
                throws IOException {
              return applyPatches(plan);
            }

            @Override
            public long storedBytes() {
              return reading(plan).storedBytes();
            }
          };
      column = segments.admit(task, patching, memory);
    }
    return column != null ? column : applyPatches(plan);
  }

  private BatchColumn applyPatches(ColumnPlan plan) throws IOException {
    return patches(plan).applyTo(beforePatches(plan), plan.type(), memory);
  }

  /**
   * The segments belong to the newest patch. While a table changes, that is soon merged, and so
   * they leave the cache when they are outdated.
   */
  private CachedColumn patchedCacheOf(ColumnPlan plan) throws IOException {
    if (!kept.caches(part.part())
        || !task.isInOneSegment()
        || task.wholeSegment().rows() != rows
        || !(isUnconverted(plan) || plan.name().equals(VirtualColumns.ROW_EXISTS))) {
      return null;
    }
    CachedColumn known = kept.cached.get(plan.name() + PATCHED);
    if (known == null) {
      List<LoadedPart> patches = part.patches().patchesOf(plan.name());
      PatchedKey name =
          new PatchedKey(
              part.part().identity(),
              patches.stream().map(LoadedPart::identity).toList(),
              plan.name(),
              plan.type());
      CachedPart newest = patches.get(patches.size() - 1).cached();
      known =
          new CachedColumn(
              kept.cache.cache().column(newest, name, kept.cache.statement()),
              plan.type(),
              kept.counters);
      kept.cached.put(plan.name() + PATCHED, known);
    }
    return known;
  }

  /** Some rows of a column, which ascend. It is computed for no other row if that may fail. */
  BatchColumn pick(ColumnPlan plan, Selection wanted) throws IOException {
    if (readsSome(plan, wanted.rows(), wanted.count())) {
      Partial some = partial.get(plan.name());
      Selection found = some.spans.find(wanted);
      if (found != null) {
        return some.rows.pick(found);
      }
    }
    return hasAllRows(plan) ? column(plan).pick(wanted) : take(plan, wanted);
  }

  /**
   * Decodes a stored column only around some ascending rows, if that spares most of the others.
   *
   * @return whether the column is held in part, so that {@link #pick} is the way to read it
   */
  boolean readsSome(ColumnPlan plan, int[] wanted, int count) throws IOException {
    String name = plan.name();
    if (hasAny(name)) {
      return !has(name);
    }
    if (count == 0 || count > rows / 2 || !isStored(plan)) {
      return false;
    }
    BatchColumn whole = cached(plan);
    if (whole != null) {
      read.put(name, patches(plan).applyTo(whole, plan.type(), memory));
      return false;
    }
    boolean skips = part.skipsRows(name, plan.type()) && decoder(plan).decodes();
    RowSpans spans = RowSpans.around(task, Selection.ascending(wanted, count), skips);
    if (spans != null) {
      BatchColumn some =
          skips
              ? decoder(plan).read(spans, memory)
              : fromFiles(plan, new GranuleReader.Task(task.place(), spans.granules()));
      Replacements fresh = patches(plan).moved(spans::find);
      partial.put(name, new Partial(spans, fresh.applyTo(some, plan.type(), memory)));
    }
    return spans != null;
  }

  /**
   * Adds rows of a column behind the first {@code at}. Where they come from the part's files as
   * they are, they are decoded straight into the target's vector.
   *
   * @param wanted ascending; null for all
   */
  void appendTo(ColumnPlan plan, Selection wanted, CollectedColumn to, int at) throws IOException {
    String name = plan.name();
    if (!hasAny(name) && isAsStored(plan)) {
      BatchColumn column = cached(plan);
      if (column == null && wanted == null) {
        if (!to.keepsCodes() || !part.hasCodes(name, plan.type())) {
          readRanges(name, plan.type(), task, to.vector(), at);
          return;
        }
      } else if (column == null && skipsTo(plan, wanted)) {
        int granule = task.ranges().get(0).from();
        part.readRows(
            name, plan.type(), granule, wanted.rows()[0], wanted.count(), to.vector(), at);
        return;
      }
      if (column == null && wanted != null && readsSome(plan, wanted.rows(), wanted.count())) {
        to.append(pick(plan, wanted), at);
        return;
      }
      if (column == null && !decoder(plan).isNarrow()) {
        column = inVector(plan, task, emptyVector(name, plan.type()));
      }
      read.put(name, column != null ? column : fromFiles(plan, task));
    }
    to.append(wanted == null ? column(plan) : pick(plan, wanted), at);
  }

  /** Whether the rows are neighbours in the only granule, and the others need not be decoded. */
  private boolean skipsTo(ColumnPlan plan, Selection wanted) throws IOException {
    return GranuleRange.count(task.ranges()) == 1
        && wanted.count() > 0
        && wanted.rows()[wanted.count() - 1] - wanted.rows()[0] == wanted.count() - 1
        && part.skipsRows(plan.name(), plan.type());
  }

  /** A column from the cache, which may take it in now; null if it is to be read as usual. */
  private BatchColumn cached(ColumnPlan plan) throws IOException {
    return kept.cache == null ? null : NotInlined.read(() -> findOrAdmit(plan));
  }

  private BatchColumn findOrAdmit(ColumnPlan plan) throws IOException {
    CachedColumn segments = missed.contains(plan.name()) ? null : cacheOf(plan, false);
    BatchColumn found = segments == null ? null : segments.find(task, memory);
    if (segments == null || found != null) {
      return found;
    }
    BatchColumn admitted = NotInlined.read(() -> segments.admit(task, reading(plan), memory));
    if (admitted == null) {
      missed.add(plan.name());
    }
    return admitted;
  }

  /** How the cache gets a column's segments. */
  CachedColumn.Reading reading(ColumnPlan plan) {
    return new CachedColumn.Reading() {
      @Override
      public BatchColumn read(GranuleReader.Task whole, FieldVector spare) throws IOException {
        return fromFiles(plan, whole, spare.getAllocator(), () -> spare);
      }

      @Override
      public long storedBytes() {
        return kept.storedBytes.computeIfAbsent(plan.name(), part.part()::uncompressedBytes);
      }

      @Override
      public boolean keepsDictionaries() throws IOException {
        return part.hasCodes(plan.name(), plan.type());
      }
    };
  }

  CachedColumn.Reading readingSizes(ColumnPlan plan) {
    return (all, spare) -> decoder(plan).readSizes(all, memory, spare.getAllocator());
  }

  private CachedColumn cacheOf(ColumnPlan plan, boolean sizes) {
    if (!kept.caches(part.part()) || !task.isInOneSegment()) {
      return null;
    }
    String key = sizes ? plan.name() + SIZES : plan.name();
    CachedColumn known = kept.cached.get(key);
    if (known == null && !kept.cached.containsKey(key)) {
      if (isUnconverted(plan)) {
        String column = plan.subcolumn().map(ScanSubcolumn::column).orElse(plan.name());
        CacheKey name =
            new CacheKey(plan.name(), part.part().stored(column).storedName(), plan.type(), sizes);
        ColumnCache.Column segments =
            kept.cache.cache().column(part.part().cached(), name, kept.cache.statement());
        if (kept.cache.holder().isPresent()) {
          segments.deferWith(
              new DeferredColumn(task.place(), plan, sizes, kept.marks, kept.cache.holder().get()));
        }
        known = new CachedColumn(segments, sizes ? PlainType.UINT64 : plan.type(), kept.counters);
      }
      kept.cached.put(key, known);
    }
    return known;
  }

  /** Whether the part's files have the column with the type that is wanted. */
  boolean isUnconverted(ColumnPlan plan) {
    if (plan.subcolumn().isPresent()) {
      return isStored(plan);
    }
    if (!part.holds(plan.name())) {
      return false;
    }
    LoadedPart.Seen stored = part.part().stored(plan.name());
    return stored.conversion().isEmpty() && stored.storedType().equals(plan.type());
  }

  /** A column that is not computed, before any patch. */
  private BatchColumn fromFiles(ColumnPlan plan, GranuleReader.Task of) throws IOException {
    return NotInlined.read(
        () -> fromFiles(plan, of, allocator, () -> emptyVector(plan.name(), plan.type())));
  }

  private BatchColumn fromFiles(
      ColumnPlan plan, GranuleReader.Task of, BufferAllocator limit, Supplier<FieldVector> empty)
      throws IOException {
    int count = of.rows();
    if (count == 0) {
      return BatchColumn.of(DefaultValues.empty(plan.type()), plan.type(), 0, memory);
    }
    if (isInFiles(plan)) {
      return decoder(plan).decodes()
          ? decoder(plan).read(of, memory, limit)
          : inVector(plan, of, empty.get());
    }
    if (plan.virtual().filter(virtual -> !virtual.ofPart(plan.name())).isPresent()) {
      Values offsets = memory.lendingTo(() -> VirtualColumns.offsets(plan.name(), of));
      return BatchColumn.of(offsets, plan.type(), count, memory);
    }
    return plan.type().isArray() && part.hasSibling(plan.name())
        ? inVector(plan, of, empty.get())
        : BatchColumn.repeating(constant(plan), plan.type(), count, memory);
  }

  /** The value that all rows of the part have in a column that its files lack. */
  private Values constant(ColumnPlan plan) throws IOException {
    Values known = kept.constants.get(plan.name());
    if (known == null) {
      if (plan.virtual().isPresent()) {
        known = plan.virtual().get().values(plan.name(), task.place(), allocator);
      } else if (plan.name().equals(VirtualColumns.ROW_EXISTS)) {
        known = VirtualColumns.existing();
      } else {
        try (FieldVector one =
            Vectors.filled(
                plan.type(), 1, allocator, to -> Defaults.of(plan.type()).appendAbsent(to, 0, 1))) {
          known = ScratchArrays.unlent(() -> ArrowValues.readNarrow(one, plan.type(), 1));
        }
      }
      kept.constants.put(plan.name(), known);
    }
    return known;
  }

  private boolean isInFiles(ColumnPlan plan) {
    return plan.subcolumn().isPresent() || part.holds(plan.name());
  }

  private ColumnDecoder decoder(ColumnPlan plan) {
    return kept.decoders.computeIfAbsent(plan.name(), any -> new ColumnDecoder(part, plan));
  }

  private BatchColumn inVector(ColumnPlan plan, GranuleReader.Task of, FieldVector vector)
      throws IOException {
    readRanges(plan.name(), plan.type(), of, vector, 0);
    Vectors.finish(vector, of.rows());
    return BatchColumn.of(vector, of.rows(), memory);
  }

  /**
   * The reader's vector for a column. Two batches of one task may need one; the second gets its
   * own.
   */
  private FieldVector emptyVector(String name, DataType type) {
    FieldVector vector =
        kept.vectors.computeIfAbsent(
            name, any -> ArrowMapping.field(name, type).createVector(allocator));
    if (!kept.inUse.add(vector)) {
      return memory.own(ArrowMapping.field(name, type).createVector(allocator));
    }
    borrowed.add(vector);
    return vector;
  }

  private void readRanges(
      String column, DataType type, GranuleReader.Task of, FieldVector vector, int first)
      throws IOException {
    int at = first;
    for (GranuleRange range : of.ranges()) {
      part.read(column, type, range.from(), range.to(), vector, at);
      at += rowsIn(range);
    }
  }

  /** Whether a stream of the part has the sizes of a column's strings or arrays, and is needed. */
  boolean hasSizes(ColumnPlan plan) throws IOException {
    return !has(plan.name()) && isAsStored(plan) && part.hasSizes(plan.name(), plan.type());
  }

  /** The sizes of a column that {@link #hasSizes}, as UInt64. */
  BatchColumn sizes(ColumnPlan plan) throws IOException {
    BatchColumn sizes = read.get(plan.name() + SIZES);
    CachedColumn segments = sizes == null ? cacheOf(plan, true) : null;
    if (segments != null) {
      sizes = segments.find(task, memory);
      sizes = sizes != null ? sizes : segments.admit(task, readingSizes(plan), memory);
    }
    sizes = sizes != null ? sizes : decoder(plan).readSizes(task, memory, allocator);
    read.put(plan.name() + SIZES, sizes);
    return sizes;
  }

  /** Whether a column is the sizes of another, and they are best read from their own stream. */
  private boolean isSizes(ColumnPlan plan) throws IOException {
    return plan.sizesOf().isPresent() && hasSizes(plans.get(plan.sizesOf().get()));
  }

  private int rowsIn(GranuleRange range) {
    return Math.toIntExact(
        part.part().granuleStart(range.to()) - part.part().granuleStart(range.from()));
  }

  /** Reads or computes a column; false if its expression fails for some row, or may be huge. */
  boolean hasAllRows(ColumnPlan plan) throws IOException {
    if (has(plan.name()) || !isComputedAlone(plan)) {
      column(plan);
      return true;
    }
    if (!plan.computed().orElseThrow().boundedCost()) {
      return false;
    }
    for (String input : plan.computed().orElseThrow().columns()) {
      if (!hasAllRows(plans.get(input))) {
        return false;
      }
    }
    try {
      column(plan);
      return true;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // perhaps the filter excludes that row
    }
  }

  private boolean isComputedAlone(ColumnPlan plan) throws IOException {
    return isComputed(plan) && !isSizes(plan) && !isPatched(plan);
  }

  /** Some rows of a column. No other row is computed. */
  private BatchColumn take(ColumnPlan plan, Selection wanted) throws IOException {
    if (has(plan.name()) || !isComputedAlone(plan)) {
      return column(plan).pick(wanted);
    }
    List<BatchColumn> inputs = new ArrayList<>();
    for (String input : plan.computed().orElseThrow().columns()) {
      inputs.add(take(plans.get(input), wanted));
    }
    return evaluate(plan, inputs, wanted.count());
  }

  private BatchColumn compute(ColumnPlan plan) throws IOException {
    List<BatchColumn> inputs = new ArrayList<>();
    for (String column : plan.computed().orElseThrow().columns()) {
      inputs.add(column(plans.get(column)));
    }
    return evaluate(plan, inputs, rows);
  }

  private BatchColumn evaluate(ColumnPlan plan, List<BatchColumn> inputs, int count) {
    ColumnPlan.Computed computed = plan.computed().orElseThrow();
    Schema schema =
        kept.inputs.computeIfAbsent(
            plan.name(),
            any ->
                new Schema(
                    computed.columns().stream()
                        .map(name -> ArrowMapping.field(name, plans.get(name).type()))
                        .toList()));
    return computed.evaluate(new ColumnBatch(schema, inputs, count, kept.results), memory);
  }

  private boolean isComputed(ColumnPlan plan) {
    if (plan.subcolumn().isPresent()) {
      return !isStored(plan);
    }
    return plan.computed().isPresent()
        && (plan.computed().get().always() || !part.holds(plan.name()));
  }

  void close() {
    borrowed.forEach(kept.inUse::remove);
    borrowed.clear();
    read.clear();
    partial.clear();
    patched.clear();
  }
}
