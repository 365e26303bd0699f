package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.CachedColumns;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cache of columns as statements see it. */
class ColumnsCacheTest {
  private static final int SEGMENTS = 5;
  private static final int ROWS = SEGMENTS * 8192;
  private static final String SUM = "SELECT sum(v) FROM t";
  private static final String OFF = " SETTINGS use_columns_cache = 0";

  @TempDir Path directory;
  private Engine engine;
  private Session session;
  private CachedColumns cache;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory.resolve("data")).withBackgroundThreads(0));
    session = new Session(engine);
    cache = engine.columnCache();
    create("");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void create(String more) throws IOException {
    sql(
        "CREATE OR REPLACE TABLE t (k UInt32, v UInt64, w UInt64, s String"
            + more
            + ") ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0,"
            + " enable_block_number_column = 1, enable_block_offset_column = 1");
    sql(
        "INSERT INTO t SELECT number, intHash64(number), number % 7, toString(number % 100) FROM numbers("
            + ROWS
            + ")");
  }

  private String sql(String text) throws IOException {
    return Texts.tsv(session, engine.allocator(), text);
  }

  /** Runs a query until it is hot. Every answer must be that of the files. */
  private String heat(String query) throws IOException {
    String answer = sql(query + OFF);
    for (int i = 0; i < 3; i++) {
      assertThat(sql(query)).as("run %d of %s", i, query).isEqualTo(answer);
    }
    return answer;
  }

  private long hitsOf(String query) throws IOException {
    long before = cache.hitCount();
    sql(query);
    return cache.hitCount() - before;
  }

  private static void fails(ErrorCode code, ThrowingCallable statement) {
    assertThatThrownBy(statement)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void aColumnEntersOnItsSecondReadUnlessTheSettingIsOff() throws IOException {
    sql(SUM + OFF);
    sql(SUM + OFF);
    sql(SUM);
    assertThat(cache.sizeBytes()).isZero();
    assertThat(hitsOf(SUM)).isZero();
    assertThat(cache.sizeBytes()).isBetween(8L * ROWS, 9L * ROWS);
    assertThat(hitsOf(SUM)).isEqualTo(SEGMENTS);
    assertThat(hitsOf(SUM + OFF)).isZero();
    sql("SYSTEM DROP COLUMNS CACHE");
    sql(SUM);
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void theScansOfOneStatementAreOneRead() throws IOException {
    String twice =
        "SELECT sum(v) FROM (SELECT v FROM t UNION ALL SELECT v FROM t)"
            + " WHERE v IN (SELECT v FROM t) AND v < (SELECT max(v) FROM t)";
    sql(twice);
    assertThat(cache.sizeBytes()).isZero();
    sql(twice);
    assertThat(cache.sizeBytes()).isPositive();
  }

  @Test
  void systemTablesAndExplainShowIt() throws IOException {
    heat(SUM);
    assertThat(sql("SELECT event, value FROM system.events WHERE event LIKE 'ColumnsCache%'"))
        .isEqualTo("ColumnsCacheHits\t5\nColumnsCacheMisses\t10");
    assertThat(
            sql(
                "SELECT value FROM system.metrics WHERE metric LIKE 'ColumnsCache%' ORDER BY metric"))
        .isEqualTo(cache.sizeBytes() + "\n" + cache.limitBytes());
    assertThat(sql("EXPLAIN ANALYZE SELECT sum(v), sum(k) FROM t"))
        .contains("Columns cache: 5 hits, 5 misses");
  }

  @Test
  void itStaysWithinItsLimitAndTheEnginesMemory() throws IOException {
    cache.setLimitBytes(150_000);
    heat(SUM);
    assertThat(cache.sizeBytes()).isBetween(100_000L, 150_000L);
    assertThat(hitsOf(SUM)).isEqualTo(2);
    engine.reconfiguration().limitMemory(50_000);
    assertThat(cache.sizeBytes()).isZero();
  }

  @Test
  void itShrinksWhenAStatementNeedsTheEnginesMemory() throws IOException {
    heat(SUM);
    engine.reconfiguration().limitMemory(engine.takenBytes() + (16 << 20) + 100_000);
    assertThat(cache.sizeBytes()).isPositive();
    engine.allocator().buffer(16 << 20).close();
    assertThat(cache.sizeBytes()).isZero();
  }

  /** The least limit is found without the cache, to a tenth. */
  @Test
  @Tag("extended")
  void fillingAndUsingItNeedsNoMoreOfAStatementsMemory() throws IOException {
    create(", big String MATERIALIZED repeat(hex(v), 20), hash String MATERIALIZED hex(v)");
    for (String query :
        List.of(
            "SELECT big FROM t WHERE k = 20000",
            "SELECT sum(cityHash64(big)) FROM t",
            "SELECT k, s, big FROM t WHERE w = 9 OR k = 5",
            "SELECT k, v, s FROM t",
            "SELECT hash FROM t",
            "SELECT s, max(v) FROM t GROUP BY s ORDER BY s")) {
      String limited =
          query
              + " SETTINGS max_threads = 1, max_bytes_ratio_before_external_group_by = 0,"
              + " max_memory_usage = %s, use_columns_cache = %s";
      long enough = 64 << 20;
      for (long lacking = 1024; enough > lacking * 1.1; ) {
        long middle = (long) Math.sqrt((double) enough * lacking);
        try {
          sql(limited.formatted(middle, 0));
          enough = middle;
        } catch (EngineException e) {
          assertThat(e.code()).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED);
          lacking = middle;
        }
      }
      cache.clear();
      String answer = sql(query + OFF);
      for (int i = 0; i < 3; i++) {
        assertThat(sql(limited.formatted(enough, 1))).isEqualTo(answer);
      }
      assertThat(cache.sizeBytes()).as(query).isPositive();
    }
  }

  @Test
  @Tag("extended")
  void aSegmentForWhichTheMemoryIsLackingIsLeftOut() throws IOException {
    create(", big String MATERIALIZED repeat(hex(v), 20)");
    engine.reconfiguration().limitMemory(engine.takenBytes() + (6 << 20));
    heat("SELECT big FROM t WHERE k = 20000");
    assertThat(cache.sizeBytes()).as("the keys alone").isBetween(1L, 50_000L);
  }

  @Test
  @Tag("extended")
  void deletesPatchesAndAltersApplyBehindIt() throws IOException {
    String query = "SELECT sum(v), sum(w), max(s), count() FROM t";
    String before = heat(query);
    for (String change :
        List.of(
            "UPDATE t SET v = 1 WHERE k % 3 = 0",
            "DELETE FROM t WHERE k % 5 = 0 SETTINGS lightweight_delete_mode = 'lightweight_update_force'",
            "ALTER TABLE t RENAME COLUMN v TO x SETTINGS alter_sync = 0;"
                + "ALTER TABLE t RENAME COLUMN w TO v SETTINGS alter_sync = 0;"
                + "ALTER TABLE t RENAME COLUMN x TO w SETTINGS alter_sync = 0",
            "ALTER TABLE t MODIFY COLUMN w UInt8 SETTINGS alter_sync = 0, coppice_allow_value_loss = 1",
            "ALTER TABLE t DROP COLUMN s SETTINGS alter_sync = 0;"
                + "ALTER TABLE t ADD COLUMN s String DEFAULT 'new'")) {
      for (String statement : change.split(";", -1)) {
        sql(statement);
      }
      assertThat(hitsOf(query)).as("the cache serves the part after %s", change).isPositive();
      String now = heat(query);
      assertThat(now).as(change).isNotEqualTo(before);
      before = now;
    }
  }

  @Test
  @Tag("extended")
  void mutationsAndPoliciesApplyToo() throws IOException {
    String query = "SELECT sum(w), count() FROM t";
    heat(query);
    sql("DELETE FROM t WHERE k >= 14");
    assertThat(heat(query)).isEqualTo("42\t14");
    sql("ALTER TABLE t UPDATE w = 2 WHERE 1 SETTINGS mutations_sync = 1");
    assertThat(heat(query)).isEqualTo("28\t14");
    sql("CREATE USER ann IDENTIFIED BY 'secret'");
    sql("GRANT SELECT ON t TO ann");
    sql("CREATE ROW POLICY few ON t USING k < 3 TO ann");
    session = Session.of(engine, "ann", "secret");
    assertThat(hitsOf(query)).isPositive();
    assertThat(heat(query)).isEqualTo("6\t3");
  }

  @Test
  @Tag("extended")
  void aValueThatAPolicyHidesFailsNoFunctionOfItsDictionary() throws IOException {
    sql(
        "ALTER TABLE t UPDATE s = 'hidden', w = 400000000 WHERE k < 100 SETTINGS mutations_sync = 1");
    String query = "SELECT sum(toUInt8(s)), sum(length(range(w))) FROM t";
    String answer = heat(query + " WHERE k >= 100");
    sql("CREATE USER ann IDENTIFIED BY 'secret'");
    sql("GRANT SELECT ON t TO ann");
    sql("CREATE ROW POLICY most ON t USING s != 'hidden' TO ann");
    session = Session.of(engine, "ann", "secret");
    assertThat(heat(query)).isEqualTo(answer);
    assertThat(heat(query + " WHERE toUInt8(s) < 200 AND length(range(w)) < 9")).isEqualTo(answer);
  }

  @Test
  @Tag("extended")
  void aRestoredTableHasItsOwnValuesUnderTheNamesOfCachedParts() throws IOException {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withAllowedPath(directory)));
    String saved = heat(SUM);
    sql("BACKUP TABLE t TO File('%s/b')".formatted(directory));
    sql("TRUNCATE TABLE t");
    sql("INSERT INTO t (k, v) SELECT number, 1 FROM numbers(" + ROWS + ")");
    assertThat(heat(SUM)).isEqualTo(String.valueOf(ROWS));
    sql("DROP TABLE t SYNC");
    sql("RESTORE TABLE t FROM File('%s/b')".formatted(directory));
    assertThat(heat(SUM)).isEqualTo(saved);
  }

  @Test
  void aStatementThatFailsWhileItFillsTheCacheLeavesWholeSegments() throws IOException {
    String query = "SELECT sum(v), sum(cityHash64(s, w)), max(k) FROM t";
    String answer = sql(query + OFF);
    for (long limitBytes : new long[] {cache.limitBytes(), 100_000}) {
      cache.setLimitBytes(limitBytes);
      sql("SYSTEM DROP UNCOMPRESSED CACHE");
      for (int read = 0; read < 2; read++) {
        fails(
            ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO,
            () -> sql(query + " WHERE NOT throwIf(k = " + ROWS / 2 + ")"));
      }
      assertThat(cache.sizeBytes()).isPositive();
      assertThat(heat(query)).isEqualTo(answer);
    }
  }

  @Test
  @Tag("extended")
  void mergesMutationsChecksAndBackupsReadTheDisk() throws IOException {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withAllowedPath(directory)));
    String answer = heat(SUM);
    try (Stream<Path> files = Files.walk(directory)) {
      Path file = files.filter(path -> path.endsWith("v.bin")).findAny().orElseThrow();
      Files.write(file, new byte[(int) Files.size(file)]);
    }
    assertThat(sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1")).isEqualTo("0");
    for (String statement :
        List.of(
            "OPTIMIZE TABLE t FINAL",
            "ALTER TABLE t UPDATE w = v WHERE 1 SETTINGS mutations_sync = 1")) {
      assertThatThrownBy(() -> sql(statement)).as(statement).hasMessageContaining("v.bin");
    }
    sql("KILL MUTATION WHERE 1");
    assertThat(sql(SUM)).isEqualTo(answer);
    assertThatThrownBy(
            () -> {
              sql("BACKUP TABLE t TO File('%s/b')".formatted(directory));
              sql("RESTORE TABLE t AS copy FROM File('%s/b')".formatted(directory));
              sql("SELECT sum(v) FROM copy");
            })
        .hasMessageContaining("v.bin");
  }

  @Test
  void anUpdateThatWritesAPatchReadsAsAQueryDoes() throws IOException {
    heat("SELECT sum(k), sum(v) FROM t");
    assertThat(hitsOf("UPDATE t SET w = v WHERE k = 5")).isPositive();
    assertThat(sql("SELECT w = intHash64(5) FROM t WHERE k = 5" + OFF)).isEqualTo("1");
  }

  @Test
  @Tag("extended")
  void partsLeaveAsSoonAsNoNewQueryReadsThem() throws IOException {
    for (String statement :
        List.of(
            "OPTIMIZE TABLE t FINAL",
            "ALTER TABLE t UPDATE w = 0 WHERE 1 SETTINGS mutations_sync = 1",
            "ALTER TABLE t DETACH PARTITION ALL",
            "TRUNCATE TABLE t",
            "DROP TABLE t",
            "DETACH TABLE t")) {
      create(", PROJECTION p (SELECT s, sum(k) GROUP BY s)");
      heat(SUM);
      long ofPart = cache.sizeBytes();
      heat("SELECT s, sum(k) FROM t GROUP BY s ORDER BY s");
      assertThat(cache.sizeBytes()).isGreaterThan(ofPart);
      sql(statement);
      assertThat(cache.sizeBytes()).as(statement).isZero();
    }
  }

  @Test
  @Tag("extended")
  void aHotQueryCountsTheRowsAndBytesOfAColdOne() throws IOException {
    for (String settings :
        List.of(
            "min_bytes_for_wide_part = 0",
            "min_bytes_for_wide_part = 0, string_serialization_version = 'single_stream'",
            "min_bytes_for_wide_part = 1000000000")) {
      sql(
          "CREATE OR REPLACE TABLE c ENGINE = MergeTree ORDER BY tuple() SETTINGS "
              + settings
              + " AS SELECT toUInt8(k) AS b, s, toLowCardinality(s) AS low, if(k % 99 = 0, v, 0) AS sparse,"
              + " [low, low] AS list, map(s, k) AS m, if(w = 0, NULL, k) AS n, (k, s) AS pair FROM t");
      for (String column : List.of("b", "s", "low", "sparse", "list", "m", "n", "pair")) {
        String query = "SELECT uniqExact(" + column + ") FROM c SETTINGS max_threads = 1";
        sql(query);
        long coldBytes = session.read().bytes();
        sql(query);
        assertThat(hitsOf(query)).isEqualTo(SEGMENTS);
        assertThat(session.read().rows()).isEqualTo(ROWS);
        assertThat(session.read().bytes())
            .as("%s with %s", column, settings)
            .isCloseTo(coldBytes, Percentage.withPercentage(1));
      }
    }
  }

  @Test
  void limitsAndQuotasHoldWhenItIsHot() throws IOException {
    heat(SUM);
    fails(ErrorCode.TOO_MANY_ROWS, () -> sql(SUM + " SETTINGS max_rows_to_read = " + (ROWS - 1)));
    fails(ErrorCode.TOO_MANY_BYTES, () -> sql(SUM + " SETTINGS max_bytes_to_read = " + 7 * ROWS));
    sql("CREATE USER ann IDENTIFIED BY 'secret'");
    sql("GRANT SELECT ON t TO ann");
    sql("CREATE QUOTA q FOR INTERVAL 60 year MAX read_bytes = " + 12 * ROWS + " TO ann");
    session = Session.of(engine, "ann", "secret");
    assertThat(hitsOf(SUM)).isEqualTo(SEGMENTS);
    fails(ErrorCode.QUOTA_EXCEEDED, () -> heat(SUM));
  }

  @Test
  @Tag("extended")
  void sessionsShareItWhileItEvictsAndPartsAreReplaced() throws IOException {
    cache.setLimitBytes(300_000);
    List<CompletableFuture<Void>> threads = new ArrayList<>();
    for (String query :
        List.of(SUM, SUM + " WHERE s < '5'", "SELECT uniqExact(s, w), max(k) FROM t")) {
      String answer = sql(query + OFF);
      threads.add(
          CompletableFuture.runAsync(
              () -> repeat(query, answer), task -> new Thread(task).start()));
    }
    for (int i = 0; i < 3; i++) {
      heat(SUM);
      sql("OPTIMIZE TABLE t FINAL");
    }
    threads.forEach(CompletableFuture::join);
    assertThat(cache.sizeBytes()).isLessThanOrEqualTo(300_000);
    sql("TRUNCATE TABLE t");
    assertThat(cache.sizeBytes()).isZero();
  }

  private void repeat(String query, String answer) {
    try {
      for (int i = 0; i < 20; i++) {
        assertThat(Texts.tsv(new Session(engine), engine.allocator(), query)).isEqualTo(answer);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
