package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.context.Context;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The bounds of a RANGE frame as expressions of one type, which is wide enough that none overflows.
 *
 * @param key the sort key
 * @param start its value at the start of a row's frame; the key itself if that has no offset
 */
record RangeLimits(Expression key, Expression start, Expression end) {
  private static final int DECIMAL_DIGITS = 76;

  /**
   * Empty if the operator can add the offsets itself: they are small integers, and the key has 64
   * bits at most.
   */
  static Optional<RangeLimits> of(
      Context context, ExpressionCompiler compiler, Window.Order by, Window.Frame frame) {
    DataType type = compiler.typeOf(by.expression()).bare();
    List<Expression> offsets =
        Stream.of(frame.start(), frame.end()).flatMap(one -> one.offset().stream()).toList();
    String zone = context.surroundings().zone().getId();
    boolean isTime = type.isDateOrInstant() || type.isTimeOrTime64();
    if (isTime
        && offsets.stream().allMatch(one -> compiler.typeOf(one).contains(DataType::isInterval))) {
      offsets.forEach(one -> requireForward(one, compiler, zone));
      return Optional.of(of(wideTime(by.expression(), type), by, frame, UnaryOperator.identity()));
    }
    Map<Expression, BigDecimal> numbers = new HashMap<>();
    offsets.forEach(one -> numbers.put(one, number(one, compiler, zone)));
    boolean small =
        offsets.stream()
            .allMatch(
                one ->
                    compiler.typeOf(one).bare().isInteger()
                        && numbers.get(one).toBigInteger().bitLength() < Integer.SIZE);
    if (small
        && (type.isDateTime()
            || type.isNativeInteger()
            || type.isDateOrDate32()
            || type == PlainType.FLOAT32
            || type == PlainType.FLOAT64)) {
      return Optional.empty();
    } else if (type.isFloat()) {
      return Optional.of(
          of(
              FunctionCall.of("toFloat64", by.expression()),
              by,
              frame,
              one -> new Literal.FloatLiteral(numbers.get(one).doubleValue())));
    } else if (!type.isInteger() && !type.isDecimal()) {
      throw EngineException.of(
          isTime ? ErrorCode.BAD_ARGUMENTS : ErrorCode.NOT_IMPLEMENTED,
          "RANGE with the offset %s is not supported over %s; a date or a time takes an INTERVAL",
          offsets.get(0).text(),
          type.text());
    }
    Literal scale =
        Literal.IntegerLiteral.of(
            Math.min(
                DECIMAL_DIGITS,
                numbers.values().stream()
                    .mapToInt(BigDecimal::scale)
                    .reduce(type.scale(), Math::max)));
    return Optional.of(
        of(
            FunctionCall.of("toDecimal256", by.expression(), scale),
            by,
            frame,
            one ->
                FunctionCall.of(
                    "toDecimal256",
                    new Literal.StringLiteral(numbers.get(one).toPlainString()),
                    scale)));
  }

  private static RangeLimits of(
      Expression key, Window.Order by, Window.Frame frame, UnaryOperator<Expression> offset) {
    Function<Window.Bound, Expression> moved =
        bound ->
            bound
                .offset()
                .<Expression>map(
                    one ->
                        FunctionCall.of(
                            (bound.side() == Window.Side.PRECEDING) == by.descending()
                                ? "plus"
                                : "minus",
                            key,
                            offset.apply(one)))
                .orElse(key);
    return new RangeLimits(key, moved.apply(frame.start()), moved.apply(frame.end()));
  }

  /** A date is its midnight, and a time of day lies in the first day. Neither then wraps round. */
  private static Expression wideTime(Expression key, DataType type) {
    Literal digits = Literal.IntegerLiteral.of(Math.max(6, type.scale()));
    if (type.isInstant()) {
      return FunctionCall.of("toDateTime64", key, digits);
    }
    Expression value = type.isTimeOrTime64() ? FunctionCall.of("toDecimal128", key, digits) : key;
    return FunctionCall.of("toDateTime64", value, digits, new Literal.StringLiteral("UTC"));
  }

  private static void requireForward(
      Expression interval, ExpressionCompiler compiler, String zone) {
    Expression start =
        FunctionCall.of(
            "toDateTime64",
            Literal.IntegerLiteral.of(0),
            Literal.IntegerLiteral.of(6),
            new Literal.StringLiteral("UTC"));
    Expression forward =
        FunctionCall.of("greaterOrEquals", FunctionCall.of("plus", start, interval), start);
    if (ConstantText.of(compiler.compile(forward), zone)
        .flatMap(ConstantText::whole)
        .filter(BigInteger.ONE::equals)
        .isEmpty()) {
      throw wrong(interval);
    }
  }

  private static BigDecimal number(Expression offset, ExpressionCompiler compiler, String zone) {
    return ConstantText.of(compiler.compile(offset), zone)
        .filter(constant -> !constant.isNull() && constant.type().bare().isNumber())
        .filter(constant -> constant.floating().map(Double::isFinite).orElse(true))
        .map(
            constant ->
                constant
                    .whole()
                    .filter(any -> constant.type().bare().isInteger())
                    .map(BigDecimal::new)
                    .or(() -> constant.floating().map(BigDecimal::valueOf))
                    .orElseGet(() -> new BigDecimal(constant.written().replace("'", ""))))
        .filter(number -> number.signum() >= 0)
        .orElseThrow(() -> wrong(offset));
  }

  private static EngineException wrong(Expression offset) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the offset %s of a window's frame must be a constant that is not negative: a number, or an INTERVAL for a date or a time",
        offset.text());
  }
}
