package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.exec.ColumnNames;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.Source;
import io.coppice.query.settings.Settings;
import io.coppice.query.shard.ResolvedSelect;
import io.coppice.query.shard.StagedSelect;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Resolves the names of one SELECT and makes its logical plan, in the order that SQL defines: rows
 * that pass WHERE, their groups and HAVING, the columns asked for and those that only the order
 * needs, DISTINCT, ORDER BY, LIMIT BY, LIMIT. It optimizes nothing. Used once.
 */
final class SelectAnalyzer {
  private final Context context;
  private final QueryPlanner planner;
  private final Select select;
  private final Analysis analysis;
  private Names names;
  private List<Expression> rawItems = List.of();
  private final List<PlanNode.Project.Item> outputs = new ArrayList<>();

  SelectAnalyzer(Context context, QueryPlanner planner, Select select, Analysis analysis) {
    this.context = context;
    this.planner = planner;
    this.select = select;
    this.analysis = analysis;
  }

  PlanNode analyze() throws IOException {
    Relation from = from();
    if (!(from instanceof DistributedSource shards)) {
      return analyze(from);
    }
    refuse(analysis.explaining(), "EXPLAIN of a query across shards");
    ResolvedSelect query = rewritable(from, Subqueries.Left.FOR_SHARDS);
    Rows rows =
        new DistributedSelect(context, shards)
            .plan(query, IntStream.range(0, rawItems.size()).mapToObj(this::itemName).toList());
    return new PlanNode.Opaque(analysis.own(new RowsSource(context, rows, Optional.empty())));
  }

  private Relation from() throws IOException {
    refuseUnbuilt();
    refuse(select.orderBy().stream().anyMatch(o -> o.collation().isPresent()), "COLLATE");
    Settings.check(select.settings());
    return select.from().isPresent()
        ? planner.relation(select.from().get(), analysis)
        : analysis.own(planner.one());
  }

  private void refuseUnbuilt() {
    refuse(select.withTotals(), "WITH TOTALS");
    refuse(!select.joins().isEmpty(), "JOIN");
    refuse(select.subtotals().isPresent(), "ROLLUP, CUBE or GROUPING SETS");
    refuse(!select.windows().isEmpty() || select.qualify().isPresent(), "WINDOW or QUALIFY");
  }

  /** The part of the SELECT that another server asks for. */
  StagedSelect staged(StagedSelect.Request request) throws IOException {
    Relation from = from();
    ResolvedSelect query = rewritable(from, Subqueries.Left.FOR_STAGE);
    return StagedSelect.of(query, request, from.types(), context::compiler);
  }

  private ResolvedSelect rewritable(Relation source, Subqueries.Left left) {
    try (Subqueries subqueries = new Subqueries(context, planner, left)) {
      names = new Names(source, subqueries);
      List<Expression> items = items(source);
      Limits limits = limits();
      return new ResolvedSelect(
          select,
          items,
          select.prewhere().map(names::resolve),
          select.where().map(names::resolve),
          keys(items),
          select.having().map(names::resolve),
          order(items),
          limitBy(items),
          limits.limit(),
          limits.offset(),
          limits.by(),
          limits.byOffset());
    }
  }

  private List<Expression> items(Relation source) {
    collectAliases(source);
    rawItems = select.items().stream().flatMap(item -> names.expand(item).stream()).toList();
    if (rawItems.isEmpty()) {
      throw EngineException.of(
          ErrorCode.EMPTY_LIST_OF_COLUMNS_PASSED, "SELECT names no column that there is");
    }
    return rawItems.stream().map(names::resolveItem).toList();
  }

  private List<Expression> limitBy(List<Expression> items) {
    return select.limitBy().stream()
        .flatMap(by -> by.by().stream())
        .map(e -> positional(e, items))
        .toList();
  }

  private String itemName(int index) {
    return ColumnNames.of(names.unqualified(rawItems.get(index)));
  }

  private static void refuse(boolean asked, String what) {
    if (asked) {
      throw EngineException.of(ErrorCode.NOT_IMPLEMENTED, "%s is not supported yet", what);
    }
  }

  /** The plan of the SELECT over a source or a subquery; its FROM does not count. */
  PlanNode analyze(Relation from) {
    refuseUnbuilt();
    names = new Names(from, analysis.own(new Subqueries(context, planner).over(from)));
    Optional<Expression> sampled = sampled(from);
    List<Expression> items = items(from);
    PlanNode plan = filtered(from, sampled);
    List<Expression> order = order(items);
    Optional<Expression> having = select.having().map(names::resolve);
    List<Expression> limitBy = limitBy(items);
    Map<String, DataType> types = from.types();

    List<Expression> all =
        Stream.of(items, order, limitBy, having.stream().toList()).flatMap(List::stream).toList();
    if (!select.groupBy().isEmpty()
        || select.groupByAll()
        || all.stream().anyMatch(AggregatePlan::in)) {
      AggregateRewrites cheaper = new AggregateRewrites(context.compiler(types));
      List<Expression> keys = cheaper.independent(keys(items));
      AggregatePlan groups = new AggregatePlan(context, types, keys);
      all = all.stream().map(cheaper::sums).toList();
      items = items.stream().map(cheaper::sums).map(groups::rewrite).toList();
      order = order.stream().map(cheaper::sums).map(groups::rewrite).toList();
      limitBy = limitBy.stream().map(cheaper::sums).map(groups::rewrite).toList();
      having = having.map(cheaper::sums).map(groups::rewrite);
      types = groups.types();
      plan = aggregate(plan, keys, all, types);
    }
    plan = filter(plan, having, PlanNode.Filter.Clause.HAVING);

    ExpressionCompiler compiler = context.compiler(types);
    addItems(items, compiler);
    List<Integer> orderColumns = hidden(order, "order", compiler);
    List<Integer> byColumns = hidden(limitBy, "by", compiler);
    plan = new PlanNode.Project(plan, List.copyOf(outputs));
    if (select.distinct()) {
      plan = new PlanNode.Distinct(plan, items.size());
    }
    plan = ordered(plan, sortKeys(orderColumns), byColumns);
    return items.size() < outputs.size() ? new PlanNode.Trim(plan, items.size()) : plan;
  }

  /** The rows that pass SAMPLE, PREWHERE and WHERE. */
  private PlanNode filtered(Relation from, Optional<Expression> sampled) {
    Optional<Expression> prewhere = condition(select.prewhere(), "PREWHERE");
    PlanNode rows;
    if (select.finalRead()) {
      rows = PlanNode.Read.of(from.merged(prewhere), fromName());
    } else {
      rows = from instanceof Source source ? PlanNode.Read.of(source, fromName()) : (PlanNode) from;
      rows = filter(rows, prewhere, PlanNode.Filter.Clause.PREWHERE);
    }
    Optional<Expression> where = PlanNode.Filter.both(sampled, condition(select.where(), "WHERE"));
    return filter(rows, where, PlanNode.Filter.Clause.WHERE);
  }

  private String fromName() {
    Select.Source from = select.from().orElse(null);
    return from instanceof Select.Source.Function function
        ? function.call().name()
        : from instanceof Select.Source.Table table ? table.name().table() : "one";
  }

  private Optional<Expression> condition(Optional<Expression> written, String clause) {
    Optional<Expression> resolved = written.map(names::resolve);
    resolved.ifPresent(condition -> AggregatePlan.refuseAggregates(condition, clause));
    return resolved;
  }

  private static PlanNode filter(
      PlanNode input, Optional<Expression> condition, PlanNode.Filter.Clause clause) {
    return condition.isPresent() ? new PlanNode.Filter(input, condition.get(), clause) : input;
  }

  /**
   * @param used the expressions over the groups, in the order in which they were rewritten
   * @param types of the keys, then of the aggregate functions
   */
  private static PlanNode aggregate(
      PlanNode input, List<Expression> keys, List<Expression> used, Map<String, DataType> types) {
    Set<FunctionCall> calls = new LinkedHashSet<>();
    used.forEach(expression -> collectAggregates(expression, calls));
    List<OutputColumn> columns = new ArrayList<>();
    types.forEach((name, type) -> columns.add(new OutputColumn(name, type)));
    return new PlanNode.Aggregate(
        input, keys, List.copyOf(calls), List.copyOf(columns), PlanNode.Aggregate.Method.ROWS);
  }

  /** Adds the calls of aggregate functions in an expression. */
  static void collectAggregates(Expression expression, Set<FunctionCall> calls) {
    if (expression instanceof FunctionCall call && AggregatePlan.aggregates(call)) {
      calls.add(call);
    } else {
      expression.children().forEach(child -> collectAggregates(child, calls));
    }
  }

  private void collectAliases(Relation source) {
    select.items().forEach(names::collect);
    select.prewhere().ifPresent(names::collect);
    select.where().ifPresent(names::collect);
    select.groupBy().forEach(names::collect);
    select.having().ifPresent(names::collect);
    select.orderBy().forEach(element -> names.collect(element.expression()));
    planner.values(source).forEach(names::alias);
  }

  /** The condition by which SAMPLE chooses rows, and what {@code _sample_factor} is then. */
  private Optional<Expression> sampled(Relation source) {
    if (select.sample().isEmpty()) {
      return Optional.empty();
    }
    Sampling sampling = Sampling.of(select.sample().get(), source.samplingKey());
    names.alias("_sample_factor", sampling.factor());
    return sampling.condition(names, context.compiler(source.types()));
  }

  private List<Expression> order(List<Expression> items) {
    return select.orderByAll()
        ? items
        : select.orderBy().stream().map(o -> positional(o.expression(), items)).toList();
  }

  private List<Expression> keys(List<Expression> items) {
    return select.groupByAll()
        ? items.stream().filter(item -> !AggregatePlan.in(item)).toList()
        : select.groupBy().stream().map(key -> positional(key, items)).toList();
  }

  /** The item of that number where a whole number stands, else what is written. */
  private Expression positional(Expression written, List<Expression> items) {
    if (!(written instanceof Literal.IntegerLiteral number)) {
      return names.resolve(written);
    }
    BigInteger place = number.value();
    if (place.signum() <= 0 || place.compareTo(BigInteger.valueOf(items.size())) > 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "position %s is not one of the %d columns of SELECT",
          place,
          items.size());
    }
    return items.get(place.intValue() - 1);
  }

  private void addItems(List<Expression> items, ExpressionCompiler compiler) {
    for (int i = 0; i < items.size(); i++) {
      TypedExpression compiled = compiler.compile(items.get(i));
      OutputColumn column = new OutputColumn(itemName(i), compiled.declaredType());
      outputs.add(new PlanNode.Project.Item(column, items.get(i), compiled));
    }
  }

  /** The numbers of the columns that hold expressions, which are added where no item is one. */
  private List<Integer> hidden(List<Expression> wanted, String label, ExpressionCompiler compiler) {
    List<Integer> places = new ArrayList<>();
    for (Expression expression : wanted) {
      int place = 0;
      while (place < outputs.size() && !outputs.get(place).expression().equals(expression)) {
        place++;
      }
      places.add(place);
      if (place == outputs.size()) {
        TypedExpression compiled = compiler.compile(expression);
        OutputColumn column = new OutputColumn(label + " " + places.size(), compiled.type());
        outputs.add(new PlanNode.Project.Item(column, expression, compiled));
      }
    }
    return List.copyOf(places);
  }

  private record Limits(long limit, long offset, long by, long byOffset) {}

  private Limits limits() {
    return new Limits(
        select.limit().map(e -> count("LIMIT", e)).orElse(Long.MAX_VALUE),
        select.offset().map(e -> count("OFFSET", e)).orElse(0L),
        select.limitBy().map(by -> count("LIMIT BY", by.limit())).orElse(0L),
        select.limitBy().flatMap(Select.LimitBy::offset).map(e -> count("OFFSET", e)).orElse(0L));
  }

  private long count(String what, Expression expression) {
    return Constants.count(context, what, names.resolve(expression));
  }

  /** A column that is named twice orders rows by its first direction. */
  private List<SortKey> sortKeys(List<Integer> columns) {
    Map<Integer, SortKey> keys = new LinkedHashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      Optional<Select.OrderElement> element =
          select.orderByAll() ? Optional.empty() : Optional.of(select.orderBy().get(i));
      DataType type = outputs.get(columns.get(i)).column().type();
      if (type.storage() instanceof DataType.AggregateType) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "ORDER BY: values of type %s can't be compared; order by finalizeAggregation of them",
            type.text());
      }
      keys.putIfAbsent(
          columns.get(i),
          new SortKey(
              columns.get(i),
              element.map(Select.OrderElement::descending).orElse(false),
              element.flatMap(Select.OrderElement::nullsFirst).orElse(false)));
    }
    return List.copyOf(keys.values());
  }

  private PlanNode ordered(PlanNode input, List<SortKey> keys, List<Integer> byColumns) {
    Limits limits = limits();
    PlanNode plan = keys.isEmpty() ? input : new PlanNode.Sort(input, keys, Long.MAX_VALUE);
    if (select.limitBy().isPresent()) {
      plan = new PlanNode.LimitBy(plan, byColumns, limits.by(), limits.byOffset());
    }
    if (select.limit().isEmpty() && select.offset().isEmpty()) {
      return plan;
    }
    Optional<List<Integer>> ties =
        select.withTies()
            ? Optional.of(keys.stream().map(SortKey::column).toList())
            : Optional.empty();
    return new PlanNode.Limit(plan, limits.limit(), limits.offset(), ties);
  }
}
