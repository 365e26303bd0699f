package io.coppice.engine.view;

import io.coppice.engine.DistributedTable;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.NameIndex;
import io.coppice.engine.catalog.PersistentMap;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The tables and views of one moment, and the ways that rows take through them. An insert keeps the
 * routes that it began with, so no statement shows it half a change. Thread-safe.
 */
public final class Routes {
  private static final AtomicLong COUNT = new AtomicLong();

  /**
   * The call of a table function whose tables a definition may not name. A query in a string is as
   * its author wrote it, with line breaks and tabs as escapes.
   */
  private static final Pattern READS_ANY_TABLE =
      Pattern.compile(
          "(?i)(\\b|\\\\\\w)(merge|dictionary|cluster(AllReplicas)?|remote(Secure)?)"
              + "[`\"]?(\\s|\\\\+\\w)*+(\\(|/\\*|--)");

  /** Later routes have higher numbers. */
  final long number = COUNT.incrementAndGet();

  // Only the making of routes assigns these. Later routes share most of their nodes.
  private PersistentMap<TableName, TableVersion> served = NameIndex.emptyMap();
  private PersistentMap<TableName, DeferredTable> deferred = NameIndex.emptyMap();
  private PersistentMap<TableName, TableVersion> dictionaries = NameIndex.emptyMap();
  private NameIndex<UUID> byUuid = NameIndex.BY_UUID;
  private NameIndex<TableName> bySource = NameIndex.BY_NAME;
  private NameIndex<TableName> byUsed = NameIndex.BY_NAME;
  private List<TableVersion> staged = List.of();

  private final Set<ManagedStorage> passed = ConcurrentHashMap.newKeySet();
  private final Map<List<Object>, String> matchedKeys = new ConcurrentHashMap<>();
  private final Map<ManagedStorage, Needs> needed = new ConcurrentHashMap<>();

  /** The routes of no tables. */
  public Routes() {}

  /**
   * The routes after a change, at a cost that follows the changed names.
   *
   * @param changed the names whose tables have come, gone or been altered
   * @param tables all that are served now, without the deferred ones
   * @param later gives the deferred table that has a name
   * @param populating views that are being populated, each with its inner table. They get the new
   *     rows of their sources, but do not have their names yet
   */
  public Routes after(
      Collection<TableName> changed,
      Map<TableName, ManagedStorage> tables,
      Function<TableName, Optional<DeferredTable>> later,
      Collection<ManagedStorage> populating) {
    Routes next = new Routes();
    next.served = served;
    next.deferred = deferred;
    next.dictionaries = dictionaries;
    next.byUuid = byUuid;
    next.bySource = bySource;
    next.byUsed = byUsed;
    next.staged = populating.stream().map(ManagedStorage::version).toList();
    Set<TableName> unfitted = new TreeSet<>(NameIndex.ORDER);
    for (Deque<TableName> open = new ArrayDeque<>(changed); !open.isEmpty(); ) {
      TableName name = open.remove();
      if (unfitted.add(name)) {
        next.put(
            name,
            Optional.ofNullable(tables.get(name)).map(ManagedStorage::version),
            later.apply(name));
        viewsInto(name).forEach(view -> open.add(view.name()));
      }
    }
    List.copyOf(unfitted).forEach(name -> next.fit(name, unfitted));
    return next;
  }

  private void put(TableName name, Optional<TableVersion> now, Optional<DeferredTable> later) {
    Optional<TableVersion> before = Optional.ofNullable(served.get(name));
    List<UUID> uuidBefore = uuid(name);
    deferred = later.isPresent() ? deferred.with(name, later.get()) : deferred.without(name);
    served = now.isPresent() ? served.with(name, now.get()) : served.without(name);
    dictionaries =
        now.isPresent() && now.get().storage() instanceof DictionaryStorage
            ? dictionaries.with(name, now.get())
            : dictionaries.without(name);
    byUuid = byUuid.moved(name, uuidBefore, uuid(name));
    bySource = bySource.moved(name, source(before), source(now));
    byUsed = byUsed.moved(name, used(before), used(now));
  }

  private List<UUID> uuid(TableName name) {
    return Optional.ofNullable(served.get(name))
        .map(TableVersion::entry)
        .or(() -> deferred(name).map(DeferredTable::entry))
        .map(entry -> List.of(entry.uuid()))
        .orElse(List.of());
  }

  private static List<TableName> source(Optional<TableVersion> table) {
    return table.flatMap(TableVersion::source).stream().toList();
  }

  private static List<TableName> used(Optional<TableVersion> table) {
    return table.flatMap(TableVersion::view).stream()
        .flatMap(view -> Stream.concat(view.reads().stream(), view.target().stream()))
        .toList();
  }

  /** Fits a view to its target, once that is fitted to its own. */
  private void fit(TableName name, Set<TableName> unfitted) {
    TableVersion version = served.get(name);
    if (unfitted.remove(name) && version != null) {
      Optional<TableName> target = version.target().filter(one -> served(one).isPresent());
      if (target.isPresent()) {
        fit(target.get(), unfitted);
        served =
            served.with(name, version.fittedTo(served(target.get()).orElseThrow().definition()));
      }
    }
  }

  /** As {@link #find}, without the inner tables of views that are being populated. */
  public Optional<TableVersion> served(TableName name) {
    TableVersion version = served.get(name);
    return version != null ? Optional.of(version) : deferred(name).flatMap(DeferredTable::open);
  }

  /** The table of a name, if it was still closed when the routes were made. */
  public Optional<DeferredTable> deferred(TableName name) {
    return Optional.ofNullable(deferred.get(name));
  }

  /** All such tables. The other methods open those that they need. */
  public Collection<DeferredTable> deferred() {
    return deferred.values();
  }

  private Stream<TableVersion> allServed() {
    return Stream.concat(
        served.values().stream(), deferred().stream().flatMap(table -> table.open().stream()));
  }

  public Optional<TableVersion> find(TableName name) {
    TableVersion found = served(name).orElse(null);
    for (TableVersion one : staged) {
      if (one.view().isEmpty() && one.name().equals(name)) {
        found = one;
      }
    }
    return Optional.ofNullable(found);
  }

  /** The version of a table. One that is temporary, staged or retired is taken as it is now. */
  public TableVersion of(ManagedStorage storage) {
    return ifServed(storage).orElseGet(storage::version);
  }

  /** The version of a table, if it is served. */
  public Optional<TableVersion> ifServed(Storage storage) {
    for (TableName name : byUuid.get(storage.uuid())) {
      Optional<TableVersion> version = served(name);
      if (version.isPresent() && version.get().storage().equals(storage)) {
        return version;
      }
    }
    return Optional.empty();
  }

  /** The served views and Buffer tables that read or fill the table of a name. */
  public List<TableVersion> usersOf(TableName name) {
    return byUsed.get(name).stream().map(served::get).toList();
  }

  /** The served materialized views and Buffer tables whose target has a name. */
  public List<TableVersion> viewsInto(TableName name) {
    return usersOf(name).stream().filter(one -> one.target().equals(Optional.of(name))).toList();
  }

  Collection<TableVersion> dictionaries() {
    return dictionaries.values();
  }

  /** The sources of the views that have some names, or are being populated. */
  public Stream<TableName> sourcesOf(Collection<TableName> views) {
    return Stream.concat(views.stream().map(served::get).filter(Objects::nonNull), staged.stream())
        .flatMap(view -> view.source().stream());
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
    return Stream.concat(bySource.keys().stream(), sourcesOf(List.of()))
        .distinct()
        .flatMap(name -> find(name).stream())
        .toList();
  }

  /** The materialized views whose source has a name. */
  public List<TableVersion> viewsOf(TableName source) {
    List<TableVersion> views = new ArrayList<>();
    bySource.get(source).forEach(name -> views.add(served.get(name)));
    for (TableVersion one : staged) {
      if (one.source().equals(Optional.of(source))) {
        views.add(one);
      }
    }
    return views;
  }

  /** The materialized views that a table feeds; none unless it is served. */
  public List<TableVersion> viewsOf(TableVersion table) {
    List<TableVersion> views = viewsOf(table.name());
    return views.isEmpty() || ifServed(table.storage()).isPresent() ? views : List.of();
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

  /**
   * The tables that an insert into a table may write or read, also through a shard, a dictionary or
   * a default. The answer is remembered.
   */
  public Set<ManagedStorage> neededBy(TableVersion table) {
    return needs(table).tables();
  }

  /** Whether an insert may also read a table that is created later. */
  public boolean mayReadNewTables(TableVersion table) {
    return needs(table).newTables();
  }

  /** Whether an insert runs a view with a definer, whose row policies may read any table. */
  public boolean runsAsDefiner(TableVersion table) {
    return needs(table).definer();
  }

  /** Whether a RESTORE of any served table is unfinished. */
  public boolean hasUnfinishedRestore() {
    return allServed().anyMatch(one -> one.storage().hasUnfinishedRestore());
  }

  private record Needs(Set<ManagedStorage> tables, boolean newTables, boolean definer) {}

  private Needs needs(TableVersion table) {
    return needed.computeIfAbsent(table.storage(), any -> findNeeded(table));
  }

  private Needs findNeeded(TableVersion table) {
    Set<ManagedStorage> found = new LinkedHashSet<>();
    boolean newTables = false;
    boolean definer = false;
    for (Deque<TableVersion> open = new ArrayDeque<>(reached(table)); !open.isEmpty(); ) {
      TableVersion one = open.remove();
      if (!found.add(one.storage())) {
        continue;
      }
      if (mayReadAnyTable(one.create())) {
        allServed().forEach(any -> found.add(any.storage()));
        newTables = true;
        break;
      }
      newTables |= one.storage() instanceof MergeStorage;
      definer |= one.create().view().filter(view -> !view.security().isEmpty()).isPresent();
      Stream.concat(
              named(one).stream(),
              TableReferences.in(one.create(), one.name().database().orElseThrow()).stream())
          .flatMap(name -> find(name).stream())
          .forEach(
              next ->
                  open.addAll(
                      one.storage() instanceof DistributedTable ? reached(next) : List.of(next)));
    }
    return new Needs(Collections.unmodifiableSet(found), newTables, definer);
  }

  /** The text is searched, because a dictionary or a filter has its query in a string. */
  private static boolean mayReadAnyTable(CreateTable create) {
    return create
        .view()
        .map(view -> view.body().text(0))
        .or(() -> create.dictionary().map(any -> create.text()))
        .filter(text -> READS_ANY_TABLE.matcher(text).find())
        .isPresent();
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
      return Stream.concat(
              Stream.concat(served.keySet().stream(), deferred.keySet().stream()),
              staged.stream().filter(one -> one.view().isEmpty()).map(TableVersion::name))
          .filter(merge.pattern())
          .toList();
    }
    return used(Optional.of(table));
  }
}
