package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.compile.FunctionRegistry;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.compile.ValueChecks;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ResultTypes;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Builds calls of ClickHouse's functions, and asks the compiler for their types. */
final class Calls {
  private static final Set<String> OPERATORS =
      Set.of(
          "equals",
          "notEquals",
          "less",
          "lessOrEquals",
          "greater",
          "greaterOrEquals",
          "and",
          "or",
          "not",
          "plus",
          "minus",
          "multiply",
          "divide");

  private final Surroundings surroundings;
  private boolean repeatable = true;
  private boolean zoneIsOpen;

  Calls(Surroundings surroundings) {
    this.surroundings = surroundings;
  }

  /** False after a call whose type may come from a dictionary, an SQL function or the clock. */
  boolean areRepeatable() {
    return repeatable;
  }

  ZoneId zone() {
    return surroundings.zone();
  }

  /** Whether a program has a function of this name, in Java or by CREATE FUNCTION. */
  boolean isDefined(String function) {
    return AddedFunctions.has(function)
        || surroundings.objects().flatMap(objects -> objects.function(function)).isPresent();
  }

  /** The session's zone; empty in an expression that other sessions will compute in theirs. */
  Optional<String> namedZone() {
    return zoneIsOpen
        ? Optional.empty()
        : Optional.of(PinnedSettings.isUtc(zone()) ? "UTC" : zone().getId());
  }

  /** Translates an expression that is stored, and computed in the zone of the session using it. */
  <T> T inAnyZone(Supplier<T> translation) {
    boolean before = zoneIsOpen;
    zoneIsOpen = true;
    try {
      return translation.get();
    } finally {
      zoneIsOpen = before;
    }
  }

  /** A call whose type depends on the values of literals at most. Nothing is computed. */
  Value call(String function, Value... arguments) {
    return call(function, List.of(arguments));
  }

  Value call(String function, List<Value> arguments) {
    return build(
        function,
        List.of(),
        arguments,
        one ->
            one.text().isPresent()
                || one.sql() instanceof Literal.IntegerLiteral && !OPERATORS.contains(function));
  }

  /** A call of any function, which may need the values of its constant arguments. */
  Value any(String function, List<Expression> parameters, List<Value> arguments) {
    return build(function, parameters, arguments, Value::constant);
  }

  /** A call that gives a truth value. */
  Value test(String function, Value... arguments) {
    return test(function, List.of(arguments));
  }

  Value test(String function, List<Value> arguments) {
    return call(function, arguments).as(PlainType.BOOL);
  }

  /** A call whose type is known. It is Nullable if an argument is. */
  static Value known(DataType type, String function, Value... arguments) {
    boolean nullable = Stream.of(arguments).anyMatch(Value::nullable);
    return new Value(
        FunctionCall.of(function, Stream.of(arguments).map(Value::sql).toArray(Expression[]::new)),
        Types.nullable(type, nullable),
        type,
        Stream.of(arguments).allMatch(Value::constant),
        Optional.empty());
  }

  /** ClickHouse's CAST or accurateCast, which keeps NULL. */
  static Value cast(String function, Value value, DataType type) {
    return known(type, function, value, Value.of(Types.nullable(type, value.nullable()).text()));
  }

  /** The same value, but an error wherever a condition is true. */
  Value failingIf(Value condition, ErrorCode code, String message, Value value) {
    return after(check(condition, code, message), value);
  }

  /** It is 0, or an error where a condition is true. */
  static Value check(Value condition, ErrorCode code, String message) {
    Expression check = ValueChecks.failingIf(condition.sql(), code, message);
    return condition.constant()
        ? Value.constant(check, PlainType.UINT8)
        : Value.of(check, PlainType.UINT8);
  }

  /** The same value, for which a check is computed first. */
  Value after(Value check, Value value) {
    return call("if", check, value, value).as(value.type());
  }

  /** A NULL without the INTEGER that it was computed as, which would make '007' beside it 7. */
  Value untypedNull(Value computed) {
    return after(test("isNull", computed), Value.NULL);
  }

  /** The type of a subcolumn. */
  DataType subcolumn(DataType whole, List<String> path) {
    List<String> parts = new ArrayList<>(List.of("column"));
    parts.addAll(path);
    return ExpressionCompiler.of(Map.of("column", whole))
        .in(surroundings)
        .typeOf(new Identifier(parts));
  }

  private Value build(
      String function, List<Expression> parameters, List<Value> arguments, Predicate<Value> shown) {
    Map<String, DataType> columns = new HashMap<>();
    List<Expression> probes = new ArrayList<>();
    for (Value argument : arguments) {
      Identifier column = Identifier.of("argument " + (probes.size() + 1));
      columns.put(column.name(), argument.actual());
      probes.add(
          argument.sql() instanceof Expression.Lambda lambda
              ? new Expression.Lambda(lambda.parameters(), column)
              : argument.isNull()
                  ? Value.NULL.sql()
                  : shown.test(argument) ? argument.sql() : column);
    }
    FunctionCall probe = new FunctionCall(function, parameters, probes, false);
    ExpressionCompiler compiler = ExpressionCompiler.of(columns).in(surroundings);
    boolean ofRows = AggregatePlan.aggregates(probe) || function.equals("arrayJoin");
    DataType type = ofRows ? ofRows(probe, compiler) : compiler.typeOf(probe);
    repeatable &=
        ofRows
            || FunctionRegistry.instance().find(ExpressionCompiler.canonicalName(function)) != null
                && ExpressionCompiler.deterministic(function);
    return new Value(
        new FunctionCall(
            function,
            parameters,
            arguments.stream().map(Value::sql).toList(),
            OPERATORS.contains(function)),
        type,
        type.bare(),
        !ofRows
            && ExpressionCompiler.deterministic(function)
            && arguments.stream().allMatch(Value::constant),
        Optional.empty());
  }

  private static DataType ofRows(FunctionCall probe, ExpressionCompiler compiler) {
    if (probe.name().equals("arrayJoin")) {
      return ResultTypes.of(probe, compiler).orElseGet(() -> compiler.typeOf(probe));
    }
    return AggregateFunctions.withParameters(
            probe.name(),
            probe.parameters().stream()
                .flatMap(one -> AggregateFunctions.parameter(one).stream())
                .toList(),
            probe.arguments().stream().map(compiler::typeOf).toList())
        .type();
  }
}
