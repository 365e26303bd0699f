package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.QueryParameter;
import io.coppice.language.expression.Window;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNames;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Regex;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.analyze.Subqueries;
import io.coppice.query.clause.WindowPlan;
import io.coppice.query.context.Context;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Resolves the names in the expressions of one scope, and has each call translated. */
final class ExpressionBinder {
  private final Binding binding;
  private final Calls calls;
  private final Scope own;

  /** The scope of the query, or of a lambda in it. */
  private Scope scope;

  private final List<Scope> lambdas = new ArrayList<>();
  private final List<Aliased> aliases = new ArrayList<>();
  private final Set<String> expanding = new HashSet<>();
  private final Map<String, Value> expanded = new HashMap<>();

  /** The columns that {@code *} has stood for, by the names that stand for them now. */
  private final Map<Expression, Scope.Found> pinned = new HashMap<>();

  /** The keys of GROUP BY, by the expressions of a row that they stand for. */
  private final Map<Expression, Value> groupKeys = new HashMap<>();

  /** Those of them that are floats, or NULL in a subtotal. An aggregate's arguments have none. */
  private Map<Expression, Value> changedKeys = Map.of();

  /** The tables that outer joins may lack, and whether only a missing row has nothing but NULL. */
  private final IdentityHashMap<Scope.Source, Boolean> lackedRows = new IdentityHashMap<>();

  private final List<Expression> unnested = new ArrayList<>();

  private boolean grouped;
  private boolean afterGrouping;
  private int aggregateCount;
  private int windowCount;
  private final OuterValues outerValues;

  /** Equal correlated subqueries have one translation, so that one is found among the keys. */
  private final Map<List<Object>, Correlated> correlated = new HashMap<>();

  /**
   * @param uses the scopes whose columns it uses
   */
  private record Correlated(Value value, List<Scope> uses) {}

  ExpressionBinder(Binding binding, Scope scope) {
    this.binding = binding;
    this.calls = binding.calls;
    this.own = scope;
    this.outerValues = new OuterValues(binding);
    scope.computedBy(this);
    this.scope = scope;
  }

  /** Notes the aliases in an expression. A name means one only if no column has it. */
  void collectAliases(Expression written) {
    if (written instanceof Aliased aliased && !aliases.contains(aliased)) {
      aliases.add(aliased);
    }
    written.children().forEach(this::collectAliases);
  }

  /** Says that the next expressions are computed for groups. */
  void afterGrouping(boolean eachHasRows, boolean subtotals) {
    afterGrouping = true;
    grouped = eachHasRows;
    changedKeys = new HashMap<>();
    groupKeys.forEach(
        (ofRow, key) -> {
          if (subtotals || !key.sql().equals(ofRow)) {
            changedKeys.put(ofRow, subtotals ? inSubtotals(key) : key);
          }
        });
    if (!changedKeys.isEmpty()) {
      expanded.clear();
    }
  }

  private Value inSubtotals(Value key) {
    if (!NullContainers.lacksNull(key)) {
      return key.orNull();
    }
    Value absent = Calls.known(PlainType.UINT64, "grouping", key.orNull());
    return binding.containers.nullIf(calls.test("equals", absent, Value.of(1)), key);
  }

  /** Says what an item has become as a key of GROUP BY ALL. */
  void changeKey(Value ofRow, Value key) {
    changedKeys.put(ofRow.sql(), key);
  }

  /**
   * A computed key of grouping sets is marked. Otherwise an equal part of another expression's
   * translation would be NULL in the sets without that key.
   */
  Value groupKey(Expression written, boolean ofSets) {
    Value ofRow = key(bind(written));
    if (ofSets && binding.containers.has(ofRow)) {
      throw Refusals.unsupported(
          "an array, a map or a tuple from an outer join as a key of ROLLUP, CUBE or GROUPING SETS");
    }
    binding.containers.forget(ofRow);
    boolean marked = ofSets && ofRow.sql() instanceof FunctionCall && !ofRow.constant();
    return groupKeys.computeIfAbsent(
        ofRow.sql(),
        any ->
            binding.conversions.grouped(
                marked ? calls.call("identity", ofRow).as(ofRow.type()) : ofRow));
  }

  boolean hasAggregates() {
    return aggregateCount > 0;
  }

  boolean hasWindows() {
    return windowCount > 0;
  }

  /** A condition of WHERE, ON or HAVING, for which NULL is as good as false. */
  Value condition(Expression written) {
    if (written.bare() instanceof FunctionCall call
        && !call.arguments().isEmpty()
        // Only bind finds a condition among the keys.
        && changedKeys.values().stream()
            .noneMatch(key -> key.type() == PlainType.BOOL && key.sql() instanceof FunctionCall)) {
      if (call.name().equals("and") || call.name().equals("or")) {
        return binding.bounded(
            () ->
                binding.comparisons.chain(
                    call.name(), call.arguments().stream().map(this::condition).toList()));
      }
      if (InBinder.isIn(call)) {
        return binding.bounded(
            () -> withOuterValues(() -> new InBinder(binding, this, call).bind(true)));
      }
    }
    Value test = binding.comparisons.truth(bind(written));
    return afterGrouping
        ? test
        : binding.comparisons.withBounds(binding.containers.condition(test));
  }

  Value bind(Expression written) {
    if (written instanceof Literal literal) {
      return literal(literal);
    }
    return binding.bounded(
        () -> {
          if (!changedKeys.isEmpty()) {
            Value ofRow = ofRows(() -> bind(written));
            if (changedKeys.containsKey(ofRow.sql())) {
              return changedKeys.get(ofRow.sql());
            }
          }
          return node(written.bare());
        });
  }

  private <T> T ofRows(Supplier<T> step) {
    Map<Expression, Value> keys = changedKeys;
    changedKeys = Map.of();
    try {
      return step.get();
    } finally {
      changedKeys = keys;
    }
  }

  static Value literal(Literal literal) {
    if (literal instanceof Literal.IntegerLiteral number) {
      return Value.of(number.value());
    } else if (literal instanceof Literal.NullLiteral) {
      return Value.NULL;
    }
    return Value.constant(
        literal,
        literal instanceof Literal.StringLiteral
            ? PlainType.STRING
            : literal instanceof Literal.BoolLiteral ? PlainType.BOOL : PlainType.FLOAT64);
  }

  private Value node(Expression written) {
    if (written instanceof Literal literal) {
      return literal(literal);
    } else if (written instanceof Identifier name) {
      return name(name);
    } else if (written instanceof FunctionCall call) {
      return StandardNames.call(call, word -> scope.column(word.parts()).isPresent())
          .map(this::bind)
          .orElseGet(() -> call(call));
    } else if (written instanceof Expression.Over over) {
      windowCount++;
      return aggregate(over.function(), Optional.of(window(over.window())));
    } else if (written instanceof Expression.Subquery subquery) {
      return once(subquery);
    }
    List<Expression> columns = written instanceof Expression.Asterisk ? expand(written) : List.of();
    if (columns.size() != 1) {
      throw Refusals.unsupported(Names.label(written) + " in this place");
    }
    return bind(columns.get(0)); // as the parser writes ANY and ALL
  }

  BoundQuery query(Expression.Subquery subquery) {
    return new QueryBinder(binding).bind((Query.Body) subquery.body(), scope);
  }

  /** A value of this query, as one of its subqueries writes it. */
  Value forSubquery(Value value) {
    if (!value.constant()) {
      own.noteUseBySubquery();
    }
    return outerValues.inside(value);
  }

  private Value withOuterValues(Supplier<Value> subquery) {
    int before = outerValues.count();
    return outerValues.around(subquery.get(), before);
  }

  private Value once(Expression.Subquery subquery) {
    List<Object> key = List.of(subquery, scope, List.copyOf(own.fields), changedKeys.isEmpty());
    Correlated known = correlated.get(key);
    if (known != null) {
      binding.usedScopes.addAll(known.uses());
      return known.value();
    }
    int before = binding.usedScopes.size();
    Value value = withOuterValues(() -> subquery(subquery));
    List<Scope> uses = scopesSince(before);
    if (!uses.isEmpty()) {
      correlated.put(key, new Correlated(value, uses));
    }
    return value;
  }

  /** Of this scope and those around it, the ones that have been used, the nearest first. */
  private List<Scope> scopesSince(int useCount) {
    return scope
        .outwards()
        .filter(binding.usedScopes.subList(useCount, binding.usedScopes.size())::contains)
        .toList();
  }

  private Value subquery(Expression.Subquery subquery) {
    int before = binding.usedScopes.size();
    BoundQuery query = query(subquery);
    if (subquery.exists()) {
      return BoundQuery.exists(query.body(binding));
    }
    boolean untyped = query.values().size() == 1 && query.values().get(0).isNull();
    query =
        query.converted(
            binding, (i, one) -> one.isNull() ? binding.conversions.to(one, PlainType.INT32) : one);
    List<Value> columns = query.values();
    DataType type =
        columns.size() == 1
            ? Types.nullable(columns.get(0).type(), true)
            : new DataType.TupleType(
                columns.stream()
                    .map(
                        one ->
                            new DataType.Element(
                                Optional.empty(), Types.nullable(one.type(), one.nullable())))
                    .toList());
    Value value = Value.of(new Expression.Subquery(query.body(binding), false), type);
    if (NullContainers.lacksNull(value) && !scopesSince(before).isEmpty() && !query.isOneGroup()) {
      // Without a row, only a subquery that is not correlated fails by itself.
      Value empty = calls.test("not", BoundQuery.exists(query.body(binding)));
      return binding.containers.nullIf(empty, value);
    }
    return untyped ? calls.untypedNull(value) : value;
  }

  // Names

  /** The label of an item that has no alias. */
  String label(Expression written) {
    if (written.bare() instanceof Identifier name) {
      return pinned.containsKey(name)
          ? pinned.get(name).field().name()
          : scope
              .column(name.parts())
              .filter(found -> found.subcolumn().isEmpty())
              .map(found -> found.field().name())
              .orElse(name.name());
    }
    return Names.label(written);
  }

  private Value name(Identifier name) {
    if (pinned.containsKey(name)) {
      return column(pinned.get(name));
    }
    Optional<Scope.Found> found = scope.column(name.parts());
    if (found.isPresent()) {
      return column(found.get());
    }
    Optional<Aliased> alias =
        Names.find(aliases, Aliased::alias, name.name()).or(() -> scope.value(name.name()));
    if (alias.isPresent() && expanding.add(alias.get().alias())) {
      String key = changedKeys.isEmpty() + alias.get().alias();
      Value value = expanded.containsKey(key) ? expanded.get(key) : outsideLambdas(alias.get());
      expanded.put(key, value);
      expanding.remove(alias.get().alias());
      return value;
    }
    return binding
        .functions
        .word(name.name())
        .or(() -> StandardNames.call(name, any -> false).map(this::bind))
        .or(() -> StandardNames.number(name).map(this::bind))
        .orElseThrow(
            () ->
                EngineException.of(ErrorCode.UNKNOWN_IDENTIFIER, "unknown column %s", name.text()));
  }

  /** The parameter of a lambda hides no column in the expression of an alias. */
  private Value outsideLambdas(Aliased alias) {
    Scope around = scope;
    scope = own;
    Value value = bind(alias.inner());
    scope = around;
    return value;
  }

  private Value column(Scope.Found found) {
    Value value = found.field().value();
    binding.usedScopes.add(found.scope());
    if (found.scope() != own && !lambdas.contains(found.scope())) {
      found.scope().noteUseBySubquery();
      value =
          found
              .scope()
              .binder()
              .map(outer -> outer.keyForSubquery(found.field().value()))
              .orElse(value);
    }
    if (found.subcolumn().isEmpty()) {
      return value;
    }
    return binding.containers.strict(
        List.of(value), whole -> subcolumn(whole.get(0), found.subcolumn()));
  }

  /** A column behind GROUP BY is its key, which a subtotal makes NULL and which has no -0. */
  private Value keyForSubquery(Value column) {
    return changedKeys.containsKey(column.sql())
        ? forSubquery(changedKeys.get(column.sql()))
        : column;
  }

  private Value subcolumn(Value value, List<String> path) {
    if (!(value.sql() instanceof Identifier column)) {
      if (NullContainers.lacksNull(value)) {
        return calls.call("getSubcolumn", value, Value.of(String.join(".", path)));
      }
      throw Refusals.unsupported("a subcolumn of a column of USING");
    }
    return Value.of(
        new Identifier(Stream.concat(column.parts().stream(), path.stream()).toList()),
        calls.subcolumn(value.actual(), path));
  }

  /** The items that an item stands for. Only {@code *} and its like stand for others. */
  List<Expression> expand(Expression item) {
    if (!(item instanceof Expression.Asterisk) && !(item instanceof Expression.Columns)) {
      return List.of(item);
    }
    Expression.Columns all =
        item instanceof Expression.Columns columns
            ? columns
            : new Expression.Columns(Optional.empty(), Optional.empty(), List.of(), List.of());
    if (!all.applied().isEmpty()) {
      throw Refusals.unsupported("APPLY");
    }
    Scope owner =
        all.qualifier()
            .flatMap(
                table ->
                    own.outwards()
                        .filter(one -> one.source(List.of(table)).isPresent())
                        .findFirst())
            .orElse(own);
    List<Field> fields =
        all.qualifier().isEmpty()
            ? own.fields
            : owner
                .source(List.of(all.qualifier().get()))
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.UNKNOWN_IDENTIFIER,
                            "%s: there is no table or alias named %s here",
                            item.text(),
                            all.qualifier().get()))
                .fields();
    List<Expression> items = new ArrayList<>();
    for (Field field : fields) {
      String name = field.name();
      if (field.hidden()
          || all.except().stream().anyMatch(name::equalsIgnoreCase)
          || all.matching().filter(pattern -> !Regex.of(pattern).isFoundIn(name)).isPresent()
          || all.exceptMatching().stream().anyMatch(pattern -> Regex.of(pattern).isFoundIn(name))) {
        continue;
      }
      Identifier standIn = new Identifier(List.of("", "*", Integer.toString(pinned.size())));
      pinned.put(standIn, new Scope.Found(field, List.of(), owner));
      items.add(
          Names.find(all.replaced(), Aliased::alias, name)
              .<Expression>map(one -> one)
              .orElse(standIn));
    }
    return items;
  }

  // Calls

  private Value call(FunctionCall call) {
    List<Expression> written = call.arguments();
    Optional<QueryParameter> parameter = QueryParameter.parse(call.name());
    if (parameter.isPresent()) {
      return Value.of(call, Parser.type(parameter.get().type()));
    } else if (call.name().equalsIgnoreCase("array")
        && !call.operator()
        && written.size() == 1
        && written.get(0) instanceof Expression.Subquery rows
        && !rows.exists()) {
      // ARRAY(query) has the query's values in their order.
      Select.Source source = new Select.Source.Subquery((Query.Body) rows.body(), Optional.empty());
      return bind(
          new Expression.Subquery(
              Select.of(List.of(FunctionCall.of("array_agg", new Expression.Asterisk())), source),
              false));
    } else if (InBinder.isIn(call)) {
      return withOuterValues(() -> new InBinder(binding, this, call).bind(false));
    } else if (Comparisons.NAMES.contains(call.name()) && written.size() == 2) {
      return comparison(call);
    } else if (Aggregates.isAggregate(call.name(), calls)) {
      return aggregate(call, Optional.empty());
    } else if (call.name().equalsIgnoreCase("grouping")) {
      Value[] keys =
          ofRows(() -> written.stream().map(key -> groupKey(key, false)).toArray(Value[]::new));
      return Calls.cast(
          "CAST",
          Value.of(Calls.known(PlainType.UINT64, "grouping", keys).sql(), PlainType.UINT64),
          PlainType.INT64);
    } else if (WindowPlan.needsWindow(call.name())) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "%s is a window function; it needs OVER", call.name());
    }
    refuseWholeRows(call);
    List<Expression> items = written.stream().flatMap(one -> expand(one).stream()).toList();
    // As a function, divide is DuckDB's division of integers.
    String name = call.operator() && call.name().equals("divide") ? "/" : call.name();
    Value result =
        binding.containers.call(
            name,
            arguments(items),
            arguments ->
                binding
                    .functions
                    .call(name, arguments)
                    .orElseGet(() -> ofClickHouse(call, items, arguments)));
    if (name.equalsIgnoreCase("unnest")) {
      noteUnnest(result.sql());
    }
    return result;
  }

  /** Elsewhere, the elements of two arrays stand side by side. ClickHouse gives each pair. */
  private void noteUnnest(Expression call) {
    if (unnested.stream()
        .anyMatch(
            other ->
                !ExpressionRewriter.any(call, other::equals)
                    && !ExpressionRewriter.any(other, call::equals))) {
      throw Refusals.unsupported("unnest of two arrays in one SELECT list");
    }
    unnested.add(call);
  }

  private static boolean isWholeRow(Expression argument) {
    return argument.bare() instanceof Expression.Columns columns && columns.qualifier().isPresent();
  }

  /** To PostgreSQL's functions, {@code t.*} is one value. ClickHouse's get its columns. */
  private static void refuseWholeRows(FunctionCall call) {
    if (call.arguments().stream().anyMatch(ExpressionBinder::isWholeRow)
        && (FunctionTable.has(Aggregates.base(call.name()))
            || call.name().matches("(?i)coalesce|is(Not)?Null"))) {
      throw Refusals.unsupported(
          "a whole row as an argument of "
              + Aggregates.base(call.name())
              + ", instead of its columns,");
    }
  }

  /**
   * What {@code count(t.*)} counts: the row, even with NULL in it, unless an outer join lacks it.
   */
  private Value countedRow(Expression.Columns row) {
    List<Value> columns = bindAll(expand(row));
    Value whole =
        calls.call(
            "tuple",
            columns.stream()
                .map(binding.containers::filled)
                .map(binding.conversions::exact)
                .toList());
    Boolean known =
        lackedRows.get(own.source(List.of(row.qualifier().orElseThrow())).orElseThrow());
    if (known == null) {
      return whole;
    }
    Value absent =
        binding.comparisons.chain("and", columns.stream().map(binding.containers::isNull).toList());
    return binding.containers.nullIf(
        known
            ? absent
            : Calls.check(
                absent,
                ErrorCode.ARGUMENT_OUT_OF_BOUND,
                "a whole row from an outer join has only NULLs, so it cannot be told from a"
                    + " missing match; count a key column of the join instead"),
        whole);
  }

  /** Notes that an outer join may lack the row of a table. Its keys are not NULL in a match. */
  void mayLackRow(Scope.Source table, List<Expression> keys) {
    lackedRows.putIfAbsent(
        table,
        table.fields().stream()
            .filter(field -> !field.hidden() && field.value().orNull().nullable())
            .anyMatch(field -> !field.value().nullable() || keys.contains(field.value().sql())));
  }

  /** A value as a key of GROUP BY or ORDER BY, where an integer literal would be a position. */
  Value key(Value value) {
    return value.sql() instanceof Literal.IntegerLiteral
        ? Calls.cast("CAST", value, value.type())
        : value;
  }

  private Value ofClickHouse(FunctionCall call, List<Expression> written, List<Value> arguments) {
    List<Value> passed =
        IntStream.range(0, arguments.size())
            .mapToObj(i -> binding.functions.ofClickHouse(arguments.get(i), written.get(i)))
            .toList();
    List<Expression> parameters =
        call.parameters().stream()
            .map(one -> binding.functions.ofClickHouse(bind(one), one).sql())
            .toList();
    String name =
        call.name().equalsIgnoreCase("row") && !AddedFunctions.has(call.name())
            ? "tuple"
            : call.name();
    if (Functions.has(name, Trait.SERVER)) {
      FunctionCall plain =
          new FunctionCall(name, parameters, passed.stream().map(Value::sql).toList(), false);
      Context context = binding.context();
      return Value.of(
          plain, context.compiler(Map.of()).typeOf(Subqueries.inSession(context, plain)));
    }
    try {
      return calls.any(name, parameters, passed);
    } catch (EngineException e) {
      // ClickHouse's now() has whole seconds, and some of its functions take no fraction.
      List<Value> whole =
          IntStream.range(0, passed.size())
              .mapToObj(i -> binding.functions.withWholeNow(passed.get(i), written.get(i)))
              .toList();
      if (e.code() != ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT || whole.equals(passed)) {
        throw e;
      }
      return calls.any(name, parameters, whole);
    }
  }

  /** The parameters of a lambda are the elements of the arrays behind it, or a map's entries. */
  private List<Value> arguments(List<Expression> written) {
    if (written.isEmpty() || !(written.get(0).bare() instanceof Expression.Lambda lambda)) {
      return written.stream().map(this::bind).toList();
    }
    List<Value> all =
        new ArrayList<>(written.subList(1, written.size()).stream().map(this::bind).toList());
    List<DataType> types =
        all.stream()
            .filter(one -> one.type().isArray() || one.type().isMap())
            .flatMap(one -> one.type().children().stream())
            .toList();
    if (types.size() != lambda.parameters().size()) {
      throw Refusals.unsupported("a lambda whose parameters are not the elements of its arrays");
    }
    if (hasAlias(lambda.body())) {
      throw Refusals.unsupported("an alias inside a lambda");
    }
    Scope around = scope;
    scope = around.inner();
    lambdas.add(scope);
    List<String> names = new ArrayList<>();
    for (String parameter : lambda.parameters()) {
      // The same lambda has the same translation, so that it is found among the keys of a group.
      String name = parameter + "'" + lambdas.size();
      scope.fields.add(
          new Field(parameter, Value.of(Identifier.of(name), types.get(names.size()))));
      names.add(name);
    }
    Value body = binding.conversions.exact(bind(lambda.body()));
    lambdas.remove(scope);
    scope = around;
    all.add(0, Value.of(new Expression.Lambda(names, body.sql()), body.actual()));
    return all;
  }

  private static boolean hasAlias(Expression written) {
    return written instanceof Aliased
        || written.children().stream().anyMatch(ExpressionBinder::hasAlias);
  }

  /** The elements of a row that is written out; empty for another expression. */
  static Optional<List<Expression>> row(Expression written) {
    return written.bare() instanceof FunctionCall call
            && !call.arguments().isEmpty()
            && (call.name().equals("tuple") || call.name().equalsIgnoreCase("row"))
        ? Optional.of(call.arguments())
        : Optional.empty();
  }

  List<Value> bindAll(List<Expression> written) {
    return written.stream().map(this::bind).toList();
  }

  private Value comparison(FunctionCall call) {
    Expression left = call.arguments().get(0);
    Expression right = call.arguments().get(1);
    if (row(left).isPresent() && row(right).isPresent()) {
      return binding.comparisons.rows(
          call.name(), bindAll(row(left).get()), bindAll(row(right).get()));
    }
    if (right instanceof FunctionCall quantifier
        && quantifier.name().matches("(?i)ANY|SOME|ALL")
        && quantifier.arguments().size() == 1) {
      if (row(left).isPresent()
          && quantifier.arguments().get(0) instanceof Expression.Subquery rows) {
        return withOuterValues(
            () ->
                new InBinder(binding, this, call)
                    .quantified(
                        call.name(),
                        quantifier.name().equalsIgnoreCase("ALL"),
                        bindAll(row(left).get()),
                        query(rows)));
      }
      Value array = bind(quantifier.arguments().get(0));
      if (array.type().isArray()) {
        Value value = bind(left);
        Value element = Value.of(array.sql(), array.type().children().get(0));
        if (!value.isNull()
            && !element.isNull()
            && binding
                .comparisons
                .comparedAs(value.type(), element.type())
                .filter(type -> !type.equals(value.type()) || !type.equals(element.type()))
                .isPresent()) {
          throw Refusals.types(quantifier.name(), value, element);
        }
        if (Comparisons.lacksUnit(value, element)
            || call.name().matches("(less|greater).*")
                && (Conversions.needsSortKey(value.type())
                    || Conversions.needsSortKey(element.type()))
            || Types.isText(element.type()) && value.type().isTimeOrTime64()) {
          throw Refusals.types(quantifier.name(), value, element);
        }
        Expression test =
            FunctionCall.operator(
                call.name(),
                value.sql(),
                FunctionCall.of(quantifier.name(), binding.containers.filled(array).sql()));
        return binding.containers.strict(
            List.of(array),
            any -> Value.of(test, Types.nullable(PlainType.UINT8, true)).as(PlainType.BOOL));
      }
    }
    if (call.name().contains("Distinct")) {
      return binding.containers.distinction(call.name(), bind(left), bind(right));
    }
    return binding.containers.strict(
        bindAll(call.arguments()),
        sides -> binding.comparisons.compared(call.name(), sides.get(0), sides.get(1)));
  }

  private Value aggregate(FunctionCall call, Optional<Window> window) {
    boolean counts = call.name().toLowerCase(Locale.ROOT).startsWith("count");
    boolean countsRows = Aggregates.base(call.name()).equalsIgnoreCase("count");
    if (!countsRows) {
      refuseWholeRows(call);
    }
    List<Expression> written =
        call.arguments().stream()
            .filter(one -> !(counts && one instanceof Expression.Asterisk))
            .flatMap(one -> countsRows && isWholeRow(one) ? Stream.of(one) : expand(one).stream())
            .toList();
    int before = binding.usedScopes.size();
    Supplier<List<Value>> bound =
        () ->
            written.stream()
                .map(
                    one ->
                        isWholeRow(one) ? countedRow((Expression.Columns) one.bare()) : bind(one))
                .toList();
    List<Value> arguments = new ArrayList<>(window.isPresent() ? bound.get() : ofRows(bound));
    if (call.name().endsWith("If") && arguments.size() > 1) {
      Value filter = arguments.get(arguments.size() - 1);
      // A window's argument may hold keys and aggregates, which must stay as they are.
      arguments
          .subList(0, arguments.size() - 1)
          .replaceAll(
              one ->
                  window.isEmpty() || binding.containers.has(one)
                      ? binding.containers.filtered(one, filter)
                      : one);
    }
    // An aggregate function belongs to the nearest query whose columns it uses.
    ExpressionBinder owner =
        scopesSince(before).stream()
            .findFirst()
            .filter(nearest -> window.isEmpty() && !lambdas.contains(nearest))
            .flatMap(Scope::binder)
            .orElse(this);
    owner.aggregateCount += window.isEmpty() ? 1 : 0;
    Aggregates aggregates = new Aggregates(binding);
    Value result =
        window
            .flatMap(one -> aggregates.window(call.name(), arguments, one))
            .or(
                () ->
                    call.parameters().isEmpty()
                        ? aggregates.call(call.name(), arguments, window, owner.grouped)
                        : Optional.empty())
            .orElseGet(() -> Aggregates.over(ofClickHouse(call, written, arguments), window));
    return owner == this ? result : owner.ofGroups(result);
  }

  private Value ofGroups(Value aggregate) {
    if (!afterGrouping) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_AGGREGATION,
          "a subquery in FROM, WHERE or GROUP BY has an aggregate function that uses only"
              + " columns of the outer query, which is not allowed there; aggregate a column of"
              + " the subquery's own table, or move the subquery to SELECT or HAVING");
    }
    return forSubquery(aggregate);
  }

  Window window(Window written) {
    Window sorted =
        new Window(
            written.parent(),
            written.partitionBy(),
            written.orderBy().stream()
                .map(
                    key ->
                        new Window.Order(
                            FunctionCall.of(StandardNodes.SORT_KEY, key.expression()),
                            key.descending(),
                            key.nullsFirst()))
                .toList(),
            written.frame());
    Window bound = sorted.withExpressions(this::plain);
    return new Window(
        written.parent().map(name -> name.toLowerCase(Locale.ROOT)),
        bound.partitionBy(),
        bound.orderBy(),
        bound.frame());
  }

  /** An expression for a clause that has ClickHouse's meaning. */
  Expression plain(Expression written) {
    return binding.functions.ofClickHouse(bind(written), written).sql();
  }
}
