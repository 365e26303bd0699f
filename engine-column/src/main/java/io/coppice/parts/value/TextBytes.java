package io.coppice.parts.value;

import io.coppice.base.bytes.Digits;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.FloatText;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Objects;

/** Growing bytes of text. Confined to one thread. */
public class TextBytes {
  /** From the first of March of the year -400. */
  static final int DAYS_BEFORE_1970 = 719_468 + 146_097;

  private static final int MAX_BYTES = Integer.MAX_VALUE - 16;

  /** Up to so many bytes are copied as whole words, because a call costs more. */
  private static final int SHORT_BYTES = 32;

  private byte[] bytes;
  private int size;

  /** An empty text. */
  public TextBytes() {
    bytes = new byte[256];
  }

  /** An empty text in an array, whose contents do not matter. */
  protected TextBytes(byte[] room) {
    bytes = room;
  }

  public int size() {
    return size;
  }

  public void clear() {
    size = 0;
  }

  private void room(int more) {
    if (bytes.length - size < more) {
      grow((long) size + more);
    }
  }

  private void grow(long neededBytes) {
    if (neededBytes > MAX_BYTES) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_STRING_SIZE,
          "strings of one batch exceed 2 GiB; use smaller batches, as with a lower max_block_size");
    }
    byte[] larger = allocate((int) Math.min(MAX_BYTES, grownBytes(neededBytes)));
    System.arraycopy(bytes, 0, larger, 0, bytes.length);
    bytes = larger;
  }

  /** An array of at least this size, whose contents do not matter. */
  protected byte[] allocate(int sizeBytes) {
    return Heap.bytes(sizeBytes);
  }

  /** The size of the next array, which is at least what is needed. */
  protected long grownBytes(long neededBytes) {
    return Math.max(2L * bytes.length, neededBytes);
  }

  /**
   * Makes room for so many more bytes, and returns where they go in {@link #array()}. The caller
   * writes them and sets the new end with {@link #truncate}.
   */
  public final int reserve(int more) {
    room(more);
    return size;
  }

  /** Appends the lowest 0 to 8 bytes of a word. */
  public final void putWord(long word, int count) {
    room(Long.BYTES);
    Memory.putLong(bytes, size, word);
    size += Objects.checkIndex(count, Long.BYTES + 1);
  }

  public void put(int b) {
    room(1);
    bytes[size++] = (byte) b;
  }

  /** Appends a size or a count as a varint. */
  public final void putVarUInt(int value) {
    int rest = value;
    for (; (rest & ~0x7F) != 0; rest >>>= 7) {
      put(rest | 0x80);
    }
    put(rest);
  }

  /** Leaves room for a varint that is not known yet, and returns its place. */
  public final int beginCount() {
    put(0);
    return size - 1;
  }

  /** Writes the varint at the place that {@link #beginCount} gave. */
  public final void endCount(int place, int count) {
    int more = (31 - Integer.numberOfLeadingZeros(count | 1)) / 7;
    if (more > 0) {
      room(more);
      System.arraycopy(bytes, place + 1, bytes, place + 1 + more, size - place - 1);
    }
    int end = size + more;
    size = place;
    putVarUInt(count);
    size = end;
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
    byte[] to = bytes;
    int at = size;
    if ((offset | length | SHORT_BYTES - length) >= 0
        && offset <= from.length - SHORT_BYTES
        && at <= to.length - SHORT_BYTES) {
      Memory.putLong(to, at, Memory.getLong(from, offset));
      Memory.putLong(to, at + 8, Memory.getLong(from, offset + 8));
      Memory.putLong(to, at + 16, Memory.getLong(from, offset + 16));
      Memory.putLong(to, at + 24, Memory.getLong(from, offset + 24));
    } else {
      room(length);
      System.arraycopy(from, offset, bytes, at, length);
    }
    size = at + length;
  }

  /** Appends bytes at a raw address. */
  public void put(long address, int length) {
    room(length);
    Memory.copy(address, bytes, size, length);
    size += length;
  }

  /** Appends a number in decimal. */
  public void putLong(long value) {
    room(1 + Digits.ROOM_BYTES);
    bytes[size] = '-';
    size = Digits.putUnsigned(bytes, size + (int) (value >>> 63), Math.abs(value));
  }

  /** Appends a number without a sign in decimal. */
  public final void putUnsigned(long value) {
    room(Digits.ROOM_BYTES);
    size = Digits.putUnsigned(bytes, size, value);
  }

  /** Appends a Float64 as {@link FloatText} has it. */
  public final void putDouble(double value) {
    room(FloatText.ROOM_BYTES);
    size = FloatText.put(bytes, size, value);
  }

  /** Appends a Float32 as {@link FloatText} has it. */
  public final void putFloat(float value) {
    room(FloatText.ROOM_BYTES);
    size = FloatText.put(bytes, size, value);
  }

  /** Appends a number that is not negative, with zeros in front up to {@code width} digits. */
  public void putPadded(long value, int width) {
    if (value < 100_000_000 && width > 0 && width <= 8) {
      long digits = Digits.eight((int) value);
      int zeros =
          Math.min(8 - width, Long.numberOfTrailingZeros(digits ^ 0x3030303030303030L) >>> 3);
      putWord(digits >>> 8 * zeros, 8 - zeros);
      return;
    }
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
    int century = quarters / 146_097;
    long product = 2_939_745L * (quarters - century * 146_097 | 3);
    int ofYear = (int) ((product & 0xFFFFFFFFL) / 11_758_980);
    int late = (305 - ofYear) >>> 31;
    int year = (int) (product >>> 32) + late;
    int carry = (99 - year) >>> 31;
    int monthAndDay = 2141 * ofYear + 197_913;
    room(10);
    long years = Digits.two(century - 4 + carry) | Digits.two(year - 100 * carry) << 16;
    long month = Digits.two((monthAndDay >> 16) - 12 * late);
    Memory.putLong(bytes, size, years | month << 40 | 0x2D00002DL << 32);
    Memory.putShort(
        bytes, size + 8, (short) Digits.two(((monthAndDay & 0xFFFF) * 31_345 >>> 26) + 1));
    size += 10;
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
    putDouble(magnitude);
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

  /** Ends the text after so many bytes of its array. */
  public void truncate(int length) {
    size = Objects.checkIndex(length, bytes.length + 1);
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
