package io.coppice.query.exec;

/** A column that rows are ordered by. NaN and then NULL come last, unless {@code nullsFirst}. */
public record SortKey(int column, boolean descending, boolean nullsFirst) {
  /** The same direction for another column. */
  public SortKey at(int other) {
    return new SortKey(other, descending, nullsFirst);
  }
}
