package io.coppice.base.sort;

import io.coppice.base.bytes.Memory;

/**
 * Strings in memory as words for {@link MultiKeySort}, in ascending order. The word of a level has
 * seven bytes of a string, and then says how many are left. Valid while the memory is unchanged.
 *
 * @param data the address of the bytes
 * @param offsets the address of their 32-bit offsets, or 0 for strings of one size
 * @param stride the size of each string if there are no offsets
 */
public record StringWords(long data, long offsets, int stride) {
  /** Strings that are equal for so many words are compared whole. */
  public static final int MAX_LEVELS = 32;

  /** The last byte of a word, if the string goes on. */
  public static final int CONTINUED = 9;

  /** Whether a string ends in this word. */
  public static boolean isLast(long word) {
    return (word & 0xFF) != CONTINUED;
  }

  /** The word of a row whose earlier words are not the last. */
  public long word(int level, int row) {
    long start = offsets == 0 ? (long) row * stride : Memory.getInt(offsets + row * 4L);
    long end = offsets == 0 ? start + stride : Memory.getInt(offsets + row * 4L + 4);
    start += level * 7L;
    long left = end - start;
    if (left >= 8) {
      return (Long.reverseBytes(Memory.getLong(data + start)) & ~0xFFL | CONTINUED)
          ^ Long.MIN_VALUE;
    }
    long word = left + 1;
    for (int i = 0; i < left; i++) {
      word |= (Memory.getByte(data + start + i) & 0xFFL) << 56 - 8 * i;
    }
    return word ^ Long.MIN_VALUE;
  }

  /**
   * The next level at which {@code rows[from, to)} may differ. They are equal at this one and go
   * on.
   */
  public int nextLevel(int level, int[] rows, int from, int to) {
    if (offsets == 0) {
      return level + 1;
    }
    long first = data + Memory.getInt(offsets + rows[from] * 4L);
    int common = Integer.MAX_VALUE;
    int known = (level + 1) * 7;
    for (int i = from; i < to && common >= known + 7; i++) {
      int start = Memory.getInt(offsets + rows[i] * 4L);
      int end = Math.min(common, Memory.getInt(offsets + rows[i] * 4L + 4) - start);
      common = known;
      while (common + 8 <= end
          && Memory.getLong(first + common) == Memory.getLong(data + start + common)) {
        common += 8;
      }
      while (common < end
          && Memory.getByte(first + common) == Memory.getByte(data + start + common)) {
        common++;
      }
    }
    return common / 7;
  }
}
