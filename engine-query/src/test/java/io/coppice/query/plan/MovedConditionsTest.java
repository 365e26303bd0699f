package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.parse.Parser;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A condition that moves fails for no further row, and shards give the rows that they would. */
class MovedConditionsTest {
  /** For each type, a value that conversions are likely to fail for. */
  private static final Map<String, String> EXTREMES =
      Map.of(
          "Int64", "-9223372036854775808",
          "Nullable(UInt64)", "18446744073709551615",
          "Decimal32(2)", "9999999.99",
          "Decimal128(0)", "9".repeat(38),
          "DateTime64(3)", "'2299-12-31 00:00:00'",
          "String", "'q'",
          "Array(String)", "['q']",
          "Array(Decimal32(2))", "[9999999.99]",
          "Map(String, UInt8)", "{'q': 1}",
          "Tuple(Decimal32(2), String)", "(9999999.99, 'q')");

  private static final List<String> CONSTANTS =
      List.of(
          "1",
          "1.5",
          "toDecimal32(1.5, 2)",
          "toDecimal32(1.5, 5)",
          "toDecimal128(1.5, 30)",
          "toDate('2020-01-01')",
          "toDateTime64('2020-01-01 00:00:00', 9)",
          "toIPv4('1.1.1.1')",
          "[toDecimal32(1.5, 5)]",
          "(toDecimal32(1.5, 5), 'q')");

  private Engine engine;
  private Session session;

  @BeforeEach
  void open(@TempDir Path directory) {
    Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.thisEngine());
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withClusters(Cluster.of("twice", shard, shard)));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private List<String> rows(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).lines().sorted().toList();
  }

  private static boolean isSafe(String type, String condition) {
    return new SafeCalls(Map.of("x", Parser.type(type))).cannotFail(Parser.expression(condition));
  }

  @Test
  void aCorrelatedAggregateOfShardsFailsOnlyForTheRowsThatAreAsked() throws IOException {
    session.update(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT number AS k, toDecimal64(number, 2) AS x FROM numbers(3)");
    session.update("CREATE TABLE d AS t ENGINE = Distributed(twice, currentDatabase(), t)");
    assertThat(
            rows(
                "SELECT (SELECT sum(6 / x) FROM d WHERE k = number AND 2 / x > 0) FROM numbers(1, 2)"))
        .containsExactly("12", "6");
  }

  @Test
  @Tag("extended")
  void aSafeComparisonFailsForNoValue() throws IOException {
    List<String> failures = new ArrayList<>();
    int answered = 0;
    for (String type : EXTREMES.keySet()) {
      session.update("CREATE OR REPLACE TABLE t (x " + type + ") ENGINE = Memory");
      session.update("INSERT INTO t VALUES (" + EXTREMES.get(type) + ")");
      for (String constant : CONSTANTS) {
        for (String form : List.of("greater(x, %s)", "equals(%s, x)", "has(x, %s)")) {
          String condition = form.replace("%s", constant);
          try {
            if (isSafe(type, condition)) {
              answered += rows("SELECT " + condition + " FROM t").size();
            }
          } catch (EngineException e) {
            // Types that do not fit are refused before any row is read.
            if (e.getMessage().contains(" in row ")) {
              failures.add(type + ": " + e.getMessage());
            }
          }
        }
      }
    }
    assertThat(failures).isEmpty();
    assertThat(answered).isGreaterThan(20);
  }

  @Test
  void aConditionDoesNotDoubleInEachLayer() throws IOException {
    String query = "SELECT number AS v FROM numbers(3)";
    for (int layer = 0; layer < 40; layer++) {
      query = "SELECT v + v AS v FROM (" + query + ")";
    }
    assertThat(rows("SELECT count() FROM (" + query + ") WHERE v > 0")).containsExactly("2");
  }

  @Test
  void usualComparisonsAreSafe() {
    assertThat(isSafe("String", "substring(x, 1, 2) IN ('13', '31') OR x NOT LIKE '%a%b%'"))
        .isTrue();
    assertThat(isSafe("Decimal64(2)", "x BETWEEN 0.06 - 0.01 AND 1 + 10")).isTrue();
    assertThat(isSafe("Date", "x < DATE '1994-01-01' + INTERVAL 1 YEAR")).isTrue();
    assertThat(isSafe("UInt64", "(x + 1) % 1000 = 0")).isTrue();
    assertThat(isSafe("Decimal64(2)", "greater(x, 10)")).isTrue();
    assertThat(isSafe("Decimal64(2)", "greater(x, toDecimal32(1.5, 2))")).isTrue();
    assertThat(isSafe("DateTime", "greater(x, minus(now(), toIntervalDay(1)))")).isTrue();
    assertThat(isSafe("Date", "equals(toYear(x), toYear(today()))")).isTrue();
    assertThat(isSafe("Array(String)", "has(x, lower('Q'))")).isTrue();
  }

  @Test
  void shardsGiveTheRowsOfThePlanAsItIsWritten() throws IOException {
    session.update(
        "CREATE TABLE t (k UInt8, v UInt8, a Array(UInt8)) ENGINE = ReplacingMergeTree ORDER BY k");
    session.update("INSERT INTO t SELECT number, number, range(number) FROM numbers(4)");
    session.update("CREATE TABLE d AS t ENGINE = Distributed(twice, currentDatabase(), t)");
    String divides = ") WHERE intDiv(3, k) = 1";
    String unmerged = " SETTINGS distributed_group_by_no_merge = 1)";
    for (String query :
        List.of(
            "SELECT * FROM (SELECT k FROM d ARRAY JOIN a" + divides,
            "SELECT * FROM (SELECT k FROM d INNER JOIN (SELECT 3 AS id) AS u ON k = id" + divides,
            "SELECT * FROM (SELECT k, arrayJoin(a) FROM d" + divides,
            "SELECT * FROM (SELECT k FROM d WHERE arrayJoin(a) = 0" + divides,
            "SELECT * FROM (SELECT k FROM d ORDER BY arrayJoin(a)" + divides,
            "SELECT * FROM (SELECT k, count() FROM d GROUP BY k, arrayJoin(a)" + divides,
            "SELECT * FROM (SELECT k, sum(arrayJoin(a)) FROM d GROUP BY k" + divides,
            "SELECT * FROM (SELECT k FROM d WHERE v > 0" + divides + " SETTINGS final = 1",
            "SELECT c FROM (SELECT k, count() AS c FROM d GROUP BY k" + unmerged,
            "SELECT one FROM (SELECT 1 AS one, count() FROM d" + unmerged,
            "SELECT count() FROM (SELECT 1 AS one, count() FROM d" + unmerged + " WHERE one = 2")) {
      session.update("SET query_plan_enable_optimizations = 0");
      List<String> expected = rows(query);
      session.update("SET query_plan_enable_optimizations = 1");
      assertThat(rows(query)).as(query).isNotEmpty().isEqualTo(expected);
    }
  }

  @Test
  void aRightRowHasOneAnswerForAllShards() throws IOException {
    session.update(
        "CREATE TABLE t ENGINE = MergeTree ORDER BY id AS SELECT number AS id FROM numbers(2)");
    session.update(
        "CREATE TABLE u ENGINE = MergeTree ORDER BY n AS SELECT number AS n FROM numbers(3)");
    session.update("CREATE TABLE d AS t ENGINE = Distributed(twice, currentDatabase(), t)");
    for (String kind :
        List.of("RIGHT", "FULL", "RIGHT SEMI", "RIGHT ANTI", "ANY RIGHT", "ANY INNER")) {
      List<String> expected =
          rows("SELECT n FROM (SELECT id FROM d) AS l " + kind + " JOIN u ON id = n");
      assertThat(rows("SELECT n FROM d GLOBAL " + kind + " JOIN u ON id = n")).isEqualTo(expected);
      assertThat(
              rows(
                  "WITH w AS (SELECT number AS n FROM numbers(3)) SELECT n FROM d "
                      + kind
                      + " JOIN w ON id = n"))
          .isEqualTo(expected);
    }
    assertThat(rows("SELECT n FROM d RIGHT ANTI JOIN u ON id = n"))
        .as("each shard's own table")
        .containsExactly("2", "2");
    assertThat(rows("SELECT c FROM (SELECT id, count() AS c FROM d GROUP BY id WITH TOTALS)"))
        .containsExactly("", "2", "2", "4");
    assertThat(
            rows("SELECT id FROM (SELECT id FROM d WHERE rowNumberInAllBlocks() = 0) WHERE id = 1"))
        .isEmpty();
  }
}
