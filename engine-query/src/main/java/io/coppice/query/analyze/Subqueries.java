package io.coppice.query.analyze;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.access.Login;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.InputTable;
import io.coppice.query.clause.ElementCount;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.clause.ResultTypes;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.context.SessionFunctions;
import io.coppice.query.context.SetOperand;
import io.coppice.query.context.SetSubject;
import io.coppice.query.context.SizeLimit;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SetOverflow;
import io.coppice.query.physical.MeasuredRows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.profile.Meter;
import io.coppice.query.shard.Trees;
import io.coppice.query.source.TableSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Runs the subqueries in expressions, each once and before the outer query. The heap that their
 * sets take counts against the memory budget until this is closed.
 */
public final class Subqueries implements AutoCloseable {

  private static final Map<String, String> SHARD_SCALARS =
      Map.of("shardNum", "_shard_num", "shardCount", "_shard_count");

  private final Context context;
  private QueryPlanner planner;
  private final Map<Map.Entry<Expression, SubqueryScope>, Expression> done = new HashMap<>();
  private final Map<Expression, Expression> drawn = new HashMap<>();

  /** The queries behind IN that are analysed and have not run. */
  private final Map<Map.Entry<Expression, SubqueryScope>, Analysed> ahead = new HashMap<>();

  private record Analysed(PlanNode plan, Analysis analysis) {}

  /** Told apart by identity: two queries may give equal sets. */
  private final List<Expression> sets = new ArrayList<>();

  /** The sets whose query gave NULL, which is noted only under {@code transform_null_in}. */
  private final Set<Expression> setsWithNull = Collections.newSetFromMap(new IdentityHashMap<>(1));

  private final List<SetOverflow> overflows = new ArrayList<>();
  private final Left left;
  private final ElementCount elements;
  private final ObjectCalls objects;
  private final Reserved reserved;
  private SubqueryScope scope = new SubqueryScope(List.of());
  private long heldBytes;
  private Optional<Analysis> owner = Optional.empty();
  private boolean dependsOnStatement;
  private LongSupplier maxConstants = Threshold.SET_LIST_MEMBERS::size;

  /** The expressions that stay as written, because the query is rewritten and planned again. */
  public enum Left {
    NOTHING,
    /** The sets of IN, and what only the reader of shards knows. */
    FOR_SHARDS,
    /** The sets of IN, which a mutation stores as lists. */
    FOR_MUTATION,
    /** The sets and the functions of the session, whose names another server expects. */
    FOR_STAGE
  }

  Subqueries(Context context, QueryPlanner planner) {
    this(context, planner, Left.NOTHING);
  }

  public Subqueries(Context context, QueryPlanner planner, Left left) {
    this.left = left;
    this.context = context;
    this.planner = planner;
    this.elements = new ElementCount(context.settings());
    this.objects = new ObjectCalls(context, left == Left.NOTHING);
    this.reserved = new Reserved(context.allocator(), "IN (SELECT …)");
  }

  /**
   * Says what the query reads. Analysing a constant takes about as long as searching a granule, so
   * a set with more members than the table has granules stays a hash set.
   */
  Subqueries over(Relation from) {
    if (from instanceof TableSource table) {
      maxConstants =
          () ->
              Threshold.SET_LIST_MEMBERS.cap(
                  Threshold.SET_SHORT_LIST_MEMBERS.orMore(table.granuleCount()));
    }
    return this;
  }

  /** Lets its queries share results with the rest of the statement. */
  void ownedBy(Analysis analysis) {
    owner = Optional.of(analysis);
  }

  /** Notes that an expression needs a subquery, the session, the clock or a dictionary. */
  void dependOnStatement() {
    dependsOnStatement = true;
  }

  /** Whether another statement might resolve the same expressions otherwise. */
  boolean dependsOnStatement() {
    return dependsOnStatement;
  }

  /** Whether it has run a subquery. */
  public boolean hasRun() {
    return !done.isEmpty();
  }

  private Rows rows(QueryPlanner inner, Query.Body body) throws IOException {
    return owner.isPresent() ? inner.planSubquery(body, owner.get()) : inner.plan(body);
  }

  /** Says what its queries make of the names of the query around them. */
  void inside(OuterNames names) {
    planner = planner.inside(names);
  }

  /** The expressions that WITH names around its queries. */
  Map<String, Expression> values() {
    return planner.values().all();
  }

  boolean knows(TableName name) {
    return planner.knows(name);
  }

  /** Runs a subquery in its scope. */
  <T> T in(SubqueryScope place, Supplier<T> run) {
    SubqueryScope before = scope;
    scope = place;
    try {
      return run.get();
    } finally {
      scope = before;
    }
  }

  /** Resolves the condition that {@code additional_table_filters} has for a table. */
  Expression tableFilter(Relation table, Expression condition) {
    QueryPlanner before = planner;
    planner = planner.in(context.insideFilter(condition.text()));
    try {
      return new NameResolver(table, this).resolve(condition);
    } finally {
      planner = before;
    }
  }

  /** The scope of the subquery that is being resolved. */
  SubqueryScope scope() {
    return scope;
  }

  /** The key of a shared value. A text means something else where its names are hidden. */
  private Expression sharedKey(Query.Body body) {
    Subquery whole = new Subquery(planner.unhidden().selfContained(body), false);
    Set<String> hidden = new TreeSet<>(planner().values().hidden());
    if (!hidden.isEmpty()) {
      hidden.retainAll(NameResolver.firstParts(whole));
    }
    return hidden.isEmpty() ? whole : new Expression.Lambda(List.copyOf(hidden), whole);
  }

  private QueryPlanner planner() {
    return scope.hidden().isEmpty() ? planner : planner.hiding(scope.hidden());
  }

  /** Whether an error may list the columns of any table. */
  boolean showsColumns() {
    return context.access().showsColumns(List.of());
  }

  ObjectCalls objects() {
    return objects;
  }

  /** The size of the expressions of the query that these stand in. */
  ElementCount elements() {
    return elements;
  }

  /** The one value of a query, NULL when it has no row. */
  Expression scalar(Subquery subquery) {
    return once(
        subquery,
        meter -> meter.subquery(subquery, "Scalar subquery"),
        () -> sharedScalar(subquery));
  }

  /** Equal scalar subqueries of a statement have one value, unless they use names from outside. */
  private Expression sharedScalar(Subquery subquery) throws IOException {
    Query.Body body = (Query.Body) subquery.body();
    if (owner.isEmpty() || planner.isRecursive()) {
      return scalar(planner(), body, subquery);
    }
    Map<Expression, SharedResults.Scalar> known = owner.get().shared().scalars(context);
    Expression key = sharedKey(body);
    SharedResults.Scalar shared = known.get(key);
    if (shared != null
        && shared.tables().stream()
            .allMatch(name -> planner.outer().resolve(name, true).isEmpty())) {
      return shared.value();
    }
    List<Expression.Identifier> tables = new ArrayList<>();
    List<Expression> fromOutside = new ArrayList<>();
    OuterNames outer = planner.outer();
    OuterNames noting =
        (name, isTable) -> {
          Optional<Expression> found = outer.resolve(name, isTable);
          if (isTable && found.isEmpty()) {
            tables.add(name);
          } else {
            fromOutside.add(name);
          }
          return found;
        };
    Expression value = scalar(planner().inside(noting), body, subquery);
    if (fromOutside.isEmpty()) {
      known.put(key, new SharedResults.Scalar(value, tables));
    }
    return value;
  }

  /** The engine checks a new view with all rights, and that runs these subqueries. */
  private void requireRunnableInCheck(Query.Body body) {
    if (context.read().checksView()
        && !context.access().isUnfiltered()
        && !context.access().reachesAll()
        && context
            .access()
            .user()
            .map(user -> user.user().id())
            .equals(context.login().map(Login::user))) {
      StoredQueries.requireUnfiltered(
          context,
          planner.selfContained(body),
          "a scalar subquery or EXISTS would run without that policy while the new view"
              + " is checked; use IN or a join");
    }
  }

  private Expression scalar(QueryPlanner inner, Query.Body body, Subquery subquery)
      throws IOException {
    requireRunnableInCheck(body);
    try (Rows rows = MeasuredRows.of(rows(inner, body), context.read().meter())) {
      List<OutputColumn> columns = rows.columns();
      DataType type =
          columns.size() == 1 ? nullable(columns.get(0).type()) : ResultTypes.tupleOf(columns);
      Expression value = null;
      while (rows.next()) {
        if (value != null || rows.batchRows() > 1) {
          throw EngineException.of(
              ErrorCode.INCORRECT_RESULT_OF_SCALAR_SUBQUERY,
              "subquery %s returns more than one row where a single value is expected; add LIMIT 1",
              subquery.text());
        }
        value = columns.size() == 1 ? QueryConstants.typed(rows, 0, type) : tuple(rows, type);
      }
      if (value == null && columns.size() > 1) {
        throw EngineException.of(
            ErrorCode.INCORRECT_RESULT_OF_SCALAR_SUBQUERY,
            "subquery %s returns no row, and its result is a tuple, which cannot be NULL;"
                + " select one column, or make sure that there is a row",
            subquery.text());
      }
      return value != null
          ? value
          : FunctionCall.of(
              "CAST", new Literal.NullLiteral(), new Literal.StringLiteral(type.text()));
    }
  }

  private static Expression tuple(Rows row, DataType type) {
    List<Expression> values = new ArrayList<>();
    for (OutputColumn column : row.columns()) {
      values.add(QueryConstants.typed(row, values.size(), column.type()));
    }
    return FunctionCall.of(
        "CAST",
        new FunctionCall("tuple", List.of(), values, false),
        new Literal.StringLiteral(type.text()));
  }

  private static DataType nullable(DataType given) {
    DataType type = given instanceof LowCardinalityType low ? low.inner() : given;
    boolean point = type.kind() == TypeKind.ALIAS && type.storage().isTuple();
    return type.canBecomeNullable() || point ? new NullableType(type) : type;
  }

  /** The value of a call, if its function describes the session or draws once for the statement. */
  Optional<Expression> ofSession(FunctionCall call) {
    if (left == Left.FOR_STAGE) {
      return Optional.empty();
    }
    if (call.name().equals("__getScalar")
        && call.arguments().size() == 1
        && call.arguments().get(0) instanceof Literal.StringLiteral name) {
      return sentScalar(name.value());
    }
    if (Functions.has(call.name(), Trait.RANDOM_ONCE) && call.arguments().size() < 2) {
      return Optional.of(
          owner
              .map(analysis -> analysis.shared().drawn())
              .orElse(drawn)
              .computeIfAbsent(
                  call, any -> context.surroundings().fixed(FunctionCall.of(call.name()))));
    }
    if (!Functions.has(call.name(), Trait.SERVER)) {
      return Optional.empty();
    }
    if (call.arguments().isEmpty() && SHARD_SCALARS.containsKey(call.name())) {
      return Optional.of(ofShard(call.name()));
    }
    if (call.name().equals("getMacro") && left != Left.FOR_SHARDS) {
      return Optional.of(macro(call));
    }
    return new SessionFunctions(context).value(call);
  }

  private Expression macro(FunctionCall call) {
    if (call.arguments().size() != 1
        || !(call.arguments().get(0) instanceof Literal.StringLiteral name)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN, "%s: expected the name of a macro in quotes", call.text());
    }
    return context
        .engine()
        .replication()
        .map(replication -> replication.config().macros().get(name.value()))
        .or(
            () ->
                Optional.ofNullable(
                    context.engine().config().distribution().macros().get(name.value())))
        .map(Literal.StringLiteral::new)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NO_ELEMENTS_IN_CONFIG,
                    "there is no macro %s; system.macros lists the macros",
                    name.text()));
  }

  private Expression ofShard(String function) {
    if (left == Left.FOR_SHARDS) {
      return function.equals("shardNum")
          ? Expression.Identifier.of(DistributedSource.SHARD_NUM)
          : FunctionCall.of(function);
    }
    return sentScalar(SHARD_SCALARS.get(function))
        .orElse(FunctionCall.of("toUInt32", Literal.IntegerLiteral.of(0)));
  }

  /** A value that another server has sent with its query. */
  private Optional<Expression> sentScalar(String name) {
    InputTable sent = context.inputs().get(InputTable.scalarName(name));
    if (sent == null) {
      return Optional.empty();
    }
    try (Rows rows = sent.open(context)) {
      return rows.next()
          ? Optional.of(QueryConstants.typed(rows, 0, rows.columns().get(0).type()))
          : Optional.empty();
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Whether a query has a row: 1 or 0. */
  Expression exists(Subquery subquery) {
    return once(
        subquery,
        meter -> meter.subquery(subquery, "Exists"),
        () -> {
          Query.Body body = (Query.Body) subquery.body();
          requireRunnableInCheck(body);
          try (Rows rows = MeasuredRows.of(rows(planner(), body), context.read().meter())) {
            Expression found = Literal.IntegerLiteral.of(rows.next() ? 1 : 0);
            // system.mutations tells the result of a subquery by its Nullable type.
            return left == Left.FOR_MUTATION
                ? FunctionCall.of(
                    "assumeNotNull",
                    FunctionCall.of("CAST", found, new Literal.StringLiteral("Nullable(UInt8)")))
                : found;
          }
        });
  }

  /**
   * The rows of a query as the right side of IN.
   *
   * @param subject the left side
   */
  Expression set(Subquery subquery, SetSubject subject) {
    if (left != Left.NOTHING) {
      return new Subquery(planner().selfContained((Query.Body) subquery.body()), false);
    }
    Expression key =
        FunctionCall.of("set", subquery, new Literal.StringLiteral(subject.toString()));
    return once(
        key,
        meter -> meter.set(key),
        () -> {
          Analysed known = ahead.remove(Map.<Expression, SubqueryScope>entry(subquery, scope));
          try (Rows rows =
              known == null
                  ? rows(planner(), (Query.Body) subquery.body())
                  : planner().planSubquery(known.analysis(), any -> known.plan())) {
            return set(rows, subject);
          }
        });
  }

  /**
   * Analyses the query of an IN, so that a join may take its place. Otherwise {@link #set} runs
   * that plan.
   *
   * @return empty if it is correlated, has run, or may share its groups with other subqueries
   */
  Optional<PlanNode> analysedAhead(Subquery subquery) {
    Map.Entry<Expression, SubqueryScope> key = Map.entry(subquery, scope);
    if (owner.isEmpty()
        || ahead.containsKey(key)
        || done.keySet().stream().anyMatch(one -> one.getKey().children().contains(subquery))) {
      return Optional.empty();
    }
    Analysis inner = owner.get().ofJoinedSubquery();
    owner.get().hold(inner);
    try {
      PlanNode plan = planner().analyze((Query.Body) subquery.body(), inner);
      ahead.put(key, new Analysed(plan, inner));
      return Optional.of(plan).filter(any -> inner.repeated().isEmpty());
    } catch (OuterNames.Correlated e) {
      return Optional.empty();
    } catch (IOException e) {
      throw failed(e);
    }
  }

  /** Takes a plan of {@link #analysedAhead} for a join; false if a set has used it meanwhile. */
  @SuppressWarnings("ReferenceEquality") // each analysis gives a plan of its own
  boolean takeAnalysed(PlanNode plan) {
    return ahead.values().removeIf(one -> one.plan() == plan);
  }

  /** A resolved IN with constants or a query, under {@code transform_null_in}. */
  Expression matchingNulls(FunctionCall in, Map<String, DataType> columns) {
    if (!NullMembers.isOn(settings()) || left == Left.FOR_STAGE) {
      return in;
    }
    Optional<DataType> side =
        NullMembers.side(
            ResultTypes.of(Trees.withEmptySets(in.arguments().get(0)), compiler(columns)),
            settings());
    if (!NullMembers.matters(side)) {
      return in;
    }
    Expression set = in.arguments().get(1);
    if (set instanceof Subquery && isRewritten()) {
      return FunctionCall.of("assumeNotNull", in); // whoever runs the query writes it out
    }
    dependOnStatement(); // a parameter of a cached plan could become NULL
    return NullMembers.matching(
        in,
        side,
        setName(set).isPresent()
            ? setsWithNull.contains(set)
            : NullMembers.occurIn(set, compiler(columns)));
  }

  /** The name that EXPLAIN prints for the set of a query. */
  @SuppressWarnings("ReferenceEquality")
  Optional<String> setName(Expression set) {
    for (int i = 0; i < sets.size(); i++) {
      if (sets.get(i) == set) {
        return Optional.of("subquery" + (i + 1));
      }
    }
    return Optional.empty();
  }

  /** The type of an expression; empty if these columns do not determine it, as for an aggregate. */
  Optional<DataType> typeOf(Expression expression, Map<String, DataType> columns) {
    try {
      return Optional.of(context.compiler(columns).typeOf(expression));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  ExpressionCompiler compiler(Map<String, DataType> columns) {
    return context.compiler(columns);
  }

  /** Whether the query goes to another server or comes from one, and is planned again. */
  boolean isRewritten() {
    return left != Left.NOTHING;
  }

  boolean isForShards() {
    return left == Left.FOR_SHARDS;
  }

  Map<String, Literal> settings() {
    return context.settings();
  }

  /** The facts about the left side of an IN over these columns. */
  SetSubject subject(Expression side, Map<String, DataType> columns) {
    return SetSubject.of(context, side, columns);
  }

  private Expression set(Rows rows, SetSubject subject) throws IOException {
    List<OutputColumn> columns = rows.columns();
    ValueSet members =
        new ValueSet(
                "_subquery" + (sets.size() + 1),
                columns.stream().map(OutputColumn::type).toList(),
                this::hold)
            .spillingTo(overflow());
    SetOperand operand = new SetOperand(members, columns, maxConstants.getAsLong(), subject);
    boolean hasNull = false;
    while (!context.read().checksView() && rows.next()) {
      try (BatchMemory memory = new BatchMemory(context.allocator())) {
        ColumnBatch batch = rows.columnBatch(memory);
        operand.add(batch.columns(), batch.rows());
        hasNull =
            hasNull
                || NullMembers.isOn(settings())
                    && SetOperand.valuesOf(columns, batch.columns(), batch.rows()).stream()
                        .anyMatch(one -> NullMembers.occurIn(one, batch.rows()));
      }
      SizeLimit.SET.check(context.settings(), members.size(), members.sizeBytes());
    }
    Expression set = operand.finish();
    // Counting the members on disk takes long, so it is done only where they may be too many.
    if (SizeLimit.SET.hasTooManyRows(context.settings(), members.maxSize())) {
      SizeLimit.SET.check(context.settings(), members.size(), members.sizeBytes());
    }
    sets.add(set);
    if (hasNull) {
      setsWithNull.add(set);
    }
    context.read().meter().built(set, members.maxSize(), members.sizeBytes(), members.heapBytes());
    return set;
  }

  private SetOverflow overflow() {
    SetOverflow overflow = new SetOverflow(context.joinResources());
    overflows.add(overflow);
    return overflow;
  }

  /** Counts the growth of a set. Threads of a scan call it when they convert one. */
  private synchronized void hold(long moreBytes) {
    heldBytes += moreBytes;
    reserved.growTo(heldBytes);
  }

  @Override
  public synchronized void close() {
    reserved.close();
    try {
      Closing.all(overflows);
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private interface Run {
    Expression run() throws IOException;
  }

  /**
   * @param child gives the subquery's meter below another
   */
  private Expression once(Expression key, UnaryOperator<Meter> child, Run run) {
    Expression known = done.get(Map.entry(key, scope));
    if (known == null) {
      try (Meter.Span span = child.apply(context.read().meter()).enter()) {
        known = run.run();
      } catch (IOException e) {
        throw failed(e);
      }
      done.put(Map.entry(key, scope), known);
    }
    return known;
  }

  static EngineException failed(IOException e) {
    return new EngineException(
        ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
        "a subquery can't read its data: "
            + IoFailures.describe(e)
            + ". Check the disk or the server that holds the data before you retry",
        e);
  }

  /** Replaces the subqueries and the session's functions in a constant by their values. */
  public static Expression inSession(Context context, Expression constant) {
    try (Subqueries session = new Subqueries(context, QueryPlanner.ofSubqueries(context))) {
      return Trees.replace(
          constant,
          part ->
              part instanceof FunctionCall call
                  ? session.ofSession(call)
                  : part instanceof Expression.Subquery query
                          && !query.exists()
                          && query.body() instanceof Query.Body
                      ? Optional.of(session.scalar(query))
                      : Optional.empty());
    }
  }
}
