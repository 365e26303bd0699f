package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.base.duty.Cancellation;
import io.coppice.parts.aggregate.values.LongArena;
import io.coppice.parts.aggregate.values.ValueLongs;
import java.util.Arrays;

/**
 * For each group its distinct values, in the order in which they came, each with some counters.
 *
 * <p>An entry is the counters and then the {@linkplain ValueLongs encoded value}. It is named by
 * its index in {@code array(group)}, which is valid until the group's entries change. A group with
 * more than a few entries also has a hash table of their places. Confined to one thread.
 */
public final class ValueCounters {
  /** So many entries are searched one by one. */
  private static final int MAX_UNINDEXED = 3;

  /** Tables below this size grow fourfold. */
  private static final int SMALL_TABLE = 256;

  /** Rows whose slots are read ahead at once. */
  private static final int AHEAD = 64;

  private final ValueLongs encoding;
  private final int counters;
  private final LongArena entries = new LongArena();

  /** A slot has a hash in its upper half, and one more than the entry's offset in the lower. */
  private final LongArena tables = new LongArena();

  private int[] sizes = new int[0];

  /** Written so that the JIT keeps the reads of {@link #touch}. */
  @SuppressWarnings("UnusedVariable") // the write is its use
  private long touched;

  /** Each value has so many counters. */
  public ValueCounters(ValueLongs encoding, int counters) {
    this.encoding = encoding;
    this.counters = counters;
  }

  /** Makes room for so many groups. */
  public void grow(int groups) {
    entries.grow(groups);
    tables.grow(groups);
    if (groups > sizes.length) {
      sizes = Heap.copyOf(sizes, Math.max(groups, 2 * sizes.length));
    }
  }

  /** How many values a group has. */
  public int size(int group) {
    return sizes[group];
  }

  public long[] array(int group) {
    return entries.array(group);
  }

  /** The first entry of a group. */
  public int start(int group) {
    return entries.start(group);
  }

  /** The index after the last entry of a group. */
  public int end(int group) {
    return entries.end(group);
  }

  /** The entry after one. */
  public int next(long[] array, int entry) {
    return entry + counters + encoding.length(array, entry + counters);
  }

  /** All entries of a group. */
  public int[] entries(int group) {
    int[] all = Heap.ints(sizes[group]);
    long[] array = array(group);
    for (int i = 0, entry = start(group); i < all.length; i++, entry = next(array, entry)) {
      all[i] = entry;
    }
    return all;
  }

  /** The entry of the value at an index of an array, or -1. */
  public int find(int group, long[] value, int at) {
    long[] array = array(group);
    int start = start(group);
    int mask = tables.size(group) - 1;
    if (mask < 0) {
      for (int entry = start, end = end(group); entry < end; entry = next(array, entry)) {
        if (encoding.equal(array, entry + counters, value, at)) {
          return entry;
        }
      }
      return -1;
    }
    return probe(tables.array(group), tables.start(group), mask, array, start, value, at);
  }

  private int probe(
      long[] table, int base, int mask, long[] array, int start, long[] value, int at) {
    int hash = encoding.hash(value, at);
    for (int slot = hash & mask; table[base + slot] != 0; slot = slot + 1 & mask) {
      long there = table[base + slot];
      int entry = start + (int) there - 1;
      if ((int) (there >>> 32) == hash && encoding.equal(array, entry + counters, value, at)) {
        return entry;
      }
    }
    return -1;
  }

  /** Adds a value that the group does not have, and returns its entry. Its counters are 0. */
  public int add(int group, long[] value, int at) {
    int length = encoding.length(value, at);
    int entry = entries.extend(group, counters + length);
    long[] array = array(group);
    for (int i = 0; i < counters + length; i++) {
      array[entry + i] = i < counters ? 0 : value[at + i - counters];
    }
    int size = ++sizes[group];
    int slots = tables.size(group);
    if (size <= slots / 2) {
      index(group, entry, entry + 1);
    } else if (size > MAX_UNINDEXED || slots > 0) {
      reindex(group, Math.multiplyExact(Math.max(4, slots), slots < SMALL_TABLE ? 4 : 2));
    }
    return entry;
  }

  /** The entry of a value, which is added if it is new. */
  public int enter(int group, long[] value, int at) {
    int entry = find(group, value, at);
    return entry >= 0 ? entry : add(group, value, at);
  }

  /**
   * Adds the weights of rows to the first counters of their values, up to a row whose value is new
   * or whose group has no table. Returns that row, or {@code to}.
   *
   * @param values has the value of each row at its {@link ValueLongs#start}
   * @param weights null if each is 1
   */
  public int countKnown(int[] groups, long[] values, long[] weights, int from, int to) {
    int group = -1;
    long[] array = null;
    long[] table = null;
    int start = 0;
    int base = 0;
    int mask = -1;
    for (int row = from; row < to; row++) {
      if (groups[row] < 0) {
        continue;
      }
      if (groups[row] != group) {
        group = groups[row];
        array = array(group);
        start = start(group);
        table = tables.array(group);
        base = tables.start(group);
        mask = tables.size(group) - 1;
      }
      int entry =
          mask < 0 ? -1 : probe(table, base, mask, array, start, values, encoding.start(row));
      if (entry < 0) {
        return row;
      }
      array[entry] += weights == null ? 1 : weights[row];
    }
    return to;
  }

  /** Adds the weights of all rows, given as to {@link #countKnown}. */
  public void countAll(int[] groups, long[] values, long[] weights, int rows) {
    boolean large = Threshold.STATE_CACHED_BYTES.isExceededBy(tables.heapBytes());
    for (int from = 0, to; from < rows; from = to) {
      to = large ? Math.min(rows, from + AHEAD) : rows;
      if (large) {
        touch(groups, values, from, to);
      }
      for (int row = from; (row = countKnown(groups, values, weights, row, to)) < to; row++) {
        int group = groups[row];
        int at = encoding.start(row);
        int entry = tables.size(group) > 0 ? add(group, values, at) : enter(group, values, at);
        array(group)[entry] += weights == null ? 1 : weights[row];
      }
    }
  }

  /** Reads the slots that come next: their cache misses overlap, which those of a search do not. */
  private void touch(int[] groups, long[] values, int from, int to) {
    long seen = 0;
    for (int row = from; row < to; row++) {
      int group = groups[row];
      if (group >= 0 && tables.size(group) > 0) {
        int slot = encoding.hash(values, encoding.start(row)) & tables.size(group) - 1;
        seen += tables.array(group)[tables.start(group) + slot];
      }
    }
    touched = seen;
  }

  /** Adds to the first counter of a value, which is added if it is new. */
  public void count(int group, long[] value, int at, long count) {
    int entry = enter(group, value, at);
    array(group)[entry] += count;
  }

  private void reindex(int group, int slots) {
    tables.reset(group, slots);
    index(group, start(group), end(group));
  }

  /** Puts the entries that begin in [from, to) into the table. */
  private void index(int group, int from, int to) {
    long[] array = array(group);
    int start = start(group);
    long[] table = tables.array(group);
    int base = tables.start(group);
    int mask = tables.size(group) - 1;
    for (int entry = from; entry < to; entry = next(array, entry)) {
      int hash = encoding.hash(array, entry + counters);
      int slot = hash & mask;
      while (table[base + slot] != 0) {
        slot = slot + 1 & mask;
      }
      table[base + slot] = (long) hash << 32 | entry - start + 1;
    }
  }

  /** Keeps only some entries of a group, which are given in ascending order. */
  public void retain(int group, int[] kept) {
    long[] array = array(group);
    int end = start(group);
    for (int entry : kept) {
      int length = next(array, entry) - entry;
      System.arraycopy(array, entry, array, end, length);
      end += length;
    }
    entries.truncate(group, end - start(group));
    sizes[group] = kept.length;
    if (tables.size(group) > 0) {
      reindex(group, tables.size(group));
    }
  }

  /**
   * Adds the values and counters of another instance, which stays as it is.
   *
   * @param groups for each group of the other its group here, or -1
   */
  public void merge(ValueCounters other, int[] groups) {
    for (int i = 0; i < groups.length; i++) {
      int group = groups[i];
      if (group < 0) {
        continue;
      }
      Cancellation.spend(other.entries.size(i));
      if (sizes[group] == 0) {
        sizes[group] = other.sizes[i];
        entries.addAll(group, other.entries, i);
        tables.truncate(group, 0);
        tables.addAll(group, other.tables, i);
        continue;
      }
      long[] theirs = other.array(i);
      for (int from = other.start(i), end = other.end(i); from < end; from = next(theirs, from)) {
        int entry = enter(group, theirs, from + counters);
        for (int counter = 0; counter < counters; counter++) {
          array(group)[entry + counter] += theirs[from + counter];
        }
      }
    }
  }

  /** Forgets all values and keeps their room. After false, the instance is of no more use. */
  public boolean clear() {
    Arrays.fill(sizes, 0);
    return entries.clear() && tables.clear();
  }

  public long heapBytes() {
    return entries.heapBytes() + tables.heapBytes() + 4L * sizes.length;
  }
}
