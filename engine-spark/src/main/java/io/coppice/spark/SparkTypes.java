package io.coppice.spark;

import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.Time64Type;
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

  private static final int MOST_DECIMAL_DIGITS = 38;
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
    return type.storage().nullable() || type.bare() == PlainType.NOTHING;
  }

  static DataType of(io.coppice.language.type.DataType declared) {
    io.coppice.language.type.DataType type = declared.bare();
    if (type instanceof PlainType plain) {
      return ofPlain(plain);
    } else if (type instanceof DecimalType t && t.precision() <= MOST_DECIMAL_DIGITS) {
      return DataTypes.createDecimalType(t.precision(), t.scale());
    } else if (type instanceof DateTimeType
        || type instanceof DateTime64Type t && t.scale() <= MICROS_SCALE) {
      return DataTypes.TimestampType;
    } else if (type instanceof Time64Type t && t.scale() <= MICROS_SCALE) {
      return DataTypes.createDayTimeIntervalType();
    } else if (type instanceof IntervalType) {
      return DataTypes.LongType;
    } else if (type instanceof AggregateType) {
      return DataTypes.BinaryType;
    } else if (type instanceof ArrayType t) {
      return DataTypes.createArrayType(of(t.element()), nullable(t.element()));
    } else if (type instanceof MapType t) {
      return DataTypes.createMapType(of(t.key()), of(t.value()), nullable(t.value()));
    } else if (type instanceof TupleType t) {
      StructField[] fields = new StructField[t.elements().size()];
      for (int i = 0; i < fields.length; i++) {
        fields[i] = field(t.elementName(i), t.elements().get(i).type());
      }
      return new StructType(fields);
    }
    return DataTypes.StringType;
  }

  private static DataType ofPlain(PlainType type) {
    return switch (type) {
      case BOOL -> DataTypes.BooleanType;
      case INT8 -> DataTypes.ByteType;
      case INT16, UINT8 -> DataTypes.ShortType;
      case INT32, UINT16 -> DataTypes.IntegerType;
      case INT64, UINT32 -> DataTypes.LongType;
      case UINT64 -> DataTypes.createDecimalType(UINT64_DIGITS, 0);
      case FLOAT32, BFLOAT16 -> DataTypes.FloatType;
      case FLOAT64 -> DataTypes.DoubleType;
      case DATE, DATE32 -> DataTypes.DateType;
      case TIME -> DataTypes.createDayTimeIntervalType();
      case STRING, INT128, INT256, UINT128, UINT256, UUID, IPV4, IPV6 -> DataTypes.StringType;
      case NOTHING -> DataTypes.NullType;
    };
  }
}
