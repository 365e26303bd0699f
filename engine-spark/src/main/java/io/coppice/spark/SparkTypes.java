package io.coppice.spark;

import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import java.util.List;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/** The Spark type that holds every value of a ClickHouse type. Where there is none, it is text. */
final class SparkTypes {
  /** The digits of a second that Spark's timestamps and intervals have. */
  static final int MICROS_SCALE = 6;

  private static final int MAX_DECIMAL_DIGITS = 38;
  private static final int UINT64_DIGITS = 20;

  private SparkTypes() {}

  /** The columns of {@code SELECT *} among some. */
  static StructType schema(List<ColumnDefinition> columns) {
    return new StructType(
        columns.stream()
            .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
            .map(column -> field(column.name(), column.type()))
            .toArray(StructField[]::new));
  }

  static StructField field(String name, io.coppice.language.type.DataType type) {
    return DataTypes.createStructField(name, of(type), nullable(type));
  }

  static boolean nullable(io.coppice.language.type.DataType type) {
    return type.holdsNull() || type.bare() == PlainType.NOTHING;
  }

  static DataType of(io.coppice.language.type.DataType declared) {
    io.coppice.language.type.DataType type = declared.bare();
    return switch (type.kind()) {
      case BOOL -> DataTypes.BooleanType;
      case INT8 -> DataTypes.ByteType;
      case INT16, UINT8 -> DataTypes.ShortType;
      case INT32, UINT16 -> DataTypes.IntegerType;
      case INT64, UINT32, INTERVAL -> DataTypes.LongType;
      case UINT64 -> DataTypes.createDecimalType(UINT64_DIGITS, 0);
      case FLOAT32, BFLOAT16 -> DataTypes.FloatType;
      case FLOAT64 -> DataTypes.DoubleType;
      case DATE, DATE32 -> DataTypes.DateType;
      case DATE_TIME, DATE_TIME64 ->
          type.scale() > MICROS_SCALE
              ? DataTypes.StringType
              : type.isWithoutZone() ? DataTypes.TimestampNTZType : DataTypes.TimestampType;
      case TIME, TIME64 ->
          type.scale() <= MICROS_SCALE
              ? DataTypes.createDayTimeIntervalType()
              : DataTypes.StringType;
      case DECIMAL -> {
        int precision = ((DecimalType) type).precision();
        yield precision <= MAX_DECIMAL_DIGITS
            ? DataTypes.createDecimalType(precision, type.scale())
            : DataTypes.StringType;
      }
      case FIXED_STRING, ENUM, OPAQUE, VARIANT, DYNAMIC, JSON -> DataTypes.StringType;
      case STRING, INT128, INT256, UINT128, UINT256, UUID, IPV4, IPV6 -> DataTypes.StringType;
      case NOTHING -> DataTypes.NullType;
      case AGGREGATE -> DataTypes.BinaryType;
      case ARRAY -> {
        ArrayType array = (ArrayType) type;
        yield DataTypes.createArrayType(of(array.element()), nullable(array.element()));
      }
      case MAP -> {
        MapType map = (MapType) type;
        yield DataTypes.createMapType(of(map.key()), of(map.value()), nullable(map.value()));
      }
      case TUPLE -> struct((TupleType) type);
      case NULLABLE, LOW_CARDINALITY, ALIAS -> of(type);
    };
  }

  private static StructType struct(TupleType tuple) {
    StructField[] fields = new StructField[tuple.elements().size()];
    for (int i = 0; i < fields.length; i++) {
      fields[i] = field(tuple.elementName(i), tuple.elements().get(i).type());
    }
    return new StructType(fields);
  }
}
