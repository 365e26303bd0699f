package io.coppice.parts.expression;

import static io.coppice.parts.expression.NumberBuffer.DOUBLE_CONSTANT;
import static io.coppice.parts.expression.NumberBuffer.FLAGS;
import static io.coppice.parts.expression.NumberBuffer.FLOAT32;
import static io.coppice.parts.expression.NumberBuffer.FLOAT64;
import static io.coppice.parts.expression.NumberBuffer.INT128;
import static io.coppice.parts.expression.NumberBuffer.INT16;
import static io.coppice.parts.expression.NumberBuffer.INT32;
import static io.coppice.parts.expression.NumberBuffer.INT64;
import static io.coppice.parts.expression.NumberBuffer.INT8;
import static io.coppice.parts.expression.NumberBuffer.LAYOUT_BITS;
import static io.coppice.parts.expression.NumberBuffer.LONG_CONSTANT;
import static io.coppice.parts.expression.NumberBuffer.NATIVE;
import static io.coppice.parts.expression.NumberBuffer.UINT16;
import static io.coppice.parts.expression.NumberBuffer.UINT32;
import static io.coppice.parts.expression.NumberBuffer.UINT8;

import io.coppice.base.bytes.Memory;
import java.lang.invoke.MethodHandles;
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
 * The loops behind {@link Loops}, which {@link LoopCopies} copies. A copy's variant holds the
 * layouts of its buffers, so each switch below folds into one load or store. The JIT inlines a
 * method of at most 325 bytes, so keep them short. The caller has checked the sizes. Stateless.
 */
final class NumberLoops implements Loops.Bodies {
  private static final int VARIANT = LoopCopies.variant(MethodHandles.lookup());

  @Override
  public void longs(NumberBuffer a, NumberBuffer out, LongUnaryOperator function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(out, layout(out, 0), i, function.applyAsLong(getLong(a, layout(a, 1), i)));
    }
  }

  @Override
  public void longs(NumberBuffer a, NumberBuffer b, NumberBuffer out, LongBinaryOperator function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(
          out,
          layout(out, 0),
          i,
          function.applyAsLong(getLong(a, layout(a, 1), i), getLong(b, layout(b, 2), i)));
    }
  }

  @Override
  public void longs(
      NumberBuffer a,
      NumberBuffer b,
      NumberBuffer c,
      NumberBuffer out,
      Loops.LongTernaryOperator function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(
          out,
          layout(out, 0),
          i,
          function.apply(
              getLong(a, layout(a, 1), i),
              getLong(b, layout(b, 2), i),
              getLong(c, layout(c, 3), i)));
    }
  }

  @Override
  public void doubles(NumberBuffer a, NumberBuffer out, DoubleUnaryOperator function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putDouble(out, layout(out, 0), i, function.applyAsDouble(getDouble(a, layout(a, 1), i)));
    }
  }

  @Override
  public void doubles(
      NumberBuffer a, NumberBuffer b, NumberBuffer out, DoubleBinaryOperator function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putDouble(
          out,
          layout(out, 0),
          i,
          function.applyAsDouble(getDouble(a, layout(a, 1), i), getDouble(b, layout(b, 2), i)));
    }
  }

  @Override
  public void ofDoubles(NumberBuffer a, NumberBuffer out, DoubleToLongFunction function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(out, layout(out, 0), i, function.applyAsLong(getDouble(a, layout(a, 1), i)));
    }
  }

  @Override
  public void ofDoubles(
      NumberBuffer a, NumberBuffer b, NumberBuffer out, Loops.DoublesToLong function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(
          out,
          layout(out, 0),
          i,
          function.apply(getDouble(a, layout(a, 1), i), getDouble(b, layout(b, 2), i)));
    }
  }

  @Override
  public void toDoubles(NumberBuffer a, NumberBuffer out, LongToDoubleFunction function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putDouble(out, layout(out, 0), i, function.applyAsDouble(getLong(a, layout(a, 1), i)));
    }
  }

  @Override
  public void rows(NumberBuffer out, IntToLongFunction function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putLong(out, layout(out, 0), i, function.applyAsLong(i));
    }
  }

  @Override
  public void doubleRows(NumberBuffer out, IntToDoubleFunction function) {
    for (int i = 0, count = out.size; i < count; i++) {
      putDouble(out, layout(out, 0), i, function.applyAsDouble(i));
    }
  }

  @Override
  public void select(NumberBuffer first, NumberBuffer a, NumberBuffer b, NumberBuffer out) {
    for (int i = 0, count = out.size; i < count; i++) {
      long flag = getLong(first, layout(first, 1), i);
      if (NumberBuffer.floats(layout(out, 0))) {
        long x = Double.doubleToRawLongBits(getDouble(a, layout(a, 2), i));
        long y = Double.doubleToRawLongBits(getDouble(b, layout(b, 3), i));
        putDouble(out, layout(out, 0), i, Double.longBitsToDouble(Bits.select(flag, x, y)));
      } else {
        long x = getLong(a, layout(a, 2), i);
        putLong(out, layout(out, 0), i, Bits.select(flag, x, getLong(b, layout(b, 3), i)));
      }
    }
  }

  @Override
  public void words(
      long[] x, int xMask, long[] y, int yMask, long[] out, WideIntegers.Operator operator) {
    for (int i = 0; i < out.length; i += 2) {
      operator.apply(x[i & xMask], x[(i & xMask) + 1], y[i & yMask], y[(i & yMask) + 1], out, i);
    }
  }

  @Override
  public void pick(int[] rows, NumberBuffer from, NumberBuffer out) {
    for (int i = 0, count = out.size; i < count; i++) {
      int row = Objects.checkIndex(rows[i], from.size);
      if (NumberBuffer.floats(layout(out, 0))) {
        putDouble(out, layout(out, 0), i, getDouble(from, layout(from, 1), row));
      } else {
        putLong(out, layout(out, 0), i, getLong(from, layout(from, 1), row));
      }
    }
  }

  @Override
  public void each(int count, IntConsumer action) {
    for (int i = 0; i < count; i++) {
      action.accept(i);
    }
  }

  private static int layout(NumberBuffer buffer, int place) {
    return VARIANT < 0 ? buffer.layout : VARIANT >>> place * LAYOUT_BITS & (1 << LAYOUT_BITS) - 1;
  }

  private static long getLong(NumberBuffer from, int layout, int i) {
    if (layout >= NATIVE) {
      return getNative(from.address, layout - NATIVE, i);
    }
    return switch (layout) {
      case INT8 -> from.bytes[i];
      case UINT8 -> from.bytes[i] & 0xff;
      case INT16 -> from.shorts[i];
      case UINT16 -> from.shorts[i] & 0xffff;
      case INT32 -> from.ints[i];
      case UINT32 -> from.ints[i] & 0xffffffffL;
      case FLAGS -> from.flags[i] ? 1 : 0;
      case LONG_CONSTANT -> from.longs[0];
      default -> from.longs[i];
    };
  }

  private static long getNative(long address, int layout, int i) {
    return switch (layout) {
      case INT8 -> Memory.getByte(address + i);
      case UINT8 -> Memory.getByte(address + i) & 0xff;
      case INT16 -> Memory.getShort(address + 2L * i);
      case UINT16 -> Memory.getShort(address + 2L * i) & 0xffff;
      case INT32 -> Memory.getInt(address + 4L * i);
      case UINT32 -> Memory.getInt(address + 4L * i) & 0xffffffffL;
      case INT128 -> Memory.getLong(address + 16L * i);
      default -> Memory.getLong(address + 8L * i);
    };
  }

  private static double getDouble(NumberBuffer from, int layout, int i) {
    return switch (layout) {
      case FLOAT32 -> from.floats[i];
      case FLOAT64 -> from.doubles[i];
      case DOUBLE_CONSTANT -> from.doubles[0];
      case NATIVE | FLOAT32 -> Memory.getFloat(from.address + 4L * i);
      case NATIVE | FLOAT64 -> Memory.getDouble(from.address + 8L * i);
      default -> (double) getLong(from, layout, i);
    };
  }

  private static void putLong(NumberBuffer to, int layout, int i, long value) {
    switch (layout) {
      case INT8, UINT8 -> to.bytes[i] = (byte) value;
      case INT16, UINT16 -> to.shorts[i] = (short) value;
      case INT32, UINT32 -> to.ints[i] = (int) value;
      case INT64 -> to.longs[i] = value;
      case FLAGS -> to.flags[i] = (int) Bits.nonZero(value) != 0; // needs no branch
      default -> putNative(to.address, layout - NATIVE, i, value);
    }
  }

  private static void putNative(long address, int layout, int i, long value) {
    switch (layout) {
      case INT8, UINT8 -> Memory.putByte(address + i, (byte) value);
      case INT16, UINT16 -> Memory.putShort(address + 2L * i, (short) value);
      case INT32, UINT32 -> Memory.putInt(address + 4L * i, (int) value);
      case INT64 -> Memory.putLong(address + 8L * i, value);
      case INT128 -> {
        Memory.putLong(address + 16L * i, value);
        Memory.putLong(address + 16L * i + 8, value >> 63);
      }
      default -> throw new IllegalArgumentException("an integer for a buffer of floats");
    }
  }

  private static void putDouble(NumberBuffer to, int layout, int i, double value) {
    switch (layout) {
      case FLOAT32 -> to.floats[i] = (float) value;
      case FLOAT64 -> to.doubles[i] = value;
      case NATIVE | FLOAT32 ->
          Memory.putInt(to.address + 4L * i, Float.floatToRawIntBits((float) value));
      case NATIVE | FLOAT64 ->
          Memory.putLong(to.address + 8L * i, Double.doubleToRawLongBits(value));
      default -> throw new IllegalArgumentException("a float for a buffer of integers");
    }
  }
}
