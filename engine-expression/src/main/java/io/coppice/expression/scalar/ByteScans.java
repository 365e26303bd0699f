package io.coppice.expression.scalar;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Memory;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Looks at a range {@code [from, to)} of bytes, eight at a time. A word may reach beyond the range,
 * but never beyond the array. A search that finds nothing gives {@code to}. Stateless.
 */
public final class ByteScans {
  public static final long ONES = 0x0101010101010101L;
  public static final long HIGH_BITS = 0x8080808080808080L;

  private static final byte[] HEX_DIGITS = new byte[256];

  static {
    for (int c = 0; c < HEX_DIGITS.length; c++) {
      HEX_DIGITS[c] = (byte) Character.digit(c, 16);
    }
  }

  private ByteScans() {}

  /** Eight bytes, the first lowest. Those outside the array are 0. */
  public static long word(byte[] bytes, int at) {
    return at >= 0 && at <= bytes.length - Long.BYTES
        ? Memory.getLong(bytes, at)
        : partOfWord(bytes, at);
  }

  private static long partOfWord(byte[] bytes, int at) {
    long word = 0;
    for (int i = Math.max(0, at); i < bytes.length && i - at < Long.BYTES; i++) {
      word |= (bytes[i] & 0xFFL) << 8 * (i - at);
    }
    return word;
  }

  /** The bits of the first bytes of a word; all from eight bytes on. */
  public static long mask(int count) {
    int half = 4 * Math.min(count, Long.BYTES);
    return ~(-1L << half << half);
  }

  /** Top bits, of which the lowest is that of the first byte that is 0. */
  public static long zeros(long word) {
    return (word - ONES) & ~word & HIGH_BITS;
  }

  /** The top bits of the eight bytes, as one byte. */
  public static int packed(long topBits) {
    return (int) (topBits * 0x0002040810204081L >>> 56);
  }

  /** The number of the first byte that has a bit set. */
  public static int first(long bits) {
    return Long.numberOfTrailingZeros(bits) >>> 3;
  }

  public static int indexOf(byte[] bytes, int from, int to, char wanted) {
    for (int at = from; at < to; at += Long.BYTES) {
      long found = zeros(word(bytes, at) ^ wanted * ONES);
      if (found != 0) {
        return Math.min(to, at + first(found));
      }
    }
    return to;
  }

  /** Where either of two bytes first is. */
  public static int indexOf(byte[] bytes, int from, int to, char one, char other) {
    for (int at = from; at < to; at += Long.BYTES) {
      long word = word(bytes, at);
      long found = zeros(word ^ one * ONES) | zeros(word ^ other * ONES);
      if (found != 0) {
        return Math.min(to, at + first(found));
      }
    }
    return to;
  }

  /** Where the first byte is that is not ASCII. */
  public static int endOfAscii(byte[] bytes, int from, int to) {
    for (int at = from; at < to; at += Long.BYTES) {
      long found = word(bytes, at) & HIGH_BITS;
      if (found != 0) {
        return Math.min(to, at + first(found));
      }
    }
    return to;
  }

  /** Where the first byte is that is no decimal digit. */
  public static int endOfDigits(byte[] bytes, int from, int to) {
    for (int at = from; at < to; at += Long.BYTES) {
      long found = Digits.between(word(bytes, at), '0', '9') ^ HIGH_BITS;
      if (found != 0) {
        return Math.min(to, at + first(found));
      }
    }
    return to;
  }

  /** Where the zero bytes begin that fill up a FixedString. */
  public static int startOfPadding(byte[] bytes, int from, int to) {
    for (int end = to; end > from; end -= Long.BYTES) {
      long word = word(bytes, end - Long.BYTES);
      if (word != 0) {
        return Math.max(from, end - (Long.numberOfLeadingZeros(word) >>> 3));
      }
    }
    return from;
  }

  /** Whether two ranges of a length are equal. */
  public static boolean equal(byte[] a, int aFrom, byte[] b, int bFrom, int length) {
    return ((word(a, aFrom) ^ word(b, bFrom)) & mask(length)) == 0
        && (length <= Long.BYTES
            || Arrays.equals(a, aFrom, aFrom + length, b, bFrom, bFrom + length));
  }

  public static boolean startsWith(byte[] bytes, int from, int to, byte[] prefix) {
    if (to - from < prefix.length) {
      return false;
    }
    for (int i = 0; i < prefix.length; i++) {
      if (bytes[from + i] != prefix[i]) {
        return false;
      }
    }
    return true;
  }

  /** Whether there is a byte before {@code to} at a place, and it is this one. */
  public static boolean has(byte[] bytes, int at, int to, char wanted) {
    return at < to && bytes[at] == wanted;
  }

  public static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  public static boolean isLetter(int c) {
    return (c | ' ') >= 'a' && (c | ' ') <= 'z';
  }

  /** The value of a hexadecimal digit, or -1. */
  public static int hexDigit(byte c) {
    return HEX_DIGITS[c & 0xFF];
  }

  public static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** A bit for each of 64 bytes that equals a byte, which is given eight times. */
  public static long equalBits(byte[] bytes, int from, long wanted) {
    long bits = 0;
    for (int i = 0; i < Long.SIZE; i += Long.BYTES) {
      long differences = word(bytes, from + i) ^ wanted;
      long equal = ~(((differences & ~HIGH_BITS) + ~HIGH_BITS) | differences) & HIGH_BITS;
      bits = (bits >>> 8) | ((long) packed(equal) << 56);
    }
    return bits;
  }
}
