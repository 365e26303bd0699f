package io.coppice.distributed.rebalance;

/**
 * The rows that one shard has of a partition go to another. Shards are numbered from 1.
 *
 * @param partition its id
 */
public record Move(String partition, int from, int to, long rowCount, long sizeBytes) {}
