package io.coppice.merge.run;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.write.EmptyPart;
import io.coppice.parts.write.PartAppender;
import io.coppice.parts.write.RowRanges;
import io.coppice.parts.write.TableKeys;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * One merge: the rows of several parts of a partition as one part, in a directory {@code
 * tmp_merge_<name>} beside them. It has no thread of its own: {@link #advance} does one bounded
 * step (about a block of rows), and who does not call it pauses the merge.
 *
 * <pre>{@code
 * try (MergeTask task = MergeTask.of(parts, "all_1_3_1", table, options, disk, surroundings, allocator)) {
 *   while (task.advance()) {}
 *   String directory = task.take();           // now the caller's, to be put among the parts
 * }
 * }</pre>
 *
 * <p>The same sources and settings make the same bytes, those of ClickHouse. Statistics of the
 * sources are left out: they only help to read less.
 *
 * <p>Confined to one thread but for {@link #cancel} and {@link #progress}. The owner closes it,
 * which removes the directory unless it was taken. Sources are borrowed: a lease on them is the
 * caller's.
 */
public final class MergeTask implements AutoCloseable {
  private static final String ROW_SOURCES = "rows_sources.tmp";

  /** Smaller merges end before another thread would pay. */
  private static final long LANES_FROM_ROWS = 1 << 16;

  /** Free memory that each further column at a time asks for. */
  private static final long LANE_BYTES = 256L << 20;

  private final List<LoadedPart> parts;
  private final TableDefinition given;
  private final MergeOptions options;
  private final Disk disk;
  private final String name;
  private final String directory;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;

  private final StoredTimesCheck storedTimes;

  // The plan is made again if the stored times prove stale.
  private MergeScope scope;
  private TableDefinition table;
  private TableKeys keys;
  private MergePlan plan;
  private MergedTextIndexes texts;

  private final List<MergeSource> sources = new ArrayList<>();
  private Optional<PartAppender> part = Optional.empty();
  private Optional<SortedMerge> rows = Optional.empty();
  private Optional<DeduplicatedRows> distinct = Optional.empty();
  private Optional<Expiring> expiring = Optional.empty();
  private Optional<RowRanges> ranges = Optional.empty();

  /** Of the columns that are merged, the places of those that are written. */
  private int[] places = new int[0];

  private Optional<RowSources> rowSources = Optional.empty();
  private final Deque<ColumnDefinition> left = new ArrayDeque<>();
  private Optional<OpenColumn> column = Optional.empty();
  private Optional<ProjectionTask> projections = Optional.empty();
  private Optional<PartAppender.WrittenFiles> written = Optional.empty();
  private final ColumnLanes lanes = new ColumnLanes();
  private Optional<BlockLane> blocks = Optional.empty();
  private long rowsWritten;
  private Executor executor = Runnable::run;
  private int threads = 1;
  private State state = State.NEW;
  private Runnable check = () -> {};

  private volatile boolean cancelled;
  private volatile Progress progress;

  /**
   * How far a merge is.
   *
   * <pre>
   *   NEW -> ROWS -> COLUMNS -> DONE -> TAKEN   (with PROJECTIONS before DONE, if there are any)
   *    |       |        |         |
   *    +-------+--------+---------+--> CLOSED
   * </pre>
   */
  private enum State {
    /** Nothing is on disk. */
    NEW,
    /** Rows are merged by the key. */
    ROWS,
    /** Rows are in order; text indexes and columns that are left follow one by one, if any. */
    COLUMNS,
    /** The part gets its projections. */
    PROJECTIONS,
    /** The part is whole. */
    DONE,
    /** The directory is the caller's. */
    TAKEN,
    /** Nothing is left. */
    CLOSED
  }

  /**
   * What has been done.
   *
   * @param rowsRead of the sources
   * @param rowsWritten that remained
   * @param share of all the work, 0 to 1
   * @param vertical whether columns come one by one
   */
  public record Progress(
      long rowsRead, long rowsWritten, double share, boolean vertical, Usage usage) {
    public Progress(long rowsRead, long rowsWritten, double share, boolean vertical) {
      this(rowsRead, rowsWritten, share, vertical, Usage.NONE);
    }
  }

  /** The memory that a task held at its last step, and the Java thread that took the step. */
  public record Usage(
      long memoryBytes,
      long peakMemoryBytes,
      long threadId,
      int columnsWritten,
      Optional<ProjectionTask.Status> projections) {
    /** That of a task which has finished no column. */
    public Usage(long memoryBytes, long peakMemoryBytes, long threadId) {
      this(memoryBytes, peakMemoryBytes, threadId, 0, Optional.empty());
    }

    public static final Usage NONE = new Usage(0, 0, 0);

    /** That of the calling thread, which works in an allocator of its own. */
    public static Usage of(BufferAllocator allocator) {
      return new Usage(
          allocator.getAllocatedMemory(),
          allocator.getPeakMemoryAllocation(),
          Thread.currentThread().getId());
    }

    /** The same, with the columns that are complete and the work on the projections. */
    public Usage at(int columns, Optional<ProjectionTask> task) {
      return new Usage(
          memoryBytes, peakMemoryBytes, threadId, columns, task.map(ProjectionTask::status));
    }
  }

  /** A column and where its rows come from. */
  private record OpenColumn(
      ColumnDefinition definition, ColumnGatherer gatherer, PartAppender.Column target) {}

  /**
   * Prepares a merge; nothing is read or written yet.
   *
   * @param parts sources, at least one, in the order of their blocks: rows with equal keys come in
   *     this order
   * @param name of the part to be
   * @param disk of the table's directory
   * @param allocator for rows; a child of it is used
   * @throws EngineException for a Graphite rollup that there is not, a TTL that is none
   */
  public static MergeTask of(
      List<LoadedPart> parts,
      String name,
      TableDefinition table,
      MergeOptions options,
      Disk disk,
      Surroundings surroundings,
      BufferAllocator allocator) {
    Check.argument(!parts.isEmpty(), "a merge of no parts");
    BufferAllocator child = allocator.newChildAllocator("merge " + name, 0, Long.MAX_VALUE);
    try {
      return new MergeTask(parts, name, table, options, disk, surroundings.atThisMoment(), child);
    } catch (Throwable e) {
      child.close();
      throw e;
    }
  }

  private MergeTask(
      List<LoadedPart> parts,
      String name,
      TableDefinition table,
      MergeOptions options,
      Disk disk,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.parts = List.copyOf(parts);
    this.given = table;
    this.options = options;
    this.disk = disk;
    this.name = name;
    this.directory = "tmp_merge_" + name;
    this.surroundings = surroundings;
    this.allocator = allocator;
    plan(options);
    this.storedTimes = new StoredTimesCheck(this.parts, scope, options, surroundings, allocator);
  }

  private void plan(MergeOptions wanted) {
    scope = MergeScope.of(parts, given, wanted, surroundings);
    table = scope.written();
    Map<String, DataType> schema = new LinkedHashMap<>();
    scope.read().storedColumns().forEach(c -> schema.put(c.name(), c.type()));
    keys = new TableKeys(scope.read(), ExpressionCompiler.of(schema).in(surroundings).forKeys());
    plan = MergePlan.of(parts, scope, keys, wanted);
    progress = new Progress(0, 0, 0, plan.vertical());
    texts = new MergedTextIndexes(parts, scope, wanted, allocator);
  }

  /** How far it is. Any thread may ask. */
  public Progress progress() {
    return progress;
  }

  /** The rules of the TTL that it carries out; none unless one is due. */
  public List<TtlRule> followedTtl() {
    return scope.expires() ? given.ttl() : List.of();
  }

  /** Rows of the sources. */
  public long sourceRows() {
    return plan.rowCount();
  }

  /** Ends the merge by ABORTED, at its next step or read of a source. Any thread may call it. */
  public void cancel() {
    cancelled = true;
  }

  /** Has a check run wherever {@link #cancel} is noticed; what it throws ends the merge. */
  public void checkBy(Runnable wanted) {
    check = wanted;
  }

  /**
   * Lets other threads write the merged blocks, further columns of a vertical merge, and the syncs.
   * They go on between the steps too. The bytes are the same. Before the first step.
   *
   * @param starting starts a thread for each task
   * @param count threads that work at once, the caller's among them
   */
  public void on(Executor starting, int count) {
    Check.argument(
        count > 0 && state == State.NEW, "%d threads for a merge that is %s", count, state);
    executor = starting;
    threads = count;
  }

  /** Asked within steps too: the first block opens every column of every source. */
  private void requireWanted() {
    check.run();
    requireNotCancelled();
  }

  private void requireNotCancelled() {
    if (cancelled) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s: the merge that was writing %s was cancelled; its source parts are unchanged, and can be merged later",
          table.name(),
          directory);
    }
  }

  /**
   * Does one step; whether there is more to do.
   *
   * @throws EngineException ABORTED when cancelled; what is wrong with a source, naming it;
   *     MEMORY_LIMIT_EXCEEDED. The merge cannot go on after any, and is to be closed
   */
  public boolean advance() throws IOException {
    requireWanted();
    try {
      step();
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "merging parts of table " + table.name());
    }
    return state != State.DONE;
  }

  private void step() throws IOException {
    switch (state) {
      case NEW -> {
        if (storedTimes.advance()) {
          return;
        }
        if (storedTimes.isStale() && !scope.unknown()) {
          storedTimes.close();
          texts.close();
          plan(options.withTtl(MergeOptions.Ttl.ANEW));
        }
        if (!texts.verifySome()) {
          begin();
        }
      }
      case ROWS -> mergeRows();
      case COLUMNS -> gatherColumn();
      case PROJECTIONS -> {
        state = projections.orElseThrow().advance() ? state : State.DONE;
        report(progress.share());
      }
      case DONE, TAKEN, CLOSED -> throw new IllegalStateException("the merge is " + state);
    }
  }

  private void begin() throws IOException {
    disk.deleteRecursively(directory);
    disk.createDirectories(directory);
    Disk inside = disk.within(directory);
    for (LoadedPart source : parts) {
      sources.add(
          new MergeSource(source, scope.whole(), surroundings, allocator, this::requireWanted));
    }
    part =
        Optional.of(
            laneCount() > 0
                ? PartAppender.open(inside, table, plan.form(), surroundings, executor, allocator)
                : PartAppender.open(inside, table, plan.form(), surroundings, allocator));
    if (plan.vertical()) {
      rowSources = Optional.of(new RowSources(inside, ROW_SOURCES));
    }
    List<ColumnDefinition> first =
        plan.vertical() ? part.get().first() : scope.read().storedColumns();
    places = part.get().first().stream().mapToInt(first::indexOf).toArray();
    if (scope.expires()) {
      expiring =
          Optional.of(
              new Expiring(
                  scope.read(),
                  first,
                  scope.expiry(),
                  scope.unknown(),
                  rule -> true,
                  Long.MAX_VALUE,
                  surroundings,
                  allocator));
    }
    ranges =
        Optional.of(new RowRanges(scope.read(), allocator))
            .filter(all -> scope.fewer() || parts.stream().anyMatch(all::lacksFiles));
    List<RowTrail> trails = new ArrayList<>();
    rowSources.ifPresent(trails::add);
    if (texts.takeOver(part.get())) {
      trails.add(texts);
    }
    KeyOrder order = new KeyOrder(scope.read(), keys);
    rows =
        Optional.of(
            new SortedMerge(
                IntStream.range(0, sources.size())
                    .mapToObj(i -> sources.get(i).rows(first, order, texts.deletedIn(i)))
                    .toList(),
                first,
                order,
                BlockForm.of(
                    options.maxBlockRows(),
                    plan.vertical() ? BlockForm.Cuts.GRANULES : BlockForm.Cuts.FULL),
                RowFold.of(scope.read(), first, options),
                Folding.of(scope.read(), first, options, surroundings, allocator),
                trails,
                allocator));
    if (!options.distinctIn().isEmpty()) {
      distinct = Optional.of(new DeduplicatedRows(first, options.distinctIn(), order, allocator));
    }
    left.addAll(part.get().left());
    if (laneCount() > 0 && expiring.isEmpty() && distinct.isEmpty()) {
      blocks = Optional.of(BlockLane.start(part.get(), executor));
    }
    state = State.ROWS;
  }

  private void mergeRows() throws IOException {
    PartAppender to = part.orElseThrow();
    SortedMerge merge = rows.orElseThrow();
    Optional<MergedBlock> next = merge.next();
    if (next.isPresent()) {
      MergedBlock block = distinct.isPresent() ? distinct.get().of(next.get()) : next.get();
      write(expiring.isPresent() ? expiring.get().apply(block) : block);
      report(share(merge.rowsRead()));
      return;
    }
    if (expiring.isPresent()) {
      for (Optional<MergedBlock> held = expiring.get().end();
          held.isPresent();
          held = expiring.get().end()) {
        write(held.get());
      }
    }
    if (blocks.isPresent()) {
      blocks.get().finish();
    }
    merge.close();
    distinct.ifPresent(DeduplicatedRows::close);
    distinct = Optional.empty();
    to.endRows(expiring.map(Expiring::emptied).orElse(Set.of()));
    if (rowSources.isPresent()) {
      rowSources.get().end();
    }
    for (MergeSource source : sources) {
      for (ColumnDefinition done : plan.vertical() ? to.first() : scope.read().storedColumns()) {
        source.forget(done);
      }
    }
    startLanes();
    state = State.COLUMNS;
  }

  /** How many other threads may work on the merge now. */
  private int laneCount() {
    return plan.rowCount() < LANES_FROM_ROWS
        ? 0
        : (int) Math.min(threads - 1, allocator.getHeadroom() / LANE_BYTES);
  }

  private void startLanes() {
    int count = laneCount();
    if (count == 0) {
      return;
    }
    // A default that is computed may draw random numbers, whose generator has one thread.
    List<ColumnDefinition> shared =
        left.stream()
            .filter(part.orElseThrow()::independent)
            .filter(one -> parts.stream().allMatch(source -> source.holds(one.name())))
            .toList();
    left.removeAll(new HashSet<>(shared));
    lanes.start(shared, executor, count, this::writeInLane);
  }

  private void writeInLane(ColumnDefinition definition, BooleanSupplier wanted) throws IOException {
    List<MergeSource> own = new ArrayList<>();
    try (Closeable closing = () -> Closing.all(new ArrayList<>(own))) {
      for (LoadedPart source : parts) {
        own.add(
            new MergeSource(
                source, scope.whole(), surroundings, allocator, this::requireNotCancelled));
      }
      try (ColumnGatherer gatherer =
              new ColumnGatherer(own, definition, rowSources.orElseThrow(), options, allocator);
          PartAppender.Column target = part.orElseThrow().independentColumn(definition)) {
        while (wanted.getAsBoolean() && copyBlock(gatherer, target)) {
          // Until the column is finished.
        }
      }
    }
  }

  /** Whether there was a block; if not, the column is finished. */
  private static boolean copyBlock(ColumnGatherer gatherer, PartAppender.Column target)
      throws IOException {
    Optional<MergedBlock> next = gatherer.next();
    if (next.isEmpty()) {
      target.finish();
      return false;
    }
    try (MergedBlock block = next.get()) {
      target.add(block.columns().get(0), block.rows());
    }
    return true;
  }

  private void write(MergedBlock merged) throws IOException {
    PartAppender to = part.orElseThrow();
    MergedBlock block = merged.only(places);
    PartAppender.Block sized = to.block(block.columns(), block.rows());
    boolean taken = false;
    try {
      if (block.rows() > 0) {
        rowsWritten += block.rows();
        ranges.ifPresent(all -> all.add(block.columns(), block.rows()));
        long bytes = sized.bytes(block.shared());
        if (blocks.isPresent()) {
          taken = true;
          blocks.get().take(block, sized, bytes);
        } else {
          to.add(sized, bytes);
        }
      }
    } finally {
      if (!taken) {
        sized.close();
        block.close();
      }
    }
  }

  /** The key's columns count as one of those that are left. */
  private double share(long rowsRead) {
    double all = Math.max(1, plan.rowCount());
    return rowsRead / all / (1 + part.orElseThrow().left().size());
  }

  private void report(double share) {
    progress =
        new Progress(
            rows.orElseThrow().rowsRead(),
            rowsWritten,
            share,
            plan.vertical(),
            Usage.of(allocator).at(columnsWritten(), projections));
  }

  private int columnsWritten() {
    return state == State.ROWS && written.isEmpty()
        ? 0
        : table.storedColumns().size() - left.size() - lanes.unfinished();
  }

  int sourceCount() {
    return parts.size();
  }

  private void gatherColumn() throws IOException {
    lanes.check();
    if (texts.mergeSome(part.orElseThrow())) {
      return;
    }
    if (column.isEmpty()) {
      Optional<ColumnDefinition> next = Optional.ofNullable(left.pollFirst()).or(lanes::take);
      if (next.isEmpty()) {
        if (lanes.await()) {
          finish();
        }
        return;
      }
      column = Optional.of(open(next.get()));
    }
    if (copyBlock(column.get().gatherer(), column.get().target())) {
      return;
    }
    closeColumn();
    double count = 1 + part.orElseThrow().left().size();
    report((count - left.size() - lanes.unfinished()) / count);
  }

  private OpenColumn open(ColumnDefinition definition) throws IOException {
    ColumnGatherer gatherer =
        new ColumnGatherer(sources, definition, rowSources.orElseThrow(), options, allocator);
    boolean done = false;
    try {
      PartAppender.Column target = part.orElseThrow().column(definition);
      done = true;
      return new OpenColumn(definition, gatherer, target);
    } finally {
      if (!done) {
        gatherer.close();
      }
    }
  }

  private void closeColumn() throws IOException {
    if (column.isEmpty()) {
      return;
    }
    OpenColumn open = column.get();
    column = Optional.empty();
    try {
      open.gatherer().close();
    } finally {
      open.target().close();
    }
  }

  private void finish() throws IOException {
    closeRowSources();
    Map<String, byte[]> files =
        new TreeMap<>(MergedKeys.files(parts, scope.read(), keys, ranges, allocator));
    expiring
        .map(Expiring::after)
        .orElse(scope.expiry())
        .file()
        .ifPresent(file -> files.put(TtlFile.NAME, file));
    written =
        Optional.of(
            part.orElseThrow().rowCount() == 0 ? empty(files) : part.orElseThrow().finish(files));
    if (plan.form().sync() || table.settings().fsyncPartDirectory()) {
      disk.syncDirectory(directory);
    }
    report(1);
    List<ProjectionTask.Job> jobs = MergedProjections.of(parts, given, scope.fewer(), allocator);
    if (!jobs.isEmpty()) {
      projections =
          Optional.of(
              new ProjectionTask(
                  new ProjectionTask.Target(disk, directory, name),
                  jobs,
                  given.with(table.settings()),
                  options,
                  surroundings,
                  allocator,
                  this::requireWanted));
    }
    state = jobs.isEmpty() ? State.DONE : State.PROJECTIONS;
  }

  /** No row is left: the part is of another form then, as those are that stand for dropped ones. */
  private PartAppender.WrittenFiles empty(Map<String, byte[]> files) throws IOException {
    PartAppender without = part.orElseThrow();
    List<SerializationFile.Column> known = without.known();
    without.close();
    boolean compact = plan.form().compact();
    Set<String> gone =
        new HashSet<>(compact ? Set.of() : expiring.map(Expiring::begun).orElse(Set.of()));
    TableDependencies dependencies = TableDependencies.of(table);
    table.indexes().forEach(index -> gone.removeAll(dependencies.inputs(index.expression())));
    if (table.storedColumns().stream().allMatch(column -> gone.contains(column.name()))) {
      gone.clear(); // a part needs a column
    }
    known.removeIf(column -> gone.contains(column.name()));
    EmptyPart.write(disk, directory, table.without(gone), compact, files, known, allocator);
    long bytes = 0;
    for (Disk.Entry file : disk.list(directory)) {
      bytes += file.sizeBytes();
    }
    return new PartAppender.WrittenFiles(0, compact, 0, bytes);
  }

  private void closeRowSources() throws IOException {
    if (rowSources.isPresent()) {
      rowSources.get().close();
      rowSources = Optional.empty();
    }
  }

  /** What was written, when the merge is done. */
  public PartAppender.WrittenFiles written() {
    return written.orElseThrow();
  }

  /**
   * The directory of the whole part, in the table's; it belongs to the caller from now on.
   *
   * @throws IllegalStateException when the merge is not done
   */
  public String take() {
    if (state != State.DONE) {
      throw new IllegalStateException("the merge is " + state);
    }
    state = State.TAKEN;
    return directory;
  }

  @Override
  public void close() throws IOException {
    if (state == State.CLOSED) {
      return;
    }
    boolean remove = state != State.TAKEN && state != State.NEW;
    state = State.CLOSED;
    List<AutoCloseable> all = new ArrayList<>();
    blocks.ifPresent(all::add);
    all.add(lanes);
    projections.ifPresent(all::add);
    all.add(this::closeColumn);
    all.add(this::closeRowSources);
    rows.ifPresent(all::add);
    distinct.ifPresent(all::add);
    expiring.ifPresent(all::add);
    all.add(texts);
    all.add(storedTimes);
    part.ifPresent(all::add);
    all.addAll(sources);
    all.add(allocator);
    if (remove) {
      all.add(() -> disk.deleteRecursively(directory));
    }
    Closing.all(all);
  }

  /** Whether the merge of these parts is Compact under these settings. */
  public static boolean compact(List<LoadedPart> parts, TableSettings settings) {
    return MergePlan.compact(parts, settings);
  }
}
