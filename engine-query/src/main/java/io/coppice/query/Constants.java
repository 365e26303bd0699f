package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/** Values as expressions, and expressions as values. Stateless. */
final class Constants {
  private Constants() {}

  /** A row of a vector as an expression of exactly its type. */
  static Expression typed(Context context, FieldVector vector, int row, DataType type) {
    Expression value =
        vector.isNull(row)
            ? new Literal.NullLiteral()
            : instant(context, vector, row, type)
                .orElseGet(() -> plain(context, vector, row, type));
    return FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  /** A row of a vector, not NULL, as an expression of a type that can be compared with its own. */
  static Expression comparable(Context context, FieldVector vector, int row, DataType type) {
    Optional<Expression> instant = instant(context, vector, row, type);
    Expression value = instant.orElseGet(() -> plain(context, vector, row, type));
    DataType bare = type.bare();
    boolean asIs =
        bare == PlainType.STRING
            || bare instanceof PlainType plain && plain.integer() && plain.widthBytes() <= 8;
    return asIs ? value : FunctionCall.of("CAST", value, new Literal.StringLiteral(bare.text()));
  }

  /** A time outside UTC as one in UTC: in its own zone, one text may stand for two instants. */
  private static Optional<Expression> instant(
      Context context, FieldVector vector, int row, DataType type) {
    Optional<String> utc = Optional.of("UTC");
    DataType inUtc;
    Optional<String> zone;
    if (type.bare() instanceof DataType.DateTimeType time) {
      inUtc = new DataType.DateTimeType(utc);
      zone = time.zone();
    } else if (type.bare() instanceof DataType.DateTime64Type time) {
      inUtc = new DataType.DateTime64Type(time.scale(), utc);
      zone = time.zone();
    } else {
      return Optional.empty();
    }
    return zone.map(ZoneId::of).orElse(context.surroundings().zone()).getRules().isFixedOffset()
        ? Optional.empty()
        : Optional.of(
            FunctionCall.of(
                "CAST",
                plain(context, vector, row, inUtc),
                new Literal.StringLiteral(inUtc.text())));
  }

  private static Expression plain(Context context, FieldVector vector, int row, DataType type) {
    TextBuffer text = new TextBuffer();
    ValueText.of(type.bare(), ValueText.Style.PLAIN, context.surroundings().zone())
        .append(vector, row, text);
    String value = ByteText.of(text.toByteArray());
    DataType bare = type.bare();
    return bare instanceof PlainType plain && plain.integer() && plain.widthBytes() <= 8
        ? new Literal.IntegerLiteral(new BigInteger(value))
        : new Literal.StringLiteral(value);
  }

  /** The value of a LIMIT or OFFSET, or of an argument that must be a number of rows. */
  static long count(Context context, String what, Expression expression) {
    BigInteger value =
        constant(context, expression)
            .flatMap(Constants::whole)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.INVALID_LIMIT_EXPRESSION,
                        "%s %s: expected a constant whole number",
                        what,
                        expression.text()));
    if (value.signum() < 0) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s %s: a number below 0 counts from the end, which is not supported yet",
          what,
          expression.text());
    }
    return value.min(BigInteger.valueOf(Long.MAX_VALUE)).longValue();
  }

  /** The bits of a constant argument that must be a whole number that fits UInt64. */
  static long unsigned(Context context, String function, Expression expression) {
    return constant(context, expression)
        .flatMap(Constants::whole)
        .filter(value -> value.signum() >= 0 && value.bitLength() <= Long.SIZE)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
                    "%s: argument %s is not a constant whole number that fits UInt64",
                    function,
                    expression.text()))
        .longValue();
  }

  private static Optional<ConstantText> constant(Context context, Expression expression) {
    return ConstantText.of(
        context.compiler(Map.of()).compile(expression), context.surroundings().zone().getId());
  }

  /** The value of an integer, or of a float that has no fraction, as {@code 1e6}. */
  private static Optional<BigInteger> whole(ConstantText constant) {
    DataType type = constant.type().bare();
    if (type == PlainType.BOOL || (type instanceof PlainType plain && plain.integer())) {
      return constant.whole();
    }
    return constant
        .floating()
        .filter(number -> Double.isFinite(number) && number == Math.rint(number))
        .map(number -> new BigDecimal(number).toBigInteger());
  }
}
