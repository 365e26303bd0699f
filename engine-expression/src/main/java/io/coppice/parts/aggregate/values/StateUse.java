package io.coppice.parts.aggregate.values;

/** What becomes of a function's states in ClickHouse's bytes. Each further use takes longer. */
public enum StateUse {
  /** The function takes rows and gives results. */
  NONE,
  /** States are read and merged into results. */
  READ,
  /** States are written, so their sets are kept in the order in which ClickHouse keeps them. */
  WRITTEN
}
