package io.coppice.expression.vector;

import io.coppice.base.check.Threshold;
import io.coppice.base.table.BytesTable;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Remembers what a costly function gave for the strings that it saw last, such as a compiled
 * pattern. Confined to one thread.
 *
 * @param <T> the result
 */
public final class StringMemo<T> {

  private final java.util.function.Function<byte[], T> function;
  private final BytesTable keys = new BytesTable();
  private final List<T> results = new ArrayList<>();

  public StringMemo(java.util.function.Function<byte[], T> function) {
    this.function = function;
  }

  /** The result for a row. All calls name the same column. */
  public T get(Values strings, int row) {
    Values.Strings values = (Values.Strings) strings;
    return values.constant() && results.size() == 1
        ? results.get(0)
        : get(values.bytes, values.from(row), values.to(row));
  }

  public T get(byte[] bytes, int from, int to) {
    int number = keys.find(bytes, from, to);
    if (number >= 0) {
      return results.get(number);
    }
    if (Threshold.VECTOR_REMEMBERED_STRINGS.isReachedBy(keys.count())) {
      keys.clear();
      results.clear();
    }
    T result = function.apply(ValueSizes.kept(Arrays.copyOfRange(bytes, from, to)));
    keys.number(bytes, from, to);
    results.add(result);
    return result;
  }
}
