package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The shards get the work of a query, however many layers lie around their table. */
class ShardPushdownTest {
  /** Queries of {@code @}, and the SELECT that the shards get for each. */
  private static final Map<String, String> SENT =
      Map.of(
          "SELECT count() FROM @",
          "SELECT countState() AS __c1 FROM default.t",
          "SELECT v, sum(k * 2), uniq(s) FROM @ WHERE k > 3 GROUP BY v",
          "SELECT v AS __c1, sumState(multiply(k, 2)) AS __c2, uniqState(s) AS __c3 FROM default.t WHERE greater(k, 3) GROUP BY __c1",
          "SELECT v, max(k) FROM @ GROUP BY v WITH TOTALS",
          "SELECT v AS __c1, maxState(k) AS __c2 FROM default.t GROUP BY __c1",
          "SELECT v, k % 2, min(s) FROM @ GROUP BY CUBE(v, k % 2)",
          "SELECT v AS __c1, modulo(k, 2) AS __c2, minState(s) AS __c3 FROM default.t GROUP BY __c1, __c2",
          "SELECT v, median(k), quantile(k) FROM @ GROUP BY v HAVING v != 1",
          "SELECT v AS __c1, quantileState(k) AS __c2, quantileState(k) AS __c3 FROM default.t WHERE notEquals(v, 1) GROUP BY __c1",
          "SELECT length(s) FROM @ ORDER BY k DESC LIMIT 4 OFFSET 2",
          "SELECT length(s) AS __c1, k AS __c2 FROM default.t ORDER BY __c2 DESC LIMIT 6",
          "SELECT v FROM @ ORDER BY v NULLS FIRST LIMIT 3 WITH TIES",
          "SELECT v AS __c1 FROM default.t ORDER BY __c1 ASC NULLS FIRST LIMIT 3 WITH TIES",
          "SELECT DISTINCT v + 1 FROM @ LIMIT 5",
          "SELECT DISTINCT plus(v, 1) AS __c1 FROM default.t LIMIT 5",
          "SELECT k, v FROM @ ORDER BY k LIMIT 1, 2 BY v LIMIT 4",
          "SELECT k AS __c1, v AS __c2 FROM default.t ORDER BY __c1 ASC LIMIT 3 BY __c2");

  private static final List<String> LAYERS =
      List.of(
          "d",
          "(SELECT * FROM d)",
          "(SELECT a AS k, v, s, 1 AS one FROM (SELECT k AS a, v, s FROM d))",
          "(WITH named AS (SELECT * FROM d) SELECT * FROM named)",
          "plain",
          "merge('^d$')");

  private Engine engine;
  private Session session;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.thisEngine());
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withClusters(Cluster.of("twice", shard, shard)));
    session = new Session(engine);
    session.update("CREATE TABLE t (k UInt32, v UInt8, s String) ORDER BY k");
    session.update("INSERT INTO t SELECT number, number % 3, toString(number) FROM numbers(20)");
    session.update("CREATE TABLE d AS t ENGINE = Distributed(twice, default, t, k)");
    session.update("CREATE VIEW plain AS SELECT * FROM d");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private List<String> rows(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).lines().sorted().toList();
  }

  private List<String> explained(String label, String query) throws IOException {
    return rows("EXPLAIN " + query).stream()
        .filter(line -> line.contains(label))
        .map(line -> line.substring(line.indexOf(label) + label.length()))
        .toList();
  }

  private List<String> sent(String query) throws IOException {
    return explained("Query: ", query);
  }

  private void assertRowsOfOneTable(String query, String from) throws IOException {
    assertThat(rows(query.replace("@", from)))
        .as("%s from %s", query, from)
        .isNotEmpty()
        .isEqualTo(rows(query.replace("@", "(SELECT * FROM t UNION ALL SELECT * FROM t)")));
  }

  /** The states of the shards overlap in time, so their merge missed rises. */
  @Test
  void theRisesOfACounterAreSummedFromTheRowsOfAllShards() throws IOException {
    String time = "(k * 2 + _shard_num - 1)";
    String arguments = "(" + time + " % 7, " + time + ")";
    assertThat(rows("SELECT deltaSumTimestamp" + arguments + " FROM d")).containsExactly("34");
    assertThat(rows("SELECT finalizeAggregation(deltaSumTimestampState" + arguments + ") FROM d"))
        .containsExactly("34");
  }

  @Test
  @Tag("extended")
  void layersSendTheSelectOfTheFlatForm() throws IOException {
    for (String query : SENT.keySet()) {
      for (String from : LAYERS) {
        assertThat(sent(query.replace("@", from)))
            .as("%s from %s", query, from)
            .containsExactly(SENT.get(query));
        assertRowsOfOneTable(query, from);
      }
    }
  }

  @Test
  void eachOperandOfAUnionSendsGroupsOrATopN() throws IOException {
    String both = "(SELECT * FROM d UNION ALL SELECT * FROM plain)";
    assertThat(sent("SELECT sum(k) FROM " + both))
        .hasSize(2)
        .containsOnly("SELECT sumState(k) AS __c1 FROM default.t");
    assertThat(rows("SELECT sum(k) FROM " + both)).containsExactly("760");
    assertThat(sent("SELECT k FROM merge('^(d|plain|t)$') ORDER BY k LIMIT 2"))
        .hasSize(2)
        .containsOnly("SELECT k AS __c1 FROM default.t ORDER BY __c1 ASC LIMIT 2");
  }

  @Test
  void withoutOptimizationsOnlyTheSelectOfTheTableIsSplit() throws IOException {
    session.update("SET query_plan_enable_optimizations = 0");
    assertThat(sent("SELECT sum(k) FROM d"))
        .containsExactly("SELECT sumState(k) AS __c1 FROM default.t");
    assertThat(sent("SELECT k FROM d LIMIT 2"))
        .containsExactly("SELECT k AS __c1 FROM default.t LIMIT 2");
    for (String query : List.of("SELECT sum(k) FROM @", "SELECT k FROM @ LIMIT 2")) {
      assertThat(sent(query.replace("@", "(SELECT k FROM d)")))
          .containsExactly("SELECT k AS __c1 FROM default.t");
    }
  }

  @Test
  void aConditionThatStaysHereHoldsBackOnlyWhatItMust() throws IOException {
    String in = " IN (SELECT number + 1 FROM numbers(9000))";
    String onKeys = "SELECT * FROM (SELECT v, count() FROM @ GROUP BY v) WHERE v" + in;
    assertThat(sent(onKeys.replace("@", "d")))
        .containsExactly("SELECT v AS __c1, countState() AS __c2 FROM default.t GROUP BY __c1");
    for (String query :
        List.of(
            onKeys,
            "SELECT v, count() FROM (SELECT * FROM @) WHERE k" + in + " GROUP BY v",
            "SELECT k, sum(intDiv(6, k)) FROM (SELECT * FROM @) WHERE k" + in + " GROUP BY k",
            "SELECT k FROM (SELECT * FROM @) WHERE k" + in + " ORDER BY k LIMIT 1",
            "SELECT * FROM (SELECT DISTINCT v FROM @) WHERE v" + in + " ORDER BY v LIMIT 1",
            "SELECT count() FROM (SELECT k, arrayJoin([1, 2]) FROM @)",
            "SELECT DISTINCT k FROM (SELECT k, arrayJoin([1, 2]) FROM @) ORDER BY k LIMIT 3",
            "SELECT DISTINCT v FROM (SELECT k, v FROM @ ORDER BY k LIMIT 4)")) {
      assertRowsOfOneTable(query, "d");
    }
  }

  /** The condition was lost where the shards sent columns for a window function. */
  @Test
  void havingWithoutGroupsFiltersTheRowsOfAWindow() throws IOException {
    assertRowsOfOneTable("SELECT k, count() OVER () FROM @ HAVING k < 2", "d");
  }

  @Test
  void theShardsMayHaveOtherTypesThanTheDistributedTable() throws IOException {
    session.update(
        "CREATE TABLE wider (k UInt64, v Nullable(UInt8)) ENGINE = Distributed(twice, default, t)");
    for (String from : List.of("(SELECT * FROM wider)", "merge('^wider$')", "wider")) {
      assertRowsOfOneTable("SELECT sum(k), max(v), uniqExact(k), count(v), avg(k) FROM @", from);
      assertRowsOfOneTable("SELECT avg(k * 0 + 4611686018427387904) FROM @", from);
    }
  }

  @Test
  void queriesAroundADistributedTableSeeItsDeclaredTypes() throws IOException {
    session.update(
        "CREATE TABLE other (k UInt64, v UInt8, s Int8) ENGINE = Distributed(twice, default, t)");
    session.update("CREATE VIEW of_other AS SELECT * FROM other");
    for (String from : List.of("(SELECT * FROM other)", "merge('^other$')", "of_other")) {
      assertThat(rows("SELECT s FROM " + from + " ORDER BY s DESC LIMIT 1")).containsExactly("19");
      assertThat(rows("SELECT max(s + 1) FROM " + from)).containsExactly("20");
      assertThat(rows("SELECT bitNot(k) FROM " + from + " WHERE k = 0"))
          .containsExactly("18446744073709551615", "18446744073709551615");
      assertThat(sent("SELECT sum(v) FROM " + from))
          .containsExactly("SELECT sumState(v) AS __c1 FROM default.t");
    }
    assertThat(sent("SELECT sum(k) FROM other"))
        .containsExactly("SELECT sumState(k) AS __c1 FROM default.t");
  }

  @Test
  void theTextForShardsHasNoSettingThatClickHouseLacks() throws IOException {
    String query =
        "SELECT count() FROM cluster(twice, view(SELECT k FROM t SETTINGS use_columns_cache = 0,"
            + " max_block_size = 7, coppice_use_plan_cache = 0))";
    assertThat(String.join(" ", sent(query)))
        .contains("max_block_size = 7")
        .doesNotContain("use_columns_cache", "coppice_");
    assertThat(rows(query)).containsExactly("40");
  }

  @Test
  void aConditionAroundASubquerySkipsShards() throws IOException {
    session.update("SET optimize_skip_unused_shards = 1, force_optimize_skip_unused_shards = 1");
    for (String from : LAYERS) {
      String query = "SELECT count() FROM " + from + " WHERE k = 3";
      assertThat(explained("Shards: ", query)).as(query).containsExactly("2 of twice");
      assertThat(rows(query)).as(query).containsExactly("1");
    }
  }

  @Test
  void explainShowsTheJoinsOfTheShardsAndTheShardsOfAJoin() throws IOException {
    assertThat(sent("SELECT count() FROM d GLOBAL JOIN t ON d.k = t.v"))
        .containsExactly(
            "SELECT countState() AS __c1 FROM default.t AS __t0 GLOBAL INNER JOIN t AS __t1 ON equals(__t0.k, __t1.v)");
    assertThat(sent("SELECT count() FROM t JOIN d ON d.k = t.k WHERE d.v = 1"))
        .containsExactly("SELECT k AS __c1 FROM default.t WHERE equals(v, 1)");
  }
}
