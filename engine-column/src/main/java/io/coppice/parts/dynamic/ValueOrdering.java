package io.coppice.parts.dynamic;

import io.coppice.base.bytes.Memory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.Objects;

/**
 * The order of Variant, Dynamic and JSON values. Values of different types are ordered by the names
 * of their types. Documents are ordered path by path, by the name and then by the value. Confined
 * to one thread.
 */
public final class ValueOrdering {
  private final ValueTypes types = new ValueTypes();
  private int nullSign = 1;
  private int nanSign = 1;

  /**
   * Says where NULL and NaN lie from now on.
   *
   * @param nulls 1 if NULL is greater than all other values, -1 if it is less
   * @param nans 1 if NaN is greater than all numbers, -1 if it is less
   */
  public ValueOrdering signs(int nulls, int nans) {
    nullSign = nulls;
    nanSign = nans;
    return this;
  }

  /** Compares two values of a Variant, Dynamic or JSON type, in their form in memory. */
  public int compare(ValueType type, byte[] a, int aFrom, int aTo, byte[] b, int bFrom, int bTo) {
    if (type.layout() != ValueType.Layout.JSON) {
      return dynamic(a, aFrom, aTo, b, bFrom, bTo);
    }
    DocumentCursor x = new DocumentCursor(type);
    DocumentCursor y = new DocumentCursor(type);
    x.reset(a, aFrom, aTo);
    y.reset(b, bFrom, bTo);
    while (true) {
      boolean moreX = x.next();
      boolean moreY = y.next();
      if (!moreX || !moreY) {
        return Boolean.compare(moreX, moreY);
      }
      int order =
          Bytes.compare(
              x.pathBytes(), x.pathFrom(), x.pathTo(), y.pathBytes(), y.pathFrom(), y.pathTo());
      if (order == 0) {
        order =
            path(
                type, x.typedIndex(), x.valueBytes(), x.valueFrom(), y.valueBytes(), y.valueFrom());
      }
      if (order != 0) {
        return order;
      }
    }
  }

  private int path(ValueType document, int typed, byte[] a, int p, byte[] b, int q) {
    return typed >= 0
        ? value(document.child(typed), a, p, b, q)
        : dynamic(a, p, a.length, b, q, b.length);
  }

  private int dynamic(byte[] a, int aFrom, int aTo, byte[] b, int bFrom, int bTo) {
    ValueType x = types.at(a, aFrom, aTo);
    ValueType y = types.at(b, bFrom, bTo);
    boolean nullX = x.code()[0] == 0;
    boolean nullY = y.code()[0] == 0;
    if (nullX || nullY) {
      return nullSign * Integer.signum(Boolean.compare(nullX, nullY));
    }
    int code = x.code().length;
    return x.equals(y) ? value(x, a, aFrom + code, b, bFrom + code) : x.compareTo(y);
  }

  /** Compares two RowBinary values. */
  private int value(ValueType type, byte[] a, int p, byte[] b, int q) {
    return switch (type.layout()) {
      case FIXED -> fixed(type.type().bare(), a, p, b, q);
      case STRING -> string(a, p, b, q);
      case STATE -> Bytes.compare(a, p, types.end(type, a, p), b, q, types.end(type, b, q));
      case NULLABLE ->
          a[p] != 0 || b[q] != 0
              ? nullSign * (a[p] - b[q])
              : value(type.child(0), a, p + 1, b, q + 1);
      case VARIANT -> {
        if (a[p] == -1 || b[q] == -1) {
          yield nullSign * Integer.signum(Boolean.compare(a[p] == -1, b[q] == -1));
        }
        yield a[p] == b[q]
            ? value(type.child(a[p] & 0xFF), a, p + 1, b, q + 1)
            : Byte.compareUnsigned(a[p], b[q]);
      }
      case DYNAMIC -> dynamic(a, p, a.length, b, q, b.length);
      case TUPLE -> elements(type, a, p, b, q, type.childCount());
      case LIST, JSON -> {
        int n = Bytes.size(a, p);
        int m = Bytes.size(b, q);
        int order =
            elements(type, a, p + Bytes.sizeBytes(n), b, q + Bytes.sizeBytes(m), Math.min(n, m));
        yield order != 0 ? order : Integer.compare(n, m);
      }
    };
  }

  /** Compares the first elements of two tuples or lists, or the first paths of two documents. */
  private int elements(ValueType type, byte[] a, int aFrom, byte[] b, int bFrom, int count) {
    int p = aFrom;
    int q = bFrom;
    for (int i = 0; i < count; i++) {
      int child = type.layout() == ValueType.Layout.TUPLE ? i : 0;
      if (type.layout() == ValueType.Layout.JSON) {
        int order = string(a, p, b, q);
        if (order != 0) {
          return order;
        }
        int size = Bytes.size(a, p);
        p += Bytes.sizeBytes(size) + size;
        q += Bytes.sizeBytes(size) + size;
        child = type.indexOfPath(a, p - size, p);
      }
      int order = path(type, child, a, p, b, q);
      if (order != 0) {
        return order;
      }
      p = child >= 0 ? types.end(type.child(child), a, p) : types.endOfDynamic(a, p);
      q = child >= 0 ? types.end(type.child(child), b, q) : types.endOfDynamic(b, q);
    }
    return 0;
  }

  private static int string(byte[] a, int p, byte[] b, int q) {
    int n = Bytes.size(a, p);
    int m = Bytes.size(b, q);
    int aFrom = p + Bytes.sizeBytes(n);
    int bFrom = q + Bytes.sizeBytes(m);
    return Bytes.compare(a, aFrom, aFrom + n, b, bFrom, bFrom + m);
  }

  private int fixed(DataType type, byte[] a, int p, byte[] b, int q) {
    int width = type.widthBytes();
    if (type.isFixedString() || type == PlainType.IPV6) {
      return Bytes.compare(a, p, p + width, b, q, q + width);
    }
    if (type.isFloat()) {
      double x = floating(a, p, width);
      double y = floating(b, q, width);
      return Double.isNaN(x) || Double.isNaN(y)
          ? nanSign * Integer.signum(Boolean.compare(Double.isNaN(x), Double.isNaN(y)))
          : Double.compare(x + 0.0, y + 0.0);
    }
    boolean signed =
        type instanceof PlainType
            ? type.isSignedInteger() || type == PlainType.DATE32 || type == PlainType.TIME
            : !type.isDateTime();
    for (int i = width - 1; i >= 0; i--) {
      if (a[p + i] != b[q + i]) {
        return signed && i == width - 1
            ? Byte.compare(a[p + i], b[q + i])
            : Byte.compareUnsigned(a[p + i], b[q + i]);
      }
    }
    return 0;
  }

  private static double floating(byte[] bytes, int at, int width) {
    Objects.checkFromIndexSize(at, width, bytes.length);
    return switch (width) {
      case 2 -> Float.intBitsToFloat(bytes[at + 1] << 24 | (bytes[at] & 0xFF) << 16);
      case 4 -> Float.intBitsToFloat(Memory.getInt(bytes, at));
      default -> Double.longBitsToDouble(Memory.getLong(bytes, at));
    };
  }
}
