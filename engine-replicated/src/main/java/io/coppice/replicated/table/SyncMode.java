package io.coppice.replicated.table;

/** What SYSTEM SYNC REPLICA waits for, after it has pulled the log. */
public enum SyncMode {
  /** The entries that are in the queue then. */
  DEFAULT,
  /** An empty queue. */
  STRICT,
  /** As the default, but not for merges and mutations. */
  LIGHTWEIGHT,
  /** Nothing. */
  PULL
}
