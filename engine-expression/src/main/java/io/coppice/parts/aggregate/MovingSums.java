package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.Values;
import java.util.List;

/**
 * {@code groupArrayMovingSum} and {@code groupArrayMovingAvg}. A state is a count, and the sum up
 * to each row in eight bytes.
 */
final class MovingSums extends BlockAggregator {
  private final DataType argument;
  private final long window;
  private final boolean average;

  /** Whether the sums are the bits of floats. */
  private final boolean floats;

  private final LongArena sums = new LongArena();
  private final long[] values = new long[NumberVectors.BLOCK];
  private final double[] doubles;

  MovingSums(DataType argument, long window, boolean average) {
    super(type(argument, average));
    this.argument = argument;
    this.window = window;
    this.average = average;
    this.floats = average || argument.isFloat();
    this.doubles = new double[floats ? NumberVectors.BLOCK : 0];
  }

  static DataType type(DataType argument, boolean average) {
    return new DataType.ArrayType(average ? PlainType.FLOAT64 : BaseFunctions.sumType(argument));
  }

  @Override
  void grow(int groups) {
    sums.grow(groups);
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    NumberBuffer numbers = arguments.get(0).numbers(argument);
    if (!floats) {
      numbers.read(first, values, size);
      return;
    }
    NumberVectors.asDoubles(numbers, argument, first, size, values, doubles);
    for (int i = 0; i < size; i++) {
      values[i] = Double.doubleToRawLongBits(doubles[i]);
    }
  }

  private long plus(long a, long b) {
    return floats
        ? Double.doubleToRawLongBits(Double.longBitsToDouble(a) + Double.longBitsToDouble(b))
        : a + b;
  }

  private long minus(long a, long b) {
    return floats
        ? Double.doubleToRawLongBits(Double.longBitsToDouble(a) - Double.longBitsToDouble(b))
        : a - b;
  }

  private long last(int group) {
    return sums.size(group) == 0 ? 0 : sums.array(group)[sums.end(group) - 1];
  }

  @Override
  void addRun(int group, int from, int to) {
    long sum = last(group);
    int at = sums.extend(group, to - from);
    long[] array = sums.array(group);
    for (int i = from; i < to; i++) {
      sum = plus(sum, values[i]);
      array[at++] = sum;
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = from; i < to; i++) {
      int group = groups[first + i];
      if (group >= 0) {
        sums.add(group, plus(last(group), values[i]));
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongArena theirs = ((MovingSums) other).sums;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        Cancellation.spend(theirs.size(i));
        long before = last(groups[i]);
        int at = sums.extend(groups[i], theirs.size(i));
        long[] array = sums.array(groups[i]);
        long[] later = theirs.array(i);
        for (int from = theirs.start(i), end = theirs.end(i); from < end; from++) {
          array[at++] = plus(before, later[from]);
        }
      }
    }
  }

  @Override
  Values results(int groups) {
    int[] offsets = Results.offsets(groups, sums::size);
    long[] bits = Heap.longs(offsets[groups]);
    for (int group = 0; group < groups; group++) {
      long[] array = sums.array(group);
      int start = sums.start(group);
      int size = sums.size(group);
      long width = window == Long.MAX_VALUE ? size : window;
      for (int i = 0; i < size; i++) {
        int at = start + i;
        long sum = i < width ? array[at] : minus(array[at], array[(int) (at - width)]);
        bits[offsets[group] + i] =
            average ? Double.doubleToRawLongBits(Double.longBitsToDouble(sum) / width) : sum;
      }
    }
    return Results.arrays(offsets, Results.ofBits(bits, LeafTypes.element(type())));
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(sums.size(group));
    for (int at = sums.start(group); at < sums.end(group); at++) {
      to.u64(sums.array(group)[at]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    boolean first = sums.size(group) == 0;
    long before = last(group);
    for (int left = from.count("sums of a state", from.remaining()); left > 0; left--) {
      sums.add(group, first ? from.u64() : plus(before, from.u64()));
    }
  }

  @Override
  public boolean clear() {
    return sums.clear();
  }

  @Override
  public long heapBytes() {
    return sums.heapBytes();
  }
}
