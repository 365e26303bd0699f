package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Times with and without a zone under {@code standard_sql}, in sessions outside UTC. */
class StandardZonesTest {
  private static final Instant NOW = Instant.parse("2026-01-15T18:00:00Z");

  @TempDir Path directory;
  private final SimTime time = new SimTime(NOW.toEpochMilli());
  private final List<String> notes = new ArrayList<>();
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withTime(time).withBackgroundThreads(0));
    session = new Session(engine);
    session.onNote(notes::add);
    run("SET standard_sql = 1");
    in("America/Los_Angeles");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void in(String zone) throws IOException {
    run("SET session_timezone = '" + zone + "'");
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.update(statement);
    }
  }

  private List<String> texts(String item, String rest) throws IOException {
    return session.query(String.class, "SELECT CAST(" + item + " AS VARCHAR) " + rest);
  }

  private long count(String rows) throws IOException {
    return session.query(Long.class, "SELECT count(*) FROM " + rows).get(0);
  }

  @Test
  @Tag("extended")
  void aNewKindOfTimeKeepsItsTextOrWarns() throws IOException {
    run("SET standard_sql = 0");
    String local = "DateTime64(6, 'Etc/GMT-0')";
    for (String instant :
        List.of(
            "DateTime", "DateTime64(6)", "DateTime('Asia/Tokyo')", "DateTime64(3, 'Asia/Tokyo')")) {
      for (List<String> types : List.of(List.of(local, instant), List.of(instant, local))) {
        run(
            "CREATE OR REPLACE TABLE t (c " + types.get(0) + ") ENGINE = MergeTree ORDER BY ()",
            "INSERT INTO t VALUES ('2026-01-15 10:00:00')");
        notes.clear();
        run("ALTER TABLE t MODIFY COLUMN c " + types.get(1));
        boolean warned = notes.stream().anyMatch(note -> note.contains("sees other times"));
        assertThat(texts("c", "FROM t").get(0).startsWith("2026-01-15 10:00:00"))
            .as("%s", types)
            .isNotEqualTo(warned);
      }
    }
  }

  /** Regression: west of Greenwich, a new row went within seconds. */
  @ParameterizedTest
  @ValueSource(strings = {"America/Los_Angeles", "Asia/Tokyo", "UTC"})
  void aTtlCountsFromTheTimeInTheZoneOfItsCreator(String zone) throws IOException {
    in(zone);
    run(
        "CREATE TABLE e (at TIMESTAMP NOT NULL, note INTEGER TTL at + INTERVAL 1 HOUR) TTL at + INTERVAL 6 HOUR",
        "CREATE TABLE later (at TIMESTAMP NOT NULL)",
        "ALTER TABLE later MODIFY TTL at",
        "INSERT INTO e VALUES (LOCALTIMESTAMP, 1)",
        "INSERT INTO later VALUES (LOCALTIMESTAMP + INTERVAL '6' HOUR), ('1970-01-01 00:00:00')");
    List<String> seen = new ArrayList<>();
    for (int minutes : List.of(59, 2, 298, 2)) {
      time.advance(Duration.ofMinutes(minutes));
      run("OPTIMIZE TABLE e FINAL", "OPTIMIZE TABLE later FINAL");
      seen.add(count("e WHERE note = 1") + " " + count("e") + " " + count("later"));
    }
    assertThat(seen).containsExactly("1 1 2", "0 1 2", "0 1 2", "0 0 1");
  }

  @Test
  void theDayOfATtlEndsInThatZone() throws IOException {
    run(
        "CREATE TABLE e (day DATE NOT NULL) TTL day + INTERVAL 1 DAY",
        "INSERT INTO e VALUES (CURRENT_DATE)");
    for (long left : List.of(1L, 0L)) {
      time.advance(Duration.ofHours(left == 1 ? 13 : 1));
      run("OPTIMIZE TABLE e FINAL");
      assertThat(count("e")).isEqualTo(left);
    }
  }

  @Test
  void anInsertFromAZoneBehindThatOfTheTtlIsWarned() throws IOException {
    run("CREATE TABLE e (at TIMESTAMP NOT NULL) TTL at + INTERVAL 6 HOUR");
    run("INSERT INTO e VALUES (LOCALTIMESTAMP)");
    assertThat(notes).isEmpty();
    in("Pacific/Honolulu");
    run("INSERT INTO e VALUES (LOCALTIMESTAMP)");
    assertThat(notes).singleElement().asString().contains("America/Los_Angeles", "MODIFY TTL");
  }

  /** Regression: a TTL of a column that is computed from such a time did not wait. */
  @ParameterizedTest
  @ValueSource(strings = {"at", "stored", "copied"})
  void aTtlOfClickHousesDialectWaitsForTheLastZone(String column) throws IOException {
    run(
        "SET standard_sql = 0",
        "CREATE TABLE e (at TIMESTAMP WITHOUT TIME ZONE DEFAULT now(), stored DateTime MATERIALIZED toDateTime(at), copied DateTime DEFAULT stored) ENGINE = MergeTree ORDER BY () TTL "
            + column
            + " + INTERVAL 6 HOUR",
        "INSERT INTO e (at) VALUES (DEFAULT)");
    for (long left : List.of(1L, 0L)) {
      time.advance(Duration.ofHours(left == 1 ? 9 : 1));
      run("OPTIMIZE TABLE e FINAL");
      assertThat(count("e WHERE at = '2026-01-15 10:00:00'")).isEqualTo(left);
    }
  }

  /** Regression: each DateTime64 in UTC was taken for a time without a zone. */
  @Test
  void aDateTime64InUtcHoldsInstants() throws IOException {
    run(
        "CREATE TABLE readings (taken DateTime64(3, 'UTC'))",
        "INSERT INTO readings VALUES (CURRENT_TIMESTAMP), (LOCALTIMESTAMP), ('2026-01-15 18:00:00')");
    assertThat(count("readings WHERE taken = CURRENT_TIMESTAMP AND taken = LOCALTIMESTAMP"))
        .isEqualTo(3);
    assertThat(texts("CAST(taken AS TIMESTAMP)", "FROM readings"))
        .containsOnly("2026-01-15 10:00:00");
  }

  /** Regression: they had the zone of their creator, and a CHECK that of the server. */
  @Test
  void defaultsChecksAndViewsAreInTheZoneOfTheirUser() throws IOException {
    run(
        """
        CREATE TABLE notes (
          created TIMESTAMP DEFAULT CURRENT_TIMESTAMP CHECK (created = LOCALTIMESTAMP),
          day DATE DEFAULT CURRENT_DATE CHECK (day = CURRENT_DATE),
          sent TIMESTAMPTZ DEFAULT LOCALTIMESTAMP CHECK (EXTRACT(HOUR FROM sent) = 3),
          id INTEGER)""",
        "CREATE VIEW shown AS SELECT CAST(sent AS TIMESTAMP) AS at, CAST(sent AS DATE) AS day FROM notes");
    assertThatThrownBy(() -> run("INSERT INTO notes (id) VALUES (1)"))
        .hasMessageContaining("check_3");
    in("Asia/Tokyo");
    run("INSERT INTO notes (id) VALUES (1)");
    assertThat(texts("created || ' ' || day", "FROM notes"))
        .containsExactly("2026-01-16 03:00:00 2026-01-16");
    assertThat(texts("at || ' ' || day", "FROM shown"))
        .containsExactly("2026-01-16 03:00:00 2026-01-16");
    in("Europe/Paris");
    assertThat(texts("at || ' ' || day", "FROM shown"))
        .containsExactly("2026-01-15 19:00:00 2026-01-15");
  }

  @Test
  void theDefaultOfAnAppenderIsInTheZoneOfTheJvm() throws IOException {
    run("CREATE TABLE notes (id INTEGER, created TIMESTAMP DEFAULT CURRENT_TIMESTAMP)");
    try (Appender rows =
        engine.table("notes").appender(AppenderSettings.DEFAULT.withColumns("id"))) {
      rows.append(1);
    }
    assertThat(session.query(LocalDateTime.class, "SELECT created FROM notes"))
        .containsExactly(LocalDateTime.ofInstant(NOW, ZoneId.systemDefault()));
  }

  /**
   * Regression: a skipped time went backwards. The zones have changes by an hour, by half an hour,
   * at midnight and by a whole day.
   */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {"Europe/Paris", "Australia/Lord_Howe", "America/Sao_Paulo", "Pacific/Apia"})
  void aSkippedTimeMovesForwardsAndARepeatedOneIsTheLater(String name) throws IOException {
    ZoneId zone = ZoneId.of(name);
    in(name);
    run("CREATE TABLE t (at TIMESTAMP PRIMARY KEY)");
    List<LocalDateTime> times = new ArrayList<>();
    Instant from = Instant.parse("2011-01-01T00:00:00Z");
    for (int changes = 0; changes < 3; changes++) {
      ZoneOffsetTransition change = zone.getRules().nextTransition(from);
      IntStream.rangeClosed(-8, 8)
          .forEach(step -> times.add(change.getDateTimeBefore().plusMinutes(15L * step)));
      from = change.getInstant();
    }
    for (LocalDateTime one : times) {
      session.update("INSERT INTO t VALUES (?)", one);
    }
    List<Instant> expected = times.stream().map(one -> later(one, zone).toInstant()).toList();
    for (String instant :
        List.of(
            "CAST(at AS TIMESTAMPTZ)",
            "at AT TIME ZONE '" + name + "'",
            "CAST(CAST(at AS VARCHAR) AS TIMESTAMPTZ)",
            "at")) {
      assertThat(session.query(Instant.class, "SELECT " + instant + " FROM t ORDER BY t.at"))
          .as(instant)
          .isEqualTo(expected);
    }
    assertThat(
            session.query(
                Instant.class, "SELECT CAST(CAST(at AS DATE) AS TIMESTAMPTZ) FROM t ORDER BY at"))
        .isEqualTo(
            times.stream()
                .map(one -> later(one.toLocalDate().atStartOfDay(), zone).toInstant())
                .toList());
    assertThat(
            session.query(
                Instant.class,
                "SELECT CAST(at - INTERVAL '7' DAY AS TIMESTAMPTZ) + INTERVAL '7' DAY FROM t ORDER BY at"))
        .isEqualTo(expected);
    for (Instant one : expected) {
      assertThat(session.query(Long.class, "SELECT count(*) FROM t WHERE at < ?", one))
          .containsExactly(expected.stream().filter(one::isAfter).count());
    }
  }

  private static ZonedDateTime later(LocalDateTime local, ZoneId zone) {
    return local.atZone(zone).withLaterOffsetAtOverlap();
  }

  @Test
  void aComparisonWithAnInstantUsesThePrimaryKey() throws IOException {
    run(
        "CREATE TABLE t (at TIMESTAMP PRIMARY KEY)",
        "INSERT INTO t VALUES (LOCALTIMESTAMP), (LOCALTIMESTAMP - INTERVAL '2' HOUR)");
    assertThat(
            count(
                "t WHERE at > CURRENT_TIMESTAMP - INTERVAL '1' HOUR SETTINGS force_primary_key = 1"))
        .isEqualTo(1);
  }

  /** Regression: MySQL's zero date became 1970-01-01. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "0000-00-00",
        "0000-01-01",
        "2024-00-10",
        "2023-02-29",
        "2024-01-01 25:00:00",
        "1"
      })
  void aTextThatIsNoDateIsRefused(String text) throws IOException {
    run("CREATE TABLE staging (s VARCHAR)", "INSERT INTO staging VALUES ('" + text + "')");
    for (String type : List.of("DATE", "TIMESTAMP", "TIMESTAMPTZ")) {
      assertThatThrownBy(() -> texts("CAST(s AS " + type + ")", "FROM staging"), type)
          .isInstanceOf(EngineException.class);
    }
  }

  @Test
  @Tag("peer")
  void clickHouseOpensTheTablesAndComputesTheSame() throws IOException {
    run(
        "CREATE TABLE t (at TIMESTAMP PRIMARY KEY, utc DateTime64(3, 'UTC'), created TIMESTAMP DEFAULT CURRENT_TIMESTAMP) TTL at + INTERVAL 70 YEAR",
        "INSERT INTO t (at) VALUES ('2025-03-09 02:30:00'), ('2025-11-02 01:30:00')",
        "CREATE VIEW v AS SELECT at, CAST(at AS TIMESTAMPTZ) AS instant, CAST(CAST(at AS TIMESTAMPTZ) + INTERVAL '1' DAY AS TIMESTAMP) AS next FROM t");
    String query =
        "SELECT concat(toString(at), ' ', toString(instant, 'UTC'), ' ', toString(next)) FROM v ORDER BY at";
    run("SET standard_sql = 0");
    List<String> expected = session.query(String.class, query);
    assertThat(expected.get(0))
        .isEqualTo(
            "2025-03-09 02:30:00.000000 2025-03-09 10:30:00.000000 2025-03-10 03:30:00.000000");
    engine.close();
    try (ChdbPeer peer = ChdbPeer.start(directory)) {
      String zone = " SETTINGS session_timezone = 'America/Los_Angeles'";
      assertThat(peer.text(query + zone).lines()).isEqualTo(expected);
      peer.run("INSERT INTO t (at)" + zone + " VALUES ('2026-01-01 00:00:00')");
      peer.run("OPTIMIZE TABLE t FINAL");
      assertThat(peer.text("SELECT count(), max(created) < now() - 6 * 3600 FROM t").strip())
          .isEqualTo("3\t1");
    }
  }
}
