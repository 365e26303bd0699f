package io.coppice.parquet;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.List;
import org.apache.parquet.schema.LogicalTypeAnnotation;
import org.apache.parquet.schema.LogicalTypeAnnotation.TimeUnit;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type;
import org.apache.parquet.schema.Type.Repetition;
import org.apache.parquet.schema.Types;

/** Which column of a file holds a ClickHouse type, as 26.7 writes it. Stateless. */
final class ColumnSchema {
  private ColumnSchema() {}

  /**
   * The column.
   *
   * @throws EngineException UNKNOWN_TYPE for a type that Parquet has no form for
   */
  static Type of(String name, DataType type) {
    return of(name, type.bare(), type.holdsNull() ? Repetition.OPTIONAL : Repetition.REQUIRED);
  }

  /** A column whose strings are not marked as text. */
  static Type withBinaryStrings(Type column) {
    if (!column.isPrimitive()) {
      return column
          .asGroupType()
          .withNewFields(
              column.asGroupType().getFields().stream()
                  .map(ColumnSchema::withBinaryStrings)
                  .toList());
    }
    return LogicalTypeAnnotation.stringType().equals(column.getLogicalTypeAnnotation())
        ? plain(column.getRepetition(), PrimitiveTypeName.BINARY, column.getName())
        : column;
  }

  private static Type tuple(String name, TupleType tuple, Repetition repetition) {
    if (tuple.elements().isEmpty() || repetition != Repetition.REQUIRED) {
      throw unsupported(name, tuple);
    }
    List<Type> elements = new ArrayList<>();
    for (int i = 0; i < tuple.elements().size(); i++) {
      elements.add(of(tuple.elementName(i), tuple.elements().get(i).type()));
    }
    return Types.buildGroup(repetition).addFields(elements.toArray(Type[]::new)).named(name);
  }

  private static Type plain(Repetition repetition, PrimitiveTypeName type, String name) {
    return Types.primitive(type, repetition).named(name);
  }

  private static Type timestamp(String name, DataType type, Repetition repetition) {
    return Types.primitive(PrimitiveTypeName.INT64, repetition)
        .as(LogicalTypeAnnotation.timestampType(!type.isWithoutZone(), unit(type.scale())))
        .named(name);
  }

  /** The coarsest unit that holds all of a DateTime64. */
  static TimeUnit unit(int scale) {
    return scale <= 3 ? TimeUnit.MILLIS : scale <= 6 ? TimeUnit.MICROS : TimeUnit.NANOS;
  }

  private static Type of(String name, DataType type, Repetition repetition) {
    return switch (type.kind()) {
      case BOOL -> plain(repetition, PrimitiveTypeName.BOOLEAN, name);
      case INT8, INT16, UINT8, UINT16, UINT32, UINT64 -> {
        int bits = type.widthBytes() * 8;
        boolean signed = type == PlainType.INT8 || type == PlainType.INT16;
        yield Types.primitive(
                bits == 64 ? PrimitiveTypeName.INT64 : PrimitiveTypeName.INT32, repetition)
            .as(LogicalTypeAnnotation.intType(bits, signed))
            .named(name);
      }
      case IPV4 ->
          Types.primitive(PrimitiveTypeName.INT32, repetition)
              .as(LogicalTypeAnnotation.intType(32, false))
              .named(name);
      case INT32 -> plain(repetition, PrimitiveTypeName.INT32, name);
      case INT64, INTERVAL -> plain(repetition, PrimitiveTypeName.INT64, name);
      case FLOAT32 -> plain(repetition, PrimitiveTypeName.FLOAT, name);
      case FLOAT64 -> plain(repetition, PrimitiveTypeName.DOUBLE, name);
      case DATE, DATE32 ->
          Types.primitive(PrimitiveTypeName.INT32, repetition)
              .as(LogicalTypeAnnotation.dateType())
              .named(name);
      case STRING ->
          Types.primitive(PrimitiveTypeName.BINARY, repetition)
              .as(LogicalTypeAnnotation.stringType())
              .named(name);
      case VARIANT, DYNAMIC, JSON ->
          Types.primitive(PrimitiveTypeName.BINARY, repetition)
              .as(LogicalTypeAnnotation.jsonType())
              .named(name);
      case UUID ->
          Types.primitive(PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY, repetition)
              .length(16)
              .as(LogicalTypeAnnotation.uuidType())
              .named(name);
      case INT128, UINT128, INT256, UINT256, IPV6, FIXED_STRING ->
          Types.primitive(PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY, repetition)
              .length(type.widthBytes())
              .named(name);
      case DECIMAL ->
          Types.primitive(PrimitiveTypeName.FIXED_LEN_BYTE_ARRAY, repetition)
              .length(type.widthBytes())
              .as(LogicalTypeAnnotation.decimalType(type.scale(), ((DecimalType) type).precision()))
              .named(name);
      case ENUM ->
          Types.primitive(PrimitiveTypeName.BINARY, repetition)
              .as(LogicalTypeAnnotation.enumType())
              .named(name);
      case DATE_TIME, DATE_TIME64 -> timestamp(name, type, repetition);
      case ARRAY ->
          Types.requiredList()
              .setElementType(of("element", ((ArrayType) type).element()))
              .named(name);
      case MAP ->
          Types.requiredMap()
              .key(of("key", ((MapType) type).key()))
              .value(of("value", ((MapType) type).value()))
              .named(name);
      case TUPLE -> tuple(name, (TupleType) type, repetition);
      case NULLABLE, LOW_CARDINALITY, ALIAS -> of(name, type);
      case TIME, TIME64 ->
          Types.primitive(PrimitiveTypeName.INT64, repetition)
              .as(LogicalTypeAnnotation.timeType(false, unit(Math.max(6, type.scale()))))
              .named(name);
      case BFLOAT16, NOTHING, AGGREGATE, OPAQUE -> throw unsupported(name, type);
    };
  }

  private static EngineException unsupported(String name, DataType type) {
    return EngineException.of(
        ErrorCode.UNKNOWN_TYPE,
        "column %s has type %s, which Parquet cannot store; leave it out or convert it",
        name,
        type.text());
  }
}
