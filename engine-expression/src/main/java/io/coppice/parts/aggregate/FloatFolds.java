package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Functions whose state is a few floats. Those that have stored states write them as they are. */
final class FloatFolds extends BlockAggregator {
  private final Fold fold;
  private final List<DataType> arguments;
  private final long[] integers = new long[NumberVectors.BLOCK];
  private final double[] values = new double[NumberVectors.BLOCK];
  private final double[] weights;

  /** The floats of each group, one group after another. */
  private double[] sums = new double[0];

  /** The functions. */
  enum Fold {
    /** The sum, what rounding has added to it, and 1 if there was a value, which is not stored. */
    KAHAN(3),
    /** The sum of products, and that of weights. */
    WEIGHTED(2),
    /** The count, and the sums of the first three powers. */
    SKEW_POP(4),
    SKEW_SAMP(4),
    /** The count, and the sums up to the fourth power. */
    KURT_POP(5),
    KURT_SAMP(5),
    /**
     * The count, which is stored as an integer, and the sums of x, y, x² and xy. Then the first x,
     * the sums of d, d² and de, the first y and the sum of e, where d and e are the distances from
     * the first x and y. A stored state has NaN for these.
     */
    LINE(11);

    private final int size;

    Fold(int size) {
      this.size = size;
    }

    DataType type() {
      return this == LINE
          ? new DataType.TupleType(
              List.of(
                  new DataType.Element(Optional.of("k"), PlainType.FLOAT64),
                  new DataType.Element(Optional.of("b"), PlainType.FLOAT64)))
          : PlainType.FLOAT64;
    }

    private int storedSize() {
      return this == KAHAN ? 2 : this == LINE ? 5 : size;
    }
  }

  FloatFolds(Fold fold, List<DataType> arguments) {
    super(fold.type());
    this.fold = fold;
    this.arguments = arguments;
    this.weights = new double[arguments.size() > 1 ? NumberVectors.BLOCK : 0];
  }

  @Override
  void grow(int groups) {
    int wanted = Math.multiplyExact(groups, fold.size);
    if (wanted > sums.length) {
      sums = Heap.copyOf(sums, capacity(sums.length, wanted));
    }
  }

  @Override
  void read(List<BatchColumn> columns, int first, int size) {
    for (int i = 0; i < arguments.size(); i++) {
      DataType type = arguments.get(i);
      NumberVectors.asDoubles(
          columns.get(i).numbers(type), type, first, size, integers, i == 0 ? values : weights);
    }
  }

  @Override
  void addRun(int group, int from, int to) {
    int at = group * fold.size;
    switch (fold) {
      case KAHAN -> addCompensated(at, from, to);
      case WEIGHTED -> addProducts(at, from, to);
      case LINE -> addPoints(at, from, to);
      case SKEW_POP, SKEW_SAMP, KURT_POP, KURT_SAMP -> addPowers(at, from, to);
    }
  }

  private void addCompensated(int at, int from, int to) {
    double sum = sums[at];
    double excess = sums[at + 1];
    for (int i = from; i < to; i++) {
      double corrected = values[i] - excess;
      double next = sum + corrected;
      excess = Double.isFinite(next) ? next - sum - corrected : 0;
      sum = next;
    }
    sums[at] = sum;
    sums[at + 1] = excess;
    sums[at + 2] = 1;
  }

  private void addProducts(int at, int from, int to) {
    double products = sums[at];
    double total = sums[at + 1];
    for (int i = from; i < to; i++) {
      products += values[i] * weights[i];
      total += weights[i];
    }
    sums[at] = products;
    sums[at + 1] = total;
  }

  private void addPoints(int at, int from, int to) {
    if (sums[at] == 0 && from < to) {
      sums[at + 5] = values[from];
      sums[at + 9] = weights[from];
    }
    sums[at] += to - from;
    for (int i = from; i < to; i++) {
      double distance = values[i] - sums[at + 5];
      sums[at + 6] += distance;
      sums[at + 7] += distance * distance;
      double rise = weights[i] - sums[at + 9];
      sums[at + 8] += distance * rise;
      sums[at + 10] += rise;
      sums[at + 1] += values[i];
      sums[at + 2] += weights[i];
      sums[at + 3] += values[i] * values[i];
      sums[at + 4] += values[i] * weights[i];
    }
  }

  private void addPowers(int at, int from, int to) {
    double first = sums[at + 1];
    double second = sums[at + 2];
    double third = sums[at + 3];
    double fourth = fold.size > 4 ? sums[at + 4] : 0;
    for (int i = from; i < to; i++) {
      double value = values[i];
      first += value;
      second += value * value;
      third += value * value * value;
      fourth += value * value * value * value;
    }
    sums[at] += to - from;
    sums[at + 1] = first;
    sums[at + 2] = second;
    sums[at + 3] = third;
    if (fold.size > 4) {
      sums[at + 4] = fourth;
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    double[] all = sums;
    int size = fold.size;
    for (int i = from; i < to; i++) {
      int at = groups[first + i] * size;
      double value = values[i];
      if (at < 0) {
        continue;
      }
      if (fold == Fold.KAHAN) {
        compensate(at, value);
      } else if (fold == Fold.WEIGHTED) {
        all[at] += value * weights[i];
        all[at + 1] += weights[i];
      } else if (fold == Fold.LINE) {
        addPoints(at, i, i + 1);
      } else {
        all[at]++;
        all[at + 1] += value;
        all[at + 2] += value * value;
        all[at + 3] += value * value * value;
        if (size > 4) {
          all[at + 4] += value * value * value * value;
        }
      }
    }
  }

  private void compensate(int at, double value) {
    double corrected = value - sums[at + 1];
    double sum = sums[at] + corrected;
    sums[at + 1] = Double.isFinite(sum) ? sum - sums[at] - corrected : 0;
    sums[at] = sum;
    sums[at + 2] = 1;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        addState(groups[i] * fold.size, ((FloatFolds) other).sums, i * fold.size);
      }
    }
  }

  private void addState(int at, double[] other, int from) {
    if (fold == Fold.LINE && other[from] != 0) {
      if (sums[at] == 0) {
        sums[at + 5] = other[from + 5];
        sums[at + 9] = other[from + 9];
      }
      double shift = other[from + 5] - sums[at + 5];
      sums[at + 6] += other[from + 6] + shift * other[from];
      sums[at + 7] += other[from + 7] + shift * (2 * other[from + 6] + shift * other[from]);
      double lift = other[from + 9] - sums[at + 9];
      double rises = other[from + 10] + lift * other[from];
      sums[at + 8] += other[from + 8] + lift * other[from + 6] + shift * rises;
      sums[at + 10] += rises;
    }
    if (fold != Fold.KAHAN) {
      for (int i = 0; i < fold.storedSize(); i++) {
        sums[at + i] += other[from + i];
      }
    } else if (other[from + 2] != 0) {
      compensate(at, other[from]);
      compensate(at, -other[from + 1]);
    }
  }

  @Override
  Values results(int groups) {
    double[] results = Heap.doubles(groups);
    Arrays.setAll(results, group -> result(group * fold.size));
    Values first = Results.of(results, groups, PlainType.FLOAT64);
    if (fold != Fold.LINE) {
      return first;
    }
    for (int group = 0, at = 0; group < groups; group++, at += fold.size) {
      results[group] = intercept(at, results[group]);
    }
    return Results.tuples(first, Results.of(results, groups, PlainType.FLOAT64));
  }

  private double result(int at) {
    return switch (fold) {
      case KAHAN -> sums[at];
      case LINE -> slope(at);
      case WEIGHTED -> sums[at] / sums[at + 1];
      case SKEW_POP, SKEW_SAMP, KURT_POP, KURT_SAMP -> shape(at);
    };
  }

  private double intercept(int at, double slope) {
    // Values that lie close to the first lose their differences in the raw sums.
    return Math.abs(sums[at + 10]) < 1e-3 * Math.abs(sums[at + 2])
        ? sums[at + 9] - slope * sums[at + 5] + (sums[at + 10] - slope * sums[at + 6]) / sums[at]
        : (sums[at + 2] - slope * sums[at + 1]) / sums[at];
  }

  private double slope(int at) {
    double spread = sums[at + 3] * sums[at] - sums[at + 1] * sums[at + 1];
    double squares = sums[at + 3] * sums[at];
    double product = sums[at + 1] * sums[at + 2];
    double covariance = sums[at + 4] * sums[at] - product;
    boolean cancels = spread <= 1e-3 * squares || Math.abs(covariance) <= 1e-3 * Math.abs(product);
    if (cancels && !Double.isNaN(sums[at + 6])) {
      return (sums[at + 8] * sums[at] - sums[at + 6] * sums[at + 10])
          / (sums[at + 7] * sums[at] - sums[at + 6] * sums[at + 6]);
    }
    // ClickHouse's state has only raw sums, whose rounding error grows with each row.
    double rounding = Math.max(1e-13, 1e-16 * sums[at]);
    // A flat line has a covariance within the error too, so a small error of the slope is allowed.
    boolean drowned = rounding * Math.abs(product) > Math.max(Math.abs(covariance), 1e-3 * spread);
    return drowned || spread <= rounding * squares ? Double.NaN : covariance / spread;
  }

  /** The third or fourth central moment over that power of the standard deviation. */
  private double shape(int at) {
    double count = sums[at];
    double first = sums[at + 1];
    double second = sums[at + 2];
    double third = sums[at + 3];
    double mean = first / count;
    boolean sample = fold == Fold.SKEW_SAMP || fold == Fold.KURT_SAMP;
    double variance = (second - first * mean) / (sample ? count - 1 : count);
    double moment =
        fold.size == 4
            ? third - (3 * second - 2 * first * mean) * mean
            : sums[at + 4] - (4 * third - (6 * second - 3 * first * mean) * mean) * mean;
    return variance > 0 ? moment / count / Math.pow(variance, (fold.size - 1) / 2.0) : Double.NaN;
  }

  @Override
  void save(int group, ByteWriter to) {
    for (int i = 0; i < fold.storedSize(); i++) {
      if (fold == Fold.LINE && i == 0) {
        to.u64((long) sums[group * fold.size]);
      } else {
        NumberVectors.write(sums[group * fold.size + i], Double.BYTES, to);
      }
    }
  }

  @Override
  void load(int group, ByteReader from) {
    double[] read = new double[fold.size];
    Arrays.setAll(
        read, i -> i < fold.storedSize() ? NumberVectors.readFloat(from, Double.BYTES) : 1);
    if (fold == Fold.LINE) {
      read[0] = (double) Double.doubleToRawLongBits(read[0]);
      Arrays.fill(read, fold.storedSize(), read.length, Double.NaN);
    }
    int at = group * fold.size;
    if (fold == Fold.KAHAN && sums[at + 2] == 0) {
      System.arraycopy(read, 0, sums, at, read.length);
    } else {
      addState(at, read, 0);
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(sums, 0);
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * sums.length;
  }
}
