package io.coppice.expression.vector;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * New values for some rows of a column. The rows are in any order, and the last value of a row
 * counts. Confined to one thread.
 */
public final class Replacements {
  public static final Replacements NONE =
      new Replacements(new int[0], Values.Nothings.of(0, false));

  private final int[] rows;
  private final Values values;

  /**
   * @param rows the row of each value; it may be longer
   * @param values no constant
   */
  public Replacements(int[] rows, Values values) {
    this.rows = rows;
    this.values = values;
  }

  public boolean isEmpty() {
    return values.size() == 0;
  }

  /** The new values as a vector, which is valid until the memory is released. */
  public FieldVector vector(DataType type, BatchMemory memory) {
    return BatchColumn.of(values, type, values.size(), memory).vector();
  }

  /** The same values for other rows. Those whose row becomes -1 are left out. */
  public Replacements moved(IntUnaryOperator newRow) {
    int[] moved = Heap.ints(values.size());
    int[] kept = Heap.ints(values.size());
    int count = 0;
    for (int i = 0; i < moved.length; i++) {
      moved[count] = newRow.applyAsInt(rows[i]);
      kept[count] = i;
      count += moved[count] >= 0 ? 1 : 0;
    }
    return count == 0 ? NONE : new Replacements(moved, values.pick(kept, count));
  }

  /** A column with the new values. The given one stays as it is, and may be the result. */
  public BatchColumn applyTo(BatchColumn column, DataType type, BatchMemory memory) {
    return isEmpty() ? column : memory.lendingTo(() -> replaced(column, type, memory));
  }

  private BatchColumn replaced(BatchColumn column, DataType type, BatchMemory memory) {
    int size = column.rows();
    boolean numbers = values instanceof Values.Longs || values instanceof Values.Doubles;
    CodedValues coded = numbers ? null : column.coded();
    if (coded != null && coded.dictionary().size() <= size) {
      int[] codes = ScratchArrays.ints(size);
      System.arraycopy(coded.codes().ints(), 0, codes, 0, size);
      Values dictionary = appendedTo(coded.dictionary(), codes);
      return BatchColumn.of(new CodedValues(dictionary, RowCodes.of(codes, size)), type, memory);
    }
    Values old = column.values(type).full(size);
    if (old instanceof Values.Longs before && values instanceof Values.Longs after) {
      NumberBuffer all = integers(before.buffer(), after.buffer());
      return BatchColumn.of(new Values.Longs(all, nulls(old)), type, size, memory);
    }
    if (old instanceof Values.Doubles before && values instanceof Values.Doubles after) {
      NumberBuffer all = floats(before.buffer(), after.buffer());
      return BatchColumn.of(new Values.Doubles(all, nulls(old)), type, size, memory);
    }
    int[] picks = Selection.fillWithAll(ScratchArrays.ints(size), size);
    Values both = appendedTo(old, picks);
    return BatchColumn.of(both, type, both.size(), memory).pick(Selection.of(picks, size));
  }

  /** The old values and then the new ones. The places of the rows are changed to the new ones. */
  private Values appendedTo(Values old, int[] places) {
    for (int i = 0; i < values.size(); i++) {
      places[rows[i]] = old.size() + i;
    }
    return Concatenation.of(new Values[] {old, values});
  }

  private NumberBuffer integers(NumberBuffer old, NumberBuffer fresh) {
    NumberBuffer all;
    if (old.capacity().contains(fresh.bounds())) {
      Bounds noted = old.notedBounds();
      all = old.forSome(old.size).having(noted == null ? null : noted.union(fresh.bounds()));
    } else {
      all = NumberBuffer.forBounds(old.bounds().union(fresh.bounds()), old.size);
    }
    copy(old, all);
    long[] numbers = fresh.asLongs();
    for (int i = 0; i < fresh.size; i++) {
      all.set(rows[i], numbers[i]);
    }
    return all;
  }

  /** A new least value mostly changes only the base of narrow numbers. */
  private static void copy(NumberBuffer old, NumberBuffer to) {
    int shift = (int) (old.base - to.base);
    if (shift != 0 && old.bytes != null && to.bytes != null) {
      add(old.bytes, (byte) shift, to.bytes, old.size);
    } else if (shift != 0 && old.shorts != null && to.shorts != null) {
      add(old.shorts, (short) shift, to.shorts, old.size);
    } else if (shift != 0 && old.ints != null && to.ints != null) {
      add(old.ints, shift, to.ints, old.size);
    } else {
      NumberWidths.copy(old, 0, to, 0, old.size);
    }
  }

  private static void add(byte[] from, byte shift, byte[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (byte) (from[i] + shift);
    }
  }

  private static void add(short[] from, short shift, short[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = (short) (from[i] + shift);
    }
  }

  private static void add(int[] from, int shift, int[] to, int count) {
    for (int i = 0; i < count; i++) {
      to[i] = from[i] + shift;
    }
  }

  private NumberBuffer floats(NumberBuffer old, NumberBuffer fresh) {
    NumberBuffer all = NumberBuffer.forAll(old.size, old, fresh);
    NumberWidths.copy(old, 0, all, 0, old.size);
    for (int i = 0; i < fresh.size; i++) {
      if (all.floats != null) {
        all.floats[rows[i]] = fresh.floats[i];
      } else {
        all.doubles[rows[i]] = fresh.getDouble(i);
      }
    }
    return all;
  }

  private boolean[] nulls(Values old) {
    if (old.nulls() == null && values.nulls() == null) {
      return null;
    }
    boolean[] all =
        old.nulls() == null ? Heap.booleans(old.size()) : Arrays.copyOf(old.nulls(), old.size());
    for (int i = 0; i < values.size(); i++) {
      all[rows[i]] = values.isNull(i);
    }
    return all;
  }

  /**
   * A copy of a vector with other values in the rows of this. The caller closes it.
   *
   * @param fresh has a value in the place of each one of {@link #vector}
   */
  public FieldVector applyTo(FieldVector old, FieldVector fresh, BufferAllocator allocator) {
    FieldVector to = old.getField().createVector(allocator);
    try {
      copy(old, fresh, to);
      return to;
    } catch (RuntimeException | Error e) {
      to.close();
      throw e;
    }
  }

  private void copy(FieldVector old, FieldVector fresh, FieldVector to) {
    long[] sorted = Heap.longs(values.size());
    Arrays.setAll(sorted, i -> (long) rows[i] << Integer.SIZE | i);
    Arrays.sort(sorted);
    int done = 0;
    for (int i = 0; i < sorted.length; i++) {
      int row = (int) (sorted[i] >>> Integer.SIZE);
      if (i + 1 == sorted.length || sorted[i + 1] >>> Integer.SIZE != row) {
        Gather.appendRange(old, done, row - done, to, done);
        Gather.appendRange(fresh, (int) sorted[i], 1, to, row);
        done = row + 1;
      }
    }
    Gather.appendRange(old, done, old.getValueCount() - done, to, done);
    Vectors.finish(to, old.getValueCount());
  }
}
