package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.arrow.JsonTextBatch;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.GranuleChoice.Chosen;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A question to parts: which columns, of which rows. Each method gives a new scan; {@link #open}
 * runs it.
 *
 * <pre>{@code
 * try (BatchStream batches =
 *     Scan.of(parts).columns("user_id", "price").where("user_id = 10").open(allocator)) {
 *   while (batches.next()) {
 *     rows += batches.batch().getRowCount();
 *   }
 * }
 * }</pre>
 *
 * <p>Rows come part after part in the order given, in each in the order of its sorting key.
 * Granules that cannot hold a row of interest are left out by partition, minmax files, primary key
 * and skip indexes, as far as a table definition says what the key is.
 *
 * <p>Immutable; any thread may use it.
 */
public final class Scan {
  /** Rows of a batch, about, unless said. */
  public static final int DEFAULT_BATCH_ROWS = 65_536;

  private static final long DEFAULT_MARK_CACHE_BYTES = 64L << 20;

  private final Wishes wishes;

  /** All that can be chosen, with what holds unless it is. */
  private static final class Wishes {
    private List<LoadedPart> parts;
    private Optional<TableDefinition> table = Optional.empty();
    private Optional<List<String>> columns = Optional.empty();
    private Optional<Expression> filter = Optional.empty();
    private Optional<Expression> keyFilter = Optional.empty();
    private Optional<Map<String, List<GranuleRange>>> granules = Optional.empty();
    private long limit = Long.MAX_VALUE;
    private int batchRows = DEFAULT_BATCH_ROWS;
    private long batchBytes = Long.MAX_VALUE;
    private boolean pruning = true;
    private boolean skipIndexes = true;
    private boolean asWritten;
    private boolean dictionaries;
    private boolean canonicalUuids;
    private boolean jsonText;
    private boolean counting;
    private boolean explaining;
    private boolean deleted;
    private boolean stepping;
    private boolean readingAhead;
    private boolean ofEngine;
    private String database = "";
    private Function<LoadedPart, String> disks = VirtualColumns.ON_DEFAULT_DISK;
    private Optional<Executor> executor = Optional.empty();
    private int parallelism = 1;
    private Surroundings surroundings = Surroundings.system();
    private MarkCache marks;
    private FrameCache frames = FrameCache.NONE;
    private Optional<ColumnCache> cachedColumns = Optional.empty();
    private Optional<ColumnCache.PartHolder> partHolder = Optional.empty();
    private boolean usingCachedColumns = true;
    private Optional<ColumnCache.Statement> statement = Optional.empty();
    private Optional<ConditionCache> conditions = Optional.empty();
    private boolean usingConditions;
    private boolean usingBounds;
    private Optional<String> bounded = Optional.empty();
    private AutoCloseable lease = () -> {};
    private Optional<Source> source = Optional.empty();
    private Optional<Observer> observer = Optional.empty();

    Wishes(List<LoadedPart> parts, MarkCache marks) {
      this.parts = parts;
      this.marks = marks;
    }

    Wishes over(Source.Held held) {
      Wishes copy = copy();
      copy.parts = held.parts();
      copy.lease = held.lease();
      copy.ofEngine = true;
      copy.source = Optional.empty();
      return copy;
    }

    Wishes copy() {
      Wishes copy = new Wishes(parts, marks);
      copy.table = table;
      copy.columns = columns;
      copy.filter = filter;
      copy.keyFilter = keyFilter;
      copy.granules = granules;
      copy.limit = limit;
      copy.batchRows = batchRows;
      copy.batchBytes = batchBytes;
      copy.pruning = pruning;
      copy.skipIndexes = skipIndexes;
      copy.asWritten = asWritten;
      copy.dictionaries = dictionaries;
      copy.canonicalUuids = canonicalUuids;
      copy.jsonText = jsonText;
      copy.counting = counting;
      copy.explaining = explaining;
      copy.deleted = deleted;
      copy.stepping = stepping;
      copy.readingAhead = readingAhead;
      copy.ofEngine = ofEngine;
      copy.database = database;
      copy.disks = disks;
      copy.executor = executor;
      copy.parallelism = parallelism;
      copy.surroundings = surroundings;

      copy.frames = frames;
      copy.cachedColumns = cachedColumns;
      copy.partHolder = partHolder;
      copy.usingCachedColumns = usingCachedColumns;
      copy.statement = statement;
      copy.conditions = conditions;
      copy.usingConditions = usingConditions;
      copy.usingBounds = usingBounds;
      copy.bounded = bounded;
      copy.lease = lease;
      copy.source = source;
      copy.observer = observer;
      return copy;
    }
  }

  private Scan(Wishes wishes) {
    this.wishes = wishes;
  }

  private Scan with(Consumer<Wishes> change) {
    Wishes changed = wishes.copy();
    change.accept(changed);
    return new Scan(changed);
  }

  /** All columns of all rows of parts, which are borrowed until the stream is closed. */
  public static Scan of(List<LoadedPart> parts) {
    return new Scan(new Wishes(List.copyOf(parts), new MarkCache(DEFAULT_MARK_CACHE_BYTES)));
  }

  /** Where the parts come from, asked each time the scan is opened. */
  @FunctionalInterface
  public interface Source {
    /** The parts of this moment, and what holds them. */
    Held take();

    /**
     * Parts that stay until they are let go.
     *
     * @param lease closed once, when the stream over them is, or could not be opened
     */
    record Held(List<LoadedPart> parts, AutoCloseable lease) {
      public Held {
        parts = List.copyOf(parts);
      }
    }
  }

  /**
   * All columns of all rows of the parts that {@code source} has when the scan is opened. Until
   * then nothing is held, so that a scan may be opened any number of times, or never.
   */
  public static Scan of(Source source) {
    return of(source, new MarkCache(DEFAULT_MARK_CACHE_BYTES));
  }

  /** As {@link #of(Source)} with {@link #markCache(MarkCache)}, but builds no cache of its own. */
  @Internal
  public static Scan of(Source source, MarkCache marks) {
    Wishes wishes = new Wishes(List.of(), marks);
    wishes.source = Optional.of(source);
    return new Scan(wishes);
  }

  /** All columns of all rows of one part. */
  public static Scan of(LoadedPart part) {
    return of(List.of(part));
  }

  /**
   * The table that the parts belong to: keys, types, defaults of columns that a part lacks. A part
   * must have one of its columns at least, and those it has must be of the table's types.
   */
  public Scan table(TableDefinition definition) {
    return with(w -> w.table = Optional.of(definition));
  }

  /** The parts of this moment, for several scans {@link #over} them. The caller ends the lease. */
  public Source.Held hold() {
    return wishes.source.map(Source::take).orElseGet(() -> new Source.Held(wishes.parts, () -> {}));
  }

  /** The same question to other parts of an engine, which the caller holds. */
  public Scan over(List<LoadedPart> parts) {
    return new Scan(wishes.over(new Source.Held(parts, () -> {})));
  }

  /** The table that the parts belong to, if it was given. */
  public Optional<TableDefinition> table() {
    return wishes.table;
  }

  /** The database that the table is in, which its column {@code _database} says. */
  public Scan database(String name) {
    return with(w -> w.database = name);
  }

  /** Names the disk of each part, for the column {@code _disk_name}. */
  @Internal
  public Scan disks(Function<LoadedPart, String> names) {
    return with(w -> w.disks = names);
  }

  private VirtualColumns virtualOf(TableDefinition table) {
    return new VirtualColumns(table, wishes.database, wishes.disks);
  }

  /**
   * The columns that a scan of a table can give besides the table's own, with their types: {@code
   * _part}, {@code _part_offset} and their like.
   */
  public static Map<String, DataType> virtualColumns(TableDefinition definition) {
    return new VirtualColumns(definition, "").types();
  }

  /**
   * Tells from one part whether any row of its partition can fulfil a condition, under the default
   * settings. It says yes where the condition or the part cannot be judged.
   */
  @Internal
  public static Predicate<LoadedPart> partitionTest(
      TableDefinition table, Expression condition, BufferAllocator allocator) {
    return PartPruning.ofPartitions(table, condition, allocator);
  }

  /** The columns wanted, in that order. */
  public Scan columns(List<String> names) {
    return with(w -> w.columns = Optional.of(List.copyOf(names)));
  }

  /** The columns wanted, in that order. */
  public Scan columns(String... names) {
    return columns(List.of(names));
  }

  /** Keeps rows for which an expression in ClickHouse's dialect is true, and earlier ones too. */
  public Scan where(String condition) {
    return where(Parser.expression(condition));
  }

  /** Keeps rows for which an expression is true, and earlier ones too. */
  public Scan where(Expression condition) {
    return with(w -> w.filter = both(w.filter, condition));
  }

  private static Optional<Expression> both(Optional<Expression> earlier, Expression condition) {
    return Optional.of(earlier.map(first -> Where.and(first, condition)).orElse(condition));
  }

  /**
   * Leaves out granules in which no row can fulfil an expression, as the primary key alone tells;
   * other rows for which it is not true come all the same. So no row is left out without all that
   * have the same key. A GraphiteMergeTree ignores it, because a rollup joins different keys.
   */
  public Scan nearKey(Expression condition) {
    return with(w -> w.keyFilter = both(w.keyFilter, condition));
  }

  /**
   * Reads only these granules. No index is consulted but text indexes, which find rows.
   *
   * @param byPart ascending ranges by the name of their part, as {@link #chooseGranules} gives them
   */
  public Scan granules(Map<String, List<GranuleRange>> byPart) {
    return with(
        w -> {
          w.granules = Optional.of(Map.copyOf(byPart));
          w.pruning = false;
        });
  }

  /** The granules that the scan would read, by the name of their part. No column data is read. */
  public Map<String, List<GranuleRange>> chooseGranules(BufferAllocator allocator)
      throws IOException {
    return with(w -> w.observer = Optional.empty()).chooseObservedGranules(allocator);
  }

  /** As {@link #chooseGranules}, and the observer is told of the choice. */
  @Internal
  public Map<String, List<GranuleRange>> chooseObservedGranules(BufferAllocator allocator)
      throws IOException {
    // Without a bound on its rows, a task has all chosen granules of its part.
    return batchRows(Integer.MAX_VALUE)
        .opened(
            allocator,
            opening -> {
              Map<String, List<GranuleRange>> chosen = new LinkedHashMap<>();
              for (GranuleReader.Task task : opening.chosen().tasks()) {
                chosen
                    .computeIfAbsent(task.part().name(), name -> new ArrayList<>())
                    .addAll(task.ranges());
              }
              closeQuietly(opening.lease(), opening.allocator());
              return chosen;
            });
  }

  /** A stream with its values as {@link #jsonText} gives them. It owns {@code stream}. */
  public static BatchStream withJsonText(BatchStream stream, BufferAllocator allocator) {
    return JsonTextBatch.schema(stream.schema()).equals(stream.schema())
        ? stream
        : new JsonTextBatches(stream, allocator);
  }

  /** A stream with its UUIDs as {@link #canonicalUuids} gives them. It owns {@code stream}. */
  public static BatchStream withCanonicalUuids(BatchStream stream, BufferAllocator allocator) {
    return new UuidBatches(stream, allocator);
  }

  /** The schema of a stream after {@link #withCanonicalUuids(BatchStream, BufferAllocator)}. */
  public static Schema withCanonicalUuids(Schema schema) {
    return new Schema(schema.getFields().stream().map(UuidBatches::canonical).toList());
  }

  /** Stops after so many rows. */
  public Scan limit(long rows) {
    return with(w -> w.limit = rows);
  }

  /** Rows of a batch, about: batches hold whole granules, at least one. */
  public Scan batchRows(int rows) {
    return with(w -> w.batchRows = rows);
  }

  /**
   * Ends a batch at about so many bytes, judged by the average row of its part. A batch still has
   * whole granules. The scan also reads less ahead when memory is short.
   */
  @Internal
  public Scan batchBytes(long sizeBytes) {
    return with(w -> w.batchBytes = sizeBytes);
  }

  /** Whether granules are left out by key and indexes; the rows are the same either way. */
  public Scan pruning(boolean on) {
    return with(w -> w.pruning = on);
  }

  /**
   * Whether skip indexes are used, as with {@code use_skip_indexes}. The rows are the same without
   * them.
   */
  public Scan skipIndexes(boolean on) {
    return with(w -> w.skipIndexes = on);
  }

  /**
   * Whether {@code hasAnyTokens} and its like mean in the condition what they mean anywhere else.
   * By default they use the tokenizer and the preprocessor of a text index on their argument.
   */
  public Scan asWritten(boolean on) {
    return with(w -> w.asWritten = on);
  }

  /**
   * Whether LowCardinality columns come as Arrow's dictionary encoding: 32-bit indexes, with one
   * dictionary a column for the whole scan in {@link BatchStream#dictionaries}. Values are numbered
   * by first appearance, an index never changes its meaning, and NULL is a NULL index. Columns that
   * hold LowCardinality inside an Array, Map or Tuple come as plain values, as all do by default.
   *
   * <p>An Arrow IPC stream is written with {@code new ArrowStreamWriter(batches.batch(),
   * batches.dictionaries(), out)}, which sends a dictionary again when it has grown.
   */
  public Scan dictionaries(boolean on) {
    return with(w -> w.dictionaries = on);
  }

  /**
   * Whether {@link #open} gives UUIDs as Arrow's canonical extension {@code arrow.uuid}: fixed-size
   * binary with the 16 bytes in the order of the text, also inside arrays, maps and tuples. By
   * default each half is reversed, as ClickHouse stores it.
   */
  public Scan canonicalUuids(boolean on) {
    return with(w -> w.canonicalUuids = on);
  }

  /**
   * Whether {@link #open} gives Variant, Dynamic and JSON as JSON text, in Arrow's canonical
   * extension {@code arrow.json}. By default they are in the engine's own form, which is for
   * inserts, writers and cursors.
   */
  public Scan jsonText(boolean on) {
    return with(w -> w.jsonText = on);
  }

  /**
   * Whether only the number of rows is wanted: granules of which every row passes, as the primary
   * key tells, are not read then, nor are rows that text indexes find exactly. {@link
   * ScanReport#rowsCounted} says how many rows these are.
   */
  public Scan counting(boolean on) {
    return with(w -> w.counting = on);
  }

  /**
   * Whether rows that a lightweight DELETE has taken out are among the rows, for those who write a
   * part anew: the column {@code _row_exists} tells them from others.
   */
  public Scan deleted(boolean on) {
    return with(w -> w.deleted = on);
  }

  /**
   * Whether a batch comes also where none of its rows passes the condition, so that whoever reads
   * may stop there; of scans without an executor only.
   */
  public Scan stepping(boolean on) {
    return with(w -> w.stepping = on);
  }

  /**
   * The time and the random numbers for {@code now()}, {@code rand()} and their like in the
   * condition and in defaults, and the zone of times that name none; the machine's and UTC unless
   * said. The time is that of {@link #open}. In a zone other than UTC, keys and indexes serve the
   * operands of AND that can be rewritten to mean the same in UTC.
   */
  public Scan in(Surroundings surroundings) {
    return with(w -> w.surroundings = surroundings);
  }

  /** Reads on the threads of an executor, {@code threads} batches at once; results are the same. */
  public Scan on(Executor threadsOf, int threads) {
    return with(
        w -> {
          w.executor = Optional.of(threadsOf);
          w.parallelism = threads;
        });
  }

  /**
   * Whether each stream of {@link #openParts} has its next batch read on the executor while the
   * caller works on the one before: twice the memory, for those who will read all.
   */
  public Scan readingAhead(boolean on) {
    return with(w -> w.readingAhead = on);
  }

  /** Shares a cache of decompressed data with other scans. Without it, nothing is kept. */
  public Scan frameCache(FrameCache cache) {
    return with(w -> w.frames = cache);
  }

  /** Shares a cache of decoded columns with other scans. */
  @Internal
  public Scan columnCache(ColumnCache cache) {
    return with(w -> w.cachedColumns = Optional.of(cache));
  }

  /** Lets that cache read the parts after the scan has ended. */
  @Internal
  public Scan partHolder(ColumnCache.PartHolder holder) {
    return with(w -> w.partHolder = Optional.of(holder));
  }

  /**
   * Whether columns are taken from the engine's cache of columns, and put there, as with {@code
   * use_columns_cache}. It is on by default. The rows are the same either way.
   */
  public Scan usingColumnCache(boolean on) {
    return with(w -> w.usingCachedColumns = on);
  }

  /** Lets the cache of columns count this scan and the others of a statement as one read. */
  @Internal
  public Scan partOf(ColumnCache.Statement statement) {
    return with(w -> w.statement = Optional.of(statement));
  }

  /** Shares a cache of conditions with other scans, for {@link #usingConditionCache}. */
  public Scan conditionCache(ConditionCache cache) {
    return with(w -> w.conditions = Optional.of(cache));
  }

  /**
   * Whether granules are skipped in which the same condition has found no row before. It is off by
   * default. The rows are the same either way. The scans of an engine's tables have a cache.
   */
  public Scan usingConditionCache(boolean on) {
    return with(w -> w.usingConditions = on);
  }

  /**
   * Whether granules are skipped by the least and greatest values that earlier scans have seen in
   * them. The rows are the same either way, but their batches are not.
   */
  @Internal
  public Scan usingGranuleBounds(boolean on) {
    return with(w -> w.usingBounds = on);
  }

  /** Notes the bounds of one more of its columns, for {@link ScanTasks#extremes}. */
  @Internal
  public Scan notingBounds(String column) {
    return with(w -> w.bounded = Optional.of(column));
  }

  /** Shares a cache of marks with other scans. */
  public Scan markCache(MarkCache cache) {
    return with(w -> w.marks = cache);
  }

  /** The cache of marks and primary indexes that the scan uses. */
  public MarkCache markCache() {
    return wishes.marks;
  }

  /** Learns what a scan does. Any thread may call it. */
  @Internal
  public interface Observer {
    /**
     * Reports the granules that the indexes left. A scan of given granules does not call it.
     *
     * @param cachedGranules those of them that the cache of conditions skips
     * @param boundedGranules the further ones that their bounds exclude
     */
    void chose(ScanReport report, long cachedGranules, long boundedGranules);

    /** Reports what one of the scan's readers has read, when that is closed. */
    void read(long rows, long compressedBytes, long uncompressedBytes);

    /** Reports how many segments of columns that reader has found in the cache, and has not. */
    void askedCache(long hits, long misses);
  }

  /** Reports to an observer, unless the scan only explains or chooses granules. */
  @Internal
  public Scan observedBy(Observer observer) {
    return with(w -> w.observer = Optional.of(observer));
  }

  private Optional<Observer> observerOfChoice() {
    return wishes.observer.filter(any -> !wishes.explaining && wishes.granules.isEmpty());
  }

  /**
   * Of a condition that no index knows, the analysis can only find that it never or always holds. A
   * small table is read sooner, unless that may fail.
   */
  private boolean isWorthAnalysing(Expression condition) {
    long rowCount = 0;
    for (LoadedPart part : wishes.parts) {
      rowCount += Math.max(part.rowCount(), Threshold.CACHE_SEGMENT_ROWS.size());
      if (part.remote() || Threshold.SCAN_UNANALYSED_ROWS.isExceededBy(rowCount)) {
        return true;
      }
    }
    TableDefinition table = wishes.table.orElseThrow();
    return describesIndexes()
        || IndexConditions.mayKnow(table, condition)
        || isLimited()
        || canFail(table, condition);
  }

  private boolean isLimited() {
    Map<String, Literal> settings = wishes.surroundings.settings();
    return LimitKeys.MAX_ROWS_TO_READ.in(settings) != 0
        || LimitKeys.MAX_BYTES_TO_READ.in(settings) != 0;
  }

  /** A column that a part lacks, or has in another type, is computed. That can fail too. */
  private boolean canFail(TableDefinition table, Expression condition) {
    Map<String, DataType> stored = TableKeySpaces.of(table).stored();
    Set<String> names = new HashSet<>();
    condition.collectNames(names);
    for (LoadedPart part : wishes.parts) {
      if (!names.stream().allMatch(name -> stored.get(name).equals(part.columns().get(name)))) {
        return true;
      }
    }
    return !new SafeCalls(stored).cannotFail(condition);
  }

  /** Whether the report must describe each index. */
  private boolean describesIndexes() {
    return wishes.explaining || observerOfChoice().isPresent();
  }

  /** What to release when the stream is closed: the lease of the snapshot that the parts are of. */
  public Scan releasing(AutoCloseable held) {
    return with(w -> w.lease = held);
  }

  /**
   * Runs the scan. The caller closes the stream, which brings what it took of {@code allocator}
   * back.
   *
   * @throws EngineException when a column is unknown or unreadable, or the condition does not
   *     compile; INCOMPATIBLE_COLUMNS for a part that has no column of the table,
   *     THERE_IS_NO_COLUMN for parts of unlike structure without a table, TYPE_MISMATCH for a
   *     column of another type
   */
  public BatchStream open(BufferAllocator allocator) throws IOException {
    return opened(
        allocator,
        opening -> {
          BatchStream stream = opening.executor().isPresent() ? parallel(opening) : serial(opening);
          stream = wishes.jsonText ? withJsonText(stream, allocator) : stream;
          if (wishes.canonicalUuids) {
            stream = new UuidBatches(stream, allocator);
          }
          return wishes.dictionaries
              ? new DictionaryBatches(
                  stream, allocator.newChildAllocator("scan dictionaries", 0, Long.MAX_VALUE))
              : stream;
        });
  }

  /**
   * Runs the scan with its batches going into sinks, one for each run of neighbouring batches,
   * where they are read. There is no limit to rows then, and no dictionaries. The caller closes
   * what is given; otherwise as {@link #open}.
   *
   * @param sinks called on the threads of the executor
   */
  public <S extends BatchSink> Runs<S> openRuns(Supplier<S> sinks, BufferAllocator allocator)
      throws IOException {
    return openRuns(tasks -> tasks.stream().map(Runs.Step::of).toList(), sinks, allocator);
  }

  /** The same with the granules in the order of some pieces, and other rows between them. */
  @Internal
  public <S extends BatchSink> Runs<S> openRunsOf(
      List<RunPiece> pieces, Supplier<S> sinks, BufferAllocator allocator) throws IOException {
    return openRuns(tasks -> Runs.Step.inOrder(pieces, tasks), sinks, allocator);
  }

  private <S extends BatchSink> Runs<S> openRuns(
      Function<List<GranuleReader.Task>, List<Runs.Step>> steps,
      Supplier<S> sinks,
      BufferAllocator allocator)
      throws IOException {
    return opened(
        allocator,
        opening ->
            new Runs<>(
                    opening.allocator(),
                    opening.lease(),
                    opening.schema(),
                    opening.readers(),
                    sinks,
                    steps.apply(opening.chosen().tasks()),
                    workers(opening, 2),
                    opening.chosen().report())
                .costing(opening.chosen().rowBytes() / 2));
  }

  /**
   * A scan that is read either as a stream or in runs.
   *
   * @param runs called once at most, before the stream is read. The caller closes the runs first
   */
  @Internal
  public record Divisible(BatchStream stream, Supplier<Runs<BatchSink>> runs) {}

  /** As {@link #open}, without dictionaries, for a caller that may still choose runs. */
  @Internal
  public Divisible openDivisible(BufferAllocator allocator) throws IOException {
    return opened(
        allocator,
        opening ->
            new Divisible(
                opening.executor().isPresent() ? parallel(opening) : serial(opening),
                () ->
                    new Runs<>(
                        opening.allocator().newChildAllocator("runs", 0, Long.MAX_VALUE),
                        () -> {},
                        opening.schema(),
                        opening.readers(),
                        null,
                        opening.chosen().tasks().stream().map(Runs.Step::of).toList(),
                        Workers.NONE,
                        opening.chosen().report())));
  }

  /** Chooses the granules, and leaves reading them to the caller, who closes the result. */
  @Internal
  public ScanTasks openTasks(BufferAllocator allocator) throws IOException {
    return opened(
        allocator,
        opening ->
            new ScanTasks(
                opening.allocator(),
                opening.lease(),
                opening.schema(),
                opening.readers(),
                opening.unfiltered(),
                opening.chosen().tasks(),
                opening.bounds(),
                workers(opening, 2).threads()));
  }

  /**
   * Runs the scan with a stream for each part, whose rows come in the order of the table's key, or
   * its batches from the last to the first. There is no limit to rows then, and no dictionaries.
   *
   * @param reversed whether the last batch of a part comes first; rows in it stay in their order
   * @param most parts at most from which streams are opened
   * @return empty, and nothing open, if there are more parts
   */
  public Optional<PartStreams> openParts(boolean reversed, int most, BufferAllocator allocator)
      throws IOException {
    return opened(
        allocator,
        opening -> {
          Map<Integer, List<GranuleReader.Task>> ofParts = new LinkedHashMap<>();
          for (GranuleReader.Task task : opening.chosen().tasks()) {
            ofParts.computeIfAbsent(task.place().index(), i -> new ArrayList<>()).add(task);
          }
          if (ofParts.size() > most) {
            closeQuietly(opening.lease(), opening.allocator());
            return Optional.empty();
          }
          return Optional.of(
              new PartStreams(
                  opening.chosen().report(),
                  ofParts.values().stream().map(tasks -> tasks.get(0).part()).toList(),
                  ofParts.values().stream()
                      .map(tasks -> tasks.stream().flatMap(task -> task.ranges().stream()).toList())
                      .toList(),
                  streams(opening, ofParts.values(), reversed),
                  opening.lease(),
                  opening.allocator()));
        });
  }

  private List<BatchStream> streams(
      Opening opening, Collection<List<GranuleReader.Task>> ofParts, boolean reversed) {
    List<BatchStream> streams = new ArrayList<>();
    boolean done = false;
    try {
      for (List<GranuleReader.Task> tasks : ofParts) {
        if (reversed) {
          Collections.reverse(tasks);
        }
        BufferAllocator own = opening.allocator().newChildAllocator("part", 0, Long.MAX_VALUE);
        streams.add(
            wishes.readingAhead && opening.executor().isPresent()
                ? new ParallelBatches(
                        own,
                        () -> {},
                        opening.schema(),
                        opening.readers(),
                        tasks.iterator(),
                        workers(opening, 1),
                        Math.max(
                            1, affordableBatches(opening, 2 * wishes.parallelism) / ofParts.size()),
                        opening.chosen().report(),
                        Long.MAX_VALUE)
                    .startingSlowly()
                : new SerialBatches(
                    own,
                    () -> {},
                    opening.schema(),
                    opening.readers().get(),
                    tasks.iterator(),
                    opening.chosen().report(),
                    Long.MAX_VALUE,
                    false));
      }
      done = true;
      return streams;
    } finally {
      if (!done) {
        closeQuietly(streams.toArray(new AutoCloseable[0]));
      }
    }
  }

  private static void closeQuietly(AutoCloseable... owned) {
    try {
      Closing.all(owned);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What would be read: the report of a scan that has chosen its granules and read nothing. */
  public ScanReport explain(BufferAllocator allocator) throws IOException {
    try (BatchStream stream = with(w -> w.explaining = true).open(allocator)) {
      return stream.report();
    }
  }

  /**
   * What each part tells of its rows in its small files; no data is read. Empty if a part does not
   * tell all of it, or the rows of it are not all there any more.
   *
   * @param wanted names of {@link PartSummaries#types}
   */
  public Optional<PartSummaries> summaries(List<String> wanted, BufferAllocator allocator)
      throws IOException {
    TableDefinition table = wishes.table.orElseThrow();
    if (wishes.source.isEmpty()) {
      return PartSummaries.read(
          wishes.parts, table, virtualOf(table), wanted, wishes.marks, allocator);
    }
    Source.Held held = wishes.source.get().take();
    try {
      return PartSummaries.read(
          held.parts(), table, virtualOf(table), wanted, wishes.marks, allocator);
    } finally {
      Closing.all(held.lease());
    }
  }

  /** What is known once granules are chosen. */
  private record Opening(
      BufferAllocator allocator,
      AutoCloseable lease,
      Schema schema,
      Supplier<GranuleReader> readers,
      Supplier<GranuleReader> unfiltered,
      Chosen chosen,
      BoundsPruning bounds,
      Optional<Executor> executor) {}

  /** The threads, but no more than the memory allows if each holds so many batches. */
  private Workers workers(Opening opening, int batchesOfThread) {
    int threads =
        affordableBatches(opening, wishes.parallelism * batchesOfThread) / batchesOfThread;
    return opening
        .executor()
        .map(executor -> new Workers(executor, Math.max(1, threads)))
        .orElse(Workers.NONE);
  }

  /**
   * How many of so many batches a quarter of the free memory holds, in vectors that have doubled.
   */
  private int affordableBatches(Opening opening, int wanted) {
    // A batch has at least one granule.
    long rows =
        opening.chosen().tasks().stream().mapToLong(GranuleReader.Task::rows).max().orElse(1);
    long batchBytes = 2 * opening.chosen().rowBytes() * Math.max(1, rows);
    return wishes.batchBytes == Long.MAX_VALUE
        ? wanted
        : (int) Math.min(wanted, Reserved.headroom(opening.allocator()) / 4 / batchBytes);
  }

  private BatchStream parallel(Opening opening) {
    return new ParallelBatches(
        opening.allocator(),
        opening.lease(),
        opening.schema(),
        opening.readers(),
        opening.chosen().tasks().iterator(),
        workers(opening, 1),
        Math.max(1, affordableBatches(opening, 2 * wishes.parallelism)),
        opening.chosen().report(),
        wishes.limit);
  }

  private BatchStream serial(Opening opening) {
    return new SerialBatches(
        opening.allocator(),
        opening.lease(),
        opening.schema(),
        opening.readers().get(),
        opening.chosen().tasks().iterator(),
        opening.chosen().report(),
        wishes.limit,
        wishes.stepping);
  }

  private <T> T opened(BufferAllocator allocator, Function<Opening, T> then) throws IOException {
    if (wishes.source.isEmpty()) {
      return openedOver(allocator, then);
    }
    Source.Held held = wishes.source.get().take();
    Wishes fixed = wishes.over(held);
    boolean opened = false;
    try {
      T result = new Scan(fixed).openedOver(allocator, then);
      opened = true;
      return result;
    } finally {
      if (!opened) {
        Closing.all(held.lease());
      }
    }
  }

  private <T> T openedOver(BufferAllocator allocator, Function<Opening, T> then)
      throws IOException {
    Map<String, DataType> types = visibleTypes();
    List<String> wanted = wishes.columns.orElseGet(() -> defaultColumns(types));
    Surroundings now = wishes.surroundings.atThisMoment();
    Optional<Expression> filter = wishes.filter.map(now::fixed).map(this::meant);
    Optional<VirtualColumns> virtual = wishes.table.map(this::virtualOf);
    // A merge will store a missing column in UTC and under the default settings, whoever reads it.
    ScanPlanner planner =
        new ScanPlanner(
            types, wishes.table, virtual, now, wishes.ofEngine ? now.under(Map.of()) : now);
    for (String column : wanted) {
      planner.need(column);
    }
    Optional<RowFilter> rowFilter =
        filter.map(
            condition ->
                planner.filter(
                    condition,
                    wishes.conditions.filter(
                        cache -> wishes.usingConditions && !wishes.explaining)));
    Map<String, ColumnPlan> plans = planner.plans();
    new Structures(wishes.table).check(wishes.parts, plans, wishes.pruning && filter.isPresent());
    List<Field> fields = new ArrayList<>();
    for (String column : wanted) {
      fields.add(ArrowMapping.field(column, plans.get(column).type()));
    }
    BufferAllocator child = allocator.newChildAllocator("scan", 0, Long.MAX_VALUE);
    boolean opened = false;
    try {
      // Keys and indexes are computed in UTC, so a condition of another zone is rewritten for them.
      boolean utc =
          now.zone().getRules().equals(ZoneOffset.UTC.getRules())
              && (now.zone().equals(ZoneOffset.UTC)
                  || Stream.concat(filter.stream(), wishes.keyFilter.stream())
                      .map(this::withoutAliases)
                      .noneMatch(SettingEffects::showsZoneName));
      // They are also computed under the default settings of conversions.
      boolean usual =
          !TypeKeys.changeValues(now.settings())
              || Stream.concat(filter.stream(), wishes.keyFilter.stream())
                  .map(this::withoutAliases)
                  .noneMatch(Scan::converts);
      Function<Expression, Optional<Expression>> forIndexes =
          condition ->
              wishes
                  .table
                  .filter(any -> wishes.pruning && usual)
                  .flatMap(any -> utc ? Optional.of(condition) : planner.inUtc(condition));
      Optional<Expression> indexed = filter.flatMap(forIndexes);
      boolean analyses = indexed.filter(this::isWorthAnalysing).isPresent();
      Pruning choice =
          indexed.isPresent()
              ? planner.pruning(
                  analyses ? indexed.get() : Literal.IntegerLiteral.of(1),
                  wishes.skipIndexes,
                  wishes.marks,
                  new IndexConditions.Asking(
                      describesIndexes(), analyses && wishes.counting && utc),
                  child)
              : Pruning.NONE;
      Optional<Expression> ofKey = wishes.keyFilter.map(now::fixed).flatMap(forIndexes);
      if (ofKey.isPresent() && wishes.table.orElseThrow().kind() != MergingKind.GRAPHITE) {
        choice = choice.and(planner.keyPruning(ofKey.get(), wishes.marks, child));
      }
      Pruning chosen = wishes.granules.map(Pruning::fixed).orElse(choice);
      Optional<TextFilter> text =
          filter
              .filter(any -> wishes.skipIndexes && (wishes.pruning || wishes.granules.isPresent()))
              .flatMap(
                  condition -> planner.textFilter(condition, utc && usual, wishes.marks, child));
      BoundsPruning bounds =
          wishes.usingBounds && !wishes.explaining && !isLimited()
              ? planner.bounds(
                  indexed.filter(any -> analyses), rowFilter, wishes.bounded, wishes.marks, child)
              : BoundsPruning.NONE;
      Chosen work;
      try (Prefetches indexFiles = new Prefetches()) {
        work =
            new GranuleChoice(
                    wishes.parts,
                    wishes.counting,
                    describesIndexes(),
                    wishes.batchRows,
                    wishes.batchBytes)
                .choose(
                    chosen,
                    bounds,
                    rowFilter,
                    text,
                    new PartFilter(rowFilter, virtual, child),
                    indexFiles,
                    plans.keySet());
      }
      observerOfChoice()
          .ifPresent(
              one -> one.chose(work.report(), work.cachedGranules(), work.boundedGranules()));
      FrameCache frames = wishes.frames.forScan(work.report().granulesAfterIndexes());
      ColumnCache columns =
          wishes
              .cachedColumns
              .filter(cache -> wishes.usingCachedColumns && cache.limitBytes() > 0)
              .orElse(null);
      CachedColumn.Access cached =
          columns == null
              ? null
              : new CachedColumn.Access(
                  columns,
                  columns
                      .beginScan(wishes.statement.orElseGet(ColumnCache.Statement::new))
                      .reading(GranuleReader.Task.rowsOf(work.tasks())),
                  wishes.partHolder);
      Optional<ScanPrefetch> prefetch = ScanPrefetch.of(work.tasks(), plans, wishes.marks);
      T result =
          then.apply(
              new Opening(
                  child,
                  prefetch.isEmpty()
                      ? wishes.lease
                      : () -> Closing.all(prefetch.get(), wishes.lease),
                  new Schema(fields),
                  () ->
                      new GranuleReader(
                          plans,
                          rowFilter,
                          text,
                          !wishes.deleted,
                          wishes.marks,
                          frames,
                          cached,
                          bounds,
                          prefetch,
                          wishes.observer,
                          child),
                  () ->
                      new GranuleReader(
                          plans,
                          Optional.empty(),
                          Optional.empty(),
                          false,
                          wishes.marks,
                          frames,
                          cached,
                          bounds,
                          prefetch,
                          wishes.observer,
                          child),
                  work,
                  bounds,
                  wishes.executor.filter(e -> wishes.parallelism > 1)));
      opened = true;
      return result;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      throw DirectMemory.lacking(e, "choosing what to read");
    } finally {
      if (!opened) {
        child.close();
      }
    }
  }

  private Expression meant(Expression condition) {
    return wishes.table.isPresent() && !wishes.asWritten
        ? TextIndexes.bind(wishes.table.get(), condition, wishes.surroundings)
        : condition;
  }

  private Map<String, DataType> visibleTypes() {
    if (wishes.table.isEmpty() && wishes.parts.size() == 1) {
      return wishes.parts.get(0).columns();
    }
    Map<String, DataType> types = new LinkedHashMap<>();
    if (wishes.table.isPresent()) {
      for (ColumnDefinition column : wishes.table.get().columns()) {
        types.put(column.name(), column.type());
      }
      return types;
    }
    for (LoadedPart part : wishes.parts) {
      for (Map.Entry<String, DataType> column : part.columns().entrySet()) {
        DataType before = types.putIfAbsent(column.getKey(), column.getValue());
        if (before != null && !before.equals(column.getValue())) {
          throw EngineException.of(
              ErrorCode.TYPE_MISMATCH,
              "column %s has type %s in part %s and %s in others; give the table's CREATE TABLE (--schema on the command line), which decides the type",
              column.getKey(),
              column.getValue().text(),
              part.name(),
              before.text());
        }
      }
    }
    return types;
  }

  private List<String> defaultColumns(Map<String, DataType> types) {
    if (wishes.table.isPresent()) {
      return wishes.table.get().columns().stream()
          .filter(c -> c.defaultKind() == DefaultKind.DEFAULT)
          .map(ColumnDefinition::name)
          .toList();
    }
    return types.keySet().stream().filter(n -> !n.equals(GranuleReader.ROW_EXISTS)).toList();
  }

  private Expression withoutAliases(Expression condition) {
    return wishes.table.map(table -> Aliases.expand(table, condition)).orElse(condition);
  }

  /** Whether a condition may have a conversion: CAST, or a function such as toInt64. */
  private static boolean converts(Expression condition) {
    return condition instanceof Expression.FunctionCall call
            && call.name().matches("to.*|(?i:.*cast.*|JSON_VALUE)|JSONExtract.*")
        || condition.children().stream().anyMatch(Scan::converts);
  }
}
