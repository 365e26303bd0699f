/**
 * How code works in the background and waits without having threads: {@link
 * io.coppice.base.duty.Scheduler} is the seam, with pools on one side and a seeded order on the
 * other. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.base.duty;
