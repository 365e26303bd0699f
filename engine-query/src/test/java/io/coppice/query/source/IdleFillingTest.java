package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.time.SimTime;
import io.coppice.engine.CachedColumns;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.SampleColumns;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What queries leave to idle time enters the cache of columns with the values of the files. */
@Timeout(300)
class IdleFillingTest {
  /** As many segments as a statement keeps itself. */
  private static final String SPEND = "SELECT (SELECT sum(n) FROM spent), ";

  private static final String SUMS = SPEND + "sum(v), sum(w), sum(length(s)) FROM t";
  private static final String OFF = " SETTINGS use_columns_cache = 0";

  @TempDir Path directory;
  private final SimTime time = new SimTime(1_800_000_000_000L);
  private Engine engine;
  private Session session;
  private CachedColumns cache;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withTime(time));
    session = new Session(engine);
    cache = engine.columnCache();
    sql(
        "CREATE TABLE spent ENGINE = MergeTree ORDER BY () SETTINGS max_bytes_to_merge_at_max_space_in_pool = 1"
            + " AS SELECT toUInt8(number) AS n FROM numbers(256 * 8192)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String text) throws IOException {
    return Texts.tsv(session, engine.allocator(), text);
  }

  private void rest() {
    time.advance(Duration.ofSeconds(1));
    while (cache.isFilling() && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(1_000_000);
    }
  }

  private void defer(String query) throws IOException {
    cache.clear();
    sql(query);
    rest();
    assertThat(cache.sizeBytes()).isZero();
    sql(query);
    assertThat(cache.isFilling()).isTrue();
  }

  private long missesOf(String query) throws IOException {
    long before = cache.missCount();
    assertThat(sql(query)).isEqualTo(sql(query + OFF));
    return cache.missCount() - before;
  }

  private void create() throws IOException {
    sql(
        "CREATE OR REPLACE TABLE t ENGINE = MergeTree PARTITION BY k % 3 ORDER BY k"
            + " SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1"
            + " AS SELECT number AS k, intHash64(k) AS v, k * 3 AS w, toString(k) AS s FROM numbers(30000)");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(ints = {0, 1_000_000_000})
  void columnsOfEveryKindEnterInIdleTime(int wideBytes) throws IOException {
    sql(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = "
            + wideBytes
            + " AS SELECT id, COLUMNS('0$') FROM ("
            + SampleColumns.query(9000)
            + ")");
    String query = SPEND + "* APPLY (c -> sum(cityHash64(id, toString(c)))) FROM t";
    defer(query);
    rest();
    assertThat(missesOf(query)).isZero();
  }

  @Test
  @Tag("extended")
  void subcolumnsSparseColumnsAndProjectionsEnterInSeveralChunks() throws IOException {
    sql(
        """
        CREATE TABLE t (k UInt32, rare UInt32, p Tuple(a UInt32, b Nullable(UInt8)), m Map(UInt8, UInt32),
          PROJECTION sums (SELECT rare, sum(k) GROUP BY rare))
        ENGINE = MergeTree ORDER BY k
        AS SELECT number AS k, k * (k % 99 = 0), (k, nullIf(k % 3, 0)), map(k % 7, k) FROM numbers(66 * 8192)
        """);
    sql(
        "CREATE TABLE j (k UInt32, j JSON(a UInt32)) ENGINE = MergeTree ORDER BY k"
            + " AS SELECT number, toJSONString(map('a', number, 'b', number * 2)) FROM numbers(9000)");
    for (String rest :
        List.of(
            "sum(k * rare), sum(k * p.a), sum(k * p.b.null), sum(k * m.keys[1]), sum(m.size0) FROM t",
            "sum(k * j.a), sum(k * j.b.:Int64) FROM j",
            "rare, sum(k) FROM t GROUP BY rare ORDER BY rare")) {
      defer(SPEND + rest);
      rest();
      assertThat(missesOf(SPEND + rest)).as(rest).isZero();
    }
  }

  /** Regression: a result that was left open anywhere in the JVM stopped all filling. */
  @Test
  void aStatementOfAnotherEngineDoesNotDelayIt(@TempDir Path elsewhere) throws IOException {
    create();
    try (Engine other = Engine.open(elsewhere);
        var unread = new Session(other).execute("SELECT * FROM numbers(1000000)")) {
      assertThat(other.access().limits().hasStatements()).isTrue();
      defer(SUMS);
      rest();
      assertThat(missesOf(SUMS)).isZero();
    }
  }

  @Test
  @Tag("extended")
  void theQueryKeepsNothingOfWhatItDefers() throws IOException {
    create();
    defer(SUMS);
    long kept = cache.sizeBytes();
    long misses = cache.missCount();
    rest();
    assertThat(cache.sizeBytes() - kept).isGreaterThan(30000 * 8);
    assertThat(cache.missCount()).isEqualTo(misses);
    assertThat(missesOf(SUMS)).isZero();
  }

  @Test
  @Tag("extended")
  void withoutIdleTimeTheNextQueryKeepsThem() throws IOException {
    create();
    defer(SUMS);
    assertThat(missesOf(SUMS)).isPositive();
    assertThat(missesOf(SUMS)).isZero();
  }

  @Test
  @Tag("extended")
  void aChangeBeforeTheIdleTimeIsSeen() throws IOException {
    sql("SET mutations_sync = 1");
    for (String change :
        List.of(
            "OPTIMIZE TABLE t FINAL",
            "UPDATE t SET v = 1 WHERE k < 500",
            "DELETE FROM t WHERE k < 500",
            "ALTER TABLE t RENAME COLUMN v TO x; ALTER TABLE t RENAME COLUMN w TO v; ALTER TABLE t RENAME COLUMN x TO w",
            "ALTER TABLE t DETACH PARTITION 1; ALTER TABLE t ATTACH PARTITION 1",
            "DETACH TABLE t; ATTACH TABLE t",
            "DROP TABLE t SYNC; CREATE TABLE t ENGINE = MergeTree ORDER BY () AS SELECT 1 AS v, 2 AS w, 'a' AS s")) {
      create();
      defer(SUMS);
      for (String statement : change.split("; ", -1)) {
        sql(statement);
      }
      rest();
      assertThat(sql(SUMS)).as(change).isEqualTo(sql(SUMS + OFF));
    }
  }

  @Test
  @Tag("extended")
  void clearingAndClosingEndIt() throws IOException {
    create();
    defer(SUMS);
    cache.clear();
    assertThat(cache.isFilling()).isFalse();
    defer(SUMS);
    engine.close();
    assertThat(cache.isFilling()).isFalse();
  }
}
