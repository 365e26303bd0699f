package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;

/**
 * Holds work back until the replica of a database has run the entries that were committed when it
 * became active. Their initiators did not have to wait for it. Thread-safe.
 */
record DatabaseCatchUp(DatabaseWorker.Parts parts, DatabaseWorker worker) {
  /** Why the replica has not caught up; empty if it has. It makes no request. */
  Optional<String> lag() {
    Optional<DatabaseWorker.Activation> activation = worker.activation();
    long reached = worker.reached();
    if (activation.filter(one -> reached >= one.committed()).isPresent()) {
      return Optional.empty();
    }
    String why =
        worker
            .failure()
            .filter(
                failure -> activation.isEmpty() || !DdlContext.isConnectionError(failure.error()))
            .map(failure -> failure.error().getMessage())
            .or(
                () ->
                    activation.map(
                        one ->
                            "it has reached only log entry %s of %s"
                                .formatted(reached, one.committed())))
            .orElse(worker.stopped() ? "it is stopped" : "it is not active in ZooKeeper");
    return Optional.of(
        "the replica of database %s has not caught up with its log: %s"
            .formatted(parts.database(), why));
  }

  private boolean confirmed() {
    return worker
        .activation()
        .filter(one -> worker.reached() >= one.committed() && one.lease().renew())
        .isPresent();
  }

  /**
   * Waits until the replica has caught up.
   *
   * @throws EngineException TABLE_IS_READ_ONLY after the limit, or at once if the replica is stuck
   */
  void await(Duration limit) {
    if (confirmed()) {
      return;
    }
    Optional<DatabaseWorker.Failure> before = worker.failure();
    if (!worker.connected() && !stuck()) {
      worker.wake();
    }
    Cancellation.current()
        .await(
            worker.progress(),
            limit,
            () -> confirmed() || stuck() || worker.stopped() || failsFor(limit, before));
    Optional<String> lag = lag();
    if (lag.isPresent()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY, "%s; try again, or use another replica", lag.get());
    }
  }

  private boolean stuck() {
    return worker.failure().filter(failure -> !failure.passing()).isPresent();
  }

  /** Whether a new attempt has failed, in an outage that has lasted longer than the limit. */
  private boolean failsFor(Duration limit, Optional<DatabaseWorker.Failure> before) {
    Optional<DatabaseWorker.Failure> now = worker.failure();
    return now.isPresent()
        && !now.equals(before)
        && parts.context().time().wallMillis() - now.get().sinceMillis() >= limit.toMillis();
  }

  /**
   * As {@link #await}, if a materialized view that the replica lacks is fed by one of some tables
   * of other databases. While ZooKeeper cannot be reached, only the views that are known count.
   *
   * @param needsZooKeeper whether the work would wait for a new session anyway
   */
  void awaitViewsOf(Collection<TableName> tables, boolean needsZooKeeper, Duration limit) {
    Optional<DatabaseWorker.Failure> before = worker.failure();
    if (worker.activation().isEmpty()
        && !stuck()
        && !worker.runsInEndedSession()
        && (needsZooKeeper || (before.isEmpty() && !worker.wasActive()))) {
      worker.wake();
      Cancellation.current()
          .await(
              worker.progress(),
              limit,
              () ->
                  worker.activation().isPresent()
                      || worker.stopped()
                      || !worker.failure().equals(before));
    }
    if (worker.sourcesOfMissingViews().stream().anyMatch(tables::contains)) {
      await(limit);
    }
  }
}
