package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.ConditionCache;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.Scan;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A condition that is asked again reads fewer granules, and never gives an old answer. */
class ConditionCacheTest {
  private static final String ONE = "SELECT id FROM t WHERE v = 777";

  private Engine engine;
  private Session session;

  @BeforeEach
  void fill() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)));
    session = new Session(engine);
    sql(
        "CREATE TABLE t (id UInt32, v UInt32, at DateTime, s String)"
            + " ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 10, min_bytes_for_wide_part = 0");
    sql("INSERT INTO t SELECT number, number, number * 60, repeat('x', 100) FROM numbers(1000)");
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private long rowsRead(String query) throws IOException {
    try (QueryResult result = session.execute(query)) {
      while (result.next()) {
        assertThat(result.batch().getRowCount()).isEqualTo(1);
      }
      return session.read().rows();
    }
  }

  @Test
  void onlyGranulesWithRowsAreReadAgain() throws IOException {
    assertThat(rowsRead(ONE)).isEqualTo(1000);
    assertThat(rowsRead(ONE)).isEqualTo(10);
    assertThat(sql(ONE)).isEqualTo("777");
    assertThat(rowsRead(ONE + " SETTINGS use_query_condition_cache = 0")).isEqualTo(1000);
    sql("SYSTEM DROP QUERY CONDITION CACHE");
    assertThat(rowsRead(ONE)).isEqualTo(1000);
  }

  /** The caches of marks and conditions are bounded only if they let go of a part's metadata. */
  @Test
  @Tag("extended")
  void noCacheKeepsAPart() throws IOException {
    MarkCache marks = new MarkCache(1 << 20);
    ConditionCache conditions = new ConditionCache(1 << 20);
    WeakReference<LoadedPart> part = scanned(marks, conditions);
    for (int attempt = 0; attempt < 200 && part.get() != null; attempt++) {
      System.gc();
    }
    assertThat(part.get()).isNull();
    Reference.reachabilityFence(marks);
    Reference.reachabilityFence(conditions);
  }

  private WeakReference<LoadedPart> scanned(MarkCache marks, ConditionCache conditions)
      throws IOException {
    Disk files = engine.table("t").directory().within("all_1_1_0");
    LoadedPart part =
        LoadedPart.open(files, "all_1_1_0", LoadedPart.Hints.NONE, engine.allocator());
    Scan scan = Scan.of(part).where("v = 777").markCache(marks).conditionCache(conditions);
    try (BatchStream rows = scan.usingConditionCache(true).open(engine.allocator())) {
      assertThat(rows.next()).isTrue();
    }
    return new WeakReference<>(part);
  }

  @Test
  void changedRowsAreFound() throws IOException {
    assertThat(sql(ONE)).isEqualTo("777");
    sql("ALTER TABLE t UPDATE v = 777 WHERE id = 3 SETTINGS mutations_sync = 1");
    assertThat(sql(ONE)).isEqualTo("3\n777");
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t RENAME COLUMN v TO w SETTINGS alter_sync = 0");
    assertThat(sql("SELECT id FROM t WHERE w = 777")).isEqualTo("3\n777");
  }

  @Test
  void theSameTextWithAnotherMeaningIsAskedAgain() throws IOException {
    String hour = "SELECT min(id) FROM t WHERE toHour(at) = 3 SETTINGS session_timezone = ";
    assertThat(sql(hour + "'UTC'")).isEqualTo("180");
    assertThat(sql(hour + "'Etc/GMT-2'")).isEqualTo("60");

    sql("CREATE TABLE ids (v UInt32) ENGINE = MergeTree ORDER BY v");
    String among = "SELECT id FROM t WHERE v IN (SELECT v FROM ids)";
    sql("INSERT INTO ids VALUES (1)");
    assertThat(sql(among)).isEqualTo("1");
    sql("INSERT INTO ids VALUES (500)");
    assertThat(sql(among)).isEqualTo("1\n500");

    sql("ALTER TABLE t ADD COLUMN later UInt32 DEFAULT id");
    assertThat(sql("SELECT id FROM t WHERE later = 20")).isEqualTo("20");
    sql("ALTER TABLE t MODIFY COLUMN later UInt32 DEFAULT id - 600");
    assertThat(sql("SELECT id FROM t WHERE later = 20")).isEqualTo("620");
  }

  @Test
  void anAggregationOfLengthsReadsTheSizesAlone() throws IOException {
    try (QueryResult result = session.execute("SELECT sum(length(s)) FROM t WHERE s != ''")) {
      assertThat(result.next()).isTrue();
      assertThat(result.batch().getVector(0).getObject(0)).isEqualTo(100_000L);
      assertThat(session.read().bytes()).isLessThan(20_000);
    }
    assertThat(
            sql(
                "SELECT length(s), max(s) = repeat('x', 100), sum(length(s) + 1) FROM t GROUP BY length(s)"))
        .isEqualTo("100\t1\t101000");
    assertThat(sql("SELECT max(length(s)), max(OCTET_LENGTH(s)), max(s.size) FROM t"))
        .isEqualTo("100\t100\t100");
    assertThat(sql("SELECT max(length(s)), max(s.size) FROM t")).isEqualTo("100\t100");
  }
}
