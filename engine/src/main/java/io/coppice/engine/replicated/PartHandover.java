package io.coppice.engine.replicated;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.health.LastCopies;
import io.coppice.replicated.queue.VirtualParts;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Waits while other replicas fetch the parts that only this server has, before it drops its
 * replicas. No lock is held. Thread-safe.
 */
public record PartHandover(Replication replication, TimeSource time) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** The wait ends when no part has arrived for so long. */
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);

  private static final Backoff POLLING = new Backoff(Duration.ofMillis(20), Duration.ofSeconds(1));

  /** Returns those of some replicated tables that still have last copies afterwards. */
  public Map<TableEntry, LastCopies> await(List<TableEntry> tables) {
    Map<TableEntry, LastCopies> first = lastCopies(tables);
    Map<TableEntry, LastCopies> left = first;
    Signal never = replication.signal();
    long begunNanos = time.monotonicNanos();
    long progressNanos = begunNanos;
    for (int round = 1;
        awaited(left, first) > 0
            && time.monotonicNanos() - begunNanos < TIMEOUT.toNanos()
            && time.monotonicNanos() - progressNanos < STALL_TIMEOUT.toNanos();
        round++) {
      pause(never, POLLING.after(round));
      long before = awaited(left, first);
      left = lastCopies(List.copyOf(left.keySet()));
      if (awaited(left, first) < before) {
        progressNanos = time.monotonicNanos();
      }
    }
    return left;
  }

  private static void pause(Signal never, Duration length) {
    try {
      Cancellation.current().await(never, length, () -> false);
    } catch (EngineException e) {
      throw Cancellation.undone(e);
    }
  }

  private Map<TableEntry, LastCopies> lastCopies(List<TableEntry> tables) {
    Map<TableEntry, LastCopies> found = new LinkedHashMap<>();
    for (TableEntry table : tables) {
      LastCopies copies = replication.lastCopies(table);
      if (!copies.isEmpty()) {
        found.put(table, copies);
      }
    }
    return found;
  }

  /** Counts the parts worth waiting for. Those of later inserts are not, or the wait has no end. */
  private static long awaited(Map<TableEntry, LastCopies> left, Map<TableEntry, LastCopies> first) {
    long count = 0;
    for (Map.Entry<TableEntry, LastCopies> table : left.entrySet()) {
      if (table.getValue().mayBeFetched()) {
        count += table.getValue().parts().isEmpty() ? 1 : 0; // a replica has yet to clone
        VirtualParts atFirst = VirtualParts.of(first.get(table.getKey()).parts());
        for (PartName part : table.getValue().parts()) {
          count += atFirst.within(part.partition(), part.minBlock(), part.maxBlock()).size();
        }
      }
    }
    return count;
  }
}
