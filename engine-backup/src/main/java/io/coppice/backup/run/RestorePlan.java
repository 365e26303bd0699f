package io.coppice.backup.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.FilteredReads;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.setting.ServerKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What one host is to create and fill. Making the plan checks all that can be, and changes nothing.
 */
final class RestorePlan {
  private final Operation operation;
  private final RestoreTarget target;
  private final BackupContents backup;
  private final BackupSettings settings;
  private final Selection selection;

  /** Only these definitions are read again for the check of their filters. */
  private final Set<TableName> mayFilter = new HashSet<>();

  final List<CreateDatabase> databases = new ArrayList<>();
  final List<TablePlan> tables = new ArrayList<>();

  /** They store the SQL functions and access entities. */
  final List<Runnable> systemSteps = new ArrayList<>();

  /** The ATTACH statements of what the engine does not run. */
  final Map<TableName, String> others = new LinkedHashMap<>();

  /**
   * A table and its parts.
   *
   * @param replicaOf its place in ZooKeeper
   */
  record TablePlan(
      TableName source,
      RestoreTarget.Wanted table,
      Optional<String> replicaOf,
      List<Part> parts,
      Optional<RestoreTarget.Producers> producers) {
    Set<String> partNames() {
      return parts.stream().map(part -> part.name().text()).collect(Collectors.toSet());
    }

    /** Whether its definition or a pending mutation may use a dictionary or a Join table. */
    boolean looksUp() {
      return TableReferences.mayLookUp(table.create().text())
          || parts.stream()
              .flatMap(part -> part.pending().stream())
              .anyMatch(command -> TableReferences.mayLookUp(command.text()));
    }

    /** Whether a pending mutation may do so, perhaps through a default. */
    boolean mutationLooksUp() {
      return parts.stream().anyMatch(part -> !part.pending().isEmpty()) && looksUp();
    }

    /** The dictionaries and Join tables that its pending mutations name. */
    Stream<TableName> lookedUp() {
      TableName name = table.create().name();
      return parts.stream()
          .map(Part::pending)
          .filter(commands -> !commands.isEmpty())
          .distinct()
          .map(commands -> new Alter(name, commands, Map.of()))
          .flatMap(one -> TableReferences.in(one, name.database().orElseThrow()).stream());
    }

    RestoreTarget.Share share(boolean filledHere, String contents) {
      return new RestoreTarget.Share(
          source,
          table,
          partNames(),
          producers.filter(one -> one.partitions().isEmpty()).isPresent(),
          filledHere,
          contents);
    }
  }

  /**
   * A part of the backup.
   *
   * @param pending the commands of the mutations that it has not applied
   */
  record Part(PartName name, String directory, List<Alter.Command> pending) {}

  RestorePlan(Operation operation, RestoreTarget target, BackupContents backup) {
    this.operation = operation;
    this.target = target;
    this.backup = backup;
    this.settings = operation.settings();
    this.selection = Selection.of(operation.statement().elements(), backup);
  }

  RestoreTarget.Share share(TablePlan table, boolean filledHere) {
    return table.share(filledHere, filledHere ? backup.digest(table.source()) : "");
  }

  /** The tables that get other names than they have in the backup. */
  Map<TableName, TableName> newNames() {
    Map<TableName, TableName> names = new LinkedHashMap<>();
    tables.forEach(one -> names.put(one.source(), one.table().create().name()));
    names.entrySet().removeIf(one -> one.getKey().equals(one.getValue()));
    return names;
  }

  /** The UUIDs of the selected tables that exist and are replicated, by name. */
  Map<String, String> existingUuids() {
    Map<String, String> uuids = new TreeMap<>();
    for (Selection.Item item : selection.tables()) {
      TableName name = selection.renaming().of(item.name());
      target.replicatedUuid(name).ifPresent(uuid -> uuids.put(name.text(), uuid.toString()));
    }
    return uuids;
  }

  /**
   * Checks the databases and tables.
   *
   * @param agreed the UUID that a table already has on another host
   * @param allReplicas whether all replicas of this host's shard take part
   */
  void check(Function<String, Optional<String>> agreed, boolean allReplicas) throws IOException {
    for (String source : selection.databases()) {
      String name = selection.renaming().of(source);
      if (creates("create_database", target.hasDatabase(name), "database " + name)) {
        Optional<CreateDatabase> stored = backup.database(source);
        CreateDatabase create = restored(stored, source, name);
        if (name.equals(source) && !settings.allowSeparate()) {
          stored.ifPresent(this::checkNewUuid);
        }
        target.checkDatabase(create);
        databases.add(create);
      }
    }
    for (Selection.Item item : selection.tables()) {
      try {
        check(item, agreed, allReplicas);
      } catch (EngineException e) {
        throw e.within(nothingRestored(item.name()));
      }
    }
    if (!settings.allowChangedFilters()) {
      Definitions.requireSameFilters(
          selection,
          mayFilter::contains,
          this::definition,
          target::definition,
          ErrorCode.CANNOT_RESTORE_TABLE);
    }
    Map<TableName, CreateTable> coming = new HashMap<>();
    tables.forEach(one -> coming.put(one.table().create().name(), one.table().create()));
    List<TablePlan> unchecked = inOrder();
    tables.clear();
    for (TablePlan one : unchecked) {
      try {
        Optional<String> replicaOf = target.check(one.table(), coming);

        tables.add(
            new TablePlan(one.source(), one.table(), replicaOf, one.parts(), one.producers()));
      } catch (EngineException e) {
        throw e.within(nothingRestored(one.source()));
      }
    }
    lookups().refuseThoseOfOwnRows();
  }

  /**
   * The tables in the order in which they are created. One that looks values up comes after all
   * that do not, which may be its dictionaries or their sources, and after its Join tables.
   */
  private List<TablePlan> inOrder() {
    Map<TableName, TablePlan> looking = new LinkedHashMap<>();
    List<TablePlan> ordered = new ArrayList<>();
    for (TablePlan one : tables) {
      CreateTable create = one.table().create();
      if ((create.source().isEmpty() && TableReferences.mayLookUp(create.text()))
          || one.mutationLooksUp()) {
        looking.put(create.name(), one);
      } else {
        ordered.add(one);
      }
    }
    List.copyOf(looking.keySet()).forEach(name -> addAfterNeeded(name, looking, ordered));
    return ordered;
  }

  private static void addAfterNeeded(
      TableName name, Map<TableName, TablePlan> left, List<TablePlan> ordered) {
    TablePlan plan = left.remove(name);
    if (plan != null) {
      TableReferences.in(plan.table().create(), name.database().orElseThrow())
          .forEach(needed -> addAfterNeeded(needed, left, ordered));
      ordered.add(plan);
    }
  }

  PendingLookups lookups() {
    return new PendingLookups(tables, backup, target);
  }

  /**
   * A path with the macro {@code {uuid}} is checked as it was, because the new one is always free.
   */
  private void checkNewUuid(CreateDatabase stored) {
    if (stored.uuid().isPresent() && stored.engine().filter(Definitions::pathHasUuid).isPresent()) {
      try {
        target.checkDatabase(stored);
      } catch (EngineException e) {
        throw e.code() != ErrorCode.CANNOT_RESTORE_DATABASE
            ? e
            : e.within(
                "restoring the database with a new UUID needs %s = 1, and it cannot keep the UUID '%s' of the backup"
                    .formatted(BackupSettings.ALLOW_SEPARATE, stored.uuid().get()));
      }
    }
  }

  /** A Replicated database of another name gets a path of its own, as a table does. */
  private CreateDatabase restored(Optional<CreateDatabase> stored, String source, String name) {
    Optional<Definition> engine =
        stored.flatMap(CreateDatabase::engine).filter(one -> one.name().equals("Replicated"));
    if (!name.equals(source) && !settings.keepReplicaPath()) {
      engine =
          engine.map(
              one ->
                  new Definition(
                      one.name(),
                      Stream.concat(
                              Stream.of(new Literal.StringLiteral("/clickhouse/databases/{uuid}")),
                              one.arguments().stream().skip(1))
                          .toList()));
    }
    return new CreateDatabase(
        false,
        true,
        name,
        Optional.of(newUuid("database " + name).toString()),
        engine,
        stored.flatMap(CreateDatabase::comment),
        engine.isPresent() ? stored.orElseThrow().settings() : Map.of());
  }

  static String nothingRestored(TableName table) {
    return "nothing of table " + table.text() + " was restored";
  }

  /** All hosts derive the same UUID, so that replicas whose path has {@code {uuid}} meet. */
  private UUID newUuid(String what) {
    return UUID.nameUUIDFromBytes(ByteText.bytes(operation.uuid() + " " + what));
  }

  private boolean creates(String setting, boolean exists, String what) {
    if (settings.creation(setting)
        == (exists ? BackupSettings.Creation.ALWAYS : BackupSettings.Creation.NEVER)) {
      throw EngineException.of(
          setting.equals("create_table")
              ? ErrorCode.CANNOT_RESTORE_TABLE
              : ErrorCode.CANNOT_RESTORE_DATABASE,
          "%s %s, which the setting %s forbids; change that setting, or restore AS another name",
          what,
          exists ? "already exists" : "does not exist",
          setting);
    }
    return !exists;
  }

  private void check(
      Selection.Item item, Function<String, Optional<String>> agreed, boolean allReplicas)
      throws IOException {
    TableName source = item.name();
    TableName name = selection.renaming().of(source);
    String database = name.database().orElseThrow();
    if (!target.hasDatabase(database)
        && databases.stream().noneMatch(create -> create.database().equals(database))) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_DATABASE,
          "database %s does not exist; create it, or restore the database",
          database);
    }
    boolean missing = creates("create_table", target.has(name), "table " + name.text());
    String text = backup.definition(source);
    if (FilteredReads.mayFilter(text)) {
      mayFilter.add(source);
    }
    UUID uuid =
        agreed.apply(name.text()).map(UUID::fromString).orElseGet(() -> newUuid(name.text()));
    boolean partless =
        Definitions.partless(text).isPresent() && !(settings.withData() && backup.hasData(source));
    if (!Definitions.isOfTable(text) && !partless) {
      if (Definitions.hasInnerTable(text) || (settings.withData() && backup.hasData(source))) {
        throw new EngineException(
            ErrorCode.NOT_IMPLEMENTED,
            "the table's engine is not supported; leave the table out with EXCEPT TABLES");
      }
      if (missing) {
        others.put(
            name,
            Definitions.rewritten(text, "ATTACH", "_", Optional.of(uuid), selection.renaming()));
      }
      return;
    }
    CreateTable stored =
        Definitions.renamed(
            Parser.createTable(text), source, selection.renaming(), this::definition);
    if (missing
        && !allReplicas
        && name.equals(source)
        && !settings.allowSeparate()
        && stored.engine().filter(Definitions::pathHasUuid).isPresent()
        && databases.stream()
            .noneMatch(one -> one.database().equals(database) && one.engine().isPresent())) {
      target.checkNewUuid(stored, settings.withData());
    }
    if (missing
        && settings.refusesExternalSources()
        && stored
            .dictionary()
            .filter(one -> one.source().name().equals("FILE") || one.remoteAddress().isPresent())
            .isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the setting %s = 1 cannot replace this dictionary's source, which is a file or"
              + " another server; leave the dictionary out with EXCEPT TABLES",
          ServerKeys.RESTORE_REPLACE_EXTERNAL_DICTIONARY_SOURCE_TO_NULL);
    }
    CreateTable create = stored.withUuid(uuid);
    if (create.view().isPresent()) {
      create = create.from(Optional.of(create.view().get().withInnerUuidOf(uuid)));
    }
    if (!name.equals(source) && !settings.keepReplicaPath()) {
      create = Definitions.withOwnPath(create);
    }
    if (missing && settings.storagePolicy().isPresent()) {
      create = target.withStoragePolicy(create, settings.storagePolicy().get());
    }
    if (missing && backup.hasOrigin()) {
      target.expectTable(create, text);
    }
    List<Part> parts = settings.withData() ? parts(item, create) : List.of();
    if (!parts.isEmpty() && settings.requiresChecks()) {
      target.requireChecks(create);
    }
    RestoreTarget.Wanted table =
        new RestoreTarget.Wanted(
            create,
            backup.key(source),
            !parts.isEmpty() && !settings.allowNonEmpty(),
            item.partitions(),
            backup.isPartial());
    Optional<RestoreTarget.Producers> producers =
        settings.withData() ? Optional.of(producers(item, parts)) : Optional.empty();
    producers.ifPresent(one -> target.checkProducers(one.text()));
    tables.add(new TablePlan(source, table, Optional.empty(), parts, producers));
  }

  private RestoreTarget.Producers producers(Selection.Item item, List<Part> restored)
      throws IOException {
    Set<PartName> all = item.partitions().isEmpty() ? Set.of() : backup.parts(item.name()).keySet();
    return new RestoreTarget.Producers(
        backup.producers(item.name()).orElse(""),
        selection.renaming(),
        all.size() > restored.size()
            ? Optional.of(all.stream().map(PartName::partition).collect(Collectors.toSet()))
            : Optional.empty(),
        partition ->
            restored.stream().anyMatch(part -> part.name().partition().equals(partition))
                ? OptionalLong.empty()
                : backup.rowCount(item.name(), partition),
        settings.shardInBackup() > 0 || settings.oneShard()
            ? backup.producersOfOtherShards(item.name())
            : Set.of());
  }

  private List<Part> parts(Selection.Item item, CreateTable create) throws IOException {
    SortedMap<PartName, String> directories = backup.parts(item.name());
    if (!item.partitions().isEmpty()) {
      directories.keySet().removeIf(target.inPartitions(create, item.partitions()).negate());
    }
    Map<PartName, List<Alter.Command>> pending = new HashMap<>();
    for (PendingMutation mutation :
        settings.skipMutations() ? List.<PendingMutation>of() : backup.mutations(item.name())) {
      List<PartName> behind = directories.keySet().stream().filter(mutation::concerns).toList();
      if (!behind.isEmpty()) {
        List<Alter.Command> commands = renamed(commands(mutation), item.name());
        behind.forEach(
            part -> pending.computeIfAbsent(part, key -> new ArrayList<>()).addAll(commands));
      }
    }
    if (!settings.skipUnknownClears()) {
      pending.values().stream()
          .distinct()
          .forEach(commands -> target.checkClears(create, commands));
    }
    return directories.entrySet().stream()
        .map(
            one ->
                new Part(
                    one.getKey(), one.getValue(), pending.getOrDefault(one.getKey(), List.of())))
        .toList();
  }

  /** The table that a name in the backup will mean: a restored one, or one that is there. */
  private Optional<CreateTable> definition(TableName source) {
    if (selection.tables().stream().noneMatch(item -> item.name().equals(source))) {
      return target.definition(selection.renaming().of(source));
    }
    try {
      String text = backup.definition(source);
      return Definitions.isOfTable(text)
          ? Optional.of(Parser.createTable(text))
          : Definitions.partless(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The commands of a table's mutation, with the new names of the dictionaries that they use. */
  private List<Alter.Command> renamed(List<Alter.Command> commands, TableName source) {
    return Definitions.references(source, selection.renaming(), this::definition)
        .renamed(new Alter(source, commands, Map.of()))
        .commands();
  }

  private List<Alter.Command> commands(PendingMutation mutation) {
    try {
      List<Alter.Command> commands = mutation.parsed();
      target.checkMutation(commands);
      return commands;
    } catch (EngineException e) {
      throw e.within(
          ("the backup has the unfinished mutation %s, which cannot be applied. With"
                  + " coppice_skip_mutations = 1 the rows are restored as they were before that mutation")
              .formatted(StoredSets.commands(mutation.commands())));
    }
  }
}
