package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.resources.RunningEntry;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Drops tables, detaches them, and attaches them again. Thread-safe. */
public record TableDrops(
    TableRegistry registry,
    CatalogLock lock,
    Catalog catalog,
    OpenTables open,
    DetachingTables detaching) {

  /**
   * @param keepUnsent whether Distributed tables are kept for UNDROP if they have rows to send
   */
  void drop(
      String what,
      List<TableName> names,
      boolean ifExists,
      boolean ifEmpty,
      boolean keep,
      boolean keepUnsent) {
    names.forEach(name -> registry.findAnywhere(name).ifPresent(ManagedStorage::checkDrop));
    lock.change(
        what,
        () -> {
          Set<TableEntry> dropped = new LinkedHashSet<>();
          for (TableName name : names) {
            open.known(name, ifExists).ifPresent(entry -> dropped.addAll(open.withInner(entry)));
            ManagedStorage table = open.get(name);
            if (ifEmpty && table != null && table.rowCount() > 0) {
              throw EngineException.of(
                  ErrorCode.TABLE_NOT_EMPTY,
                  "table %s has %s and IF EMPTY was given, so nothing was changed; leave IF EMPTY"
                      + " out to delete its rows",
                  name.text(),
                  table.contents());
            }
          }
          if (!dropped.isEmpty()) {
            drop(List.copyOf(dropped), keep ? names : List.of(), keepUnsent);
          }
        });
  }

  private void drop(List<TableEntry> all, List<TableName> toKeep, boolean keepUnsent)
      throws IOException {
    List<List<TableEntry>> kept =
        all.stream()
            .filter(
                entry ->
                    toKeep.contains(entry.name()) && !entry.name().table().startsWith(".inner"))
            .map(open::withInner)
            .filter(registry.dropped()::canKeep)
            .toList();
    catalog.change(all, List.of());
    kept.forEach(registry.dropped()::keep);
    for (TableEntry one :
        all.stream()
            .filter(entry -> kept.stream().noneMatch(some -> some.contains(entry)))
            .toList()) {
      if (!keepUnsent || !registry.dropped().keepIfUnsent(one)) {
        open.forget(one);
      }
    }
  }

  void detach(TableName name, boolean ifExists, boolean permanently) {
    TableName full = Tables.inDefault(name);
    lock.change(
        "detach table " + full.text(),
        () -> {
          Optional<TableEntry> entry = open.known(full, ifExists);
          if (entry.isEmpty() || !open.has(full)) {
            if (entry.isPresent() && !ifExists) {
              throw EngineException.of(
                  ErrorCode.UNKNOWN_TABLE, "table %s is already detached", full.text());
            }
            return;
          }
          if (permanently) {
            catalog.markDetached(entry.get(), true);
          }
          open.detach(open.remove(full), "was detached");
        });
  }

  /** Opens and starts the replica of a dropped table, without a name. */
  ManagedStorage openLeaving(TableEntry entry) {
    return lock.changed(
        "open the replica of the dropped table " + entry.name().text(),
        () -> {
          ManagedStorage table = open.opened(entry);
          catalog.keepLeaving(entry);
          open.staged().add(table);
          table.start();
          return table;
        });
  }

  void closeLeaving(ManagedStorage table) {
    lock.tidy(
        "close the replica of a dropped table",
        () -> {
          open.staged().remove(table);
          open.detach(table, "was dropped");
        });
  }

  void deleteLeaving(TableEntry entry) {
    lock.change(
        "delete the replica of the dropped table " + entry.name().text(),
        () -> {
          detaching.requireNone(table -> table.uuid().equals(entry.uuid()));
          catalog.forgetLeaving(entry);
          catalog.finishDrop(entry);
        });
  }

  /** Waits until nothing writes to a table that was detached. */
  public void awaitDetached(TableName name) {
    detaching.await(name::equals);
    detaching.requireNone(table -> table.name().equals(name));
  }

  ManagedStorage attach(TableName name, boolean ifNotExists) {
    TableName full = Tables.inDefault(name);
    detaching.await(full::equals);
    return lock.changed(
        "attach table " + full.text(),
        () -> {
          ManagedStorage there = open.get(full);
          if (there != null) {
            if (ifNotExists) {
              return there;
            }
            throw EngineException.of(
                ErrorCode.TABLE_ALREADY_EXISTS, "table %s is already attached", full.text());
          }
          TableEntry entry = open.known(full, false).orElseThrow();
          ManagedStorage opened = open.opened(entry);
          try {
            if (entry.detached()) {
              opened.become(catalog.markDetached(entry, false));
            }
          } catch (IOException e) {
            open.detach(opened, "could not be attached");
            throw e;
          }
          open.serve(full, opened);
          return opened;
        });
  }

  /** TRUNCATE of a table that is not open. It fails if rows would come back with ATTACH. */
  void truncateAbsent(TableName full, boolean ifExists) {
    lock.change(
        "truncate table " + full.text(),
        () -> {
          if (open.known(full, ifExists)
              .map(TableEntry::create)
              .filter(TableDrops::keepsRows)
              .isPresent()) {
            throw EngineException.of(
                ErrorCode.UNKNOWN_TABLE,
                "table %s is detached and would keep its rows; run ATTACH TABLE before TRUNCATE",
                full.text());
          }
        });
  }

  /** ON CLUSTER, another replica empties a replicated table, and the detached one follows later. */
  private static boolean keepsRows(CreateTable create) {
    if (Replication.of(create)) {
      return RunningEntry.isOfDatabase() || RunningEntry.currentHosts().size() < 2;
    }
    // The inner table of a detached view stays open, so even one in memory keeps its rows.
    String empty = create.view().isPresent() ? "Null" : "Memory|Null";
    return create.view().map(CreateTable.Source.View::hasInnerTable).orElse(true)
        && create.engine().filter(engine -> engine.name().matches(empty)).isEmpty();
  }
}
