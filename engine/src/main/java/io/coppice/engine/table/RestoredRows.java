package io.coppice.engine.table;

import java.util.concurrent.atomic.AtomicInteger;

/** Tells whether a snapshot of a table has all rows of its restores. Thread-safe. */
public final class RestoredRows {
  private final TableState table;

  /** The running restores that have given the table all its rows. */
  private final AtomicInteger filledBy = new AtomicInteger();

  /** The last mark at which a RESTORE was seen to keep the table closed. */
  private volatile long closedMark;

  /** The same for any RESTORE. */
  private volatile long addingMark;

  RestoredRows(TableState table) {
    this.table = table;
  }

  /** Call it before the list of restores changes. */
  public void note() {
    if (areAwaited(false)) {
      table.publisher().mark(mark -> closedMark = mark);
    }
    if (areAwaited(true)) {
      table.publisher().mark(mark -> addingMark = mark);
    }
  }

  /** Notes that a running RESTORE has added all rows. It runs the result when it ends. */
  public Runnable noteFilled() {
    note();
    filledBy.incrementAndGet();
    return filledBy::decrementAndGet;
  }

  private boolean areAwaited(boolean inUse) {
    return filledBy.get() == 0
        && (table.isClosedByRestore() || (inUse && !table.restores().known().isEmpty()));
  }

  /**
   * Whether some contents may lack rows that a RESTORE has yet to add, has added since, or has
   * given up since.
   *
   * @param inUse whether a RESTORE counts that leaves the table in use
   */
  public boolean mayBeMissing(TableContents contents, boolean inUse) {
    return areAwaited(inUse) || contents.mark < (inUse ? addingMark : closedMark);
  }
}
