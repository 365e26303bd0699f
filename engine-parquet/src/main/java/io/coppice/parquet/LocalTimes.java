package io.coppice.parquet;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import org.apache.parquet.format.SchemaElement;

/**
 * Turns the wall times of a TIMESTAMP that is not adjusted to UTC into instants. Confined to one
 * thread.
 */
final class LocalTimes {
  /** Writers store infinity as a time beyond any calendar. This is the start of the year 10000. */
  private static final long MAX_SECONDS = 253_402_300_800L;

  private final String column;
  private final ZoneId zone;
  private final long ticksPerSecond;

  /** The wall times, in seconds, that are known to have the offset. */
  private long from;

  private long to;
  private int offsetSeconds;

  LocalTimes(SchemaElement element, DataType type) {
    this.column = element.getName();
    this.zone = ZoneId.of(type.zone().orElseThrow());
    this.ticksPerSecond = (long) Math.pow(10, type.scale());
  }

  static boolean isLocal(SchemaElement element) {
    return element.isSetLogicalType()
        && element.getLogicalType().isSetTIMESTAMP()
        && !element.getLogicalType().getTIMESTAMP().isIsAdjustedToUTC();
  }

  /** Whether the numbers of a file's type differ from the stored ones. */
  static boolean shifts(DataType type) {
    return type.isDateTime64() && !type.isWithoutZone() && !type.zone().orElse("UTC").equals("UTC");
  }

  /** The first instant that has a wall time. Throws for one that the zone skips. */
  long instant(long ticks) {
    long seconds = Math.floorDiv(ticks, ticksPerSecond);
    if (Math.abs(seconds) >= Math.min(MAX_SECONDS, Long.MAX_VALUE / ticksPerSecond)) {
      return ticks;
    }
    if (seconds < from || seconds >= to) {
      moveTo(seconds);
    }
    return Math.subtractExact(ticks, offsetSeconds * ticksPerSecond);
  }

  private void moveTo(long seconds) {
    LocalDateTime wall = LocalDateTime.ofEpochSecond(seconds, 0, ZoneOffset.UTC);
    ZonedDateTime time = wall.atZone(zone);
    if (!time.toLocalDateTime().equals(wall)) {
      throw EngineException.of(
          ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE,
          "column %s has the local time %s, which does not exist in %s, because the clocks"
              + " skip it; to read the time as UTC, give the column's type the zone UTC, or set"
              + " coppice_former_schema_inference = 1",
          column,
          wall,
          zone);
    }
    ZoneOffsetTransition last = zone.getRules().previousTransition(time.toInstant().plusSeconds(1));
    ZoneOffsetTransition next = zone.getRules().nextTransition(time.toInstant());
    offsetSeconds = time.getOffset().getTotalSeconds();
    from =
        last == null
            ? Long.MIN_VALUE
            : last.toEpochSecond()
                + Math.max(offsetSeconds, last.getOffsetBefore().getTotalSeconds());
    to = next == null ? Long.MAX_VALUE : next.toEpochSecond() + offsetSeconds;
  }
}
