/**
 * Background tasks and waiting. {@link io.coppice.base.duty.Scheduler} runs the tasks, either on
 * thread pools or, in a simulation, in an order that a seed decides. Any thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.base.duty;
