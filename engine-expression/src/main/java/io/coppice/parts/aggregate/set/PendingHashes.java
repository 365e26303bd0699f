package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.parts.aggregate.values.LongArena;
import java.util.Arrays;

/**
 * The hashes of the groups that have few, as plain lists. Such a group needs no sketch of its own,
 * and merging it only appends. Repeated hashes are removed whenever a list has grown fourfold. The
 * others keep their order, so a sketch that is made of a list has the bytes that it would have had
 * all along. Confined to one thread.
 */
public final class PendingHashes {
  /** A group with more distinct hashes is better off in a sketch. */
  public static final int MAX_DISTINCT = 256;

  private static final int MIN_LIMIT = 32;

  private final int maxDistinct;
  private final LongArena lists = new LongArena();

  /** For each group, how many hashes were left when repeats were last removed. */
  private int[] distinct = new int[0];

  /** For each group, how many distinct hashes it is known to have. */
  private int[] least = new int[0];

  /** Serves one group at a time, with a bit for each value of some bits of a hash. */
  private long[] marks = new long[0];

  /** Serves one group at a time. A slot has one more than the place of a hash in the list. */
  private int[] table = new int[0];

  /**
   * Lists of up to about so many distinct hashes. A list is told to overflow before it has four
   * times as many, or 64. Beyond {@link #MAX_DISTINCT} it lasts only while most of its hashes
   * differ.
   */
  public PendingHashes(int maxDistinct) {
    this.maxDistinct = maxDistinct;
  }

  /** Makes room for so many groups. */
  public void grow(int groups) {
    lists.grow(groups);
    if (groups > distinct.length) {
      distinct = Heap.copyOf(distinct, Math.max(groups, 2 * distinct.length));
      least = Heap.copyOf(least, distinct.length);
    }
  }

  /** Adds a hash. Returns whether the group has too many now, so that it needs a sketch. */
  public boolean add(int group, long hash) {
    lists.add(group, hash);
    return overflows(group);
  }

  /** Adds the hashes of a group of another instance, with the result of {@link #add}. */
  public boolean addAll(int group, PendingHashes other, int otherGroup) {
    lists.addAll(group, other.lists, otherGroup);
    return overflows(group);
  }

  /** Adds so many hashes of four bytes, with the result of {@link #add}. */
  public boolean addAll(int group, ByteReader from, int count) {
    int at = lists.extend(group, count);
    long[] array = lists.array(group);
    for (int i = 0; i < count; i++) {
      array[at + i] = from.u32();
    }
    return overflows(group);
  }

  private boolean overflows(int group) {
    int size = lists.size(group);
    if (size < Math.max(MIN_LIMIT, Math.min(2 * maxDistinct, 4 * least[group]))) {
      return false;
    }
    if (maxDistinct <= MAX_DISTINCT) {
      return count(group) > maxDistinct;
    }
    least[group] = marked(group);
    if (least[group] > size / 2 || least[group] > maxDistinct) {
      return least[group] > maxDistinct;
    }
    return size > maxDistinct || count(group) > MAX_DISTINCT; // a set is better at finding repeats
  }

  /** A lower bound of the distinct hashes of a group. It costs far less than their number. */
  private int marked(int group) {
    int words = Math.max(2, Integer.highestOneBit(lists.size(group)) / 2);
    marks = marks.length < words ? Heap.longs(words) : marks;
    long[] bits = marks;
    Arrays.fill(bits, 0, words, 0);
    long[] array = lists.array(group);
    for (int at = lists.start(group), end = lists.end(group); at < end; at++) {
      bits[(int) array[at] >>> 6 & words - 1] |= 1L << array[at];
    }
    int count = 0;
    for (int i = 0; i < words; i++) {
      count += Long.bitCount(bits[i]);
    }
    return count;
  }

  /** How many distinct hashes a group is known to have, without a look at its list. */
  public int minCount(int group) {
    return least[group];
  }

  /** How many distinct hashes a group has. */
  public int count(int group) {
    if (lists.size(group) > distinct[group]) {
      distinct[group] = removeRepeats(lists.array(group), lists.start(group), lists.size(group));
      least[group] = distinct[group];
      lists.truncate(group, distinct[group]);
    }
    return distinct[group];
  }

  private int removeRepeats(long[] array, int start, int size) {
    int slots = Integer.highestOneBit(size) * 8;
    table = table.length < slots ? Heap.ints(slots) : table;
    int[] places = table;
    Arrays.fill(places, 0, slots, 0);
    int shift = Long.numberOfLeadingZeros(slots) + 1;
    int kept = 0;
    for (int i = 0; i < size; i++) {
      long hash = array[start + i];
      int slot = (int) ((hash ^ hash >>> 32) * 0x9E3779B97F4A7C15L >>> shift);
      while (places[slot] != 0 && array[start + places[slot] - 1] != hash) {
        slot = slot + 1 & slots - 1;
      }

      if (places[slot] == 0) {
        array[start + kept] = hash;
        places[slot] = ++kept;
      }
    }
    return kept;
  }

  /** The length of a group's list, which may have repeats. */
  public int size(int group) {
    return lists.size(group);
  }

  /** Adds the hashes of a group to a counter. */
  public HashCounter addTo(HashCounter counter, int group) {
    counter.expect(least[group]);
    counter.addAll(lists.array(group), lists.start(group), lists.end(group), -1);
    return counter;
  }

  /** One hash of a group's list. */
  public long get(int group, int index) {
    return lists.array(group)[lists.start(group) + index];
  }

  /** Forgets the hashes of a group, and frees their room. */
  public void remove(int group) {
    lists.release(group);
    distinct[group] = 0;
    least[group] = 0;
  }

  /** Forgets all hashes and keeps their room. After false, the instance is of no more use. */
  public boolean clear() {
    Arrays.fill(distinct, 0);
    Arrays.fill(least, 0);
    return lists.clear();
  }

  public long heapBytes() {
    return lists.heapBytes() + 8L * distinct.length;
  }
}
