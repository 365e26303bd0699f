package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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

/** A commit repeats the merges of its changed parts, and must bring back no row that they took. */
class RepeatedMergesTest {
  private static final String TABLE = "CREATE TABLE t (k Int32, d Date, x Int8) ORDER BY k TTL d";
  private static final String ROWS =
      "INSERT INTO t VALUES (1, '2030-01-02', 0), (2, '2090-01-01', 0)";
  private static final String UPDATE = "ALTER TABLE t UPDATE x = 1 WHERE k = 2";
  private static final String MERGE = "OPTIMIZE TABLE t FINAL";
  private static final String READ = "SELECT arraySort(groupArray((k, x))) FROM t";

  private final TieredWorld world = new TieredWorld(Seeds.seed());
  private final Session own = new Session(world.engine);

  @AfterEach
  void close() {
    world.close();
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

  /** Regression: the deletion mark came back, and hid the later insert. */
  @Test
  void aBackgroundCleanupConflicts() throws IOException {
    world.sql(
        "CREATE TABLE t (k Int32, v Int32, gone UInt8, x Int8) ENGINE = ReplacingMergeTree(v, gone) ORDER BY k"
            + " SETTINGS allow_experimental_replacing_merge_with_cleanup = 1, min_age_to_force_merge_seconds = 60,"
            + " min_age_to_force_merge_on_partition_only = 1, enable_replacing_merge_with_cleanup_for_min_age_to_force_merge = 1",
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

  @Test
  void aTtlThatIsStoppedAfterItsMergeConflicts() throws IOException {
    world.sql(TABLE, ROWS);
    begin(UPDATE);
    world.sql(MERGE, "SYSTEM STOP TTL MERGES t", MERGE);
    commitConflicts();
    assertThat(world.sql(READ)).isEqualTo("[(2,0)]");
  }

  @Test
  void aTtlThatIsStoppedBeforeTheMergeKeepsItsRows() throws IOException {
    world.sql(TABLE, ROWS, "SYSTEM STOP TTL MERGES t");
    begin(UPDATE);
    world.sql(MERGE);
    own.update("COMMIT");
    assertThat(world.sql(READ)).isEqualTo("[(1,0),(2,1)]");
  }

  /** The merge is older than the ALTER, and ends after the snapshot. */
  @Test
  void aTtlThatIsRemovedDuringItsMergeConflicts() throws IOException {
    world.sql(TABLE, ROWS);
    world.time.advance(Duration.ofDays(2));
    world.faultyData.runAt(
        world.faultyData.operationCount() + 3,
        () -> {
          try {
            world.sql("ALTER TABLE t REMOVE TTL");
            begin(UPDATE);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    assertThat(world.sql(MERGE, READ)).isEqualTo("[(2,0)]");
    commitConflicts();
    assertThat(world.sql(READ)).isEqualTo("[(2,0)]");
  }
}
