package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Crc32c;
import io.coppice.expression.vector.RawBytes;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.column.Vectors;
import java.util.Arrays;

/**
 * A set of byte strings for each group, with the slots of {@link NumberSets}. The empty string is
 * the key of zeros. The strings of all groups share one array. Confined to one thread.
 */
public final class BytesSets {
  private static final int FIRST_SLOTS = 8;

  /** A key has the index of a string's first byte in its upper half, and its hash in the lower. */
  private final NumberSets keys =
      new NumberSets(NumberSets.Hashing.OWN, Long.BYTES, FIRST_SLOTS, false);

  /** The strings, each after its size in four bytes. */
  private byte[] bytes = new byte[0];

  private int used;

  /** Holds a state that is read before it is merged; null until then. */
  private BytesSets stored;

  /** Takes strings. */
  public interface Sink {
    void accept(byte[] bytes, int at, int size);
  }

  /** Makes room for so many groups. */
  public void grow(int groups) {
    keys.grow(groups);
  }

  /** How many strings a group has. */
  public int size(int group) {
    return keys.size(group);
  }

  public void add(int group, byte[] from, int at, int size) {
    if (size == 0) {
      keys.addZero(group);
    } else {
      add(group, from, at, size, hash(from, at, size));
    }
  }

  private void add(int group, byte[] from, int at, int size, int hash) {
    int mask = keys.slots(group) - 1;
    long[] cells = keys.tables.array(group);
    int start = keys.tables.start(group);
    int slot = hash & mask;
    for (long key; (key = cells[start + slot]) != 0; slot = slot + 1 & mask) {
      if ((int) key == hash && equal((int) (key >>> 32), from, at, size)) {
        return;
      }
    }
    cells[start + slot] = (long) append(from, at, size) << 32 | hash & 0xFFFFFFFFL;
    keys.added(group, mask + 1);
  }

  private int sizeAt(int string) {
    return Memory.getInt(bytes, string - Integer.BYTES);
  }

  private boolean equal(int string, byte[] from, int at, int size) {
    if (sizeAt(string) != size) {
      return false;
    }
    return size > 2 * Long.BYTES
        ? Arrays.equals(bytes, string, string + size, from, at, at + size)
        : RawBytes.word(bytes, string, string + size) == RawBytes.word(from, at, at + size)
            && (size <= Long.BYTES
                || Memory.getLong(bytes, string + size - Long.BYTES)
                    == Memory.getLong(from, at + size - Long.BYTES));
  }

  /** Returns where the string begins. */
  private int append(byte[] from, int at, int size) {
    long end = (long) used + Integer.BYTES + size;
    if (end > bytes.length) {
      Heap.taking(end > Vectors.MOST_BYTES ? Long.MAX_VALUE / 2 : 0); // no result is that long
      bytes = Heap.copyOf(bytes, (int) Math.min(Vectors.MOST_BYTES, Math.max(64, 2 * end)));
    }
    Memory.putInt(bytes, used, size);
    used = (int) end;
    System.arraycopy(from, at, bytes, used - size, size);
    return used - size;
  }

  /**
   * Short strings by CityHash, others by the checksum of their words, the last of which overlap.
   */
  private static int hash(byte[] from, int at, int size) {
    if (size < 8) {
      return (int) CityHash.cityHash64(from, at, size);
    }
    int crc = -1;
    int end = at + size;
    int place = at;
    do {
      crc = Crc32c.update(crc, Memory.getLong(from, place));
      place += 8;
    } while (place + 8 < end);
    return Crc32c.update(crc, Memory.getLong(from, end - 8));
  }

  /** Adds the strings of a group of other sets, until there are {@code most}. */
  public void merge(int group, BytesSets other, int otherGroup, long most) {
    if (other.keys.hasZero(otherGroup) && size(group) < most) {
      keys.addZero(group);
    }
    LongArena tables = other.keys.tables;
    long[] cells = tables.array(otherGroup);
    for (int at = tables.start(otherGroup), end = tables.end(otherGroup); at < end; at++) {
      int string = (int) (cells[at] >>> 32);
      if (string != 0 && size(group) < most) {
        add(group, other.bytes, string, other.sizeAt(string), (int) cells[at]);
      }
    }
  }

  /** Gives each string of a group, in the order of the table. */
  public void forEach(int group, Sink sink) {
    keys.forEach(
        group,
        key -> {
          int string = (int) (key >>> 32);
          sink.accept(bytes, string, string == 0 ? 0 : sizeAt(string));
        });
  }

  /** Appends how many strings there are, and each with its size before it. */
  public void save(int group, ByteWriter to) {
    to.varUInt(size(group));
    forEach(group, (from, at, size) -> to.varUInt(size).bytes(from, at, size));
  }

  /** Reads a state into the set of a group, which is empty. */
  public void restore(int group, ByteReader from) {
    for (int left = from.count("values of a state", from.remaining()); left > 0; left--) {
      byte[] string = from.bytes(from.count("bytes of a value", from.remaining()));
      add(group, string, 0, string.length);
    }
  }

  /** Reads a state, and {@linkplain #merge merges} it. */
  public void load(int group, ByteReader from, long most) {
    if (stored == null) {
      stored = new BytesSets();
      stored.grow(1);
    }
    stored.used = 0;
    stored.keys.empty(0);
    stored.restore(0, from);
    merge(group, stored, 0, most);
  }

  /** Forgets all strings and keeps their room. After false, the instance is of no more use. */
  public boolean clear() {
    used = 0;
    return keys.clear();
  }

  public long heapBytes() {
    return keys.heapBytes() + bytes.length + (stored == null ? 0 : stored.heapBytes());
  }
}
