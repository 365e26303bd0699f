package io.coppice.spark;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.row.JsonText;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Gives a value a text that is the same for the Java classes of all engines.
 *
 * @param finest the unit to which times are cut
 * @param jsonTexts whether documents come as their texts, as they do from an adapter
 * @param rawTuples whether a tuple of several types has Coppice's own values, as in Calcite
 */
record Meanings(ChronoUnit finest, boolean jsonTexts, boolean rawTuples) {
  static final Meanings OF_CALCITE = new Meanings(ChronoUnit.MILLIS, true, true);

  Meanings(ChronoUnit finest, boolean jsonTexts) {
    this(finest, jsonTexts, false);
  }

  String of(DataType declared, Object value) {
    DataType type = declared.bare();
    List<DataType> inner = type.children();
    if (value == null) {
      return "null";
    } else if (rawTuples && type.isTuple() && inner.stream().distinct().count() > 1) {
      return new Meanings(finest, false).of(type, value);
    } else if (type.isMap()) {
      return ((Map<?, ?>) value)
          .entrySet().stream()
              .map(
                  entry ->
                      of(inner.get(0), entry.getKey()) + ": " + of(inner.get(1), entry.getValue()))
              .sorted()
              .toList()
              .toString();
    } else if (type.isContainer()) {
      List<?> elements = (List<?>) value;
      return IntStream.range(0, elements.size())
          .mapToObj(i -> of(inner.get(type.isTuple() ? i : 0), elements.get(i)))
          .toList()
          .toString();
    } else if (type.isSemiStructured()) {
      // JSON has two ways to write a tab.
      return (jsonTexts ? value.toString() : JsonText.of(value).text()).replace("\\u0009", "\\t");
    } else if (type.isInstant()) {
      return time(type, value).truncatedTo(finest).toString();
    }
    return "'" + scalar(type, value) + "'";
  }

  private static Instant time(DataType type, Object value) {
    if (value instanceof Long millis) {
      return Instant.ofEpochMilli(millis);
    } else if (value instanceof UTF8String text) {
      return Instant.parse(text + (type.isWithoutZone() ? "Z" : ""));
    }
    return type.isWithoutZone()
        ? ((LocalDateTime) value).toInstant(ZoneOffset.UTC)
        : (Instant) value;
  }

  private static String scalar(DataType type, Object value) {
    if (value instanceof UTF8String text) {
      return scalar(type, text.getBytes());
    } else if (value instanceof ByteString bytes) {
      return scalar(type, bytes.getBytes());
    } else if (value instanceof byte[] bytes) {
      return ByteText.of(bytes);
    } else if (type.isDateOrDate32() && value instanceof Integer days) {
      return LocalDate.ofEpochDay(days).toString();
    }
    return Dialect.text(type, value);
  }
}
