/**
 * Carrying out the entries of a queue: {@link io.coppice.replicated.execute.QueueRunner} hands them
 * to the scheduler's lanes. Every entry may be carried out twice. It owns the directories {@code
 * tmp-fetch_…}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.execute;
