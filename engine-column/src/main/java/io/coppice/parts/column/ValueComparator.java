package io.coppice.parts.column;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.Float4Vector;
import org.apache.arrow.vector.Float8Vector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * Compares single values in the order of a sorting key: NULL and NaN come after all other values,
 * and -0 equals 0.
 *
 * <p>Internal. Stateless; any thread may call it.
 */
public final class ValueComparator {
  private ValueComparator() {}

  /** Compares a value of one vector with a value of another of the same type. */
  public static int compare(FieldVector x, int a, FieldVector y, int b, DataType given) {
    return compare(x, a, y, b, given, 1);
  }

  /**
   * The same with a choice of where NULL and NaN lie, at any depth.
   *
   * @param missing 1 if they are greater than all other values, -1 if they are less
   */
  public static int compare(
      FieldVector x, int a, FieldVector y, int b, DataType given, int missing) {
    DataType type = given.storage();
    if (x instanceof NullVector) {
      return 0;
    }
    if (type instanceof LowCardinalityType t) {
      return compare(x, a, y, b, t.inner(), missing);
    }
    if (type instanceof NullableType t) {
      boolean nullA = x.isNull(a);
      boolean nullB = y.isNull(b);
      return nullA || nullB
          ? missing * Boolean.compare(nullA, nullB)
          : compare(x, a, y, b, t.inner(), missing);
    }
    if (type instanceof TupleType t) {
      List<FieldVector> left = ((StructVector) x).getChildrenFromFields();
      List<FieldVector> right = ((StructVector) y).getChildrenFromFields();
      for (int i = 0; i < left.size(); i++) {
        int c = compare(left.get(i), a, right.get(i), b, t.elements().get(i).type(), missing);
        if (c != 0) {
          return c;
        }
      }
      return 0;
    }
    if (type instanceof ArrayType t) {
      return compareLists((ListVector) x, a, (ListVector) y, b, t.element(), missing);
    }
    if (type instanceof MapType t) {
      DataType pair =
          new TupleType(
              List.of(
                  new DataType.Element(Optional.empty(), t.key()),
                  new DataType.Element(Optional.empty(), t.value())));
      return compareLists((ListVector) x, a, (ListVector) y, b, pair, missing);
    }
    if (type == PlainType.STRING || type instanceof FixedStringType || type == PlainType.IPV6) {
      return compareBytes(x, a, y, b);
    }
    int width = type.widthBytes();
    if (width > 8) {
      boolean signed =
          type == PlainType.INT128 || type == PlainType.INT256 || type instanceof DecimalType;
      long p = start(x, a);
      long q = start(y, b);
      for (int word = width / 8 - 1; word >= 0; word--) {
        long flip = signed && word == width / 8 - 1 ? 0 : Long.MIN_VALUE;
        int c =
            Long.compare(
                Memory.getLong(p + word * 8L) ^ flip, Memory.getLong(q + word * 8L) ^ flip);
        if (c != 0) {
          return c;
        }
      }
      return 0;
    }
    long left = orderedLong(x, a, type);
    long right = orderedLong(y, b, type);
    boolean nanFirst =
        missing < 0
            && Math.max(left, right) == Long.MAX_VALUE
            && type instanceof PlainType plain
            && plain.floating();
    return nanFirst ? Long.compare(right, left) : Long.compare(left, right);
  }

  private static int compareLists(
      ListVector x, int a, ListVector y, int b, DataType elementType, int missing) {
    int n = size(x, a);
    int m = size(y, b);
    int p = Memory.getInt(Vectors.offsets(x) + a * 4L);
    int q = Memory.getInt(Vectors.offsets(y) + b * 4L);
    for (int i = 0; i < Math.min(n, m); i++) {
      int c = compare(x.getDataVector(), p + i, y.getDataVector(), q + i, elementType, missing);
      if (c != 0) {
        return c;
      }
    }
    return Integer.compare(n, m);
  }

  /** A long whose signed order is that of a value of up to eight bytes. */
  public static long orderedLong(FieldVector vector, int row, DataType type) {
    long data = Vectors.data(vector);
    if (vector instanceof BitVector) {
      return (Memory.getByte(data + (row >>> 3)) >>> (row & 7)) & 1L;
    }
    if (vector instanceof Float8Vector) {
      return ordered(Double.longBitsToDouble(Memory.getLong(data + row * 8L)));
    }
    if (vector instanceof Float4Vector) {
      return ordered(Float.intBitsToFloat(Memory.getInt(data + row * 4L)));
    }
    if (type == PlainType.BFLOAT16) {
      return ordered(Float.intBitsToFloat(Memory.getShort(data + row * 2L) << 16));
    }
    int stride = ((BaseFixedWidthVector) vector).getTypeWidth();
    long at = data + (long) row * stride;
    boolean unsigned =
        type instanceof PlainType p && p.integer() && !p.signed()
            || type == PlainType.IPV4
            || type instanceof DataType.DateTimeType;
    return switch (stride) {
      case 1 -> unsigned ? Memory.getByte(at) & 0xFF : Memory.getByte(at);
      case 2 -> unsigned ? Memory.getShort(at) & 0xFFFF : Memory.getShort(at);
      case 4 -> unsigned ? Memory.getInt(at) & 0xFFFFFFFFL : Memory.getInt(at);
      default -> unsigned ? Memory.getLong(at) ^ Long.MIN_VALUE : Memory.getLong(at);
    };
  }

  /** -0 as 0, every NaN as the greatest. */
  private static long ordered(double value) {
    if (Double.isNaN(value)) {
      return Long.MAX_VALUE;
    }
    long bits = Double.doubleToRawLongBits(value == 0 ? 0.0 : value);
    return bits < 0 ? ~bits ^ Long.MIN_VALUE : bits;
  }

  /** The address of the first byte of a string or of a fixed-width value. */
  public static long start(FieldVector vector, int row) {
    return vector instanceof BaseFixedWidthVector fixed
        ? Vectors.data(vector) + (long) row * fixed.getTypeWidth()
        : Vectors.data(vector) + Memory.getInt(Vectors.offsets(vector) + row * 4L);
  }

  /** The bytes of a string or of a fixed-width value, or the elements of a list. */
  public static int size(FieldVector vector, int row) {
    if (vector instanceof BaseFixedWidthVector fixed) {
      return fixed.getTypeWidth();
    }
    long offsets = Vectors.offsets(vector) + row * 4L;
    return Memory.getInt(offsets + 4) - Memory.getInt(offsets);
  }

  /** Compares two strings as unsigned bytes. */
  public static int compareBytes(FieldVector x, int a, FieldVector y, int b) {
    boolean nullA = x.getField().isNullable() && x.isNull(a);
    boolean nullB = y.getField().isNullable() && y.isNull(b);
    if (nullA || nullB) {
      return Boolean.compare(nullA, nullB);
    }
    return compareBytes(start(x, a), size(x, a), start(y, b), size(y, b));
  }

  /** Compares {@code n} bytes at address {@code p} with {@code m} bytes at {@code q}. */
  public static int compareBytes(long p, int n, long q, int m) {
    int common = Math.min(n, m);
    int i = 0;
    for (; common - i >= 8; i += 8) {
      long u = Memory.getLong(p + i);
      long v = Memory.getLong(q + i);
      if (u != v) {
        return Long.compareUnsigned(Long.reverseBytes(u), Long.reverseBytes(v));
      }
    }
    if (common >= 8) { // the last word overlaps bytes that are equal
      long u = Long.reverseBytes(Memory.getLong(p + common - 8));
      long v = Long.reverseBytes(Memory.getLong(q + common - 8));
      return u == v ? Integer.compare(n, m) : Long.compareUnsigned(u, v);
    }
    for (; i < common; i++) {
      int c = Integer.compare(Memory.getByte(p + i) & 0xFF, Memory.getByte(q + i) & 0xFF);
      if (c != 0) {
        return c;
      }
    }
    return Integer.compare(n, m);
  }
}
