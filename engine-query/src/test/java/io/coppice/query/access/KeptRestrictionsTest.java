package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.query.fixture.Tenants;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hidden rows stay hidden when their table is renamed, or is reached by another name. */
class KeptRestrictionsTest {
  private static final String HERS = " USING tenant = 'a' TO ann";

  private final Tenants db = new Tenants(0);

  @BeforeEach
  void grant() {
    db.admin("GRANT SELECT ON *.* TO ann");
  }

  @AfterEach
  void close() {
    db.close();
  }

  @ParameterizedTest
  @CsvSource({
    "d.*, d.u, RENAME TABLE d.t TO d.u, d.u",
    "d.*, d.other, EXCHANGE TABLES d.t AND d.other, d.other",
    "d.t, e.*, RENAME DATABASE d TO e, e.t",
    "d.*, e.t, RENAME DATABASE d TO e, e.t"
  })
  void policiesOfADatabaseAndATableDoNotAddUp(
      String narrow, String wide, String rename, String name) {
    db.admin("CREATE TABLE d.other AS d.t; CREATE ROW POLICY p ON " + narrow + HERS);
    db.admin("CREATE ROW POLICY wide ON " + wide + " USING 1 TO ann");
    assertThat(db.adminFails(ErrorCode.HAVE_DEPENDENT_OBJECTS, rename)).contains("user ann");
    db.admin("ALTER ROW POLICY wide ON " + wide + " TO bob; " + rename);
    db.restart();
    assertThat(db.ann("SELECT tenant FROM " + name)).isEqualTo("a");
  }

  @Test
  void aTableWithBothKindsOfPolicyIsRenamedAndBack() {
    db.admin(
        "CREATE ROW POLICY p ON d.*" + HERS + "; CREATE ROW POLICY q ON d.t USING k = 2 TO ann");
    db.admin(
        "RENAME TABLE d.t TO d.u; RENAME TABLE d.u TO d.t; RENAME DATABASE d TO e; RENAME DATABASE e TO d");
    assertThat(db.ann("SELECT count() FROM d.t")).isEqualTo("2");
  }

  @Test
  void aColumnDoesNotTakeTheNameOfAPolicysAlias() {
    db.admin(
        "ALTER TABLE d.t ADD COLUMN s String; CREATE ROW POLICY p ON d.t USING ('a' AS x) = s TO ann");
    db.adminFails(ErrorCode.HAVE_DEPENDENT_OBJECTS, "ALTER TABLE d.t RENAME COLUMN s TO x");
    db.admin("ALTER TABLE d.t RENAME COLUMN s TO y");
    assertThat(db.ann("SELECT k FROM d.t")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " PERMANENTLY"})
  void theInnerTableOfADetachedViewKeepsItsRestrictions(String how) {
    db.admin(
        "CREATE MATERIALIZED VIEW d.v ENGINE = MergeTree ORDER BY k POPULATE AS SELECT * FROM d.t");
    db.admin(
        "CREATE ROW POLICY p ON d.v"
            + HERS
            + "; REVOKE SELECT(k) ON d.v FROM ann; DETACH TABLE d.v"
            + how);
    assertThat(db.ann("SELECT tenant FROM merge(d, 'inner')")).isEqualTo("a");
    db.restart();
    db.annFails(ErrorCode.UNKNOWN_IDENTIFIER, "SELECT k FROM merge(d, 'inner')");
  }

  @Test
  void aPolicyOnAnInnerTableIsRefused() {
    db.admin("CREATE MATERIALIZED VIEW d.v ENGINE = Memory AS SELECT * FROM d.t");
    String inner = db.admin("SELECT name FROM system.tables WHERE name LIKE '.inner%'");
    db.adminFails(ErrorCode.BAD_ARGUMENTS, "CREATE ROW POLICY p ON d.`" + inner + "`" + HERS);
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "SELECT 1, d, v",
    "RENAME TABLE d.v TO d.w, d, w",
    "RENAME TABLE d.v TO default.w, default, w",
    "RENAME DATABASE d TO e, e, v",
    "DETACH TABLE d.v PERMANENTLY, d,"
  })
  void storedRestrictionsOfAnInnerTableApply(String change, String database, String view) {
    db.admin(
        "CREATE MATERIALIZED VIEW d.v ENGINE = MergeTree ORDER BY k POPULATE AS SELECT * FROM d.t");
    String inner = "`" + db.admin("SELECT name FROM system.tables WHERE name LIKE '.inner%'") + "`";
    db.store("CREATE ROW POLICY p ON d." + inner + " USING tenant != 'hidden' TO ann");
    db.admin("CREATE ROW POLICY p ON d.v USING tenant != 'b' TO ann; GRANT INSERT ON *.* TO ann");
    db.admin("REVOKE SELECT(k), INSERT ON d." + inner + " FROM ann");
    db.admin("GRANT SELECT ON *.* TO bob");
    assertThat(db.ann("SELECT tenant FROM d.v")).isEqualTo("a");
    db.admin(change);
    for (String name : view == null ? List.of(inner) : List.of(view, inner)) {
      String table = database + "." + name;
      assertThat(db.ann("SELECT tenant FROM " + table)).isEqualTo("a");
      assertThat(db.annFails(ErrorCode.ACCESS_DENIED, "SELECT k FROM " + table))
          .contains("inner table");
      db.annFails(ErrorCode.ACCESS_DENIED, "INSERT INTO " + table + " VALUES (9, 'a')");
      assertThat(db.run(db.login("bob"), "SELECT sum(k) FROM " + table)).isEqualTo("6");
      db.restart();
    }
    db.admin("DROP ROW POLICY p ON %s.%s; GRANT SELECT ON *.* TO ann".formatted(database, inner));
    assertThat(db.ann("SELECT sum(k) FROM " + database + "." + inner)).isEqualTo("4");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SELECT", "ALL"})
  void aHiddenInnerTableIsReadThroughItsView(String privilege) {
    db.admin(
        "CREATE MATERIALIZED VIEW d.v ENGINE = MergeTree ORDER BY k POPULATE AS SELECT * FROM d.t");
    String inner =
        "d.`" + db.admin("SELECT name FROM system.tables WHERE name LIKE '.inner%'") + "`";
    db.admin("REVOKE " + privilege + " ON " + inner + " FROM ann");
    assertThat(db.ann("SELECT sum(k) FROM d.v")).isEqualTo("6");
    assertThat(db.ann("DESCRIBE d.v")).contains("tenant");
    db.annFails(ErrorCode.ACCESS_DENIED, "SELECT k FROM " + inner);
    db.annFails(ErrorCode.ACCESS_DENIED, "SELECT k FROM merge(d, 'inner')");
  }

  @Test
  void aDetachedViewKeepsItsDefiner() {
    db.ann("CREATE VIEW own.v DEFINER = CURRENT_USER AS SELECT * FROM d.t; DETACH VIEW own.v");
    db.adminFails(ErrorCode.HAVE_DEPENDENT_OBJECTS, "ALTER USER ann RENAME TO anna");
    db.adminFails(ErrorCode.HAVE_DEPENDENT_OBJECTS, "DROP USER ann");
  }

  @Test
  void finalOfAMergeTableAddsNoHiddenValues() {
    db.admin(
        "CREATE TABLE d.s (k UInt8, tenant String, n UInt32) ENGINE = SummingMergeTree ORDER BY k");
    db.admin("INSERT INTO d.s VALUES (1, 'a', 1); INSERT INTO d.s VALUES (1, 'hidden', 100)");
    db.admin("CREATE TABLE d.m AS d.s ENGINE = Merge(d, '^s$'); CREATE ROW POLICY p ON d.m" + HERS);
    db.annFails(ErrorCode.NOT_IMPLEMENTED, "SELECT n FROM d.m FINAL");
    db.annFails(ErrorCode.NOT_IMPLEMENTED, "SELECT n FROM d.m SETTINGS final = 1");
    db.admin("ALTER ROW POLICY p ON d.m USING k IN (SELECT 1); CREATE ROW POLICY p ON d.s" + HERS);
    assertThat(db.ann("SELECT n FROM d.m FINAL")).isEqualTo("1");
  }
}
