package io.coppice.query;

import io.coppice.query.exec.ReadProgress;

/** What a statement has read so far. Any thread may ask while the statement runs. */
public final class ReadCounter {
  private final ReadProgress progress;

  ReadCounter(ReadProgress progress) {
    this.progress = progress;
  }

  /** Rows read from tables, files, table functions and the data of an INSERT. */
  public long rows() {
    return progress.rows();
  }

  /** The size of those rows in memory. */
  public long bytes() {
    return progress.bytes();
  }

  /** The rows to read in all, as far as that is known yet. A LIMIT can end the statement sooner. */
  public long totalRows() {
    return progress.totalRows();
  }
}
