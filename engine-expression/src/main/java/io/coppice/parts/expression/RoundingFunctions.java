package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.MonotonicityRule;
import io.coppice.parts.expression.Function.Resolved;
import java.math.BigInteger;

/** round (half to even for floats), floor, ceiling, trunc, to digits before or after the point. */
final class RoundingFunctions {
  private RoundingFunctions() {}

  private enum Mode {
    ROUND,
    BANKERS,
    FLOOR,
    CEILING,
    TRUNC
  }

  static void register(Family family) {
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
    Families.count(call, 1, 2);
    DataType type = call.type(0);
    if (!type.isNumber()) {
      throw Families.illegal(call, 0);
    }
    long digits = call.count() == 2 ? Families.constantLong(call, 1) : 0;
    if (digits > 100 || digits < -100) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND, "%s to %d digits", call.name(), digits);
    }
    if (type.isFloat()) {
      return new Resolved(type, floats(mode, (int) digits, type), MonotonicityRule.INCREASING);
    }
    int scale = type.isDecimal() ? type.scale() : 0;
    if (digits >= scale) {
      return new Resolved(type, (args, rows) -> args[0], MonotonicityRule.INCREASING);
    }
    BigInteger unit = Numbers.power10(Math.toIntExact(scale - digits));
    boolean wraps = type.isIntegerOrBool() && Numbers.fits(unit, type) && mode != Mode.BANKERS;
    // For round(), 26.7 adds to a positive number of one or two bytes in a wider type.
    boolean widened = mode == Mode.ROUND && type.widthBytes() < Integer.BYTES;
    return new Resolved(
        type,
        (args, rows) -> {
          int size = args[0].size();
          BigInteger[] out = ValueSizes.bigs(size);
          for (int i = 0; i < size; i++) {
            BigInteger value = Types.bigAt(args[0], type, i);
            BigInteger moved =
                wraps && !(widened && value.signum() > 0) ? moved(mode, value, unit) : value;
            out[i] =
                Numbers.fits(moved, type)
                    ? Types.wrap(whole(mode, value, unit), type)
                    : Types.wrap(moved, type).divide(unit).multiply(unit);
          }
          return Numbers.ofBigs(out, type, args[0].constant());
        },
        mode == Mode.TRUNC ? MonotonicityRule.INCREASING : awayFromEnds(type, unit));
  }

  /** Within a unit of the ends of its type, a rounded number may wrap round. */
  private static MonotonicityRule awayFromEnds(DataType type, BigInteger unit) {
    return (low, high) -> {
      boolean above =
          type.isIntegerOrBool() && !Types.signed(type)
              || low.filter(v -> Numbers.fits(Types.bigAt(v, type, 0).subtract(unit), type))
                  .isPresent();
      boolean below =
          high.filter(v -> !v.isNull(0) && Numbers.fits(Types.bigAt(v, type, 0).add(unit), type))
              .isPresent();
      return above && below ? Monotonicity.INCREASING_HERE : Monotonicity.NONE;
    };
  }

  /** What is added before the digits are cut off; it wraps at the ends of a type, as in 26.7. */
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

  private static Function.Kernel floats(Mode mode, int digits, DataType type) {
    double scale = Math.pow(10, Math.abs(digits));
    return (args, rows) -> {
      double[] out = ((Values.Doubles) args[0]).values().clone();
      for (int i = 0; i < out.length; i++) {
        double value = out[i];
        double exact = digits == 0 ? value : digits > 0 ? value * scale : value / scale;
        double scaled = type == PlainType.FLOAT32 ? (float) exact : exact;
        double rounded =
            switch (mode) {
              case ROUND, BANKERS -> Math.rint(scaled);
              case FLOOR -> Math.floor(scaled);
              case CEILING -> Math.ceil(scaled);
              case TRUNC -> scaled < 0 ? Math.ceil(scaled) : Math.floor(scaled);
            };
        out[i] = digits == 0 ? rounded : digits > 0 ? rounded / scale : rounded * scale;
      }
      Numbers.round(out, type);
      return new Values.Doubles(out, args[0].constant(), null);
    };
  }
}
