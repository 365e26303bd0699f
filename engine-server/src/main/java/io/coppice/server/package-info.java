/**
 * An engine as a process among ClickHouse servers: {@link io.coppice.server.CoppiceServer} stays,
 * {@link io.coppice.server.BulkLoad} brings parts and leaves. A shell: it starts threads and reads
 * the clock.
 *
 * <p>Public API.
 */
package io.coppice.server;
