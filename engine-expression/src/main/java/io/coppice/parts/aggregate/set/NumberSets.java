package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Crc32c;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.scalar.Bits;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.NumberVectors;
import java.util.Arrays;
import java.util.function.LongConsumer;

/**
 * An open hash set for each group, in one arena. Keys have up to 32 bytes, in words of 64 bits with
 * the lowest first.
 *
 * <p>Keys lie in the slots where ClickHouse has them, because states of sets are written in the
 * order of their tables. A key is where its hash says or after that. A table grows in place when
 * more than half of it is full. A key of zeros is kept apart. Confined to one thread.
 */
public final class NumberSets {
  private static final int LARGE_SLOTS = 1 << 23;

  /** How the place of a key is found. */
  public enum Hashing {
    /** By the checksum of its bytes. */
    CHECKSUM,
    /** By its bits, mixed. */
    MIXED,
    /** By CityHash's way to make one word of several. */
    FOLDED,
    /** By its own lowest bits: it is a hash. */
    OWN
  }

  private final Hashing hashing;
  private final int width;
  private final int words;
  private final int firstSlots;
  private final boolean slow;
  private final long[] key;

  /** A group has no table until its first key comes. */
  final LongArena tables = new LongArena();

  /** For each group, twice the number of its keys, plus one if it has the key of zeros. */
  private int[] counts = new int[0];

  /** Holds a state that is read before it is merged; null until then. */
  private NumberSets stored;

  /**
   * The sets of no groups.
   *
   * @param width bytes of a key
   * @param slow whether a table grows twofold at once, not fourfold
   */
  public NumberSets(Hashing hashing, int width, int firstSlots, boolean slow) {
    this.hashing = hashing;
    this.width = width;
    this.words = (width + 7) / 8;
    this.firstSlots = firstSlots;
    this.slow = slow;
    this.key = Heap.longs(words);
  }

  /** The slots of a table that is made for so many keys. */
  static int slotsFor(int keys) {
    return keys <= 1 ? 1 : Math.multiplyExact(Integer.highestOneBit(keys - 1), 4);
  }

  /** Makes room for so many groups. */
  public void grow(int groups) {
    tables.grow(groups);
    if (groups > counts.length) {
      counts = Heap.copyOf(counts, Math.max(groups, 2 * counts.length));
    }
  }

  /** The keys of a group, that of zeros among them. */
  public int size(int group) {
    return counts[group] >>> 1;
  }

  boolean hasZero(int group) {
    return (counts[group] & 1) != 0;
  }

  void addZero(int group) {
    counts[group] += hasZero(group) ? 0 : 3;
  }

  /** The slots of a group's table, which is made if there is none. */
  int slots(int group) {
    if (tables.size(group) == 0) {
      tables.reset(group, firstSlots * words);
    }
    return tables.size(group) >>> Integer.numberOfTrailingZeros(words);
  }

  /** Adds a key of one word. */
  public void add(int group, long value) {
    if (value == 0) {
      addZero(group);
      return;
    }
    int mask = slots(group) - 1;
    long[] cells = tables.array(group);
    int start = tables.start(group);
    int slot = hashOfWord(value) & mask;
    while (cells[start + slot] != 0) {
      if (cells[start + slot] == value) {
        return;
      }
      slot = slot + 1 & mask;
    }
    cells[start + slot] = value;
    added(group, mask + 1);
  }

  /**
   * Adds the keys [from, to) of one word, cut by a mask, until the group has {@code most}. Returns
   * the index of the first that it has not taken.
   */
  int addAll(int group, long[] keys, int from, int to, long keyMask, int most) {
    int next = from;
    while (next < to && size(group) < most) {
      next = skipKnown(group, keys, next, to, keyMask);
      if (next < to) {
        add(group, keys[next++] & keyMask);
      }
    }
    return next;
  }

  /** The index of the first key that is new, or that is zero. */
  private int skipKnown(int group, long[] keys, int from, int to, long keyMask) {
    int mask = slots(group) - 1;
    long[] cells = tables.array(group);
    int start = tables.start(group);
    for (int i = from; i < to; i++) {
      long value = keys[i] & keyMask;
      int slot = hashOfWord(value) & mask;
      while (cells[start + slot] != value && cells[start + slot] != 0) {
        slot = slot + 1 & mask;
      }
      if (cells[start + slot] == 0) {
        return i;
      }
    }
    return to;
  }

  /** Adds the key at an index of an array. */
  public void add(int group, long[] from, int at) {
    if (words == 1 || isFree(from, at)) {
      add(group, from[at]);
      return;
    }
    int mask = slots(group) - 1;
    long[] cells = tables.array(group);
    int start = tables.start(group);
    int slot = hash(from, at) & mask;
    int cell = start + slot * words;
    while (!isFree(cells, cell)) {
      if (cells[cell] == from[at]
          && Arrays.equals(from, at, at + words, cells, cell, cell + words)) {
        return;
      }
      slot = slot + 1 & mask;
      cell = start + slot * words;
    }
    System.arraycopy(from, at, cells, cell, words);
    added(group, mask + 1);
  }

  /** Counts a key that was put in a free slot of a table of so many. */
  void added(int group, int slots) {
    counts[group] += 2;
    if (size(group) > slots / 2) {
      resize(group, Math.multiplyExact(slots, slow || slots >= LARGE_SLOTS ? 2 : 4));
    }
  }

  private int hashOfWord(long word) {
    return hashing == Hashing.OWN
        ? (int) word
        : hashing == Hashing.CHECKSUM
            ? Crc32c.update(-1, word)
            : (int) IntHash.murmurFinalizer(word);
  }

  private int hash(long[] from, int at) {
    if (hashing == Hashing.OWN) {
      return (int) from[at];
    }
    if (hashing == Hashing.CHECKSUM) {
      int crc = -1;
      for (int word = 0; word < words; word++) {
        crc = Crc32c.update(crc, from[at + word]);
      }
      return crc;
    }
    if (hashing == Hashing.FOLDED) {
      long low = CityHash.hash128to64(from[at], from[at + 1]);
      return (int)
          (words == 2
              ? low
              : CityHash.hash128to64(low, CityHash.hash128to64(from[at + 2], from[at + 3])));
    }
    // Of 256 bits the last 64 have no part in it, as in ClickHouse.
    long mixed = 0;
    for (int word = 0; word < Math.min(words, 3); word++) {
      mixed ^= from[at + word];
    }
    return (int) IntHash.murmurFinalizer(mixed);
  }

  private boolean isFree(long[] cells, int at) {
    long any = cells[at];
    for (int word = 1; word < words; word++) {
      any |= cells[at + word];
    }
    return any == 0;
  }

  private void reserve(int group, int keys) {
    if (slotsFor(keys) > slots(group)) {
      resize(group, slotsFor(keys));
    }
  }

  private void resize(int group, int slots) {
    int before = slots(group);
    int more = Math.multiplyExact(slots, words) - before * words;
    int end = tables.extend(group, more);
    long[] cells = tables.array(group);
    int start = tables.start(group);
    Arrays.fill(cells, end, end + more, 0);
    // Keys that were pushed round the end of the old table are after it now.
    for (int slot = 0; slot < slots; slot++) {
      if (!isFree(cells, start + slot * words)) {
        settle(cells, start, slots - 1, slot);
      } else if (slot >= before) {
        return;
      }
    }
  }

  /** Moves a key as near as it can come to where it belongs. */
  private void settle(long[] cells, int start, int mask, int slot) {
    int place = hash(cells, start + slot * words) & mask;
    while (place != slot && !isFree(cells, start + place * words)) {
      place = place + 1 & mask;
    }
    for (int word = 0; place != slot && word < words; word++) {
      cells[start + place * words + word] = cells[start + slot * words + word];
      cells[start + slot * words + word] = 0;
    }
  }

  /**
   * Adds the keys of a group of other sets of the same kind, until there are {@code most}.
   *
   * @param most {@link Long#MAX_VALUE} for no limit
   */
  public void merge(int group, NumberSets other, int otherGroup, long most) {
    if (other.size(otherGroup) == 0) {
      return;
    }
    if (most == Long.MAX_VALUE && size(group) == 0) {
      tables.truncate(group, 0);
      tables.addAll(group, other.tables, otherGroup);
      counts[group] = other.counts[otherGroup];
      return;
    }
    if (most == Long.MAX_VALUE && other.tables.size(otherGroup) > slots(group) * words) {
      reserve(group, size(group) + other.size(otherGroup));
    }
    if (other.hasZero(otherGroup) && size(group) < most) {
      addZero(group);
    }
    long[] cells = other.tables.array(otherGroup);
    int end = other.tables.end(otherGroup);
    for (int at = other.tables.start(otherGroup); at < end && size(group) < most; at += words) {
      if (!isFree(cells, at)) {
        add(group, cells, at);
      }
    }
  }

  /** Gives each key of one word, in the order of the table. */
  public void forEach(int group, LongConsumer each) {
    if (hasZero(group)) {
      each.accept(0);
    }
    long[] cells = tables.array(group);
    for (int at = tables.start(group), end = tables.end(group); at < end; at++) {
      if (cells[at] != 0) {
        each.accept(cells[at]);
      }
    }
  }

  /** Appends the keys of one word to a single list, in the order of the table. */
  public void copyKeys(int group, LongArena to) {
    int next = to.extend(0, size(group) + 1); // free slots are written too, and overwritten
    long[] keys = to.array(0);
    keys[next] = 0;
    next += counts[group] & 1;
    long[] cells = tables.array(group);
    for (int at = tables.start(group), end = tables.end(group); at < end; at++) {
      keys[next] = cells[at];
      next += (int) Bits.nonZero(cells[at]);
    }
    to.truncate(0, to.size(0) - 1);
  }

  /** Appends how many keys there are, and the keys in the order of the table. */
  public void save(int group, ByteWriter to) {
    to.varUInt(size(group));
    if (hasZero(group)) {
      to.zeros(width);
    }
    long[] cells = tables.array(group);
    for (int at = tables.start(group), end = tables.end(group); at < end; at += words) {
      if (!isFree(cells, at)) {
        for (int word = 0; word < words; word++) {
          NumberVectors.write(cells[at + word], Math.min(8, width), to);
        }
      }
    }
  }

  /** Reads a state into the set of a group, which is empty. */
  public void restore(int group, ByteReader from) {
    int count = from.count("keys of a state", from.remaining() / width);
    tables.reset(group, Math.multiplyExact(Math.max(firstSlots, slotsFor(count)), words));
    for (int i = 0; i < count; i++) {
      for (int word = 0; word < words; word++) {
        key[word] = NumberVectors.read(from, Math.min(8, width), false);
      }
      add(group, key, 0);
    }
  }

  /** Reads a state, and {@linkplain #merge merges} it. */
  public void load(int group, ByteReader from, long most) {
    if (stored == null) {
      stored = new NumberSets(hashing, width, firstSlots, slow);
      stored.grow(1);
    }
    stored.empty(0);
    stored.restore(0, from);
    merge(group, stored, 0, most);
  }

  /** Forgets the keys of a group. */
  void empty(int group) {
    counts[group] = 0;
    tables.truncate(group, 0);
  }

  /** Forgets all keys and keeps their room. After false, the instance is of no more use. */
  public boolean clear() {
    Arrays.fill(counts, 0);
    return tables.clear();
  }

  public long heapBytes() {
    return tables.heapBytes() + 4L * counts.length + (stored == null ? 0 : stored.heapBytes());
  }
}
