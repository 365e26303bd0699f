package io.coppice.jdbc;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.ColumnValues;
import java.math.BigInteger;
import java.sql.Array;
import java.sql.Date;
import java.sql.JDBCType;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.UUID;

/**
 * A ClickHouse type in the terms of JDBC. An unsigned integer is the next wider signed one.
 *
 * @param code one of {@link Types}
 * @param precision digits of a number or characters of a text; 0 if that does not apply
 */
record SqlType(DataType type, int code, int precision, int scale) {
  private static final int DATE_TIME_CHARS = 19;
  private static final int TIME_CHARS = 8;

  static SqlType of(DataType type) {
    DataType bare = type.bare();
    int code = code(bare);
    return new SqlType(type, code, precision(bare), code == Types.OTHER ? 0 : bare.scale());
  }

  /** With standard_sql a Time is a time of day. Otherwise it is a duration, which JDBC lacks. */
  static SqlType of(DataType type, boolean standard) {
    int scale = type.bare().scale();
    return standard && type.bare().isTimeOrTime64()
        ? new SqlType(type, Types.TIME, TIME_CHARS + scale + Integer.signum(scale), scale)
        : of(type);
  }

  /**
   * The type of a table's column. With standard_sql, one of instants is a TIMESTAMP WITH TIME ZONE.
   *
   * @param maxLength the n of a VARCHAR(n)
   * @param ambiguous whether standard SQL takes its instants for times without a zone
   */
  static SqlType ofColumn(
      DataType type, boolean standard, Optional<Long> maxLength, boolean ambiguous) {
    SqlType plain = of(type, standard);
    boolean zoned =
        standard && type.bare().isInstant() && !type.bare().isWithoutZone() && !ambiguous;
    return new SqlType(
        type,
        zoned ? Types.TIMESTAMP_WITH_TIMEZONE : plain.code,
        maxLength.map(Math::toIntExact).orElse(plain.precision),
        plain.scale);
  }

  private static int code(DataType type) {
    return switch (type.kind()) {
      case BOOL -> Types.BOOLEAN;
      case INT8 -> Types.TINYINT;
      case INT16, UINT8 -> Types.SMALLINT;
      case INT32, UINT16 -> Types.INTEGER;
      case INT64, UINT32, INTERVAL -> Types.BIGINT;
      case UINT64, INT128, UINT128, INT256, UINT256 -> Types.NUMERIC;
      case FLOAT32, BFLOAT16 -> Types.REAL;
      case FLOAT64 -> Types.DOUBLE;
      case DECIMAL -> Types.DECIMAL;
      case STRING, ENUM -> Types.VARCHAR;
      case FIXED_STRING -> Types.CHAR;
      case AGGREGATE -> Types.VARBINARY;
      case DATE_TIME, DATE_TIME64 -> Types.TIMESTAMP;
      case ARRAY -> Types.ARRAY;
      case DATE, DATE32 -> Types.DATE;
      case NOTHING -> Types.NULL;
      case TIME, TIME64, UUID, IPV4, IPV6, TUPLE, MAP, OPAQUE, VARIANT, DYNAMIC, JSON ->
          Types.OTHER;
      case NULLABLE, LOW_CARDINALITY, ALIAS -> code(type.bare());
    };
  }

  private static int precision(DataType type) {
    if (type.isInteger()) {
      return BigInteger.TWO
          .pow(8 * type.widthBytes() - (type.isSignedInteger() ? 1 : 0))
          .toString()
          .length();
    }
    return switch (type.kind()) {
      case BOOL -> 1;
      case BFLOAT16 -> 4;
      case FLOAT32 -> 9;
      case FLOAT64 -> 17;
      case DECIMAL -> ((DataType.DecimalType) type).precision();
      case INTERVAL -> precision(PlainType.INT64);
      case STRING, AGGREGATE -> Integer.MAX_VALUE;
      case FIXED_STRING -> type.widthBytes();
      case ENUM ->
          ((DataType.EnumType) type)
              .entries().stream().mapToInt(e -> e.name().length()).max().orElse(0);
      case DATE_TIME, DATE_TIME64 -> DATE_TIME_CHARS + type.scale() + Integer.signum(type.scale());
      case DATE, DATE32 -> 10;
      default -> 0;
    };
  }

  /** Its name in standard SQL, or ClickHouse's if it has none. */
  String standardName() {
    return code == Types.OTHER || code == Types.ARRAY
        ? type.bare().text()
        : JDBCType.valueOf(code).getName().replace("_WITH_TIMEZONE", " WITH TIME ZONE");
  }

  boolean nullable() {
    return type.holdsNull() || code == Types.NULL;
  }

  boolean signed() {
    DataType bare = type.bare();
    return bare.isSignedInteger() || bare.isFloat() || bare.isDecimal() || bare.isInterval();
  }

  boolean text() {
    return code == Types.VARCHAR || code == Types.CHAR;
  }

  /** The class of what {@code getObject} returns. */
  Class<?> javaClass() {
    return switch (code) {
      case Types.DATE -> Date.class;
      case Types.TIME -> Time.class;
      case Types.TIMESTAMP -> Timestamp.class;
      case Types.ARRAY -> Array.class;
      default -> ColumnValues.of(type, ZoneOffset.UTC).javaClass();
    };
  }
}
