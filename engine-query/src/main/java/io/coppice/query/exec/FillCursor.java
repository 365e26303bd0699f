package io.coppice.query.exec;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Walks through the keys that WITH FILL adds to one series of sorted rows. A key has a value for
 * each filled column. With several columns, the later ones run through their own bounds for each
 * value of the earlier ones, and have their default value where they have no FROM.
 */
final class FillCursor {
  private final List<FillAxis> axes;

  /** The last key that was reached; null where a column has no value yet. */
  private final Number[] at;

  /** For each column, where its last step led before the rounding to the column's type. */
  private final Number[] unrounded;

  /** For each column, the value before which filling ends; null for none. */
  private final Number[] bounds;

  /** Whether the present key has yet to be given, once a row behind it comes. */
  private boolean owed;

  /** The key of the row before which it fills; all null behind the last row. */
  private Number[] goal;

  private boolean reached;

  /** How many gaps it has begun. The first gives its FROM whatever the bounds are. */
  private long gaps;

  /**
   * @param first the key of the series' first row; all null if it has none
   */
  FillCursor(List<FillAxis> axes, Number[] first) {
    this.axes = axes;
    this.at = first.clone();
    this.unrounded = new Number[first.length];
    this.bounds = axes.stream().map(FillAxis::to).toArray(Number[]::new);
    for (int i = 0; i < at.length && !owed; i++) {
      owed = axes.get(i).from() != null && !axes.get(i).from().equals(first[i]);
      if (owed) {
        restart(i);
      }
    }
    limitBy(first);
  }

  private void restart(int first) {
    for (int i = first; i < at.length; i++) {
      at[i] = axes.get(i).from();
      unrounded[i] = null;
    }
  }

  /** Goes on to fill the gap before a row. */
  void aim(Number[] key) {
    if (!finite(at[0]) && key[0] != null) { // no step leads on from an infinity
      for (int i = 1; i < at.length && !at[0].equals(key[0]); i++) {
        at[i] = axes.get(i).from() == null ? key[i] : at[i];
      }
      at[0] = key[0];
    }
    goal = key;
    gaps++;
    reached = false;
  }

  /** The next key of the gap, which is borrowed; empty once the row is reached. */
  Optional<Number[]> next() {
    if (!reached && owed) {
      int order = orderToGoal();
      if (order > 0) {
        return Optional.empty();
      }
      owed = false;
      if (order < 0 && (gaps == 1 && goal[0] != null || withinBounds())) {
        return Optional.of(at);
      }
    }
    if (!reached && advance()) {
      return Optional.of(at);
    }
    if (!reached && axes.get(0).staleness() != null && goal[0] != null) {
      limitBy(goal);
      catchUp();
    }
    reached = true;
    owed = goal[0] != null && orderToGoal() > 0;
    return Optional.empty();
  }

  /** Below 0 if the present key comes before the goal, which the end of the series always does. */
  private int orderToGoal() {
    for (int i = 0; i < at.length; i++) {
      if (at[i] != null && goal[i] != null && !at[i].equals(goal[i])) {
        return axes.get(i).before(at[i], goal[i]) ? -1 : 1;
      }
    }
    if (goal[0] == null) {
      return Arrays.stream(bounds).anyMatch(Objects::nonNull) ? -1 : 1;
    }
    return 0;
  }

  private boolean withinBounds() {
    for (int i = 0; i < at.length; i++) {
      if (at[i] != null && bounds[i] != null) {
        return axes.get(i).before(at[i], bounds[i]);
      }
    }
    return true;
  }

  private boolean inside(int column, Number value) {
    return bounds[column] == null || axes.get(column).before(value, bounds[column]);
  }

  /** The first column in which the key has not come to the goal or to its bound; -1 for none. */
  private int moving() {
    for (int i = 0; i < at.length; i++) {
      Number end = goal[i] == null || !inside(i, goal[i]) ? bounds[i] : goal[i];
      if (at[i] != null && end != null && !at[i].equals(end)) {
        return i;
      }
    }
    return -1;
  }

  private static boolean finite(Number value) {
    return !(value instanceof Double real) || Double.isFinite(real);
  }

  private boolean notBehindGoal(int column, Number value) {
    return goal[column] == null || !axes.get(column).before(goal[column], value);
  }

  /** Moves to the next key; false if that is no key of the gap. */
  private boolean advance() {
    int column = moving();
    if (column < 0
        || !finite(at[column])
        || (!finite(goal[column]) && bounds[column] == null)
        || !notBehindGoal(column, at[column])
        || !inside(column, at[column])) {
      return false;
    }
    if (goal[0] == null && !withinBounds()) {
      return false; // behind the last row, a key at its TO begins no run of the later columns
    }
    for (int later = at.length - 1; later > column; later--) {
      Number next =
          at[later] == null || bounds[later] == null ? null : axes.get(later).next(at[later]);
      if (next != null && inside(later, axes.get(later).snapped(next, bounds[later]))) {
        at[later] = next;
        restart(later + 1);
        return true;
      }
    }
    FillAxis axis = axes.get(column);
    boolean wasRounded = at[column].equals(axis.snapped(unrounded[column], at[column]));
    Number stepped = axis.next(wasRounded ? unrounded[column] : at[column]);
    Number next = axis.snapped(axis.snapped(stepped, goal[column]), bounds[column]);
    if (!notBehindGoal(column, next) || !inside(column, next)) {
      return false;
    }
    at[column] = next;
    unrounded[column] = stepped;
    restart(column + 1);
    return !next.equals(goal[column]) || beginsBeforeGoal(column + 1);
  }

  /** Gives the later columns without FROM the goal's values; whether the key is still before it. */
  private boolean beginsBeforeGoal(int first) {
    boolean before = false;
    for (int i = first; i < at.length; i++) {
      at[i] = at[i] == null ? goal[i] : at[i];
      before |=
          at[i] != null
              && (goal[i] == null || axes.get(i).before(at[i], goal[i]))
              && inside(i, at[i]);
    }
    return before;
  }

  /** With STALENESS, which only a single column has, filling ends at a distance from a row. */
  private void limitBy(Number[] key) {
    FillAxis axis = axes.get(0);
    if (axis.staleness() != null && key[0] != null) {
      Number stale = axis.staleness().apply(key[0]);
      bounds[0] = axis.to() != null && axis.before(axis.to(), stale) ? axis.to() : stale;
    }
  }

  /** Moves to the last step that is not behind the goal. */
  private void catchUp() {
    FillAxis axis = axes.get(0);
    if (at[0] == null || !finite(goal[0])) {
      return;
    }
    if (axis.step() instanceof FillAxis.Stride stride) {
      at[0] = stride.lastUpTo(at[0], goal[0]);
    }
    for (Number next = axis.next(at[0]); notBehindGoal(0, next); next = axis.next(next)) {
      at[0] = next;
    }
  }
}
