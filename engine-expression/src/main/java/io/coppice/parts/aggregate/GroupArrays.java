package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.Selection;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.aggregate.values.ArrayElement;
import io.coppice.parts.aggregate.values.MemoryBytes;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code groupArray}: the values of a group in the order of the rows, at most so many. */
final class GroupArrays extends Aggregator {
  private final long most;
  private final DataType elementType;
  private final ArrayElement element;
  private final GrowingColumn store;
  private int used;
  private int[] groupOf = new int[0];
  private int[] counts = new int[0];
  private int[] picked = new int[0];

  /** Rows by groups, and after which of them each group ends; group 0 begins at 0. */
  private int[] order = new int[0];

  private int[] ends = new int[1];

  /** Writes the rows of the store; null until a state is saved. */
  private MemoryBytes saved;

  GroupArrays(DataType element, long most) {
    super(new ArrayType(element));
    this.most = most;
    this.element = ArrayElement.of(element);
    this.store = GrowingColumn.of(element);
    this.elementType = element;
  }

  @Override
  void grow(int groups) {
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, capacity(counts.length, groups));
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    int count = admit(groups, rows);
    if (count > 0) {
      BatchColumn from = columns.get(0);
      store.add(
          (count == from.rows() ? from : from.pick(Selection.ascending(picked, count)))
              .indexedValues(elementType),
          count);
    }
  }

  /** Counts the rows for which their groups have room, and lists them in {@link #picked}. */
  private int admit(int[] groups, int rows) {
    if (picked.length < rows) {
      picked = Heap.ints(rows);
    }
    reserve(used + rows);
    int count = 0;
    for (int row = 0; row < rows; row++) {
      int group = groups[row];
      if (group >= 0 && counts[group] < most) {
        counts[group]++;
        groupOf[used + count] = group;
        picked[count++] = row;
      }
    }
    used += count;
    return count;
  }

  private void reserve(int elements) {
    if (elements > groupOf.length) {
      groupOf = Heap.copyOf(groupOf, capacity(groupOf.length, elements));
    }
  }

  @Override
  boolean mergesExactly() {
    return true;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    GroupArrays theirs = (GroupArrays) other;
    int count = admit(theirs.mapped(groups), theirs.used);
    store.add(theirs.store.view(), picked, count);
  }

  /** Gives all values to a function as rows, in the groups that theirs are mapped to. */
  void addTo(Aggregator other, int[] groups) {
    other.takeKept(List.of(store.copy()), List.of(elementType), mapped(groups), used);
  }

  private int[] mapped(int[] groups) {
    int[] mapped = Heap.ints(used);
    for (int row = 0; row < used; row++) {
      mapped[row] = groups[groupOf[row]];
    }
    return mapped;
  }

  @Override
  void arrange(int groups) {
    ends = Heap.ints(groups + 1);
    for (int group = 0; group < groups; group++) {
      ends[group + 1] = ends[group] + counts[group];
    }
    int[] next = Heap.copyOf(ends, groups);
    order = Heap.ints(used);
    for (int row = 0; row < used; row++) {
      order[next[groupOf[row]]++] = row;
    }

    saved = null;
  }

  @Override
  void save(int group, ByteWriter to) {
    to.varUInt(counts[group]);
    if (saved == null && used > 0) {
      saved =
          element.elements(
              BatchColumn.of(store.copy(), elementType, used, BatchMemory.ofVectors()));
    }
    for (int i = ends[group]; i < ends[group + 1]; i++) {
      saved.write(order[i], to);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    int count = from.count("elements of a state", Integer.MAX_VALUE);
    for (int i = 0; i < count; i++) {
      if (counts[group] == most) {
        element.skip(from);
        continue;
      }
      reserve(used + 1);
      element.read(from, store);
      groupOf[used++] = group;
      counts[group]++;
    }
  }

  @Override
  public long resultBytes() {
    return heapBytes();
  }

  @Override
  public long heapBytes() {
    return 4L * groupOf.length + 4L * counts.length + store.heapBytes();
  }

  @Override
  Values results(int groups) {
    arrange(groups);
    return Results.arrays(ends, store.pick(order, used));
  }

  @Override
  public boolean clear() {
    Arrays.fill(counts, 0);
    used = 0;
    store.clear();
    return true;
  }
}
