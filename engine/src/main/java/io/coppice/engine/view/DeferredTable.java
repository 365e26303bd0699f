package io.coppice.engine.view;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.background.WorkSource;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Optional;

/**
 * A plain table of the catalog that is opened when it is first asked for. Versions of the catalog
 * keep this in the table's place, so all of them get the same table and its first definition.
 *
 * <p>Thread-safe. The opening runs under this monitor. It must not take the {@link CatalogLock},
 * whose holder may wait for it.
 */
public final class DeferredTable implements WorkSource {
  private final TableEntry entry;
  private final CatalogLock.Step<ManagedStorage> opening;

  /** Null until it has been opened. */
  private volatile TableVersion first;

  /** Null unless it is broken. */
  private volatile String reason;

  private volatile boolean failedOnDisk;

  @GuardedBy("this")
  private boolean closed;

  public DeferredTable(TableEntry entry, CatalogLock.Step<ManagedStorage> opening) {
    this.entry = entry;
    this.opening = opening;
  }

  /** The entry that it is opened with. */
  public TableEntry entry() {
    return entry;
  }

  @Override
  public TableName name() {
    return entry.name();
  }

  /** Whether it has neither been opened nor found broken. */
  public boolean isUntried() {
    return first == null && reason == null;
  }

  /** The table, if somebody has opened it. */
  public Optional<ManagedStorage> ifOpen() {
    return Optional.ofNullable(first).map(TableVersion::storage);
  }

  /**
   * Opens the table if need be, and gives its first version; empty if it is broken.
   *
   * @throws EngineException MEMORY_LIMIT_EXCEEDED, after which the next call tries again
   */
  public Optional<TableVersion> open() {
    if (isUntried()) {
      tryToOpen();
    }
    return Optional.ofNullable(first);
  }

  /** Opens the table if need be, and tells why it is broken. */
  public Optional<String> failure() {
    return open().isPresent() ? Optional.empty() : Optional.of(reason);
  }

  /** Whether it is broken by an I/O error, which may pass. */
  public boolean hasFailedOnDisk() {
    return failedOnDisk;
  }

  private synchronized void tryToOpen() {
    if (!isUntried()) {
      return;
    }
    if (closed) {
      reason = "it belongs to a closed engine";
      return;
    }
    try {
      first = opening.run().version();
    } catch (EngineException | IOException e) {
      if (e instanceof EngineException error && error.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED) {
        throw error;
      }
      failedOnDisk = IoFailures.cause(e).isPresent();
      reason = String.valueOf(e.getMessage());
    }
  }

  /** Opens the table, which then asks for its own look. */
  @Override
  public Optional<BackgroundTask> nextWork() {
    open();
    return Optional.empty();
  }

  /** Waits for a running opening, and refuses later ones. Returns the table if it is open. */
  public synchronized Optional<ManagedStorage> close() {
    closed = true;
    return ifOpen();
  }
}
