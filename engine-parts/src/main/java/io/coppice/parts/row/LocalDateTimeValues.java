package io.coppice.parts.row;

import io.coppice.language.type.DataType;
import java.lang.reflect.Type;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoField;

/** Times without a zone. An instant is the time that it is in the zone of the session. */
final class LocalDateTimeValues extends TickValues {
  private final ZoneId zone;

  LocalDateTimeValues(DataType type, ZoneId zone) {
    super(type, ZoneOffset.UTC);
    this.zone = zone;
  }

  @Override
  public Class<?> javaClass() {
    return LocalDateTime.class;
  }

  @Override
  Object valueOf(long seconds, long nanos) {
    return LocalDateTime.ofEpochSecond(seconds, (int) nanos, ZoneOffset.UTC);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    LocalDateTime local = (LocalDateTime) value(row);
    if (boxed.isInstance(local)) {
      return local;
    }
    ZonedDateTime time = local.atZone(zone).withLaterOffsetAtOverlap();
    if (boxed == ZonedDateTime.class) {
      return time;
    } else if (boxed == OffsetDateTime.class) {
      return time.toOffsetDateTime();
    } else if (boxed == Instant.class) {
      return time.toInstant();
    }
    throw unreadableAs(boxed);
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof String text) {
      putText(row, text);
    } else {
      LocalDateTime local = local(value);
      putTime(
          row, local.toEpochSecond(ZoneOffset.UTC), local.get(ChronoField.NANO_OF_SECOND), value);
    }
  }

  private LocalDateTime local(Object value) {
    if (value instanceof LocalDateTime local) {
      return local;
    } else if (value instanceof ZonedDateTime time) {
      return time.toLocalDateTime(); // JDBC passes a Timestamp so, in the zone of its Calendar
    } else if (value instanceof Instant instant) {
      return LocalDateTime.ofInstant(instant, zone);
    } else if (value instanceof OffsetDateTime time) {
      return LocalDateTime.ofInstant(time.toInstant(), zone);
    } else if (value instanceof ZonedDay day) {
      return day.day().atStartOfDay();
    } else if (value instanceof LocalDate day) {
      return day.atStartOfDay();
    }
    throw mismatch(value);
  }
}
