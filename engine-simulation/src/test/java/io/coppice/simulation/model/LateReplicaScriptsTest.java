package io.coppice.simulation.model;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts in which a replica misses statements, in the forms that random ones seldom have. */
@Tag("simulation")
@Tag("extended")
class LateReplicaScriptsTest {
  private static final String TABLE =
      """
      replicated tables on 2 machines, seed 1
      a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY k % 2 ORDER BY k SETTINGS min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = 2, cleanup_delay_period = 1
      """;

  /** The lines before b goes offline, those before the DETACH, and those after it. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "b> INSERT INTO t (k, v, s, a) VALUES (5, 8, 1, 1)||",
        "b> OPTIMIZE TABLE t FINAL||",
        "||a> ALTER TABLE t RENAME COLUMN a TO n SETTINGS alter_sync = 0, mutations_sync = 0",
        "||a> ALTER TABLE t DELETE WHERE 1 SETTINGS alter_sync = 0, mutations_sync = 0",
        "|a> ALTER TABLE t DROP PARTITION 1|",
        "|a> INSERT INTO t (k, v, s, a) VALUES (5, 8, 1, 1)|"
      })
  void aCloneDetachesThePartsThatOnlyItHad(String lines) {
    String[] parts = lines.split("\\|", -1);
    Search.requirePasses(
        TABLE
            + """
            a> INSERT INTO t (k, v, s, a) VALUES (3, 7, 1, 4)
            a> @finish all work
            a> SYSTEM STOP FETCHES
            b> INSERT INTO t (k, v, s, a) VALUES (1, 1, 1, 5)
            %s
            b> @go offline
            %s
            a> ALTER TABLE t DETACH PARTITION 1
            %s
            a> INSERT INTO t (k, v, s) VALUES (2, 2, 1)
            a> INSERT INTO t (k, v, s) VALUES (4, 3, 1)
            a> INSERT INTO t (k, v, s) VALUES (6, 4, 1)
            a> @wait 150 s
            a> @finish all work
            b> ALTER TABLE t ATTACH PARTITION 1
            a> ALTER TABLE t ATTACH PARTITION 1
            b> ALTER TABLE t ATTACH PARTITION 1
            """
                .formatted(parts[0], parts[1], parts[2])
                .replaceAll("\n+", "\n"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8})
  void queuedRowsComeBeforeOrAfterAStatementIfTheirSessionIsLost(int request) {
    Search.requirePasses(
        TABLE
            + """
            b> INSERT INTO t (k, v, s) SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 600000 VALUES (0, 5, 3), (1, 6, 3)
            b> @fail request %s by LOSE_REPLY
            a> ALTER TABLE t UPDATE a = 4 WHERE 1
            a> ALTER TABLE t DELETE WHERE k = 1
            """
                .formatted(request));
  }
}
