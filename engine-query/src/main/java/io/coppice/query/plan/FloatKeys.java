package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes a join's key of an equality with floats. Keys match when their bits do, but 0 equals -0,
 * and NaN equals nothing.
 */
public record FloatKeys(JoinCondition.Comparison sides, ExpressionCompiler compiler) {
  /** Whether floats may be inside a JSON or a Variant. A Dynamic is a key only by a setting. */
  static boolean hidesFloats(DataType type) {
    return !type.contains(DataType.DynamicType.class::isInstance)
        && type.contains(
            one ->
                one.isJson()
                    || one.declaredTypes().stream()
                        .anyMatch(
                            member -> member.contains(DataType::isFloat) || hidesFloats(member)));
  }

  /** The same JSON, Dynamic or Variant, for a use that tells -0 from 0. It fails if it holds -0. */
  public static Expression withoutHiddenSignedZero(Expression value) {
    Expression holds =
        FunctionCall.of(
            "match",
            FunctionCall.of("toJSONString", FunctionCall.of("array", value)),
            new Literal.StringLiteral("[\\[{:,]\"?-0(\\.0)?\"?[\\]}:,]"));
    Expression check =
        FunctionCall.of(
            "throwIf",
            holds,
            new Literal.StringLiteral(
                "a JSON, Dynamic or Variant key holds -0, which would not match 0; use a subcolumn of one type"));
    return FunctionCall.of(
        "tupleElement", FunctionCall.of("tuple", value, check), Literal.IntegerLiteral.of(1));
  }

  /** Values whose bits match where the sides are equal; empty if none are known. */
  Optional<JoinCondition.Comparison> key() {
    if (types().anyMatch(FloatKeys::hidesFloats)) {
      return types().distinct().count() == 1
          ? keyOf(unsignedText(sides.left()), unsignedText(sides.right()))
          : Optional.empty();
    }
    if (types().allMatch(DataType::isNumber)) {
      // No left value is -0, so that stands for a NaN on the right.
      return keyOf(withoutSignedZero(sides.left()), withNanAs(-0.0, sides.right()));
    }
    return types().allMatch(type -> type.isArray() || type.isMap() || type.isTuple())
        ? keyOf(
            normal(sides.left(), compiler.typeOf(sides.left()), Double.NaN),
            normal(
                sides.right(),
                compiler.typeOf(sides.right()),
                sides.comparesAsSorted(compiler) ? Double.NaN : -0.0))
        : Optional.empty();
  }

  /**
   * Whether unequal sides can have one key, because a Float64 lacks some of an integer's digits, or
   * a text its signs.
   */
  boolean rounds() {
    return types()
        .anyMatch(
            type ->
                hidesFloats(type) || (type.isIntegerOrBool() && type.widthBytes() > Integer.BYTES));
  }

  private Stream<DataType> types() {
    return Stream.of(sides.left(), sides.right()).map(side -> compiler.typeOf(side).bare());
  }

  private Optional<JoinCondition.Comparison> keyOf(Expression left, Expression right) {
    return Optional.of(new JoinCondition.Comparison(sides.function(), left, right));
  }

  /**
   * A value without -0, and with a replacement for NaN. In an array or a map, every NaN equals
   * every other.
   */
  private static Expression normal(Expression value, DataType type, double nan) {
    DataType bare = type.bare();
    if (bare instanceof DataType.ArrayType array) {
      return ofElements(value, array.element());
    }
    if (bare instanceof DataType.MapType map) {
      return FunctionCall.of(
          "tuple",
          ofElements(FunctionCall.of("mapKeys", value), map.key()),
          ofElements(FunctionCall.of("mapValues", value), map.value()));
    }
    if (bare instanceof DataType.TupleType tuple) {
      Expression[] elements = new Expression[tuple.elements().size()];
      Arrays.setAll(
          elements,
          i ->
              normal(
                  FunctionCall.of("tupleElement", value, Literal.IntegerLiteral.of(i + 1L)),
                  tuple.elements().get(i).type(),
                  nan));
      return FunctionCall.of("tuple", elements);
    }
    return bare.isFloat() ? withNanAs(nan, value) : value;
  }

  private static Expression ofElements(Expression array, DataType element) {
    return FunctionCall.of(
        "arrayMap",
        new Expression.Lambda(List.of("x"), normal(Identifier.of("x"), element, Double.NaN)),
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

  /** A text in which -0 is 0. Members of a Variant stay apart, as they may not be comparable. */
  private Expression unsignedText(Expression value) {
    Expression text =
        FunctionCall.of(
            "replaceAll",
            FunctionCall.of("toJSONString", value),
            new Literal.StringLiteral("-0"),
            new Literal.StringLiteral("0"));
    return compiler.typeOf(value).isVariantOrDynamic()
        ? FunctionCall.of("tuple", FunctionCall.of("variantType", value), text)
        : text;
  }
}
