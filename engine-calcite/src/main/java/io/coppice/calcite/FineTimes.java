package io.coppice.calcite;

/**
 * How a schema shows a DateTime64 with more than three digits, such as the standard TIMESTAMP.
 * Calcite's own timestamps end at milliseconds.
 */
public enum FineTimes {
  /**
   * A timestamp. A statement uses all its digits, or fails for a value that would lose some. Only
   * the timestamps of a result end at milliseconds. This is the default.
   */
  EXACT,
  /** A timestamp that is cut to milliseconds when it is read. */
  CUT,
  /** A VARCHAR in UTC with all digits, as in release 1.0.0. */
  TEXT
}
