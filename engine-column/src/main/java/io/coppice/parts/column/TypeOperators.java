package io.coppice.parts.column;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.thread.WeakThreadLocal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueOrdering;
import io.coppice.parts.dynamic.ValueType;
import java.util.List;
import java.util.UUID;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * The order and the sort keys of a type's values in Arrow vectors. Resolve it once for a column and
 * use it for every row.
 *
 * <p>The order is that of ClickHouse: numbers by value with -0 equal to 0, strings by unsigned
 * bytes, tuples by elements, and arrays and maps by elements and then by size. Row numbers are not
 * checked.
 *
 * <p>Immutable.
 */
public final class TypeOperators {
  /** How the values lie in a vector. Loops over rows switch on this instead of on the type. */
  public enum Representation {
    /** An integer of up to 8 bytes with a sign. */
    SIGNED,
    /** An integer of up to 8 bytes without a sign. */
    UNSIGNED,
    BIT,
    /** A floating-point number of 2, 4 or 8 bytes. */
    FLOAT,
    /** A little-endian integer of 16 or 32 bytes with a sign. */
    WIDE_SIGNED,
    /** A little-endian integer of 16 or 32 bytes without a sign. A UUID is ordered as one. */
    WIDE_UNSIGNED,
    /** A string of fixed or variable length. */
    BYTES,
    /** A list of values of the one child. The child of a map is a tuple. */
    LIST,
    TUPLE,
    /** No values: Nothing, or a type whose data is not read. */
    NONE,
    /** Bytes of a Variant, Dynamic or JSON. Equal values have equal bytes, but not their order. */
    SEMI_STRUCTURED
  }

  private static final WeakThreadLocal<ValueOrdering> ORDERINGS =
      new WeakThreadLocal<>(ValueOrdering::new);

  private final Representation representation;
  private final int widthBytes;
  private final boolean nullable;
  private final List<TypeOperators> children;

  /** The type, if the representation is SEMI_STRUCTURED. */
  private final DataType type;

  private volatile ValueType valueType;

  private TypeOperators(
      Representation representation,
      int widthBytes,
      boolean nullable,
      List<TypeOperators> children,
      DataType type) {
    this.type = type;
    this.representation = representation;
    this.widthBytes = widthBytes;
    this.nullable = nullable;
    this.children = children;
  }

  public static TypeOperators of(DataType type) {
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, ENUM, INTERVAL, DATE32, DATE_TIME64, TIME, TIME64 ->
          leaf(Representation.SIGNED, type);
      case UINT8, UINT16, UINT32, UINT64, DATE, DATE_TIME, IPV4 ->
          leaf(Representation.UNSIGNED, type);
      case BOOL -> leaf(Representation.BIT, type);
      case FLOAT32, FLOAT64, BFLOAT16 -> leaf(Representation.FLOAT, type);
      case DECIMAL ->
          leaf(type.widthBytes() > 8 ? Representation.WIDE_SIGNED : Representation.SIGNED, type);
      case INT128, INT256 -> leaf(Representation.WIDE_SIGNED, type);
      case UINT128, UINT256, UUID -> leaf(Representation.WIDE_UNSIGNED, type);
      case STRING, FIXED_STRING, IPV6, AGGREGATE -> leaf(Representation.BYTES, type);
      case VARIANT, DYNAMIC, JSON -> leaf(Representation.SEMI_STRUCTURED, type);
      case NOTHING, OPAQUE -> leaf(Representation.NONE, type);
      case ARRAY -> container(Representation.LIST, List.of(((ArrayType) type).element()));
      case MAP -> container(Representation.LIST, List.of(((MapType) type).entry()));
      case TUPLE -> container(Representation.TUPLE, type.children());
      case NULLABLE -> {
        TypeOperators inner = of(type.withoutNullable());
        yield new TypeOperators(
            inner.representation, inner.widthBytes, true, inner.children, inner.type);
      }
      case LOW_CARDINALITY, ALIAS -> of(type.withoutLowCardinality());
    };
  }

  private static TypeOperators leaf(Representation representation, DataType type) {
    return new TypeOperators(representation, type.widthBytes(), false, List.of(), type);
  }

  private static TypeOperators container(Representation representation, List<DataType> children) {
    return new TypeOperators(
        representation,
        0,
        false,
        children.stream().map(TypeOperators::of).toList(),
        PlainType.NOTHING);
  }

  public Representation representation() {
    return representation;
  }

  /** Bytes of a value in ClickHouse, or 0 if they vary. A vector's slot may be wider. */
  public int widthBytes() {
    return widthBytes;
  }

  /** Whether a value as a whole can be NULL. */
  public boolean nullable() {
    return nullable;
  }

  /** The operators of the child vectors. */
  public List<TypeOperators> children() {
    return children;
  }

  /** Compares two values in the order of a sorting key: NaN after all numbers, and NULL last. */
  public int compare(FieldVector x, int a, FieldVector y, int b) {
    return compare(x, a, y, b, 1, 1);
  }

  /**
   * Compares two values, with a choice of where NULL and NaN lie at any depth.
   *
   * @param nullSign 1 if NULL is greater than all other values, -1 if it is less
   * @param nanSign 1 if NaN is greater than all numbers, -1 if it is less
   */
  public int compare(FieldVector x, int a, FieldVector y, int b, int nullSign, int nanSign) {
    if (nullable) {
      boolean nullA = x.isNull(a);
      boolean nullB = y.isNull(b);
      if (nullA || nullB) {
        return nullSign * Integer.signum(Boolean.compare(nullA, nullB));
      }
    }
    return switch (representation) {
      case SIGNED, UNSIGNED, BIT -> Long.compare(sortKey(x, a), sortKey(y, b));
      case FLOAT -> {
        long left = sortKey(x, a);
        long right = sortKey(y, b);
        yield Integer.signum(Long.compare(left, right))
            * (Math.max(left, right) == Long.MAX_VALUE ? nanSign : 1);
      }
      case WIDE_SIGNED, WIDE_UNSIGNED ->
          compareWide(ValueComparator.start(x, a), ValueComparator.start(y, b));
      case BYTES ->
          ValueComparator.compareBytes(
              ValueComparator.start(x, a),
              ValueComparator.size(x, a),
              ValueComparator.start(y, b),
              ValueComparator.size(y, b));
      case LIST -> compareLists((ListVector) x, a, (ListVector) y, b, nullSign, nanSign);
      case TUPLE -> compareTuples((StructVector) x, a, (StructVector) y, b, nullSign, nanSign);
      case SEMI_STRUCTURED -> {
        if (valueType == null) {
          valueType = ValueType.of(type);
        }
        byte[] left = bytes(x, a);
        byte[] right = bytes(y, b);
        yield ORDERINGS
            .get()
            .signs(nullSign, nanSign)
            .compare(valueType, left, 0, left.length, right, 0, right.length);
      }
      case NONE -> 0;
    };
  }

  /** The bytes of a row, also of a vector that is being filled and has no validity yet. */
  private static byte[] bytes(FieldVector vector, int row) {
    byte[] bytes = new byte[ValueComparator.size(vector, row)];
    Memory.copy(ValueComparator.start(vector, row), bytes, 0, bytes.length);
    return bytes;
  }

  private int compareWide(long p, long q) {
    int last = widthBytes - 8;
    int order =
        representation == Representation.WIDE_SIGNED
            ? Long.compare(Memory.getLong(p + last), Memory.getLong(q + last))
            : Long.compareUnsigned(Memory.getLong(p + last), Memory.getLong(q + last));
    for (int at = last - 8; order == 0 && at >= 0; at -= 8) {
      order = Long.compareUnsigned(Memory.getLong(p + at), Memory.getLong(q + at));
    }
    return order;
  }

  private int compareLists(ListVector x, int a, ListVector y, int b, int nullSign, int nanSign) {
    TypeOperators element = children.get(0);
    int n = ValueComparator.size(x, a);
    int m = ValueComparator.size(y, b);
    int p = Memory.getInt(Vectors.offsets(x) + a * 4L);
    int q = Memory.getInt(Vectors.offsets(y) + b * 4L);
    for (int i = 0; i < Math.min(n, m); i++) {
      int order =
          element.compare(x.getDataVector(), p + i, y.getDataVector(), q + i, nullSign, nanSign);
      if (order != 0) {
        return order;
      }
    }
    return Integer.compare(n, m);
  }

  private int compareTuples(
      StructVector x, int a, StructVector y, int b, int nullSign, int nanSign) {
    List<FieldVector> left = x.getChildrenFromFields();
    List<FieldVector> right = y.getChildrenFromFields();
    for (int i = 0; i < children.size(); i++) {
      int order = children.get(i).compare(left.get(i), a, right.get(i), b, nullSign, nanSign);
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /**
   * A long whose signed order is that of the values. Every NaN gives {@link Long#MAX_VALUE}. Only
   * for SIGNED, UNSIGNED, BIT and FLOAT; NULL is not looked at.
   */
  public long sortKey(FieldVector vector, int row) {
    long data = Vectors.data(vector);
    if (representation == Representation.BIT) {
      return Vectors.bit(data, row) ? 1 : 0;
    }
    int stride = ((BaseFixedWidthVector) vector).getTypeWidth();
    long at = data + (long) row * stride;
    if (representation == Representation.FLOAT) {
      return sortKey(
          switch (stride) {
            case 2 -> Float.intBitsToFloat(Memory.getShort(at) << 16);
            case 4 -> Float.intBitsToFloat(Memory.getInt(at));
            default -> Double.longBitsToDouble(Memory.getLong(at));
          });
    }
    boolean unsigned = representation == Representation.UNSIGNED;
    return switch (stride) {
      case 1 -> unsigned ? Memory.getByte(at) & 0xFF : Memory.getByte(at);
      case 2 -> unsigned ? Memory.getShort(at) & 0xFFFF : Memory.getShort(at);
      case 4 -> unsigned ? Memory.getInt(at) & 0xFFFFFFFFL : Memory.getInt(at);
      default -> unsigned ? Memory.getLong(at) ^ Long.MIN_VALUE : Memory.getLong(at);
    };
  }

  /** The float that has a {@link #sortKey}. */
  public static double ofSortKey(long key) {
    return Double.longBitsToDouble(key < 0 ? ~(key ^ Long.MIN_VALUE) : key);
  }

  /** The {@link #sortKey} of a float. */
  public static long sortKey(double value) {
    if (Double.isNaN(value)) {
      return Long.MAX_VALUE;
    }
    long bits = Double.doubleToRawLongBits(value == 0 ? 0.0 : value);
    return bits < 0 ? ~bits ^ Long.MIN_VALUE : bits;
  }

  /** The {@link #sortKey} of each of the first rows. */
  public long[] sortKeys(FieldVector vector, int rows) {
    long[] keys = Heap.longs(rows);
    long data = Vectors.data(vector);
    boolean unsigned = representation == Representation.UNSIGNED;
    boolean integer = unsigned || representation == Representation.SIGNED;
    int stride = ((BaseFixedWidthVector) vector).getTypeWidth();
    if (integer && stride == 8) {
      long flip = unsigned ? Long.MIN_VALUE : 0;
      for (int row = 0; row < rows; row++) {
        keys[row] = Memory.getLong(data + row * 8L) ^ flip;
      }
    } else if (integer && stride == 4) {
      long mask = unsigned ? 0xFFFFFFFFL : -1;
      for (int row = 0; row < rows; row++) {
        keys[row] = Memory.getInt(data + row * 4L) & mask;
      }
    } else if (integer && stride == 2) {
      long mask = unsigned ? 0xFFFF : -1;
      for (int row = 0; row < rows; row++) {
        keys[row] = Memory.getShort(data + row * 2L) & mask;
      }
    } else if (integer && stride == 1) {
      long mask = unsigned ? 0xFF : -1;
      for (int row = 0; row < rows; row++) {
        keys[row] = Memory.getByte(data + row) & mask;
      }
    } else {
      for (int row = 0; row < rows; row++) {
        keys[row] = sortKey(vector, row);
      }
    }
    return keys;
  }
}
