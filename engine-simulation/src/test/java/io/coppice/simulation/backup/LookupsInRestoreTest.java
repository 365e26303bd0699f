package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A RESTORE brings the table t, the dictionary y and its source z, on two replicas. */
@Tag("extended")
class LookupsInRestoreTest {
  private static final String REPLICATED = "ENGINE = ReplicatedMergeTree('/z', '{replica}')";
  private static final String UPDATE = "UPDATE v = dictGet('d.y', 'v', k) WHERE 1";
  private static final String RESTORE_HERE = "RESTORE DATABASE d FROM Disk('b', 'one') SETTINGS ";

  private final BackupWorld cluster =
      new BackupWorld(Seeds.seed(), new SimDisk(0), session -> session, 2);
  private final SimReplica first = cluster.first();
  private final SimReplica last = cluster.last();

  @AfterEach
  void close() {
    cluster.close();
  }

  /** The last change of t is pending in the backup. */
  private void backUpAndDrop(String source, String... changes) {
    create(source, changes);
    backUpAndDrop();
  }

  private void create(String source, String... changes) {
    for (SimReplica machine : cluster.machines) {
      Stream.of(
              "CREATE DATABASE d",
              "CREATE TABLE d.j (k UInt64, v UInt64) ENGINE = Join(ANY, LEFT, k)",
              "INSERT INTO d.j VALUES (1, 7)",
              "CREATE TABLE d.z " + source + " ORDER BY k",
              "INSERT INTO d.z VALUES (1, 7)",
              "CREATE DICTIONARY d.y (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 'z')) LAYOUT(HASHED()) LIFETIME(0)",
              "CREATE TABLE d.t (k UInt64, v UInt64) ORDER BY k",
              "INSERT INTO d.t VALUES (1, 0)",
              "SYSTEM STOP MERGES d.t")
          .forEach(machine::sql);
      Stream.of(changes)
          .forEach(one -> machine.sql("ALTER TABLE d.t " + one + " SETTINGS mutations_sync = 0"));
    }
  }

  private void backUpAndDrop() {
    first.sql(BackupWorld.BACKUP);
    first.sql("DROP DATABASE d ON CLUSTER grid SYNC");
  }

  /** The RESTORE refused its own mutation, because the source's RESTORE was unfinished. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        UPDATE,
        "UPDATE v = joinGet('d.j', 'v', k) WHERE 1",
        "ADD COLUMN w UInt64 DEFAULT dictGet('d.y', 'v', k); UPDATE v = w WHERE 1"
      })
  void aPendingMutationLooksUpRestoredRows(String changes) {
    backUpAndDrop("(k UInt64, v UInt64)", changes.split("; ", -1));
    first.sql("RESTORE DATABASE d FROM Disk('b', 'one')");
    assertThat(first.sql("SELECT v FROM d.t")).containsExactly("7");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "(k UInt64, v UInt64) " + REPLICATED,
        "(k UInt64, v UInt64 DEFAULT joinGet('d.j', 'v', k))"
      })
  void eachHostWaitsForTheSource(String source) {
    backUpAndDrop(source, UPDATE);
    first.sql(BackupWorld.RESTORE);
    cluster.machines.forEach(one -> assertThat(one.sql("SELECT v FROM d.t")).containsExactly("7"));
  }

  /** The source came last. That failed, or gave the dictionary's default in tables that existed. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void theSourceHasAPendingLookupToo(boolean replicated, boolean existing) {
    create("(k UInt64, v UInt64) " + (replicated ? REPLICATED : ""), UPDATE);
    first.sql("SYSTEM STOP MERGES ON CLUSTER grid d.z");
    for (SimReplica machine : replicated ? List.of(first) : cluster.machines) {
      machine.sql(
          "ALTER TABLE d.z UPDATE v = joinGet('d.j', 'v', k) + 1 WHERE 1 SETTINGS mutations_sync = 0, allow_nondeterministic_mutations = 1");
    }
    backUpAndDrop();
    if (existing) {
      first.sql(BackupWorld.RESTORE + " SETTINGS structure_only = 1");
    }
    first.sql(BackupWorld.RESTORE + " SETTINGS allow_non_empty_tables = " + (existing ? 1 : 0));
    cluster.machines.forEach(one -> assertThat(one.sql("SELECT v FROM d.t")).containsExactly("8"));
  }

  /** The mutation found no key in the dictionary, and deleted all rows. */
  @Test
  void aMutationThatLooksUpItsOwnTableIsRefused() {
    create("(k UInt64, v UInt64)");
    first.sql(
        "CREATE DICTIONARY d.x (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' TABLE 't')) LAYOUT(HASHED()) LIFETIME(0)");
    first.sql("ALTER TABLE d.t DELETE WHERE NOT dictHas('d.x', k) SETTINGS mutations_sync = 0");
    backUpAndDrop();
    String restore = "RESTORE DATABASE d FROM Disk('b', 'one') SETTINGS ";
    first.sql(restore + "structure_only = 1");
    assertThatThrownBy(() -> first.sql(restore + "allow_non_empty_tables = 1"))
        .hasMessageContaining("own rows");
    first.sql(restore + "coppice_skip_mutations = 1");
    assertThat(first.sql("SELECT k FROM d.t")).containsExactly("1");
  }

  /** The mutation stored the defaults of the empty dictionary. */
  @Test
  void aDictionaryThatWasLoadedBeforeIsLoadedAgain() {
    backUpAndDrop("(k UInt64, v UInt64) " + REPLICATED, UPDATE);
    first.sql(BackupWorld.RESTORE + " SETTINGS structure_only = 1");
    cluster.machines.forEach(one -> one.sql("SELECT dictGet('d.y', 'v', 1)"));
    first.sql(BackupWorld.RESTORE);
    cluster.machines.forEach(one -> assertThat(one.sql("SELECT v FROM d.t")).containsExactly("7"));
  }

  private void createDictionary(String source) {
    first.sql(
        "CREATE DICTIONARY d.x (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(DB 'd' %s)) LAYOUT(HASHED()) LIFETIME(0)"
            .formatted(source));
  }

  /** The mutation stored the defaults of the empty dictionary. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "TABLE d.m (k UInt64, v UInt64) ENGINE = Merge('d', '^z')",
        "TABLE d.m (k UInt64, v UInt64) ENGINE = Merge(REGEXP('^d$'), '^z')",
        "VIEW d.m AS SELECT k, v FROM merge('d', '^z')"
      })
  void aSourceIsFoundBehindMerge(String merge) {
    create("(k UInt64, v UInt64)");
    first.sql("CREATE " + merge);
    createDictionary("TABLE 'm'");
    first.sql(
        "ALTER TABLE d.t UPDATE v = dictGet('d.x', 'v', k) WHERE 1 SETTINGS mutations_sync = 0");
    first.sql("SYSTEM STOP MERGES d.z");
    first.sql(
        "ALTER TABLE d.z UPDATE v = joinGet('d.j', 'v', k) + 1 WHERE 1 SETTINGS mutations_sync = 0");
    backUpAndDrop();
    first.sql(RESTORE_HERE + "structure_only = 1");
    first.sql("SELECT dictGet('d.x', 'v', 1)");
    first.sql(RESTORE_HERE + "allow_non_empty_tables = 1");
    assertThat(first.sql("SELECT v FROM d.t")).containsExactly("8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"TABLE 'm'", "QUERY 'SELECT k, v FROM merge(''d'', ''^t'')'"})
  void aLookupOfOwnRowsIsFoundBehindMerge(String source) {
    create("(k UInt64, v UInt64)");
    first.sql("CREATE TABLE d.m (k UInt64, v UInt64) ENGINE = Merge('d', '^t')");
    createDictionary(source);
    first.sql("ALTER TABLE d.t DELETE WHERE NOT dictHas('d.x', k) SETTINGS mutations_sync = 0");
    backUpAndDrop();
    first.sql(RESTORE_HERE + "structure_only = 1");
    assertThatThrownBy(() -> first.sql(RESTORE_HERE + "allow_non_empty_tables = 1"))
        .hasMessageContaining("own rows");
  }

  @ParameterizedTest
  @CsvSource({"true, false", "true, true", "false, false"})
  void aDefaultThatLooksUpOwnRowsIsRefusedIfItIsComputed(boolean used, boolean stored) {
    create("(k UInt64, v UInt64)");
    createDictionary("TABLE 't'");
    first.sql("ALTER TABLE d.t ADD COLUMN w UInt64 DEFAULT dictHas('d.x', k)");
    if (stored) {
      first.sql("ALTER TABLE d.t DROP PART 'all_1_1_0'");
      first.sql("INSERT INTO d.t VALUES (1, 0, 1)");
    }
    first.sql(
        "ALTER TABLE d.t UPDATE v = %s WHERE 1 SETTINGS mutations_sync = 0"
            .formatted(used ? "w" : "1"));
    backUpAndDrop();
    first.sql(RESTORE_HERE + "structure_only = 1");
    String restore = RESTORE_HERE + "allow_non_empty_tables = 1";
    if (used && !stored) {
      assertThatThrownBy(() -> first.sql(restore)).hasMessageContaining("own rows");
    } else {
      first.sql(restore);
      assertThat(first.sql("SELECT v FROM d.t")).containsExactly("1");
    }
  }

  @Test
  void anUpdatedMaterializedColumnThatLooksUpOwnRowsIsRefused() {
    create("(k UInt64, v UInt64)");
    createDictionary("TABLE 't'");
    first.sql("ALTER TABLE d.t ADD COLUMN w UInt64 MATERIALIZED dictHas('d.x', v)");
    first.sql("ALTER TABLE d.t UPDATE v = 1 WHERE 1 SETTINGS mutations_sync = 0");
    backUpAndDrop();
    first.sql(RESTORE_HERE + "structure_only = 1");
    assertThatThrownBy(() -> first.sql(RESTORE_HERE + "allow_non_empty_tables = 1"))
        .hasMessageContaining("own rows");
  }

  /** The view has rows of its own, so it does not matter that they came from t. */
  @ParameterizedTest
  @ValueSource(strings = {"TO d.z", "ENGINE = MergeTree ORDER BY k"})
  void aMutationLooksUpAMaterializedViewOfItsTable(String target) {
    create("(k UInt64, v UInt64)");
    first.sql("CREATE MATERIALIZED VIEW d.m " + target + " AS SELECT k, v FROM d.t");
    first.sql("INSERT INTO d.m VALUES (1, 7)");
    createDictionary("TABLE 'm'");
    first.sql(
        "ALTER TABLE d.t UPDATE v = dictGet('d.x', 'v', k) WHERE 1 SETTINGS mutations_sync = 0");
    backUpAndDrop();
    first.sql("RESTORE DATABASE d FROM Disk('b', 'one')");
    assertThat(first.sql("SELECT v FROM d.t")).containsExactly("7");
  }

  @Test
  void aResumedRunLooksUpTheRowsOfTheFirst() {
    backUpAndDrop("(k UInt64, v UInt64) " + REPLICATED, UPDATE, "DELETE WHERE throwIf(v != 7)");
    cluster.machines.forEach(
        one ->
            one.ensemble()
                .afterNext(SimEnsemble.touching("/parts/all_"), () -> one.disk().crash()));
    assertThatThrownBy(() -> first.sql(BackupWorld.RESTORE));
    cluster.restart();
    cluster.requireQuiet("after the crash");
    cluster.world.run(Duration.ofMinutes(1));
    cluster.restart();
    first.sql(BackupWorld.RESTORE);
    cluster.machines.forEach(one -> assertThat(one.sql("SELECT v FROM d.t")).containsExactly("7"));
  }

  /** The first host ended the record of both, and the other's dictionary stayed empty. */
  @Test
  void aHostThatStillFetchesLoadsNoDictionary() {
    backUpAndDrop("(k UInt64, v UInt64) " + REPLICATED);
    first.sql(BackupWorld.RESTORE + " SETTINGS structure_only = 1");
    first.sql("SYSTEM STOP FETCHES ON CLUSTER grid d.z");
    first.sql(BackupWorld.RESTORE + " ASYNC");
    cluster.world.run(Duration.ofSeconds(20));
    String lookUp = "SELECT dictGet('d.y', 'v', 1)";
    SimReplica behind = first.sql("SELECT k FROM d.z").isEmpty() ? first : last;
    assertThatThrownBy(() -> behind.sql(lookUp)).hasMessageContaining("RESTORE was unfinished");
    cluster.machines.forEach(one -> one.sql("SYSTEM START FETCHES d.z"));
    cluster.requireQuiet("after the fetch");
    assertThat(behind.sql(lookUp)).containsExactly("7");
  }
}
