/**
 * Ports and their threads, by Jetty: {@link io.coppice.server.listen.Listener}.
 *
 * <p>Internal package.
 */
package io.coppice.server.listen;
