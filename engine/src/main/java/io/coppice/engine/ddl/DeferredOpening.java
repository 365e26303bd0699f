package io.coppice.engine.ddl;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.LoadProgress;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.view.DeferredTable;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;

/** Chooses the tables that a start leaves closed, and opens them later. Thread-safe. */
final class DeferredOpening {
  /** The background leaves the tables alone for so long, because the first statements come then. */
  private static final long QUIET_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * What a crash or a failed statement leaves in a table's directory, and a clean stop does not.
   */
  private static final Pattern LEFTOVER =
      Pattern.compile("(tmp[_-]|delete_tmp_|rewritten_|dropped_|patch-).*");

  private final StorageContext context;
  private final EngineResources resources;
  private final MergeTreeFactory factory;
  private final Semaphore threads;
  private final long beganNanos;
  private volatile boolean started;

  DeferredOpening(StorageContext context) {
    this.context = context;
    this.resources = context.resources();
    this.factory = new MergeTreeFactory(this::openParts);
    this.threads = new Semaphore(resources.config().threads());
    this.beganNanos = resources.config().time().monotonicNanos();
  }

  /** A table to be opened later; empty if the start must open it. */
  Optional<DeferredTable> of(DatabaseEntry database, TableEntry entry) {
    return suitsEngine()
            && !database.replicated()
            && !Replication.of(entry.create())
            && entry.create().view().isEmpty()
            && factory.supports(entry.create().engineName())
            && !SmallEngines.forgetsRows(entry.create())
        ? Optional.of(new DeferredTable(entry, () -> open(entry)))
        : Optional.empty();
  }

  /**
   * A read-only engine must open the parts while its listing is fresh. Without background threads
   * nobody would open the unused tables. A table on another disk may have to wait for its store.
   */
  private boolean suitsEngine() {
    EngineConfig config = resources.config();
    return !config.readOnly()
        && config.backgroundThreads() > 0
        && config.replication().flatMap(ReplicationConfig::scheduler).isEmpty()
        && config.loading().equals(LoadProgress.NONE)
        && resources.disks().all().size() == 1;
  }

  /** Lets the tables that are opened from now on begin their background work. */
  void start() {
    started = true;
  }

  /** Whether the background is to open the tables that nobody has used. */
  boolean isDue() {
    return resources.config().time().monotonicNanos() - beganNanos >= QUIET_NANOS;
  }

  /** Other statements may wait for the table, so the end of this one does not end the opening. */
  private ManagedStorage open(TableEntry entry) throws IOException {
    try (Cancellation.Binding shield = Cancellation.shield();
        DiskSpace.Loan room = resources.space().lendIfFull()) {
      ManagedStorage table = factory.open(entry, directory(entry), context);
      AbstractMergeTreeStorage.of(table).state().publisher().listInAllVersions();
      if (started) {
        table.start();
      }
      return table;
    } catch (EngineException | IOException e) {
      OpenTables.logBroken(entry, String.valueOf(e.getMessage()), e);
      throw e;
    }
  }

  private Disk directory(TableEntry entry) {
    return resources.disk().within(Layout.store(entry.uuid()));
  }

  /** All workers may be waiting for the table, so its parts are opened on other threads. */
  private void openParts(Runnable task) {
    if (!threads.tryAcquire()) {
      task.run();
      return;
    }
    Executor others = resources.syncs();
    others.execute(
        () -> {
          try {
            task.run();
          } finally {
            threads.release();
          }
        });
  }

  /**
   * Opens a table that has leftovers, before the engine closes. ClickHouse and earlier releases
   * rely on a start and a clean stop to clear them up.
   */
  void openIfUntidy(DeferredTable table) {
    try {
      if (directory(table.entry()).list("").stream()
          .anyMatch(file -> LEFTOVER.matcher(file.name()).matches())) {
        table.open();
      }
    } catch (IOException | RuntimeException e) {
      System.getLogger(DeferredOpening.class.getName())
          .log(System.Logger.Level.DEBUG, "leftovers of " + table.name().text(), e);
    }
  }
}
