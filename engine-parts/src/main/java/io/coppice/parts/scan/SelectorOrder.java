package io.coppice.parts.scan;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Selector;
import java.util.ArrayList;
import java.util.List;

/**
 * Orders the conditions of a filter by the rows that each has dropped so far, for its cost. Only
 * the leading tests move, which cannot fail. Confined to one thread.
 */
final class SelectorOrder {
  /** Older rows count half once a condition has seen so many. */
  private static final long REMEMBERED_ROWS = 1 << 17;

  /** A condition overtakes another if it is so many times better. */
  private static final double MIN_GAIN = 1.1;

  /** A column whose files hold so many rows in a byte is taken to have long runs. */
  private static final int MIN_ROWS_OF_BYTE = 16;

  /** A test of runs is about so many times cheaper. */
  private static final int RUNS_SAVING = 8;

  private final List<Entry> entries = new ArrayList<>();
  private int movableCount;

  private static final class Entry {
    final Selector selector;
    double cost;
    long testedRows;
    long droppedRows;

    Entry(Selector selector) {
      this.selector = selector;
      this.cost = selector.testCost();
    }

    double worth() {
      return droppedRows / (testedRows + 1.0) / cost;
    }
  }

  SelectorOrder(List<Selector> selectors) {
    for (Selector selector : selectors) {
      movableCount += movableCount == entries.size() && selector.testCost() > 0 ? 1 : 0;
      entries.add(new Entry(selector));
    }
  }

  /**
   * Puts the tests of numbers first that lie in long runs in a part. They test each run once, and
   * leave whole granules of the other columns unread.
   */
  SelectorOrder fittedTo(LoadedPart part) {
    int first = 0;
    for (int i = 0; movableCount > 1 && i < movableCount; i++) {
      Entry entry = entries.get(i);
      if (hasLongRuns(part, entry.selector.columns().iterator().next())) {
        entry.cost /= RUNS_SAVING;
        entries.add(first++, entries.remove(i));
      }
    }
    return this;
  }

  private static boolean hasLongRuns(LoadedPart part, String column) {
    DataType type = part.columns().get(column);
    long sizeBytes =
        type == null || type.bare().widthBytes() <= 0 ? 0 : part.compressedBytes(column);
    return sizeBytes > 0 && sizeBytes < part.rowCount() / MIN_ROWS_OF_BYTE;
  }

  int size() {
    return entries.size();
  }

  /** How many of the first conditions may change their places. */
  int movableCount() {
    return movableCount;
  }

  Selector get(int index) {
    return entries.get(index).selector;
  }

  /** Notes the result of a condition, which may then overtake the earlier ones. */
  void note(int index, int testedRows, int passedRows) {
    if (index >= movableCount) {
      return;
    }
    Entry entry = entries.get(index);
    int shift = entry.testedRows > REMEMBERED_ROWS ? 1 : 0;
    entry.testedRows = (entry.testedRows >> shift) + testedRows;
    entry.droppedRows = (entry.droppedRows >> shift) + testedRows - passedRows;
    for (int at = index; at > 0 && entry.worth() > MIN_GAIN * entries.get(at - 1).worth(); at--) {
      entries.set(at, entries.set(at - 1, entry));
    }
  }
}
