package io.coppice.engine.table;

import io.coppice.engine.store.Mutations;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.PartSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * The parts of a plain table that wait for a mutation, in the order of the first one that each
 * waits for. Every answer first takes in the parts and mutations that have changed. Thread-safe.
 */
final class DueParts {
  /** After more changes without a question, all parts are looked at again. */
  private static final int MAX_CHANGES = 4096;

  private record Entry(long mutation, PartName part) {}

  private final PartSet parts;
  private final Mutations mutations;
  private final Queue<PartName> changed = new LinkedBlockingQueue<>(MAX_CHANGES);
  private final AtomicBoolean stale = new AtomicBoolean(true);
  private final Map<PartName, Entry> byPart = new HashMap<>();
  private final TreeSet<Entry> order =
      new TreeSet<>(Comparator.comparingLong(Entry::mutation).thenComparing(Entry::part));
  private long lastMutation;
  private long kills;
  private volatile boolean none;

  DueParts(PartSet parts, Mutations mutations) {
    this.parts = parts;
    this.mutations = mutations;
    parts.watch(
        part -> {
          if (!stale.get() && !changed.offer(part)) {
            stale.set(true);
          }
        });
  }

  /** The first wanted part that waits for a mutation up to a number. */
  synchronized Optional<PartName> first(long upTo, Predicate<PartName> wanted) {
    refresh();
    return order.stream()
        .takeWhile(one -> one.mutation() <= upTo)
        .map(Entry::part)
        .filter(wanted)
        .findFirst();
  }

  /** All of them, in the order of their names. */
  synchronized List<PartName> all() {
    refresh();
    return byPart.keySet().stream().sorted().toList();
  }

  /** No part waits for a mutation up to this number. */
  synchronized long finished() {
    refresh();
    return order.isEmpty() ? lastMutation : order.first().mutation() - 1;
  }

  /** Whether no part waited at the last question. It takes no lock. */
  boolean wasEmpty() {
    return none;
  }

  private void refresh() {
    if (lastMutation == 0 && mutations.last() == 0) {
      none = true;
      return;
    }
    boolean done = false;
    try {
      long killed = mutations.kills();
      List<Mutations.Mutation> added = mutations.since(lastMutation);
      if (stale.getAndSet(false)
          || killed != kills
          || added.stream().anyMatch(one -> one.partitions().isEmpty())) {
        byPart.clear();
        order.clear();
        parts.active().forEach(part -> update(part.name()));
      } else {
        added.stream()
            .flatMap(one -> one.partitions().orElseThrow().stream())
            .flatMap(partition -> parts.activeIn(partition).stream())
            .forEach(part -> update(part.name()));
      }
      kills = killed;
      added.forEach(one -> lastMutation = one.number());
      // A part is seen to be gone only after its successor has entered the queue.
      for (PartName part = changed.poll(); part != null; part = changed.poll()) {
        update(part);
      }
      none = order.isEmpty();
      done = true;
    } finally {
      if (!done) {
        stale.set(true);
      }
    }
    if (stale.get()) {
      refresh();
    }
  }

  private void update(PartName part) {
    Optional.ofNullable(byPart.remove(part)).ifPresent(order::remove);
    long next = !part.patch() && parts.isActive(part) ? mutations.next(part) : Long.MAX_VALUE;
    if (next != Long.MAX_VALUE) {
      Entry entry = new Entry(next, part);
      byPart.put(part, entry);
      order.add(entry);
    }
  }
}
