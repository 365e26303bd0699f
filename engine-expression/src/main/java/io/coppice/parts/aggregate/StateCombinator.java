package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** Gives the states of a function instead of its results: the combinator State. */
final class StateCombinator extends Combinator {
  private final ByteWriter bytes = new ByteWriter();

  StateCombinator(Aggregator of, AggregateType type) {
    super(of, type);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    of.take(arguments, groups, rows);
  }

  /** The order of rows can show in a state even where it does not in the result. */
  @Override
  public boolean ordered() {
    return true;
  }

  @Override
  public boolean commutative() {
    return false;
  }

  @Override
  Values results(int groups) {
    of.arrange(groups);
    bytes.clear();
    int[] offsets = Heap.ints(groups + 1);
    for (int group = 0; group < groups; group++) {
      of.save(group, bytes);
      offsets[group + 1] = bytes.size();
    }
    return new Values.Strings(Heap.copyOf(bytes.array(), bytes.size()), offsets, false, null);
  }
}
