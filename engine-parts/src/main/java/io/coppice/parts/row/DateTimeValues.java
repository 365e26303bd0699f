package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import java.lang.reflect.Type;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;

/** DateTime and DateTime64 as Instant. Local times are those of the column's zone. */
final class DateTimeValues extends TickValues {
  private final ZoneId zone;

  DateTimeValues(DataType type, ZoneId zone) {
    super(type, zone);
    this.zone = zone;
  }

  @Override
  public Class<?> javaClass() {
    return Instant.class;
  }

  @Override
  Object valueOf(long seconds, long nanos) {
    return Instant.ofEpochSecond(seconds, nanos);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    Instant instant = (Instant) value(row);
    if (boxed.isInstance(instant)) {
      return instant;
    } else if (boxed == ZonedDateTime.class) {
      return instant.atZone(zone);
    } else if (boxed == OffsetDateTime.class) {
      return OffsetDateTime.ofInstant(instant, zone);
    } else if (boxed == LocalDateTime.class) {
      return LocalDateTime.ofInstant(instant, zone);
    }
    throw unreadableAs(boxed);
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof String text) {
      putText(row, text);
    } else {
      Instant instant = instant(value);
      putTime(row, instant.getEpochSecond(), instant.getNano(), value);
    }
  }

  private Instant instant(Object value) {
    if (value instanceof Instant instant) {
      return instant;
    } else if (value instanceof OffsetDateTime time) {
      return time.toInstant();
    } else if (value instanceof ZonedDateTime time) {
      return time.toInstant();
    } else if (value instanceof ZonedDay day) {
      return day.start().toInstant();
    } else if (value instanceof LocalDate day) {
      return day.atStartOfDay(zone).toInstant();
    } else if (value instanceof LocalDateTime local) {
      ZonedDateTime time = local.atZone(zone);
      if (!time.toLocalDateTime().equals(local)) {
        throw EngineException.of(
            ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
            "%s does not exist in %s, whose clocks skip it; give another local time, or an Instant",
            local,
            zone);
      }
      return time.toInstant();
    }
    throw mismatch(value);
  }
}
