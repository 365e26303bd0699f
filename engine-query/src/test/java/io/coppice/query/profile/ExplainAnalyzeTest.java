package io.coppice.query.profile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.RandomQueries;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Tenants;
import io.coppice.query.plan.PlanNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** EXPLAIN ANALYZE reports what each operator did, and nothing that the user may not know. */
class ExplainAnalyzeTest {
  private static final Pattern ROWS = Pattern.compile("I/O: rows (\\d+(?: → \\d+)?)");
  private static final Pattern TITLE = Pattern.compile("^(?:.*[└├]──)?([A-Z].*)");
  private static Tenants db;

  /** A query, and the rows that the first step with this title takes and gives in it. */
  private record Sample(String query, String title, String rows) {}

  private static final Map<Class<?>, Sample> SAMPLES =
      Map.ofEntries(
          sample(PlanNode.Read.class, "SELECT v FROM d.n WHERE k < 10", "ReadFromMergeTree", "10"),
          sample(
              PlanNode.Opaque.class,
              "SELECT * FROM (SELECT k, k FROM d.n WHERE k < 5 SETTINGS max_threads = 9)",
              "ReadFromRows",
              "5 → 5"),
          sample(
              PlanNode.Exchange.class,
              "SELECT k FROM d.shards WHERE k < 4",
              "ReadFromRemote",
              "4 → 4"),
          // It has no operator, so the rows of its input go to the step above it.
          sample(
              PlanNode.Subquery.class,
              "SELECT sum(k) FROM (SELECT k FROM d.n LIMIT 7)",
              "Aggregating",
              "7 → 1"),
          sample(
              PlanNode.Filter.class,
              "SELECT v FROM d.n GROUP BY v HAVING sum(k) < 4998000",
              "Filter",
              "10 → 3"),
          sample(
              PlanNode.Aggregate.class,
              "SELECT v, sum(k) FROM d.n GROUP BY v",
              "Aggregating",
              "10000 → 10"),
          sample(
              PlanNode.Project.class,
              "SELECT k + 1 FROM d.n WHERE v = 1",
              "Expression (Projection)",
              "1000 → 1000"),
          sample(PlanNode.Distinct.class, "SELECT DISTINCT v FROM d.n", "Distinct", "10000 → 10"),
          sample(PlanNode.Sort.class, "SELECT k FROM d.n ORDER BY v", "Sorting", "10000 → 10000"),
          sample(PlanNode.LimitBy.class, "SELECT v FROM d.n LIMIT 2 BY v", "LimitBy", "10000 → 20"),
          sample(
              PlanNode.Fill.class,
              "SELECT number * 3 AS n FROM numbers(3) ORDER BY n WITH FILL",
              "Filling",
              "3 → 7"),
          sample(PlanNode.Limit.class, "SELECT * FROM numbers(9) OFFSET 4", "Limit", "9 → 5"),
          sample(
              PlanNode.Trim.class,
              "SELECT number FROM numbers(6) ORDER BY -number",
              "Expression (Project names)",
              "6 → 6"),
          sample(PlanNode.Union.class, "SELECT 1 UNION ALL SELECT 2", "Union", "2 → 2"),
          sample(
              PlanNode.Compute.class,
              "SELECT sum(a.k + b.k) FROM d.n a JOIN d.small b ON a.v = b.v",
              "Expression (Change column names)",
              "10000 → 10000"),
          sample(
              PlanNode.Join.class,
              "SELECT sum(a.k + b.k) FROM d.n a LEFT JOIN d.small b ON a.v = b.v",
              "Join",
              "10003 → 10000"),
          sample(
              PlanNode.SemiJoin.class,
              "SELECT * FROM (SELECT k FROM d.small WHERE k + 0 IN (SELECT k FROM d.big)"
                  + " SETTINGS max_bytes_before_external_join = 1)",
              "SemiJoin",
              "3 → 3"),
          sample(
              PlanNode.ArrayJoin.class,
              "SELECT sum(x) FROM d.n ARRAY JOIN [k, v] AS x",
              "ArrayJoin",
              "10000 → 20000"),
          sample(
              PlanNode.GroupingSets.class,
              "SELECT number, count() FROM numbers(4) GROUP BY ROLLUP(number)",
              "Rollup",
              "4 → 8"),
          sample(
              PlanNode.Window.class,
              "SELECT sum(k) OVER (PARTITION BY v) FROM d.n",
              "Window",
              "10000 → 10000"),
          sample(
              PlanNode.Totals.class,
              "SELECT v, count() FROM d.n GROUP BY v WITH TOTALS",
              "TotalsHaving",
              "10 → 10"));

  private static Map.Entry<Class<?>, Sample> sample(
      Class<?> node, String query, String title, String rows) {
    return Map.entry(node, new Sample(query, title, rows));
  }

  @BeforeAll
  static void create() {
    db = new Tenants(0);
    db.admin(
        "CREATE TABLE d.n (k UInt64, v UInt64, s String, INDEX by_s s TYPE bloom_filter(0.0001)"
            + " GRANULARITY 1) ENGINE = MergeTree PARTITION BY intDiv(k, 5000) ORDER BY k SETTINGS"
            + " index_granularity = 100; INSERT INTO d.n SELECT number, number % 10,"
            + " toString(number) FROM numbers(10000); CREATE TABLE d.small (k UInt64, v UInt64)"
            + " ENGINE = MergeTree ORDER BY k; INSERT INTO d.small VALUES (1, 1), (2, 2), (3, 3);"
            + " CREATE TABLE d.big (k UInt64) ENGINE = MergeTree ORDER BY tuple(); INSERT INTO"
            + " d.big SELECT number * 7919 FROM numbers(400000); CREATE TABLE d.shards AS d.n"
            + " ENGINE = Distributed(c, d, n); CREATE TABLE d.merged (k UInt64) ENGINE = Merge(d,"
            + " '^(n|small)$')");
  }

  @AfterAll
  static void close() {
    db.close();
  }

  private static String analyzed(String query) {
    return db.admin("EXPLAIN ANALYZE " + query);
  }

  /** The lines of the first step whose title begins so, without those of its inputs. */
  private static String step(String plan, String title) {
    List<String> lines = new ArrayList<>();
    for (String line : plan.lines().toList()) {
      Matcher next = TITLE.matcher(line);
      if (next.matches() && !lines.isEmpty()) {
        break;
      }
      if (!lines.isEmpty() || (next.matches() && next.group(1).startsWith(title))) {
        lines.add(line);
      }
    }
    assertThat(lines).as("%s in%n%s", title, plan).isNotEmpty();
    return String.join("\n", lines);
  }

  private static void assertRows(String plan, String title, String rows) {
    assertThat(ROWS.matcher(step(plan, title)).results().map(found -> found.group(1)))
        .as("%s in%n%s", title, plan)
        .containsExactly(rows);
  }

  private static Stream<Class<?>> kinds(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(ExplainAnalyzeTest::kinds)
        : Stream.of(type);
  }

  @Test
  void everyKindOfNodeIsMeasured() {
    assertThat(SAMPLES.keySet()).hasSameElementsAs(kinds(PlanNode.class).toList());
    for (Sample sample : SAMPLES.values()) {
      for (int threads : List.of(1, 4)) {
        String plan = analyzed(sample.query() + " SETTINGS max_threads = " + threads);
        assertRows(plan, sample.title(), sample.rows());
        assertThat(step(plan, sample.title())).containsPattern("time .* · threads \\d+ · memory ");
        assertThat(plan).doesNotContain("Not run");
        assertThat(plan.contains("spilled")).as(plan).isEqualTo(sample.title().equals("SemiJoin"));
      }
    }
  }

  @Test
  @Tag("extended")
  void theQueryReadsAsMuchAsWithoutAnalyze() {
    for (Sample sample : SAMPLES.values()) {
      // Further threads read ahead of a LIMIT by chance.
      String query = sample.query() + " SETTINGS max_threads = 1";
      Session session = db.adminSession();
      db.run(session, query);
      List<Long> plain = List.of(session.read().rows(), session.read().bytes());
      String plan = db.run(session, "EXPLAIN ANALYZE " + query);
      assertThat(List.of(session.read().rows(), session.read().bytes())).as(query).isEqualTo(plain);
      assertThat(plan).contains("  Read:        " + plain.get(0) + " rows");
    }
  }

  @Test
  @Tag("extended")
  void theLastStepOfARandomQueryGivesTheRowsOfItsResult() throws IOException {
    long seed = Seeds.seed();
    System.out.println("ExplainAnalyzeTest: seed " + seed);
    RandomQueries random = new RandomQueries(seed);
    Session session = db.adminSession();
    db.run(session, RandomQueries.CREATE + "; " + RandomQueries.INSERT);
    for (int i = 0; i < Seeds.count(25); i++) {
      String query = random.next();
      long count = 0;
      try (QueryResult result = session.execute(query)) {
        while (result.next()) {
          count += result.batch().getRowCount();
        }
      } catch (EngineException e) {
        db.fails(e.code(), session, "EXPLAIN ANALYZE " + query);
        continue;
      }
      String plan = db.run(session, "EXPLAIN ANALYZE " + query);
      String last = plan.substring(plan.lastIndexOf("\n\n") + 2);
      assertThat(step(last, ""))
          .as("seed %d: %s", seed, query)
          .containsPattern("I/O: rows (\\d+ → )?" + count + " ");
    }
  }

  @Test
  void aReadShowsWhatEachIndexLeft() {
    String query = "SELECT v FROM d.n WHERE k >= 7001 AND s = '8123'";
    assertThat(step(analyzed(query), "ReadFromMergeTree (d.n)").replaceAll("\\s+", " "))
        .containsSubsequence(
            "Parts: 1 | Granules: 1 ",
            "Min-Max",
            "Parts: 1/2 Granules: 50/100",
            "PrimaryKey",
            "Condition: (k in [7001, +Inf)) Parts: 1/1 Granules: 30/50",
            "Name: by_s",
            "Granules: 1/30",
            "Read: 100 rows",
            "I/O: rows 1 ");
    assertThat(db.admin("EXPLAIN ANALYZE indexes = 0 " + query))
        .contains("Parts: 1 | Granules: 1")
        .doesNotContain("Indexes:");
    db.adminFails(ErrorCode.UNKNOWN_SETTING, "EXPLAIN ANALYZE json = 1 SELECT 1");
  }

  @Test
  void granulesThatAreNotReadAreAccountedFor() {
    db.admin(
        "CREATE TABLE d.whole ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 100"
            + " AS SELECT k, v FROM d.n");
    String rare = "SELECT k FROM d.whole WHERE k * v = 81 SETTINGS use_query_condition_cache = 1";
    assertThat(analyzed(rare)).contains("Read: 10000 rows").doesNotContain("condition cache");
    assertThat(analyzed(rare)).contains("by the query condition cache: 99", "Read: 100 rows");
    String counted = analyzed("SELECT count() FROM d.n WHERE k < 1050");
    assertThat(counted).contains("Rows counted from indexes: 1000", "Read: 100 rows");
    assertRows(counted, "Aggregating", "1050 → 1");
    assertThat(analyzed("SELECT count() FROM d.n")).contains("metadata of parts", "Not run");
  }

  @Test
  void orderedReadsFinalAndProjectionsShowTheirScans() {
    db.admin(
        "CREATE TABLE d.r (k UInt64, v UInt64) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS"
            + " index_granularity = 10; INSERT INTO d.r SELECT number, 1 FROM numbers(100); INSERT"
            + " INTO d.r VALUES (5, 2); CREATE TABLE d.p (k UInt64, v UInt64) ENGINE = MergeTree"
            + " ORDER BY k SETTINGS index_granularity = 10; INSERT INTO d.p VALUES (1000, 3); ALTER"
            + " TABLE d.p ADD PROJECTION by_v (SELECT * ORDER BY v); INSERT INTO d.p SELECT number,"
            + " 99 - number FROM numbers(100)");
    for (String items : List.of("v", "sum(v)")) {
      String plan = analyzed("SELECT " + items + " FROM d.r FINAL WHERE k < 25");
      assertThat(plan).contains("FINAL: 1", "Granules: 4/11");
      assertRows(plan, "ReadFromMergeTree", "25");
    }
    assertThat(analyzed("SELECT k FROM d.p WHERE v = 3"))
        .containsSubsequence("Source: p", "Granules: 1/1", "Source: by_v", "Granules: 1/10");
    assertThat(analyzed("SELECT s FROM d.n WHERE k > 9000 ORDER BY v LIMIT 2"))
        .contains("Read type: Top-N", "Granules: 10/50");
    assertThat(analyzed("SELECT s FROM d.n WHERE k > 9000 ORDER BY k LIMIT 2"))
        .contains("Read type: InOrder", "Granules: 10/50");
  }

  @Test
  void manyGroupsReadTheirRowsOnce() {
    String plan =
        analyzed(
            "SELECT x, count() FROM d.big ARRAY JOIN [k] AS x GROUP BY x"
                + " SETTINGS max_bytes_before_external_group_by = 1000000");
    assertThat(step(plan, "ReadFromMergeTree")).contains("Read: 400000 rows");
    assertRows(plan, "ArrayJoin", "400000 → 400000");
    assertRows(plan, "Aggregating", "400000 → 400000");
  }

  @Test
  @Tag("extended")
  void spilledBytesAndMemoryBelongToTheirOperator() {
    Map<String, String> queries =
        Map.of(
            "Sorting", "SELECT k FROM d.big ORDER BY -k",
            "Aggregating", "SELECT k, count() FROM d.big GROUP BY k",
            "Distinct", "SELECT DISTINCT k FROM d.big",
            "Window", "SELECT sum(k) OVER (PARTITION BY k % 100) FROM d.big",
            "Join", "SELECT sum(a.k) FROM d.big a LEFT JOIN d.big b ON a.k = b.k",
            "CreatingSet", "SELECT k FROM d.small WHERE k + 0 IN (SELECT k FROM d.big)");
    queries.forEach(
        (title, query) -> {
          assertThat(step(analyzed(query), title)).containsPattern("memory [\\d.]+ MiB$");
          String plan =
              analyzed(
                  query
                      + " SETTINGS max_bytes_before_external_sort = 1000000,"
                      + " max_bytes_before_external_group_by = 1000000,"
                      + " max_bytes_before_external_join = 1000000");
          assertThat(step(plan, title)).as(plan).contains(" · spilled ");
          assertThat(step(plan, "ReadFromMergeTree (d.big)")).as(plan).doesNotContain("spilled");
        });
  }

  @Test
  void subqueriesInExpressionsHaveTheirOwnTrees() {
    String plan =
        analyzed(
            "SELECT k FROM d.n WHERE k IN (SELECT v FROM d.n) AND k > (SELECT sum(k) FROM d.small)"
                + " AND EXISTS (SELECT 1)");
    assertRows(plan, "CreatingSet (subquery1)", "10000 → 10");
    assertRows(plan, "Scalar subquery", "1 → 1");
    assertRows(plan, "Exists", "1 → 1");
    assertThat(plan).contains("k IN subquery1", "ReadFromMergeTree (d.small)");
  }

  @Test
  void sourcesWithPlansOfTheirOwnShowThem() {
    String merged = analyzed("SELECT sum(k) FROM d.merged WHERE k < 50");
    assertRows(merged, "Union", "53 → 53");
    assertThat(step(merged, "ReadFromMergeTree (d.n)")).contains("Granules: 1/50", "I/O: rows 50 ");
    assertRows(
        analyzed("SELECT * FROM (SELECT k FROM d.n SETTINGS max_threads = 1) WHERE k < 7"),
        "ReadFromMergeTree",
        "7");
    String recursive =
        analyzed(
            "WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r WHERE n < 50) SELECT"
                + " * FROM r");
    assertRows(recursive, "ReadFromRows", "50 → 50");
    assertThat(recursive).containsOnlyOnce("Runs: 50");
    assertThat(recursive.lines()).hasSizeLessThan(60);
  }

  @Test
  void itCanBeReadAsATableAndRunsOnlyWhenItIsRead() {
    assertThat(
            db.admin(
                "WITH w AS (SELECT k FROM d.small) SELECT count() FROM (EXPLAIN ANALYZE SELECT *"
                    + " FROM w) WHERE explain LIKE '%(d.small)'"))
        .isEqualTo("1");
    String failing = "SELECT * FROM (EXPLAIN ANALYZE SELECT throwIf(k = 2) FROM d.small)";
    assertThat(db.admin("DESCRIBE (" + failing + ")")).startsWith("explain\tString");
    db.adminFails(ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO, failing);
    assertThat(analyzed("SELECT count() FROM (EXPLAIN ANALYZE SELECT k FROM d.small)"))
        .contains("ReadFromStorage (viewExplain)")
        .doesNotContain("d.small");
    assertThat(db.admin("SELECT analyze FROM (SELECT 1 analyze)")).isEqualTo("1");
  }

  @Test
  void limitsAndCancellationApplyAsToTheQuery() throws IOException {
    String all = "EXPLAIN ANALYZE SELECT k FROM d.big ORDER BY -k SETTINGS ";
    db.adminFails(ErrorCode.TOO_MANY_ROWS, all + "max_rows_to_read = 10");
    db.adminFails(ErrorCode.TOO_MANY_ROWS_OR_BYTES, all + "max_result_rows = 1000");
    db.adminFails(ErrorCode.MEMORY_LIMIT_EXCEEDED, all + "max_memory_usage = 100000");
    db.adminFails(ErrorCode.NOT_IMPLEMENTED, "EXPLAIN ANALYZE DROP TABLE d.small");
    assertRows(analyzed("SELECT * FROM numbers(9) SETTINGS offset = 2"), "Limit", "9 → 7");
    assertRows(db.admin("SET readonly = 1; EXPLAIN ANALYZE SELECT 1"), "ReadFromSystemOne", "1");
    Session session = db.adminSession();
    try (QueryResult endless = session.execute("EXPLAIN ANALYZE SELECT * FROM system.numbers")) {
      session.cancel();
      assertThatThrownBy(endless::next)
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.QUERY_WAS_CANCELLED));
    }
  }

  @Test
  void grantsAndQuotasApplyAsToTheQuery() {
    db.admin(
        "CREATE USER quoted; GRANT SELECT(k) ON d.small TO quoted;"
            + " CREATE QUOTA two FOR INTERVAL 1 HOUR MAX query_selects = 2 TO quoted");
    Session user = db.login("quoted");
    db.fails(ErrorCode.ACCESS_DENIED, user, "EXPLAIN ANALYZE SELECT v FROM d.small");
    assertRows(db.run(user, "EXPLAIN ANALYZE SELECT k FROM d.small"), "ReadFromStorage", "3");
    db.fails(ErrorCode.QUOTA_EXCEEDED, user, "EXPLAIN ANALYZE SELECT 1");
  }

  /** The clock of the fixture stands still, so the whole text can be compared. */
  @Test
  @Tag("extended")
  void hiddenRowsDoNotChangeTheText() {
    db.admin(
        "CREATE DATABASE pub; CREATE DATABASE secret; CREATE USER owner; GRANT ALL ON *.* TO owner;"
            + " GRANT SELECT ON pub.* TO ann; GRANT SELECT ON d.t TO ann; CREATE TABLE pub.t (k"
            + " UInt64, tenant String) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity ="
            + " 4; CREATE TABLE secret.t AS pub.t; CREATE POLICY p ON pub.t USING tenant = 'mine'"
            + " TO ann; CREATE VIEW pub.defined DEFINER = owner SQL SECURITY DEFINER AS SELECT *"
            + " FROM secret.t WHERE tenant = 'mine' AND k IN (SELECT k FROM secret.t) AND (SELECT"
            + " count() FROM secret.t) > 0; CREATE VIEW pub.none SQL SECURITY NONE AS SELECT * FROM"
            + " secret.t WHERE tenant = 'mine'; CREATE VIEW pub.over AS SELECT * FROM pub.defined;"
            + " CREATE TABLE pub.open AS pub.t; CREATE VIEW pub.filtered AS SELECT * FROM pub.open;"
            + " CREATE POLICY q ON pub.filtered USING tenant = 'mine' TO ann; CREATE TABLE"
            + " pub.merged AS pub.t ENGINE = Merge(pub, '^(t|defined)$'); CREATE TABLE pub.shards"
            + " AS pub.t ENGINE = Distributed(c, pub, t)");
    List<String> tables = List.of("pub.t", "secret.t", "pub.open");
    tables.forEach(
        table -> db.admin("INSERT INTO " + table + " SELECT number, 'mine' FROM numbers(20)"));
    List<String> queries = new ArrayList<>();
    for (String table : List.of("t", "defined", "none", "over", "filtered", "merged", "shards")) {
      for (String query :
          List.of(
              "SELECT k FROM %s",
              "SELECT count() FROM %s WHERE k > 5",
              "SELECT k FROM %s ORDER BY -k LIMIT 2",
              "SELECT 1 WHERE 3 IN (SELECT k FROM %s)",
              "SELECT sum(k) FROM numbers(5) AS a LEFT JOIN %s AS b ON number = k")) {
        queries.add("EXPLAIN ANALYZE " + query.replace("%s", "pub." + table));
      }
    }
    List<String> before = queries.stream().map(ExplainAnalyzeTest::withoutResources).toList();
    tables.forEach(
        table -> db.admin("INSERT INTO " + table + " SELECT number, 'other' FROM numbers(777)"));
    for (int i = 0; i < queries.size(); i++) {
      assertThat(withoutResources(queries.get(i)))
          .as(queries.get(i))
          .isEqualTo(before.get(i))
          .contains("Details hidden")
          .doesNotContain("secret", "mine", "Granules", "Read:", "Peak memory");
    }
    assertThat(db.ann("EXPLAIN ANALYZE SELECT k FROM pub.open")).contains("Read: 797 rows");
  }

  private static String withoutResources(String statement) {
    return db.ann(statement).replaceAll(" · threads .*", "");
  }
}
