package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.resources.EngineResources;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queries of a few granules keep what they have decompressed. */
class UncompressedCacheTest {
  private static final long SEED = Seeds.seed();
  private static final int ROWS = 200_000;

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    engine.columnCache().setLimitBytes(0); // it would answer before the frames are asked
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String text) throws IOException {
    return Texts.tsv(session, engine.allocator(), text);
  }

  private void create(long wideFromBytes) throws IOException {
    sql(
        "CREATE OR REPLACE TABLE t (k UInt32, v UInt64, s String, a Array(UInt64)) ENGINE = MergeTree ORDER BY k"
            + " SETTINGS index_granularity = 3000, min_bytes_for_wide_part = "
            + wideFromBytes);
    sql(
        "INSERT INTO t SELECT number, intHash64(number) AS h, toString(h), [h, number] FROM numbers("
            + ROWS
            + ")");
  }

  @Test
  void theEntriesOfAPartLeaveWithinAMinuteOfIt() throws IOException {
    create(0);
    EngineResources resources = engine.table("t").storage().state().resources();
    for (String change : List.of("OPTIMIZE TABLE t FINAL", "DROP TABLE t SYNC")) {
      sql("SELECT s FROM t WHERE k = 7 AND v = 1");
      assertThat(bytesAfterAMinute(resources)).doesNotContain(0L);
      sql(change);
      assertThat(bytesAfterAMinute(resources)).as(change).containsOnly(0L);
    }
  }

  private static List<Long> bytesAfterAMinute(EngineResources resources) {
    resources.housekeeping().close();
    for (int second = 0; second < 60; second++) {
      resources.ageBuffers();
    }
    return List.of(
        resources.marks().weightBytes(),
        resources.frames().weightBytes(),
        resources.conditions().weightBytes());
  }

  @Test
  @Tag("extended")
  void cachedAndUncachedFramesGiveTheRightRowsAlsoAfterAChange() throws IOException {
    Random random = new Random(SEED);
    for (long wideFromBytes : new long[] {0, 1L << 40}) {
      create(wideFromBytes);
      for (int added = 0; added < 2; added++) {
        for (int query = 0; query < 40; query++) {
          int from = random.nextInt(ROWS / 4);
          int count = 1 + random.nextInt(5000);
          assertThat(
                  sql(
                      ("SELECT countIf(v = intHash64(toUInt64(k)) + %s AND s = toString(intHash64(toUInt64(k))) AND a[2] = k)"
                              + " FROM t WHERE k >= %s AND k < %s")
                          .formatted(added, from, from + count)))
              .isEqualTo(Integer.toString(count));
        }
        sql("ALTER TABLE t UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 1");
      }
    }
  }

  /** Granules of several frames, and frames of several granules. */
  @Test
  @Tag("extended")
  void aRunOfRowsWithinAGranuleIsReadAlone() throws IOException {
    Random random = new Random(SEED);
    String values =
        "intHash64(k) AS v, toDate(v % 60000) AS d, if(v % 3 = 0, NULL, hex(v)) AS n,"
            + " repeat(substring(hex(v), 1, v % 17), if(k % 5000 = 7, 2000, 1)) AS s,"
            + " toDecimal64(v % 10000000000, 2) AS m, sipHash128(k) AS f";
    for (String settings :
        List.of(
            "max_compress_block_size = 10007, min_compress_block_size = 10007",
            "index_granularity = 1000, string_serialization_version = 'single_stream'")) {
      sql(
          "CREATE OR REPLACE TABLE t ENGINE = MergeTree ORDER BY k SETTINGS"
              + " min_bytes_for_wide_part = 0, %s AS SELECT number AS k, %s FROM numbers(%s)"
                  .formatted(settings, values, ROWS));
      for (int query = 0; query < 40; query++) {
        int from = random.nextInt(ROWS / 8);
        int count = 1 + random.nextInt(random.nextBoolean() ? 3 : 2000);
        assertThat(sql("SELECT * FROM t WHERE k >= %s AND k < %s".formatted(from, from + count)))
            .isEqualTo(
                sql("SELECT number AS k, %s FROM numbers(%s, %s)".formatted(values, from, count)));
      }
    }
  }

  @Test
  void aFileWhoseFramesAreCachedIsNotOpened() throws IOException {
    create(0);
    String point = "SELECT v FROM t WHERE k = 100000";
    String value = sql(point);
    try (Stream<Path> files = Files.walk(directory)) {
      Files.delete(files.filter(path -> path.endsWith("v.bin")).findAny().orElseThrow());
    }
    assertThat(sql(point)).isEqualTo(value);
    assertThatThrownBy(() -> sql("SELECT v FROM t WHERE k = 7")).hasMessageContaining("v.bin");
  }

  @Test
  @Tag("extended")
  void onlySmallQueriesAreAnsweredWithoutTheFile() throws IOException {
    create(0);
    String point = "SELECT v FROM t WHERE k = 100000";
    String value = sql(point);
    sql("SELECT sum(v) FROM t");
    try (Stream<Path> files = Files.walk(directory)) {
      Path file = files.filter(path -> path.endsWith("v.bin")).findAny().orElseThrow();
      Files.write(file, new byte[(int) Files.size(file)]);
    }

    assertThat(sql(point)).isEqualTo(value);
    assertThatThrownBy(() -> sql("SELECT v FROM t WHERE k = 7"))
        .isInstanceOf(EngineException.class);
    assertThat(sql("CHECK TABLE t SETTINGS check_query_single_value_result = 1")).isEqualTo("0");
    sql("SYSTEM DROP UNCOMPRESSED CACHE");
    assertThatThrownBy(() -> sql(point)).isInstanceOf(EngineException.class);
  }
}
