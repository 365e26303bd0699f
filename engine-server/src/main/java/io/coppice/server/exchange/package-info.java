/**
 * The transfer of parts between servers, by ClickHouse's interserver protocol. {@link
 * io.coppice.server.exchange.HttpTransport} owns a port and its threads. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.server.exchange;
