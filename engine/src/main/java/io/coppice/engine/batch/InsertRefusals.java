package io.coppice.engine.batch;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Storage;
import io.coppice.engine.TableProtection;
import io.coppice.engine.ViewTable;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.view.BufferStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.Optional;

/** Finds out why a table would refuse every insert, without inserting. Stateless. */
@Internal
public final class InsertRefusals {
  private InsertRefusals() {}

  /**
   * The error that an insert with default settings would get; empty if there is none, or if the
   * table is meant to be read-only. It makes no request to ZooKeeper.
   */
  public static Optional<String> of(Storage table) throws IOException {
    InsertRoute route = ((ManagedStorage) table).route();
    Tables tables = route.context().tables();
    if (route.context().resources().config().readOnly()) {
      return Optional.empty();
    }
    try {
      if (table instanceof AbstractMergeTreeStorage mergeTree
          && !TableProtection.readOnly(mergeTree.state())
          && !mergeTree.state().isClosedByRestore()) {
        mergeTree.state().using(mergeTree.inserts()::probe);
      }
      Optional<TableName> target = route.version().target();
      if (target.isPresent()
          && (table instanceof BufferStorage || ((ViewTable) table).source().isPresent())) {
        route.target();
      }
      if (table instanceof ViewTable view
          && view.source().flatMap(tables::findAnywhere).isPresent()) {
        route.context().views().requireInputs(route.version(), route.routes());
      }
      return Optional.empty();
    } catch (EngineException e) {
      // A table that was dropped meanwhile has left the registry once the lock is free.
      return route
          .context()
          .catalog()
          .reading(() -> tables.findAnywhere(table.name()))
          .filter(table::equals)
          .map(any -> e.getMessage());
    }
  }
}
