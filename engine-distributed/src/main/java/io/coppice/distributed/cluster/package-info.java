/**
 * The clusters of {@code remote_servers}, and which shard a row belongs to. Start with {@link
 * io.coppice.distributed.cluster.Cluster}. All types are immutable.
 *
 * <p>Public API.
 */
package io.coppice.distributed.cluster;
