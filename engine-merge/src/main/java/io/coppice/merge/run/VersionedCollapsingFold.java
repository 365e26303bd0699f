package io.coppice.merge.run;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * VersionedCollapsingMergeTree: a row takes out the one that waits before it, if the sign of one is
 * 1 and that of the other -1; those that are left remain. Rows with equal keys have equal versions:
 * the version is the end of the sorting key.
 *
 * <p>When many wait, the first of them remains for good.
 */
final class VersionedCollapsingFold implements RowFold {
  /** Rows that may wait, as many as in ClickHouse. */
  private static final int MAX_WAITING = 8192;

  private record Waiting(Chunk chunk, int row, int place) {}

  private final int sign;
  private final int mostWaiting;
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private int waitingSign;
  private int count;

  /**
   * @param sign number of the column
   * @param maxBlockRows rows of a block at most
   */
  VersionedCollapsingFold(int sign, int maxBlockRows) {
    this.sign = sign;
    this.mostWaiting = Math.min(Math.max(3, maxBlockRows), MAX_WAITING) - 2;
  }

  @Override
  public void add(Chunk chunk, int row, Keeping to) {
    int value = (int) chunk.column(sign).integer(row);
    if (waiting.isEmpty() || value == waitingSign) {
      if (waiting.size() >= mostWaiting) {
        keepFirst(to);
      }
      chunk.hold();
      waiting.addLast(new Waiting(chunk, row, count));
      waitingSign = value;
    } else {
      waiting.removeLast().chunk().release();
    }
    count++;
  }

  @Override
  public boolean keepsLoneRows() {
    return true;
  }

  private void keepFirst(Keeping to) {
    Waiting first = waiting.removeFirst();
    try {
      to.keep(first.chunk(), first.row(), first.place());
    } finally {
      first.chunk().release();
    }
  }

  @Override
  public void end(Keeping to) {
    while (!waiting.isEmpty()) {
      keepFirst(to);
    }
    count = 0;
  }

  @Override
  public void close() {
    while (!waiting.isEmpty()) {
      waiting.removeFirst().chunk().release();
    }
  }
}
