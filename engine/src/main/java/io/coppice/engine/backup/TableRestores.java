package io.coppice.engine.backup;

import io.coppice.backup.io.Scratch;
import io.coppice.backup.run.RestoreTarget;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.SessionLostException;
import io.coppice.engine.Engine;
import io.coppice.engine.LoggedStatements;
import io.coppice.engine.Lookups;
import io.coppice.engine.Replication;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.table.PartCopier;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.SharedTables;
import io.coppice.engine.table.TableState;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableDefinition;
import io.coppice.protocol.Progress;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Creates and fills the tables of a RESTORE. Thread-safe. */
record TableRestores(
    Engine engine,
    EngineResources resources,
    TableRegistry registry,
    KeptParts kept,
    UnfinishedRestores unfinished)
    implements RestoreTarget {
  private static final int CREATE_ATTEMPTS = 5;

  /** How long a replica may take to learn whether its table has rows. */
  static final Duration BRIEF_WAIT = Duration.ofSeconds(10);

  private SystemObjects systemObjects() {
    return new SystemObjects(engine.access(), engine.objects(), registry);
  }

  @Override
  public Runnable planAccess(
      List<String> texts, Existing existing, Consumer<EngineException> leftOut) {
    return systemObjects().planAccess(texts, existing, leftOut);
  }

  @Override
  public Runnable planFunctions(
      List<String> texts, Existing existing, Consumer<EngineException> leftOut) {
    return systemObjects().planFunctions(texts, existing, leftOut);
  }

  @Override
  public boolean hasDatabase(String name) {
    return engine.databases().contains(name);
  }

  Optional<ManagedStorage> find(TableName name) {
    return hasDatabase(name.database().orElseThrow()) ? registry.find(name) : Optional.empty();
  }

  Optional<ReplicatedStorage> replicated(TableName name) {
    return find(name)
        .map(Tables::holder)
        .flatMap(Storage::table)
        .flatMap(table -> ReplicatedStorage.from(table.storage()));
  }

  @Override
  public Optional<CreateTable> definition(TableName name) {
    return inCatalog(catalog -> catalog.table(name).map(TableEntry::create));
  }

  @Override
  public List<TableName> tableNames() {
    return inCatalog(
        catalog ->
            catalog.databases().stream()
                .flatMap(database -> catalog.tables(database.name()).stream())
                .map(TableEntry::name)
                .toList());
  }

  private <T> T inCatalog(Function<Catalog, T> question) {
    try {
      return registry.lock().reading(() -> question.apply(registry.lock().get()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public boolean has(TableName name) {
    return inCatalog(
        catalog -> catalog.table(name).isPresent() || catalog.unservedTableNames().contains(name));
  }

  @Override
  public Optional<UUID> replicatedUuid(TableName name) {
    return replicated(name).flatMap(any -> find(name)).map(Storage::uuid);
  }

  @Override
  public Predicate<PartName> inPartitions(CreateTable create, List<PartitionId> partitions) {
    if (!registry.hasParts(ofRows(create))) {
      throw TableSnapshot.noPartitions(create.name());
    }
    return PartitionIds.anyOf(definition(create), partitions, engine.allocator());
  }

  /** The definition of the table that holds the rows: itself, or a view's inner table. */
  static CreateTable ofRows(CreateTable create) {
    return create.view().filter(CreateTable.Source.View::hasInnerTable).isPresent()
        ? create.from(Optional.empty())
        : create;
  }

  @Override
  public Optional<String> check(Wanted wanted) throws IOException {
    return check(wanted, Map.of());
  }

  @Override
  public Optional<String> check(Wanted wanted, Map<TableName, CreateTable> coming)
      throws IOException {
    return new RestoreChecks(this).check(wanted, coming);
  }

  @Override
  public void requireChecks(CreateTable stored) {
    new RestoreChecks(this).requireChecks(stored);
  }

  @Override
  public void checkRemovedParts(Wanted wanted, Set<String> parts) throws IOException {
    new RestoreChecks(this).checkRemovedParts(wanted, parts);
  }

  @Override
  public void checkNewUuid(CreateTable stored, boolean withData) {
    new NewUuidCheck(this).check(stored, withData);
  }

  Replication.Place place(TableEntry table) {
    return engine.requireReplication("restore table " + table.name().text()).place(table);
  }

  @Override
  public Staging staging(Scratch own) {
    return new RestoreStaging(this, resources, own, kept);
  }

  @Override
  public void checkResumed(RestoreTarget.Statement statement) {
    statement.tables().forEach(InterruptedRun.of(this, statement)::requireNotEnded);
  }

  @Override
  public Progress begin(RestoreTarget.Statement statement) throws IOException {
    return RestoreProgress.begin(this, statement);
  }

  Optional<Table> existing(Wanted wanted) {
    return find(wanted.create().name()).map(Tables::holder).flatMap(Storage::table);
  }

  /** The policy that the table has or will have. */
  StoragePolicy policy(Wanted wanted) {
    return existing(wanted)
        .map(Table::storagePolicy)
        .orElseGet(
            () ->
                resources
                    .disks()
                    .findPolicy(wanted.create().settings())
                    .orElse(StoragePolicy.DEFAULT));
  }

  TableDefinition definition(Wanted wanted) {
    return existing(wanted).map(Table::definition).orElseGet(() -> definition(wanted.create()));
  }

  TableDefinition definition(CreateTable create) {
    return TableDefinition.ofStored(
        ofRows(create), Replication.profile(create, engine.config().profile()));
  }

  @Override
  public CreateTable withStoragePolicy(CreateTable create, String policy) {
    if (!registry.hasParts(ofRows(create)) || ofRows(create).engine().isEmpty()) {
      return create;
    }
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings.remove(TableKeys.DISK.name());
    settings.remove(TableKeys.STORAGE_POLICY.name());
    if (!policy.isEmpty()) {
      settings.put(TableKeys.STORAGE_POLICY.name(), new Literal.StringLiteral(policy));
    }
    StoragePolicy chosen = resources.disks().policy(settings); // refuses an unknown name
    if (!SharedTables.fits(chosen, resources.disks())) {
      settings.remove(ReplicaKeys.SHARED_STORAGE.name());
    }
    return create.with(settings);
  }

  @Override
  public void checkMutation(List<Alter.Command> commands) {
    for (Alter.Command command : commands) {
      if (!MutationTask.serves(command)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "the backup has the unfinished command %s, which is not supported; restore this"
                + " table in ClickHouse",
            command.text());
      }
    }
  }

  @Override
  public void checkClears(CreateTable stored, List<Alter.Command> pending) {
    new RestoreChecks(this).checkClears(stored, pending);
  }

  @Override
  public void checkDatabase(CreateDatabase create) {
    engine.ddl().databases().checkRestored(create);
  }

  @Override
  public void copyRestrictions(Map<TableName, TableName> names) {
    if (!names.isEmpty()) {
      registry.dependents().restoredAs(names);
    }
  }

  @Override
  public void createDatabase(CreateDatabase create) {
    engine.createDatabase(create);
  }

  @Override
  public void createTable(CreateTable create) {
    if (engine.ddl().databases().statements().restore(create)) {
      return;
    }
    for (int attempt = 1; find(create.name()).isEmpty(); attempt++) {
      try {
        registry
            .newTables()
            .create(
                create,
                MergeTreeFactory.ALLOWING_STORED); // the tables of a view may come later, or never
      } catch (SessionLostException e) {
        if (attempt == CREATE_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  @Override
  public void expectTable(CreateTable create, String text) {
    TableEntry entry =
        new TableEntry(create.name(), UUID.fromString(create.uuid().orElseThrow()), create, false);
    Stream.concat(Stream.of(entry), ViewStorage.innerTable(entry).stream())
        .forEach(one -> registry.ambiguousTimes().expect(one.uuid(), text));
  }

  @Override
  public void keepDefinition(TableName name, String text) {
    LoggedStatements.requireLogged(registry, name);
    registry
        .lock()
        .change(
            "restore " + name.text(),
            () -> {
              registry.lock().get().requireDatabase(name.database().orElseThrow());
              if (!has(name)) {
                registry.lock().get().keepUnserved(name, text);
              }
            });
  }

  @Override
  public Set<String> added(Wanted wanted) throws IOException {
    Optional<Table> table = existing(wanted);
    return table.isPresent()
        ? table.get().storage().restored(wanted.key()).added().keySet()
        : Set.of();
  }

  @Override
  public boolean hasRowsWithoutRecord(Wanted wanted) throws IOException {
    return !hasRecord(wanted) && hasRows(wanted);
  }

  @Override
  public boolean hasRecord(Wanted wanted) {
    return records(wanted).findAny().isPresent();
  }

  @Override
  public boolean hasRecordOf(String operation, Wanted wanted) {
    return records(wanted).anyMatch(entry -> entry.operation().equals(operation));
  }

  private Stream<UnfinishedRestore> records(Wanted wanted) {
    return existing(wanted).stream().flatMap(table -> records(table.storage(), wanted));
  }

  private static Stream<UnfinishedRestore> records(AbstractMergeTreeStorage table, Wanted wanted) {
    return table.state().restores().current().stream()
        .filter(entry -> entry.key().equals(wanted.key()));
  }

  @Override
  public boolean hasRows(Wanted wanted) {
    return existing(wanted)
        .filter(table -> table.storage().reader().visibleRowCount() > 0)
        .isPresent();
  }

  @Override
  public void fill(Wanted wanted, List<StagedPart> parts, Scratch scratch) throws IOException {
    engine.ddl().gate().admitParts(wanted.create().name());
    AbstractMergeTreeStorage storage =
        AbstractMergeTreeStorage.of(registry.storage(wanted.create().name()));
    try {
      registry.running().changing(storage, () -> fill(storage, wanted, parts, scratch));
    } catch (EngineException e) {
      if (e.code() == ErrorCode.KEEPER_EXCEPTION
          || e.code() == ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR) {
        requireRecord(storage, wanted); // the znode of the receipts goes with the record
      }
      throw e;
    }
  }

  /** Without the record, the receipts no longer tell which parts the table has. */
  private static void requireRecord(AbstractMergeTreeStorage table, Wanted wanted) {
    if (records(table, wanted).findAny().isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "the RESTORE of table %s has ended meanwhile: another run has finished it, or it"
              + " was given up. The table keeps the rows that it has; check them before you"
              + " restore again",
          table.name().text());
    }
  }

  private void fill(
      AbstractMergeTreeStorage storage, Wanted wanted, List<StagedPart> parts, Scratch scratch)
      throws IOException {
    TableState table = storage.state();
    table.refuseIfReadOnly("restore");

    Runnable requireNoMutation = RestoreChecks.againstMutations(storage);
    if (wanted.mustBeEmpty() || table.isClosedByRestore()) {
      RestoreChecks.requireFillable(
          storage, wanted); // while a refusal still leaves the staged parts
    }
    table.using(
        () -> {
          Map<PartName, String> ready = new LinkedHashMap<>();
          PartIntake intake = new PartIntake(table);
          // Parts are rewritten with the table's settings, which say whether files are synced.
          TableDefinition original =
              definition(wanted.create()).with(table.definition().settings());
          StoredObjects objects = engine.objects().forRestore();
          try {
            for (StagedPart part : parts) {
              String directory = table.temporary();
              ready.put(part.name(), directory);
              Scratch place = part.scratch().orElse(scratch);
              String path = mutated(table, objects, original, part, place);
              table.disks().take(table.definition(), place.disk(), path, directory);
              intake.staged(wanted.create(), original, directory, part.name());
            }
            table.directory().syncDirectory("");
            RestoredParts.Admission admission =
                resuming -> {
                  requireRecord(storage, wanted); // after the receipts were read
                  RestoreChecks.requireAlike(table.create(), wanted.create());
                  if (wanted.mustBeEmpty() && !resuming) {
                    RestoreChecks.requireEmpty(storage);
                  }
                  storage.forgetIdsBeforeRestore(
                      ready.keySet(), named(wanted), wanted.partial(), ReplicaWaits.FETCH_LIMIT);
                  return !resuming && RestoreChecks.keepsKeysUnique(table.create(), wanted);
                };
            storage.restoring(() -> storage.restored(wanted.key()).add(ready, admission));
          } finally {
            ready.values().forEach(table::deleteTemporary);
          }
        });
    storage.lookForWork();
    requireNoMutation.run();
  }

  /**
   * The path of a staged part after its pending mutations.
   *
   * @param original has the defaults and aliases of the backup, which its mutations mean
   */
  private static String mutated(
      TableState table,
      StoredObjects objects,
      TableDefinition original,
      StagedPart part,
      Scratch scratch)
      throws IOException {
    TableDefinition definition =
        table
            .hooks()
            .forWriting(
                expressions(original).equals(expressions(table.definition()))
                    ? table.definition()
                    : PartIntake.withoutOtherTtl(original, table.definition()));
    PartCopier copier = new PartCopier(table, () -> objects);
    MutationOptions options = MutationOptions.of(table.create().settings());
    List<Alter.Command> pending =
        part.pending().stream()
            .filter(one -> table.concerns(one, part.name(), definition))
            .toList();
    try {
      String path = part.path();
      if (!pending.isEmpty()) {
        String place = placeAlone(scratch, path, part.name());
        path =
            place
                + "/"
                + copier.follow(
                    scratch.disk().within(place), part.name(), pending, definition, options);
      }
      List<Alter.Command> defaults =
          PartIntake.keepingDefaults(original, table.definition(), scratch.disk(), path);
      if (!defaults.isEmpty()) {
        String place = placeAlone(scratch, path, part.name());
        path =
            place
                + "/"
                + copier.follow(
                    scratch.disk().within(place),
                    part.name(),
                    defaults,
                    definition,
                    options.leavingDependents());
      }
      return path;
    } catch (EngineException e) {
      throw e.within(
          "can't apply the pending mutations to part %s of %s; coppice_skip_mutations = 1 restores the rows without them"
              .formatted(part.name(), table.name().text()));
    }
  }

  /** Moves a part into a new directory, under its name; returns that directory. */
  private static String placeAlone(Scratch scratch, String path, PartName name) throws IOException {
    String place = scratch.newPath();
    scratch.disk().createDirectories(place);
    scratch.disk().rename(path, place + "/" + name);
    return place;
  }

  private static List<Object> expressions(TableDefinition table) {
    return table.columns().stream()
        .<Object>map(column -> List.of(column.defaultKind(), column.expression()))
        .toList();
  }

  @Override
  public boolean mayKeepStaleIds(Wanted wanted, boolean withParts) throws IOException {
    Optional<AbstractMergeTreeStorage> table = existing(wanted).map(Table::storage);
    Duration limit = withParts ? ReplicaWaits.FETCH_LIMIT : BRIEF_WAIT;
    table
        .flatMap(ReplicatedStorage::from)
        .ifPresent(one -> ReplicaWaits.sync(one.protocol(), limit));
    return table.isPresent()
        && new PendingDeletes(table.get(), resources.config().time().wallMillis() / 1000)
            .mayLeaveStaleIds(named(wanted).orElse(any -> true));
  }

  @Override
  public void awaitDeletes(TableName name) throws IOException {
    Optional<AbstractMergeTreeStorage> table =
        find(name).map(Tables::holder).flatMap(Storage::table).map(Table::storage);
    Optional<ReplicatedStorage> replica = table.flatMap(ReplicatedStorage::from);
    if (replica.isPresent()) {
      awaitDeletes(replica.get());
    } else if (table.isPresent()
        && !table.get().state().readOnly()
        && !table.get().mutating().finishWithin(BRIEF_WAIT)
        && table.get().reader().visibleRowCount() > 0) {
      throw new EngineException(
          ErrorCode.TIMEOUT_EXCEEDED,
          "a mutation of the table is unfinished; see system.mutations, and try again when"
              + " it is done");
    }
  }

  private static void awaitDeletes(ReplicatedStorage table) {
    ReplicatedTable replica = table.protocol();
    ReplicaWaits.sync(replica, BRIEF_WAIT);
    String newest = ReplicaWaits.during(replica, tenure -> tenure.queue().newest());
    // Any merge may leave no rows, since it may have run under a TTL that is gone by now.
    Predicate<QueueEntry> awaited = entry -> entry.storedUpTo(newest);
    if (table.reader().visibleRowCount() > 0
        && !replica
            .tenures()
            .await(
                replica.tenures().replica().progress(),
                BRIEF_WAIT,
                tenure -> tenure.log().unfinished().isEmpty() && !tenure.queue().hasOpen(awaited))
        && table.reader().visibleRowCount() > 0) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "a mutation or a merge of the table is unfinished; see system.mutations and"
              + " system.replication_queue, and try again when it is done");
    }
  }

  @Override
  public void fillWithoutParts(Wanted wanted) throws IOException {
    Optional<AbstractMergeTreeStorage> table = existing(wanted).map(Table::storage);
    if (table.isPresent() && !table.get().state().readOnly()) {
      table
          .get()
          .state()
          .using(
              () ->
                  table
                      .get()
                      .forgetIdsBeforeRestore(
                          List.of(), named(wanted), wanted.partial(), BRIEF_WAIT));
    }
  }

  /** Tells the ids of the partitions that the statement names; empty if it names none. */
  private Optional<Predicate<String>> named(Wanted wanted) {
    if (wanted.partitions().isEmpty()) {
      return Optional.empty();
    }
    Predicate<PartName> named = inPartitions(wanted.create(), wanted.partitions());
    return Optional.of(id -> named.test(new PartName(id, 0, 0, 0)));
  }

  @Override
  public void checkProducers(String text) {
    RestoredPositions.parse(text, name -> name);
  }

  private Optional<RestoredPositions> positions(Wanted wanted, RestoreTarget.Producers producers) {
    return existing(wanted)
        .map(
            table ->
                new RestoredPositions(
                    table.storage(),
                    RestoredPositions.parse(producers.text(), producers.renaming()::of),
                    producers.partitions(),
                    named(wanted).orElse(any -> true),
                    producers.leftOut(),
                    producers.ofOtherShards().stream()
                        .map(text -> RestoredPositions.parse(text, producers.renaming()::of))
                        .toList()));
  }

  @Override
  public void beginProducers(
      Wanted wanted,
      RestoreTarget.Producers producers,
      boolean withParts,
      Consumer<String> warnings)
      throws IOException {
    Optional<RestoredPositions> positions = positions(wanted, producers);
    if (positions.isPresent()) {
      if (withParts) {
        existing(wanted).ifPresent(table -> requireRecord(table.storage(), wanted));
      }
      positions.get().begin(withParts, warnings);
    }
  }

  @Override
  public void restoreProducers(Wanted wanted, RestoreTarget.Producers producers)
      throws IOException {
    Optional<RestoredPositions> positions = positions(wanted, producers);
    if (positions.isPresent()) {
      positions.get().finish();
    }
  }

  @Override
  public void reloadDictionary(TableName name) {
    Lookups lookups = engine.objects().lookups();
    find(name)
        .filter(
            one -> one.create().dictionary().isPresent() && lookups.status(one).rows().isPresent())
        .ifPresent(lookups::reload);
  }

  @Override
  public void awaitReplica(TableName name) {
    replicated(name)
        .ifPresent(table -> ReplicaWaits.sync(table.protocol(), ReplicaWaits.FETCH_LIMIT));
  }

  @Override
  public void finish(Wanted wanted) throws IOException {
    Optional<Table> table = existing(wanted);
    if (table.isPresent()) {
      table.get().storage().restored(wanted.key()).forget();
    }
  }
}
