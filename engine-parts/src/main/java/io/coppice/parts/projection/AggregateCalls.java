package io.coppice.parts.projection;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;

/** Calls of aggregate functions in a table's definition. Stateless. */
public final class AggregateCalls {
  private AggregateCalls() {}

  /** The function of a call, whose arguments the compiler knows. */
  public static AggregateFunctions.Resolved resolve(
      Expression.FunctionCall call, ExpressionCompiler compiler) {
    return AggregateFunctions.resolve(
        call.name(),
        call.parameters().stream().map(AggregateCalls::number).toList(),
        call.arguments().stream().map(compiler::typeOf).toList());
  }

  private static Number number(Expression parameter) {
    if (parameter.bare() instanceof Literal.FloatLiteral number) {
      return number.value();
    }
    return parameter
        .integerValue()
        .filter(value -> value.bitLength() < Long.SIZE)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NOT_IMPLEMENTED,
                    "the parameter %s of an aggregate function is not a number; only numbers are supported as parameters here",
                    parameter.text()))
        .longValue();
  }
}
