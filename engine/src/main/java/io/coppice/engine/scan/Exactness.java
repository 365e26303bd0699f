package io.coppice.engine.scan;

/** How a scan applies a {@link Filter}. No row that passes the filter is ever left out. */
public enum Exactness {
  /** Only the rows that pass are returned. */
  EXACT,
  /** Other rows may be returned too, so the caller applies the filter again. */
  WIDENED,
  /** The scan makes no use of the filter, so the caller applies it. */
  NONE
}
