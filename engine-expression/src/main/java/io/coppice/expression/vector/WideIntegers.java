package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.ByteBuffer;

/**
 * Integers of 128 bits with a sign, each as a low and a high word. What does not fit throws as
 * {@link Overflow} says. Stateless.
 */
public final class WideIntegers {
  private WideIntegers() {}

  /** The words of numbers, or null if one needs more. A missing number, under NULL, is 0. */
  public static long[] words(BigInteger[] values) {
    for (BigInteger value : values) {
      if (value != null && value.bitLength() > 127) {
        return null;
      }
    }
    long[] words = allocate(values.length);
    for (int i = 0; i < values.length; i++) {
      BigInteger value = values[i] == null ? BigInteger.ZERO : values[i];
      words[2 * i] = value.longValue();
      words[2 * i + 1] =
          value.bitLength() < 64 ? words[2 * i] >> 63 : value.shiftRight(64).longValue();
    }
    return words;
  }

  public static long[] allocate(int count) {
    return Heap.longs(ValueSizes.elementCount(2L * count));
  }

  public static BigInteger[] objects(long[] words, int unsignedBits) {
    BigInteger modulus =
        unsignedBits == 0 ? BigInteger.ZERO : BigInteger.ONE.shiftLeft(unsignedBits);
    BigInteger[] values = ValueSizes.bigs(words.length / 2);
    for (int i = 0; i < values.length; i++) {
      BigInteger value = object(words[2 * i], words[2 * i + 1]);
      values[i] = value.signum() < 0 ? value.add(modulus) : value;
    }
    return values;
  }

  static BigInteger object(long low, long high) {
    return high == low >> 63
        ? BigInteger.valueOf(low)
        : new BigInteger(ByteBuffer.allocate(16).putLong(high).putLong(low).array());
  }

  /** Writes the result for two numbers into {@code out[at]} and {@code out[at + 1]}. */
  public interface Operator {
    void apply(long xLow, long xHigh, long yLow, long yHigh, long[] out, int at);
  }

  /** The integers, or the unscaled decimals, of a column, without its NULLs. */
  public static Values.Bigs of(Values values, DataType type) {
    if (values instanceof Values.Bigs bigs) {
      if (bigs.narrow() != null) {
        return bigs.withNulls(null);
      }
      long[] words = bigs.words();
      if (words == null) {
        throw Overflow.error();
      }
      return Values.Bigs.ofWords(words, values.constant());
    }
    NumberBuffer numbers = ((Values.Longs) values).buffer();
    boolean signed = type != PlainType.UINT64;
    if (values.constant() || (!signed && numbers.bounds().min() < 0)) {
      return Values.Bigs.ofWords(words(numbers, signed), values.constant());
    }
    return Values.Bigs.ofNarrow(() -> new Values.Longs(numbers.kept(), null));
  }

  /** The words of integers of up to 64 bits. */
  public static long[] words(NumberBuffer numbers, boolean signed) {
    long signs = signed ? -1 : 0;
    long[] words = allocate(numbers.size);
    numbers.read(0, words, numbers.size);
    for (int i = numbers.size - 1; i >= 0; i--) {
      words[2 * i + 1] = words[i] >> 63 & signs;
      words[2 * i] = words[i];
    }
    return words;
  }

  /**
   * The first numbers of an array in the narrow form; null if one needs more than 64 bits.
   *
   * @param type says how many words a number has, and whether it has a sign
   */
  public static Values.Bigs ifNarrow(long[] words, int count, DataType type) {
    int width = type.widthBytes() / Long.BYTES;
    long unsigned = Types.signed(type) ? 0 : -1;
    for (int word = 1; word < width; word++) {
      for (int at = 0; at < count * width; at += width) {
        long sign = words[at] >> 63;
        if (((words[at + word] ^ sign) | (sign & unsigned)) != 0) {
          return null;
        }
      }
    }
    long[] lows = Heap.longs(count);
    for (int i = 0; i < count; i++) {
      lows[i] = words[i * width];
    }
    return Values.Bigs.ofNarrow(() -> new Values.Longs(lows));
  }

  /**
   * Wide numbers as {@link Values.Longs} if they are held narrowly; any other values as they are.
   */
  public static Values narrowest(Values values) {
    Values narrow = values instanceof Values.Bigs bigs ? bigs.narrow() : null;
    return narrow != null ? narrow : values;
  }

  /** A column whose numbers must fit into 64 bits with a sign. */
  public static Values.Longs narrow(Values values, DataType type) {
    if (values instanceof Values.Longs longs) {
      return type == PlainType.UINT64
          ? Loops.longs(longs, PlainType.INT64, x -> Overflow.within(x, 0, Long.MAX_VALUE))
          : longs;
    }
    if (narrowest(values) instanceof Values.Longs held) {
      return held.withNulls(null);
    }
    long[] words = of(values, type).words();
    return Loops.rows(
        values.size(),
        values.constant(),
        PlainType.INT64,
        i -> words[2 * i] + Overflow.within(words[2 * i + 1] ^ words[2 * i] >> 63, 0, 0));
  }

  /** A column as an integer or a decimal of 128 or 256 bits. */
  public static Values.Bigs wrapped(Values.Bigs values, DataType type) {
    Values.Longs narrow = values.narrow();
    if (narrow != null && (Types.signed(type) || narrow.buffer().bounds().min() >= 0)) {
      return values;
    }
    return Values.Bigs.wrapped(values.words(), type, values.constant());
  }

  /** An operation on two columns that {@link #of} gave. */
  public static Values.Bigs apply(Values.Bigs left, Values.Bigs right, Operator operator) {
    int count = left.constant() ? right.size() : left.size();
    long[] out = allocate(right.constant() ? count : Math.min(count, right.size()));
    Loops.words(left.words(), left.mask(), right.words(), right.mask(), out, operator);
    return Values.Bigs.ofWords(out, left.constant() && right.constant());
  }

  /** The basic operations. Each works in 64 bits while its operands and its results fit there. */
  public enum Arithmetic {
    ADD,
    SUBTRACT,
    MULTIPLY,
    DIVIDE;

    /** The operation on two columns that {@link #of} gave. */
    public Values.Bigs apply(Values.Bigs left, Values.Bigs right) {
      if (left.narrow() == null || right.narrow() == null) {
        return inWords(left, right);
      }
      try {
        return Values.Bigs.ofNarrow(() -> inLongs(left.narrow(), right.narrow()));
      } catch (ArithmeticException e) {
        return inWords(left, right);
      }
    }

    private Values.Bigs inWords(Values.Bigs left, Values.Bigs right) {
      return switch (this) {
        case ADD -> WideIntegers.apply(left, right, WideIntegers::add);
        case SUBTRACT -> WideIntegers.apply(left, right, WideIntegers::subtract);
        case MULTIPLY -> WideIntegers.apply(left, right, WideIntegers::multiply);
        case DIVIDE -> WideIntegers.apply(left, right, WideIntegers::divide);
      };
    }

    private Values inLongs(Values left, Values right) {
      DataType type = PlainType.INT64;
      return switch (this) {
        case ADD -> Loops.longs(left, right, type, Math::addExact);
        case SUBTRACT -> Loops.longs(left, right, type, Math::subtractExact);
        case MULTIPLY -> Loops.longs(left, right, type, Math::multiplyExact);
        case DIVIDE ->
            Loops.longs(
                left,
                right,
                type,
                (x, y) -> Overflow.within(x, -Long.MAX_VALUE, Long.MAX_VALUE) / y);
      };
    }
  }

  /** A column times a power of ten. A negative power cuts digits off. */
  public static Values.Bigs scaled(Values.Bigs values, int digits) {
    if (digits == 0) {
      return values;
    }
    BigInteger[] power = {NumberLimits.power10(Math.abs(digits))};
    Values.Bigs factor = of(new Values.Bigs(power, true, null), PlainType.INT128);
    return (digits > 0 ? Arithmetic.MULTIPLY : Arithmetic.DIVIDE).apply(values, factor);
  }

  public static void add(long xLow, long xHigh, long yLow, long yHigh, long[] out, int at) {
    out[at] = xLow + yLow;
    out[at + 1] = Math.addExact(Math.addExact(xHigh, yHigh), Bits.lessUnsigned(xLow + yLow, xLow));
  }

  public static void subtract(long xLow, long xHigh, long yLow, long yHigh, long[] out, int at) {
    out[at] = xLow - yLow;
    out[at + 1] =
        Math.subtractExact(Math.subtractExact(xHigh, yHigh), Bits.lessUnsigned(xLow, yLow));
  }

  public static void multiply(long xLow, long xHigh, long yLow, long yHigh, long[] out, int at) {
    boolean small = yHigh == yLow >> 63;
    if (!small && xHigh != xLow >> 63) {
      throw Overflow.error();
    }
    long factor = small ? yLow : xLow;
    long low = small ? xLow : yLow;
    long carry = Math.multiplyHigh(low, factor) + (low >> 63 & factor);
    out[at] = low * factor;
    out[at + 1] = Math.addExact(Math.multiplyExact(small ? xHigh : yHigh, factor), carry);
  }

  /** The quotient, rounded towards zero. */
  public static void divide(long xLow, long xHigh, long yLow, long yHigh, long[] out, int at) {
    long uLow = Bits.withSign(xLow, xHigh);
    long uHigh = highWithSign(xLow, xHigh, xHigh);
    long vLow = Bits.withSign(yLow, yHigh);
    long vHigh = highWithSign(yLow, yHigh, yHigh);
    if ((uHigh | vHigh) < 0) {
      throw Overflow.error();
    }
    long low;
    long high = 0;
    if (vHigh != 0) {
      low = divideByWide(uLow, uHigh, vLow, vHigh);
    } else if (uHigh == 0) {
      low = Long.divideUnsigned(uLow, vLow);
    } else {
      high = Long.divideUnsigned(uHigh, vLow);
      low = divideByWord(uLow, uHigh - high * vLow, vLow);
    }
    out[at] = Bits.withSign(low, xHigh ^ yHigh);
    out[at + 1] = highWithSign(low, high, xHigh ^ yHigh);
  }

  /** The high word of a number, which is negated if {@code sign} is negative. */
  private static long highWithSign(long low, long high, long sign) {
    return (high ^ sign >> 63) + (sign >>> 63 & (Bits.nonZero(low) ^ 1));
  }

  /** Of positive numbers. The leading words give a quotient that is at most 1 short. */
  private static long divideByWide(long uLow, long uHigh, long vLow, long vHigh) {
    int shift = Long.numberOfLeadingZeros(vHigh);
    long leading = vHigh << shift | vLow >>> (64 - shift);
    long quotient = divideByWord(uLow >>> 1 | uHigh << 63, uHigh >>> 1, leading) >>> (63 - shift);
    quotient -= Bits.nonZero(quotient);
    long productLow = quotient * vLow;
    long restLow = uLow - productLow;
    long restHigh =
        uHigh
            - quotient * vHigh
            - Bits.multiplyHighUnsigned(quotient, vLow)
            - Bits.lessUnsigned(uLow, productLow);
    return quotient + (less(restLow, restHigh, vLow, vHigh) ^ 1);
  }

  /** Long division in digits of 32 bits, of unsigned numbers with {@code high < divisor}. */
  private static long divideByWord(long low, long high, long divisor) {
    int shift = Long.numberOfLeadingZeros(divisor);
    long v = divisor << shift;
    long top = shift == 0 ? high : high << shift | low >>> (64 - shift);
    long rest = low << shift;
    long first = digit(top, rest >>> 32, v);
    return first << 32 | digit((top << 32 | rest >>> 32) - first * v, rest & 0xffffffffL, v);
  }

  private static long digit(long top, long next, long v) {
    long digit = Long.divideUnsigned(top, v >>> 32);
    long rest = top - digit * (v >>> 32);
    while (rest >>> 32 == 0
        && (digit >>> 32 != 0
            || Long.compareUnsigned(digit * (v & 0xffffffffL), rest << 32 | next) > 0)) {
      digit--;
      rest += v >>> 32;
    }
    return digit;
  }

  public static long less(long xLow, long xHigh, long yLow, long yHigh) {
    return Bits.select(
        Bits.equal(xHigh, yHigh), Bits.lessUnsigned(xLow, yLow), Bits.less(xHigh, yHigh));
  }

  /** The nearest double. */
  static double toDouble(long low, long high) {
    if (high == low >> 63) {
      return (double) low;
    }
    long sizeLow = Bits.withSign(low, high);
    long sizeHigh = highWithSign(low, high, high);
    int shift = 66 - Long.numberOfLeadingZeros(sizeHigh); // leaves at most 62 bits
    if (shift >= 64) {
      return object(low, high).doubleValue();
    }
    long kept =
        sizeHigh << (64 - shift) | sizeLow >>> shift | Bits.nonZero(sizeLow << (64 - shift));
    return Math.scalb((double) Bits.withSign(kept, high), shift);
  }
}
