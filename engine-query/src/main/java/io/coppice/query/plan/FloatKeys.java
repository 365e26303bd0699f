package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes a join's key of an equality with floats. Keys match when their bits do, but 0 equals -0,
 * and NaN equals nothing.
 */
record FloatKeys(JoinCondition.Comparison sides, ExpressionCompiler compiler) {
  /** Values whose bits match where the sides are equal; empty if none are known. */
  Optional<JoinCondition.Comparison> key() {
    if (types().allMatch(DataType::isNumber)) {
      // No left value is -0, so that stands for a NaN on the right.
      return keyOf(withoutSignedZero(sides.left()), withNanAs(-0.0, sides.right()));
    }
    return types()
            .allMatch(
                type ->
                    type instanceof DataType.ArrayType array && array.element().bare().isFloat())
        ? keyOf(ofElements(sides.left()), ofElements(sides.right()))
        : Optional.empty();
  }

  /**
   * Whether unequal sides can have one key, because a Float64 lacks some of an integer's digits.
   */
  boolean rounds() {
    return types().anyMatch(type -> type.isIntegerOrBool() && type.widthBytes() > Integer.BYTES);
  }

  private Stream<DataType> types() {
    return Stream.of(sides.left(), sides.right()).map(side -> compiler.typeOf(side).bare());
  }

  private Optional<JoinCondition.Comparison> keyOf(Expression left, Expression right) {
    return Optional.of(new JoinCondition.Comparison(sides.function(), left, right));
  }

  /** In an array, every NaN equals every other. */
  private static Expression ofElements(Expression array) {
    return FunctionCall.of(
        "arrayMap",
        new Expression.Lambda(List.of("x"), withNanAs(Double.NaN, Identifier.of("x"))),
        array);
  }

  private static Expression withNanAs(double replacement, Expression number) {
    Expression value = withoutSignedZero(number);
    return FunctionCall.of(
        "if", FunctionCall.of("isNaN", value), new Literal.FloatLiteral(replacement), value);
  }

  /** -0 plus 0 is 0. */
  private static Expression withoutSignedZero(Expression number) {
    return FunctionCall.of(
        "plus", FunctionCall.of("toFloat64", number), Literal.IntegerLiteral.of(0));
  }
}
