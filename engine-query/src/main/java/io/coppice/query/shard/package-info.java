/**
 * SELECT across shards. A query is split into a SELECT that every shard runs and one that merges
 * their rows. The optimizer moves further work from the second to the first. Start at {@link
 * io.coppice.query.shard.SelectSplit}. {@link io.coppice.query.shard.ShardRows} reads the shards.
 * {@link io.coppice.query.shard.StagedSelect} is the other direction: what a shard answers to a
 * ClickHouse server that does the merging.
 *
 * <p>Nothing here starts a thread: the statement's own thread reads all connections.
 *
 * <p>Internal package.
 */
package io.coppice.query.shard;
