package io.coppice.engine.view;

import io.coppice.engine.DistributedTable;
import io.coppice.language.statement.TableName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The tables and views of one moment, and the ways that rows take through them. An insert keeps the
 * routes that it began with, so no statement shows it half a change. Thread-safe.
 */
public final class Routes {
  private static final AtomicLong COUNT = new AtomicLong();

  /** Later routes have higher numbers. */
  final long number = COUNT.incrementAndGet();

  private final Map<TableName, TableVersion> byName = new HashMap<>();
  private final IdentityHashMap<ManagedStorage, TableVersion> byStorage = new IdentityHashMap<>();
  private final Map<TableName, List<TableVersion>> bySource = new HashMap<>();
  private final Set<ManagedStorage> passed = ConcurrentHashMap.newKeySet();
  private final Map<List<Object>, String> matchedKeys = new ConcurrentHashMap<>();

  /**
   * @param staged views that are being populated, each with its inner table. They get the new rows
   *     of their sources, but do not have their names yet
   */
  public Routes(Collection<ManagedStorage> served, Collection<ManagedStorage> staged) {
    served.stream().map(ManagedStorage::version).forEach(one -> byName.put(one.name(), one));
    Set<TableName> fitted = new HashSet<>();
    for (ManagedStorage storage : served) {
      TableVersion version = fitted(storage.name(), fitted);
      byStorage.put(storage, version);
      addToSource(version);
    }
    for (ManagedStorage storage : staged) {
      TableVersion version = storage.version();
      if (version.view().isEmpty()) {
        byName.put(version.name(), version);
      }
      addToSource(version);
    }
  }

  /** The version of a name, fitted to its target once that is fitted to its own. */
  private TableVersion fitted(TableName name, Set<TableName> done) {
    TableVersion version = byName.get(name);
    Optional<TableName> target = version.target().filter(byName::containsKey);
    if (target.isPresent() && done.add(name)) {
      byName.put(name, version.fittedTo(fitted(target.get(), done).definition()));
    }
    return byName.get(name);
  }

  private void addToSource(TableVersion version) {
    version
        .view()
        .flatMap(ViewStorage.Links::source)
        .ifPresent(
            source -> bySource.computeIfAbsent(source, any -> new ArrayList<>()).add(version));
  }

  public Optional<TableVersion> find(TableName name) {
    return Optional.ofNullable(byName.get(name));
  }

  /** The version of a table. One that is temporary, staged or retired is taken as it is now. */
  public TableVersion of(ManagedStorage storage) {
    TableVersion known = byStorage.get(storage);
    return known == null ? storage.version() : known;
  }

  /** The keys that {@code ProducerKeys} has matched with the views of these routes. */
  public Map<List<Object>, String> matchedKeys() {
    return matchedKeys;
  }

  /** The table that stores the rows of a view or a Buffer table; any other stands for itself. */
  public TableVersion storing(TableVersion table) {
    TableVersion last = table;
    for (Set<TableName> seen = new HashSet<>(); seen.add(last.name()); ) {
      last = last.target().flatMap(this::find).orElse(last);
    }
    return last;
  }

  /** The tables that feed materialized views. */
  public List<TableVersion> sources() {
    return bySource.keySet().stream().flatMap(name -> find(name).stream()).toList();
  }

  /** The materialized views whose source has a name. */
  public List<TableVersion> viewsOf(TableName source) {
    return bySource.getOrDefault(source, List.of());
  }

  /** The materialized views that a table feeds; none unless it is served. */
  public List<TableVersion> viewsOf(TableVersion table) {
    return byStorage.containsKey(table.storage()) ? viewsOf(table.name()) : List.of();
  }

  /** The table and the views and tables that its new rows reach. */
  public List<TableVersion> reached(TableVersion table) {
    List<TableVersion> all = new ArrayList<>(List.of(table));
    Set<ManagedStorage> seen = new HashSet<>(List.of(table.storage()));
    for (int i = 0; i < all.size(); i++) {
      TableVersion one = all.get(i);
      Stream.concat(viewsOf(one).stream(), one.target().flatMap(this::find).stream())
          .filter(next -> seen.add(next.storage()))
          .forEach(all::add);
    }
    return all;
  }

  /** Whether a view passes a test that depends only on the definitions. A pass is remembered. */
  public boolean passes(TableVersion view, Predicate<TableVersion> test) {
    if (!passed.contains(view.storage()) && test.test(view)) {
      passed.add(view.storage());
    }
    return passed.contains(view.storage());
  }

  /**
   * Whether an insert into a table takes one of some tables as it is when the rows are written:
   * behind a Distributed table, or in the query of a view.
   */
  public boolean looksUp(TableVersion table, Predicate<TableName> tables) {
    for (TableVersion one : reached(table)) {
      for (TableName name : named(one)) {
        Optional<TableName> read = Optional.of(name);
        boolean fixed =
            one.view()
                .filter(view -> read.equals(view.source()) || read.equals(view.target()))
                .isPresent();
        if (!fixed
            && (reads(List.of(name), tables)
                || (one.view().isEmpty()
                    && find(name).filter(next -> touches(next, tables)).isPresent()))) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether an insert into a table writes, passes or reads one of some tables. */
  public boolean touches(TableVersion table, Predicate<TableName> tables) {
    List<TableVersion> all = reached(table);
    return all.stream().map(TableVersion::name).anyMatch(tables)
        || reads(all.stream().flatMap(one -> named(one).stream()).toList(), tables);
  }

  /** Whether reading some names reads one of some tables, also through views and other tables. */
  public boolean reads(Collection<TableName> names, Predicate<TableName> tables) {
    Deque<TableName> open = new ArrayDeque<>(names);
    Set<TableName> seen = new HashSet<>();
    while (!open.isEmpty()) {
      TableName name = open.remove();
      if (tables.test(name)) {
        return true;
      }
      if (seen.add(name)) {
        find(name)
            .ifPresent(one -> open.addAll(one.target().map(List::of).orElseGet(() -> named(one))));
      }
    }
    return false;
  }

  /** The tables that a definition names. */
  private List<TableName> named(TableVersion table) {
    if (table.storage() instanceof DistributedTable distributed) {
      return List.of(Tables.inDefault(distributed.remoteTable()));
    }
    if (table.storage() instanceof MergeStorage merge) {
      return byName.keySet().stream().filter(merge.pattern()).toList();
    }
    return Stream.concat(
            table.view().stream().flatMap(view -> view.reads().stream()), table.target().stream())
        .toList();
  }
}
