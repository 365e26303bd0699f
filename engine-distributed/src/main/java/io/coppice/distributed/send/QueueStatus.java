package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.distributed.spool.SpoolDirectory;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The state of one spool directory: a row of {@code system.distribution_queue}.
 *
 * @param path of the directory, without passwords
 * @param stopped whether SYSTEM STOP DISTRIBUTED SENDS holds
 * @param sending whether a batch is on its way
 * @param errorCount failed sends; halved every five minutes while sends succeed
 * @param lastErrorMillis when the last error happened, since 1970; 0 without one
 * @param oldestFileMillis when the first waiting file was written, since 1970
 */
public record QueueStatus(
    String path,
    boolean stopped,
    boolean sending,
    long errorCount,
    SpoolDirectory.Totals pending,
    SpoolDirectory.Totals broken,
    Optional<EngineException> lastError,
    long lastErrorMillis,
    OptionalLong oldestFileMillis) {}
