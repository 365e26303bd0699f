package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.SimTime;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Durability;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.Recomputation;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.alter.ViewRules;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.engine.table.AlterPreflight;
import io.coppice.engine.table.DetachedHistory;
import io.coppice.engine.table.MutationLookups;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.table.StableColumns;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.MergeTask;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
import io.coppice.merge.select.MergeKind;
import io.coppice.merge.select.MergePredicate;
import io.coppice.merge.select.MergeSettings;
import io.coppice.merge.select.MergeSituation;
import io.coppice.merge.select.ScheduledMergeSelector;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.inspect.PartInspector;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.EmptyPart;
import io.coppice.parts.write.Placement;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.LookupDigests;
import io.coppice.replicated.replica.PartForms;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.shared.SharedUploads;
import io.coppice.replicated.transaction.PendingTransactions;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A table as the protocol of replication sees it. Thread-safe. */
final class ReplicaStore implements LocalTable {
  final RequiredColumns required = new RequiredColumns();
  private final TableState table;
  private final ReplicatedStorage storage;
  private final EngineResources engine;
  private final Random chance;
  private final MutationLookups lookups;
  private final LookupDigests digests;
  private final Map<PartName, Supplier<MergeInfo>> running = new ConcurrentSkipListMap<>();

  private volatile Map.Entry<CreateTable, ReplicaSettings> settings;

  ReplicaStore(ReplicatedStorage storage, long seed) {
    this.storage = storage;
    this.table = storage.state();
    this.engine = table.resources();
    this.chance = new Random(seed);
    this.lookups = new MutationLookups(table);
    this.digests = new LookupDigests(table.directory());
    this.settings = parsed(table.entry().create());
  }

  private Map.Entry<CreateTable, ReplicaSettings> parsed(CreateTable create) {
    return Map.entry(create, new ReplicaSettings(create.settings(), profile()));
  }

  @Override
  public CreateTable create() {
    return table.create();
  }

  @Override
  public Profile profile() {
    return table.definition().settings().profile();
  }

  @Override
  public ReplicaSettings settings() {
    CreateTable now = table.entry().create();
    Map.Entry<CreateTable, ReplicaSettings> known = settings;
    if (!known.getKey().settings().equals(now.settings())) {
      known = parsed(now);
      settings = known;
    }
    return known.getValue();
  }

  @Override
  public SchemaHistory history() {
    return table.present().shape().history();
  }

  @Override
  public void adopt(UnaryOperator<CreateTable> change, SchemaHistory history) {
    adopt(change, history, List.of());
  }

  @Override
  public void adopt(
      UnaryOperator<CreateTable> change, SchemaHistory history, List<FormerSchema> skipped) {
    // The wait for asynchronous inserts is outside the monitor, which a DETACH needs too.
    if (history.since(history().version()).stream()
        .anyMatch(command -> ViewRules.removed(command).isPresent())) {
      storage.context().alters().follow(table.name(), () -> store(change, history, skipped));
    } else {
      store(change, history, skipped);
    }
  }

  @Override
  public boolean recomputes(CreateTable after, List<Command> mutation) {
    return !Recomputation.revaluedColumns(table.definition(), table.definition(after), mutation)
        .isEmpty();
  }

  @Override
  public synchronized void adoptRestored(UnaryOperator<CreateTable> change) {
    store(change, SchemaHistory.NONE, List.of(), table::becomeRestored);
  }

  private synchronized void store(
      UnaryOperator<CreateTable> change, SchemaHistory history, List<FormerSchema> skipped) {
    store(change, history, skipped, altered -> table.become(altered, history));
  }

  private void store(
      UnaryOperator<CreateTable> change,
      SchemaHistory history,
      List<FormerSchema> skipped,
      Consumer<TableEntry> then) {
    CreateTable after = change.apply(create());
    // Either refuses what could not be opened again.
    TableDefinition definition = TableState.definition(after, Durability.FAST, profile());
    Map<String, String> files = new LinkedHashMap<>();
    if (!history.equals(history())) {
      files.put(SchemaHistory.FILE, history.text());
      try {
        List<Command> missed =
            new MissedAlters(table, history().version(), skipped, history, definition)
                .commands(table.definition());
        files.putAll(DetachedHistory.after(table, after, missed));
      } catch (IOException e) {
        throw new EngineException(
            ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
            "can't read the detached parts of "
                + table.name().text()
                + ": "
                + IoFailures.describe(e)
                + ". Check the disk and the permissions of the table's directory detached/",
            e);
      }
    }
    try {
      files.putAll(StableColumns.after(table, after, history));
    } catch (IOException e) {
      throw IoFailures.ofWrite("alter table " + table.name().text(), e);
    }
    SharedTables.check(after, engine);
    settings = parsed(after);
    storage.storeDefinition(after, files, history.since(history().version()), then);
  }

  /** Notes that {@code detached/} is about to get parts of another table. */
  synchronized void expectForeignParts() throws IOException {
    storeFiles(StableColumns.beforeFetch(table));
  }

  private void storeFiles(Map<String, String> files) {
    if (!files.isEmpty()) {
      storage.storeDefinition(create(), files, List.of(), same -> table.become(same, history()));
    }
  }

  @Override
  public void copyRestores(String text) {
    table.restoredRows().note();
    Cleanup.run(
        "copy the list of unfinished restores",
        () -> SharedRestoreList.copy(text, table.storedRestores()));
  }

  @Override
  public String copiedRestores() {
    return SharedRestoreList.copied(table.storedRestores());
  }

  @Override
  public synchronized boolean detach(
      List<Leaving> parts, int version, List<FormerSchema> missed, Tenure.Work placing)
      throws IOException {
    if (history().version() != version) {
      return false;
    }
    storeFiles(LateCopies.record(table, parts, missed));
    placing.run(); // later ALTERs are recorded when they are followed
    return true;
  }

  @Override
  public boolean inShapeBefore(Part part, int version) throws IOException {
    return history()
        .until(version - 1)
        .since(part.loaded().orElseThrow().metadataVersion())
        .isEmpty();
  }

  /** Runs an action while no ALTER is being applied to this replica. */
  synchronized void betweenAlters(Runnable action) {
    action.run();
  }

  /** Changes what is this replica's own: settings and the comment. */
  synchronized void adopt(UnaryOperator<CreateTable> change) {
    adopt(change, history());
  }

  @Override
  public Disk directory() {
    return table.directory();
  }

  @Override
  public Placement.Place reserve(PartStream part) throws IOException {
    Optional<byte[]> ttl = table.disks().spread() ? part.ttl() : Optional.empty();
    return table
        .disks()
        .reserveNew(
            table.definition(),
            part.expectedBytes(),
            ttl.map(file -> TtlFile.read(file, TtlFile.NAME)));
  }

  @Override
  public Optional<SyncedFiles> linkableFiles() {
    return storage.linkableFiles(durable());
  }

  @Override
  public void fetchedWhole(PartName part) {
    storage.offerFiles(part, durable());
  }

  @Override
  public Runnable announceParts(Set<UUID> partners, Signal signal) {
    Set<UUID> tables = new HashSet<>(partners);
    tables.add(table.uuid());
    return table
            .resources()
            .versions()
            .announced()
            .add(tables, signal, table.resources().config().time())
        ::end;
  }

  @Override
  public void fetchFailed() {
    table.linkedFiles().forget();
  }

  @Override
  public Set<PartName> resting(List<Part> among) {
    return storage.merges().resting(among);
  }

  @Override
  public Optional<SharedUploads> uploads() {
    return SharedTables.uploads(table.disks());
  }

  @Override
  public Optional<PendingTransactions.Member> transactions() {
    return storage.transactions();
  }

  @Override
  public PartSet parts() {
    return table.partSet();
  }

  @Override
  public boolean durable() {
    return table.durable();
  }

  @Override
  public void deleteUnused() throws IOException {
    storage.cleaner().cleanNow();
    if (!table.isOpen()) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s was closed; its old parts are deleted when it is opened again",
          table.name().text());
    }
  }

  @Override
  public MergeDecision choose(
      List<Part> among,
      MergePredicate predicate,
      BiFunction<MergeChooser, MergeSituation, MergeDecision> how)
      throws IOException {
    return how.apply(
        MergeChooser.of(
            MergeSettings.of(create().settings()), chance, new ScheduledMergeSelector(List.of())),
        storage.merges().situation(among, predicate));
  }

  @Override
  public void planned(MergeDecision.Merge merge) {
    storage.merges().planned(merge);
  }

  /** An evaluation context that is equal on all replicas, so that they write the same bytes. */
  private static Surroundings surroundings(PartName result, long atSeconds) {
    return new Surroundings(
        new SimTime(1000 * atSeconds),
        new SplittableRandom(result.text().hashCode() + 31 * atSeconds),
        ZoneOffset.UTC);
  }

  private PartSnapshot hold(List<PartName> sources) {
    return parts()
        .snapshot(sources)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.NO_SUCH_DATA_PART,
                    "table %s: the merge or mutation of the parts %s is abandoned,"
                        + " because one of them was replaced or dropped meanwhile",
                    table.name().text(),
                    sources));
  }

  @Override
  public Optional<PartForms> compatibility() {
    return PartForms.ofRelease(engine.replication().orElseThrow().config().compatibility());
  }

  @Override
  public String ensembleName() {
    return engine.replication().orElseThrow().place(table.entry()).ensembleName();
  }

  @Override
  public boolean precedesMerges(MutationEntry mutation) {
    List<Command> commands = mutation.parsedCommands().orElse(List.of());
    TableDefinition now = table.definition();
    Footprint change = Footprint.of(commands, now);
    return RowPlaces.areIn(commands, table.present())
        || PendingExpiry.isChangedBy(commands, now)
        || (change.affects(Footprint.ofDefaults(now, any -> false))
            && parts().active().stream()
                .filter(part -> MutationList.awaits(mutation, part.name()))
                .anyMatch(part -> change.affects(defaultsOf(part, now))));
  }

  /** The defaults that a merge would store. An ALTER may have given a name to another column. */
  private Footprint defaultsOf(Part part, TableDefinition now) {
    boolean current = !outOfShape(part);
    return Footprint.ofDefaults(now, name -> current && part.loaded().orElseThrow().holds(name));
  }

  @Override
  public boolean mergesToCompact(List<LoadedPart> sources) {
    return MergeTask.compact(sources, table.definition().settings());
  }

  /** A definition whose parts all replicas can read. The table's own settings win over that. */
  TableDefinition forWriting(TableDefinition definition) {
    return forWriting(definition, Optional.empty());
  }

  private TableDefinition forWriting(TableDefinition definition, Optional<Boolean> compact) {
    TableSettings own = definition.settings();
    if (!own.adaptive() && own.profile() == Profile.CLASSIC) {
      return definition;
    }
    Map<String, Literal> settings = storage.protocol().partForms().settings();
    if (settings.isEmpty() && compact.isEmpty()) {
      return definition;
    }
    settings.putAll(TableSettings.usable(table.entry().create().settings(), own.profile()));
    settings.put(
        PartKeys.FSYNC_AFTER_INSERT.name(),
        Literal.IntegerLiteral.of(own.fsyncAfterInsert() ? 1 : 0));
    settings.put(
        PartKeys.FSYNC_PART_DIRECTORY.name(),
        Literal.IntegerLiteral.of(own.fsyncPartDirectory() ? 1 : 0));
    compact.ifPresent(
        wanted -> {
          settings.put(
              PartKeys.MIN_BYTES_FOR_WIDE_PART.name(),
              Literal.IntegerLiteral.of(wanted ? Long.MAX_VALUE : 0));
          settings.put(PartKeys.MIN_ROWS_FOR_WIDE_PART.name(), Literal.IntegerLiteral.of(0));
        });
    return definition.with(TableSettings.of(settings, own.profile()));
  }

  @Override
  public String merge(Action.MergeParts merge, long atSeconds, Runnable between)
      throws IOException {
    return merge(merge, Optional.empty(), atSeconds, between);
  }

  @Override
  public String merge(
      Action.MergeParts merge, Optional<Boolean> compact, long atSeconds, Runnable between)
      throws IOException {
    return merge(merge, compact, SchemaChoice.PRESENT, atSeconds, between);
  }

  @Override
  public String merge(
      Action.MergeParts merge,
      Optional<Boolean> compact,
      SchemaChoice schema,
      long atSeconds,
      Runnable between)
      throws IOException {
    try (PartSnapshot held = hold(merge.sources())) {
      ReplicaSchema shape = chosen(schema, held.loadedParts());
      List<String> distinct =
          merge.deduplicate() && merge.deduplicateBy().isEmpty()
              ? shape.definition().storedColumns().stream().map(ColumnDefinition::name).toList()
              : merge.deduplicateBy();
      MergeOptions options =
          storage
              .merges()
              .options(shape.create().settings())
              .withCleanup(merge.cleanup())
              .withDistinctIn(distinct);
      if (!shape.definition().ttl().isEmpty() && schema.leavesTtl(changingExpiry(shape))) {
        options = options.withTtl(MergeOptions.Ttl.LEFT);
      }
      MergeKind kind =
          switch (merge.mergeType()) {
            case 2 -> MergeKind.TTL_DELETE;
            case 3 -> MergeKind.TTL_RECOMPRESS;
            case 4 -> MergeKind.TTL_DROP;
            default -> MergeKind.REGULAR;
          };
      requireRoom(kind, held, merge.part());
      try (TableDisks.Reservation space =
              table
                  .disks()
                  .reserveMerge(
                      shape.definition(), held.loadedParts(), sizeBytes(held), kind.forTtl());
          MergeTask task =
              MergeTask.of(
                  held.loadedParts().stream().map(shape::seen).toList(),
                  merge.part().text(),
                  forWriting(shape.definition(), compact),
                  options,
                  space.directory(),
                  surroundings(merge.part(), atSeconds),
                  table.backgroundAllocator())) {
        task.checkBy(between);
        MergeInfo info = run(kind, held, merge.part(), task::progress, task::advance);
        storage.partLog().forgetCovered();
        storage.partLog().merged(info);
        return stamped(task.take(), shape);
      }
    }
  }

  private static Predicate<MutationEntry> changingExpiry(ReplicaSchema shape) {
    return one ->
        PendingExpiry.isChangedBy(one.parsedCommands().orElse(List.of()), shape.definition());
  }

  private ReplicaSchema chosen(SchemaChoice choice, List<LoadedPart> sources) throws IOException {
    ReplicaSchema present = table.present().shape();
    int ofParts = 0;
    for (LoadedPart part : sources) {
      ofParts = Math.max(ofParts, part.metadataVersion());
    }
    return choice
        .between(ofParts, present.history().version())
        .map(
            former -> {
              CreateTable create = former.schema().appliedTo(present.create());
              return new ReplicaSchema(
                  create, table.definition(create), present.history().until(former.version()));
            })
        .orElse(present);
  }

  @Override
  public boolean overtakes(Optional<FormerSchema> former, Command command, List<Command> earlier) {
    TableDefinition definition =
        former
            .map(one -> table.definition(one.schema().appliedTo(create())))
            .orElseGet(table::definition);
    return RowRules.takesName(definition, command, earlier)
        || RowRules.retypes(definition, name -> Optional.empty(), command, earlier);
  }

  @Override
  public void conceal(Set<PartName> parts) {
    table.publisher().conceal(parts);
  }

  @Override
  public List<Command> withOwnLookups(
      Optional<Tenure> tenure, MutationEntry mutation, List<Command> commands) {
    return lookups.bound(
        mutation.createTimeSeconds() + " " + new TreeMap<>(mutation.blockNumbers()),
        part -> MutationList.awaits(mutation, part),
        tenure.map(one -> digests.shared(one, mutation)).orElse(digests::first),
        commands);
  }

  @Override
  public String mutate(
      PartName source, PartName result, List<Command> commands, long atSeconds, Runnable between)
      throws IOException {
    return mutateInTurn(
        source, result, List.of(new Pass(commands, SchemaChoice.PRESENT, atSeconds)), between);
  }

  @Override
  public String mutateInTurn(PartName source, PartName result, List<Pass> passes, Runnable between)
      throws IOException {
    String interim = "tmp_pass_" + result;
    try (PartSnapshot held = hold(List.of(source))) {
      MutationTask.Source from = new MutationTask.Source(held.loadedParts().get(0), source.text());
      String written = mutateOnce(held, from, result, passes.get(0), between);
      for (Pass pass : passes.subList(1, passes.size())) {
        try {
          directory().rename(written, interim);
          from =
              new MutationTask.Source(parts().open(directory().within(interim), source), interim);
          written = mutateOnce(held, from, result, pass, between);
        } finally {
          Cleanup.run("delete " + interim, () -> directory().deleteRecursively(interim));
        }
      }
      lookups.release(source);
      return written;
    }
  }

  private String mutateOnce(
      PartSnapshot held, MutationTask.Source from, PartName result, Pass pass, Runnable between)
      throws IOException {
    PartName source = held.parts().get(0).name();
    ReplicaSchema shape = chosen(pass.schema(), List.of(from.part()));
    List<Command> all = new ArrayList<>(shape.changes(from.part()));
    pass.commands().stream()
        .filter(command -> table.concerns(command, source, shape.definition()))
        .forEach(all::add);
    MutationOptions options = MutationOptions.of(shape.create().settings());
    if (!shape.definition().ttl().isEmpty()) {
      options = options.dueBy(pass.schema().dueBySeconds(changingExpiry(shape)));
    }
    requireRoom(MergeKind.REGULAR, held, result);
    try (TableDisks.Reservation space = table.disks().reserveBeside(held.parts().get(0));
        MutationTask task =
            MutationTask.of(
                from,
                result.text(),
                all,
                forWriting(shape.definition()),
                options,
                space.directory(),
                surroundings(result, pass.atSeconds()).among(storage.state().objects()),
                table.backgroundAllocator())) {
      run(
          MergeKind.REGULAR,
          held,
          result,
          () ->
              new MergeTask.Progress(
                  task.progress().rowsRead(),
                  task.progress().rowsWritten(),
                  task.progress().share(),
                  false,
                  task.usage()),
          () -> {
            between.run();
            return task.advance();
          });
      return stamped(task.take(), shape);
    }
  }

  private String stamped(String written, ReplicaSchema shape) throws IOException {
    shape.history().stamp(directory().within(written));
    return written;
  }

  private interface Step {
    boolean advance() throws IOException;
  }

  private static long sizeBytes(PartSnapshot sources) {
    return sources.loadedParts().stream().mapToLong(LoadedPart::sizeBytes).sum();
  }

  private void requireRoom(MergeKind kind, PartSnapshot sources, PartName result)
      throws IOException {
    long bytes = sizeBytes(sources);
    long free = table.disks().unreservedBytes();
    if (bytes > free && !kind.forTtl()) {
      throw EngineException.of(
          ErrorCode.NOT_ENOUGH_SPACE,
          "table %s: part %s may need %d bytes, but only %d are free; free some disk space",
          table.name().text(),
          result,
          bytes,
          free);
    }
  }

  /** Does all steps, as one of the works that the pool counts . */
  private MergeInfo run(
      MergeKind kind,
      PartSnapshot sources,
      PartName result,
      Supplier<MergeTask.Progress> progress,
      Step step)
      throws IOException {
    long bytes = sizeBytes(sources);
    TimeSource time = engine.config().time();
    long millis = time.wallMillis();
    long nanos = time.monotonicNanos();
    List<PartName> names = sources.parts().stream().map(Part::name).toList();
    Supplier<MergeInfo> info =
        () ->
            new MergeInfo(
                kind, names, result, bytes, millis, time.monotonicNanos() - nanos, progress.get());
    running.put(result, info);
    engine.background().run(new Counted(step, kind.forTtl(), () -> running.remove(result)));
    return info.get();
  }

  /** Work that its entry of the queue cancels, and whose failure that entry tells of. */
  private record Counted(Step step, boolean forTtl, Runnable ended) implements BackgroundTask {
    @Override
    public boolean advance() throws IOException {
      return step.advance();
    }

    @Override
    public void failed(Throwable reason) {}

    @Override
    public void cancel() {}

    @Override
    public void close() {
      ended.run();
    }
  }

  /** The commit of parts that were written under a definition. */
  InsertCommit commitOf(TableState.Present begun, ReplicatedInsert asked) {
    return commitOf(begun, asked, () -> {});
  }

  /** The same, with a further check that no checked ALTER can overtake. */
  InsertCommit commitOf(TableState.Present begun, ReplicatedInsert asked, Runnable check) {
    Map<String, ReplicaSchema> rewritten = new HashMap<>();
    return new InsertCommit(storage.protocol().tenures(), asked)
        .checking(
            part -> {
              table.requireHistorySince(begun);
              check.run();
              required.checkInserted(table, begun, history());
              requireSameColumns(begun);
              if (history().version() != begun.history().orElseThrow().version()
                  || !table.definition().columns().equals(begun.definition().columns())) {
                new AlterPreflight(table)
                    .checkInserted(directory().within(part.directory()), part.like());
                return recomputed(part, begun.shape(), rewritten);
              }
              return part;
            });
  }

  /** Whether an ALTER gives a column the name of one that it or an earlier ALTER has dropped. */
  boolean reusesDroppedName(Alteration alteration) {
    Set<String> dropped = droppedBy(history().since(0));
    dropped.removeIf(name -> table.definition().column(name).isPresent());
    dropped.addAll(droppedBy(alteration.mutation()));
    return alteration.create().columns().stream().anyMatch(one -> dropped.contains(one.name()));
  }

  /** Refuses a part that has values under a name which belongs to another column by now. */
  private void requireSameColumns(TableState.Present begun) {
    for (String name : droppedBy(history().since(begun.history().orElseThrow().version()))) {
      if (begun.definition().column(name).isPresent()
          && table.definition().column(name).isPresent()) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: column %s was dropped and added again while the insert ran; send the"
                + " insert again",
            table.name().text(),
            name);
      }
    }
  }

  private static Set<String> droppedBy(List<Command> commands) {
    Set<String> names = new HashSet<>();
    for (Command command : commands) {
      if (command instanceof Alter.DropElement drop && drop.element() == Alter.Element.COLUMN) {
        names.add(drop.name());
      }
    }
    return names;
  }

  /**
   * Computes MATERIALIZED columns of a new part again: the mutation of an ALTER does not reach a
   * part that is committed after it.
   *
   * @param rewritten the definitions that earlier attempts have brought parts to, by directory
   */
  private NewPart recomputed(
      NewPart part, ReplicaSchema begun, Map<String, ReplicaSchema> rewritten) throws IOException {
    ReplicaSchema before = rewritten.getOrDefault(part.directory(), begun);
    ReplicaSchema now = table.present().shape();
    List<Command> commands =
        Recomputation.ofInserted(
            before.definition(), now.definition(), now.history().since(before.history().version()));
    if (commands.isEmpty()) {
      return part;
    }
    LoadedPart written =
        new PartIntake(table).inserted(part.directory(), part.like(), now, commands);
    rewritten.put(part.directory(), now);
    return part.rewritten(written.compact(), PartHeader.of(directory().within(part.directory())));
  }

  /** Merges and mutations that are going on. */
  List<MergeInfo> running() {
    return running.values().stream().map(Supplier::get).toList();
  }

  @Override
  public void requireWritable() {
    TableProtection.requireWritable(table, "move a partition to");
    table.refuseIfClosedByRestore(ErrorCode.CANNOT_RESTORE_TABLE, "move a partition to");
  }

  @Override
  public Optional<String> lastClusterStatement(TableName name) {
    return storage.context().ddl().lastFinishedChange(name);
  }

  @Override
  public boolean outOfShape(Part part) {
    return !part.name().patch()
        && !table.present().shape().changes(part.loaded().orElseThrow()).isEmpty();
  }

  @Override
  public Optional<String> emptyPart(PartName name) throws IOException {
    String written = "tmp_empty_" + name;
    try {
      return writeEmpty(name, written);
    } catch (IOException | RuntimeException e) {
      Cleanup.run(
          "delete an empty part that could not be written",
          () -> directory().deleteRecursively(written));
      throw e;
    }
  }

  private Optional<String> writeEmpty(PartName name, String written) throws IOException {
    ReplicaSchema shape = table.present().shape();
    try (PartSnapshot snapshot = parts().snapshot()) {
      Optional<Part> sibling =
          snapshot.parts().stream()
              .filter(part -> part.name().partition().equals(name.partition()))
              .findFirst();
      if (sibling.isPresent()) {
        EmptyPart.write(
            directory(),
            written,
            forWriting(shape.definition()),
            sibling.get().loaded().orElseThrow(),
            table.backgroundAllocator());
      } else if (shape.definition().partitionKey().isEmpty()) {
        EmptyPart.write(
            directory(),
            written,
            forWriting(shape.definition()),
            false,
            Map.of(),
            List.of(),
            table.backgroundAllocator());
      } else {
        return Optional.empty();
      }
    }
    return Optional.of(stamped(written, shape));
  }

  @Deprecated
  @Override
  public void attachAnew(Runnable between) throws IOException {
    List<String> detached = new ArrayList<>();
    for (Part part : parts().active()) {
      if (outOfShape(part)
          && !parts()
              .rewrite(
                  part.name(),
                  mutate(
                      part.name(),
                      part.name(),
                      List.of(),
                      engine.config().time().wallMillis() / 1000,
                      () -> {}))) {
        throw EngineException.of(
            ErrorCode.PART_IS_TEMPORARILY_LOCKED,
            "part %s must still be changed by an ALTER, but a query is reading it; try again",
            part.name());
      }
    }
    // Killed from here on, the statement would leave the table empty and its rows detached.
    try (Cancellation.Binding shielded = Cancellation.shield()) {
      for (Part part : parts().active()) {
        detached.add(parts().detach(part.name(), Optional.empty()).text());
      }
      between.run();
      // The parts are the replica's own, and follow conversions that were accepted before.
      for (String directory : detached) {
        storage
            .partitions()
            .attach(
                new PartitionId.Part(directory),
                Map.of(ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.name(), Literal.IntegerLiteral.of(1)));
      }
    }
  }

  @Override
  public Optional<String> damage(String directory, PartName part, Runnable progress) {
    return PartInspector.of(directory().within(directory), part.text())
        .granularityOf(table.definition())
        .inspect(table.backgroundAllocator(), progress)
        .faults()
        .stream()
        .filter(fault -> fault.code().kind() != ErrorCode.Kind.WEATHER)
        .findFirst()
        .map(fault -> fault.text());
  }

  @Override
  public CompletableFuture<?> flushQueuedRows() {
    return engine
        .asyncInserts()
        .beginFlush(route -> route.touches(table.name()::equals) || route.needs(storage));
  }
}
