package io.coppice.expression.function.lookup;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.expression.scalar.Types;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Converts values to the type of a dictionary's key or range, and tells which of them it changes. A
 * time may lose its time of day or its fraction, as in ClickHouse; nothing else may be lost.
 * Immutable.
 *
 * @param value of the key's type
 * @param exact whether the value is the one that was given; empty if it always is
 */
@Internal
public record KeyConversion(Expression value, Optional<Expression> exact) {
  /** The conversion of a key that is looked up. An integer that does not fit is an error. */
  static KeyConversion of(ExpressionCompiler compiler, Expression given, DataType type) {
    DataType from = compiler.typeOf(given).withoutLowCardinality();
    if (from.equals(type)) {
      return new KeyConversion(given, Optional.empty());
    }
    if (from.bare().isIntegerOrBool() && type.bare().isIntegerOrBool()) {
      return new KeyConversion(cast("accurateCast", given, type), Optional.empty());
    }
    boolean numbers = isNumber(from.bare()) && isNumber(type.bare());
    Expression value =
        numbers
            ? cast("CAST", cast("accurateCastOrDefault", given, type.bare()), type)
            : cast("CAST", given, type);
    if (numbers && from.nullable()) {
      value =
          FunctionCall.of("if", FunctionCall.of("isNull", given), new Literal.NullLiteral(), value);
    }
    return new KeyConversion(value, exact(compiler, given, value, type.bare()));
  }

  /** A column of a source as a key or a bound; a value that would change is an error. */
  public static Expression loaded(ExpressionCompiler compiler, String column, DataType type) {
    Expression given = Expression.Identifier.of(column);
    DataType from = compiler.typeOf(given);
    if (from.equals(type)) {
      return given;
    }
    Expression value = ExpressionCompiler.stored(given, type);
    // Signed keys are usually looked up as toUInt64(key), and stay distinct.
    boolean wraps =
        type.bare() == PlainType.UINT64
            && from.bare().isIntegerOrBool()
            && from.bare().widthBytes() <= Long.BYTES;
    Literal message =
        new Literal.StringLiteral(
            "a value of column %s does not fit its type %s".formatted(column, type.text()));
    return exact(compiler, given, value, type.bare())
        .filter(any -> !wraps && !(isFraction(from.bare()) && isFraction(type.bare())))
        .<Expression>map(
            exact ->
                cast(
                    "CAST",
                    FunctionCall.of(
                        "if",
                        FunctionCall.of("throwIf", FunctionCall.of("not", exact), message),
                        value,
                        value),
                    type))
        .orElse(value);
  }

  /**
   * A point as {@code LookupRows} compares it with bounds of a type: in their unit, but in a type
   * that holds it. A number with another kind of fraction is given as its text.
   */
  static Expression point(ExpressionCompiler compiler, Expression given, DataType bounds) {
    DataType from = compiler.typeOf(given).withoutLowCardinality();
    DataType wide;
    if (from.bare().equals(bounds)) {
      return given;
    } else if (isFloat(bounds)) {
      wide = PlainType.FLOAT64;
    } else if (!isNumber(bounds)) {
      wide = widest(bounds);
    } else if (isFraction(from.bare()) || isFraction(bounds) || !isWord(from.bare())) {
      boolean text = isNumber(from.bare()) || from.bare() == PlainType.STRING;
      wide = text || from.bare().isSemiStructured() ? PlainType.STRING : bounds;
    } else {
      wide = bounds == PlainType.UINT64 ? bounds : PlainType.INT64;
    }
    boolean integers = from.bare().isIntegerOrBool() && wide.isIntegerOrBool();
    return cast(
        integers ? "accurateCast" : "CAST", given, from.nullable() ? Types.nullable(wide) : wide);
  }

  private static Optional<Expression> exact(
      ExpressionCompiler compiler, Expression given, Expression value, DataType type) {
    DataType from = compiler.typeOf(given).withoutLowCardinality().bare();
    boolean text = from == PlainType.STRING || from.text().startsWith("FixedString");
    List<Expression> tests = new ArrayList<>();
    if (from.equals(type) || type == PlainType.STRING) {
      return Optional.empty();
    } else if (isTime(type) && (isTime(from) || text)) {
      DataType wide = Types.nullable(widest(type));
      tests.add(equal(cast("CAST", value, wide), cast("CAST", given, wide)));
    } else if (text && type.isIntegerOrBool() && type != PlainType.BOOL && type.widthBytes() < 32) {
      tests.add(equal(value, FunctionCall.of("toInt256OrNull", given)));
    } else if (from.isSemiStructured()) {
      // A value may be a text or a number, which are not comparable; both have a text.
      tests.add(equal(FunctionCall.of("toString", value), FunctionCall.of("toString", given)));
    } else if (!text) {
      tests.add(equal(value, given));
      tests.add(equal(FunctionCall.of("toInt128", value), given));
      tests.add(equal(value, FunctionCall.of("toInt128", given)));
    }
    return tests.stream().filter(test -> compiles(compiler, test)).findFirst();
  }

  private static boolean compiles(ExpressionCompiler compiler, Expression test) {
    try {
      compiler.typeOf(test);
      return true;
    } catch (EngineException notComparable) {
      Heap.rethrowIfFull(notComparable);
      return false;
    }
  }

  /** NULL is no value that a conversion has changed. */
  private static Expression equal(Expression one, Expression other) {
    return FunctionCall.of(
        "ifNull", FunctionCall.of("equals", one, other), Literal.IntegerLiteral.of(1));
  }

  private static Expression cast(String function, Expression value, DataType type) {
    return FunctionCall.of(function, value, new Literal.StringLiteral(type.text()));
  }

  /** The type with the unit and the zone of another, and the widest range. */
  private static DataType widest(DataType type) {
    String text = type.text();
    if (text.matches("DateTime(\\(.*)?")) {
      return Parser.type(
          text.equals("DateTime")
              ? "DateTime64(0)"
              : "DateTime64(0, " + text.substring("DateTime(".length()));
    }
    return type == PlainType.DATE ? PlainType.DATE32 : type;
  }

  private static boolean isTime(DataType type) {
    return type.text().startsWith("Date");
  }

  private static boolean isFloat(DataType type) {
    return type.text().matches("B?Float\\d+");
  }

  private static boolean isFraction(DataType type) {
    return isFloat(type) || type instanceof DataType.DecimalType;
  }

  private static boolean isNumber(DataType type) {
    return type.isIntegerOrBool() || isFraction(type);
  }

  /**
   * Whether the values of a type are integers of at most 64 bits, or times that convert to such.
   */
  private static boolean isWord(DataType type) {
    return isTime(type) || (type.isIntegerOrBool() && type.widthBytes() <= Long.BYTES);
  }
}
