package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys and indexes are computed in UTC, and still serve a session or a view in another zone. */
class SessionZonePruningTest {
  private static final String COLUMNS =
      "(k UInt32, at DateTime, precise DateTime64(3), tokyo DateTime('Asia/Tokyo'), day Date, s String, hour UInt8 ALIAS toHour(at)";

  private final Tenants db = new Tenants(0);

  /** The times lie around the hour that Berlin repeats in the autumn of 2024. */
  @BeforeEach
  void create() {
    db.admin(
        "CREATE TABLE d.plain "
            + COLUMNS
            + ") ENGINE = MergeTree ORDER BY tuple();"
            + " CREATE TABLE d.keyed "
            + COLUMNS
            + ", INDEX a k TYPE minmax, INDEX b toHour(at) TYPE set(10), INDEX c precise TYPE minmax, INDEX e tokyo TYPE minmax,"
            + " INDEX f day TYPE minmax, INDEX g toDateTime(s) TYPE minmax, INDEX h at TYPE bloom_filter)"
            + " ENGINE = ReplacingMergeTree PARTITION BY toDate(at) ORDER BY (toStartOfDay(at), at) SETTINGS index_granularity = 2;"
            + " INSERT INTO d.plain SELECT number, toDateTime(1729814400 + number * 1800) AS at, at, at, at, toString(at) FROM numbers(200);"
            + " INSERT INTO d.keyed SELECT * FROM d.plain");
  }

  @AfterEach
  void close() {
    db.close();
  }

  @Test
  @Tag("extended")
  void indexesHideNoRow() {
    List<String> conditions =
        List.of(
            "at >= '2024-10-27 02:30:00'",
            "at < toDate('2024-10-27')",
            "at IN ('2024-10-27 00:00:00', '2024-10-26 23:00:00')",
            "at NOT IN (SELECT at FROM d.plain WHERE k > 20)",
            "at IN (SELECT s FROM d.plain WHERE k = 50)",
            "toDate(at) = '2024-10-27'",
            "CAST(at, 'Date') = '2024-10-27'",
            "toStartOfDay(at) = '2024-10-27 00:00:00'",
            "toHour(at) = 2",
            "hour = 2",
            "toString(at) < '2024-10-27'",
            "at + INTERVAL 1 DAY = '2024-10-27 12:00:00'",
            "precise BETWEEN '2024-10-26 23:00:00' AND '2024-10-27 03:00:00'",
            "tokyo = '2024-10-27 00:00:00'",
            "day >= toDateTime('2024-10-27 00:00:00')",
            "toDateTime(s) = toDateTime(1729987200)",
            "toDateTime(day) < at - 80000",
            "(toStartOfDay(at), at) > (toDateTime('2024-10-27 00:00:00'), toDateTime(0))",
            "k < 120 AND toDateTime(s) > toDateTime(1729987200)",
            "k < 10 OR toDate(at) = '2024-10-28'",
            "NOT (k > 50 AND toDateTime(s) > at)");
    for (String zone : List.of("Europe/Berlin", "America/Anchorage", "Asia/Kathmandu")) {
      for (String condition : conditions) {
        String rest = " WHERE " + condition + " SETTINGS session_timezone = '" + zone + "'";
        for (String from : List.of("count() FROM d.%s", "count(), sum(k) FROM d.%s")) {
          String expected = db.admin("SELECT " + from.formatted("plain") + rest);
          for (String table : List.of("keyed", "keyed FINAL")) {
            assertThat(db.admin("SELECT " + from.formatted(table) + rest))
                .as(table + rest)
                .isEqualTo(expected);
          }
        }
      }
    }
  }

  @Test
  void indexesLeaveRowsOut() {
    db.admin(
        "CREATE VIEW d.ofTokyo AS SELECT * FROM d.keyed SETTINGS session_timezone = 'Asia/Tokyo'");
    String limit = " SETTINGS max_rows_to_read = 60";
    String tokyo = limit + ", session_timezone = 'Asia/Tokyo'";
    assertThat(db.admin("SELECT sum(k) FROM d.ofTokyo WHERE k = 5" + limit)).isEqualTo("5");
    assertThat(db.admin("SELECT sum(k) FROM d.ofTokyo WHERE at = '2024-10-25 01:00:00'" + limit))
        .isEqualTo("2");
    assertThat(db.admin("SELECT sum(k) FROM d.keyed WHERE k = 5 AND toDateTime(s) < at" + tokyo))
        .isEqualTo("5");
    assertThat(db.admin("SELECT min(k) FROM d.keyed WHERE toDate(at) = '2024-10-26'" + tokyo))
        .isEqualTo("30");
  }
}
