/**
 * Whole engines on simulated disks, coordinator, network and time, all from one seed. {@link
 * io.coppice.simulation.SimWorld} is the stage for stories written by hand and for those that the
 * package {@code hunt} draws. It has threads, of which one runs at a time; only they may call it.
 *
 * <p>Internal package.
 */
package io.coppice.simulation;
