package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.table.LongSet;
import java.util.Arrays;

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
    Bounds bounds = members.bit(0) == 0 ? numbers.notedBoundsWithoutZero() : numbers.notedBounds();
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
    if (numbers.ints == null && numbers.shorts == null && numbers.bytes == null) {
      return -1;
    }
    // One loop for both steps takes twice as long, because each write waits for the last lookup.
    NumberBuffer tested = count == numbers.size ? numbers : NumberPicks.of(numbers, rows, count);
    byte[] flags = Heap.bytes((count + Long.SIZE - 1) & -Long.SIZE);
    int mask = (int) numbers.mask();
    if (tested.ints != null) {
      flag(tested.ints, (int) low, members, flags, count);
    } else if (tested.shorts != null) {
      flag(tested.shorts, mask, (int) low, members, flags, count);
    } else {
      flag(tested.bytes, mask, (int) low, members, flags, count);
    }
    Arrays.fill(flags, count, flags.length, (byte) (others ? 1 : 0));
    return keep(flags, others ? -1 : 0, rows);
  }

  /**
   * The bit at an index without a sign. The bitmap has a 0 after its last bit. The highest bits of
   * the size and the index are inverted.
   */
  private static int bit(long[] bits, int size, int index) {
    int at = Math.min(index, size) + Integer.MIN_VALUE;
    return (int) (bits[at >>> 6] >>> at) & 1;
  }

  private static int keep(byte[] flags, long flip, int[] rows) {
    int kept = 0;
    for (int first = 0; first < flags.length; first += Long.SIZE) {
      for (long word = word(flags, first) ^ flip; word != 0; word &= word - 1) {
        rows[kept++] = rows[first + Long.numberOfTrailingZeros(word)];
      }
    }
    return kept;
  }

  /** The 64 flags from one on as bits. */
  private static long word(byte[] flags, int from) {
    long word = 0;
    for (int i = 0; i < Long.SIZE; i += 8) {
      word |= (Memory.getLong(flags, from + i) * 0x0102040810204080L >>> 56) << i;
    }
    return word;
  }

  private static void flag(
      byte[] values, int mask, int low, LongSet.Bitmap members, byte[] to, int count) {
    long[] bits = members.bits();
    int first = low + Integer.MIN_VALUE;
    int size = (int) members.count() + Integer.MIN_VALUE;
    for (int i = 0; i < count; i++) {
      to[i] = (byte) bit(bits, size, (values[i] & mask) - first);
    }
  }

  private static void flag(
      short[] values, int mask, int low, LongSet.Bitmap members, byte[] to, int count) {
    long[] bits = members.bits();
    int first = low + Integer.MIN_VALUE;
    int size = (int) members.count() + Integer.MIN_VALUE;
    for (int i = 0; i < count; i++) {
      to[i] = (byte) bit(bits, size, (values[i] & mask) - first);
    }
  }

  private static void flag(int[] values, int low, LongSet.Bitmap members, byte[] to, int count) {
    long[] bits = members.bits();
    int first = low + Integer.MIN_VALUE;
    int size = (int) members.count() + Integer.MIN_VALUE;
    for (int i = 0; i < count; i++) {
      to[i] = (byte) bit(bits, size, values[i] - first);
    }
  }
}
