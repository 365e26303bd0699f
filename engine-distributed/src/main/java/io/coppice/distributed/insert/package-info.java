/**
 * An INSERT into a Distributed table: rows are split by shard, written to files, and queued or
 * sent. Start with {@link io.coppice.distributed.insert.DistributedInsert}. It runs on the thread
 * of the statement.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.insert;
