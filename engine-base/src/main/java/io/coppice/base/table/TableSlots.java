package io.coppice.base.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** The growth of a table that has one word in each slot. */
final class TableSlots {
  private static final int MAX_SLOTS = 1 << 30;

  private TableSlots() {}

  /** Twice as many slots, all empty. */
  static long[] doubled(long[] slots) {
    if (slots.length == MAX_SLOTS) {
      throw EngineException.of(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          "a hash table has more than %d keys, which is the limit; filter the rows, or"
              + " split the query",
          MAX_SLOTS / 8 * 5);
    }
    return Heap.longs(slots.length * 2);
  }
}
