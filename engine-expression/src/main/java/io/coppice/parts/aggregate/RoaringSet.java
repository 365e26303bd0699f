package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.BitSet;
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
  private static final int MOST_LISTED = 4096;
  private static final int BITS_BYTES = 8192;
  private static final int FEWEST_WITH_OFFSETS = 4;
  private static final int CONTAINERS = 1 << 16;

  private final TreeMap<Long, BitSet> containers = new TreeMap<>();

  void add(long value) {
    container(value >>> 16).set((int) value & 0xFFFF);
  }

  private BitSet container(long upperBits) {
    return containers.computeIfAbsent(
        upperBits,
        key -> {
          Heap.taking(BITS_BYTES);
          return new BitSet();
        });
  }

  void merge(RoaringSet other) {
    other.containers.forEach((key, bits) -> container(key).or(bits));
  }

  long size() {
    return containers.values().stream().mapToLong(BitSet::cardinality).sum();
  }

  long heapBytes() {
    return containers.values().stream().mapToLong(bits -> 96 + bits.size() / 8).sum();
  }

  /** Appends the set; {@code wide} for numbers of 64 bits. */
  void save(boolean wide, ByteWriter to) {
    if (!wide) {
      save(containers, to);
      return;
    }
    long halves = containers.keySet().stream().map(key -> key >>> 16).distinct().count();
    to.u64(halves);
    for (Long key = containers.isEmpty() ? null : containers.firstKey(); key != null; ) {
      long next = (key >>> 16) + 1 << 16;
      to.u32((int) (key >>> 16));
      save(containers.subMap(key, next), to);
      key = containers.ceilingKey(next);
    }
  }

  private static int runs(BitSet bits) {
    int runs = 0;
    for (int start = bits.nextSetBit(0); start >= 0; start = bits.nextSetBit(start)) {
      runs++;
      start = bits.nextClearBit(start);
    }
    return runs;
  }

  private static int plainBytes(int count) {
    return count <= MOST_LISTED ? 2 * count : BITS_BYTES;
  }

  private static int runBytes(int runs) {
    return 2 + 4 * runs;
  }

  private static boolean asRuns(BitSet bits) {
    int count = bits.cardinality();
    return runBytes(runs(bits)) < (count <= MOST_LISTED ? 2 + 2 * count : BITS_BYTES);
  }

  private static void save(SortedMap<Long, BitSet> some, ByteWriter to) {
    int count = some.size();
    boolean[] asRuns = new boolean[count];
    boolean any = false;
    int i = 0;
    for (BitSet bits : some.values()) {
      asRuns[i] = asRuns(bits);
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
    some.forEach((key, bits) -> to.u16((int) (key & 0xFFFF)).u16(bits.cardinality() - 1));
    i = 0;
    if (!any || count >= FEWEST_WITH_OFFSETS) {
      int offset = to.size() - start + 4 * count;
      for (BitSet bits : some.values()) {
        to.u32(offset);
        offset += asRuns[i++] ? runBytes(runs(bits)) : plainBytes(bits.cardinality());
      }
    }
    i = 0;
    for (BitSet bits : some.values()) {
      save(bits, asRuns[i++], to);
    }
  }

  private static void save(BitSet bits, boolean asRuns, ByteWriter to) {
    if (asRuns) {
      to.u16(runs(bits));
      for (int start = bits.nextSetBit(0); start >= 0; ) {
        int end = bits.nextClearBit(start);
        to.u16(start).u16(end - start - 1);
        start = bits.nextSetBit(end);
      }
    } else if (bits.cardinality() <= MOST_LISTED) {
      for (int bit = bits.nextSetBit(0); bit >= 0; bit = bits.nextSetBit(bit + 1)) {
        to.u16(bit);
      }
    } else {
      long[] words = bits.toLongArray();
      for (int word = 0; word < BITS_BYTES / 8; word++) {
        to.u64(word < words.length ? words[word] : 0);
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
      containers.put(container.getKey(), read(container.getValue(), flag.applyAsInt(i) == 1, from));
    }
  }

  private static BitSet read(int size, boolean asRuns, ByteReader from) {
    BitSet bits = new BitSet();
    if (asRuns) {
      for (int runs = from.u16(); runs > 0; runs--) {
        int start = from.u16();
        bits.set(start, start + from.u16() + 1);
      }
    } else if (size <= MOST_LISTED) {
      for (int i = 0; i < size; i++) {
        bits.set(from.u16());
      }
    } else {
      long[] words = Heap.longs(BITS_BYTES / 8);
      for (int word = 0; word < words.length; word++) {
        words[word] = from.u64();
      }
      bits = BitSet.valueOf(words);
    }
    check(bits.cardinality() == size && bits.length() <= CONTAINERS, "count of numbers", size);
    return bits;
  }

  private static void check(boolean right, String what, long number) {
    if (!right) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "a Roaring bitmap with a wrong %s: %d", what, number);
    }
  }
}
