package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.sort.MultiKeySort;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code deltaSumTimestamp}: the sum of a counter's rises, in the order of time.
 *
 * <p>A row or a loaded state is a span of time. The spans of a group are kept, and sorted before
 * they are joined, so the order of their arrival matters only among equal times.
 *
 * <p>A state has the sum, the first value, its time, the last value and its time, each in the width
 * of its type. A last byte says whether there was a row.
 *
 * <p>{@code deltaSum} has no times. Its rows and states are joined as they arrive.
 */
final class CounterRises extends Aggregator {
  private static final int SUM = 0;
  private static final int FIRST = 1;
  private static final int FIRST_TIME = 2;
  private static final int LAST = 3;
  private static final int LAST_TIME = 4;
  private static final int SPAN = 5;

  /** Nothing for {@code deltaSum}. */
  private final DataType time;

  /** {@link #SPAN} words for each span. A float is kept as the bits of a double. */
  private final LongArena spans = new LongArena();

  private boolean wraps;

  CounterRises(DataType value, DataType time) {
    super(value);
    this.time = time;
  }

  @Override
  void grow(int groups) {
    spans.grow(groups);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    long[] values = words(arguments.get(0), type(), rows);
    long[] times =
        time == PlainType.NOTHING ? Heap.longs(rows) : words(arguments.get(1), time, rows);
    long[] span = new long[SPAN];
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        span[FIRST] = values[row];
        span[LAST] = values[row];
        span[FIRST_TIME] = times[row];
        span[LAST_TIME] = times[row];
        if (time == PlainType.NOTHING && spans.size(groups[row]) > 0) {
          long[] all = spans.array(groups[row]);
          int at = spans.start(groups[row]) + spans.size(groups[row]) - SPAN;
          all[at + SUM] = withRise(all[at + SUM], all[at + LAST], values[row]);
          all[at + LAST] = values[row];
        } else {
          spans.addAll(groups[row], span, 0, SPAN);
        }
      }
    }
  }

  private static long[] words(BatchColumn column, DataType type, int rows) {
    long[] words = Heap.longs(rows);
    if (type.isFloat()) {
      double[] floats = Heap.doubles(rows);
      column.numbers(type).read(0, floats, rows);
      Arrays.setAll(words, row -> Double.doubleToLongBits(floats[row]));
    } else {
      column.numbers(type).read(0, words, rows);
    }
    return words;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        spans.addAll(groups[i], ((CounterRises) other).spans, i);
      }
    }
  }

  private static int compare(long left, long right, DataType type) {
    if (type.isFloat()) {
      return Double.compare(Double.longBitsToDouble(left), Double.longBitsToDouble(right));
    }
    return type == PlainType.UINT64 ? Long.compareUnsigned(left, right) : Long.compare(left, right);
  }

  /** The spans of a group as one; zeros if it has none. */
  private long[] joined(int group) {
    long[] all = spans.array(group);
    int start = spans.start(group);
    MultiKeySort.Key byTime =
        (one, other) -> {
          int left = start + one * SPAN;
          int right = start + other * SPAN;
          int order = compare(all[left + FIRST_TIME], all[right + FIRST_TIME], time);
          order = order != 0 ? order : compare(all[left + LAST_TIME], all[right + LAST_TIME], time);
          return order != 0 ? order : one - other;
        };
    int count = spans.size(group) / SPAN;
    Cancellation.spend(count);
    int[] order =
        count < 2
            ? new int[count]
            : MultiKeySort.permutation(new MultiKeySort.Key[] {byTime}, count);
    Arrays.setAll(order, i -> start + order[i] * SPAN);
    long[] whole = new long[SPAN];
    long[] run = new long[SPAN];
    int from = 0;
    while (from < count) {
      System.arraycopy(all, order[from], run, 0, SPAN);
      int to = from + 1;
      while (to < count && compare(all[order[to] + FIRST_TIME], run[LAST_TIME], time) < 0) {
        extend(run, all, order[to++]);
      }
      if (to > from + 1 && !wraps) {
        requireFlat(all, Arrays.copyOfRange(order, from, to));
      }
      if (from == 0) {
        System.arraycopy(run, 0, whole, 0, SPAN);
      } else {
        extend(whole, run, 0);
      }
      from = to;
    }
    return whole;
  }

  /**
   * Spans that overlap have a known sum only if they hold one value. Two that rise may still cross
   * between their ends.
   */
  private void requireFlat(long[] all, int[] overlapping) {
    long value = all[overlapping[0] + FIRST];
    for (int at : overlapping) {
      if (all[at + SUM] != 0 || all[at + FIRST] != value || all[at + LAST] != value) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "deltaSumTimestamp: the time ranges of two states overlap, so the counter's"
                + " increase is unknown; aggregate the original rows, or merge each counter"
                + " separately. To accept a lower bound, which is exact if the counter never"
                + " falls, set %s = 1 for a table or %s = 1 for a query",
            MergeKeys.ALLOW_WRAPPED_AVERAGES,
            ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
      }
    }
  }

  /**
   * Where a span overlaps the whole, the order of their rows is lost. The sum then follows the rows
   * of one and the ends of the other. Neither way gives too much, so the larger sum is taken.
   */
  private void extend(long[] whole, long[] all, int at) {
    boolean follows = compare(all[at + FIRST_TIME], whole[LAST_TIME], time) >= 0;
    boolean endsLater = follows || compare(all[at + LAST_TIME], whole[LAST_TIME], time) > 0;
    long last = endsLater ? all[at + LAST] : whole[LAST];
    if (follows) {
      whole[SUM] = withRise(withRise(whole[SUM], whole[LAST], all[at + FIRST]), 0, all[at + SUM]);
    } else {
      long byWhole = withRise(whole[SUM], whole[LAST], last);
      long bySpan =
          withRise(withRise(all[at + SUM], whole[FIRST], all[at + FIRST]), all[at + LAST], last);
      whole[SUM] = compare(byWhole, bySpan, type()) < 0 ? bySpan : byWhole;
    }
    if (endsLater) {
      whole[LAST] = last;
      whole[LAST_TIME] = all[at + LAST_TIME];
    }
  }

  /** A sum with the step between two values, if that goes up. */
  private long withRise(long sum, long from, long to) {
    if (type().isFloat()) {
      double rise = Double.longBitsToDouble(to) - Double.longBitsToDouble(from);
      return rise > 0 ? Double.doubleToLongBits(Double.longBitsToDouble(sum) + rise) : sum;
    }
    long rise = compare(from, to, type()) < 0 ? to - from : 0;
    int bits = Byte.SIZE * type().widthBytes() - (TypePredicates.signed(type()) ? 1 : 0);
    if (!wraps && Long.compareUnsigned(rise, (-1L >>> (Long.SIZE - bits)) - sum) > 0) {
      throw EngineException.of(
          ErrorCode.DECIMAL_OVERFLOW,
          "%s: the sum overflows %s; convert the values to a wider type. With %s = 1 the"
              + " merges of a table let the sum wrap around, which stores a wrong value",
          time == PlainType.NOTHING ? "deltaSum" : "deltaSumTimestamp",
          type().text(),
          MergeKeys.ALLOW_WRAPPED_AVERAGES);
    }
    return sum + rise;
  }

  @Override
  void allowWrappedAverages() {
    wraps = true;
  }

  @Override
  Values results(int groups) {
    if (type().isFloat()) {
      double[] sums = Heap.doubles(groups);
      Arrays.setAll(sums, group -> Double.longBitsToDouble(joined(group)[SUM]));
      return Results.of(sums, groups, type());
    }
    long[] sums = Heap.longs(groups);
    Arrays.setAll(sums, group -> joined(group)[SUM]);
    return Results.of(sums, groups, type());
  }

  private DataType typeOf(int word) {
    return word == FIRST_TIME || word == LAST_TIME ? time : type();
  }

  @Override
  void save(int group, ByteWriter to) {
    long[] span = joined(group);
    for (int i = 0; i < SPAN; i++) {
      if (typeOf(i).isFloat()) {
        NumberVectors.write(Double.longBitsToDouble(span[i]), typeOf(i).widthBytes(), to);
      } else if (typeOf(i) != PlainType.NOTHING) {
        NumberVectors.write(span[i], typeOf(i).widthBytes(), to);
      }
    }
    to.u8(spans.size(group) > 0 ? 1 : 0);
  }

  @Override
  void load(int group, ByteReader from) {
    long[] span = new long[SPAN];
    for (int i = 0; i < SPAN; i++) {
      DataType type = typeOf(i);
      if (type == PlainType.NOTHING) {
        continue;
      }
      span[i] =
          type.isFloat()
              ? Double.doubleToLongBits(NumberVectors.readFloat(from, type.widthBytes()))
              : NumberVectors.read(from, type.widthBytes(), TypePredicates.signed(type));
    }
    if (from.u8() != 0) {
      spans.addAll(group, span, 0, SPAN);
    }
  }

  @Override
  public boolean clear() {
    return spans.clear();
  }

  @Override
  public long heapBytes() {
    return spans.heapBytes();
  }
}
