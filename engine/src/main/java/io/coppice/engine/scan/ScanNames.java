package io.coppice.engine.scan;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Tells which MergeTree table has the rows of a name. Immutable. */
final class ScanNames {
  private final String place;
  private final List<String> databases;
  private final Map<TableName, TableEntry> entries;

  /**
   * @param place what has the tables, for messages
   * @param all the tables and views of every kind
   */
  ScanNames(String place, List<String> databases, List<TableEntry> all) {
    this.place = place;
    this.databases = databases;
    this.entries = all.stream().collect(Collectors.toMap(TableEntry::name, entry -> entry));
  }

  private static boolean hasParts(TableEntry entry) {
    return MergingKind.ofEngine(entry.create().engineName()).isPresent();
  }

  private List<String> names(String database, Predicate<TableEntry> wanted) {
    if (!databases.contains(database)) {
      throw Catalog.unknownDatabase(database, databases);
    }
    return entries.values().stream()
        .filter(entry -> entry.name().database().orElseThrow().equals(database))
        .filter(wanted)
        .map(entry -> entry.name().table())
        .sorted()
        .toList();
  }

  List<String> tables(String database) {
    return names(database, ScanNames::hasParts);
  }

  /** The materialized views whose rows are in MergeTree tables. */
  List<String> views(String database) {
    return names(database, entry -> !hasParts(entry) && hasParts(last(entry)));
  }

  /** Those that no scan can read. */
  List<String> others(String database) {
    return names(database, entry -> !hasParts(last(entry)));
  }

  /** The end of a chain of materialized views and their targets. */
  private TableEntry last(TableEntry first) {
    TableEntry entry = first;
    Set<TableName> seen = new HashSet<>();
    while (seen.add(entry.name())) {
      String database = entry.name().database().orElseThrow();
      Optional<TableName> named =
          entry.create().view().flatMap(CreateTable.Source.View::to).map(to -> to.in(database));
      entry = ViewStorage.innerName(entry).or(() -> named).map(entries::get).orElse(entry);
    }
    return entry;
  }

  boolean isTable(TableName name) {
    return entries.containsKey(name) && hasParts(entries.get(name));
  }

  /**
   * What a name stands for.
   *
   * @param holder the table of that name, or the target of a materialized view
   * @param shown the columns of a view that names its target; else none
   */
  record Found(TableEntry holder, List<String> shown) {}

  Found find(TableName name) {
    TableEntry entry = entries.get(name);
    if (entry == null) {
      throw ScanCatalog.unknownTable(name, place, tables(name.database().orElseThrow()));
    }
    TableEntry holder = last(entry);
    if (!hasParts(holder)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "%s has no MergeTree table %s: its engine is %s, which only Coppice's own SQL"
              + " reads; query it with Coppice's SQL, or store its rows in a MergeTree table or a"
              + " materialized view",
          place,
          name.text(),
          holder.create().engineName());
    }
    boolean named = entry.create().view().flatMap(CreateTable.Source.View::to).isPresent();
    return new Found(
        holder, named ? entry.create().columns().stream().map(Column::name).toList() : List.of());
  }
}
