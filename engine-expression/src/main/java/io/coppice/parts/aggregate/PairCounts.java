package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import java.util.List;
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

  /** {@code uniqExactMerge}: counts the keys of states of {@link ExactSets}, of up to 16 bytes. */
  static final class OfStoredKeys extends PairCounts {
    private final int keyBytes;

    // The keys that have been read and are not yet in the set.
    private final long[] low = new long[NumberVectors.BLOCK];
    private final long[] high;
    private final int[] groups = new int[NumberVectors.BLOCK];
    private int size;

    OfStoredKeys(int keyBytes) {
      super(keyBytes > Long.BYTES);
      this.keyBytes = keyBytes;
      this.high = keyBytes > Long.BYTES ? new long[NumberVectors.BLOCK] : null;
    }

    @Override
    void take(List<BatchColumn> arguments, int[] ofRows, int rows) {
      throw new IllegalStateException("uniqExactMerge takes states only");
    }

    @Override
    void load(int group, ByteReader from) {
      for (int left = from.count("keys of a state", from.remaining() / keyBytes);
          left > 0;
          left--) {
        low[size] = NumberVectors.read(from, keyBytes, false);
        if (high != null) {
          high[size] = from.u64();
        }
        groups[size++] = group;
        if (size == groups.length) {
          endLoading();
        }
      }
    }

    @Override
    void endLoading() {
      pairs.add(low, high, size, groups, 0);
      size = 0;
    }
  }
}
