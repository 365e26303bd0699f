package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Event;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which SELECTs find their plan again. */
class PlanCacheTest {

  private Engine engine;
  private Session session;

  @BeforeEach
  void fill() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)));
    session = new Session(engine);
    sql("CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k");
    sql("INSERT INTO t SELECT number, number * 2 FROM numbers(1000)");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private long hits() {
    return engine.statistics().count(Event.PLAN_CACHE_HITS);
  }

  private long hitsOf(String query) throws IOException {
    long before = hits();
    sql(query);
    return hits() - before;
  }

  private List<Long> numbers(String query, Object... values) throws IOException {
    return session.query(Long.class, query, values);
  }

  private void assertRefused(String query, ErrorCode code) {
    assertThatThrownBy(() -> sql(query))
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void afterTwoValuesOnePlanServesAll() throws IOException {
    String query = "SELECT sum(v) FROM t WHERE k = ? GROUP BY k";
    assertThat(numbers(query, 1)).containsExactly(2L);
    assertThat(numbers(query, 700)).containsExactly(1400L);
    assertThat(hits()).isZero();
    assertThat(numbers(query, 7)).containsExactly(14L);
    assertThat(numbers(query, -1)).isEmpty();
    assertThat(sql("SELECT sum(v) FROM t WHERE k = 9 GROUP BY k")).isEqualTo("18");
    assertThat(sql("SELECT value FROM system.events WHERE event = 'CoppicePlanCacheHits'"))
        .isEqualTo("3");
  }

  @Test
  void plansWithJoinsLayersViewsAndFinalAreKept() throws IOException {
    sql("CREATE TABLE r (k UInt32, v UInt32) ENGINE = ReplacingMergeTree ORDER BY k");
    sql("INSERT INTO r SELECT * FROM t");
    sql("CREATE VIEW inner_view AS SELECT k, v + 0 AS v FROM t WHERE k != 5");
    sql("CREATE VIEW outer_view AS SELECT * FROM inner_view");
    sql("CREATE FUNCTION f AS (x) -> x + 0");
    for (String query :
        List.of(
            "SELECT f(v) FROM t WHERE k = {key:Int64}",
            "SELECT v FROM t PREWHERE k IN (?, 5000) ORDER BY k LIMIT 3",
            "SELECT v FROM r FINAL WHERE k = ?",
            "SELECT v FROM outer_view WHERE ? = k",
            "SELECT r.v FROM t JOIN r ON t.k = r.k WHERE t.k = ?",
            "WITH a AS (SELECT * FROM t WHERE k = ?) SELECT max(r.v) FROM a LEFT JOIN r USING k",
            "SELECT DISTINCT v FROM (SELECT * FROM t UNION ALL SELECT * FROM r) WHERE k = ?",
            "SELECT s FROM (SELECT k, sum(v) OVER (PARTITION BY k) AS s FROM t) WHERE k = ?")) {
      long before = hits();
      for (long key = 10; key < 15; key++) {
        assertThat(numbers(query, key)).as(query).containsExactly(2 * key);
      }
      assertThat(hits() - before).as(query).isEqualTo(3);
    }
  }

  @Test
  void aSumOfAWholeTableIsKeptAndFollowsItsRows() throws IOException {
    String query = "SELECT count(), sum(v) FROM t";
    assertThat(hitsOf(query) + hitsOf(query)).isOne();
    sql("DELETE FROM t WHERE k = 1");
    sql("UPDATE t SET v = 14 WHERE k = 2");
    assertThat(hitsOf(query)).isOne();
    assertThat(sql(query)).isEqualTo("999\t999008");
    sql("ALTER TABLE t MODIFY COLUMN v Float64");
    assertThat(hitsOf(query)).isZero();
    sql("TRUNCATE TABLE t");
    assertThat(sql(query)).isEqualTo("0\t0");
    for (String other : List.of("SELECT count() FROM t", "SELECT COUNT(*), max(k) FROM t")) {
      assertThat(hitsOf(other) + hitsOf(other)).as(other).isZero();
    }
  }

  @Test
  void aValueThatARuleHasUsedIsNoParameter() throws IOException {
    String query =
        "SELECT count() FROM (SELECT row_number() OVER (PARTITION BY k % 2 ORDER BY v) AS n FROM t)"
            + " WHERE n <= ?";
    for (long rows = 1; rows < 6; rows++) {
      assertThat(numbers(query, rows)).containsExactly(2 * rows);
    }
    assertThat(hits()).isZero();
    assertThat(numbers(query, 5)).containsExactly(10L);
    assertThat(hits()).isOne();
  }

  @Test
  void neitherOfTwoBoundsOfARankIsAParameter() throws IOException {
    String query =
        "SELECT count() FROM (SELECT row_number() OVER (ORDER BY v) AS n FROM t WHERE k > ?)"
            + " WHERE n <= ? AND n < ?";
    for (long[] bounds : new long[][] {{2, 50}, {7, 3}, {8, 6}, {4, 60}, {4, 70}, {4, 2}}) {
      assertThat(numbers(query, 100, bounds[0], bounds[1]))
          .containsExactly(Math.min(bounds[0], bounds[1] - 1));
    }
    numbers(query, 200, 4, 2);
    long before = hits();
    assertThat(numbers(query, 999, 4, 2)).containsExactly(0L);
    assertThat(hits() - before).as("a value below the window").isOne();
  }

  @Test
  void aValueIsNotTakenForAnEqualLiteralOfAView() throws IOException {
    sql("CREATE VIEW w AS SELECT * FROM t WHERE k > 5");
    for (long key = 5; key < 10; key++) {
      assertThat(numbers("SELECT count() FROM w WHERE k <= ?", key)).containsExactly(key - 5);
    }
    assertThat(hits()).isEqualTo(2);
  }

  @Test
  void aPlanLastsUntilADefinitionOrASettingChanges() throws IOException {
    sql("CREATE FUNCTION f AS (x) -> x");
    sql("CREATE VIEW w AS SELECT * FROM t");
    String query = "SELECT max(f(v)) FROM w WHERE k < 600";
    long misses = engine.statistics().count(Event.PLAN_CACHE_MISSES);
    assertThat(hitsOf(query)).isZero();
    assertThat(engine.statistics().count(Event.PLAN_CACHE_MISSES)).isEqualTo(misses + 1);
    sql("INSERT INTO t VALUES (5, 5000)");
    assertThat(hitsOf(query)).isOne();
    assertThat(sql(query)).isEqualTo("5000");
    for (String change :
        List.of(
            "ALTER TABLE t ADD INDEX i v TYPE minmax",
            "CREATE OR REPLACE VIEW w AS SELECT * FROM t WHERE k > 5",
            "CREATE OR REPLACE FUNCTION f AS (x) -> x + 1",
            "INSERT INTO t SELECT number + 1000, 0 FROM numbers(2000)",
            "SET session_timezone = 'Asia/Tokyo'")) {
      sql(change);
      assertThat(hitsOf(query)).as(change).isZero();
      assertThat(hitsOf(query)).as(change).isOne();
    }
    assertThat(sql(query)).isEqualTo("1199");
    sql("SET coppice_use_plan_cache = 0");
    assertThat(hitsOf(query) + hitsOf(query)).isZero();
  }

  @Test
  void aKeptPlanRunsWithTheGrantsAndPoliciesOfItsStatement() throws IOException {
    Session admin = session;
    sql("CREATE USER ann IDENTIFIED WITH plaintext_password BY 'secret'");
    sql("CREATE ROLE reader");
    sql("GRANT SELECT ON t TO reader");
    sql("GRANT reader TO ann");
    String query = "SELECT max(v) FROM t WHERE k < 100";
    sql(query);
    session = Session.of(engine, "ann", "secret");
    assertThat(hitsOf(query)).isOne();
    admin.update("CREATE ROW POLICY p ON t USING k < 10 TO reader");
    assertThat(sql(query)).isEqualTo("18");
    admin.update("CREATE ROW POLICY OR REPLACE p ON t USING k < length(currentUser()) TO reader");
    assertThat(hitsOf(query)).isOne();
    assertThat(sql(query)).isEqualTo("4");
    admin.update("REVOKE SELECT(v) ON t FROM reader");
    assertRefused(query, ErrorCode.ACCESS_DENIED);
    admin.update("GRANT SELECT ON t TO reader");
    assertThat(sql(query)).isEqualTo("4");
    sql("SET ROLE NONE");
    assertRefused(query, ErrorCode.ACCESS_DENIED);
  }

  @Test
  void expressionsThatNeedMoreThanTheColumnsAreNotKept() throws IOException {
    for (String item :
        List.of(
            "now()",
            "rand()",
            "currentUser()",
            "(SELECT rand())",
            "k IN (SELECT rand())",
            "(SELECT max(v) FROM t)",
            "EXISTS (SELECT 1 FROM t AS u WHERE u.k = t.v AND u.v < toUInt32(now()))",
            "EXISTS (SELECT 1 FROM t AS u WHERE u.k = t.v AND u.v < (SELECT max(k) FROM t))",
            "EXISTS (SELECT 1 FROM t AS u WHERE u.k = t.v AND u.v IN (SELECT k FROM t))",
            "arrayJoin([1, 2])")) {
      String query = "SELECT " + item + " FROM t";
      assertThat(hitsOf(query) + hitsOf(query)).as(item).isZero();
    }
  }

  @Test
  void aSubqueryThatIsJoinedIsKeptAndReadsThePresentRows() throws IOException {
    sql("CREATE TABLE u ENGINE = MergeTree ORDER BY k AS SELECT * FROM t WHERE k < 300");
    String query = "SELECT count() FROM t WHERE EXISTS (SELECT 1 FROM u WHERE u.k = t.v)";
    assertThat(sql(query)).isEqualTo("150");
    sql("INSERT INTO u VALUES (500, 0)");
    assertThat(hitsOf(query)).isOne();
    assertThat(sql(query)).isEqualTo("151");
    sql("CREATE USER ann IDENTIFIED WITH plaintext_password BY 'secret'");
    sql("GRANT SELECT ON t TO ann");
    session = Session.of(engine, "ann", "secret");
    assertRefused(query, ErrorCode.ACCESS_DENIED);
  }

  @Test
  void anInThatIsJoinedIsKeptAndFollowsTransactionsAndPolicies() throws IOException {
    sql("CREATE TABLE u ORDER BY k AS SELECT toUInt32(number * 4) AS k FROM numbers(200000)");
    String query = "SELECT count() FROM t WHERE v IN (SELECT k FROM u)";
    assertThat(sql(query)).isEqualTo("500");
    sql("BEGIN TRANSACTION");
    sql("INSERT INTO u VALUES (2)");
    assertThat(hitsOf(query)).isOne();
    assertThat(sql(query)).isEqualTo("501");
    assertThat(new Session(engine).query(Long.class, query)).containsExactly(500L);
    sql("ROLLBACK");
    String withScalar = query.replace("FROM u", "FROM u WHERE k > (SELECT min(v) FROM t)");
    assertThat(hitsOf(withScalar) + hitsOf(withScalar)).isZero();
    sql("CREATE USER ann IDENTIFIED WITH plaintext_password BY 'secret'");
    sql("GRANT SELECT ON default.* TO ann");
    sql("CREATE ROW POLICY p ON u USING k < 40 TO ann");
    session = Session.of(engine, "ann", "secret");
    assertEachRun(query, "10");
  }

  @Test
  void aRepeatedStandardQueryFollowsTheTypesOfFunctionsAndDictionaries() throws IOException {
    for (String type : List.of("Int32", "Float64")) {
      sql("SET standard_sql = 0");
      sql("CREATE OR REPLACE TABLE s (k UInt64, x " + type + ") ENGINE = Join(ANY, LEFT, k)");
      sql("INSERT INTO s SELECT 1, 1.75");
      sql("CREATE OR REPLACE FUNCTION f AS (x) -> to" + type + "(x + 0.75)");
      sql(
          "CREATE DICTIONARY d (k UInt64, x %s) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 's')) LAYOUT(HASHED()) LIFETIME(0)"
              .formatted(type));
      sql("SET standard_sql = 1");
      for (String call :
          List.of("f(k)", "dictGet('d', 'x', k)", "joinGet('s', 'x', toUInt64(k))")) {
        assertEachRun(
            "SELECT CAST(" + call + " AS INTEGER) FROM t WHERE k = 1",
            type.equals("Int32") ? "1" : "2");
      }
      sql("DROP DICTIONARY d");
    }
  }

  @Test
  void aRepeatedStandardQueryFollowsEachChange() throws IOException {
    String query = "SELECT * FROM T WHERE k = 1";
    sql("SET standard_sql = 1");
    assertEachRun(query, "1\t2");
    sql("ALTER TABLE t ADD COLUMN w INTEGER DEFAULT 7");
    assertEachRun(query, "1\t2\t7");
    sql("CREATE TEMPORARY TABLE T AS SELECT 1 AS k");
    assertEachRun(query, "1");
    sql("CREATE USER ann IDENTIFIED WITH plaintext_password BY 'secret'");
    session = Session.of(engine, "ann", "secret");
    sql("SET standard_sql = 1");
    assertRefused(query, ErrorCode.ACCESS_DENIED);
  }

  private void assertEachRun(String query, String expected) throws IOException {
    for (int run = 0; run < 4; run++) {
      assertThat(sql(query)).isEqualTo(expected);
    }
  }

  @Test
  void aKeptPlanDoesNotPassALowerLimitOnElements() throws IOException {
    String query = "SELECT k + v FROM t WHERE k = 1 AND v = 2";
    assertThat(hitsOf(query) + hitsOf(query)).isOne();
    sql("SET max_ast_elements = 10");
    assertRefused(query, ErrorCode.TOO_BIG_AST);
  }
}
