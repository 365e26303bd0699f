package io.coppice.engine.mergetree;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.insert.InsertPipeline;
import io.coppice.engine.insert.PositionStore;
import io.coppice.engine.resources.DiskSpace;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.AlterPreflight;
import io.coppice.engine.table.AlterSteps;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.PartLog;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.SnapshotReader;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.table.TableCleaner;
import io.coppice.engine.table.TableMerges;
import io.coppice.engine.table.TableMoves;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.TableUpdates;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The code that plain and replicated MergeTree tables share: reading, building parts, and the
 * checks of statements. A subclass commits the changes. Thread-safe.
 */
@Internal
public abstract class AbstractMergeTreeStorage implements ManagedStorage, InsertPipeline.Target {
  private static final Set<ErrorCode> WRONG_NAMES =
      Set.of(
          ErrorCode.DUPLICATE_COLUMN,
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
          ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK,
          ErrorCode.ILLEGAL_COLUMN,
          ErrorCode.CANNOT_UPDATE_COLUMN,
          ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
          ErrorCode.READONLY_SETTING);

  protected final TableState table;
  protected final StorageContext context;
  protected final PartLog partLog;
  protected final TableMerges merges;
  protected final TableMutations mutating;
  protected final TableMoves moves;
  protected final TableCleaner cleaner;
  protected final PartitionCommands partitionCommands;
  private final SnapshotReader reader;
  private final InsertPipeline inserts;
  private final TableUpdates updates;
  private final RemovalMark removals;

  @SuppressWarnings("this-escape") // the facade only keeps the reference
  private final Table facade = new Table(this);

  @SuppressWarnings("this-escape") // the callbacks run only after start()
  public AbstractMergeTreeStorage(TableState table, StorageContext context) {
    this.table = table;
    this.context = context;
    this.removals = new RemovalMark(table);
    this.partLog = new PartLog(table);
    this.merges = new TableMerges(table, partLog, this::lookForWork, this::moving);
    this.mutating = new TableMutations(table, merges, this::lookForWork);
    this.moves = new TableMoves(table, merges.inUse(), partLog);
    this.cleaner = new TableCleaner(table, merges.inUse());
    this.partitionCommands = new PartitionCommands(context.resources(), context.catalog());
    this.reader = new SnapshotReader(table);
    this.inserts =
        new InsertPipeline(
            table, merges, () -> context.tables().requireViewsRun(name(), uuid()), this);
    this.updates = new TableUpdates(table, reader, partitionCommands, mutating, this::renumber);
    table.partSet().listener(partLog);
    table.partSet().onHalfChange(() -> PartitionCommands.retire(List.of(table), "memory ran out"));
    table.onRetire(mutating::cancelAll);
    table.onRetire(merges::cancelAll);
    table.onRetire(moves::cancelAll);
  }

  // What a subclass commits

  public abstract void alterDefinition(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException;

  /**
   * Starts a mutation of rows.
   *
   * @param sync the setting that says what to wait for
   * @param changed gets the snapshot that the mutation begins with
   */
  public abstract void commitMutation(
      List<Alter.Command> commands,
      Map<String, Literal> settings,
      SettingKey<Long> sync,
      ChangedRows changed)
      throws IOException;

  /** Runs one of the {@link #groups} of commands that change which parts the table has. */
  public abstract void changeParts(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException;

  public abstract void dropAllParts(Map<String, Literal> settings) throws IOException;

  @Override
  public boolean hasUnfinishedRestore() {
    return !table.restores().known().isEmpty();
  }

  /** The record of what an unfinished RESTORE has added. */
  public abstract RestoredParts restored(String key);

  /**
   * Lets inserts come again where a restore goes back to the time of its backup. That is each
   * restored partition without rows, also if the backup has no parts of it. A table without rows
   * forgets the other partitions too, unless the statement leaves them out and their rows may have
   * cancelled each other. Rows that have moved to another shard keep their ids, unless their
   * partition is named or gets parts.
   *
   * @param named tells the partitions of the statement, if it has any
   * @param partial whether the backup may leave out partitions that had rows
   */
  public void forgetIdsBeforeRestore(
      Collection<PartName> restored,
      Optional<Predicate<String>> named,
      boolean partial,
      Duration fetchLimit)
      throws IOException {
    Set<String> coming = restored.stream().map(PartName::partition).collect(Collectors.toSet());
    Predicate<String> chosen = named.orElse(coming::contains);
    boolean whole = named.isEmpty() || !table.cancelsRows();
    boolean alsoAbsent = named.isEmpty() && !(partial && table.cancelsRows());
    forgetIds(
        () -> {
          Set<String> filled = reader.partitionsWithRows();
          if (whole && filled.isEmpty()) {
            return id -> true;
          }
          return id -> !filled.contains(id) && (alsoAbsent || chosen.test(id));
        },
        chosen,
        fetchLimit);
  }

  /** Adds restored parts, with the locks that {@link #forgetIdsBeforeRestore} must have first. */
  public void restoring(IoAction adding) throws IOException {
    adding.run();
  }

  /**
   * Forgets the deduplication ids of the partitions that a look at the present rows chooses.
   *
   * @param alsoMoved tells those that also forget the rows which have moved to another shard
   */
  protected abstract void forgetIds(
      CatalogLock.Step<Predicate<String>> choice, Predicate<String> alsoMoved, Duration fetchLimit)
      throws IOException;

  public abstract Optional<String> merge(OptimizeOptions options, Map<String, Literal> settings)
      throws IOException;

  public abstract PositionStore positions();

  public abstract List<MergeInfo> runningMerges();

  public abstract List<MutationInfo> mutations();

  public abstract boolean killMutation(MutationInfo mutation) throws IOException;

  /** Writes patch parts into their parts, before those go where patches do not follow. */
  public void writePatches() throws IOException {
    writePatches(false);
  }

  /** The same, but a damaged part may keep its patches. */
  void writePatches(boolean skipsDamaged) throws IOException {}

  /** Lets lightweight updates wait. Several tables are paused in the order of their UUIDs. */
  public StatementLock.Held pauseUpdates() {
    return updates.pause();
  }

  /** Whether this thread is within {@link #pauseUpdates}. */
  public boolean isPausedByThisThread() {
    return updates.isPausedByThisThread();
  }

  /** Deletes the files of dropped parts. Those that a scan reads go when it ends. */
  void deleteDropped() {}

  /** Waits for the mutations that would not follow parts to another table. */
  public void awaitMutated(PartitionId partition, Map<String, Literal> settings) {}

  /** Waits for the rows that other replicas have, before a partition is copied from here. */
  public void awaitFetched(PartitionId partition, Map<String, Literal> settings) {}

  /** Waits until this replica has the parts that all replicas have committed, and no others. */
  public void awaitParts(Map<String, Literal> settings) {}

  /** Waits for some unfinished mutations. Returns whether there were any. */
  public boolean awaitMutations(Predicate<Footprint> which, Map<String, Literal> settings)
      throws IOException {
    return mutating.finishThose(which);
  }

  /** Runs a MOVE PARTITION TO SHARD. */
  public void moveToShard(Alter.MovePartitionToShard move, Map<String, Literal> settings)
      throws IOException {
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "can't move rows of %s to another shard: it is not replicated. Give each shard a"
            + " ReplicatedMergeTree table, and fill it with ATTACH PARTITION ALL FROM",
        name().text());
  }

  // For all kinds

  /**
   * A table, or the inner table of a view.
   *
   * @throws EngineException NOT_IMPLEMENTED unless it has a MergeTree engine
   */
  public static AbstractMergeTreeStorage of(ManagedStorage storage) {
    return Tables.holder(storage)
        .table()
        .orElseThrow(() -> storage.unsupported("this operation, which needs a MergeTree table"))
        .storage();
  }

  public TableState state() {
    return table;
  }

  public StorageContext context() {
    return context;
  }

  public TableMerges merges() {
    return merges;
  }

  public TableMutations mutating() {
    return mutating;
  }

  public TableMoves moves() {
    return moves;
  }

  public TableCleaner cleaner() {
    return cleaner;
  }

  public PartLog partLog() {
    return partLog;
  }

  public PartitionCommands partitionCommands() {
    return partitionCommands;
  }

  public SnapshotReader reader() {
    return reader;
  }

  public InsertPipeline inserts() {
    return inserts;
  }

  @Override
  public InsertRoute route() {
    return context.tables().route(this);
  }

  /** Makes the background pool look at this table soon. */
  public void lookForWork() {
    context.resources().background().look(this);
    moves.look();
  }

  private boolean moving(PartName part) {
    return moves.moving(part);
  }

  public void stopMerges(boolean stop) {
    merges.stop(stop);
    if (stop) {
      mutating.cancelAll();
    }
  }

  @Override
  public TableName name() {
    return table.name();
  }

  @Override
  public UUID uuid() {
    return table.uuid();
  }

  @Override
  public CreateTable create() {
    return table.create();
  }

  @Override
  public List<ColumnDefinition> columns() {
    return table.definition().columns();
  }

  @Override
  public TableDefinition definition() {
    return table.definition();
  }

  @Override
  public Optional<Table> table() {
    return Optional.of(facade);
  }

  @Override
  public TableInsert insert(InsertSettings settings) {
    return insertRoute().beginParts(settings);
  }

  @Override
  public TableVersion version() {
    TableState.Present now = table.present();
    return new TableVersion(
        this,
        now.entry(),
        now.definition().columns(),
        now.definition(),
        Optional.of(now),
        Optional.empty());
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    return inserts.begin(version.present().orElseThrow(), settings);
  }

  @Override
  public long rowCount() {
    return reader.rowCount();
  }

  @Override
  public OptionalLong removalMark() {
    return removals.read();
  }

  @Override
  public TableEntry entry() {
    return table.entry();
  }

  @Override
  public void become(TableEntry entry) {
    table.become(entry);
  }

  @Override
  public void list(boolean listed) {
    table.publisher().list(listed);
  }

  @Override
  public void whenUnwritten(Runnable then) {
    table.whenUnwritten(then);
  }

  @Override
  public void retire(String why, Runnable whenUnused) {
    table.retire(why, whenUnused);
  }

  @Override
  public void truncate(Map<String, Literal> settings) throws IOException {
    table.refuseIfReadOnly("truncate");
    try (DiskSpace.Loan room = context.resources().space().lendIfFull()) {
      noteRemoval();
      dropAllParts(settings);
      deleteDropped();
    }
    table.commits().writeLock().lock();
    try {
      if (table.partSet().active().isEmpty()) {
        Cleanup.run("delete finished mutations", table.mutations()::forgetAll);
      }
    } finally {
      table.commits().writeLock().unlock();
    }
  }

  @Override
  public Optional<String> optimize(OptimizeTable optimize) throws IOException {
    return optimize(
        OptimizeOptions.of(optimize, table.definition(), table.allocator()), optimize.settings());
  }

  public Optional<String> optimize(OptimizeOptions options, Map<String, Literal> settings)
      throws IOException {
    table.refuseIfReadOnly("optimize");
    if (!options.deduplicateBy().isEmpty()) {
      requireMode("DEDUPLICATE", DeclaredProjections.FOLDING, DeclaredProjections::afterFolding);
    }
    return merge(options, settings);
  }

  @Override
  public void alter(Alter alter) throws IOException {
    alter(alter, ChangedRows.UNCOUNTED);
  }

  @Override
  public void alter(Alter alter, ChangedRows changed) throws IOException {
    table.refuseIfOpenedReadOnly("alter");
    TableProtection.checkAlter(table, alter);
    context.alters().check(this, alter.commands());
    boolean frees = alter.commands().stream().allMatch(AbstractMergeTreeStorage::freesSpace);
    try (DiskSpace.Loan room = frees ? context.resources().space().lendIfFull() : () -> {}) {
      if (!table.readOnly() && alter.commands().stream().anyMatch(DdlStatements::removesRows)) {
        noteRemoval();
      }
      run(DdlStatements.awaitingRemovals(alter), changed);
    }
  }

  private static boolean freesSpace(Alter.Command command) {
    return command instanceof Alter.DropPartition
        || command instanceof Alter.UnfreezePartition
        || command instanceof Alter.MovePartitionToDisk
        || command instanceof Alter.DropElement
        || command instanceof Alter.ClearElement;
  }

  /** Divides a statement where a command would otherwise run before one that is ahead of it. */
  private void run(Alter alter, ChangedRows changed) throws IOException {
    List<Alter.Command> all = alter.commands();
    AlterOrder order = new AlterOrder(table, create(), all, alter.settings());
    int count = order.firstCount();
    if (count == all.size()) {
      runPartsFirst(alter, changed);
      return;
    }
    List<Alter.Command> first = all.subList(0, count);
    List<Alter.Command> rest = all.subList(count, all.size());
    new RowPlaces(table, rest, alter.settings()).checkBeforeRewriting();
    order.check();
    Set<SettingKey<Long>> waits = new HashSet<>(DdlStatements.waitsBefore(rest));
    if (order.mustWait(count)) {
      if (merges.stopped()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "table %s: %s must wait for the earlier commands of the statement, but merges"
                + " are stopped; run SYSTEM START MERGES",
            name().text(),
            rest.get(0).text());
      }
      waits.add(ChangeKeys.MUTATIONS_SYNC);
    }
    Map<String, Literal> settings = new LinkedHashMap<>(alter.settings());
    waits.stream()
        .filter(sync -> sync.in(alter.settings()) == 0)
        .flatMap(sync -> sync.names().stream())
        .forEach(name -> settings.put(name, Literal.IntegerLiteral.of(1)));
    UnaryOperator<Alter> following = followingParts();
    AlterSteps steps = new AlterSteps(name());
    steps.add(first, () -> runPartsFirst(new Alter(alter.table(), first, settings), changed));
    steps.add(
        rest,
        () -> {
          if (first.stream().anyMatch(Alter.RenameColumn.class::isInstance)) {
            context.alters().check(this, rest); // the views have the new names now
          }
          run(following.apply(new Alter(alter.table(), rest, alter.settings())), changed);
        });
    steps.run();
  }

  private void runPartsFirst(Alter alter, ChangedRows changed) throws IOException {
    List<Alter.Command> definition = new ArrayList<>();
    List<Alter.Command> rows = new ArrayList<>();
    AlterSteps steps = new AlterSteps(name());
    if (alter.commands().stream().anyMatch(Alter.Delete.class::isInstance)) {
      dropIgnoredRows();
    }
    List<Alter.Command> parts = new ArrayList<>();
    boolean ttlFollows = false;
    for (Alter.Command command : alter.commands()) {
      if (PartitionCommands.serves(command)) {
        parts.add(command);
      } else if (RowRules.serves(command)) {
        rows.add(command);
      } else {
        definition.add(command);
        ttlFollows |=
            !rows.isEmpty()
                && PendingExpiry.isSetBy(command)
                && PendingExpiry.awaits(command, rows, definitionAfter(alter));
      }
    }
    if (!parts.isEmpty() && !rows.isEmpty()) { // commands about parts write the patches
      RowPlaces places = new RowPlaces(table, alter.commands(), alter.settings());
      places.requireUnpatched(table.partSet().active());
      places.requireSameBlocks();
    }
    for (List<Alter.Command> together : groups(parts)) {
      steps.add(
          together,
          () -> withTarget(together.get(0), () -> alterParts(together, alter.settings())));
    }
    if (!definition.isEmpty()
        && !rows.isEmpty()
        && commitsAtOnce(definition, rows, alter.settings())) {
      boolean ttlLast = ttlFollows;
      steps.add(
          definition,
          () -> table.using(() -> alterAtOnce(definition, rows, ttlLast, alter.settings())));
    } else if (ttlFollows) {
      addRowsAndTtl(steps, definition, rows, alter.settings());
    } else if (!definition.isEmpty() && !rows.isEmpty()) {
      addDefinitionAndRows(steps, definition, rows, alter.settings());
    } else if (!definition.isEmpty()) {
      steps.add(definition, () -> table.using(() -> alterDefinition(definition, alter.settings())));
    } else if (!rows.isEmpty()) {
      steps.add(rows, () -> mutate(rows, alter.settings(), ChangeKeys.MUTATIONS_SYNC, changed));
    }
    steps.run();
  }

  /**
   * Refuses an ALTER that names a wrong column or setting, for a caller that will run it in several
   * statements. Those report all other errors. Expressions need not be resolved, and are not
   * checked.
   */
  public void checkNames(Alter alter) {
    List<Alter.Command> commands =
        alter.commands().stream().map(AbstractMergeTreeStorage::withoutExpressions).toList();
    try {
      followDefinition();
      new AlterOrder(table, create(), commands, alter.settings()).check();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (WRONG_NAMES.contains(e.code()) || settingsFailWith(alter, e.code())) {
        throw e;
      }
    }
  }

  /** Whether the commands about settings give an error also without the others. */
  private boolean settingsFailWith(Alter alter, ErrorCode code) {
    List<Alter.Command> ofSettings =
        alter.commands().stream()
            .filter(one -> one instanceof Alter.ModifySetting || one instanceof Alter.ResetSetting)
            .toList();
    try {
      definitionAfter(new Alter(alter.table(), ofSettings, alter.settings()));
      return false;
    } catch (EngineException e) {
      return e.code() == code;
    }
  }

  /** Takes over the definition that other replicas have committed. */
  protected void followDefinition() {}

  private static Alter.Command withoutExpressions(Alter.Command command) {
    Expression all = Literal.IntegerLiteral.of(1);
    if (command instanceof Alter.Update update) {
      return new Alter.Update(
          update.assignments().stream()
              .map(
                  set ->
                      new CreateTable.Assignment(
                          set.column(), Expression.Identifier.of(set.column())))
              .toList(),
          Optional.empty(),
          all);
    }
    return command instanceof Alter.Delete ? new Alter.Delete(Optional.empty(), all) : command;
  }

  /** The definition that an ALTER leaves. Throws if the table would refuse that definition. */
  public TableDefinition definitionAfter(Alter alter) {
    return table.definition(
        new AlterOrder(table, create(), alter.commands(), alter.settings())
            .after(alter.commands().size()));
  }

  /** Runs a command about parts. MOVE PARTITION counts as an insert into its target. */
  private void withTarget(Alter.Command command, IoAction step) throws IOException {
    if (command instanceof Alter.MovePartitionToTable move) {
      PartitionCommands.refuseAll(move.partition(), "MOVE");
      context
          .running()
          .changing(AbstractMergeTreeStorage.of(context.tables().storage(move.to())), step);
    } else {
      step.run();
    }
  }

  /** Divides commands about parts into the groups that {@link #changeParts} commits at once. */
  List<List<Alter.Command>> groups(List<Alter.Command> commands) {
    return commands.stream().map(List::of).toList();
  }

  /** Whether {@link #alterAtOnce} can take these commands. Otherwise they commit in steps. */
  protected boolean commitsAtOnce(
      List<Alter.Command> definition, List<Alter.Command> rows, Map<String, Literal> settings) {
    return true;
  }

  /**
   * Stores a change of the definition, and a mutation of rows that follows it, all or nothing.
   *
   * @param ttlFollows whether a new TTL must judge the rows as that mutation leaves them
   */
  protected abstract void alterAtOnce(
      List<Alter.Command> definition,
      List<Alter.Command> rows,
      boolean ttlFollows,
      Map<String, Literal> settings)
      throws IOException;

  /** Adds the steps of an ALTER that changes the definition and then rows. */
  private void addDefinitionAndRows(
      AlterSteps steps,
      List<Alter.Command> definition,
      List<Alter.Command> rows,
      Map<String, Literal> settings) {
    Alteration planned = Alteration.of(create(), definition, table.profile(), settings);
    RowRules.check(table.definition(planned.create()), rows);
    if (!planned.mutation().isEmpty()) {
      new RowPlaces(table, rows, settings).checkBeforeRenaming();
    }
    if (!definition.isEmpty()) {
      steps.add(definition, () -> table.using(() -> alterDefinition(definition, settings)));
    }
    steps.add(rows, () -> mutate(rows, settings, ChangeKeys.MUTATIONS_SYNC));
  }

  /**
   * Adds the steps of an ALTER whose new TTL reads what it changes in the rows. The table is
   * without that TTL until they are changed, and without the one that it replaces.
   */
  private void addRowsAndTtl(
      AlterSteps steps,
      List<Alter.Command> definition,
      List<Alter.Command> rows,
      Map<String, Literal> settings) {
    CreateTable after = Alteration.of(create(), definition, table.profile(), settings).create();
    boolean ofTable = definition.stream().anyMatch(Alter.ModifyTtl.class::isInstance);
    List<Alter.Command> first = new ArrayList<>();
    List<Alter.Command> last = new ArrayList<>();
    Set<String> ofColumns = new HashSet<>();
    for (Alter.Command command : definition) {
      if (command instanceof Alter.MaterializeTtl) {
        last.add(command);
      } else if (command instanceof Alter.ModifyColumn modify && PendingExpiry.isSetBy(modify)) {
        first.add(modify);
        ofColumns.add(modify.column().name());
      } else if (!ofTable
          || !(command instanceof Alter.ModifyTtl || command instanceof Alter.RemoveTtl)) {
        first.add(command);
      }
    }
    checkRows(table.definition(after), Stream.concat(rows.stream(), last.stream()).toList());
    TableProtection.requireFewMutations(this, settings);
    checkRowsAndTtl(definition, table.definition(after), rows, settings);
    for (Column column : after.columns()) {
      if (ofColumns.contains(column.name()) && column.ttl().isPresent()) {
        first.add(new Alter.RemoveProperty(column.name(), false, Alter.Property.TTL));
        last.add(settingTtl(column));
      }
    }
    if (ofTable && !create().ttl().isEmpty()) {
      first.add(0, new Alter.RemoveTtl());
    }
    if (ofTable && !after.ttl().isEmpty()) {
      last.add(new Alter.ModifyTtl(after.ttl()));
    }
    Map<String, Literal> unapplied = new LinkedHashMap<>(settings);
    unapplied.put(ChangeKeys.MATERIALIZE_TTL_AFTER_MODIFY.name(), Literal.IntegerLiteral.of(0));
    addDefinitionAndRows(steps, first, rows, unapplied);
    steps.add(last, () -> table.using(() -> alterDefinition(last, settings)));
  }

  /** Refuses what a later step of {@link #addRowsAndTtl} would, while the table has its TTL. */
  protected void checkRowsAndTtl(
      List<Alter.Command> definition,
      TableDefinition after,
      List<Alter.Command> rows,
      Map<String, Literal> settings) {}

  /** The command that gives a column its TTL and changes nothing else. */
  private static Alter.Command settingTtl(Column column) {
    return new Alter.ModifyColumn(
        new Column(
            column.name(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of(),
            column.ttl(),
            Map.of()),
        false,
        Optional.empty(),
        Optional.empty());
  }

  private void alterParts(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException {
    Alter.Command command = commands.get(0);
    if (command instanceof Alter.MovePartitionToDisk move) {
      table.using(() -> moves.move(move));
      return;
    }
    if (command instanceof Alter.MovePartitionToShard move) {
      table.using(() -> moveToShard(move, settings));
      deleteDropped();
      return;
    }
    AbstractMergeTreeStorage source =
        command instanceof Alter.ReplacePartition other
            ? AbstractMergeTreeStorage.of(context.tables().storage(other.from()))
            : this;
    if (command instanceof Alter.ReplacePartition) {
      context.publications().await(source.uuid()); // a copy would show hidden rows
    }
    if (command instanceof Alter.ReplacePartition attach && !attach.replace()) {
      PositionCopies.attach(
          this, source, attach.partition(), () -> alterParts(commands, source, settings));
    } else {
      alterParts(commands, source, settings);
    }
  }

  private void alterParts(
      List<Alter.Command> commands, AbstractMergeTreeStorage source, Map<String, Literal> settings)
      throws IOException {
    Alter.Command command = commands.get(0);
    if (command instanceof Alter.ReplacePartition copy) {
      source.awaitFetched(copy.partition(), settings);
      if (ChangeKeys.ALLOW_REPLACE_PARTITION_FROM_EMPTY_SOURCE.in(settings)
          && PartitionCommands.replacesByNothing(source.table, table, copy)) {
        alterParts(List.of(new Alter.DropPartition(copy.partition(), false)), settings);
        return;
      }
    }
    // An update between these steps would stay behind when its part leaves the table.
    try (StatementLock.Held paused = source.pauseUpdates()) {
      List<Part> before = table.partSet().active();
      // A damaged part must not stop the commands that remove or replace it.
      if (!(command instanceof Alter.DropPartition)) {
        writePatches(
            !(command instanceof Alter.FreezePartition
                || command instanceof Alter.MovePartitionToTable));
      }
      if (command instanceof Alter.ReplacePartition) {
        source.writePatches();
      }
      if (!partitionCommands.runOnFiles(table, command, settings)) {
        changeParts(commands.stream().map(one -> renamed(one, before)).toList(), settings);
      }
    }
    deleteDropped();
  }

  /** Replaces partitions by copies of themselves, whose rows have the ids of their new parts. */
  private void renumber(Set<String> partitions) throws IOException {
    writePatches();
    partitionCommands.renumber(table, partitions);
    deleteDropped();
  }

  /** Gives a later statement the names that the present parts have by then. */
  public UnaryOperator<Alter> followingParts() {
    List<Part> before = table.partSet().active();
    return alter ->
        new Alter(
            alter.table(),
            alter.commands().stream().map(one -> renamed(one, before)).toList(),
            alter.settings());
  }

  /** The command for the name that its part has since its patches or mutations were written. */
  private Alter.Command renamed(Alter.Command command, List<Part> before) {
    if (command instanceof Alter.DropPartition drop) {
      return new Alter.DropPartition(renamed(drop.partition(), before), drop.detached());
    }
    return command instanceof Alter.DetachPartition detach
        ? new Alter.DetachPartition(renamed(detach.partition(), before))
        : command;
  }

  private PartitionId renamed(PartitionId partition, List<Part> before) {
    if (!(partition instanceof PartitionId.Part named)) {
      return partition;
    }
    PartName old = PartitionCommands.partName(table, named.name());
    if (before.stream().noneMatch(part -> part.name().equals(old))) {
      return partition;
    }
    return table.partSet().active().stream()
        .map(Part::name)
        .filter(now -> now.covers(old) && now.level() == old.level())
        .<PartitionId>map(now -> new PartitionId.Part(now.text()))
        .findFirst()
        .orElse(partition);
  }

  /** The table that MOVE PARTITION names. It must be of the same kind as this one. */
  public <S extends AbstractMergeTreeStorage> S moveTarget(
      Alter.MovePartitionToTable move, Class<S> kind) {
    PartitionCommands.refuseAll(move.partition(), "MOVE");
    AbstractMergeTreeStorage to = AbstractMergeTreeStorage.of(context.tables().storage(move.to()));
    to.table.refuseIfReadOnly("move a partition to");
    to.table.refuseIfClosedByRestore(ErrorCode.CANNOT_RESTORE_TABLE, "move a partition to");
    if (!kind.isInstance(to)) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "can't move a partition from %s to %s: only one of the tables is replicated; use"
              + " ATTACH PARTITION FROM, then DROP PARTITION",
          name().text(),
          to.name().text());
    }
    return kind.cast(to);
  }

  private void mutate(
      List<Alter.Command> given, Map<String, Literal> settings, SettingKey<Long> sync)
      throws IOException {
    mutate(given, settings, sync, ChangedRows.UNCOUNTED);
  }

  private void mutate(
      List<Alter.Command> given,
      Map<String, Literal> settings,
      SettingKey<Long> sync,
      ChangedRows changed)
      throws IOException {
    table.refuseIfReadOnly("change rows of");
    Cancellation.current().check();
    TableProtection.requireFewMutations(this, settings);
    commitMutation(
        given.stream()
            .map(
                new MutationSettings(
                        table.definition(), settings, context.resources().config().time())
                    ::pinned)
            .toList(),
        settings,
        sync,
        changed);
    changed.countFound();
  }

  @Override
  public void deleteRows(DeleteRows delete, ChangedRows changed) throws IOException {
    Alter.Update update = asUpdate(delete);
    if (!table.readOnly()) {
      noteRemoval();
    }
    dropIgnoredRows();
    if (patches(delete)) {
      updates.run(update, delete.settings(), changed);
    } else if (delete.settings().containsKey(ChangeKeys.LIGHTWEIGHT_DELETE_MODE.name())
        || !updates.runIfFew(update, delete.settings(), changed)) {
      mutate(List.of(update), delete.settings(), ChangeKeys.LIGHTWEIGHT_DELETES_SYNC, changed);
    }
  }

  /** The command that marks the rows of a DELETE. Throws if the table does not allow that. */
  public Alter.Update asUpdate(DeleteRows delete) {
    if (!ChangeKeys.ENABLE_LIGHTWEIGHT_DELETE.in(delete.settings())) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't delete from table %s: set %s = 1 to allow DELETE FROM",
          name().text(),
          ChangeKeys.ENABLE_LIGHTWEIGHT_DELETE);
    }
    TableProtection.requireWritable(table, "delete from");
    requireMode("DELETE FROM", DeclaredProjections.DELETING, DeclaredProjections::afterDelete);
    return new Alter.Update(
        List.of(
            new CreateTable.Assignment(VirtualColumns.ROW_EXISTS, Literal.IntegerLiteral.of(0))),
        delete.partition(),
        delete.where());
  }

  /** Changes the {@link #removalMark}, before a user's statement takes rows out. */
  public void noteRemoval() throws IOException {
    table.using(removals::change);
  }

  /**
   * Takes the rows out of a Join(ANY) table that came after the first of their key. One of them
   * would appear in the place of a deleted row.
   */
  void dropIgnoredRows() throws IOException {}

  /** Refuses to take rows away unless a setting says what becomes of the projections. */
  private void requireMode(
      String what, String setting, Function<DeclaredProjections, DeclaredProjections.Mode> mode) {
    DeclaredProjections declared = table.definition().declaredProjections();
    if (!declared.all().isEmpty() && mode.apply(declared) == DeclaredProjections.Mode.THROW) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "%s: table %s has projections, which would become outdated; set its setting %s"
              + " to 'rebuild' or 'drop'",
          what,
          name().text(),
          setting);
    }
  }

  /** Whether a DELETE is to leave patch parts instead of a mutation. */
  private boolean patches(DeleteRows delete) {
    String mode = ChangeKeys.LIGHTWEIGHT_DELETE_MODE.in(delete.settings());
    if (mode.equals("alter_update")) {
      return false;
    }
    Optional<String> obstacle = updates.obstacle();
    if (obstacle.isPresent() && mode.equals("lightweight_update_force")) {
      throw EngineException.of(ErrorCode.SUPPORT_IS_DISABLED, "%s", obstacle.get());
    }
    return obstacle.isEmpty();
  }

  @Override
  public void updateRows(UpdateRows update, ChangedRows changed) throws IOException {
    if (!ChangeKeys.ENABLE_LIGHTWEIGHT_UPDATE.in(update.settings())) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "can't update table %s: set enable_lightweight_update = 1 to allow lightweight updates",
          name().text());
    }
    TableProtection.requireWritable(table, "update");
    if (updates.obstacle(update.update()).isEmpty()) {
      try (StatementLock.Held turn = pauseUpdates()) {
        if (updates.obstacle(update.update()).isEmpty()) { // it may have waited for a new TTL
          updates.run(update.update(), update.settings(), changed);
          return;
        }
      }
    }
    Alter alter = new Alter(update.table(), List.of(update.update()), update.settings());
    context.alters().check(this, alter.commands());
    if (!updates.runIfFew(update.update(), update.settings(), changed)) {
      alter(alter, changed);
    }
  }

  /** Stores a definition and files in one step with the views that follow its commands. */
  public void storeDefinition(
      CreateTable create,
      Map<String, String> files,
      List<Alter.Command> commands,
      Consumer<TableEntry> then) {
    table.store(create, files, context.alters().renames(this, commands), then);
    moves.look();
  }

  /** Refuses commands about rows that could not be carried out. */
  public void checkRows(List<Alter.Command> commands) throws IOException {
    checkRows(table.definition(), commands);
    new AlterPreflight(table).checkMutation(commands);
  }

  /** Refuses commands about rows that do not fit a definition. */
  public void checkRows(TableDefinition definition, List<Alter.Command> commands) {
    RowRules.check(definition, commands);
    for (Alter.Command command : commands) {
      if (command instanceof Alter.Update update) {
        UniqueKey.checkUpdate(table, update);
      }
      TableMutations.partition(command)
          .ifPresent(partition -> PartitionIds.meant(definition, partition, table.allocator()));
    }
  }

  /** Refuses to leave a part without columns. */
  public void requireColumnsLeft(Alteration alteration) {
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      for (Part part : snapshot.parts()) {
        LoadedPart seen = table.present().seen(part, List.of());
        alteration.checkPart(part.name().text(), seen.columns());
      }
    }
  }
}
