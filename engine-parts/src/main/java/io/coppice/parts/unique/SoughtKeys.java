package io.coppice.parts.unique;

import io.coppice.base.table.BloomFilter;
import io.coppice.expression.keys.RowHashes;

/** Distinct keys that are looked for in other parts, with their hashes. Confined to one thread. */
final class SoughtKeys {
  final SortedKeys keys;

  /** These two are null until they are needed. */
  private RowHashes hashing;

  private long[] hashes;

  SoughtKeys(SortedKeys keys) {
    this.keys = keys;
  }

  /** What hashes these keys, and those of the filters. */
  RowHashes hashing() {
    hashing = hashing != null ? hashing : new RowHashes();
    return hashing;
  }

  /** The first of the keys [from, to) that a filter passes, or {@code to}. Null passes all. */
  int firstPassing(BloomFilter filter, int from, int to) {
    if (filter == null) {
      return from;
    }
    hashes = hashes != null ? hashes : keys.hashes(hashing());
    int at = from;
    while (at < to && !filter.mayHave(hashes[at])) {
      at++;
    }
    return at;
  }
}
