package io.coppice.parts.value;

import io.coppice.base.bytes.Memory;

/** Looks at eight bytes of text at once, the first in the lowest bits. Stateless. */
public final class EightBytes {
  private static final long EACH = 0x0101010101010101L;
  private static final long LOW = 0x7F * EACH;

  private EightBytes() {}

  /** The top bit of each byte that is this ASCII character. */
  public static long equal(long word, char wanted) {
    long other = word ^ wanted * EACH;
    return ~((other & LOW) + LOW | other | LOW);
  }

  /**
   * The top bit of each byte that is a backslash or below 16, as tabs and the ends of lines are.
   */
  public static long special(long word) {
    return equal(word & 0xF0 * EACH, '\0') | equal(word, '\\');
  }

  /** A bit for each special one of 64 bytes, which must all be in the array. */
  public static long specialOf64(byte[] bytes, int from) {
    long bits = 0;
    for (int i = 0; i < Long.SIZE; i += Long.BYTES) {
      bits |= (special(Memory.getLong(bytes, from + i)) * 0x0002040810204081L >>> 56) << i;
    }
    return bits;
  }
}
