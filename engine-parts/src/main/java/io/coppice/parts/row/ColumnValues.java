package io.coppice.parts.row;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.state.StateLayout;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.util.Optional;
import java.util.UUID;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.NullVector;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * Some rows of one column on the heap, between Java values and an Arrow vector.
 *
 * <pre>{@code
 * ColumnValues values = ColumnValues.of(type, ZoneOffset.UTC);
 * values.set(0, 200);
 * try (FieldVector vector = values.toVector("x", 1, allocator)) {
 *   values.load(vector, 0, 1);
 *   long same = values.getLong(0);
 * }
 * }</pre>
 *
 * <p>Vectors have the fields of {@link ArrowMapping}. A conversion is exact or fails with an {@link
 * EngineException}; only floats round. Rows are set in ascending order without gaps. Setting a row
 * again, also after a failure, discards the rows behind it.
 *
 * <p>Confined to one thread. It holds no memory outside the heap, so it needs no closing.
 */
public abstract class ColumnValues {
  private static final int MAX_SHOWN_CHARS = 80;

  private DataType declared;
  private boolean nullable;
  private boolean[] nulls = new boolean[0];
  private int capacity;

  ColumnValues() {}

  /**
   * An empty column.
   *
   * @param zone in which local times and instants become each other, if the type names none
   * @throws EngineException NOT_IMPLEMENTED for a type whose data is not read
   */
  public static ColumnValues of(DataType type, ZoneId zone) {
    if (!ArrowMapping.readable(type)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "values of type %s cannot be read or written as Java objects, because that type is not supported; leave the column out",
          type.text());
    }
    ColumnValues values = ofBare(type.bare(), zone);
    values.declared = type;
    values.nullable = type.storage().nullable() || type.bare() == PlainType.NOTHING;
    return values;
  }

  private static ColumnValues ofBare(DataType type, ZoneId zone) {
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, UINT8, UINT16, UINT32, UINT64 ->
          new IntegerValues((PlainType) type);
      case INT128, INT256, UINT128, UINT256 -> new WideIntegerValues((PlainType) type);
      case FLOAT32, FLOAT64, BFLOAT16 -> new FloatValues((PlainType) type);
      case DECIMAL -> new DecimalValues((DataType.DecimalType) type);
      case BOOL -> new BoolValues();
      case STRING -> new StringValues(Optional.empty());
      case FIXED_STRING -> new FixedStringValues(type.widthBytes());
      case ENUM -> new EnumValues((DataType.EnumType) type);
      case DATE, DATE32 -> new DateValues((PlainType) type);
      case DATE_TIME, DATE_TIME64 ->
          type.isWithoutZone()
              ? new LocalDateTimeValues(type, zone)
              : new DateTimeValues(type, type.zone().map(ZoneId::of).orElse(zone));
      case TIME, TIME64 -> new TimeValues(type, type.scale());
      case INTERVAL -> new IntegerValues(PlainType.INT64);
      case UUID -> new UuidValues();
      case IPV4, IPV6 -> new AddressValues((PlainType) type);
      case NOTHING -> new NothingValues();
      case AGGREGATE -> new StringValues(StateLayout.of((DataType.AggregateType) type));
      case ARRAY -> new ArrayValues(of(((DataType.ArrayType) type).element(), zone));
      case MAP -> new MapValues((DataType.MapType) type, zone);
      case TUPLE -> new TupleValues((DataType.TupleType) type, zone);
      case NULLABLE, LOW_CARDINALITY, ALIAS -> ofBare(type.bare(), zone);
      case VARIANT, DYNAMIC -> new DynamicValues(type, zone);
      case JSON -> new DocumentValues(type, zone);
      case OPAQUE -> throw new AssertionError("values of " + type.text());
    };
  }

  /** The column's type. */
  public final DataType type() {
    return declared;
  }

  /** The class of what {@link #get(int)} returns. It holds every value of the type. */
  public abstract Class<?> javaClass();

  /** The bytes that a String column stores for a text. */
  @Internal
  public static byte[] bytesOfText(String text) {
    return StringValues.encoded(text);
  }

  // From Arrow to Java

  /** Copies {@code count} rows of a vector. Its row {@code from} becomes row 0. */
  public final void load(FieldVector vector, int from, int count) {
    if (count == 0) {
      return;
    }
    reserve(count - 1);
    if (nullable) {
      for (int row = 0; row < count; row++) {
        nulls[row] = vector.isNull(from + row);
      }
    }
    loadValues(vector, from, count);
  }

  public final boolean isNull(int row) {
    return nullable ? nulls[row] : isNullValue(row);
  }

  /** The type of a value: its own in a Variant or a Dynamic, where NULL is of Nothing. */
  public DataType typeAt(int row) {
    return declared;
  }

  /** The value as an instance of {@link #javaClass}, or null. */
  public final Object get(int row) {
    return isNull(row) ? null : value(row);
  }

  /** The value as an instance of a class or of its wrapper, or null. */
  public final <T> T get(int row, Class<T> wanted) {
    return JavaTypes.boxed(wanted).cast(getAs(row, wanted));
  }

  /** The value as a type that may be generic, such as that of a record's component. */
  public final Object getAs(int row, Type wanted) {
    Class<?> raw = JavaTypes.raw(wanted);
    if (isNull(row)) {
      if (raw.isPrimitive()) {
        throw nullAs(raw);
      }
      return null;
    }
    return converted(row, JavaTypes.boxed(raw), wanted);
  }

  /** The value if it is a whole number that fits a {@code long}. NULL is an error. */
  public final long getLong(int row) {
    if (isNull(row)) {
      throw nullAs(long.class);
    }
    return longValue(row);
  }

  /** The nearest {@code double}. NULL is an error. */
  public final double getDouble(int row) {
    if (isNull(row)) {
      throw nullAs(double.class);
    }
    return doubleValue(row);
  }

  // From Java to Arrow

  /** Sets a row to a value, or to NULL. */
  public final void set(int row, Object value) {
    reserve(row);
    if (value != null) {
      put(row, value);
    } else if (nullable || declared.holdsNull()) {
      putDefault(row);
    } else {
      throw EngineException.of(
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          "%s cannot hold NULL; give a value, or make the column Nullable",
          declared.text());
    }
    if (nullable) {
      nulls[row] = value == null;
    }
  }

  /** Sets a row to the default of the type, which is NULL if that is Nullable. */
  @Internal
  public final void setMissing(int row) {
    setDefault(row);
  }

  /** As {@link #set}, without boxing. */
  public final void setLong(int row, long value) {
    reserve(row);
    putLong(row, value);
    if (nullable) {
      nulls[row] = false;
    }
  }

  /** As {@link #set}, without boxing. */
  public final void setDouble(int row, double value) {
    reserve(row);
    putDouble(row, value);
    if (nullable) {
      nulls[row] = false;
    }
  }

  /** The bytes that the first rows take in a vector, roughly. */
  public abstract long sizeBytes(int rows);

  /** A new vector with a copy of the first rows. The caller closes it. */
  public final FieldVector toVector(String name, int rows, BufferAllocator allocator) {
    FieldVector vector = ArrowMapping.field(name, declared).createVector(allocator);
    try {
      store(vector, rows);
      Vectors.finish(vector, rows);
      return vector;
    } catch (OutOfMemoryException | OversizedAllocationException e) {
      vector.close();
      throw DirectMemory.lacking(e, "the values of column " + name);
    } catch (RuntimeException e) {
      vector.close();
      throw e;
    }
  }

  final void store(FieldVector vector, int rows) {
    if (rows == 0 || vector instanceof NullVector) {
      return;
    }
    Vectors.reserve(vector, rows);
    if (nullable) {
      for (int row = 0; row < rows; row++) {
        BitVectorHelper.setValidityBit(vector.getValidityBuffer(), row, nulls[row] ? 0 : 1);
      }
    }
    storeValues(vector, rows);
  }

  /** Sets what lies under the NULL of an enclosing tuple. */
  final void setDefault(int row) {
    reserve(row);
    putDefault(row);
    if (nullable) {
      nulls[row] = true;
    }
  }

  /** Sets a row to the well-formed RowBinary value at a place, and gives the end of that. */
  final int loadBinary(int row, byte[] bytes, int at) {
    if (declared.storage().nullable() && bytes[at] != 0) {
      setDefault(row);
      return at + 1;
    }
    reserve(row);
    if (nullable) {
      nulls[row] = declared == PlainType.NOTHING;
    }
    return loadValue(row, bytes, declared.storage().nullable() ? at + 1 : at);
  }

  /** Appends a row as RowBinary has it. */
  final void storeBinary(int row, ByteWriter out) {
    if (declared.storage().nullable()) {
      out.u8(nulls[row] ? 1 : 0);
    }
    if (!nullable || !nulls[row]) {
      storeValue(row, out);
    }
  }

  private void reserve(int row) {
    if (row >= capacity) {
      int more = (int) Math.min(Vectors.MOST_BYTES, Math.max(row + 1L, 2L * capacity));
      grow(more);
      if (nullable) {
        nulls = Heap.copyOf(nulls, more);
      }
      capacity = more;
    }
  }

  // What a type defines. The rows are not NULL, and there is room for them.

  abstract void grow(int rows);

  abstract void loadValues(FieldVector vector, int from, int count);

  abstract void storeValues(FieldVector vector, int rows);

  abstract int loadValue(int row, byte[] bytes, int at);

  abstract void storeValue(int row, ByteWriter out);

  /** Whether a row of a type that is not Nullable is NULL all the same. */
  boolean isNullValue(int row) {
    return false;
  }

  abstract Object value(int row);

  abstract void put(int row, Object value);

  abstract void putDefault(int row);

  long longValue(int row) {
    return (Long) converted(row, Long.class, Long.class);
  }

  double doubleValue(int row) {
    return (Double) converted(row, Double.class, Double.class);
  }

  /** The value as {@code wanted}, whose class is {@code boxed}. */
  Object converted(int row, Class<?> boxed, Type wanted) {
    Object value = value(row);
    if (boxed.isInstance(value)) {
      return value;
    }
    return ExactNumber.convert(value, boxed).orElseThrow(() -> unreadableAs(boxed));
  }

  void putLong(int row, long value) {
    put(row, value);
  }

  void putDouble(int row, double value) {
    put(row, value);
  }

  // Errors

  private EngineException nullAs(Class<?> primitive) {
    return EngineException.of(
        ErrorCode.CANNOT_CONVERT_TYPE,
        "NULL cannot be read as %s; check with isNull() first, or read the value as a boxed type, such as Long",
        primitive);
  }

  final EngineException unreadableAs(Class<?> wanted) {
    return EngineException.of(
        ErrorCode.CANNOT_CONVERT_TYPE,
        "%s cannot be read as %s; read it as %s",
        declared.text(),
        wanted.getSimpleName(),
        javaClass().getSimpleName());
  }

  final EngineException mismatch(Object value) {
    return EngineException.of(
        ErrorCode.TYPE_MISMATCH,
        "the %s %s cannot be stored as %s; give a %s",
        value.getClass().getSimpleName(),
        shown(value),
        declared.text(),
        javaClass().getSimpleName());
  }

  final EngineException outside(Object value, Object least, Object most) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s is outside the range of %s, %s to %s",
        shown(value),
        declared.text(),
        least,
        most);
  }

  final EngineException tooFine(Object value) {
    return EngineException.of(
        ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
        "%s is more precise than %s; round or truncate it first",
        shown(value),
        declared.text());
  }

  static String shown(Object value) {
    String text =
        value instanceof byte[] bytes ? "of " + bytes.length + " bytes" : value.toString();
    return text.length() > MAX_SHOWN_CHARS ? text.substring(0, MAX_SHOWN_CHARS) + "…" : text;
  }
}
