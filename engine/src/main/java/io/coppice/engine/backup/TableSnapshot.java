package io.coppice.engine.backup;

import io.coppice.backup.io.Scratch;
import io.coppice.backup.run.BackupSource;
import io.coppice.backup.run.PendingMutation;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.Patches;
import io.coppice.engine.table.PartCopier;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.VersionStore;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.MergeTask;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.replica.FormerSchemasFile;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The definition, parts and pending mutations of a MergeTree table at one moment. */
final class TableSnapshot implements Closeable {
  private final AbstractMergeTreeStorage storage;
  private final TableState table;
  private final TableState.Present present;
  private final long entryVersion;
  private final PartSnapshot held;
  private final boolean ofMoment;
  private final List<Part> parts;
  private final SortedMap<Long, PendingMutation> mutations = new TreeMap<>();
  private final Map<Long, Mutations.Mutation> ofPlainTable = new HashMap<>();
  private final Map<String, MutationEntry> ofReplica = new TreeMap<>();
  private final List<String> copies = new ArrayList<>();
  private final List<Scratch> scratches = new ArrayList<>();

  /**
   * Takes the snapshot. The caller holds the {@code CatalogLock}.
   *
   * @param chosen tells the parts that are wanted
   * @param moment that of all tables, at which replicas have whole transactions
   */
  TableSnapshot(
      AbstractMergeTreeStorage storage,
      boolean withData,
      Predicate<PartName> chosen,
      BackupMoment moment) {
    this.storage = storage;
    this.table = storage.state();
    this.present = table.present();
    this.entryVersion = table.entryVersion();
    noteMutations(moment.notes(storage));
    Optional<PartSnapshot> then = withData ? snapshot(moment.version()) : Optional.empty();
    ofMoment = !withData || (then.isPresent() && moment.isExact(storage));
    held = then.orElseGet(table.partSet()::snapshot);
    table.beginReading();
    parts =
        held.parts().stream()
            .filter(part -> withData && !part.name().patch() && chosen.test(part.name()))
            .filter(part -> part.loaded().orElseThrow().rowCount() > 0)
            .toList();
  }

  /** Empty if a part was set aside or rewritten since. */
  private Optional<PartSnapshot> snapshot(VersionStore.Version pinned) {
    try (PartSnapshot checked = table.completeSnapshot()) {
      return table.publisher().holdParts(pinned);
    }
  }

  static EngineException noPartitions(TableName name) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "table %s has no partitions, because it is not a MergeTree table; leave PARTITIONS"
            + " out",
        name.text());
  }

  private void noteMutations(BackupMoment.Notes notes) {
    List<Alter.Command> all =
        notes.mutations().stream()
            .flatMap(one -> one.commands().orElse(List.of()).stream())
            .toList();
    int start = 0;
    for (Mutations.Mutation mutation : notes.mutations()) {
      ofPlainTable.put(mutation.number(), mutation);
      int end = start + mutation.commands().map(List::size).orElse(0);
      List<Alter.Command> left =
          IntStream.range(start, end).boxed().flatMap(i -> leftToRestore(all, i)).toList();
      note(
          mutation.number(),
          Map.of("", mutation.number()),
          mutation.text(),
          mutation.commands().map(any -> left));
      start = end;
    }
    ofReplica.putAll(notes.ofReplica());
    ofReplica.forEach(
        (id, entry) ->
            note(
                Long.parseLong(id),
                entry.blockNumbers(),
                entry.commands(),
                entry.parsedCommands()));
  }

  /**
   * Whether a command clears a column whose name a later one changes. The copies get it at once.
   */
  private static boolean clearsRenamed(List<Alter.Command> all, int index) {
    return all.get(index) instanceof Alter.ClearElement clear
        && RowRules.renamesCleared(all.subList(index + 1, all.size()), List.of(clear));
  }

  /** Of such a CLEAR, a restore only computes the columns again that read the cleared one. */
  private Stream<Alter.Command> leftToRestore(List<Alter.Command> all, int index) {
    if (!clearsRenamed(all, index)) {
      return Stream.of(all.get(index));
    }
    return MutationChain.ofRows(all, index, index + 1, present.definition()).stream()
        .map(
            one ->
                new Alter.MaterializeElement(
                    Alter.Element.COLUMN,
                    ((Alter.MaterializeElement) one).name(),
                    false,
                    TableMutations.partition(all.get(index))));
  }

  /** The commands that the definition has already followed are applied to copies instead. */
  private void note(
      long number, Map<String, Long> blocks, String text, Optional<List<Alter.Command>> commands) {
    String rest =
        commands
            .map(
                all ->
                    StoredSets.text(
                        all.stream()
                            .filter(command -> !SchemaHistory.keeps(command))
                            .filter(command -> !clearsUnknown(present.definition(), command))
                            .toList()))
            .orElse(text);
    if (!rest.isEmpty()) {
      mutations.put(number, new PendingMutation(number, new TreeMap<>(blocks), rest));
    }
  }

  /** Whether a command clears a column that has since been dropped or renamed. */
  static boolean clearsUnknown(TableDefinition table, Alter.Command command) {
    return command instanceof Alter.ClearElement clear
        && clear.element() == Alter.Element.COLUMN
        && TableDependencies.of(table).columnsNamed(clear.name()).isEmpty();
  }

  /** The schema version, if the table is a replica with ZooKeeper. */
  Optional<Integer> schemaVersion() {
    return ReplicatedStorage.from(storage)
        .flatMap(any -> present.history())
        .map(SchemaHistory::version);
  }

  /** Whether it has all rows of the table. */
  boolean isWhole() {
    return held.parts().stream()
            .filter(part -> !part.name().patch() && part.loaded().orElseThrow().rowCount() > 0)
            .count()
        == parts.size();
  }

  /** Whether it shows the table at the moment that it was given. If not, it must be taken again. */
  boolean isOfMoment() {
    return ofMoment;
  }

  /** Whether it has not been renamed, altered or dropped since. */
  boolean current() {
    return table.isOpen() && table.entryVersion() == entryVersion;
  }

  /** Whether a part lacks a patch that its copy would lack too. */
  boolean patched() {
    List<Part> patches = Patches.among(held.parts());
    return parts.stream()
        .anyMatch(
            part ->
                !Patches.of(part.name(), patches, Long.MAX_VALUE).isEmpty() && !mergesCopy(part));
  }

  /** A read-only engine cannot write patches into their parts first. */
  private boolean mergesCopy(Part part) {
    return table.readOnly()
        && storage instanceof MergeTreeStorage
        && table.mutations().pending(part.name()).isEmpty();
  }

  /** Merges a part with its patches, outside the data directory. */
  private Disk merged(Part part, List<Part> patches) throws IOException {
    Scratch scratch = Scratch.temporary(UUID.randomUUID());
    scratches.add(scratch);
    Disk place = scratch.disk().within(scratch.newPath());
    place.createDirectories("");
    try (MergeTask task =
        MergeTask.of(
            List.of(present.seen(part, patches)),
            part.name().text(),
            present.definition(),
            storage
                .merges()
                .options(present.entry().create().settings())
                .withTtl(MergeOptions.Ttl.LEFT),
            place,
            Surroundings.on(table.resources().config().time()),
            table.allocator())) {
      while (task.advance()) {
        Cancellation.current().check();
      }
      return place.within(task.take());
    }
  }

  /** The parts as the definition has them. Those that an ALTER has not reached are rewritten. */
  BackupSource.TableCopy copy(String replicaOf) throws IOException {
    for (MutationEntry mutation : ofReplica.values()) {
      if (mustFinish(table, parts, mutation, ofReplica.values())) {
        throw overtaken("an ALTER", mutation);
      }
    }
    Map<PartName, Disk> files = new LinkedHashMap<>();
    List<Part> allPatches = Patches.among(held.parts());
    for (Part part : parts) {
      refuseOvertaken(part);
      List<Part> patches = Patches.of(part.name(), allPatches, Long.MAX_VALUE);
      if (mergesCopy(part) && patches.stream().anyMatch(patch -> Patches.isNeeded(patch, part))) {
        files.put(part.name(), merged(part, patches));
        continue;
      }
      List<Alter.Command> all = present.changes(part);
      List<Alter.Command> changes =
          MutationChain.ofColumns(
              IntStream.range(0, all.size())
                  .filter(i -> SchemaHistory.keeps(all.get(i)) || clearsRenamed(all, i))
                  .mapToObj(all::get)
                  .toList());
      String directory = changes.isEmpty() ? part.name().text() : rewrite(part, changes);
      files.put(part.name(), table.directory().within(directory));
    }
    TableEntry entry = present.entry();
    return new BackupSource.TableCopy(
        Optional.of(
            entry.create().named(false, entry.name(), Optional.of(entry.uuid().toString()))),
        "",
        replicaOf,
        files,
        mutations.values().stream()
            .filter(mutation -> files.keySet().stream().anyMatch(part -> awaits(mutation, part)))
            .toList());
  }

  /** A restore runs mutations on the copy, which has followed the later ALTERs already. */
  private void refuseOvertaken(Part part) {
    List<Alter.Command> earlier = new ArrayList<>();
    for (MutationEntry mutation : ofReplica.values()) {
      if (!MutationList.awaits(mutation, part.name())) {
        continue;
      }
      List<Alter.Command> commands = mutation.parsedCommands().orElse(List.of());
      for (Alter.Command command : commands) {
        if (RowRules.takesName(present.definition(), command, earlier)
            || RowRules.retypes(
                present.definition(),
                name -> Optional.ofNullable(part.loaded().orElseThrow().columns().get(name)),
                command,
                earlier)) {
          throw overtaken(command.text(), mutation);
        }
      }
      earlier.addAll(commands);
    }
  }

  private EngineException overtaken(String by, MutationEntry mutation) {
    return EngineException.of(
        ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
        "can't back up table %s: %s has changed a column that an unfinished mutation"
            + " uses; wait until system.mutations shows that the mutation is done, or back up"
            + " replica %s",
        table.name().text(),
        by,
        mutation.sourceReplica());
  }

  /**
   * Whether a replica's mutation could give other rows in a restore. That runs the mutations
   * together, under the present definition.
   *
   * @param all the replica's mutations, in order
   */
  static boolean mustFinish(
      TableState table, List<Part> parts, MutationEntry mutation, Collection<MutationEntry> all) {
    List<Part> waiting =
        parts.stream().filter(part -> MutationList.awaits(mutation, part.name())).toList();
    if (waiting.isEmpty()) {
      return false;
    }
    List<Alter.Command> commands = mutation.parsedCommands().orElse(List.of());
    TableDefinition now = table.definition();
    Optional<TableDefinition> then =
        FormerSchemasFile.find(table.directory(), mutation)
            .map(former -> table.definition(former.schema().appliedTo(table.create())));
    if (then.isEmpty()) {
      return false;
    }
    List<MutationEntry> together =
        all.stream()
            .filter(one -> waiting.stream().anyMatch(part -> MutationList.awaits(one, part.name())))
            .toList();
    Stream<Alter.Command> later =
        together.stream()
            .skip(together.indexOf(mutation) + 1L)
            // Most need no parsing, which would take quadratic time.
            .filter(one -> one.alterVersion() >= 0 || one.commands().contains("CLEAR"))
            .flatMap(one -> one.parsedCommands().orElse(List.of()).stream());
    boolean aboutRows =
        commands.stream()
            .anyMatch(one -> RowRules.serves(one) || one instanceof Alter.MaterializeTtl);
    return (aboutRows && together.size() > 1)
        || MutationInputs.changedBy(later, then.get(), commands, waiting)
        || MutationInputs.differ(then.get(), now, commands, waiting);
  }

  private boolean awaits(PendingMutation mutation, PartName part) {
    Mutations.Mutation own = ofPlainTable.get(mutation.number());
    return mutation.concerns(part) && (own == null || own.reaches(part));
  }

  private String rewrite(Part part, List<Alter.Command> changes) throws IOException {
    if (table.readOnly()) {
      throw EngineException.of(
          ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
          "can't back up the read-only table %s while an ALTER is pending; wait until"
              + " system.mutations shows that the ALTER is done",
          table.name().text());
    }
    String directory = table.temporary();
    copies.add(directory);
    new PartCopier(table).copy(part, changes, present.definition(), table, directory);
    return directory;
  }

  @Override
  public void close() throws IOException {
    try (held) {
      scratches.forEach(scratch -> Cleanup.run("delete the copy of a part", scratch::close));
      for (String directory : copies) {
        Cleanup.run("delete " + directory, () -> table.directory().deleteRecursively(directory));
      }
    } finally {
      table.endReading();
    }
  }
}
