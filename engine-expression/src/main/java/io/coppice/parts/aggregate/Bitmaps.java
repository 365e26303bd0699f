package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.set.Bitmap;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.RowsByGroup;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** {@code groupBitmap}: how many distinct integers there are. A state is a {@link Bitmap}. */
final class Bitmaps extends Aggregator {
  private final DataType argument;
  private Bitmap[] numbers = new Bitmap[0];
  private final RowsByGroup order = new RowsByGroup();
  private long[] longs = new long[0];

  Bitmaps(DataType argument) {
    super(argument);
    this.argument = argument;
  }

  @Override
  void grow(int groups) {
    if (groups > numbers.length) {
      numbers = Heap.copyOf(numbers, capacity(numbers.length, groups));
    }
  }

  private Bitmap numbers(int group) {
    if (numbers[group] == null) {
      numbers[group] = new Bitmap();
    }
    return numbers[group];
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    columns.get(0).numbers(argument).read(0, longs, rows);
    for (int i = 0, taken = order.sort(groups, rows, numbers.length); i < taken; i++) {
      int row = order.row(i);
      numbers(groups[row]).add(Bitmap.stored(argument, longs[row]));
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Bitmaps theirs = (Bitmaps) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.numbers[i] != null) {
        numbers(groups[i]).or(theirs.numbers[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    numbers(group).write(argument, to);
  }

  @Override
  void load(int group, ByteReader from) {
    numbers(group).or(Bitmap.read(argument, from));
  }

  @Override
  void restore(int group, ByteReader from) {
    numbers[group] = Bitmap.read(argument, from);
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    long sum = 8L * numbers.length;
    for (Bitmap all : numbers) {
      sum += all == null ? 0 : all.heapBytes();
    }
    return sum;
  }

  @Override
  void write(FieldVector to, int groups) {
    long[] counts = Heap.longs(groups);
    for (int i = 0; i < groups; i++) {
      counts[i] = numbers[i] == null ? 0 : numbers[i].size();
    }
    NumberVectors.write(counts, groups, to);
  }
}
