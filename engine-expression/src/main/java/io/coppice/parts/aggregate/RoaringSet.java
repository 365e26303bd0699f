package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;

/**
 * A set of whole numbers in the portable format of Roaring bitmaps: those with the same upper bits
 * are a container, whose lower 16 bits are listed, or bits of 8 KiB, or runs, whichever is
 * shortest.
 *
 * <pre>
 *   UInt32             12346, then UInt32 count of containers; or with runs 12347 and the count less
 *                      one in the upper half, then a bit for each container that has runs
 *   UInt16, UInt16     of each container its upper bits, and how many numbers less one
 *   UInt32             of each where it begins, unless there are runs and fewer than 4 containers
 *   containers         UInt16 each; or 1024 UInt64; or UInt16 count of runs, first number and how many
 *                      more of each
 * </pre>
 *
 * <p>Of numbers of 64 bits there is one such set for all with the same upper half: UInt64 count of
 * sets, then UInt32 upper half and the set.
 */
final class RoaringSet {
  private static final int COOKIE = 12346;
  private static final int COOKIE_RUNS = 12347;
  private static final int MOST_LISTED = RoaringContainer.MOST_LISTED;
  private static final int ENTRY_BYTES = 64;
  private static final int BITS_BYTES = 8192;
  private static final int FEWEST_WITH_OFFSETS = 4;
  private static final int CONTAINERS = 1 << 16;

  private final Map<Long, RoaringContainer> containers = new HashMap<>();
  private long heapBytes;

  void add(long value) {
    RoaringContainer container = container(value >>> 16);
    long before = container.heapBytes();
    container.add((char) value);
    grown(container.heapBytes() - before);
  }

  private RoaringContainer container(long upperBits) {
    RoaringContainer container = containers.get(upperBits);
    if (container == null) {
      container = new RoaringContainer();
      containers.put(upperBits, container);
      grown(ENTRY_BYTES + container.heapBytes());
    }
    return container;
  }

  private void grown(long sizeBytes) {
    if (sizeBytes != 0) {
      Heap.taking(sizeBytes);
      heapBytes += sizeBytes;
    }
  }

  void merge(RoaringSet other) {
    other.containers.forEach(this::merge);
  }

  private void merge(long upperBits, RoaringContainer other) {
    RoaringContainer container = container(upperBits);
    long before = container.heapBytes();
    container.merge(other);
    grown(container.heapBytes() - before);
  }

  long size() {
    return containers.values().stream().mapToLong(RoaringContainer::size).sum();
  }

  long heapBytes() {
    return heapBytes;
  }

  /** Appends the set; {@code wide} for numbers of 64 bits. */
  void save(boolean wide, ByteWriter to) {
    TreeMap<Long, RoaringContainer> sorted = new TreeMap<>(containers);
    if (!wide) {
      save(sorted, to);
      return;
    }
    long halves = containers.keySet().stream().map(key -> key >>> 16).distinct().count();
    to.u64(halves);
    for (Long key = containers.isEmpty() ? null : sorted.firstKey(); key != null; ) {
      long next = (key >>> 16) + 1 << 16;
      to.u32((int) (key >>> 16));
      save(sorted.subMap(key, next), to);
      key = sorted.ceilingKey(next);
    }
  }

  private static int plainBytes(int count) {
    return count <= MOST_LISTED ? 2 * count : BITS_BYTES;
  }

  private static int runBytes(int runs) {
    return 2 + 4 * runs;
  }

  private static boolean asRuns(RoaringContainer numbers) {
    int count = numbers.size();
    return runBytes(numbers.runCount()) < (count <= MOST_LISTED ? 2 + 2 * count : BITS_BYTES);
  }

  private static void save(SortedMap<Long, RoaringContainer> some, ByteWriter to) {
    int count = some.size();
    boolean[] asRuns = new boolean[count];
    boolean any = false;
    int i = 0;
    for (RoaringContainer numbers : some.values()) {
      asRuns[i] = asRuns(numbers);
      any |= asRuns[i++];
    }
    int start = to.size();
    if (any) {
      to.u32(COOKIE_RUNS | count - 1 << 16);
      for (int first = 0; first < count; first += 8) {
        int flags = 0;
        for (int bit = first; bit < Math.min(count, first + 8); bit++) {
          flags |= asRuns[bit] ? 1 << bit - first : 0;
        }
        to.u8(flags);
      }
    } else {
      to.u32(COOKIE).u32(count);
    }
    some.forEach((key, numbers) -> to.u16((int) (key & 0xFFFF)).u16(numbers.size() - 1));
    i = 0;
    if (!any || count >= FEWEST_WITH_OFFSETS) {
      int offset = to.size() - start + 4 * count;
      for (RoaringContainer numbers : some.values()) {
        to.u32(offset);
        offset += asRuns[i++] ? runBytes(numbers.runCount()) : plainBytes(numbers.size());
      }
    }
    i = 0;
    for (RoaringContainer numbers : some.values()) {
      save(numbers, asRuns[i++], to);
    }
  }

  private static void save(RoaringContainer numbers, boolean asRuns, ByteWriter to) {
    if (asRuns) {
      to.u16(numbers.runCount());
      char[] values = numbers.values();
      for (int start = 0, end = 1; start < values.length; start = end++) {
        while (end < values.length && values[end] == values[end - 1] + 1) {
          end++;
        }
        to.u16(values[start]).u16(end - start - 1);
      }
    } else if (numbers.size() <= MOST_LISTED) {
      for (char value : numbers.values()) {
        to.u16(value);
      }
    } else {
      for (long word : numbers.words()) {
        to.u64(word);
      }
    }
  }

  static RoaringSet read(boolean wide, ByteReader from) {
    RoaringSet read = new RoaringSet();
    if (!wide) {
      read.readHalf(0, from);
      return read;
    }
    long halves = from.u64();
    check(halves >= 0 && halves <= from.remaining(), "count of sets", halves);
    for (long i = 0; i < halves; i++) {
      read.readHalf((from.u32() & 0xFFFFFFFFL) << 16, from);
    }
    return read;
  }

  private void readHalf(long upper, ByteReader from) {
    int cookie = from.u32();
    boolean runs = (cookie & 0xFFFF) == COOKIE_RUNS;
    check(runs || cookie == COOKIE, "cookie", cookie);
    int count = runs ? (cookie >>> 16) + 1 : from.u32();
    check(count >= 0 && count <= CONTAINERS, "count of containers", count);
    byte[] flags = from.bytes(runs ? (count + 7) / 8 : 0);
    IntUnaryOperator flag = i -> runs ? flags[i >> 3] >> (i & 7) & 1 : 0;
    Map<Long, Integer> sizes = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      sizes.put(upper | from.u16(), from.u16() + 1);
    }
    check(sizes.size() == count, "order of containers", count);
    if (!runs || count >= FEWEST_WITH_OFFSETS) {
      from.skip(4L * count);
    }
    Iterator<Map.Entry<Long, Integer>> each = sizes.entrySet().iterator();
    for (int i = 0; i < count; i++) {
      Map.Entry<Long, Integer> container = each.next();
      merge(container.getKey(), read(container.getValue(), flag.applyAsInt(i) == 1, from));
    }
  }

  private static RoaringContainer read(int size, boolean asRuns, ByteReader from) {
    RoaringContainer numbers = new RoaringContainer();
    if (asRuns) {
      long listed = 0;
      for (int runs = from.u16(); runs > 0; runs--) {
        int start = from.u16();
        int end = start + from.u16() + 1;
        listed += end - start;
        check(end <= CONTAINERS && listed <= size, "count of numbers", size);
        for (int value = start; value < end; value++) {
          numbers.add((char) value);
        }
      }
    } else if (size <= MOST_LISTED) {
      for (int i = 0; i < size; i++) {
        numbers.add((char) from.u16());
      }
    } else {
      long[] words = Heap.longs(BITS_BYTES / 8);
      Arrays.setAll(words, word -> from.u64());
      numbers = RoaringContainer.of(words);
    }
    check(numbers.size() == size, "count of numbers", size);
    return numbers;
  }

  private static void check(boolean right, String what, long number) {
    if (!right) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "a Roaring bitmap with a wrong %s: %d", what, number);
    }
  }
}
