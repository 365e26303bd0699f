package io.coppice.base.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Arrays;

/**
 * Numbers distinct byte strings from 0, in the order in which they first come. A key is given in an
 * array or at an address, and the table keeps a copy. One thread adds; afterwards any thread may
 * find.
 */
public final class BytesTable {
  private static final int FIRST_SLOTS = 32;
  private static final int MAX_BYTES = Integer.MAX_VALUE - 8;

  /**
   * A table of up to so many slots is kept emptier, so that most searches end at their first slot.
   */
  private static final int SPARSE_SLOTS = 1 << 11;

  /** The hash of a key in the high half, and its number plus one in the low half; 0 is empty. */
  private long[] slots = new long[FIRST_SLOTS];

  /** The keys, one after the other. */
  private byte[] bytes = new byte[128];

  private int[] offsets = new int[FIRST_SLOTS / 2];
  private int count;
  private int longestSearch;

  @SuppressWarnings("UnusedVariable") // written so that the reads ahead are not optimized away
  private long touched;

  /** How many keys there are. */
  public int count() {
    return count;
  }

  /** The most slots that adding a key has passed over. Many show that keys are made to collide. */
  public int longestSearch() {
    return longestSearch;
  }

  /** The keys one after the other, until the next is added. The array must not be changed. */
  public byte[] bytes() {
    return bytes;
  }

  /**
   * Where a key begins in {@link #bytes}, and the one before it ends. The number may be {@link
   * #count}.
   */
  public int offset(int number) {
    return offsets[number];
  }

  /** The number of a key, or -1. */
  public int find(byte[] key, int from, int to) {
    return (int) slots[slotOf(key, from, to, TableHashes.of(key, from, to))] - 1;
  }

  /** The number of a key in memory, or -1. */
  public int find(long address, int size) {
    return find(address, size, TableHashes.of(address, size));
  }

  /** The number of a key in memory that was added with this hash, or -1. */
  public int find(long address, int size, int hash) {
    return (int) slots[slotOf(address, size, hash)] - 1;
  }

  /** The number of a key. A new key gets the next. */
  public int number(byte[] key, int from, int to) {
    int hash = TableHashes.of(key, from, to);
    int slot = slotOf(key, from, to, hash);
    if (slots[slot] != 0) {
      return (int) slots[slot] - 1;
    }
    reserve(to - from);
    System.arraycopy(key, from, bytes, offsets[count], to - from);
    return enter(slot, hash, to - from);
  }

  /** The number of a key in memory. A new key gets the next. */
  public int number(long address, int size) {
    int hash = TableHashes.of(address, size);
    int slot = slotOf(address, size, hash);
    return slots[slot] != 0 ? (int) slots[slot] - 1 : add(slot, address, size, hash);
  }

  /**
   * Gives a key in memory the next number, even if it is there. Only a search with this hash finds
   * it.
   */
  public int append(long address, int size, int hash) {
    return add(emptySlot(slots, hash), address, size, hash);
  }

  private int add(int slot, long address, int size, int hash) {
    reserve(size);
    Memory.copy(address, bytes, offsets[count], size);
    return enter(slot, hash, size);
  }

  /** The slot of a key, or the empty one where it belongs. */
  private int slotOf(byte[] key, int from, int to, int hash) {
    int mask = slots.length - 1;
    int slot = hash & mask;
    for (long entry = slots[slot]; entry != 0; entry = slots[slot]) {
      if ((int) (entry >>> 32) == hash && isKey((int) entry - 1, key, from, to)) {
        break;
      }
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private int slotOf(long address, int size, int hash) {
    int mask = slots.length - 1;
    int slot = hash & mask;
    for (long entry = slots[slot]; entry != 0; entry = slots[slot]) {
      if ((int) (entry >>> 32) == hash && isKey((int) entry - 1, address, size)) {
        break;
      }
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private boolean isKey(int number, byte[] key, int from, int to) {
    int start = offsets[number];
    int size = offsets[number + 1] - start;
    if (size < Long.BYTES
        && from >= 0
        && from <= key.length - Long.BYTES
        && start <= bytes.length - Long.BYTES) {
      long differing = Memory.getLong(bytes, start) ^ Memory.getLong(key, from);
      return size == to - from && (differing & ((1L << 8 * size) - 1)) == 0;
    }
    return Arrays.equals(bytes, start, start + size, key, from, to);
  }

  private boolean isKey(int number, long address, int size) {
    int start = offsets[number];
    if (offsets[number + 1] - start != size) {
      return false;
    }
    if (size < Long.BYTES) {
      for (int i = 0; i < size; i++) {
        if (bytes[start + i] != Memory.getByte(address + i)) {
          return false;
        }
      }
      return true;
    }
    int last = size - Long.BYTES;
    for (int i = 0; i < last; i += Long.BYTES) {
      if (Memory.getLong(bytes, start + i) != Memory.getLong(address + i)) {
        return false;
      }
    }
    return Memory.getLong(bytes, start + last) == Memory.getLong(address + last);
  }

  private static int emptySlot(long[] table, int hash) {
    int mask = table.length - 1;
    int slot = hash & mask;
    while (table[slot] != 0) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  /** Makes room for another key. */
  private void reserve(int size) {
    long needed = (long) offsets[count] + size;
    if (needed > bytes.length) {
      if (needed > MAX_BYTES) {
        throw EngineException.of(
            ErrorCode.MEMORY_LIMIT_EXCEEDED,
            "the keys of a hash table take %d bytes, more than the limit of 2 GiB; group or"
                + " join by shorter keys, or filter the rows",
            needed);
      }
      bytes = Heap.copyOf(bytes, (int) Math.min(MAX_BYTES, Math.max(needed, 2L * bytes.length)));
    }
    if (count + 1 == offsets.length) {
      offsets = Heap.copyOf(offsets, offsets.length * 2);
    }
  }

  /** Numbers the key that has been copied after the others. */
  private int enter(int slot, int hash, int size) {
    offsets[count + 1] = offsets[count] + size;
    longestSearch = Math.max(longestSearch, (slot - hash) & (slots.length - 1));
    slots[slot] = (long) hash << 32 | ++count;
    if (count > (slots.length <= SPARSE_SLOTS ? slots.length / 4 : slots.length / 8 * 5)) {
      long[] larger = TableSlots.doubled(slots);
      for (long entry : slots) {
        if (entry != 0) {
          larger[emptySlot(larger, (int) (entry >>> 32))] = entry;
        }
      }
      slots = larger;
    }
    return count - 1;
  }

  /** Whether searches miss the processor's caches, so that {@link #readAhead} pays. */
  public boolean isLarge() {
    return Threshold.TABLE_CACHED_SLOTS.isExceededBy(slots.length);
  }

  /**
   * Reads the slots of some hashes. Their cache misses overlap, which those of one search after the
   * other do not.
   */
  public void readAhead(int[] hashes) {
    long sum = 0;
    for (int hash : hashes) {
      sum += slots[hash & (slots.length - 1)];
    }
    if (sum == 1) {
      touched = sum; // rarely, because threads share the field
    }
  }

  /** Forgets all keys and keeps the memory. */
  public void clear() {
    if (count > 0) {
      Arrays.fill(slots, 0);
      count = 0;
      longestSearch = 0;
    }
  }

  public long heapBytes() {
    return 8L * slots.length + 4L * offsets.length + bytes.length;
  }
}
