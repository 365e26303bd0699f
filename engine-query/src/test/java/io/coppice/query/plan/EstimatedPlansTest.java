package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Caller;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The estimates and the rules that follow them, at the usual thresholds. */
class EstimatedPlansTest {
  private static final String OF_A_YEAR =
      "SELECT count() FROM sales JOIN days ON id = day WHERE yr = 2";
  private static Engine engine;
  private final Session session = new Session(engine);

  @BeforeAll
  static void open() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
    Session owner = new Session(engine);
    owner.update(
        "CREATE TABLE days ORDER BY id AS SELECT toInt32(number) AS id, intDiv(id, 365) AS yr FROM numbers(36500)");
    owner.update(
        "CREATE TABLE buyers ORDER BY id AS SELECT toInt32(number) AS id, concat('buyer ', id) AS name FROM numbers(12000)");
    owner.update(
        "CREATE TABLE sales ORDER BY item AS SELECT toInt32(intHash32(number) % 5000) AS item, toInt32(intDiv(number, 10)) AS bill, toInt32(bill % 1825) AS day, toInt32(intHash32(bill) % 12000) AS buyer, toInt32(number % 997) AS cents FROM numbers(182500)");
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  private String text(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).strip();
  }

  /** The measured plan of a query, which must give the rows that it gives as it is written. */
  private String plan(String query) throws IOException {
    assertThat(text(query))
        .isEqualTo(text(query + " SETTINGS query_plan_enable_optimizations = 0"));
    return text("EXPLAIN ANALYZE " + query);
  }

  private static List<Long> numbers(String before, String plan) {
    return Pattern.compile(before + "(\\d+)")
        .matcher(plan)
        .results()
        .map(one -> Long.valueOf(one.group(1)))
        .toList();
  }

  private static List<Long> rows(String plan) {
    return numbers("I/O: rows (?:\\d+ → )?", plan);
  }

  @Test
  void estimatesAreWithinAFactorOfTwo() throws IOException {
    session.update("SET enable_join_runtime_filters = 0");
    for (String query :
        List.of(
            OF_A_YEAR,
            "SELECT count() FROM sales JOIN days ON id = day WHERE id % 7 = 0 AND cents < 100",
            "SELECT count() FROM sales WHERE item BETWEEN 70 AND 79",
            "SELECT count() FROM sales a JOIN sales b USING (item, bill)",
            "SELECT item FROM sales GROUP BY item",
            "SELECT bill FROM sales GROUP BY bill",
            "SELECT DISTINCT name FROM buyers")) {
      String plan = text("EXPLAIN ANALYZE " + query);
      List<Long> estimates = numbers("Estimated rows: ", plan);
      List<Long> real = rows(plan);
      assertThat(estimates).as(plan).isNotEmpty().hasSameSizeAs(real);
      for (int i = 0; i < real.size(); i++) {
        assertThat(estimates.get(i)).as(plan).isBetween(real.get(i) / 2, real.get(i) * 2);
      }
    }
  }

  @Test
  @Tag("extended")
  void estimatesFollowATableOfManyPartsAsItChanges() throws IOException {
    String query = "EXPLAIN ANALYZE SELECT k FROM parted WHERE v = 1";
    session.update("SET max_partitions_per_insert_block = 0");
    session.update(
        "CREATE TABLE parted PARTITION BY intDiv(k, 10) ORDER BY k AS SELECT number AS k, k % 10 AS v FROM numbers(3000)");
    assertThat(numbers("Estimated rows: ", text(query))).containsOnly(300L);
    session.update("TRUNCATE TABLE parted");
    session.update("INSERT INTO parted SELECT 0, number % 2 FROM numbers(3000)");
    assertThat(numbers("Estimated rows: ", text(query))).containsOnly(1500L);
  }

  @Test
  void aSampleCountsForNoLimit() throws IOException {
    String query =
        "SELECT count() FROM buyers b JOIN days d ON b.id = d.id WHERE yr != 77 SETTINGS enable_join_runtime_filters = 0";
    assertThat(text(query + ", max_rows_to_read = 48500")).isEqualTo("12000");
    assertThat(session.read().rows()).isEqualTo(48500);
  }

  @Test
  @Tag("extended")
  void theOuterKeysFilterBothTablesOfASubquery() throws IOException {
    String query =
        "SELECT count() FROM sales WHERE day = 7 AND bill IN (SELECT a.bill FROM sales a JOIN sales b ON a.bill = b.bill AND a.item <> b.item)";
    assertThat(rows(plan(query))).isNotEmpty().allMatch(count -> count <= 900);
    assertThatThrownBy(() -> text(query + " SETTINGS max_rows_in_set = 100"))
        .hasMessageContaining("max_rows_in_set");
    assertThat(
            rows(
                plan(
                    "SELECT count() FROM sales a WHERE day = 7 AND EXISTS (SELECT 1 FROM sales b WHERE a.bill = b.bill AND a.item <> b.item)")))
        .allMatch(count -> count <= 100);
  }

  @Test
  void aKeyThatCanFailStaysBehindItsIn() throws IOException {
    assertThat(
            text(
                "SELECT count() FROM days d, buyers b WHERE d.id < 3 AND b.id < 9 AND d.id IN (SELECT item FROM sales WHERE item > 0) AND intDiv(6, d.id) = b.id"))
        .isEqualTo("2");
  }

  /** The dictionary of such keys was once taken for their rows. */
  @Test
  void keysWithCodesFilterTheOtherSide() throws IOException {
    session.update("SET allow_suspicious_low_cardinality_types = 1");
    session.update(
        "CREATE TABLE coded (k LowCardinality(Int32), v UInt64) ORDER BY v AS SELECT number % 3, number FROM numbers(6000)");
    assertThat(rows(plan("SELECT count() FROM sales JOIN coded ON k = bill WHERE v > 0")))
        .contains(30L);
  }

  @Test
  void sortedRowsKeepTheirOrderThroughIn() throws IOException {
    assertThat(
            text(
                "SELECT groupArray(id) FROM (SELECT id FROM days WHERE id < 4 ORDER BY id DESC) WHERE id IN (SELECT item FROM sales)"))
        .isEqualTo("[3,2,1,0]");
  }

  @Test
  void theRowsOfATableKeepTheirOrderThroughIn() throws IOException {
    String from = " FROM days WHERE id < 6 AND id IN (SELECT day FROM sales)";
    assertThat(plan("SELECT count(), count(DISTINCT yr), sum(id)" + from))
        .contains("member of subquery");
    assertThat(text("SELECT groupArray(id)" + from)).isEqualTo("[0,1,2,3,4,5]");
    assertThat(plan("SELECT id, count() OVER ()" + from)).doesNotContain("member of subquery");
    session.update(
        "CREATE TABLE latest ENGINE = ReplacingMergeTree ORDER BY yr AS SELECT yr, id" + from);
    assertThat(text("SELECT id FROM latest FINAL")).isEqualTo("5");
  }

  @Test
  void sortedRowsKeepTheirOrderThroughALeftJoin() throws IOException {
    assertThat(
            text(
                "SELECT b.id FROM (SELECT id FROM days WHERE id < 20000 ORDER BY id DESC) b LEFT JOIN days d ON b.id = d.id WHERE yr > 0 LIMIT 1"))
        .isEqualTo("19999");
  }

  @Test
  void noSampleShufflesSortedRows() throws IOException {
    for (String kind : List.of("LEFT", "INNER")) {
      assertThat(
              text(
                  "SELECT d.id FROM (SELECT id FROM days WHERE yr < 1 ORDER BY id DESC) d "
                      + kind
                      + " JOIN buyers b ON b.id = d.id LIMIT 1"))
          .isEqualTo("364");
    }
  }

  @Test
  void anInsertOfJoinedRowsKeepsTheLastOfAKey() throws IOException {
    session.update("CREATE TABLE newest (id Int32) ENGINE = ReplacingMergeTree ORDER BY id < 0");
    for (String from :
        List.of(
            "buyers a LEFT JOIN days b ON b.id = 20000 - a.id AND b.id < 30000 WHERE yr > 0",
            "days a LEFT JOIN buyers b ON b.id = 400 - a.id WHERE yr < 1",
            "days a JOIN buyers b ON b.id = 400 - a.id WHERE yr < 1",
            "(SELECT id FROM days WHERE 0 UNION ALL SELECT toInt32(number) FROM numbers(300)) a"
                + " JOIN buyers b ON b.id = 400 - a.id",
            "(SELECT DISTINCT id FROM days) a JOIN buyers b ON b.id = 400 - a.id",
            "days a LEFT JOIN days b ON b.id = 20000 - a.id WHERE a.yr < 9 AND b.yr != 0")) {
      String query = "SELECT a.id FROM " + from;
      // This also leaves a plan in the cache, which must not serve the insert.
      int last = text(query).lines().mapToInt(Integer::parseInt).max().orElseThrow();
      session.update("INSERT INTO newest " + query);
      assertThat(text("SELECT id FROM newest FINAL")).as(from).isEqualTo(String.valueOf(last));
    }
  }

  @Test
  void rowsForAnotherServerKeepTheirOrder() throws IOException {
    ServerState server = new ServerState(new ProcessList(engine.config().time(), 0), List.of());
    Session shard = session.copyFor(new Caller(server, "default", false, "q", () -> {}, 1));
    String query = "SELECT a.id FROM days a LEFT JOIN buyers b ON b.id = 400 - a.id WHERE yr < 1";
    assertThat(Texts.tsv(shard, engine.allocator(), query).lines().map(Integer::valueOf))
        .hasSize(365)
        .isSorted();
  }

  @Test
  @Tag("extended")
  void anInsertOfManySubtotalsKeepsTheirOrder() throws IOException {
    session.update(
        "CREATE TABLE cubed ENGINE = ReplacingMergeTree ORDER BY p AS SELECT k % 7 AS p, sum(id) AS v"
            + " FROM (SELECT number AS id, id * 7919 % 150001 AS k, k % 3 AS g FROM numbers(1500000))"
            + " GROUP BY CUBE(k, g)");
    // Without partitions the grand total would come last, and replace the sum of one k.
    assertThat(text("SELECT v < 15000000 FROM cubed FINAL WHERE p = 0")).isEqualTo("1");
  }

  /** The tests that call this expect the sums that the build of 55c963616 gives. */
  private String sumOfKept(String query) throws IOException {
    session.update(
        "CREATE OR REPLACE TABLE kept ENGINE = ReplacingMergeTree ORDER BY x % 7 AS " + query);
    return text("SELECT sum(x) FROM kept FINAL");
  }

  @Test
  void anInsertOfASpilledJoinOfWideKeysKeepsTheSameRows() throws IOException {
    String query =
        "SELECT b.id AS x FROM days d JOIN buyers b ON toUInt64(d.id) = toInt64(b.id) SETTINGS max_bytes_before_external_join = 100000";
    assertThat(sumOfKept(query)).isEqualTo("81025");
  }

  @Test
  void anInsertOfASpilledJoinBelowAnotherKeepsTheSameRows() throws IOException {
    String query =
        "SELECT d.id AS x FROM sales RIGHT JOIN days d ON bill = d.id JOIN buyers b ON b.id = d.id WHERE name LIKE '%77' SETTINGS max_bytes_before_external_join = 100000";
    assertThat(sumOfKept(query)).isEqualTo("36939");
  }

  @Test
  void anInsertOfGroupsOverAnEmptyBranchKeepsTheSameRows() throws IOException {
    String query =
        "SELECT x FROM (SELECT id AS x FROM days WHERE 0 UNION ALL SELECT bill * 10 + cents FROM sales) GROUP BY x";
    assertThat(sumOfKept(query)).isEqualTo("927465");
  }

  @Test
  void anInsertOfGroupsBelowAJoinKeepsTheSameRows() throws IOException {
    String query =
        "SELECT x FROM (SELECT toInt32(item * 9 + cents) AS x FROM sales GROUP BY x) a JOIN buyers ON id = x WHERE name LIKE '%7%'";
    assertThat(sumOfKept(query)).isEqualTo("81165");
  }

  @Test
  void anInsertOfGroupsOfARepeatedWindowKeepsTheSameRows() throws IOException {
    String query =
        "WITH w AS (SELECT bill * 10 + row_number() OVER (PARTITION BY item) AS x FROM sales) SELECT min(x) AS x FROM w UNION ALL SELECT x FROM w GROUP BY x";
    assertThat(sumOfKept(query)).isEqualTo("521801");
  }

  @Test
  void inSparesAReadTheRowsForWhichItWouldFail() throws IOException {
    String in = " WHERE k IN (SELECT item FROM sales)";
    session.update(
        "CREATE TABLE signs PARTITION BY k ORDER BY k AS SELECT toInt32(number - 3) AS k FROM numbers(4)");
    assertThat(text("SELECT count() FROM signs" + in + " SETTINGS max_rows_to_read = 182501"))
        .isEqualTo("1");
    session.update("ALTER TABLE signs MODIFY SETTING max_partitions_to_read = 1");
    assertThat(text("SELECT count() FROM signs" + in)).isEqualTo("1");
    session.update("ALTER TABLE signs RESET SETTING max_partitions_to_read");
    session.update("ALTER TABLE signs ADD COLUMN share Int32 DEFAULT intDiv(10, k + 1)");
    assertThat(text("SELECT sum(share) FROM signs" + in)).isEqualTo("10");
  }

  @Test
  void aSampleThatLacksMemoryDoesNotFailTheQuery() throws IOException {
    session.update(
        "CREATE TABLE notes PARTITION BY id = 0 ORDER BY id AS SELECT number AS id, if(id = 0, 'buyer 7', repeat(toString(id + 10000), 4000)) AS note FROM numbers(1000)");
    assertThat(
            text(
                "SELECT count() FROM notes n JOIN buyers b ON note = name JOIN days d ON d.id = b.id WHERE n.id = 0 SETTINGS max_memory_usage = 8000000"))
        .isEqualTo("1");
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }

  @Test
  void aConstantThatHasChangedAPlanIsNoParameterOfIt() throws IOException {
    String outer = "SELECT count() FROM days d LEFT JOIN buyers b ON d.id = b.id WHERE b.id = ";
    assertThat(plan(outer + 5)).contains("Type: inner");
    assertThat(List.of(text(outer + 6), text(outer + 7), text(outer + 0)))
        .containsExactly("1", "1", "24501");
    String union =
        "SELECT count() FROM (SELECT 'old' AS kind FROM sales JOIN days ON id = day UNION ALL SELECT 'new' FROM buyers) WHERE kind = ";
    assertThat(plan(union + "'new'")).doesNotContain("sales");
    assertThat(List.of(text(union + "'a'"), text(union + "'b'"), text(union + "'old'")))
        .containsExactly("0", "0", "182500");
  }

  @Test
  void aWrongConditionOfAnEmptyBranchIsRefused() {
    assertThatThrownBy(
            () ->
                text(
                    "SELECT count() FROM sales JOIN days ON id = day WHERE 1 = 0 AND lower(yr) = 'a'"))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining("lower");
  }

  @Test
  @Tag("extended")
  void factsAreGroupedBeforeTheyGetTheirNames() throws IOException {
    assertThat(
            plan(
                "SELECT name, sum(cents) s, count() FROM sales JOIN buyers ON id = buyer GROUP BY name ORDER BY s DESC, name LIMIT 3"))
        .contains("Keys: buyer");
    assertThat(
            plan(
                "SELECT name, sum(cents) s FROM sales JOIN buyers ON id = buyer GROUP BY name, item ORDER BY s DESC, name LIMIT 3"))
        .doesNotContain("partial");
  }

  @Test
  void aJoinThatDropsMostRowsRunsOnceForUsesOfOtherColumns() throws IOException {
    String with =
        "WITH w AS (SELECT * FROM sales JOIN days ON id = day WHERE yr = 2 AND cents < 500) SELECT sum(s) FROM (SELECT sum(item) AS s FROM w";
    text(with + ")");
    long once = session.read().rows();
    text(with + " UNION ALL SELECT sum(bill) FROM w)");
    assertThat(session.read().rows()).isEqualTo(once);
    assertThat(plan(with + " UNION ALL SELECT sum(bill) FROM w)"))
        .contains("Rows of an earlier use");
  }

  @Test
  void eachSetOfACubeHasTheGroupsOfItsOwnQuery() throws IOException {
    String digest = "SELECT count(), sum(cityHash64(a, b, c, s)) FROM (%s)";
    String from = ", sum(cents) AS s FROM sales WHERE cents < 50 GROUP BY ";
    List<String> sets = new ArrayList<>();
    for (int set = 0; set < 8; set++) {
      sets.add(
          "SELECT toInt32(item * %s) AS a, toInt32(day * %s) AS b, toInt32(cents * %s) AS c%sa, b, c"
              .formatted(set & 1, set >> 1 & 1, set >> 2, from));
    }
    assertThat(
            text(
                digest.formatted(
                    "SELECT item AS a, day AS b, cents AS c" + from + "CUBE (a, b, c)")))
        .isEqualTo(text(digest.formatted(String.join(" UNION ALL ", sets))));
  }

  @Test
  @Tag("extended")
  void theStrictestOfSixtyFourJoinsComesFirst() throws IOException {
    StringBuilder query = new StringBuilder("SELECT count() FROM buyers t0");
    for (int i = 1; i <= 64; i++) {
      query.append(" JOIN buyers t%s ON t%<s.id = t%s.id".formatted(i, i - 1));
    }
    String plan = text("EXPLAIN ANALYZE " + query + " WHERE t64.name = 'buyer 7'");
    assertThat(numbers("I/O: rows 12001 → ", plan)).hasSize(64).containsOnly(1L);
  }
}
