package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.sort.MergeSort;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.OrderedValues;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntBinaryOperator;

/**
 * {@code groupArraySorted}: the smallest values of a group, in order.
 *
 * <p>Each value has a key of 64 bits, and a smaller key means a smaller value. A group keeps its
 * smallest keys in a heap, whose top turns most rows away. For integers and times the keys are the
 * whole state. Other values that pass are kept as those of {@code groupArray} are, and the greater
 * ones are dropped whenever they have become many.
 */
final class SmallestValues extends Aggregator {

  private final DataType element;
  private final long most;

  /** The type of the first element of tuples, or of the values themselves. */
  private final DataType leading;

  /** Null unless that is a type of numbers. */
  private final OrderedValues numbers;

  /** Whether values with equal keys are equal in the order. */
  private final boolean exactKeys;

  /** For each group a list that becomes a heap, with the greatest key on top, once it is full. */
  private final LongArena heaps = new LongArena();

  /** For each group the greatest key that may still enter. */
  private long[] bounds = new long[0];

  /** Null if the keys are the values. */
  private GroupArrays candidates;

  private long[] prefixes = new long[0];
  private int[] passed = new int[0];
  private int groupCount;
  private long added;
  private long kept;

  SmallestValues(DataType element, long most) {
    super(new DataType.ArrayType(element));
    this.element = element;
    this.most = most;

    this.leading =
        element.isTuple() && !element.children().isEmpty() ? element.children().get(0) : element;
    this.numbers =
        !leading.nullable() && OrderedValues.takes(leading) ? new OrderedValues(leading) : null;
    this.exactKeys = numbers != null && !element.isTuple();
    this.candidates =
        exactKeys && !element.isFloat() ? null : new GroupArrays(element, Long.MAX_VALUE);
  }

  @Override
  void grow(int groups) {
    groupCount = Math.max(groupCount, groups);
    heaps.grow(groups);
    int before = bounds.length;
    if (groups > before) {
      bounds = Heap.copyOf(bounds, capacity(before, groups));
      Arrays.fill(bounds, before, bounds.length, Long.MAX_VALUE);
    }
    if (candidates != null) {
      candidates.grow(groups);
    }
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    if (passed.length < rows) {
      passed = Heap.ints(rows);
    }
    BatchColumn values = arguments.get(0);
    long[] keys = keys(values, rows);
    long[] limits = bounds;
    int count = 0;
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      if (group >= 0 && keys[row] <= limits[group]) {
        offer(group, keys[row]);
        passed[count++] = row;
      }
    }
    if (candidates != null && count > 0) {
      int[] theirGroups = Heap.ints(count);
      Arrays.setAll(theirGroups, i -> groups[passed[i]]);
      candidates.take(List.of(values.pick(Selection.ascending(passed, count))), theirGroups, count);
      added(count);
    }
  }

  /** The key of a string is its first eight bytes. Values without a key all have 0. */
  private long[] keys(BatchColumn values, int rows) {
    boolean strings = leading == PlainType.STRING || !leading.nullable() && leading.isFixedString();
    BatchColumn first =
        element.isTuple() && (strings || numbers != null)
            ? values.elements(element).get(0)
            : values;
    if (numbers != null) {
      return numbers.ranks(first, 0, rows, false);
    }
    if (prefixes.length < rows) {
      prefixes = Heap.longs(rows);
    }
    if (strings) {
      IndexedValues indexed = first.indexedValues(leading);
      Values.Strings all = (Values.Strings) indexed.values();
      for (int row = 0; row < rows; row++) {
        prefixes[row] =
            Long.reverseBytes(RawBytes.word(all, indexed.place(row), 0)) ^ Long.MIN_VALUE;
      }
    }
    return prefixes;
  }

  private void offer(int group, long key) {
    boolean full = heaps.size(group) == most;
    if (!full) {
      heaps.add(group, key);
      if (heaps.size(group) < most) {
        return;
      }
    }
    long[] array = heaps.array(group);
    int start = heaps.start(group);
    int size = heaps.size(group);
    if (!full) {
      for (int place = size / 2 - 1; place >= 0; place--) {
        sink(array, start, size, place, array[start + place]);
      }
    } else if (key < array[start]) {
      sink(array, start, size, 0, key);
    }
    // Of equal values the earlier ones count.
    bounds[group] = exactKeys && array[start] != Long.MIN_VALUE ? array[start] - 1 : array[start];
  }

  /** Puts a key at a place of a heap, or as far below as it belongs. */
  private static void sink(long[] array, int start, int size, int from, long key) {
    int place = from;
    while (place < size / 2) {
      int child = 2 * place + 1;
      child += child + 1 < size && array[start + child + 1] > array[start + child] ? 1 : 0;
      if (array[start + child] <= key) {
        break;
      }
      array[start + place] = array[start + child];
      place = child;
    }
    array[start + place] = key;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    SmallestValues theirs = (SmallestValues) other;
    if (candidates != null) {
      theirs.candidates.addTo(this, groups);
      return;
    }
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        Cancellation.spend(theirs.heaps.size(i));
        long[] array = theirs.heaps.array(i);
        for (int at = theirs.heaps.start(i); at < theirs.heaps.end(i); at++) {
          offer(groups[i], array[at]);
        }
      }
    }
  }

  private void added(int count) {
    added += count;
    if (Threshold.STATE_SORTED_VALUES.isExceededBy(added - kept - groupCount)) {
      sortAndCut();
    }
  }

  private void sortAndCut() {
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      Values.Lists lists = (Values.Lists) candidates.finish(groupCount);
      Values values = lists.elements;
      int size = values.size();
      long[] keys =
          size == 0 ? prefixes : keys(BatchColumn.of(values, element, size, memory), size);

      IntBinaryOperator comparison =
          (a, b) ->
              exactKeys || keys[a] != keys[b]
                  ? Long.compare(keys[a], keys[b])
                  : Comparisons.compare(values, a, values, b, element);
      MergeSort sort = new MergeSort(comparison);
      int[] rows = Heap.ints(size);
      int[] groups = Heap.ints(size);
      int count = 0;
      for (int group = 0; group < groupCount; group++) {
        int first = count;
        int end = lists.offsets[group + 1];
        Cancellation.spend(end - lists.offsets[group]);
        int last = -1; // the greatest row that is kept, once there are enough
        for (int row = lists.offsets[group]; row < end; row++) {
          if (keys[row] <= top(group) && (last < 0 || comparison.applyAsInt(row, last) < 0)) {
            rows[count++] = row;
            if ((count - first) / 2 >= most) {
              sort.sort(rows, first, count);
              count = first + (int) most;
              last = rows[count - 1];
            }
          }
        }
        sort.sort(rows, first, count);
        count = first + (int) Math.min(most, count - first);
        Arrays.fill(groups, first, count, group);
      }
      candidates = new GroupArrays(element, Long.MAX_VALUE);
      candidates.grow(groupCount);
      candidates.takeKept(List.of(values.pick(rows, count)), List.of(element), groups, count);
      kept = count;
      added = 0;
    }
  }

  /** The greatest key that a group keeps. */
  private long top(int group) {
    return heaps.size(group) < most ? Long.MAX_VALUE : heaps.array(group)[heaps.start(group)];
  }

  @Override
  Values results(int groups) {
    if (candidates != null) {
      sortAndCut();
      return candidates.results(groups);
    }
    int[] offsets = Results.offsets(groups, heaps::size);
    long[] all = Heap.longs(offsets[groups]);
    for (int group = 0, filled = 0; group < groups; filled += heaps.size(group++)) {
      Cancellation.spend(heaps.size(group));
      System.arraycopy(heaps.array(group), heaps.start(group), all, filled, heaps.size(group));
      Arrays.sort(all, filled, filled + heaps.size(group));
    }
    Arrays.setAll(all, i -> numbers.plain(all[i]));
    return Results.arrays(offsets, Results.of(all, all.length, element));
  }

  @Override
  public boolean ordered() {
    return candidates != null;
  }

  @Override
  public long heapBytes() {
    return heaps.heapBytes()
        + 8L * (bounds.length + prefixes.length)
        + (candidates == null ? 0 : candidates.heapBytes());
  }
}
