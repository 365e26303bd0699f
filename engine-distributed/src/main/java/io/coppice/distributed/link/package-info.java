/**
 * The connection to one replica of a shard, as far as inserts need it: {@link
 * io.coppice.distributed.link.ShardConnector}. The native protocol is implemented here; the engine
 * implements the local connection and the simulation a faulty one.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.link;
