package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.table.ReplicaHooks;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.table.TableState;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.health.Watermark;
import io.coppice.replicated.replica.CatalogMark;
import io.coppice.replicated.replica.Replacement;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TransactionGuards;
import io.coppice.replicated.restore.RestorePhase;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/** Checks, registers and opens tables of the Replicated engines. Thread-safe. */
public final class ReplicatedFactory extends MergeTreeFactory {
  private final SharedDrops sharedDrops;
  private final Supplier<KeptReplicas> kept;

  /**
   * @param kept asked only after the catalog has been read
   */
  public ReplicatedFactory(SharedDrops sharedDrops, Supplier<KeptReplicas> kept) {
    this.sharedDrops = sharedDrops;
    this.kept = kept;
  }

  @Override
  public boolean supports(String engine) {
    return engine.startsWith(Replication.ENGINE_PREFIX) && super.supports(engine);
  }

  @Override
  public CreateTable complete(CreateTable create, TableName name, StorageContext context) {
    return Replication.withPath(super.complete(create, name, context), name);
  }

  @Override
  public Map<String, Literal> partSettings(CreateTable create) {
    return Replication.judged(create.settings());
  }

  @Override
  public boolean joins(CreateTable complete, TableName name, StorageContext context) {
    // A path with the macro {uuid} is a new one, unless the statement names the UUID.
    UUID uuid = complete.uuid().map(UUID::fromString).orElse(new UUID(0, 0));
    return context
        .resources()
        .replication()
        .map(shared -> shared.place(new TableEntry(name, uuid, complete, false)))
        .flatMap(place -> Membership.find(place.ensemble().session(), place.paths()))
        .isPresent();
  }

  /** The znodes come first: the next attempt takes over those of a replica that never started. */
  @Override
  public CreateTable register(TableEntry entry, StorageContext context) {
    Replication replication =
        context.resources().requireReplication("create table " + entry.name().text());
    kept.get().requireFree(entry);
    SharedTables.checkBucket(entry, replication, context.resources().disks());
    Replication.Place place = replication.place(entry);
    try {
      TransactionGuards.Ties ties =
          TransactionGuards.ties(place.ensemble().session(), place.paths());
      if (!ties.linked()) {
        context.resources().pendingTransactions().created(replication.key(entry));
      }
      if (ties.linked() || ties.reserved()) {
        context.resources().pendingTransactions().joined(replication.key(entry));
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("create table " + entry.name().text(), e);
    }
    AmbiguousTimes times = context.alters().ambiguousTimes();
    if (AmbiguousTimes.concerns(entry.create())) {
      Membership.find(place.ensemble().session(), place.paths())
          .flatMap(table -> CatalogMark.instants(place.ensemble().session(), place.paths()))
          .ifPresent(instants -> times.expect(entry.uuid(), instants));
    }
    return replication.join(entry, times.instants(entry));
  }

  @Override
  public void unregister(TableEntry entry, StorageContext context) {
    context.resources().replication().ifPresent(shared -> shared.leave(entry));
    sharedDrops.add(entry);
  }

  /** Without ZooKeeper, or in the old syntax, the parts are read as those of a plain table. */
  @Override
  public ManagedStorage storage(TableEntry entry, TableDisks disks, StorageContext context)
      throws IOException {
    Disk directory = disks.home();
    Optional<Replication> replication = context.resources().replication();
    boolean readOnly =
        replication.isEmpty()
            || TableState.definition(entry, context.resources().config()).oldSyntax();
    TableState table =
        new TableState(
            entry,
            disks,
            Optional.of(SchemaHistory.read(directory)),
            readOnly,
            context.resources(),
            context.alters());
    table.publisher().conceal(Replacement.uncounted(directory, table.partSet()));
    if (!readOnly) {
      ReplicatedStorage replica =
          new ReplicatedStorage(table, context, replication.orElseThrow(), sharedDrops, kept.get());
      replica.mark(false, context.alters().ambiguousTimes()); // before it becomes active
      return replica;
    }
    context
        .resources()
        .pendingTransactions()
        .openReadOnly(
            entry.uuid(),
            Watermark.replicaOf(directory),
            table.publisher().readers(),
            !table.partSet().loadReport().broken().isEmpty());
    boolean halfRestored = RestorePhase.read(directory).hidesRows();
    table.hooks(
        new ReplicaHooks() {
          @Override
          public boolean restoring() {
            return halfRestored;
          }
        });
    return new MergeTreeStorage(table, context);
  }
}
