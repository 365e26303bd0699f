package io.coppice.calcite;

import com.google.common.net.InetAddresses;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.row.JsonText;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rel.type.RelDataTypeSystem;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * How a ClickHouse type appears in Calcite. No value loses anything: a type that Calcite cannot
 * hold becomes a wider one or text.
 *
 * @param reading from the Java value that a row cursor gives to Calcite's internal form
 * @param writing the other way
 */
record TypeMapping(RelDataType type, UnaryOperator<Object> reading, UnaryOperator<Object> writing) {
  private static final UnaryOperator<Object> SAME = UnaryOperator.identity();

  Object read(Object value) {
    return value == null ? null : reading.apply(value);
  }

  Object write(Object value) {
    return value == null ? null : writing.apply(value);
  }

  /** The form of {@link FineTimes#EXACT} whose timestamps are {@link WideTime wide}. */
  static TypeMapping wide(DataType declared, RelDataTypeFactory types) {
    return of(
        declared,
        time -> {
          TypeMapping narrow = timestamp(time, FineTimes.EXACT, types);
          return new TypeMapping(
              WideTime.typeFor(narrow.type, types),
              value -> WideTime.of(instant(value)),
              narrow.writing);
        },
        types);
  }

  static TypeMapping of(DataType declared, FineTimes fine, RelDataTypeFactory types) {
    return of(declared, time -> timestamp(time, fine, types), types);
  }

  private static TypeMapping of(
      DataType declared, Function<DataType, TypeMapping> times, RelDataTypeFactory types) {
    TypeMapping bare = ofBare(declared.bare(), times, types);
    boolean nullable = declared.holdsNull() || declared.bare() == PlainType.NOTHING;
    return new TypeMapping(
        types.createTypeWithNullability(bare.type, nullable), bare.reading, bare.writing);
  }

  private static TypeMapping ofBare(
      DataType type, Function<DataType, TypeMapping> times, RelDataTypeFactory types) {
    RelDataType text = types.createSqlType(SqlTypeName.VARCHAR);
    return switch (type.kind()) {
      case BOOL -> same(types.createSqlType(SqlTypeName.BOOLEAN));
      case INT8 -> same(types.createSqlType(SqlTypeName.TINYINT));
      case UINT8, INT16 -> same(types.createSqlType(SqlTypeName.SMALLINT));
      case UINT16, INT32 -> same(types.createSqlType(SqlTypeName.INTEGER));
      case UINT32, INT64, INTERVAL -> same(types.createSqlType(SqlTypeName.BIGINT));
      case UINT64, INT128, UINT128, INT256, UINT256 ->
          new TypeMapping(
              decimal(
                  BigInteger.ONE.shiftLeft(8 * type.widthBytes()).toString().length(), 0, types),
              value -> new BigDecimal((BigInteger) value),
              SAME);
      case FLOAT32, BFLOAT16 -> same(types.createSqlType(SqlTypeName.REAL));
      case FLOAT64 -> same(types.createSqlType(SqlTypeName.DOUBLE));
      case DECIMAL -> same(decimal(((DataType.DecimalType) type).precision(), type.scale(), types));
      case STRING, FIXED_STRING, ENUM, OPAQUE -> same(text);
      case VARIANT, DYNAMIC, JSON ->
          new TypeMapping(
              text,
              value -> JsonText.of(value).text(),
              value -> value instanceof String json ? new JsonText(json) : value);
      case UUID -> new TypeMapping(text, Object::toString, SAME);
      case IPV4, IPV6 -> new TypeMapping(text, value -> address((InetAddress) value), SAME);
      case DATE, DATE32 ->
          new TypeMapping(
              types.createSqlType(SqlTypeName.DATE),
              value -> (int) ((LocalDate) value).toEpochDay(),
              value -> value instanceof Integer days ? LocalDate.ofEpochDay(days) : value);
      case DATE_TIME, DATE_TIME64 -> times.apply(type);
      case TIME, TIME64 -> seconds(type.scale(), types);
      case AGGREGATE ->
          new TypeMapping(
              types.createSqlType(SqlTypeName.VARBINARY),
              value -> new ByteString((byte[]) value),
              value -> value instanceof ByteString bytes ? bytes.getBytes() : value);
      case ARRAY, TUPLE -> {
        List<DataType> elements = type.children().stream().distinct().toList();
        yield list(
            of(elements.size() == 1 ? elements.get(0) : PlainType.NOTHING, times, types), types);
      }
      case MAP -> {
        DataType.MapType map = (DataType.MapType) type;
        yield map(of(map.key(), times, types), of(map.value(), times, types), types);
      }
      case NULLABLE, LOW_CARDINALITY, ALIAS -> ofBare(type.bare(), times, types);
      case NOTHING -> same(types.createSqlType(SqlTypeName.ANY));
    };
  }

  private static TypeMapping same(RelDataType type) {
    return new TypeMapping(type, SAME, SAME);
  }

  /** A cast to a type with too few fractional digits would drop them, so that type is not used. */
  private static RelDataType decimal(int precision, int scale, RelDataTypeFactory types) {
    RelDataTypeSystem system = types.getTypeSystem();
    return scale > system.getMaxScale(SqlTypeName.DECIMAL)
        ? types.createSqlType(SqlTypeName.ANY)
        : types.createSqlType(
            SqlTypeName.DECIMAL,
            Math.min(precision, system.getMaxPrecision(SqlTypeName.DECIMAL)),
            scale);
  }

  /** Wall-clock times repeat where clocks go back, so a column with a zone keeps its instants. */
  private static TypeMapping timestamp(DataType type, FineTimes fine, RelDataTypeFactory types) {
    if (WideTime.isFine(type) && fine == FineTimes.TEXT) {
      DateTimeFormatter format = WideTime.format(type.scale());
      return new TypeMapping(
          types.createSqlType(SqlTypeName.VARCHAR),
          value -> format.format(instant(value)),
          value -> value instanceof String text ? utc(text) : value);
    }
    boolean utc =
        type.zone().map(name -> ZoneId.of(name).normalized().equals(ZoneOffset.UTC)).orElse(true);
    boolean cut = fine == FineTimes.CUT;
    int scale = cut ? Math.min(type.scale(), WideTime.MILLIS_DIGITS) : type.scale();
    return new TypeMapping(
        types.createSqlType(
            utc ? SqlTypeName.TIMESTAMP : SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE, scale),
        value -> cut ? instant(value).toEpochMilli() : WideTime.wholeMillis(instant(value)),
        value ->
            value instanceof Long millis
                ? Instant.ofEpochMilli(millis)
                : value instanceof BigDecimal wide
                    ? WideTime.instant(WideTime.Code.truncate(wide, scale))
                    : value);
  }

  /** Calcite counts the ticks of a time without a zone as those of UTC. */
  private static Instant instant(Object value) {
    return value instanceof LocalDateTime local ? local.toInstant(ZoneOffset.UTC) : (Instant) value;
  }

  static Instant utc(String text) {
    try {
      return LocalDateTime.parse(text.replace(' ', 'T')).toInstant(ZoneOffset.UTC);
    } catch (DateTimeParseException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_DATETIME,
          "'" + text + "' is not a timestamp; expected one like 2026-01-31 23:59:59.123456",
          e);
    }
  }

  /** ClickHouse's Time is a signed duration of up to 999 hours, not a time of day. */
  private static TypeMapping seconds(int scale, RelDataTypeFactory types) {
    return new TypeMapping(
        decimal(7 + scale, scale, types),
        value ->
            BigDecimal.valueOf(((Duration) value).toNanos(), 9)
                .setScale(scale, RoundingMode.UNNECESSARY),
        value ->
            value instanceof Number number
                ? Duration.ofNanos(
                    new BigDecimal(number.toString()).movePointRight(9).longValueExact())
                : value);
  }

  private static String address(InetAddress address) {
    byte[] bytes = address.getAddress();
    String text = InetAddresses.toAddrString(address);
    // ClickHouse prints an IPv4 address within an IPv6 one in dotted form.
    return text.matches("::ffff:\\p{XDigit}+:\\p{XDigit}+")
        ? "::ffff:"
            + (bytes[12] & 255)
            + "."
            + (bytes[13] & 255)
            + "."
            + (bytes[14] & 255)
            + "."
            + (bytes[15] & 255)
        : text;
  }

  private static TypeMapping list(TypeMapping element, RelDataTypeFactory types) {
    // Avatica's Array.getArray() fails on dates and timestamps that are NOT NULL.
    boolean nullable = element.type.isNullable() || SqlTypeUtil.isDatetime(element.type);
    return new TypeMapping(
        types.createArrayType(types.createTypeWithNullability(element.type, nullable), -1),
        value -> ((List<?>) value).stream().map(element::read).toList(),
        value ->
            value instanceof List<?> list ? list.stream().map(element::write).toList() : value);
  }

  private static TypeMapping map(TypeMapping key, TypeMapping entry, RelDataTypeFactory types) {
    return new TypeMapping(
        types.createMapType(key.type, entry.type),
        value -> converted((Map<?, ?>) value, key::read, entry::read),
        value -> value instanceof Map<?, ?> map ? converted(map, key::write, entry::write) : value);
  }

  private static Map<Object, Object> converted(
      Map<?, ?> map, UnaryOperator<Object> keys, UnaryOperator<Object> values) {
    Map<Object, Object> converted = new LinkedHashMap<>();
    map.forEach((key, value) -> converted.put(keys.apply(key), values.apply(value)));
    return converted;
  }
}
