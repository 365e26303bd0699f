package io.coppice.parts.arrow;

import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.types.DateUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/** Reads an Arrow column of any supported layout as a column of a table. Stateless. */
public final class ArrowColumns {
  private ArrowColumns() {}

  /**
   * The first rows in the field that {@link ArrowMapping} has for {@code type}. The caller closes
   * the vector.
   *
   * @param nullAsEmpty whether a list, map or struct that is NULL is taken as empty
   * @throws RefusedValue for a value that the type does not hold
   * @throws EngineException for an unsupported type and for damaged buffers
   */
  public static FieldVector read(
      ArrowArray array,
      int rows,
      String name,
      DataType type,
      boolean nullAsEmpty,
      BufferAllocator allocator) {
    return read(array, rows, name, type, nullAsEmpty, Surroundings.system(), allocator);
  }

  /** Reads a column, and converts it in the zone and under the settings of an insert. */
  public static FieldVector read(
      ArrowArray array,
      int rows,
      String name,
      DataType type,
      boolean nullAsEmpty,
      Surroundings surroundings,
      BufferAllocator allocator) {
    DataType own = ownType(array.field(), type);
    FieldVector plain = ArrowMapping.field(name, own).createVector(allocator);
    try (plain) {
      new PlainVectors(nullAsEmpty).copy(array, rows, plain);
      return ExactConversion.convert(
          plain, own, name, type, ArrowMapping.isJsonText(array.field()), surroundings, allocator);
    }
  }

  /** Binary values for a type that Arrow lacks are its bytes, as ClickHouse passes them. */
  private static DataType ownType(Field field, DataType wanted) {
    ArrowType arrow = field.getType();
    boolean binary =
        arrow instanceof ArrowType.Binary
            || arrow instanceof ArrowType.LargeBinary
            || arrow instanceof ArrowType.BinaryView;
    if (binary
        && !field.getMetadata().containsKey(ArrowMapping.TYPE_KEY)
        && wanted.bare() instanceof PlainType plain
        && ExactConversion.passedAsBytes(plain)) {
      return new NullableType(new FixedStringType(plain.widthBytes()));
    }
    // Old writers left a time of day in a Date64; a column of times takes its milliseconds.
    if (arrow.equals(new ArrowType.Date(DateUnit.MILLISECOND))
        && field.getDictionary() == null
        && wanted.bare().isDateTime64()) {
      return new NullableType(new DateTime64Type(3, Optional.of("UTC")));
    }
    // A column that names a zone takes the ticks of a Timestamp without one, as in ClickHouse.
    DataType own = ArrowMapping.typeOfInput(field);
    return wanted.contains(one -> one.isWithoutZone() || (one.isInstant() && one.zone().isEmpty()))
        ? ArrowMapping.withStandardTimes(field, own)
        : own;
  }
}
