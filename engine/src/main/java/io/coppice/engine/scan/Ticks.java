package io.coppice.engine.scan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * A type whose values are whole numbers of some unit: integers, decimals, dates and timestamps.
 *
 * @param least the smallest number that has a literal
 * @param most the largest one
 * @param complete whether a column can hold no other numbers
 * @param measure a Java value in the unit; empty if it is of the wrong kind
 */
record Ticks(
    BigInteger least,
    BigInteger most,
    boolean complete,
    Function<Object, Optional<BigDecimal>> measure,
    Function<BigInteger, Expression> literal) {
  private static final LocalDate FIRST_DAY = LocalDate.of(1900, 1, 1);
  private static final LocalDate LAST_DAY = LocalDate.of(2299, 12, 31);
  private static final DateTimeFormatter SECONDS =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** Empty for the other types. */
  static Optional<Ticks> of(DataType type) {
    return switch (type.kind()) {
      case DECIMAL -> Optional.of(decimal((DataType.DecimalType) type));
      case DATE_TIME -> Optional.of(instants(0, 0, 0xffff_ffffL, true, "DateTime('UTC')"));
      case DATE_TIME64 -> {
        long last =
            type.scale() == 9 ? Long.MAX_VALUE / 1_000_000_000 : LAST_DAY.toEpochDay() * 86_400;
        String name = "DateTime64(" + type.scale() + ", 'UTC')";
        yield Optional.of(
            instants(type.scale(), FIRST_DAY.toEpochDay() * 86_400, last, false, name));
      }
      case DATE -> Optional.of(days(0, 0xffff, true, type));
      case DATE32 -> Optional.of(days(FIRST_DAY.toEpochDay(), LAST_DAY.toEpochDay(), false, type));
      // A filter on any other type is left to the caller.
      default -> type.isInteger() ? Optional.of(integer(type)) : Optional.empty();
    };
  }

  private static Ticks integer(DataType type) {
    boolean signed = type.text().startsWith("Int");
    BigInteger end = BigInteger.ONE.shiftLeft(type.widthBytes() * 8 - (signed ? 1 : 0));
    return new Ticks(
        signed ? end.negate() : BigInteger.ZERO,
        end.subtract(BigInteger.ONE),
        true,
        Ticks::number,
        n ->
            type.widthBytes() <= 8
                ? new Literal.IntegerLiteral(n)
                : cast(n.toString(), type.text()));
  }

  private static Ticks decimal(DataType.DecimalType type) {
    // A column may hold more digits than its precision, up to its width.
    int digits =
        switch (type.widthBytes()) {
          case 4 -> 9;
          case 8 -> 18;
          case 16 -> 38;
          default -> 76;
        };
    BigInteger most = BigInteger.TEN.pow(digits).subtract(BigInteger.ONE);
    String name = new DataType.DecimalType(digits, type.scale()).text();
    return new Ticks(
        most.negate(),
        most,
        false,
        // A float stands for the decimal that it prints as.
        value ->
            number(value)
                .map(any -> new BigDecimal(value.toString()).scaleByPowerOfTen(type.scale())),
        n -> cast(new BigDecimal(n, type.scale()).toPlainString(), name));
  }

  private static Ticks days(long first, long last, boolean complete, DataType type) {
    return new Ticks(
        BigInteger.valueOf(first),
        BigInteger.valueOf(last),
        complete,
        value ->
            value instanceof LocalDate day
                ? Optional.of(BigDecimal.valueOf(day.toEpochDay()))
                : Optional.empty(),
        n -> cast(LocalDate.ofEpochDay(n.longValueExact()).toString(), type.text()));
  }

  private static Ticks instants(
      int scale, long firstSecond, long lastSecond, boolean complete, String type) {
    BigInteger perSecond = BigInteger.TEN.pow(scale);
    return new Ticks(
        BigInteger.valueOf(firstSecond).multiply(perSecond),
        BigInteger.valueOf(lastSecond).multiply(perSecond),
        complete,
        value ->
            value instanceof Instant time
                ? Optional.of(
                    BigDecimal.valueOf(time.getEpochSecond())
                        .add(BigDecimal.valueOf(time.getNano(), 9))
                        .scaleByPowerOfTen(scale))
                : Optional.empty(),
        n -> {
          BigInteger fraction = n.mod(perSecond);
          long seconds = n.subtract(fraction).divide(perSecond).longValueExact();
          String digits = scale == 0 ? "" : "." + fraction.add(perSecond).toString().substring(1);
          return cast(SECONDS.format(Instant.ofEpochSecond(seconds)) + digits, type);
        });
  }

  /** The exact value of a finite number. */
  static Optional<BigDecimal> number(Object value) {
    if (value instanceof Double || value instanceof Float) {
      double real = ((Number) value).doubleValue();
      return Double.isFinite(real) ? Optional.of(new BigDecimal(real)) : Optional.empty();
    }
    return value instanceof Number
        ? Optional.of(new BigDecimal(value.toString()))
        : Optional.empty();
  }

  static Expression cast(String text, String type) {
    return FunctionCall.of(
        "CAST", new Literal.StringLiteral(text), new Literal.StringLiteral(type));
  }

  boolean inRange(BigDecimal ticks) {
    return ticks.compareTo(new BigDecimal(least)) >= 0
        && ticks.compareTo(new BigDecimal(most)) <= 0;
  }
}
