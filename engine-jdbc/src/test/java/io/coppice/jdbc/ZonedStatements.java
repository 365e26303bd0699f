package io.coppice.jdbc;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Random statements about times near the changes of the clocks, and about the types and clauses
 * that ClickHouse has with another meaning: UUID, wide decimals and WITH.
 */
final class ZonedStatements {
  private static final int ROWS = 12;
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);

  /** Sao Paulo has skipped its midnight, and Lord Howe moves by half an hour. */
  private static final List<String> ZONES =
      List.of(
          "America/Los_Angeles",
          "America/Sao_Paulo",
          "Australia/Lord_Howe",
          "Europe/Paris",
          "America/St_Johns",
          "Asia/Tokyo",
          "UTC");

  /** Four zones that differ: of the JVM, the server, the tables' creator and later sessions. */
  final String jvmZone;

  final String serverZone;
  final String creatorZone;
  final String sessionZone;

  private final Random random;

  ZonedStatements(long seed) {
    random = new Random(seed);
    random.nextLong(); // the first numbers of adjacent seeds are alike
    List<String> zones = new ArrayList<>(ZONES);
    Collections.shuffle(zones, random);
    jvmZone = zones.get(0);
    creatorZone = zones.get(1);
    sessionZone = zones.get(2);
    serverZone = zones.get(3);
  }

  private String any(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String zone() {
    return any(sessionZone, sessionZone, creatorZone, jvmZone, serverZone);
  }

  /**
   * @param instantInUtc the product's type for an instant that is shown in UTC
   */
  static List<String> definitions(String instantInUtc) {
    return List.of(
        "CREATE TABLE z (id INTEGER, wall TIMESTAMP, moment TIMESTAMP WITH TIME ZONE, born DATE, taken %s, code UUID, cents DECIMAL(38, 18))"
            .formatted(instantInUtc),
        "CREATE TABLE notes (id INTEGER, created TIMESTAMP DEFAULT CURRENT_TIMESTAMP, changed TIMESTAMP)",
        "CREATE TABLE checked (wall TIMESTAMP, moment TIMESTAMP WITH TIME ZONE, CHECK (CAST(moment AS TIMESTAMP) = wall))",
        "CREATE VIEW shown AS SELECT id, CAST(moment AS TIMESTAMP) AS wall FROM z");
  }

  List<String> inserts() {
    return List.of(
        IntStream.range(0, ROWS)
            .mapToObj(this::row)
            .collect(Collectors.joining(", ", "INSERT INTO z VALUES ", "")),
        "INSERT INTO notes (id, changed) VALUES (1, CURRENT_TIMESTAMP)",
        "INSERT INTO checked SELECT CAST(moment AS TIMESTAMP), moment FROM z");
  }

  private String row(int id) {
    return Stream.of(wall(), moment(), day(), moment(), code(), cents())
        .map(value -> random.nextInt(10) == 0 ? "NULL" : value)
        .collect(Collectors.joining(", ", "(" + id + ", ", ")"));
  }

  /** A change of the clocks in one of the zones, or else in Paris. */
  private ZoneOffsetTransition change() {
    Instant from = Instant.parse(any("2016-01-01", "2016-07-01", "2017-08-01") + "T00:00:00Z");
    ZoneOffsetTransition next = ZoneId.of(zone()).getRules().nextTransition(from);
    return next != null ? next : ZoneId.of("Europe/Paris").getRules().nextTransition(from);
  }

  /** It may also be a day before, from where adding a day meets the change. */
  private int minutes() {
    return 15 * (random.nextInt(11) - 5) - (random.nextInt(4) == 0 ? 24 * 60 : 0);
  }

  private LocalDateTime localTime() {
    return random.nextInt(6) == 0
        ? LocalDateTime.of(1958, 4, 9, random.nextInt(24), 0)
        : change().getDateTimeBefore().plusMinutes(minutes());
  }

  private String wall() {
    return "TIMESTAMP '" + TIME.format(localTime()) + "'";
  }

  private String day() {
    return "DATE '" + localTime().toLocalDate() + "'";
  }

  private String moment() {
    return "CAST('%s+00:00' AS TIMESTAMP WITH TIME ZONE)"
        .formatted(
            TIME.format(change().getInstant().atOffset(ZoneOffset.UTC).plusMinutes(minutes())));
  }

  private String code() {
    return "CAST('%s1900000-0000-7000-%s000-000000000000' AS UUID)"
        .formatted(any("0", "7", "f"), any("0", "8", "b"));
  }

  private String cents() {
    return 100 * random.nextInt(100) + any("", "", ".1");
  }

  String query() {
    String less = any("<", "<=", ">", ">=", "=");
    String unit = any("year", "month", "day", "hour");
    String step = any("+", "-") + " INTERVAL '1' " + any("DAY", "DAY", "HOUR", "MONTH");
    String time = any("wall", "moment");
    return switch (random.nextInt(12)) {
      case 0, 1 ->
          values(
              "DATE(" + time + ")",
              "MD5(CAST(born AS VARCHAR))",
              "date_part('%s', %s)".formatted(unit, time),
              "date_trunc('%s', %s)".formatted(unit, time));
      case 2 ->
          any(
              "SELECT id FROM z ORDER BY code %s NULLS LAST, id".formatted(any("ASC", "DESC")),
              "SELECT id FROM z WHERE code %s %s".formatted(less, code()),
              "SELECT id, RANK() OVER (ORDER BY code) FROM z",
              values("GREATEST(code, " + code() + ")"));
      case 3 ->
          any(
              "SELECT id FROM z WHERE taken %s %s".formatted(less, any("moment", moment())),
              values("EXTRACT(EPOCH FROM taken)"));
      case 4 ->
          values(
              "CAST(cents AS DOUBLE PRECISION) - FLOOR(cents) = 0",
              "FLOOR(cents / 100)",
              "CAST(cents AS DOUBLE PRECISION) / 100 >= FLOOR(cents) / 100");
      case 5 ->
          any(
              "SELECT created BETWEEN changed - INTERVAL '9' MINUTE AND changed + INTERVAL '9' MINUTE FROM notes",
              "SELECT wall, moment FROM checked",
              "SELECT id, wall FROM shown");
      case 6, 7 ->
          values(
              "%s AT TIME ZONE '%s'".formatted(time, zone()),
              "CAST(%s AS TIMESTAMP WITH TIME ZONE)".formatted(any("wall", "born")),
              "CAST(%s AS TIMESTAMP WITH TIME ZONE)".formatted(wall()),
              "CAST(CAST(moment AS VARCHAR) AS TIMESTAMP WITH TIME ZONE)",
              "CAST(moment AS %s)".formatted(any("TIMESTAMP", "DATE", "VARCHAR")));
      case 8 -> values(time + " " + step, "EXTRACT(HOUR FROM " + time + " " + step + ")");
      case 9 ->
          "SELECT id FROM z WHERE %s %s %s".formatted(time, less, any(wall(), moment(), day()));
      case 10 ->
          "SELECT x.id, y.id FROM z x JOIN z y ON x.moment %s y.%s"
              .formatted(less, any("wall", "born"));
      default ->
          "WITH halves AS (SELECT x.id * 100 + y.id AS id, RANDOM() < 0.5 AS early FROM z x, z y)"
              + " SELECT COUNT(DISTINCT id), COUNT(*) FROM (SELECT id FROM halves WHERE early"
              + " UNION ALL SELECT id FROM halves WHERE NOT early) AS whole";
    };
  }

  private String values(String... expressions) {
    return "SELECT id, " + any(expressions) + " FROM z";
  }
}
