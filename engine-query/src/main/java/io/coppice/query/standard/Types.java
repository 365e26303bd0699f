package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The standard's rules for types, in terms of ClickHouse's types. Stateless. */
final class Types {
  static final int MAX_DIGITS = 38;

  /** The digits in which a decimal is computed before it is narrowed. */
  static final int WORKING_DIGITS = 76;

  static final DataType TIMESTAMP = timestamp(6);
  static final DataType TIME = new DataType.Time64Type(6);

  private static final List<PlainType> SIGNED =
      List.of(
          PlainType.INT8,
          PlainType.INT16,
          PlainType.INT32,
          PlainType.INT64,
          PlainType.INT128,
          PlainType.INT256);
  private static final List<PlainType> UNSIGNED =
      List.of(PlainType.UINT8, PlainType.UINT16, PlainType.UINT32, PlainType.UINT64);
  private static final Map<DataType, String> NAMES =
      Map.ofEntries(
          Map.entry(PlainType.NOTHING, "\"NULL\""),
          Map.entry(PlainType.BOOL, "BOOLEAN"),
          Map.entry(PlainType.INT8, "TINYINT"),
          Map.entry(PlainType.INT16, "SMALLINT"),
          Map.entry(PlainType.INT32, "INTEGER"),
          Map.entry(PlainType.INT64, "BIGINT"),
          Map.entry(PlainType.INT128, "HUGEINT"),
          Map.entry(PlainType.UINT8, "UTINYINT"),
          Map.entry(PlainType.UINT16, "USMALLINT"),
          Map.entry(PlainType.UINT32, "UINTEGER"),
          Map.entry(PlainType.UINT64, "UBIGINT"),
          Map.entry(PlainType.UINT128, "UHUGEINT"),
          Map.entry(PlainType.FLOAT32, "FLOAT"),
          Map.entry(PlainType.FLOAT64, "DOUBLE"),
          Map.entry(PlainType.STRING, "VARCHAR"),
          Map.entry(PlainType.DATE, "DATE"),
          Map.entry(PlainType.DATE32, "DATE"));

  private Types() {}

  /** The name that DuckDB has for a type, or else ClickHouse's. */
  static String name(DataType whole) {
    DataType type = whole.bare();
    if (type.isArray()) {
      return name(type.children().get(0)) + "[]";
    } else if (type.isMap()) {
      return "MAP(" + name(type.children().get(0)) + ", " + name(type.children().get(1)) + ")";
    } else if (type instanceof DataType.DecimalType decimal) {
      return "DECIMAL(" + decimal.precision() + "," + decimal.scale() + ")";
    } else if (type.isInstant()) {
      return type.isWithoutZone() ? "TIMESTAMP" : "TIMESTAMP WITH TIME ZONE";
    } else if (Intervals.isOne(type)) {
      return "INTERVAL";
    }
    return type.isTimeOrTime64() ? "TIME" : NAMES.getOrDefault(type, type.text());
  }

  /** The narrowest signed integer of at least so many bytes, or the widest. */
  static DataType signed(int bytes) {
    return SIGNED.stream()
        .filter(one -> one.widthBytes() >= bytes)
        .findFirst()
        .orElse(PlainType.INT256);
  }

  static DataType unsigned(int bytes) {
    return UNSIGNED.stream().filter(one -> one.widthBytes() >= bytes).findFirst().orElseThrow();
  }

  /** The bytes of a signed integer that holds all values of an integer type. */
  static int signedBytes(DataType integer) {
    return integer.isSignedInteger() || integer == PlainType.BOOL
        ? integer.widthBytes()
        : 2 * integer.widthBytes();
  }

  static boolean holds(DataType integer, BigInteger value) {
    int bits = 8 * integer.widthBytes();
    return integer.isSignedInteger()
        ? value.bitLength() < bits
        : value.signum() >= 0 && value.bitLength() <= bits;
  }

  static boolean isExact(DataType type) {
    return type.isInteger() || type.isDecimal();
  }

  static boolean isText(DataType type) {
    return type.isStringOrFixedString() || type.isEnum();
  }

  /** The digits before the point that an integer or a decimal may have. */
  static int wholeDigits(DataType exact) {
    return exact instanceof DataType.DecimalType decimal
        ? decimal.precision() - decimal.scale()
        : BigInteger.ONE
            .shiftLeft(8 * exact.widthBytes() - (exact.isSignedInteger() ? 1 : 0))
            .toString()
            .length();
  }

  /** A decimal type of at most {@code maxDigits}. */
  static DataType decimal(int wholeDigits, int scale, int maxDigits) {
    if (scale > maxDigits) {
      throw EngineException.of(
          ErrorCode.DECIMAL_OVERFLOW,
          "the result would have %d digits after the point, but at most %d are possible;"
              + " CAST an operand to a smaller scale",
          scale,
          maxDigits);
    }
    return new DataType.DecimalType(Math.max(1, Math.min(maxDigits, wholeDigits + scale)), scale);
  }

  /** TIMESTAMP WITHOUT TIME ZONE. */
  static DataType timestamp(int scale) {
    return DataType.DateTime64Type.withoutZone(scale);
  }

  static boolean isWithoutZone(DataType type) {
    return type.isWithoutZone();
  }

  static Optional<String> zone(DataType time) {
    return time.zone();
  }

  static DataType nullable(DataType type, boolean nullable) {
    if (!nullable || !type.canBecomeNullable()) {
      return type;
    }
    return type instanceof DataType.LowCardinalityType low
        ? new DataType.LowCardinalityType(new DataType.NullableType(low.inner()))
        : new DataType.NullableType(type);
  }

  /** The type that holds the values of two standard types; empty if there is none. */
  static Optional<DataType> common(DataType a, DataType b, int maxDigits) {
    if (a.equals(b) || b == PlainType.NOTHING) {
      return Optional.of(a);
    } else if (a == PlainType.NOTHING) {
      return Optional.of(b);
    } else if (a.isNumber() && b.isNumber()) {
      return Optional.of(commonNumber(a, b, maxDigits));
    } else if (isText(a) && isText(b)) {
      return Optional.of(PlainType.STRING);
    } else if (a.isDateOrDate32() && b.isDateOrDate32()) {
      return Optional.of(PlainType.DATE32);
    } else if (Intervals.isOne(a) && Intervals.isOne(b)) {
      return Optional.of(Intervals.common(a, b));
    } else if (a.isTimeOrTime64() && b.isTimeOrTime64()) {
      return Optional.of(new DataType.Time64Type(Math.max(a.scale(), b.scale())));
    } else if (a.isDateOrInstant() && b.isDateOrInstant()) {
      Optional<String> zone =
          Stream.of(a, b)
              .filter(one -> one.isInstant() && !one.isWithoutZone())
              .findFirst()
              .orElse(TIMESTAMP)
              .zone();
      return Optional.of(new DataType.DateTime64Type(Math.max(a.scale(), b.scale()), zone));
    }
    return Optional.empty();
  }

  private static DataType commonNumber(DataType a, DataType b, int maxDigits) {
    if (a.isFloat() || b.isFloat()) {
      return a == PlainType.FLOAT64 || b == PlainType.FLOAT64
          ? PlainType.FLOAT64
          : PlainType.FLOAT32;
    }
    return a.isDecimal() || b.isDecimal()
        ? decimal(
            Math.max(wholeDigits(a), wholeDigits(b)),
            Math.max(a.scale(), b.scale()),
            Math.max(maxDigits, maxDigits(a, b)))
        : signed(Math.max(signedBytes(a), signedBytes(b)));
  }

  /** The most digits of a result. It is higher only for ClickHouse's Decimal256. */
  static int maxDigits(DataType... operands) {
    return Stream.of(operands)
            .anyMatch(
                one ->
                    one instanceof DataType.DecimalType decimal && decimal.precision() > MAX_DIGITS)
        ? WORKING_DIGITS
        : MAX_DIGITS;
  }
}
