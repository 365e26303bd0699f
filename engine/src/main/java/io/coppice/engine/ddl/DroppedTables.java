package io.coppice.engine.ddl;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.PartlessStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Keeps the data of dropped tables for a while, so that UNDROP can bring them back. Guarded by the
 * {@code CatalogLock}.
 */
final class DroppedTables {
  /** ClickHouse's default. */
  private static final Duration KEPT = Duration.ofMinutes(8);

  private static final System.Logger LOG = System.getLogger(DroppedTables.class.getName());

  private final TableRegistry registry;
  private final StorageContext context;
  private final OpenTables open;
  private final DefinitionRewrites following;
  private final DetachingTables detaching;
  private final List<Kept> kept = new CopyOnWriteArrayList<>();

  /** A table, or a view and its inner table. */
  private record Kept(List<TableEntry> entries, long untilMillis) {}

  DroppedTables(
      TableRegistry registry,
      StorageContext context,
      OpenTables open,
      DefinitionRewrites following,
      DetachingTables detaching) {
    this.following = following;
    this.registry = registry;
    this.context = context;
    this.open = open;
    this.detaching = detaching;
  }

  /** Whether tables can be kept: they are open, and have nothing outside their directories. */
  boolean canKeep(List<TableEntry> entries) {
    return entries.stream()
        .map(entry -> open.get(entry.name()))
        .allMatch(
            table ->
                table instanceof MergeTreeStorage
                    || (table instanceof PartlessStorage && !(table instanceof MemoryStorage)));
  }

  /** Closes a table, with its inner table, that the catalog has dropped. */
  void keep(List<TableEntry> entries) {
    entries.forEach(entry -> open.detach(open.remove(entry.name()), "was dropped"));
    kept.add(0, new Kept(entries, millis() + KEPT.toMillis()));
  }

  /**
   * Closes a Distributed table that the catalog has dropped, if its spool has files. It still sends
   * what it can, and is kept if some are left.
   */
  boolean keepIfUnsent(TableEntry entry) {
    if (entry.name().table().startsWith(".inner")
        || !(open.get(entry.name()) instanceof DistributedStorage table)
        || !table.endInsertsWithUnsentRows()) {
      return false;
    }
    open.detach(open.remove(entry.name()), "was dropped");
    context
        .catalog()
        .afterwards(
            () -> {
              boolean unsent = table.rowCount() > 0;
              kept.add(0, new Kept(List.of(entry), millis() + (unsent ? KEPT.toMillis() : 0)));
              if (unsent) {
                LOG.log(
                    System.Logger.Level.WARNING,
                    "table {0} was dropped with {1}; UNDROP TABLE brings them back within 8"
                        + " minutes",
                    entry.name().text(),
                    table.contents());
              }
              deleteDue();
            });
    return true;
  }

  private long millis() {
    return context.resources().config().time().wallMillis();
  }

  /** No lock is held. */
  void undrop(TableName name, Optional<String> uuid) {
    detaching.await(table -> table.database().equals(name.database()));
    Catalog catalog = context.catalog().get();
    context
        .catalog()
        .change(
            "undrop table " + name.text(),
            () -> {
              Kept found =
                  kept.stream()
                      .filter(
                          one ->
                              one.entries().get(0).name().equals(name)
                                  && uuid.map(
                                          one.entries().get(0).uuid().toString()::equalsIgnoreCase)
                                      .orElse(true))
                      .findFirst()
                      .orElseThrow(
                          () ->
                              EngineException.of(
                                  ErrorCode.UNKNOWN_TABLE,
                                  "can't undrop %s: its data is not kept; restore it from a backup. DROP keeps the"
                                      + " data for 8 minutes, and only with %s = 0 and without SYNC",
                                  name.text(),
                                  ChangeKeys
                                      .DATABASE_ATOMIC_WAIT_FOR_DROP_AND_DETACH_SYNCHRONOUSLY));
              catalog.requireDatabase(name.database().orElseThrow());
              for (TableEntry entry : found.entries()) {
                catalog.requireNotUnserved(entry.name());
                if (catalog.table(entry.name()).isPresent()) {
                  throw EngineException.of(
                      ErrorCode.TABLE_ALREADY_EXISTS,
                      "table %s already exists",
                      entry.name().text());
                }
              }
              registry
                  .dependents()
                  .created(
                      Set.of(name),
                      following.namesTaken(Set.of(name)),
                      followers -> catalog.undrop(found.entries(), followers));
              open.adoptEntries();
              kept.remove(found);
              for (TableEntry entry : found.entries()) {
                open.serve(entry.name(), open.opened(catalog.table(entry.name()).orElseThrow()));
              }
            });
  }

  /** Deletes the data whose time is over. No lock is held. */
  void deleteDue() {
    for (Kept one : kept) {
      if (one.untilMillis() <= millis()) {
        context
            .catalog()
            .tidy(
                "delete a dropped table",
                () -> {
                  for (TableEntry entry :
                      kept.remove(one) ? one.entries() : List.<TableEntry>of()) {
                    context.catalog().get().finishDrop(entry);
                  }
                });
      }
    }
  }
}
