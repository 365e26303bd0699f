package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.Heap;
import java.util.Arrays;

/**
 * A growing list of longs for each group, without an object for each. A short list is a slice of a
 * shared page. It moves to a slice of twice the size when it is full, and the slice that it leaves
 * serves the next list of that size. A long list has an array of its own.
 *
 * <p>The list of a group is {@code array(group)[start(group), end(group))}. Array and start are
 * valid until that list grows. Confined to one thread.
 */
public final class LongArena {
  private static final int MAX_SLICE_BITS = 9;
  private static final int MAX_SLICE = 1 << MAX_SLICE_BITS;
  private static final int MIN_PAGE = 64;
  private static final int MAX_PAGE = 1 << 14;
  private static final int MAX_SIZE = Integer.MAX_VALUE - 8;

  // The fields of a group in the table of lists. They share a cache line.
  private static final int PAGE = 0;
  private static final int START = 1;
  private static final int SIZE = 2;
  private static final int CAPACITY = 3;
  private static final int FIELDS = 4;

  private int[] lists = new int[0];

  /** Page 0 is empty, and holds the lists that have no slice yet. */
  private long[][] pages = {new long[0]};

  private int pageCount = 1;
  private long pageBytes;

  /** The page from which new slices are cut, and how much of it is taken. */
  private int openPage;

  private int taken;

  /** For each size, the page and start of a free slice, whose first long has those of the next. */
  private final long[] free = new long[MAX_SLICE_BITS + 1];

  /** An arena that has the list of group 0, to serve as a single list. */
  public static LongArena ofOne() {
    LongArena arena = new LongArena();
    arena.grow(1);
    return arena;
  }

  /** Makes room for so many groups. New lists are empty. */
  public void grow(int groups) {
    long wanted = (long) groups * FIELDS;
    if (wanted > lists.length) {
      lists = Heap.copyOf(lists, larger(lists.length, wanted));
    }
  }

  private static int larger(int present, long wanted) {
    Heap.taking(wanted > MAX_SIZE ? Long.MAX_VALUE / 2 : 0); // no array is that long
    return (int) Math.min(MAX_SIZE, Math.max(wanted, 2L * present));
  }

  public long[] array(int group) {
    return pages[lists[group * FIELDS + PAGE]];
  }

  public int start(int group) {
    return lists[group * FIELDS + START];
  }

  public int size(int group) {
    return lists[group * FIELDS + SIZE];
  }

  public int end(int group) {
    return start(group) + size(group);
  }

  /** Appends a value. */
  public void add(int group, long value) {
    int at = extend(group, 1);
    array(group)[at] = value;
  }

  /** Appends {@code from[first, first + count)}, which is no part of the group's own list. */
  public void addAll(int group, long[] from, int first, int count) {
    int at = extend(group, count);
    System.arraycopy(from, first, array(group), at, count);
  }

  /** Appends the list of a group of another arena. */
  public void addAll(int group, LongArena other, int otherGroup) {
    addAll(group, other.array(otherGroup), other.start(otherGroup), other.size(otherGroup));
  }

  /** Appends so many longs of any value, and returns the index of the first in the array. */
  public int extend(int group, int count) {
    int[] all = lists;
    int list = group * FIELDS;
    int size = all[list + SIZE];
    if (count > all[list + CAPACITY] - size) {
      move(list, (long) size + count);
    }
    all[list + SIZE] = size + count;
    return all[list + START] + size;
  }

  /** Keeps only the first values of a list. */
  public void truncate(int group, int size) {
    lists[group * FIELDS + SIZE] = size;
  }

  /** Replaces a list by so many zeros. */
  public void reset(int group, int size) {
    truncate(group, 0);
    int start = extend(group, size);
    Arrays.fill(array(group), start, start + size, 0);
  }

  /**
   * Empties all lists, which keep their room. It does nothing and returns false if most of the room
   * is unused, so that room does not pile up.
   */
  public boolean clear() {
    long used = 0;
    for (int list = 0; list + SIZE < lists.length; list += FIELDS) {
      used += lists[list + SIZE];
    }
    if (8 * used < pageBytes / 8 - MAX_PAGE) {
      return false;
    }
    for (int list = 0; list + SIZE < lists.length; list += FIELDS) {
      lists[list + SIZE] = 0;
    }
    return true;
  }

  private void move(int list, long wanted) {
    int oldPage = lists[list + PAGE];
    int oldStart = lists[list + START];
    int oldCapacity = lists[list + CAPACITY];
    long[] old = pages[oldPage];
    int capacity;
    long place;
    if (wanted <= MAX_SLICE) {
      capacity = Integer.highestOneBit(2 * (int) wanted - 1);
      place = slice(capacity);
    } else {
      capacity = larger(oldCapacity, wanted);
      place = place(newPage(oldCapacity > MAX_SLICE ? oldPage : pageCount, capacity), 0);
    }
    System.arraycopy(old, oldStart, pages[(int) (place >>> 32)], (int) place, lists[list + SIZE]);
    lists[list + PAGE] = (int) (place >>> 32);
    lists[list + START] = (int) place;
    lists[list + CAPACITY] = capacity;
    if (oldCapacity <= MAX_SLICE) {
      free(oldPage, oldStart, oldCapacity);
    }
  }

  /** Empties a list and gives up its room. */
  public void release(int group) {
    int list = group * FIELDS;
    free(lists[list + PAGE], lists[list + START], lists[list + CAPACITY]);
    Arrays.fill(lists, list, list + FIELDS, 0);
  }

  /**
   * Empties a list, and returns an array that begins with its values and is the caller's. A long
   * list is not copied, and keeps as much room in a new array.
   */
  public long[] detach(int group) {
    int list = group * FIELDS;
    long[] values = array(group);
    if (lists[list + CAPACITY] > MAX_SLICE && 2L * size(group) > values.length) {
      newPage(lists[list + PAGE], values.length);
    } else {
      values = Arrays.copyOfRange(values, start(group), end(group));
    }
    truncate(group, 0);
    return values;
  }

  private void free(int page, int start, int capacity) {
    if (capacity > MAX_SLICE) {
      newPage(page, 0);
    } else if (capacity > 0) {
      int bits = Integer.numberOfTrailingZeros(capacity);
      pages[page][start] = free[bits];
      free[bits] = place(page, start);
    }
  }

  private static long place(int page, int start) {
    return (long) page << 32 | start;
  }

  private long slice(int capacity) {
    int bits = Integer.numberOfTrailingZeros(capacity);
    long used = free[bits];
    if (used != 0) {
      free[bits] = pages[(int) (used >>> 32)][(int) used];
      return used;
    }
    int length = pages[openPage].length;
    if (capacity > length - taken) {
      int doubled = Math.min(MAX_PAGE, Math.max(MIN_PAGE, 2 * length));
      openPage = newPage(pageCount, Math.max(capacity, doubled));
      taken = 0;
    }
    taken += capacity;
    return place(openPage, taken - capacity);
  }

  /** Adds a page at {@link #pageCount}, or replaces an earlier one. Returns its number. */
  private int newPage(int page, int length) {
    long[] made = Heap.longs(length);
    if (page == pages.length) {
      pages = Heap.copyOf(pages, 2 * page);
    }
    pageBytes += 8L * (length - (page == pageCount ? 0 : pages[page].length));
    pageCount = Math.max(pageCount, page + 1);
    pages[page] = made;
    return page;
  }

  public long heapBytes() {
    return 4L * lists.length + 24L * pageCount + pageBytes;
  }
}
