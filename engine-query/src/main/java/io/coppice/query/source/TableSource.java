package io.coppice.query.source;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.merge.run.FinalRead;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.PartStreams;
import io.coppice.parts.scan.PartSummaries;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.cost.RowCosts;
import io.coppice.query.cost.TableStatistics;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.KeyOrder;
import io.coppice.query.exec.MergedPartRows;
import io.coppice.query.exec.MergedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.PresortedRows;
import io.coppice.query.exec.RewrittenRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.RunRows;
import io.coppice.query.exec.ScanRows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import io.coppice.query.exec.TopScanRows;
import io.coppice.query.exec.WholeScanRows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/** A MergeTree table as a source. Conditions go into its scan, which skips granules by them. */
public final class TableSource implements Source {

  /** About what a column of an open part takes, with its buffers and a batch. */
  private static final long OPEN_COLUMN_BYTES = 1 << 20;

  /** Parts are read ahead only if the memory would do for so many. */
  private static final int MIN_PARTS_AHEAD = 8;

  private static final long BATCH_BYTES = 8 << 20;

  private final Context context;
  private final StoredTable table;
  private final List<ColumnDefinition> columns;
  private final Map<String, DataType> types = new LinkedHashMap<>();
  private final List<List<String>> qualifiers;
  private Optional<TableStatistics> statistics = Optional.empty();
  private boolean askedForStatistics;

  public TableSource(Context context, StoredTable table, Optional<String> alias) {
    this.context = context;
    this.table = table;
    this.columns = table.definition().columns();
    for (ColumnDefinition column : columns) {
      if (column.defaultKind() != DefaultKind.EPHEMERAL) {
        types.put(column.name(), column.type());
      }
    }
    Scan.virtualColumns(table.definition()).forEach(types::putIfAbsent);
    String name = table.name().table();
    this.qualifiers =
        alias
            .map(a -> List.of(List.of(a)))
            .orElseGet(() -> List.of(List.of(database(), name), List.of(name)));
  }

  private TableSource(TableSource other) {
    this.context = other.context;
    this.table = other.table;
    this.columns = other.columns;
    this.types.putAll(other.types);
    this.qualifiers = other.qualifiers;
  }

  @Override
  public Source withSubcolumns(Map<String, DataType> subcolumns) {
    TableSource wider = new TableSource(this);
    wider.types.putAll(subcolumns);
    return wider;
  }

  @Override
  public List<OutputColumn> visible() {
    return columns.stream()
        .filter(column -> inAsterisk(column.defaultKind()))
        .sorted(Comparator.comparing(ColumnDefinition::defaultKind))
        .map(column -> new OutputColumn(column.name(), column.type()))
        .toList();
  }

  private boolean inAsterisk(DefaultKind kind) {
    return switch (kind) {
      case ALIAS -> QueryKeys.ASTERISK_INCLUDE_ALIAS_COLUMNS.in(context.settings());
      case MATERIALIZED -> QueryKeys.ASTERISK_INCLUDE_MATERIALIZED_COLUMNS.in(context.settings());
      default -> kind == DefaultKind.DEFAULT;
    };
  }

  @Override
  public Map<String, DataType> types() {
    return types;
  }

  @Override
  public void requireProjection(PlanNode plan) {
    ProjectionChoice.require(context.settings(), plan);
  }

  @Override
  public List<List<String>> qualifiers() {
    return qualifiers;
  }

  @Override
  public OptionalLong rowCount() {
    return table.rowCount();
  }

  @Override
  public OptionalLong estimatedRows() {
    return OptionalLong.of(table.estimatedRows());
  }

  @Override
  public Optional<TableStatistics> statistics() {
    if (!askedForStatistics
        && QueryKeys.USE_STATISTICS.in(context.settings())
        && !context.read().mayStoreRows()) {
      statistics = TableSample.of(context, this, table);
    }
    askedForStatistics = true;
    return statistics;
  }

  @Override
  public boolean limitsPartitions() {
    return TableKeys.MAX_PARTITIONS_TO_READ.in(table.create().settings()) > 0;
  }

  @Override
  public boolean hasRowsOf(Source other) {
    return other instanceof TableSource same
        && table.equals(same.table)
        && context.settings().equals(same.context.settings());
  }

  /** The granules of all parts. */
  public long granuleCount() {
    return table.parts().stream().mapToLong(LoadedPart::granuleCount).sum();
  }

  @Override
  public boolean summarizes(
      Optional<Expression> filter, List<Expression> keys, List<FunctionCall> calls) {
    return SummaryPlan.of(context, this, filter, keys, calls).isPresent();
  }

  @Override
  public Optional<PlanNode> projected(PlanNode node, PlanNode.Read read, List<String> used) {
    return readsDeleted() ? Optional.empty() : ProjectionChoice.of(context, this, node, read, used);
  }

  @Override
  public Optional<TableDefinition> storedTable() {
    return Optional.of(definition());
  }

  @Override
  public Optional<TextIndex> textIndex(Expression subject) {
    return TextIndexes.on(definition(), subject);
  }

  @Override
  public Expression meant(Expression condition) {
    return TextIndexes.bind(definition(), condition, context.surroundings());
  }

  @Override
  public Rows openOrdered(List<String> names, Optional<Expression> filter, ReadOrder order)
      throws IOException {
    if (order.keyOrder().isEmpty()) {
      return top(names, filter, order);
    }
    List<SortKey> keys = order.keysAmong(names);
    Optional<Rows> merged =
        mergeParts(names, filter, order.keyOrder().orElseThrow(), keys, order.limit());
    return merged.isPresent() ? merged.get() : sorted(names, filter, keys, order.limit());
  }

  private Rows sorted(
      List<String> names, Optional<Expression> filter, List<SortKey> keys, long limit)
      throws IOException {
    SortRows.Resources resources = context.sortResources();
    return new SortRows(open(names, filter), keys, limit, resources);
  }

  private Rows top(List<String> names, Optional<Expression> filter, ReadOrder order)
      throws IOException {
    List<OutputColumn> read =
        names.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    if (filter.isPresent() && never(Conditions.compile(context, filter.get(), types))) {
      return FixedRows.empty(read, context.allocator());
    }
    List<TypedExpression> keys =
        order.expressions().stream().map(context.compiler(types)::compile).toList();
    Scan scan = filter.map(scan(names)::where).orElseGet(() -> scan(names));
    checkLimits(names, scan);
    return RewrittenRows.of(
        new TopScanRows(
            probed(order).map(scan::notingBounds).orElse(scan).openTasks(context.allocator()),
            read,
            keys,
            order.keys(),
            probed(order),
            order.limit(),
            context.workers(),
            context.read(),
            context.allocator()),
        context.allocator());
  }

  private static boolean never(TypedExpression condition) {
    return condition.constantValue().isPresent() && condition.filter(Batches.bare(1)).isEmpty();
  }

  /** The first key of a top-N, if it is a stored column that is cheap to read ahead of others. */
  public Optional<String> probed(ReadOrder order) {
    if (!(order.expressions().get(0) instanceof Identifier key)) {
      return Optional.empty();
    }
    return definition()
        .column(key.name())
        .filter(column -> column.defaultKind() != DefaultKind.ALIAS)
        .filter(column -> ArrowMapping.field("", column.type()).getChildren().isEmpty())
        .filter(column -> column.type().bare() != PlainType.STRING)
        .map(ColumnDefinition::name);
  }

  /**
   * The rows for which a condition holds, merged from parts by their key. Empty if there are too
   * many parts, or if the condition is on no column.
   *
   * @param wanted how many rows of the order are taken at most
   */
  private Optional<Rows> mergeParts(
      List<String> names,
      Optional<Expression> filter,
      KeyOrder order,
      List<SortKey> keys,
      long wanted)
      throws IOException {
    boolean ofRows =
        filter
            .map(condition -> !Conditions.compile(context, condition, types).columns().isEmpty())
            .orElse(true);
    if (!ofRows || context.read().mayBreak()) {
      return Optional.empty();
    }
    // Without a condition the first rows of parts are the ones wanted: few are read then.
    boolean few = filter.isEmpty() && wanted < Threshold.SCAN_BATCH_ROWS.size();
    Scan scan = filter.map(scan(names)::where).orElseGet(() -> scan(names));
    checkLimits(names, scan);
    // A sort can spill, and a merge cannot.
    long affordable =
        context.allocator().getHeadroom() / 2 / OPEN_COLUMN_BYTES / Math.max(1, names.size());
    int maxParts =
        wanted < Long.MAX_VALUE
            ? Threshold.SCAN_MERGED_PARTS.size()
            : (int) Math.max(1, Threshold.SCAN_MERGED_PARTS.cap(affordable));
    // With a limit few rows may be needed, and reading ahead takes another batch of each part.
    boolean ahead =
        wanted == Long.MAX_VALUE
            && affordable / 4 >= Math.max(MIN_PARTS_AHEAD, table.parts().size());
    Optional<PartStreams> parts =
        scan.batchRows(few ? (int) Math.max(1, wanted) : Batches.affordableRows())
            .readingAhead(ahead)
            .openParts(order.reversed(), maxParts, context.allocator());
    if (parts.isEmpty()) {
      return Optional.empty();
    }
    List<OutputColumn> read =
        names.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    if (ahead
        && !order.reversed()
        && Threshold.SCAN_BATCH_ROWS.isExceededBy(parts.get().report(0).rowsChosen())) {
      Rows merged =
          new MergedPartRows(
              parts.get(),
              read,
              keys.subList(0, order.elements()),
              context.sortResources(),
              context.read());
      if (order.elements() < keys.size()) {
        merged = new PresortedRows(merged, keys, order.elements(), wanted, context::sortResources);
      }
      return Optional.of(
          new RunRows(
              RewrittenRows.of(merged, context.allocator()),
              true,
              context.workers(),
              context.read(),
              context.allocator()));
    }
    return Optional.of(
        RewrittenRows.of(
            new MergedRows(
                parts.get(),
                read,
                keys,
                order,
                wanted,
                context::sortResources,
                context.read(),
                context.allocator()),
            context.allocator()));
  }

  /** The summaries of the parts; empty if a part has none. */
  Optional<PartSummaries> summaries(List<String> wanted) throws IOException {
    return scan(List.of()).summaries(wanted, context.allocator());
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    List<String> names = List.copyOf(wanted);
    List<OutputColumn> read =
        names.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    Optional<TypedExpression> compiled =
        filter.map(condition -> Conditions.compile(context, condition, types));
    if (compiled.isPresent() && compiled.get().columns().isEmpty()) {
      // A condition on nothing that is stored is no matter of the scan.
      boolean constant = compiled.get().constantValue().isPresent();
      if (never(compiled.get())) {
        return FixedRows.empty(read, context.allocator());
      }
      Rows all = rows(read, scan(names));
      return constant ? all : new FilterRows(all, compiled.get(), context.allocator());
    }
    Scan scan = filter.map(scan(names)::where).orElseGet(() -> scan(names));
    return rows(read, scan);
  }

  /** Refuses a scan of these columns that the settings forbid. */
  void checkLimits(List<String> names, Scan scan) throws IOException {
    ReadLimits.check(context, table, names.size(), scan);
  }

  private Rows rows(List<OutputColumn> read, Scan scan) throws IOException {
    checkLimits(read.stream().map(OutputColumn::name).toList(), scan);
    return RewrittenRows.of(
        ScanRows.open(read, scan, context.read(), context.allocator()), context.allocator());
  }

  @Override
  public Rows openWhole(List<String> wanted, Optional<Expression> filter, boolean counting)
      throws IOException {
    Optional<TypedExpression> compiled =
        filter.map(condition -> Conditions.compile(context, condition, types));
    boolean ofRows = compiled.map(condition -> !condition.columns().isEmpty()).orElse(true);
    if (!ofRows || context.read().mayBreak()) {
      return open(wanted, filter);
    }
    Scan scan = filter.map(scan(wanted)::where).orElseGet(() -> scan(wanted));
    checkLimits(wanted, scan);
    long filterNanos = RowCosts.of(compiled.stream().toList());
    List<OutputColumn> read =
        wanted.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    GroupResources resources = context.groupResources();
    return WholeScanRows.of(
        read,
        scan.counting(counting).openRuns(null, context.allocator()).costing(filterNanos),
        resources);
  }

  @Override
  public Optional<Expression> samplingKey() {
    return table.create().sampleBy();
  }

  /** Whether {@code final = 1} applies, which it does to the engines that have FINAL. */
  @Override
  public boolean isFinalBySetting() {
    return QueryKeys.FINAL.in(context.settings()) && FinalRead.serves(definition());
  }

  @Override
  public Source merged(Optional<Expression> before) {
    if (!FinalRead.serves(definition())) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_FINAL,
          "table %s: its engine %s never combines rows, so FINAL does not apply; leave it out",
          table.name().text(),
          definition().kind().engine());
    }
    return new FinalSource(context, table, this, before);
  }

  /** Reports the parts and granules that a read with this condition would take. */
  public ScanReport explain(List<String> wanted, Optional<Expression> filter, boolean counting)
      throws IOException {
    Optional<TypedExpression> compiled =
        filter.map(condition -> Conditions.compile(context, condition, types));
    boolean ofRows = compiled.filter(c -> !c.columns().isEmpty()).isPresent();
    Scan scan = ofRows ? scan(wanted).where(filter.orElseThrow()) : scan(wanted);
    return scan.counting(counting).explain(context.allocator());
  }

  /** The compressed bytes of each column in all parts. Compact parts have no sizes by column. */
  public Map<String, Long> columnBytes() throws IOException {
    Map<String, Long> bytes = new HashMap<>();
    for (LoadedPart loaded : table.parts()) {
      if (loaded.compact()) {
        continue;
      }
      PartSizes.columns(loaded, context.allocator())
          .forEach((name, size) -> bytes.merge(name, size.data().compressed(), Long::sum));
    }
    return bytes;
  }

  public TableDefinition definition() {
    return table.definition();
  }

  public String database() {
    return table.name().database().orElse(context.database());
  }

  public String name() {
    return table.name().table();
  }

  Scan scan(List<String> names) {
    Workers workers = context.workers();
    return context
        .read()
        .meter()
        .observing(table.scan(), name())
        .on(workers.executor(), workers.threads())
        .columns(names)
        .batchRows(Batches.affordableRows())
        .batchBytes(Heap.batchBytes(BATCH_BYTES))
        .database(database())
        .in(context.surroundings())
        .skipIndexes(QueryKeys.USE_SKIP_INDEXES.in(context.settings()))
        .partOf(context.read().scans())
        .usingColumnCache(QueryKeys.USE_COLUMNS_CACHE.in(context.settings()))
        .usingGranuleBounds(usesGranuleBounds())
        .deleted(readsDeleted())
        .usingConditionCache(
            !readsDeleted() && QueryKeys.USE_QUERY_CONDITION_CACHE.in(context.settings()));
  }

  /** Bounds change the batches of a scan, on which the order of stored rows may depend. */
  boolean usesGranuleBounds() {
    return QueryKeys.COPPICE_USE_GRANULE_BOUNDS.in(context.settings())
        && QueryKeys.USE_SKIP_INDEXES.in(context.settings())
        && !context.read().mayStoreRows();
  }

  /** Projections and the cache of conditions need not know the rows that a DELETE has marked. */
  private boolean readsDeleted() {
    return !QueryKeys.APPLY_DELETED_MASK.in(context.settings());
  }
}
