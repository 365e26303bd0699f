package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.Unserved;
import io.coppice.language.statement.TableName;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Finds the open tables of an engine, and the routes of inserts. It waits only for the opening of a
 * {@link DeferredTable}. Thread-safe.
 */
public interface Tables {
  /** The tables, by database and name; none when the engine is closed. It opens deferred ones. */
  Collection<ManagedStorage> open();

  /** The same in any order, without the plain tables that nobody has opened yet. */
  Collection<ManagedStorage> alreadyOpen();

  List<Storage> storages();

  List<Unserved> unserved();

  /** The same without opening a table. It has all such views, but may lack a plain table. */
  List<Unserved> knownUnserved();

  Optional<ManagedStorage> find(TableName name);

  /** As {@link #find}, but the database need not exist. */
  Optional<ManagedStorage> findAnywhere(TableName name);

  ManagedStorage storage(TableName name);

  /** Why no open table has a name. */
  EngineException missing(TableName full);

  /** The routes of now; none when the engine is closed. */
  Routes routes();

  boolean isCurrent(Routes routes);

  /** The route of a table as it is now. It never waits; an insert takes {@link #insertRoute}. */
  InsertRoute route(ManagedStorage table);

  /** The route of an insert that begins now, after the server has caught up. No lock is held. */
  InsertRoute insertRoute(ManagedStorage table);

  /** As {@link #insertRoute(ManagedStorage)}, for the table that has a name afterwards. */
  InsertRoute insertRoute(TableName name);

  /** The open materialized views whose source is a table, by name. */
  List<ViewStorage> materializedViewsOf(TableName table);

  /** Throws if materialized views that cannot run here are to get the rows of a table. */
  void requireViewsRun(TableName table, UUID uuid);

  static TableName inDefault(TableName name) {
    return name.in(Catalog.DEFAULT_DATABASE);
  }

  /** Matches the tables of a database. */
  static Predicate<TableName> in(String database) {
    return name -> name.database().equals(Optional.of(database));
  }

  /** The table that holds the rows of a name: itself, or the inner table of a view. */
  static ManagedStorage holder(ManagedStorage storage) {
    return storage instanceof ViewStorage view ? view.inner().orElse(storage) : storage;
  }
}
