/** Ports and their threads, by Jetty: {@link io.coppice.server.listen.Listener}. */
package io.coppice.server.listen;
