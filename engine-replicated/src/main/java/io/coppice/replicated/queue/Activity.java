package io.coppice.replicated.queue;

/** What SYSTEM STOP and SYSTEM START are about. */
public enum Activity {
  FETCHES,
  MERGES,
  REPLICATED_SENDS,
  REPLICATION_QUEUES,
  PULLING_REPLICATION_LOG,
  CLEANUP
}
