package io.coppice.distributed.send;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.time.TimeSource;
import io.coppice.distributed.link.ShardConnector;
import java.util.UUID;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * What the Distributed tables of an engine share. All of it is borrowed.
 *
 * @param scheduler runs senders in {@link #BACKGROUND} and foreground inserts in {@link
 *     #FOREGROUND}
 * @param uuids for the ids of inserts that are not deduplicated against each other
 * @param events counts what happens
 */
public record SpoolServices(
    ShardConnector connector,
    Scheduler scheduler,
    TimeSource time,
    BufferAllocator allocator,
    Supplier<UUID> uuids,
    ObjLongConsumer<Event> events) {
  /** The lane of senders. */
  public static final Scheduler.Lane BACKGROUND = Scheduler.Lane.FETCH;

  /** The lane of sends that a statement waits for. */
  public static final Scheduler.Lane FOREGROUND = Scheduler.Lane.COORDINATION;

  /** What is counted. */
  public enum Event {
    FAILED_SEND,
    DELAYED_INSERT,
    DELAYED_MILLISECONDS,
    REJECTED_INSERT,
    FOREGROUND_TIMEOUT
  }
}
