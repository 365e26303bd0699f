package io.coppice.replicated.transaction;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a server knows of a table that has taken part in a transaction. Immutable.
 *
 * @param uuid {@link #NO_UUID} if the server lacks the table
 * @param partners the paths of the other tables that were written together with it
 */
record ListedTable(String uuid, boolean behind, SortedSet<String> partners) {
  static final String NO_UUID = "-";
  static final ListedTable NEW = new ListedTable(NO_UUID, false, new TreeSet<>());

  ListedTable {
    partners = Collections.unmodifiableSortedSet(new TreeSet<>(partners));
  }

  ListedTable withUuid(String now) {
    return now.equals(uuid) ? this : new ListedTable(now, behind, partners);
  }

  ListedTable withBehind(boolean now) {
    return now == behind ? this : new ListedTable(uuid, now, partners);
  }

  /** The table of a key, after it was written together with some tables. */
  ListedTable pairedWith(ReplicaKey own, Collection<ReplicaKey> others) {
    List<String> paths =
        others.stream().filter(other -> !other.equals(own)).map(ReplicaKey::path).toList();
    if (partners.containsAll(paths)) {
      return this;
    }
    SortedSet<String> all = new TreeSet<>(partners);
    all.addAll(paths);
    return new ListedTable(uuid, behind, all);
  }

  /** The table of a key, after some tables were dropped. */
  ListedTable without(ReplicaKey own, Collection<ReplicaKey> dropped) {
    SortedSet<String> left = new TreeSet<>(partners);
    dropped.stream().filter(own::isBeside).forEach(other -> left.remove(other.path()));
    return new ListedTable(uuid, behind, left);
  }

  /** The paths of a table, its partners, their partners and so on. */
  static SortedSet<String> group(Map<ReplicaKey, ListedTable> tables, ReplicaKey key) {
    NavigableSet<String> group = new TreeSet<>(List.of(key.path()));
    Deque<String> open = new ArrayDeque<>(group);
    while (!open.isEmpty()) {
      tables.getOrDefault(key.beside(open.pop()), NEW).partners.stream()
          .filter(group::add)
          .forEach(open::add);
    }
    return group;
  }
}
