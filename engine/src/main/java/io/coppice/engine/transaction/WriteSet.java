package io.coppice.engine.transaction;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.insert.PositionStore;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.snapshot.LaterAccess;
import io.coppice.engine.snapshot.SnapshotSource;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.version.VersionStore;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.NullStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.expression.LookupRows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The snapshot of a transaction, and all that it has written. Confined to one thread at a time, but
 * for {@link #sizes}.
 */
public final class WriteSet {
  private final StorageContext context;
  private final SnapshotSource snapshots;
  private final VersionStore.Version version;
  private final CatalogVersion catalog;
  private final long loadCount;
  private final boolean hasUser;

  /** Of the running statement. Its queries, views, defaults and mutations share it. */
  private volatile LaterAccess laterAccess;

  /** It holds no rows. The statements share its checks of quorums. */
  private final EngineSnapshot begun;

  /** In the order in which statements take the locks of tables. */
  private final Map<UUID, TableWrites> tables = new ConcurrentSkipListMap<>();

  /** The replicated tables. There are none beside plain ones. */
  final ReplicatedWrites replicas;

  final Repeats repeats = new Repeats();

  /** The tables into which it inserts rows because its snapshot lacks their keys. */
  private final Set<TableWrites> upserted = new HashSet<>();

  /** The routes that inserts have taken. */
  private final Map<TableName, InsertRoute> routes = new HashMap<>();

  /**
   * Takes the snapshot of this moment.
   *
   * @param id of the transaction, among those of the engine
   */
  public WriteSet(StorageContext context, SnapshotSource snapshots, long id, boolean hasUser) {
    this.hasUser = hasUser;
    this.context = context;
    this.snapshots = snapshots;
    this.loadCount = context.objects().lookups().loadCount();
    this.version = context.resources().versions().pin();
    this.catalog = snapshots.catalogIn(version);
    this.begun = snapshots.open(version, any -> Optional.empty());
    this.replicas = new ReplicatedWrites(context, version, id);
    beginStatement(() -> hasUser, () -> true);
  }

  /** Gives the next snapshots a new {@link LaterAccess}. Any thread may call it. */
  public void beginStatement(BooleanSupplier restricted, BooleanSupplier accessChanged) {
    laterAccess =
        new LaterAccess(this::hasLaterRows, this::requireUnchanged, restricted, accessChanged);
  }

  public VersionStore.Version version() {
    return version;
  }

  public CatalogVersion catalog() {
    return catalog;
  }

  public boolean isEmpty() {
    return tables.isEmpty() && replicas.isEmpty();
  }

  /** The size of the uncommitted parts of each table. */
  public Map<TableName, Long> sizes() {
    Map<TableName, Long> sizes = new LinkedHashMap<>();
    tables.values().forEach(one -> sizes.put(one.table.name(), one.files.sizeBytes()));
    replicas.all().forEach(one -> sizes.put(one.table.name(), one.files.sizeBytes()));
    return sizes;
  }

  /** The rows of a table, if it was written to. The caller closes them. */
  public Optional<HeldTable> hold(TableVersion table) throws IOException {
    TableWrites writes = tables.get(table.entry().uuid());
    if (writes == null) {
      return replicas.hold(table, catalog.routes());
    }
    requireReadable(writes);
    List<HeldTable> held = new ArrayList<>();
    writes.table.using(() -> held.add(writes.hold()));
    return Optional.of(held.get(0));
  }

  /**
   * Throws if a read may show dropped rows beside their repeat. The targets of views cannot tell by
   * their own ids, because these name the source's part.
   */
  private void requireReadable(TableWrites read) {
    if (tables.values().stream()
            .anyMatch(one -> one.ids.hasReinserted() && (one.equals(read) || feeds(one, read)))
        && read.showsRemovedRows()) {
      throw read.conflict(
          "another writer has meanwhile dropped rows that this transaction inserted again");
    }
  }

  /**
   * Throws unless the transaction can insert into a table and into the targets of its views. It may
   * ask ZooKeeper, and any thread may call it.
   */
  public void requireInsertable(TableVersion table) {
    replicas.requireJoinable(replicasOf(table));
  }

  /** The replicated tables that an insert reaches. Throws if it cannot be in the transaction. */
  private List<ReplicatedStorage> replicasOf(TableVersion table) {
    List<ReplicatedStorage> reached = new ArrayList<>();
    boolean anyPlain = !tables.isEmpty();
    for (TableVersion one : catalog.routes().reached(table)) {
      if (one.storage() instanceof ReplicatedStorage replica) {
        reached.add(replica);
      } else if (!(one.storage() instanceof ViewStorage || one.storage() instanceof NullStorage)) {
        plain(one);
        anyPlain = true;
      }
    }
    if (anyPlain && !(reached.isEmpty() && replicas.isEmpty())) {
      throw mixed();
    }
    return reached;
  }

  private static EngineException mixed() {
    return TransactionErrors.unsupported("writes to both non-replicated and replicated tables");
  }

  /** Throws unless the transaction can take the inserts of a producer into a table. */
  public void requireProducible(TableVersion table) {
    if (replicasOf(table).isEmpty()) {
      throw TransactionErrors.unsupported("the inserts of producers into non-replicated tables");
    }
  }

  /** Throws unless the transaction can change the rows of a table. */
  public void requireChangeable(TableVersion table) {
    changeable(catalog, table);
    if (!replicas.isEmpty()) {
      throw mixed();
    }
  }

  /** The table that holds the rows of a name. Throws unless a transaction can change them. */
  private static TableVersion changeable(CatalogVersion catalog, TableVersion table) {
    TableVersion holder = catalog.routes().of(Tables.holder(table.storage()));
    plain(holder);
    return holder;
  }

  private TableVersion changeable(TableName name) {
    return changeable(catalog, catalog.require(name));
  }

  private static MergeTreeStorage plain(TableVersion table) {
    if (table.storage() instanceof MergeTreeStorage plain
        && !SmallEngines.isAnyJoin(table.create())) {
      return plain;
    }
    String what =
        table.storage() instanceof ReplicatedStorage
            ? "changes of the rows of the replicated table %s; for such a table it supports"
                + " only inserts"
            : "changes of %s, which is not a MergeTree table";
    throw TransactionErrors.unsupported(what.formatted(table.name().text()));
  }

  TableWrites writes(TableVersion table) {
    MergeTreeStorage storage = plain(table);
    if (!replicas.isEmpty()) {
      throw mixed();
    }
    storage.state().partSet().requireNotStale(); // no conflict, because a retry cannot help
    if (!storage.state().isOpen()) {
      throw TransactionErrors.redefined(table.name());
    }
    TableWrites writes =
        tables.computeIfAbsent(storage.uuid(), any -> new TableWrites(storage, version));
    writes.requireSameDefinition();
    return writes;
  }

  ReplicaWrites replica(TableVersion table) {
    if (!tables.isEmpty()) {
      throw mixed();
    }
    return replicas.of((ReplicatedStorage) table.storage());
  }

  /** The producers' positions of a replicated table, with the changes of the transaction. */
  public PositionStore positions(ManagedStorage table) {
    return replica(catalog.routes().of(table)).positions;
  }

  /** Notes that a producer's insert has left out rows which the tables had. */
  public void noteRepeated(InsertScope insert) {
    repeats.note(insert, true, false);
  }

  /** The route of an insert in the snapshot. Throws unless all its tables can take part. */
  public InsertRoute route(TableName name) {
    Optional.ofNullable(routes.get(name)).ifPresent(context.ddl().gate()::requireRoomForValues);
    return routes.computeIfAbsent(
        name,
        any -> {
          TableVersion table = catalog.require(name);
          context.ddl().gate().awaitRoutes(name);
          replicasOf(table);
          InsertRoute route = new InsertRoute(table, catalog.routes(), context);
          requireSame(route);
          return route;
        });
  }

  /** A view that has come since the snapshot would miss the rows. */
  private void requireSame(InsertRoute route) {
    Routes now = snapshots.catalog().routes();
    TableName name = route.version().name();
    if (!now.find(name)
        .map(table -> entries(now, table))
        .equals(Optional.of(entries(route.routes(), route.version())))) {
      throw TransactionErrors.redefined(name);
    }
  }

  /** Throws unless the same tables and views lead to a table as in the snapshot. */
  public void requireSameSources(ManagedStorage target) {
    Routes now = snapshots.catalog().routes();
    if (!now.equals(catalog.routes())
        && !leadingTo(now, target).equals(leadingTo(catalog.routes(), target))) {
      throw TransactionErrors.conflict(
          target.name(), "the views that feed it have changed after the transaction began");
    }
  }

  private static Set<TableEntry> leadingTo(Routes routes, ManagedStorage target) {
    return routes.sources().stream()
        .flatMap(source -> routes.reached(source).stream())
        .filter(one -> routes.reached(one).stream().anyMatch(end -> end.storage().equals(target)))
        .map(TableVersion::entry)
        .collect(Collectors.toSet());
  }

  /** Throws unless a table still has the name, the definition and the rows of the snapshot. */
  public void requireUnchanged(TableVersion table) {
    if (!snapshots
            .catalog()
            .find(table.name())
            .map(TableVersion::entry)
            .equals(Optional.of(table.entry()))
        || (table.storage() instanceof AbstractMergeTreeStorage parts
            && !parts.state().publisher().isCurrent(version))
        || (table.storage() instanceof MemoryStorage memory && !memory.isCurrent(version))) {
      throw TransactionErrors.conflict(
          table.name(),
          "it has changed after the transaction began, so the user's rights cannot be"
              + " checked for its former state");
    }
  }

  private boolean hasLaterRows(TableVersion dictionary) {
    return hasUser && context.objects().lookups().hasChangedSince(dictionary.storage(), loadCount);
  }

  /** What a statement sees, given a way to {@link #hold}. The caller closes it. */
  public EngineSnapshot snapshot(Function<TableVersion, Optional<HeldTable>> holding) {
    return begun.ofNextStatement(holding, laterAccess);
  }

  private EngineSnapshot snapshot() {
    return snapshot(
        table -> {
          try {
            return hold(table);
          } catch (IOException e) {
            throw IoFailures.ofWrite("write the parts of a transaction", e);
          }
        });
  }

  /** The rows of a dictionary or a Join table, as a query of the transaction gets them. */
  public LookupRows rows(TableVersion table) {
    try (EngineSnapshot now = snapshot()) {
      now.readWithoutRights();
      return context.objects().lookups().rows(table, now);
    }
  }

  private static List<TableEntry> entries(Routes routes, TableVersion table) {
    return routes.reached(table).stream().map(TableVersion::entry).toList();
  }

  /** Whether a transaction can run a command. */
  public static boolean serves(Alter.Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.Update
        || (command instanceof Alter.DropPartition drop
            && !drop.detached()
            && !(drop.partition() instanceof PartitionId.Part))
        || (command instanceof Alter.ReplacePartition copy && copy.replace());
  }

  /**
   * Runs a DELETE, UPDATE, TRUNCATE or ALTER whose tables have their databases. Returns how many
   * rows its conditions have found.
   */
  public long change(Statement statement) throws IOException {
    if (statement instanceof DeleteRows delete) {
      return change(
          delete.table(),
          List.of(plain(changeable(delete.table())).asUpdate(delete)),
          delete.settings(),
          true);
    }
    if (statement instanceof UpdateRows update) {
      return change(update.table(), List.of(update.update()), update.settings(), false);
    }
    if (statement instanceof TruncateTable truncate) {
      return truncate.ifExists() && catalog.names().noneMatch(truncate.table()::equals)
          ? 0
          : change(
              truncate.table(),
              List.of(new Alter.DropPartition(new PartitionId.All(), false)),
              Map.of(),
              false);
    }
    Alter alter = (Alter) statement;
    return change(alter.table(), alter.commands(), alter.settings(), false);
  }

  private long change(
      TableName name,
      List<Alter.Command> commands,
      Map<String, Literal> settings,
      boolean marksDeleted)
      throws IOException {
    context.ddl().gate().await(List.of(name));
    TableVersion table = changeable(name);
    TableWrites writes = writes(table);
    writes.table.refuseIfReadOnly("change rows of");
    context.alters().check(writes.storage, commands);
    MutationSettings session =
        new MutationSettings(table.definition(), settings, context.resources().config().time());
    long found = 0;
    writes.table.begin();
    try {
      RowPlaces places = new RowPlaces(writes.table, commands, settings);
      writes.check(places);
      for (Alter.Command command : commands) {
        if (command instanceof Alter.DropPartition drop) {
          writes.drop(drop.partition());
        } else if (command instanceof Alter.ReplacePartition copy) {
          context.ddl().gate().admitParts(name);

          TableWrites from = writes(changeable(copy.from()));
          requireReadable(from);
          writes.replace(from, copy.partition(), settings);
        } else {
          try (EngineSnapshot before = snapshot()) {
            before.parts(table); // a DIRECT dictionary must not see it half changed
            before.readWithoutRights();
            EngineObjects objects = context.objects();
            found +=
                writes.mutate(
                    session.pinned(command),
                    marksDeleted || command instanceof Alter.Delete,
                    objects.asOf(catalog, one -> objects.lookups().rows(one, before)));
          }
        }
      }
    } finally {
      writes.table.end();
    }
    if (writes.hasChangedRows()
        || writes.ids.dropsInserts()
        || commands.stream().anyMatch(Alter.ReplacePartition.class::isInstance)) {
      repeats.noteChange(ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS.in(settings));
    }
    return found;
  }

  /** Says that an upsert inserts rows into a table. Returns whether it is the first. */
  public boolean noteUpsert(TableName table) {
    return upserted.add(writes(changeable(table)));
  }

  /** Whether the commit waits for ZooKeeper. */
  public boolean isReplicated() {
    return !replicas.isEmpty();
  }

  /** Makes all writes durable and visible at once. */
  public void commit() throws IOException {
    if (tables.isEmpty()) {
      replicas.commit(catalog.routes(), () -> routes.values().forEach(this::requireSame));
      return;
    }
    requireKnownRetry();
    List<TableCommit> commits = new ArrayList<>();
    List<PlainCommit> prepared = new ArrayList<>();
    List<StatementLock.Held> turns = new ArrayList<>();
    try {
      // All turns come first, because their holders wait for the parts that a commit reserves.
      for (TableWrites writes : tables.values()) {
        if (writes.changesSnapshot()
            || (upserted.contains(writes) && UniqueKey.holds(writes.table.create()))) {
          turns.add(writes.storage.pauseUpdates());
        }
      }
      for (TableWrites writes : tables.values()) {
        TableCommit commit = new TableCommit(writes);
        commits.add(commit);
        PlainCommit planned = commit.prepare();
        prepared.add(upserted.isEmpty() ? planned : planned.ofUpsert());
      }
      routes.values().forEach(context.ddl().gate()::noteCommit);
      context
          .jointCommits()
          .commitTransaction(
              prepared,
              () -> {
                requireSameDefinitions();
                tables.values().forEach(writes -> writes.ids.requireRepeatedRows());
              });
    } finally {
      try {
        Closing.all(commits);
      } finally {
        for (int i = 0; i < turns.size(); i++) { // no iterator, because that needs memory
          turns.get(i).close();
        }
      }
    }
  }

  /**
   * Ids go with their parts. One that is left outside the views lets {@link Repeats} stop a retry.
   */
  private void requireKnownRetry() throws IOException {
    List<TableWrites> emptied = new ArrayList<>();
    for (TableWrites writes : tables.values()) {
      if (writes.hasChangedRows() && writes.ids.losesToken(writes.kept())) {
        emptied.add(writes);
      }
    }
    if (emptied.isEmpty() || repeats.allowsPartial()) {
      return;
    }
    for (TableWrites writes : tables.values()) {
      if (writes.ids.revealsRetry(writes.kept())
          && emptied.stream().noneMatch(one -> feeds(one, writes))) {
        return;
      }
    }
    for (TableWrites source : emptied) {
      for (TableWrites target : tables.values()) {
        if (feeds(source, target) && target.accumulates()) {
          throw EngineException.of(
              ErrorCode.DUPLICATE_DATA_PART,
              "the transaction has removed the rows of one of its inserts, so table %s"
                  + " cannot remember that insert's deduplication token, and a retry would send"
                  + " the rows to its materialized views twice. Remove the rows after the"
                  + " commit, insert without insert_deduplication_token, or set %s = 1 to"
                  + " accept that risk",
              source.table.name().text(),
              ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
        }
      }
    }
  }

  private boolean feeds(TableWrites source, TableWrites target) {
    return feeds(catalog.routes(), source.storage, target.storage);
  }

  static boolean feeds(Routes routes, ManagedStorage source, ManagedStorage target) {
    return !source.equals(target)
        && routes.reached(routes.of(source)).stream()
            .anyMatch(one -> target.equals(Tables.holder(one.storage())));
  }

  private void requireSameDefinitions() {
    tables.values().forEach(TableWrites::requireSameDefinition);
    routes.values().forEach(this::requireSame);
  }

  /** Gives the snapshot up, and deletes what is not committed. */
  public void close() {
    context.resources().versions().unpin(version);
    replicas.close();
    for (TableWrites writes : tables.values()) {
      writes.close();
      if (writes.mayDrop() && writes.table.tryBegin()) {
        try {
          writes.storage.deleteDropped();
        } finally {
          writes.table.end();
        }
      }
    }
    tables.clear();
  }
}
