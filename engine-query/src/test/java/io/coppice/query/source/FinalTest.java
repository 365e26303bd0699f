package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** SELECT ... FINAL gives what merging all parts would leave, whatever is asked of it. */
class FinalTest {
  private static final long SEED = Seeds.seed();

  @TempDir Path directory;

  /** Engines over the columns k, g, v, d, s, x, y. */
  private static final List<String> ENGINES =
      List.of(
          "ReplacingMergeTree",
          "ReplacingMergeTree(v)",
          "SummingMergeTree",
          "SummingMergeTree(x)",
          "CollapsingMergeTree(s)",
          "VersionedCollapsingMergeTree(s, v)",
          "AggregatingMergeTree",
          "CoalescingMergeTree");

  private String ask(Session session, Engine engine, String sql) {
    try {
      return Texts.tsv(session, engine.allocator(), sql);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Tag("sweep")
  @Test
  @Tag("extended")
  void whatIsReadIsWhatAMergeLeaves() {
    Random random = new Random(SEED);
    int compared = 0;
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withBackgroundThreads(0).withThreads(2))) {
      Session session = new Session(engine);
      for (int round = 0; round < Sweep.size(ENGINES.size(), 24); round++) {
        String kind = ENGINES.get(round % ENGINES.size());
        String key = List.of("k", "(k, g)", "(k % 7, g)", "(g, k DESC)").get(random.nextInt(4));
        String table = "t" + round;
        ask(
            session,
            engine,
            ("CREATE TABLE %s (k UInt32, g String, v UInt32, d Date DEFAULT '2026-01-01', s Int8, x"
                    + " Nullable(Int64), y Float64, m SimpleAggregateFunction(max, UInt64), z ALIAS y"
                    + " * 2) ENGINE = %s PARTITION BY %s ORDER BY %s SETTINGS"
                    + " allow_experimental_reverse_key = 1, allow_dimensions_outside_sorting_key = 1,"
                    + " index_granularity = %s")
                .formatted(
                    table,
                    kind,
                    random.nextBoolean() ? "tuple()" : "k % 2",
                    key,
                    random.nextBoolean() ? 8192 : 16));
        for (int part = 0, parts = 1 + random.nextInt(6); part < parts; part++) {
          ask(
              session,
              engine,
              ("INSERT INTO %s (k, g, v, s, x, y, m) SELECT cityHash64(number, %s) %% %s,"
                      + " toString(number %% 3), cityHash64(number, 1, %s) %% 5, if(cityHash64(number,"
                      + " %s) %% 3 = 0, -1, 1), if(number %% 4 = 0, NULL, number %% 10), number %% 8,"
                      + " number FROM numbers(%s)")
                  .formatted(
                      table, part, 1 + random.nextInt(200), part, part, 1 + random.nextInt(900)));
        }
        List<String> questions =
            List.of(
                "SELECT * FROM %s ORDER BY ALL",
                "SELECT count(), sum(x), sum(y), sum(z), max(m) FROM %s",
                "SELECT k, z FROM %s WHERE k < 20 ORDER BY ALL",
                "SELECT g, count() FROM %s WHERE v = 2 AND k > 3 GROUP BY g ORDER BY g",
                "SELECT m FROM %s WHERE z > 4 OR x = 3 ORDER BY ALL",
                "SELECT y FROM %s WHERE g = '1' ORDER BY ALL LIMIT 7");
        List<String> before =
            questions.stream()
                .map(
                    q ->
                        ask(
                            session,
                            engine,
                            q.formatted(table + " FINAL")
                                + " SETTINGS do_not_merge_across_partitions_select_final = 1"))
                .toList();
        ask(session, engine, "OPTIMIZE TABLE " + table + " FINAL");
        if (kind.startsWith("Collapsing")) {
          // Ends that wait for a begin are a matter of merges only.
          questions = questions.stream().map(FinalTest::ofBegins).toList();
        }
        for (int i = 0; i < questions.size(); i++) {
          assertThat(before.get(i))
              .as("%s ORDER BY %s: %s", kind, key, questions.get(i))
              .isEqualTo(ask(session, engine, questions.get(i).formatted(table)));
          compared++;
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    System.out.println("FINAL: " + compared + " answers equal to those after a merge");
  }

  private static String ofBegins(String question) {
    String columns = question.contains("z") ? "*, z" : "*";
    return question.replace("%s", "(SELECT " + columns + " FROM %s WHERE s = 1)");
  }

  @Test
  void rowsMarkedAsDeletedAreNotThere() {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      ask(
          session,
          engine,
          "CREATE TABLE t (k UInt32, v UInt32, d UInt8) ENGINE = ReplacingMergeTree(v, d) ORDER BY"
              + " k");
      ask(session, engine, "INSERT INTO t VALUES (1, 2, 0), (2, 2, 1)");
      ask(session, engine, "INSERT INTO t VALUES (1, 3, 1), (3, 1, 0)");
      assertThat(ask(session, engine, "SELECT * FROM t FINAL")).isEqualTo("3\t1\t0");
      assertThat(ask(session, engine, "SELECT count() FROM t FINAL")).isEqualTo("1");
      assertThat(ask(session, engine, "SELECT * FROM t FINAL WHERE d = 1")).isEmpty();
      // PREWHERE looks at rows before they are merged, as 26.7 does it.
      assertThat(ask(session, engine, "SELECT k FROM t FINAL PREWHERE v < 3 ORDER BY k"))
          .isEqualTo("1\n3");
    }
  }

  @Test
  void partitionsAreMergedWithEachOtherUnlessToldNotTo() {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      ask(
          session,
          engine,
          "CREATE TABLE r (k UInt32, p UInt8) ENGINE = ReplacingMergeTree PARTITION BY p ORDER BY"
              + " k");
      for (String rows : List.of("(1, 2), (2, 1)", "(1, 1), (2, 2)", "(1, 3)", "(1, 0)")) {
        ask(session, engine, "INSERT INTO r VALUES " + rows);
      }
      assertThat(ask(session, engine, "SELECT * FROM r FINAL ORDER BY k")).isEqualTo("1\t3\n2\t2");
      assertThat(ask(session, engine, "SELECT * FROM r FINAL WHERE p = 1")).isEmpty();
      assertThat(
              ask(
                  session,
                  engine,
                  "SELECT count() FROM r FINAL SETTINGS"
                      + " do_not_merge_across_partitions_select_final = 1"))
          .isEqualTo("6");
    }
  }

  @Test
  void theKeyIsComputedInUtcWhateverTheSessionsZone() {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      ask(
          session,
          engine,
          "CREATE TABLE r (t DateTime, v UInt8) ENGINE = ReplacingMergeTree ORDER BY toDate(t)");
      ask(session, engine, "INSERT INTO r VALUES ('2026-01-01 01:00:00', 1)");
      ask(session, engine, "INSERT INTO r VALUES ('2026-01-01 23:00:00', 2)");
      ask(session, engine, "INSERT INTO r VALUES ('2026-01-02 01:00:00', 3)");
      assertThat(
              ask(
                  session,
                  engine,
                  "SELECT v FROM r FINAL SETTINGS session_timezone = 'Asia/Tokyo'"))
          .isEqualTo("2\n3");
    }
  }

  @Test
  void aTableThatMergesNothingHasNoFinal() {
    try (Engine engine = Engine.open(EngineConfig.at(directory))) {
      Session session = new Session(engine);
      ask(session, engine, "CREATE TABLE m (k UInt32) ENGINE = MergeTree ORDER BY k");
      for (String from : List.of("m", "system.tables", "numbers(3)")) {
        assertThatThrownBy(() -> ask(session, engine, "SELECT * FROM " + from + " FINAL"))
            .as(from)
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.ILLEGAL_FINAL));
      }
    }
  }
}
