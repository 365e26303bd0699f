package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.set.Bitmap;
import io.coppice.parts.aggregate.set.PendingHashes;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.aggregate.values.RowsByGroup;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code groupBitmap}: how many distinct integers there are. A state is a {@link Bitmap}. A group
 * with few integers keeps a plain list instead.
 */
final class Bitmaps extends Aggregator {
  private final DataType argument;

  /** Null for a group whose integers are pending. */
  private Bitmap[] numbers = new Bitmap[0];

  private final PendingHashes pending = new PendingHashes(PendingHashes.MAX_DISTINCT);
  private final RowsByGroup order = new RowsByGroup();
  private long[] longs = new long[0];
  private long bitmapBytes;

  Bitmaps(DataType argument) {
    super(argument);
    this.argument = argument;
  }

  @Override
  void grow(int groups) {
    pending.grow(groups);
    if (groups > numbers.length) {
      numbers = Heap.copyOf(numbers, capacity(numbers.length, groups));
    }
  }

  private Bitmap numbers(int group) {
    if (numbers[group] == null) {
      numbers[group] = listed(group);
      pending.remove(group);
      Heap.taking(numbers[group].heapBytes());
      bitmapBytes += numbers[group].heapBytes();
    }
    return numbers[group];
  }

  /** A new bitmap of a group's pending integers. */
  private Bitmap listed(int group) {
    Bitmap bitmap = new Bitmap();
    for (int i = 0, size = pending.size(group); i < size; i++) {
      bitmap.add(pending.get(group, i));
    }
    return bitmap;
  }

  private void add(int group, long value) {
    Bitmap bitmap = numbers[group];
    if (bitmap != null) {
      long before = bitmap.heapBytes();
      bitmap.add(value);
      bitmapBytes += bitmap.heapBytes() - before;
    } else if (pending.add(group, value)) {
      numbers(group);
    }
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (longs.length < rows) {
      longs = Heap.longs(rows);
    }
    columns.get(0).numbers(argument).read(0, longs, rows);
    long mask = Bitmap.stored(argument, -1);
    int objects = bitmapBytes == 0 ? 0 : numbers.length; // pending integers need no order
    for (int i = 0, taken = order.sort(groups, rows, objects); i < taken; i++) {
      int row = order.row(i);
      add(groups[row], longs[row] & mask);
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
      for (int at = 0; groups[i] >= 0 && at < theirs.pending.size(i); at++) {
        add(groups[i], theirs.pending.get(i, at));
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    (numbers[group] != null ? numbers[group] : listed(group)).write(argument, to);
  }

  @Override
  void load(int group, ByteReader from) {
    Bitmap read = Bitmap.read(argument, from);
    if (read.isListed()) {
      read.forEachListed(value -> add(group, value));
    } else {
      addAll(group, read);
    }
  }

  @Override
  void restore(int group, ByteReader from) {
    numbers[group] = Bitmap.read(argument, from);
    Heap.taking(numbers[group].heapBytes());
    bitmapBytes += numbers[group].heapBytes();
  }

  @Override
  public boolean clear() {
    Arrays.fill(numbers, null);
    bitmapBytes = 0;
    return pending.clear();
  }

  @Override
  public boolean commutative() {
    return true;
  }

  @Override
  public long heapBytes() {
    return 8L * numbers.length + bitmapBytes + pending.heapBytes();
  }

  @Override
  Values results(int groups) {
    long[] counts = Heap.longs(groups);
    int bits = Byte.SIZE * argument.widthBytes() - (TypePredicates.signed(argument) ? 1 : 0);
    for (int i = 0; i < groups; i++) {
      counts[i] = numbers[i] == null ? pending.count(i) : numbers[i].size();
      if (bits < Long.SIZE && counts[i] >>> bits != 0) {
        throw EngineException.of(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "groupBitmap: %s cannot hold the count %d, and the result has the type of the"
                + " argument; write bitmapCardinality(groupBitmapState(x)), or convert the"
                + " argument to a wider type",
            argument.text(),
            counts[i]);
      }
    }
    return Results.of(counts, groups, type());
  }
}
