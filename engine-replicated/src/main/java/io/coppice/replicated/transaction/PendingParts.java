package io.coppice.replicated.transaction;

import io.coppice.parts.name.PartName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * The transactions that a server does not show yet, and their parts by table. It touches no disk.
 * Not thread-safe.
 */
final class PendingParts {
  private final Set<Pending> all = new LinkedHashSet<>();
  private final Map<ReplicaKey, NavigableMap<PartName, List<Pending>>> byTable = new HashMap<>();

  /** One transaction. */
  static final class Pending {
    final long file;
    final Map<ReplicaKey, List<PartName>> parts = new LinkedHashMap<>();

    /** Grows with each transaction that the server learns of. */
    long number;

    /** When the server learned of it, in seconds since 1970; 0 if an earlier process did. */
    long seconds;

    /** Whether this server is still committing it. */
    boolean committing;

    /** The tables that must fall behind before they get or hide its parts, and have not yet. */
    final Set<ReplicaKey> doubted = new LinkedHashSet<>();

    /** Takes a transaction whose tables are named by their keys. */
    Pending(long file, LoggedTransaction transaction) {
      this.file = file;
      transaction
          .parts()
          .forEach((key, own) -> parts.put(new ReplicaKey(key), new ArrayList<>(own)));
    }

    /** Empty if all its parts were dropped. */
    Optional<LoggedTransaction> logged() {
      SortedMap<String, List<PartName>> left = new TreeMap<>();
      parts.forEach((key, own) -> left.put(key.text(), own));
      left.values().removeIf(List::isEmpty);
      return Optional.of(left).filter(any -> !left.isEmpty()).map(LoggedTransaction::new);
    }
  }

  Collection<Pending> all() {
    return all;
  }

  void add(Pending one) {
    all.add(one);
    one.parts.forEach(
        (key, parts) ->
            parts.forEach(
                part ->
                    byTable
                        .computeIfAbsent(key, any -> new TreeMap<>())
                        .computeIfAbsent(part, any -> new ArrayList<>())
                        .add(one)));
  }

  void remove(Pending one) {
    if (all.remove(one)) {
      one.parts.forEach((key, parts) -> parts.forEach(part -> unlist(key, part, one)));
    }
  }

  private void unlist(ReplicaKey key, PartName part, Pending one) {
    NavigableMap<PartName, List<Pending>> parts = byTable.get(key);
    parts.get(part).remove(one);
    if (parts.get(part).isEmpty()) {
      parts.remove(part);
    }
    if (parts.isEmpty()) {
      byTable.remove(key);
    }
  }

  /** Takes a part out of its transactions, because it will never come. */
  void drop(ReplicaKey key, PartName part) {
    for (Pending one : List.copyOf(of(key).getOrDefault(part, List.of()))) {
      if (!one.committing) {
        one.parts.get(key).remove(part);
        unlist(key, part, one);
      }
    }
  }

  /** The parts that a table has in pending transactions. */
  NavigableMap<PartName, List<Pending>> of(ReplicaKey key) {
    return byTable.getOrDefault(key, new TreeMap<>());
  }

  Set<ReplicaKey> tables() {
    return byTable.keySet();
  }

  /** Whether a part of a table has rows of a pending transaction. */
  boolean withholds(ReplicaKey key, PartName part) {
    PartName first =
        of(key).ceilingKey(new PartName(part.partition(), part.minBlock(), part.minBlock(), 0));
    return first != null && !first.disjoint(part);
  }

  /**
   * The transactions that can be shown: they have all their parts, and so have all that share a
   * part with them.
   *
   * @param among the transactions that may be shown; the others count as incomplete
   * @param counts whether the server has a table; the parts of any other are not waited for
   * @param holder the active part that has the rows of a name
   */
  List<Pending> complete(
      Predicate<Pending> among,
      Predicate<ReplicaKey> counts,
      BiFunction<ReplicaKey, PartName, Optional<PartName>> holder) {
    Set<Pending> blocked = new HashSet<>();
    Map<Pending, List<List<Pending>>> groups = new HashMap<>();
    byTable.forEach(
        (key, parts) -> {
          if (counts.test(key)) {
            Map<PartName, List<Pending>> sharing = new HashMap<>();
            parts.forEach(
                (part, owners) ->
                    holder
                        .apply(key, part)
                        .ifPresentOrElse(
                            active ->
                                sharing
                                    .computeIfAbsent(active, any -> new ArrayList<>())
                                    .addAll(owners),
                            () -> blocked.addAll(owners)));
            for (List<Pending> group : sharing.values()) {
              group.forEach(
                  one -> groups.computeIfAbsent(one, any -> new ArrayList<>()).add(group));
            }
          }
        });
    all.stream().filter(one -> one.committing || !among.test(one)).forEach(blocked::add);
    Deque<Pending> open = new ArrayDeque<>(blocked);
    while (!open.isEmpty()) {
      for (List<Pending> group : groups.getOrDefault(open.pop(), List.of())) {
        group.stream().filter(blocked::add).forEach(open::add);
        group.clear();
      }
    }
    return all.stream().filter(one -> !blocked.contains(one)).toList();
  }
}
