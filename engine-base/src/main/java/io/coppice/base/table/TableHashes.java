package io.coppice.base.table;

import io.coppice.base.bytes.Memory;

/**
 * Hashes for tables and partitions in memory. They are not ClickHouse's, and must not be stored.
 */
public final class TableHashes {
  private TableHashes() {}

  public static int of(long key) {
    long mixed = (key ^ (key >>> 32)) * 0x9E3779B97F4A7C15L;
    return (int) (((mixed ^ (mixed >>> 32)) * 0xBF58476D1CE4E5B9L) >>> 32);
  }

  public static int of(byte[] key, int from, int to) {
    long sum = (long) to - from;
    int i = from;
    for (; i <= to - 8; i += 8) {
      sum = add(sum, Memory.getLong(key, i));
    }
    long tail = 0;
    if (i >= 0 && i <= key.length - 8) {
      tail = Memory.getLong(key, i) & ((1L << 8 * (to - i)) - 1);
    } else {
      for (int shift = 0; i < to; shift += 8) {
        tail |= (key[i++] & 0xffL) << shift;
      }
    }
    return of(sum * 0xBF58476D1CE4E5B9L + tail);
  }

  /** The hash of bytes in memory. It equals that of the same bytes in an array. */
  public static int of(long address, int size) {
    long sum = size;
    int i = 0;
    for (; i <= size - 8; i += 8) {
      sum = add(sum, Memory.getLong(address + i));
    }
    long tail = 0;
    if (i == 0) {
      for (; i < size; i++) {
        tail |= (Memory.getByte(address + i) & 0xffL) << 8 * i;
      }
    } else if (i < size) {
      tail = Memory.getLong(address + size - 8) >>> 8 * (8 - size + i);
    }
    return of(sum * 0xBF58476D1CE4E5B9L + tail);
  }

  private static long add(long sum, long word) {
    long product = (sum + word) * 0x9E3779B97F4A7C15L;
    return product ^ product >>> 32;
  }
}
