/**
 * The server's side of ClickHouse's native protocol. Start at {@link
 * io.coppice.server.tcp.TcpInterface}.
 *
 * <p>Each port has a thread that accepts, and each connection a thread that runs its statements.
 * One more thread looks at the running statements ten times a second: it sends their progress, and
 * cancels those whose client has asked for that or has gone.
 *
 * <p>Internal package.
 */
package io.coppice.server.tcp;
