package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Optional;

/**
 * A translated expression.
 *
 * @param actual the type that ClickHouse gives the expression; for a lambda, its body
 * @param type its type in standard SQL, without Nullable. The literal 1 is an Int32 and a
 *     comparison is a Bool, though both are actually UInt8
 * @param constant whether it has the same value in all rows, and needs no query
 * @param number the value of an integer or decimal literal
 */
record Value(
    Expression sql, DataType actual, DataType type, boolean constant, Optional<BigDecimal> number) {
  static final Value NULL =
      constant(new Literal.NullLiteral(), new DataType.NullableType(PlainType.NOTHING));

  static Value of(Expression sql, DataType actual) {
    return new Value(sql, actual, actual.bare(), false, Optional.empty());
  }

  static Value constant(Expression sql, DataType actual) {
    return new Value(sql, actual, actual.bare(), true, Optional.empty());
  }

  static Value of(String text) {
    return constant(new Literal.StringLiteral(text), PlainType.STRING);
  }

  static Value of(double number) {
    return constant(new Literal.FloatLiteral(number), PlainType.FLOAT64);
  }

  static Value of(long number) {
    return of(BigInteger.valueOf(number));
  }

  static Value of(BigInteger number) {
    int bits = number.bitLength();
    DataType type = Types.signed(Math.max(Integer.BYTES, bits / 8 + 1));
    Optional<BigDecimal> value = Optional.of(new BigDecimal(number));
    if (!Literal.IntegerLiteral.fits(number)) {
      return new Value(cast(number.toString(), type), type, type, true, value);
    }
    DataType actual =
        number.signum() < 0 ? Types.signed(bits / 8 + 1) : Types.unsigned((bits + 7) / 8);
    return new Value(new Literal.IntegerLiteral(number), actual, type, true, value);
  }

  static Value decimal(BigDecimal number) {
    int digits = Math.max(number.precision(), number.scale());
    return decimal(number, new DataType.DecimalType(digits, number.scale()));
  }

  static Value decimal(BigDecimal number, DataType type) {
    return new Value(cast(number.toPlainString(), type), type, type, true, Optional.of(number));
  }

  static Expression cast(String text, DataType type) {
    return cast(new Literal.StringLiteral(text), type);
  }

  static Expression cast(Expression value, DataType type) {
    return FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  boolean nullable() {
    return actual.holdsNull();
  }

  /** Whether it is a NULL that has no type yet. */
  boolean isNull() {
    return type == PlainType.NOTHING;
  }

  Optional<String> text() {
    return sql instanceof Literal.StringLiteral text ? Optional.of(text.value()) : Optional.empty();
  }

  /** The same expression with another standard type. */
  Value as(DataType other) {
    return new Value(sql, actual, other, constant, number);
  }

  /** The same column where an outer join or a subtotal may make it NULL. */
  Value orNull() {
    return new Value(sql, Types.nullable(actual, true), type, false, Optional.empty());
  }
}
