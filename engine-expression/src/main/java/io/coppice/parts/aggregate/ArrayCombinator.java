package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.Offsets;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.ArrayArguments;
import java.util.Arrays;
import java.util.List;

/** Gives a function the elements of arrays one by one: the combinator Array. */
final class ArrayCombinator extends Combinator {
  private final List<DataType> arguments;

  ArrayCombinator(Aggregator of, List<DataType> arguments) {
    super(of, of.type());
    this.arguments = arguments;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (rows == 0) {
      return;
    }
    ArrayArguments arrays = ArrayArguments.of(columns, arguments, rows);
    int count = arrays.offsets()[rows];
    int[] offsets = Arrays.copyOf(arrays.offsets(), rows + 1);
    if (count > 0) {
      of.takeUnlessNothing(arrays.elements(), Offsets.sequences(groups, 0, offsets), count);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    of.restore(group, from);
  }

  @Override
  boolean borrow(Aggregator other) {
    return other instanceof ArrayCombinator theirs && of.borrow(theirs.of);
  }
}
