package io.coppice.parts.aggregate.set;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.ByteScans;

/**
 * A HyperLogLog (Flajolet and others, 2007): hashes fall into buckets by their lowest bits; the
 * rank of a bucket is one more than the longest run of zero bits that followed those in its hashes.
 *
 * <pre>
 *   bits             5 for each bucket, 6 where hashes have 64 bits; the first are the lowest
 *   UInt32 each      how many buckets have rank 0, 1, …
 *   UInt16 or 32     how many have rank 0, in 4 bytes for 2^16 buckets and more
 * </pre>
 */
final class HyperLogLog {
  /** Below this the buckets without a hash tell more than the others. */
  private static final double LINEAR_BELOW = 159_499;

  private final int precision;
  private final int hashBits;
  private final byte[] ranks;

  /** No hashes; there are {@code 1 << precision} buckets. */
  HyperLogLog(int precision, int hashBits) {
    this.precision = precision;
    this.hashBits = hashBits;
    this.ranks = Heap.bytes(1 << precision);
  }

  private int highest() {
    return hashBits - precision + 1;
  }

  private int rankBits() {
    return hashBits == 32 ? 5 : 6;
  }

  void add(long hash) {
    int bucket = (int) hash & ranks.length - 1;
    long tail = (hashBits == 32 ? hash & 0xFFFFFFFFL : hash) >>> precision;
    int rank = Long.numberOfTrailingZeros(tail | 1L << hashBits - precision) + 1;
    int excess = rank - ranks[bucket];
    ranks[bucket] = (byte) (rank - (excess & excess >> 31)); // the greater, without a branch
  }

  /** Takes the greater of two ranks, eight at a time. */
  void merge(HyperLogLog other) {
    for (int i = 0; i < ranks.length; i += Long.BYTES) {
      long own = Memory.getLong(ranks, i);
      long theirs = Memory.getLong(other.ranks, i);
      long kept = (((own | ByteScans.HIGH_BITS) - theirs) >>> 7 & ByteScans.ONES) * 0xFF;
      Memory.putLong(ranks, i, own & kept | theirs & ~kept);
    }
  }

  /** How many buckets have each rank. Four tallies keep equal ranks from waiting for each other. */
  private int[] counts() {
    int size = highest() + 1;
    int[] tallies = new int[4 * size];
    for (int i = 0; i < ranks.length; i += 4) {
      tallies[4 * ranks[i]]++;
      tallies[4 * ranks[i + 1] + 1]++;
      tallies[4 * ranks[i + 2] + 2]++;
      tallies[4 * ranks[i + 3] + 3]++;
    }
    int[] counts = Heap.ints(size);
    for (int i = 0; i < tallies.length; i++) {
      counts[i / 4] += tallies[i];
    }
    return counts;
  }

  void save(ByteWriter to) {
    int width = rankBits();
    for (int i = 0; i < ranks.length; i += 8) { // eight ranks are whole bytes
      long packed = 0;
      for (int j = 0; j < 8; j++) {
        packed |= (long) ranks[i + j] << j * width;
      }
      for (int j = 0; j < width; j++) {
        to.u8((int) (packed >>> j * 8) & 0xFF);
      }
    }
    int[] counts = counts();
    for (int count : counts) {
      to.u32(count);
    }
    if (precision < 16) {
      to.u16(counts[0]);
    } else {
      to.u32(counts[0]);
    }
  }

  static HyperLogLog read(int precision, int hashBits, ByteReader from) {
    HyperLogLog read = new HyperLogLog(precision, hashBits);
    int width = read.rankBits();
    int size = read.ranks.length / 8 * width;
    byte[] packed = Heap.bytes(size + Long.BYTES);
    from.read(packed, 0, size);
    long excess = (127 - read.highest()) * ByteScans.ONES;
    long faults = 0;
    for (int i = 0, at = 0; at < size; i += 8, at += width) {
      long eight = spread(Memory.getLong(packed, at), width);
      faults |= eight + excess;
      Memory.putLong(read.ranks, i, eight);
    }
    if ((faults & ByteScans.HIGH_BITS) != 0) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a state of HyperLogLog is damaged: it has a rank above %s; compute the state again from the original rows",
          read.highest());
    }
    from.skip(4L * (read.highest() + 1) + (precision < 16 ? 2 : 4)); // they are counted again
    return read;
  }

  /** Moves the eight lowest fields of a width to a byte each. */
  private static long spread(long packed, int width) {
    long fours = (1L << 4 * width) - 1;
    long twos = ((1L << 2 * width) - 1) * 0x1_0000_0001L;
    long ones = ((1L << width) - 1) * 0x1_0001_0001_0001L;
    long halves = packed & fours | (packed >>> 4 * width & fours) << 32;
    long quarters = halves & twos | (halves >>> 2 * width & twos) << 16;
    return quarters & ones | (quarters >>> width & ones) << 8;
  }

  /** About how many distinct hashes there were. */
  long estimate(boolean corrected) {
    int[] counts = counts();
    double sum = 0;
    for (int rank = highest(); rank >= 0; rank--) {
      sum = sum / 2 + counts[rank];
    }
    double buckets = ranks.length;
    double raw = 0.7213 / (1 + 1.079 / buckets) * buckets * buckets / sum;
    double hashes = 1L << 32;
    double estimate = raw;
    if (hashBits == 32 && raw > hashes / 30 && raw < hashes) { // many values share a hash
      estimate = -hashes * Math.log(1 - raw / hashes);
    } else if (counts[0] > 0) {
      double linear = buckets * (Math.log(buckets) - Math.log(counts[0]));
      boolean better = corrected ? linear < LINEAR_BELOW : raw <= 2.5 * buckets;
      estimate = better ? linear : raw;
    }
    return (long) (estimate + 0.5);
  }

  long heapBytes() {
    return 64L + ranks.length;
  }
}
