package io.coppice.expression.function.number;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.NumberConversions;
import io.coppice.expression.function.number.ArithmeticFunctions.Operation;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.Overflow;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.function.LongBinaryOperator;

/**
 * Arithmetic where at least one side is a decimal and none is floating point.
 *
 * <p>As in 26.7, both sides are first cut to the integer that holds the wider decimal, so that a
 * larger integer wraps; what scaling or the operation itself makes too large for it is an error.
 */
final class DecimalArithmetic {
  private DecimalArithmetic() {}

  /** Whether one is a decimal and the other an integer. */
  static boolean oneIsInteger(DataType a, DataType b) {
    return (a.isDecimal() && b.isIntegerOrBool()) || (b.isDecimal() && a.isIntegerOrBool());
  }

  private static int width(DataType a, DataType b) {
    return Math.max(a.isDecimal() ? a.widthBytes() : 0, b.isDecimal() ? b.widthBytes() : 0);
  }

  /** The arguments of an operation, cut to one integer type. */
  private record Operands(DataType a, DataType b, DataType integer, Call call) {
    static Operands of(DataType a, DataType b, Call call) {
      return new Operands(a, b, Types.integerOf(true, width(a, b)), call);
    }

    BigInteger left(Values[] args, int row) {
      return Types.wrap(NumberColumns.big(args[0], a, row), integer);
    }

    BigInteger right(Values[] args, int row) {
      return Types.wrap(NumberColumns.big(args[1], b, row), integer);
    }

    int scaleLeft() {
      return a.scale();
    }

    int scaleRight() {
      return b.scale();
    }

    /** The scale of a quotient, which is the dividend's. */
    int scaleOfQuotient() {
      if (a.isDecimal() && b.isDecimal() && scaleLeft() < scaleRight()) {
        throw EngineException.of(
            ErrorCode.ARGUMENT_OUT_OF_BOUND,
            "%s of %s and %s: the divisor has a larger scale than the result; convert the"
                + " dividend to a larger scale",
            call.name(),
            a.text(),
            b.text());
      }
      return a.isDecimal() ? scaleLeft() : scaleRight();
    }

    BigInteger scaled(BigInteger value, int digits) {
      return NumberConversions.fitting(value.multiply(NumberLimits.power10(digits)), integer, call);
    }

    BigInteger quotient(BigInteger x, BigInteger y, int scale) {
      // x / 10^sa / (y / 10^sb) * 10^scale
      BigInteger dividend = scaled(x, scale - scaleLeft() + scaleRight());
      return dividend.divide(notZero(y));
    }
  }

  private static BigInteger notZero(BigInteger divisor) {
    if (divisor.signum() == 0) {
      throw EngineException.of(ErrorCode.ILLEGAL_DIVISION, "division by zero");
    }
    return divisor;
  }

  static Resolved of(Operation operation, DataType a, DataType b, Call call) {
    Operands operands = Operands.of(a, b, call);
    int width = width(a, b);
    int scale =
        switch (operation) {
          case PLUS, MINUS, MODULO, POSITIVE_MODULO ->
              Math.max(operands.scaleLeft(), operands.scaleRight());
          case MULTIPLY -> operands.scaleLeft() + operands.scaleRight();
          case DIVIDE -> operands.scaleOfQuotient();
          default -> throw call.illegalTypes();
        };
    DecimalType maximal = Types.decimalOfWidth(width, 0);
    if (scale > maximal.precision()) {
      throw EngineException.of(
          ErrorCode.ARGUMENT_OUT_OF_BOUND,
          "%s of %s and %s: the result's scale %d is more than the maximum %s; convert an"
              + " operand to a smaller scale",
          call.name(),
          a.text(),
          b.text(),
          scale,
          maximal.text());
    }
    DecimalType widest = Types.decimalOfWidth(width, scale);
    // Beside an integer a decimal keeps its precision.
    DecimalType result =
        oneIsInteger(a, b)
            ? new DecimalType(((DecimalType) (a.isIntegerOrBool() ? b : a)).precision(), scale)
            : widest;
    Kernel any =
        (args, rows) -> {
          BigInteger[] out = ValueSizes.bigs(Kernel.rows(args, rows));
          for (int i = 0; i < out.length; i++) {
            BigInteger x = operands.left(args, i);
            BigInteger y = operands.right(args, i);
            out[i] =
                NumberConversions.fitting(
                    value(operation, x, y, operands, scale), operands.integer, call);
          }
          return NumberColumns.ofBigs(out, result, Kernel.allConstant(args));
        };
    return new Resolved(result, Overflow.either(inWords(operation, operands, scale, any), any));
  }

  /** The operation in 64 or 128 bits, as {@link Overflow} says; {@code any} if there is none. */
  private static Kernel inWords(Operation operation, Operands operands, int scale, Kernel any) {
    boolean sum = operation == Operation.PLUS || operation == Operation.MINUS;
    int leftDigits =
        sum
            ? scale - operands.scaleLeft()
            : operation == Operation.DIVIDE
                ? scale - operands.scaleLeft() + operands.scaleRight()
                : 0;
    int rightDigits = sum ? scale - operands.scaleRight() : 0;
    if (operands.integer.widthBytes() > Long.BYTES) {
      WideIntegers.Arithmetic operator =
          switch (operation) {
            case PLUS -> WideIntegers.Arithmetic.ADD;
            case MINUS -> WideIntegers.Arithmetic.SUBTRACT;
            case MULTIPLY -> WideIntegers.Arithmetic.MULTIPLY;
            case DIVIDE -> WideIntegers.Arithmetic.DIVIDE;
            default -> null;
          };
      return operator == null
          ? any
          : (args, rows) ->
              operator.apply(
                  WideIntegers.scaled(WideIntegers.of(args[0], operands.a), leftDigits),
                  WideIntegers.scaled(WideIntegers.of(args[1], operands.b), rightDigits));
    }
    if (Types.big(operands.a) || Types.big(operands.b) || leftDigits > 18) {
      return any;
    }
    Word word = new Word(Long.SIZE - Byte.SIZE * operands.integer.widthBytes());
    long left = NumberLimits.power10(leftDigits).longValueExact();
    long right = NumberLimits.power10(rightDigits).longValueExact();
    LongBinaryOperator operator =
        switch (operation) {
          case PLUS -> (x, y) -> word.fit(Math.addExact(word.times(x, left), word.times(y, right)));
          case MINUS ->
              (x, y) -> word.fit(Math.subtractExact(word.times(x, left), word.times(y, right)));
          case MULTIPLY -> (x, y) -> word.times(x, word.cut(y));
          case DIVIDE ->
              (x, y) ->
                  word.fit(
                      Overflow.within(word.times(x, left), -Long.MAX_VALUE, Long.MAX_VALUE)
                          / word.cut(y));
          case MODULO -> (x, y) -> word.cut(x) % word.cut(y);
          default -> (x, y) -> word.fit(Math.floorMod(word.cut(x), Math.absExact(word.cut(y))));
        };
    Kernel checked = (args, rows) -> Loops.longs(args[0], args[1], PlainType.INT64, operator);
    return sum || operation == Operation.MULTIPLY
        ? Overflow.either((args, rows) -> unchecked(operation, word, left, right, args), checked)
        : checked;
  }

  /**
   * A sum, difference or product of which the bounds of its operands prove that nothing overflows.
   */
  private static Values unchecked(
      Operation operation, Word word, long left, long right, Values[] args) {
    Bounds a = word.fit(word.fit(((Values.Longs) args[0]).buffer().bounds()).times(left));
    Bounds b = word.fit(word.fit(((Values.Longs) args[1]).buffer().bounds()).times(right));
    long factor = operation == Operation.MINUS ? -right : right;
    Bounds bounds =
        word.fit(
            operation == Operation.MULTIPLY
                ? a.times(b)
                : operation == Operation.PLUS ? a.plus(b) : a.minus(b));
    Values.Longs result =
        operation == Operation.MULTIPLY
            ? Loops.longs(args[0], args[1], PlainType.INT64, (x, y) -> x * y)
            : Loops.longs(args[0], args[1], PlainType.INT64, (x, y) -> x * left + y * factor);
    result.buffer().within(bounds);
    return result;
  }

  /** The integer of a small decimal, which leaves so many bits of a long unused. */
  private record Word(int spareBits) {
    long cut(long x) {
      return x << spareBits >> spareBits;
    }

    long fit(long x) {
      if (cut(x) != x) {
        throw Overflow.error();
      }
      return x;
    }

    Bounds fit(Bounds bounds) {
      fit(bounds.min());
      fit(bounds.max());
      return bounds;
    }

    long times(long x, long factor) {
      return fit(Math.multiplyExact(cut(x), factor));
    }
  }

  private static BigInteger value(
      Operation operation, BigInteger x, BigInteger y, Operands operands, int scale) {
    return switch (operation) {
      case MULTIPLY -> x.multiply(y);
      case DIVIDE -> operands.quotient(x, y, scale);
      // The rest is that of the unscaled numbers, whatever their scales are: so 26.7 has it.
      case MODULO -> x.remainder(notZero(y));
      case POSITIVE_MODULO -> x.mod(notZero(y).abs());
      default -> {
        BigInteger left = operands.scaled(x, scale - operands.scaleLeft());
        BigInteger right = operands.scaled(y, scale - operands.scaleRight());
        yield operation == Operation.PLUS ? left.add(right) : left.subtract(right);
      }
    };
  }

  /** {@code intDiv}: the quotient without its fraction, which must fit the result. */
  static Resolved whole(Operation operation, DataType a, DataType b, DataType result, Call call) {
    if (a.isFloat() || b.isFloat()) {
      return new Resolved(result, ofFloats(operation, a, b, result));
    }
    Operands operands = Operands.of(a, b, call);
    int scale = operands.scaleOfQuotient();
    Kernel kernel =
        (args, rows) -> {
          BigInteger[] out = ValueSizes.bigs(Kernel.rows(args, rows));
          for (int i = 0; i < out.length; i++) {
            BigInteger y = operands.right(args, i);
            if (y.signum() == 0 && operation.zeroAllowed()) {
              out[i] = BigInteger.ZERO;
              continue;
            }
            BigInteger quotient = operands.quotient(operands.left(args, i), y, scale);
            out[i] =
                NumberConversions.fitting(
                    quotient.divide(NumberLimits.power10(scale)), result, call);
          }
          return NumberColumns.ofBigs(out, result, Kernel.allConstant(args));
        };
    return new Resolved(result, kernel);
  }

  private static Kernel ofFloats(Operation operation, DataType a, DataType b, DataType result) {
    return (args, rows) -> {
      BigInteger[] out = ValueSizes.bigs(Kernel.rows(args, rows));
      for (int i = 0; i < out.length; i++) {
        java.math.BigDecimal x = NumberColumns.decimal(args[0], a, i);
        java.math.BigDecimal y = NumberColumns.decimal(args[1], b, i);
        if (y.signum() == 0 && operation.zeroAllowed()) {
          out[i] = BigInteger.ZERO;
          continue;
        }
        notZero(y.unscaledValue());
        out[i] = Types.wrap(x.divideToIntegralValue(y).toBigInteger(), result);
      }
      return NumberColumns.ofBigs(out, result, Kernel.allConstant(args));
    };
  }

  /**
   * Integers as the decimal beside them, as {@code least} and {@code greatest} bring them to it.
   */
  static Values aligned(Values values, DataType type, DataType decimal, Call call) {
    DataType integer = Types.integerOf(true, decimal.widthBytes());
    BigInteger factor = NumberLimits.power10(decimal.scale());
    BigInteger[] out = ValueSizes.bigs(values.size());
    for (int i = 0; i < out.length; i++) {
      BigInteger value = Types.wrap(NumberColumns.big(values, type, i), integer);
      out[i] = NumberConversions.fitting(value.multiply(factor), integer, call);
    }
    return NumberColumns.ofBigs(out, decimal, values.constant());
  }
}
