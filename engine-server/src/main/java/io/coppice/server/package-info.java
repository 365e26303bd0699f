/**
 * The server and the bulk loader. {@link io.coppice.server.CoppiceServer} serves an engine to
 * clients and other replicas, and {@link io.coppice.server.BulkLoad} adds parts to a replicated
 * table. This package starts threads and reads the clock.
 *
 * <p>Public API.
 */
package io.coppice.server;
