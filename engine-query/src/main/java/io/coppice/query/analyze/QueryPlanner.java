package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.view.TableVersion;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.InputTable;
import io.coppice.query.clause.RepeatedNames;
import io.coppice.query.clause.WithQueries;
import io.coppice.query.context.Context;
import io.coppice.query.context.CountedLimitRows;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.CountedRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.file.FileCall;
import io.coppice.query.file.FilesSource;
import io.coppice.query.physical.PhysicalPlanner;
import io.coppice.query.plan.Optimizer;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Plans;
import io.coppice.query.plan.Relation;
import io.coppice.query.plan.Source;
import io.coppice.query.shard.ShardFunctions;
import io.coppice.query.shard.StagedSelect;
import io.coppice.query.shard.Trees;
import io.coppice.query.source.ProgramSource;
import io.coppice.query.source.RowsSource;
import io.coppice.query.source.RowsWithResource;
import io.coppice.query.source.StoredTable;
import io.coppice.query.source.SystemSource;
import io.coppice.query.source.TableSource;
import io.coppice.query.system.InformationSchema;
import io.coppice.query.system.SystemAccess;
import io.coppice.query.system.SystemTables;
import io.coppice.query.unnest.Unnesting;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Plans queries: analyses one into a logical plan, optimizes that, and builds its operators. What
 * WITH names around a query is known in it too.
 */
public final class QueryPlanner {
  private static final int PLAN_BYTES = 8 << 10;

  private final Context context;
  private final WithQueries queries;

  /** The rows that the name of a recursive query means within that query. */
  private final Map<String, Supplier<Rows>> steps;

  private final OuterNames outer;
  private final WithValues values;
  private final KeptQueries kept;

  /** Whether it plans a subquery. The settings of the outermost query are in the context. */
  private final boolean nested;

  private QueryPlanner(
      Context context,
      WithQueries queries,
      Map<String, Supplier<Rows>> steps,
      OuterNames outer,
      WithValues values,
      boolean nested,
      KeptQueries kept) {
    this.kept = kept;

    this.steps = steps;
    this.outer = outer;
    this.nested = nested;
    this.context = context;
    this.queries = queries;
    this.values = values;
  }

  /** A planner of subqueries: it applies their SETTINGS clauses. */
  public static QueryPlanner ofSubqueries(Context context) {
    return new QueryPlanner(
        context,
        WithQueries.NONE,
        Map.of(),
        OuterNames.HIDDEN,
        WithValues.NONE,
        true,
        new KeptQueries());
  }

  /** A planner of whole statements, whose settings are in the context. */
  public static QueryPlanner of(Context context) {
    return new QueryPlanner(
        context,
        WithQueries.NONE,
        Map.of(),
        OuterNames.NONE,
        WithValues.NONE,
        false,
        new KeptQueries());
  }

  /** A planner that knows what WITH names as well. */
  QueryPlanner with(List<Select.With> elements) {
    return new QueryPlanner(
        context, queries.with(elements), steps, outer, values.with(elements), true, kept);
  }

  /** A planner for which some names do not mean the values of WITH. */
  QueryPlanner hiding(List<String> names) {
    return new QueryPlanner(context, queries, steps, outer, values.hiding(names), nested, kept);
  }

  QueryPlanner unhidden() {
    return new QueryPlanner(context, queries, steps, outer, values.unhidden(), nested, kept);
  }

  WithQueries queries() {
    return queries;
  }

  WithValues values() {
    return values;
  }

  /** The expressions that WITH names. A column of the source hides one of an outer query. */
  Map<String, Expression> values(Relation source) {
    Map<String, Expression> visible = values.visible();
    visible
        .keySet()
        .removeIf(name -> !values.own().contains(name) && source.types().containsKey(name));
    return visible;
  }

  /** A planner of the subqueries in the expressions of a SELECT. */
  QueryPlanner inside(OuterNames names) {
    return new QueryPlanner(context, queries, steps, names, values, true, kept);
  }

  /** A planner for a place that cannot use the columns of the queries around it. */
  QueryPlanner withoutOuterValues(Supplier<RuntimeException> otherwise) {
    return new QueryPlanner(
        context, queries, steps, outer.constant(otherwise), values, nested, kept);
  }

  /** A plan with joins in the place of its correlated subqueries. */
  PlanNode unnested(PlanNode plan, Analysis analysis) throws IOException {
    return new Unnesting(
            context, analysis.shared()::correlated, query -> kept(query, analysis)::read)
        .of(plan);
  }

  private KeptRows kept(PlanNode query, Analysis analysis) {
    KeptRows rows = new KeptRows(context, query, analysis, plan -> optimized(plan, analysis));
    analysis.hold(rows);
    return rows;
  }

  /** A planner with the same names in another context. */
  QueryPlanner in(Context other) {
    return new QueryPlanner(other, queries, steps, outer, values, nested, kept);
  }

  /** A planner for which the name of a table means some rows. */
  QueryPlanner withRows(String name, Supplier<Rows> rows) {
    Map<String, Supplier<Rows>> more = new HashMap<>(steps);
    more.put(name, rows);
    return new QueryPlanner(context, queries.hiding(name), more, outer, values, true, kept);
  }

  /** Whether it plans a step of a recursive query, whose rows only this server has. */
  boolean isRecursive() {
    return !steps.isEmpty();
  }

  /** The names of the queries around those that it plans. */
  OuterNames outer() {
    return outer;
  }

  /** The rows of a statement's query, within the settings {@code limit} and {@code offset}. */
  public Rows planResult(Query.Body body) throws IOException {
    Analyzer planner =
        analysis -> optimized(limited(analyze(body, analysis), context.settings()), analysis);
    return open(
        new Analysis(false),
        nested ? planner : analysis -> PlanCache.plan(context, body, analysis, planner));
  }

  /** As {@link #planResult}, for a client, which may ask for {@code exact_rows_before_limit}. */
  public Rows planAnswer(Query.Body body) throws IOException {
    if (!QueryKeys.EXACT_ROWS_BEFORE_LIMIT.in(context.settings())
        || !(body instanceof Select select)
        || select.limit().isEmpty()) {
      return planResult(body);
    }
    if (select.withTies()
        || QueryKeys.LIMIT.in(context.settings()) > 0
        || QueryKeys.OFFSET.in(context.settings()) > 0) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is not supported together with WITH TIES, or with the settings limit and"
              + " offset; set exact_rows_before_limit = 0, or use a plain LIMIT",
          QueryKeys.EXACT_ROWS_BEFORE_LIMIT);
    }
    QueryPlanner names = with(select.with());
    long limit = names.count("LIMIT", select.limit().get());
    long offset = select.offset().map(one -> names.count("OFFSET", one)).orElse(0L);
    Rows all = planResult(Trees.withoutLimit(select));
    return new CountedLimitRows(
        new LimitRows(all, limit, offset, all.columns().size(), context.allocator()), all);
  }

  private long count(String clause, Expression written) {
    return QueryConstants.count(
        context, clause, Subqueries.inSession(context, writtenOut(written)));
  }

  private static PlanNode limited(PlanNode plan, Map<String, Literal> settings) {
    long limit = QueryKeys.LIMIT.in(settings);
    long offset = QueryKeys.OFFSET.in(settings);
    return limit == 0 && offset == 0
        ? plan
        : new PlanNode.Limit(plan, limit > 0 ? limit : Long.MAX_VALUE, offset, Optional.empty());
  }

  /** The rows of a query; the caller closes them. */
  public Rows plan(Query.Body body) throws IOException {
    return open(analysis -> analyze(body, analysis));
  }

  /** The rows of a subquery in an expression of another query; the caller closes them. */
  Rows planSubquery(Query.Body body, Analysis around) throws IOException {
    return planSubquery(around.ofSubquery(), analysis -> analyze(body, analysis));
  }

  /** As the other form, with the subquery's own analysis, which is taken over. */
  Rows planSubquery(Analysis own, Analyzer analyzer) throws IOException {
    return open(
        own,
        analysis -> {
          PlanNode plan = optimized(analyzer.analyze(analysis), analysis);
          if (QueryKeys.QUERY_PLAN_ENABLE_OPTIMIZATIONS.in(context.settings())) {
            keepGroups(plan, analysis);
          }
          return plan;
        });
  }

  /** Computes the groups that a subquery has in common with other uses of its queries of WITH. */
  private void keepGroups(PlanNode plan, Analysis analysis) throws IOException {
    for (PlanNode repeated : analysis.repeated()) {
      try {
        analysis.shared().groups().add(optimized(repeated, analysis), plan, context);
      } catch (EngineException e) {
        // An aggregate that the subquery does not use may have failed, so it computes its own.
        Heap.rethrowIfFull(e);
        context.read().cancellation().check();
      }
    }
  }

  /** The rows of a SELECT over other rows, which are taken over; its FROM does not count. */
  Rows plan(Select select, Rows from) throws IOException {
    return open(
        analysis ->
            new SelectAnalyzer(context, this, select, analysis)
                .analyze(analysis.own(new RowsSource(context, from, Optional.empty()))));
  }

  /** The rows of a query up to the stage that another server asks for. */
  public Rows plan(Query.Body body, StagedSelect.Request request) throws IOException {
    if (!(body instanceof Select select)) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "a UNION cannot be the outermost query that another server sends to this shard"
              + " for partial results; write SELECT * FROM (… UNION …)");
    }
    StagedSelect staged;
    try (Analysis analysis = new Analysis(false)) {
      // The other server names the calls as it wrote them. They are corrected in the plan below.
      staged =
          new SelectAnalyzer(FunctionRules.ofStored(context), with(select.with()), select, analysis)
              .staged(request);
    }
    return NamedRows.of(of(context).plan(staged.select()), staged.names());
  }

  /** Makes a logical plan. What it opens belongs to the analysis. */
  interface Analyzer {
    PlanNode analyze(Analysis analysis) throws IOException;
  }

  /** The rows of a plan, which is optimized first; the caller closes them. */
  Rows open(Analyzer analyzer) throws IOException {
    return open(new Analysis(false), analysis -> optimized(analyzer.analyze(analysis), analysis));
  }

  /**
   * @param analysis taken over
   * @param planner gives an optimized plan
   */
  private Rows open(Analysis analysis, Analyzer planner) throws IOException {
    try {
      PlanNode plan = planner.analyze(analysis);
      return new RowsWithResource(
          new PhysicalPlanner(context, analysis.shared().groups()).open(plan), analysis);
    } catch (IOException | RuntimeException | Error e) {
      analysis.close();
      throw e;
    }
  }

  /** The plan that {@link #plan} would run. Subqueries in expressions are run. */
  public PlanNode optimized(Query.Body body, Analysis analysis) throws IOException {
    return optimized(analyze(body, analysis), analysis);
  }

  private PlanNode optimized(PlanNode analyzed, Analysis analysis) {
    return Optimizer.optimize(
        QuerySource.expanded(analyzed, analysis),
        context.settings(),
        context::compiler,
        context.read().mayStoreRows(),
        analysis::useValues);
  }

  /** The logical plan of a query. */
  PlanNode analyze(Query.Body body, Analysis analysis) throws IOException {
    // A query that WITH names is planned anew for each use, which can double at each level.
    Heap.taking(PLAN_BYTES);
    context.read().cancellation().check();
    if (!(body instanceof Select select)) {
      analysis.shared().addScope(body);
      return union((Query.Union) body, analysis);
    }
    if (!select.with().isEmpty()) {
      analysis.shared().addScope(body);
      kept.define(select.with(), analysis);
    }
    if (!nested || select.settings().isEmpty()) {
      return new SelectAnalyzer(context, with(select.with()), select, analysis).analyze();
    }
    Context inner = context.nested(select.settings());
    QueryPlanner apart =
        new QueryPlanner(inner, queries, steps, outer, values, false, kept)
            .withoutOuterValues(() -> Unnesting.refused("with a SETTINGS clause"));
    PlanNode plan = limited(apart.analyze(select, analysis), select.settings());
    return new SettingsSource(context, inner, plan, analysis).whole();
  }

  /** A subquery that can be planned anywhere: what it uses of WITH stands before it. */
  Query.Body selfContained(Query.Body body) {
    List<Select.With> all = new ArrayList<>();
    values.visible().forEach((name, value) -> all.add(new Select.With.Value(value, name)));
    return queries.around(body, all);
  }

  private PlanNode union(Query.Union union, Analysis analysis) throws IOException {
    // The WITH of the first query holds for the others too.
    List<Select.With> shared =
        union.operands().get(0) instanceof Select first ? first.with() : List.of();
    List<PlanNode> parts = new ArrayList<>();
    for (Query.Body operand : union.operands()) {
      // The SETTINGS clause at the end of a statement is in the context already.
      boolean applied = !nested && parts.size() == union.operands().size() - 1;
      // A WITH must not be added twice: its queries would see themselves.
      QueryPlanner planner = parts.isEmpty() ? with(List.of()) : with(shared);
      if (operand instanceof Select select
          && select.with().isEmpty()
          && (applied || select.settings().isEmpty())) {
        parts.add(new SelectAnalyzer(context, planner, select, analysis).analyze());
      } else {
        Query.Body own =
            !parts.isEmpty() && operand instanceof Select select
                ? Trees.withValuesOf(shared, select)
                : operand;
        parts.add(planner.analyze(applied ? withoutResultLimit(own) : own, analysis));
      }
    }
    return new SetOperations(context, analysis).of(parts, union.operators());
  }

  /** A query without the settings at its end that limit the whole statement. */
  private static Query.Body withoutResultLimit(Query.Body body) {
    if (body instanceof Query.Union union) {
      List<Query.Body> operands = new ArrayList<>(union.operands());
      operands.add(withoutResultLimit(operands.remove(operands.size() - 1)));
      return new Query.Union(operands, union.operators());
    }
    Map<String, Literal> rest = new LinkedHashMap<>(((Select) body).settings());
    rest.keySet().removeAll(Set.of(QueryKeys.LIMIT.name(), QueryKeys.OFFSET.name()));
    return ((Select) body).withSettings(rest);
  }

  /** The rows with their columns as other types. */
  public Rows converted(Rows rows, List<OutputColumn> to) {
    return new PhysicalPlanner(context).converted(rows, to);
  }

  /** The relation that a FROM names. The analysis owns whatever is opened for it. */
  Relation relation(Select.Source from, Analysis analysis) throws IOException {
    if (from instanceof Select.Source.Subquery subquery) {
      return new PlanNode.Subquery(
          RepeatedNames.apart(renamed(analyze(subquery.body(), analysis), subquery.columns())),
          subquery.alias().stream().map(List::of).toList());
    }
    if (from instanceof Select.Source.Table named) {
      Optional<WithQueries.Found> query = queries.find(named.name());
      if (query.isPresent()) {
        PlanNode plan =
            new QueryPlanner(
                    context, query.get().visible(), steps, outer, values.unhidden(), true, kept)
                .read(query.get().query(), analysis);
        return new PlanNode.Subquery(
            plan, List.of(List.of(named.alias().orElse(named.name().table()))));
      }
    }
    Relation found = lookUp(from, analysis);
    analysis.lookups().ifPresent(lookups -> lookups.found(context, from, found));
    return found;
  }

  /** The relation of a table or a table function. */
  private Relation lookUp(Select.Source from, Analysis analysis) throws IOException {
    if (from instanceof Select.Source.Table named) {
      TableName name = named.name();
      if (isStep(name)) {
        Optional<String> alias = named.alias().or(() -> Optional.of(name.table()));
        return analysis.own(new RowsSource(context, steps.get(name.table()).get(), alias));
      }
      Optional<Relation> scoped = PartlessRelations.inScope(context, named, analysis);
      if (scoped.isPresent()) {
        return scoped.get();
      }
      InputTable input = name.database().isEmpty() ? context.inputs().get(name.table()) : null;
      if (input != null) {
        Optional<String> alias = named.alias().or(() -> Optional.of(name.table()));
        return analysis.own(
            input.objects().isPresent()
                ? new ProgramSource(
                    context,
                    name.table(),
                    input.objects().get(),
                    List.of(List.of(alias.orElseThrow())))
                : new RowsSource(context, counted(input.open(context)), alias));
      }
      TableName full = name.in(context.database());
      if (full.database().orElseThrow().equals(SystemTables.DATABASE)) {
        Source table = analysis.own(system(full, named.alias()));
        SystemAccess.require(context.access(), full.table());
        ReadGuard.requireRightsApplyInTransaction(context, full);
        boolean free = SystemAccess.isFree(context.access(), full.table());
        return ReadGuard.around(
            context, context.accessPath(full), List.of(), free, table, analysis);
      }
      if (InformationSchema.holds(full)
          && !context.engine().databases().contains(full.database().orElseThrow())) {
        return new PlanNode.Subquery(
            of(context).analyze(InformationSchema.query(full), analysis),
            qualifiers(full, named.alias()));
      }
      ReadGuard.requireSome(context, full);
      TableVersion table = context.table(full);
      Relation whole = stored(table, named.alias(), analysis);
      return ReadGuard.around(context, full, table.columns(), whole, analysis);
    }
    Select.Source.Function function = (Select.Source.Function) from;
    TableFunctionRules.check(context, function.call().name());
    if (function.call().name().equals(Explanations.FUNCTION)) {
      Rows lines = new Explanations(context).explain(function.call(), this);
      return analysis.own(new RowsSource(context, lines, function.alias()));
    }
    if (ShardFunctions.NAMES.contains(function.call().name())) {
      return ShardGuards.around(
          context,
          DistributedSource.of(context, withValues(function.call()), function.alias()),
          analysis);
    }
    if (function.call().name().equalsIgnoreCase("view")
        && function.call().arguments().size() == 1
        && function.call().arguments().get(0) instanceof Expression.Subquery query
        && query.body() instanceof Query.Body body) {
      return relation(new Select.Source.Subquery(body, function.alias()), analysis);
    }
    Optional<Relation> stored =
        ObjectRelations.ofCall(context, withValues(function.call()), function.alias(), analysis);
    if (stored.isPresent()) {
      return stored.get();
    }
    if (function.call().name().equals(SharedTableFunction.NAME)
        || function.call().name().equals(SharedTableFunction.OF_LOCATION)) {
      return SharedTableFunction.of(
          context, withValues(function.call()), function.alias(), analysis);
    }
    if (function.call().name().equals(BrokenRowsFunction.NAME)) {
      return BrokenRowsFunction.of(context, function.call(), function.alias());
    }
    if (function.call().name().equals(MergeFunction.NAME)) {
      return MergeFunction.of(context, withValues(function.call()), function.alias(), analysis);
    }
    TableFunctions functions = new TableFunctions(context);
    if (FileCall.Kind.of(function.call().name()).isPresent()) {
      FileCall files = functions.files(withValues(function.call()));
      return analysis.own(new FilesSource(context, files, function.alias()));
    }
    Rows rows = counted(functions.open(withValues(function.call())));
    return analysis.own(new RowsSource(context, rows, function.alias()));
  }

  /** All rows and columns of a table of the catalog. */
  private Relation stored(TableVersion table, Optional<String> alias, Analysis analysis)
      throws IOException {
    Optional<Relation> keyed = ObjectRelations.ofTable(context, table, alias);
    if (keyed.isPresent()) {
      return keyed.get();
    }
    if (table.storage() instanceof DistributedTable) {
      return ShardGuards.around(context, DistributedSource.of(context, table, alias), analysis);
    }
    if (table.present().isEmpty()) {
      return PartlessRelations.of(context, table, alias, analysis);
    }
    return new TableSource(context, StoredTable.of(context, table), alias);
  }

  /** One use of a query of WITH, whose name this planner does not know. */
  private PlanNode read(Select.With.Table query, Analysis analysis) throws IOException {
    if (query.materialized()) {
      QueryPlanner apart = withoutOuterValues(OuterNames.Correlated::new);
      try {
        return kept.read(
            query, analysis, owner -> kept(RepeatedNames.apart(apart.named(query, owner)), owner));
      } catch (OuterNames.Correlated e) {
        // It has other rows for each outer row.
      }
    }
    PlanNode plan = RepeatedNames.apart(named(query, analysis));
    if (query.materialized()
        && analysis.shared().isRepeated(query.name())
        && Plans.has(plan, node -> !node.expressions().stream().allMatch(Effects::isRepeatable))) {
      throw Unnesting.refused("with a query of WITH that has random values and is read twice");
    }
    analysis.reads(query.name(), plan);
    return plan;
  }

  /** The plan of a query of WITH, whose name this planner does not know. */
  private PlanNode named(Select.With.Table query, Analysis analysis) throws IOException {
    Optional<Rows> recursive =
        query.recursive() && query.body() instanceof Query.Union union
            ? new RecursiveQuery(
                    context,
                    withoutOuterValues(() -> Unnesting.refused("in a recursive query")),
                    query,
                    union)
                .open()
            : Optional.empty();
    return recursive.isPresent()
        ? new PlanNode.Opaque(
            analysis.own(new RowsSource(context, recursive.get(), Optional.empty())))
        : renamed(analyze(query.body(), analysis), query.columns());
  }

  /** A plan whose columns have other names, unless there are none. */
  static PlanNode renamed(PlanNode plan, List<String> names) {
    List<OutputColumn> columns = plan.columns();
    if (names.isEmpty()) {
      return plan;
    }
    if (names.size() != columns.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%d column names are given for a query with %d columns; give one name for each column",
          names.size(),
          columns.size());
    }
    return new PlanNode.Union(
        List.of(plan),
        IntStream.range(0, names.size())
            .mapToObj(i -> new OutputColumn(names.get(i), columns.get(i).type()))
            .toList());
  }

  /** A call of a table function, in whose arguments what WITH names is written out. */
  private FunctionCall withValues(FunctionCall call) {
    boolean ofView = !TableFunctionRules.hasRule(call.name());
    return (FunctionCall)
        ExpressionRewriter.withChildren(
            call,
            argument ->
                ofView
                        && argument.bare() instanceof FunctionCall pair
                        && pair.name().equals("equals")
                        && pair.arguments().size() == 2
                    ? FunctionCall.of(
                        "equals", pair.arguments().get(0), writtenOut(pair.arguments().get(1)))
                    : writtenOut(argument));
  }

  private Expression writtenOut(Expression argument) {
    return Trees.replace(
        values.writtenOut(argument),
        part ->
            part instanceof Expression.Subquery query && query.body() instanceof Query.Body body
                ? Optional.of(new Expression.Subquery(selfContained(body), query.exists()))
                : Optional.empty());
  }

  /** Whether a query of WITH hides the table of a name. */
  boolean hidesTable(TableName name) {
    return (queries.find(name).isPresent() || isStep(name)) && of(context).knows(name);
  }

  /** Whether a name means the last step of a recursive query. Outside that, a table comes first. */
  private boolean isStep(TableName name) {
    return name.database().isEmpty()
        && steps.containsKey(name.table())
        && (queries.hides(name.table()) || !of(context).knows(name));
  }

  private Rows counted(Rows rows) {
    return new CountedRows(rows, context.read());
  }

  private Source system(TableName name, Optional<String> alias) throws IOException {
    String table = name.table();
    if (table.equals("warnings")) {
      return new SystemSource(
          context, SystemTables.warningsWith(new StoredQueries(context)::warnings), alias);
    }
    if (!SystemTables.GENERATED.containsKey(table)) {
      return new SystemSource(context, SystemTables.table(table), alias);
    }
    Rows rows =
        table.equals("one") ? oneRow() : new TableFunctions(context).open(FunctionCall.of(table));
    return new RowsSource(context, counted(rows), qualifiers(name, alias));
  }

  private static List<List<String>> qualifiers(TableName name, Optional<String> alias) {
    return List.of(
        List.of(name.database().orElseThrow(), name.table()), List.of(alias.orElse(name.table())));
  }

  /** The one row that a SELECT without FROM reads. */
  Source one() {
    return new RowsSource(context, counted(oneRow()), Optional.empty());
  }

  private Rows oneRow() {
    return FixedRows.number("dummy", 0, context.allocator());
  }

  /** Whether a name is that of a table, of an input or of a query of WITH. */
  boolean knows(TableName name) {
    TableName full = name.in(context.database());
    return name.database().isEmpty()
            && (queries.find(name).isPresent()
                || steps.containsKey(name.table())
                || context.inputs().containsKey(name.table()))
        || full.database().orElseThrow().equals(SystemTables.DATABASE)
        || context.scope().temporary().find(name).isPresent()
        || context.snapshot().get().catalog().find(full).isPresent();
  }
}
