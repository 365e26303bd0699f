package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.search.Searches;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ArrayExpansions;
import io.coppice.query.clause.InSubqueries;
import io.coppice.query.clause.JoinedRelation;
import io.coppice.query.clause.KeyTypes;
import io.coppice.query.clause.RandomColumns;
import io.coppice.query.clause.RandomQueries;
import io.coppice.query.clause.RepeatedNames;
import io.coppice.query.clause.SelectClauses;
import io.coppice.query.clause.WindowAnalyzer;
import io.coppice.query.context.Context;
import io.coppice.query.context.CustomSettings;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.SortKey;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.SearchedIndex;
import io.coppice.query.plan.Source;
import io.coppice.query.settings.Settings;
import io.coppice.query.shard.ResolvedSelect;
import io.coppice.query.shard.StagedSelect;
import io.coppice.query.shard.Trees;
import io.coppice.query.unnest.Unnesting;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Resolves the names of one SELECT and makes its logical plan, in the order that SQL defines:
 * joins, rows that pass WHERE, their groups and HAVING, windows and QUALIFY, the columns asked for
 * and those that only the order needs, DISTINCT, ORDER BY, LIMIT BY, LIMIT. It optimizes nothing.
 * Used once.
 */
final class SelectAnalyzer {
  private final Context context;
  private final QueryPlanner planner;
  private final Select select;
  private final Analysis analysis;

  /** The first table, or all tables where there are joins. */
  private Relation scope;

  private NameResolver names;
  private Optional<List<String>> givenNames = Optional.empty();
  private Subqueries subqueries;
  private Correlations correlations;
  private Optional<Expression> randomPrewhere = Optional.empty();
  private RandomColumns random = new RandomColumns();
  private Optional<ShardJoins> shardJoins = Optional.empty();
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
    QueryPlanner apart = planner.withoutOuterValues(OuterNames.Correlated::new);
    try {
      Optional<PlanNode> plan =
          new SelectAnalyzer(context, apart, select, analysis).onShards(shards);
      if (plan.isPresent()) {
        return plan.get();
      }
    } catch (OuterNames.Correlated e) {
      // The shards only filter. If the names are those of a query around, this says so again.
    }
    return analyze(from);
  }

  /** Empty if the SELECT must run on this server. */
  private Optional<PlanNode> onShards(DistributedSource shards) throws IOException {
    if (planner.isRecursive()
        || RandomQueries.areUsedBy(select, planner.queries(), analysis.shared()::isRepeated)
        || ShardGuards.runsHere(context, shards, select)
        || select.sources().stream().anyMatch(Select.Source::lateral)
        || ShardJoins.needAllRows(context, shards, select, new JoinedTables()::selfContained)
        || !select.joins().isEmpty()
            && select.sources().stream()
                .anyMatch(one -> TableFilters.of(context, one).isPresent())) {
      return Optional.empty();
    }
    ResolvedSelect query = rewritable(shards, Subqueries.Left.FOR_SHARDS);
    return Optional.of(
        new DistributedSelect(context, shards, scope, shardJoins)
            .plan(query, itemNames(), analysis));
  }

  /**
   * The plan of the SELECT over the rows of shards. Its items get the names that the user wrote.
   */
  PlanNode merging(PlanNode.Exchange shards, List<String> itemNames) throws IOException {
    givenNames = Optional.of(itemNames);
    return analyze(new PlanNode.Subquery(shards, List.of()));
  }

  private Relation from() throws IOException {
    refuse(select.orderBy().stream().anyMatch(o -> o.collation().isPresent()), "COLLATE");
    Settings.check(CustomSettings.of(context.engine()).without(select.settings()));
    return select.from().isPresent() ? relation(select.from().get()) : analysis.own(planner.one());
  }

  /** A subquery in FROM may name an alias of this SELECT, and computes it from its own columns. */
  private Relation relation(Select.Source source) throws IOException {
    try {
      return planner.relation(source, analysis);
    } catch (EngineException e) {
      if (e.code() != ErrorCode.UNKNOWN_IDENTIFIER
          || !(source instanceof Select.Source.Subquery query)) {
        throw e;
      }
      Set<String> used = NameResolver.firstParts(new Expression.Subquery(query.body(), false));
      List<Select.With> aliases = new ArrayList<>();
      for (Expression item : select.items()) {
        if (item instanceof Expression.Aliased named
            && used.contains(named.alias())
            && !planner.values().all().containsKey(named.alias())) {
          aliases.add(new Select.With.Value(named.inner(), named.alias()));
        }
      }
      if (aliases.isEmpty()) {
        throw e;
      }
      try {
        return planner.with(aliases).relation(source, analysis);
      } catch (EngineException other) {
        throw other.code() == ErrorCode.UNKNOWN_IDENTIFIER ? e : other;
      }
    }
  }

  /** The part of the SELECT that another server asks for. */
  StagedSelect staged(StagedSelect.Request request) throws IOException {
    refuse(
        !select.joins().isEmpty()
            || select.subtotals().isPresent()
            || select.withTotals()
            || select.qualify().isPresent(),
        "running a query with a join, QUALIFY, totals or subtotals as a shard of a"
            + " ClickHouse server");
    Relation from = from();
    ResolvedSelect query;
    try {
      query = rewritable(from, Subqueries.Left.FOR_STAGE);
    } catch (OuterNames.Correlated e) {
      throw Unnesting.refused("in a query that a ClickHouse server sends to its shards");
    }
    refuse(
        query.windowed(),
        "running a query with a window function as a shard of a ClickHouse server");
    return StagedSelect.of(query, request, from.types(), context::compiler);
  }

  private ResolvedSelect rewritable(Relation from, Subqueries.Left left) throws IOException {
    try (Subqueries own = new Subqueries(context, planner, left)) {
      begin(from, own);
      collectAliases(names);
      Optional<Expression> prewhere = select.prewhere().map(names::resolve);
      Optional<PlanNode> joined =
          scope instanceof JoinedRelation
              ? Optional.of(
                  joined(read(from, select.from().orElseThrow(), false, Optional.empty())))
              : Optional.empty();
      // A joined table may reach the shards as rows without an index.
      Searches searches =
          context.searches(subject -> joined.flatMap(plan -> SearchedIndex.of(plan, subject)));
      List<Expression> items = items();
      Limits limits = limits();
      SelectClauses clauses = clauses(items);
      return new ResolvedSelect(
          Trees.withFillBounds(select, names::resolve),
          items,
          prewhere,
          PlanNode.Filter.both(
              from instanceof DistributedSource
                  ? additional(from, select.from().orElseThrow())
                  : Optional.empty(),
              select.where().map(names::resolve).map(searches::bound)),
          keys(items, clauses.all()),
          clauses.having().map(searches::bound),
          clauses.order(),
          clauses.limitBy(),
          limits.limit(),
          limits.offset(),
          limits.by(),
          limits.byOffset(),
          clauses.qualify().map(searches::bound));
    }
  }

  private void begin(Relation from, Subqueries own) {
    subqueries = own;
    scope = select.joins().isEmpty() ? from : new JoinedRelation(from);
    names = new NameResolver(scope, own).from(select.sources());
    names.inside(planner.outer());
  }

  private List<Expression> items() {
    rawItems = select.items().stream().flatMap(item -> names.expand(item).stream()).toList();
    if (rawItems.isEmpty()) {
      throw EngineException.of(
          ErrorCode.EMPTY_LIST_OF_COLUMNS_PASSED,
          "the SELECT list matches no column; check its patterns and EXCEPT");
    }
    return rawItems.stream().map(names::resolveItem).toList();
  }

  private SelectClauses clauses(List<Expression> items) {
    return new SelectClauses(
        items,
        order(items),
        select.having().map(names::resolve),
        limitBy(items),
        select.qualify().map(names::resolve));
  }

  private List<Expression> limitBy(List<Expression> items) {
    return select.limitBy().stream()
        .flatMap(by -> by.by().stream())
        .map(e -> positional(e, items))
        .toList();
  }

  private List<String> itemNames() {
    return givenNames.orElseGet(
        () ->
            rawItems.stream()
                .map(item -> ColumnNames.of(names.unqualified(item)))
                .map(RepeatedNames::shown)
                .toList());
  }

  private static void refuse(boolean asked, String what) {
    if (asked) {
      throw EngineException.of(ErrorCode.NOT_IMPLEMENTED, "%s is not supported yet", what);
    }
  }

  /** The plan of the SELECT over a source or a subquery; its FROM does not count. */
  PlanNode analyze(Relation from) throws IOException {
    begin(from, analysis.own(new Subqueries(context, planner).over(from)));
    Optional<Expression> sampled = sampled(from, select.sample(), names);
    collectAliases(names);
    analysis.lookups().ifPresent(lookups -> lookups.analysed(subqueries));
    correlations = new Correlations(context, planner, analysis, names);
    names.correlate(correlations);
    PlanNode rows;
    List<Expression> items;
    if (scope instanceof JoinedRelation) {
      rows = joined(filter(first(from), sampled, PlanNode.Filter.Clause.WHERE));
      sampled = Optional.empty();
      items = items();
    } else {
      items = items();
      rows = first(from);
    }
    boolean isCorrelated = planner.outer().areVariable();
    InSubqueries.Joined joined =
        randomPrewhere.isPresent()
                || !items.stream().allMatch(Effects::isRepeatable)
                || isCorrelated
                || !correlations.isEmpty() && Unnesting.isNeededBy(rows)
            ? new InSubqueries.Joined(rows, select.where())
            : new InSubqueries(context, new NamesOfIn(names, subqueries)).of(rows, select, items);
    rows = joined.rows();
    Optional<Expression> where =
        PlanNode.Filter.both(
            PlanNode.Filter.both(sampled, randomPrewhere), condition(joined.where(), "WHERE"));
    SelectClauses clauses = clauses(items);
    boolean grouped =
        !select.groupBy().isEmpty()
            || select.groupByAll()
            || clauses.all().stream().anyMatch(AggregatePlan::in);
    List<Expression> keys = grouped ? keys(items, clauses.all()) : List.of();
    if (select.withTotals() && select.subtotals().isEmpty() && !correlations.isEmpty()) {
      keys = withSubqueries(keys, clauses.all());
    }
    SelectSteps steps = new SelectSteps(context, select, rows, clauses, random);
    steps.where(where, keys);
    if (grouped) {
      steps.group(keys);
    } else {
      refuse(
          select.withTotals() || select.subtotals().isPresent(),
          "WITH TOTALS, ROLLUP or CUBE without aggregation");
    }
    PlanNode computed = steps.finish();
    PlanNode plan = result(computed, steps.clauses(), itemNames());
    return correlations.isEmpty() || isCorrelated ? plan : planner.unnested(plan, analysis);
  }

  /** No join may follow the totals, so the subqueries of the keys become keys themselves. */
  private static List<Expression> withSubqueries(List<Expression> keys, List<Expression> shown) {
    Set<Expression> all = new LinkedHashSet<>(keys);
    for (Expression part : shown) {
      if (Placeholders.isCall(part) && !keys.containsAll(Placeholders.values(part))) {
        throw Unnesting.refused("beside WITH TOTALS, unless it uses only keys");
      } else if (Placeholders.isCall(part)) {
        all.add(part);
      } else if (!keys.contains(part)
          && !(part instanceof FunctionCall call && AggregatePlan.aggregates(call))) {
        all.addAll(withSubqueries(keys, part.children()));
      }
    }
    return List.copyOf(all);
  }

  private record NamesOfIn(NameResolver names, Subqueries subqueries)
      implements InSubqueries.Names {
    @Override
    public Expression resolve(Expression written) {
      return names.resolve(written);
    }

    @Override
    public Optional<PlanNode> analysedAhead(Expression.Subquery subquery) {
      return names.analysedAhead(subquery);
    }

    @Override
    public boolean takeAnalysed(PlanNode plan) {
      return subqueries.takeAnalysed(plan);
    }
  }

  /** Adds the steps from the items to LIMIT. */
  private PlanNode result(PlanNode input, SelectClauses clauses, List<String> itemNames) {
    List<Expression> items = clauses.items();
    ExpressionCompiler compiler = context.compiler(input.types());
    addItems(items, itemNames, compiler);
    List<Integer> orderColumns = hidden(clauses.order(), "order", compiler);
    List<Integer> byColumns = hidden(clauses.limitBy(), "by", compiler);
    PlanNode plan = new PlanNode.Project(input, List.copyOf(outputs));
    if (select.distinct()) {
      plan = new PlanNode.Distinct(plan, items.size());
    }
    plan = ordered(plan, items.size(), orderColumns, byColumns);
    return items.size() < outputs.size() ? new PlanNode.Trim(plan, items.size()) : plan;
  }

  /** The condition that {@code additional_table_filters} has for a table. */
  private Optional<Expression> additional(Relation table, Select.Source written) {
    return Optional.ofNullable(written)
        .flatMap(source -> TableFilters.of(context, source, table, planner))
        .map(condition -> subqueries.tableFilter(table, condition));
  }

  /** The rows of the first table that pass PREWHERE. */
  private PlanNode first(Relation from) {
    Optional<Expression> prewhere = condition(select.prewhere(), "PREWHERE");
    if (select.joins().isEmpty()
        && !select.finalRead()
        && !RandomColumns.calls(prewhere.stream().toList()).isEmpty()) {
      // As a part of WHERE, it shares its random values with the other clauses.
      randomPrewhere = prewhere;
      prewhere = Optional.empty();
    }
    return read(from, select.from().orElse(null), select.finalRead(), prewhere);
  }

  /**
   * @param written null where there is no FROM
   */
  private PlanNode read(
      Relation from, Select.Source written, boolean finalRead, Optional<Expression> prewhere) {
    String name =
        written instanceof Select.Source.Function function
            ? function.call().name()
            : written instanceof Select.Source.Table table ? table.name().table() : "one";
    PlanNode rows;
    if (from instanceof DistributedSource shards) {
      Select all = Trees.all(written, finalRead, select.sample());
      refuse(finalRead && prewhere.isPresent(), "FINAL with PREWHERE in this query across shards");
      rows = PlanNode.Read.of(new ShardTableSource(context, shards, all, analysis), name);
      rows = filter(rows, prewhere, PlanNode.Filter.Clause.PREWHERE);
    } else if (finalRead && !isView(from, written) || from.isFinalBySetting()) {
      if (prewhere.filter(Placeholders::in).isPresent()) {
        throw Unnesting.refused("in PREWHERE beside FINAL");
      }
      Source merged = from.merged(prewhere);
      analysis.lookups().ifPresent(lookups -> lookups.merged(from, prewhere, merged));
      rows = PlanNode.Read.of(merged, name);
    } else {
      rows = from instanceof Source source ? PlanNode.Read.of(source, name) : (PlanNode) from;
      rows = filter(rows, prewhere, PlanNode.Filter.Clause.PREWHERE);
    }
    return filter(rows, additional(from, written), PlanNode.Filter.Clause.WHERE);
  }

  /** As in ClickHouse, FINAL behind a view changes nothing: its query says what is merged. */
  private static boolean isView(Relation from, Select.Source written) {
    return from instanceof GuardedSource guarded
        ? isView(guarded.inner(), written)
        : from instanceof ViewSource
            || from instanceof PlanNode.Subquery && written instanceof Select.Source.Function;
  }

  private PlanNode joined(PlanNode first) throws IOException {
    JoinAnalyzer joins =
        new JoinAnalyzer(context, (JoinedRelation) scope, names, new JoinedTables(), first);
    shardJoins = Optional.of(joins.forShards());
    PlanNode rows = joins.analyze(select);
    random = joins.random();
    return rows;
  }

  private final class JoinedTables implements JoinAnalyzer.Tables {
    @Override
    public Relation relation(Select.Source source) throws IOException {
      Relation joined = SelectAnalyzer.this.relation(source);
      names.retainWithValues(planner.values(joined).keySet());
      return joined;
    }

    @Override
    public Correlations.Lateral lateral(Select.Source source) throws IOException {
      Correlations.Lateral joined = correlations.lateral(source);
      names.retainWithValues(planner.values(joined.rows()).keySet());
      return joined;
    }

    @Override
    public PlanNode rows(Relation relation, Join.Table join) {
      if (relation instanceof DistributedSource shards) {
        Select all = Trees.all(join.source(), join.finalRead(), join.sample());
        return filter(
            PlanNode.Read.of(new ShardTableSource(context, shards, all, analysis), "Distributed"),
            additional(relation, join.source()),
            PlanNode.Filter.Clause.WHERE);
      }
      NameResolver own = new NameResolver(relation, subqueries);
      PlanNode rows =
          filter(
              read(relation, join.source(), join.finalRead(), Optional.empty()),
              sampled(relation, join.sample(), own),
              PlanNode.Filter.Clause.WHERE);
      if (join.sample().isEmpty()) {
        return rows;
      }
      PlanNode.Compute all = PlanNode.Compute.of(rows);
      return new PlanNode.Compute(
          rows, all.columns(), all.expressions().stream().map(own::resolve).toList());
    }

    @Override
    public Select.Source selfContained(Select.Source source) {
      if (source instanceof Select.Source.Subquery subquery) {
        return subquery.withBody(planner.selfContained(subquery.body()));
      }
      if (source instanceof Select.Source.Table table && table.name().database().isEmpty()) {
        Query.Body all = Trees.all(table.name());
        Query.Body contained = planner.selfContained(all);
        return contained.equals(all)
            ? source
            : new Select.Source.Subquery(contained, source.alias());
      }
      return source;
    }
  }

  private Optional<Expression> condition(Optional<Expression> written, String clause) {
    Optional<Expression> resolved = written.map(names::resolve);
    resolved.ifPresent(condition -> AggregatePlan.refuseAggregates(condition, clause));
    refuse(
        clause.equals("PREWHERE") && resolved.filter(ArrayExpansions::in).isPresent(),
        "arrayJoin in PREWHERE");
    return resolved;
  }

  static PlanNode filter(
      PlanNode input, Optional<Expression> condition, PlanNode.Filter.Clause clause) {
    return condition.isPresent() ? new PlanNode.Filter(input, condition.get(), clause) : input;
  }

  /** The plan of {@code SELECT names FROM (query) WHERE condition}. */
  static PlanNode selected(
      Context context, PlanNode query, Optional<Expression> condition, List<String> names) {
    PlanNode rows =
        filter(new PlanNode.Subquery(query, List.of()), condition, PlanNode.Filter.Clause.WHERE);
    return PlanNode.Project.ofNames(rows, names, context.compiler(rows.types()));
  }

  private void collectAliases(NameResolver names) {
    select.items().forEach(names::collect);
    select.prewhere().ifPresent(names::collect);
    select.where().ifPresent(names::collect);
    select.groupBy().forEach(names::collect);

    select.having().ifPresent(names::collect);
    select.orderBy().forEach(element -> names.collect(element.expression()));
    select.qualify().ifPresent(names::collect);
    for (Join join : select.joins()) {
      if (join instanceof Join.Table table) {
        table.on().ifPresent(names::collect);
      } else {
        ((Join.Arrays) join).arrays().forEach(array -> names.collect(array.bare()));
      }
    }
    select.windows().forEach(named -> names.window(named.name(), named.window()));
    planner.values(scope).forEach(names::withValue);
  }

  /** The condition by which SAMPLE chooses rows, and what {@code _sample_factor} is then. */
  private Optional<Expression> sampled(
      Relation source, Optional<Select.Sample> sample, NameResolver own) {
    if (sample.isEmpty() || source instanceof DistributedSource) {
      return Optional.empty();
    }
    List<Expression> conditions =
        Stream.concat(select.prewhere().stream(), select.where().stream()).toList();
    Sampling sampling =
        Sampling.of(
            sample.get(),
            source.samplingKey(),
            () -> {
              NameResolver ofTable = new NameResolver(source, subqueries).leavingUnknown();
              collectAliases(ofTable);
              return Sampling.rowCount(source, conditions, ofTable, subqueries);
            });
    own.constant(Sampling.FACTOR, sampling.factor());
    return sampling.condition(own, context.compiler(source.types()));
  }

  private List<Expression> order(List<Expression> items) {
    return select.orderByAll()
        ? items
        : select.orderBy().stream().map(o -> positional(o.expression(), items)).toList();
  }

  private List<Expression> keys(List<Expression> items, List<Expression> shown) {
    return select.groupByAll()
        ? items.stream()
            .filter(item -> !AggregatePlan.in(item) && !WindowAnalyzer.in(item))
            .toList()
        : select.groupBy().stream()
            .flatMap(key -> flattened(positional(key, items), shown))
            .toList();
  }

  /**
   * {@code GROUP BY (a, b)} has two keys if the query needs them apart and has no subtotals.
   * Otherwise the tuple stays, because a projection may have it as its key.
   */
  private Stream<Expression> flattened(Expression key, List<Expression> shown) {
    return key instanceof FunctionCall call
            && call.name().equals("tuple")
            && !call.arguments().isEmpty()
            && call.arguments().stream().allMatch(Trees::hasColumns)
            && select.subtotals().isEmpty()
            && !select.withTotals()
            && shown.stream().anyMatch(one -> usesElement(one, call))
        ? call.arguments().stream()
        : Stream.of(key);
  }

  private static boolean usesElement(Expression shown, FunctionCall tuple) {
    if (shown.equals(tuple)
        || (shown instanceof FunctionCall call && AggregatePlan.aggregates(call))) {
      return false;
    }
    return tuple.arguments().contains(shown)
        || shown.children().stream().anyMatch(child -> usesElement(child, tuple));
  }

  /** Replaces an integer by the item at that position; -1 is the last. Other expressions stay. */
  private Expression positional(Expression written, List<Expression> items) {
    if (!(written instanceof Literal.IntegerLiteral number)
        || !QueryKeys.ENABLE_POSITIONAL_ARGUMENTS.in(context.settings())) {
      return names.resolve(written);
    }
    BigInteger place = number.value();
    if (place.signum() == 0 || place.abs().compareTo(BigInteger.valueOf(items.size())) > 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the position %s in ORDER BY or a similar clause is not one of the %d columns of"
              + " the SELECT list",
          place,
          items.size());
    }
    return items.get(place.intValue() + (place.signum() < 0 ? items.size() : -1));
  }

  private void addItems(
      List<Expression> items, List<String> itemNames, ExpressionCompiler compiler) {
    for (int i = 0; i < items.size(); i++) {
      TypedExpression compiled = compiler.compile(items.get(i));
      OutputColumn column = new OutputColumn(itemNames.get(i), compiled.declaredType());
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
    Expression resolved = names.resolve(expression);
    if (Placeholders.in(resolved)) {
      throw Unnesting.refused("in " + what);
    }
    return QueryConstants.count(context, what, resolved);
  }

  /** A column that is named twice orders rows by its first direction. */
  private List<SortKey> sortKeys(List<Integer> columns) {
    Map<Integer, SortKey> keys = new LinkedHashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      Optional<Select.OrderElement> element = select.orderElement(i);
      DataType type = outputs.get(columns.get(i)).column().type();
      KeyTypes.ordered(context, outputs.get(columns.get(i)).expression(), type);
      if (!type.comparable()) {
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

  /** The names of some columns, and the values of WITH. */
  private NameResolver over(Relation columns) {
    NameResolver own = new NameResolver(columns, subqueries);
    planner
        .values(columns)
        .forEach(
            (name, value) -> {
              if (!columns.types().containsKey(name)) {
                own.alias(name, value);
              }
            });
    return own;
  }

  private PlanNode ordered(
      PlanNode input, int itemCount, List<Integer> orderColumns, List<Integer> byColumns) {
    List<SortKey> keys = sortKeys(orderColumns);
    Limits limits = limits();
    PlanNode plan = keys.isEmpty() ? input : new PlanNode.Sort(input, keys, Long.MAX_VALUE);
    if (select.limitBy().isPresent()) {
      plan = new PlanNode.LimitBy(plan, byColumns, limits.by(), limits.byOffset());
    }
    if (select.orderBy().stream().anyMatch(element -> element.fill().isPresent())) {
      List<Select.OrderElement> order = Trees.withFillBounds(select, names::resolve).orderBy();
      plan =
          new PlanNode.Fill(
              plan,
              new FillAnalyzer(context, outputs, itemCount).of(order, orderColumns, this::over));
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
