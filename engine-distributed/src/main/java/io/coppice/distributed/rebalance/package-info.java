/**
 * Evens out the rows of a table between the shards of a cluster, or empties shards. {@link
 * io.coppice.distributed.rebalance.Rebalance} counts the rows and sends one MOVE PARTITION TO SHARD
 * after the other; it stores nothing.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.rebalance;
