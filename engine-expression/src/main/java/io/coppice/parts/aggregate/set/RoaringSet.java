package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.format.RoaringBytes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.roaringbitmap.ContainerPointer;
import org.roaringbitmap.IntIterator;
import org.roaringbitmap.RoaringBitmap;

/**
 * A set of integers as Roaring bitmaps, one for each upper half. Numbers of up to 32 bits are
 * stored as one bitmap. Those of 64 bits are a UInt64 count of bitmaps, then for each its UInt32
 * upper half and the bitmap.
 */
final class RoaringSet {
  private static final int BITMAP_BYTES = 224;
  private static final int CONTAINER_BYTES = 64;

  /** The numbers whose upper half is 0. */
  private final RoaringBitmap low;

  /** The bitmaps of the other upper halves, none of them empty; null until there is one. */
  private Map<Integer, RoaringBitmap> high;

  private long lastValue;

  /** The size when it was last measured, and the most that it may have grown since. */
  private long measuredBytes;

  private long grownBytes;

  RoaringSet() {
    this(new RoaringBitmap());
  }

  private RoaringSet(RoaringBitmap low) {
    this.low = low;
    this.measuredBytes = heapBytes(low);
  }

  private Map<Integer, RoaringBitmap> high() {
    return high == null ? Map.of() : high;
  }

  /** The bitmap of an upper half, which the caller must not leave empty. */
  private RoaringBitmap bitmap(int half) {
    if (half == 0) {
      return low;
    }
    high = high == null ? new HashMap<>() : high;
    RoaringBitmap found = high.get(half);
    if (found == null) {
      Heap.taking(BITMAP_BYTES);
      grownBytes += BITMAP_BYTES;
      found = new RoaringBitmap();
      high.put(half, found);
    }
    return found;
  }

  /** The upper halves other than 0, in unsigned order. */
  private List<Integer> highHalves() {
    return high == null
        ? List.of()
        : high.keySet().stream().sorted(Integer::compareUnsigned).toList();
  }

  void add(long value) {
    if (bitmap((int) (value >>> 32)).checkedAdd((int) value)) {
      grown((value ^ lastValue) >>> 16 == 0 ? 2 : CONTAINER_BYTES);
      lastValue = value;
    }
  }

  boolean contains(long value) {
    RoaringBitmap half = value >>> 32 == 0 ? low : high().get((int) (value >>> 32));
    return half != null && half.contains((int) value);
  }

  /** Puts the numbers into an array, in unsigned order. */
  void copyTo(long[] to, int at) {
    int next = copy(0, low, to, at);
    for (int half : highHalves()) {
      next = copy(half, high.get(half), to, next);
    }
  }

  private static int copy(int half, RoaringBitmap numbers, long[] to, int at) {
    int next = at;
    for (IntIterator lower = numbers.getIntIterator(); lower.hasNext(); ) {
      to[next++] = number(half, lower.next());
    }
    return next;
  }

  private static long number(int upperHalf, int lowerHalf) {
    return (long) upperHalf << 32 | Integer.toUnsignedLong(lowerHalf);
  }

  /** The least number in unsigned order. The set is not empty. */
  long first() {
    int half = low.isEmpty() ? highHalves().get(0) : 0;
    return number(half, bitmap(half).first());
  }

  /** The greatest number in unsigned order. The set is not empty. */
  long last() {
    int half = high().isEmpty() ? 0 : highHalves().get(high.size() - 1);
    return number(half, bitmap(half).last());
  }

  /** How many numbers another set has too. */
  long commonSize(RoaringSet other) {
    long common = commonSize(low, other.low);
    for (Map.Entry<Integer, RoaringBitmap> own : high().entrySet()) {
      RoaringBitmap theirs = other.high().get(own.getKey());
      common += theirs == null ? 0 : commonSize(own.getValue(), theirs);
    }
    return common;
  }

  /** The library counts in 32 bits, which only all numbers exceed. */
  private static long commonSize(RoaringBitmap left, RoaringBitmap right) {
    int common = RoaringBitmap.andCardinality(left, right);
    return common == 0 && RoaringBitmap.intersects(left, right)
        ? 1L << 32
        : Integer.toUnsignedLong(common);
  }

  /** Changes each bitmap by that of the same upper half in another set. */
  void combine(RoaringSet other, BiConsumer<RoaringBitmap, RoaringBitmap> operation) {
    operation.accept(low, other.low);
    other.high().keySet().forEach(this::bitmap);
    if (high != null) {
      high.forEach(
          (half, own) ->
              operation.accept(own, other.high().getOrDefault(half, new RoaringBitmap())));
      high.values().removeIf(RoaringBitmap::isEmpty);
    }
    grown(other.heapBytes());
  }

  void merge(RoaringSet other) {
    merge(0, other.low);
    other.high().forEach(this::merge);
  }

  private void merge(int half, RoaringBitmap numbers) {
    if (!numbers.isEmpty()) {
      bitmap(half).or(numbers);
      grown(heapBytes(numbers));
    }
  }

  /** Measuring visits all containers, so it waits until the size may have grown by a quarter. */
  private void grown(long sizeBytes) {
    grownBytes += sizeBytes;
    if (grownBytes > CONTAINER_BYTES + measuredBytes / 4) {
      long before = measuredBytes;
      measuredBytes = heapBytes(low);
      for (RoaringBitmap numbers : high().values()) {
        measuredBytes += heapBytes(numbers);
      }
      grownBytes = 0;
      Heap.taking(Math.max(0, measuredBytes - before));
    }
  }

  private static long heapBytes(RoaringBitmap numbers) {
    long sum = BITMAP_BYTES;
    for (ContainerPointer at = numbers.getContainerPointer();
        at.getContainer() != null;
        at.advance()) {
      sum += CONTAINER_BYTES + at.getContainer().getSizeInBytes();
    }
    return sum;
  }

  long size() {
    long size = low.getLongCardinality();
    for (RoaringBitmap numbers : high().values()) {
      size += numbers.getLongCardinality();
    }
    return size;
  }

  long heapBytes() {
    return measuredBytes + grownBytes;
  }

  /** Appends the set; {@code wide} for numbers of 64 bits. */
  void save(boolean wide, ByteWriter to) {
    if (!wide) {
      to.bytes(RoaringBytes.of(low));
      return;
    }
    to.u64(high().size() + (low.isEmpty() ? 0L : 1L));
    if (!low.isEmpty()) {
      to.u32(0).bytes(RoaringBytes.of(low));
    }
    highHalves().forEach(half -> to.u32(half).bytes(RoaringBytes.of(high.get(half))));
  }

  static RoaringSet read(boolean wide, ByteReader from) {
    if (!wide) {
      return new RoaringSet(RoaringBytes.readChecked(from));
    }
    RoaringSet read = new RoaringSet();
    long count = from.u64();
    if (count < 0 || count > from.remaining()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a Roaring bitmap is damaged: it claims an impossible count of %s sets; compute the bitmap again from the original rows",
          count);
    }
    for (long i = 0; i < count; i++) {
      read.merge(from.u32(), RoaringBytes.readChecked(from));
    }
    return read;
  }
}
