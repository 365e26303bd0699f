package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.query.Session;
import io.coppice.query.fixture.TieredWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A commit repeats the merges of its rewritten parts, and must bring back no row that they took. A
 * patch needs that only where merges fold rows.
 */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class RepeatedMergesTest {
  private static final String TABLE = "CREATE TABLE t (k Int32, d Date, x Int8) ORDER BY k TTL d";
  private static final String ROWS =
      "INSERT INTO t VALUES (1, '2030-01-02', 0), (2, '2090-01-01', 0)";
  private static final String CLEANUP =
      " SETTINGS allow_experimental_replacing_merge_with_cleanup = 1, min_age_to_force_merge_seconds = 60,"
          + " min_age_to_force_merge_on_partition_only = 1, enable_replacing_merge_with_cleanup_for_min_age_to_force_merge = 1";
  private static final String UPDATE = "ALTER TABLE t UPDATE x = 1 WHERE k = 2";
  private static final String MERGE = "OPTIMIZE TABLE t FINAL";
  private static final String READ = "SELECT arraySort(groupArray((k, x))) FROM t";

  private final TieredWorld world = new TieredWorld(Seeds.seed());
  private final Session own = new Session(world.engine);

  private final boolean patches;
  private final SmallThresholds changes;

  /** Some tests act at a step of a merge on the disk. */
  private final SmallThresholds parts = SmallThresholds.logging(false);

  RepeatedMergesTest(boolean patches) {
    this.patches = patches;
    this.changes = SmallThresholds.patching(patches);
  }

  @AfterEach
  void close() {
    try (parts;
        changes) {
      world.close();
    }
  }

  private void begin(String change) throws IOException {
    world.time.advance(Duration.ofDays(2));
    own.update("BEGIN");
    own.update(change);
  }

  private void commitConflicts() {
    assertThatThrownBy(() -> own.update("COMMIT"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.SERIALIZATION_ERROR));
  }

  /** A patch leaves the result of the merge as it is. */
  private void commitConflictsUnlessPatched() throws IOException {
    if (patches) {
      own.update("COMMIT");
    } else {
      commitConflicts();
    }
    assertThat(world.sql("SELECT x FROM t WHERE k = 2")).isEqualTo(patches ? "1" : "0");
  }

  /** Regression: the deletion mark came back, and hid the later insert. */
  @Test
  void aBackgroundCleanupConflicts() throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, v Int32, gone UInt8, x Int8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY k"
            + CLEANUP,
        "INSERT INTO t VALUES (1, 1, 0, 0), (2, 1, 0, 0)",
        "INSERT INTO t VALUES (1, 5, 1, 0)");
    begin(UPDATE);
    world.engine.runBackgroundWork();
    assertThat(world.sql("INSERT INTO t VALUES (1, 1, 0, 7)", READ + " FINAL"))
        .isEqualTo("[(1,7),(2,0)]");
    commitConflicts();
    begin(UPDATE);
    own.update("COMMIT");
    assertThat(world.sql(READ + " FINAL")).isEqualTo("[(1,7),(2,1)]");
  }

  /** Regression: only the deleted part told that the TTL was due. */
  @Test
  void aTtlIsRepeatedWhateverThePartsTell() throws IOException {
    world.sql(
        TABLE + " + INTERVAL 10 YEAR",
        ROWS,
        "ALTER TABLE t MODIFY TTL d SETTINGS materialize_ttl_after_modify = 0",
        "INSERT INTO t VALUES (3, '2030-01-02', 0)");
    begin("DELETE FROM t WHERE k = 3");
    assertThat(world.sql(MERGE, READ)).isEqualTo("[(2,0)]");
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(2,0)]");
  }

  /** Regression: a patch took the empty result of the merge for a drop, and was refused. */
  @Test
  void aChangeOfAPartThatExpiresWholeCommits() throws IOException {
    world.sql(TABLE, "INSERT INTO t VALUES (2, '2030-01-02', 0)");
    begin(UPDATE);
    assertThat(world.sql(MERGE, READ)).isEqualTo("[]");
    own.update(UPDATE);
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[]");
  }

  @Test
  void aTtlThatIsStoppedAfterItsMergeConflicts() throws IOException {
    world.sql(TABLE, ROWS);
    begin(UPDATE);
    world.sql(MERGE, "SYSTEM STOP TTL MERGES t", MERGE);
    commitConflictsUnlessPatched();
    assertThat(world.sql("SELECT k FROM t")).isEqualTo("2");
  }

  @Test
  void aTtlThatIsStoppedBeforeTheMergeKeepsItsRows() throws IOException {
    world.sql(TABLE, ROWS, "SYSTEM STOP TTL MERGES t");
    begin(UPDATE);
    world.sql(MERGE);
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(1,0),(2,1)]");
  }

  @Test
  void aTtlThatIsRemovedAfterItsMergeConflicts() throws IOException {
    world.sql(TABLE, ROWS);
    begin(UPDATE);
    world.sql(MERGE, "ALTER TABLE t REMOVE TTL");
    commitConflicts();
    assertThat(world.sql(READ)).isEqualTo("[(2,0)]");
  }

  /** The merge is older than the ALTER, so it begins again after the snapshot. */
  @Test
  void aTtlThatIsRemovedDuringItsMergeKeepsItsRows() throws IOException {
    world.sql(TABLE, ROWS);
    world.time.advance(Duration.ofDays(2));
    beginDuringNextMerge("ALTER TABLE t REMOVE TTL");
    assertThat(world.sql(MERGE, READ)).isEqualTo("[(1,0),(2,0)]");
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(1,0),(2,1)]");
  }

  private void beginDuringNextMerge(String alter) {
    world.faultyData.runAt(
        world.faultyData.operationCount() + 3,
        () -> {
          try {
            world.sql(alter);
            begin(UPDATE);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  /** Regression: the expired row was summed with the live one, and took it along or came back. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rowsExpireBeforeALaterMergeSumsThem(boolean expiredFirst) throws IOException {
    String expired = "INSERT INTO t VALUES (1, '2030-01-02', 5), (2, '2090-01-01', 7)";
    String live = "INSERT INTO t VALUES (1, '2090-01-01', 3)";
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int8) ENGINE = SummingMergeTree ORDER BY k TTL d",
        expiredFirst ? expired : live,
        expiredFirst ? live : expired);
    begin(UPDATE);
    world.engine.runBackgroundWork();
    assertThat(world.sql(MERGE, READ)).isEqualTo("[(1,3),(2,7)]");
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(1,3),(2,1)]");
  }

  /** Regression: one merge of all three parts keeps a row that two merges had cancelled. */
  @Test
  void rowsCollapseInTheSameSteps() throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, x Int8, s Int8) ENGINE = CollapsingMergeTree(s) ORDER BY k SETTINGS max_parts_to_merge_at_once = 2",
        "INSERT INTO t VALUES (1, 5, 1)",
        "INSERT INTO t VALUES (1, 5, 1)",
        "INSERT INTO t VALUES (1, 5, -1), (2, 7, 1), (3, 7, 1), (4, 3, 1)");
    begin(UPDATE);
    assertThat(world.sql("OPTIMIZE TABLE t", MERGE, READ)).isEqualTo("[(2,7),(3,7),(4,3)]");
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(2,1),(3,7),(4,3)]");
  }

  /** Regression: the commit replaced the values that the merge had stored. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "ADD COLUMN c UUID DEFAULT generateUUIDv4()",
        "ADD COLUMN c DateTime DEFAULT now()",
        "ADD COLUMN c UInt64 DEFAULT rand64() TTL d"
      })
  void aVaryingDefaultThatAMergeHasStoredConflicts(String alter) throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int8) ORDER BY k", ROWS, "ALTER TABLE t " + alter);
    begin(UPDATE);
    String read = "SELECT c FROM t ORDER BY k";
    String stored = world.sql(MERGE, read);
    world.time.advance(Duration.ofSeconds(5));
    commitConflictsUnlessPatched();
    assertThat(world.sql(read)).isEqualTo(stored);
  }

  @ParameterizedTest
  @CsvSource({"rand64(), true", "now(), false"})
  void aColumnsTtlKeepsTheValuesThatItHasStored(String value, boolean conflicts)
      throws IOException {
    String read = "SELECT c FROM t WHERE k = 1";
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int8, c UInt64 DEFAULT " + value + " TTL d) ORDER BY k",
        ROWS.replace("t VALUES", "t (k, d, x) VALUES"));
    begin(UPDATE);
    String stored = world.sql(MERGE, read);
    world.time.advance(Duration.ofSeconds(5));
    if (conflicts) {
      commitConflictsUnlessPatched();
    } else {
      own.update("COMMIT");
    }
    assertThat(world.sql(read)).isEqualTo(stored);
  }

  @ParameterizedTest
  @CsvSource({
    "MergeTree, MODIFY COLUMN c DEFAULT 2, false", // the merge begins again
    "SummingMergeTree, ADD COLUMN e Int8 DEFAULT 1, true",
    "MergeTree, ADD COLUMN e Int8 DEFAULT 1, false"
  })
  void anAlterDuringAMergeConflictsIfItGivesOtherValues(
      String engine, String alter, boolean conflicts) throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int8) ENGINE = " + engine + " ORDER BY k",
        "INSERT INTO t VALUES (1, '2030-01-02', 2)",
        "INSERT INTO t VALUES (1, '2030-01-02', 1), (2, '2090-01-01', 3)",
        "ALTER TABLE t ADD COLUMN c Int8 DEFAULT 1");
    beginDuringNextMerge("ALTER TABLE t " + alter);
    world.sql(MERGE);
    if (conflicts && patches) { // the merge begins again, because it has stored no row ids
      String read = "SELECT k, c, e FROM t ORDER BY k";
      String merged = world.sql(read);
      own.update("COMMIT");
      assertThat(world.sql(read)).isEqualTo(merged);
      assertThat(world.sql(READ)).isEqualTo("[(1,3),(2,1)]");
    } else if (conflicts) {
      commitConflicts();
    } else {
      own.update("COMMIT");
      assertThat(world.sql("SELECT DISTINCT c FROM t")).isEqualTo(alter.endsWith("2") ? "2" : "1");
    }
  }

  @Test
  void aCleanupOfATableWithoutDeletionMarksDoesNotConflict() throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, d Date, x Int8) ENGINE = ReplacingMergeTree ORDER BY k" + CLEANUP,
        ROWS,
        "INSERT INTO t VALUES (1, '2030-01-02', 4)");
    begin(UPDATE);
    world.engine.runBackgroundWork();
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(1,4),(2,1)]");
  }
}
