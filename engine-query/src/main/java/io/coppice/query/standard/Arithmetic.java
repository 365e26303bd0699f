package io.coppice.query.standard;

import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;

/**
 * Operators and functions of numbers. An integer or a decimal is computed in a wider type, and then
 * narrowed, so that an overflow is an error.
 */
final class Arithmetic {
  private static final int MAX_ROUNDED_DIGITS = 38;

  private static final int MAX_POWER_DIGITS = 1_000_000;

  private final Calls calls;
  private final Conversions conversions;

  Arithmetic(Calls calls) {
    this.calls = calls;
    this.conversions = new Conversions(calls);
  }

  /** One of plus, minus, multiply, divide and modulo. */
  Value binary(String function, Value left, Value right) {
    boolean adds = function.matches("plus|minus");
    Value a = operand(left, right, adds);
    Value b = operand(right, left, adds);
    if (a.type().isDateOrInstant() || b.type().isDateOrInstant()) {
      if (!function.equals("plus") && !function.equals("minus")) {
        throw Refusals.types(function, a, b);
      }
      if (function.equals("minus") && isBareNumber(right) && a.type().isInstant()) {
        throw Refusals.unsupported(
            "subtracting a text without a unit from a time (write an INTERVAL)");
      }
      return new Times(calls).shifted(function, a, b);
    }
    if (a.type().isTimeOrTime64() || b.type().isTimeOrTime64()) {
      return new TimesOfDay(calls).shifted(function, a, b);
    }
    if (Intervals.isOne(a.type()) || Intervals.isOne(b.type())) {
      return new Intervals(calls).binary(function, a, b);
    }
    if (function.equals("plus")
        && a.type() instanceof DataType.ArrayType
        && b.type() instanceof DataType.ArrayType) {
      throw Refusals.unsupported(
          "+ of two arrays (write || to join them, or arrayMap to add them)");
    }
    if (!a.type().isNumber() || !b.type().isNumber()) {
      return calls.call(function, a, b); // of arrays and tuples
    }
    DataType type = Types.common(a.type(), b.type(), Types.MAX_DIGITS).orElseThrow();
    if (type.isFloat() || function.equals("divide")) {
      return approximate(function, a, b, type.isFloat() ? type : PlainType.FLOAT64);
    }
    if (function.equals("modulo")) {
      DataType both = Types.common(a.type(), b.type(), Types.WORKING_DIGITS).orElseThrow();
      // ClickHouse fails for a divisor of 0 even beside NULL.
      Value divisor =
          a.nullable() && !isNonZero(b)
              ? calls.call("if", calls.test("isNull", a), Value.NULL, in(b, both))
              : in(b, both);
      Value rest = calls.call(function, in(a, both), divisor);
      return rest.type().equals(type) ? rest : Calls.cast("CAST", rest, type);
    }
    return type.isDecimal()
        ? decimal(function, a, b)
        : integer(function, a, b, Types.signed(Types.signedBytes(type)));
  }

  private static boolean isBareNumber(Value literal) {
    return literal.text().filter(text -> text.matches("\\s*[-+]?[0-9.]+\\s*")).isPresent();
  }

  private static boolean isNonZero(Value literal) {
    return literal.number().filter(number -> number.signum() != 0).isPresent();
  }

  /** A literal or NULL takes the type of the other operand, if that holds it. */
  Value operand(Value value, Value other, boolean adds) {
    DataType type = other.type();
    boolean shifts = adds && Intervals.isOne(type);
    if (value.isNull()) {
      return conversions.to(
          value, type.isNumber() ? type : shifts ? Types.TIMESTAMP : PlainType.INT32);
    }
    if (value.text().isPresent() && (shifts || (adds && type.isInstant()))) {
      // The parameter of a time is such a text.
      return Times.isLiteral(value.text().get())
          ? conversions.to(
              value, shifts ? Types.TIMESTAMP : new DataType.DateTime64Type(6, type.zone()))
          : new Intervals(calls).literal(IntervalText.parse(value.text().get()));
    }
    return value.type().isInteger()
            && type.isSignedInteger()
            && other.number().isEmpty()
            && value.number().filter(number -> Conversions.holds(type, number)).isPresent()
        ? value.as(type)
        : value;
  }

  private Value in(Value value, DataType type) {
    return conversions.exact(conversions.to(value, type));
  }

  private Value integer(String function, Value a, Value b, DataType type) {
    if (type == PlainType.INT256) {
      throw Refusals.unsupported("arithmetic with integers of more than 127 bits");
    }
    return Calls.cast("accurateCast", calls.call(function, widened(a, type), b), type);
  }

  /** ClickHouse itself widens a result up to 64 bits, and makes it signed if an operand is. */
  private Value widened(Value value, DataType type) {
    return type.widthBytes() < Long.BYTES
        ? in(value, type)
        : in(value, Types.signed(2 * type.widthBytes()));
  }

  private Value decimal(String function, Value a, Value b) {
    boolean product = function.equals("multiply");
    int wholeA = Types.wholeDigits(a.type());
    int wholeB = Types.wholeDigits(b.type());
    int whole = product ? wholeA + wholeB : Math.max(wholeA, wholeB) + 1;
    int scale =
        product
            ? a.type().scale() + b.type().scale()
            : Math.max(a.type().scale(), b.type().scale());
    DataType type = Types.decimal(whole, scale, Types.maxDigits(a.type(), b.type()));
    int digits = Math.min(Types.WORKING_DIGITS, whole + scale);
    Value result =
        calls.call(
            function,
            in(a, new DataType.DecimalType(digits, product ? a.type().scale() : scale)),
            in(b, new DataType.DecimalType(digits, product ? b.type().scale() : scale)));
    return Calls.cast("CAST", result, type);
  }

  private Value approximate(String function, Value left, Value right, DataType type) {
    Value a = in(left, type);
    Value b = in(right, type);
    boolean divides = function.equals("divide") || function.equals("modulo");
    if (divides && !isNonZero(right)) {
      // intDiv raises the error for a division by zero, and gives 1 otherwise.
      Value allowed = calls.test("notEquals", b, Value.of(0));
      allowed = a.nullable() ? calls.test("or", allowed, calls.test("isNull", a)) : allowed;
      b = calls.call("multiply", b, calls.call("intDiv", Value.of(1), allowed));
    }
    Value result = calls.call(function, a, b);
    return inFloat(result, type);
  }

  /** ClickHouse computes with doubles. A result that overflows is infinite, as in DuckDB. */
  private static Value inFloat(Value value, DataType type) {
    return value.type().equals(type) ? value : Calls.cast("CAST", value, type);
  }

  Value negated(Value value) {
    if (Intervals.isOne(value.type())) {
      return new Intervals(calls).negated(value);
    }
    if (value.number().isPresent()) {
      BigDecimal number = value.number().get().negate();
      return conversions.to(
          value.type().isDecimal() ? Value.decimal(number) : Value.of(number.toBigInteger()),
          value.type().isDecimal() || value.type().isSignedInteger()
              ? value.type()
              : PlainType.INT128);
    }
    if (value.sql() instanceof Literal.FloatLiteral literal) {
      return Value.of(-literal.value());
    }
    return value.type().isIntegerOrBool() || value.isNull()
        ? binary("minus", Value.of(0), value)
        : calls.call("negate", value);
  }

  /** The bits of an integer, in at least 64. */
  static Value unsigned(Value integer) {
    int bytes = integer.type().widthBytes();
    return Calls.cast(
        "CAST",
        integer,
        bytes <= Long.BYTES
            ? PlainType.UINT64
            : bytes == 16 ? PlainType.UINT128 : PlainType.UINT256);
  }

  Value absolute(Value given) {
    Value value = number("abs", given);
    Value result = calls.call("abs", value);
    return result.type().equals(value.type())
        ? result
        : Calls.cast("accurateCast", result, value.type());
  }

  private Value number(String function, Value value) {
    if (!value.isNull() && !value.type().isNumber()) {
      throw Refusals.types(function, value);
    }
    return in(value, value.isNull() ? PlainType.INT32 : value.type());
  }

  /** One of round, roundBankers, trunc, floor and ceil. The first rounds a half away from zero. */
  Value rounded(String function, Value given, Value places) {
    Value value = number(function, given);
    int digits =
        places
            .number()
            .filter(
                number ->
                    places.type().isInteger()
                        && number.abs().compareTo(BigDecimal.valueOf(MAX_ROUNDED_DIGITS)) <= 0)
            .orElseThrow(
                () ->
                    Refusals.unsupported(
                        function + " with a number of digits that is not a small integer literal"))
            .intValue();
    DataType type = value.type();
    if (type.isFloat()) {
      return inFloat(
          function.equals("round")
              ? halfAway(in(value, PlainType.FLOAT64), digits)
              : digits == 0
                  ? calls.call(function, value, places)
                  : calls.call("ifNotFinite", calls.call(function, value, places), value),
          type);
    }
    if (digits >= type.scale()) {
      return value;
    }
    int whole = Types.wholeDigits(type) + 1;
    Value result =
        calls.call(
            function, in(value, Types.decimal(whole, type.scale(), Types.WORKING_DIGITS)), places);
    return Calls.cast(
        "accurateCast",
        result,
        type.isDecimal() ? Types.decimal(whole, Math.max(0, digits), Types.maxDigits(type)) : type);
  }

  /** Adding the double just below a half is exact where adding 0.5 is not. */
  private Value halfAway(Value value, int digits) {
    Value factor = Value.of(BigDecimal.TEN.pow(Math.abs(digits)).doubleValue());
    Value scaled = calls.call(digits < 0 ? "divide" : "multiply", value, factor);
    Value half = calls.call("multiply", calls.call("sign", value), Value.of(Math.nextDown(0.5)));
    Value whole = calls.call("trunc", calls.call("plus", scaled, half));
    return calls.call(
        "ifNotFinite", calls.call(digits < 0 ? "multiply" : "divide", whole, factor), value);
  }

  Value real(String function, Value value) {
    return in(number(function, value), PlainType.FLOAT64);
  }

  /** It is an error for 0 with a negative exponent, and for a negative base with a fraction. */
  Value power(Value left, Value right) {
    Value base = real("power", left);
    Value exponent = real("power", right);
    Value zero = Value.of(0);
    Value undefined =
        calls.test(
            "or",
            calls.test("and", calls.test("equals", base, zero), calls.test("less", exponent, zero)),
            calls.test(
                "and",
                calls.test("less", base, zero),
                calls.test("notEquals", exponent, calls.call("floor", exponent))));
    if (right.number().filter(number -> Math.abs(number.doubleValue()) < 1000).isEmpty()) {
      // ClickHouse's result is arbitrary far beyond the range of a double.
      Value digits = calls.call("multiply", exponent, calls.call("log10", calls.call("abs", base)));
      Value huge =
          calls.test(
              "or",
              calls.test("and", calls.test("isInfinite", exponent), calls.test("less", base, zero)),
              calls.test(
                  "and",
                  calls.test("isFinite", digits),
                  calls.test("greater", calls.call("abs", digits), Value.of(MAX_POWER_DIGITS))));
      undefined = calls.test("or", undefined, huge);
    }
    return calls.failingIf(
        undefined,
        ErrorCode.ARGUMENT_OUT_OF_BOUND,
        "power is not defined for its arguments, or is far out of range",
        calls.call("pow", base, exponent));
  }

  /** A root or a logarithm, which is an error where {@code comparison} with 0 holds. */
  Value partial(String function, String comparison, Value given) {
    Value value = real(function, given);
    return calls.call(
        function,
        calls.failingIf(
            calls.test(comparison, value, Value.of(0)),
            ErrorCode.ARGUMENT_OUT_OF_BOUND,
            function + " is not defined for its argument",
            value));
  }
}
