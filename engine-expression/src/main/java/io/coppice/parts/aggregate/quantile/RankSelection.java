package io.coppice.parts.aggregate.quantile;

import io.coppice.base.bytes.Heap;
import io.coppice.expression.scalar.Bits;
import java.util.Arrays;

/**
 * Finds the value of a rank among longs without sorting or moving them. It counts the values by the
 * highest bits of their range, and goes on with those of the bucket in which the rank falls. So it
 * takes linear time for any input. Confined to one thread.
 */
public final class RankSelection {
  /** So few values are divided by pivots instead. */
  private static final int FEW = 96;

  /** For more ranks than this, few values are sorted. */
  private static final int MAX_UNSORTED_RANKS = 6;

  private static final int MAX_BUCKET_BITS = 12;

  private final long[] few = new long[FEW];
  private final long[] lesser = new long[FEW];
  private final long[] greater = new long[FEW];
  private int ranksAsked;
  private LongSegment values;
  private int size;
  private long least;
  private int shift;
  private int[] counts = new int[0];

  /** The values of one bucket, kept for the next rank. */
  private RankSelection within;

  private int withinBucket;
  private long[] bucketValues = new long[0];

  /** Takes the values up to a segment, null for none, and tells how many they are. */
  public int among(LongSegment last) {
    values = last;
    size = 0;
    withinBucket = -1;
    for (LongSegment segment = last; segment != null; segment = segment.before()) {
      size = Math.addExact(size, segment.size());
    }
    if (size > FEW) {
      count();
      return size;
    }
    int at = 0;
    for (LongSegment segment = last; segment != null; segment = segment.before()) {
      System.arraycopy(segment.values(), segment.start(), few, at, segment.size());
      at += segment.size();
    }
    ranksAsked = 0;
    return size;
  }

  private void count() {
    long low = Long.MAX_VALUE;
    long high = Long.MIN_VALUE;
    for (LongSegment segment = values; segment != null; segment = segment.before()) {
      long[] array = segment.values();
      for (int i = segment.start(), end = segment.end(); i < end; i++) {
        low = Math.min(low, array[i]);
        high = Math.max(high, array[i]);
      }
    }
    int bits = Math.min(MAX_BUCKET_BITS, 31 - Integer.numberOfLeadingZeros(size));
    int by = Math.max(0, 64 - Long.numberOfLeadingZeros(high - low) - bits);
    if (counts.length < 1 << bits) {
      counts = new int[1 << bits];
    }
    int[] buckets = counts;
    Arrays.fill(buckets, 0, 1 << bits, 0);
    for (LongSegment segment = values; segment != null; segment = segment.before()) {
      long[] array = segment.values();
      for (int i = segment.start(), end = segment.end(); i < end; i++) {
        buckets[(int) (array[i] - low >>> by)]++;
      }
    }
    least = low;
    shift = by;
  }

  /** The value that would be at this place if all were sorted. */
  public long at(long rank) {
    if (size <= FEW) {
      return ofFew((int) rank);
    }
    int bucket = 0;
    long left = rank;
    while (left >= counts[bucket]) {
      left -= counts[bucket++];
    }
    if (shift == 0) {
      return least + bucket;
    }
    if (bucket != withinBucket) {
      within = within == null ? new RankSelection() : within;
      within.among(collect(bucket));
      withinBucket = bucket;
    }
    return within.at(left);
  }

  private long ofFew(int rank) {
    if (ranksAsked < MAX_UNSORTED_RANKS) {
      ranksAsked++;
      return select(rank);
    }
    if (ranksAsked == MAX_UNSORTED_RANKS) {
      ranksAsked++;
      Arrays.sort(few, 0, size);
    }
    return few[rank];
  }

  /** Hoare's selection, without a branch on the values. */
  private long select(int rank) {
    long[] from = few;
    long[] below = lesser;
    long[] above = greater;
    int count = size;
    int left = rank;
    while (true) {
      long pivot = from[left];
      int belowCount = 0;
      int aboveCount = 0;
      for (int i = 0; i < count; i++) {
        long value = from[i];
        below[belowCount] = value;
        above[aboveCount] = value;
        belowCount += (int) Bits.less(value, pivot);
        aboveCount += (int) Bits.less(pivot, value);
      }
      if (left < belowCount) {
        from = below;
        count = belowCount;
      } else if (left >= count - aboveCount) {
        from = above;
        left -= count - aboveCount;
        count = aboveCount;
      } else {
        return pivot;
      }
    }
  }

  private LongSegment collect(int bucket) {
    if (bucketValues.length <= counts[bucket]) {
      bucketValues = Heap.longs(counts[bucket] + 1);
    }
    long[] to = bucketValues;
    long low = least;
    int by = shift;
    int found = 0;
    for (LongSegment segment = values; segment != null; segment = segment.before()) {
      long[] array = segment.values();
      for (int i = segment.start(), end = segment.end(); i < end; i++) {
        to[found] = array[i];
        found += (int) ((array[i] - low >>> by ^ bucket) - 1 >>> 63);
      }
    }
    return new LongSegment(to, 0, found, null);
  }
}
