package io.coppice.jdbc;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.ColumnValues;
import java.math.BigInteger;
import java.sql.Array;
import java.sql.Date;
import java.sql.Timestamp;
import java.sql.Types;
import java.time.ZoneOffset;
import java.util.UUID;

/**
 * A ClickHouse type in the terms of JDBC. An unsigned integer is the next wider signed one.
 *
 * @param code one of {@link Types}
 * @param precision digits of a number or characters of a text; 0 if that does not apply
 */
record SqlType(DataType type, int code, int precision, int scale) {
  private static final int DATE_TIME_CHARS = 19;

  static SqlType of(DataType type) {
    DataType bare = type.bare();
    if (bare instanceof PlainType plain) {
      return new SqlType(type, code(plain), precision(plain), 0);
    } else if (bare instanceof DataType.DecimalType decimal) {
      return new SqlType(type, Types.DECIMAL, decimal.precision(), decimal.scale());
    } else if (bare instanceof DataType.FixedStringType fixed) {
      return new SqlType(type, Types.CHAR, fixed.sizeBytes(), 0);
    } else if (bare instanceof DataType.DateTimeType) {
      return new SqlType(type, Types.TIMESTAMP, DATE_TIME_CHARS, 0);
    } else if (bare instanceof DataType.DateTime64Type time) {
      int fraction = time.scale() + Integer.signum(time.scale());
      return new SqlType(type, Types.TIMESTAMP, DATE_TIME_CHARS + fraction, time.scale());
    } else if (bare instanceof DataType.EnumType names) {
      int longest = names.entries().stream().mapToInt(e -> e.name().length()).max().orElse(0);
      return new SqlType(type, Types.VARCHAR, longest, 0);
    } else if (bare instanceof DataType.IntervalType) {
      return new SqlType(type, Types.BIGINT, precision(PlainType.INT64), 0);
    } else if (bare instanceof DataType.AggregateType) {
      return new SqlType(type, Types.VARBINARY, Integer.MAX_VALUE, 0);
    }
    return new SqlType(type, bare instanceof DataType.ArrayType ? Types.ARRAY : Types.OTHER, 0, 0);
  }

  private static int code(PlainType type) {
    return switch (type) {
      case BOOL -> Types.BOOLEAN;
      case INT8 -> Types.TINYINT;
      case INT16, UINT8 -> Types.SMALLINT;
      case INT32, UINT16 -> Types.INTEGER;
      case INT64, UINT32 -> Types.BIGINT;
      case UINT64, INT128, UINT128, INT256, UINT256 -> Types.NUMERIC;
      case FLOAT32, BFLOAT16 -> Types.REAL;
      case FLOAT64 -> Types.DOUBLE;
      case STRING -> Types.VARCHAR;
      case DATE, DATE32 -> Types.DATE;
      case NOTHING -> Types.NULL;
      case TIME, UUID, IPV4, IPV6 -> Types.OTHER;
    };
  }

  private static int precision(PlainType type) {
    if (type.integer()) {
      return BigInteger.TWO
          .pow(8 * type.widthBytes() - (type.signed() ? 1 : 0))
          .toString()
          .length();
    }
    return switch (type) {
      case BOOL -> 1;
      case BFLOAT16 -> 4;
      case FLOAT32 -> 9;
      case FLOAT64 -> 17;
      case STRING -> Integer.MAX_VALUE;
      case DATE, DATE32 -> 10;
      default -> 0;
    };
  }

  boolean nullable() {
    return type.storage().nullable() || code == Types.NULL;
  }

  boolean signed() {
    return type.bare() instanceof PlainType plain
        ? plain.signed() || plain.floating()
        : code == Types.DECIMAL || code == Types.BIGINT;
  }

  boolean text() {
    return code == Types.VARCHAR || code == Types.CHAR;
  }

  /** The class of what {@code getObject} returns. */
  Class<?> javaClass() {
    return switch (code) {
      case Types.DATE -> Date.class;
      case Types.TIMESTAMP -> Timestamp.class;
      case Types.ARRAY -> Array.class;
      default -> ColumnValues.of(type, ZoneOffset.UTC).javaClass();
    };
  }
}
