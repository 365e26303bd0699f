package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** FINAL gives the same rows in the same order, whether or not it merges the lone granules. */
class FinalWithoutMergeTest {
  private static final String MERGED =
      " SETTINGS split_parts_ranges_into_intersecting_and_non_intersecting_final = 0";
  private static final String COLUMNS =
      "(k UInt32, s LowCardinality(String), v UInt8, gone UInt8, sign Int8, twice UInt16 ALIAS v * 2)";

  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private void insert(String table, int from, int count, String key) throws IOException {
    sql(
        "INSERT INTO %s SELECT %s, toString(intDiv(number, 2) %% 7), intHash32(number + %s) %% 3, number %% 5 = 0, if(number %% 4 = 0, -1, 1) FROM numbers(%s, %s) SETTINGS optimize_on_insert = 0"
            .formatted(table, key, random.nextInt(100), from, count));
  }

  private void compare(String query) throws IOException {
    assertThat(sql(query)).as(query).isEqualTo(sql(query + MERGED));
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "ReplacingMergeTree",
        "ReplacingMergeTree(v, gone)",
        "CollapsingMergeTree(sign)",
        "VersionedCollapsingMergeTree(sign, v)",
        "SummingMergeTree((v, gone))",
        "AggregatingMergeTree"
      })
  void theRowsAreThoseOfAMerge(String kind) throws IOException {
    sql(
        "CREATE TABLE t %s ENGINE = %s %s SETTINGS index_granularity = %s, min_bytes_for_wide_part = 0, allow_experimental_reverse_key = 1"
            .formatted(
                COLUMNS,
                kind,
                pick(
                    "ORDER BY k",
                    "ORDER BY (k, s)",
                    "ORDER BY k DESC",
                    "PRIMARY KEY intDiv(k, 900) ORDER BY (intDiv(k, 900), k)",
                    "PARTITION BY k > 130000 ORDER BY k"),
                pick("500", "1024")));
    // Two rows share a key at the edge of a granule. The parts touch, overlap or lie within
    // another.
    insert("t", 0, 90_000, "number - (number IN (%s))".formatted(pick("44000", "45056", "44001")));
    insert("t", 89_999 - random.nextInt(2) * 3000, 60_000, "number");
    insert("t", 140_000, random.nextInt(2000) + 1, "number");
    sql(pick("SELECT 1", "DELETE FROM t WHERE k % 11 = 0", "SELECT 1"));
    for (String where :
        List.of("", "WHERE twice = 2 AND k > 700", "PREWHERE v > 0 WHERE s != '3'")) {
      compare(
          "SELECT count(), sum(twice), cityHash64(groupArray(k)), sum(k * sign + v) FROM t FINAL "
              + where);
    }
    compare("SELECT s, count(), anyLast(k), argMax(k, v) FROM t FINAL GROUP BY s");
    compare(
        "SELECT cityHash64(groupArray(k + v)) FROM (SELECT k, v FROM t FINAL WHERE v < 2 LIMIT 1000000)");
    compare("SELECT sum(c), count() FROM (SELECT k, count() AS c FROM t FINAL GROUP BY k)");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "ReplacingMergeTree(v, gone)",
        "CollapsingMergeTree(sign)",
        "SummingMergeTree((v, gone))"
      })
  void largePartsMeetScatteredKeys(String kind) throws IOException {
    sql(
        "CREATE TABLE t %s ENGINE = %s %s ORDER BY k"
            .formatted(COLUMNS, kind, pick("", "PARTITION BY k > 100000", "PARTITION BY k % 2")));
    insert("t", 0, 300, "number * 997");
    insert("t", 0, 150_000, "number");
    insert("t", 150_000, 150_000, "number");
    insert("t", 0, 1000, "intDiv(number, 2) * 701");
    for (String where : List.of("", "PREWHERE v > 0 WHERE twice = 2 AND k > 700")) {
      compare("SELECT count(), sum(twice), cityHash64(groupArray(k + v)) FROM t FINAL " + where);
    }
    compare("SELECT k, s, v FROM t FINAL LIMIT 100000, 3000");
  }

  /** A merge of all rows has a long for the key of each, and arrays that order them. */
  @Test
  void aFewScatteredKeysCostLittleBesideAPlainScan() throws IOException {
    sql("CREATE TABLE t " + COLUMNS + " ENGINE = ReplacingMergeTree ORDER BY k");
    insert("t", 0, 400_000, "number");
    insert("t", 0, 100, "number * 4001");
    String query = "SELECT sum(v) FROM t FINAL";
    compare(query);
    assertThat(allocatedBytes(query + " SETTINGS max_threads = 1"))
        .isLessThan(allocatedBytes(query + MERGED + ", max_threads = 1") / 2);
  }

  private long allocatedBytes(String query) throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    sql(query);
    long before = threads.getCurrentThreadAllocatedBytes();
    sql(query);
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Float64 DEFAULT if(n < 2, nan, n)",
        "Float32 DEFAULT multiIf(n = 0, -0., n = 1, 0., n)",
        "Nullable(UInt32) DEFAULT if(n < 2, NULL, n)",
        "LowCardinality(Nullable(String)) DEFAULT if(n < 2, NULL, toString(n))"
      })
  void keysWithDifferentBitsMayBeEqual(String key) throws IOException {
    sql(
        "CREATE TABLE t (n UInt32, k "
            + key
            + ") ENGINE = ReplacingMergeTree ORDER BY k SETTINGS allow_nullable_key = 1");
    sql("INSERT INTO t (n) SELECT number FROM numbers(60000) SETTINGS optimize_on_insert = 0");
    compare("SELECT count(), sum(n) FROM t FINAL");
  }

  /** Such a part has the level of a merged one. */
  @Test
  void aPartThatAnotherEngineMergedIsMergedAgain() throws IOException {
    sql("CREATE TABLE plain " + COLUMNS + " ENGINE = MergeTree ORDER BY k");
    sql("CREATE TABLE t " + COLUMNS + " ENGINE = ReplacingMergeTree ORDER BY k");
    insert("plain", 0, 100_000, "intDiv(number, 2)");
    sql("OPTIMIZE TABLE plain FINAL");
    sql("ALTER TABLE t ATTACH PARTITION tuple() FROM plain");
    assertThat(sql("SELECT count() FROM t FINAL")).isEqualTo("50000");
  }

  @Test
  void theKeysOfLoneGranulesAreNotRead() throws IOException {
    sql(
        "CREATE TABLE t "
            + COLUMNS
            + " ENGINE = ReplacingMergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0");
    insert("t", 0, 100_000, "number");
    sql("SELECT sum(v) FROM t FINAL");
    assertThat(session.read().rows()).isEqualTo(100_000);
    assertThat(session.read().bytes()).isEqualTo(100_000);
  }
}
