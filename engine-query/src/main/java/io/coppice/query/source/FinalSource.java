package io.coppice.query.source;

import io.coppice.base.error.Closing;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.DistinctKeys;
import io.coppice.merge.run.FinalRanges;
import io.coppice.merge.run.FinalRanges.Piece;
import io.coppice.merge.run.FinalRead;
import io.coppice.merge.run.KeyRanges;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.SharedKeys;
import io.coppice.parts.aggregate.RewrittenStates;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.RunPiece;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.cost.TableStatistics;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.RangeRows;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.ScanRows;
import io.coppice.query.exec.WholeScanRows;
import io.coppice.query.explain.WrittenFilter;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A table read with FINAL: its rows are those that a merge of all parts would leave. Conditions
 * that hold for all rows of a key or for none are applied before the merge, and the others after
 * it. Rows whose keys no other row has are read without a merge, if they are many.
 */
public final class FinalSource implements Source {

  /** Two granules of each part are in memory, and parts may be many. */
  private static final int BATCH_ROWS = 8192;

  // Each thread of a scan has the parts of a range open, and may hold all its rows. Beyond these
  // limits RangeRows plans the memory.
  private static final long MAX_ROWS_OF_RUN = 1 << 20;
  private static final long MIN_BYTES_FOR_RUNS = 128L << 20;
  private static final long OPEN_COLUMN_BYTES = 512 << 10;

  /** Other operators choose how many runs they take at once, so those must be small. */
  private static final int MIN_AFFORDABLE_RUNS = 8;

  /** A query that may end early checks so many keys at most before its first row. */
  private static final long MAX_ROWS_CHECKED_AHEAD = 1 << 21;

  private final Context context;
  private final TableDefinition definition;
  private final MergeOptions options;
  private final TableSource plain;
  private final Optional<Expression> before;

  /**
   * @param before a condition on rows before they are merged, resolved
   */
  FinalSource(Context context, StoredTable table, TableSource plain, Optional<Expression> before) {
    this.context = context;
    this.options =
        MergeOptions.of(table.create().settings())
            .withRollups(context.engine().config().graphiteRollups());
    this.definition = plain.definition();
    this.plain = plain;
    this.before = before;
  }

  /** The table before its rows are merged. */
  public TableSource plain() {
    return plain;
  }

  /** The condition on rows before they are merged. */
  public Optional<Expression> before() {
    return before;
  }

  @Override
  public List<OutputColumn> visible() {
    return plain.visible();
  }

  @Override
  public Map<String, DataType> types() {
    return plain.types();
  }

  @Override
  public void requireProjection(PlanNode plan) {
    ProjectionChoice.require(context.settings(), plan);
  }

  @Override
  public List<List<String>> qualifiers() {
    return plain.qualifiers();
  }

  @Override
  public Optional<Expression> samplingKey() {
    return plain.samplingKey();
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return plain.textIndex(subject);
  }

  @Override
  public Expression meant(Expression condition) {
    return plain.meant(condition);
  }

  @Override
  public Optional<TableStatistics> statistics() {
    return plain.statistics();
  }

  @Override
  public OptionalLong estimatedRows() {
    return plain.estimatedRows();
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> given) throws IOException {
    Optional<Expression> filter = given.map(this::meant);
    Merged merged = new Merged(wanted, filter);
    Scan.Source.Held held = merged.scan.hold();
    List<AutoCloseable> owned = new ArrayList<>(List.of(held.lease()));
    try {
      Rows rows =
          new RowsWithResource(
              merged(merged.stored, filter, merged.over(held.parts()), held.parts()), held.lease());
      owned.set(0, rows);
      rows = merged.finish(rows);
      owned.clear();
      return rows;
    } finally {
      Closing.all(owned);
    }
  }

  /** The merged ranges lie in the runs between the granules that need no merge. */
  @Override
  public Rows openWhole(List<String> wanted, Optional<Expression> given, boolean counting)
      throws IOException {
    Optional<Expression> filter = given.map(this::meant);
    if (context.read().mayBreak()
        || Stream.concat(before.stream(), filter.stream())
            .anyMatch(
                condition ->
                    !Effects.isRepeatable(condition)
                        || Needed.columns(List.of(condition), this).isEmpty())) {
      return open(wanted, given);
    }
    Merged merged = new Merged(wanted, filter);
    Scan.Source.Held held = merged.scan.hold();
    List<AutoCloseable> owned = new ArrayList<>(List.of(held.lease()));
    try {
      Scan scan = merged.over(held.parts());
      List<Piece> pieces;
      try (PartStreams parts = openParts(scan, context.allocator())) {
        pieces = pieces(parts, held.parts(), Long.MAX_VALUE);
      }
      long threads = affordableRuns(pieces, merged.stored);
      if (isOneMerge(pieces) || threads == 0) {
        return open(wanted, given);
      }
      Map<String, List<GranuleRange>> lone = new HashMap<>();
      List<RunPiece> all = new ArrayList<>();
      for (Piece piece : pieces) {
        KeyRanges.Range range = piece.range();
        if (piece.merged()) {
          all.add(new RunPiece.Computed(range.rowCount(), to -> merged.read(scan, piece, to)));
          continue;
        }
        range
            .granules()
            .forEach(
                (part, ranges) -> {
                  lone.computeIfAbsent(part, any -> new ArrayList<>()).addAll(ranges);
                  all.add(new RunPiece.Stored(part, ranges.get(ranges.size() - 1).to()));
                });
      }
      GroupResources resources = context.groupResources();
      Runs<?> runs =
          lone(wanted, filter, held.parts())
              .granules(lone)
              .releasing(held.lease())
              .openRunsOf(all, null, context.allocator())
              .onAtMost((int) threads);
      owned.clear();
      return WholeScanRows.of(columns(wanted), runs, resources);
    } finally {
      Closing.all(owned);
    }
  }

  /** How many of the pieces can be runs at once; 0 if they should be none. */
  private long affordableRuns(List<Piece> pieces, List<String> columns) {
    long available = context.groupResources().threshold().bytes();
    long partBytes = OPEN_COLUMN_BYTES * Math.max(1, FinalRead.columns(definition, columns).size());
    long count = Integer.MAX_VALUE;
    for (Piece piece : pieces) {
      if (piece.merged()) {
        boolean fits =
            available >= MIN_BYTES_FOR_RUNS && piece.range().rowCount() <= MAX_ROWS_OF_RUN;
        count =
            Math.min(count, fits ? available / 2 / partBytes / piece.range().granules().size() : 0);
      }
    }
    return count;
  }

  /** How merged rows are read, and what is done with them. Any thread may use it. */
  private final class Merged {
    final List<String> stored;
    final Scan scan;
    private final Optional<Expression> indexed;
    private final List<UnaryOperator<Rows>> steps = new ArrayList<>();

    Merged(List<String> wanted, Optional<Expression> filter) throws IOException {
      List<Expression> late = conditions(filter, false);
      Set<String> needed = new LinkedHashSet<>();
      wanted.forEach(name -> need(name, needed));
      Needed.columns(late, FinalSource.this).forEach(name -> need(name, needed));
      stored = needed.stream().filter(name -> alias(name).isEmpty()).toList();
      Scan early = scan(stored, filter).batchRows(BATCH_ROWS).readingAhead(true);
      indexed = indexed(late);
      plain.checkLimits(stored, indexed.map(early::where).orElse(early));
      scan = filter.map(early::nearKey).orElse(early);
      List<String> names = stored;
      for (String name : needed) { // an ALIAS is computed of merged rows
        if (alias(name).isPresent()) {
          List<String> more = Stream.concat(names.stream(), Stream.of(name)).toList();
          steps.add(projection(names, more));
          names = more;
        }
      }
      if (!late.isEmpty()) {
        TypedExpression condition = Conditions.compile(context, all(late).orElseThrow(), types());
        // An ALIAS may fail for a row that the condition drops.
        steps.add(
            stored.containsAll(condition.columns()) ? 0 : steps.size(),
            rows -> new FilterRows(rows, condition, context.allocator()));
      }
      if (!names.equals(wanted)) {
        steps.add(projection(names, wanted));
      }
    }

    /** The scan of held parts, without the granules that skip indexes make needless. */
    Scan over(List<LoadedPart> held) throws IOException {
      Scan all = scan.over(held);
      if (indexed.isEmpty()) {
        return all;
      }
      BufferAllocator allocator = context.allocator();
      Map<String, List<GranuleRange>> chosen = all.chooseGranules(allocator);
      Map<String, List<GranuleRange>> candidates =
          all.where(indexed.get()).chooseObservedGranules(allocator);
      if (candidates.equals(chosen)) {
        return all;
      }
      KeyRanges keys = new KeyRanges(definition, all.markCache(), allocator);
      return all.granules(SharedKeys.with(held, chosen, candidates, acrossPartitions(), keys));
    }

    /** The wanted columns of the rows that pass, from the stored columns of all. */
    Rows finish(Rows merged) {
      Rows rows = merged;
      for (UnaryOperator<Rows> step : steps) {
        rows = step.apply(rows);
      }
      return rows;
    }

    RunPiece.Read read(Scan held, Piece piece, RunPiece.Target to) throws IOException {
      ReadProgress read = new ReadProgress(context.read().cancellation(), () -> {});
      try (Rows rows =
              finish(
                  new ScanRows(
                      columns(stored),
                      merge(held, piece, stored, context.allocator()),
                      read,
                      context.allocator()));
          BatchMemory memory = new BatchMemory(context.allocator())) {
        boolean wanted = true;
        while (wanted && rows.next()) {
          wanted = to.addColumns(rows.columnBatch(memory));
          memory.release();
        }
      }
      // Granules that two ranges share count once.
      return new RunPiece.Read(Math.min(read.rows(), piece.range().rowCount()), read.bytes());
    }
  }

  @Override
  public Optional<TableDefinition> aliasTable() {
    return Optional.of(definition);
  }

  /** Adds a column after those that it is computed from. */
  private void need(String name, Set<String> to) {
    alias(name)
        .ifPresent(
            expression -> Needed.columns(List.of(expression), this).forEach(c -> need(c, to)));
    to.add(name);
  }

  private Optional<Expression> alias(String name) {
    return definition
        .column(name)
        .filter(column -> column.defaultKind() == DefaultKind.ALIAS)
        .flatMap(ColumnDefinition::expression);
  }

  private List<OutputColumn> columns(Collection<String> names) {
    return names.stream().map(name -> new OutputColumn(name, types().get(name))).toList();
  }

  private UnaryOperator<Rows> projection(List<String> there, List<String> names) {
    List<TypedExpression> expressions = new ArrayList<>();
    for (String name : names) {
      Expression expression =
          there.contains(name)
              ? Identifier.of(name)
              : FunctionCall.of(
                  "CAST",
                  alias(name).orElseThrow(),
                  new Literal.StringLiteral(types().get(name).text()));
      expressions.add(context.compiler(types()).compile(expression));
    }
    return rows -> new ProjectRows(rows, columns(names), expressions, context.allocator());
  }

  /** The conditions that can be applied before the merge, or those that can't. */
  private List<Expression> conditions(Optional<Expression> filter, boolean early) {
    List<Expression> late = new ArrayList<>(filter.map(WrittenFilter::conjuncts).orElse(List.of()));
    // The merge drops the keys whose rows are deleted or cancel each other.
    List<Expression> taken =
        new Guards(types())
            .take(late, one -> FinalRead.byKey(definition, one, options.rollups()), true);
    return early ? taken : late;
  }

  /**
   * What skip indexes are asked of the conditions that come after the merge. None of those may
   * fail, because they then also see rows that {@link SharedKeys} has not replaced.
   */
  private Optional<Expression> indexed(List<Expression> late) {
    SafeCalls safe = new SafeCalls(types());
    List<Expression> asked = late.stream().filter(one -> !Hints.isHint(one)).toList();
    boolean usable =
        !definition.indexes().isEmpty()
            && SharedKeys.serves(definition)
            && QueryKeys.USE_SKIP_INDEXES.in(context.settings())
            && QueryKeys.USE_SKIP_INDEXES_IF_FINAL.in(context.settings())
            && asked.stream().allMatch(one -> Effects.isRepeatable(one) && safe.cannotFail(one))
            && Needed.columns(late, this).stream()
                .allMatch(name -> definition.column(name).isPresent() && alias(name).isEmpty());
    return all(asked).filter(any -> usable && !Needed.columns(asked, this).isEmpty());
  }

  private Scan scan(List<String> columns, Optional<Expression> filter) {
    Scan scan = plain.scan(FinalRead.columns(definition, columns));
    return PlanNode.Filter.both(before, all(conditions(filter, true)))
        .map(scan::where)
        .orElse(scan);
  }

  /** Reports the parts and granules that would be read. */
  public ScanReport explain(Optional<Expression> filter) throws IOException {
    Scan early = scan(List.of(), filter);
    Scan scan = indexed(conditions(filter, false)).map(early::where).orElse(early);
    return filter.map(scan::nearKey).orElse(scan).explain(context.allocator());
  }

  /** Large reads are divided by key, unless they may have to end at an exact row. */
  private Rows merged(
      List<String> columns, Optional<Expression> filter, Scan scan, List<LoadedPart> held)
      throws IOException {
    BufferAllocator allocator = context.allocator();
    PartStreams parts = openParts(scan, allocator);
    List<AutoCloseable> unused = new ArrayList<>(List.of(parts));
    try {
      // A merge writes such states anew, as every other read of them does.
      boolean rewritten = columns.stream().map(types()::get).anyMatch(RewrittenStates::differ);
      List<Piece> pieces =
          context.read().mayBreak()
              ? List.of()
              : pieces(parts, rewritten ? List.of() : held, MAX_ROWS_CHECKED_AHEAD);
      if (isOneMerge(pieces)) {
        unused.clear();
        return new ScanRows(
            columns(columns), merge(parts, columns, allocator), context.read(), allocator);
      }
      IdentityHashMap<KeyRanges.Range, Piece> ofRanges = new IdentityHashMap<>();
      pieces.forEach(piece -> ofRanges.put(piece.range(), piece));
      // A lone row is final, so the scan may drop it before it is copied. The rest is asked again.
      boolean repeatable =
          filter
              .filter(Effects::isRepeatable)
              .filter(one -> !Needed.columns(List.of(one), this).isEmpty())
              .isPresent();
      Scan lone =
          lone(columns, repeatable ? filter : all(conditions(filter, true)), held)
              .on(Runnable::run, 1)
              .batchRows(2 * BATCH_ROWS);
      return new RangeRows(
              columns(columns),
              pieces.stream().map(Piece::range).toList(),
              (range, own) ->
                  ofRanges.get(range).merged()
                      ? merge(scan, ofRanges.get(range), columns, own)
                      : lone.granules(range.granules()).open(own),
              context.workers(),
              context.read(),
              allocator)
          .inRunsIf(affordableRuns(pieces, columns) >= MIN_AFFORDABLE_RUNS);
    } finally {
      Closing.all(unused);
    }
  }

  /**
   * @param held the parts in which granules may need no merge
   */
  private List<Piece> pieces(PartStreams parts, List<LoadedPart> held, long maxRowsChecked)
      throws IOException {
    Scan scan = plain.scan(List.of()).over(held);
    boolean splits =
        !held.isEmpty()
            && QueryKeys.SPLIT_PARTS_RANGES_INTO_INTERSECTING_AND_NON_INTERSECTING_FINAL.in(
                context.settings())
            && FinalRead.keepsLoneRow(definition).isPresent();
    return FinalRanges.pieces(
        parts,
        acrossPartitions(),
        new KeyRanges(definition, scan.markCache(), context.allocator()),
        splits
            ? Optional.of(
                new DistinctKeys(
                    scan.in(context.surroundings().under(Map.of())),
                    maxRowsChecked,
                    context.workers(),
                    context.read().cancellation(),
                    context.allocator()))
            : Optional.empty());
  }

  private static boolean isOneMerge(List<Piece> pieces) {
    return pieces.size() < 2
        && pieces.stream().allMatch(piece -> piece.merged() && piece.largeParts().isEmpty());
  }

  /** The scan of granules that need no merge. */
  private Scan lone(List<String> columns, Optional<Expression> filter, List<LoadedPart> held) {
    Scan scan = plain.scan(columns).over(held);
    List<Expression> conditions =
        new ArrayList<>(FinalRead.keepsLoneRow(definition).orElse(List.of()));
    before.ifPresent(conditions::add);
    filter.ifPresent(conditions::add);
    return all(conditions).map(scan::where).orElse(scan);
  }

  private FinalRead merge(Scan scan, Piece piece, List<String> columns, BufferAllocator allocator)
      throws IOException {
    // A batch of a large part takes less time than handing it from one thread to another.
    Scan ofRange =
        scan.granules(piece.range().granules()).readingAhead(piece.largeParts().isEmpty());
    return merge(openParts(ofRange, allocator), columns, allocator)
        .around(piece.largeParts())
        .within(piece.range().bounds());
  }

  private static PartStreams openParts(Scan scan, BufferAllocator allocator) throws IOException {
    return scan.openParts(false, Integer.MAX_VALUE, allocator).orElseThrow();
  }

  private boolean acrossPartitions() {
    return !QueryKeys.DO_NOT_MERGE_ACROSS_PARTITIONS_SELECT_FINAL.in(context.settings());
  }

  private FinalRead merge(PartStreams parts, List<String> columns, BufferAllocator allocator)
      throws IOException {
    return FinalRead.of(
        parts, definition, columns, acrossPartitions(), options, context.surroundings(), allocator);
  }

  private static Optional<Expression> all(List<Expression> conditions) {
    return conditions.stream().reduce((a, b) -> FunctionCall.of("and", a, b));
  }
}
