package io.coppice.parts.row;

import io.coppice.language.type.PlainType;
import io.coppice.parts.value.TimeParser;
import java.lang.reflect.Type;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;

/** Date and Date32 as LocalDate. */
final class DateValues extends FixedWidthValues {
  private final LocalDate first;
  private final LocalDate last;
  private final TimeParser parser;

  DateValues(PlainType type) {
    super(4);
    first = type == PlainType.DATE ? LocalDate.EPOCH : LocalDate.of(1900, 1, 1);
    last = type == PlainType.DATE ? LocalDate.ofEpochDay(0xFFFF) : LocalDate.of(2299, 12, 31);
    parser =
        new TimeParser(type, ZoneOffset.UTC, TimeParser.DayOrder.UNKNOWN, TimeParser.Loss.NONE);
  }

  @Override
  public Class<?> javaClass() {
    return LocalDate.class;
  }

  @Override
  Object value(int row) {
    return LocalDate.ofEpochDay(signed(row));
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    return boxed == LocalDateTime.class
        ? LocalDate.ofEpochDay(signed(row)).atStartOfDay()
        : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof LocalDate day) {
      if (day.isBefore(first) || day.isAfter(last)) {
        throw outside(value, first, last);
      }
      putBits(row, day.toEpochDay());
    } else if (value instanceof LocalDateTime time) {
      if (!time.toLocalTime().equals(LocalTime.MIDNIGHT)) {
        throw tooFine(value);
      }
      put(row, time.toLocalDate());
    } else if (value instanceof ZonedDay day) {
      put(row, day.day());
    } else if (value instanceof ZonedDateTime time) {
      if (!time.isEqual(time.toLocalDate().atStartOfDay(time.getZone()))) {
        throw tooFine(value);
      }
      put(row, time.toLocalDate());
    } else if (value instanceof String text) {
      byte[] bytes = StringValues.encoded(text);
      putBits(row, parser.parse(bytes, 0, bytes.length));
    } else {
      throw mismatch(value);
    }
  }
}
