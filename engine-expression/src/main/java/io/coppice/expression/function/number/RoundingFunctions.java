package io.coppice.expression.function.number;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.MonotonicityRule;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Overflow;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Monotonicity;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.function.DoubleUnaryOperator;
import java.util.function.LongUnaryOperator;

/** round (half to even for floats), floor, ceiling, trunc, to digits before or after the point. */
public final class RoundingFunctions {
  private RoundingFunctions() {}

  private enum Mode {
    ROUND,
    BANKERS,
    FLOOR,
    CEILING,
    TRUNC
  }

  public static void register(Family family) {
    Family eager = family.with(EAGER);
    String numbers = "(Float64) | (Float64, const 2) | (Decimal, const 1) | (Int32, const -2)";
    eager.add(
        "round" + numbers,
        "Rounds to a number of digits after the point. Half goes to even for floats, else away from zero.",
        "round(2.567, 2) => 2.57",
        of(Mode.ROUND));
    eager.add(
        "roundBankers" + numbers,
        "Rounds half to even.",
        "roundBankers(25, -1) => 20",
        of(Mode.BANKERS));
    eager.add("floor" + numbers, "Rounds down.", "floor(-2.5) => -3", of(Mode.FLOOR));
    eager.add("ceil" + numbers, "Rounds up.", "ceil(2.1) => 3", of(Mode.CEILING));
    eager.add("trunc" + numbers, "Rounds towards zero.", "trunc(-2.5) => -2", of(Mode.TRUNC));
  }

  private static Function of(Mode mode) {
    return call -> resolve(call, mode);
  }

  private static Resolved resolve(Call call, Mode mode) {
    call.requireCount(1, 2);
    DataType type = call.type(0);
    if (!type.isNumber()) {
      throw call.illegalType(0);
    }
    long digits = call.count() == 2 ? call.constantLong(1) : 0;
    if (digits > 100 || digits < -100) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s: cannot round to %s digits, expected -100 to 100",
          call.name(),
          digits);
    }
    if (type.isFloat()) {
      return new Resolved(type, floats(mode, (int) digits, type), MonotonicityRule.INCREASING);
    }
    int scale = type.isDecimal() ? type.scale() : 0;
    if (digits >= scale) {
      return new Resolved(type, (args, rows) -> args[0], MonotonicityRule.INCREASING);
    }
    BigInteger unit = NumberLimits.power10(Math.toIntExact(scale - digits));
    boolean wraps = type.isIntegerOrBool() && NumberLimits.fits(unit, type) && mode != Mode.BANKERS;
    // For round(), 26.7 adds to a positive number of one or two bytes in a wider type.
    boolean widened = mode == Mode.ROUND && type.widthBytes() < Integer.BYTES;
    Kernel exact =
        (args, rows) -> {
          int size = args[0].size();
          BigInteger[] out = ValueSizes.bigs(size);
          for (int i = 0; i < size; i++) {
            BigInteger value = Types.bigAt(args[0], type, i);
            BigInteger moved =
                wraps && !(widened && value.signum() > 0) ? moved(mode, value, unit) : value;
            out[i] =
                NumberLimits.fits(moved, type)
                    ? Types.wrap(whole(mode, value, unit), type)
                    : Types.wrap(moved, type).divide(unit).multiply(unit);
          }
          return NumberColumns.ofBigs(out, type, args[0].constant());
        };
    return new Resolved(
        type,
        unit.bitLength() < 62
            ? Overflow.either(inWords(mode, unit.longValue(), type), exact)
            : exact,
        mode == Mode.TRUNC ? MonotonicityRule.INCREASING : awayFromEnds(type, unit));
  }

  /** Within a unit of the ends of its type, a rounded number may wrap round. */
  private static MonotonicityRule awayFromEnds(DataType type, BigInteger unit) {
    return (low, high) -> {
      boolean above =
          type.isIntegerOrBool() && !Types.signed(type)
              || low.filter(v -> NumberLimits.fits(Types.bigAt(v, type, 0).subtract(unit), type))
                  .isPresent();
      boolean below =
          high.filter(
                  v -> !v.isNull(0) && NumberLimits.fits(Types.bigAt(v, type, 0).add(unit), type))
              .isPresent();
      return above && below ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
    };
  }

  /**
   * A value with the offset that is added before its digits are cut off. It wraps at the ends of a
   * type, as in 26.7.
   */
  private static BigInteger moved(Mode mode, BigInteger value, BigInteger unit) {
    BigInteger most = unit.subtract(BigInteger.ONE);
    return switch (mode) {
      case FLOOR -> value.signum() < 0 ? value.subtract(most) : value;
      case CEILING -> value.signum() > 0 ? value.add(most) : value;
      case ROUND ->
          value.signum() < 0 ? value.subtract(unit.shiftRight(1)) : value.add(unit.shiftRight(1));
      case TRUNC, BANKERS -> value;
    };
  }

  private static BigInteger whole(Mode mode, BigInteger value, BigInteger unit) {
    BigInteger[] parts = value.divideAndRemainder(unit);
    BigInteger quotient = parts[0];
    BigInteger rest = parts[1];
    if (rest.signum() == 0) {
      return value;
    }
    int sign = value.signum();
    BigInteger away = quotient.add(BigInteger.valueOf(sign));
    BigInteger result =
        switch (mode) {
          case TRUNC -> quotient;
          case FLOOR -> sign < 0 ? away : quotient;
          case CEILING -> sign > 0 ? away : quotient;
          case ROUND, BANKERS -> {
            int half = rest.abs().shiftLeft(1).compareTo(unit);
            boolean up = half > 0 || (half == 0 && (mode == Mode.ROUND || quotient.testBit(0)));
            yield up ? away : quotient;
          }
        };
    return result.multiply(unit);
  }

  /** Rounds numbers that are more than a unit away from the ends of their type and of a long. */
  private static Kernel inWords(Mode mode, long unit, DataType type) {
    Divisor by = new Divisor(unit);
    long least = Types.signed(type) ? NumberLimits.minLong(type) + unit : 0;
    long most = NumberLimits.maxLong(type) - unit;
    long ifPositive = mode == Mode.ROUND ? unit / 2 : mode == Mode.CEILING ? unit - 1 : 0;
    long ifNegative = mode == Mode.ROUND ? unit / 2 : mode == Mode.FLOOR ? unit - 1 : 0;
    LongUnaryOperator rounded =
        mode == Mode.BANKERS
            ? x -> {
              long size = Bits.abs(Overflow.within(x, least, most));
              return Bits.withSign(
                  by.unsigned(size + unit / 2 - 1 + (by.unsigned(size) & 1)) * unit, x);
            }
            : x -> {
              long size = Bits.abs(Overflow.within(x, least, most));
              return Bits.withSign(
                  by.unsigned(size + Bits.select(x >>> 63, ifNegative, ifPositive)) * unit, x);
            };
    return (args, rows) -> {
      Values out = Loops.longs(WideIntegers.narrow(args[0], type), type, rounded);
      return Types.big(type) ? WideIntegers.of(out, PlainType.INT64) : out;
    };
  }

  /** Moves the point of a float by some digits, and back. */
  private record Point(int digits, double scale, boolean single) {
    double moved(double x) {
      double exact = digits == 0 ? x : digits > 0 ? x * scale : x / scale;
      return single ? (float) exact : exact;
    }

    double back(double x) {
      return digits == 0 ? x : digits > 0 ? x / scale : x * scale;
    }
  }

  private static Kernel floats(Mode mode, int digits, DataType type) {
    Point point = new Point(digits, Math.pow(10, Math.abs(digits)), type == PlainType.FLOAT32);
    DoubleUnaryOperator rounded =
        switch (mode) {
          case ROUND, BANKERS -> x -> point.back(Math.rint(point.moved(x)));
          case FLOOR -> x -> point.back(Math.floor(point.moved(x)));
          case CEILING -> x -> point.back(Math.ceil(point.moved(x)));
          case TRUNC -> x -> point.back(truncated(point.moved(x)));
        };
    return (args, rows) -> Loops.doubles(args[0], type, rounded);
  }

  /** Rounds towards zero. */
  static double truncated(double x) {
    return Math.copySign(Math.floor(Math.abs(x)), x);
  }
}
