package io.coppice.query.system;

import io.coppice.engine.Storage;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** For {@code system.tables}: the sources of dictionaries, and what tables look up. Immutable. */
final class LoadingDependencies {
  private static final String NEEDED = "loading_dependencies_";
  private static final String NEEDING = "loading_dependent_";

  private final Map<TableName, List<TableName>> needed = new HashMap<>();
  private final Map<TableName, List<TableName>> needing = new HashMap<>();

  LoadingDependencies(SystemTables.Asked asked, List<Storage> tables) {
    if (Stream.of(NEEDED, NEEDING)
        .flatMap(prefix -> Stream.of(prefix + "database", prefix + "table"))
        .noneMatch(asked.wanted())) {
      return;
    }
    for (Storage table : tables) {
      CreateTable create = table.create();
      TableName name = table.name();
      if ((create.dictionary().isPresent()
              || (create.source().isEmpty() && TableReferences.mayLookUp(create.text())))
          && SystemAccess.showsColumns(asked.access(), AccessPaths.of(asked.engine(), name))) {
        for (TableName other : TableReferences.in(create, name.database().orElseThrow())) {
          needed.computeIfAbsent(name, any -> new ArrayList<>()).add(other);
          needing.computeIfAbsent(other, any -> new ArrayList<>()).add(name);
        }
      }
    }
  }

  void addTo(SystemRow row, TableName table) {
    set(row, NEEDED, needed.getOrDefault(table, List.of()));
    set(row, NEEDING, needing.getOrDefault(table, List.of()));
  }

  private static void set(SystemRow row, String prefix, List<TableName> tables) {
    List<TableName> sorted = tables.stream().sorted(Comparator.comparing(TableName::text)).toList();
    row.set(
        prefix + "database", sorted.stream().map(name -> name.database().orElseThrow()).toList());
    row.set(prefix + "table", sorted.stream().map(TableName::table).toList());
  }
}
