package io.coppice.expression.function.number;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.function.number.ArithmeticFunctions.Operation;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Divisor;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Overflow;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Optional;
import java.util.function.LongBinaryOperator;
import java.util.function.LongUnaryOperator;

/** The operations on two integers, which wrap round and convert as C++ does. Stateless. */
final class IntegerArithmetic {
  private IntegerArithmetic() {}

  static Kernel of(
      Operation operation, DataType a, DataType b, DataType result, Optional<Values> right) {
    if (Types.big(a) || Types.big(b) || Types.big(result)) {
      return wide(operation, a, b, result);
    }
    if (a.isFloat() || b.isFloat()) {
      return intDivOfFloats(operation, a, b, result);
    }
    LongBinaryOperator general = operator(operation, a, b);
    long constant = right.map(value -> ((Values.Longs) value).values()[0]).orElse(0L);
    // The conversion to a common type must change neither operand.
    boolean unchanged =
        Types.signed(a) == Types.signed(b) || (Types.signed(a) && b.widthBytes() < a.widthBytes());
    if ((operation.intDiv() || operation.modulo()) && unchanged && constant > 1) {
      LongUnaryOperator divided = byConstant(operation, new Divisor(constant), Types.signed(a));
      return (args, rows) -> Loops.longs(args[0], result, divided);
    }
    return (args, rows) -> Loops.longs(args[0], args[1], result, general);
  }

  private static LongUnaryOperator byConstant(Operation operation, Divisor by, boolean signed) {
    long divisor = by.value;
    if (!signed && Long.bitCount(divisor) == 1) {
      int shift = operation.modulo() ? 0 : Long.numberOfTrailingZeros(divisor);
      long mask = operation.modulo() ? divisor - 1 : -1;
      return x -> x >>> shift & mask;
    }
    if (!signed) {
      return operation.modulo() ? x -> x - by.unsigned(x) * divisor : by::unsigned;
    }
    if (operation == Operation.POSITIVE_MODULO) {
      return by::floorMod;
    }
    return operation.modulo() ? x -> x - by.truncated(x) * divisor : by::truncated;
  }

  private static LongBinaryOperator operator(Operation operation, DataType a, DataType b) {
    boolean unsigned = !Types.signed(a) && !Types.signed(b);
    boolean ua = unsigned && a == PlainType.UINT64;
    boolean ub = unsigned && b == PlainType.UINT64;
    return switch (operation) {
      case PLUS -> (x, y) -> x + y;
      case MINUS -> (x, y) -> x - y;
      case MULTIPLY -> (x, y) -> x * y;
      case BIT_AND -> (x, y) -> x & y;
      case BIT_OR -> (x, y) -> x | y;
      case BIT_XOR -> (x, y) -> x ^ y;
      case SHIFT_LEFT, SHIFT_RIGHT -> shift(operation, a, b);
      case INT_DIV, INT_DIV_OR_ZERO -> division(operation, a, b);
      case MODULO, MODULO_OR_ZERO, MODULO_LEGACY, POSITIVE_MODULO -> remainder(operation, a, b);
      case GCD -> (x, y) -> gcd(size(x, y, ua), size(y, x, ub));
      case LCM ->
          (x, y) ->
              Long.divideUnsigned(size(x, y, ua), gcd(size(x, y, ua), size(y, x, ub)))
                  * size(y, x, ub);
      case DIVIDE -> throw new AssertionError("divide of integers is of floats");
    };
  }

  /** In the wider type, with a sign if either has one. All bits of the first gone, 0 is left. */
  private static LongBinaryOperator shift(Operation operation, DataType a, DataType b) {
    int bits = a.widthBytes() * 8;
    boolean signedCount = Types.signed(b);
    if (operation == Operation.SHIFT_LEFT) {
      return (x, by) -> x << by & kept(by, bits, signedCount);
    }
    if (!Types.signed(a) && !signedCount) {
      return (x, by) -> x >>> by & kept(by, bits, false);
    }
    int rest = 64 - 8 * Math.max(a.widthBytes(), b.widthBytes());
    return (x, by) -> x << rest >> rest >> by & kept(by, bits, signedCount);
  }

  private static long kept(long by, int bits, boolean signed) {
    if (signed && by < 0) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "a bit shift by %s bits is invalid, expected 0 or more",
          by);
    }
    return -Bits.lessUnsigned(by, bits);
  }

  private static LongBinaryOperator division(Operation operation, DataType a, DataType b) {
    if (!Types.signed(a) && !Types.signed(b)) {
      return (x, y) -> y == 0 ? byZero(operation) : Long.divideUnsigned(x, y);
    }
    int sa = 64 - a.widthBytes() * 8;
    // A narrower divisor is widened first, so that its sign stays.
    int sb = b.widthBytes() < a.widthBytes() ? 0 : 64 - b.widthBytes() * 8;
    long least = Long.MIN_VALUE >> sa;
    return (x, y) -> signedQuotient(operation, x << sa >> sa, y << sb >> sb, least);
  }

  private static LongBinaryOperator remainder(Operation operation, DataType a, DataType b) {
    boolean positive = operation == Operation.POSITIVE_MODULO;
    int width = Math.max(4, Math.max(a.widthBytes(), b.widthBytes()));
    if ((a.widthBytes() == width && !Types.signed(a))
        || (b.widthBytes() == width && !Types.signed(b))) {
      // As C++ brings both to the unsigned type of the wider.
      int spare = 64 - 8 * width;
      long cut = -1L >>> spare;
      // The rest of a signed dividend is taken for a signed number, and may be below zero.
      long corrected = positive && Types.signed(a) ? -1 : 0;
      return (x, y) -> {
        long rest = (y & cut) == 0 ? byZero(operation) : Long.remainderUnsigned(x & cut, y & cut);
        return rest + (rest << spare >> 63 & corrected & y);
      };
    }
    if (!positive) {
      return (x, y) -> y == 0 ? byZero(operation) : x % y;
    }
    long least = Types.signed(b) ? Long.MIN_VALUE >> 64 - b.widthBytes() * 8 : 0;
    return (x, y) -> {
      long rest = y == 0 ? byZero(operation) : x % y;
      return y == least && rest < 0 ? magnitude(y, b) : rest + (rest >> 63 & Bits.abs(y));
    };
  }

  private static long byZero(Operation operation) {
    if (!operation.zeroAllowed()) {
      throw EngineException.of(ErrorCode.ILLEGAL_DIVISION, "division by zero");
    }
    return 0;
  }

  /** An operand of gcd and lcm without its sign. */
  private static long size(long x, long other, boolean unsigned) {
    if (x == 0 || other == 0) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_DIVISION, "gcd and lcm are not defined for an argument that is zero");
    }
    if (!unsigned && x == Long.MIN_VALUE) {
      throw EngineException.of(
          ErrorCode.DECIMAL_OVERFLOW,
          "gcd and lcm overflow for the smallest value of Int64; filter out that value");
    }
    return unsigned ? x : Bits.abs(x);
  }

  /** Of unsigned numbers that are not 0. */
  private static long gcd(long x, long y) {
    long smaller = Bits.select(Bits.lessUnsigned(x, y), x, y);
    long rest =
        Long.remainderUnsigned(x ^ y ^ smaller, smaller); // spares many steps beside a small number
    return binaryGcd(smaller, Bits.select(Bits.nonZero(rest), rest, smaller));
  }

  /** The binary algorithm. */
  private static long binaryGcd(long x, long y) {
    long a = x >>> Long.numberOfTrailingZeros(x);
    long b = y >>> Long.numberOfTrailingZeros(y);
    while (a != b) {
      long difference = a - b;
      long below = Bits.lessUnsigned(a, b);
      b += difference & -below;
      a = Bits.withSign(difference, -below) >>> Long.numberOfTrailingZeros(difference);
    }
    return a << Long.numberOfTrailingZeros(x | y);
  }

  private static Kernel wide(Operation operation, DataType a, DataType b, DataType result) {
    Kernel exact = bigKernel(operation, a, b, result);
    if ((operation.intDiv() || operation.modulo()) && !a.isFloat() && !b.isFloat()) {
      return Overflow.either(narrowDivision(operation, a, b, result), exact);
    }
    WideIntegers.Arithmetic operator =
        switch (operation) {
          case PLUS -> WideIntegers.Arithmetic.ADD;
          case MINUS -> WideIntegers.Arithmetic.SUBTRACT;
          case MULTIPLY -> WideIntegers.Arithmetic.MULTIPLY;
          default -> null;
        };
    return operator == null
        ? exact
        : Overflow.either(
            (args, rows) ->
                WideIntegers.wrapped(
                    operator.apply(WideIntegers.of(args[0], a), WideIntegers.of(args[1], b)),
                    result),
            exact);
  }

  /** For positive numbers of up to 63 bits, where all kinds of quotient or remainder agree. */
  private static Kernel narrowDivision(
      Operation operation, DataType a, DataType b, DataType result) {
    long most = Long.MAX_VALUE;
    LongBinaryOperator operator =
        operation.modulo()
            ? (x, y) -> Overflow.within(x, 0, most) % Overflow.within(y, 1, most)
            : (x, y) -> Overflow.within(x, 0, most) / Overflow.within(y, 1, most);
    DataType held = Types.big(result) ? PlainType.INT64 : result;
    return (args, rows) -> {
      Values.Longs numbers =
          Loops.longs(
              WideIntegers.narrow(args[0], a), WideIntegers.narrow(args[1], b), held, operator);
      return Types.big(result) ? WideIntegers.of(numbers, held) : numbers;
    };
  }

  /** Both taken for signed numbers of their own widths, as there. */
  private static long signedQuotient(Operation operation, long x, long y, long least) {
    boolean over = y == -1 && x == least;
    if (y != 0 && !over) {
      return x / y;
    }
    if (operation.zeroAllowed()) {
      return 0;
    }
    throw EngineException.of(
        ErrorCode.ILLEGAL_DIVISION,
        over
            ? "division of the minimum signed number by minus one overflows; use a wider type"
            : "division by zero");
  }

  /** The number that is added to a negative remainder. */
  static long magnitude(long divisor, DataType type) {
    if (Types.signed(type) && divisor == Long.MIN_VALUE >> 64 - type.widthBytes() * 8) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_DIVISION,
          "positiveModulo by the smallest value of %s overflows; use a wider type",
          type.text());
    }
    return Math.abs(divisor);
  }

  static Kernel bigKernel(Operation operation, DataType a, DataType b, DataType result) {
    DataType left = operand(operation, a, b);
    DataType right = operand(operation, b, a);
    return (args, rows) -> {
      int count = Kernel.rows(args, rows);
      BigInteger[] out = ValueSizes.bigs(count);
      for (int i = 0; i < count; i++) {
        BigInteger x = Types.wrap(NumberColumns.big(args[0], a, i), left);
        BigInteger y = Types.wrap(NumberColumns.big(args[1], b, i), right);
        out[i] = Types.wrap(big(operation, x, y, a), result);
      }
      return NumberColumns.ofBigs(out, result, Kernel.allConstant(args));
    };
  }

  /** The type of an operand. As in C++, a remainder takes both as unsigned if the wider one is. */
  private static DataType operand(Operation operation, DataType type, DataType other) {
    boolean signed = Types.signed(type) || Types.signed(other);
    int width = Math.max(type.widthBytes(), other.widthBytes());
    if (operation.modulo()) {
      boolean unsigned =
          (type.widthBytes() == width && !Types.signed(type))
              || (other.widthBytes() == width && !Types.signed(other));
      return unsigned ? Types.integerOf(false, width) : Types.integerOf(true, width);
    }
    boolean divides =
        operation.intDiv() || operation == Operation.GCD || operation == Operation.LCM;
    return divides && signed ? Types.integerOf(true, width) : type;
  }

  private static BigInteger big(Operation operation, BigInteger x, BigInteger y, DataType a) {
    boolean divides =
        operation.intDiv()
            || operation.modulo()
            || operation == Operation.GCD
            || operation == Operation.LCM;
    if (divides && y.signum() == 0) {
      if (operation.zeroAllowed()) {
        return BigInteger.ZERO;
      }
      throw EngineException.of(ErrorCode.ILLEGAL_DIVISION, "division by zero");
    }
    return switch (operation) {
      case PLUS -> x.add(y);
      case MINUS -> x.subtract(y);
      case MULTIPLY -> x.multiply(y);
      case INT_DIV, INT_DIV_OR_ZERO -> x.divide(y);
      case MODULO, MODULO_OR_ZERO, MODULO_LEGACY -> x.remainder(y);
      case POSITIVE_MODULO -> x.mod(y.abs());
      case BIT_AND -> x.and(y);
      case BIT_OR -> x.or(y);
      case BIT_XOR -> x.xor(y);
      case SHIFT_LEFT, SHIFT_RIGHT -> shifted(operation, x, y, a);
      case GCD -> x.gcd(y);
      case LCM -> x.divide(x.gcd(y)).multiply(y);
      case DIVIDE -> throw new AssertionError("divide of integers is of floats");
    };
  }

  private static BigInteger shifted(
      Operation operation, BigInteger value, BigInteger by, DataType type) {
    if (by.signum() < 0) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "a bit shift by %s bits is invalid, expected 0 or more",
          by);
    }
    if (by.bitLength() > 30 || by.intValue() >= type.widthBytes() * 8) {
      return BigInteger.ZERO;
    }
    return operation == Operation.SHIFT_LEFT
        ? value.shiftLeft(by.intValue())
        : value.shiftRight(by.intValue());
  }

  static Kernel intDivOfFloats(Operation operation, DataType a, DataType b, DataType result) {
    return (args, rows) -> {
      int count = Kernel.rows(args, rows);
      Values.Doubles left = NumberColumns.doubles(args[0], a);
      Values.Doubles right = NumberColumns.doubles(args[1], b);
      long[] out = new long[count];
      double limit = Math.scalb(1.0, result.widthBytes() * 8 - (Types.signed(result) ? 1 : 0));
      for (int i = 0; i < count; i++) {
        double x = left.values()[left.at(i)];
        double y = right.values()[right.at(i)];
        double quotient = x / y;
        if (y == 0 || Double.isNaN(quotient) || Double.isInfinite(quotient)) {
          if (operation.zeroAllowed()) {
            out[i] = 0;
            continue;
          }
          throw EngineException.of(
              ErrorCode.ILLEGAL_DIVISION,
              "integer division by zero, or with inf or nan; filter out such values, or use"
                  + " intDivOrZero");
        }
        if (Math.abs(quotient) >= limit) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_DIVISION,
              "integer division gives a result that does not fit its type; use a wider type");
        }
        out[i] = (long) quotient;
      }
      Types.wrap(out, result);
      return new Values.Longs(out, Kernel.allConstant(args), null);
    };
  }
}
