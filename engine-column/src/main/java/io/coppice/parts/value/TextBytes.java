package io.coppice.parts.value;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;

/** Growing bytes of text. Confined to one thread. */
public class TextBytes {
  /** From the first of March of the year -400. */
  static final int DAYS_BEFORE_1970 = 719_468 + 146_097;

  private byte[] bytes = new byte[256];
  private int size;

  public int size() {
    return size;
  }

  public void clear() {
    size = 0;
  }

  private void room(int more) {
    if (bytes.length - size < more) {
      bytes = Heap.copyOf(bytes, Math.max(bytes.length * 2, Math.addExact(size, more)));
    }
  }

  public void put(int b) {
    room(1);
    bytes[size++] = (byte) b;
  }

  /** Appends ASCII text. */
  public void put(String ascii) {
    int n = ascii.length();
    room(n);
    for (int i = 0; i < n; i++) {
      bytes[size++] = (byte) ascii.charAt(i);
    }
  }

  public void put(byte[] from, int offset, int length) {
    room(length);
    System.arraycopy(from, offset, bytes, size, length);
    size += length;
  }

  /** Appends bytes at a raw address. */
  public void put(long address, int length) {
    room(length);
    Memory.copy(address, bytes, size, length);
    size += length;
  }

  /** Appends a number in decimal. */
  public void putLong(long value) {
    if (value == Long.MIN_VALUE) {
      put("-9223372036854775808");
      return;
    }
    room(20);
    long rest = value;
    if (rest < 0) {
      bytes[size++] = '-';
      rest = -rest;
    }
    int digits = 1;
    for (long bound = 10; digits < 19 && rest >= bound; bound *= 10) {
      digits++;
    }
    for (int i = size + digits - 1; i >= size; i--) {
      bytes[i] = (byte) ('0' + rest % 10);
      rest /= 10;
    }
    size += digits;
  }

  /** Appends a number that is not negative, with zeros in front up to {@code width} digits. */
  public void putPadded(long value, int width) {
    long bound = 1;
    for (int i = 1; i < width; i++) {
      bound *= 10;
      if (value < bound) {
        put('0');
      }
    }
    putLong(value);
  }

  /**
   * Appends a day of the years 0 to 9999, counted from 1970, as YYYY-MM-DD; by the equations of
   * Neri and Schneider (2022).
   */
  public void putDate(int day) {
    int quarters = 4 * (day + DAYS_BEFORE_1970) + 3;
    int ofCentury = quarters % 146_097 | 3;
    int ofYear = ofCentury % 1461 / 4;
    int late = (305 - ofYear) >>> 31;
    int year = quarters / 146_097 * 100 + ofCentury / 1461 - 400 + late;
    int monthAndDay = 2141 * ofYear + 197_913;
    room(10);
    putTwo(size, year / 100);
    putTwo(size + 2, year % 100);
    bytes[size + 4] = '-';
    putTwo(size + 5, (monthAndDay >> 16) - 12 * late);
    bytes[size + 7] = '-';
    putTwo(size + 8, (monthAndDay & 0xFFFF) / 2141 + 1);
    size += 10;
  }

  private void putTwo(int at, int value) {
    bytes[at] = (byte) ('0' + value / 10);
    bytes[at + 1] = (byte) ('0' + value % 10);
  }

  /**
   * Appends a number of up to nine digits and six behind the point, else nothing. No two such texts
   * are the same double, so it is the shortest.
   */
  public boolean putIfFewDigits(double value) {
    double magnitude = Math.abs(value);
    double millionths = Math.rint(magnitude * 1e6);
    if (millionths >= 1e15 || millionths / 1e6 != magnitude) {
      return false;
    }
    if (Double.doubleToRawLongBits(value) < 0) {
      put('-');
    }
    putLong((long) millionths / 1_000_000);
    int fraction = (int) ((long) millionths % 1_000_000);
    if (fraction > 0) {
      room(7);
      bytes[size++] = '.';
      for (; fraction > 0; fraction = fraction % 100_000 * 10) {
        bytes[size++] = (byte) ('0' + fraction / 100_000);
      }
    }
    return true;
  }

  /** False only if nothing from a place on is escaped in TSV. */
  public boolean mayNeedEscapes(int from) {
    room(Long.BYTES);
    for (int at = from; at < size; at += Long.BYTES) {
      long word = Memory.getLong(bytes, at);
      long found = EightBytes.special(word) | EightBytes.equal(word, '\'');
      if (found != 0) {
        return at + (Long.numberOfTrailingZeros(found) >>> 3) < size;
      }
    }
    return false;
  }

  /** Cuts the text to its first {@code length} bytes. */
  public void truncate(int length) {
    size = length;
  }

  public byte[] toByteArray() {
    return Arrays.copyOf(bytes, size);
  }

  /** The text as it is, for reading only; valid until the next change. */
  public byte[] array() {
    return bytes;
  }

  public void writeTo(OutputStream out) throws IOException {
    out.write(bytes, 0, size);
  }
}
