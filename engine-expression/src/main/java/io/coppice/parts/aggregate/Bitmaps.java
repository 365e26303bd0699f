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
  private long bitmapBytes;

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
      Heap.taking(numbers[group].heapBytes());
      bitmapBytes += numbers[group].heapBytes();
    }
    return numbers[group];
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    columns.get(0).numbers(argument).read(0, longs, rows);
    long mask = Bitmap.stored(argument, -1);
    for (int i = 0, taken = order.sort(groups, rows, numbers.length); i < taken; i++) {
      int row = order.row(i);
      Bitmap bitmap = numbers(groups[row]);
      long before = bitmap.heapBytes();
      bitmap.add(longs[row] & mask);
      bitmapBytes += bitmap.heapBytes() - before;
    }
  }

  private void addAll(int group, Bitmap other) {
    Bitmap bitmap = numbers(group);
    long before = bitmap.heapBytes();
    bitmap.or(other);
    bitmapBytes += bitmap.heapBytes() - before;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    Bitmaps theirs = (Bitmaps) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0 && theirs.numbers[i] != null) {
        addAll(groups[i], theirs.numbers[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    numbers(group).write(argument, to);
  }

  @Override
  void load(int group, ByteReader from) {
    addAll(group, Bitmap.read(argument, from));
  }

  @Override
  void restore(int group, ByteReader from) {
    numbers[group] = Bitmap.read(argument, from);
    Heap.taking(numbers[group].heapBytes());
    bitmapBytes += numbers[group].heapBytes();
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * numbers.length + bitmapBytes;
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
