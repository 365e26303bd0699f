package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.List;

/** {@code uniqExactMerge}: counts the keys of states of {@link ExactSets}, of up to 16 bytes. */
final class StoredKeyCounts extends PairCounts {
  private final int keyBytes;

  // The keys that have been read and are not yet in the set.
  private final long[] low = new long[NumberVectors.BLOCK];
  private final long[] high;
  private final int[] groups = new int[NumberVectors.BLOCK];
  private int size;

  StoredKeyCounts(int keyBytes) {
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
    for (int left = from.count("keys of a state", from.remaining() / keyBytes); left > 0; left--) {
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
