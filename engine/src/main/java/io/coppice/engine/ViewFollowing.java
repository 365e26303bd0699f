package io.coppice.engine;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.alter.ViewColumns;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes views follow renamed tables, databases and columns, in the same change of the catalog.
 *
 * <p>A materialized view follows a table whose name becomes free. It returns to a former name as
 * soon as a table has that again, so tables can be swapped under it in several steps. The
 * definitions within a renamed database follow that for good.
 *
 * <p>Guarded by the {@link CatalogLock}.
 */
final class ViewFollowing {
  private static final System.Logger LOG = System.getLogger(ViewFollowing.class.getName());

  private final Catalog catalog;
  private final Disk disk;
  private final Map<UUID, FormerNames> remembered = new HashMap<>();

  ViewFollowing(Catalog catalog, Disk disk) {
    this.catalog = catalog;
    this.disk = disk;
  }

  /** A new definition of a view or Merge table, and what it is to remember. */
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
      if (!change.create().source().equals(change.before().create().source())) {
        LOG.log(
            System.Logger.Level.INFO,
            "the view {0} is rewritten, because a table or column that it names was renamed or has its name again",
            change.before().name().text());
      }
    }
  }

  void forget(TableEntry dropped) {
    remembered.remove(dropped.uuid());
  }

  /** What a view remembers. */
  FormerNames of(TableEntry view) throws IOException {
    if (!remembered.containsKey(view.uuid())) {
      remembered.put(view.uuid(), FormerNames.read(disk.within(Layout.store(view.uuid()))));
    }
    return remembered.get(view.uuid());
  }

  /** What a view remembers; nothing for one that is not served because its file is damaged. */
  private FormerNames ofAny(TableEntry view) throws IOException {
    try {
      return of(view);
    } catch (EngineException damaged) {
      return FormerNames.NONE;
    }
  }

  private List<TableEntry> entries() {
    return catalog.databases().stream()
        .flatMap(one -> catalog.tables(one.name()).stream())
        .toList();
  }

  private List<TableEntry> materialized() {
    return entries().stream().filter(ViewFollowing::isMaterialized).toList();
  }

  private static boolean isMaterialized(TableEntry entry) {
    return entry.create().view().filter(CreateTable.Source.View::materialized).isPresent();
  }

  /** The renamed tables that materialized views would leave for a new table with this name. */
  Set<TableName> formerlyNamed(TableName name) throws IOException {
    Set<TableName> renamed = new HashSet<>();
    for (TableEntry view : materialized()) {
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

  /** The changes for a new table or view, which may replace one. */
  List<Change> created(TableEntry made) throws IOException {
    List<Change> changes = new ArrayList<>();
    Set<String> labels = new HashSet<>();
    String label = made.name().text();
    for (TableEntry view : materialized()) {
      FormerNames names = ofAny(view);
      if (view.name().equals(made.name())) {
        label = names.labelOf(view.name());
        continue;
      }
      labels.add(names.labelOf(view.name()));
      if (names.tables().values().stream().anyMatch(former -> former.contains(made.name()))) {
        follow(view, Map.of(), made.name()::equals, UnaryOperator.identity())
            .ifPresent(changes::add);
      }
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
    for (TableEntry view : materialized()) {
      follow(view, moves, moves::containsValue, UnaryOperator.identity()).ifPresent(changes::add);
    }
    return changes;
  }

  /** The changes for a database that gets another name. */
  List<Change> databaseRenamed(String from, String to) throws IOException {
    UnaryOperator<TableName> within =
        name -> name.database().equals(Optional.of(from)) ? TableName.of(to, name.table()) : name;
    Map<TableName, TableName> moves = new HashMap<>();
    catalog.tables(from).forEach(table -> moves.put(table.name(), within.apply(table.name())));
    List<Change> changes = new ArrayList<>();
    for (TableEntry entry : entries()) {
      boolean inside = moves.containsKey(entry.name());
      if (isMaterialized(entry) || (inside && entry.create().view().isPresent())) {
        follow(entry, moves, moves::containsValue, inside ? within : UnaryOperator.identity())
            .ifPresent(changes::add);
      } else if (inside) {
        MergeStorage.inRenamed(entry.create(), from, to)
            .ifPresent(create -> changes.add(new Change(entry, create, Optional.empty())));
      }
    }
    return changes;
  }

  /**
   * The change of one view, if it needs one.
   *
   * @param given whether the statement gives a table this name
   * @param forGood renames that the view never undoes
   */
  private Optional<Change> follow(
      TableEntry entry,
      Map<TableName, TableName> moves,
      Predicate<TableName> given,
      UnaryOperator<TableName> forGood)
      throws IOException {
    CreateTable.Source.View view = entry.create().view().orElseThrow();
    FormerNames before = ofAny(entry);
    QueryTables query = QueryTables.of(view.body());
    Set<TableName> read = query.all();
    Map<TableName, TableName> renamed = new HashMap<>();
    Map<TableName, List<TableName>> former = new LinkedHashMap<>();
    for (TableName name : Stream.concat(read.stream(), view.to().stream()).toList()) {
      List<TableName> names =
          Stream.concat(before.tables().getOrDefault(name, List.of()).stream(), Stream.of(name))
              .map(forGood)
              .collect(Collectors.toCollection(ArrayList::new));
      TableName now = next(names, moves, given);
      renamed.put(name, now);
      if (!names.isEmpty()) {
        former.put(now, List.copyOf(names));
      }
    }
    FormerNames after =
        new FormerNames(
            view.materialized() && moves.containsKey(entry.name())
                ? Optional.of(before.labelOf(entry.name()))
                : before.label(),
            former);
    CreateTable.Source.View followed =
        view.with(
            read.stream().allMatch(name -> name.equals(renamed.get(name)))
                ? view.body()
                : query.following(name -> renamed.getOrDefault(name, name)),
            view.to().map(renamed::get));
    Optional<FormerNames> changed = Optional.of(after).filter(any -> !after.equals(before));
    return followed.equals(view) && changed.isEmpty()
        ? Optional.empty()
        : Optional.of(new Change(entry, entry.create().from(Optional.of(followed)), changed));
  }

  /**
   * The name that a view has for one of its tables after a statement.
   *
   * @param names all that it has had for it, the present one last; the former ones are left
   */
  private static TableName next(
      List<TableName> names, Map<TableName, TableName> moves, Predicate<TableName> given) {
    TableName present = names.get(names.size() - 1);
    TableName followed = moves.getOrDefault(present, present);
    for (int i = names.size() - 1; i >= 0; i--) {
      TableName name = names.get(i);
      if (given.test(name) && (name.equals(present) || !name.equals(followed))) {
        names.subList(i, names.size()).clear();
        names.removeIf(given);
        return name;
      }
    }
    names.removeIf(followed::equals);
    return followed;
  }

  /** What a view remembers after MODIFY QUERY, which makes the tables of its query its own. */
  FormerNames withQuery(TableEntry view) throws IOException {
    FormerNames before = of(view);
    Map<TableName, List<TableName>> kept = new LinkedHashMap<>(before.tables());
    kept.keySet().retainAll(ViewStorage.targetOf(view).stream().toList());
    return new FormerNames(before.label(), kept);
  }

  void remember(TableEntry view, FormerNames names) {
    remembered.put(view.uuid(), names);
  }

  /**
   * The changes for renamed columns of a table, which views fill.
   *
   * @param results the columns of the views' queries, where those are known
   */
  List<Change> columnsRenamed(
      TableName table, List<Alter.RenameColumn> renames, Map<UUID, List<String>> results) {
    List<Change> changes = new ArrayList<>();
    List<TableName> filled = new ArrayList<>(renames.isEmpty() ? List.of() : List.of(table));
    for (int i = 0; i < filled.size(); i++) {
      for (TableEntry view : materialized()) {
        if (ViewStorage.targetOf(view).equals(Optional.of(filled.get(i)))
            && !filled.contains(view.name())) {
          filled.add(view.name()); // another view may insert into this one
          CreateTable create =
              ViewColumns.renamed(
                  view.create(), Optional.ofNullable(results.get(view.uuid())), renames);
          if (!create.equals(view.create())) {
            changes.add(new Change(view, create, Optional.empty()));
          }
        }
      }
    }
    return changes;
  }
}
