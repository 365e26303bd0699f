/**
 * A coordinator in memory, {@link io.coppice.coordination.sim.SimKeeper}, and what can go wrong on
 * the way to it. It has no threads; any thread may call it.
 *
 * <p>Internal package.
 */
package io.coppice.coordination.sim;
