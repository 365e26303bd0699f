package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.replicated.exchange.InProcessTransport;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Statements run while a BACKUP has passed table a, and waits at m before it comes to z. */
class BackupMomentTest {
  private static final String PRODUCE =
      "INSERT INTO %s SETTINGS coppice_producer = 'p', coppice_producer_sequence = 0 VALUES (7)";

  private final Ensemble ensemble = new SimKeeper(TimeSource.system()).connect();
  private final Engine engine =
      Engine.open(
          EngineConfig.on(new SimDisk(1))
              .withReplication(
                  ReplicationConfig.of(ensemble).withTransport(new InProcessTransport())));

  @BeforeEach
  void setUp() throws IOException {
    engine
        .backups()
        .configure(
            BackupConfig.DEFAULT.withDestinations(Destinations.NONE.withDisk("b", new SimDisk(0))));
    run("CREATE TABLE m (k UInt64) ORDER BY k");
  }

  @AfterEach
  void close() {
    engine.close();
    ensemble.close();
  }

  private String run(String statements) throws IOException {
    String rows = "";
    Session session = new Session(engine);
    for (String sql : statements.split("; ", -1)) {
      rows = Texts.tsv(session, engine.allocator(), sql).strip();
    }
    return rows;
  }

  private static boolean keepsAThreadWaiting() {
    long own = Thread.currentThread().getId();
    return Arrays.stream(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .anyMatch(other -> other.getLockOwnerId() == own);
  }

  private void backUpBeside(String statements) throws Exception {
    FutureTask<String> backup =
        new FutureTask<>(() -> run("BACKUP TABLE a, TABLE m, TABLE z TO Disk('b', 'one')"));
    ((MergeTreeStorage) engine.table("m").storage())
        .positions()
        .during(
            () -> {
              new Thread(backup).start();
              while (!keepsAThreadWaiting() && !backup.isDone()) {
                Thread.onSpinWait();
              }
              try {
                run(statements);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    backup.get(1, TimeUnit.MINUTES);
    run("DROP TABLE a SYNC; DROP TABLE z SYNC; RESTORE TABLE a, TABLE z FROM Disk('b', 'one')");
  }

  /** Regression: it took the mutation along, but not the earlier insert. */
  @Test
  void aRowThatIsCopiedAndThenDeletedIsKept() throws Exception {
    run("CREATE TABLE a (k UInt64) ENGINE = ReplicatedMergeTree('/a', 'r') ORDER BY k");
    run("CREATE TABLE z (k UInt64) ENGINE = ReplicatedMergeTree('/z', 'r') ORDER BY k");
    run("INSERT INTO z VALUES (1)");
    backUpBeside("INSERT INTO a SELECT k FROM z; DELETE FROM z WHERE k = 1");
    assertThat(run("SELECT k FROM a UNION ALL SELECT k FROM z")).isEqualTo("1");
  }

  /** Regression: the backup had the later insert without the earlier one. */
  @Test
  void insertsAreKeptInTheirOrderAndWithTheirPositions() throws Exception {
    run("CREATE TABLE a AS m; CREATE TABLE z AS m");
    String inserts = PRODUCE.formatted("a") + "; " + PRODUCE.formatted("z");
    String both = "SELECT k FROM a UNION ALL SELECT k FROM z";
    backUpBeside(inserts);
    assertThat(run(both)).isIn("", "7\n7");
    assertThat(run(inserts + "; " + both)).isEqualTo("7\n7");
  }
}
