package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.Date;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLDataException;
import java.sql.SQLException;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Days and times of JDBC in a JVM that is not in UTC. Regression: they moved by a day. */
class ZonesTest {
  private static final List<String> TYPES =
      List.of("Date", "Date32", "DateTime", "DateTime('Europe/Berlin')", "Nullable(DateTime64(3))");

  /** The rows that a condition finds, of three days, if each parameter is the second day. */
  private static final Map<String, String> CONDITIONS =
      Map.of(
          "c = ?", "1",
          "c != ?", "02",
          "c >= ?", "12",
          "(?) > c", "0",
          "c <= ?", "01",
          "c BETWEEN ? AND ?", "1",
          "c IN (?)", "1",
          "c NOT IN (?, ?)", "02",
          "(c, 1) >= (?, 1)", "12",
          "k IN (SELECT k FROM t WHERE c > ?)", "2");

  private final TimeZone zoneBefore = TimeZone.getDefault();

  @AfterEach
  void restoreTheZone() {
    TimeZone.setDefault(zoneBefore);
  }

  private static String texts(ResultSet rows) throws SQLException {
    StringBuilder all = new StringBuilder();
    while (rows.next()) {
      all.append(rows.getString(1));
    }
    return all.toString();
  }

  /** 2018-11-04 has no midnight in Sao Paulo. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "America/Los_Angeles, , 2024-03-09",
    "Asia/Tokyo, , 2024-03-04",
    "America/Sao_Paulo, , 2018-11-03",
    "UTC, Pacific/Kiritimati, 2024-02-28",
    "Asia/Tokyo, GMT-03:30, 2024-12-30"
  })
  void aDayIsStoredFoundAndReadInOneZone(String jvm, String other, LocalDate first)
      throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone(jvm));
    ZoneId zone = ZoneId.of(other == null ? jvm : other);
    Calendar calendar =
        other == null ? null : Calendar.getInstance(TimeZone.getTimeZone(zone), Locale.ROOT);
    List<Date> days = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      days.add(new Date(first.plusDays(i).atStartOfDay(zone).toInstant().toEpochMilli()));
    }
    Timestamp second = Timestamp.from(first.plusDays(1).atStartOfDay(zone).toInstant());
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:")) {
      for (String type : TYPES) {
        connection
            .createStatement()
            .execute(
                "CREATE OR REPLACE TABLE t (k UInt8, c %s) ENGINE = MergeTree ORDER BY c SETTINGS allow_nullable_key = 1, index_granularity = 1"
                    .formatted(type));
        PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?)");
        for (int k = 0; k < 3; k++) {
          insert.setInt(1, k);
          if (k == 1) {
            insert.setTimestamp(2, second, calendar);
          } else {
            insert.setDate(2, days.get(k), calendar);
          }
          insert.addBatch();
        }
        insert.executeBatch();
        ResultSet rows = connection.createStatement().executeQuery("SELECT c FROM t ORDER BY k");
        for (Date day : days) {
          rows.next();
          assertThat(rows.getDate(1, calendar)).as(type).isEqualTo(day);
        }
        for (Map.Entry<String, String> condition : CONDITIONS.entrySet()) {
          PreparedStatement select =
              connection.prepareStatement(
                  "SELECT k FROM t WHERE " + condition.getKey() + " ORDER BY k");
          for (boolean asDate : List.of(true, false)) {
            for (int i = select.getParameterMetaData().getParameterCount(); i > 0; i--) {
              if (asDate) {
                select.setDate(i, days.get(1), calendar);
              } else {
                select.setTimestamp(i, second, calendar);
              }
            }
            assertThat(texts(select.executeQuery()))
                .as("%s, %s, as a date: %s", type, condition.getKey(), asDate)
                .isEqualTo(condition.getValue());
          }
        }
        PreparedStatement plan =
            connection.prepareStatement("EXPLAIN indexes = 1 SELECT k FROM t WHERE c > ?");
        plan.setDate(1, days.get(2), calendar);
        assertThat(texts(plan.executeQuery())).as(type).contains("Granules: 0/3");
        PreparedStatement update = connection.prepareStatement("DELETE FROM t WHERE c = ?");
        update.setDate(1, days.get(1), calendar);
        update.execute();
        assertThat(texts(connection.createStatement().executeQuery("SELECT k FROM t ORDER BY k")))
            .isEqualTo("02");
      }
    }
  }

  @Test
  void theFirstAndLastDaysAreFoundAndATimeIsNotCutToADay() throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:")) {
      for (String day :
          List.of("1900-01-01", "1969-12-31", "1970-01-01", "2149-06-06", "2299-12-31")) {
        PreparedStatement select =
            connection.prepareStatement(
                "SELECT (d = ?) AND (d IN (?)) FROM (SELECT materialize(toDate32(?)) AS d)");
        select.setDate(1, Date.valueOf(day));
        select.setDate(2, Date.valueOf(day));
        select.setString(3, day);
        assertThat(texts(select.executeQuery())).as(day).isEqualTo("1");
      }
      connection.createStatement().execute("CREATE TABLE t (d Date) ENGINE = Memory");
      PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?)");
      insert.setTimestamp(1, Timestamp.valueOf("2024-03-05 09:00:00"));
      assertThatThrownBy(insert::execute).hasMessageContaining("more precise");
    }
  }

  @Test
  void withTheZoneOfTheJvmBothClassesMeanOneWallClockTime() throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("America/Los_Angeles"));
    LocalDateTime time = LocalDateTime.of(2024, 3, 12, 23, 30);
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:?jvm_timezone=true")) {
      connection
          .createStatement()
          .execute("CREATE TABLE t (a DateTime, b DateTime) ENGINE = Memory");
      PreparedStatement insert = connection.prepareStatement("INSERT INTO t VALUES (?, ?)");
      insert.setObject(1, time);
      insert.setTimestamp(2, Timestamp.valueOf(time));
      insert.execute();
      ResultSet row = connection.createStatement().executeQuery("SELECT * FROM t");
      row.next();
      assertThat(row.getTimestamp(1).toLocalDateTime()).isEqualTo(time);
      assertThat(row.getObject(2, LocalDateTime.class)).isEqualTo(time);
    }
    assertThatThrownBy(
            () -> DriverManager.getConnection("jdbc:coppice:?jvm_timezone=1&session_timezone=UTC"))
        .hasMessageContaining("either");
  }

  @Test
  void aTextIsReadAsATime() throws SQLException {
    TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:")) {
      ResultSet row =
          connection
              .createStatement()
              .executeQuery(
                  "SELECT '2024-01-02 03:04:05.25', toFixedString('2024-01-02', 12), '03:04:05', '2024-01-02T20:00:00Z', '2024-02-30', ''");
      row.next();
      assertThat(row.getTimestamp(1)).isEqualTo(Timestamp.valueOf("2024-01-02 03:04:05.25"));
      assertThat(row.getDate(2)).isEqualTo(Date.valueOf("2024-01-02"));
      assertThat(row.getTime(3)).isEqualTo(Time.valueOf("03:04:05"));
      assertThat(row.getTimestamp(4)).isEqualTo(Timestamp.valueOf("2024-01-03 05:00:00"));
      assertThatThrownBy(() -> row.getDate(5)).isInstanceOf(SQLDataException.class);
      assertThatThrownBy(() -> row.getTimestamp(6)).isInstanceOf(SQLDataException.class);
    }
  }
}
