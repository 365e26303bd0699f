package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/** The type that a Java value has inside a Dynamic. Stateless. */
final class NaturalTypes {
  private static final int MAX_DEPTH = 32;
  private static final DataType TIME = Parser.type("DateTime64(9)");
  private static final DataType SPAN = Parser.type("Time64(9)");
  static final Map<Class<?>, DataType> BY_CLASS =
      Map.ofEntries(
          Map.entry(Boolean.class, PlainType.BOOL),
          Map.entry(Byte.class, PlainType.INT8),
          Map.entry(Short.class, PlainType.INT16),
          Map.entry(Integer.class, PlainType.INT32),
          Map.entry(Long.class, PlainType.INT64),
          Map.entry(Float.class, PlainType.FLOAT32),
          Map.entry(Double.class, PlainType.FLOAT64),
          Map.entry(String.class, PlainType.STRING),
          Map.entry(Character.class, PlainType.STRING),
          Map.entry(byte[].class, PlainType.STRING),
          Map.entry(UUID.class, PlainType.UUID),
          Map.entry(Inet4Address.class, PlainType.IPV4),
          Map.entry(Inet6Address.class, PlainType.IPV6),
          Map.entry(Instant.class, TIME),
          Map.entry(LocalDateTime.class, TIME),
          Map.entry(OffsetDateTime.class, TIME),
          Map.entry(ZonedDateTime.class, TIME),
          Map.entry(Duration.class, SPAN),
          Map.entry(LocalTime.class, SPAN));

  private NaturalTypes() {}

  /** The type of a value that is not null. */
  static DataType of(Object value) {
    return of(value, 0);
  }

  private static DataType of(Object value, int depth) {
    DataType known = BY_CLASS.get(value.getClass());
    if (known != null) {
      return known;
    } else if (value instanceof CharSequence || value instanceof Enum<?>) {
      return PlainType.STRING;
    } else if (value instanceof LocalDate day) {
      return day.toEpochDay() >>> 16 == 0 ? PlainType.DATE : PlainType.DATE32;
    } else if (value instanceof ZonedDay day) {
      return of(day.day(), depth);
    } else if (value instanceof JsonText) {
      return new DynamicType();
    } else if (value instanceof BigInteger whole) {
      int bits = whole.bitLength();
      return whole.signum() >= 0
          ? bits <= 64 ? PlainType.UINT64 : bits <= 128 ? PlainType.UINT128 : PlainType.UINT256
          : bits < 128 ? PlainType.INT128 : PlainType.INT256;
    } else if (value instanceof BigDecimal number) {
      int scale = Math.max(0, Math.min(76, number.scale()));
      long digits = Math.max(0, (long) number.precision() - number.scale()) + scale;
      return new DecimalType(digits <= 18 ? 18 : digits <= 38 ? 38 : 76, scale);
    }
    return container(value, depth + 1);
  }

  private static DataType container(Object value, int depth) {
    if (depth > MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA, "the value is nested deeper than %d levels", MAX_DEPTH);
    }
    if (value instanceof Map<?, ?> map) {
      DataType key = map.isEmpty() ? PlainType.STRING : common(map.keySet(), depth);
      if (key.nullable() || key.isSemiStructured()) {
        throw EngineException.of(
            ErrorCode.TYPE_MISMATCH,
            "the keys of a Map in a Dynamic must all have the same Java class");
      }
      return new MapType(key, common(map.values(), depth));
    }
    if (value instanceof Record record) {
      RecordShape shape = RecordShape.of(record.getClass());
      List<Element> elements = new ArrayList<>();
      for (int i = 0; i < shape.size(); i++) {
        Object component = shape.component(record, i);
        DataType type = component == null ? new DynamicType() : of(component, depth);
        elements.add(new Element(Optional.of(shape.name(i)), type));
      }
      return new TupleType(elements);
    }
    return new ArrayType(
        common(
            JavaTypes.elements(value)
                .orElseThrow(
                    () ->
                        EngineException.of(
                            ErrorCode.TYPE_MISMATCH,
                            "a Java value of class %s has no SQL type; convert it to a number, a string, a"
                                + " time or a list of these",
                            value.getClass().getName())),
            depth));
  }

  /** The one type of values, or else Dynamic. */
  private static DataType common(Collection<?> values, int depth) {
    List<DataType> types =
        values.stream().filter(Objects::nonNull).map(value -> of(value, depth)).distinct().toList();
    boolean nulls = values.stream().anyMatch(Objects::isNull);
    if (types.size() != 1 || (nulls && !types.get(0).canBecomeNullable())) {
      return new DynamicType();
    }
    return nulls ? new NullableType(types.get(0)) : types.get(0);
  }
}
