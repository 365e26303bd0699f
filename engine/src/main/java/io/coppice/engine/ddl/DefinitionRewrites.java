package io.coppice.engine.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.alter.ViewColumns;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.FormerNames;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.NameIndex;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.view.BufferStorage;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.parse.FilteredReads;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Makes definitions follow renamed tables, databases and columns, for {@link Dependents}.
 *
 * <p>A view, a dictionary or a Buffer table follows a table whose name becomes free. It returns to
 * a former name as soon as a table has that again, so tables can be swapped under it in several
 * steps. All definitions within a renamed database follow that for good.
 *
 * <p>Guarded by the {@code CatalogLock}.
 */
public final class DefinitionRewrites {
  private static final System.Logger LOG = System.getLogger(DefinitionRewrites.class.getName());

  private final Catalog catalog;
  private final Disk disk;
  private final EngineObjects objects;
  private final Map<UUID, FormerNames> remembered = new HashMap<>();

  /** The definitions that {@linkplain #follows follow}, with two indexes. */
  private final Map<TableName, TableEntry> followers = new TreeMap<>(NameIndex.ORDER);

  private NameIndex<TableName> byTarget = NameIndex.BY_NAME;
  private NameIndex<UUID> byUuid = NameIndex.BY_UUID;

  /** The followers that have former names, or whose names were not read yet. */
  private final Set<UUID> remembering = new TreeSet<>();

  /** The followers that may have table filters, or whose text was not searched yet. */
  private final Set<TableName> filtering = new TreeSet<>(NameIndex.ORDER);

  DefinitionRewrites(Catalog catalog, Disk disk, EngineObjects objects) {
    this.objects = objects;
    this.catalog = catalog;
    this.disk = disk;
  }

  /** A new definition, and what it is to remember. */
  record Change(TableEntry before, CreateTable create, Optional<FormerNames> names) {
    Catalog.Rewrite rewrite() {
      return new Catalog.Rewrite(before, create, names.map(FormerNames::file).orElse(Map.of()));
    }
  }

  static List<Catalog.Rewrite> rewrites(List<Change> changes) {
    return changes.stream().map(Change::rewrite).toList();
  }

  /** Notes changes that the catalog has stored. */
  void stored(List<Change> changes) {
    for (Change change : changes) {
      change.names().ifPresent(names -> remember(change.before(), names));
      if (!change.create().equals(change.before().create())) {
        LOG.log(
            System.Logger.Level.INFO,
            "the definition of {0} is rewritten, because a table or column that it names was renamed or has its name again",
            change.before().name().text());
      }
    }
  }

  void forget(TableEntry dropped) {
    remembered.remove(dropped.uuid());
    classify(dropped.uuid());
  }

  /** Notes that the catalog has stored or removed the entry of a name. */
  void noteChange(TableName name) {
    Optional<TableEntry> before = Optional.ofNullable(followers.remove(name));
    Optional<TableEntry> now = catalog.table(name).filter(DefinitionRewrites::follows);
    now.ifPresent(entry -> followers.put(name, entry));
    now.ifPresentOrElse(any -> filtering.add(name), () -> filtering.remove(name));
    byTarget =
        byTarget.moved(
            name,
            before.flatMap(DefinitionRewrites::targetOf).stream().toList(),
            now.flatMap(DefinitionRewrites::targetOf).stream().toList());
    List<UUID> left = before.stream().map(TableEntry::uuid).toList();
    List<UUID> come = now.stream().map(TableEntry::uuid).toList();
    byUuid = byUuid.moved(name, left, come);
    left.forEach(this::classify);
    come.forEach(this::classify);
  }

  private void classify(UUID uuid) {
    if (byUuid.get(uuid).isEmpty() || FormerNames.NONE.equals(remembered.get(uuid))) {
      remembering.remove(uuid);
    } else {
      remembering.add(uuid);
    }
  }

  private List<TableEntry> remembering() {
    return remembering.stream()
        .flatMap(uuid -> byUuid.get(uuid).stream())
        .sorted(NameIndex.ORDER)
        .map(followers::get)
        .toList();
  }

  /** The former names that a view remembers. */
  public FormerNames of(TableEntry view) throws IOException {
    if (!remembered.containsKey(view.uuid())) {
      remember(view, FormerNames.read(disk.within(Layout.store(view.uuid()))));
    }
    return remembered.get(view.uuid());
  }

  /**
   * The former names that a view remembers; none for one that is not served because its file is
   * damaged.
   */
  private FormerNames ofAny(TableEntry view) throws IOException {
    try {
      return of(view);
    } catch (EngineException damaged) {
      Heap.rethrowIfFull(damaged);
      return FormerNames.NONE;
    }
  }

  /** The definitions of all databases, also those of detached tables. */
  List<TableEntry> entries() {
    return catalog.databases().stream()
        .flatMap(one -> catalog.tables(one.name()).stream())
        .toList();
  }

  private static List<TableEntry> materialized(Collection<TableEntry> among) {
    return among.stream().filter(DefinitionRewrites::isMaterialized).toList();
  }

  private static boolean isMaterialized(TableEntry entry) {
    return entry.create().view().filter(CreateTable.Source.View::materialized).isPresent();
  }

  /** Whether a definition follows single tables, and remembers their former names. */
  public static boolean follows(TableEntry entry) {
    CreateTable create = entry.create();
    return create.view().isPresent()
        || create.dictionary().isPresent()
        || create.engineName().equals(BufferStorage.ENGINE);
  }

  private List<TableEntry> followers() {
    return List.copyOf(followers.values());
  }

  /** The renamed tables that materialized views would leave for a new table with this name. */
  Set<TableName> formerlyNamed(TableName name) throws IOException {
    Set<TableName> renamed = new HashSet<>();
    for (TableEntry view : materialized(remembering())) {
      ofAny(view)
          .tables()
          .forEach(
              (now, former) -> {
                if (former.contains(name)) {
                  renamed.add(now);
                }
              });
    }
    return renamed;
  }

  /** The changes of the definitions that return to a name, because a table has it again. */
  List<Change> namesTaken(Set<TableName> names) throws IOException {
    List<Change> changes = new ArrayList<>();
    for (TableEntry entry : remembering()) {
      if (!names.contains(entry.name()) && ofAny(entry).includes(names::contains)) {
        follow(entry, Map.of(), names::contains, UnaryOperator.identity()).ifPresent(changes::add);
      }
    }
    return changes;
  }

  /** The changes for a new table or view, which may replace one. */
  List<Change> created(TableEntry made) throws IOException {
    List<Change> changes = namesTaken(Set.of(made.name()));
    Set<String> labels = new HashSet<>();
    String label = made.name().text();
    // Only a label that is taken over can be the name of another view.
    TableEntry replaced = followers.get(made.name());
    boolean takesOver = replaced != null && remembering.contains(replaced.uuid());
    for (TableEntry view : materialized(takesOver ? followers() : remembering())) {
      FormerNames names = ofAny(view);
      if (view.name().equals(made.name())) {
        label = names.labelOf(view.name());
        continue;
      }
      labels.add(names.labelOf(view.name()));
    }
    for (int number = 2; labels.contains(label); number++) {
      label = made.name().text() + "#" + number;
    }
    if (isMaterialized(made) && !label.equals(made.name().text())) {
      changes.add(
          new Change(
              made, made.create(), Optional.of(new FormerNames(Optional.of(label), Map.of()))));
    }
    return changes;
  }

  /** The changes for tables that get other names. */
  List<Change> moved(Map<TableName, TableName> moves) throws IOException {
    List<Change> changes = new ArrayList<>();
    for (TableEntry entry : followers()) {
      if (concerns(entry, moves)) {
        follow(entry, moves, moves::containsValue, UnaryOperator.identity())
            .ifPresent(changes::add);
      }
    }
    return changes;
  }

  /** The changes for a database that gets another name, as do its tables. */
  List<Change> databaseRenamed(String from, String to, Map<TableName, TableName> moves)
      throws IOException {
    UnaryOperator<String> within = database -> database.equals(from) ? to : database;
    List<Change> changes = new ArrayList<>();
    for (TableEntry entry : entries()) {
      boolean inside = moves.containsKey(entry.name());
      if (inside || (follows(entry) && concerns(entry, moves))) {
        follow(entry, moves, moves::containsValue, inside ? within : UnaryOperator.identity())
            .ifPresent(changes::add);
      }
    }
    return changes;
  }

  /** The views that may have {@code additional_table_filters}. */
  List<TableName> filtering() {
    filtering.removeIf(name -> !FilteredReads.mayFilter(followers.get(name).create().text()));
    return List.copyOf(filtering);
  }

  /** Refuses a rename after whose changes a view would filter other reads. */
  void requireSameFilters(Map<TableName, TableName> moves, List<Change> changes) {
    Function<TableName, Optional<CreateTable>> before =
        name -> catalog.table(name).map(TableEntry::create);
    UnaryOperator<TableName> renaming = name -> moves.getOrDefault(name, name);
    Map<TableName, Optional<CreateTable>> after = new HashMap<>();
    moves.keySet().forEach(from -> after.put(from, Optional.empty()));
    moves.forEach((from, to) -> after.put(to, before.apply(from)));
    changes.forEach(
        one -> after.put(renaming.apply(one.before().name()), Optional.of(one.create())));
    FilteredReads reads =
        new FilteredReads(before, name -> after.getOrDefault(name, before.apply(name)), renaming);
    for (TableName view : filtering()) {
      reads.requireSame(view, ErrorCode.HAVE_DEPENDENT_OBJECTS, "change the view first");
    }
  }

  /** Whether a rename may change a definition. The test spares parsing most of them. */
  private boolean concerns(TableEntry entry, Map<TableName, TableName> moves) throws IOException {
    return moves.containsKey(entry.name())
        || ofAny(entry).includes(moves::containsValue)
        || TableReferences.mayName(entry.create().text(), moves.keySet());
  }

  /**
   * The change of one definition, if it needs one.
   *
   * @param given whether the statement gives a table this name
   * @param forGood renames of databases, which the definition never undoes
   */
  private Optional<Change> follow(
      TableEntry entry,
      Map<TableName, TableName> moves,
      Predicate<TableName> given,
      UnaryOperator<String> forGood)
      throws IOException {
    FormerNames before = follows(entry) ? ofAny(entry) : FormerNames.NONE;
    TableName own = moves.getOrDefault(entry.name(), entry.name());
    Map<TableName, List<TableName>> former = new LinkedHashMap<>();
    // A view that takes the name of its table must not read itself.
    UnaryOperator<TableName> renaming =
        before.following(moves, given.and(other -> !other.equals(own)), forGood, former);
    CreateTable create;
    try {
      create =
          new TableReferences(
                  entry.name().database().orElseThrow(),
                  own.database().orElseThrow(),
                  renaming,
                  forGood,
                  name -> catalog.table(name).map(TableEntry::create))
              .renamed(entry.create());
    } catch (EngineException notUnderstood) {
      Heap.rethrowIfFull(notUnderstood);
      return Optional.empty(); // such a dictionary of ClickHouse is not served either
    }
    FormerNames after =
        new FormerNames(
            isMaterialized(entry) && moves.containsKey(entry.name())
                ? Optional.of(before.labelOf(entry.name()))
                : before.label(),
            former);
    Optional<FormerNames> changed = Optional.of(after).filter(any -> !after.equals(before));
    return create.equals(entry.create()) && changed.isEmpty()
        ? Optional.empty()
        : Optional.of(new Change(entry, objects.bound(create, own), changed));
  }

  /**
   * The former names that a view remembers after MODIFY QUERY, which makes the tables of its query
   * its own.
   */
  FormerNames withQuery(TableEntry view) throws IOException {
    FormerNames before = of(view);
    Map<TableName, List<TableName>> kept = new LinkedHashMap<>(before.tables());
    kept.keySet().retainAll(ViewStorage.targetOf(view).stream().toList());
    return new FormerNames(before.label(), kept);
  }

  public void remember(TableEntry view, FormerNames names) {
    remembered.put(view.uuid(), names);
    classify(view.uuid());
  }

  /**
   * The changes for renamed columns of a table, which views fill.
   *
   * @param results the columns of the views' queries, where those are known
   */
  List<Change> columnsRenamed(
      TableName table, List<Alter.RenameColumn> renames, Map<UUID, List<String>> results) {
    List<Change> changes = new ArrayList<>();
    for (TableEntry view : renames.isEmpty() ? List.<TableEntry>of() : viewsInto(table)) {
      CreateTable create =
          isMaterialized(view)
              ? ViewColumns.renamed(
                  view.create(), Optional.ofNullable(results.get(view.uuid())), renames)
              : ViewColumns.ofBuffer(view.create(), renames);
      if (!create.equals(view.create())) {
        changes.add(new Change(view, create, Optional.empty()));
      }
    }
    return changes;
  }

  /** The materialized views and Buffer tables that insert into a table, also through others. */
  List<TableEntry> viewsInto(TableName table) {
    List<TableEntry> views = new ArrayList<>();
    List<TableName> filled = new ArrayList<>(List.of(table));
    for (int i = 0; i < filled.size(); i++) {
      for (TableName view : byTarget.get(filled.get(i))) {
        if (!filled.contains(view)) {
          filled.add(view);
          views.add(followers.get(view));
        }
      }
    }
    return views;
  }

  private static Optional<TableName> targetOf(TableEntry entry) {
    if (entry.create().view().isPresent()
        || !entry.create().engineName().equals(BufferStorage.ENGINE)) {
      return ViewStorage.targetOf(entry);
    }
    try {
      return Optional.of(BufferStorage.target(entry.create(), entry.name()));
    } catch (EngineException notServed) {
      Heap.rethrowIfFull(notServed);
      return Optional.empty();
    }
  }
}
