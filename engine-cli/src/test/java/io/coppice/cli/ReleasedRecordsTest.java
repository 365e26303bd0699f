package io.coppice.cli;

import static io.coppice.base.error.ErrorCode.ALL_REPLICAS_ARE_STALE;
import static io.coppice.base.error.ErrorCode.CANNOT_RESTORE_TABLE;
import static io.coppice.base.error.ErrorCode.DUPLICATE_DATA_PART;
import static io.coppice.base.error.ErrorCode.INCOMPATIBLE_COLUMNS;
import static io.coppice.base.error.ErrorCode.TABLE_IS_READ_ONLY;
import static io.coppice.base.error.ErrorCode.VIOLATED_CONSTRAINT;
import static io.coppice.cli.RecordsRecorder.intoBoth;
import static io.coppice.cli.RecordsRecorder.load;
import static io.coppice.cli.RecordsRecorder.sortedLoad;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import io.coppice.query.status.FindingKind;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The files and znodes of a release's transactions, claims, unique keys, restores and detached
 * parts keep their meaning, also where the work is unfinished. {@link RecordsRecorder} ran on the
 * classes of that release to write {@code records.tar.gz}, which is never made again by later code.
 * Its methods say what state each test finds.
 */
@ParameterizedClass
@EnumSource(
    names = {"R60FA973E", "BA281D02", "C3A5BEF4"},
    mode = EnumSource.Mode.EXCLUDE)
@Timeout(300)
class ReleasedRecordsTest {
  @TempDir static Path directory;
  private static Path root;
  private static Keeper keeper;

  @Parameter Release release;

  @BeforeParameterizedClassInvocation
  static void unpack(Release release) throws Exception {
    root = Files.createDirectory(directory.resolve(release.name()));
    release.unpack("records.tar.gz", root);
    keeper = Keeper.start(root.resolve("keeper"));
  }

  @AfterParameterizedClassInvocation
  static void stopTheKeeper() {
    keeper.close();
  }

  private static RecordedServer open(String name) throws IOException {
    return new RecordedServer(root, name, keeper, config -> config.withBackgroundThreads(0));
  }

  /** The sums of some tables in a read-only engine, which has only the files. */
  private static String sumsInFiles(String name, String... tables) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(root.resolve(name)).withReadOnly(true))) {
      return RecordedServer.sums(new Session(engine), tables);
    }
  }

  private static int unfinishedRestores(RecordedServer server) {
    return ServerStatus.findings(server.engine).get(FindingKind.UNFINISHED_RESTORES).size();
  }

  @Test
  void aTransactionInTheJournalIsFinishedAndAnOpenOneIsRolledBack() throws IOException {
    assertThat(sumsInFiles("journal", "t", "u", "changed")).isEqualTo("1 1 1003");
    try (RecordedServer server = open("journal")) {
      assertThat(server.sums("t", "u", "copy", "changed")).isEqualTo("11 11 11 1");
      server.commit(intoBoth("(1)"));
      server.commit(intoBoth("(10)"));
      assertThat(server.sums("t", "u", "copy")).as("after the retries").isEqualTo("11 11 11");
    }
  }

  @Test
  void anInsertThatItsViewLacksIsFinished() throws IOException {
    assertThat(sumsInFiles("views", "t", "copy")).isEqualTo("0 0");
    try (RecordedServer server = open("views")) {
      assertThat(server.sums("t", "copy")).isEqualTo("1 1");
    }
  }

  @Test
  void aPrimaryKeyStaysUnique() throws IOException {
    try (RecordedServer server = open("unique")) {
      server.refuses(VIOLATED_CONSTRAINT, "INSERT INTO t VALUES (1, 'a', 1)");
      server.refuses(VIOLATED_CONSTRAINT, "INSERT INTO t VALUES (4, 'a', 1)");
      server.run("INSERT INTO t VALUES (1, 'b', 1), (2, 'a', 1)");
      assertThat(server.sums("t")).isEqualTo("8");
    }
  }

  @Test
  void aTokenCountsOnceAndIsRefusedInAnotherSplit() throws IOException {
    try (RecordedServer server =
        new RecordedServer(root, "claims", keeper, RecordedServer.withShards(1))) {
      server.run("SYSTEM FLUSH DISTRIBUTED spooled", "SET distributed_foreground_insert = 1");
      for (String table :
          List.of(
              "plain",
              "replicated",
              "plain_staged",
              "replicated_staged",
              "by_key",
              "at_random",
              "spooled")) {
        assertThat(server.refuses(DUPLICATE_DATA_PART, load(table, 45))).contains("other sizes");
        server.run(load(table, 40));
        assertThat(server.value("SELECT (count(), sum(k)) FROM " + table))
            .as(table)
            .isEqualTo("(100,4950)");
      }
      assertThat(server.refuses(DUPLICATE_DATA_PART, sortedLoad("sorted", "number DESC")))
          .contains("other rows in its blocks");
      server.run(sortedLoad("sorted", "number"));
      assertThat(server.sums("sorted")).isEqualTo("4950");
      assertThat(server.refuses(DUPLICATE_DATA_PART, load("foreign", 45))).contains("other sizes");
      server.run(load("foreign", 40));
    }
    try (RecordedServer server =
        new RecordedServer(root, "claims", keeper, RecordedServer.withShards(2))) {
      server.run("SET distributed_foreground_insert = 1");
      for (String table : List.of("by_key", "at_random", "spooled", "foreign")) {
        assertThat(server.refuses(DUPLICATE_DATA_PART, load(table, 40))).contains("other shards");
      }
    }
  }

  @Test
  void aRestoreThatDiedAmongItsPartsAddsOnlyTheMissingOnes() throws IOException {
    String restore = "RESTORE DATABASE d FROM Disk('backups', 'backup')";
    try (RecordedServer server = open("filling")) {
      assertThat(server.sums("d.a", "d.b", "d.c")).isEqualTo("1001 1 0");
      assertThat(unfinishedRestores(server)).isPositive();
      for (String table : List.of("d.b", "d.c")) {
        server.refuses(TABLE_IS_READ_ONLY, "INSERT INTO " + table + " VALUES (5)");
      }
      server.run(restore);
      assertThat(server.sums("d.a", "d.b", "d.c")).isEqualTo("1001 1001 1001");
      assertThat(unfinishedRestores(server)).isZero();
      server.refuses(CANNOT_RESTORE_TABLE, restore);
    }
  }

  @Test
  void aRestoreThatDiedAmongItsTablesKeepsThemClosedUntilItIsRunAgain() throws IOException {
    try (RecordedServer server = open("creating")) {
      assertThat(unfinishedRestores(server)).isPositive();
      server.refuses(TABLE_IS_READ_ONLY, "INSERT INTO d.a VALUES (5)");
      server.run("RESTORE TABLE d.a, TABLE d.c FROM Disk('backups', 'backup')");
      assertThat(server.sums("d.a", "d.c")).isEqualTo("1001 1001");
      assertThat(unfinishedRestores(server)).isZero();
    }
  }

  @Test
  void replicasShowOnlyWholeTransactionsUntilTheyHaveCaughtUp() throws Exception {
    assertThat(sumsInFiles("half_b", "t", "u")).isEqualTo("1 1");
    assertThatThrownBy(() -> sumsInFiles("half_c", "t"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ALL_REPLICAS_ARE_STALE));
    try (RecordedServer a = open("half_a")) {
      a.run("SYSTEM STOP REPLICATED SENDS u");
      try (RecordedServer b = open("half_b")) {
        b.awaitChildren("/half/t/replicas/half_b/parts", "0_", 3);
        assertThat(b.sums("t", "u", "copy")).isEqualTo("1 1 1");
        try (RecordedServer c = open("half_c")) {
          c.refuses(ALL_REPLICAS_ARE_STALE, "SELECT sum(k) FROM t");
          a.run("SYSTEM START REPLICATED SENDS u");
          for (RecordedServer server : List.of(b, c)) {
            server.sync("u", "t", "copy");
            server.commit(intoBoth("(10)")); // a retry
            assertThat(server.sums("t", "u", "copy")).isEqualTo("111 111 111");
          }
        }
      }
    }
  }

  @Test
  void aCommitThatNeverReachedZooKeeperIsNotShownAndCanBeRepeated() throws IOException {
    assertThat(sumsInFiles("unsent", "t", "u")).isEqualTo("1 1");
    try (RecordedServer server = open("unsent")) {
      assertThat(server.sums("t", "u")).isEqualTo("1 1");
      server.commit(intoBoth("(10)"));
      assertThat(server.sums("t", "u")).isEqualTo("11 11");
    }
  }

  @Test
  void aTransactionThatAFullDiskCouldNotRecordIsShownWhole() throws Exception {
    try (RecordedServer a = open("full_a")) {
      a.run("SYSTEM STOP REPLICATED SENDS u");
      try (RecordedServer b = open("full_b")) {
        b.awaitChildren("/full/t/replicas/full_b/parts", "1_", 1);
        assertThat(b.sums("t", "u")).isEqualTo("0 0");
        a.run("SYSTEM START REPLICATED SENDS u");
        b.sync("u", "t");
        assertThat(b.sums("t", "u")).isEqualTo("1000 1000");
      }
    }
  }

  @Test
  void theReplicaThatHasRestoredOneTableOfATransactionRestoresTheOther() throws IOException {
    try (RecordedServer b = open("lost_b");
        RecordedServer c = open("lost_c")) {
      assertThat(b.refuses(CANNOT_RESTORE_TABLE, "SYSTEM RESTORE REPLICA u"))
          .contains("replica lost_a");
      c.refuses(ALL_REPLICAS_ARE_STALE, "SELECT sum(k) FROM t");
      try (RecordedServer a = open("lost_a")) {
        a.run("SYSTEM RESTORE REPLICA u");
        b.run("SYSTEM RESTORE REPLICA t", "SYSTEM RESTORE REPLICA u");
        for (RecordedServer server : List.of(a, b, c)) {
          server.sync("t", "u");
          assertThat(server.sums("t", "u")).isEqualTo("11 11");
        }
      }
    }
  }

  /** The other replica stays away, so the rows of its last ATTACH can only come from the copy. */
  @Test
  void aDetachedCopyIsAttachedOnceAndKnowsTheAlterThatItHasMissed() throws IOException {
    try (RecordedServer b = open("detached_b")) {
      b.run("SYSTEM SYNC REPLICA t LIGHTWEIGHT");
      assertThat(b.sums("t")).isEqualTo("1003");
      b.run("ALTER TABLE t ATTACH PARTITION 0", "ALTER TABLE t ATTACH PARTITION 1");
      assertThat(b.sums("t")).isEqualTo("1003");
      assertThat(
              b.value(
                  "SELECT arraySort(groupArray(name)) FROM system.detached_parts WHERE table = 't'"))
          .isEqualTo("['inactive_0_0_0_0','inactive_0_1_1_0']");

      b.refuses(INCOMPATIBLE_COLUMNS, "ALTER TABLE missed ATTACH PARTITION 0");
      b.run("ALTER TABLE missed ATTACH PARTITION 0 SETTINGS coppice_allow_value_loss = 1");
      assertThat(b.sums("missed")).isEqualTo("1");
    }
  }
}
