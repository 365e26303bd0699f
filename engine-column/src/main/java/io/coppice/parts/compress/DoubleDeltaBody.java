package io.coppice.parts.compress;

import io.coppice.base.bytes.Memory;
import java.util.stream.IntStream;

/**
 * The body of DoubleDelta.
 *
 * <pre>
 *   offset  size  field
 *        0     1  width w of a value, bytes: 1, 2, 4 or 8
 *        1     1  s = uncompressed size mod w
 *        2     s  the first s bytes, as they are
 *      2+s     4  count of values
 *      6+s     w  the first value, if there is one
 *    6+s+w     w  the second minus the first, if there is a second
 *   6+s+2w        bits, the high bit of each byte first: one entry per further value
 * </pre>
 *
 * An entry says how the difference to the value before differs from the difference before it, both
 * modulo 2^(8w) and read as signed: d. It is {@code 0} for d = 0, else a prefix, a sign bit, and
 * |d| - 1 in the bits left:
 *
 * <pre>
 *   10     7 bits   -63 &lt; d &lt; 64
 *   110    9 bits   -255 &lt; d &lt; 256
 *   1110  12 bits   -2047 &lt; d &lt; 2048
 *   11110 32 bits   -2^31 &lt; d &lt; 2^31 - 1
 *   11111 64 bits
 * </pre>
 */
final class DoubleDeltaBody {
  /** A byte for each count of ones in a prefix, 0 to 4: the bits of the whole entry. */
  private static final long ENTRY_BITS = 1 | 9 << 8 | 12 << 16 | 16 << 24 | 37L << 32;

  private static final int SHORT_LIMIT = 2047;

  /** At d + 2046, for -2047 &lt; d &lt; 2048: the entry, above five bits with its length. */
  private static final int[] SHORT_ENTRIES =
      IntStream.rangeClosed(1 - SHORT_LIMIT, SHORT_LIMIT)
          .map(DoubleDeltaBody::shortEntry)
          .toArray();

  /** So many entries of d = 0 are decoded at once. */
  private static final int ZERO_RUN = 16;

  private DoubleDeltaBody() {}

  /** Bytes that suffice for the body of {@code size} bytes. */
  static long bound(int widthBytes, long size) {
    return 2 + 3L * widthBytes + 4 + (size / widthBytes * 69 + 7) / 8 + 8;
  }

  static int encode(int widthBytes, long source, int size, long target) {
    int skip = Widths.putStart(source, size, widthBytes, target);
    long to = target + 2 + skip;
    int count = (size - skip) / widthBytes;
    Memory.putInt(to, count);
    to += 4;
    long from = source + skip;
    if (count == 0) {
      return (int) (to - target);
    }
    long first = Widths.load(from, widthBytes);
    Widths.store(to, widthBytes, first);
    to += widthBytes;
    if (count == 1) {
      return (int) (to - target);
    }
    from += widthBytes;
    long value = Widths.load(from, widthBytes);
    Widths.store(to, widthBytes, value - first);
    to += widthBytes;
    to = putEntries(widthBytes, from + widthBytes, count - 2, value, value - first, to);
    return (int) (to - target);
  }

  /** Returns the address behind the entries. Short ones come from a table. */
  private static long putEntries(
      int widthBytes, long from, int count, long before, long deltaBefore, long to) {
    BitWriter bits = new BitWriter(to);
    int unused = 64 - 8 * widthBytes;
    long previous = before;
    long previousDelta = deltaBefore;
    for (int i = 0; i < count; i++) {
      long value = Widths.load(from + (long) i * widthBytes, widthBytes);
      long delta = value - previous;
      long change = (delta - previousDelta) << unused >> unused;
      previousDelta = delta;
      previous = value;
      if (-SHORT_LIMIT < change && change <= SHORT_LIMIT) {
        int entry = SHORT_ENTRIES[(int) change + SHORT_LIMIT - 1];
        bits.write(entry & 31, entry >>> 5);
        continue;
      }
      long sign = change >>> 63;
      long less = (change ^ -sign) + sign - 1; // |d| - 1, also for Long.MIN_VALUE
      if (Integer.MIN_VALUE < change && change < Integer.MAX_VALUE) {
        bits.write(37, 0b11110L << 32 | sign << 31 | less);
      } else {
        bits.write(6, 0b11111L << 1 | sign);
        bits.writeLong(63, less);
      }
    }
    return BitWriter.end(bits.address(), bits.oddBits());
  }

  private static int shortEntry(int change) {
    if (change == 0) {
      return 1;
    }
    int ones = -63 < change && change < 64 ? 1 : -255 < change && change < 256 ? 2 : 3;
    int head = ((1 << ones) - 1) << 2 | change >>> 31;
    int size = entryBits(ones);
    return (head << (size - ones - 2) | (Math.abs(change) - 1)) << 5 | size;
  }

  private static int entryBits(int ones) {
    return (int) (ENTRY_BITS >>> 8 * ones) & 0xff;
  }

  static void decode(long source, int sourceSize, long target, int targetSize) {
    int start = Body.start("DoubleDelta", source, sourceSize, target, targetSize, 8);
    int widthBytes = start & 0xff;
    int skip = start >>> 8;
    int count = (targetSize - skip) / widthBytes;
    int headBytes = 2 + skip + 4 + Math.min(count, 2) * widthBytes;
    Body.expect(sourceSize >= headBytes, "DoubleDelta: a body of %d bytes", sourceSize);
    int given = Memory.getInt(source + 2 + skip);
    Body.expect(given == count, "DoubleDelta: %d values, expected %d", given, count);
    if (count == 0) {
      return;
    }
    long from = source + 6 + skip;
    long to = target + skip;
    long value = Widths.load(from, widthBytes);
    Widths.store(to, widthBytes, value);
    if (count == 1) {
      return;
    }
    long delta = Widths.load(from + widthBytes, widthBytes);
    value += delta;
    to += widthBytes;
    Widths.store(to, widthBytes, value);
    readEntries(
        widthBytes,
        source + headBytes,
        sourceSize - headBytes,
        count - 2,
        value,
        delta,
        to + widthBytes);
  }

  private static void readEntries(
      int widthBytes, long from, int size, int count, long before, long deltaBefore, long target) {
    BitReader bits = new BitReader(from, size);
    long value = before;
    long delta = deltaBefore;
    long to = target;
    for (int left = count; left > 0; ) {
      long word = bits.peek();
      if (word >>> -ZERO_RUN == 0 && left >= ZERO_RUN) {
        for (int i = 0; i < ZERO_RUN; i++, to += widthBytes) {
          value += delta;
          Widths.store(to, widthBytes, value);
        }
        bits.skip(ZERO_RUN);
        left -= ZERO_RUN;
        continue;
      }
      int ones = Long.numberOfLeadingZeros(~word);
      if (ones < 5) {
        int entryBits = entryBits(ones);
        bits.skip(entryBits);
        long sign = word << (ones + 1) >> 63;
        long amount = (word << (ones + 2) >>> (ones + 2 - entryBits)) + 1;
        delta += ((amount ^ sign) - sign) & word >> 63;
      } else {
        bits.skip(6);
        long sign = word << 5 >> 63;
        delta += ((bits.readLong(63) + 1) ^ sign) - sign;
      }
      value += delta;
      Widths.store(to, widthBytes, value);
      to += widthBytes;
      left--;
    }
    BitReader.checkEnd(bits.address(), bits.unreadBits(), from + size);
  }
}
