package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.DeferredErrors;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A subquery that uses columns of the query around it, as a join with that query's rows.
 *
 * <ul>
 *   <li>EXISTS is a left join with any one of its rows.
 *   <li>A value is an aggregation. If the subquery only compares its rows with outer values for
 *       equality, they are grouped by those and then joined. An error in a group is raised only if
 *       an outer row asks for that group.
 *   <li>Otherwise the outer rows are numbered, joined with all their partners, and grouped.
 * </ul>
 */
final class CorrelatedSubquery {
  /** These count 0 for no rows. Other aggregate functions are NULL then. */
  private static final Pattern COUNTS = Pattern.compile("(?i)(count|uniq).*");

  /** Deferring errors is slow if they are frequent, as those of these functions may be. */
  private static final Pattern OFTEN_FAILING =
      Pattern.compile("intDiv|modulo|throwIf|accurateCast");

  private static final Pattern PARSING =
      Pattern.compile("(?i)(?!.*Or(Null|Zero|Default)$)(cast|to\\w+|parse\\w+)");

  private final Context context;
  private final String name;
  private final boolean exists;
  private final Identifier mark;

  /** Stands for the deferred error of a group. */
  private final Identifier error;

  /** The rows that pass the subquery's own conditions, under names that the outer query lacks. */
  private final PlanNode rows;

  /** The other conditions and the item, over those rows and the outer ones. */
  private final List<Expression> conditions;

  private final Expression item;

  /** The outer values that it uses. */
  private final List<Expression> outer;

  /**
   * A SELECT that has been resolved.
   *
   * @param item absent for EXISTS
   * @param single whether it has a LIMIT of one row
   */
  record Body(
      PlanNode rows, Optional<Expression> where, Optional<Expression> item, boolean single) {}

  /**
   * @param name of the column that it gives; its other columns begin with that
   * @param values the outer value of each identifier that stands for one in the body
   */
  CorrelatedSubquery(
      Context context,
      String name,
      Body body,
      Map<Expression, Expression> values,
      Map<String, DataType> outerTypes) {
    this.context = context;
    this.name = name;
    this.exists = body.item().isEmpty();
    this.mark = Identifier.of(name + " matches");
    this.error = Identifier.of(name + " error");
    this.outer = List.copyOf(values.values());
    Map<String, DataType> types = new HashMap<>(body.rows().types());
    values.forEach(
        (standIn, value) -> {
          if (value instanceof Identifier column && outerTypes.containsKey(column.name())) {
            types.put(((Identifier) standIn).name(), outerTypes.get(column.name()));
          }
        });
    List<Expression> late =
        new ArrayList<>(
            body.where().map(where -> JoinRewrite.conjuncts(where, types)).orElse(List.of()));
    Predicate<Expression> isOwn = one -> !Expressions.any(one, values::containsKey);
    // A condition that is not repeatable has one value for each of the subquery's rows.
    List<Expression> once =
        late.stream().filter(isOwn.and(one -> !Effects.isRepeatable(one))).toList();
    List<Expression> early = new Guards(types).take(late, isOwn, false);
    late.removeAll(once);
    early.addAll(once);
    PlanNode.Compute own =
        PlanNode.Compute.of(
            SelectAnalyzer.filter(
                body.rows(), Expressions.chain("and", early), PlanNode.Filter.Clause.WHERE));
    Map<String, Identifier> names = new HashMap<>();
    own.columns().forEach(one -> names.put(one.name(), Identifier.of(name + ": " + one.name())));
    this.rows = marked(own.input(), names);
    UnaryOperator<Expression> joined =
        one ->
            Expressions.replace(
                Expressions.renamed(Expressions.withOwnParameters(one, name), names),
                part -> Optional.ofNullable(values.get(part)));
    this.conditions = late.stream().map(joined).toList();
    this.item = body.item().map(joined).map(one -> aggregated(one, body.single())).orElse(mark);
  }

  /** The item as an aggregate, if it is none. */
  private Expression aggregated(Expression value, boolean single) {
    if (AggregatePlan.in(value)) {
      return value;
    }
    Expression any = FunctionCall.of("any", value);
    Expression several =
        FunctionCall.of(
            "throwIf",
            FunctionCall.of("greater", FunctionCall.of("count"), Literal.IntegerLiteral.of(1)),
            new Literal.StringLiteral(
                "a correlated subquery gives more than one row where a value is expected"));
    return single ? any : FunctionCall.of("if", several, any, any);
  }

  /** The column that it gives. */
  Identifier column() {
    return Identifier.of(name);
  }

  List<Expression> outerValues() {
    return outer;
  }

  /** The columns of a plan under other names, and a column of 1, which a join's default is not. */
  private PlanNode marked(PlanNode input, Map<String, Identifier> names) {
    Map<String, Expression> columns = new LinkedHashMap<>();
    input.types().keySet().forEach(one -> columns.put(names.get(one).name(), Identifier.of(one)));
    columns.put(mark.name(), Literal.IntegerLiteral.of(1));
    return computed(input, columns);
  }

  private PlanNode computed(PlanNode input, Map<String, Expression> columns) {
    Map<String, DataType> types = input.types();
    ExpressionCompiler compiler = context.compiler(types);
    List<OutputColumn> typed = new ArrayList<>();
    columns.forEach(
        (column, value) ->
            typed.add(
                new OutputColumn(
                    column,
                    value instanceof Identifier same && types.containsKey(same.name())
                        ? types.get(same.name())
                        : compiler.compile(value).declaredType())));
    return new PlanNode.Compute(input, typed, List.copyOf(columns.values()));
  }

  /**
   * Some columns of the outer rows, and this subquery's.
   *
   * @param kept must include those that it uses
   */
  PlanNode join(PlanNode input, Set<String> kept) {
    Map<String, DataType> both = new HashMap<>(input.types());
    both.putAll(rows.types());
    List<Expression> on =
        conditions.stream().flatMap(one -> JoinRewrite.conjuncts(one, both).stream()).toList();
    Map<String, Expression> columns = new LinkedHashMap<>();
    kept.forEach(one -> columns.put(one, Identifier.of(one)));
    if (exists) {
      columns.put(name, mark);
      return computed(joined(input, rows, Join.Strictness.ANY, on), columns);
    }
    Set<FunctionCall> calls = new LinkedHashSet<>();
    AggregatePlan.collectAggregates(item, calls);
    Map<Expression, Expression> results = new HashMap<>();
    Map<Boolean, List<Expression>> own =
        on.stream()
            .collect(
                Collectors.partitioningBy(
                    one -> Needed.columns(List.of(one), input.types()).isEmpty()));
    Optional<Map<Expression, Expression>> keys = equalities(input, own.get(false), calls);
    PlanNode plan =
        keys.isPresent()
            ? groupedFirst(input, keys.get(), own.get(true), calls, results)
            : joinedFirst(input, on, columns, calls, results);
    ExpressionCompiler compiler = context.compiler(plan.types());
    Expression value = Expressions.replace(item, part -> result(part, results, compiler));
    if (results.containsKey(error)) {
      value = DeferredErrors.raising(results.get(error), value);
    }
    columns.put(name, nullable(value, compiler) ? FunctionCall.of("toNullable", value) : value);
    return computed(plan, columns);
  }

  private static boolean nullable(Expression value, ExpressionCompiler compiler) {
    return compiler.typeOf(value).bare().canBecomeNullable();
  }

  private Optional<Expression> result(
      Expression part, Map<Expression, Expression> results, ExpressionCompiler compiler) {
    Expression column = results.get(part);
    if (column == null) {
      if (part instanceof Identifier own && Needed.column(own, rowsAsRelation()).isPresent()) {
        throw EngineException.of(
            ErrorCode.NOT_AN_AGGREGATE, "column %s is not in an aggregate function", own.text());
      }
      return isNullWithoutPartner(part, results, compiler)
          ? Optional.of(
              ifPartner(
                  Expressions.withChildren(
                      part,
                      child -> Expressions.replace(child, one -> result(one, results, compiler))),
                  results))
          : Optional.empty();
    }
    return Optional.of(
        isNullOfNoRows(part, column, compiler) ? ifPartner(column, results) : column);
  }

  private static boolean isNullOfNoRows(
      Expression call, Expression column, ExpressionCompiler compiler) {
    return !COUNTS.matcher(((FunctionCall) call).name()).matches() && nullable(column, compiler);
  }

  private Expression ifPartner(Expression value, Map<Expression, Expression> results) {
    return FunctionCall.of("if", results.get(mark), value, new Literal.NullLiteral());
  }

  /** Such a function of aggregates is not computed for those rows, where it might divide by 0. */
  private static boolean isNullWithoutPartner(
      Expression part, Map<Expression, Expression> results, ExpressionCompiler compiler) {
    if (!(part instanceof FunctionCall call) || Functions.has(call.name(), Trait.HANDLES_NULLS)) {
      return false;
    }
    return call.arguments().stream()
        .anyMatch(
            one ->
                results.containsKey(one)
                    ? isNullOfNoRows(one, results.get(one), compiler)
                    : isNullWithoutPartner(one, results, compiler));
  }

  private Relation rowsAsRelation() {
    return new PlanNode.Subquery(rows, List.of());
  }

  /** The inner side of each condition by its outer side, if all are such equalities. */
  private Optional<Map<Expression, Expression>> equalities(
      PlanNode input, List<Expression> on, Set<FunctionCall> calls) {
    Predicate<Expression> inner = one -> Needed.columns(List.of(one), input.types()).isEmpty();
    Predicate<Expression> outside = one -> Needed.columns(List.of(one), rows.types()).isEmpty();
    Map<Expression, Expression> keys = new LinkedHashMap<>();
    for (Expression condition : on) {
      if (!(condition instanceof FunctionCall call && call.name().equals("equals"))
          || !Effects.isRepeatable(call)) {
        return Optional.empty();
      }
      int own = inner.test(call.arguments().get(0)) ? 0 : 1;
      Expression key = call.arguments().get(own);
      Expression value = call.arguments().get(1 - own);
      // Values of other types may be equal and yet fall into several groups.
      if (!inner.test(key)
          || !outside.test(value)
          || !groupsAsEquals(
              context.compiler(rows.types()).typeOf(key).bare(),
              context.compiler(input.types()).typeOf(value).bare())
          || keys.put(value, withoutSignedZero(key)) != null) {
        return Optional.empty();
      }
    }
    return !keys.isEmpty()
            && calls.stream().allMatch(inner.and(call -> !Expressions.any(call, this::failsOften)))
        ? Optional.of(keys)
        : Optional.empty();
  }

  private boolean failsOften(Expression part) {
    return part instanceof FunctionCall call
        && (OFTEN_FAILING.matcher(call.name()).matches()
            || PARSING.matcher(call.name()).matches()
                && Needed.columns(List.of(call), rows.types()).stream()
                    .anyMatch(
                        one -> rows.types().get(one).contains(DataType::isStringOrFixedString)))
        && canFail(call);
  }

  /** The overflow of a decimal does not count, because their sum can overflow as well. */
  private boolean canFail(Expression value) {
    return value instanceof FunctionCall
        && Trees.hasColumns(value)
        && !new SafeCalls(rows.types()).ignoringOverflow().cannotFail(value);
  }

  /** 0 and -0 are equal, but would be two groups. */
  private Expression withoutSignedZero(Expression key) {
    return context.compiler(rows.types()).typeOf(key).bare().isFloat()
        ? FunctionCall.of("plus", key, Literal.IntegerLiteral.of(0))
        : key;
  }

  private static boolean groupsAsEquals(DataType inner, DataType outer) {
    return inner.equals(outer) && !inner.contains(DataType::isFloat)
        || inner.isFloat() && outer.isFloat()
        || inner.isIntegerOrBool() && outer.isIntegerOrBool();
  }

  /**
   * @param guarded the conditions on its own rows that can fail
   */
  private PlanNode groupedFirst(
      PlanNode input,
      Map<Expression, Expression> keys,
      List<Expression> guarded,
      Set<FunctionCall> calls,
      Map<Expression, Expression> results) {
    Map<Expression, Identifier> columns = new HashMap<>();
    Set<Expression> errors = new LinkedHashSet<>();
    UnaryOperator<Expression> attempted =
        one -> {
          errors.add(DeferredErrors.error(one));
          return DeferredErrors.value(one);
        };
    Optional<Expression> passesOrFails =
        new Guards(rows.types())
            .inTurn(guarded)
            .map(
                all ->
                    FunctionCall.of(
                        "or",
                        attempted.apply(all),
                        FunctionCall.of("notEmpty", DeferredErrors.error(all))));
    Map<Expression, FunctionCall> deferring = new LinkedHashMap<>();
    for (FunctionCall call : calls) {
      deferring.put(
          call,
          (FunctionCall)
              Expressions.withChildren(call, one -> canFail(one) ? attempted.apply(one) : one));
    }
    Expressions.chain("greatest", List.copyOf(errors))
        .ifPresent(
            any ->
                deferring.put(
                    error, FunctionCall.of("anyIf", any, FunctionCall.of("notEmpty", any))));
    PlanNode groups =
        grouped(
            SelectAnalyzer.filter(rows, passesOrFails, PlanNode.Filter.Clause.OUTER),
            keys.values().stream().distinct().toList(),
            new LinkedHashSet<>(deferring.values()),
            columns);
    Map<String, Identifier> names = new HashMap<>();
    groups.types().keySet().forEach(one -> names.put(one, Identifier.of(name + " has " + one)));
    deferring.forEach((written, call) -> results.put(written, names.get(columns.get(call).name())));
    results.put(mark, mark);
    List<Expression> equal = new ArrayList<>();
    keys.forEach(
        (value, key) ->
            equal.add(FunctionCall.of("equals", value, names.get(columns.get(key).name()))));
    return joined(input, marked(groups, names), Join.Strictness.ANY, equal);
  }

  private PlanNode joinedFirst(
      PlanNode input,
      List<Expression> on,
      Map<String, Expression> kept,
      Set<FunctionCall> calls,
      Map<Expression, Expression> results) {
    Expression.Over number =
        new Expression.Over(
            FunctionCall.of("row_number"),
            new Window(Optional.empty(), List.of(), List.of(), Optional.empty()));
    PlanNode narrow = computed(input, kept);
    OutputColumn id = new OutputColumn(name + " row", PlainType.UINT64);
    PlanNode numbered = new PlanNode.Window(narrow, narrow.columns(), List.of(id), List.of(number));
    List<Expression> keys = new ArrayList<>(List.of(Identifier.of(id.name())));
    keys.addAll(kept.values());
    PlanNode pairs = joined(numbered, rows, Join.Strictness.ALL, on);
    Map<FunctionCall, FunctionCall> ofPartners = new LinkedHashMap<>();
    calls.forEach(call -> ofPartners.put(call, ofPartners(call, context.compiler(pairs.types()))));
    FunctionCall any = FunctionCall.of("max", mark);
    Set<FunctionCall> all = new LinkedHashSet<>(ofPartners.values());
    all.add(any);
    Map<Expression, Identifier> columns = new HashMap<>();
    PlanNode groups = grouped(pairs, keys, all, columns);
    ofPartners.forEach((call, filtered) -> results.put(call, columns.get(filtered)));
    results.put(mark, columns.get(any));
    return groups;
  }

  /** A call that leaves out the row of default values, which stands for no partner. */
  private FunctionCall ofPartners(FunctionCall call, ExpressionCompiler compiler) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.replaceAll(
        argument ->
            argument instanceof FunctionCall && Trees.hasColumns(argument)
                ? FunctionCall.of(
                    "if",
                    mark,
                    argument,
                    FunctionCall.of(
                        "defaultValueOfTypeName",
                        new Literal.StringLiteral(compiler.typeOf(argument).text())))
                : argument);
    boolean filtered = call.name().endsWith("If");
    arguments.add(
        filtered ? FunctionCall.of("and", arguments.remove(arguments.size() - 1), mark) : mark);
    return new FunctionCall(
        call.name() + (filtered ? "" : "If"), call.parameters(), arguments, false);
  }

  /** An aggregation; {@code columns} gets the column of each key and call. */
  private PlanNode grouped(
      PlanNode input,
      List<Expression> keys,
      Set<FunctionCall> calls,
      Map<Expression, Identifier> columns) {
    AggregatePlan groups = new AggregatePlan(context, input.types(), keys);
    Stream.concat(keys.stream(), calls.stream())
        .forEach(one -> columns.put(one, (Identifier) groups.rewrite(one)));
    List<OutputColumn> typed = new ArrayList<>();
    groups.types().forEach((column, type) -> typed.add(new OutputColumn(column, type)));
    return new PlanNode.Aggregate(
        input, keys, List.copyOf(calls), typed, PlanNode.Aggregate.Method.ROWS);
  }

  private PlanNode joined(
      PlanNode left, PlanNode right, Join.Strictness strictness, List<Expression> on) {
    PlanNode.Compute named = PlanNode.Compute.of(left);
    List<OutputColumn> columns =
        Stream.concat(named.columns().stream(), right.columns().stream()).toList();
    PlanNode join =
        new PlanNode.Join(named, right, Join.Kind.LEFT, strictness, on, Map.of(), columns);
    on.forEach(condition -> Conditions.compile(context, condition, join.types()));
    return join;
  }
}
