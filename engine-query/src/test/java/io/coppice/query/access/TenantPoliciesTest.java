package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Custom settings, and the views and statements of users under row policies. */
class TenantPoliciesTest {
  private final Tenants db = new Tenants(0);

  @AfterEach
  void close() {
    db.close();
  }

  private void policyBySetting() {
    db.admin(
        "GRANT SELECT ON d.* TO ann, bob; CREATE POLICY p ON d.t USING tenant = getSetting('SQL_tenant') TO ann, bob; ALTER USER ann SETTINGS SQL_tenant = 'a' CONST");
  }

  @Test
  void aCustomSettingKeepsItsType() {
    assertThat(
            db.admin(
                "SET SQL_a = 'x', SQL_b = -5, SQL_c = 1.5, SQL_d = true, SQL_e = NULL; SELECT getSetting('SQL_a'), toTypeName(getSetting('SQL_b')), getSetting('SQL_c') * 2, getSetting('SQL_d'), isNull(getSetting('SQL_e')), getSettingOrDefault('SQL_f', 7), (SELECT getSetting('SQL_a') SETTINGS SQL_a = 'y')"))
        .isEqualTo("x\tInt8\t3\ttrue\t1\t7\ty");
    db.adminFails(ErrorCode.UNKNOWN_SETTING, "SELECT getSetting('SQL_a')");
    db.adminFails(ErrorCode.UNKNOWN_SETTING, "SET other_a = 1");
    db.adminFails(ErrorCode.UNKNOWN_SETTING, "ALTER USER ann SETTINGS other_a = 1");
  }

  @Test
  void aPolicyReadsACustomSettingOnEveryRoute() {
    policyBySetting();
    db.admin(
        "CREATE VIEW d.v AS SELECT * FROM d.t; CREATE TABLE d.every AS d.t ENGINE = Distributed(c, d, t); CREATE TABLE d.merged AS d.t ENGINE = Merge(d, '^t$')");
    db.restart();
    for (String table : List.of("d.t", "d.v", "d.every", "d.merged")) {
      assertThat(db.ann("SELECT k FROM " + table)).isEqualTo("1");
      assertThat(db.run(db.login("bob"), "SELECT k FROM " + table + " SETTINGS SQL_tenant = 'b'"))
          .isEqualTo("2");
      db.fails(ErrorCode.UNKNOWN_SETTING, db.login("bob"), "SELECT k FROM " + table);
    }
  }

  @Test
  void anAliasFailsForNoHiddenRow() {
    db.admin(
        "CREATE TABLE d.e (k UInt8, text String, n Int32 ALIAS toInt32(text)) ENGINE = ReplacingMergeTree ORDER BY k; INSERT INTO d.e VALUES (1, '42'), (2, 'secret')");
    db.admin(
        "GRANT SELECT ON d.e TO ann; GRANT SELECT(n) ON d.e TO bob; CREATE POLICY p ON d.e USING length(text) = 2 TO ann, bob");
    for (String user : List.of("ann", "bob")) {
      for (String rest :
          List.of(
              "WHERE n > 5",
              "FINAL",
              "FINAL WHERE n > 5",
              "FINAL PREWHERE n > 5",
              "ORDER BY n LIMIT 1")) {
        assertThat(db.run(db.login(user), "SELECT n FROM d.e " + rest)).as(rest).isEqualTo("42");
      }
    }
  }

  @Test
  void aTenantCannotChangeAConstantOrReadOnlySetting() {
    policyBySetting();
    for (String escape :
        List.of(
            "SET SQL_tenant = 'b'",
            "SELECT k FROM d.t SETTINGS SQL_tenant = 'b'",
            "SELECT * FROM (SELECT k FROM d.t SETTINGS SQL_tenant = 'b')",
            "CREATE VIEW own.v AS SELECT k FROM d.t SETTINGS SQL_tenant = 'b'")) {
      db.annFails(ErrorCode.SETTING_CONSTRAINT_VIOLATION, escape);
    }
    db.admin(
        "ALTER USER bob SETTINGS SQL_tenant = 'b', readonly = 1, SQL_page CHANGEABLE_IN_READONLY");
    db.fails(ErrorCode.READONLY, db.login("bob"), "SET SQL_tenant = 'a'");
    assertThat(db.run(db.login("bob"), "SET SQL_page = 2; SELECT k FROM d.t")).isEqualTo("2");
  }

  @Test
  void theReaderCannotChangeAConstantOfTheDefiner() {
    policyBySetting();
    db.ann("CREATE VIEW own.v SQL SECURITY DEFINER AS SELECT k FROM d.t");
    assertThat(db.run(db.login("bob"), "SELECT k FROM own.v SETTINGS SQL_tenant = 'hidden'"))
        .isEqualTo("1");
    assertThat(db.admin("SELECT k FROM own.v")).isEqualTo("1");
  }

  @Test
  void aRoleSelectsItsTenant() {
    policyBySetting();
    db.admin(
        "CREATE ROLE ra SETTINGS SQL_tenant = 'a' CONST; CREATE ROLE rb SETTINGS SQL_tenant = 'b' CONST; GRANT ra, rb TO bob; SET DEFAULT ROLE ra TO bob");
    assertThat(db.run(db.login("bob"), "SET ROLE rb; SELECT k FROM d.t")).isEqualTo("2");
    assertThat(db.run(db.login("bob"), "SET ROLE rb; SET ROLE DEFAULT; SELECT k FROM d.t"))
        .isEqualTo("1");
  }

  @Test
  void aViewReadsTheCustomSettingOfItsReader() {
    db.admin(
        "CREATE VIEW d.v AS SELECT k FROM d.t WHERE k = getSetting('SQL_k'); SET SQL_name = ''; CREATE VIEW d.w AS SELECT getSetting('SQL_name') AS name");
    assertThat(db.admin("SELECT * FROM d.v, d.w SETTINGS SQL_k = 2, SQL_name = 'x'"))
        .isEqualTo("2\tx");
  }

  @Test
  void aUserUnderAPolicyCreatesPlainViewsThatShowNoHiddenRow() {
    policyBySetting();
    db.admin(
        "CREATE TABLE d.every AS d.t ENGINE = Distributed(c, d, t); CREATE VIEW d.v AS SELECT * FROM d.t");
    String risky = "throwIf(tenant = 'hidden') + k";
    for (String query :
        List.of(
            "SELECT k FROM d.t",
            "SELECT k FROM d.v",
            "SELECT %s AS k FROM d.every",
            "SELECT throwIf(max(tenant) = 'hidden') + count() AS k FROM d.t",
            "SELECT k FROM d.t WHERE k IN (SELECT %s FROM d.t)",
            "SELECT k FROM d.every WHERE k GLOBAL IN (SELECT %s FROM d.t)",
            "SELECT k FROM d.every GLOBAL JOIN (SELECT %s AS n FROM d.t) AS b ON k = n",
            "SELECT k FROM d.t JOIN (SELECT %s AS n FROM d.t) AS b ON k = n",
            "WITH RECURSIVE r AS (SELECT %s AS n FROM d.t UNION ALL SELECT n FROM r WHERE 0) SELECT n FROM r")) {
      assertThat(
              db.ann(
                  "CREATE OR REPLACE VIEW own.v AS "
                      + query.replace("%s", risky)
                      + "; SELECT * FROM own.v"))
          .as(query)
          .isEqualTo("1");
    }
    db.annFails(
        ErrorCode.ACCESS_DENIED,
        "CREATE VIEW own.w AS SELECT (SELECT max(" + risky + ") FROM d.v)");
    db.annFails(
        ErrorCode.ACCESS_DENIED,
        "CREATE VIEW own.w AS WITH x AS (SELECT 1 FROM d.t) SELECT exists(SELECT * FROM x)");
  }

  @Test
  void aRevokeOfASubcolumnIsRefusedOrHidesItsColumn() {
    String create =
        "CREATE TABLE d.%s (k UInt8, j JSON, p Tuple(a UInt8, b UInt8), n Nested(x UInt8, y UInt8)) ENGINE = MergeTree ORDER BY k";
    db.admin(
        "GRANT SELECT ON d.* TO ann; REVOKE SELECT(j.q, p.a, n) ON d.later FROM ann; "
            + create.formatted("now")
            + "; "
            + create.formatted("later"));
    for (String part : List.of("j.q", "p.a", "n", "n.x.size0")) {
      db.adminFails(ErrorCode.NOT_IMPLEMENTED, "REVOKE SELECT(" + part + ") ON d.now FROM ann");
      db.annFails(
          ErrorCode.ACCESS_DENIED, "SELECT " + (part.equals("n") ? "n.y" : part) + " FROM d.later");
    }
    db.admin("REVOKE SELECT(n.x) ON d.now FROM ann");
    db.ann("SELECT n.y, j.q FROM d.now; SELECT k FROM d.later");
  }

  @Test
  void finalBlendsNoHiddenRowIntoAVisibleOne() {
    db.admin("GRANT SELECT ON d.* TO ann; SYSTEM STOP MERGES");
    for (String engine : List.of("CoalescingMergeTree", "SummingMergeTree(v)")) {
      db.admin(
          "CREATE OR REPLACE TABLE d.s (k UInt8, shown UInt8, v "
              + (engine.startsWith("C") ? "Nullable(UInt8)" : "UInt8")
              + ") ENGINE = "
              + engine
              + " ORDER BY k; CREATE OR REPLACE TABLE d.every AS d.s ENGINE = Distributed(c, d, s);"
              + " INSERT INTO d.s VALUES (1, 1, 5); INSERT INTO d.s VALUES (1, 0, 100); INSERT INTO d.s VALUES (1, 1, NULL); CREATE POLICY OR REPLACE p ON d.s USING shown = 1 TO ann");
      for (String from :
          List.of(
              "d.s FINAL",
              "d.every FINAL",
              "d.s SETTINGS final = 1",
              "d.every SETTINGS final = 1",
              "merge(d, '^s$') FINAL")) {
        assertThat(db.ann("SELECT v FROM " + from)).as(from).isEqualTo("5");
      }
      assertThat(db.admin("SELECT message FROM system.warnings")).contains("d.s", "hidden rows");
    }
    assertThat(db.admin("ALTER POLICY p ON d.s USING k = 1; SELECT count() FROM system.warnings"))
        .isEqualTo("0");
  }

  @Test
  void noStatementDeletesHiddenRows() {
    policyBySetting();
    db.admin(
        "CREATE TABLE own.source (k UInt32) ENGINE = Null; CREATE MATERIALIZED VIEW d.v TO d.t AS SELECT k FROM own.source; GRANT TRUNCATE, DROP, CREATE TABLE ON d.* TO ann");
    for (String sql :
        List.of(
            "TRUNCATE d.t",
            "TRUNCATE d.v",
            "DROP TABLE d.t",
            "DROP DATABASE d",
            "CREATE OR REPLACE TABLE d.t (k UInt8) ENGINE = Memory")) {
      db.annFails(ErrorCode.ACCESS_DENIED, sql);
    }
    assertThat(db.admin("SELECT count() FROM d.t")).isEqualTo("3");
  }

  @Test
  void theEndlessViewOfAUserWhoOnlyReadsATableIsGivenUp() {
    db.admin("GRANT SELECT ON d.t TO ann");
    db.ann(
        "CREATE MATERIALIZED VIEW own.endless ENGINE = Memory AS SELECT k FROM d.t WHERE k IN (SELECT sleep(1) FROM system.numbers);"
            + " CREATE MATERIALIZED VIEW own.detached ENGINE = Memory AS SELECT k FROM d.t; DETACH VIEW own.detached PERMANENTLY");
    assertThat(db.admin("INSERT INTO d.t VALUES (4, 'a'); SELECT count() FROM d.t")).isEqualTo("4");
  }

  @Test
  void theViewOfAUserWhoOnlyReadsATableFailsNoInsert() {
    db.admin("GRANT SELECT ON d.t TO ann; ALTER USER ann SETTINGS max_execution_time = 1");
    db.ann(
        "CREATE TABLE own.gone (k UInt32) ENGINE = Memory; CREATE TABLE own.middle (k UInt32) ENGINE = MergeTree ORDER BY k;"
            + " CREATE TABLE own.checked (k UInt32, CONSTRAINT c CHECK k = 0) ENGINE = MergeTree ORDER BY k;"
            + " CREATE MATERIALIZED VIEW own.good ENGINE = MergeTree ORDER BY k AS SELECT k FROM d.t;"
            + " CREATE MATERIALIZED VIEW own.throws ENGINE = Memory AS SELECT throwIf(k > 0) AS k FROM d.t SETTINGS materialized_views_ignore_errors = 0;"
            + " CREATE MATERIALIZED VIEW own.slow ENGINE = Memory AS SELECT k FROM d.t WHERE k IN (SELECT sleepEachRow(0.5) FROM numbers(5));"
            + " CREATE MATERIALIZED VIEW own.lost TO own.gone AS SELECT k FROM d.t; DROP TABLE own.gone;"
            + " CREATE MATERIALIZED VIEW own.first TO own.middle AS SELECT k FROM d.t;"
            + " CREATE MATERIALIZED VIEW own.second TO own.checked AS SELECT k FROM own.middle;"
            + " CREATE MATERIALIZED VIEW own.changed TO own.middle AS SELECT k FROM d.t; ALTER TABLE own.changed MODIFY QUERY SELECT throwIf(k > 0) AS k FROM d.t");
    db.restart();
    db.admin("INSERT INTO d.t VALUES (4, 'a'); INSERT INTO d.t SELECT 5, 'a'");
    db.admin(
        "INSERT INTO d.t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (6, 'a'); INSERT INTO d.t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 1 VALUES (7, 'a')");
    assertThat(db.admin("SELECT count() FROM d.t")).isEqualTo("7");
    assertThat(db.ann("SELECT count() FROM own.good")).isEqualTo("4");
    db.annFails(ErrorCode.VIOLATED_CONSTRAINT, "INSERT INTO own.middle VALUES (1)");
  }
}
