package io.coppice.expression.vector;

import io.coppice.base.bytes.Memory;
import io.coppice.parts.expression.Values;
import java.util.Arrays;

/**
 * Arrays with a flag for each row, which say what is NULL or true, and their bitmaps. Stateless.
 */
public final class NullFlags {
  private static final long ONES = 0x0101010101010101L;

  private NullFlags() {}

  /** The bits of a bitmap as flags, inverted on request. The caller has checked its size. */
  static boolean[] ofBits(long bits, int rows, boolean inverted) {
    boolean[] flags = new boolean[rows];
    int flip = inverted ? 0xff : 0;
    for (int i = 0; i < rows >>> 3; i++) {
      long spread = ((Memory.getByte(bits + i) & 0xff) ^ flip) * ONES & 0x8040201008040201L;
      Memory.putLong(flags, i << 3, (spread + 0x7f7f7f7f7f7f7f7fL) >>> 7 & ONES);
    }
    for (int i = rows & ~7; i < rows; i++) {
      flags[i] = ((Memory.getByte(bits + (i >>> 3)) ^ flip) >> (i & 7) & 1) != 0;
    }
    return flags;
  }

  /** The flags as the words of a {@link java.util.BitSet}. */
  public static long[] words(boolean[] flags, int rows) {
    long[] words = new long[(rows + 63) >>> 6];
    for (int i = 0; i < rows; i += 8) {
      words[i >>> 6] |= (long) eight(flags, i, rows) << i;
    }
    return words;
  }

  /** The 64 flags from one on as bits. */
  static long word(boolean[] flags, int from) {
    long word = 0;
    for (int i = 0; i < Long.SIZE; i += 8) {
      word |= (Memory.getLong(flags, from + i) * 0x0102040810204080L >>> 56) << i;
    }
    return word;
  }

  /** Eight flags from one on as bits; those from {@code rows} on are 0. */
  private static int eight(boolean[] flags, int from, int rows) {
    if (from <= Math.min(rows, flags.length) - 8) {
      return (int) (Memory.getLong(flags, from) * 0x0102040810204080L >>> 56);
    }
    int bits = 0;
    for (int i = from; i < rows; i++) {
      bits |= (flags[i] ? 1 : 0) << (i - from);
    }
    return bits;
  }

  /** The flags of a column for so many rows, or null if no row is NULL. Not to be changed. */
  public static boolean[] of(Values values, int rows) {
    boolean[] nulls = values.nulls();
    if (nulls == null || (!values.constant() && nulls.length == rows)) {
      return nulls;
    }
    if (!values.constant()) {
      return Arrays.copyOf(nulls, rows);
    }
    boolean[] all = new boolean[rows];
    Arrays.fill(all, nulls[0]);
    return all;
  }

  /** The rows that are NULL in either; null stands for none. Not to be changed. */
  public static boolean[] either(boolean[] a, boolean[] b) {
    if (a == null || b == null) {
      return a == null ? b : a;
    }
    boolean[] either = a.clone();
    for (int i = 0; i < either.length; i++) {
      either[i] |= b[i];
    }
    return either;
  }

  /** The flags that {@code others}, which may be null, lacks. Not to be changed. */
  public static boolean[] without(boolean[] flags, boolean[] others) {
    if (others == null) {
      return flags;
    }
    boolean[] left = new boolean[flags.length];
    int i = 0;
    for (; i <= left.length - 8; i += 8) {
      Memory.putLong(left, i, Memory.getLong(flags, i) & ~Memory.getLong(others, i));
    }
    for (; i < left.length; i++) {
      left[i] = flags[i] && !others[i];
    }
    return left;
  }

  /** Where values are equal and not NULL, or both NULL. */
  public static boolean[] notDistinct(boolean[] equal, boolean[] nulls, boolean[] otherNulls) {
    return either(
        without(equal, either(nulls, otherNulls)),
        nulls == null || otherNulls == null ? null : both(nulls, otherNulls));
  }

  public static boolean[] not(boolean[] flags) {
    boolean[] opposite = new boolean[flags.length];
    Arrays.fill(opposite, true);
    for (int i = 0; i < opposite.length; i++) {
      opposite[i] ^= flags[i];
    }
    return opposite;
  }

  public static boolean[] both(boolean[] a, boolean[] b) {
    boolean[] both = a.clone();
    for (int i = 0; i < both.length; i++) {
      both[i] &= b[i];
    }
    return both;
  }

  /** The flags as a column of 0 and 1. */
  public static Values.Longs column(boolean[] flags, boolean constant) {
    Values.Longs column = new Values.Longs(NumberBuffer.of(flags), null);
    return constant ? column.asConstant() : column;
  }

  /**
   * The rows that are NULL in any argument, or null if there is none. The length is 1 if all are
   * constants. The result must not be changed.
   */
  public static boolean[] ofAny(Values[] args, int rows) {
    boolean[] nulls = null;
    for (Values arg : args) {
      nulls = either(nulls, of(arg, Kernel.rows(args, rows)));
    }
    return nulls;
  }

  /** Fills flags [at, at + count) from bytes in memory. Any byte but 0 sets its flag. */
  static void ofBytes(long bytes, boolean[] flags, int at, int count) {
    int i = 0;
    for (; i <= count - 8; i += 8) {
      long eight = Memory.getLong(bytes + i);
      long nonZero = eight | (eight & 0x7f7f7f7f7f7f7f7fL) + 0x7f7f7f7f7f7f7f7fL;
      Memory.putLong(flags, at + i, nonZero >>> 7 & ONES);
    }
    for (; i < count; i++) {
      flags[at + i] = Memory.getByte(bytes + i) != 0;
    }
  }

  /** Writes the first flags as the bits from {@code at} on. The bits before them stay. */
  static void appendBits(boolean[] flags, long bits, int at, int count, boolean inverted) {
    int flip = inverted ? 0xff : 0;
    int head = Math.min(count, -at & 7);
    if (head > 0) {
      int kept = Memory.getByte(bits + (at >>> 3)) & (1 << (at & 7)) - 1;
      Memory.putByte(bits + (at >>> 3), (byte) (kept | (eight(flags, 0, head) ^ flip) << (at & 7)));
    }
    for (int i = head; i < count; i += 8) {
      Memory.putByte(bits + (at + i >>> 3), (byte) (eight(flags, i, count) ^ flip));
    }
  }

  /** The flags of a buffer of them, or null if none is set. */
  public static boolean[] ifAny(NumberBuffer flags) {
    return NumberFolds.sum(flags, 0, flags.size) == 0 ? null : flags.flags;
  }

  /** How many of the first flags are set. */
  public static int count(boolean[] flags, int rows) {
    return (int) NumberFolds.sum(NumberBuffer.of(flags), 0, rows);
  }
}
