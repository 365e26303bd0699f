package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code sum} and {@code avg} of integers of up to 64 bits, {@code avg} of dates and times; sums
 * wrap round as in ClickHouse.
 */
final class LongSums extends Aggregator {
  /** So many words of bytes do not overflow lanes of 16 bits; a block of rows has as many. */
  private static final int LANE_WORDS = KeyColumns.BLOCK / 8;

  private final DataType argument;
  private final boolean average;
  private long[] sums = new long[0];
  private long[] counts = new long[0];
  private final long[] values = new long[KeyColumns.BLOCK];

  /** Whether there are several groups; the rows of a single one are added up in a register. */
  private boolean several;

  private LongSums(DataType argument, DataType result, boolean average) {
    super(result);
    this.argument = argument;
    this.average = average;
  }

  static LongSums sum(DataType argument) {
    DataType result = Kinds.signed(argument) ? PlainType.INT64 : PlainType.UINT64;
    return new LongSums(argument, result, false);
  }

  static LongSums average(DataType argument) {
    return new LongSums(argument, Kinds.integer(argument) ? PlainType.FLOAT64 : argument, true);
  }

  @Override
  void grow(int groups) {
    several |= groups > 1;
    if (groups > sums.length) {
      int size = capacity(sums.length, groups);
      sums = Heap.copyOf(sums, size);
      counts = average ? Heap.copyOf(counts, size) : counts;
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    int done = groups == ALL_OF_ONE && rows > 0 ? addWords(arguments.get(0), rows) : 0;
    for (int first = done; first < rows && sums.length > 0; first += KeyColumns.BLOCK) {
      int size = Math.min(KeyColumns.BLOCK, rows - first);
      Numbers.longs(arguments.get(0), argument, first, size, values);
      int only = several ? onlyGroup(groups, first, size) : 0;
      if (only < 0) {
        add(values, size, groups, first, sums);
      } else {
        sums[only] += sum(values, size, groups, first);
      }
    }
    if (average) {
      Counts.count(groups, rows, several, counts);
    }
  }

  /** Adds whole blocks of rows to group 0, a word of 64 bits at a time; how many rows. */
  private int addWords(FieldVector vector, int rows) {
    int width = ((BaseFixedWidthVector) vector).getTypeWidth();
    if (width == 0) {
      return 0; // bits
    }
    int bits = 8 * width;
    int taken = rows & -KeyColumns.BLOCK;
    long from = Vectors.data(vector);
    long end = from + (long) taken * width;
    // With its sign bit flipped a value is unsigned, and larger by that bit.
    long sign = Kinds.signed(argument) && width < 8 ? 1L << bits - 1 : 0;
    long flip = 0;
    long even = 0;
    for (int shift = 0; shift < 64; shift += bits) {
      flip |= sign << shift;
      even |= shift / bits % 2 == 0 ? -1L >>> 64 - bits << shift : 0;
    }
    long sum = -sign * taken;
    for (long at = from; at < end; at += LANE_WORDS * 8) {
      sum += width == 8 ? words(at) : lanes(at, bits, flip, even);
    }
    sums[0] += sum;
    return taken;
  }

  private static long words(long at) {
    long sum = 0;
    for (int i = 0; i < LANE_WORDS; i++) {
      sum += Memory.getLong(at + i * 8L);
    }
    return sum;
  }

  /** Adds neighbouring values in lanes of twice their width, then the lanes. */
  private static long lanes(long at, int bits, long flip, long even) {
    long lanes = 0;
    for (int i = 0; i < LANE_WORDS; i++) {
      long word = Memory.getLong(at + i * 8L) ^ flip;
      lanes += (word & even) + (word >>> bits & even);
    }
    long sum = 0;
    for (int shift = 0; shift < 64; shift += 2 * bits) {
      sum += lanes >>> shift & -1L >>> 64 - 2 * bits;
    }
    return sum;
  }

  private static void add(long[] values, int size, int[] groups, int first, long[] sums) {
    for (int i = 0; i < size; i++) {
      int taken = ~groups[first + i] >> 31;
      sums[groups[first + i] & taken] += values[i] & taken;
    }
  }

  /** The sum of the values whose group is not -1. */
  private static long sum(long[] values, int size, int[] groups, int first) {
    long sum = 0;
    for (int i = 0; i < size; i++) {
      sum += values[i] & ~(groups[first + i] >> 31);
    }
    return sum;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    LongSums theirs = (LongSums) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        sums[groups[i]] += theirs.sums[i];
        if (average) {
          counts[groups[i]] += theirs.counts[i];
        }
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u64(sums[group]);
    if (average) {
      to.varUInt(counts[group]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    sums[group] += from.u64();
    if (average) {
      counts[group] += from.varUInt();
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(sums, 0);
    Arrays.fill(counts, 0);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 8L * sums.length + 8L * counts.length;
  }

  @Override
  void write(FieldVector to, int groups) {
    if (!average) {
      Numbers.write(sums, groups, to);
      return;
    }
    double[] averages = Heap.doubles(groups);
    boolean signed = Kinds.signed(argument);
    for (int i = 0; i < groups; i++) {
      averages[i] = (signed ? sums[i] : DoubleSums.unsigned(sums[i])) / counts[i];
    }
    Numbers.writeAverages(averages, groups, type(), to);
  }
}
