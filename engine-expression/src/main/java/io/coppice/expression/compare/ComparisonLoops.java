package io.coppice.expression.compare;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.expression.call.ArgumentTest;
import io.coppice.expression.call.Call;
import io.coppice.expression.convert.NumberConversions;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.NumberTests;
import io.coppice.expression.vector.Overflow;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.util.Arrays;

/**
 * Compares two columns of scalars without branches. Numbers that need more than machine words throw
 * as {@link Overflow} says. Stateless.
 */
@Internal
public final class ComparisonLoops {
  /** Up to here, every integer is a double. */
  private static final long EXACT = 1L << 53;

  private ComparisonLoops() {}

  static Values numbers(Sign sign, Values x, DataType a, Values y, DataType b) {
    if (a.isFloat() || b.isFloat()) {
      return floats(sign, exactFloats(x, a), exactFloats(y, b));
    }
    if (a.isDecimal() || b.isDecimal()) {
      return scaled(sign, x, a, y, b, comparedIn(a, b));
    }
    if (Types.big(a) || Types.big(b)) {
      return wide(sign, WideIntegers.of(x, a), WideIntegers.of(y, b));
    }
    if (a != PlainType.UINT64 && b != PlainType.UINT64) {
      return signed(sign, x, y);
    }
    // A signed number below zero is less than any unsigned one.
    long xSigned = Types.signed(a) ? 1 : 0;
    long ySigned = Types.signed(b) ? 1 : 0;
    Outcomes outcomes = Outcomes.of(sign);
    return Loops.longs(
        x,
        y,
        PlainType.BOOL,
        (u, v) -> {
          long uNegative = u >>> 63 & xSigned;
          long same = (uNegative | v >>> 63 & ySigned) ^ 1;
          return outcomes.of(uNegative | same & Bits.lessUnsigned(u, v), same & Bits.equal(u, v));
        });
  }

  /** The results of a comparison where the left side is less, equal or greater. */
  private record Outcomes(long ifLess, long ifEqual, long ifGreater) {
    static Outcomes of(Sign sign) {
      return new Outcomes(sign.holds(-1) ? 1 : 0, sign.holds(0) ? 1 : 0, sign.holds(1) ? 1 : 0);
    }

    long of(long less, long equal) {
      return less & ifLess | equal & ifEqual | ~(less | equal) & ifGreater;
    }
  }

  public static Values signed(Sign sign, Values x, Values y) {
    if (x.constant() && !y.constant()) {
      return signed(sign.swapped(), y, x);
    }
    if (y.constant() && !x.constant()) {
      ArgumentTest.Longs range =
          (ArgumentTest.Longs)
              ArgumentTest.longs(0, sign, ((Values.Longs) y).get(0), PlainType.INT64);
      NumberBuffer numbers = ((Values.Longs) x).buffer();
      return NullFlags.column(
          NumberTests.flags(numbers, range.from(), range.to(), range.others()), false);
    }
    return switch (sign) {
      case EQUALS -> Loops.longs(x, y, PlainType.BOOL, Bits::equal);
      case NOT_EQUALS -> Loops.longs(x, y, PlainType.BOOL, (u, v) -> u ^ v);
      case LESS -> Loops.longs(x, y, PlainType.BOOL, Bits::less);
      case LESS_OR_EQUALS -> Loops.longs(x, y, PlainType.BOOL, (u, v) -> Bits.less(v, u) ^ 1);
      case GREATER, GREATER_OR_EQUALS -> signed(sign.swapped(), y, x);
    };
  }

  public static Values floats(Sign sign, Values x, Values y) {
    if (x.constant() && x instanceof Values.Longs whole) { // or it is converted for each row
      return floats(sign, Values.Doubles.constant((double) whole.get(0)), y);
    }
    if (y.constant() && y instanceof Values.Longs whole) {
      return floats(sign, x, Values.Doubles.constant((double) whole.get(0)));
    }
    return switch (sign) {
      case EQUALS -> Loops.ofDoubles(x, y, PlainType.BOOL, (u, v) -> u == v ? 1 : 0);
      case NOT_EQUALS -> Loops.ofDoubles(x, y, PlainType.BOOL, (u, v) -> u == v ? 0 : 1);
      case LESS -> Loops.ofDoubles(x, y, PlainType.BOOL, Bits::lessFloat);
      case LESS_OR_EQUALS ->
          Loops.ofDoubles(
              x,
              y,
              PlainType.BOOL,
              (u, v) -> (Bits.lessFloat(v, u) | Bits.nan(u) | Bits.nan(v)) ^ 1);
      case GREATER, GREATER_OR_EQUALS -> floats(sign.swapped(), y, x);
    };
  }

  /** An integer is compared with a float exactly, and a decimal as a float. */
  private static Values exactFloats(Values values, DataType type) {
    return type.isInteger() && type.widthBytes() >= Long.BYTES
        ? Loops.toDoubles(
            WideIntegers.narrow(values, type),
            PlainType.FLOAT64,
            x -> (double) Overflow.within(x, -EXACT, EXACT))
        : NumberColumns.floats(values, type);
  }

  /** Integers with the scales of their types, which must fit into {@code integer} at the larger. */
  static Values scaled(Sign sign, Values x, DataType a, Values y, DataType b, DataType integer) {
    int scale = Math.max(a.scale(), b.scale());
    if (x instanceof Values.Longs && y instanceof Values.Longs) {
      try {
        return signed(sign, finer(x, a, scale, integer), finer(y, b, scale, integer));
      } catch (ArithmeticException e) {
        if (!Types.big(integer)) {
          throw e;
        }
      }
    } else if (!Types.big(integer)) {
      throw Overflow.error();
    }
    return wide(
        sign,
        WideIntegers.scaled(WideIntegers.of(x, a), scale - a.scale()),
        WideIntegers.scaled(WideIntegers.of(y, b), scale - b.scale()));
  }

  private static Values finer(Values values, DataType type, int scale, DataType integer) {
    Values.Longs numbers = WideIntegers.narrow(values, type);
    if (scale == type.scale() && (type.isDecimal() || integer.widthBytes() >= Long.BYTES)) {
      return numbers;
    }
    long factor = NumberLimits.power10(scale - type.scale()).longValueExact();
    long least = NumberLimits.minLong(integer);
    long most = NumberLimits.maxLong(integer);
    return Loops.longs(
        numbers, PlainType.INT64, x -> Overflow.within(Math.multiplyExact(x, factor), least, most));
  }

  private static Values wide(Sign sign, Values.Bigs left, Values.Bigs right) {
    if (left.narrow() != null && right.narrow() != null) {
      return signed(sign, left.narrow(), right.narrow());
    }
    if (left.narrow() != null && right.constant() && right.word(0, 1) != right.word(0, 0) >> 63) {
      boolean[] all = new boolean[left.size()]; // the constant lies beyond all numbers of 64 bits
      Arrays.fill(all, sign.holds(right.word(0, 1) < 0 ? 1 : -1));
      return NullFlags.column(all, left.constant());
    }
    long[] x = left.words();
    long[] y = right.words();
    int xMask = left.mask();
    int yMask = right.mask();
    Outcomes outcomes = Outcomes.of(sign);
    return Loops.rows(
        left.constant() ? right.size() : left.size(),
        left.constant() && right.constant(),
        PlainType.BOOL,
        i -> {
          int u = 2 * i & xMask;
          int v = 2 * i & yMask;
          long equal = Bits.equal(x[u], y[v]) & Bits.equal(x[u + 1], y[v + 1]);
          return outcomes.of(WideIntegers.less(x[u], x[u + 1], y[v], y[v + 1]), equal);
        });
  }

  public static Values strings(Sign sign, Values.Strings x, Values.Strings y, int rows) {
    Outcomes outcomes = Outcomes.of(sign);
    byte[] left = padded(x);
    byte[] right = padded(y);
    if (sign == Sign.EQUALS || sign == Sign.NOT_EQUALS) {
      long differs = outcomes.ifLess;
      // A short constant is one word. The other side is 0 or negative, so both must be 0.
      if (!x.constant() && y.constant() && y.length(0) < 8 && x.end() <= left.length - 8) {
        int[] ends = x.offsets;
        int length = y.length(0);
        long word = Memory.getLong(right, y.from(0));
        long mask = ~(-1L << 8 * length);
        return Loops.rows(
            rows,
            false,
            PlainType.BOOL,
            i ->
                Bits.equal(
                        (Memory.getLong(left, ends[i]) ^ word) & mask,
                        -(long) ((ends[i + 1] - ends[i]) ^ length))
                    ^ differs);
      }
      return Loops.rows(
          rows,
          x.constant() && y.constant(),
          PlainType.BOOL,
          i -> equal(left, x.from(i), x.length(i), right, y.from(i), y.length(i)) ^ differs);
    }
    return Loops.rows(
        rows,
        x.constant() && y.constant(),
        PlainType.BOOL,
        i -> {
          long order = compare(left, x.from(i), x.to(i), right, y.from(i), y.to(i));
          return outcomes.of(order >>> 63, Bits.nonZero(order) ^ 1);
        });
  }

  private static byte[] padded(Values.Strings strings) {
    return strings.constant() ? Arrays.copyOf(strings.bytes, strings.to(0) + 8) : strings.bytes;
  }

  /** 1 if two strings are equal. Only long ones of one length and beginning take a branch. */
  public static long equal(byte[] x, int xFrom, int xLength, byte[] y, int yFrom, int yLength) {
    if (xFrom >= 0 && yFrom >= 0 && xFrom <= x.length - 8 && yFrom <= y.length - 8) {
      int same =
          Long.numberOfTrailingZeros(Memory.getLong(x, xFrom) ^ Memory.getLong(y, yFrom)) >>> 3;
      int missed = (xLength ^ yLength) | (same - xLength) >>> 31;
      if (((xLength ^ yLength) | (same ^ 8) | (xLength - 9) >>> 31) != 0) {
        return Bits.nonZero(missed) ^ 1;
      }
    }
    return Arrays.equals(x, xFrom, xFrom + xLength, y, yFrom, yFrom + yLength) ? 1 : 0;
  }

  /** The order of two strings, with any size. Most differ in their first eight bytes. */
  static int compare(byte[] x, int xFrom, int xTo, byte[] y, int yFrom, int yTo) {
    if (xFrom >= 0 && yFrom >= 0 && xFrom <= x.length - 8 && yFrom <= y.length - 8) {
      int shorter = (int) Bits.min(xTo - xFrom, yTo - yFrom);
      long u = Memory.getLong(x, xFrom);
      long v = Memory.getLong(y, yFrom);
      int first = Long.numberOfTrailingZeros(u ^ v) & ~7;
      if (first < 64 || shorter <= 8) {
        long bytes = (u >>> first & 0xff) - (v >>> first & 0xff);
        return (int)
            Bits.select((first >>> 3) - shorter >>> 31, bytes, (xTo - xFrom) - (yTo - yFrom));
      }
    }
    return Arrays.compareUnsigned(x, xFrom, xTo, y, yFrom, yTo);
  }

  /** How an integer and a decimal, or two decimals, compare: 26.7's integer for it, and errors. */
  static ComparisonFunctions.Order decimalOrder(
      Values x, DataType a, Values y, DataType b, Call call) {
    DataType integer = comparedIn(a, b);
    int scale = Math.max(a.scale(), b.scale());
    BigInteger left = NumberLimits.power10(scale - a.scale());
    BigInteger right = NumberLimits.power10(scale - b.scale());

    return row ->
        comparable(Types.bigAt(x, a, row), left, integer, call)
            .compareTo(comparable(Types.bigAt(y, b, row), right, integer, call));
  }

  /** The integer in which 26.7 compares two exact numbers of which one is a decimal. */
  static DataType comparedIn(DataType a, DataType b) {
    int width = !b.isDecimal() ? a.widthBytes() : Math.max(a.widthBytes(), b.widthBytes());
    return Types.integerOf(true, Math.max(4, width));
  }

  /** A scaled number may exceed 256 bits; exceeding a narrower integer is an error, as in 26.7. */
  private static BigInteger comparable(
      BigInteger value, BigInteger factor, DataType integer, Call call) {
    BigInteger scaled = NumberConversions.fitting(value, integer, call).multiply(factor);
    return integer.widthBytes() == 32 ? scaled : NumberConversions.fitting(scaled, integer, call);
  }
}
