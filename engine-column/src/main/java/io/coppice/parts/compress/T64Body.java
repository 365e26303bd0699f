package io.coppice.parts.compress;

import io.coppice.base.bytes.Memory;
import java.util.Arrays;

/**
 * The body of T64.
 *
 * <pre>
 *   offset  size  field
 *        0     1  number of the type ({@link T64Type}); bit 7 set: whole bytes are transposed by bits
 *        1     s  the first s bytes, as they are; s = uncompressed size mod width of the type
 *      1+s     8  smallest value, extended to 64 bits with its sign; nothing more without values
 *      9+s     8  greatest value, likewise
 *     17+s        blocks of 64 values, the last one filled up with zeros
 * </pre>
 *
 * All values share their bits above bit n; the blocks hold the low n bits of each value as n*8
 * bytes. Where the smallest value is negative and the greatest is not, the highest of the n bits is
 * the sign. If all values are equal, n is 0 and the body ends after the greatest value.
 *
 * <p>A block holds byte 0 of the 64 values, then byte 1, and so on; the last n mod 8 bits are
 * transposed: 8 bytes with one bit of each value, per bit. In the variant {@code 'bit'} the whole
 * bytes are transposed in the same way.
 */
final class T64Body {
  /** Bytes of the smallest and the greatest value. */
  private static final int RANGE_BYTES = 16;

  /** Values of a block. */
  private static final int BLOCK = 64;

  private T64Body() {}

  /** Bytes that suffice for the body of {@code size} bytes. */
  static long bound(int widthBytes, long size) {
    return 1 + widthBytes + RANGE_BYTES + (size / widthBytes / 64 + 1) * 64 * widthBytes;
  }

  static int encode(T64Type type, boolean byBits, long first, int size, long target) {
    int widthBytes = type.widthBytes();
    int skip = size % widthBytes;
    Memory.putByte(target, (byte) (type.number() | (byBits ? 0x80 : 0)));
    Memory.copy(first, target + 1, skip);
    int count = size / widthBytes;
    if (count == 0) {
      return 1 + skip;
    }
    long source = first + skip;
    long range = target + 1 + skip;
    boolean signed = type.signed();
    long[] values = new long[BLOCK];
    long flip = 1L << (8 * widthBytes - 1);
    long order = Long.MIN_VALUE ^ (signed ? flip : 0); // makes the type's order the signed one
    long[] bounds = {Long.MAX_VALUE, Long.MIN_VALUE};
    for (int at = 0; at < count; at += BLOCK) {
      int valueCount = Math.min(BLOCK, count - at);
      Widths.load(source + (long) at * widthBytes, widthBytes, values, valueCount);
      widen(bounds, values, valueCount, order);
    }
    int unused = signed ? 64 - 8 * widthBytes : 0;
    long min = (bounds[0] ^ order) << unused >> unused;
    long max = (bounds[1] ^ order) << unused >> unused;
    Memory.putLong(range, min);
    Memory.putLong(range + 8, max);
    int bitCount = bitCount(min, max, signed);
    if (bitCount == 0) {
      return 1 + skip + RANGE_BYTES;
    }
    long to = range + RANGE_BYTES;
    for (int at = 0; at < count; at += BLOCK, to += 8L * bitCount) {
      int valueCount = Math.min(BLOCK, count - at);
      Widths.load(source + (long) at * widthBytes, widthBytes, values, valueCount);
      Arrays.fill(values, valueCount, BLOCK, 0);
      for (int shift = 0; shift < bitCount; shift += 8) {
        putPlane(values, shift, Math.min(8, bitCount - shift), byBits, to + 8L * shift);
      }
    }
    return (int) (to - target);
  }

  private static void widen(long[] bounds, long[] values, int count, long order) {
    long min = bounds[0];
    long max = bounds[1];
    for (int i = 0; i < count; i++) {
      min = Math.min(min, values[i] ^ order);
      max = Math.max(max, values[i] ^ order);
    }
    bounds[0] = min;
    bounds[1] = max;
  }

  /** Writes up to eight bits of each value of a block, from bit {@code shift} on. */
  private static void putPlane(long[] values, int shift, int bits, boolean byBits, long to) {
    for (int group = 0; group < 8; group++) {
      long word = 0;
      for (int i = 0; i < 8; i++) {
        word |= (values[8 * group + i] >>> shift & 0xff) << 8 * i;
      }
      if (bits == 8 && !byBits) {
        Memory.putLong(to + 8L * group, word);
      } else {
        word = transpose(word);
        for (int bit = 0; bit < bits; bit++, word >>>= 8) {
          Memory.putByte(to + 8L * bit + group, (byte) word);
        }
      }
    }
  }

  /** The reverse of {@link #putPlane}: sets those bits in the values. */
  private static void addPlane(long from, int shift, int bits, boolean byBits, long[] values) {
    for (int group = 0; group < 8; group++) {
      long word = 0;
      if (bits == 8 && !byBits) {
        word = Memory.getLong(from + 8L * group);
      } else {
        for (int bit = bits - 1; bit >= 0; bit--) {
          word = word << 8 | (Memory.getByte(from + 8L * bit + group) & 0xff);
        }
        word = transpose(word);
      }
      for (int i = 0; i < 8; i++) {
        values[8 * group + i] |= (word >>> 8 * i & 0xff) << shift;
      }
    }
  }

  /** Bit j of byte i becomes bit i of byte j. */
  private static long transpose(long word) {
    long swap = (word ^ word >>> 7) & 0x00AA00AA00AA00AAL;
    long pairs = word ^ swap ^ swap << 7;
    swap = (pairs ^ pairs >>> 14) & 0x0000CCCC0000CCCCL;
    long fours = pairs ^ swap ^ swap << 14;
    swap = (fours ^ fours >>> 28) & 0x00000000F0F0F0F0L;
    return fours ^ swap ^ swap << 28;
  }

  private static int bitCount(long min, long max, boolean signed) {
    if (signed && min < 0 && max >= 0) {
      long greatest = min + max >= 0 ? max : ~min;
      return 64 - Long.numberOfLeadingZeros(greatest) + 1;
    }
    return 64 - Long.numberOfLeadingZeros(min ^ max);
  }

  static void decode(long body, int bodySize, long target, int targetSize) {
    Body.expect(bodySize >= 1, "T64: an empty body");
    int first = Memory.getByte(body) & 0xff;
    boolean byBits = first >= 0x80;
    T64Type type = T64Type.ofNumber(first & 0x7f).orElse(null);
    Body.expect(type != null, "T64: type number %d", first & 0x7f);
    int widthBytes = type.widthBytes();
    int skip = targetSize % widthBytes;
    int count = targetSize / widthBytes;
    int headBytes = 1 + skip + (count == 0 ? 0 : RANGE_BYTES);
    Body.expect(bodySize >= headBytes, "T64: a body of %d bytes", bodySize);
    Memory.copy(body + 1, target, skip);
    if (count == 0) {
      return;
    }
    long start = target + skip;
    long min = Memory.getLong(body + 1 + skip);
    long max = Memory.getLong(body + 9 + skip);
    boolean signed = type.signed();
    boolean ordered = signed ? min <= max : Long.compareUnsigned(min, max) <= 0;
    Body.expect(ordered, "T64: smallest value above the greatest");
    int bitCount = bitCount(min, max, signed);
    Body.expect(bitCount <= 8 * widthBytes, "T64: %d bits in %d bytes", bitCount, widthBytes);
    long blockCount = (count + 63L) / 64;
    Body.expect(
        bodySize == headBytes + blockCount * 8 * bitCount,
        "T64: a body of %d bytes for %d values of %d bits",
        bodySize,
        count,
        bitCount);
    if (bitCount == 0) {
      for (int i = 0; i < count; i++) {
        Widths.store(start + (long) i * widthBytes, widthBytes, min);
      }
      return;
    }
    long upper = bitCount < 64 ? min >>> bitCount << bitCount : 0;
    boolean bothSigns = signed && min < 0 && max >= 0;
    long[] values = new long[BLOCK];
    long from = body + headBytes;
    for (int at = 0; at < count; at += BLOCK, from += 8L * bitCount) {
      Arrays.fill(values, bothSigns ? 0 : upper);
      for (int shift = 0; shift < bitCount; shift += 8) {
        addPlane(from + 8L * shift, shift, Math.min(8, bitCount - shift), byBits, values);
      }
      if (bothSigns) {
        extendSigns(values, 64 - bitCount);
      }
      Widths.store(start + (long) at * widthBytes, widthBytes, values, Math.min(BLOCK, count - at));
    }
  }

  private static void extendSigns(long[] values, int unused) {
    for (int i = 0; i < BLOCK; i++) {
      values[i] = values[i] << unused >> unused;
    }
  }
}
