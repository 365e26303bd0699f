package io.coppice.replicated.queue;

import io.coppice.base.error.EngineException;
import io.coppice.replicated.log.LogEntry;
import java.util.Optional;

/**
 * An entry of a queue, as system.replication_queue tells of it. Times are milliseconds since 1970,
 * 0 for never.
 *
 * @param node its name below {@code queue}
 * @param failure of the last try that failed
 * @param postponeReason why it was passed over the last time; empty if it never was
 */
public record QueueInfo(
    String node,
    LogEntry entry,
    boolean executing,
    int tries,
    long lastAttemptMillis,
    Optional<EngineException> failure,
    long failureMillis,
    long postponed,
    String postponeReason,
    long postponeMillis) {}
