package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code sum} and {@code avg} of decimals and of integers of 128 and 256 bits, {@code avg} of times
 * with fractions: words of 64 bits, the lowest first, as they lie in the vectors.
 */
final class WideSums extends Aggregator {
  private final DataType argument;
  private final boolean average;
  private final int words;
  private long[] sums = new long[0];
  private long[] counts = new long[0];

  /** Whether there are several groups; the rows of a single one are added up in a register. */
  private boolean several;

  private WideSums(DataType argument, DataType result, boolean average) {
    super(result);
    this.argument = argument;
    this.average = average;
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
    several |= groups > 1;
    if (groups > counts.length) {
      int size = capacity(counts.length, groups);
      sums = Heap.copyOf(sums, Math.multiplyExact(size, words));
      counts = Heap.copyOf(counts, size);
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    if (rows == 0 || counts.length == 0) {
      return;
    }
    FieldVector vector = arguments.get(0);
    long data = Vectors.data(vector);
    int stride = ((BaseFixedWidthVector) vector).getTypeWidth();
    if (words > 2) {
      for (int row = 0; row < rows; row++) {
        long carry = 0;
        for (int word = 0; word < words && groups[row] >= 0; word++) {
          long value = Memory.getLong(data + (long) row * stride + word * 8L);
          carry = add(groups[row] * words + word, value, carry);
        }
      }
    } else if (several) {
      addToSeveral(data, stride, groups, rows);
    } else {
      addToOne(data, stride, groups, rows);
    }
    if (average) {
      Counts.count(groups, rows, several, counts);
    }
  }

  private void addToSeveral(long data, int stride, int[] groups, int rows) {
    long[] to = sums;
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        long at = data + (long) row * stride;
        int place = groups[row] * 2;
        long low = Memory.getLong(at);
        long high = stride == 8 ? low >> 63 : Memory.getLong(at + 8);
        long before = to[place];
        to[place] = before + low;
        to[place + 1] += high + carry(before, low);
      }
    }
  }

  private void addToOne(long data, int stride, int[] groups, int rows) {
    long lowSum = sums[0];
    long highSum = sums[1];
    for (int row = 0; row < rows; row++) {
      long at = data + (long) row * stride;
      long low = Memory.getLong(at) & ~groups[row];
      long high = stride == 8 ? low >> 63 : Memory.getLong(at + 8) & ~groups[row];
      highSum += high + carry(lowSum, low);
      lowSum += low;
    }
    sums[0] = lowSum;
    sums[1] = highSum;
  }

  /** The 65th bit of a sum. */
  private static long carry(long a, long b) {
    return (a & b | (a | b) & ~(a + b)) >>> 63;
  }

  private long add(int place, long value, long carry) {
    long once = sums[place] + value;
    long over = Long.compareUnsigned(once, value) < 0 ? 1 : 0;
    long twice = once + carry;
    over += Long.compareUnsigned(twice, carry) < 0 ? 1 : 0;
    sums[place] = twice;
    return over;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    WideSums theirs = (WideSums) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        counts[groups[i]] += theirs.counts[i];
        long carry = 0;
        for (int word = 0; word < words; word++) {
          carry = add(groups[i] * words + word, theirs.sums[i * words + word], carry);
        }
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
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
    for (int word = 0; word < words; word++) {
      carry = add(group * words + word, from.u64(), carry);
    }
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
    if (average) {
      double[] averages = Heap.doubles(groups);
      for (int i = 0; i < groups; i++) {
        averages[i] = sum(i) / counts[i];
      }
      Numbers.writeAverages(averages, groups, type(), to);
      return;
    }
    Numbers.begin(to, groups);
    long data = Vectors.data(to);
    for (int i = 0; i < groups * words; i++) {
      Memory.putLong(data + i * 8L, sums[i]);
    }
    Vectors.finish(to, groups);
  }

  private double sum(int group) {
    long low = sums[group * words];
    boolean small = words == 2 && sums[group * 2 + 1] == low >> 63 && argument != PlainType.UINT128;
    double whole = small ? (double) low : large(group);
    return argument instanceof DecimalType decimal ? whole / Math.pow(10, decimal.scale()) : whole;
  }

  private double large(int group) {
    byte[] bytes = new byte[words * 8];
    for (int i = 0; i < bytes.length; i++) {
      long word = sums[group * words + words - 1 - i / 8];
      bytes[i] = (byte) (word >>> 56 - i % 8 * 8);
    }
    boolean unsigned = argument == PlainType.UINT128 || argument == PlainType.UINT256;
    BigInteger value = unsigned ? new BigInteger(1, bytes) : new BigInteger(bytes);
    return new BigDecimal(value).doubleValue();
  }
}
