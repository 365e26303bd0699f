package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.Patches;
import io.coppice.engine.table.CombinedRows;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.MutationLookups;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.RowIds;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.table.TableContents;
import io.coppice.engine.table.TableMutations;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.version.VersionStore;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * One table as a transaction has changed it: the parts of its snapshot, their private patches or
 * successors, and added rows. Confined to one thread at a time.
 */
final class TableWrites {
  final MergeTreeStorage storage;
  final TableState table;
  final TableContents snapshot;
  final PrivateParts files;
  final AddedRows added;
  final AddedIds ids;

  /** The successors of the snapshot's parts that have changed; empty where no row is left. */
  final Map<Part, Optional<Part>> changed = new LinkedHashMap<>();

  /** Its patches of the snapshot's parts that have no successors. */
  final PrivatePatches patches;

  /** The changed rows of the snapshot, as far as {@link #knowsChangedRows} says. */
  final ChangedCells cells = new ChangedCells();

  final TableState.Present schema;

  /** The parts of the snapshot whose changed rows are not known, or have left their offsets. */
  private final Set<Part> changedAsWhole = new HashSet<>();

  private boolean changedOwn;
  private final HeldTable held;
  private final List<Part> earlierPatches;

  TableWrites(MergeTreeStorage storage, VersionStore.Version version) {
    this.storage = storage;
    this.table = storage.state();
    this.snapshot = table.publisher().contentsIn(version);
    this.held = table.publisher().hold(version, false).orElseThrow();
    this.schema = held.schema();
    this.earlierPatches = Patches.among(held.storedParts());
    this.files = new PrivateParts(storage, schema);
    this.patches = new PrivatePatches(table, schema.definition(), files);
    this.added = new AddedRows(storage, schema, files);
    this.ids = new AddedIds(this);
  }

  EngineException conflict(String what) {
    return TransactionErrors.conflict(schema.entry().name(), what);
  }

  void requireSameDefinition() {
    TableState.Present now = table.present();
    if (!table.isOpen()
        || !now.entry().equals(schema.entry())
        || now.dataVersion() != schema.dataVersion()) {
      throw TransactionErrors.redefined(schema.entry().name());
    }
  }

  TableDefinition definition() {
    return schema.definition();
  }

  /**
   * The active part that has the rows of a part of the snapshot. Throws if another writer has
   * dropped or changed them, unless it is known which rows that were.
   */
  Part holder(Part old) {
    return table
        .partSet()
        .covering(old.name())
        .filter(
            holder ->
                snapshot.hasRowsOf(holder)
                    ? changed.containsKey(old)
                        || CombinedRows.areComparedBy(definition())
                        || !isSpanned(old, holder)
                    : knowsChangedRows(old)
                        && snapshot.knowsChangesOf(holder)
                        && !isDropped(old, holder))
        .orElseThrow(() -> changedPart(old));
  }

  /** A merge may span a part that has left. One that a TTL has emptied has not left. */
  private boolean isSpanned(Part old, Part holder) {
    return !holder.equals(old) && snapshot.removals().uncoveredParts().test(old.name());
  }

  /** The same, or an empty part has covered it. */
  private boolean isDropped(Part old, Part holder) {
    return !holder.equals(old) && snapshot.removals().droppedParts().test(old.name());
  }

  EngineException changedPart(Part part) {
    return conflict(
        "another statement has changed rows of part "
            + part.name()
            + " after the transaction began");
  }

  /** Whether {@link #cells} has all changed rows of a part of the snapshot. */
  boolean knowsChangedRows(Part old) {
    return !changedAsWhole.contains(old);
  }

  /** Whether the table has got the part of an insert after the snapshot. */
  boolean isLater(PartName inserted) {
    // A later merge may span a cancelled block that has no part any more.
    boolean had =
        table.cancelled().covers(inserted)
            ? snapshot.hasRowsOf(inserted, table.cancelled().changeOf(inserted))
            : table.partSet().covering(inserted).map(snapshot::hasRowsOf).orElse(true);
    return !had && held.storedParts().stream().map(Part::name).allMatch(inserted::disjoint);
  }

  /** Whether it sees rows of the snapshot that another writer may have removed since. */
  boolean showsRemovedRows() {
    PartSet parts = table.partSet();
    List<Part> shown = original().stream().filter(old -> successor(old).isPresent()).toList();
    List<Part> laterPatches =
        Patches.among(parts.active()).stream().filter(Predicate.not(snapshot::hasRowsOf)).toList();
    Predicate<PartName> dropped = snapshot.removals().droppedParts();
    return shown.stream()
        .anyMatch(
            old ->
                dropped.test(old.name())
                    || parts.covering(old.name()).filter(snapshot::hasRowsOf).isEmpty()
                    || !Patches.of(old.name(), laterPatches, Long.MAX_VALUE).isEmpty());
  }

  /** Whether a mutation that came after the snapshot may have passed over an active part. */
  boolean hasLaterMutation(Part part) {
    // Only the name tells, because KILL MUTATION removes the entries of finished mutations too.
    long mutation = part.name().mutation();
    return mutation > schema.lastMutation()
        && held.storedParts().stream()
            .map(Part::name)
            .allMatch(old -> mutation > Math.max(old.maxBlock(), old.dataVersion()));
  }

  /** What the transaction sees in the place of a part of the snapshot. */
  Optional<Part> successor(Part old) {
    return changed.getOrDefault(old, Optional.of(old));
  }

  /** The parts of the snapshot that have rows, without patches. */
  List<Part> original() {
    return withRows(held);
  }

  static List<Part> withRows(HeldTable table) {
    return table.storedParts().stream()
        .filter(part -> !part.name().patch() && rows(part) > 0)
        .toList();
  }

  static long rows(Part part) {
    return part.loaded().orElseThrow().rowCount();
  }

  /** Counts the rows that no lightweight DELETE hides, in parts that the caller holds. */
  long visibleRows(List<Part> parts) throws IOException {
    List<Part> all = new ArrayList<>(parts);
    all.addAll(earlierPatches);
    long count = 0;
    try (HeldTable some = held.with(all, () -> {});
        BatchStream rows =
            some.scan(any -> true).in(files.surroundings()).columns().open(table.allocator())) {
      while (rows.next()) {
        Cancellation.current().check();
        count += rows.batch().getRowCount();
      }
    }
    return count;
  }

  /** A part with its patches. */
  LoadedPart read(Part part) {
    return schema.seen(part, patchesOf(part));
  }

  private List<Part> patchesOf(Part part) {
    List<Part> all = new ArrayList<>(Patches.of(part.name(), earlierPatches, Long.MAX_VALUE));
    if (patches.hasRowsOf(part)) {
      all.addAll(Patches.of(part.name(), patches.all(), Long.MAX_VALUE));
    }
    return all;
  }

  Map<String, Literal> settings() {
    return RowIds.of(table).applyTo(schema.entry().create().settings());
  }

  /** The settings for some commands on a part of the snapshot, or on its successor. */
  private Map<String, Literal> settings(Part part, List<Alter.Command> commands) {
    return RowIds.of(table, part.loaded().orElseThrow(), commands)
        .applyTo(schema.entry().create().settings());
  }

  /** The rows that a statement sees which begins now. The caller closes them. */
  HeldTable hold() throws IOException {
    List<Part> all = new ArrayList<>(added.parts());
    held.storedParts().forEach(old -> successor(old).ifPresent(all::add));
    all.addAll(patches.all());
    all.sort(Comparator.comparing(Part::name));
    return held.with(all, files.read());
  }

  private interface Rewrite {
    Optional<Part> of(Part part, Map<String, Literal> settings) throws IOException;
  }

  /**
   * @param known whether {@link #cells} has the rows that change
   */
  private void rewrite(
      Predicate<PartName> chosen, List<Alter.Command> commands, boolean known, Rewrite rewrite)
      throws IOException {
    for (Part old : original()) {
      Optional<Part> part = successor(old).filter(one -> chosen.test(one.name()));
      if (part.isPresent()) {
        if (!known) {
          changedAsWhole.add(old);
        }
        holder(old); // the commit would find it too, after all the work
        Optional<Part> next = rewrite.of(part.get(), settings(part.get(), commands));
        if (next.isPresent() && rows(next.get()) != rows(old)) {
          changedAsWhole.add(old);
        }
        patches.supersede(old);
        changed.put(old, next);
        ids.noteChanged(old.name(), next.isEmpty());
        files.discard(part.get());
      }
    }
    for (Part part : added.parts()) {
      if (chosen.test(part.name())) {
        Optional<Part> next = rewrite.of(part, added.settings());
        added.replace(part, next);
        changedOwn = true;
        ids.noteChangedOwn(part.name(), next.isEmpty());
        files.discard(part);
      }
    }
  }

  /** Whether it has changed rows, be they of the snapshot or added. */
  boolean hasChangedRows() {
    return changedOwn || changesSnapshot();
  }

  /** Whether it has changed rows that others see. */
  boolean changesSnapshot() {
    return !changed.isEmpty() || !patches.isEmpty();
  }

  /** Whether the commit may take parts or ids from the table. */
  boolean mayDrop() {
    return !changed.isEmpty() || ids.dropsPartitions();
  }

  void drop(PartitionId partition) throws IOException {
    Predicate<PartName> meant = meant(partition);
    rewrite(meant, List.of(), false, (part, settings) -> Optional.empty());
    ids.noteDropped(meant);
  }

  /** The added parts that have rows left, or that only hold ids. */
  List<Part> kept() throws IOException {
    return added.parts().stream().filter(this::isKept).toList();
  }

  boolean isKept(Part part) {
    return rows(part) > 0 || added.isCancelled(part.name());
  }

  /** Whether a retry could leave its rows beside those of this attempt. */
  boolean accumulates() throws IOException {
    return !kept().stream()
        .filter(part -> rows(part) > 0)
        .map(Part::name)
        .allMatch(ids::dropsPartitionOf);
  }

  private Predicate<PartName> meant(PartitionId partition) {
    return PartitionIds.meant(schema.definition(), partition, table.allocator());
  }

  void check(RowPlaces places) throws IOException {
    if (places.areUsed()) {
      try (HeldTable now = hold()) {
        places.checkInTransaction(now.storedParts(), !added.parts().isEmpty(), added.haveMoved());
      }
    }
  }

  /** Runs a DELETE or UPDATE, and returns how many rows its condition has found. */
  long mutate(Alter.Command given, boolean deletes, StoredObjects objects) throws IOException {
    storage.checkRows(schema.definition(), List.of(given));
    Alter.Command command =
        new MutationLookups(table, () -> objects)
            .bound("", part -> true, (key, digest) -> digest, List.of(given))
            .get(0);
    if (deletes) {
      ids.noteDelete();
    }
    Predicate<PartName> meant =
        TableMutations.partition(given).map(this::meant).orElse(any -> true);
    requireMutated(meant);
    RowChange change = new RowChange(this, command, deletes, files.surroundings().among(objects));
    return change.run(meant);
  }

  /** The parts of the snapshot that patches can name: those without a successor. */
  List<Part> unchanged(Predicate<PartName> meant) {
    return original().stream()
        .filter(old -> !changed.containsKey(old) && meant.test(old.name()))
        .toList();
  }

  /** Whether it has successors or added rows. */
  boolean hasOwnParts() throws IOException {
    return changed.values().stream().anyMatch(Optional::isPresent) || !added.parts().isEmpty();
  }

  int patchCount() {
    return earlierPatches.size() + patches.all().size();
  }

  /** Adds the patches of a statement. */
  void addPatches(List<Part> written, List<Part> named, ChangedCells matched) throws IOException {
    cells.addAll(matched);
    patches.add(written, named);
    named.forEach(old -> ids.noteChanged(old.name(), false));
  }

  /**
   * Runs a command on some parts, each into a new one.
   *
   * @param matched the rows that it changes, if those are known
   * @param emptied tells the parts of which it leaves no row
   */
  void rewrite(
      Predicate<PartName> chosen,
      Alter.Command command,
      Optional<ChangedCells> matched,
      Predicate<Part> emptied,
      boolean matches,
      Surroundings surroundings)
      throws IOException {
    if (matched.isPresent()) {
      for (Part old : original()) { // added rows have ids of their own
        if (successor(old).filter(one -> chosen.test(one.name())).isPresent()) {
          cells.addAll(matched.get().within(old.name()));
        }
      }
    }
    rewrite(
        chosen,
        List.of(command),
        matched.isPresent(),
        (part, settings) -> {
          if (emptied.test(part)) {
            return Optional.empty();
          }
          Part whole = asRead(part, surroundings);
          // The command may read the part's name.
          LoadedPart source = whole.equals(part) ? read(part) : files.open(whole, part.name());
          Part result =
              files.mutate(whole, source, List.of(command), matches, settings, surroundings);
          files.discard(whole);
          return Optional.of(result);
        });
  }

  /**
   * Gives a part of the snapshot a successor in the place of its private patches, if it has any.
   */
  void writePatches(Part old) throws IOException {
    if (patches.hasRowsOf(old)) {
      changed.put(old, Optional.of(asRead(old, files.surroundings())));
      patches.supersede(old);
    }
  }

  /** Gives a part of the snapshot private patches in the place of its successor. */
  void turnIntoPatches(Part old) throws IOException {
    Optional<Part> next = changed.remove(old);
    patches.add(CellCopy.patches(this, cells, next.map(this::read), old), List.of(old));
    next.ifPresent(files::discard);
  }

  /** Gives the successor of a part of the snapshot some cells of a later version of that part. */
  void takeOver(Part old, ChangedCells theirs, LoadedPart later) throws IOException {
    Part next = changed.get(old).orElseThrow();
    List<Part> copied = CellCopy.patches(this, theirs, Optional.of(later), next);
    if (!copied.isEmpty()) {
      LoadedPart read = schema.seen(next, copied);
      Map<String, Literal> settings = settings(next, List.of());
      Part result = files.mutate(next, read, List.of(), false, settings, files.surroundings());
      changed.put(old, Optional.of(result));
      copied.forEach(files::discard);
      files.discard(next);
    }
  }

  /**
   * Throws if parts of the snapshot lack an earlier DELETE or UPDATE, which a change must not
   * overtake. The next attempt finds it finished.
   */
  private void requireMutated(Predicate<PartName> meant) throws IOException {
    for (PartName part : original().stream().map(Part::name).filter(meant).toList()) {
      if (table.mutations().pending(part).stream()
          .filter(
              mutation ->
                  mutation.number() <= schema.lastMutation() && mutation.ofDefinition().isEmpty())
          .anyMatch(mutation -> concerns(mutation, part))) {
        storage.mutating().finishAll();
        throw conflict("part " + part + " had a pending mutation when the transaction began");
      }
    }
  }

  private boolean concerns(Mutations.Mutation mutation, PartName part) {
    return mutation
        .commands()
        .map(all -> all.stream().anyMatch(one -> table.concerns(one, part, schema.definition())))
        .orElse(true);
  }

  /** The part itself, or a private one into which its patches are written. */
  private Part asRead(Part part, Surroundings surroundings) throws IOException {
    requireAltered(part);
    return patchesOf(part).isEmpty()
        ? part
        : files.mutate(part, read(part), List.of(), false, settings(part, List.of()), surroundings);
  }

  /** Throws if a part lacks an earlier ALTER. The next attempt finds it finished. */
  void requireAltered(Part part) throws IOException {
    if (!schema.changes(part).isEmpty()) {
      storage.mutating().finishChanges();
      throw conflict("part " + part.name() + " still awaited an ALTER when the transaction began");
    }
  }

  /** Runs REPLACE PARTITION. */
  void replace(TableWrites from, PartitionId partition, Map<String, Literal> settings)
      throws IOException {
    PartitionCommands.refuseAll(partition, "REPLACE");
    PartitionCommands.checkAlike(from.table, table);
    Predicate<PartName> meant = meant(partition);
    from.requireMutated(meant);
    List<Part> copies = new ArrayList<>();
    try (HeldTable source = from.hold()) {
      for (Part part : source.storedParts()) {
        if (!part.name().patch() && rows(part) > 0 && meant.test(part.name())) {
          Part whole = from.asRead(part, from.files.surroundings());
          PartName name = PartitionCommands.copiedName(from.table, part.name(), table);
          copies.add(files.copy(from.files, whole, added.numbered(name), settings));
          if (!whole.equals(part)) {
            from.files.discard(whole);
          }
        }
      }
    }
    if (copies.isEmpty() && !ChangeKeys.ALLOW_REPLACE_PARTITION_FROM_EMPTY_SOURCE.in(settings)) {
      throw PartitionCommands.emptySource(from.table, table, partition);
    }
    if (UniqueKey.holds(table.create())) {
      checkKeys(copies, meant);
    }
    drop(partition);
    for (Part copy : copies) {
      added.add(copy);
    }
  }

  /** The statement fails for a key that the transaction sees. The commit checks the others. */
  private void checkKeys(List<Part> copies, Predicate<PartName> replaced) throws IOException {
    Map<PartName, String> directories = new LinkedHashMap<>();
    copies.forEach(copy -> directories.put(copy.name(), files.directory(copy)));
    try (HeldTable rows = hold()) {
      UniqueKey.check(
          table,
          rows,
          directories,
          Map.of(),
          rows.storedParts().stream().map(Part::name).filter(replaced).collect(Collectors.toSet()));
    }
  }

  /** Deletes what is not committed. */
  void close() {
    try (held) {
      patches.close();
      added.dropGathered();
      files.discardAll();
    }
  }
}
