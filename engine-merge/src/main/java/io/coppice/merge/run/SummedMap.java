package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.write.SortOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt4Vector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Arrays that are a map together, from keys to values: of a group of rows remain its keys, each
 * once and in order, with the sums of their values, and none whose sums are all 0.
 *
 * <p>With several key columns ClickHouse goes an older way: the arrays of a single row stay as they
 * are, and a key goes only when a sum has become 0, not when it was.
 */
final class SummedMap implements FoldedColumn {
  /** Entries are summed before their group ends when there are this many more of them. */
  private static final int MAX_NEW = 1 << 16;

  private final List<Integer> columns;
  private final List<DataType> types;
  private final List<TypeOperators> operators;
  private final int keyCount;
  private final BufferAllocator allocator;
  private List<FieldVector> entries;
  private int size;

  /** Group of each entry. */
  private int[] groups = new int[64];

  /** Entries that are of no account, by number. */
  private BitSet gone = new BitSet();

  private int summed;

  /** Groups of more than one row. */
  private BitSet several = new BitSet();

  private int known;

  /**
   * @param columns numbers of them, keys first
   * @param types of the arrays' elements
   */
  SummedMap(List<Integer> columns, List<DataType> types, int keyCount, BufferAllocator allocator) {
    this.columns = List.copyOf(columns);
    this.types = List.copyOf(types);
    this.operators = types.stream().map(TypeOperators::of).toList();
    this.keyCount = keyCount;
    this.allocator = allocator;
    this.entries = empty();
  }

  private List<FieldVector> empty() {
    List<FieldVector> vectors = new ArrayList<>();
    types.forEach(t -> vectors.add(ArrowMapping.field("item", t).createVector(allocator)));
    return vectors;
  }

  @Override
  public List<Integer> columns() {
    return columns;
  }

  @Override
  public void add(GroupedRows rows, int groupCount) {
    int n = 0;
    for (int run = 0; run < rows.runCount(); run++) {
      Chunk chunk = rows.chunk(run);
      int start = rows.start(run);
      int count = rows.count(run);
      long offsets = Vectors.offsets(chunk.column(columns.get(0)).all().vector());
      int first = Memory.getInt(offsets + start * 4L);
      int end = Memory.getInt(offsets + (start + count) * 4L);
      for (int c = 0; c < entries.size(); c++) {
        ListVector list = (ListVector) chunk.column(columns.get(c)).all().vector();
        Gather.appendRange(list.getDataVector(), first, end - first, entries.get(c), size);
      }
      if (groups.length < size + end - first) {
        groups = Heap.copyOf(groups, Math.max(size + end - first, 2 * groups.length));
      }
      for (int row = start; row < start + count; row++) {
        int group = rows.groups()[n++];
        if (group < known) {
          several.set(group);
        }
        known = group + 1;
        int stop = Memory.getInt(offsets + (row + 1) * 4L);
        Arrays.fill(groups, size, size + stop - first, group);
        size += stop - first;
        first = stop;
      }
      if (size - summed > MAX_NEW + summed) {
        sum();
      }
    }
    sum();
  }

  /** Makes one entry of those of a group with equal keys. */
  private void sum() {
    entries.forEach(vector -> Vectors.finish(vector, size));
    int[] numbers = Heap.ints(size);
    int[] firsts = Heap.ints(size);
    int count = number(numbers, firsts);
    List<Sums> sums = new ArrayList<>();
    for (DataType type : types.subList(keyCount, types.size())) {
      Sums values = Sums.ofMap(type);
      values.grow(count);
      sums.add(values);
    }
    List<Values> summands = new ArrayList<>();
    for (int c = keyCount; c < types.size(); c++) {
      summands.add(ArrowValues.readNarrow(entries.get(c), types.get(c), size));
    }
    BitSet dropped =
        keyCount > 1 ? inTurn(sums, summands, numbers) : atOnce(sums, summands, numbers, count);
    List<FieldVector> before = entries;
    entries = empty();
    int[] all = Heap.ints(count);
    for (int i = 0; i < count; i++) {
      all[i] = i;
    }
    for (int c = 0; c < types.size(); c++) {
      FieldVector to = entries.get(c);
      if (c < keyCount) {
        Gather.append(before.get(c), firsts, 0, count, to, 0);
      } else {
        BatchColumn.of(
                sums.get(c - keyCount).results(all), types.get(c), count, BatchMemory.ofVectors())
            .appendTo(to, 0);
      }
    }
    int[] merged = new int[Math.max(64, count)];
    for (int i = 0; i < count; i++) {
      merged[i] = groups[firsts[i]];
    }
    Vectors.close(before);
    groups = merged;
    gone = dropped;
    size = count;
    summed = count;
  }

  private BitSet atOnce(List<Sums> sums, List<Values> summands, int[] numbers, int count) {
    BitSet zero = new BitSet();
    zero.set(0, count);
    for (int v = 0; v < sums.size(); v++) {
      sums.get(v).add(summands.get(v), 0, size, numbers, 0);
      for (int i = zero.nextSetBit(0); i >= 0; i = zero.nextSetBit(i + 1)) {
        zero.set(i, sums.get(v).isZero(i));
      }
    }
    return zero;
  }

  private BitSet inTurn(List<Sums> sums, List<Values> summands, int[] numbers) {
    BitSet seen = new BitSet();
    BitSet absent = new BitSet();
    for (int entry = 0; entry < size; entry++) {
      int number = numbers[entry];
      if (gone.get(entry)) {
        absent.set(number, !seen.get(number) || absent.get(number));
        continue;
      }
      boolean zero = seen.get(number) && !absent.get(number);
      for (int v = 0; v < sums.size(); v++) {
        sums.get(v).add(summands.get(v), entry, 1, numbers, entry);
        zero &= sums.get(v).isZero(number);
      }
      seen.set(number);
      absent.set(number, zero);
    }
    return absent;
  }

  /**
   * Numbers entries by group and keys, in this order.
   *
   * @param firsts gets the first entry of each number
   * @return how many numbers there are
   */
  private int number(int[] numbers, int[] firsts) {
    int count = 0;
    int[] order = order();
    for (int i = 0; i < size; i++) {
      int entry = order[i];
      if (i == 0 || differ(order[i - 1], entry)) {
        firsts[count++] = entry;
      }
      numbers[entry] = count - 1;
    }
    return count;
  }

  private boolean differ(int a, int b) {
    if (groups[a] != groups[b] || stays(a)) {
      return true;
    }
    for (int key = 0; key < keyCount; key++) {
      FieldVector vector = entries.get(key);
      if (operators.get(key).compare(vector, a, vector, b) != 0) {
        return true;
      }
    }
    return false;
  }

  /** Whether the entry is of a row that stays as it is, as far as is known. */
  private boolean stays(int entry) {
    return keyCount > 1 && !several.get(groups[entry]);
  }

  private int[] order() {
    try (UInt4Vector byGroup = new UInt4Vector("group", allocator);
        UInt4Vector byPlace = new UInt4Vector("place", allocator)) {
      Vectors.reserve(byGroup, size);
      Vectors.reserve(byPlace, size);
      for (int i = 0; i < size; i++) {
        byGroup.set(i, groups[i]);
        byPlace.set(i, stays(i) ? i : 0);
      }
      Vectors.finish(byGroup, size);
      Vectors.finish(byPlace, size);
      List<SortOrder.Key> keys = new ArrayList<>();
      keys.add(new SortOrder.Key(byGroup, PlainType.UINT32, false));
      keys.add(new SortOrder.Key(byPlace, PlainType.UINT32, false));
      for (int key = 0; key < keyCount; key++) {
        keys.add(new SortOrder.Key(entries.get(key), types.get(key), false));
      }
      Optional<int[]> order = SortOrder.permutation(keys, size);
      if (order.isPresent()) {
        return order.get();
      }
      int[] same = Heap.ints(size);
      for (int i = 0; i < size; i++) {
        same[i] = i;
      }
      return same;
    }
  }

  @Override
  public void mark(BitSet worth, int groupCount) {
    worth.set(0, groupCount);
  }

  @Override
  public List<BatchColumn> results(int[] whole, IntPredicate wanted, BatchMemory memory) {
    int count = whole.length;
    int[] kept = Heap.ints(size);
    int keptCount = 0;
    int[] offsets = Heap.ints(count + 1);
    int entry = 0;
    for (int i = 0; i < count; i++) {
      for (; entry < size && groups[entry] <= whole[i]; entry++) {
        if (groups[entry] == whole[i] && !gone.get(entry)) {
          kept[keptCount++] = entry;
        }
      }
      offsets[i + 1] = keptCount;
    }
    List<BatchColumn> results = new ArrayList<>();
    for (int c = 0; c < columns.size(); c++) {
      FieldVector taken = memory.own(Gather.take(entries.get(c), kept, keptCount, allocator));
      Values elements = ArrowValues.readNarrow(taken, types.get(c), keptCount);
      Values lists = new Values.Lists(offsets, elements, false, null);
      results.add(BatchColumn.of(lists, new DataType.ArrayType(types.get(c)), count, memory));
    }
    return results;
  }

  @Override
  public void forget(int groupCount) {
    int first = 0;
    while (first < size && groups[first] < groupCount) {
      first++;
    }
    List<FieldVector> before = entries;
    entries = empty();
    for (int c = 0; c < entries.size(); c++) {
      Gather.appendRange(before.get(c), first, size - first, entries.get(c), 0);
    }
    Vectors.close(before);
    size -= first;
    for (int i = 0; i < size; i++) {
      groups[i] = groups[first + i] - groupCount;
    }
    gone = gone.get(first, Math.max(first, gone.length()));
    several = several.get(groupCount, Math.max(groupCount, several.length()));
    known -= groupCount;
    summed = size;
  }

  @Override
  public void close() {
    Vectors.close(entries);
  }
}
