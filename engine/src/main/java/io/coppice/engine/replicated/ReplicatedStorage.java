package io.coppice.engine.replicated;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.SessionLostException;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.TableInsert;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.alter.PendingDefaults;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.FinishedAttempt;
import io.coppice.engine.insert.InsertGroups;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.ReplicaIds;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.RestoreList;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.AlterPreflight;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.CheckedDefaults;
import io.coppice.engine.table.MutationPartitions;
import io.coppice.engine.table.PartFileRules;
import io.coppice.engine.table.ReplicaHooks;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.StableColumns;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.TranslationBasis;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.engine.view.StorageContext;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartIdentity;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.CompanionIds;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.LoadIds;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.plan.Alters;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.plan.Optimizing;
import io.coppice.replicated.producer.PositionKey;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueInfo;
import io.coppice.replicated.replica.QueuedRows;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.shared.Leases;
import io.coppice.replicated.table.MutationStatus;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.table.SyncMode;
import io.coppice.replicated.transaction.PendingTransactions;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A replicated table. It checks and prepares statements as any table does, and commits them through
 * ZooKeeper. No lock is held during that wait. Thread-safe.
 */
public final class ReplicatedStorage extends AbstractMergeTreeStorage implements ReplicaHooks {
  private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(10);

  /** Enough for the entries of a queue that need no fetch. */
  private static final Duration BRIEF_WAIT = Duration.ofSeconds(1);

  private final Replication replication;
  private final SharedDrops sharedDrops;
  private final KeptReplicas kept;
  private final ReplicaStore store;
  private final SkippedAlters skippedAlters;
  private final Replica replica;
  private final ReplicatedTable protocol;
  private final ReplicatedPartitions partitions;
  private final ReplicatedPositions positions;
  private final Optional<PendingTransactions.Member> transactions;

  /** One writer, so that its commits follow each other and can reserve their block numbers. */
  private final InsertGroups groups = new InsertGroups(1, this::beginGroup, this::awaitGroup);

  private volatile Optional<Origin> origin = Optional.empty();

  /** The suffix for the names of parts, and the replica epoch in which it was read. */
  private record Origin(Tenure tenure, String suffix) {}

  ReplicatedStorage(
      TableState table,
      StorageContext context,
      Replication replication,
      SharedDrops sharedDrops,
      KeptReplicas kept)
      throws IOException {
    super(table, context);
    this.sharedDrops = sharedDrops;
    this.kept = kept;
    this.replication = replication;
    this.store = new ReplicaStore(this, replication.config().seed());
    this.replica = replication.replica(table.entry(), store);
    this.protocol = new ReplicatedTable(replica);
    this.skippedAlters = new SkippedAlters(table, protocol);
    this.partitions = new ReplicatedPartitions(table, replication, store, protocol);
    this.positions = new ReplicatedPositions(protocol, protocol.positions().znodes());
    table.hooks(this);
    table.onRetire(protocol::halt);
    this.transactions =
        replica.loader()
            ? Optional.empty()
            : Optional.of(
                context
                    .resources()
                    .pendingTransactions()
                    .open(
                        replication.key(table.entry()),
                        table.uuid(),
                        table.publisher().readers(),
                        !table.partSet().loadReport().broken().isEmpty()));
    transactions.ifPresent(member -> table.onRetire(member::close));
  }

  /** What keeps the parts of transactions from readers; empty for a loader. */
  public Optional<PendingTransactions.Member> transactions() {
    return transactions;
  }

  public ReplicatedTable protocol() {
    return protocol;
  }

  /** Tells the other replicas and loaders what the catalog knows of this table. */
  public void mark(boolean feedsViews, AmbiguousTimes times) {
    protocol().tenures().replica().shard().catalog().set(feedsViews, times.instants(entry()));
  }

  /** Whether its znodes are in the ZooKeeper that has the queue of ON CLUSTER statements. */
  public boolean usesDefaultEnsemble() {
    return replica.ensemble().equals(replication.ensembles().get(ReplicationConfig.DEFAULT));
  }

  ReplicaStore store() {
    return store;
  }

  /** Whom a statement waits for, by one of its settings. */
  private static Awaited awaited(Map<String, Literal> settings, SettingKey<Long> sync) {
    long who = sync.in(settings);
    long seconds = ChangeKeys.REPLICATION_WAIT_FOR_INACTIVE_REPLICA_TIMEOUT.in(settings);
    Duration limit =
        Duration.ofSeconds(seconds < 0 ? Integer.MAX_VALUE : Math.min(seconds, Integer.MAX_VALUE));
    if (who >= Awaited.Who.values().length) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s = %d, expected 0 (no waiting), 1 (this replica), 2 (all) or 3 (the active ones)",
          sync,
          who);
    }
    return new Awaited(Awaited.Who.values()[(int) who], limit);
  }

  // Life cycle

  @Override
  public void start() {
    partitions.pruneNotes(); // an ATTACH may have stopped just before it did that
    protocol.start();
    moves.look();
  }

  @Override
  public void awaitStart() {
    protocol.awaitStart();
    moves.look();
  }

  @Override
  public void clean() {
    cleaner.cleanOutdated();
    if (table.isOpen()) {
      replica.registry().deleteNeedlessNotes();
    }
    moves.clean();
  }

  /** Without ZooKeeper the znodes would stay, and other replicas would wait for this one. */
  @Override
  public void checkDrop() {
    table.publisher().awaitAnnounced(); // IF EMPTY counts the rows under the catalog's lock
    replication.place(table.entry()).ensemble().session().sync();
  }

  /** A table as a replica; empty if it is plain, or is read without ZooKeeper. */
  public static Optional<ReplicatedStorage> from(AbstractMergeTreeStorage table) {
    return table instanceof ReplicatedStorage replica ? Optional.of(replica) : Optional.empty();
  }

  @Override
  public String sourceId() {
    return PositionKey.Source.idOfReplicated(replica.paths());
  }

  @Override
  public Runnable beginDrop() {
    boolean held = table.tryBegin(); // the files stay while the queue works on them
    return () -> {
      try {
        replica.shared().ifPresent(this::keepObjectsUntilUnused);
        protocol.close();
        transactions.ifPresent(
            member -> table.resources().pendingTransactions().forget(member.key()));
        if (!held || !kept.keeps(table.entry())) {
          protocol.drop();
        }
      } finally {
        if (held) {
          table.end();
        }
      }
    };
  }

  /** The holds go with the replica's znodes, so a lease protects the queries that still run. */
  private void keepObjectsUntilUnused(SharedParts shared) {
    List<Leases.Lease> leases = new CopyOnWriteArrayList<>();
    table.onUnused(
        () -> {
          shared.uploads().close();
          leases.forEach(Leases.Lease::close);
          sharedDrops.add(table.entry());
        });
    try {
      Leases.take(replica.ensemble().session(), replica.paths().shared(), true)
          .ifPresent(leases::add);
    } catch (SessionLostException e) {
      replica.log(Level.WARNING, "queries of the dropped table may fail: %s", e.getMessage());
    }
  }

  @Override
  public void beginShutdown() {
    protocol.beginClose();
  }

  @Override
  public void shutdown() {
    protocol.close();
  }

  @Override
  public TableDefinition forWriting(TableDefinition definition) {
    return store.forWriting(definition);
  }

  @Override
  public Optional<RestoreList> sharedRestores() {
    return Optional.of(new SharedRestoreList(protocol, state().storedRestores()));
  }

  @Override
  public boolean restoring() {
    return protocol.restoring();
  }

  @Override
  public Optional<PartName> unloadedPart() {
    return protocol.unloadedPart();
  }

  @Override
  public void betweenAlters(IoAction action) throws IOException {
    synchronized (store) {
      action.run();
    }
  }

  @Override
  public String schemaMark() {
    return SchemaMarks.of(table, protocol.tenures());
  }

  @Override
  public Optional<MissedChanges> changesSince(String mark, TableDefinition marked)
      throws IOException {
    return SchemaMarks.since(table, protocol.tenures(), mark, marked);
  }

  @Override
  public void droppedDetached() {
    partitions.pruneNotes();
  }

  @Override
  public boolean dropDetached(ReplicaHooks.Listing listing) {
    replica.shared().ifPresent(shared -> partitions.dropSharedDetached(listing));
    return replica.shared().isPresent();
  }

  @Override
  public void damaged(PartName part) {
    table.linkedFiles().forget();
    protocol.check(part);
  }

  // Inserting

  @Override
  public ReplicatedPositions positions() {
    return positions;
  }

  @Override
  public long deduplicationWindow() {
    return store.settings().number(ReplicaSettings.DEDUP_WINDOW);
  }

  @Override
  public UnaryOperator<String> partOrigins() {
    Origin known =
        ReplicaWaits.during(
            protocol,
            tenure ->
                origin
                    .filter(last -> last.tenure().equals(tenure))
                    .orElseGet(
                        () ->
                            new Origin(
                                tenure,
                                Membership.origin(tenure.session(), tenure.paths())
                                    .map(text -> "@" + text)
                                    .orElse(""))));
    origin = Optional.of(known);
    return part -> part + known.suffix();
  }

  @Override
  public boolean sharesInserts() {
    return !ReplicaWaits.during(protocol, Tenure::others).isEmpty();
  }

  /** Tells the other replicas that acknowledged rows may wait here. */
  public void announceQueuedRows() {
    protocol
        .tenures()
        .during(
            tenure -> {
              replica.shard().queuedRows().announce(tenure);
              return tenure;
            });
  }

  /** Waits for the asynchronous inserts that other replicas have acknowledged. */
  private void flushOtherReplicas(Map<String, Literal> settings) {
    if (!ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)) {
      QueuedRows.flushOthers(protocol.tenures(), Awaited.DEFAULT.limit());
    }
  }

  /** Whether ZooKeeper lists parts for another replica. */
  public boolean othersHaveParts() {
    return ReplicaWaits.during(
        protocol,
        tenure -> {
          tenure.session().sync();
          return tenure.others().stream()
              .anyMatch(peer -> !tenure.session().children(peer.paths().parts()).isEmpty());
        });
  }

  public SkippedAlters skippedAlters() {
    return skippedAlters;
  }

  /** How many other replicas ZooKeeper lists, active or not. */
  public int otherReplicas() {
    return ReplicaWaits.during(
        protocol,
        tenure -> {
          tenure.session().sync();
          return tenure.others().size();
        });
  }

  /** Whether an ALTER has changed the type of a column since a version of the definition. */
  public boolean convertsSince(SchemaHistory begun) {
    return store.history().since(begun.version()).stream()
        .anyMatch(Alter.ModifyColumn.class::isInstance);
  }

  @Override
  public String explainMerges() {
    return protocol.explainMerges();
  }

  @Override
  public PartBuilder builder(Function<String, PartBuilder> in, String temporary) {
    PartBuilder builder = in.apply("").staging(temporary + "_").hashingPartitions(true);
    linkableFiles(builder.syncsFiles()).ifPresent(builder::reusing);
    return builder;
  }

  private boolean linksFiles() {
    return table.linkedFiles().isBusy() && merging() && replica.shared().isEmpty();
  }

  private boolean merging() {
    return !replica.loader()
        && replica.services().merging()
        && !replica.stopped().contains(Activity.MERGES);
  }

  /** The files that a part may hard-link which is about to be inserted or fetched. */
  Optional<SyncedFiles> linkableFiles(boolean synced) {
    table.linkedFiles().countPart();
    return linksFiles() ? table.linkedFiles().files(synced) : Optional.empty();
  }

  void offerFiles(PartName part, boolean synced) {
    if (linksFiles()) {
      table.linkedFiles().offer(part, synced);
    }
  }

  /** Runs the commit of an insert, and lets later parts link its files. */
  private TableInsert.Committed offering(
      TableState.Present begun,
      TableInsert.Blocks blocks,
      CatalogLock.Step<TableInsert.Committed> commit)
      throws IOException {
    try {
      TableInsert.Committed committed = commit.run();
      if (blocks.ownFiles()) {
        committed.parts().stream()
            .filter(Objects::nonNull)
            .findFirst()
            .ifPresent(part -> offerFiles(part, begun.definition().settings().fsyncAfterInsert()));
      }
      return committed;
    } catch (IOException | RuntimeException e) {
      table.linkedFiles().forget();
      throw e;
    }
  }

  @Override
  public TableInsert.Commit commit(
      String temporary, TableState.Present begun, InsertSettings settings) {
    ReplicatedInsert asked = settings.replicated();
    return new TableInsert.Commit() {
      @Override
      public TableInsert.Committed run(List<WrittenPart> written, TableInsert.Blocks blocks)
          throws IOException {
        return offering(
            begun, blocks, () -> insert(temporary + "_", written, blocks, begun, asked));
      }

      @Override
      public boolean besideEarlierRelease() {
        return replica.shard().hasReleaseWithoutIdentities();
      }

      @Override
      public boolean hasFinished(String token, List<PartIdentity> parts) {
        ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
        return asked.quorum() == 0
            && FinishedAttempt.exists(
                token,
                parts,
                ids -> protocol.tenures().during(tenure -> znodes.earlierIfIntact(tenure, ids)))
            && !protocol.tenures().during(Quorums::mayAbandonParts);
      }

      @Override
      public OptionalLong newAlias() {
        return OptionalLong.of(
            BlockNote.aliasOf(replica.name() + temporary + replica.time().wallMillis()));
      }

      @Override
      public boolean besideFormerIds() {
        return !replica.shard().allKnowIdentities();
      }

      @Override
      public InsertIds ids() {
        return new InsertIds(table, begun);
      }

      @Override
      public EarlierAttempts earlier(List<PartIds> parts) {
        return protocol
            .tenures()
            .during(
                tenure -> new ReplicaIds(replica, asked.version(), false).earlier(tenure, parts));
      }

      @Override
      public void requireWholeToken(List<PartIds> parts) {
        ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
        if (znodes.mayBeHalfStored(parts)) {
          ReplicaWaits.during(
              protocol, tenure -> znodes.requireWholeTokens(tenure, List.of(parts), Map.of()));
        }
      }

      @Override
      public boolean hasForgottenSome(List<WrittenPart> written, List<PartIds> parts)
          throws IOException {
        List<DedupIds.Ids> ids = idsWithFiles(written, parts);
        return protocol.tenures().during(tenure -> DedupIds.hasForgottenSome(tenure, ids));
      }

      @Override
      public boolean hasFilesOfOther(List<WrittenPart> written, List<PartIds> parts)
          throws IOException {
        if (!new ReplicaIds(replica, asked.version(), false).mayHaveIdsOfFiles()) {
          return false;
        }
        List<DedupIds.Ids> ids = idsWithFiles(written, parts);
        return protocol.tenures().during(tenure -> ReplicaIds.hasSomeOfOther(tenure, parts, ids));
      }

      private List<DedupIds.Ids> idsWithFiles(List<WrittenPart> written, List<PartIds> parts)
          throws IOException {
        ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
        List<DedupIds.Ids> ids = new ArrayList<>();
        for (WrittenPart part : written) {
          Disk files = table.directory().within(temporary + "_" + part.name());
          ids.add(znodes.ofWritten(parts.get(ids.size()), part, PartHeader.of(files)));
        }
        return ids;
      }

      @Override
      public InsertResult finishWithIds(
          PartBuilder builder, Optional<CatalogLock.Step<PartIds>> id, TableInsert.Finish alone)
          throws IOException {
        InsertGroups.MemberIds ids =
            partition ->
                id.isEmpty()
                    ? DedupIds.Ids.NONE
                    : new ReplicaIds(replica, asked.version(), false)
                        .of(id.get().run(), Optional.empty());
        return mayGroup(asked, id.isPresent())
            ? groups.finish(begun, builder, ids, alone)
            : alone.run();
      }
    };
  }

  private boolean mayGroup(ReplicatedInsert asked, boolean deduplicated) {
    return inserts().underWay() > 1
        && replica.allCurrent()
        && merging()
        && (asked.quorum() == 0 || asked.quorum() == 1)
        && asked.patience().equals(ReplicatedInsert.DEFAULT.patience())
        && (!deduplicated || DedupIds.unifiedSuffices(replica, asked.version()));
  }

  private void awaitGroup(CompletableFuture<?> turn) {
    Signal signal = replica.services().scheduler().signal();
    CompletableFuture<?> unused = turn.thenRun(signal::raise);
    while (!turn.isDone()) {
      Cancellation.current().await(signal, Duration.ofMinutes(1), turn::isDone);
    }
  }

  private TableInsert beginGroup(InsertGroups.Group group) {
    return inserts()
        .beginGroup(
            group.begun(),
            temporary ->
                (written, blocks) ->
                    offering(
                        group.begun(),
                        blocks,
                        () -> commitGroup(temporary + "_", written.get(0), group)));
  }

  /** The part has one block number and the ids of all inserts, like that of async inserts. */
  private TableInsert.Committed commitGroup(
      String temporary, WrittenPart written, InsertGroups.Group group) throws IOException {
    NewPart part =
        written(temporary, written, group.begun().history().orElseThrow(), header -> group.ids());
    InsertCommit.Result result;
    try {
      result = commitOf(group.begun(), ReplicatedInsert.DEFAULT).run(List.of(part));
    } catch (InsertCommit.Unfit unfit) {
      return new TableInsert.Committed(Collections.singletonList(null), List.of(), 0);
    }
    InsertCommit.Outcome outcome = result.outcomes().get(0);
    group.known().addAll(outcome.known().keySet());
    return new TableInsert.Committed(
        Collections.singletonList(outcome.part().orElse(null)), List.of(), result.roundTrips());
  }

  /** Commits the parts of an insert, whose paths begin with {@code temporary}. */
  private TableInsert.Committed insert(
      String temporary,
      List<WrittenPart> written,
      TableInsert.Blocks blocks,
      TableState.Present begun,
      ReplicatedInsert asked)
      throws IOException {
    SchemaHistory history = begun.history().orElseThrow();
    List<NewPart> parts = new ArrayList<>();
    List<PartIds> ids = blocks.of(written);
    ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
    for (WrittenPart part : written) {
      int index = parts.size();
      String partition = part.name().partition();
      parts.add(
          written(
              temporary,
              part,
              history,
              header ->
                  ids.isEmpty()
                      ? DedupIds.Ids.NONE
                      : replica.loader()
                          ? idsOfLoad(blocks, index, partition)
                          : znodes.ofWritten(ids.get(index), part, header)));
    }
    if (parts.isEmpty()) {
      blocks.position().ifPresent(positions::change);
    }
    claim(znodes, blocks, written, asked);
    InsertCommit commit =
        commitOf(begun, asked).joining(replica.loader() ? List.of() : znodes.groups(ids));
    if (znodes.mayBeHalfStored(ids)) {
      commit.together(
          (known, stored) -> {
            ReplicaIds.requireWholeToken(ids, known, stored);
            return true;
          });
    }
    InsertCommit.Result result =
        blocks
            .position()
            .map(change -> commit.run(parts, positions.znodes(), change))
            .orElseGet(() -> commit.run(parts));
    return committed(ids, result, znodes::note);
  }

  /** Records how the rows of a token were split, and refuses another split. */
  private void claim(
      ReplicaIds znodes,
      TableInsert.Blocks blocks,
      List<WrittenPart> written,
      ReplicatedInsert asked) {
    if (!blocks.allClaims().isEmpty()) {
      ClaimZnodes.take(
          protocol.tenures(),
          asked,
          List.of(
              znodes.claims(
                  blocks, written.stream().map(part -> part.name().partition()).toList())));
    }
  }

  /** What became of the parts of an insert, whose ids are given unless it has none. */
  public static TableInsert.Committed committed(
      List<PartIds> ids, InsertCommit.Result result, Function<PartIds, Optional<BlockNote>> notes) {
    List<String> holders = new ArrayList<>();
    List<List<String>> holdersById = new ArrayList<>();
    for (int i = 0; i < ids.size(); i++) {
      InsertCommit.Outcome outcome = result.outcomes().get(i);
      String holder = holder(outcome, ids.get(i).former().unified());
      holders.add(
          notes
              .apply(ids.get(i))
              .filter(any -> outcome.part().isPresent())
              .map(note -> note.holder(holder))
              .orElse(holder));
      holdersById.add(
          ids.get(i).holders(id -> ReplicaIds.find(id, outcome.holders()), holders.get(i)));
    }
    return new TableInsert.Committed(
        result.outcomes().stream().map(outcome -> outcome.part().orElse(null)).toList(),
        holders,
        result.roundTrips(),
        holdersById);
  }

  /**
   * The part that has the rows. An id of the whole block comes first: release ba281d02 may have
   * stored the same rows twice, and a retry must give views the token of its own first attempt.
   */
  private static String holder(InsertCommit.Outcome outcome, String unified) {
    return outcome
        .part()
        .map(PartName::text)
        // Only a companion names the same part wherever the retry has put its rows.
        .or(
            () ->
                outcome.holders().keySet().stream()
                    .filter(CompanionIds::isCompanion)
                    .findFirst()
                    .map(outcome.holders()::get))
        .or(() -> Optional.ofNullable(outcome.holders().get(DedupIds.unified(unified))))
        .or(() -> outcome.holders().values().stream().findFirst())
        .orElse("");
  }

  private static DedupIds.Ids idsOfLoad(TableInsert.Blocks blocks, int index, String partition) {
    return new DedupIds.Ids(
        List.of(
            LoadIds.of(
                blocks.token().orElseThrow(), partition, blocks.blocks().get(index).number())),
        List.of());
  }

  /** The commit of parts that were written under a definition. */
  public InsertCommit commitOf(TableState.Present begun, ReplicatedInsert asked) {
    return store.commitOf(begun, asked);
  }

  /** A part that an insert has written, ready to be committed. */
  public NewPart written(
      String temporary,
      WrittenPart part,
      SchemaHistory history,
      Function<PartHeader, DedupIds.Ids> ids)
      throws IOException {
    String directory = temporary + part.name();
    Disk files = table.directory().within(directory);
    if (history.version() > 0) {
      history.stamp(files);
    }

    PartHeader header = PartHeader.of(files);
    return new NewPart(directory, part.name(), part.compact(), header, List.of(), false)
        .withIds(ids.apply(header));
  }

  // Altering

  private static boolean ofThisReplica(Command command) {
    return command instanceof Alter.ModifySetting
        || command instanceof Alter.ResetSetting
        || command instanceof Alter.ModifyComment;
  }

  /** Changes the definition: settings and the comment here alone, as in ClickHouse. */
  @Override
  public void alterDefinition(List<Command> commands, Map<String, Literal> settings) {
    alter(commands, List.of(), false, settings);
  }

  /**
   * Merges of other programs could carry out a new TTL before the mutation, and {@link
   * CheckedDefaults} needs the stored definition.
   */
  @Override
  protected boolean commitsAtOnce(
      List<Command> definition, List<Command> rows, Map<String, Literal> settings) {
    return replica.allCurrent()
        && !protocol.alters().classic()
        && !definition.stream().allMatch(ReplicatedStorage::ofThisReplica)
        && !CheckedDefaults.concern(definitionAfter(definition, settings), rows, settings);
  }

  @Override
  protected void alterAtOnce(
      List<Command> definition,
      List<Command> rows,
      boolean ttlFollows,
      Map<String, Literal> settings) {
    Alteration planned = Alteration.of(create(), definition, table.profile(), settings);
    TableDefinition after = table.definition(planned.create());
    checkRows(after, rows);
    checkRows(after, definition.stream().filter(Alter.MaterializeTtl.class::isInstance).toList());
    if (!planned.mutation().stream()
        .allMatch(one -> ttlFollows && one instanceof Alter.MaterializeTtl)) {
      new RowPlaces(table, rows, settings).checkBeforeRenaming();
    }
    table.refuseIfReadOnly("change rows of");
    TableProtection.requireFewMutations(this, settings);
    MutationSettings pins =
        new MutationSettings(after, settings, context.resources().config().time());
    alter(definition, rows.stream().map(pins::pinned).toList(), ttlFollows, settings);
  }

  private TableDefinition definitionAfter(List<Command> commands, Map<String, Literal> settings) {
    return table.definition(
        Alteration.of(table.create(), commands, store.profile(), settings).create());
  }

  private static List<Command> commandsOf(Map<String, MutationEntry> mutations) {
    return new TreeMap<>(mutations)
        .values().stream()
            .flatMap(mutation -> mutation.parsedCommands().orElse(List.of()).stream())
            .toList();
  }

  /**
   * Commits a definition and a mutation of rows, if there is one.
   *
   * @param ttlFollows whether the new TTL must judge the rows as that mutation leaves them
   */
  private void alter(
      List<Command> commands,
      List<Command> rows,
      boolean ttlFollows,
      Map<String, Literal> settings) {
    Awaited awaited = awaited(settings, ChangeKeys.ALTER_SYNC);
    Awaited ofRows = rows.isEmpty() ? awaited : awaited(settings, ChangeKeys.MUTATIONS_SYNC);
    List<Command> own = commands.stream().filter(ReplicatedStorage::ofThisReplica).toList();
    List<Command> shared = commands.stream().filter(command -> !ofThisReplica(command)).toList();
    if (!own.isEmpty()) {
      Alteration.of(
          table.create(), commands, store.profile(), settings); // all or nothing is refused
      ReplicaSettings before = store.settings();
      store.adopt(create -> Alteration.of(create, own, store.profile(), settings).create());
      protocol.reconfigure(before);
    }
    if (shared.isEmpty()) {
      return;
    }
    flushOtherReplicas(settings);

    if (shared.stream()
            .allMatch(
                command ->
                    command instanceof Alter.ClearElement clear
                        && clear.element() == Alter.Element.COLUMN)
        && protocol.alters().classic()) {
      for (Command command :
          Alteration.of(table.create(), shared, store.profile(), settings).mutation()) {
        Alter.ClearElement clear = (Alter.ClearElement) command;
        protocol
            .partitions()
            .clear(
                partitions.ids(clear.partition().orElse(new PartitionId.All())),
                clear.name(),
                awaited);
      }
      return;
    }
    // CLEAR takes its turn among the mutations; the rest holds as soon as it is committed.
    List<Command> atOnce =
        shared.stream().filter(command -> !(command instanceof Alter.ClearElement)).toList();
    finishOvertaken(shared, atOnce, rows, ttlFollows, settings, awaited.limit());
    RowPlaces places = new RowPlaces(table, rows, settings);
    Optional<Alters.Needed> needed =
        places.needed().map(read -> protocol.alters().needed(read, places::notFirst));
    Alters.Plan plan =
        new Alters.Plan() {
          private Optional<Tenure.Work> lastCheck = Optional.empty();
          private Optional<Alters.Following> following = Optional.empty();

          @Override
          public Optional<Alters.Following> following() {
            return following;
          }

          @Override
          public Optional<Tenure.Work> lastCheck() {
            return lastCheck;
          }

          @Override
          public Alters.Change of(Map<String, MutationEntry> unfinished) throws IOException {
            TranslationBasis.require(table, settings);
            Alteration alteration =
                Alteration.of(table.create(), shared, store.profile(), settings);
            unfinished.forEach(
                (id, mutation) ->
                    mutating.refuseAffected(
                        atOnce, id, mutation.parsedCommands().orElse(List.of())));
            TableDefinition after = table.definition(alteration.create());
            if (refuseEarlyTtl(atOnce, after, unfinished) && ttlFollows) {
              throw ttlBeforeRows();
            }
            new PendingDefaults(table.definition(), atOnce, rows, after)
                .refuseOvertaking(commandsOf(unfinished));
            RowRules.refuseRenamingCleared(commandsOf(unfinished), alteration.mutation());
            lastCheck =
                requireConvertible(
                    alteration,
                    Stream.concat(shared.stream(), rows.stream()).toList(),
                    unfinished,
                    settings,
                    awaited.limit());
            requireColumnsLeft(alteration);
            PartFileRules.check(after, table.directory().nameRules());
            if (rows.isEmpty()) {
              boolean onlyClears =
                  !shared.isEmpty()
                      && shared.stream().allMatch(Alter.ClearElement.class::isInstance);
              return new Alters.Change(
                  alteration.create(),
                  alteration.mutation(),
                  onlyClears ? namedPartitions(alteration.mutation()) : Optional.empty());
            }
            checkRows(after, rows);
            new AlterPreflight(table).checkMutation(alteration, after, rows);
            // A command that may carry out the TTL shares the pass of the rows, which ends with it.
            Map<Boolean, List<Command>> expiring =
                alteration.mutation().stream()
                    .collect(
                        Collectors.partitioningBy(
                            one ->
                                ttlFollows && PendingExpiry.isCarriedOutBy(List.of(one), after)));
            boolean longer =
                !expiring.get(true).isEmpty() && awaited.who().compareTo(ofRows.who()) > 0;
            following =
                Optional.of(
                    new Alters.Following(
                        Stream.concat(expiring.get(true).stream(), rows.stream()).toList(),
                        longer ? awaited : ofRows));
            return new Alters.Change(alteration.create(), expiring.get(false));
          }
        };
    try {
      protocol.alters().run(plan, needed, awaited);
    } finally {
      store.required.endCommit();
    }
  }

  /**
   * Waits for the mutations that must not run under a new definition.
   *
   * @param ttlFollows whether the statement has a mutation that no TTL may come before
   */
  private void finishOvertaken(
      List<Command> commands,
      List<Command> atOnce,
      List<Command> rows,
      boolean ttlFollows,
      Map<String, Literal> settings,
      Duration limit) {
    boolean setsTtl = atOnce.stream().anyMatch(PendingExpiry::isSetBy);
    boolean waits = atOnce.stream().anyMatch(RowRules::waits);
    if (!setsTtl
        && !waits
        && atOnce.stream()
            .noneMatch(one -> PendingDefaults.isSetBy(one) || one instanceof Alter.RenameColumn)) {
      return;
    }
    Map<String, MutationEntry> unfinished = protocol.alters().unfinished();
    if (unfinished.isEmpty()) {
      return;
    }
    protocol.alters().follow();
    TableDefinition before = table.definition();
    TableDefinition after = definitionAfter(commands, settings);
    boolean all =
        new PendingDefaults(before, atOnce, rows, after)
            .overtaking(commandsOf(unfinished))
            .isPresent();
    List<String> names = new ArrayList<>();
    unfinished.forEach(
        (name, mutation) -> {
          List<Command> own = mutation.parsedCommands().orElse(List.of());
          if (all
              || (waits && RowRules.affecting(before, atOnce, own).isPresent())
              || RowRules.renamesCleared(atOnce, own)
              || ttlAwaiting(mutation, atOnce, after).isPresent()
              || (setsTtl && beginsToClear(mutation, after))
              || (ttlFollows && PendingExpiry.isCarriedOutBy(own, after))) {
            names.add(name);
          }
        });
    protocol.alters().finish(names, limit);
  }

  private static EngineException ttlBeforeRows() {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the new TTL could expire rows before this statement has changed them, because an"
            + " earlier mutation is not finished; see system.mutations, and try again when that"
            + " mutation is done. Run SYSTEM START MERGES if merges are stopped");
  }

  private static Optional<Command> ttlAwaiting(
      MutationEntry mutation, List<Command> commands, TableDefinition after) {
    return commands.stream()
        .filter(PendingExpiry::isSetBy)
        .filter(
            one -> PendingExpiry.awaits(one, mutation.parsedCommands().orElse(List.of()), after))
        .findFirst();
  }

  /** Whether a new TTL makes a mutation carry out the TTLs of columns as well. */
  private boolean beginsToClear(MutationEntry mutation, TableDefinition after) {
    List<Command> commands = mutation.parsedCommands().orElse(List.of());
    return after.ttl().stream().anyMatch(rule -> rule.kind() == TableDefinition.TtlKind.COLUMN)
        && PendingExpiry.isCarriedOutBy(commands, after)
        && !PendingExpiry.isCarriedOutBy(commands, table.definition());
  }

  @Override
  protected void checkRowsAndTtl(
      List<Command> definition,
      TableDefinition after,
      List<Command> rows,
      Map<String, Literal> settings) {
    Awaited awaited = awaited(settings, ChangeKeys.MUTATIONS_SYNC);
    if (awaited.who() == Awaited.Who.NOBODY && replica.stopped().contains(Activity.MERGES)) {
      Map<String, MutationEntry> unfinished =
          protocol.tenures().during(tenure -> tenure.log().unfinished());
      if (refuseEarlyTtl(definition, after, unfinished)) {
        throw ttlBeforeRows();
      }
    }
  }

  /**
   * Refuses a new TTL that could be carried out before a mutation that changes what it reads. An
   * earlier mutation may do that in its own pass, and so may a merge of a ClickHouse server. That
   * pass also carries out the TTLs that the table has already.
   *
   * @return whether that could happen to a further mutation
   */
  @CanIgnoreReturnValue
  private boolean refuseEarlyTtl(
      List<Command> commands, TableDefinition after, Map<String, MutationEntry> unfinished) {
    if (commands.stream().noneMatch(PendingExpiry::isSetBy)) {
      return false;
    }
    boolean exposed = !replica.allCurrent();
    boolean byNewTtl = false;
    for (Map.Entry<String, MutationEntry> next : new TreeMap<>(unfinished).entrySet()) {
      List<Command> own = next.getValue().parsedCommands().orElse(List.of());
      Optional<Command> early =
          byNewTtl && PendingExpiry.isChangedBy(own, after)
              ? commands.stream().filter(PendingExpiry::isSetBy).findFirst()
              : ttlAwaiting(next.getValue(), commands, after);
      if (exposed && early.isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s could expire rows before mutation %s has changed them; wait until"
                + " system.mutations shows that it is done",
            early.get().text(),
            next.getKey());
      }
      exposed |= PendingExpiry.isCarriedOutBy(own, after);
      byNewTtl |= beginsToClear(next.getValue(), after);
    }
    return exposed;
  }

  /**
   * Checks the parts of all replicas if values can be lost, and else those of this one.
   *
   * @return the check of the parts that come later, if values can be lost
   */
  private Optional<Tenure.Work> requireConvertible(
      Alteration alteration,
      List<Command> commands,
      Map<String, MutationEntry> unfinished,
      Map<String, Literal> settings,
      Duration limit)
      throws IOException {
    AlterPreflight preflight = new AlterPreflight(table);
    preflight.checkAlter(alteration, settings);
    UnstoredColumns unstored =
        new UnstoredColumns(
            table, alteration.create(), TranslationBasis.isIn(settings) ? commands : List.of());
    unfinished.forEach(
        (id, mutation) ->
            unstored.checkUnfinished(id, mutation.parsedCommands().orElse(List.of())));
    if (unstored.computesFromRows() && !unstored.dependsOnRows()) {
      tryToFetch();
      preflight.checkAlter(alteration, settings);
    }
    unstored.check();
    if (!(preflight.narrows(alteration) || unstored.dependsOnRows())
        || ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(settings)) {
      // An empty check still makes an insert or ATTACH that is under way look at the ALTER.
      return alteration.mutation().stream().anyMatch(MutationEntry::computesColumn)
              || store.reusesDroppedName(alteration)
          ? Optional.of(() -> {})
          : Optional.empty();
    }
    Set<PartName> copied = new HashSet<>();
    Function<Duration, Tenure.Work> check =
        patience ->
            () -> {
              // A copy is checked without patches, and only for the values that it stores or
              // computes.
              boolean takesCopies =
                  !unstored.dependsOnRows()
                      && replica.shared().isEmpty()
                      && table.partSet().patchedPartitions().isEmpty();
              boolean isBehind = replica.stopped().contains(Activity.FETCHES) || !copied.isEmpty();
              try {
                fetchForCheck(
                    takesCopies && isBehind ? BRIEF_WAIT : limit,
                    ChangeKeys.COPPICE_ALLOW_VALUE_LOSS + " = 1");
              } catch (EngineException e) {
                if (e.code() != ErrorCode.TIMEOUT_EXCEEDED
                    || !takesCopies
                    || !protocol.readMissing(
                        copied,
                        patience,
                        (files, part) -> preflight.checkCopy(files, part, alteration))) {
                  throw e;
                }
              }
              preflight.checkAlter(alteration, settings);
              unstored.check();
              for (ColumnDefinition column : unstored.required()) {
                requireKnownToInserts(column, alteration);
              }
            };
    check.apply(limit).run(); // leaves little to do while inserts wait
    return Optional.of(
        () -> {
          check.apply(FETCH_TIMEOUT).run();
          store.required.beginCommit(unstored.required());
        });
  }

  /** Only this replica refuses an insert that began before its table had such a column. */
  private void requireKnownToInserts(ColumnDefinition column, Alteration alteration)
      throws IOException {
    boolean original =
        !protocol.alters().classic()
            && AddedChecks.known(
                    List.copyOf(StableColumns.of(table).original()), alteration.mutation())
                .contains(column.name());
    if (!original
        && !UnstoredColumns.isAlwaysStored(table.definition(), column.name())
        && otherReplicas() > 0) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "an insert that is running on another replica may not know column %s, and its"
              + " rows would get a default that is missing or not constant; pause the inserts on all"
              + " replicas, and then run the statement with %s = 1",
          column.name(),
          ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
    }
  }

  /** Waits a short time for the parts that this replica lacks. */
  private void tryToFetch() {
    try {
      protocol.sync(SyncMode.LIGHTWEIGHT, FETCH_TIMEOUT);
    } catch (EngineException e) {
      if (e.code() != ErrorCode.TIMEOUT_EXCEEDED) {
        throw e;
      }
    }
  }

  private void fetchForCheck(Duration limit, String forcing) {
    try {
      protocol.sync(SyncMode.LIGHTWEIGHT, Collections.min(List.of(limit, FETCH_TIMEOUT)));
    } catch (EngineException e) {
      throw e.code() == ErrorCode.TIMEOUT_EXCEEDED
          ? e.within(
              "can't check the values of parts that this replica lacks; run SYSTEM SYNC REPLICA first, or set "
                  + forcing
                  + " to skip the check, which can lose values")
          : e;
    }
  }

  /** Begins a mutation of rows. */
  @Override
  public void commitMutation(
      List<Command> commands,
      Map<String, Literal> settings,
      SettingKey<Long> sync,
      ChangedRows changed) {
    if (commands.stream().anyMatch(MutationSettings::needsCoppice) && !replica.allCurrent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "table %s has replicas of ClickHouse or an earlier release, which would compute"
              + " other values for this mutation; leave out session_timezone and settings that"
              + " change conversions, and give JSON values as text",
          name().text());
    }
    Awaited awaited = awaited(settings, sync);
    RowPlaces places = new RowPlaces(table, commands, settings);
    Optional<Alters.Needed> needed =
        places.needed().map(read -> protocol.alters().needed(read, places::notFirst));
    flushOtherReplicas(settings);

    protocol
        .alters()
        .run(
            unfinished -> {
              TranslationBasis.requireForRows(table, settings);
              checkRows(commands);
              if (CheckedDefaults.concern(table.definition(), commands, settings)) {
                fetchForCheck(awaited.limit(), TypeKeys.COPPICE_FUNCTION_RULES + " = 'former'");
                new AlterPreflight(table)
                    .checkDefaults(new TreeMap<>(unfinished).values(), commands, settings);
              }
              if (changed.wanted() && sync.in(settings) != 0) {
                // The commit fails if another mutation comes after these, and this runs again.
                protocol.alters().finish(mutation -> true, awaited.limit());
                protocol.sync(SyncMode.LIGHTWEIGHT, awaited.limit());
              }
              changed.find(table, commands);
              return new Alters.Change(
                  table.create(),
                  commands,
                  namedPartitions(commands),
                  untouchedPartitions(commands));
            },
            needed,
            awaited);
  }

  /** Only a part tells the key of its partition, so one without a part here is never among them. */
  private Set<String> untouchedPartitions(List<Command> commands) {
    MutationPartitions reach =
        new MutationPartitions(table.definition(), commands, table.allocator());
    Set<String> seen = new HashSet<>();
    Set<String> untouched = new HashSet<>();
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      for (Part part : snapshot.parts()) {
        LoadedPart loaded = part.loaded().orElseThrow();
        String partition = part.name().partition();
        if (loaded.rowCount() > 0 && seen.add(partition) && !reach.mayTouch(part.name(), loaded)) {
          untouched.add(partition);
        }
      }
    }
    return untouched;
  }

  /** The partitions that commands name with IN PARTITION; empty if one is about the whole table. */
  private Optional<Set<String>> namedPartitions(List<Command> commands) {
    Set<String> ids = new TreeSet<>();
    for (Command command : commands) {
      Optional<PartitionId> named =
          TableMutations.partition(command)
              .filter(one -> !(one instanceof PartitionId.All || one instanceof PartitionId.Part));
      if (named.isEmpty()) {
        return Optional.empty();
      }
      ids.add(partitions.id(named.get()));
    }
    return Optional.of(ids);
  }

  /** The mutations, as system.mutations tells of them. */
  @Override
  public List<MutationInfo> mutations() {
    Map<PartName, String> postponed = new HashMap<>();
    for (QueueInfo one : protocol.queue()) {
      if (one.entry().action() instanceof Action.MutatePart task
          && !one.postponeReason().isEmpty()) {
        postponed.put(task.source(), one.postponeReason());
      }
    }
    return protocol.mutations().stream()
        .map(status -> info(status).waitingFor(part -> Optional.ofNullable(postponed.get(part))))
        .toList();
  }

  private static MutationInfo info(MutationStatus status) {
    MutationEntry entry = status.entry();
    return new MutationInfo(
        status.id(),
        entry.blockNumbers(),
        Instant.ofEpochSecond(entry.createTimeSeconds()),
        entry
            .parsedCommands()
            .map(all -> all.stream().map(command -> "(" + command.text() + ")").toList())
            .orElse(List.of(entry.commands())),
        status.inProgress(),
        status.toDo(),
        status
            .failed()
            .flatMap(
                failed ->
                    failed
                        .failure()
                        .map(
                            why ->
                                new MutationInfo.Failure(
                                    ((Action.MutatePart) failed.entry().action()).source(),
                                    failed.failureMillis(),
                                    why.code(),
                                    why.getMessage()))));
  }

  @Override
  public Optional<String> merge(OptimizeOptions options, Map<String, Literal> settings) {
    Awaited awaited = awaited(settings, ChangeKeys.ALTER_SYNC);
    merges.requireAllowed(options);
    List<String> by = options.deduplicateBy();
    boolean all = by.size() == table.definition().storedColumns().size();
    return new Optimizing(
            options.partition(),
            options.last(),
            options.skipMerged(),
            !by.isEmpty(),
            all ? List.of() : by,
            options.cleanup())
        .run(protocol.tenures(), awaited);
  }

  @Override
  public void stopMerges(boolean stop) {
    protocol.stop(Activity.MERGES, stop);
    super.stopMerges(stop);
  }

  @Override
  public List<MergeInfo> runningMerges() {
    return store.running();
  }

  @Override
  public boolean killMutation(MutationInfo mutation) {
    return protocol.alters().kill(mutation.id());
  }

  // Parts

  ReplicatedPartitions partitions() {
    return partitions;
  }

  @Override
  public void changeParts(List<Command> commands, Map<String, Literal> settings)
      throws IOException {
    table.using(
        () -> changeParts(commands.get(0), settings, awaited(settings, ChangeKeys.ALTER_SYNC)));
  }

  private void changeParts(Command command, Map<String, Literal> settings, Awaited awaited)
      throws IOException {

    if (!(command instanceof Alter.FetchPartition || command instanceof Alter.ForgetPartition)) {
      flushOtherReplicas(settings);
    }
    boolean forced = ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings);
    if (command instanceof Alter.DropPartition drop) {
      partitions.drop(drop.partition(), false, forced, awaited);
    } else if (command instanceof Alter.DetachPartition detach) {
      partitions.drop(detach.partition(), true, forced, awaited);
    } else if (command instanceof Alter.AttachPartition attach) {
      partitions.attach(attach.partition(), settings);
    } else if (command instanceof Alter.ReplacePartition replace) {
      AbstractMergeTreeStorage from =
          AbstractMergeTreeStorage.of(context.tables().storage(replace.from()));
      from.state()
          .using(
              () -> {
                from.awaitMutated(replace.partition(), settings);

                partitions.copy(from.state(), replace, settings, awaited);
              });
    } else if (command instanceof Alter.MovePartitionToTable move) {
      ReplicatedStorage to = moveTarget(move, ReplicatedStorage.class);
      if (to != this) {

        to.table.using(() -> partitions.move(move.partition(), to.partitions, settings, awaited));
      }
    } else if (command instanceof Alter.FetchPartition fetch) {
      partitions.fetch(fetch, forced);
    } else {
      partitions.forget(((Alter.ForgetPartition) command).partition(), forced);
    }
  }

  @Override
  public void moveToShard(Alter.MovePartitionToShard move, Map<String, Literal> settings)
      throws IOException {
    ShardMoveRules.check(this, move, settings);
    partitions.moveToShard(
        move,
        ChangeKeys.COPPICE_SHARD_MOVE_DRY_RUN.in(settings),
        awaited(settings, ChangeKeys.ALTER_SYNC));
  }

  @Override
  public void dropAllParts(Map<String, Literal> settings) throws IOException {
    changeParts(List.of(new Alter.DropPartition(new PartitionId.All(), false)), settings);
  }

  @Override
  public RestoredParts restored(String key) {
    return new RestoreIds(table, protocol, partitions, key);
  }

  @Override
  protected void forgetIds(
      CatalogLock.Step<Predicate<String>> choice, Predicate<String> alsoMoved, Duration fetchLimit)
      throws IOException {
    RestoreIds.forgetInserts(protocol, choice, alsoMoved, fetchLimit);
  }

  @Override
  public void awaitFetched(PartitionId partition, Map<String, Literal> settings) {
    flushOtherReplicas(settings);

    if (!ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)) {
      protocol
          .partitions()
          .awaitFetched(
              PartitionIds.meant(table.definition(), partition, table.allocator()),
              awaited(settings, ChangeKeys.ALTER_SYNC).limit());
    }
  }

  @Override
  protected void followDefinition() {
    protocol.alters().follow();
  }

  @Override
  public void awaitParts(Map<String, Literal> settings) {
    flushOtherReplicas(settings);
    fetchForCheck(
        awaited(settings, ChangeKeys.ALTER_SYNC).limit(),
        ChangeKeys.COPPICE_ALLOW_ROW_LOSS + " = 1");
  }

  @Override
  public boolean awaitMutations(Predicate<Footprint> which, Map<String, Literal> settings) {
    Set<String> chosen = new TreeSet<>();
    protocol
        .tenures()
        .during(tenure -> tenure.log().unfinished())
        .forEach(
            (name, mutation) -> {
              if (which.test(
                  Footprint.of(mutation.parsedCommands().orElse(List.of()), table.definition()))) {
                chosen.add(name);
              }
            });
    if (chosen.isEmpty()) {
      return false;
    }
    protocol.alters().finish(chosen, awaited(settings, ChangeKeys.MUTATIONS_SYNC).limit());
    chosen.retainAll(protocol.tenures().during(tenure -> tenure.log().unfinished()).keySet());
    if (!chosen.isEmpty()) {
      throw mutating.mustComeFirst(chosen.iterator().next());
    }
    return true;
  }

  @Override
  public void awaitMutated(PartitionId partition, Map<String, Literal> settings) {
    partitions.requireMutated(partition, awaited(settings, ChangeKeys.ALTER_SYNC));
    followDefinition(); // a copy must not have a column that another replica has dropped
  }
}
