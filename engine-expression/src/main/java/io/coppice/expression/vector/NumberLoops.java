package io.coppice.expression.vector;

import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleToLongFunction;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntConsumer;
import java.util.function.IntToDoubleFunction;
import java.util.function.IntToLongFunction;
import java.util.function.LongBinaryOperator;
import java.util.function.LongToDoubleFunction;
import java.util.function.LongUnaryOperator;

/** The loops behind {@link Loops}, which {@link LoopCopies} copies for each function. Stateless. */
final class NumberLoops implements Loops.Bodies {
  @Override
  public void longs(long[] x, long[] out, int count, LongUnaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(x[i]);
    }
  }

  @Override
  public void longs(long[] x, long[] y, long[] out, int count, LongBinaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(x[i], y[i]);
    }
  }

  @Override
  public void longs(long[] x, long y, long[] out, int count, LongBinaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(x[i], y);
    }
  }

  @Override
  public void longs(long x, long[] y, long[] out, int count, LongBinaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(x, y[i]);
    }
  }

  @Override
  public void doubles(double[] x, double[] out, int count, DoubleUnaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsDouble(x[i]);
    }
  }

  @Override
  public void doubles(
      double[] x, double[] y, double[] out, int count, DoubleBinaryOperator function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsDouble(x[i], y[i]);
    }
  }

  @Override
  public void ofDoubles(double[] x, long[] out, int count, DoubleToLongFunction function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(x[i]);
    }
  }

  @Override
  public void ofDoubles(
      double[] x, double[] y, long[] out, int count, Loops.DoublesToLong function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.apply(x[i], y[i]);
    }
  }

  @Override
  public void toDoubles(long[] x, double[] out, int count, LongToDoubleFunction function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsDouble(x[i]);
    }
  }

  @Override
  public void rows(int first, long[] out, int count, IntToLongFunction function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsLong(first + i);
    }
  }

  @Override
  public void doubleRows(int first, double[] out, int count, IntToDoubleFunction function) {
    for (int i = 0; i < count; i++) {
      out[i] = function.applyAsDouble(first + i);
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
  public void each(int from, int to, IntConsumer action) {
    for (int i = from; i < to; i++) {
      action.accept(i);
    }
  }
}
