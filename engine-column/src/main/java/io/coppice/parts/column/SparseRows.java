package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import java.util.Arrays;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;

/**
 * Rows of a sparse column, kept sparse: the values that are not the default, and their rows. It is
 * filled by {@link Encoding#readSparse} and used again after {@link #clear}.
 *
 * <p>Confined to one thread; the owner closes it.
 */
public final class SparseRows implements AutoCloseable {

  /** Narrows a selection of values, as a condition narrows a selection of rows. */
  public interface Test {
    int select(FieldVector values, int[] indexes, int count);
  }

  /** The values, and the default behind them. */
  final FieldVector values;

  /** The row of each value, ascending. */
  int[] places = new int[0];

  int found;
  int rows;
  private int[] indexes = new int[0];

  /** Takes over an empty vector of the column's type. */
  public SparseRows(FieldVector values) {
    this.values = values;
  }

  /** Forgets all rows. */
  public void clear() {
    found = 0;
    rows = 0;
  }

  void reserve(int more) {
    if (places.length <= found + more) {
      places = Arrays.copyOf(places, Math.max(found + more + 1, places.length * 2));
    }
  }

  private int[] indexes(int count) {
    if (indexes.length < count) {
      indexes = new int[Math.max(count, indexes.length * 2)];
    }
    return indexes;
  }

  /** Puts all rows from row {@code at} on into a vector that is being filled. */
  public void expand(FieldVector to, int at) {
    boolean plain = !to.getField().isNullable() && !(to instanceof BitVector);
    if (plain && to instanceof BaseFixedWidthVector fixed) {
      Vectors.reserve(to, at + rows);
      scatter(Vectors.data(to) + (long) at * fixed.getTypeWidth(), fixed.getTypeWidth());
    } else if (plain && to instanceof BaseVariableWidthVector strings) {
      expandStrings(strings, at);
    } else {
      int[] all = indexes(rows);
      codes(all);
      Gather.append(values, all, 0, rows, to, at);
    }
  }

  private void scatter(long target, int width) {
    Memory.fill(target, (long) rows * width, (byte) 0);
    long source = Vectors.data(values);
    for (int i = 0; i < found; i++) {
      Memory.copy(source + (long) i * width, target + (long) places[i] * width, width);
    }
  }

  /** The default has no bytes, so the bytes stay as they are and only offsets are repeated. */
  private void expandStrings(BaseVariableWidthVector to, int at) {
    Vectors.reserve(to, at + rows);
    long source = Vectors.offsets(values);
    long target = Vectors.offsets(to) + at * 4L;
    int first = at == 0 ? 0 : Memory.getInt(target);
    int sizeBytes = Memory.getInt(source + found * 4L);
    Vectors.reserveBytes(to, (long) first + sizeBytes, to.getName());
    Memory.copy(Vectors.data(values), Vectors.data(to) + first, sizeBytes);
    int[] marks = indexes(rows);
    Arrays.fill(marks, 0, rows, 0);
    for (int i = 0; i < found; i++) {
      marks[places[i]] = 1;
    }
    Memory.putInt(target, first);
    int seen = 0;
    for (int row = 0; row < rows; row++) {
      seen += marks[row];
      Memory.putInt(target + (row + 1) * 4L, first + Memory.getInt(source + seen * 4L));
    }
  }

  /** The values that are not the default, and the default behind them. It is borrowed. */
  public FieldVector values() {
    return values;
  }

  /** The row of each of the {@link #values} but the default, in a new array. */
  public int[] places() {
    return Arrays.copyOf(places, found);
  }

  /** Puts the place in {@link #values} of each row into an array. */
  public void codes(int[] to) {
    Arrays.fill(to, 0, rows, found);
    for (int i = 0; i < found; i++) {
      to[places[i]] = i;
    }
  }

  /** Fills a vector with the selected rows, which ascend. */
  public void gather(int[] selected, int count, FieldVector to) {
    Gather.append(values, codesOf(selected, count), 0, count, to, 0);
  }

  /**
   * Keeps the selected rows that pass a test at the start of {@code selected}, and returns how
   * many. The default is tested once. If the test throws, the selection is unchanged.
   */
  public int select(Test test, int[] selected, int count) {
    int[] codes = codesOf(selected, count);
    int[] asked = Arrays.stream(codes).sorted().distinct().toArray();
    int passed = test.select(values, asked, asked.length);
    int kept = 0;
    for (int i = 0; i < count; i++) {
      selected[kept] = selected[i];
      kept += Arrays.binarySearch(asked, 0, passed, codes[i]) >= 0 ? 1 : 0;
    }
    return kept;
  }

  private int[] codesOf(int[] selected, int count) {
    int[] all = indexes(rows);
    codes(all);
    return Arrays.stream(selected, 0, count).map(row -> all[row]).toArray();
  }

  @Override
  public void close() {
    values.close();
  }
}
