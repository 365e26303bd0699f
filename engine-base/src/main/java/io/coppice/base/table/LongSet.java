package io.coppice.base.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import java.util.Arrays;

/**
 * An open hash set of longs, for IN. A slot has half the size of a wide one in {@link LongTable},
 * and a filter turns most absent keys away. One thread adds; afterwards any thread may look up.
 */
public final class LongSet {
  private static final int MAX_SPARSE_BITS = 1 << 21;

  private static final int FIRST_SLOTS = 16;
  private static final int AHEAD = 32;

  /** The keys; 0 marks an empty slot. */
  private long[] numbers = new long[FIRST_SLOTS];

  /**
   * Four bits for each slot of {@link #numbers}, set by a cheap hash. They stay in the processor's
   * first cache, and answer most searches for a long that is not there.
   */
  private long[] filter = new long[FIRST_SLOTS / 16];

  /** The keys other than 0. */
  private int count;

  private boolean hasZero;
  private long min = Long.MAX_VALUE;
  private long max = Long.MIN_VALUE;
  private volatile Bitmap dense;

  /** The bits that a bitmap may have for any number of keys. Threads may lose an update. */
  private int sparseBits = 1 << 16;

  @SuppressWarnings("UnusedVariable") // written so that the reads ahead are not optimized away
  private long touched;

  /** A bit for each of so many longs from the first on, and a 0 after them. */
  public record Bitmap(long[] bits, long first, long count) {
    /** 1 for a member. It needs no branch. */
    public long bit(long key) {
      long index = key - first;
      long inside = (~index & (index - count)) >> 63;
      long bit = (index & inside) | (count & ~inside);
      return bits[(int) (bit >>> 6)] >>> bit & 1;
    }
  }

  /** How many keys there are. */
  public int count() {
    return count + (hasZero ? 1 : 0);
  }

  /** Whether searches miss the processor's caches, so that {@link #readAhead} pays. */
  public boolean isLarge() {
    return Threshold.SET_CACHED_SLOTS.isExceededBy(numbers.length);
  }

  /**
   * Reads the slots of some keys. Their cache misses overlap, which those of one search after the
   * other do not.
   */
  public void readAhead(long[] keys, int from, int to) {
    long sum = 0;
    for (int i = from; i < to; i++) {
      sum += numbers[TableHashes.of(keys[i]) & (numbers.length - 1)];
    }
    if (sum == 1) {
      touched = sum; // rarely, because threads share the field
    }
  }

  /** Adds a key; false if it was there. */
  public boolean add(long key) {
    if (dense != null) {
      dense = null;
    }
    min = Math.min(min, key);
    max = Math.max(max, key);
    if (key == 0) {
      boolean added = !hasZero;
      hasZero = true;
      return added;
    }
    int slot = slotOf(numbers, key);
    if (numbers[slot] != 0) {
      return false;
    }
    numbers[slot] = key;
    mark(key);
    // A small table is kept sparse: a miss then ends at its first slot, as the processor predicts.
    if (++count > (isLarge() ? numbers.length / 8 * 5 : numbers.length / 16)) {
      grow();
    }
    return true;
  }

  private void grow() {
    long[] larger = TableSlots.doubled(numbers);
    filter = Heap.longs(larger.length / 16);
    for (long number : numbers) {
      if (number != 0) {
        mark(number);
        larger[slotOf(larger, number)] = number;
      }
    }
    numbers = larger;
  }

  /** Adds the first so many keys. */
  public void addAll(long[] keys, int keyCount) {
    if (count + (long) keyCount <= numbers.length / 2) {
      addWithoutGrowing(keys, keyCount);
      return;
    }
    for (int i = 0; i < keyCount; i++) {
      if (i % AHEAD == 0) {
        readAhead(keys, i, Math.min(keyCount, i + AHEAD));
      }
      add(keys[i]);
    }
  }

  private void addWithoutGrowing(long[] keys, int keyCount) {
    int[] first = new int[AHEAD];
    int added = 0;
    for (int from = 0; from < keyCount; from += AHEAD) {
      int size = touch(keys, from, keyCount, first);
      for (int i = 0; i < size; i++) {
        long key = keys[from + i];
        int slot = slotFrom(first[i], key);
        added += (int) (isNotZero(key) & ~isNotZero(numbers[slot]));
        numbers[slot] = key;
        mark(key);
      }
    }
    for (int i = 0; i < keyCount; i++) {
      hasZero |= keys[i] == 0;
      min = Math.min(min, keys[i]);
      max = Math.max(max, keys[i]);
    }
    count += added;
    dense = null;
  }

  /** Finds the first slots of the next keys and reads them ahead; returns how many. */
  private int touch(long[] keys, int from, int to, int[] first) {
    long[] table = numbers;
    int size = Math.min(first.length, to - from);
    long sum = 0;
    for (int i = 0; i < size; i++) {
      first[i] = TableHashes.of(keys[from + i]) & (table.length - 1);
      sum += table[first[i]];
    }
    touched = sum;
    return size;
  }

  /** As {@link #slotOf}, for keys of which many are there: only a collision takes a branch. */
  private int slotFrom(int first, long key) {
    long[] table = numbers;
    int slot = first;
    while ((isNotZero(table[slot]) & isNotZero(table[slot] ^ key)) != 0) {
      slot = (slot + 1) & (table.length - 1);
    }
    return slot;
  }

  private static long isNotZero(long value) {
    return (value | -value) >>> 63;
  }

  public boolean contains(long key) {
    if (key == 0) {
      return hasZero;
    }
    int bit = filterBit(key);
    return (filter[(bit >>> 6) & (filter.length - 1)] & 1L << bit) != 0
        && numbers[slotOf(numbers, key)] != 0;
  }

  /** The longs as a bitmap, or null if it would be much larger than the table. */
  public Bitmap dense() {
    return dense(0);
  }

  /** As {@link #dense()}, before so many searches. Many searches pay for a sparser bitmap. */
  public Bitmap dense(int searches) {
    if (dense == null && searches > 0 && sparseBits < MAX_SPARSE_BITS) {
      sparseBits = (int) Math.min(MAX_SPARSE_BITS, sparseBits + 32L * searches);
    }
    long limit = Threshold.SET_BITMAP_BITS.cap(Math.max(sparseBits, 64L * numbers.length));
    if (dense == null && min <= max && Long.compareUnsigned(max - min, limit) < 0) {
      long[] bits = Heap.longs((int) ((max - min + 1) >>> 6) + 1);
      for (long key : numbers) {
        if (key != 0) {
          bits[(int) ((key - min) >>> 6)] |= 1L << (key - min);
        }
      }
      if (hasZero) {
        bits[(int) (-min >>> 6)] |= 1L << -min;
      }
      dense = new Bitmap(bits, min, max - min + 1);
    }
    return dense;
  }

  private void mark(long key) {
    int bit = filterBit(key);
    filter[(bit >>> 6) & (filter.length - 1)] |= 1L << bit;
  }

  private static int filterBit(long key) {
    return (int) (((key ^ (key >>> 32)) * 0x9E3779B97F4A7C15L) >>> 32);
  }

  /** The slot of a key, or the empty one where it belongs. */
  private static int slotOf(long[] table, long key) {
    int mask = table.length - 1;
    int slot = TableHashes.of(key) & mask;
    while (table[slot] != 0 && table[slot] != key) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** For each of the first so many keys, whether it is there. It suits keys of which many are. */
  public boolean[] containsEach(long[] keys, int keyCount) {
    long zero = hasZero ? 1 : 0;
    int[] first = new int[AHEAD];
    boolean[] found = Heap.booleans(keyCount);
    for (int from = 0; from < keyCount; from += AHEAD) {
      int size = touch(keys, from, keyCount, first);
      for (int i = 0; i < size; i++) {
        long key = keys[from + i];
        found[from + i] =
            (isNotZero(numbers[slotFrom(first[i], key)]) | (zero & ~isNotZero(key))) != 0;
      }
    }
    return found;
  }

  /** Forgets all keys, and makes room for so many. It keeps its arrays. */
  public void clear(int keyCount) {
    int wanted = Integer.highestOneBit(Math.max(FIRST_SLOTS, keyCount)) * 4;
    if (numbers.length < wanted) {
      numbers = Heap.longs(wanted);
      filter = Heap.longs(wanted / 16);
    } else {
      Arrays.fill(numbers, 0);
      Arrays.fill(filter, 0);
    }
    count = 0;
    hasZero = false;
    min = Long.MAX_VALUE;
    max = Long.MIN_VALUE;
    dense = null;
  }

  public long heapBytes() {
    return 8L * (numbers.length + filter.length);
  }
}
