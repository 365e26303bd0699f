package io.coppice.parts.compress;

import io.coppice.base.bytes.Memory;

/**
 * The body of Gorilla.
 *
 * <pre>
 *   offset  size  field
 *        0     1  width w of a value, bytes: 1, 2, 4 or 8
 *        1     1  s = uncompressed size mod w
 *        2     s  the first s bytes, as they are
 *      2+s     4  count of values
 *      6+s     w  the first value, if there is one
 *    6+s+w        bits, the high bit of each byte first: one entry per further value
 * </pre>
 *
 * An entry is the value xor the one before it: {@code 0} if that is 0; {@code 10} and the bits in
 * the window of the entry before, if it fits there; else {@code 11}, the count of leading zero
 * bits, the count of bits from the first to the last 1, and those bits. The two counts have 6 and 7
 * bits for w = 8, 5 and 6 for 4, 4 and 5 for 2, 3 and 4 for 1.
 */
final class GorillaBody {
  private GorillaBody() {}

  private static int leadingBits(int widthBytes) {
    return 3 + Integer.numberOfTrailingZeros(widthBytes);
  }

  /** Bytes that suffice for the body of {@code size} bytes. */
  static long bound(int widthBytes, long size) {
    return 2 + 2L * widthBytes + 4 + (size / widthBytes * (15 + 8 * widthBytes) + 7) / 8 + 8;
  }

  static int encode(int widthBytes, long source, int size, long target) {
    int skip = Widths.putStart(source, size, widthBytes, target);
    long to = target + 2 + skip;
    int count = (size - skip) / widthBytes;
    Memory.putInt(to, count);
    to += 4;
    if (count == 0) {
      return (int) (to - target);
    }
    long from = source + skip;
    Widths.store(to, widthBytes, Widths.load(from, widthBytes));
    return (int) (putEntries(widthBytes, from, count, to + widthBytes) - target);
  }

  /** Returns the address behind the entries. A value that stays in the window takes no branch. */
  private static long putEntries(int widthBytes, long from, int count, long to) {
    BitWriter bits = new BitWriter(to);
    int leadingBits = leadingBits(widthBytes);
    long previous = Widths.load(from, widthBytes);
    long outside = -1; // the bits that are not in the window
    int trailing = 0;
    int length = 0;
    for (int i = 1; i < count; i++) {
      long value = Widths.load(from + (long) i * widthBytes, widthBytes);
      long changed = value ^ previous;
      previous = value;
      int headBits = 2;
      long head = 0b10;
      if ((changed & outside) != 0) {
        trailing = Long.numberOfTrailingZeros(changed);
        length = 64 - Long.numberOfLeadingZeros(changed) - trailing;
        outside = ~(-1L >>> -length << trailing);
        headBits = 3 + 2 * leadingBits;
        head = (0b11L << leadingBits | (8 * widthBytes - trailing - length)) << (leadingBits + 1);
        head |= length;
      }
      if (headBits + length <= BitWriter.MAX_BITS) {
        long any = (changed | -changed) >> 63;
        int size = 1 + ((headBits + length - 1) & (int) any);
        bits.write(size, (head << length | changed >>> trailing) & any);
      } else if (changed == 0) {
        bits.write(1, 0);
      } else {
        bits.write(headBits, head);
        bits.writeLong(length, changed >>> trailing);
      }
    }
    return BitWriter.end(bits.address(), bits.oddBits());
  }

  static void decode(long source, int sourceSize, long target, int targetSize) {
    int start = Body.start("Gorilla", source, sourceSize, target, targetSize, 8);
    int widthBytes = start & 0xff;
    int skip = start >>> 8;
    int count = (targetSize - skip) / widthBytes;
    int headBytes = 2 + skip + 4 + Math.min(count, 1) * widthBytes;
    Body.expect(sourceSize >= headBytes, "Gorilla: a body of %d bytes", sourceSize);
    int given = Memory.getInt(source + 2 + skip);
    Body.expect(given == count, "Gorilla: %d values, expected %d", given, count);
    if (count == 0) {
      return;
    }
    long value = Widths.load(source + 6 + skip, widthBytes);
    long to = target + skip;
    Widths.store(to, widthBytes, value);
    readEntries(widthBytes, source + headBytes, sourceSize - headBytes, count, value, to);
  }

  private static void readEntries(
      int widthBytes, long from, int size, int count, long first, long to) {
    BitReader bits = new BitReader(from, size);
    int leadingBits = leadingBits(widthBytes);
    long value = first;
    int trailing = 0;
    int length = 0;
    for (int i = 1; i < count; i++) {
      long word = bits.peek();
      int headBits = 2;
      if (word >>> 62 == 0b11) {
        int leading = (int) (word << 2 >>> -leadingBits);
        length = (int) (word << (2 + leadingBits) >>> -(leadingBits + 1));
        trailing = 8 * widthBytes - leading - length;
        headBits = 3 + 2 * leadingBits;
        if (length == 0 || trailing < 0) {
          throw Body.refusal(
              "Gorilla: a window of %d bits after %d leading bits does not fit a"
                  + " value of %d bits",
              length, leading, 8 * widthBytes);
        }
      } else if (length == 0 && word < 0) {
        throw Body.refusal("Gorilla: the first window is missing");
      }
      if (headBits + length <= BitReader.MAX_BITS) {
        long any = word >> 63;
        value ^= (word << headBits >>> -length << trailing) & any;
        bits.skip(1 + ((headBits + length - 1) & (int) any));
      } else if (word >= 0) {
        bits.skip(1);
      } else {
        bits.skip(headBits);
        value ^= bits.readLong(length) << trailing;
      }
      Widths.store(to + (long) i * widthBytes, widthBytes, value);
    }
    BitReader.checkEnd(bits.address(), bits.unreadBits(), from + size);
  }
}
