package io.coppice.parts.row;

import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;

/**
 * A day in a zone, as a {@code java.sql.Date} is. It stands for that day beside a Date, and for the
 * day's first instant beside a DateTime.
 */
public record ZonedDay(LocalDate day, ZoneId zone) {
  /** The day's first instant, which is not midnight if the clocks skip that. */
  public ZonedDateTime start() {
    return day.atStartOfDay(zone);
  }

  @Override
  public String toString() {
    return day.toString();
  }
}
