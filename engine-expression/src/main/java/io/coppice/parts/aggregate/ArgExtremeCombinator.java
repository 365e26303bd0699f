package io.coppice.parts.aggregate;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The combinators ArgMin and ArgMax: a function over the rows whose last argument is the least or
 * greatest of their group. A group gets a new state of the function whenever a batch has a better
 * key. It has no stored states.
 */
final class ArgExtremeCombinator extends Combinator {
  private final DataType key;
  private final int sign;

  /** For each of the function's groups but the first, which has no rows, its key. */
  private final GrowingColumn keys;

  private int innerCount = 1;

  /** For each group, the function's group. */
  private int[] inner = new int[0];

  ArgExtremeCombinator(Aggregator of, DataType key, boolean greatest) {
    super(of, of.type());
    this.key = key;
    this.sign = greatest ? 1 : -1;

    this.keys = GrowingColumn.of(key);
  }

  @Override
  void grow(int groups) {
    if (groups > inner.length) {
      inner = Heap.copyOf(inner, capacity(inner.length, groups));
    }
    of.grow(innerCount);
  }

  /** The function's group for each of some keys; -1 where its group has a better one. */
  private int[] choose(Values given, int[] groups, int count) {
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
          keys.add(given, new int[] {row}, 1);
          inner[group] = innerCount++;
        });

    int[] chosen = Heap.ints(count);
    Arrays.setAll(
        chosen,
        row -> groups[row] >= 0 && beside(given, row, groups[row]) == 0 ? inner[groups[row]] : -1);
    return chosen;
  }

  /** NULL and NaN lose, at any depth. */
  private int compare(Values x, int a, Values y, int b) {
    return sign * Comparisons.compare(x, a, y, b, key, -sign);
  }

  /** Above 0 if a key is better than that of a group. */
  private int beside(Values given, int row, int group) {
    return compare(given, row, keys.view(), inner[group] - 1);
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    int last = columns.size() - 1;
    int[] chosen = choose(columns.get(last).values(key), groups, rows);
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
    System.arraycopy(
        choose(theirs.keys.view(), ofKeys, ofKeys.length), 0, chosen, 1, ofKeys.length);
    of.merge(theirs.of, chosen, innerCount);
  }

  @Override
  public boolean clear() {
    return false;
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + 4L * inner.length + keys.heapBytes();
  }

  @Override
  Values results(int groups) {
    return of.finish(innerCount).pick(inner, groups);
  }
}
