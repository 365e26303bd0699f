package io.coppice.expression.vector;

import io.coppice.base.table.LongSet;

/**
 * Narrows a selection to the rows whose integers are in a bitmap, as {@link NumberTests} does for a
 * range. Stateless.
 */
public final class BitmapTests {
  private BitmapTests() {}

  /**
   * Keeps the members, or else all others.
   *
   * @return how many rows pass; -1 unless the integers and the members fit into 32 bits
   */
  public static int select(
      NumberBuffer numbers, LongSet.Bitmap members, boolean others, int[] rows, int count) {
    Bounds bounds = numbers.notedBounds();
    long last = members.first() + members.count() - 1;
    if (bounds != null && (bounds.max() < members.first() || bounds.min() > last)) {
      return others ? count : 0;
    }
    long low = members.first() - numbers.base;
    long min = numbers.layout == NumberBuffer.UINT32 ? 0 : Integer.MIN_VALUE;
    // Within one range of 2^32 numbers, a distance that wraps round belongs to no member.
    if (members.count() > Integer.MAX_VALUE
        || low < min
        || low > min + (1L << 32) - members.count()) {
      return -1;
    }
    int mask = (int) numbers.mask();
    int flip = others ? 1 : 0;
    if (numbers.ints != null) {
      return select(numbers.ints, members, (int) low, flip, rows, count);
    } else if (numbers.shorts != null) {
      return select(numbers.shorts, mask, members, (int) low, flip, rows, count);
    }
    return numbers.bytes == null
        ? -1
        : select(numbers.bytes, mask, members, (int) low, flip, rows, count);
  }

  /** The bit at an index without a sign. The bitmap has a 0 after its last bit. */
  private static int bit(long[] bits, int size, int index) {
    int at = Math.min(index + Integer.MIN_VALUE, size + Integer.MIN_VALUE) + Integer.MIN_VALUE;
    return (int) (bits[at >>> 6] >>> at) & 1;
  }

  private static int select(
      byte[] values, int mask, LongSet.Bitmap members, int low, int flip, int[] rows, int count) {
    long[] bits = members.bits();
    int size = (int) members.count();
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += bit(bits, size, (values[row] & mask) - low) ^ flip;
    }
    return kept;
  }

  private static int select(
      short[] values, int mask, LongSet.Bitmap members, int low, int flip, int[] rows, int count) {
    long[] bits = members.bits();
    int size = (int) members.count();
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += bit(bits, size, (values[row] & mask) - low) ^ flip;
    }
    return kept;
  }

  private static int select(
      int[] values, LongSet.Bitmap members, int low, int flip, int[] rows, int count) {
    long[] bits = members.bits();
    int size = (int) members.count();
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int row = rows[i];
      rows[kept] = row;
      kept += bit(bits, size, values[row] - low) ^ flip;
    }
    return kept;
  }
}
