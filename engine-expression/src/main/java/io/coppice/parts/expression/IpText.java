package io.coppice.parts.expression;

import io.coppice.base.bytes.Digits;
import io.coppice.parts.expression.Values.StringsBuilder;

/**
 * Reads addresses of the Internet. An instance holds the last IPv6 address, and is for one thread.
 */
final class IpText {
  private static final long MAPPED = 0xFFFFL << 32;

  /** The first and the last 64 bits. */
  long high;

  long low;

  /** The address as a number, or -1. */
  static long readIpv4(byte[] text, int from, int to) {
    long address = 0;
    int at = from;
    for (int i = 0; i < 4; i++) {
      long word = ByteScans.word(text, at);
      int count =
          Math.min(to - at, ByteScans.first(Digits.between(word, '0', '9') ^ ByteScans.HIGH_BITS));
      if (count < 1 || count > 3) {
        return -1;
      }
      int digits = ((int) word & 0x0F0F0F) << 24 - 8 * count;
      int octet = (digits & 0xFF) * 100 + (digits >>> 8 & 0xFF) * 10 + (digits >>> 16 & 0xFF);
      at += count;
      if (octet > 255 || (i < 3 ? !ByteScans.has(text, at++, to, '.') : at != to)) {
        return -1;
      }
      address = address << 8 | octet;
    }
    return address;
  }

  /** Reads an IPv6 address, or maps an IPv4 address; false if the text is neither. */
  boolean read(byte[] text, int from, int to) {
    boolean leadingGap = ByteScans.has(text, from + 1, to, ':') && text[from] == ':';
    int at = leadingGap ? from + 2 : from;
    int gap = leadingGap ? 0 : -1;
    int count = 0;
    high = 0;
    low = 0;
    while (at < to) {
      int start = at;
      int group = 0;
      for (; at < to && at - start < 4 && ByteScans.hexDigit(text[at]) >= 0; at++) {
        group = group << 4 | ByteScans.hexDigit(text[at]);
      }
      if (ByteScans.has(text, at, to, '.')) {
        long last = readIpv4(text, start, to);
        if (start == from) {
          low = MAPPED | last;
          return last >= 0;
        }
        add(last >>> 16);
        add(last & 0xFFFF);
        return last >= 0 && widen(gap, count + 2);
      }
      if (at == start || (at < to && (text[at++] != ':' || at == to))) {
        return false;
      }
      add(group);
      count++;
      if (gap < 0 && ByteScans.has(text, at, to, ':')) {
        gap = count;
        at++;
      }
    }
    return widen(gap, count);
  }

  private void add(long group) {
    high = high << 16 | low >>> 48;
    low = low << 16 | group;
  }

  /** Moves the groups before the gap to the front. */
  private boolean widen(int gap, int count) {
    if (gap < 0 || count > 7) {
      return gap < 0 && count == 8;
    }
    int keptBytes = 2 * (count - gap);
    long keptLow = low & ByteScans.mask(keptBytes);
    long keptHigh = high & ByteScans.mask(Math.max(0, keptBytes - 8));
    low ^= keptLow;
    high ^= keptHigh;
    for (int i = count; i < 8; i++) {
      add(0);
    }
    low |= keptLow;
    high |= keptHigh;
    return true;
  }

  /** Appends the 16 bytes of an address. */
  static void append(long high, long low, StringsBuilder out) {
    out.putWord(Long.reverseBytes(high), Long.BYTES);
    out.putWord(Long.reverseBytes(low), Long.BYTES);
  }

  /** The IPv6 addresses that IPv4 addresses are mapped to. */
  static Values.Strings mapped(Values addresses) {
    long[] numbers = ((Values.Longs) addresses).values();
    return TextLoops.rows(
        numbers.length,
        addresses.constant(),
        null,
        (row, out) -> append(0, MAPPED | numbers[row] & 0xFFFFFFFFL, out));
  }
}
