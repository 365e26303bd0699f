package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * {@code histogram}, after Ben-Haim and Tom-Tov: weighted points, of which the nearest are joined
 * when there are twice as many as bins.
 */
final class Histograms extends BlockAggregator {
  static final int MAX_BINS = 250;
  static final DataType TYPE =
      new DataType.ArrayType(
          new DataType.TupleType(
              Collections.nCopies(3, new DataType.Element(Optional.empty(), PlainType.FLOAT64))));

  private final DataType argument;
  private final int bins;
  private final long[] integers = new long[NumberVectors.BLOCK];
  private final double[] values = new double[NumberVectors.BLOCK];

  /** For each group the bits of each point's mean and weight. */
  private final LongArena points = new LongArena();

  // The range of each group's values.
  private double[] lowest = new double[0];
  private double[] highest = new double[0];

  // The points that are being joined, and the distance of each to the next.
  private final double[] means;
  private final double[] weights;
  private final double[] gaps;
  private int size;

  Histograms(DataType argument, int bins) {
    super(TYPE);
    this.argument = argument;
    this.bins = bins;
    this.means = new double[2 * bins];
    this.weights = new double[2 * bins];
    this.gaps = new double[2 * bins];
  }

  @Override
  void grow(int groups) {
    points.grow(groups);
    int before = lowest.length;
    if (groups > before) {
      lowest = Heap.copyOf(lowest, capacity(before, groups));
      highest = Heap.copyOf(highest, lowest.length);
      Arrays.fill(lowest, before, lowest.length, Double.MAX_VALUE);
      Arrays.fill(highest, before, lowest.length, -Double.MAX_VALUE);
    }
  }

  @Override
  void read(List<BatchColumn> columns, int first, int count) {
    Cancellation.spend((long) count * bins);
    NumberVectors.asDoubles(
        columns.get(0).numbers(argument), argument, first, count, integers, values);
  }

  @Override
  void addRun(int group, int from, int to) {
    for (int i = from; i < to; i++) {
      add(group, values[i], 1);
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = from; i < to; i++) {
      if (groups[first + i] >= 0) {
        add(groups[first + i], values[i], 1);
      }
    }
  }

  private void add(int group, double mean, double weight) {
    if (!Double.isFinite(mean)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "histogram needs finite numbers, found %s", mean);
    }
    widen(group, mean, mean);
    append(group, mean, weight);
    if (points.size(group) >= 4 * bins) {
      reduce(group);
      points.truncate(group, 0);
      for (int i = 0; i < size; i++) {
        append(group, means[i], weights[i]);
      }
    }
  }

  private void widen(int group, double low, double high) {
    lowest[group] = Math.min(lowest[group], low);
    highest[group] = Math.max(highest[group], high);
  }

  private void append(int group, double mean, double weight) {
    int at = points.extend(group, 2);
    points.array(group)[at] = Double.doubleToRawLongBits(mean);
    points.array(group)[at + 1] = Double.doubleToRawLongBits(weight);
  }

  /** Sorts a copy of a group's points, and joins the nearest until there is one for each bin. */
  private void reduce(int group) {
    long[] array = points.array(group);
    size = 0;
    for (int at = points.start(group); at < points.end(group); at += 2) {
      double mean = Double.longBitsToDouble(array[at]);
      int place = size++;
      for (; place > 0 && Double.compare(means[place - 1], mean) > 0; place--) {
        means[place] = means[place - 1];
        weights[place] = weights[place - 1];
      }
      means[place] = mean;
      weights[place] = Double.longBitsToDouble(array[at + 1]);
    }
    for (int i = 0; i + 1 < size; i++) {
      gaps[i] = means[i + 1] - means[i];
    }
    while (size > bins) {
      int nearest = 0;
      for (int i = 1; i < size - 1; i++) {
        nearest = gaps[i] < gaps[nearest] ? i : nearest;
      }
      join(nearest);
    }
  }

  private void join(int left) {
    double both = weights[left] + weights[left + 1];
    means[left] += weights[left + 1] * (means[left + 1] - means[left]) / both;
    weights[left] = both;
    size--;
    for (int i = left + 1; i < size; i++) {
      means[i] = means[i + 1];
      weights[i] = weights[i + 1];
      gaps[i] = gaps[i + 1];
    }
    for (int i = Math.max(0, left - 1); i <= left && i + 1 < size; i++) {
      gaps[i] = means[i + 1] - means[i];
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Histograms theirs = (Histograms) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        Cancellation.spend((long) theirs.points.size(i) * bins);
        widen(groups[i], theirs.lowest[i], theirs.highest[i]);
        long[] array = theirs.points.array(i);
        for (int at = theirs.points.start(i); at < theirs.points.end(i); at += 2) {
          add(
              groups[i],
              Double.longBitsToDouble(array[at]),
              Double.longBitsToDouble(array[at + 1]));
        }
      }
    }
  }

  @Override
  Values results(int groups) {
    long most = 0;
    for (int group = 0; group < groups; group++) {
      most += Math.min(bins, points.size(group) / 2);
    }
    double[] lows = Heap.doubles(ValueSizes.elementCount(most));
    double[] highs = Heap.doubles(lows.length);
    double[] heights = Heap.doubles(lows.length);
    int[] sizes = Heap.ints(groups);
    int filled = 0;
    for (int group = 0; group < groups; group++) {
      Cancellation.spend((long) points.size(group) * bins);
      reduce(group);
      joinEqual();
      sizes[group] = size;
      for (int i = 0; i < size; i++) {
        int below = Math.max(0, i - 1);
        int above = Math.min(size - 1, i + 1);
        lows[filled] = i == 0 ? lowest[group] : (means[i] + means[below]) / 2;
        highs[filled] = i + 1 == size ? highest[group] : (means[i] + means[above]) / 2;
        heights[filled++] = (weights[below] + 6 * weights[i] + weights[above]) / 8;
      }
    }
    return Results.arrays(
        Results.offsets(groups, group -> sizes[group]),
        Results.tuples(
            Results.of(lows, filled, PlainType.FLOAT64),
            Results.of(highs, filled, PlainType.FLOAT64),
            Results.of(heights, filled, PlainType.FLOAT64)));
  }

  /** Points that differ by rounding alone make one bin. */
  private void joinEqual() {
    int left = 0;
    while (left + 1 < size) {
      double mean = means[left];
      double next = means[left + 1];
      if (mean + Math.abs(10 * (mean + next) * Math.ulp(1.0)) >= next) {
        join(left);
      } else {
        left++;
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    NumberVectors.write(lowest[group], Double.BYTES, to);
    NumberVectors.write(highest[group], Double.BYTES, to);
    to.varUInt(points.size(group) / 2);
    for (int at = points.start(group); at < points.end(group); at++) {
      to.u64(points.array(group)[at]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    widen(group, number(from), number(from));
    for (int left = from.count("points of a histogram", 2 * bins); left > 0; left--) {
      add(group, number(from), number(from));
    }
  }

  private static double number(ByteReader from) {
    return NumberVectors.readFloat(from, Double.BYTES);
  }

  @Override
  public long heapBytes() {
    return points.heapBytes() + 16L * lowest.length;
  }
}
