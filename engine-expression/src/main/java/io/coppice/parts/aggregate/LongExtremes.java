package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code min} and {@code max} of integers of up to eight bytes, dates, times and decimals among
 * them.
 */
final class LongExtremes extends BlockAggregator {

  private final int width;
  private final boolean signed;

  /** Turns a value into a key of which the least is the best, and back. */
  private final long order;

  private long[] least = new long[0];

  /** Tells a key of {@link Long#MAX_VALUE} from none; see {@link #hasValue}. */
  private boolean[] seen = new boolean[0];

  private final long[] values = new long[NumberVectors.BLOCK];

  /** The column of the present block, and the block's first row. */
  private NumberBuffer numbers;

  private int start;

  LongExtremes(DataType type, boolean greatest) {
    super(type);

    this.width = type.widthBytes();
    this.signed = TypePredicates.signed(type);
    this.order = (type == PlainType.UINT64 ? Long.MIN_VALUE : 0) ^ (greatest ? -1 : 0);
  }

  @Override
  void grow(int groups) {
    int before = least.length;
    if (groups > before) {
      int size = capacity(before, groups);
      least = Heap.copyOf(least, size);
      Arrays.fill(least, before, size, Long.MAX_VALUE);
      seen = Heap.copyOf(seen, size);
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    numbers = arguments.get(0).numbers(type());
    start = first;
  }

  @Override
  void addRun(int group, int from, int to) {
    long best = least[group];
    Bounds bounds = numbers.knownBounds();
    if (hasValue(group) && isOrdered(bounds) && best <= leastKey(bounds)) {
      return; // no value of the column is better
    }
    bounds = NumberFolds.bounds(numbers, start + from, start + to);
    if (isOrdered(bounds)) {
      best = Math.min(best, leastKey(bounds));
    } else {
      numbers.read(start + from, values, to - from);
      for (int i = 0; i < to - from; i++) {
        best = Math.min(best, values[i] ^ order);
      }
    }
    least[group] = best;
    seen[group] = true;
  }

  /** Whether bounds, which are compared with a sign, are in the order of the type too. */
  private boolean isOrdered(Bounds bounds) {
    return type() != PlainType.UINT64 || bounds.min() >= 0;
  }

  private long leastKey(Bounds bounds) {
    return Math.min(bounds.min() ^ order, bounds.max() ^ order);
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    long[] keys = least;
    long flip = order;
    numbers.read(start + from, values, to - from);
    for (int i = 0; i < to - from; i++) {
      int group = groups[first + from + i];
      if (group >= 0) {
        long key = values[i] ^ flip;
        keys[group] = lesser(keys[group], key);
        if (key == Long.MAX_VALUE) {
          seen[group] = true;
        }
      }
    }
  }

  /** Without a branch, which the processor would often mispredict while groups have few rows. */
  private static long lesser(long a, long b) {
    long difference = b - a;
    return a + (difference & (difference ^ ((a ^ b) & (difference ^ b))) >> 63);
  }

  private boolean hasValue(int group) {
    return least[group] != Long.MAX_VALUE || seen[group];
  }

  private void take(int group, long value) {
    least[group] = lesser(least[group], value ^ order);
    seen[group] = true;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongExtremes theirs = (LongExtremes) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.hasValue(i)) {
        take(groups[i], theirs.least[i] ^ order);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u8(hasValue(group) ? 1 : 0);
    if (hasValue(group)) {
      NumberVectors.write(least[group] ^ order, width, to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    if (from.u8() != 0) {
      take(group, NumberVectors.read(from, width, signed));
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(least, Long.MAX_VALUE);
    Arrays.fill(seen, false);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 9L * least.length;
  }

  @Override
  Values results(int groups) {
    long missing = ((Values.Longs) DefaultValues.of(type().bare())).get(0);
    long[] best = Heap.longs(groups);
    Arrays.setAll(best, group -> hasValue(group) ? least[group] ^ order : missing);
    return Results.of(best, groups, type());
  }
}
