/**
 * {@link io.coppice.server.loopback.LoopbackCluster} configures the servers of a cluster on one
 * machine, for {@code coppice cluster} and for tests.
 *
 * <p>Internal package.
 */
package io.coppice.server.loopback;
