package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.query.fixture.Tenants;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restricted user's view shows no more when it is read with the rights of another user. */
class BorrowedRightsTest {
  private static final String DEFINED =
      "CREATE VIEW d.top DEFINER = admin SQL SECURITY DEFINER AS SELECT * FROM ";
  private static final String ROWS = " AS SELECT * FROM d.t";

  private final Tenants db = new Tenants(0);

  @BeforeEach
  void create() {
    db.admin(
        "CREATE USER admin; GRANT ALL ON *.* TO admin; GRANT SELECT, dictGet ON d.* TO ann;"
            + " CREATE ROW POLICY p ON d.t USING tenant = 'a' TO ann; CREATE ROW POLICY rest ON d.t USING 1 TO admin; CREATE TABLE own.t AS d.t");
    db.ann("CREATE VIEW own.mine" + ROWS);
  }

  @AfterEach
  void close() {
    db.close();
  }

  private void refused(String... statements) {
    for (String sql : statements) {
      assertThat(db.annFails(ErrorCode.ACCESS_DENIED, sql))
          .as(sql)
          .contains("DEFINER = CURRENT_USER");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        DEFINED + "own.t",
        DEFINED + "merge(own, '^t$')",
        DEFINED + "cluster(c, own.t)",
        "CREATE VIEW d.mid AS SELECT * FROM own.t; " + DEFINED + "d.mid",
        "CREATE TABLE d.mid AS d.t ENGINE = Merge(own, '^t$'); " + DEFINED + "d.mid",
        "CREATE TABLE d.mid AS d.t ENGINE = Distributed(c, own, t); " + DEFINED + "d.mid",
        "CREATE VIEW d.top SQL SECURITY NONE AS SELECT * FROM own.t",
        "CREATE DICTIONARY d.top (k UInt64, tenant String) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'own' TABLE 't')) LAYOUT(DIRECT())"
      })
  void aViewDoesNotTakeTheNameOfATableThatOthersRead(String reader) {
    db.admin(reader);
    db.ann(
        "CREATE VIEW own.unread"
            + ROWS
            + "; CREATE TABLE own.merged AS d.t ENGINE = Merge(own, '^mine$')");
    refused(
        "CREATE OR REPLACE VIEW own.t" + ROWS,
        "CREATE OR REPLACE TABLE own.t AS d.t ENGINE = Merge(own, '^mine$')",
        "EXCHANGE TABLES own.t AND own.mine",
        "EXCHANGE TABLES own.merged AND own.t",
        "RENAME TABLE own.t TO own.old, own.mine TO own.step, own.step TO own.t");
    db.ann("RENAME TABLE own.t TO own.old");
    refused("CREATE VIEW own.t" + ROWS, "RENAME TABLE own.mine TO own.t");
    db.ann("CREATE VIEW own.t AS SELECT * FROM own.old");
    refused("CREATE OR REPLACE VIEW own.old" + ROWS);
    db.ann("CREATE OR REPLACE VIEW own.t DEFINER = CURRENT_USER" + ROWS);
    assertThat(db.ann("SELECT tenant FROM d.top")).isEqualTo("a");
  }

  @Test
  void theWarningsNameAnExistingViewThatWouldBeRefused() {
    String warnings = "SELECT message FROM system.warnings";
    db.admin(
        "DROP USER bob; CREATE VIEW d.admins"
            + ROWS
            + "; CREATE VIEW own.loop AS SELECT (SELECT count() FROM system.warnings) AS n");
    db.ann("CREATE VIEW own.harmless AS SELECT * FROM own.t");
    assertThat(db.admin(warnings)).isEmpty();
    db.admin(
        DEFINED + "own.mine UNION ALL SELECT * FROM own.harmless UNION ALL SELECT * FROM d.admins");
    db.restart();
    assertThat(db.admin(warnings)).hasLineCount(1).contains("view own.mine", "user ann");
    assertThat(db.admin("SELECT n FROM own.loop")).isEqualTo("1");
    db.annFails(ErrorCode.ACCESS_DENIED, warnings);
    db.ann("CREATE OR REPLACE VIEW own.mine DEFINER = CURRENT_USER" + ROWS);
    assertThat(db.admin(warnings)).isEmpty();
  }

  @Test
  void aDatabaseDoesNotBringAViewToSuchAName() {
    db.admin(DEFINED + "own.t; GRANT ALL ON other.* TO ann");
    db.ann("CREATE DATABASE other; CREATE VIEW other.t" + ROWS + "; DROP DATABASE own");
    refused("RENAME DATABASE other TO own");
  }

  @Test
  void aViewWithParametersNeedsADefinerOrTheGrant() {
    String create = "CREATE OR REPLACE VIEW own.p" + ROWS + " WHERE k = {k:UInt8}";
    db.ann(create);
    db.admin(DEFINED + "own.p(k = 1)");
    refused(create);
    db.admin("GRANT ALLOW SQL SECURITY NONE ON *.* TO ann");
    db.ann(create);
  }

  @Test
  void theUsersOwnDefinerViewGivesNoOtherRights() {
    db.ann(
        "CREATE VIEW own.top DEFINER = ann AS SELECT * FROM own.t; EXCHANGE TABLES own.t AND own.mine");
    assertThat(db.ann("SELECT tenant FROM own.top")).isEqualTo("a");
  }

  /** No statement connects to the other server. */
  @Test
  void aViewThatAShardCouldReadIsChecked() {
    db.clusters(
        Cluster.of(
            "c",
            Cluster.Shard.of(Cluster.Replica.thisEngine(), Cluster.Replica.at("127.0.0.1", 1))));
    db.ann("CREATE VIEW own.unread" + ROWS);
    db.admin("CREATE TABLE d.top AS d.t ENGINE = Distributed(c, own, t)");
    refused("CREATE OR REPLACE VIEW own.t" + ROWS);
    db.admin("GRANT REMOTE ON *.* TO ann");
    refused("CREATE VIEW own.v" + ROWS, "RENAME TABLE own.mine TO own.v");
    db.annFails(ErrorCode.ACCESS_DENIED, "CREATE VIEW own.v AS SELECT name FROM system.tables");
    db.ann(
        "CREATE VIEW own.v AS SELECT * FROM own.t; CREATE VIEW own.w DEFINER = CURRENT_USER"
            + ROWS);
  }
}
