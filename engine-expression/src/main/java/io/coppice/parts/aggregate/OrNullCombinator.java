package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;

/**
 * The combinators OrNull and OrDefault: NULL or the type's default for a group without rows. A
 * state is that of the function, and a byte that says whether there was a row.
 */
final class OrNullCombinator extends Combinator {
  private final BitSet seen = new BitSet();

  OrNullCombinator(Aggregator of, DataType type) {
    super(of, type);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        seen.set(groups[row]);
      }
    }
    of.take(arguments, groups, rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ((OrNullCombinator) other)
        .seen.stream()
            .filter(group -> group < groups.length && groups[group] >= 0)
            .forEach(group -> seen.set(groups[group]));
    super.absorb(other, groups);
  }

  @Override
  public boolean clear() {
    return false;
  }

  @Override
  void save(int group, ByteWriter to) {
    of.save(group, to);
    to.u8(seen.get(group) ? 1 : 0);
  }

  @Override
  void load(int group, ByteReader from) {
    of.load(group, from);
    seen.set(group, from.u8() != 0 || seen.get(group));
  }

  @Override
  Values results(int groups) {
    Values results = of.finish(groups);
    if (seen.nextClearBit(0) >= groups) {
      return results;
    }
    int[] rows = Heap.ints(groups);
    Arrays.setAll(rows, group -> seen.get(group) ? group : -1);
    return Choices.pickOr(results, rows, DefaultValues.of(type()));
  }
}
