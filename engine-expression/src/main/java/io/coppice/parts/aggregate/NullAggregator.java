package io.coppice.parts.aggregate;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.List;

/** Gives NULL, as any function does whose argument is always NULL. */
final class NullAggregator extends Aggregator {
  NullAggregator() {
    super(new NullableType(PlainType.NOTHING));
  }

  @Override
  void grow(int groups) {}

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {}

  @Override
  void absorb(Aggregator other, int[] groups) {}

  @Override
  public long heapBytes() {
    return 0;
  }

  @Override
  Values results(int groups) {
    return Values.Nothings.of(groups, false);
  }
}
