package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.Crc32c;
import io.coppice.base.hash.IntHash;

/**
 * A set of 32-bit hashes that stands for a larger one: once there are more than 65,536, only those
 * are kept that end in a certain number of zero bits.
 *
 * <pre>
 *   1 byte        how many zero bits
 *   variable      count of hashes
 *   4 bytes each  hashes, in the order of the table
 * </pre>
 */
public final class HashSample extends OpenHashSet {
  private static final int MAX_SIZE = 1 << 16;
  private static final int FIRST_DEGREE = 4;
  private static final int LAST_DEGREE = 17;
  private static final int AHEAD = 128;
  private static final double HASHES = 1L << 32;

  private int[] cells = Heap.ints(1 << FIRST_DEGREE);
  private int zeroBits;

  /** An empty sample with room for so many hashes. The room shows in the order of a state. */
  public HashSample(int expected) {
    super(FIRST_DEGREE, true);
    reserve(expected);
  }

  public void add(int hash) {
    if (!kept(hash)) {
      return;
    }
    if (hash == 0) {
      if (addZero() && size() > slots() / 2) {
        overflow();
      }
      return;
    }
    int slot = place(hash) & mask();
    while (cells[slot] != 0) {
      if (cells[slot] == hash) {
        return;
      }
      slot = slot + 1 & mask();
    }
    cells[slot] = hash;
    added();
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

  @Override
  void overflow() {
    if (size() <= MAX_SIZE) {
      super.overflow();
      return;
    }
    while (size() > MAX_SIZE) {
      thin(zeroBits + 1);
    }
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
    removed(gone);
  }

  public HashSample copy() {
    HashSample copy = new HashSample(0);
    copy.sizeOf(this);
    copy.cells = Heap.copyOf(cells, cells.length);
    copy.zeroBits = zeroBits;
    return copy;
  }

  public void merge(HashSample other) {
    if (other.zeroBits > zeroBits) {
      thin(other.zeroBits);
    }
    if (other.hasZero()) {
      add(0);
    }
    for (int hash : other.cells) {
      if (hash != 0) {
        add(hash);
      }
    }
  }

  public void save(ByteWriter to) {
    to.u8(zeroBits).varUInt(size());
    if (hasZero()) {
      to.u32(0);
    }
    for (int hash : cells) {
      if (hash != 0) {
        to.u32(hash);
      }
    }
  }

  public static HashSample read(ByteReader from) {
    HashSample sample = new HashSample(0);
    sample.zeroBits = from.u8();
    if (sample.zeroBits > 31) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of uniq keeps hashes with %d zero bits, expected less than 32",
          sample.zeroBits);
    }
    int count = from.count("hashes of a state of uniq", MAX_SIZE);
    sample.reserve(count);
    for (int i = 0; i < count; i++) {
      sample.add(from.u32());
    }
    return sample;
  }

  /** About how many hashes there were. */
  public long estimate() {
    if (zeroBits == 0) {
      return size();
    }
    // The low bits are filled up, so that not all numbers are multiples of a power of two.
    long low = Crc32c.update(-1, size()) & 0xFFFFFFFFL & (1L << zeroBits) - 1;
    long about = ((long) size() << zeroBits) + low;
    // Some values share a hash.
    return Math.round(HASHES * (Math.log(HASHES) - Math.log(HASHES - about)));
  }

  public long heapBytes() {
    return 64 + 4L * cells.length;
  }

  @Override
  boolean free(int slot) {
    return cells[slot] == 0;
  }

  @Override
  int hash(int slot) {
    return place(cells[slot]);
  }

  @Override
  void move(int from, int to) {
    cells[to] = cells[from];
    cells[from] = 0;
  }

  @Override
  void grow(int slots) {
    cells = Heap.copyOf(cells, slots);
  }
}
