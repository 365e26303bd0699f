package io.coppice.base.duty;

import io.coppice.base.check.Internal;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The threads and events of a statement that a server lists. A thread works for the statement while
 * it is bound to its {@link Cancellation}. Thread-safe.
 */
@Internal
public final class StatementUsage {
  private final String queryId;
  private final Set<Long> threadIds = new TreeSet<>();
  private final Set<Long> working = new HashSet<>();
  private final Map<String, Long> events = new HashMap<>();
  private int peakThreads;

  public StatementUsage(String queryId) {
    this.queryId = queryId;
  }

  /** The id of this thread's statement; empty if no server lists one. */
  public static String currentQueryId() {
    return Cancellation.currentUsage().map(usage -> usage.queryId).orElse("");
  }

  /** Returns false if this thread works for the statement already. */
  synchronized boolean enter() {
    long id = Thread.currentThread().getId();
    threadIds.add(id);
    boolean added = working.add(id);
    peakThreads = Math.max(peakThreads, working.size());
    return added;
  }

  synchronized void leave() {
    working.remove(Thread.currentThread().getId());
  }

  public synchronized void count(String event, long times) {
    events.merge(event, times, Long::sum);
  }

  public synchronized Map<String, Long> events() {
    return Map.copyOf(events);
  }

  /** Java's ids of all threads that have worked for it. */
  public synchronized List<Long> threadIds() {
    return List.copyOf(threadIds);
  }

  public synchronized int peakThreads() {
    return peakThreads;
  }
}
