package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.NumberLimits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * Variances, deviations, covariances and correlation, from sums of numbers and of their products.
 * Sums are added in the order of the rows.
 */
final class Moments extends BlockAggregator {
  /** The result that is computed from the sums. */
  enum Measure {
    VAR_POP("varPop", 1),
    VAR_SAMP("varSamp", 1),
    STDDEV_POP("stddevPop", 1),
    STDDEV_SAMP("stddevSamp", 1),
    COVAR_POP("covarPop", 2),
    COVAR_SAMP("covarSamp", 2),
    CORR("corr", 2);

    final String function;
    final int arguments;

    Measure(String function, int arguments) {
      this.function = function;
      this.arguments = arguments;
    }
  }

  private static final int SUMS = 5;

  private final Measure measure;
  private final List<DataType> arguments;
  private long[] counts = new long[0];

  /** For each group the sums of x, x², y, y², xy. */
  private double[] sums = new double[0];

  private final double[] x = new double[NumberVectors.BLOCK];
  private final double[] y = new double[NumberVectors.BLOCK];
  private final long[] longs = new long[NumberVectors.BLOCK];

  Moments(Measure measure, List<DataType> arguments) {
    super(PlainType.FLOAT64);
    this.measure = measure;
    this.arguments = List.copyOf(arguments);
  }

  @Override
  void grow(int groups) {
    if (groups > counts.length) {
      int size = capacity(counts.length, groups);
      counts = Heap.copyOf(counts, size);
      sums = Heap.copyOf(sums, Math.multiplyExact(size, SUMS));
    }
  }

  @Override
  void read(List<BatchColumn> vectors, int first, int size) {
    for (int i = 0; i < arguments.size(); i++) {
      DataType type = arguments.get(i);
      if (type.isDecimal()) {
        readDecimals(vectors.get(i), type, first, size);
      } else {
        NumberVectors.asDoubles(
            vectors.get(i).numbers(type), type, first, size, longs, i == 0 ? x : y);
      }
    }
  }

  private void readDecimals(BatchColumn column, DataType type, int first, int size) {
    if (Types.big(type)) {
      Values wide = column.values(type);
      for (int i = 0; i < size; i++) {
        x[i] = Types.bigAt(wide, type, wide.at(first + i)).doubleValue();
      }
    } else {
      NumberVectors.asDoubles(column.numbers(type), type, first, size, longs, x);
    }
    double unit = NumberLimits.power10(type.scale()).doubleValue();
    for (int i = 0; i < size; i++) {
      x[i] /= unit;
    }
  }

  @Override
  void addRun(int group, int from, int to) {
    int at = group * SUMS;
    counts[group] += to - from;
    double sum = sums[at];
    double squares = sums[at + 1];
    if (arguments.size() == 1) {
      for (int i = from; i < to; i++) {
        sum += x[i];
        squares += x[i] * x[i];
      }
    } else {
      double otherSum = sums[at + 2];
      double otherSquares = sums[at + 3];
      double products = sums[at + 4];
      for (int i = from; i < to; i++) {
        sum += x[i];
        squares += x[i] * x[i];
        otherSum += y[i];
        otherSquares += y[i] * y[i];
        products += x[i] * y[i];
      }
      sums[at + 2] = otherSum;
      sums[at + 3] = otherSquares;
      sums[at + 4] = products;
    }
    sums[at] = sum;
    sums[at + 1] = squares;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    double[] all = sums;
    boolean pairs = arguments.size() > 1;
    for (int i = from; i < to; i++) {
      int group = groups[first + i];
      if (group >= 0) {
        int at = group * SUMS;
        counts[group]++;
        all[at] += x[i];
        all[at + 1] += x[i] * x[i];
        if (pairs) {
          all[at + 2] += y[i];
          all[at + 3] += y[i] * y[i];
          all[at + 4] += x[i] * y[i];
        }
      }
    }
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof Moments theirs && theirs.measure.arguments == measure.arguments) {
      sums = theirs.sums;
      counts = theirs.counts;
      return true;
    }
    return false;
  }

  @Override
  long[] rowCounts() {
    return counts;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Moments theirs = (Moments) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        counts[groups[i]] += theirs.counts[i];
        for (int k = 0; k < SUMS; k++) {
          sums[groups[i] * SUMS + k] += theirs.sums[i * SUMS + k];
        }
      }
    }
  }

  /** Whether the state is three Float64: the count, the sum and the sum of squares. */
  private boolean hasState() {
    return measure.arguments == 1 && arguments.get(0) != PlainType.FLOAT32;
  }

  @Override
  void save(int group, ByteWriter to) {
    if (!hasState()) {
      super.save(group, to);
    }
    to.u64(Double.doubleToLongBits((double) counts[group]))
        .u64(Double.doubleToLongBits(sums[group * SUMS]))
        .u64(Double.doubleToLongBits(sums[group * SUMS + 1]));
  }

  @Override
  void load(int group, ByteReader from) {
    if (!hasState()) {
      super.load(group, from);
    }
    counts[group] += (long) Double.longBitsToDouble(from.u64());
    sums[group * SUMS] += Double.longBitsToDouble(from.u64());
    sums[group * SUMS + 1] += Double.longBitsToDouble(from.u64());
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * counts.length + 8L * sums.length;
  }

  @Override
  Values results(int groups) {
    double[] results = Heap.doubles(groups);
    for (int i = 0; i < groups; i++) {
      results[i] = result((double) counts[i], i * SUMS);
    }
    return Results.of(results, groups, type());
  }

  private double result(double n, int at) {
    double varied = sums[at + 1] - sums[at] * sums[at] / n;
    double shared = sums[at + 4] - sums[at] * sums[at + 2] / n;
    return switch (measure) {
      case VAR_POP -> n == 0 ? Double.NaN : Math.max(0, varied / n);
      case VAR_SAMP -> n <= 1 ? Double.NaN : Math.max(0, varied / (n - 1));
      case STDDEV_POP -> n == 0 ? Double.NaN : Math.sqrt(Math.max(0, varied / n));
      case STDDEV_SAMP -> n <= 1 ? Double.NaN : Math.sqrt(Math.max(0, varied / (n - 1)));
      case COVAR_POP -> n == 0 ? Double.NaN : shared / n;
      case COVAR_SAMP -> n <= 1 ? Double.NaN : shared / (n - 1);
      case CORR ->
          (n * sums[at + 4] - sums[at] * sums[at + 2])
              / Math.sqrt(
                  (n * sums[at + 1] - sums[at] * sums[at])
                      * (n * sums[at + 3] - sums[at + 2] * sums[at + 2]));
    };
  }
}
