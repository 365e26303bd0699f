package io.coppice.language.type;

import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The types without parameters. */
public enum PlainType implements DataType {
  UINT8(TypeKind.UINT8, "UInt8", 1),
  UINT16(TypeKind.UINT16, "UInt16", 2),
  UINT32(TypeKind.UINT32, "UInt32", 4),
  UINT64(TypeKind.UINT64, "UInt64", 8),
  UINT128(TypeKind.UINT128, "UInt128", 16),
  UINT256(TypeKind.UINT256, "UInt256", 32),
  INT8(TypeKind.INT8, "Int8", 1),
  INT16(TypeKind.INT16, "Int16", 2),
  INT32(TypeKind.INT32, "Int32", 4),
  INT64(TypeKind.INT64, "Int64", 8),
  INT128(TypeKind.INT128, "Int128", 16),
  INT256(TypeKind.INT256, "Int256", 32),
  FLOAT32(TypeKind.FLOAT32, "Float32", 4),
  FLOAT64(TypeKind.FLOAT64, "Float64", 8),
  BFLOAT16(TypeKind.BFLOAT16, "BFloat16", 2),
  /** One byte, 0 or 1. */
  BOOL(TypeKind.BOOL, "Bool", 1),
  /** Any bytes, of any length. */
  STRING(TypeKind.STRING, "String", 0),
  /** UInt16 days since 1970-01-01. */
  DATE(TypeKind.DATE, "Date", 2),
  /** Int32 days since 1970-01-01. */
  DATE32(TypeKind.DATE32, "Date32", 4),
  /** Int32 seconds of a time of day, or of a span up to 999 hours, also negative. */
  TIME(TypeKind.TIME, "Time", 4),
  /** Two little-endian UInt64 halves, the first half of the text first. */
  UUID(TypeKind.UUID, "UUID", 16),
  /** UInt32, first byte of the text highest. */
  IPV4(TypeKind.IPV4, "IPv4", 4),
  /** 16 bytes in network order. */
  IPV6(TypeKind.IPV6, "IPv6", 16),
  /** The type of NULL and of the elements of an empty array; never stored. */
  NOTHING(TypeKind.NOTHING, "Nothing", 0);

  private static final Map<String, PlainType> BY_NAME =
      Stream.of(values()).collect(Collectors.toMap(PlainType::text, Function.identity()));

  private final TypeKind kind;
  private final String text;
  private final int widthBytes;

  PlainType(TypeKind kind, String text, int widthBytes) {
    this.kind = kind;
    this.text = text;
    this.widthBytes = widthBytes;
  }

  /** The type of that name, matched with its case. */
  public static Optional<PlainType> named(String name) {
    return Optional.ofNullable(BY_NAME.get(name));
  }

  /** The type of that name if the case is ignored, for hints. */
  public static Optional<PlainType> ofAnyCase(String name) {
    return Stream.of(values()).filter(type -> type.text.equalsIgnoreCase(name)).findFirst();
  }

  @Override
  public TypeKind kind() {
    return kind;
  }

  @Override
  public String text() {
    return text;
  }

  @Override
  public int widthBytes() {
    return widthBytes;
  }

  /** Whether this is one of the integers of 8 to 256 bits; Bool is not. */
  public boolean integer() {
    return compareTo(INT256) <= 0;
  }

  /** Whether this is an integer with a sign. */
  public boolean signed() {
    return integer() && compareTo(INT8) >= 0;
  }

  public boolean floating() {
    return this == FLOAT32 || this == FLOAT64 || this == BFLOAT16;
  }

  @Override
  public String toString() {
    return text;
  }
}
