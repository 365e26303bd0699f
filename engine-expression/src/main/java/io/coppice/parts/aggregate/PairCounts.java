package io.coppice.parts.aggregate;

import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.util.function.Supplier;

/** Counts the distinct values of each group in a {@link PairSet}. */
abstract class PairCounts extends Aggregator {
  final PairSet pairs;
  private Threads threads = Threads.NONE;

  /** Values have two words if {@code wide}, else one. */
  PairCounts(boolean wide) {
    super(PlainType.UINT64);
    this.pairs = new PairSet(wide);
  }

  @Override
  void grow(int groups) {}

  @Override
  void absorb(Aggregator other, int[] groups) {
    pairs.merge(((PairCounts) other).pairs, groups);
  }

  @Override
  public void use(Threads given) {
    threads = given;
  }

  @Override
  public void compact() {
    pairs.compact(threads);
  }

  @Override
  public void spill(Supplier<ValueSet.TemporaryFile> files) {
    pairs.spill(threads, files);
  }

  @Override
  public void close() {
    pairs.close();
  }

  @Override
  public boolean clear() {
    pairs.clear();
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return pairs.heapBytes();
  }

  @Override
  Values results(int groups) {
    return Results.of(pairs.counts(groups, threads), groups, type());
  }
}
