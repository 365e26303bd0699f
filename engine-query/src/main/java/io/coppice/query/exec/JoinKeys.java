package io.coppice.query.exec;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Check;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.KeyHashes;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.FloatingPointVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * The join keys of a batch, which is borrowed. Each row has a word: its keys side by side if they
 * fit, else their hash. Floats are equal when their bits are. Any thread may read it.
 */
final class JoinKeys {
  /** The most rows that {@link KeyHashes} takes at once. */
  static final int BLOCK = 1024;

  private final List<FieldVector> vectors;

  /** Null where a key is not of fixed width. */
  private final Fixed[] fixed;

  /** The validity bits of the columns that have a NULL which matches nothing. */
  private final long[] required;

  /** The float columns whose NaN matches nothing. */
  private final List<FloatingPointVector> ordered;

  /** Null unless the keys are integers on the heap, which {@link #fixed} has the widths of. */
  private final List<NumberBuffer> integers;

  /** For such keys, the rows that have a NULL, or null. */
  private final boolean[] nulls;

  private final boolean exact;
  private final boolean nothing;

  /** Values of a width in bytes, none of them NULL where they are looked at. */
  private record Fixed(long address, int width) {}

  /**
   * @param nullSafe for each key, whether NULL equals NULL
   * @param others further columns whose NULL or NaN keeps a row from matching
   */
  JoinKeys(List<FieldVector> vectors, List<Boolean> nullSafe, List<FieldVector> others) {
    this.vectors = vectors;
    this.integers = null;
    this.nulls = null;
    this.fixed = new Fixed[vectors.size()];
    List<FieldVector> strict = new ArrayList<>(others);
    int bytes = 0;
    for (int key = 0; key < fixed.length; key++) {
      FieldVector vector = vectors.get(key);
      if (!nullSafe.get(key)) {
        strict.add(vector);
        if (vector instanceof BaseFixedWidthVector values && values.getTypeWidth() > 0) {
          fixed[key] = new Fixed(Vectors.data(vector), values.getTypeWidth());
        }
      }
      bytes +=
          fixed[key] != null && Integer.bitCount(fixed[key].width()) == 1 ? fixed[key].width() : 9;
    }
    this.ordered =
        others.stream()
            .filter(FloatingPointVector.class::isInstance)
            .map(FloatingPointVector.class::cast)
            .toList();
    this.exact = bytes <= Long.BYTES;
    this.nothing = strict.stream().anyMatch(NullVector.class::isInstance);
    this.required =
        strict.stream()
            .filter(one -> !nothing && one.getField().isNullable() && one.getNullCount() > 0)
            .mapToLong(one -> one.getValidityBuffer().memoryAddress())
            .toArray();
  }

  private JoinKeys(Fixed[] widths, List<NumberBuffer> integers, boolean[] nulls) {
    this.vectors = List.of();
    this.fixed = widths;
    this.integers = integers;
    this.nulls = nulls;
    this.required = new long[0];
    this.ordered = List.of();
    this.exact = true;
    this.nothing = false;
  }

  /** The keys of other rows, which are integers of the types of these {@link #exact} ones. */
  JoinKeys like(List<BatchColumn> keys, List<DataType> types) {
    List<NumberBuffer> numbers = new ArrayList<>();
    boolean[] missing = null;
    for (BatchColumn key : keys) {
      numbers.add(key.numbers(types.get(numbers.size())));
      missing = NullFlags.either(missing, key.nulls());
    }
    return new JoinKeys(fixed, numbers, missing);
  }

  /** Whether equal words mean equal keys. */
  boolean exact() {
    return exact;
  }

  /** Whether some row may be {@link #absent}. */
  boolean anyAbsent() {
    return nothing || nulls != null || required.length > 0 || !ordered.isEmpty();
  }

  /** Whether a row matches nothing, because of a NULL, or a NaN in the inequality of ASOF. */
  boolean absent(int row) {
    for (long bits : required) {
      if ((Memory.getByte(bits + (row >>> 3)) >>> (row & 7) & 1) == 0) {
        return true;
      }
    }
    for (int i = 0; i < ordered.size(); i++) {
      if (Double.isNaN(ordered.get(i).getValueAsDouble(row))) {
        return true;
      }
    }
    return nothing || (nulls != null && nulls[row]);
  }

  /** Puts the words of at most {@link #BLOCK} rows into {@code to}, from {@code at} on. */
  void words(int first, int size, KeyHashes hashes, long[] to, int at) {
    if (!exact) {
      System.arraycopy(hashes.of(vectors, first, size), 0, to, at, size);
      return;
    }
    if (integers != null) {
      Check.argument(at == 0, "words of a probe at %d", at);
      wordsOfIntegers(first, size, to);
      return;
    }
    Arrays.fill(to, at, at + size, 0);
    for (Fixed key : fixed) {
      append(key.address() + (long) first * key.width(), key.width(), size, to, at);
    }
  }

  private void wordsOfIntegers(int first, int size, long[] to) {
    for (int key = 0; key < fixed.length; key++) {
      int bits = 8 * fixed[key].width();
      long mask = -1L >>> 64 - bits;
      long[] values = key == 0 ? to : new long[size];
      integers.get(key).read(first, values, size);
      long earlier = key == 0 ? 0 : -1;
      for (int i = 0; i < size; i++) {
        to[i] = to[i] << bits & earlier | values[i] & mask;
      }
    }
  }

  private static void append(long from, int width, int size, long[] to, int at) {
    switch (width) {
      case 1 -> {
        for (int i = 0; i < size; i++) {
          to[at + i] = to[at + i] << 8 | Memory.getByte(from + i) & 0xFFL;
        }
      }
      case 2 -> {
        for (int i = 0; i < size; i++) {
          to[at + i] = to[at + i] << 16 | Memory.getShort(from + i * 2L) & 0xFFFFL;
        }
      }
      case 4 -> {
        for (int i = 0; i < size; i++) {
          to[at + i] = to[at + i] << 32 | Memory.getInt(from + i * 4L) & 0xFFFFFFFFL;
        }
      }
      default -> {
        for (int i = 0; i < size; i++) {
          to[at + i] = Memory.getLong(from + i * 8L);
        }
      }
    }
  }

  /** Whether a row has the keys of a row of another batch. Neither row is absent. */
  boolean equal(int row, JoinKeys other, int otherRow) {
    for (int key = 0; key < fixed.length; key++) {
      Fixed own = fixed[key];
      boolean equal =
          own != null && own.width() == 8
              ? Memory.getLong(own.address() + row * 8L)
                  == Memory.getLong(other.fixed[key].address() + otherRow * 8L)
              : equal(vectors.get(key), row, other.vectors.get(key), otherRow);
      if (!equal) {
        return false;
      }
    }
    return true;
  }

  private static boolean equal(FieldVector x, int a, FieldVector y, int b) {
    if (x.isNull(a) || y.isNull(b)) {
      return x.isNull(a) && y.isNull(b);
    }
    if (x instanceof BitVector bits) {
      return bits.get(a) == ((BitVector) y).get(b);
    }
    if (x instanceof BaseFixedWidthVector values) {
      int width = values.getTypeWidth();
      return 0
          == ValueComparator.compareBytes(
              Vectors.data(x) + (long) a * width, width, Vectors.data(y) + (long) b * width, width);
    }
    if (x instanceof BaseVariableWidthVector) {
      return ValueComparator.compareBytes(x, a, y, b) == 0;
    }
    if (x instanceof ListVector list) {
      return equalLists(list, a, (ListVector) y, b);
    }
    List<FieldVector> own = x.getChildrenFromFields();
    List<FieldVector> others = y.getChildrenFromFields();
    for (int i = 0; i < own.size(); i++) {
      if (!equal(own.get(i), a, others.get(i), b)) {
        return false;
      }
    }
    return true;
  }

  private static boolean equalLists(ListVector x, int a, ListVector y, int b) {
    int start = x.getElementStartIndex(a);
    int otherStart = y.getElementStartIndex(b);
    int size = x.getElementEndIndex(a) - start;
    boolean equal = size == y.getElementEndIndex(b) - otherStart;
    for (int i = 0; equal && i < size; i++) {
      equal = equal(x.getDataVector(), start + i, y.getDataVector(), otherStart + i);
    }
    return equal;
  }
}
