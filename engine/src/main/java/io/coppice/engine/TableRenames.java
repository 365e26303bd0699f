package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Renames and exchanges tables, together with the views that follow them. Thread-safe. */
record TableRenames(
    TableRegistry registry,
    CatalogLock lock,
    Catalog catalog,
    OpenTables open,
    ViewFollowing following) {

  /** Inner tables follow their views into another database. */
  private List<Catalog.Move> withInnerTables(List<Catalog.Move> asked) {
    List<Catalog.Move> moves = new ArrayList<>(asked);
    for (Catalog.Move move : asked) {
      catalog
          .table(move.from())
          .flatMap(ViewStorage::innerName)
          .filter(inner -> !inner.database().equals(move.to().database()))
          .ifPresent(
              inner ->
                  moves.add(
                      new Catalog.Move(inner, new TableName(move.to().database(), inner.table()))));
    }
    return moves;
  }

  /** Renames tables one after the other, in one change. */
  void rename(List<Rename.Pair> pairs) {
    lock.change(
        "rename table " + pairs.get(0).from().text(),
        () -> {
          Map<TableName, TableName> origins = new LinkedHashMap<>(); // by the new names
          Set<TableName> left = new HashSet<>();
          Predicate<TableName> taken =
              name ->
                  origins.containsKey(name)
                      || (!left.contains(name) && catalog.table(name).isPresent());
          for (Rename.Pair pair : pairs) {
            TableName from = pair.from();
            catalog.requireDatabase(from.database().orElseThrow());
            if (!origins.containsKey(from) && (left.contains(from) || !open.has(from))) {
              if (pair.ifExists()) {
                continue;
              }
              throw registry.missing(from);
            }
            catalog.requireDatabase(pair.to().database().orElseThrow());
            if (taken.test(pair.to()) && !pair.to().equals(from)) {
              throw EngineException.of(
                  ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", pair.to().text());
            }
            origins.put(pair.to(), Optional.ofNullable(origins.remove(from)).orElse(from));
            left.add(from);
          }
          move(
              origins.entrySet().stream()
                  .map(one -> new Catalog.Move(one.getValue(), one.getKey()))
                  .toList());
        });
  }

  /** Gives tables other names, all at once. */
  void moveAll(List<Catalog.Move> moves) {
    lock.change("rename tables", () -> move(moves));
  }

  void exchange(TableName first, TableName second) {
    lock.change(
        "rename table " + first.text(),
        () ->
            move(
                Stream.of(new Catalog.Move(first, second), new Catalog.Move(second, first))
                    .distinct()
                    .toList()));
  }

  private void move(List<Catalog.Move> asked) throws IOException {
    if (asked.isEmpty()) {
      return;
    }
    List<Catalog.Move> moves = withInnerTables(asked);
    Map<TableName, TableName> names = new LinkedHashMap<>();
    moves.forEach(move -> names.put(move.from(), move.to()));
    for (Catalog.Move move : moves) {
      open.known(move.from(), false);
      registry.storage(move.from());
      catalog.requireDatabase(move.to().database().orElseThrow());
      catalog.requireNotUnserved(move.to());
      if (catalog.table(move.to()).isPresent() && !names.containsKey(move.to())) {
        throw EngineException.of(
            ErrorCode.TABLE_ALREADY_EXISTS, "table %s already exists", move.to().text());
      }
    }
    List<ViewFollowing.Change> followers = following.moved(names);
    catalog.moveTables(moves, ViewFollowing.rewrites(followers));
    following.stored(followers);
    open.rename(names);
    moves.stream()
        .filter(move -> move.from().equals(move.to()))
        .flatMap(move -> open.get(move.to()).table().stream())
        .forEach(table -> table.storage().state().renamedBack());
    open.adoptEntries();
  }
}
