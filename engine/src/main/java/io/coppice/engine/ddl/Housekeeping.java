package io.coppice.engine.ddl;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Engine;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.Transactions;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.scan.ExpiringSnapshots;
import io.coppice.engine.scan.LinkedParts;
import io.coppice.engine.view.ManagedStorage;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Deletes old parts and dropped tables once a second, and repeats failed steps. Thread-safe. */
public record Housekeeping(
    EngineResources resources,
    TableRegistry registry,
    Transactions transactions,
    ExpiringSnapshots snapshots) {
  private static final long CLEANING_MILLIS = 1000;
  private static final System.Logger LOG = System.getLogger(Engine.class.getName());

  /** Begins the rounds, unless the engine only reads. */
  public void start() {
    if (!resources.config().readOnly()) {
      resources.space().check();
      Optional<Scheduler> given =
          resources.config().replication().flatMap(ReplicationConfig::scheduler);
      if (given.isPresent()) {
        cleanOn(given.get());
      } else {
        resources.housekeeping().start(Duration.ofMillis(CLEANING_MILLIS), this::cleanTables);
      }
    }
  }

  /** Cleans on a given scheduler, so that a simulation decides the order. */
  private void cleanOn(Scheduler scheduler) {
    Runnable round =
        () -> {
          try {
            cleanTables();
          } finally {
            cleanOn(scheduler);
          }
        };
    scheduler.execute(
        Scheduler.Lane.COORDINATION,
        Duration.ofMillis(CLEANING_MILLIS),
        () -> registry.lock().ifOpen(round)); // close waits for it
  }

  private void cleanTables() {
    resources.ageBuffers();
    if (!resources.keepLock()) {
      return; // what looks like garbage may belong to another writer
    }
    resources.background().lookIfDue();
    resources.moves().lookIfDue();
    try {
      clean();
    } catch (NoClassDefFoundError e) {
      resources.background().note(e);
      throw e;
    }
  }

  private void clean() {
    resources.config().path().ifPresent(LinkedParts::removeAbandoned);
    resources
        .disks()
        .others()
        .forEach(disk -> disk.localPath().ifPresent(LinkedParts::removeAbandoned));
    resources.config().path().ifPresent(any -> resources.space().check());
    transactions.failIdle();
    snapshots.endExpired();
    finishCommits();
    registry.dropped().deleteDue();
    registry.lock().get().retryDrops();
    resources.disks().outages().retryDeletions();
    registry.openWaiting();
    registry.openUnused();
    for (ManagedStorage table : registry.alreadyOpen()) {
      try {
        table.clean();
      } catch (RuntimeException e) {
        LOG.log(System.Logger.Level.WARNING, "old parts of " + table.name().text(), e);
      }
    }
    Cleanup.run("write the parts of the redo log", resources.redo()::checkpoint);
  }

  /** Runs before the engine closes. What fails is left to the next start. */
  public void settleTables() {
    if (!resources.config().readOnly() && resources.keepLock()) {
      registry.openUntidy();
      for (ManagedStorage table : registry.alreadyOpen()) {
        try {
          table.settle();
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
          LOG.log(
              System.Logger.Level.WARNING,
              "can''t settle {0}: {1}",
              table.name().text(),
              IoFailures.describe(e));
        }
      }
    }
  }

  /** Repeats the steps of commits at which the disk kept failing. */
  public void finishCommits() {
    registry.jointCommits().records().deleteAbandoned();
    registry.lock().finishChange();
  }
}
