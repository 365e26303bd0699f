package io.coppice.spark;

import io.coppice.engine.PartImport;
import io.coppice.engine.ProducerSequence;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The table that a write goes into, open on the driver. */
sealed interface Destination permits DirectoryDestination, ReplicatedDestination {
  /**
   * Opens the table and a directory for the tasks.
   *
   * @param owned gets what must be closed, the last to close first; also if this fails
   */
  Opened open(List<AutoCloseable> owned) throws IOException;

  /** Puts the parts into the table. */
  interface Commit {
    void run() throws IOException;
  }

  /** Puts the parts into the table as a micro-batch, unless the table has that. */
  interface BatchCommit {
    void run(ProducerSequence sequence) throws IOException;
  }

  /** The tasks build parts below {@code staging}; the driver adds them and commits. */
  record Opened(Path staging, PartImport parts, Commit commit, BatchCommit batchCommit) {}
}
