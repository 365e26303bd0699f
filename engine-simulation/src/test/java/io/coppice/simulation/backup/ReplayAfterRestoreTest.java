package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.simulation.SimReplica;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Inserts that came after a backup are sent again after its restore. */
class ReplayAfterRestoreTest {
  static Stream<Arguments> cases() {
    return Stream.of("SummingMergeTree", "ReplicatedSummingMergeTree('/s', 'r')")
        .flatMap(
            engine ->
                Stream.of(
                        "OPTIMIZE TABLE s FINAL",
                        "DELETE FROM s WHERE k = 0",
                        "ALTER TABLE s DELETE WHERE k = 0")
                    .flatMap(
                        emptying ->
                            Stream.of(false, true)
                                .map(beside -> Arguments.of(engine, emptying, beside))));
  }

  @ParameterizedTest
  @MethodSource("cases")
  void anEmptiedPartitionTakesThem(String engine, String emptying, boolean besideRows) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      SimReplica one = world.first();
      one.sql(
          "CREATE TABLE s (k Int32, v Int32) ENGINE = "
              + engine
              + " PARTITION BY k ORDER BY k SETTINGS non_replicated_deduplication_window = 100");
      one.sql("INSERT INTO s VALUES (0, 1)");
      one.sql("BACKUP TABLE s TO Disk('b', 'x')");
      one.sql("INSERT INTO s VALUES (0, -1)");
      if (besideRows) {
        one.sql("INSERT INTO s VALUES (1, 10)");
      }
      one.sql(emptying);
      one.sql(
          "RESTORE TABLE s FROM Disk('b', 'x') SETTINGS allow_non_empty_tables = " + besideRows);
      one.sql("INSERT INTO s VALUES (1, 10)");
      one.sql("INSERT INTO s VALUES (0, -1)");
      assertThat(one.sql("SELECT sum(v) FROM s")).containsExactly("10");
    }
  }
}
