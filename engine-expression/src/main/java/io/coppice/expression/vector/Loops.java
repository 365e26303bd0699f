package io.coppice.expression.vector;

import io.coppice.expression.scalar.Bits;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleToLongFunction;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntConsumer;
import java.util.function.IntToDoubleFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongBinaryOperator;
import java.util.function.LongToDoubleFunction;
import java.util.function.LongUnaryOperator;

/**
 * Applies a function of one row to columns of numbers. The result has the width of its type, and
 * wraps round as in C++. A Bool is held as flags, which conditions read fastest. The result has no
 * NULLs, and is a constant if all arguments are. Stateless.
 *
 * <p>Columns stay where they lie, at their own width. The function sees them in {@link Chunks} of
 * 64 bits, so that one compiled loop serves all widths.
 *
 * <p>Each lambda of the source code gets a loop of its own from {@link LoopCopies}, and the JIT
 * inlines it there. So write one lambda for each operation. A lambda that calls another through an
 * interface, or that switches on the operation, shares that call or switch with all its users.
 */
public final class Loops {
  private static final LoopCopies<Bodies> COPIES =
      new LoopCopies<>(Bodies.class, new NumberLoops());

  private Loops() {}

  public interface DoublesToLong {
    long apply(double x, double y);
  }

  /** The loops. The results may replace {@code x}. */
  interface Bodies {
    void longs(long[] x, long[] out, int count, LongUnaryOperator function);

    void longs(long[] x, long[] y, long[] out, int count, LongBinaryOperator function);

    void longs(long[] x, long y, long[] out, int count, LongBinaryOperator function);

    void longs(long x, long[] y, long[] out, int count, LongBinaryOperator function);

    void doubles(double[] x, double[] out, int count, DoubleUnaryOperator function);

    void doubles(double[] x, double[] y, double[] out, int count, DoubleBinaryOperator function);

    void ofDoubles(double[] x, long[] out, int count, DoubleToLongFunction function);

    void ofDoubles(double[] x, double[] y, long[] out, int count, DoublesToLong function);

    void toDoubles(long[] x, double[] out, int count, LongToDoubleFunction function);

    void rows(int first, long[] out, int count, IntToLongFunction function);

    void doubleRows(int first, double[] out, int count, IntToDoubleFunction function);

    void words(
        long[] x, int xMask, long[] y, int yMask, long[] out, WideIntegers.Operator operator);

    void each(int from, int to, IntConsumer action);
  }

  /** A function of an integer, a time or an unscaled decimal. */
  public static Values.Longs longs(Values a, DataType type, LongUnaryOperator function) {
    Chunks chunk = Chunks.of(type, a);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.longs(chunk.longs(0, a), chunk.longs(0), chunk.count(), function);
      chunk.writeLongs();
    }
    return chunk.longResult();
  }

  /** A function of two integers. */
  public static Values.Longs longs(Values a, Values b, DataType type, LongBinaryOperator function) {
    Chunks chunk = Chunks.of(type, a, b);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      long[] out = chunk.longs(0);
      if (b.constant()) {
        loops.longs(chunk.longs(0, a), ((Values.Longs) b).get(0), out, chunk.count(), function);
      } else if (a.constant()) {
        loops.longs(((Values.Longs) a).get(0), chunk.longs(0, b), out, chunk.count(), function);
      } else {
        loops.longs(chunk.longs(0, a), chunk.longs(1, b), out, chunk.count(), function);
      }
      chunk.writeLongs();
    }
    return chunk.longResult();
  }

  /** A function of a float. An argument of integers is read as signed. */
  public static Values.Doubles doubles(Values a, DataType type, DoubleUnaryOperator function) {
    Chunks chunk = Chunks.of(type, a);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.doubles(chunk.doubles(0, a), chunk.doubles(0), chunk.count(), function);
      chunk.writeDoubles();
    }
    return chunk.doubleResult(type);
  }

  /** A function of two floats. */
  public static Values.Doubles doubles(
      Values a, Values b, DataType type, DoubleBinaryOperator function) {
    Chunks chunk = Chunks.of(type, a, b);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.doubles(
          chunk.doubles(0, a), chunk.doubles(1, b), chunk.doubles(0), chunk.count(), function);
      chunk.writeDoubles();
    }
    return chunk.doubleResult(type);
  }

  /** A function from a float to an integer. */
  public static Values.Longs ofDoubles(Values a, DataType type, DoubleToLongFunction function) {
    Chunks chunk = Chunks.of(type, a);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.ofDoubles(chunk.doubles(0, a), chunk.longs(0), chunk.count(), function);
      chunk.writeLongs();
    }
    return chunk.longResult();
  }

  /** A function from two floats to an integer. */
  public static Values.Longs ofDoubles(Values a, Values b, DataType type, DoublesToLong function) {
    Chunks chunk = Chunks.of(type, a, b);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.ofDoubles(
          chunk.doubles(0, a), chunk.doubles(1, b), chunk.longs(0), chunk.count(), function);
      chunk.writeLongs();
    }
    return chunk.longResult();
  }

  /** A function from an integer to a float. */
  public static Values.Doubles toDoubles(Values a, DataType type, LongToDoubleFunction function) {
    Chunks chunk = Chunks.of(type, a);
    Bodies loops = COPIES.of(function, chunk.rows());
    while (chunk.next()) {
      loops.toDoubles(chunk.longs(0, a), chunk.doubles(0), chunk.count(), function);
      chunk.writeDoubles();
    }
    return chunk.doubleResult(type);
  }

  /** An integer for each row number, in order, for a function that reads its arguments itself. */
  public static Values.Longs rows(
      int count, boolean constant, DataType type, IntToLongFunction function) {
    RowCost cost = RowCost.current();
    Chunks chunk =
        new Chunks(
            NumberBuffer.forResults(NumberBuffer.layoutOf(type), count),
            constant,
            cost.pieceRows());
    Bodies loops = COPIES.of(function, count);
    while (chunk.next()) {
      cost.spend(chunk.count());
      loops.rows(chunk.first(), chunk.longs(0), chunk.count(), function);
      chunk.writeLongs();
    }
    return chunk.longResult();
  }

  /** A float for each row number, in order. */
  public static Values.Doubles doubleRows(
      int count, boolean constant, DataType type, IntToDoubleFunction function) {
    RowCost cost = RowCost.current();
    Chunks chunk =
        new Chunks(
            NumberBuffer.forResults(NumberBuffer.layoutOf(type), count),
            constant,
            cost.pieceRows());
    Bodies loops = COPIES.of(function, count);
    while (chunk.next()) {
      cost.spend(chunk.count());
      loops.doubleRows(chunk.first(), chunk.doubles(0), chunk.count(), function);
      chunk.writeDoubles();
    }
    return chunk.doubleResult(type);
  }

  /** The numbers of {@code yes} where a flag is set, else those of {@code no}. Never a constant. */
  static Values select(boolean[] first, Values yes, Values no, DataType type) {
    Chunks chunk = Chunks.of(type, NullFlags.column(first, false), yes, no);
    while (chunk.next()) {
      if (type.isFloat()) {
        select(
            first,
            chunk.first(),
            chunk.doubles(0, yes),
            chunk.doubles(1, no),
            chunk.doubles(0),
            chunk.count());
        chunk.writeDoubles();
      } else {
        select(
            first,
            chunk.first(),
            chunk.longs(0, yes),
            chunk.longs(1, no),
            chunk.longs(0),
            chunk.count());
        chunk.writeLongs();
      }
    }
    return type.isFloat() ? chunk.doubleResult(type) : chunk.longResult();
  }

  private static void select(boolean[] flags, int at, long[] x, long[] y, long[] out, int count) {
    for (int i = 0; i < count; i++) {
      out[i] = Bits.select(flags[at + i] ? 1 : 0, x[i], y[i]);
    }
  }

  private static void select(
      boolean[] flags, int at, double[] x, double[] y, double[] out, int count) {
    for (int i = 0; i < count; i++) {
      long bits =
          Bits.select(
              flags[at + i] ? 1 : 0,
              Double.doubleToRawLongBits(x[i]),
              Double.doubleToRawLongBits(y[i]));
      out[i] = Double.longBitsToDouble(bits);
    }
  }

  /**
   * Fills {@code out} with a function of two columns of 128 bits; see {@link WideIntegers#apply}.
   */
  static void words(
      long[] x, int xMask, long[] y, int yMask, long[] out, WideIntegers.Operator operator) {
    COPIES.of(operator, out.length / 2).words(x, xMask, y, yMask, out, operator);
  }

  /** Runs an action for each row number, in order. */
  public static void each(int count, IntConsumer action) {
    RowCost cost = RowCost.current();
    Bodies loops = COPIES.of(action, count);
    for (int from = 0, piece = cost.pieceRows(); from < count; from += piece) {
      int rows = Math.min(piece, count - from);
      cost.spend(rows);
      loops.each(from, from + rows, action);
    }
  }

  /** Fills a buffer with the first numbers of another, which may have another layout. */
  public static NumberBuffer copy(NumberBuffer from, NumberBuffer out) {
    if (out.layout == NumberBuffer.INT64) {
      NumberWidths.read(from, 0, out.longs, out.size);
      return out;
    }
    for (Chunks chunk = new Chunks(out, false); chunk.next(); ) {
      if (NumberBuffer.floats(out.layout)) {
        NumberWidths.write(chunk.doubles(0, from), out, chunk.first(), chunk.count());
      } else {
        NumberWidths.write(chunk.longs(0, from), out, chunk.first(), chunk.count());
      }
    }
    return out;
  }
}
