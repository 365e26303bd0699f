package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.batch.AsyncInsertBatch;
import io.coppice.engine.batch.BlockwiseInsert;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.insert.PositionStore;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.producer.ProducerInsert;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.table.CheckedDefaults;
import io.coppice.engine.transaction.InsertScope;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.NullStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewFeed;
import io.coppice.expression.compile.InsertingUser;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * A table with its definition, its materialized views and their targets, all as they were at one
 * moment. Rows that are inserted through it go there, whatever is renamed or altered meanwhile.
 * Immutable.
 */
@Internal
public final class InsertRoute {
  private final TableVersion version;
  private final Routes routes;
  private final StorageContext context;
  private final Optional<InsertScope> scope;

  public InsertRoute(TableVersion version, Routes routes, StorageContext context) {
    this(version, routes, context, Optional.empty());
  }

  private InsertRoute(
      TableVersion version, Routes routes, StorageContext context, Optional<InsertScope> scope) {
    this.scope = scope;
    this.version = version;
    this.routes = routes;
    this.context = context;
  }

  /** The table, which may have another name and other columns by now. */
  public Storage table() {
    return version.storage();
  }

  /** Whether the table has the same name and columns in the routes of another moment. */
  public boolean isOf(Routes other) {
    TableVersion there = other.of(version.storage());
    return there.entry().equals(version.entry())
        && there.definition().columns().equals(definition().columns());
  }

  /** As {@link #definition}, with the defaults as an insert with these settings computes them. */
  public TableDefinition definition(Map<String, Literal> settings) {
    return Replication.of(version.entry().create()) || version.storage() instanceof DistributedTable
        ? CheckedDefaults.of(definition(), settings)
        : definition();
  }

  /** The columns that the rows must have. */
  public TableDefinition definition() {
    return version.definition();
  }

  /**
   * Begins the insert of a statement. The caller closes it.
   *
   * @param surroundings for the defaults of a Distributed table
   * @param allocator for the rows of a Distributed table
   */
  public StorageInsert begin(
      InsertSettings settings,
      InsertOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return version.storage() instanceof DistributedStorage distributed
        ? distributed.insert(this, options, settings.user(), surroundings, allocator)
        : begin(settings).withOptions(options);
  }

  /**
   * Begins an insert whose blocks are the files of another server's spool, with the ids that the
   * setting {@code coppice_block_ids} gives them. The caller closes it.
   */
  public StorageInsert receive(InsertSettings settings, InsertOptions options) {
    return BlockwiseInsert.begin(this, settings, options, context.resources());
  }

  /** Begins the insert of an idempotent producer. The caller closes it. */
  public StorageInsert begin(InsertSettings settings, ProducerSequence sequence) {
    scope.ifPresent(
        open -> {
          open.transaction().requireProducible(version);
          open.name();
          open.noteRecorded();
        });
    return new ProducerInsert(this, settings, sequence);
  }

  /** The producers' positions of a MergeTree table on the route, as the insert sees them. */
  public PositionStore positions(ManagedStorage table) {
    return transaction()
        .map(open -> open.write(all -> all.positions(table)))
        .orElseGet(() -> AbstractMergeTreeStorage.of(table).positions());
  }

  /**
   * Fails a transaction whose snapshot has other views into a table than the present. It would take
   * their positions for those of former views, and no rollback brings them back.
   */
  public void requireSameSources(ManagedStorage target) {
    transaction()
        .ifPresent(
            open ->
                open.write(
                    all -> {
                      all.requireSameSources(target);
                      return all;
                    }));
  }

  /** Says that a producer's insert has left out rows which the tables had. */
  public void noteRepeated() {
    scope.ifPresent(
        open ->
            open.transaction()
                .write(
                    all -> {
                      all.noteRepeated(open);
                      return all;
                    }));
  }

  /**
   * Whether a default or a constraint of a table that gets the rows calls {@code currentUser()}.
   */
  public boolean needsUser() {
    return routes.reached(version).stream()
        .map(TableVersion::definition)
        .anyMatch(
            table ->
                Stream.concat(
                        table.columns().stream().flatMap(column -> column.expression().stream()),
                        table.constraints().stream().map(CreateTable.Constraint::expression))
                    .anyMatch(TableDependencies::namesUser));
  }

  /**
   * Refuses rows for which the shards' table, as this server has it, needs {@code currentUser()}.
   */
  public static void requireNoUserOnShards(TableDefinition sender, TableDefinition shard) {
    Stream.concat(
            shard.storedColumns().stream()
                .filter(
                    column ->
                        sender
                            .column(column.name())
                            .filter(sent -> sent.defaultKind() == DefaultKind.DEFAULT)
                            .isEmpty())
                .flatMap(column -> column.expression().stream()),
            shard.constraints().stream()
                .filter(one -> !one.assume())
                .map(CreateTable.Constraint::expression))
        .filter(TableDependencies::namesUser)
        .findFirst()
        .ifPresent(
            expression -> {
              throw InsertingUser.unknownOnShard(expression);
            });
  }

  public FeedingInsert begin(InsertSettings settings) {
    FeedingInsert insert = ViewFeed.begin(this, settings);
    insert.beforeCommit(() -> context.ddl().gate().noteCommit(this));
    scope.ifPresent(open -> insert.onToken(open::name));
    return insert;
  }

  /** Begins an insert into a MergeTree table. */
  public TableInsert beginParts(InsertSettings settings) {
    return (TableInsert) begin(settings);
  }

  /** Whether an asynchronous insert is one block, whose ids differ from those of other inserts. */
  public boolean hasAsyncIds() {
    return table() instanceof ReplicatedStorage replica
        && replica.deduplicationWindow() > 0
        && !feedsViews();
  }

  /** Begins a deduplicated asynchronous insert that shares its parts with no other. */
  public TableInsert beginAsync(InsertSettings settings) {
    if (!hasAsyncIds()) {
      return beginParts(settings);
    }
    scope.ifPresent(InsertScope::noteAsync);
    return beginParts(settings.withBlocks(AsyncInsertBatch.ONE_BLOCK));
  }

  InsertRoute in(InsertScope open) {
    return new InsertRoute(version, routes, context, Optional.of(open));
  }

  /** The transaction that the rows belong to. */
  public Optional<Transaction> transaction() {
    return scope.map(InsertScope::transaction);
  }

  /** Begins an insert into the table itself, which feeds no view. */
  public FeedingInsert beginAlone(InsertSettings settings, InsertOptions options) {
    if (scope.isPresent() && version.storage() instanceof NullStorage table) {
      return table.insert(
          version, settings, usual -> usual.among(scope.get().transaction().objects()));
    }
    return scope.isPresent() && version.storage() instanceof AbstractMergeTreeStorage table
        ? table
            .inserts()
            .begin(
                version.present().orElseThrow(),
                settings,
                temporary ->
                    scope.get().transaction().staging(scope.get(), version, settings, temporary))
        : version.storage().insertAlone(version, settings, options);
  }

  public TableVersion version() {
    return version;
  }

  public Routes routes() {
    return routes;
  }

  public StorageContext context() {
    return context;
  }

  /** Tells the other replicas of the tables that it needs that acknowledged rows may wait here. */
  public void announceQueuedRows() {
    for (ManagedStorage one : routes.neededBy(version)) {
      if (one instanceof ReplicatedStorage replica) {
        replica.announceQueuedRows();
      }
    }
  }

  public boolean feedsViews() {
    return !routes.viewsOf(version).isEmpty();
  }

  public boolean touches(Predicate<TableName> tables) {
    return routes.touches(version, tables);
  }

  /** Whether an insert may write or read a table. */
  public boolean needs(Storage table) {
    return mayNeedAnyTable() || routes.neededBy(version).contains(table);
  }

  /** Whether an insert may read tables that no definition names, or that do not exist yet. */
  public boolean mayNeedAnyTable() {
    return routes.mayReadNewTables(version)
        || (routes.runsAsDefiner(version)
            && context.views().engine().access().state().hasRowPolicies());
  }

  /** Whether an insert may be refused for a table whose RESTORE is unfinished; true in doubt. */
  public boolean mayAwaitRestore() {
    return needsClosedTable()
        || (mayNeedAnyTable()
            && (!context.resources().creatingRestores().known().isEmpty()
                || routes.hasUnfinishedRestore()));
  }

  private boolean needsClosedTable() {
    for (ManagedStorage one : routes.neededBy(version)) {
      if (one instanceof AbstractMergeTreeStorage table && table.state().isClosedByRestore()) {
        return true;
      }
    }
    return false;
  }

  /** Whether the catalog is unchanged since this route was taken. */
  boolean current() {
    return context.tables().isCurrent(routes);
  }

  /** Whether the views of the table can be planned, and the tables behind them take rows now. */
  boolean viewsWork(InsertSettings settings) {
    if (!feedsViews()) {
      return true;
    }
    try {
      return takesRows(settings, new HashSet<>());
    } catch (RuntimeException refusedOrClosed) {
      return false; // writing the rows tells their client why
    }
  }

  private boolean takesRows(InsertSettings settings, Set<ManagedStorage> seen) {
    for (TableVersion one : routes.reached(version)) {
      if (seen.add(one.storage()) && !to(one).takesOwnRows(settings, seen)) {
        return false;
      }
    }
    return true;
  }

  private boolean takesOwnRows(InsertSettings settings, Set<ManagedStorage> seen) {
    ManagedStorage storage = version.storage();
    if (storage instanceof AbstractMergeTreeStorage table) {
      table.inserts().admit(settings);
    } else if (!settings.withoutViews()) {
      context.tables().requireViewsRun(version.name(), storage.uuid());
    }
    if (version.view().isPresent() || storage instanceof MergeStorage) {
      return routes.passes(version, view -> context.views().works(view, routes));
    }
    if (storage instanceof DistributedStorage distributed && hasLocalShard(distributed)) {
      Optional<TableVersion> local = routes.find(Tables.inDefault(distributed.remoteTable()));
      return local.isPresent()
          && definition().storedColumns().stream()
              .allMatch(column -> local.get().definition().column(column.name()).isPresent())
          && to(local.get()).takesRows(settings, seen);
    }
    return context.running().admits(storage);
  }

  private static boolean hasLocalShard(DistributedTable table) {
    return table.cluster().shards().stream()
        .flatMap(shard -> shard.replicas().stream())
        .anyMatch(replica -> replica.local());
  }

  /** The route of a table that this one leads to. */
  public InsertRoute to(TableVersion next) {
    return new InsertRoute(next, routes, context, scope);
  }

  /** The route of the target of this materialized view. */
  public InsertRoute target() {
    TableName name = version.target().orElseThrow();
    return to(routes.find(name).orElseThrow(() -> context.tables().missing(name)));
  }
}
