package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.TpchQueries;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Joins, subtotals and windows over many batches, on several threads and at their limits. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class JoinedQueriesTest {
  private Engine engine;
  private Session session;

  @BeforeAll
  void load(@TempDir Path directory) throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withThreads(4)
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST));
    session = new Session(engine);
    ask("CREATE TABLE big (id Int64, k Int64, unused UInt8) ENGINE = MergeTree ORDER BY id");
    ask("INSERT INTO big SELECT number, number % 50000, 0 FROM numbers(400000)");
    ask("CREATE TABLE small (k Int64, w Int64) ENGINE = MergeTree ORDER BY k");
    ask("INSERT INTO small SELECT number * 2, 3 FROM numbers(40000)");
  }

  /** Fails too if memory was not given back. */
  @AfterAll
  void close() throws IOException {
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
    engine.close();
  }

  private String ask(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  private void refused(ErrorCode code, String sql) {
    assertThatThrownBy(() -> ask(sql), sql)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void everyKindOfKeyFindsItsPartnersWhicheverSideIsHeld() throws IOException {
    for (String key : List.of("%s.k", "%s.k * 1000000007", "toString(%s.k)", "(%s.k, 1)")) {
      String on = " ON " + key.formatted("big") + " = " + key.formatted("small");
      assertThat(ask("SELECT count(), sum(w) FROM small JOIN big" + on))
          .as(key)
          .isEqualTo("200000\t600000");
    }
    String on = " ON big.k = small.k";
    assertThat(ask("SELECT count(), sum(w) FROM big LEFT JOIN small" + on))
        .isEqualTo("400000\t600000");
    assertThat(
            ask(
                "SELECT count(), count(id) FROM small LEFT JOIN big"
                    + on
                    + " SETTINGS join_use_nulls = 1"))
        .isEqualTo("215000\t200000");
    assertThat(ask("SELECT count() FROM big FULL JOIN small" + on)).isEqualTo("415000");
    assertThat(ask("SELECT count(), max(id) FROM small SEMI LEFT JOIN big" + on))
        .isEqualTo("25000\t49998");
    assertThat(
            ask("SELECT count() FROM small ANTI LEFT JOIN big" + on + " AND id > small.k + 350000"))
        .isEqualTo("40000");
    assertThat(
            ask(
                "SELECT count(), sum(n) FROM (SELECT id, count() AS n FROM big JOIN small"
                    + on
                    + " GROUP BY id)"))
        .isEqualTo("200000\t200000");
  }

  @Test
  void filtersMoveBelowAJoinAndUnusedColumnsAreNotRead() throws IOException {
    String plan =
        ask("EXPLAIN SELECT w FROM small, big WHERE big.k = small.k AND id < 300000 AND w > 1");
    assertThat(plan)
        .contains("Join conditions: big.k = k", "id < 300000", "w > 1")
        .doesNotContain("unused", "Filter ((WHERE");
    assertThat(plan.indexOf("default.big"))
        .as("the larger table probes")
        .isLessThan(plan.indexOf("default.small"));
    assertThat(ask("SELECT w FROM small JOIN big ON id = small.k WHERE small.k = 10"))
        .isEqualTo("3");
    assertThat(session.read().rows()).as("both keys prune").isLessThanOrEqualTo(2 * 8192);
  }

  @Test
  void explainShowsArraysSubtotalsTotalsAndWindows() throws IOException {
    assertThat(
            ask(
                "EXPLAIN SELECT e, sum(count()) OVER (ORDER BY e) FROM small ARRAY JOIN [k, w] AS e GROUP BY e WITH ROLLUP WITH TOTALS"))
        .containsSubsequence(
            "Window",
            "Functions: sum(count()) OVER (ORDER BY e ASC)",
            "Sorting",
            "TotalsHaving",
            "Rollup",
            "Keys: e",
            "ArrayJoin",
            "default.small");
  }

  @Test
  @Tag("extended")
  void aHugeResultStreamsAndCanBeStopped() throws IOException {
    assertThat(ask("SELECT a.id, b.id FROM big AS a CROSS JOIN big AS b LIMIT 2"))
        .isEqualTo("0\t0\n0\t1");
    assertThat(ask("SELECT n.number FROM system.numbers AS n JOIN small ON n.number = k LIMIT 2"))
        .isEqualTo("0\n2");
    for (String endless :
        List.of(
            "SELECT count() FROM big AS a JOIN big AS b ON a.id + b.id < 0",
            "SELECT a.id FROM big AS a LEFT JOIN big AS b ON a.id + b.id < 0 WHERE b.id > 0",
            "SELECT max(n) FROM (SELECT uniqExact(id) OVER (ORDER BY id) AS n FROM big)")) {
      refused(ErrorCode.TIMEOUT_EXCEEDED, endless + " SETTINGS max_execution_time = 0.1");
    }
  }

  @Test
  void theCopiesOfALongExtremeCountBeforeTheyAreMade() {
    for (String end : List.of("CURRENT ROW", "1 PRECEDING")) {
      refused(
          ErrorCode.MEMORY_LIMIT_EXCEEDED,
          """
          SELECT max(if(number = 0, repeat('z', 100000), toString(number)))
            OVER (ORDER BY number ROWS BETWEEN UNBOUNDED PRECEDING AND %s)
          FROM numbers(30000) SETTINGS max_memory_usage = 20000000"""
              .formatted(end));
    }
  }

  @Test
  @Tag("extended")
  void whatDoesNotFitInMemoryAndMayNotSpillIsRefused() {
    String inMemory =
        " SETTINGS max_bytes_ratio_before_external_join = 0, max_bytes_ratio_before_external_sort = 0, ";
    String join = "SELECT count() FROM big JOIN numbers(100000000) AS n ON number = id" + inMemory;
    refused(ErrorCode.MEMORY_LIMIT_EXCEEDED, join + "max_memory_usage = 20000000");
    refused(ErrorCode.SET_SIZE_LIMIT_EXCEEDED, join + "max_rows_in_join = 1000");
    refused(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        "SELECT count() FROM big AS a JOIN big AS b USING id"
            + inMemory
            + "max_memory_usage = 8000000");
    refused(
        ErrorCode.MEMORY_LIMIT_EXCEEDED,
        "SELECT count() OVER () FROM numbers(100000000)"
            + inMemory
            + "max_memory_usage = 20000000");
  }

  @Test
  @Tag("slow")
  void aQueryThatRunsOutOfMemoryAnywhereGivesAllOfItBack() throws IOException {
    for (String sql :
        List.of(
            "SELECT count(), max(s) FROM big JOIN (SELECT k, toString(k) AS s FROM small) AS r USING k JOIN small USING k",
            "SELECT max(id), max(w) FROM big FULL JOIN small ON big.k = small.k AND id > w",
            "SELECT sum(id) FROM small ASOF JOIN big ON small.k = big.k AND small.k * 3 > id",
            "SELECT max(n) FROM (SELECT count() AS n FROM small ARRAY JOIN [k, w] AS e GROUP BY CUBE(e, w))",
            "SELECT count() AS n FROM small GROUP BY k WITH TOTALS ORDER BY n LIMIT 1",
            "SELECT max(n) FROM (SELECT sum(k) OVER (ORDER BY k) + lag(k) OVER () AS n FROM small)")) {
      String expected = ask(sql);
      int refusals = 0;
      for (long bytes = 100_000; bytes < 60_000_000; bytes += bytes / 3) {
        try {
          assertThat(ask(sql + " SETTINGS max_memory_usage = " + bytes))
              .as(sql)
              .isEqualTo(expected);
        } catch (EngineException e) {
          assertThat(e.code()).as("%s: %s", sql, e).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED);
          refusals++;
        }
        assertThat(engine.allocator().getAllocatedMemory())
            .as("%s in %d bytes", sql, bytes)
            .isZero();
      }
      assertThat(refusals).as(sql).isPositive();
    }
  }

  /** Frames and totals merge states, which a plain aggregation of few rows does not. */
  @Test
  @Tag("slow")
  void everyAggregateFunctionGivesInFramesAndTotalsWhatItGivesOverTheSameRows() throws IOException {
    String from =
        " FROM (SELECT number AS n, toUInt8(n * n % 7) AS x, toUInt8(n + 1) AS y FROM numbers(12))";
    List<String> unlike = new ArrayList<>();
    int compared = 0;
    for (String function : AggregateFunctions.served()) {
      for (String arguments : List.of("(x)", "(x, y)", "([x], [y])")) {
        String call = "toString(" + function + arguments + "%s)";
        String expected;
        try {
          expected = ask("SELECT " + call.formatted("") + from + " WHERE n >= 3");
        } catch (EngineException e) {
          continue; // it takes other arguments
        }
        String framed =
            ask(
                "SELECT "
                    + call.formatted(" OVER (ORDER BY n ROWS 8 PRECEDING)")
                    + from
                    + " ORDER BY n DESC LIMIT 1");
        String totals =
            ask(
                "SELECT "
                    + call.formatted("")
                    + from
                    + " GROUP BY n WITH TOTALS HAVING n >= 3 LIMIT 0");
        compared++;
        if (!same(expected, framed) || !same(expected, totals.substring(1))) {
          unlike.add(
              function
                  + arguments
                  + ": "
                  + expected
                  + ", framed "
                  + framed
                  + ", totals "
                  + totals.strip());
        }
      }
    }
    assertThat(compared).isGreaterThan(50);
    assertThat(unlike).isEmpty();
  }

  /** Floats may differ in their last digits. */
  private static boolean same(String one, String other) {
    return TpchQueries.sameAnswer(one, other);
  }

  @Test
  void framesSpanBatches() throws IOException {
    assertThat(
            ask(
                "SELECT countIf(running != intDiv(id * (id + 1), 2)), countIf(least != greatest(0, id - 999)), max(place) FROM"
                    + " (SELECT id, sum(id) OVER (ORDER BY id) AS running, min(id) OVER (ORDER BY id ROWS 999 PRECEDING) AS least,"
                    + " row_number() OVER (PARTITION BY k ORDER BY id) AS place FROM big WHERE id < 150000)"))
        .isEqualTo("0\t0\t3");
  }

  @Test
  @Tag("extended")
  void subtotalsAndTotalsCoverManyGroups() throws IOException {
    assertThat(
            ask(
                "SELECT count(), sum(n) FROM (SELECT count() AS n FROM big GROUP BY ROLLUP(k, id))"))
        .isEqualTo("450001\t1200000");
    assertThat(ask("SELECT count() FROM big GROUP BY id WITH TOTALS HAVING id % 4 = 0 LIMIT 1"))
        .isEqualTo("1\n\n100000");
  }

  @Test
  void aConstantKeyKeepsItsValueInTheTotals() throws IOException {
    assertThat(ask("SELECT 5 AS c, count() FROM numbers(4) GROUP BY c WITH TOTALS"))
        .isEqualTo("5\t4\n\n5\t4");
  }

  @Test
  @Tag("extended")
  void theNumberOfJoinsIsLimited() throws IOException {
    StringBuilder sql = new StringBuilder("SELECT count() FROM numbers(3) AS t0");
    for (int i = 1; i <= 200; i++) {
      sql.append(" %s JOIN numbers(3) AS t%s USING number".formatted(i % 50 == 0 ? "LEFT" : "", i));
    }
    assertThat(ask(sql.toString())).isEqualTo("3");
    refused(ErrorCode.NOT_IMPLEMENTED, sql + " CROSS JOIN small");
  }

  @Test
  void parametersAreBoundInTheNewClauses() throws IOException {
    assertThat(
            session.query(
                Long.class,
                "SELECT sum(e) OVER (ORDER BY e ROWS ? PRECEDING) FROM small AS a JOIN small AS b"
                    + " ON a.k = b.k AND b.k < ? ARRAY JOIN [?, 2, 3] AS e",
                1,
                1,
                1))
        .containsExactly(1L, 3L, 5L);
  }
}
