package io.coppice.parquet;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Reads Parquet's hybrid of repeated and bit-packed integers. Each run begins with a varint. An
 * even one is twice the number of repeats of the value after it. An odd one is twice the number of
 * groups of eight packed values, plus one. Confined to one thread.
 */
final class HybridDecoder {
  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] bytes;
  private final int end;
  private final int width;
  private final long mask;

  /** The offset of the next run. */
  private int next;

  private long left;
  private boolean packed;
  private int repeated;

  /** The offset in bits of the next packed value. */
  private long bit;

  /**
   * @param bytes with eight more after {@code end}
   * @param width of a value in bits
   */
  HybridDecoder(byte[] bytes, int from, int end, int width) {
    if (width < 0 || width > Integer.SIZE || from > end) {
      throw new IllegalArgumentException(
          "a page has an invalid run of "
              + (end - from)
              + " bytes with values of "
              + width
              + " bits");
    }
    this.bytes = bytes;
    this.next = from;
    this.end = end;
    this.width = width;
    this.mask = (1L << width) - 1;
  }

  /** Single bits without runs, the lowest of each byte first. */
  static HybridDecoder ofBits(byte[] bytes, int from, int end) {
    HybridDecoder bits = new HybridDecoder(bytes, from, end, 1);
    bits.beginPacked(end - from);
    return bits;
  }

  /** Single bits in runs, after their length in four bytes. */
  static HybridDecoder ofPrefixedBits(byte[] bytes, int from, int end) {
    int length = (int) word(bytes, from);
    if (length < 0 || length > end - from - Integer.BYTES) {
      throw new IllegalArgumentException(
          "a page claims " + length + " bytes of runs, but has only " + (end - from));
    }
    return new HybridDecoder(bytes, from + Integer.BYTES, from + Integer.BYTES + length, 1);
  }

  /** The offset after its bytes. */
  int end() {
    return end;
  }

  private static long word(byte[] bytes, int at) {
    return (long) LONGS.get(bytes, at);
  }

  private void beginRun() {
    while (left == 0) {
      long header = 0;
      for (int shift = 0, last = -1; last < 0; shift += 7) {
        if (next >= end || shift > 28) {
          throw new IllegalArgumentException("a page ends before its last value");
        }
        last = bytes[next++];
        header |= (long) (last & 0x7F) << shift;
      }
      if ((header & 1) == 1) {
        beginPacked(header >>> 1);
      } else {
        int size = (width + 7) / 8;
        if (size > end - next) {
          throw new IllegalArgumentException("a page ends within a repeated value");
        }
        packed = false;
        left = header >>> 1;
        repeated = (int) (word(bytes, next) & ((1L << 8 * size) - 1));
        next += size;
      }
    }
  }

  /** Some writers leave out the padding of the last group. */
  private void beginPacked(long groups) {
    int size = (int) Math.min(groups * width, end - next);
    packed = width > 0;
    repeated = 0;
    left = width == 0 ? 8 * groups : 8L * size / width;
    bit = 8L * next;
    next += size;
  }

  /** Passes over so many values if all repeat one, and returns that; else returns -1. */
  int skipRepeated(int count) {
    beginRun();
    if (packed || left < count || repeated < 0) {
      return -1;
    }
    left -= count;
    return repeated;
  }

  /** Puts the next values at the start of an array. */
  void read(int[] to, int count) {
    for (int at = 0; at < count; ) {
      beginRun();
      int some = (int) Math.min(left, count - at);
      if (packed) {
        unpack(to, at, at + some);
      } else {
        Arrays.fill(to, at, at + some, repeated);
      }
      at += some;
      left -= some;
    }
  }

  private void unpack(int[] to, int from, int until) {
    int at = from;
    while (at < until && (bit & 7) != 0) {
      to[at++] = one();
    }
    int groups = (until - at) / 8;
    int offset = (int) (bit >>> 3);
    if (width <= 16) {
      unpackByFours(bytes, offset, width, to, at, groups);
    } else {
      unpackSingly(bytes, offset, width, to, at, 8 * groups);
    }
    bit += 8L * groups * width;
    for (at += 8 * groups; at < until; at++) {
      to[at] = one();
    }
  }

  private int one() {
    int value = (int) (word(bytes, (int) (bit >>> 3)) >>> (bit & 7) & mask);
    bit += width;
    return value;
  }

  private static void unpackByFours(
      byte[] bytes, int offset, int width, int[] to, int from, int groups) {
    int mask = (1 << width) - 1;
    int half = width / 2;
    int shift = 4 * (width & 1);
    for (int group = 0; group < groups; group++) {
      long low = word(bytes, offset + group * width);
      long high = word(bytes, offset + group * width + half) >>> shift;
      int at = from + 8 * group;
      to[at] = (int) low & mask;
      to[at + 1] = (int) (low >>>= width) & mask;
      to[at + 2] = (int) (low >>>= width) & mask;
      to[at + 3] = (int) (low >>> width) & mask;
      to[at + 4] = (int) high & mask;
      to[at + 5] = (int) (high >>>= width) & mask;
      to[at + 6] = (int) (high >>>= width) & mask;
      to[at + 7] = (int) (high >>> width) & mask;
    }
  }

  private static void unpackSingly(
      byte[] bytes, int offset, int width, int[] to, int from, int count) {
    long mask = (1L << width) - 1;
    for (int i = 0; i < count; i++) {
      int bit = i * width;
      to[from + i] = (int) (word(bytes, offset + (bit >>> 3)) >>> (bit & 7) & mask);
    }
  }
}
