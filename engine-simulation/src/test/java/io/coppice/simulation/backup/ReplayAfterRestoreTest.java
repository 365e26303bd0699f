package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.SimReplica;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Inserts that came after a backup are sent again after its restore. */
@Tag("extended")
class ReplayAfterRestoreTest {
  private static final String CREATE =
      "CREATE TABLE t (k Int32) ENGINE = %s ORDER BY k SETTINGS non_replicated_deduplication_window = 100";
  private static final String BACKUP = "BACKUP TABLE t TO Disk('b', 'x')";
  private static final String RESTORE = "RESTORE TABLE t FROM Disk('b', 'x')";
  private static final String BESIDE_ROWS = " SETTINGS allow_non_empty_tables = 1";
  private static final String FORCE = "coppice_allow_lagging_tables = 1";
  private static final String DELETE = "DELETE FROM t WHERE k > 0";
  private static final String LATER = "INSERT INTO t VALUES (2)";

  private static List<String> rowsAfter(String... statements) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 1)) {
      for (String sql : statements) {
        world.first().sql(sql);
      }
      return world.first().sql("SELECT k FROM t ORDER BY k");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/t', 'r')"})
  void aBackupWithoutPartsForgetsOnlyTheIdsOfAnEmptyTable(String engine) {
    assertThat(
            rowsAfter(
                CREATE.formatted(engine), BACKUP, LATER, DELETE, RESTORE, LATER, RESTORE, LATER))
        .containsExactly("2");
  }

  /** Regression: it waited for a day, and reset the positions of rows that it had yet to fetch. */
  @ParameterizedTest
  @CsvSource({
    "FETCHES, false",
    "FETCHES, true",
    "PULLING REPLICATION LOG, true",
    "REPLICATED SENDS, true"
  })
  void aLaggingReplicaKeepsTheIdsIfTheBackupHasNoParts(String stopped, boolean withProducer) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      String create = CREATE.formatted("ReplicatedMergeTree('/t', '{replica}')");
      SimReplica live = world.first();
      live.sql(create);
      live.sql(BACKUP);
      if (stopped.equals("REPLICATED SENDS")) {
        live.sql("SYSTEM STOP REPLICATED SENDS t");
      } else {
        world.last().sql(create);
        world.last().sql("SYSTEM STOP " + stopped + " t");
      }
      String produced =
          "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (1)";
      if (withProducer) {
        live.sql(produced);
      }
      live.sql(LATER);
      boolean exists = !stopped.equals("REPLICATED SENDS");
      if (exists) {
        assertRefused(world.last(), RESTORE);
      }
      assertThat(world.last().sql(RESTORE + (exists ? " SETTINGS " + FORCE : "")).get(0))
          .contains("RESTORED", "keeps its deduplication ids");
      live.sql(LATER);
      live.sql(produced);
      live.sql("INSERT INTO t VALUES (3)");
      assertThat(live.sql("SELECT k FROM t ORDER BY k")).containsExactly("1", "2", "3");
    }
  }

  /** Regression: the replica still had the deleted rows, so the replay was dropped in silence. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aReplicaThatLacksTheDeleteWaitsOrWarns(boolean withParts, boolean catchesUp) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      world.world.everywhere(CREATE.formatted("ReplicatedMergeTree('/t', '{replica}')"));
      SimReplica live = world.first();
      if (withParts) {
        live.sql("INSERT INTO t VALUES (1)");
      }
      live.sql(BACKUP);
      live.sql(LATER);
      world.world.settle();
      world.last().sql("SYSTEM STOP MERGES t");
      live.sql(DELETE + " SETTINGS lightweight_deletes_sync = 1");
      String sql = RESTORE + " SETTINGS allow_non_empty_tables = " + withParts;
      assertRefused(world.last(), sql);
      var restore =
          world.world.begin(() -> world.last().sql(sql + (catchesUp ? "" : ", " + FORCE)));
      world.world.run(Duration.ofSeconds(catchesUp ? 2 : 30));
      world.last().sql("SYSTEM START MERGES t");
      world.world.runUntil(Duration.ofMinutes(1), restore::done);
      assertThat(restore.join().get(0).contains("keeps its deduplication ids"))
          .isEqualTo(!catchesUp);
      if (catchesUp) {
        live.sql(LATER);
        assertThat(live.sql("SELECT k FROM t WHERE k > 1")).containsExactly("2");
      }
    }
  }

  /** Regression: only mutations were awaited, so the replay was dropped in silence. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "CollapsingMergeTree(%s, s) | FINAL | false",
        "CollapsingMergeTree(%s, s) | FINAL | true",
        "SummingMergeTree(%s, s) | FINAL | true",
        "ReplacingMergeTree(%s, d, gone) | FINAL CLEANUP | true",
        "MergeTree(%s) TTL d + 600 DELETE WHERE k > 0 | FINAL | true"
      })
  void aReplicaThatLacksTheEmptyingMergeWaitsOrWarns(String engine, String how, boolean catchesUp) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      world.world.everywhere(
          "CREATE TABLE t (k Int32, s Int8, gone UInt8 MATERIALIZED s < 0, d DateTime MATERIALIZED now()) ENGINE = Replicated%s ORDER BY k SETTINGS remove_empty_parts = 0, allow_experimental_replacing_merge_with_cleanup = 1"
              .formatted(engine.formatted("'/t', '{replica}'")));
      String insert =
          "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (2, 1)";
      SimReplica live = world.first();
      live.sql(BACKUP);
      world.world.everywhere("SYSTEM STOP MERGES t");
      live.sql(insert);
      live.sql("INSERT INTO t VALUES (2, -1)");
      world.world.run(Duration.ofMinutes(11));
      live.sql("SYSTEM START MERGES t");
      live.sql("OPTIMIZE TABLE t " + how + " SETTINGS alter_sync = 1");
      assertThat(live.sql("SELECT k FROM t")).isEmpty();
      assertRefused(world.last(), RESTORE);
      var restore =
          world.world.begin(
              () -> world.last().sql(RESTORE + (catchesUp ? "" : " SETTINGS " + FORCE)));
      world.world.run(Duration.ofSeconds(catchesUp ? 2 : 30));
      world.last().sql("SYSTEM START MERGES t");
      world.world.runUntil(Duration.ofMinutes(1), restore::done);
      assertThat(restore.join().get(0).contains("keeps its deduplication ids"))
          .isEqualTo(!catchesUp);
      if (catchesUp) {
        live.sql(insert);
        assertThat(live.sql("SELECT k FROM t")).containsExactly("2");
      }
    }
  }

  /** Regression: the table no longer had its TTL, so the merge was not awaited. */
  @Test
  void aReplicaWaitsForTheMergeOfARemovedTtl() {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      world.world.everywhere(
          "CREATE TABLE t (k Int32, d DateTime MATERIALIZED now()) ENGINE = ReplicatedMergeTree('/t', '{replica}') ORDER BY k TTL d + 60 WHERE k > 0 SETTINGS remove_empty_parts = 0");
      String insert =
          "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (2)";
      SimReplica live = world.first();
      live.sql(BACKUP);
      world.last().sql("SYSTEM STOP MERGES t");
      live.sql(insert);
      world.world.run(Duration.ofMinutes(2));
      live.sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 1");
      live.sql("ALTER TABLE t REMOVE TTL SETTINGS alter_sync = 2");
      assertThat(live.sql("SELECT k FROM t")).isEmpty();
      var restore = world.world.begin(() -> world.last().sql(RESTORE));
      world.world.run(Duration.ofSeconds(2));
      world.last().sql("SYSTEM START MERGES t");
      world.world.runUntil(Duration.ofMinutes(1), restore::done);
      assertThat(restore.join().get(0)).doesNotContain("keeps its deduplication ids");
      live.sql(insert);
      assertThat(live.sql("SELECT k FROM t")).containsExactly("2");
    }
  }

  /** Regression: a row between the two runs made the second keep the ids in silence. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theRunAfterACrashForgetsTheIdsOrWarns(boolean earlyInsert) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      SimReplica one = world.first();
      String produced =
          "INSERT INTO t SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (1)";
      world.world.everywhere(CREATE.formatted("ReplicatedMergeTree('/t', '{replica}')"));
      List.of(BACKUP, produced, LATER, DELETE).forEach(one::sql);
      one.ensemble()
          .afterNext(
              ops -> ops.stream().anyMatch(op -> op.path().contains("producer")),
              one.disk()::crash);
      assertThatThrownBy(() -> one.sql(RESTORE)).isInstanceOf(EngineException.class);
      world.world.run(Duration.ofMinutes(1));
      world.restart();
      if (earlyInsert) {
        world.last().sql(produced);
        assertThat(one.sql(RESTORE).get(0)).contains("RESTORED", "keeps its deduplication ids");
      } else {
        assertThat(one.sql(RESTORE).get(0)).doesNotContain("keeps its deduplication ids");
        List.of(produced, LATER).forEach(one::sql);
        assertThat(one.sql("SELECT k FROM t ORDER BY k")).containsExactly("1", "2");
      }
    }
  }

  /** Regression: ids that had left the window stayed in the files. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLargerWindowRevivesNoForgottenIds(boolean truncating) {
    String window = "ALTER TABLE t MODIFY SETTING non_replicated_deduplication_window = ";
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 1)) {
      SimReplica one = world.first();
      List.of(CREATE.formatted("MergeTree"), window + 2, BACKUP).forEach(one::sql);
      List.of(insert(1), insert(2), insert(3)).forEach(one::sql);
      (truncating ? List.of("TRUNCATE TABLE t") : List.of(DELETE, RESTORE)).forEach(one::sql);
      one.crash();
      world.restart();
      List.of(insert(9), window + 100).forEach(one::sql);
      one.crash();
      world.restart();
      List.of(insert(1), insert(2), insert(3), insert(9)).forEach(one::sql);
      assertThat(one.sql("SELECT k FROM t ORDER BY k")).containsExactly("1", "2", "3", "9");
    }
  }

  private static void assertRefused(SimReplica replica, String restore) {
    assertThatThrownBy(() -> replica.sql(restore))
        .hasMessageContaining(FORCE)
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_RESTORE_TABLE));
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/t', 'r')"})
  void aRefusedRestoreChangesNothing(String engine) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 1)) {
      SimReplica one = world.first();
      List.of(CREATE.formatted(engine), insert(1), BACKUP, LATER, "SYSTEM STOP MERGES t")
          .forEach(one::sql);
      one.sql("ALTER TABLE t DELETE WHERE k > 0 SETTINGS mutations_sync = 0");
      assertRefused(one, RESTORE + BESIDE_ROWS);
      assertRefused(one, RESTORE.replace("FROM", "ON CLUSTER grid FROM") + BESIDE_ROWS);
      List.of("SYSTEM START MERGES t", RESTORE + BESIDE_ROWS, LATER).forEach(one::sql);
      assertThat(one.sql("SELECT k FROM t ORDER BY k")).containsExactly("1", "2");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "MergeTree | 0 | DELETE",
        "MergeTree | 100 | UPDATE v = 2",
        "ReplicatedMergeTree('/t', 'r') | 0 | UPDATE v = 2"
      })
  void aMutationThatLeavesNoStaleIdsStopsNoRestore(String engine, String window, String command) {
    assertThat(
            rowsAfter(
                CREATE
                    .formatted(engine)
                    .replace("100", window)
                    .replace("k Int32", "k Int32, v Int32"),
                "INSERT INTO t VALUES (1, 1)",
                BACKUP,
                "SYSTEM STOP MERGES t",
                "ALTER TABLE t " + command + " WHERE k = 9 SETTINGS mutations_sync = 0",
                RESTORE + BESIDE_ROWS))
        .containsExactly("1", "1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/t', 'r')"})
  void aDeleteInAnotherPartitionStopsNoRestore(String engine) {
    assertThat(
            rowsAfter(
                CREATE.formatted(engine + " PARTITION BY k"),
                "INSERT INTO t VALUES (1), (2), (3)",
                BACKUP,
                "ALTER TABLE t DROP PARTITION 1",
                "SYSTEM STOP MERGES t",
                "ALTER TABLE t DELETE WHERE k = 3 SETTINGS mutations_sync = 0",
                restoreOf("1")))
        .contains("1", "2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "MergeTree(%s) TTL d + INTERVAL 1 YEAR | 100 | false",
        "SummingMergeTree(%s) | 100 | true",
        "SummingMergeTree(%s) | 0 | false"
      })
  void aMergeThatLeavesNoStaleIdsStopsNoRestore(String engine, int window, boolean otherPart) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 2)) {
      world.world.everywhere(
          "CREATE TABLE t (k Int32, d DateTime MATERIALIZED now()) ENGINE = Replicated%s ORDER BY k SETTINGS replicated_deduplication_window = %s"
              .formatted(engine.formatted("'/t', '{replica}'"), window));
      world.last().sql("SYSTEM STOP MERGES t");
      List.of(insert(1), BACKUP, LATER).forEach(world.first()::sql);
      world.world.run(Duration.ofSeconds(2));
      world.first().sql("OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 1");
      if (otherPart) {
        world.first().sql(insert(3));
      }
      world.last().sql(RESTORE + BESIDE_ROWS);
      assertThat(world.last().sql("SELECT k FROM t WHERE k = 1")).hasSize(2);
    }
  }

  @Test
  void aPartitionThatIsResumedAsTheWholeTableForgetsTheOtherIds() {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 1)) {
      SimReplica one = world.first();
      one.sql(
          CREATE.formatted("ReplicatedMergeTree('/t', 'r') PARTITION BY intDiv(k, 10)")
              + ", remove_empty_parts = 0");
      List.of(insert(11), insert(21), BACKUP, insert(0), insert(22), DELETE).forEach(one::sql);
      one.ensemble()
          .afterNext(
              ops -> ops.stream().anyMatch(op -> op.path().matches(".*/parts/1_[1-9].*")),
              one.disk()::crash);
      assertThatThrownBy(() -> one.sql(restoreOf("1"))).isInstanceOf(EngineException.class);
      world.world.run(Duration.ofMinutes(1));
      world.restart();
      assertThat(one.sql("SELECT k FROM t ORDER BY k")).containsExactly("0", "11");
      List.of(insert(12), RESTORE + BESIDE_ROWS, insert(0), insert(12), insert(22))
          .forEach(one::sql);
      assertThat(one.sql("SELECT k FROM t ORDER BY k"))
          .containsExactly("0", "11", "12", "21", "22");
    }
  }

  private static String insert(int k) {
    return "INSERT INTO t VALUES (%s)".formatted(k);
  }

  /** Regression: the replay was dropped in silence. */
  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aPlainTableFinishesItsDeleteOrWarns(boolean withParts, boolean stopped) {
    try (BackupWorld world = new BackupWorld(1, new SimDisk(1), session -> session, 1)) {
      SimReplica one = world.first();
      one.sql(CREATE.formatted("MergeTree"));
      if (withParts) {
        one.sql(insert(1));
      }
      List.of(BACKUP, LATER).forEach(one::sql);
      if (stopped) {
        one.sql("SYSTEM STOP MERGES t");
      }
      one.sql(DELETE + " SETTINGS lightweight_deletes_sync = 0");
      if (stopped) {
        assertRefused(one, RESTORE + BESIDE_ROWS);
      }
      String answer = one.sql(RESTORE + BESIDE_ROWS + (stopped ? ", " + FORCE : "")).get(0);
      assertThat(answer.contains("keeps its deduplication ids")).isEqualTo(stopped);
      if (!stopped) {
        one.sql(LATER);
        one.sql("ALTER TABLE t DELETE WHERE k = 1 SETTINGS mutations_sync = 1");
        assertThat(one.sql("SELECT k FROM t")).containsExactly("2");
      }
    }
  }

  private static String restoreOf(String partitions) {
    return "RESTORE TABLE t PARTITIONS " + partitions + " FROM Disk('b', 'x')" + BESIDE_ROWS;
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "ReplicatedMergeTree('/t', 'r')"})
  void aNamedPartitionThatTheBackupLacksTakesThem(String engine) {
    assertThat(
            rowsAfter(
                CREATE.formatted(engine + " PARTITION BY k"),
                insert(1),
                BACKUP,
                insert(0),
                insert(2),
                insert(3),
                insert(4),
                DELETE,
                restoreOf("0, 1, 2"),
                restoreOf("3"),
                insert(0),
                insert(2),
                insert(3),
                insert(4)))
        .containsExactly("0", "1", "2", "3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "MergeTree",
        "ReplicatedMergeTree('/t', 'r')",
        "ReplacingMergeTree",
        "AggregatingMergeTree"
      })
  void onePartitionAtATime(String engine) {
    assertThat(
            rowsAfter(
                CREATE.formatted(engine + " PARTITION BY intDiv(k, 10)"),
                insert(1),
                insert(11),
                BACKUP,
                insert(2),
                insert(12),
                insert(21),
                DELETE,
                restoreOf("0"),
                restoreOf("1"),
                insert(2),
                insert(12),
                insert(21)))
        .containsExactly("1", "2", "11", "12", "21");
  }

  @ParameterizedTest
  @ValueSource(strings = {"SummingMergeTree", "ReplicatedSummingMergeTree('/t', 'r')"})
  void anotherPartitionKeepsTheIdsOfRowsThatCancelled(String engine) {
    String cancelling = "INSERT INTO t VALUES (2, -5)";
    assertThat(
            rowsAfter(
                CREATE.formatted(engine + " PARTITION BY k").replace("k Int32", "k Int32, v Int32"),
                "INSERT INTO t VALUES (1, 1), (2, 5)",
                cancelling,
                "OPTIMIZE TABLE t FINAL",
                BACKUP,
                "ALTER TABLE t DROP PARTITION 1",
                restoreOf("1"),
                cancelling))
        .containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", "SummingMergeTree", "ReplicatedMergeTree('/t', 'r')"})
  void aPartitionThatTheBackupLacksTakesThemBesideRows(String engine) {
    for (String first : List.of(insert(1), "SELECT 1")) {
      assertThat(
              rowsAfter(
                  CREATE.formatted(engine + " PARTITION BY k"),
                  first,
                  BACKUP,
                  insert(0),
                  LATER,
                  DELETE,
                  RESTORE + BESIDE_ROWS,
                  insert(0),
                  LATER,
                  "DELETE FROM t WHERE k = 1"))
          .containsExactly("0", "2");
    }
  }

  @Test
  void aBackupOfOtherPartitionsKeepsTheIdsOfRowsThatCancelled() {
    String cancelling = "INSERT INTO t VALUES (2, -5)";
    assertThat(
            rowsAfter(
                CREATE
                    .formatted("SummingMergeTree PARTITION BY k")
                    .replace("k Int32", "k Int32, v Int32"),
                "INSERT INTO t VALUES (0, 1), (1, 1), (2, 5)",
                cancelling,
                "OPTIMIZE TABLE t FINAL",
                "BACKUP TABLE t PARTITION 1 TO Disk('b', 'x')",
                "ALTER TABLE t DROP PARTITION 1",
                RESTORE + BESIDE_ROWS,
                cancelling))
        .containsExactly("0", "1");
  }

  @Test
  void aTableThatAPatchHasEmptiedTakesThem() {
    assertThat(
            rowsAfter(
                CREATE.formatted("MergeTree")
                    + ", enable_block_number_column = 1, enable_block_offset_column = 1",
                "INSERT INTO t VALUES (1)",
                BACKUP,
                LATER,
                DELETE + " SETTINGS lightweight_delete_mode = 'lightweight_update_force'",
                RESTORE,
                LATER))
        .containsExactly("1", "2");
  }

  @Test
  void theTargetOfAViewTakesThemWithoutAWindow() {
    assertThat(
            rowsAfter(
                "CREATE TABLE t (k Int32) ORDER BY k",
                "CREATE TABLE s (k Int32) ORDER BY k SETTINGS non_replicated_deduplication_window = 100",
                "CREATE MATERIALIZED VIEW v TO t AS SELECT k FROM s",
                "INSERT INTO s VALUES (1)",
                BACKUP,
                "INSERT INTO s VALUES (2)",
                DELETE,
                RESTORE,
                "INSERT INTO s VALUES (2)"))
        .containsExactly("1", "2");
  }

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
