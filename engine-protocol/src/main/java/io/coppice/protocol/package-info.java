/**
 * ClickHouse's native TCP protocol: the packets of both directions, and a client.
 *
 * <p>Start at {@link io.coppice.protocol.NativeClient}. {@link io.coppice.protocol.Connection} is
 * the socket of either side, {@link io.coppice.protocol.BlockFormat} the form of rows. Each packet
 * is a record that documents its bytes. Nothing here starts a thread or reads a clock; each
 * connection is used by one thread at a time.
 *
 * <p>Internal package.
 */
package io.coppice.protocol;
