package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Objects;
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
 * Applies a function of one row to columns of numbers. The arguments are read where they lie, at
 * their own width. The result has the width of its type, and wraps round as in C++. A Bool is held
 * as flags, which conditions read fastest. It has no NULLs, and is a constant if all arguments are.
 * Stateless.
 *
 * <p>Each lambda of the source code gets a loop of its own from {@link LoopCopies}, and the JIT
 * inlines it there. So write one lambda for each operation. A lambda that calls another through an
 * interface, or that switches on the operation, shares that call or switch with all its users.
 */
final class Loops {
  private static final LoopCopies<Bodies> COPIES =
      new LoopCopies<>(Bodies.class, new NumberLoops());

  private Loops() {}

  interface LongTernaryOperator {
    long apply(long x, long y, long z);
  }

  interface DoublesToLong {
    long apply(double x, double y);
  }

  /** The loops, each of which fills {@code out}. */
  interface Bodies {
    void longs(NumberBuffer a, NumberBuffer out, LongUnaryOperator function);

    void longs(NumberBuffer a, NumberBuffer b, NumberBuffer out, LongBinaryOperator function);

    void longs(
        NumberBuffer a,
        NumberBuffer b,
        NumberBuffer c,
        NumberBuffer out,
        LongTernaryOperator function);

    void doubles(NumberBuffer a, NumberBuffer out, DoubleUnaryOperator function);

    void doubles(NumberBuffer a, NumberBuffer b, NumberBuffer out, DoubleBinaryOperator function);

    void ofDoubles(NumberBuffer a, NumberBuffer out, DoubleToLongFunction function);

    void ofDoubles(NumberBuffer a, NumberBuffer b, NumberBuffer out, DoublesToLong function);

    void toDoubles(NumberBuffer a, NumberBuffer out, LongToDoubleFunction function);

    void rows(NumberBuffer out, IntToLongFunction function);

    void doubleRows(NumberBuffer out, IntToDoubleFunction function);

    void select(NumberBuffer first, NumberBuffer a, NumberBuffer b, NumberBuffer out);

    void words(
        long[] x, int xMask, long[] y, int yMask, long[] out, WideIntegers.Operator operator);

    void pick(int[] rows, NumberBuffer from, NumberBuffer out);

    void each(int count, IntConsumer action);
  }

  /** A function of an integer, a time or an unscaled decimal. */
  static Values.Longs longs(Values a, DataType type, LongUnaryOperator function) {
    NumberBuffer x = buffer(a);
    NumberBuffer out = result(type, x);
    loops(function, out, x).longs(x, out, function);
    return asLongs(out, a.constant());
  }

  /** A function of two integers. */
  static Values.Longs longs(Values a, Values b, DataType type, LongBinaryOperator function) {
    NumberBuffer x = buffer(a);
    NumberBuffer y = buffer(b);
    NumberBuffer out = result(type, x, y);
    loops(function, out, x, y).longs(x, y, out, function);
    return asLongs(out, a.constant() && b.constant());
  }

  /** A function of three integers. */
  static Values.Longs longs(
      Values a, Values b, Values c, DataType type, LongTernaryOperator function) {
    NumberBuffer x = buffer(a);
    NumberBuffer y = buffer(b);
    NumberBuffer z = buffer(c);
    NumberBuffer out = result(type, x, y, z);
    loops(function, out, x, y, z).longs(x, y, z, out, function);
    return asLongs(out, a.constant() && b.constant() && c.constant());
  }

  /** A function of a float. An argument of integers is read as signed. */
  static Values.Doubles doubles(Values a, DataType type, DoubleUnaryOperator function) {
    NumberBuffer x = buffer(a);
    NumberBuffer out = result(type, x);
    loops(function, out, x).doubles(x, out, function);
    return asDoubles(out, type, a.constant());
  }

  /** A function of two floats. */
  static Values.Doubles doubles(Values a, Values b, DataType type, DoubleBinaryOperator function) {
    NumberBuffer x = buffer(a);
    NumberBuffer y = buffer(b);
    NumberBuffer out = result(type, x, y);
    loops(function, out, x, y).doubles(x, y, out, function);
    return asDoubles(out, type, a.constant() && b.constant());
  }

  /** A function from a float to an integer. */
  static Values.Longs ofDoubles(Values a, DataType type, DoubleToLongFunction function) {
    NumberBuffer x = buffer(a);
    NumberBuffer out = result(type, x);
    loops(function, out, x).ofDoubles(x, out, function);
    return asLongs(out, a.constant());
  }

  /** A function from two floats to an integer. */
  static Values.Longs ofDoubles(Values a, Values b, DataType type, DoublesToLong function) {
    NumberBuffer x = buffer(a);
    NumberBuffer y = buffer(b);
    NumberBuffer out = result(type, x, y);
    loops(function, out, x, y).ofDoubles(x, y, out, function);
    return asLongs(out, a.constant() && b.constant());
  }

  /** A function from an integer to a float. */
  static Values.Doubles toDoubles(Values a, DataType type, LongToDoubleFunction function) {
    NumberBuffer x = buffer(a);
    NumberBuffer out = result(type, x);
    loops(function, out, x).toDoubles(x, out, function);
    return asDoubles(out, type, a.constant());
  }

  /** An integer for each row number, for a function that reads its arguments itself. */
  static Values.Longs rows(int count, boolean constant, DataType type, IntToLongFunction function) {
    NumberBuffer out = NumberBuffer.allocate(NumberBuffer.layoutOf(type), count);
    loops(function, out).rows(out, function);
    return asLongs(out, constant);
  }

  /** A float for each row number. */
  static Values.Doubles doubleRows(
      int count, boolean constant, DataType type, IntToDoubleFunction function) {
    NumberBuffer out = NumberBuffer.allocate(NumberBuffer.layoutOf(type), count);
    loops(function, out).doubleRows(out, function);
    return asDoubles(out, type, constant);
  }

  /** The numbers of {@code yes} where a flag is set, else those of {@code no}. Never a constant. */
  static Values select(boolean[] first, Values yes, Values no, DataType type) {
    NumberBuffer flags = NumberBuffer.of(first);
    NumberBuffer x = buffer(yes);
    NumberBuffer y = buffer(no);
    NumberBuffer out = result(type, flags, x, y);
    loops(COPIES, out, flags, x, y).select(flags, x, y, out);
    return type.isFloat() ? asDoubles(out, type, false) : asLongs(out, false);
  }

  /**
   * Fills {@code out} with a function of two columns of 128 bits; see {@link WideIntegers#apply}.
   */
  static void words(
      long[] x, int xMask, long[] y, int yMask, long[] out, WideIntegers.Operator operator) {
    COPIES.of(operator, out.length / 2).words(x, xMask, y, yMask, out, operator);
  }

  /** The numbers of some rows, at the width that they have. */
  static NumberBuffer pick(NumberBuffer from, int[] rows, int count) {
    Heap.taking(8L * count);
    NumberBuffer out = NumberBuffer.allocate(from.heapLayout(), count);
    if (from.constant()) {
      return copy(from, out);
    }
    loops(Loops.class, out, from).pick(rows, from, out);
    return out;
  }

  /** Runs an action for each row number, in order. */
  static void each(int count, IntConsumer action) {
    COPIES.of(action, count).each(count, action);
  }

  /** Fills a buffer of integers with a function of another. */
  static NumberBuffer fill(NumberBuffer out, NumberBuffer from, LongUnaryOperator function) {
    Objects.checkFromIndexSize(0, out.size, from.constant() ? out.size : from.size);
    loops(function, out, from).longs(from, out, function);
    return out;
  }

  /** Fills a buffer with the first numbers of another, which may have another layout. */
  static NumberBuffer copy(NumberBuffer from, NumberBuffer out) {
    if (!NumberBuffer.floats(out.layout)) {
      return fill(out, from, x -> x);
    }
    Objects.checkFromIndexSize(0, out.size, from.constant() ? out.size : from.size);
    DoubleUnaryOperator same = x -> x;
    loops(same, out, from).doubles(from, out, same);
    return out;
  }

  private static NumberBuffer buffer(Values values) {
    return values instanceof Values.Doubles doubles
        ? doubles.buffer()
        : ((Values.Longs) values).buffer();
  }

  /** A buffer for as many rows as every argument has. */
  private static NumberBuffer result(DataType type, NumberBuffer... arguments) {
    int count = -1;
    for (NumberBuffer argument : arguments) {
      if (!argument.constant() && (count < 0 || argument.size < count)) {
        count = argument.size;
      }
    }
    return NumberBuffer.allocate(NumberBuffer.layoutOf(type), count < 0 ? 1 : count);
  }

  private static Bodies loops(Object function, NumberBuffer... buffers) {
    int variant = 0;
    for (int i = 0; i < buffers.length; i++) {
      variant |= buffers[i].layout << i * NumberBuffer.LAYOUT_BITS;
    }
    return COPIES.of(function, variant, buffers[0].size);
  }

  private static Values.Longs asLongs(NumberBuffer out, boolean constant) {
    Values.Longs values = new Values.Longs(out, null);
    return constant ? values.asConstant() : values;
  }

  private static Values.Doubles asDoubles(NumberBuffer out, DataType type, boolean constant) {
    if (type == PlainType.BFLOAT16) {
      Numbers.round(out.doubles, type);
    }
    Values.Doubles values = new Values.Doubles(out, null);
    return constant ? values.asConstant() : values;
  }
}
