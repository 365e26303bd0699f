/**
 * What replicas tell each other: entries of the log, which are copied to queues, and mutations.
 * Immutable values and their texts; any thread may use them. Start with {@link
 * io.coppice.replicated.log.LogEntry}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.log;
