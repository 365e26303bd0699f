package io.coppice.parts.scan;

import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.FieldVector;

/** Searches the primary index of a part for the granules that may match. Confined to one thread. */
final class KeySearch {
  private static final int SPLIT = 8;

  private final KeySpace space;
  private final KeyCondition.Bound bound;
  private final List<FieldVector> values;
  private final int keyCount;
  private final KeyBox box;

  /**
   * @param keyCount one for each granule, and one more if the part's last key is known
   */
  KeySearch(KeySpace space, KeyCondition.Bound bound, List<FieldVector> values, int keyCount) {
    this.space = space;
    this.bound = bound;
    this.values = values;
    this.keyCount = keyCount;
    this.box = new KeyBox(space.size());
  }

  List<GranuleRange> among(int from, int to) {
    List<GranuleRange> found = new ArrayList<>();
    search(from, to, found);
    return found;
  }

  /** Adds the granules of [from, to) that may hold rows of interest, halving while some may not. */
  private void search(int from, int to, List<GranuleRange> found) {
    box.unbound(0);
    if (!between(from, to < keyCount ? to : -1, 0)) {
      return;
    }
    if (to - from == 1) {
      GranuleRange.append(found, from, to);
      return;
    }
    int step = Math.max(1, (to - from + SPLIT - 1) / SPLIT);
    for (int at = from; at < to; at += step) {
      search(at, Math.min(to, at + step), found);
    }
  }

  /**
   * Rows are ordered by tuples: between two of them lie, after an equal start, those that are
   * strictly between in the next element, and those equal to one end there and beyond it in the
   * elements behind.
   *
   * @param left row of the lower key, or -1
   * @param right row of the upper key, or -1
   */
  private boolean between(int left, int right, int from) {
    int size = space.size();
    int column = from;
    if (left >= 0 && right >= 0) {
      while (column < size && same(column, left, right)) {
        box.point(column, left);
        column++;
      }
    }
    if (column == size || left < 0 && right < 0) {
      return bound.ask(box).mayBeTrue();
    }
    if (column + 1 == size) {
      interval(column, left, true, right, true);
      boolean may = bound.ask(box).mayBeTrue();
      box.unbound(column);
      return may;
    }
    interval(column, left, false, right, false);
    box.unbound(column + 1);
    boolean may = bound.ask(box).mayBeTrue();
    if (!may && left >= 0) {
      box.point(column, left);
      may = between(left, -1, column + 1);
    }
    if (!may && right >= 0) {
      box.point(column, right);
      may = between(-1, right, column + 1);
    }
    box.unbound(column);
    return may;
  }

  private void interval(int column, int left, boolean withLeft, int right, boolean withRight) {
    if (space.descending().get(column)) {
      box.set(column, right, withRight, left, withLeft);
    } else {
      box.set(column, left, withLeft, right, withRight);
    }
  }

  private boolean same(int column, int a, int b) {
    return space.operators().get(column).compare(values.get(column), a, values.get(column), b) == 0;
  }
}
