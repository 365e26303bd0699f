package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Keeps the meaning of {@code =} in a WHERE that becomes the condition of a join. A join compares
 * its keys by their bits, so NaN would find NaN, and 0 would not find -0. Stateless.
 */
public final class FloatEqualities {
  private FloatEqualities() {}

  /** A condition that holds for the same rows, whether or not its equalities become keys. */
  public static Expression asKeys(
      Context context, Expression condition, Map<String, DataType> columns) {
    if (!(condition instanceof FunctionCall call)) {
      return condition;
    }
    if (call.name().equals("and") || call.name().equals("or")) {
      return Expressions.withChildren(call, operand -> asKeys(context, operand, columns));
    }
    if (!call.name().equals("equals")
        || !Effects.isRepeatable(call)
        || ArrayExpansions.in(call)
        || call.arguments().stream()
            .anyMatch(one -> Needed.columns(List.of(one), columns).isEmpty())) {
      return condition;
    }
    List<Expression> sides = new ArrayList<>();
    List<Expression> tests = new ArrayList<>();
    for (Expression side : call.arguments()) {
      DataType type = context.compiler(columns).typeOf(side).bare();
      if (type.isFloat()) {
        sides.add(FunctionCall.of("plus", side, Literal.IntegerLiteral.of(0))); // -0 becomes 0
        tests.add(FunctionCall.of("not", FunctionCall.of("isNaN", side)));
      } else if (type.contains(DataType::isFloat)) {
        return FunctionCall.of("ifNull", call, Literal.IntegerLiteral.of(0)); // which is no key
      } else {
        sides.add(side);
      }
    }
    if (tests.isEmpty()) {
      return condition;
    }
    tests.add(0, new FunctionCall("equals", List.of(), sides, false));
    return Expressions.chain("and", tests).orElseThrow();
  }
}
