/**
 * The keeper's sockets and threads, on Netty: {@link io.coppice.keeper.net.Node} runs one replica
 * with its client, peer and metrics ports on one event loop.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.net;
