package io.coppice.engine;

/** What an engine counts; names are those of ClickHouse's {@code system.events}. */
public enum Event {
  /** Statements begun. */
  QUERY("Query", "Statements begun."),
  /** Queries begun. */
  SELECT_QUERY("SelectQuery", "Queries begun."),
  /** INSERTs begun. */
  INSERT_QUERY("InsertQuery", "INSERT statements begun."),
  /** Statements that ended by an error. */
  FAILED_QUERY("FailedQuery", "Statements that ended by an error."),
  /** Rows that inserts wrote. */
  INSERTED_ROWS("InsertedRows", "Rows that inserts wrote to tables."),
  /** Bytes that inserts wrote. */
  INSERTED_BYTES("InsertedBytes", "Bytes of the parts that inserts wrote."),
  /** Asynchronous inserts that were taken. */
  ASYNC_INSERT_QUERY("AsyncInsertQuery", "Asynchronous inserts that were taken."),
  /** Bytes of their data. */
  ASYNC_INSERT_BYTES("AsyncInsertBytes", "Bytes of data of asynchronous inserts."),
  /** Those that failed. */
  FAILED_ASYNC_INSERT_QUERY(
      "FailedAsyncInsertQuery", "Asynchronous inserts whose rows were not written."),
  /** Inserts that waited, because their table had many parts. */
  DELAYED_INSERTS("DelayedInserts", "Inserts that waited, because their table had many parts."),
  /** How long they waited. */
  DELAYED_INSERTS_MILLISECONDS(
      "DelayedInsertsMilliseconds", "Milliseconds that inserts waited for that reason."),
  /** Inserts that were refused, because their table had too many parts. */
  REJECTED_INSERTS(
      "RejectedInserts", "Inserts that were refused, because their table had too many parts."),
  /** Merges that have ended, also with an error. */
  MERGE("Merge", "Merges that have ended."),
  /** The rows that they read. */
  MERGED_ROWS("MergedRows", "Rows that merges have read."),
  /** The parts that they read. */
  MERGE_SOURCE_PARTS("MergeSourceParts", "Source parts of merges."),
  /** Sends of spool files that failed, and files that were moved to broken/. */
  DISTRIBUTED_ASYNC_INSERTION_FAILURES(
      "DistributedAsyncInsertionFailures", "Sends of spool files that failed."),
  /** Inserts into Distributed tables that waited, because the spool was full. */
  DISTRIBUTED_DELAYED_INSERTS(
      "DistributedDelayedInserts", "Inserts that waited, because the spool was full."),
  /** How long they waited. */
  DISTRIBUTED_DELAYED_INSERTS_MILLISECONDS(
      "DistributedDelayedInsertsMilliseconds", "Milliseconds that inserts waited for the spool."),
  /** Inserts into Distributed tables that were refused, because the spool was full. */
  DISTRIBUTED_REJECTED_INSERTS(
      "DistributedRejectedInserts", "Inserts that were refused, because the spool was full."),
  /** Foreground inserts into Distributed tables that ran out of time. */
  DISTRIBUTED_SYNC_INSERTION_TIMEOUT_EXCEEDED(
      "DistributedSyncInsertionTimeoutExceeded", "Foreground inserts that ran out of time."),
  /** Rows that statements have read. */
  SELECTED_ROWS("SelectedRows", "Rows that statements have read."),
  /** Their size in memory. */
  SELECTED_BYTES("SelectedBytes", "Bytes in memory of the rows that statements have read."),
  /** Rows of producers that were left out, because their table had them. */
  REPEATED_PRODUCER_ROWS(
      "CoppiceRepeatedProducerRows",
      "Rows of producers that were left out, because their table had them."),
  /** SELECTs that found their plan in the cache. */
  PLAN_CACHE_HITS("CoppicePlanCacheHits", "Queries that found their plan in the cache."),
  /** SELECTs that looked for it in vain. */
  PLAN_CACHE_MISSES("CoppicePlanCacheMisses", "Queries that did not find their plan in the cache."),
  /** Reads of about 8,192 rows of a column that the cache of columns has served. */
  COLUMNS_CACHE_HITS("ColumnsCacheHits", "Reads of about 8,192 rows of a column from the cache."),
  /** Such reads that went to the part's files. */
  COLUMNS_CACHE_MISSES(
      "ColumnsCacheMisses", "Reads of about 8,192 rows of a column that the cache lacked.");

  private final String text;
  private final String description;

  Event(String text, String description) {
    this.text = text;
    this.description = description;
  }

  /** ClickHouse's name. */
  public String text() {
    return text;
  }

  /** What is counted, in a sentence. */
  public String description() {
    return description;
  }
}
