package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.simulation.SimReplica;
import org.junit.jupiter.api.Test;

/** Inserts that came after a backup are sent again after its restore. */
class ReplayAfterRestoreTest {
  @Test
  void aTableWhoseRowsHadCancelledTakesThem() {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      SimReplica one = world.first();
      one.sql(
          "CREATE TABLE s (k Int32, v Int32) ENGINE = SummingMergeTree ORDER BY k SETTINGS non_replicated_deduplication_window = 100");
      one.sql("INSERT INTO s VALUES (0, 1)");
      one.sql("BACKUP TABLE s TO Disk('b', 'x')");
      one.sql("INSERT INTO s VALUES (0, -1)");
      one.sql("OPTIMIZE TABLE s FINAL");
      one.sql("RESTORE TABLE s FROM Disk('b', 'x')");
      one.sql("INSERT INTO s VALUES (0, -1)");
      assertThat(one.sql("SELECT sum(v) FROM s")).containsExactly("0");
    }
  }
}
