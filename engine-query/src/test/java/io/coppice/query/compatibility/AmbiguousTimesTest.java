package io.coppice.query.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.SimTime;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Release 1.0.0 wrote {@code times.tar.gz} from {@code times.sql}. Its TIMESTAMP {@code events.at}
 * and its instant {@code readings.taken} have the same type. Both stand for 10:00 in Los Angeles.
 */
class AmbiguousTimesTest {
  private static final Instant MOMENT = Instant.parse("2090-01-15T18:00:00Z");
  private static final Instant MISREAD = MOMENT.plus(Duration.ofHours(8));

  @TempDir Path directory;
  private final SimTime time = new SimTime(MOMENT.toEpochMilli());
  private final List<String> notes = new ArrayList<>();
  private Engine engine;
  private Session session;

  @BeforeEach
  void unpack() throws IOException, InterruptedException, URISyntaxException {
    Path archive = Path.of(getClass().getResource("/releases/7faa8ab4a/times.tar.gz").toURI());
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", directory.toString()).start();
    assertThat(tar.waitFor()).isZero();
    open();
  }

  private void open() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data")).withTime(time).withBackgroundThreads(0));
    session = new Session(engine);
    session.onNote(notes::add);
    run("SET standard_sql = 1", "SET session_timezone = 'America/Los_Angeles'");
  }

  private void reopen() throws IOException {
    engine.close();
    open();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void run(String... statements) throws IOException {
    for (String statement : statements) {
      session.update(statement);
    }
  }

  private List<Instant> instants(String query) throws IOException {
    return session.query(Instant.class, query);
  }

  /** The beginnings of the warnings, which name the tables and their columns. */
  private List<String> warned() throws IOException {
    return session
        .query(String.class, "SELECT message FROM system.warnings ORDER BY message")
        .stream()
        .filter(text -> text.contains(" may hold instants"))
        .map(text -> text.substring("table default.".length(), text.indexOf(" may hold")))
        .toList();
  }

  @Test
  void programsReadWhatTheyReadAndAreWarned() throws IOException {
    assertThat(instants("SELECT at FROM events WHERE at = CURRENT_TIMESTAMP")).containsOnly(MOMENT);
    assertThat(notes).singleElement().asString().contains("columns at, seen", "MODIFY COLUMN at");
    assertThat(instants("SELECT DISTINCT at + INTERVAL '0' DAY FROM latest")).containsOnly(MOMENT);
    assertThat(instants("SELECT at FROM merge('^events$')")).containsOnly(MOMENT);
    assertThat(instants("SELECT taken FROM readings")).containsOnly(MISREAD);
    session.update("INSERT INTO events (id, at) VALUES (?, ?)", 2, MOMENT);
    run("INSERT INTO events (id, at) SELECT 3, CURRENT_TIMESTAMP");
    assertThat(instants("SELECT at FROM events UNION ALL SELECT seen FROM events"))
        .hasSize(6)
        .containsOnly(MOMENT);

    run("SET standard_sql = 0");
    assertThat(instants("SELECT taken FROM readings")).containsOnly(MOMENT);
    assertThat(warned())
        .containsExactly("events: columns at, seen", "latest: column at", "readings: column taken");
  }

  @Test
  void anAlterSettlesAColumnAndRewritesNoPart() throws IOException {
    String parts = "SELECT name FROM system.parts ORDER BY name";
    List<String> before = session.query(String.class, parts);
    run(
        "ALTER TABLE events ALTER COLUMN at SET DATA TYPE TIMESTAMP",
        "ALTER TABLE events MODIFY COLUMN seen Nullable(DateTime64(3, 'Etc/GMT-0'))",
        "ALTER TABLE readings ALTER COLUMN taken SET DATA TYPE TIMESTAMP(3) WITH TIME ZONE",
        "CREATE OR REPLACE VIEW latest AS SELECT max(at) AS at FROM events");
    reopen();
    assertThat(warned()).isEmpty();
    assertThat(session.query(String.class, parts)).isEqualTo(before);
    assertThat(session.query(Long.class, "SELECT count(*) FROM system.mutations")).containsOnly(0L);

    run("INSERT INTO events (id, at) VALUES (2, LOCALTIMESTAMP)", "OPTIMIZE TABLE events FINAL");
    for (String dialect : List.of("1", "0")) {
      run("SET standard_sql = " + dialect);
      for (String rows : List.of("at FROM latest", "seen FROM events", "taken FROM readings")) {
        assertThat(instants("SELECT " + rows)).as(rows).containsOnly(MOMENT);
      }
    }
  }

  /** Regression: the row went at once, because 16:00 in UTC had passed. */
  @Test
  void aTtlWaitsUntilItsTimeHasComeInEveryZone() throws IOException {
    Instant everywhere = Instant.parse("2090-01-16T04:00:00Z");
    for (String alter :
        List.of("MODIFY COMMENT 'ambiguous'", "ALTER COLUMN at SET DATA TYPE TIMESTAMP")) {
      run("ALTER TABLE events " + alter);
      time.setWallMillis(everywhere.toEpochMilli() - 1000);
      engine.runBackgroundWork();
      run("OPTIMIZE TABLE events FINAL", "ALTER TABLE events MATERIALIZE TTL");
      assertThat(instants("SELECT at FROM events")).as(alter).hasSize(1);
    }
    time.advance(Duration.ofHours(5));
    engine.runBackgroundWork();
    assertThat(instants("SELECT at FROM events")).isEmpty();
  }

  @Test
  void aColumnStaysAmbiguousUnderNewNamesAndInCopies() throws IOException {
    run(
        "DROP VIEW latest",
        "ALTER TABLE readings ADD COLUMN sent DateTime64(3, 'UTC')",
        "ALTER TABLE events RENAME COLUMN seen TO \"last seen\"",
        "RENAME TABLE events TO log",
        "CREATE TABLE copy AS readings",
        "CREATE TABLE fresh (at DateTime64(3, 'UTC'))",
        "DETACH TABLE copy",
        "ATTACH TABLE copy");
    List<String> expected =
        List.of("copy: column taken", "log: columns at, last seen", "readings: column taken");
    assertThat(warned()).isEqualTo(expected);
    reopen();
    assertThat(warned()).isEqualTo(expected);
  }

  /**
   * Regression: a query in ClickHouse's dialect made instants of them, and standard SQL moved
   * those.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CREATE TABLE x AS events",
        "CREATE TABLE x CLONE AS events",
        "CREATE TABLE x ENGINE = MergeTree ORDER BY at AS SELECT * FROM events",
        "CREATE OR REPLACE TABLE x ENGINE = MergeTree ORDER BY () EMPTY AS SELECT at FROM latest",
        "CREATE VIEW x AS SELECT at FROM events",
        "CREATE MATERIALIZED VIEW x ENGINE = MergeTree ORDER BY at POPULATE AS SELECT at FROM events",
        "CREATE TABLE y AS events; CREATE TABLE x AS readings; EXCHANGE TABLES x AND y"
      })
  void aCopyReadsAsItsSource(String statements) throws IOException {
    run("SET standard_sql = 0");
    run(statements.split(";"));
    if (instants("SELECT at FROM x").isEmpty()) {
      run("INSERT INTO x (at) SELECT at FROM events");
    }
    reopen();
    assertThat(instants("SELECT at FROM x")).containsOnly(MOMENT);
    assertThat(warned()).anyMatch(text -> text.matches("x: columns? at.*"));
  }

  /** Regression: a refresh replaced its target by a table of instants. */
  @Test
  @Tag("extended")
  void aRefreshKeepsTheColumnsOfItsTarget() throws IOException {
    engine.close();
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withTime(time));
    session = new Session(engine);
    run(
        "CREATE TABLE x AS readings",
        "CREATE MATERIALIZED VIEW fresh REFRESH EVERY 1 YEAR TO x AS SELECT * FROM readings",
        "SYSTEM WAIT VIEW fresh");
    assertThat(instants("SELECT taken FROM x")).containsOnly(MOMENT);
    assertThat(warned()).contains("x: column taken");
  }

  /** Regression: a new replica took the columns for instants, so its TTL deleted rows early. */
  @Test
  @Tag("extended")
  void aNewReplicaLearnsWhatTheOthersKnow() throws IOException {
    engine.close();
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    InProcessTransport transport = new InProcessTransport();
    Function<String, TestReplica> start =
        name ->
            new TestReplica(
                name, EngineConfig.at(directory.resolve(name)), keeper.connect(), transport);
    String replicated = " ENGINE = ReplicatedMergeTree('/%s', '{replica}') ORDER BY ()";
    String warning =
        "SELECT extract(message, '^table default.(%s: .*?) may hold') AS m FROM system.warnings WHERE m != ''";
    try (TestReplica first = start.apply("data");
        TestReplica second = start.apply("second");
        TestReplica third = start.apply("third");
        Ensemble ensemble = keeper.connect()) {
      for (TestReplica replica : List.of(first, second)) {
        replica.run("CREATE TABLE fresh (at DateTime64(3, 'UTC'))" + replicated.formatted("fresh"));
        assertThat(replica.tsv(warning.formatted("fresh"))).isEmpty();
      }

      first.run(
          "CREATE TABLE r AS readings" + replicated.formatted("r"),
          "ALTER TABLE r ADD COLUMN `sent at` DateTime64(3, 'UTC')");
      first.awaits(
          "SELECT count() FROM system.zookeeper WHERE path = '/r/replicas/data' AND value LIKE '%instants: sent%'",
          "1");
      String create =
          first
              .tsv("SELECT create_table_query FROM system.tables WHERE name = 'r'")
              .replace("\\'", "'");
      second.run(create);
      assertThat(second.tsv(warning.formatted("r"))).isEqualTo("r: column taken");

      // The marks of 1.0.0 list no column.
      for (String name : List.of("data", "second")) {
        ensemble
            .session()
            .multi(
                List.of(
                    Op.set(
                        "/r/replicas/" + name + "/coppice",
                        ensemble
                            .session()
                            .get("/r/replicas/" + name + "/coppice")
                            .orElseThrow()
                            .text()
                            .replaceAll("instants:.*\n", ""))));
      }
      third.run(create);
      assertThat(third.tsv(warning.formatted("r"))).isEqualTo("r: columns taken, sent at");
    }
  }

  @Test
  @Tag("extended")
  void aBackupKeepsWhatIsKnown() throws IOException {
    String former = "File('" + directory.resolve("backup") + "')";
    String later = "File('" + directory.resolve("later") + "')";
    run(
        "SET standard_sql = 0",
        "DROP VIEW latest",
        "DROP TABLE events",
        "RESTORE TABLE events FROM " + former.replace('\\', '/'),
        "ALTER TABLE readings ADD COLUMN sent DateTime64(3, 'UTC')",
        "CREATE TABLE fresh (at DateTime64(3, 'UTC')) ENGINE = MergeTree ORDER BY at",
        "BACKUP TABLE readings, TABLE fresh TO " + later.replace('\\', '/'),
        "DROP TABLE readings",
        "DROP TABLE fresh",
        "RESTORE ALL FROM " + later.replace('\\', '/'));
    List<String> expected = List.of("events: columns at, seen", "readings: column taken");
    assertThat(warned()).isEqualTo(expected);
    reopen();
    assertThat(warned()).isEqualTo(expected);
  }

  /** A program of 1.0.0 makes its staging table anew, with the same statement. */
  @Test
  void partsMoveToANewTableOfTheSameDefinition() throws IOException {
    String definition =
        " (id INTEGER, at TIMESTAMP NOT NULL, seen TIMESTAMP(3)) ENGINE = MergeTree ORDER BY at";
    run(
        "CREATE TABLE staging" + definition,
        "ALTER TABLE staging ATTACH PARTITION tuple() FROM events",
        "ALTER TABLE events ATTACH PARTITION tuple() FROM staging",
        "CREATE TABLE restored" + definition,
        "RESTORE TABLE events AS restored FROM File('"
            + directory.resolve("backup").toString().replace('\\', '/')
            + "')");
    assertThat(
            instants(
                "SELECT at FROM events UNION ALL SELECT at FROM staging UNION ALL SELECT at FROM restored"))
        .hasSize(4)
        .containsOnly(MOMENT);
  }

  /** Every release leaves its lock file, and ClickHouse has only instants. */
  @Test
  void aDirectoryThatCoppiceHasNeverOpenedHasInstants() throws IOException {
    engine.close();
    Files.delete(directory.resolve("data/coppice.lock"));
    for (int start = 0; start < 2; start++) {
      open();
      assertThat(instants("SELECT taken FROM readings")).containsOnly(MOMENT);
      assertThat(warned()).isEmpty();
      engine.close();
    }
  }
}
