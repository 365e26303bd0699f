package io.coppice.backup;

import java.time.Duration;

/** A running or ended BACKUP or RESTORE. Thread-safe. Only Coppice implements this interface. */
public interface BackupOperation {
  /** Its state now. */
  BackupState state();

  /**
   * Stops it on all hosts. A cancelled BACKUP deletes what it has written, unless it has resumed
   * another. Does not wait.
   */
  void cancel();

  /** Waits for its end, but no longer than a limit, and returns its state then. */
  BackupState await(Duration limit);
}
