package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Caller;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Dictionaries, SQL functions, refreshable views and kept tables over time, restarts and backups.
 */
class StoredObjectsTest {
  private static final String COLUMNS = " (id UInt64, word String) PRIMARY KEY id ";
  private static final String WORDS =
      "CREATE DICTIONARY words"
          + COLUMNS
          + "SOURCE(CLICKHOUSE(TABLE codes PASSWORD 'sesame')) LAYOUT(HASHED()) LIFETIME(60)";
  private static final String KEEPING =
      " SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0";

  @TempDir Path directory;
  private final SimTime time = new SimTime(Instant.parse("2030-01-15T10:00:00Z").toEpochMilli());
  private Engine engine;
  private Session session;

  @BeforeEach
  void create() throws IOException {
    open();
    sql(
        "CREATE TABLE codes (id UInt64, word String) ENGINE = Log",
        "INSERT INTO codes VALUES (1, 'one')",
        WORDS);
  }

  private void open() {
    engine =
        Engine.open(
            EngineConfig.at(directory.resolve("data"))
                .withTime(time)
                .withMemoryBytes(64 << 20)
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST)
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))));
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withAllowedPath(directory)));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String... statements) throws IOException {
    String last = "";
    for (String statement : statements) {
      last = Texts.tsv(session, engine.allocator(), statement);
    }
    return last.strip();
  }

  private void refused(ErrorCode code, String statement) {
    assertThatThrownBy(() -> sql(statement))
        .as(statement)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void aDictionaryIsReadAgainAfterItsLifetimeAndKeepsItsRowsIfThatFails() throws IOException {
    String count = "SELECT sum(dictHas('words', number)) FROM numbers(5)";
    assertThat(sql(count, "INSERT INTO codes VALUES (2, 'two')", count)).isEqualTo("1");
    time.advance(Duration.ofSeconds(60));
    assertThat(sql(count, "DETACH TABLE codes")).isEmpty();
    time.advance(Duration.ofSeconds(60));
    assertThat(sql(count)).isEqualTo("2");
    assertThat(sql("SELECT status, error_count, last_exception != '' FROM system.dictionaries"))
        .isEqualTo("LOADED\t1\t1");
    refused(ErrorCode.UNKNOWN_TABLE, "SYSTEM RELOAD DICTIONARY 'default.words'");
  }

  @Test
  @Tag("extended")
  void allSurviveARestart() throws IOException {
    sql(
        "CREATE FUNCTION next AS x -> x + 1",
        "CREATE TABLE facts (id UInt64, word String MATERIALIZED dictGet(words, 'word', id)) ENGINE = MergeTree ORDER BY id",
        "CREATE VIEW above AS SELECT word FROM facts WHERE id > {least:UInt8}",
        "CREATE TABLE firsts AS codes ENGINE = Join(ANY, LEFT, id)",
        "INSERT INTO firsts VALUES (1, 'a'), (1, 'b')",
        "CREATE MATERIALIZED VIEW total REFRESH EVERY 1 DAY ENGINE = Log AS SELECT count() AS n FROM codes",
        "SYSTEM WAIT VIEW total");
    engine.close();
    open();
    assertThat(engine.unserved()).isEmpty();
    assertThat(sql("INSERT INTO facts SELECT next(0)", "SELECT * FROM default.above(least = 0)"))
        .isEqualTo("one");
    assertThat(sql("SELECT word, (SELECT n FROM total) FROM firsts")).isEqualTo("a\t1");
  }

  @Test
  void aCopyOfAJoinTableWithAnotherEngineKeepsAllRows() throws IOException {
    assertThat(
            sql(
                "CREATE TABLE firsts AS codes ENGINE = Join(ANY, LEFT, id)",
                "CREATE TABLE every AS firsts ENGINE = MergeTree ORDER BY id",
                "INSERT INTO every VALUES (1, 'a'), (1, 'b')",
                "SELECT count() FROM every"))
        .isEqualTo("2");
  }

  @Test
  @Tag("extended")
  void aRestoredDictionaryReadsTheRestoredTable() throws IOException {
    String place = " File('" + directory.resolve("backup") + "')";
    sql(
        "CREATE VIEW one AS SELECT word FROM words WHERE id = {id:UInt64}",
        "BACKUP DATABASE default TO" + place,
        "RESTORE DATABASE default AS copy FROM" + place,
        "TRUNCATE TABLE codes");
    assertThat(
            sql(
                "SELECT dictGet('copy.words', 'word', 1), dictHas('words', 1), (SELECT word FROM copy.one(id = 1))"))
        .isEqualTo("one\t0\tone");
  }

  /** Its definition was stored without the opening bracket, and so could not be read again. */
  @Test
  void aFunctionWithoutParametersSurvivesARestart() throws IOException {
    sql("CREATE FUNCTION answer AS () -> 42");
    engine.close();
    open();
    assertThat(sql("SELECT answer()")).isEqualTo("42");
  }

  @Test
  void aDefinitionThatCallsFunctionsHasTheSameTextAfterARestart() throws IOException {
    sql(
        "CREATE FUNCTION next AS x -> x + 1",
        "CREATE FUNCTION pair AS x -> (x, x * 2)",
        "CREATE TABLE t (a Int8, b Int16 DEFAULT (next((a))) * -next(1)) ENGINE = MergeTree ORDER BY pair(a)");
    String before = sql("SHOW CREATE TABLE t");
    assertThat(before)
        .contains("DEFAULT ((a) + 1) * ", "(a, a * 2)")
        .doesNotContain("next", "pair");
    engine.close();
    open();
    assertThat(sql("SHOW CREATE TABLE t")).isEqualTo(before);
  }

  @Test
  @Tag("extended")
  void shardsFindDictionariesFunctionsAndMergedTables() throws IOException {
    sql("CREATE FUNCTION said AS k -> dictGet('words', 'word', k)");
    assertThat(sql("SELECT said(id) FROM cluster('c', default.codes)")).isEqualTo("one");
    assertThat(
            sql("SELECT count() FROM clusterAllReplicas('c', merge('system', '^dictionaries$'))"))
        .isEqualTo("1");
    assertThat(sql("SELECT word FROM cluster('c', view(SELECT word FROM default.codes))"))
        .isEqualTo("one");
  }

  @Test
  @Tag("extended")
  void aDictionaryBeyondTheBudgetFailsAndHoldsNothing() throws IOException {
    sql(
        "CREATE DICTIONARY huge"
            + COLUMNS
            + "SOURCE(CLICKHOUSE(QUERY 'SELECT number, toString(number) FROM numbers(100000000)')) LAYOUT(HASHED()) LIFETIME(0)");
    long before = engine.allocator().getAllocatedMemory();
    refused(ErrorCode.MEMORY_LIMIT_EXCEEDED, "SELECT dictHas('huge', 1)");
    assertThat(engine.allocator().getAllocatedMemory()).isEqualTo(before);
  }

  @Test
  @Tag("extended")
  void keysAreFoundWhetherTheyLieCloseOrFarApart() throws IOException {
    for (String key :
        List.of("number + 5", "number * 1000003", "bitNot(number)", "intHash64(number)")) {
      sql(
          "CREATE OR REPLACE DICTIONARY many (id UInt64, n UInt64) PRIMARY KEY id SOURCE(CLICKHOUSE(QUERY 'SELECT "
              + key
              + ", number + 1 FROM numbers(70000)')) LAYOUT(HASHED()) LIFETIME(0)");
      assertThat(
              sql(
                  "SELECT countIf(dictGet(many, 'n', "
                      + key
                      + ") != if(number < 70000, number + 1, 0)) FROM numbers(100000)"))
          .as(key)
          .isEqualTo("0");
    }
  }

  @Test
  void thePasswordIsHidden() throws IOException {
    assertThat(sql("SHOW CREATE DICTIONARY words")).contains("[HIDDEN]").doesNotContain("sesame");
    assertThat(sql("SELECT create_table_query FROM system.tables WHERE name = 'words'"))
        .contains("[HIDDEN]")
        .doesNotContain("sesame");
  }

  @Test
  void onlyAProgramOnThisMachineMakesADictionaryOfAFile() throws IOException {
    Path file = Files.writeString(directory.resolve("words.csv"), "7,seven\n");
    String ofFile =
        COLUMNS + "SOURCE(FILE(PATH '" + file + "' FORMAT CSV)) LAYOUT(FLAT) LIFETIME(0)";
    assertThat(sql("CREATE DICTIONARY filed" + ofFile, "SELECT dictGet(filed, 'word', 7)"))
        .isEqualTo("seven");
    session =
        session.copyFor(
            new Caller(
                new ServerState(new ProcessList(time, 0), List.of()), "u", false, "q", () -> {}));
    refused(ErrorCode.DATABASE_ACCESS_DENIED, "CREATE DICTIONARY other" + ofFile);
    refused(
        ErrorCode.UNACCEPTABLE_URL,
        "CREATE DICTIONARY other"
            + COLUMNS
            + "SOURCE(CLICKHOUSE(HOST 'localhost' PORT 1 TABLE codes)) LAYOUT(FLAT) LIFETIME(0)");
    sql(
        "CREATE DICTIONARY other"
            + COLUMNS
            + "SOURCE(CLICKHOUSE(QUERY $$SELECT * FROM file('"
            + file
            + "')$$)) LAYOUT(FLAT) LIFETIME(0)");
    refused(ErrorCode.DATABASE_ACCESS_DENIED, "SELECT * FROM other");
  }

  @Test
  void wrongStatementsHaveClickHousesCodes() throws IOException {
    sql(
        "CREATE TABLE facts (id UInt64, word String DEFAULT dictGet('words', 'word', id)) ENGINE = Memory",
        "CREATE FUNCTION again AS x -> again(x)",
        "CREATE DICTIONARY own"
            + COLUMNS
            + "SOURCE(CLICKHOUSE(TABLE own)) LAYOUT(FLAT) LIFETIME(0)");
    refused(ErrorCode.INFINITE_LOOP, "SELECT * FROM own");
    refused(ErrorCode.HAVE_DEPENDENT_OBJECTS, "DROP DICTIONARY words");
    refused(ErrorCode.CANNOT_DETACH_DICTIONARY_AS_TABLE, "DROP TABLE words");
    refused(ErrorCode.INCORRECT_QUERY, "DROP DICTIONARY codes");
    refused(ErrorCode.NOT_IMPLEMENTED, "INSERT INTO words VALUES (1, 'a')");
    refused(ErrorCode.BAD_ARGUMENTS, "SELECT dictGet('words', 'absent', 1)");
    refused(ErrorCode.BAD_ARGUMENTS, "SELECT dictGet('absent', 'word', 1)");
    refused(ErrorCode.TYPE_MISMATCH, "SELECT dictGetUInt8('words', 'word', 1)");
    refused(ErrorCode.CANNOT_CONVERT_TYPE, "SELECT dictGet('words', 'word', -1)");
    refused(
        ErrorCode.INCORRECT_DICTIONARY_DEFINITION,
        "CREATE DICTIONARY d" + COLUMNS + "SOURCE(NULL()) LAYOUT(FLAT)");
    refused(
        ErrorCode.UNKNOWN_TYPE,
        "CREATE DICTIONARY d (id UInt64, a LowCardinality(String)) PRIMARY KEY id SOURCE(NULL()) LAYOUT(FLAT) LIFETIME(0)");
    refused(ErrorCode.UNSUPPORTED_METHOD, "SELECT again(1)");
    refused(ErrorCode.FUNCTION_ALREADY_EXISTS, "CREATE FUNCTION plus AS x -> x");
    refused(ErrorCode.CANNOT_DROP_FUNCTION, "DROP FUNCTION plus");
    refused(ErrorCode.UNKNOWN_QUERY_PARAMETER, "SELECT {absent:UInt8}");
    refused(ErrorCode.ILLEGAL_STATISTICS, "ALTER TABLE codes DROP STATISTICS word");
    refused(ErrorCode.ILLEGAL_STATISTICS, "ALTER TABLE codes ADD STATISTICS word TYPE tdigest");
  }

  @Test
  @Tag("extended")
  void aFailedRefreshLeavesTheRowsAndTheScheduleFollowsTheCalendar() throws IOException {
    sql(
        "CREATE MATERIALIZED VIEW checked REFRESH EVERY 1 MONTH OFFSET 2 HOUR ENGINE = MergeTree ORDER BY id AS SELECT id + throwIf(id = 2) AS id FROM codes",
        "SYSTEM WAIT VIEW checked");
    assertThat(sql("SELECT status, next_refresh_time, written_rows FROM system.view_refreshes"))
        .isEqualTo("Scheduled\t2030-02-01 02:00:00\t1");
    sql(
        "INSERT INTO codes VALUES (3, 'three')",
        "INSERT INTO codes VALUES (2, 'two')",
        "SYSTEM REFRESH VIEW checked");
    refused(ErrorCode.REFRESH_FAILED, "SYSTEM WAIT VIEW checked");
    assertThat(sql("SELECT * FROM checked")).isEqualTo("1");
    assertThat(
            sql("DROP VIEW checked", "SELECT count() FROM system.tables WHERE name LIKE '.inner%'"))
        .isEqualTo("0");
  }

  @Test
  @Tag("extended")
  void undropBringsBackOnlyWhatWasKept() throws IOException {
    sql(
        "CREATE MATERIALIZED VIEW copy ENGINE = MergeTree ORDER BY id POPULATE AS SELECT id FROM codes",
        "DROP TABLE copy, codes" + KEEPING,
        "CREATE TABLE codes (id UInt8) ENGINE = Log");
    refused(ErrorCode.TABLE_ALREADY_EXISTS, "UNDROP TABLE codes");
    sql("DROP TABLE codes", "UNDROP TABLE codes", "UNDROP TABLE copy");
    refused(ErrorCode.UNKNOWN_TABLE, "UNDROP TABLE codes");
    engine.close();
    open();
    assertThat(sql("SELECT word FROM codes WHERE id IN copy")).isEqualTo("one");
  }
}
