package io.coppice.rowformat.read;

/** What inference has met in a query that keeps the types of earlier releases. Thread-safe. */
public final class FormerTypes {
  private volatile boolean differs;
  private volatile boolean readsPipe;

  public void markDifference() {
    differs = true;
  }

  /** Whether the present inference may give other columns. */
  public boolean differs() {
    return differs;
  }

  public void markPipe() {
    readsPipe = true;
  }

  /** Whether an input cannot be opened again. */
  public boolean readsPipe() {
    return readsPipe;
  }
}
