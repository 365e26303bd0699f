package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Transactions in a heap that stays full while they handle the error. */
class FullHeapTransactionsTest {
  private static Engine open(FaultyDisk disk) {
    return Engine.open(EngineConfig.on(disk).withBackgroundThreads(0).withThreads(1));
  }

  /** Regression: noting the failure needed memory, so COMMIT stored half an UPDATE. */
  @Test
  void aFailedWriteCannotBeCommitted() throws IOException, InterruptedException {
    List<String> flags =
        List.of("-XX:-ExitOnOutOfMemoryError", "-XX:+UseG1GC", "-XX:TieredStopAtLevel=1");
    ForkedJvm.run(flags, Host.class, 96, 96);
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
      FaultyDisk disk = new FaultyDisk(new SimDisk(1));
      Session session = new Session(open(disk));
      session.update("CREATE TABLE t (k Int32, v Int32) PARTITION BY k ORDER BY k");
      session.update("INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)");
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
        assertThat(session.query(Integer.class, "SELECT v FROM t")).containsExactly(0, 0, 0);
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
