package io.coppice.base.bytes;

import java.util.Objects;

/** Decimal and hexadecimal digits, eight at a time. A word has the first byte lowest. Stateless. */
public final class Digits {
  /** The room that {@link #putUnsigned} needs, whatever the number. */
  public static final int ROOM_BYTES = 24;

  private static final long ONES = 0x0101010101010101L;
  private static final long HIGH_BITS = 0x8080808080808080L;
  private static final long ZEROS = '0' * ONES;
  private static final int EIGHT_DIGITS = 100_000_000;

  private static final char[] PAIRS = new char[100];

  static {
    for (int i = 0; i < PAIRS.length; i++) {
      PAIRS[i] = (char) ('0' + i / 10 | '0' + i % 10 << 8);
    }
  }

  private Digits() {}

  /** The two digits of a number below 100. */
  public static long two(int value) {
    return PAIRS[value];
  }

  /** The eight digits of a number below 10^8, with leading zeros. */
  public static long eight(int value) {
    long upper = value * 109_951_163L >>> 40;
    long fours = upper | value - 10_000 * upper << 32;
    long hundreds = fours * 10_486 >>> 20 & 0x0000007F0000007FL;
    long twos = (fours - 100 * hundreds) << 16 | hundreds;
    long tens = twos * 103 >>> 10 & 0x000F000F000F000FL;
    return (twos - 10 * tens) << 8 | tens | ZEROS;
  }

  /** Writes a number without a sign and returns its end. The bytes behind it may change. */
  public static int putUnsigned(byte[] to, int at, long value) {
    Objects.checkIndex(at, to.length - ROOM_BYTES + 1);
    if (value >= 0 && value < EIGHT_DIGITS) {
      return putLeading(to, at, (int) value);
    }
    long high = (value >>> 1) / (EIGHT_DIGITS / 2);
    int end;
    if (high < EIGHT_DIGITS) {
      end = putLeading(to, at, (int) high);
    } else {
      end = putLeading(to, at, (int) (high / EIGHT_DIGITS)) + 8;
      Memory.putLong(to, end - 8, eight((int) (high % EIGHT_DIGITS)));
    }
    Memory.putLong(to, end, eight((int) (value - high * EIGHT_DIGITS)));
    return end + 8;
  }

  private static int putLeading(byte[] to, int at, int value) {
    long digits = eight(value);
    int zeros = Long.numberOfTrailingZeros((digits ^ ZEROS) | 1L << 56) >>> 3;
    Memory.putLong(to, at, digits >>> 8 * zeros);
    return at + 8 - zeros;
  }

  /** The number that the first 1 to 8 bytes of a word spell, or -1 if one is no digit. */
  public static long parse(long word, int count) {
    long digits = (word ^ ZEROS) << 64 - 8 * count;
    if (((digits + 0x76 * ONES | digits) & HIGH_BITS) != 0) {
      return -1;
    }
    long twos = digits * 10 + (digits >>> 8) & 0x00FF00FF00FF00FFL;
    long fours = twos * 100 + (twos >>> 16) & 0x0000FFFF0000FFFFL;
    return fours * 10_000 + (fours >>> 32) & 0xFFFFFFFFL;
  }

  /**
   * The hexadecimal digits of four bytes, the lowest first. The digit for ten is {@code a} or
   * {@code A}.
   */
  public static long hex(int bytes, char ten) {
    long spread = bytes & 0xFFFFFFFFL;
    spread = (spread | spread << 16) & 0x0000FFFF0000FFFFL;
    spread = (spread | spread << 8) & 0x00FF00FF00FF00FFL;
    long digits = (spread >>> 4 | spread << 8) & 0x0F * ONES;
    return digits + ZEROS + (digits + 6 * ONES >>> 4 & ONES) * (ten - '9' - 1);
  }

  /** The four bytes of eight hexadecimal digits, the first lowest; -1 if one is no digit. */
  public static long unhex(long word) {
    long letters = between(word | ' ' * ONES, 'a', 'f');
    if ((letters | between(word, '0', '9')) != HIGH_BITS) {
      return -1;
    }
    long digits = (word & 0x0F * ONES) + 9 * (letters >>> 7);
    long bytes = (digits << 4 | digits >>> 8) & 0x00FF00FF00FF00FFL;
    bytes = (bytes | bytes >>> 8) & 0x0000FFFF0000FFFFL;
    return (bytes | bytes >>> 16) & 0xFFFFFFFFL;
  }

  /** The top bit of each byte that lies between two ASCII characters, both included. */
  public static long between(long word, int first, int last) {
    long low = word & ~HIGH_BITS;
    return (low + (128 - first) * ONES) & ~(low + (127 - last) * ONES) & ~word & HIGH_BITS;
  }
}
