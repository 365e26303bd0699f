package io.coppice.engine.mergetree;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.SmallEngines;
import io.coppice.engine.TableInsert;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.alter.PendingDefaults;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.BlockOrigins;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.FinishedAttempt;
import io.coppice.engine.insert.InsertGroups;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.LocalInserts;
import io.coppice.engine.insert.LocalPositions;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.engine.table.AlterPreflight;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.DetachedHistory;
import io.coppice.engine.table.PartFileRules;
import io.coppice.engine.table.RestoreReceipts;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.RowIds;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.TranslationBasis;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.engine.view.StorageContext;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartIdentity;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.DedupIds;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A MergeTree table that commits every change to its own directory. Thread-safe. */
@Internal
public final class MergeTreeStorage extends AbstractMergeTreeStorage {
  private static final int PARTS_PER_UNSEEN_PART = 32;

  /** Small parts that come quickly are merged more cheaply in larger groups. */
  private static final int UNSEEN_IF_BUSY = 12;

  /** A larger table keeps its patches when the engine closes, which would take too long. */
  private static final long MAX_SETTLED_BYTES = 4L << 30;

  /** One part can be built while another waits for its syncs. */
  public static final int GROUP_WRITERS = 2;

  private final LocalInserts localInserts;

  /** Whether dropped parts that are still read have found no room for their covering parts. */
  private final AtomicBoolean coversAwaitRoom = new AtomicBoolean();

  private final LocalPositions positions;
  private final BlockOrigins origins;
  private final InsertGroups groups =
      new InsertGroups(GROUP_WRITERS, this::beginGroup, CompletableFuture::join);

  /** The revision of the parts at which an insert last asked for a merge. */
  private volatile long askedRevision;

  public MergeTreeStorage(TableState table, StorageContext context) throws IOException {
    super(table, context);
    this.localInserts =
        new LocalInserts(
            table, context.jointCommits(), context.publications(), this::lookAfterInsert);
    table.beforeMerges(localInserts::saveForgotten);
    this.positions = new LocalPositions(table, context.jointCommits());
    this.origins = new BlockOrigins(table);
    table.onUnused(localInserts::close);
    if (!table.readOnly()) {
      // The power failed between the record and its part, or the part was dropped.
      localInserts.forgetDropped();
      RestoreReceipts.reserveBlocks(table);
      positions.noteBrokenParts();
    }
  }

  // Inserts

  /**
   * Choosing a merge takes time in proportion to a partition's parts, so among many of them not
   * every new part asks for it. The pool also looks by itself, and whenever a merge ends.
   */
  private void lookAfterInsert() {
    PartSet parts = table.partSet();
    long revision = parts.revision();
    long unseen = parts.totals().mostInPartition() / PARTS_PER_UNSEEN_PART;
    if (revision - askedRevision >= unseen + (table.smallParts().isBusy() ? UNSEEN_IF_BUSY : 0)) {
      askedRevision = revision;
      lookForWork();
    }
  }

  public LocalInserts localInserts() {
    return localInserts;
  }

  @Override
  public LocalPositions positions() {
    return positions;
  }

  @Override
  public long deduplicationWindow() {
    return localInserts.deduplicationWindow();
  }

  @Override
  public UnaryOperator<String> partOrigins() throws IOException {
    return origins.naming();
  }

  @Override
  public String explainMerges() {
    return merges.explained();
  }

  @Override
  public PartBuilder builder(Function<String, PartBuilder> in, String temporary) {
    return in.apply("").staging(PlainCommit.prefix(temporary)).hashingNames();
  }

  @Override
  public TableInsert.Commit commit(
      String temporary, TableState.Present begun, InsertSettings settings) {
    return new TableInsert.Commit() {
      private Optional<PlainCommit> planned = Optional.empty();

      @Override
      public TableInsert.Committed run(List<WrittenPart> written, TableInsert.Blocks blocks)
          throws IOException {
        if (blocks.position().isPresent()) {
          return localInserts.commit(
              staged(written).orElseThrow(), positions, blocks.position().get());
        }
        return blocks.ids().isEmpty()
            ? localInserts.commit(staged(written).orElseThrow())
            : localInserts.commitNew(
                temporary, written, blocks.of(written), blocks.allClaims(), begun);
      }

      @Override
      public InsertIds ids() {
        return new InsertIds(table, begun);
      }

      @Override
      public EarlierAttempts earlier(List<PartIds> parts) {
        return localInserts.withIds(any -> true, known -> known.earlier(parts));
      }

      @Override
      public InsertResult finishWithIds(
          PartBuilder builder, Optional<CatalogLock.Step<PartIds>> id, TableInsert.Finish alone)
          throws IOException {
        // One duplicate key would fail all inserts of a group.
        return merging()
                && id.isEmpty()
                && inserts().underWay() > GROUP_WRITERS
                && !UniqueKey.holds(create())
            ? groups.finish(begun, builder, partition -> DedupIds.Ids.NONE, alone)
            : alone.run();
      }

      @Override
      public boolean hasFinished(String token, List<PartIdentity> parts) {
        return FinishedAttempt.exists(token, parts, this::earlier);
      }

      @Override
      public OptionalLong newAlias() {
        return OptionalLong.of(table.nextBlocks(0)); // BlockOrigins needs a true block number
      }

      @Override
      public boolean plain() {
        return true;
      }

      @Override
      public Optional<PlainCommit> staged(List<WrittenPart> written) {
        if (planned.isEmpty()) {
          planned = Optional.of(localInserts.plan(temporary, written, begun));
        }
        return planned;
      }

      @Override
      public Runnable reserveKeys(List<WrittenPart> written) throws IOException {
        return localInserts.reserveKeys(temporary, written);
      }
    };
  }

  private TableInsert beginGroup(InsertGroups.Group group) {
    TableState.Present begun = group.begun();
    return inserts()
        .beginGroup(
            begun,
            temporary ->
                (written, blocks) ->
                    localInserts.commitGroup(temporary, written, group.insertCount(), begun));
  }

  private boolean merging() {
    return context.resources().config().backgroundThreads() > 0 && !merges.stopped();
  }

  // Merges and mutations

  @Override
  public Optional<BackgroundTask> nextWork() throws IOException {
    if (table.readOnly() || !table.tryBegin()) {
      return Optional.empty();
    }
    try {
      Optional<BackgroundTask> work =
          mutating.hasUnfinished() ? merges.next(false).or(mutating::next) : Optional.empty();
      if (work.isEmpty()) {
        work = mutating.nextPatched();
      }
      return work.isPresent() ? work : merges.next(true);
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.UNKNOWN_TABLE)) {
        return Optional.empty(); // it went away meanwhile
      }
      throw e;
    } finally {
      table.end();
    }
  }

  @Override
  public boolean isIdle() {
    return merges.isIdle() && mutating.isIdle();
  }

  @Override
  public Optional<String> merge(OptimizeOptions options, Map<String, Literal> settings)
      throws IOException {
    context.publications().await(uuid()); // parts behind a hidden one cannot be merged
    mutating.finishChanges();
    return merges.optimize(options, cleaner, mutating);
  }

  @Override
  void dropIgnoredRows() throws IOException {
    if (!SmallEngines.isAnyJoin(create())) {
      return;
    }
    table.refuseIfReadOnly("change rows of");
    mutating.finishAll(); // a row that an earlier DELETE takes away hides no other
    if (context.objects().lookups().rows(this).count() < rowCount()) {
      OptimizeOptions all =
          OptimizeOptions.of(
              SmallEngines.deduplication(this), table.definition(), table.allocator());
      Optional<String> obstacle = merge(all, Map.of());
      if (obstacle.isPresent()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "can't delete from the Join table %s: a merge must first remove its rows with"
                + " duplicate keys, and that merge cannot run now: %s",
            name().text(),
            obstacle.get());
      }
    }
  }

  @Override
  public List<MergeInfo> runningMerges() {
    List<MergeInfo> all = new ArrayList<>(merges.now());
    all.addAll(mutating.inProgress());
    return List.copyOf(all);
  }

  @Override
  public List<MutationInfo> mutations() {
    return mutating.now();
  }

  @Override
  public boolean killMutation(MutationInfo mutation) throws IOException {
    return mutating.kill(mutation);
  }

  /** Existing parts are read by the new definition at once, and rewritten in the background. */
  @Override
  public void alterDefinition(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException {
    alterAtOnce(commands, List.of(), false, settings);
  }

  /** A part goes through both in one pass, whose end carries out the TTL. A patch has its own. */
  @Override
  protected void alterAtOnce(
      List<Alter.Command> definition,
      List<Alter.Command> rows,
      boolean ttlFollows,
      Map<String, Literal> settings)
      throws IOException {
    List<Mutation> stored;
    try (StatementLock.Held paused = ttlFollows ? pauseUpdates() : () -> {}) {
      if (ttlFollows) {
        RowPlaces places = new RowPlaces(table, rows, settings);
        places.requireUnpatched(table.partSet().active());
        places.checkBeforeWaiting();
        writePatches();
      }
      stored = storeAlter(definition, rows, settings);
    }
    followAlter(stored, rows, settings);
  }

  /** Stores a change of the definition, and a mutation of rows that follows it, all or nothing. */
  private List<Mutation> storeAlter(
      List<Alter.Command> commands, List<Alter.Command> rows, Map<String, Literal> settings)
      throws IOException {
    UniqueKey.checkAlter(commands);
    Alteration planned = Alteration.of(create(), commands, table.profile(), settings);
    RowPlaces places = new RowPlaces(table, rows, settings);
    places.checkBeforeWaiting();
    mutating.finishAffected(commands, places);
    AlterPreflight preflight = new AlterPreflight(table);
    if (table.partSet().hasPatches()
        && !places.areUsed()
        && !(merges.stopped() && mutating.hasUnfinished())) {
      try {
        checkParts(preflight, planned, commands, rows, settings);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        Cancellation.current().check();
        writePatches(true); // they may replace the values, or store the column, that it is about
      }
    }
    preflight.checkAlter(planned, settings);
    TableDefinition after = table.definition(planned.create());
    PartFileRules.check(after, table.directory().nameRules());
    List<Alter.Command> pinned =
        rows.stream()
            .map(new MutationSettings(after, settings, context.resources().config().time())::pinned)
            .toList();
    if (!rows.isEmpty()) {
      table.refuseIfReadOnly("change rows of");
      TableProtection.requireFewMutations(this, settings);
      checkRows(after, pinned);
      preflight.checkMutation(planned, after, pinned);
    }
    Cancellation.current().check();
    PendingDefaults defaults = new PendingDefaults(table.definition(), commands, rows, after);
    try (StatementLock.Held alone = mutating.holdBackOthers()) {
      while (true) {
        table.commits().writeLock().lock();
        try {
          if (!mutating.mustFinishBefore(commands)
              && (merges.stopped()
                  || defaults.overtaking(mutating.unfinishedCommands()).isEmpty())) {
            return alterExclusively(commands, pinned, settings, preflight);
          }
        } finally {
          table.commits().writeLock().unlock();
        }
        mutating.finishAll(); // no more can come
      }
    }
  }

  private void checkParts(
      AlterPreflight preflight,
      Alteration alteration,
      List<Alter.Command> commands,
      List<Alter.Command> rows,
      Map<String, Literal> settings)
      throws IOException {
    preflight.checkAlter(alteration, settings);
    if (TranslationBasis.isIn(settings)) {
      new UnstoredColumns(
              table, alteration.create(), Stream.concat(commands.stream(), rows.stream()).toList())
          .check();
    }
  }

  private void followAlter(
      List<Mutation> stored, List<Alter.Command> rows, Map<String, Literal> settings)
      throws IOException {
    for (int i = 0; i < stored.size(); i++) {
      boolean ofRows = !rows.isEmpty() && i == stored.size() - 1;
      follow(
          stored.get(i),
          (ofRows ? ChangeKeys.MUTATIONS_SYNC : ChangeKeys.ALTER_SYNC).in(settings) != 0,
          ofRows ? TableMutations.Stored.WITH_OTHER_CHANGES : TableMutations.Stored.AS_DEFINITION);
    }
  }

  private List<Mutation> alterExclusively(
      List<Alter.Command> commands,
      List<Alter.Command> rows,
      Map<String, Literal> settings,
      AlterPreflight preflight)
      throws IOException {
    TranslationBasis.require(table, settings);
    Alteration alteration = Alteration.of(create(), commands, table.profile(), settings);
    mutating.refuseAffected(commands);
    new PendingDefaults(table.definition(), commands, rows, table.definition(alteration.create()))
        .refuseOvertaking(mutating.unfinishedCommands());
    // Inserts went on during the first check.
    checkParts(preflight, alteration, commands, rows, settings);
    if (QueryKeys.STANDARD_SQL.in(settings)) {
      localInserts.addedChecks().checkAlter(commands, mutating.hasUnfinished());
    }
    localInserts.addedChecks().followRenames(commands);

    List<List<Alter.Command>> mutations = new ArrayList<>();
    if (!alteration.mutation().isEmpty()) {
      requireColumnsLeft(alteration);
      mutations.add(alteration.mutation());
    }
    Map<String, String> missed =
        DetachedHistory.after(
            table,
            alteration.create(),
            DetachedHistory.ofAlter(
                table.definition(), table.definition(alteration.create()), alteration.mutation()));
    if (!rows.isEmpty()) {
      RowRules.check(table.definition(alteration.create()), rows); // an ALTER may have come between
      mutations.add(rows);
    }
    if (!mutations.isEmpty()) {
      mutating.requireServed();
    }
    mutating.forgetAffected(commands);
    return guarded(
        rows,
        settings,
        () -> store(alteration.create(), mutations.stream().map(this::numbered).toList(), missed));
  }

  @Override
  public void commitMutation(
      List<Alter.Command> commands,
      Map<String, Literal> settings,
      SettingKey<Long> sync,
      ChangedRows changed)
      throws IOException {
    boolean waits = sync.in(settings) != 0;
    table.using(
        () -> {
          checkRows(commands);
          mutating.requireServed();
          Optional<Mutation> mutation = Optional.empty();
          while (mutation.isEmpty()) {
            if (changed.wanted() && waits) {
              new RowPlaces(table, commands, settings).checkBeforeWaiting();
            }
            boolean alone = changed.wanted() && waits && mutating.tryToFinish();
            try (StatementLock.Held admitted = mutating.holdBackOthers()) {
              mutation = storeMutation(commands, settings, alone, changed);
            }
          }
          mutating.forgetOld();
          follow(mutation.get(), waits, TableMutations.Stored.ALONE);
        });
  }

  /** Stores a mutation of rows; empty if it is to be alone, and another has come between. */
  private Optional<Mutation> storeMutation(
      List<Alter.Command> commands,
      Map<String, Literal> settings,
      boolean alone,
      ChangedRows changed)
      throws IOException {
    table.commits().writeLock().lock();
    try {
      if (alone && mutating.hasUnfinished()) {
        return Optional.empty();
      }
      RowRules.check(table.definition(), commands); // an ALTER may have come between
      if (QueryKeys.STANDARD_SQL.in(settings)) {
        localInserts.addedChecks().checkMutation(commands);
      }
      TranslationBasis.requireForRows(table, settings);
      changed.find(table, commands);
      return Optional.of(
          guarded(
                  commands,
                  settings,
                  () -> store(create(), List.of(mutating.narrowed(numbered(commands))), Map.of()))
              .get(0));
    } finally {
      table.commits().writeLock().unlock();
    }
  }

  private List<Mutation> guarded(
      List<Alter.Command> rows, Map<String, Literal> settings, Supplier<List<Mutation>> store) {
    RowPlaces places = new RowPlaces(table, rows, settings);
    if (!places.areUsed()) {
      return store.get();
    }
    places.checkBeforeStoring(merges.inUse());
    List<Mutation> stored = store.get();
    merges.cancelYielding();
    return stored;
  }

  private void follow(Mutation mutation, boolean wait, TableMutations.Stored how)
      throws IOException {
    if (wait) {
      mutating.finishForStatement(mutation, how);
    }
  }

  /** Makes mutations durable together with the definition. */
  private List<Mutation> store(
      CreateTable after, List<Mutation> stored, Map<String, String> others) {
    Map<String, String> files = new LinkedHashMap<>(others);
    stored.forEach(mutation -> files.putAll(mutation.files()));
    storeDefinition(
        after,
        files,
        stored.stream().flatMap(one -> one.commands().orElseThrow().stream()).toList(),
        altered -> {
          table.become(altered, stored);
          lookForWork();
        });
    return stored;
  }

  private Mutation numbered(List<Alter.Command> commands) {
    Instant now = Instant.ofEpochSecond(context.resources().config().time().wallMillis() / 1000);
    return Mutation.of(table.nextBlock(), now, commands);
  }

  // Parts

  @Override
  List<List<Alter.Command>> groups(List<Alter.Command> commands) {
    List<List<Alter.Command>> groups = new ArrayList<>();
    Alter.Command last = null;
    for (Alter.Command command : commands) {
      boolean joins =
          last != null
              && leaving(last).isPresent()
              && leaving(command).isPresent()
              && last.getClass() == command.getClass();
      if (!joins) {
        groups.add(new ArrayList<>());
      }
      groups.get(groups.size() - 1).add(command);
      last = command;
    }
    return groups;
  }

  /** The active parts that a command drops or detaches. */
  private static Optional<PartitionId> leaving(Alter.Command command) {
    if (command instanceof Alter.DropPartition drop && !drop.detached()) {
      return Optional.of(drop.partition());
    }
    return command instanceof Alter.DetachPartition detach
        ? Optional.of(detach.partition())
        : Optional.empty();
  }

  @Override
  public void changeParts(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException {
    Alter.Command command = commands.get(0);
    if (leaving(command).isPresent()) {
      partitionCommands.dropAll(
          table,
          commands.stream().flatMap(one -> leaving(one).stream()).toList(),
          command instanceof Alter.DetachPartition
              ? Optional.of(localInserts.idsOfParts())
              : Optional.empty());
      deleteOrCoverListed();
    } else if (command instanceof Alter.AttachPartition attach) {
      localInserts.attaching(() -> partitionCommands.attach(table, attach.partition(), settings));
    } else if (command instanceof Alter.ReplacePartition replace) {

      AbstractMergeTreeStorage from =
          AbstractMergeTreeStorage.of(context.tables().storage(replace.from()));
      from.awaitMutated(replace.partition(), settings);
      partitionCommands.replace(table, from.table, replace, settings);
    } else if (command instanceof Alter.MovePartitionToTable move) {
      TableState target = moveTarget(move, MergeTreeStorage.class).table;

      partitionCommands.move(table, target, move, settings);
    } else {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is for replicated tables, and %s is not replicated; leave the command out,"
              + " or use a replicated table",
          command.text(),
          name().text());
    }
  }

  @Override
  public void dropAllParts(Map<String, Literal> settings) throws IOException {
    partitionCommands.truncate(table);
    deleteOrCoverListed();
  }

  private void deleteOrCoverListed() {
    if (cleaner.hasDropLists()) {
      deleteDropped();
      coverListed();
    }
  }

  private void coverListed() {
    if (!partitionCommands.coverListed(table, cleaner)) {
      coversAwaitRoom.set(true);
    }
  }

  @Override
  public RestoredParts restored(String key) {
    return new RestoreReceipts(table, partitionCommands, key);
  }

  @Override
  public void restoring(IoAction adding) throws IOException {
    localInserts.holdingIds(adding);
  }

  @Override
  protected void forgetIds(
      CatalogLock.Step<Predicate<String>> choice, Predicate<String> alsoMoved, Duration fetchLimit)
      throws IOException {
    localInserts.forgetIn(choice);
  }

  @Override
  void writePatches(boolean skipsDamaged) throws IOException {
    if (table.readOnly()) {
      return;
    }
    // Without its patches, a partition's other parts need no new version.
    if (table.partSet().hasPatches() && !RowIds.areAsked(table)) {
      mutating.writePatches(skipsDamaged, true);
      cleaner.removePatches();
    }
    mutating.writePatches(skipsDamaged, false);
  }

  @Override
  public void deleteDropped() {
    merges.cancelDropped();
    localInserts.forgetDropped();
    Cleanup.run(
        "delete dropped parts",
        () -> {
          cleaner.cleanNow();
          cleaner.removeEmpty();
          cleaner.cleanNow();
        });
  }

  @Override
  public void start() {
    if (!table.readOnly()) {
      lookForWork();
    }
  }

  /**
   * A program that reads the files of parts knows no patches, unless the table has asked for them.
   */
  @Override
  public void settle() throws IOException {
    if (!table.tryBegin()) {
      return;
    }
    try {
      boolean patched =
          table.partSet().hasPatches()
              && !RowIds.areAsked(table)
              && !mutating.hasUnfinished()
              && table.partSet().totals().sizeBytes() <= MAX_SETTLED_BYTES;
      if (patched) {
        try (StatementLock.Held paused = pauseUpdates()) {
          writePatches(true);
        }
        cleaner.removePatches();
      }
      if (patched || table.smallParts().isBusy()) {
        cleaner.cleanOutdated();
      }
    } catch (EngineException e) {
      throw new IOException(e.getMessage(), e); // it must not keep the table open
    } finally {
      table.end();
    }
  }

  @Override
  public void shutdown() {
    // Renaming a logged part takes a record, for which a full disk has no other room.
    try (DiskSpace.Loan room =
        cleaner.hasDropLists() ? context.resources().space().lendIfFull() : () -> {}) {
      cleaner.deleteWithdrawn();
      cleaner.renameListed();
    }
  }

  /** Other disks may be slow, so their files are deleted when the catalog is no longer locked. */
  @Override
  public Runnable beginDrop() {
    boolean held = table.disks().spread() && table.tryBegin();
    return () -> {
      try {
        cleaner.deleteWithdrawn();
      } finally {
        if (held) {
          table.end();
        }
      }
    };
  }

  @Override
  public void clean() {
    if (!table.readOnly()) {
      cleaner.removeNeedless();
      cleaner.cleanOutdated();
      mutating.dropSets();
      if (coversAwaitRoom.getAndSet(false)) {
        coverListed();
        deleteDropped();
      }
      moves.clean();
    }
  }
}
