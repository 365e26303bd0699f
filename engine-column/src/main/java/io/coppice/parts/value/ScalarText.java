package io.coppice.parts.value;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Memory;
import java.util.Arrays;

/**
 * Appends decimals, dates, times and addresses as ClickHouse prints them. {@link ValuePrinter} and
 * the functions share it. Stateless.
 */
public final class ScalarText {
  // ClickHouse prints what lies outside the years 0 to 9999 as their first or last day.
  private static final long FIRST_DAY = -719_528;
  private static final long LAST_DAY = 2_932_896;
  private static final int DAY_SECONDS = 86_400;
  private static final int EIGHT_DIGITS = 100_000_000;

  private ScalarText() {}

  /** A decimal without the zeros at the end of its fraction. */
  public static void decimal(long unscaled, int scale, TextBytes to) {
    int start = to.size() + (int) (unscaled >>> 63);
    to.putLong(unscaled);
    placePoint(start, scale, to);
  }

  /** A little-endian integer or decimal of 16 or 32 bytes. The caller has checked the range. */
  static void wide(long address, int widthBytes, boolean signed, int scale, TextBytes to) {
    long w0 = Memory.getLong(address);
    long w1 = Memory.getLong(address + 8);
    long w2 = widthBytes > 16 ? Memory.getLong(address + 16) : signed ? w1 >> 63 : 0;
    long w3 = widthBytes > 16 ? Memory.getLong(address + 24) : w2;
    if (signed && w3 < 0) {
      to.put('-');
      w3 = (w0 | w1 | w2) == 0 ? -w3 : ~w3;
      w2 = (w0 | w1) == 0 ? -w2 : ~w2;
      w1 = w0 == 0 ? -w1 : ~w1;
      w0 = -w0;
    }
    int start = to.size();
    magnitude(w3, w2, w1, w0, to);
    placePoint(start, scale, to);
  }

  /** Divides by 10^8 until one word is left. */
  private static void magnitude(long w3, long w2, long w1, long w0, TextBytes to) {
    if ((w3 | w2 | w1) == 0) {
      to.putUnsigned(w0);
      return;
    }
    long q3 = quotient(0, w3);
    long q2 = quotient(w3 - q3 * EIGHT_DIGITS, w2);
    long q1 = quotient(w2 - q2 * EIGHT_DIGITS, w1);
    long q0 = quotient(w1 - q1 * EIGHT_DIGITS, w0);
    magnitude(q3, q2, q1, q0, to);
    to.putWord(Digits.eight((int) (w0 - q0 * EIGHT_DIGITS)), 8);
  }

  private static long quotient(long remainder, long word) {
    long upper = remainder << 32 | word >>> 32;
    long lower = upper % EIGHT_DIGITS << 32 | word & 0xFFFFFFFFL;
    return upper / EIGHT_DIGITS << 32 | lower / EIGHT_DIGITS;
  }

  /** Makes a fraction of the last {@code scale} of the digits from {@code start} on. */
  private static void placePoint(int start, int scale, TextBytes to) {
    int end = to.reserve(scale + 2);
    byte[] text = to.array();
    int point = end - scale;
    while (end > Math.max(start, point) && text[end - 1] == '0') {
      end--;
    }
    if (end == start) {
      end++; // zero
    } else if (point <= start) {
      int distance = start - point + 2;
      System.arraycopy(text, start, text, start + distance, end - start);
      Arrays.fill(text, start, start + distance, (byte) '0');
      text[start + 1] = '.';
      end += distance;
    } else if (end > point) {
      System.arraycopy(text, point, text, point + 1, end++ - point);
      text[point] = '.';
    }
    to.truncate(end);
  }

  /** A day that is counted from 1970. */
  public static void date(long day, TextBytes to) {
    to.putDate((int) Math.max(FIRST_DAY, Math.min(LAST_DAY, day)));
  }

  /** The date and the time of a second since 1970, with a character between them. */
  public static void dateTime(long second, ZoneOffsets zone, char between, TextBytes to) {
    long local = second >>> 33 == 0 ? second + zone.at(second) : localWithinYears(second, zone);
    long since = local - FIRST_DAY * DAY_SECONDS;
    long days = since / DAY_SECONDS;
    to.putDate((int) (days + FIRST_DAY));
    to.put(between);
    timeOfDay((int) (since - days * DAY_SECONDS), to);
  }

  private static long localWithinYears(long second, ZoneOffsets zone) {
    long within =
        Math.max((FIRST_DAY - 2) * DAY_SECONDS, Math.min((LAST_DAY + 2) * DAY_SECONDS, second));
    return Math.max(
        FIRST_DAY * DAY_SECONDS,
        Math.min((LAST_DAY + 1) * DAY_SECONDS - 1, within + zone.at(within)));
  }

  /** Hours, minutes and seconds of less than 1000 hours. */
  public static void timeOfDay(int seconds, TextBytes to) {
    int hours = seconds / 3600;
    int rest = seconds - 3600 * hours;
    int minutes = rest * 4370 >>> 18;
    if (hours >= 100) {
      to.put('0' + hours / 100);
      hours %= 100;
    }
    to.putWord(
        Digits.two(hours)
            | Digits.two(minutes) << 24
            | Digits.two(rest - 60 * minutes) << 48
            | ':' * 0x0000010000010000L,
        8);
  }

  /** A UUID of its two halves. */
  public static void uuid(long high, long low, TextBytes to) {
    long dash = '-';
    long second = hex((int) high);
    long third = hex((int) (low >>> 32));
    to.putWord(hex((int) (high >>> 32)), 8);
    to.putWord(dash | second << 8, 5);
    to.putWord(dash | second >>> 32 << 8, 5);
    to.putWord(dash | third << 8, 5);
    to.putWord(dash | third >>> 32 << 8, 5);
    to.putWord(hex((int) low), 8);
  }

  private static long hex(int value) {
    return Digits.hex(Integer.reverseBytes(value), 'a');
  }

  /** The four numbers of an IPv4 address. */
  public static void ipv4(int address, TextBytes to) {
    int at = to.reserve(16);
    byte[] text = to.array();
    for (int shift = 24; shift >= 0; shift -= 8) {
      int octet = Octets.TEXTS[address >>> shift & 0xFF];
      Memory.putInt(text, at, octet);
      at += 4 - (Integer.numberOfLeadingZeros(octet) >>> 3);
    }
    to.truncate(at - 1);
  }

  /** The digits of each byte, with a dot behind them. */
  private static final class Octets {
    static final int[] TEXTS = new int[256];

    static {
      for (int i = 0; i < TEXTS.length; i++) {
        int zeros = i < 10 ? 2 : i < 100 ? 1 : 0;
        TEXTS[i] = ((int) (Digits.eight(i) >>> 40) | '.' << 24) >>> 8 * zeros;
      }
    }
  }

  /**
   * An IPv6 address of its first and its last 64 bits. The first longest run of zeros is left out.
   */
  public static void ipv6(long high, long low, TextBytes to) {
    if (high == 0 && (low >>> 32 == 0xFFFF || (low >>> 32 == 0 && low >>> 16 != 0))) {
      to.put(low >>> 32 == 0 ? "::" : "::ffff:");
      ipv4((int) low, to);
      return;
    }
    int zeros = 0;
    for (int i = 0; i < 8; i++) {
      zeros |= (group(high, low, i) - 1) >>> 31 << i;
    }
    int gap = 8;
    int gapEnd = 8;
    for (int runs = zeros & zeros >>> 1, length = 2; runs != 0; runs &= runs >>> 1, length++) {
      gap = Integer.numberOfTrailingZeros(runs);
      gapEnd = gap + length;
    }
    groups(high, low, 0, gap, to);
    if (gap < 8) {
      to.putWord(':' << 8 | ':', 2);
      groups(high, low, gapEnd, 8, to);
    }
  }

  private static int group(long high, long low, int index) {
    return (int) ((index < 4 ? high : low) >>> 48 - 16 * (index & 3)) & 0xFFFF;
  }

  private static void groups(long high, long low, int from, int end, TextBytes to) {
    for (int i = from; i < end; i++) {
      int group = group(high, low, i);
      int count = 8 - (Integer.numberOfLeadingZeros(group | 1) >>> 2);
      to.putWord(
          hex(group) >>> 64 - 8 * count | (long) ':' << 8 * count, i + 1 < end ? count + 1 : count);
    }
  }
}
