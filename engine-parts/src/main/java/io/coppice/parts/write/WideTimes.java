package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A TTL expression computed in Date32 and DateTime64. Date ends in 2149 and DateTime in 2106, and
 * sums beyond that wrap round to 1970, which would make the rows expire at once. Stateless.
 */
final class WideTimes {
  /** Functions whose results are narrow whatever their argument, and the unit that they cut to. */
  private static final Map<String, String> STARTS =
      Map.of(
          "toStartOfYear", "year",
          "toStartOfQuarter", "quarter",
          "toStartOfMonth", "month",
          "toMonday", "week",
          "toStartOfDay", "day",
          "toStartOfHour", "hour",
          "toStartOfMinute", "minute");

  private static final Set<String> SECONDS = Set.of("toUnixTimestamp", "toRelativeSecondNum");
  private static final Set<String> CONVERSIONS =
      Set.of("toUInt32", "toInt32", "toUInt64", "toInt64", "CAST");

  private WideTimes() {}

  /** The wide form; empty if it would be the same, or its functions do not take the wide types. */
  static Optional<TypedExpression> of(Expression expression, ExpressionCompiler compiler) {
    if (!(expression.bare() instanceof FunctionCall)) {
      return Optional.empty();
    }
    try {
      return Optional.of(compiler.compile(widened(expression, compiler)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the expression as it was written decides alone
    }
  }

  private static Expression widened(Expression given, ExpressionCompiler compiler) {
    Expression expression = given.bare();
    if (expression instanceof FunctionCall call && compiler.typeOf(call).bare().isNumber()) {
      return withWideSeconds(call, compiler);
    }
    if (expression instanceof Expression.Lambda
        || !compiler.typeOf(expression).bare().isDateOrInstant()) {
      return expression;
    }
    if (expression instanceof FunctionCall call) {
      List<Expression> arguments =
          call.arguments().stream().map(a -> widened(a, compiler)).toList();
      expression = wideCall(call, arguments, compiler);
    }
    DataType type = compiler.typeOf(expression).bare();
    if (type == PlainType.DATE) {
      return FunctionCall.of("toDate32", expression);
    }
    // Nanoseconds in 64 bits end in 2262, so whole seconds are used.
    return type == PlainType.DATE32
        ? expression
        : FunctionCall.of("toDateTime64", expression, Literal.IntegerLiteral.of(0));
  }

  /** A call in which the seconds of times have 64 bits. */
  private static Expression withWideSeconds(FunctionCall call, ExpressionCompiler compiler) {
    String name = ExpressionCompiler.canonicalName(call.name());
    boolean convertsToSeconds =
        CONVERSIONS.contains(name)
            && compiler.typeOf(call).bare().isInteger()
            && compiler.typeOf(call).bare().widthBytes() >= Integer.BYTES;
    if (convertsToSeconds && compiler.typeOf(call.arguments().get(0)).bare().isDateOrInstant()) {
      return FunctionCall.of("toInt64", widened(call.arguments().get(0), compiler));
    }
    if (SECONDS.contains(name)) {
      List<Expression> arguments = new ArrayList<>(call.arguments()); // a zone may follow the time
      arguments.set(0, widened(arguments.get(0), compiler));
      arguments.add(1, Literal.IntegerLiteral.of(0));
      return FunctionCall.of(
          "toUnixTimestamp64Second", new FunctionCall("toDateTime64", List.of(), arguments, false));
    }
    Expression wide =
        ExpressionRewriter.withChildren(
            call,
            one ->
                one.bare() instanceof FunctionCall inner ? withWideSeconds(inner, compiler) : one);
    return convertsToSeconds && !wide.equals(call)
        ? FunctionCall.of("toInt64", wide.children().get(0))
        : wide;
  }

  private static Expression wideCall(
      FunctionCall call, List<Expression> arguments, ExpressionCompiler compiler) {
    String name = ExpressionCompiler.canonicalName(call.name());
    List<Expression> changed = new ArrayList<>(arguments);
    if (STARTS.containsKey(name)) {
      changed.add(0, new Literal.StringLiteral(STARTS.get(name)));
      return new FunctionCall("dateTrunc", List.of(), changed, false);
    }
    if (name.equals("toDate")) {
      return new FunctionCall("toDate32", List.of(), changed, false);
    }
    if (name.equals("toDateTime") || name.equals("fromUnixTimestamp")) {
      if (changed.size() < 2 || !(changed.get(1).bare() instanceof Literal.IntegerLiteral)) {
        changed.add(1, Literal.IntegerLiteral.of(0));
      }
      return new FunctionCall("toDateTime64", List.of(), changed, false);
    }
    Expression same = new FunctionCall(call.name(), call.parameters(), changed, call.operator());
    // Other functions with a narrow result would cut a wide argument: only the order of magnitude
    // matters here, so the argument stands for them.
    DataType result = compiler.typeOf(same).bare();
    boolean narrow = result == PlainType.DATE || result.isDateTime();
    return narrow
            && !arguments.isEmpty()
            && !(arguments.get(0) instanceof Expression.Lambda)
            && compiler.typeOf(arguments.get(0)).bare().isDateOrInstant()
        ? arguments.get(0)
        : same;
  }
}
