package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.List;
import java.util.Optional;

/** {@code sumCount}: a sum and a count in one tuple. Its state is that of {@code avg}. */
final class SumCounts extends Aggregator {
  private final Aggregator sums;
  private final Aggregator counts = new Counts();

  /** Takes over the states of the sums. */
  SumCounts(Aggregator sums) {
    super(type(sums.type()));
    this.sums = sums;
  }

  static DataType type(DataType sum) {
    return new DataType.TupleType(
        List.of(
            new DataType.Element(Optional.empty(), sum),
            new DataType.Element(Optional.empty(), PlainType.UINT64)));
  }

  @Override
  void grow(int groups) {
    sums.grow(groups);
    counts.grow(groups);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    sums.take(arguments, groups, rows);
    counts.take(arguments, groups, rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    sums.absorb(((SumCounts) other).sums, groups);
    counts.absorb(((SumCounts) other).counts, groups);
  }

  @Override
  void save(int group, ByteWriter to) {
    sums.save(group, to);
    counts.save(group, to);
  }

  @Override
  void load(int group, ByteReader from) {
    sums.load(group, from);
    counts.load(group, from);
  }

  @Override
  public boolean ordered() {
    return sums.ordered();
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return sums.heapBytes() + counts.heapBytes();
  }

  @Override
  Values results(int groups) {
    return Results.tuples(sums.results(groups), counts.results(groups));
  }

  @Override
  public void close() {
    sums.close();
  }
}
