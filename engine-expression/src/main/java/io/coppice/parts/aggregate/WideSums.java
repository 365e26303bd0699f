package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.GrowingColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.NumberFolds;
import io.coppice.expression.vector.RawBytes;
import io.coppice.expression.vector.WideIntegers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;

/**
 * {@code sum} and {@code avg} of decimals and of integers of 128 and 256 bits, {@code avg} of times
 * with fractions: words of 64 bits, the lowest first.
 */
final class WideSums extends BlockAggregator {
  private final DataType argument;
  private final boolean average;
  private final int words;
  private long[] sums = new long[0];
  private long[] counts = new long[0];

  /**
   * For an average of wide values, the rounded sums of their highest words. They tell how often a
   * sum has wrapped. Narrow values are too small to count there.
   */
  private double[] roughSums = new double[0];

  private final boolean unsigned;
  private final boolean countsWraps;
  private boolean savesWrapped;

  /** The column of the present block if its numbers have up to 64 bits, and the block's start. */
  private NumberBuffer narrow;

  private int start;
  private final long[] values = new long[NumberVectors.BLOCK];

  /** For wider numbers, the words of all rows. */
  private long[] wide;

  private WideSums(DataType argument, DataType result, boolean average) {
    super(result);
    this.argument = argument;
    this.average = average;
    this.unsigned = argument == PlainType.UINT128 || argument == PlainType.UINT256;
    this.countsWraps = average && Types.big(argument);
    this.words = argument.widthBytes() <= 16 ? 2 : 4;
  }

  static WideSums sum(DataType argument) {
    DataType result =
        argument instanceof DecimalType decimal
            ? new DecimalType(decimal.precision() <= 38 ? 38 : 76, decimal.scale())
            : argument;
    return new WideSums(argument, result, false);
  }

  static WideSums average(DataType argument) {
    boolean time = !argument.isDecimal() && argument.widthBytes() <= 8;
    return new WideSums(argument, time ? argument : PlainType.FLOAT64, true);
  }

  @Override
  void grow(int groups) {
    if (groups > sums.length / words) {
      int size = capacity(sums.length / words, groups);
      sums = Heap.copyOf(sums, Math.multiplyExact(size, words));
      counts = average ? Heap.copyOf(counts, size) : counts;
      roughSums = countsWraps ? Heap.copyOf(roughSums, size) : roughSums;
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    start = first;
    BatchColumn column = arguments.get(0);
    if (!Types.big(argument)) {
      narrow = column.numbers(argument);
    } else if (first == 0) {
      Values.Longs small = ((Values.Bigs) column.values(argument)).narrow();
      narrow = small == null ? null : small.buffer();
      wide = small == null ? wordsOf(column) : null;
    }
  }

  private long[] wordsOf(BatchColumn column) {
    Values.Bigs numbers = (Values.Bigs) column.values(argument).full(column.rows());
    long[] pairs = words == 2 ? numbers.storedWords() : null;
    if (pairs != null) {
      return pairs;
    }
    Values.Strings bytes = RawBytes.of(numbers, argument);
    long[] all = Heap.longs(Math.multiplyExact(bytes.size(), words));
    Arrays.setAll(all, i -> Memory.getLong(bytes.bytes, Long.BYTES * i));
    return all;
  }

  @Override
  void addRun(int group, int from, int to) {
    if (average) {
      counts[group] += to - from;
    }
    if (countsWraps && narrow == null) {
      roughSums[group] += roughSum(from, to);
    }
    if (narrow != null) {
      addNarrowRun(group, from, to);
      return;
    }
    if (words != 2) {
      for (int i = from; i < to; i++) {
        addValue(group, i);
      }
      return;
    }
    // The halves of the low words are summed apart, which leaves them room for the carries.
    long[] data = wide;
    long lowest = 0;
    long middle = 0;
    long high = 0;
    for (int i = from; i < to; i++) {
      long low = data[2 * (start + i)];
      lowest += low & 0xFFFFFFFFL;
      middle += low >>> 32;
      high += data[2 * (start + i) + 1];
    }
    add(
        group * 2 + 1,
        high + (middle >>> 32),
        add(group * 2, middle << 32, 0) + add(group * 2, lowest, 0));
  }

  private double roughSum(int from, int to) {
    double sum = 0;
    for (int i = from; i < to; i++) {
      sum += highestWord(wide, start + i);
    }
    return sum;
  }

  private double highestWord(long[] numbers, int index) {
    return number(numbers[(index + 1) * words - 1]);
  }

  private double number(long word) {
    return unsigned ? NumberVectors.unsigned(word) : (double) word;
  }

  private double wraps(int group) {
    return countsWraps ? Math.rint((roughSums[group] - highestWord(sums, group)) / 0x1p64) : 0;
  }

  private void addNarrowRun(int group, int from, int to) {
    if (narrow.knownBounds().sumFits(to - from)) {
      long sum = NumberFolds.sum(narrow, start + from, start + to);
      addAbove(group * words, (sum >> 63) + add(group * words, sum, 0));
      return;
    }
    narrow.read(start + from, values, to - from);
    long low = 0;
    long high = 0;
    for (int i = 0; i < to - from; i++) {
      low += values[i] & 0xFFFFFFFFL;
      high += values[i] >> 32;
    }
    int place = group * words;
    addAbove(place, (high >> 32) + add(place, high << 32, 0) + add(place, low, 0));
  }

  /** Adds a number with a sign to the words of a sum above its lowest. */
  private void addAbove(int lowest, long value) {
    long carry = 0;
    for (int word = 1; word < words; word++) {
      carry = add(lowest + word, word == 1 ? value : value >> 63, carry);
    }
  }

  private void addNarrow(int[] groups, int first, int from, int to) {
    narrow.read(start + from, values, to - from);
    long[] all = sums;
    for (int i = 0; i < to - from; i++) {
      int taken = ~groups[first + from + i] >> 31;
      int place = (groups[first + from + i] & taken) * words;
      long value = values[i] & taken;
      long before = all[place];
      long after = before + value;
      all[place] = after;
      if ((before ^ after) < 0) { // the high word changes only when the low one's top bit does
        addAbove(place, (value >> 63) + carry(before, value));
      }
    }
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    if (narrow != null) {
      addNarrow(groups, first, from, to);
    } else if (words == 2) {
      addPairs(groups, first, from, to);
    } else {
      for (int i = from; i < to; i++) {
        if (groups[first + i] >= 0) {
          addValue(groups[first + i], i);
        }
      }
    }
    for (int i = from; countsWraps && narrow == null && i < to; i++) {
      if (groups[first + i] >= 0) {
        roughSums[groups[first + i]] += highestWord(wide, start + i);
      }
    }
    if (average && counts.length > 0) {
      Counts.countEach(groups, first + from, first + to, counts);
    }
  }

  @Override
  boolean masksRows() {
    return true;
  }

  /** Rows that are left out add 0 to group 0. The high word of a sum seldom changes. */
  private void addPairs(int[] groups, int first, int from, int to) {
    long[] all = sums;
    long[] data = wide;
    for (int i = from; i < to; i++) {
      int taken = ~groups[first + i] >> 31;
      int place = (groups[first + i] & taken) * 2;
      long low = data[2 * (start + i)] & taken;
      long before = all[place];
      all[place] = before + low;
      long high = (data[2 * (start + i) + 1] & taken) + carry(before, low);
      if (high != 0) {
        all[place + 1] += high;
      }
    }
  }

  /** Adds a wide value of the block. */
  private void addValue(int group, int i) {
    long carry = 0;
    for (int word = 0; word < words; word++) {
      carry = add(group * words + word, wide[(start + i) * words + word], carry);
    }
  }

  /** The 65th bit of a sum. */
  private static long carry(long a, long b) {
    return (a & b | (a | b) & ~(a + b)) >>> 63;
  }

  private long add(int place, long value, long carry) {
    long before = sums[place];
    sums[place] = before + value + carry;
    return carry(before, value) + carry(before + value, carry);
  }

  @Override
  boolean borrow(Aggregator other) {
    if (other instanceof WideSums theirs && (theirs.average || !average)) {
      sums = theirs.sums;
      counts = theirs.counts;
      roughSums = theirs.roughSums;
      return true;
    }
    return false;
  }

  @Override
  long[] rowCounts() {
    return average ? counts : null;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    WideSums theirs = (WideSums) other;
    if (words == 2 && !average) {
      absorbPairs(theirs.sums, groups, sums);
      return;
    }
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        if (average) {
          counts[groups[i]] += theirs.counts[i];
        }
        if (countsWraps) {
          roughSums[groups[i]] += theirs.roughSums[i];
        }
        long carry = 0;
        for (int word = 0; word < words; word++) {
          carry = add(groups[i] * words + word, theirs.sums[i * words + word], carry);
        }
      }
    }
  }

  private static void absorbPairs(long[] from, int[] groups, long[] into) {
    for (int i = 0; i < groups.length; i++) {
      int place = 2 * groups[i];
      if (place >= 0) {
        into[place + 1] += from[2 * i + 1] + carry(into[place], from[2 * i]);
        into[place] += from[2 * i];
      }
    }
  }

  @Override
  void allowWrappedAverages() {
    savesWrapped = true;
  }

  @Override
  void save(int group, ByteWriter to) {
    if (!savesWrapped && wraps(group) != 0) {
      throw wrappedAverage(argument);
    }
    for (int word = 0; word < words; word++) {
      to.u64(sums[group * words + word]);
    }
    if (average) {
      to.varUInt(counts[group]);
    }
  }

  @Override
  void load(int group, ByteReader from) {
    long carry = 0;
    long last = 0;
    for (int word = 0; word < words; word++) {
      last = from.u64();
      carry = add(group * words + word, last, carry);
    }
    if (countsWraps) {
      roughSums[group] += number(last);
    }
    if (average) {
      counts[group] += from.varUInt();
    }
  }

  @Override
  public boolean clear() {
    Arrays.fill(sums, 0);
    Arrays.fill(counts, 0);
    Arrays.fill(roughSums, 0);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    // A sum has no counts, but this size decides the order of stored groups, which must stay.
    return 8L * sums.length + 8L * (sums.length / words) + 8L * roughSums.length;
  }

  @Override
  Values results(int groups) {
    if (average) {
      double[] averages = Heap.doubles(groups);
      for (int i = 0; i < groups; i++) {
        averages[i] = sum(i) / counts[i];
      }
      return Results.ofAverages(averages, groups, type());
    }
    Values small = WideIntegers.ifNarrow(sums, groups, type());
    if (small != null) {
      return small;
    }
    if (words == 2) {
      return Values.Bigs.wrapped(Heap.copyOf(sums, 2 * groups), type(), false);
    }
    GrowingColumn results = GrowingColumn.of(type());
    byte[] bytes = new byte[Long.BYTES * words];
    for (int group = 0; group < groups; group++) {
      for (int i = 0; i < words; i++) {
        Memory.putLong(bytes, Long.BYTES * i, sums[group * words + i]);
      }
      results.addBytes(bytes, 0, bytes.length);
    }
    return results.copy();
  }

  private double sum(int group) {
    long low = sums[group * words];
    boolean small = !unsigned || low >= 0;
    for (int word = 1; word < words; word++) {
      small &= sums[group * words + word] == low >> 63;
    }
    double whole =
        (small ? (double) low : large(group)) + Math.scalb(wraps(group), Long.SIZE * words);
    return argument instanceof DecimalType decimal ? whole / Math.pow(10, decimal.scale()) : whole;
  }

  private double large(int group) {
    byte[] bytes = new byte[words * 8];
    for (int i = 0; i < bytes.length; i++) {
      long word = sums[group * words + words - 1 - i / 8];
      bytes[i] = (byte) (word >>> 56 - i % 8 * 8);
    }

    BigInteger value = unsigned ? new BigInteger(1, bytes) : new BigInteger(bytes);
    return new BigDecimal(value).doubleValue();
  }
}
