package io.coppice.query.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.disk.sim.TrackingDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.Unserved;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An engine with background threads opens a plain table at its first use. The clock stands still,
 * so the background opens none by itself.
 */
class DeferredTablesTest {
  private final SimDisk files = new SimDisk(1);
  private final FaultyDisk counting = new FaultyDisk(files);
  private final TrackingDisk disk = new TrackingDisk(counting);
  private final SimTime time = new SimTime(1_700_000_000_000L);
  private final EngineConfig config = EngineConfig.on(disk).withTime(time).withThreads(2);

  private Engine engine = Engine.open(config.withBackgroundThreads(0));
  private Session session = new Session(engine);

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  /** Makes a table with one part of two rows, and returns its directory. */
  private String create(String name) throws IOException {
    sql("CREATE TABLE " + name + " (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k");
    sql("INSERT INTO " + name + " VALUES (1, 10), (2, 20)");
    return Layout.store(engine.table(name).storage().uuid());
  }

  private void reopen() {
    reopen(config.withBackgroundThreads(1));
  }

  private void reopen(EngineConfig with) {
    engine.close();
    disk.forgetReads();
    engine = Engine.open(with);
    session = new Session(engine);
  }

  private boolean wasOpened(String directory) {
    return disk.pathsRead().stream().anyMatch(path -> path.startsWith(directory + "/"));
  }

  private long operationsUpToTheFirstRead() throws IOException {
    engine.close();
    long before = counting.operationCount();
    reopen();
    assertThat(sql("SELECT sum(v) FROM used")).isEqualTo("30");
    return counting.operationCount() - before;
  }

  @Test
  void anUnusedTableCostsOnlyTheReadOfItsDefinition() throws IOException {
    create("used");
    long alone = operationsUpToTheFirstRead();
    for (int i = 0; i < 20; i++) {
      create("unused" + i);
    }

    // The definition is read, and the flag of a detached table is looked for.
    assertThat(operationsUpToTheFirstRead() - alone).isLessThanOrEqualTo(2 * 20);
  }

  @Test
  void everydayStatementsOpenOnlyTheirTables() throws IOException {
    create("used");
    String unused = create("unused");
    reopen();

    for (String statement :
        List.of(
            "CREATE TABLE IF NOT EXISTS used (k UInt32) ENGINE = MergeTree ORDER BY k",
            "INSERT INTO used VALUES (3, 30)",
            "DELETE FROM used WHERE k = 1",
            "CREATE TABLE other ENGINE = MergeTree ORDER BY k AS SELECT * FROM used",
            "SET standard_sql = 1",
            "BEGIN",
            "UPDATE used SET v = 1 WHERE k = 2",
            "INSERT INTO used SELECT * FROM other",
            "COMMIT",
            "SELECT * FROM used JOIN other USING (k)",
            "TRUNCATE TABLE used")) {
      sql(statement);
      assertThat(wasOpened(unused)).as(statement).isFalse();
    }
    assertThat(sql("SELECT sum(rows) FROM system.parts WHERE table = 'unused'")).isEqualTo("2");
  }

  @Test
  void aTransactionSeesATableAsItWasBeforeAnotherSessionOpenedIt() throws IOException {
    create("first");
    String late = create("late");
    reopen();
    sql("BEGIN TRANSACTION");
    sql("SELECT * FROM first");
    assertThat(wasOpened(late)).isFalse();

    Session other = new Session(engine);
    other.update("INSERT INTO late VALUES (3, 30)");
    other.update("OPTIMIZE TABLE late FINAL");
    other.update("ALTER TABLE late ADD COLUMN w UInt8");
    other.update("TRUNCATE TABLE late");

    assertThat(sql("SELECT * FROM late")).isEqualTo("1\t10\n2\t20");
    sql("COMMIT");
    assertThat(sql("SELECT count(w) FROM late")).isEqualTo("0");
  }

  /** Regression: it was opened as a plain table, whose inserts reached no other replica. */
  @Test
  void aReplicatedTableIsStillAReplicaAfterARestart() throws IOException {
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    try (SimEnsemble ensemble = keeper.connect()) {
      EngineConfig replica =
          EngineConfig.on(disk)
              .withBackgroundThreads(1)
              .withReplication(
                  ReplicationConfig.of(ensemble).withTransport(new InProcessTransport()));
      reopen(replica);
      sql("CREATE TABLE r (k UInt32) ENGINE = ReplicatedMergeTree('/r', 'a') ORDER BY k");
      reopen(replica);
      sql("INSERT INTO r VALUES (1)");
      assertThat(keeper.children("/r/replicas/a/parts")).containsExactly("all_0_0_0");

      reopen(); // without ZooKeeper
      assertThatThrownBy(() -> sql("INSERT INTO r VALUES (2)"))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.TABLE_IS_READ_ONLY));
    }
  }

  @Test
  void statementsChangeTablesThatNobodyHasOpened() throws IOException {
    List<String> directories = new ArrayList<>();
    for (String name : List.of("dropped", "replaced", "renamed", "detached", "source", "target")) {
      directories.add(create(name));
    }
    sql("CREATE MATERIALIZED VIEW feeding TO target AS SELECT * FROM source");
    sql("CREATE DATABASE d");
    create("d.t");
    sql("CREATE TABLE d.merged ENGINE = Merge('d', '^t')");
    reopen();

    sql("DROP TABLE dropped SYNC");
    sql("CREATE OR REPLACE TABLE replaced (k UInt8) ENGINE = MergeTree ORDER BY k");
    sql("RENAME TABLE renamed TO moved");
    sql("DETACH TABLE detached");
    sql("ATTACH TABLE detached");
    sql("INSERT INTO source VALUES (3, 30)");

    assertThat(files.exists(directories.get(0))).isFalse();
    assertThat(
            sql(
                "SELECT (SELECT count() FROM replaced), (SELECT count() FROM moved), (SELECT count() FROM detached), (SELECT count() FROM target), (SELECT count() FROM d.merged)"))
        .isEqualTo("0\t2\t2\t3\t2");
    reopen();
    sql("RENAME DATABASE d TO e");
    assertThat(sql("SELECT count() FROM e.t")).isEqualTo("2");
    reopen();
    sql("DROP DATABASE e SYNC");
    assertThat(sql("SHOW TABLES")).isEqualTo("detached\nfeeding\nmoved\nreplaced\nsource\ntarget");
  }

  @Test
  void aBrokenTableIsReportedAsByAnEngineThatOpensAllTables() throws IOException {
    create("whole");
    String broken = create("broken");
    files.createDirectories(broken + "/all_1_2_1");
    files.createDirectories(broken + "/all_2_3_1");
    reopen(config.withBackgroundThreads(0));
    List<Unserved> unserved = engine.unserved();
    assertThat(unserved).hasSize(1);
    String error = "table default.broken is not available: " + unserved.get(0).reason();

    reopen();
    assertThatThrownBy(() -> sql("SELECT * FROM broken")).hasMessageContaining(error);
    assertThatThrownBy(() -> sql("TRUNCATE TABLE broken")).hasMessageContaining(error);
    reopen();
    assertThatThrownBy(() -> sql("SELECT * FROM merge('.*')")).hasMessageContaining(error);
    reopen();
    assertThat(engine.unserved()).isEqualTo(unserved);
    assertThat(engine.tables()).hasSize(1);
    reopen();
    sql("DROP TABLE broken SYNC");
    assertThat(engine.unserved()).isEmpty();
    assertThat(files.exists(broken)).isFalse();
  }

  @Test
  @Tag("extended")
  void aTableIsOpenedAgainAfterAnErrorOfTheDisk() throws IOException {
    String directory = create("t");
    reopen();
    AtomicInteger failures = new AtomicInteger(2);
    counting.beforeEach(
        operation -> {
          if (operation.equals("list " + directory) && failures.getAndDecrement() > 0) {
            counting.failAt(counting.operationCount());
          }
        });
    assertThatThrownBy(() -> sql("SELECT * FROM t")).hasMessageContaining("injected failure");

    assertTimeoutPreemptively(
        Duration.ofSeconds(30),
        () -> {
          while (!engine.unserved().isEmpty()) {
            time.advance(Duration.ofSeconds(1));
            Thread.sleep(10);
          }
        });

    sql("INSERT INTO t VALUES (3, 30)");
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("60");
  }

  @Test
  void threadsThatAskAtOnceGetOneTableEvenIfTheyAreInterrupted() throws Exception {
    create("t");
    reopen();
    Callable<Object> asking =
        () -> {
          Thread.currentThread().interrupt();
          return engine.table("t");
        };
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      for (Future<Object> table : threads.invokeAll(List.of(asking, asking, asking, asking))) {
        assertThat(table.get()).isSameAs(engine.table("t"));
      }
    } finally {
      threads.shutdown();
    }
    assertThat(sql("SELECT sum(v) FROM t")).isEqualTo("30");
  }

  private String createWithMutation() throws IOException {
    String directory = create("t");
    reopen();
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t UPDATE v = 0 WHERE 1 SETTINGS mutations_sync = 0");
    assertThat(files.exists(directory + "/all_1_1_0_2")).isFalse();
    return directory;
  }

  @Test
  void backgroundWorkOnRequestReachesUnusedTables() throws IOException {
    String directory = createWithMutation();
    reopen();

    engine.runBackgroundWork();

    assertThat(files.exists(directory + "/all_1_1_0_2")).isTrue();
  }

  @Test
  @Tag("extended")
  void theBackgroundFinishesTheMutationOfAnUnusedTable() throws IOException {
    String directory = createWithMutation();
    reopen();

    time.advance(Duration.ofSeconds(1));

    assertTimeoutPreemptively(
        Duration.ofMinutes(1),
        () -> {
          while (!files.exists(directory + "/all_1_1_0_2")
              || !engine.snapshots().catalog().routes().deferred().isEmpty()) {
            Thread.sleep(1);
          }
        });
    assertThat(sql("SELECT count(), sum(v) FROM t")).isEqualTo("2\t0");
  }

  @Test
  void aStartAndAStopClearUpAfterACrash() throws IOException {
    String crashed = create("crashed");
    String tidy = create("tidy");
    engine.close();
    files.createDirectories(crashed + "/tmp_insert_7");
    reopen();

    engine.close();

    assertThat(files.exists(crashed + "/tmp_insert_7")).isFalse();
    assertThat(wasOpened(tidy)).isFalse();
  }

  @Test
  void anEngineThatOnlyReadsOrHasNoBackgroundThreadsOpensAllTables() throws IOException {
    String directory = create("t");
    for (EngineConfig eager : List.of(config.withReadOnly(true), config.withBackgroundThreads(0))) {
      reopen(eager);
      assertThat(wasOpened(directory)).isTrue();
    }
  }
}
