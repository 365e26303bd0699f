package io.coppice.junit;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewRefresh;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.table.SyncMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Finishes the work that running servers would do by themselves sooner or later. Stateless. */
final class BackgroundWork {
  private BackgroundWork() {}

  /**
   * Goes round until the servers are idle. Rows may pass several queues, such as a spool, a view
   * and another spool.
   */
  static void finish(List<TestServer> servers, Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    List<TestServer> running = servers.stream().filter(TestServer::isRunning).toList();
    boolean busy = true;
    while (busy) {
      Duration left = Duration.ofNanos(deadlineNanos - System.nanoTime());
      if (left.isNegative()) {
        throw EngineException.of(
            ErrorCode.TIMEOUT_EXCEEDED,
            "the test servers are still busy after %s; look for a stopped replica or a"
                + " failing mutation",
            timeout);
      }
      running.forEach(BackgroundWork::sendRows);
      running.forEach(
          server -> replicas(server).forEach(replica -> replica.sync(SyncMode.DEFAULT, left)));
      busy = false;
      for (TestServer server : running) {
        busy |= refreshViews(server.engine());
        server.engine().runBackgroundWork();
        for (ReplicatedTable replica : replicas(server)) {
          busy |= replica.planMerges() || !replica.queue().isEmpty();
        }
      }
      busy |= running.stream().anyMatch(BackgroundWork::hasWaitingRows);
    }
  }

  private static List<ReplicatedTable> replicas(TestServer server) {
    return server.engine().tables().stream().flatMap(table -> table.replica().stream()).toList();
  }

  private static void sendRows(TestServer server) {
    server.engine().asyncInserts().flush(Optional.empty());
    for (Storage table : server.engine().storages()) {
      if (table instanceof DistributedTable distributed) {
        distributed.flush(Map.of());
      }
    }
  }

  private static boolean hasWaitingRows(TestServer server) {
    return !server
        .sql("SELECT 1 FROM system.distribution_queue WHERE data_files > 0 LIMIT 1")
        .isEmpty();
  }

  /** Returns whether a refresh was due or running. */
  private static boolean refreshViews(Engine engine) {
    boolean any = false;
    long nowMillis = engine.config().time().wallMillis();
    for (Storage table : engine.storages()) {
      Optional<ViewRefresh> refresh = engine.refreshOf(table);
      if (refresh.isPresent()) {
        any |= finish(refresh.get(), nowMillis);
      }
    }
    return any;
  }

  private static boolean finish(ViewRefresh refresh, long nowMillis) {
    ViewRefresh.Status before = refresh.status();
    if (before.state().equals("Disabled")
        || (before.state().equals("Scheduled") && before.nextMillis() > nowMillis)) {
      return false;
    }
    refresh.beginIfDue();
    refresh.await();
    // A view waits for ever if it depends on one that does not exist.
    return !before.state().equals("WaitingForDependencies") || !refresh.status().equals(before);
  }
}
