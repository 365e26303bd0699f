package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.FormerNames;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.table.ColumnRenames;
import io.coppice.engine.view.TableAlters;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.StoredObjects;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Stores ALTERs in the catalog, together with their {@link Dependents}. Thread-safe. */
record CatalogAlters(
    TableRegistry registry,
    EngineResources resources,
    CatalogLock lock,
    DefinitionRewrites following)
    implements TableAlters {

  @Override
  public AmbiguousTimes ambiguousTimes() {
    return registry.ambiguousTimes();
  }

  @Override
  public StoredObjects storedObjects() {
    return registry.objects().in(Catalog.DEFAULT_DATABASE);
  }

  @Override
  public void check(Storage table, List<Alter.Command> commands) {
    registry.dependents().checkAlter(table, commands);
  }

  @Override
  public ColumnRenames renames(Storage table, List<Alter.Command> commands) {
    return registry.dependents().renames(table, commands);
  }

  @Override
  public TableEntry store(
      TableEntry entry, CreateTable create, Map<String, String> files, ColumnRenames renames)
      throws IOException {
    OpenTables open = registry.openTables();
    boolean named = open.staged().stream().noneMatch(table -> table.uuid().equals(entry.uuid()));
    TableEntry altered =
        registry
            .dependents()
            .alter(
                entry,
                registry.objects().bound(create, entry.name()),
                files,
                named ? renames : ColumnRenames.NONE);
    for (TableEntry view :
        renames.columns().isEmpty() ? List.<TableEntry>of() : following.viewsInto(entry.name())) {
      Optional.ofNullable(open.get(view.name())).ifPresent(one -> one.become(view));
    }
    return altered;
  }

  @Override
  public TableEntry storeQuery(TableEntry entry, CreateTable create) throws IOException {
    FormerNames names = following.withQuery(entry);
    boolean changed = !names.equals(following.of(entry));
    TableEntry altered = lock.get().alterTable(entry, create, changed ? names.file() : Map.of());
    following.remember(entry, names);
    return altered;
  }

  @Override
  public FormerNames formerNames(TableEntry view) {
    try {
      return following.of(view);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't read the file that tracks the renamed tables of view "
              + view.name().text()
              + ": "
              + IoFailures.describe(e)
              + ". Check the disk and the file's permissions, and retry",
          e);
    }
  }

  @Override
  public void follow(TableName table, Runnable change) {
    new WaitingRows(resources, registry).follow(table, change);
  }
}
