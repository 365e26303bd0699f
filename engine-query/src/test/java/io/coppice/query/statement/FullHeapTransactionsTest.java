package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Transactions in a heap that stays full while they handle the error. */
class FullHeapTransactionsTest {
  /** With the overhead limit, G1 of Java 25 throws once more after the host has freed the heap. */
  private static final List<String> FLAGS =
      List.of(
          "-XX:-ExitOnOutOfMemoryError",
          "-XX:-UseGCOverheadLimit",
          "-XX:+UseG1GC",
          "-XX:TieredStopAtLevel=1");

  private static Engine open(FaultyDisk disk) {
    return Engine.open(EngineConfig.on(disk).withBackgroundThreads(0).withThreads(1));
  }

  /** Regression: noting the failure needed memory, so COMMIT stored half an UPDATE. */
  @Test
  @Tag("extended")
  void aFailedWriteCannotBeCommitted() throws IOException, InterruptedException {
    ForkedJvm.run(FLAGS, Host.class, 96, 96);
  }

  /** Regression: its cleanup kept locks, and deleted parts that the journal had committed. */
  @Test
  @Tag("slow")
  void aFailedCommitIsWholeAndBlocksNothing() throws IOException, InterruptedException {
    ForkedJvm.run(FLAGS, CommittingHost.class, 48, 96);
  }

  /** Regression: committed rows stayed hidden until a restart, so a careful retry doubled them. */
  @Test
  @Tag("slow")
  void aFailedInsertWithAViewHidesNoCommittedRows() throws IOException, InterruptedException {
    ForkedJvm.run(FLAGS, InsertingHost.class, 48, 96);
  }

  /** A program that takes all of the heap after the renames of an INSERT. */
  static final class InsertingHost {
    private static final int LAST_STEPS = 5;

    private InsertingHost() {}

    public static void main(String[] arguments) throws IOException {
      for (int left = 1; left <= LAST_STEPS; left++) {
        FaultyDisk disk = new FaultyDisk(new SimDisk(1));
        List<Long> shown = List.of();
        try (Engine engine = open(disk)) {
          Session session = new Session(engine);
          session.update("CREATE TABLE t (v Int32) ORDER BY v");
          session.update("CREATE TABLE u AS t");
          session.update("CREATE MATERIALIZED VIEW m TO u AS SELECT v FROM t");
          String insert = "INSERT INTO t VALUES (1)";
          session.update(insert);
          long before = disk.operationCount();
          session.update(insert);
          long steps = disk.operationCount() - before;
          disk.runAt(disk.operationCount() + steps - left, Host::fill);
          Throwable unused = catchThrowable(() -> session.update(insert));
          Host.taken = null;
          disk.runAt(Long.MAX_VALUE, () -> {});
          try {
            shown = new Session(engine).query(Long.class, CommittingHost.SUMS);
          } catch (EngineException e) {
            assertThat(e).hasMessageContaining("DETACH and ATTACH it");
          }
        }
        try (Engine again = open(disk)) {
          List<Long> stored = new Session(again).query(Long.class, CommittingHost.SUMS);
          assertThat(stored).as("%d steps before the end", left).isSubsetOf(4L, 6L);
          assertThat(shown).as("%d steps before the end", left).isSubsetOf(stored);
        }
      }
    }
  }

  /** A program that takes all of the heap during a COMMIT. */
  static final class CommittingHost {
    private static final int STRIDE = 4;
    private static final String SUMS = "SELECT sum(v) FROM merge('^[tu]$')";

    private CommittingHost() {}

    public static void main(String[] arguments) throws Exception {
      boolean reached = true;
      // The first round has no fault: a class whose initializer meets a full heap stays unusable.
      for (int step = -STRIDE; reached; step += STRIDE) {
        System.out.println("step " + step);
        FaultyDisk disk = new FaultyDisk(new SimDisk(1));
        Engine engine = open(disk);
        Session session = new Session(engine);
        for (String table : List.of("t", "u")) {
          session.update(
              "CREATE TABLE "
                  + table
                  + " (k Int32, v Int32) ORDER BY k SETTINGS non_replicated_deduplication_window = 9");
          session.update("INSERT INTO " + table + " VALUES (1, 0)");
        }
        session.update("BEGIN");
        session.update("UPDATE t SET v = 1 WHERE 1");
        session.update("INSERT INTO u VALUES (2, 1)");
        long at = disk.operationCount() + step;
        disk.runAt(step < 0 ? Long.MAX_VALUE : at, Host::fill);
        Throwable failure = catchThrowable(() -> session.update("COMMIT"));
        Host.taken = null;
        reached = disk.operationCount() > at;
        disk.runAt(Long.MAX_VALUE, () -> {});

        FutureTask<Long> later = new FutureTask<>(() -> goOn(engine));
        Thread other = new Thread(later); // the locks are reentrant
        other.setDaemon(true);
        other.start();
        long added;
        try {
          added = later.get(2, TimeUnit.MINUTES);
        } catch (TimeoutException e) {
          throw new AssertionError(Arrays.toString(other.getStackTrace()), e);
        }
        try (Engine again = open(disk)) {
          assertThat(new Session(again).query(Long.class, SUMS).get(0) - added)
              .isIn(failure == null ? List.of(2L) : List.of(0L, 2L));
        }
      }
    }

    /** Writes to the same tables and closes the engine. Returns how much the sum has grown. */
    private static long goOn(Engine engine) throws IOException {
      try (engine) {
        Session session = new Session(engine);
        session.update("BEGIN");
        session.update("UPDATE t SET v = v + 10 WHERE 1");
        session.update("INSERT INTO u VALUES (3, 10)");
        session.update("COMMIT");
        return 20;
      } catch (EngineException e) {
        assertThat(e).hasMessageContaining("DETACH and ATTACH it");
        return 0;
      }
    }
  }

  /** A program that takes all of the heap during a statement. */
  static final class Host {
    private static Object[] taken;

    private Host() {}

    private static void fill() {
      for (int size = 1 << 16; ; size >>= 8) {
        try {
          while (true) {
            Object[] next = new Object[size];
            next[0] = taken;
            taken = next;
          }
        } catch (OutOfMemoryError e) {
          if (size == 1) {
            throw e;
          }
        }
      }
    }

    public static void main(String[] arguments) throws IOException {
      // The heap fills at an operation of the disk, so the new parts must be written there.
      try (SmallThresholds parts = SmallThresholds.logging(false)) {
        failUpdates(3); // as patches
        failUpdates(3000); // as rewritten parts
      }
    }

    private static void failUpdates(int rowCount) throws IOException {
      FaultyDisk disk = new FaultyDisk(new SimDisk(1));
      Session session = new Session(open(disk));
      session.update("CREATE TABLE t (k Int32, v Int32) PARTITION BY k ORDER BY k");
      session.update("INSERT INTO t SELECT number % 3, 0 FROM numbers(" + rowCount + ")");
      String update = "UPDATE t SET v = 1 WHERE 1";
      for (int fifths = 2; fifths < 5; fifths++) {
        session.update("BEGIN");
        long before = disk.operationCount();
        session.update(update);
        long steps = disk.operationCount() - before;
        session.update("ROLLBACK");

        session.update("BEGIN");
        disk.runAt(disk.operationCount() + steps * fifths / 5, Host::fill);
        Throwable failure = catchThrowable(() -> session.update(update));
        taken = null;
        assertThat(failure).isNotNull();
        assertThatThrownBy(() -> session.update("COMMIT"))
            .hasMessageContaining("can only be rolled back");
        assertThat(session.query(Integer.class, "SELECT v FROM t"))
            .hasSize(rowCount)
            .containsOnly(0);
      }
    }
  }

  /** Regression: it came as an IllegalArgumentException, also when the rows were committed. */
  @Test
  void aCommitThatMeetsTheSameErrorTwiceLeavesItsOutcomeOpen() throws IOException {
    boolean reached = true;
    for (long step = 0; reached; step++) {
      FaultyDisk disk = new FaultyDisk(new SimDisk(1));
      try (Engine engine = open(disk)) {
        Session session = new Session(engine);
        session.update("CREATE TABLE t (k Int32) PARTITION BY k ORDER BY k");
        session.update("BEGIN");
        session.update("INSERT INTO t VALUES (1), (2)");
        long first = disk.operationCount() + step;
        OutOfMemoryError same = new OutOfMemoryError("Java heap space");
        disk.runAt(
            first,
            () -> {
              disk.runAt(
                  first + 1,
                  () -> {
                    throw same;
                  });
              throw same;
            });
        Throwable failure = catchThrowable(() -> session.update("COMMIT"));
        reached = disk.operationCount() > first;
        disk.runAt(Long.MAX_VALUE, () -> {});
        if (failure != null) {
          assertThat(failure)
              .isInstanceOfSatisfying(
                  EngineException.class,
                  e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION));
        }
      }
    }
  }
}
