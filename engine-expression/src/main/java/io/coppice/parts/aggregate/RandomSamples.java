package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.ValueLongs;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/**
 * {@code groupArraySample}. Each row draws a lot, and the rows with the highest lots are the
 * sample. So samples are merged as rows are added. No stored states.
 */
final class RandomSamples extends Aggregator {
  private final long maxCount;
  private final ValueLongs values;
  private final SplittableRandom random;

  /** For each group its candidates, each a lot and a value. */
  private final LongArena lists = new LongArena();

  private int[] counts = new int[0];

  /** For each group, the lot below which a row has no chance any more. */
  private long[] floors = new long[0];

  RandomSamples(DataType element, long maxCount, long seed) {
    super(new DataType.ArrayType(element));
    this.maxCount = maxCount;
    this.values = ValueLongs.of(element);
    this.random = new SplittableRandom(seed);
  }

  @Override
  void grow(int groups) {
    lists.grow(groups);
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
      floors = Heap.copyOf(floors, counts.length);
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    values.read(columns, rows);
    long[] words = values.words();
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        // All threads have one seed. Without the value, they would choose the same places.
        int at = values.start(row);
        long lot = random.nextLong();
        for (int i = at + values.length(words, at) - 1; i >= at; i--) {
          lot = (lot ^ (lot >>> 32) ^ words[i]) * 0x9E3779B97F4A7C15L;
        }
        offer(groups[row], lot >>> 1, words, at);
      }
    }
  }

  private void offer(int group, long lot, long[] words, int at) {
    if (lot >= floors[group]) {
      lists.add(group, lot);
      values.copy(words, at, lists, group);
      if (++counts[group] / 2 >= maxCount) {
        cut(group);
      }
    }
  }

  /** The index of the candidate after the one at an index. */
  private int next(long[] list, int at) {
    return at + 1 + values.length(list, at + 1);
  }

  /** Leaves the candidates with the highest lots. */
  private void cut(int group) {
    if (counts[group] <= maxCount) {
      return;
    }
    long[] list = lists.array(group);
    long[] lots = Heap.longs(counts[group]);
    for (int i = 0, at = lists.start(group); i < lots.length; at = next(list, at)) {
      lots[i++] = list[at];
    }
    Arrays.sort(lots);
    floors[group] = lots[lots.length - (int) maxCount];
    counts[group] = 0;
    int end = lists.start(group);
    for (int at = end; counts[group] < maxCount; ) {
      int size = next(list, at) - at;
      if (list[at] >= floors[group]) {
        System.arraycopy(list, at, list, end, size);
        end += size;
        counts[group]++;
      }
      at += size;
    }
    lists.truncate(group, end - lists.start(group));
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongArena theirs = ((RandomSamples) other).lists;
    for (int i = 0; i < groups.length; i++) {
      Cancellation.spend(theirs.size(i));
      long[] list = theirs.array(i);
      for (int at = theirs.start(i); groups[i] >= 0 && at < theirs.end(i); at = next(list, at)) {
        offer(groups[i], list[at], list, at + 1);
      }
    }
  }

  @Override
  Values results(int groups) {
    LongArena all = LongArena.ofOne();
    for (int group = 0; group < groups; group++) {
      cut(group);
      long[] list = lists.array(group);
      for (int at = lists.start(group); at < lists.end(group); at = next(list, at)) {
        values.copy(list, at + 1, all, 0);
      }
    }
    return Results.arrays(Results.offsets(groups, group -> counts[group]), values.decodeAll(all));
  }

  @Override
  public long resultBytes() {
    return lists.heapBytes();
  }

  @Override
  public long heapBytes() {
    return lists.heapBytes() + 12L * counts.length + values.heapBytes();
  }
}
