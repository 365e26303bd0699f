package io.coppice.base.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.hash.IntHash;
import java.util.Arrays;

/**
 * Numbers distinct longs from 0, in the order in which they first come. The layout follows the
 * widest key so far: an array indexed by keys of 16 bits, an open hash table with one word a slot
 * for keys of 32 bits, or one with two words a slot.
 *
 * <p>GROUP BY and dictionaries let the table {@linkplain #number number} their keys. A join
 * {@linkplain #put puts} numbers of its own. One thread adds keys; afterwards any thread may find
 * them.
 */
public final class LongTable {
  private static final int DIRECT_BITS = 16;
  private static final int NARROW_BITS = 32;
  private static final long NARROW = 0xFFFFFFFFL;

  /** Keys whose slots are read ahead at once. */
  private static final int AHEAD = 64;

  private static final int MAX_WORDS = Integer.MAX_VALUE - 9;

  /** {@link #finish} takes an array of up to so many elements for each key. */
  private static final int MAX_GAP = 8;

  /** The bits that keys may have in the present layout. */
  private int keyBits = DIRECT_BITS;

  /** The number plus one of each key from {@link #directFrom} on; 0 where there is none. */
  private int[] direct = new int[1];

  private long directFrom;

  /**
   * Narrow: a key in the low half, its number plus one in the high half. Wide: a key, then its
   * number plus one. An empty slot has 0 for that.
   */
  private long[] slots = new long[0];

  private int slotCount;

  /** Hashes a key. The golden ratio spreads ranges of keys without any collision. */
  private long multiplier = 0x9E3779B97F4A7C15L;

  /** Slots that searches have passed over, beyond those expected of random keys. */
  private long excess;

  private int count;

  private boolean cold;

  /** Nobody reads it; written so that what {@link #touch} reads is read. */
  @SuppressWarnings("UnusedVariable") // the write is its use
  private long touched;

  /**
   * An empty table with room to {@link #put} so many keys. It takes 28 bytes for each of many keys.
   */
  public static LongTable withRoomFor(int keys) {
    LongTable table = new LongTable();
    table.rebuild(
        Long.SIZE,
        2
            * Math.max(
                Math.min(4L * keys + 16, Threshold.TABLE_CACHED_WORDS.size() / 8), keys * 7L / 4));
    return table;
  }

  /** Says that this is one of many tables, which together do not fit the processor's caches. */
  public void expectCacheMisses() {
    cold = true;
  }

  private boolean missesCache() {
    return cold || Threshold.TABLE_CACHED_WORDS.isExceededBy(slots.length);
  }

  /** How many keys there are. */
  public int count() {
    return count;
  }

  /**
   * Numbers keys [0, {@code size}), which are those of the rows from {@code first} on.
   *
   * @param numbers takes the number of each row
   * @param fresh takes the rows whose keys are new
   * @return how many are new
   */
  public int number(long[] keys, int size, int first, int[] numbers, int[] fresh) {
    long all = unitedBits(keys, size);
    int bits = Math.max(keyBits, all >>> NARROW_BITS != 0 ? 64 : all >>> DIRECT_BITS != 0 ? 32 : 0);
    int before = count;
    if (bits == DIRECT_BITS) {
      if (all >= direct.length) {
        direct = Heap.copyOf(direct, Integer.highestOneBit((int) all | 1) * 2);
      }
      direct(keys, size, first, numbers, fresh);
      return count - before;
    }
    reserve(bits, count + (long) size);
    int step = missesCache() ? AHEAD : size;
    for (int from = 0; from < size; from += step) {
      int to = Math.min(size, from + step);
      if (missesCache()) {
        touch(keys, from, to);
      }
      if (bits == NARROW_BITS) {
        narrow(keys, from, to, first, numbers, fresh, before);
      } else {
        wide(keys, from, to, first, numbers, fresh, before);
      }
    }
    excess = Math.max(0, excess - 2L * size);
    if (excess > slots.length) {
      // These keys crowd together under this multiplier; under most others they do not.
      multiplier = IntHash.murmurFinalizer(multiplier) | 1;
      excess = 0;
      rebuild(bits, slots.length);
    }
    return count - before;
  }

  private static long unitedBits(long[] keys, int size) {
    long all = 0;
    for (int i = 0; i < size; i++) {
      all |= keys[i];
    }
    return all;
  }

  private void direct(long[] keys, int size, int first, int[] numbers, int[] fresh) {
    int[] table = direct;
    int before = count;
    int next = before;
    for (int i = 0; i < size; i++) {
      int number = table[(int) keys[i]];
      if (number == 0) {
        fresh[next - before] = first + i;
        number = ++next;
        table[(int) keys[i]] = number;
      }
      numbers[first + i] = number - 1;
    }
    count = next;
  }

  /** Reads the slots that come next: their cache misses overlap, which those of a search do not. */
  private void touch(long[] keys, int from, int to) {
    long[] table = slots;
    int doubling = keyBits == NARROW_BITS ? 0 : 1;
    long seen = 0;
    for (int i = from; i < to; i++) {
      seen += table[slot(keys[i], multiplier, slotCount) << doubling];
    }
    if (seen == 1) {
      touched = seen; // rarely, because threads share the field
    }
  }

  private void narrow(
      long[] keys, int from, int to, int first, int[] numbers, int[] fresh, int before) {
    long[] table = slots;
    int size = slotCount;
    long times = multiplier;
    int next = count;
    for (int i = from; i < to; i++) {
      long key = keys[i];
      int slot = slot(key, times, size);
      long there = table[slot];
      while ((there & NARROW) != key && there != 0) {
        slot = after(slot, 1, table);
        excess++;
        there = table[slot];
      }
      if (there == 0) {
        fresh[next++ - before] = first + i;
        there = (long) next << 32 | key;
        table[slot] = there;
      }
      numbers[first + i] = (int) (there >>> 32) - 1;
    }
    count = next;
  }

  private void wide(
      long[] keys, int from, int to, int first, int[] numbers, int[] fresh, int before) {
    long[] table = slots;
    int size = slotCount;
    long times = multiplier;
    int next = count;
    for (int i = from; i < to; i++) {
      long key = keys[i];
      int slot = slot(key, times, size) * 2;
      long number = table[slot + 1];
      while (table[slot] != key && number != 0) {
        slot = after(slot, 2, table);
        excess++;
        number = table[slot + 1];
      }
      if (number == 0) {
        fresh[next++ - before] = first + i;
        number = next;
        table[slot] = key;
        table[slot + 1] = number;
      }
      numbers[first + i] = (int) number - 1;
    }
    count = next;
  }

  /** Makes the table one for so many keys of so many bits. */
  private void reserve(int bits, long keys) {
    int words = bits == NARROW_BITS ? 1 : 2;
    long wanted = Math.max(64, Long.highestOneBit(cold ? keys * 3 / 2 : keys * 2) * 2) * words;
    if (!cold && !Threshold.TABLE_CACHED_WORDS.isReachedBy(wanted)) {
      wanted *= 2;
    }
    if (bits != keyBits || wanted > slots.length) {
      rebuild(bits, wanted);
    }
  }

  /** Moves the keys to a table of {@code wanted} words. */
  private void rebuild(int bits, long wanted) {
    int words = bits == NARROW_BITS ? 1 : 2;
    long[] old = slots;
    int oldBits = keyBits;
    Heap.taking(wanted > MAX_WORDS ? Long.MAX_VALUE / 2 : 0); // no array is that long
    slots = Heap.longs((int) wanted);
    slotCount = slots.length / words;
    keyBits = bits;
    if (oldBits == DIRECT_BITS) {
      for (int key = 0; key < direct.length; key++) {
        enter(key, direct[key]);
      }
      direct = new int[0];
    } else if (oldBits == NARROW_BITS) {
      for (long there : old) {
        enter(there & NARROW, there >>> 32);
      }
    } else {
      for (int i = 0; i < old.length; i += 2) {
        enter(old[i], old[i + 1]);
      }
    }
  }

  private void enter(long key, long numberPlusOne) {
    if (numberPlusOne == 0) {
      return;
    }
    long[] table = slots;
    if (keyBits == NARROW_BITS) {
      table[narrowSlot(key)] = numberPlusOne << 32 | key;
    } else {
      int slot = wideSlot(key);
      table[slot] = key;
      table[slot + 1] = numberPlusOne;
    }
  }

  /** The slot of a key, or the empty one where it belongs. */
  private int narrowSlot(long key) {
    long[] table = slots;
    int slot = slot(key, multiplier, slotCount);
    while ((table[slot] & NARROW) != key && table[slot] != 0) {
      slot = after(slot, 1, table);
    }
    return slot;
  }

  /** The first word of a key's slot, or of the empty one where it belongs. */
  private int wideSlot(long key) {
    long[] table = slots;
    int slot = slot(key, multiplier, slotCount) * 2;
    while (table[slot] != key && table[slot + 1] != 0) {
      slot = after(slot, 2, table);
    }
    return slot;
  }

  /**
   * Gives a key a number that is not negative, in a table that {@link #withRoomFor} has made. The
   * keys should be hashes, because this method does not notice keys that crowd together.
   *
   * @return the number that the key had, or -1
   */
  public int put(long key, int number) {
    int slot = wideSlot(key);
    int before = (int) slots[slot + 1] - 1;
    slots[slot] = key;
    slots[slot + 1] = number + 1L;
    count += before >>> 31;
    if (count > slotCount - slotCount / 4) {
      rebuild(Long.SIZE, 2L * slots.length);
    }
    return before;
  }

  /** The number of a key, or -1. */
  public int find(long key) {
    if (keyBits == Long.SIZE) {
      return (int) slots[wideSlot(key) + 1] - 1;
    }
    if (keyBits == NARROW_BITS) {
      return (int) (slots[narrowSlot(key)] >>> 32) - 1;
    }
    return findDirectly(direct, key - directFrom);
  }

  private static int findDirectly(int[] direct, long index) {
    int inside =
        (int) ((~index & (index - direct.length)) >> 63); // a branch would often be mispredicted
    return (direct[(int) index & inside] & inside) - 1;
  }

  /** Puts the numbers of keys [0, {@code size}) into {@code numbers}, with -1 for an absent key. */
  public void find(long[] keys, int size, int[] numbers) {
    if (keyBits == DIRECT_BITS) {
      int[] table = direct;
      for (int i = 0; i < size; i++) {
        numbers[i] = findDirectly(table, keys[i] - directFrom);
      }
      return;
    }
    int step = missesCache() ? AHEAD : size;
    for (int from = 0; from < size; from += step) {
      int to = Math.min(size, from + step);
      if (missesCache()) {
        touch(keys, from, to);
      }
      for (int i = from; i < to; i++) {
        numbers[i] = find(keys[i]);
      }
    }
  }

  /**
   * Reads the first slot of a key, in a table that {@link #withRoomFor} has made. A caller that
   * reads those of many keys before it searches lets their cache misses overlap.
   *
   * @return a value of no meaning, which the caller must store so that the read is not optimized
   *     away
   */
  public int readAhead(long key) {
    return (int) slots[slot(key, multiplier, slotCount) * 2];
  }

  /** Ends adding for good. Keys that lie close together move into an array. */
  public void finish() {
    int words = keyBits == NARROW_BITS ? 1 : 2;
    long min = Long.MAX_VALUE;
    long max = Long.MIN_VALUE;
    for (int at = 0; at < slots.length; at += words) {
      if (numberPlusOneAt(at) != 0) {
        min = Math.min(min, keyAt(at));
        max = Math.max(max, keyAt(at));
      }
    }
    long maxRange = Math.min((long) MAX_GAP * count + 1024, 1 << 30);
    if (min > max || Long.compareUnsigned(max - min, maxRange) >= 0) {
      return;
    }
    direct = Heap.ints((int) (max - min) + 1);
    directFrom = min;
    for (int at = 0; at < slots.length; at += words) {
      if (numberPlusOneAt(at) != 0) {
        direct[(int) (keyAt(at) - min)] = numberPlusOneAt(at);
      }
    }
    slots = new long[0];
    keyBits = DIRECT_BITS;
  }

  private long keyAt(int at) {
    return keyBits == NARROW_BITS ? slots[at] & NARROW : slots[at];
  }

  private int numberPlusOneAt(int at) {
    return (int) (keyBits == NARROW_BITS ? slots[at] >>> 32 : slots[at + 1]);
  }

  /** Forgets all keys and keeps the memory. */
  public void clear() {
    if (count > 0) {
      Arrays.fill(direct, 0);
      Arrays.fill(slots, 0);
      count = 0;
    }
  }

  public long heapBytes() {
    return 4L * direct.length + 8L * slots.length;
  }

  /** The highest bits of a hash, so that a growing table is written from one end to the other. */
  private static int slot(long key, long multiplier, int slotCount) {
    return (int) ((key * multiplier >>> 32) * slotCount >>> 32);
  }

  private static int after(int slot, int words, long[] table) {
    return slot + words == table.length ? 0 : slot + words;
  }
}
