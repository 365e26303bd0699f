package io.coppice.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.StatementUsage;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * What an engine has counted and noted since it was opened: events, errors, and what became of
 * parts. Of the last only the newest {@value #MAX_PART_EVENTS} are kept. Thread-safe.
 */
public final class EngineStatistics {
  private static final int MAX_PART_EVENTS = 10_000;

  private final TimeSource time;
  private final Map<Event, LongAdder> events = new EnumMap<>(Event.class);

  @GuardedBy("this")
  private final Map<ErrorCode, ErrorCount> errors = new EnumMap<>(ErrorCode.class);

  @GuardedBy("this")
  private final ArrayDeque<PartEvent> parts = new ArrayDeque<>();

  /**
   * How often an error happened.
   *
   * @param lastMillis when it last did, since 1970
   */
  public record ErrorCount(
      ErrorCode code, long count, long lastMillis, String lastMessage, String lastQueryId) {
    /** Without the id of a server's statement. */
    public ErrorCount(ErrorCode code, long count, long lastMillis, String lastMessage) {
      this(code, count, lastMillis, lastMessage, "");
    }
  }

  @Internal
  public EngineStatistics(TimeSource time) {
    this.time = time;
    for (Event event : Event.values()) {
      events.put(event, new LongAdder());
    }
  }

  /** Counts something. */
  public void count(Event event, long times) {
    events.get(event).add(times);
    Cancellation.currentUsage().ifPresent(usage -> usage.count(event.text(), times));
  }

  /** The counter of an event, for code that does not know the engine. */
  @Internal
  public LongAdder counter(Event event) {
    return events.get(event);
  }

  /** How often it happened. */
  public long count(Event event) {
    return events.get(event).sum();
  }

  /** Notes an error that ended a statement. */
  public synchronized void failed(EngineException error) {
    errors.merge(
        error.code(),
        new ErrorCount(
            error.code(),
            1,
            time.wallMillis(),
            String.valueOf(error.getMessage()),
            StatementUsage.currentQueryId()),
        (before, now) ->
            new ErrorCount(
                now.code, before.count + 1, now.lastMillis, now.lastMessage, now.lastQueryId));
  }

  /** The errors that happened, in the order of their codes in {@link ErrorCode}. */
  public synchronized List<ErrorCount> errors() {
    return List.copyOf(errors.values());
  }

  @Internal
  public synchronized void note(PartEvent event) {
    if (event.kind() == PartEvent.Kind.MERGE_PARTS && event.merge().isPresent()) {
      count(Event.MERGE, 1);
      count(Event.MERGED_ROWS, event.merge().get().rowsRead());
      count(Event.MERGE_SOURCE_PARTS, event.merge().get().sources().size());
    }
    if (parts.size() == MAX_PART_EVENTS) {
      parts.removeFirst();
    }
    parts.add(event);
  }

  /** What became of parts, the oldest first. */
  public synchronized List<PartEvent> parts() {
    return new ArrayList<>(parts);
  }
}
