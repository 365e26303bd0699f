package io.coppice.query.physical;

import io.coppice.base.error.Closing;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.write.Workers;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.WindowPlan;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.context.SizeLimit;
import io.coppice.query.exec.DistinctRows;
import io.coppice.query.exec.FallbackRows;
import io.coppice.query.exec.FillRows;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.ForwardedRows;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.GroupRows;
import io.coppice.query.exec.GroupingSetRows;
import io.coppice.query.exec.LimitByRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.PartitionTopRows;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.RunRows;
import io.coppice.query.exec.SemiJoinRows;
import io.coppice.query.exec.SharedRows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import io.coppice.query.exec.TiesRows;
import io.coppice.query.exec.Totals;
import io.coppice.query.exec.UnionRows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.RepeatedGroups;
import io.coppice.query.plan.RepeatedRows;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import io.coppice.query.source.RowsSource;
import io.coppice.query.source.SummaryPlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds the operators of a logical plan. It decides nothing that EXPLAIN shows. */
public final class PhysicalPlanner {
  private final Context context;
  private final PlanMeters meters;
  private final JoinFilters filters;
  private final PipelinePlanner pipelines;
  private final LimitCount limited = new LimitCount();
  private final Demands demands = new Demands();

  /** The totals of the plan that is being opened, by the identity of their nodes. */
  private final List<Map.Entry<PlanNode, Totals>> totals = new ArrayList<>();

  /** The rows of the sources that are queries with totals. */
  private final Map<PlanNode, Rows> totalledSources = new IdentityHashMap<>(2);

  /** The aggregation that each use of a repeated one reads, and the rows of those that are open. */
  private Map<PlanNode, PlanNode.Aggregate> origins = Map.of();

  /** The same for joins and windows, whose uses may also run by themselves. */
  private Map<PlanNode, PlanNode> rowOrigins = Map.of();

  private final Map<PlanNode, SharedRows> shared = new IdentityHashMap<>();

  private final KeptGroups earlier;

  public PhysicalPlanner(Context context) {
    this(context, new KeptGroups());
  }

  /**
   * @param earlier groups that need not be computed again; borrowed
   */
  public PhysicalPlanner(Context context, KeptGroups earlier) {
    this.earlier = earlier;
    this.context = context;
    this.meters = new PlanMeters(context);
    this.filters = new JoinFilters(context);
    this.pipelines = new PipelinePlanner(context, meters, filters, this::rows, this::sharesRows);
  }

  /** The rows of a plan; the caller closes them. */
  public Rows open(PlanNode plan) throws IOException {
    try {
      limited.of(plan);
      demands.add(plan);
      meters.add(plan);
      filters.opening(plan);
      keepTotals(plan);
      if (QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(context.settings())) {
        origins = RepeatedGroups.of(plan);
        origins.keySet().forEach(filters::exclude);
        // Kept rows come in other runs, which changes float sums and the order of many groups.
        rowOrigins = context.read().mayStoreRows() ? Map.of() : RepeatedRows.of(plan, origins);
      }
      Rows rows = rows(plan);
      return new QueryRows(rows, () -> hasTotals() ? totals(plan) : rows.totals(), held(), limited);
    } catch (IOException | RuntimeException | Error e) {
      Closing.all(held());
      throw e;
    }
  }

  /** As {@link #open(PlanNode)}. If the rows have totals, the owner gets them and closes them. */
  public Rows open(PlanNode plan, Consumer<Rows> owner) throws IOException {
    Rows rows = open(plan);
    if (!hasTotals()) {
      return rows;
    }
    owner.accept(rows);
    return new ForwardedRows(rows) {
      @Override
      public Optional<Rows> totals() {
        return Optional.empty();
      }

      @Override
      public void close() {}
    };
  }

  private boolean hasTotals() {
    return !totals.isEmpty() || !totalledSources.isEmpty();
  }

  private void keepTotals(PlanNode node) {
    if (node instanceof PlanNode.Read read) {
      read.source().keepTotals(rows -> totalledSources.put(node, rows));
    } else if (node instanceof PlanNode.Opaque opaque) {
      opaque.source().keepTotals(rows -> totalledSources.put(node, rows));
    } else if (!(node instanceof PlanNode.Aggregate)) {
      node.inputs().forEach(this::keepTotals);
    }
  }

  private List<AutoCloseable> held() {
    List<AutoCloseable> held = new ArrayList<>(shared.values());
    held.addAll(totalledSources.values());
    totals.forEach(known -> held.add(known.getValue()));
    return held;
  }

  /**
   * The row of totals of a node. It is computed on as the other rows are, but nothing filters it.
   * An aggregation ends it. A join puts those of its sides together, whatever their keys are.
   */
  @SuppressWarnings("ReferenceEquality")
  private Optional<Rows> totals(PlanNode node) throws IOException {
    if (totalledSources.containsKey(node)) {
      return totalledSources.get(node).totals();
    }
    for (Map.Entry<PlanNode, Totals> known : totals) {
      if (known.getKey() == node) {
        return Optional.of(known.getValue().row());
      }
    }
    if (node instanceof PlanNode.Union union) {
      for (PlanNode input : union.inputs()) {
        Optional<Rows> row = totals(input);
        if (row.isPresent()) {
          return Optional.of(
              over(
                  row.get(),
                  one -> new NamedRows(converted(one, union.columns()), union.columns())));
        }
      }
    }
    if (node instanceof PlanNode.Join join) {
      Optional<Rows> left = totals(join.left());
      Map<String, Expression> values = TotalsRow.values(left);
      Optional<Rows> right = totals(join.right());
      values.putAll(TotalsRow.values(right));
      return left.or(() -> right).map(any -> TotalsRow.of(join.columns(), values, context));
    }
    if (!(node instanceof PlanNode.Unary unary) || node instanceof PlanNode.Aggregate) {
      return Optional.empty();
    }
    Optional<Rows> row = totals(unary.input());
    if (row.isPresent() && PipelinePlanner.needs(node)) {
      return firstRow(unary, row.get());
    }
    boolean computes =
        node instanceof PlanNode.Project
            || node instanceof PlanNode.Trim
            || node instanceof PlanNode.SemiJoin
            || node instanceof PlanNode.Window;
    return row.isPresent() && computes
        ? Optional.of(over(row.get(), one -> operator(unary, one)))
        : row;
  }

  /** The first row that a node of a pipeline makes of an input, which is taken over. */
  private Optional<Rows> firstRow(PlanNode.Unary node, Rows input) throws IOException {
    Source source = new RowsSource(context, input, Optional.empty());
    try (Pipeline pipeline = new Pipeline(context, PlanNode.Read.of(source, ""), source)) {
      pipelines.extend(node, pipeline);
      Map<String, Expression> values =
          TotalsRow.values(Optional.of(pipeline.open(List.of(), Optional.empty())));
      return values.isEmpty() && !node.columns().isEmpty()
          ? Optional.empty()
          : Optional.of(TotalsRow.of(node.columns(), values, context));
    }
  }

  private Rows totalled(PlanNode.Totals node) throws IOException {
    Optional<TypedExpression> counted =
        node.counted().map(one -> Conditions.compile(context, one, node.types()));
    // The totals need the aggregation's own operator, so their work counts as its work.
    Meter meter = meters.of(node.input());
    try (Meter.Span span = meter.enter()) {
      Totals all =
          new Totals(
              (GroupRows) piped((PlanNode.Aggregate) node.input()),
              node.columns(),
              counted,
              context.allocator());
      totals.add(Map.entry(node, all));
      return limited(SizeLimit.GROUP_BY, MeasuredRows.of(all.groups(), meter));
    }
  }

  /** A use runs by itself if a LIMIT or the keys of a join can spare some of its work. */
  private boolean sharesRows(PlanNode use) {
    PlanNode origin = rowOrigins.get(use);
    return origin != null
        && (shared.containsKey(origin)
            || Stream.of(use, origin)
                .noneMatch(one -> demands.mayEndEarly(one) || filters.reach(one)));
  }

  @SuppressWarnings("ReferenceEquality") // each use is a node of its own
  private Rows sharedRows(PlanNode use) throws IOException {
    PlanNode origin = rowOrigins.get(use);
    if (!shared.containsKey(origin)) {
      int uses = (int) rowOrigins.values().stream().filter(one -> one == origin).count();
      GroupResources resources = context.groupResources();
      rowOrigins.remove(origin); // so that it is computed
      shared.put(origin, new SharedRows(rows(origin), uses, resources));
      rowOrigins.put(origin, origin);
    }
    Meter meter = use == origin ? Meter.NONE : meters.of(use);
    meter.note("Rows of an earlier use");
    return MeasuredRows.of(shared.get(origin).open(use.columns()), meter);
  }

  private Rows rows(PlanNode node) throws IOException {
    if (sharesRows(node)) {
      return sharedRows(node);
    }
    Meter meter = meters.of(node);
    try (Meter.Span span = meter.enter()) {
      // A pipeline measures its own operators.
      Rows rows = MeasuredRows.of(operator(node), PipelinePlanner.needs(node) ? Meter.NONE : meter);
      limited.opened(node, rows);
      return computes(node)
          ? new RunRows(
              rows,
              demands.mayEndEarly(node),
              context.workers(),
              context.read(),
              context.allocator())
          : rows;
    }
  }

  /** Whether a node does enough for each batch that the workers should compute it ahead. */
  private static boolean computes(PlanNode node) {
    if (node instanceof PlanNode.Project project) {
      return project.items().stream()
          .map(PlanNode.Project.Item::compiled)
          .anyMatch(TypedExpression.FunctionResult.class::isInstance);
    }
    return node instanceof PlanNode.Filter
        || node instanceof PlanNode.Window
        || PipelinePlanner.needs(node);
  }

  private Rows operator(PlanNode node) throws IOException {
    if (PipelinePlanner.needs(node)) {
      try (Pipeline pipeline = pipelines.of(node)) {
        return pipeline.open(List.of(), Optional.empty());
      }
    }
    if (node instanceof PlanNode.Totals totalled) {
      return totalled(totalled);
    }
    if (node instanceof PlanNode.Read read) {
      Optional<Expression> condition = filters.applied(read).condition();
      return read.order().isPresent()
          ? read.source().openOrdered(read.names(), condition, read.order().get())
          : read.source().open(read.names(), condition);
    }
    if (node instanceof PlanNode.Opaque opaque) {
      return opaque.source().openAll();
    }
    if (node instanceof PlanNode.Exchange exchange) {
      return exchange.shards().open(exchange.select(), exchange.columns(), exchange.order());
    }
    if (node instanceof PlanNode.Aggregate groups) {
      Optional<Rows> kept = earlier.open(groups);
      if (kept.isPresent()) {
        return kept.get();
      }
      return origins.containsKey(groups) ? repeated(groups) : groups(groups);
    }
    if (node instanceof PlanNode.Union union) {
      return union(union);
    }
    PlanNode.Unary unary = (PlanNode.Unary) node;
    return over(rows(unary.input()), input -> operator(unary, input));
  }

  private Rows groups(PlanNode.Aggregate node) throws IOException {
    // A rule may rewrite its calls.
    return limited(SizeLimit.GROUP_BY, new NamedRows(aggregate(node), node.columns()));
  }

  @SuppressWarnings("ReferenceEquality") // each use is a node of its own
  private Rows repeated(PlanNode.Aggregate use) throws IOException {
    PlanNode.Aggregate origin = origins.get(use);
    if (!shared.containsKey(origin)) {
      int uses = (int) origins.values().stream().filter(one -> one == origin).count();
      GroupResources resources = context.groupResources();
      shared.put(origin, new SharedRows(groups(origin), uses, resources));
    }
    return shared.get(origin).open(use.columns());
  }

  /** An operator over an input, which is closed if the operator can't be made. */
  private static Rows over(Rows input, UnaryOperator<Rows> operator) throws IOException {
    try {
      return operator.apply(input);
    } catch (RuntimeException | Error e) {
      input.close();
      throw e;
    }
  }

  private Rows operator(PlanNode.Unary node, Rows input) {
    int width = input.columns().size();
    if (node instanceof PlanNode.Subquery) {
      return input;
    }
    if (node instanceof PlanNode.Filter filter) {
      TypedExpression condition = Conditions.compile(context, filter.condition(), input.types());
      return new FilterRows(input, condition, context.allocator());
    }
    if (node instanceof PlanNode.Project project) {
      List<TypedExpression> compiled =
          project.items().stream().map(PlanNode.Project.Item::compiled).toList();
      return new ProjectRows(input, project.columns(), compiled, context.allocator());
    }
    if (node instanceof PlanNode.Distinct distinct) {
      return limited(SizeLimit.DISTINCT, distinct(distinct, input));
    }
    if (node instanceof PlanNode.Sort sort) {
      boolean sortsAll = sort.limit() == Long.MAX_VALUE && sort.sortedKeys() < sort.keys().size();
      Rows held = sortsAll ? firstRows(sort, limited(SizeLimit.SORT, input)) : input;
      return SortRows.of(
          held, sort.keys(), sort.sortedKeys(), sort.limit(), context::sortResources);
    }
    if (node instanceof PlanNode.LimitBy by) {
      int[] keys = numbers(by.by());
      Rows candidates = LimitByRows.candidates(input, keys, by.wanted(), context.groupResources());
      return new LimitByRows(candidates, keys, by.limit(), by.offset(), context.allocator());
    }
    if (node instanceof PlanNode.Limit limit) {
      return limit.ties().isPresent()
          ? new TiesRows(
              input,
              numbers(limit.ties().get()),
              limit.limit(),
              limit.offset(),
              width,
              context.allocator())
          : new LimitRows(input, limit.limit(), limit.offset(), width, context.allocator());
    }
    if (node instanceof PlanNode.Window window) {
      return new WindowPlan(context, input.types(), window.kept(), window.calls())
          .open(input, window.columns(), window.top(), window.sortedKeys());
    }
    if (node instanceof PlanNode.SemiJoin join) {
      TypedExpression test = context.compiler(input.types()).compile(join.test());
      return new SemiJoinRows(
          input,
          join.columns(),
          ((TypedExpression.FunctionResult) test).arguments().get(0),
          ValueSet.spilledIn(test).orElseThrow(),
          context.joinResources());
    }
    if (node instanceof PlanNode.Fill fill) {
      return new FillRows(
          input,
          fill.spec(),
          context.blockRows(),
          context.read()::refuseIfCancelled,
          context.allocator());
    }
    if (node instanceof PlanNode.Trim trim) {
      return new LimitRows(input, Long.MAX_VALUE, 0, trim.columnCount(), context.allocator());
    }
    throw new AssertionError("a plan node of " + node.getClass());
  }

  /**
   * Threads can share all work of a DISTINCT as that of a GROUP BY, which gives no row before it
   * has all.
   */
  private Rows distinct(PlanNode.Distinct node, Rows input) {
    GroupResources resources = context.groupResources();
    if (!demands.allowsGrouping(node) || SizeLimit.DISTINCT.isSet(context.settings())) {
      int[] keys = IntStream.range(0, node.columnCount()).toArray();
      return new DistinctRows(LimitByRows.candidates(input, keys, 1, resources), keys, resources);
    }
    Rows placed = new NamedRows(input, FillRows.byPlace(input.columns()));
    ExpressionCompiler compiler = context.compiler(placed.types());
    List<TypedExpression> keys =
        placed.columns().stream()
            .map(column -> compiler.compile(Identifier.of(column.name())))
            .toList();
    return new GroupRows(
        GroupRows.ofRows(placed, keys, List.of(), resources), input.columns(), List.of());
  }

  /** The input of a sort, without rows that a LIMIT BY over it is sure to drop. */
  private Rows firstRows(PlanNode.Sort sort, Rows input) {
    Optional<PlanNode.LimitBy> by = demands.limitOver(sort);
    if (by.isEmpty()) {
      return input;
    }
    Map<Boolean, List<SortKey>> isBy =
        sort.keys().stream()
            .collect(Collectors.partitioningBy(key -> by.get().by().contains(key.column())));
    PartitionTopRows.Top top = new PartitionTopRows.Top((int) by.get().wanted(), false);
    return new PartitionTopRows(
        input, isBy.get(true), isBy.get(false), top, context.windowResources());
  }

  private Rows limited(SizeLimit limit, Rows rows) {
    return limit.over(rows, context.settings());
  }

  private static int[] numbers(List<Integer> columns) {
    return columns.stream().mapToInt(Integer::intValue).toArray();
  }

  /** The aggregation reads a source itself, so that the scan's threads can do its work. */
  private Rows aggregate(PlanNode.Aggregate node) throws IOException {
    if (node.input() instanceof PlanNode.GroupingSets sets
        && sets.kind() == Select.Subtotals.Kind.GROUPING_SETS) {
      return over(piped(node), groups -> new FallbackRows(groups, ofNoRows(node, sets)));
    }
    if (PipelinePlanner.ends(node.input()) || node.order().isPresent()) {
      return piped(node);
    }
    if (!(node.input() instanceof PlanNode.Read read)) {
      AggregatePlan groups = compiled(node, node.input().types());
      try (Source input = new RowsSource(context, rows(node.input()), Optional.empty())) {
        return groups.open(input, Optional.empty());
      }
    }
    AggregatePlan groups = compiled(node, read.source().types());
    // Parts may have changed since the plan was made, or lack a file; then their rows are read.
    Optional<Rows> known =
        switch (node.method()) {
          case ROWS -> Optional.empty();
          case ROW_COUNT -> read.source().rowCount().stream().mapToObj(groups::counted).findFirst();
          case SUMMARIES -> summaries(node, read);
        };
    return known.isPresent()
        ? known.get()
        : groups.open(meters.source(read), filters.applied(read).condition());
  }

  private Rows piped(PlanNode.Aggregate node) throws IOException {
    if (node.input() instanceof PlanNode.Read read && read.order().isPresent()) {
      return compiled(node, read.source().types())
          .openInOrder(meters.source(read), read.condition(), read.order().get());
    }
    AggregatePlan groups = compiled(node, node.input().types());
    if (node.input() instanceof PlanNode.GroupingSets sets && byAllKeys(node, sets)) {
      return subtotals(groups, sets);
    }
    try (Pipeline input = pipelines.of(node.input())) {
      return groups.open(input, Optional.empty());
    }
  }

  /** Whether an aggregation groups by just what the sets make, and aggregates only their input. */
  private static boolean byAllKeys(PlanNode.Aggregate node, PlanNode.GroupingSets sets) {
    List<Expression> made =
        sets.made().stream().<Expression>map(column -> Identifier.of(column.name())).toList();
    return node.keys().equals(made)
        && sets.expressions().stream().allMatch(Effects::isRepeatable)
        && node.calls().stream().noneMatch(call -> Expressions.any(call, made::contains));
  }

  private Rows subtotals(AggregatePlan groups, PlanNode.GroupingSets sets) throws IOException {
    List<TypedExpression> keys = pipelines.keys(sets);
    Pipeline.Operator repeating = meters.operator(sets, pipelines.repeating(sets, keys));
    try (Pipeline input = pipelines.of(sets.input())) {
      Optional<Rows> merged =
          groups.openSubtotals(
              input,
              keys,
              sets.sets(),
              rows -> repeating.over(rows, Workers.NONE, context.read().cancellation()::check),
              meters.of(sets));
      if (merged.isPresent()) {
        return merged.get();
      }
      pipelines.extend(sets, input);
      return groups.open(input, Optional.empty());
    }
  }

  /** An empty grouping set has its row even if the input has none. */
  private Rows ofNoRows(PlanNode.Aggregate node, PlanNode.GroupingSets sets) {
    AggregatePlan functions = new AggregatePlan(context, sets.types(), List.of());
    List<GroupRows.Aggregate> aggregates = node.calls().stream().map(functions::resolved).toList();
    Rows one =
        new GroupRows(
            GroupRows.ofRows(
                FixedRows.empty(List.of(), context.allocator()),
                List.of(),
                aggregates,
                context.allocator()),
            List.of(),
            aggregates);
    List<OutputColumn> results = node.columns().subList(node.keys().size(), node.columns().size());
    Map<Integer, List<Integer>> empty = new TreeMap<>();
    IntStream.range(0, sets.sets().size())
        .filter(i -> sets.sets().get(i).isEmpty())
        .forEach(i -> empty.put(i + 1, List.of()));
    List<OutputColumn> columns = new ArrayList<>(results);
    columns.addAll(node.columns().subList(0, node.keys().size()));
    List<TypedExpression> keys =
        sets.expressions().stream().map(context.compiler(sets.input().types())::compile).toList();
    Rows rows =
        new GroupingSetRows(
            new NamedRows(one, results), columns, keys, empty, () -> {}, context.allocator());
    ExpressionCompiler compiler = context.compiler(node.types());
    return new ProjectRows(
        rows,
        node.columns(),
        node.columns().stream()
            .map(column -> compiler.compile(Identifier.of(column.name())))
            .toList(),
        context.allocator());
  }

  private AggregatePlan compiled(PlanNode.Aggregate node, Map<String, DataType> types) {
    AggregatePlan groups = new AggregatePlan(context, types, node.keys());
    node.calls().forEach(groups::rewrite);
    return groups;
  }

  private Optional<Rows> summaries(PlanNode.Aggregate node, PlanNode.Read read) throws IOException {
    int keyCount = node.keys().size();
    return SummaryPlan.of(context, read.source(), read.condition(), node.keys(), node.calls())
        .orElseThrow()
        .open(
            node.columns().subList(0, keyCount),
            node.columns().stream().skip(keyCount).map(OutputColumn::name).toList());
  }

  private Rows union(PlanNode.Union union) throws IOException {
    if (union.inputs().isEmpty()) {
      return FixedRows.empty(union.columns(), context.allocator());
    }
    List<Rows> parts = new ArrayList<>();
    try {
      for (PlanNode input : union.inputs()) {
        parts.add(over(rows(input), rows -> converted(rows, union.columns())));
      }
      Rows all =
          union.order().isEmpty() || parts.size() == 1
              ? new UnionRows(parts, context.allocator())
              : SortRows.merging(parts, union.order(), context.sortResources());
      return new NamedRows(all, union.columns());
    } catch (IOException | RuntimeException | Error e) {
      Closing.all(parts);
      throw e;
    }
  }

  /** The rows with their columns as other types. */
  public Rows converted(Rows rows, List<OutputColumn> to) {
    boolean same = true;
    for (int i = 0; i < to.size(); i++) {
      same &= rows.columns().get(i).type().equals(to.get(i).type());
    }
    if (same) {
      return rows;
    }
    // Columns may share a name; they are told apart by their places.
    List<OutputColumn> placed = new ArrayList<>();
    for (int i = 0; i < to.size(); i++) {
      placed.add(new OutputColumn("column " + i, rows.columns().get(i).type()));
    }
    Rows renamed = new NamedRows(rows, placed);
    List<TypedExpression> expressions = new ArrayList<>();
    for (int i = 0; i < to.size(); i++) {
      Expression column = Identifier.of("column " + i);
      boolean kept = placed.get(i).type().equals(to.get(i).type());
      expressions.add(
          context
              .compiler(renamed.types())
              .compile(kept ? column : ExpressionCompiler.stored(column, to.get(i).type())));
    }
    return new ProjectRows(renamed, to, expressions, context.allocator());
  }
}
