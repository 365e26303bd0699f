package io.coppice.keeper.session;

import io.coppice.keeper.state.Outcome;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.wire.Status;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The watches of one member's connections. */
final class Watches {
  static final int DATA = 1;
  static final int CHILDREN = 2;
  static final int PERSISTENT = 4;
  static final int RECURSIVE = 8;
  static final int ANY = 15;

  private static final int OVERHEAD_BYTES = 300;

  private final long limitBytes;
  private final Map<String, Map<Connection, Integer>> byPath = new HashMap<>();
  private final Map<Connection, Set<String>> byConnection = new HashMap<>();
  private long sizeBytes;
  private int count;
  private int recursiveCount;

  Watches(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** How many pairs of a path and a connection are watched. */
  int count() {
    return count;
  }

  private int kinds(String path, Connection connection) {
    return byPath.getOrDefault(path, Map.of()).getOrDefault(connection, 0);
  }

  boolean has(String path, Connection connection, int kinds) {
    return (kinds(path, connection) & kinds) != 0;
  }

  void add(String path, Connection connection, int kind) {
    int old = kinds(path, connection);
    if (old == 0 && sizeBytes + OVERHEAD_BYTES + path.length() > limitBytes) {
      throw Status.QUOTA_EXCEEDED.refusal();
    }
    set(path, connection, old, old | kind);
  }

  void remove(String path, Connection connection, int kinds) {
    int old = kinds(path, connection);
    set(path, connection, old, old & ~kinds);
  }

  void removeAll(Connection connection) {
    List.copyOf(byConnection.getOrDefault(connection, Set.of()))
        .forEach(path -> remove(path, connection, ANY));
    byConnection.remove(connection);
  }

  private void set(String path, Connection connection, int old, int next) {
    if (old == next) {
      return;
    }
    int added = Integer.signum(next) - Integer.signum(old);
    count += added;
    sizeBytes += (long) added * (OVERHEAD_BYTES + path.length());
    recursiveCount += Integer.signum(next & RECURSIVE) - Integer.signum(old & RECURSIVE);
    if (next != 0) {
      byPath.computeIfAbsent(path, any -> new LinkedHashMap<>(2)).put(connection, next);
      byConnection.computeIfAbsent(connection, any -> new HashSet<>()).add(path);
      return;
    }
    byConnection.get(connection).remove(path);
    byPath.get(path).remove(connection);
    if (byPath.get(path).isEmpty()) {
      byPath.remove(path);
    }
  }

  /** Tells each connection that watches for this event once, and removes the one-shot watches. */
  void fire(Outcome.Event event, long zxid) {
    String path = event.path();
    if (recursiveCount == 0 && !byPath.containsKey(path)) {
      return;
    }
    int oneShot =
        switch (event.type()) {
          case CREATED, DATA_CHANGED -> DATA;
          case DELETED -> DATA | CHILDREN;
          case CHILDREN_CHANGED -> CHILDREN;
        };
    Set<Connection> told = new LinkedHashSet<>();
    collect(path, oneShot | PERSISTENT, told);
    told.forEach(connection -> remove(path, connection, oneShot));
    if (recursiveCount > 0 && event.type() != Outcome.Type.CHILDREN_CHANGED) {
      collect(path, RECURSIVE, told);
      for (String above = path; above.length() > 1; ) {
        above = Tree.parentOf(above);
        collect(above, RECURSIVE, told);
      }
    }
    told.forEach(connection -> connection.tell(event, zxid));
  }

  private void collect(String path, int kinds, Set<Connection> into) {
    byPath
        .getOrDefault(path, Map.of())
        .forEach(
            (connection, has) -> {
              if ((has & kinds) != 0) {
                into.add(connection);
              }
            });
  }
}
