package io.coppice.query.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A RESTORE has filled a table, but not yet the list of its forbidden rows. */
@Tag("extended")
class FiltersDuringRestoreTest {
  private static final String RESTORE = "RESTORE ALL FROM Disk('b', 'all')";
  private static final String POLICY =
      "CREATE ROW POLICY p ON t USING k NOT IN (SELECT k FROM default.z) TO ann";

  private final SimDisk backups = new SimDisk(0);
  private Engine engine = open();

  private Engine open() {
    Engine opened =
        Engine.open(
            EngineConfig.on(new SimDisk(1))
                .withBackgroundThreads(0)
                .withClusters(Cluster.of("c", Cluster.Shard.of(Cluster.Replica.thisEngine()))));
    opened
        .backups()
        .configure(BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", backups)));
    return opened;
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String run(Session session, String... statements) throws IOException {
    String rows = "";
    for (String sql : String.join("; ", statements).split("; ", -1)) {
      rows = Texts.tsv(session, engine.allocator(), sql).strip();
    }
    return rows;
  }

  /** Regression: the filter read an empty list, and showed all rows. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        POLICY,
        "CREATE VIEW y AS SELECT k FROM z; CREATE ROW POLICY p ON t USING k NOT IN (SELECT k FROM default.y) TO ann",
        "CREATE DICTIONARY y (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(TABLE 'z')) LAYOUT(HASHED()) LIFETIME(0); CREATE ROW POLICY p ON t USING NOT dictHas('default.y', k) TO ann",
        "DROP TABLE z; CREATE TABLE z (k UInt64, v UInt8) ENGINE = Join(ANY, LEFT, k); INSERT INTO z VALUES (3, 1); CREATE ROW POLICY p ON t USING joinGet('default.z', 'v', k) = 0 TO ann",
        "CREATE USER bob; GRANT SELECT ON default.* TO bob; RENAME TABLE t TO s; CREATE VIEW t DEFINER = bob SQL SECURITY DEFINER AS SELECT k FROM s WHERE k NOT IN (SELECT k FROM z)"
      })
  void noFilterReadsATableThatIsNotFilledYet(String filter) throws IOException {
    backUp(filter);
    requireRefusedUntilFilled(RESTORE + " SETTINGS", filter.contains("DICTIONARY"));
  }

  @Test
  void norDoesAPolicyIfTheTablesStayInUse() throws IOException {
    backUp(POLICY);
    run(new Session(engine), RESTORE + " SETTINGS structure_only = 1");
    requireRefusedUntilFilled(RESTORE + " SETTINGS allow_non_empty_tables = 1,", false);
  }

  /** Regression: the policy read an empty list, and showed all rows. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "default.z",
        "'default', lower('Z')",
        "merge('default', '^z')",
        "view(SELECT k FROM default.z)"
      })
  void norDoesAPolicyThatReadsShards(String table) throws IOException {
    backUp(POLICY.replace("default.z", "cluster(c, " + table + ")"));
    String query = "SELECT arraySort(groupArray(k)) FROM t";
    Session owner = new Session(engine);
    assertThatThrownBy(() -> run(owner, RESTORE)).hasMessageContaining("pending mutations");
    Session ann = Session.of(engine, "ann", "secret");
    assertThatThrownBy(() -> run(ann, query)).hasMessageContaining("RESTORE was unfinished");
    run(owner, RESTORE + " SETTINGS coppice_skip_mutations = 1");
    assertThat(run(ann, query)).isEqualTo("[0,1,2,4]");
  }

  /** Regression: the view read an empty list, and its target kept the forbidden row. */
  @Test
  void norDoesAMaterializedView() throws IOException {
    backUp(
        "CREATE TABLE s (k UInt64) ORDER BY k; CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM s WHERE k NOT IN (SELECT k FROM z)");
    String insert = "INSERT INTO s VALUES (2), (3)";
    Session owner = new Session(engine);
    run(owner, RESTORE + " SETTINGS structure_only = 1");
    assertThatThrownBy(() -> run(owner, RESTORE)).hasMessageContaining("pending mutations");
    assertThatThrownBy(() -> run(owner, insert)).hasMessageContaining("RESTORE was unfinished");
    run(owner, RESTORE + " SETTINGS coppice_skip_mutations = 1");
    assertThat(run(owner, insert, "SELECT k FROM v")).isEqualTo("2");
  }

  @Test
  void aViewNeedsOnlyTheNewRowsOfItsSource() throws IOException {
    backUp("CREATE MATERIALIZED VIEW v ORDER BY k AS SELECT k FROM z");
    Session owner = new Session(engine);
    assertThatThrownBy(() -> run(owner, RESTORE)).hasMessageContaining("pending mutations");
    run(owner, "BEGIN");
    run(new Session(engine), RESTORE + " SETTINGS coppice_skip_mutations = 1");
    assertThat(run(owner, "INSERT INTO z VALUES (8)", "COMMIT", "SELECT k FROM v")).isEqualTo("8");
  }

  /** Regression: the snapshot's empty list counted as whole once its RESTORE was given up. */
  @ParameterizedTest
  @ValueSource(strings = {"", " SETTINGS allow_non_empty_tables = 1"})
  void norDoesATransactionThatOutlastsAnAbandonedRestore(String settings) throws IOException {
    backUp(POLICY);
    String query = "SELECT arraySort(groupArray(k)) FROM t";
    Session owner = new Session(engine);
    run(owner, RESTORE + " SETTINGS structure_only = 1");
    assertThatThrownBy(() -> run(owner, RESTORE + settings))
        .hasMessageContaining("pending mutations");
    Session ann = Session.of(engine, "ann", "secret");
    run(ann, "BEGIN");
    run(
        owner,
        "RESTORE TABLE z AS whole FROM Disk('b', 'all')",
        "EXCHANGE TABLES z AND whole",
        "SYSTEM ABANDON RESTORE");
    assertThatThrownBy(() -> run(ann, query)).hasMessageContaining("RESTORE was unfinished");
    assertThat(run(ann, "ROLLBACK", "BEGIN", query)).isEqualTo("[0,1,2,4]");
  }

  private void backUp(String filter) throws IOException {
    run(
        new Session(engine),
        "CREATE TABLE t ORDER BY k AS SELECT number AS k FROM numbers(5)",
        "CREATE TABLE u ORDER BY k AS SELECT 1 AS k",
        "CREATE TABLE z ORDER BY k AS SELECT toUInt64(3) AS k",
        "CREATE USER ann IDENTIFIED BY 'secret'",
        filter,
        "GRANT SELECT ON default.t TO ann",
        "SYSTEM STOP MERGES u",
        "ALTER TABLE u DELETE WHERE throwIf(k = 1) SETTINGS mutations_sync = 0",
        "BACKUP ALL TO Disk('b', 'all')");
    engine.close();
    engine = open();
  }

  private void requireRefusedUntilFilled(String restore, boolean byDictionary) throws IOException {
    String query = "SELECT arraySort(groupArray(k)) FROM t";
    Session owner = new Session(engine);
    assertThatThrownBy(() -> run(owner, restore + " coppice_skip_mutations = 0"))
        .hasMessageContaining("pending mutations");
    assertThat(run(owner, "SELECT count() FROM system.parts WHERE table = 'z'")).isEqualTo("0");

    Session ann = Session.of(engine, "ann", "secret");
    assertThatThrownBy(() -> run(ann, query)).hasMessageContaining("RESTORE was unfinished");
    run(ann, "BEGIN");
    run(owner, restore + " coppice_skip_mutations = 1");
    if (byDictionary) {
      assertThat(run(ann, query)).isEqualTo("[0,1,2,4]"); // a dictionary shows the present
    } else {
      assertThatThrownBy(() -> run(ann, query)).hasMessageContaining("RESTORE was unfinished");
    }
    assertThat(run(ann, "ROLLBACK", query)).isEqualTo("[0,1,2,4]");
  }
}
