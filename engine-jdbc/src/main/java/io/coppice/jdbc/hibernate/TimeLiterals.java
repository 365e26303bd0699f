package io.coppice.jdbc.hibernate;

import jakarta.persistence.TemporalType;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAccessor;
import java.util.Date;
import java.util.TimeZone;
import org.hibernate.sql.ast.spi.SqlAppender;

/** Writes days and times as the constants that equal what the driver binds for them. Stateless. */
@SuppressWarnings({"deprecation", "JavaUtilDate"}) // Hibernate's signatures have such types
final class TimeLiterals {
  private TimeLiterals() {}

  /** A time without an offset is in {@code zone}, which is that of JDBC's calendar. */
  static void append(SqlAppender to, TemporalAccessor value, TemporalType kind, TimeZone zone) {
    to.appendSql(
        switch (kind) {
          case DATE -> "toDate32('" + LocalDate.from(value) + "')";
          case TIME ->
              "CAST('"
                  + DateTimeFormatter.ISO_LOCAL_TIME.format(LocalTime.from(value))
                  + "', 'Time64(6)')";
          case TIMESTAMP -> {
            Instant instant =
                value.isSupported(ChronoField.INSTANT_SECONDS)
                    ? Instant.from(value)
                    : LocalDateTime.from(value).atZone(orDefault(zone)).toInstant();
            // Microseconds reach later years than nanoseconds do.
            yield instant.getNano() % 1000 == 0
                ? "fromUnixTimestamp64Micro(toInt64("
                    + (instant.getEpochSecond() * 1_000_000 + instant.getNano() / 1000)
                    + "))"
                : "fromUnixTimestamp64Nano(toInt64("
                    + ChronoUnit.NANOS.between(Instant.EPOCH, instant)
                    + "))";
          }
        });
  }

  static void append(SqlAppender to, Date value, TemporalType kind, TimeZone zone) {
    Instant instant =
        value instanceof Timestamp exact
            ? exact.toInstant()
            : Instant.ofEpochMilli(value.getTime());
    append(to, instant.atZone(ZoneId.systemDefault()), kind, zone);
  }

  private static ZoneId orDefault(TimeZone zone) {
    return zone == null ? ZoneId.systemDefault() : zone.toZoneId();
  }
}
