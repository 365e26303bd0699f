package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The combinators ArgMin and ArgMax: a function over the rows whose last argument is the least or
 * greatest of their group. A group gets a new state of the function whenever a batch has a better
 * key. It has no stored states.
 */
final class ArgExtremeCombinator extends Combinator {
  private final DataType key;
  private final int sign;
  private final BufferAllocator allocator;

  /** For each of the function's groups but the first, which has no rows, its key. */
  private final FieldVector keys;

  private int innerCount = 1;

  /** For each group, the function's group. */
  private int[] inner = new int[0];

  ArgExtremeCombinator(Aggregator of, DataType key, boolean greatest, BufferAllocator allocator) {
    super(of, of.type());
    this.key = key;
    this.sign = greatest ? 1 : -1;
    this.allocator = allocator;
    this.keys = ArrowMapping.field("keys", key).createVector(allocator);
  }

  @Override
  void grow(int groups) {
    if (groups > inner.length) {
      inner = Heap.copyOf(inner, capacity(inner.length, groups));
    }
    of.grow(innerCount);
  }

  /** The function's group for each of some keys; -1 where its group has a better one. */
  private int[] choose(FieldVector given, int[] groups, int count) {
    Map<Integer, Integer> best = new LinkedHashMap<>();
    for (int row = 0; row < count; row++) {
      if (groups[row] >= 0) {
        best.merge(groups[row], row, (a, b) -> compare(given, b, given, a) > 0 ? b : a);
      }
    }
    best.entrySet()
        .removeIf(
            one -> inner[one.getKey()] > 0 && beside(given, one.getValue(), one.getKey()) <= 0);
    best.forEach(
        (group, row) -> {
          Gather.appendRange(given, row, 1, keys, innerCount - 1);
          inner[group] = innerCount++;
        });
    Vectors.finish(keys, innerCount - 1);
    int[] chosen = Heap.ints(count);
    Arrays.setAll(
        chosen,
        row -> groups[row] >= 0 && beside(given, row, groups[row]) == 0 ? inner[groups[row]] : -1);
    return chosen;
  }

  private int compare(FieldVector x, int a, FieldVector y, int b) {
    return sign * ValueComparator.compare(x, a, y, b, key);
  }

  /** Above 0 if a key is better than that of a group. */
  private int beside(FieldVector given, int row, int group) {
    return compare(given, row, keys, inner[group] - 1);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    int last = columns.size() - 1;
    int[] chosen = choose(columns.get(last).vector(), groups, rows);
    of.addColumns(columns.subList(0, last), chosen, rows, innerCount);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ArgExtremeCombinator theirs = (ArgExtremeCombinator) other;
    int[] ofKeys = Heap.ints(theirs.innerCount - 1);
    Arrays.fill(ofKeys, -1);
    for (int group = 0; group < groups.length; group++) {
      if (theirs.inner[group] > 0) {
        ofKeys[theirs.inner[group] - 1] = groups[group];
      }
    }
    int[] chosen = Heap.ints(theirs.innerCount);
    chosen[0] = -1;
    System.arraycopy(choose(theirs.keys, ofKeys, ofKeys.length), 0, chosen, 1, ofKeys.length);
    of.merge(theirs.of, chosen, innerCount);
  }

  @Override
  public boolean clear() {
    return false;
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + 4L * inner.length;
  }

  @Override
  void write(FieldVector to, int groups) {
    try (FieldVector results = of.finish("results", innerCount, allocator)) {
      Gather.append(results, inner, 0, groups, to, 0);
    }
    Vectors.finish(to, groups);
  }

  @Override
  public void close() {
    keys.close();
    of.close();
  }
}
