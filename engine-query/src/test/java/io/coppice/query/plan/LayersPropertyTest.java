package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.FileServer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The rules that cross subqueries change no result, and make layers cost nothing. {@code
 * -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class LayersPropertyTest {
  /**
   * Layers around {@code @} through which a condition on k, and the choice of columns, can pass.
   */
  private static final List<String> OPEN_LAYERS =
      List.of(
          "SELECT * FROM (@)",
          "SELECT id AS k, v, w, concat(w, w) AS unused FROM (SELECT k AS id, v, w FROM (@))",
          "SELECT * FROM (@) WHERE v >= 0",
          "SELECT * FROM (@) ORDER BY v",
          "WITH named AS (@) SELECT * FROM named",
          "SELECT k, sum(v) AS v, max(w) AS w FROM (@) GROUP BY k",
          "SELECT k, v, w, rank() OVER (PARTITION BY k ORDER BY w) AS place FROM (SELECT k, v, w"
              + " FROM (@))",
          "SELECT * FROM (@) LIMIT 1 BY k",
          "SELECT k, v, w FROM (@) UNION ALL SELECT toInt64(-1), 0, ''",
          "SELECT k, v, w FROM (@) AS l LEFT JOIN (SELECT 1 AS id) AS r ON k = id",
          "SELECT k, v, w FROM (@) ARRAY JOIN [1] AS one",
          "SELECT * FROM (@) SETTINGS max_block_size = 1000",
          "VIEW",
          "VIEW SQL SECURITY NONE");

  /** Reads the groups of the query {@code @} in FROM and in several subqueries. */
  private static final String SHARING =
      "WITH hashes AS (SELECT cityHash64(toString(tuple(*))) AS h FROM (@)),"
          + " g AS (SELECT h % 5 AS p, count() AS n, max(h) AS m FROM hashes GROUP BY p)"
          + " SELECT *, (SELECT sum(n) FROM g), p IN (SELECT m % 3 FROM g WHERE p != 1)"
          + " FROM g WHERE m >= (SELECT min(m) FROM g WHERE n > 0)";

  /** Other ways to the rows of the table {@code wide}. */
  private static final List<String> WIDE_TABLES =
      List.of(
          "wide",
          "wide",
          "sharded",
          "merge('^(wide|empty)$')",
          "merge('^(sharded|empty)$')",
          "merge('^(wide|unused)$') WHERE _table = 'wide'");

  private Engine engine;
  private Session session;
  private long end;

  @BeforeEach
  void open(@TempDir Path directory) {
    Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.thisEngine());
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withClusters(Cluster.of("here", shard), Cluster.of("twice", shard, shard)));
    session = new Session(engine);
    end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    System.out.println("LayersPropertyTest: seeds from " + Seeds.seed());
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private List<String> rows(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).lines().sorted().toList();
  }

  @Test
  void theRowsAreThoseOfThePlanAsItIsWritten(@TempDir Path files) throws IOException {
    for (String statement : RandomLayers.TABLES) {
      session.update(statement);
    }
    try (FileServer web = new FileServer(files)) {
      for (String statement : RandomLayers.filesOfTable(files, web.url(""))) {
        session.update(statement);
      }
      compareRandomLayers();
    }
  }

  private void compareRandomLayers() throws IOException {
    int count = Seeds.count(Sweep.size(150, 3000));
    List<String> wrong = new ArrayList<>();
    int withRows = 0;
    long seed = Seeds.seed();
    for (; (seed < Seeds.seed() + count || System.nanoTime() < end) && wrong.size() < 5; seed++) {
      RandomLayers layers = new RandomLayers(seed);
      String query = layers.query(6);
      String step = "as it is written";
      String drawn = "";
      try {
        session.update("SET query_plan_enable_optimizations = 0");
        for (String view : layers.views) {
          session.update(view);
        }
        List<String> expected = rows(query);
        withRows += expected.isEmpty() ? 0 : 1;
        try (SmallThresholds small = SmallThresholds.drawIfOdd(seed)) {
          drawn = small.toString();
          step = "with the rules";
          session.update("SET query_plan_enable_optimizations = 1");
          assertThat(rows(query)).isEqualTo(expected);
          assertThat(rows("SELECT count() FROM (" + query + ")"))
              .containsExactly(String.valueOf(expected.size()));
          assertThat(rows("EXPLAIN " + query)).isNotEmpty();
          if (seed % 5 == 0) {
            step = "with estimates";
            assertThat(rows("EXPLAIN ANALYZE " + query)).isNotEmpty();
          }
          if (seed % 3 == 0) {
            step = "with a kept plan";
            assertThat(rows(query)).isEqualTo(expected);
            step = "with shared groups";
            String sharing = SHARING.replace("@", query);
            assertThat(rows(sharing))
                .isEqualTo(rows(sharing + " SETTINGS query_plan_enable_optimizations = 0"));
          }
        }
        for (String view : layers.views) {
          session.update("DROP VIEW " + view.split(" ", -1)[2] + " SYNC");
        }
      } catch (RuntimeException | AssertionError e) {
        String message = e instanceof EngineException ? e.getMessage() : e.toString();
        wrong.add(
            "seed %s, %s: %s%n%s%n%.600s%n%s"
                .formatted(seed, step, layers.views, query, message, drawn));
      }
    }
    System.out.printf("%s queries, %s with rows%n", seed - Seeds.seed(), withRows);
    assertThat(wrong).isEmpty();
    assertThat(withRows).isGreaterThan(count / 2);
  }

  @Test
  void layersReadAtMostTwiceTheBytesOfTheFlatForm() throws IOException {
    engine.columnCache().setLimitBytes(0); // it counts values, where files count whole frames
    session.update(
        "CREATE TABLE wide ORDER BY k SETTINGS index_granularity = 128, min_bytes_for_wide_part ="
            + " 0, min_compress_block_size = 1 AS SELECT toInt32(number) AS k, toInt64(number % 9)"
            + " AS v, repeat(toString(number), 20) AS w FROM numbers(10000)");
    session.update("CREATE TABLE sharded AS wide ENGINE = Distributed(here, default, wide)");
    session.update("CREATE TABLE unused (k Int64, w String) ENGINE = Memory");
    session.update("INSERT INTO unused SELECT k, w FROM wide");
    session.update("CREATE TABLE empty AS wide");
    session.update("SET use_query_condition_cache = 0");
    int count = Seeds.count(Sweep.size(40, 1000));
    for (long seed = Seeds.seed(); seed < Seeds.seed() + count; seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      String layered = "SELECT k, v, w FROM " + WIDE_TABLES.get(random.nextInt(WIDE_TABLES.size()));
      List<String> views = new ArrayList<>();
      for (int left = 1 + random.nextInt(4); left > 0; left--) {
        String layer = OPEN_LAYERS.get(random.nextInt(OPEN_LAYERS.size()));
        if (layer.startsWith("VIEW")) {
          String name = "v" + Math.abs(seed) + "_" + left;
          views.add("CREATE VIEW " + name + layer.substring(4) + " AS " + layered);
          session.update(views.get(views.size() - 1));
          layered = "SELECT * FROM " + name;
        } else {
          layered = layer.replace("@", layered);
        }
      }
      String where =
          List.of(
                  "",
                  " WHERE k = 700",
                  " WHERE k BETWEEN 300 AND 900",
                  " WHERE k IN (5, 9000)",
                  " WHERE k + 1 = 71")
              .get(random.nextInt(5));
      List<String> flat = rows("SELECT sum(v) FROM wide" + where);
      long flatBytes = session.read().bytes();
      String query = "SELECT sum(v) FROM (" + layered + ")" + where;

      assertThat(rows(query)).as("seed %d: %s %s", seed, views, query).isEqualTo(flat);
      assertThat(session.read().bytes())
          .as("seed %d: %s %s", seed, views, query)
          .isBetween(1L, 2 * flatBytes);
    }
  }
}
