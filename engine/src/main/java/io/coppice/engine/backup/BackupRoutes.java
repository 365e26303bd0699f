package io.coppice.engine.backup;

import io.coppice.backup.run.BackupSource;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.send.QueueStatus;
import io.coppice.engine.DistributedTable;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewTable;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The ways by which rows reach the tables of a backup: through Distributed tables and materialized
 * views. A table is judged by its name, because it may exist only on other hosts.
 */
final class BackupRoutes {
  private final TableRegistry registry;
  private final List<Backup.Element> elements;

  BackupRoutes(TableRegistry registry, List<Backup.Element> elements) {
    this.registry = registry;
    this.elements = elements;
  }

  private boolean selected(TableName table) {
    return elements.stream().anyMatch(element -> selects(element, table));
  }

  private static boolean selects(Backup.Element element, TableName table) {
    // A Distributed table may leave the database to each replica.
    String database = table.database().orElse("");
    if (element instanceof Backup.OfTable one) {
      return one.name().equals(table.in(one.name().database().orElseThrow()));
    }
    if (element instanceof Backup.OfDatabase one) {
      return (database.isEmpty() || one.name().equals(database))
          && one.exceptTables().stream().noneMatch(other -> other.in(one.name()).equals(table));
    }
    Backup.OfAll all = (Backup.OfAll) element;
    return !all.exceptDatabases().contains(database)
        && all.exceptTables().stream().noneMatch(other -> other.in(database).equals(table));
  }

  /** Where the rows go next that a table gets. */
  private List<TableName> next(TableName table) {
    List<TableName> next = new ArrayList<>();
    registry.materializedViewsOf(table).forEach(view -> next.add(view.name()));
    Storage storage = registry.findAnywhere(table).orElse(null);
    if (storage instanceof DistributedTable distributed) {
      next.add(distributed.remoteTable());
    } else if (storage instanceof ViewTable view) {
      view.target().ifPresent(next::add);
    }
    return next;
  }

  /** A table and all that its rows reach. */
  private Set<TableName> reach(TableName table, Set<TableName> found) {
    if (found.add(table)) {
      next(table).forEach(other -> reach(other, found));
    }
    return found;
  }

  private Stream<TableName> reach(TableName table) {
    return reach(table, new HashSet<>()).stream();
  }

  private List<DistributedTable> spools() {
    return registry.storages().stream()
        .filter(DistributedTable.class::isInstance)
        .map(DistributedTable.class::cast)
        .filter(table -> reach(table.name()).anyMatch(this::selected))
        .toList();
  }

  BackupSource.Routes routes() {
    List<TableName> spools = spools().stream().map(Storage::name).toList();
    long depth =
        spools.stream()
            .mapToLong(one -> reach(one).filter(spools::contains).count())
            .max()
            .orElse(0);
    boolean oneTable = elements.size() == 1 && elements.get(0) instanceof Backup.OfTable;
    boolean throughViews =
        (!oneTable || depth > 0)
            && registry.storages().stream()
                .map(Storage::name)
                .filter(table -> !registry.materializedViewsOf(table).isEmpty())
                .anyMatch(table -> reach(table).filter(this::holdsSelectedRows).count() > 1);
    return new BackupSource.Routes((int) depth, throughViews);
  }

  private boolean holdsSelectedRows(TableName table) {
    return selected(table)
        && registry.findAnywhere(table).map(Tables::holder).flatMap(Storage::table).isPresent();
  }

  /** See {@link BackupSource#sendSpools(List, boolean)}. */
  List<String> sendSpools(boolean lenient) {
    List<String> unsent = new ArrayList<>();
    for (DistributedTable table : spools()) {
      try {
        table.flush(Map.of());
        requireNoBrokenFiles(table);
      } catch (EngineException e) {
        Cancellation.current().check();
        EngineException failure =
            e.within(
                "the rows that are queued in the Distributed table "
                    + table.name().text()
                    + " could not be sent");
        if (!lenient) {
          throw new EngineException(
              failure.code(),
              failure.getMessage()
                  + "; deliver the queued rows first. With coppice_allow_incomplete = 1 the backup"
                  + " goes on, but lacks those rows",
              e);
        }
        unsent.add(failure.getMessage().replaceAll("\\R", " "));
      }
    }
    return unsent;
  }

  private static void requireNoBrokenFiles(DistributedTable table) {
    for (QueueStatus queue : table.queues()) {
      if (queue.broken().files() > 0) {
        throw EngineException.of(
            ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES,
            "the spool has %d undeliverable file(s) in broken/, and the command 'coppice"
                + " spool list' shows why",
            queue.broken().files());
      }
    }
  }
}
