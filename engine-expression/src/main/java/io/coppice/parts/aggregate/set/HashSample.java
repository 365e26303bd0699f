package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Crc32c;
import io.coppice.base.hash.IntHash;
import java.util.function.IntConsumer;

/**
 * A set of 32-bit hashes that stands for a larger one: once there are more than 65,536, only those
 * are kept that end in a certain number of zero bits. The hashes lie in the slots where ClickHouse
 * has them, as do the keys of {@link NumberSets}.
 *
 * <pre>
 *   1 byte        how many zero bits
 *   variable      count of hashes
 *   4 bytes each  hashes, in the order of the table
 * </pre>
 */
public final class HashSample {
  private static final int MAX_SIZE = 1 << 16;
  private static final int FIRST_DEGREE = 4;
  private static final int LAST_DEGREE = 17;
  private static final int AHEAD = 128;
  private static final double HASHES = 1L << 32;

  private int[] cells;
  private int zeroBits;
  private int size;

  /** Whether it has the hash 0, which is in no slot. */
  private boolean hasZero;

  /** An empty sample with room for so many hashes. The room shows in the order of a state. */
  public HashSample(int expected) {

    cells = Heap.ints(Math.max(1 << FIRST_DEGREE, NumberSets.slotsFor(expected)));
  }

  public void add(int hash) {
    if (!kept(hash)) {
      return;
    }
    int[] table = cells;
    if (hash == 0) {
      if (hasZero) {
        return;
      }
      hasZero = true;
    } else {
      int slot = place(hash) & table.length - 1;
      while (table[slot] != 0) {
        if (table[slot] == hash) {
          return;
        }
        slot = slot + 1 & table.length - 1;
      }
      table[slot] = hash;
    }
    if (++size > table.length / 2) {
      overflow();
    }
  }

  /** Adds the hashes of the values [from, to), which are overwritten. */
  public void addAll(long[] values, int from, int to) {
    for (int first = from; first < to; first += AHEAD) {
      int end = keepUnknown(values, first, Math.min(to, first + AHEAD));
      for (int i = first; i < end; i++) {
        add((int) values[i]);
      }
    }
  }

  /**
   * Hashes values, and drops without a branch those that are not kept or are found in their first
   * slot. Returns where the rest end.
   */
  private int keepUnknown(long[] values, int from, int to) {
    int[] table = cells;
    long dropped = (1L << zeroBits) - 1;
    int end = from;
    for (int i = from; i < to; i++) {
      int hash = (int) IntHash.murmurFinalizer(values[i]);
      long kept = (hash & dropped) - 1 >> 63;
      long differs = (table[place(hash) & table.length - 1 & (int) kept] ^ hash) & 0xFFFFFFFFL;
      long zero = (hash & 0xFFFFFFFFL) - 1;
      values[end] = hash;
      end += (int) (((-differs | zero) & kept) >>> 63);
    }
    return end;
  }

  private static int place(int hash) {
    return hash >>> 32 - LAST_DEGREE;
  }

  private boolean kept(int hash) {
    return hash >>> zeroBits << zeroBits == hash;
  }

  private void overflow() {
    if (size <= MAX_SIZE) {
      resize(2 * cells.length);
    }
    while (size > MAX_SIZE) {
      thin(zeroBits + 1);
    }
  }

  private void reserve(int hashes) {
    if (NumberSets.slotsFor(hashes) > cells.length) {
      resize(NumberSets.slotsFor(hashes));
    }
  }

  private void resize(int slots) {
    int before = cells.length;
    cells = Heap.copyOf(cells, slots);
    settle(before);
  }

  /**
   * Moves the hashes of the first slots nearer to where they belong, and then those that follow
   * without a gap. These may have been pushed round the end of the table.
   */
  private void settle(int slots) {
    int[] table = cells;
    for (int slot = 0; slot < slots; slot++) {
      if (table[slot] != 0) {
        settle(table, slot);
      }
    }
    for (int slot = slots & table.length - 1; slot < table.length && table[slot] != 0; slot++) {
      settle(table, slot);
    }
  }

  private static void settle(int[] table, int slot) {
    int hash = table[slot];
    table[slot] = 0;
    int place = place(hash) & table.length - 1;
    while (table[place] != 0) {
      place = place + 1 & table.length - 1;
    }
    table[place] = hash;
  }

  private void thin(int bits) {
    zeroBits = bits;
    int dropped = (int) ((1L << Math.min(bits, 31)) - 1);
    int gone = 0;
    for (int slot = 0; slot < cells.length; slot++) {
      int goes = -(cells[slot] & dropped) >> 31; // all ones or 0, without a branch
      cells[slot] &= ~goes;
      gone -= goes;
    }
    size -= gone;
    settle(cells.length);
  }

  public HashSample copy() {
    HashSample copy = new HashSample(0);
    copy.size = size;
    copy.hasZero = hasZero;
    copy.cells = Heap.copyOf(cells, cells.length);
    copy.zeroBits = zeroBits;
    return copy;
  }

  /** Whether it has dropped hashes. */
  public boolean isThinned() {
    return zeroBits > 0;
  }

  /** Gives each hash, in the order of the table. */
  public void forEach(IntConsumer each) {
    if (hasZero) {
      each.accept(0);
    }
    for (int hash : cells) {
      if (hash != 0) {
        each.accept(hash);
      }
    }
  }

  public void merge(HashSample other) {
    if (other.zeroBits > zeroBits) {
      thin(other.zeroBits);
    }
    if (other.hasZero) {
      add(0);
    }
    int[] hashes = other.filledCells();
    for (int i = 0; hashes[i] != 0; i++) {
      add(hashes[i]);
    }
  }

  public void save(ByteWriter to) {
    to.u8(zeroBits).varUInt(size);
    if (hasZero) {
      to.u32(0);
    }
    int[] hashes = filledCells();
    for (int i = 0; hashes[i] != 0; i++) {
      to.u32(hashes[i]);
    }
  }

  /**
   * The hashes of the table in its order, and then a 0. A branch on each slot would be
   * mispredicted.
   */
  private int[] filledCells() {
    int[] hashes = Heap.ints(size + 1);
    int count = 0;
    for (int hash : cells) {
      hashes[count] = hash;
      count += (hash | -hash) >>> 31;
    }
    return hashes;
  }

  public static HashSample read(ByteReader from) {
    int zeroBits = readZeroBits(from);
    int count = readCount(from);
    HashSample sample = new HashSample(count);
    sample.addStored(zeroBits, count, from);
    return sample;
  }

  /** Reads the first field of a state. */
  public static int readZeroBits(ByteReader from) {
    int zeroBits = from.u8();
    if (zeroBits > 31) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of uniq is damaged: it keeps hashes with %s zero bits, expected less than 32; compute the state again from the original rows",
          zeroBits);
    }
    return zeroBits;
  }

  /** Reads the second field of a state. */
  public static int readCount(ByteReader from) {
    return from.count("hashes of a state of uniq", MAX_SIZE);
  }

  /** Adds the hashes of a state, whose first two fields have been read. */
  public void addStored(int storedZeroBits, int count, ByteReader from) {
    if (storedZeroBits > zeroBits) {
      thin(storedZeroBits);
    }
    reserve(count);
    for (int i = 0; i < count; i++) {
      add(from.u32());
    }
  }

  /** About how many hashes there were. */
  public long estimate() {
    if (zeroBits == 0) {
      return size;
    }
    // The low bits are filled up, so that not all numbers are multiples of a power of two.
    long low = Crc32c.update(-1, size) & 0xFFFFFFFFL & (1L << zeroBits) - 1;
    long about = ((long) size << zeroBits) + low;
    // Some values share a hash.
    return Math.round(HASHES * (Math.log(HASHES) - Math.log(HASHES - about)));
  }

  public long heapBytes() {
    return 64 + 4L * cells.length;
  }
}
