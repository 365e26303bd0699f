package io.coppice.engine.backup;

import io.coppice.backup.run.BackupSettings;
import io.coppice.backup.run.RestoreTarget.Wanted;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.engine.Replication;
import io.coppice.engine.Table;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeFactory;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.replicated.RestoreIds;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.table.RestoredParts;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.queue.VirtualParts;
import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** Refuses tables that cannot take the rows of a backup. Thread-safe. */
record RestoreChecks(TableRestores restores) {
  Optional<String> check(Wanted wanted, Map<TableName, CreateTable> coming) throws IOException {
    CreateTable create = wanted.create();
    if (restores.has(create.name())) {
      ManagedStorage storage = restores.registry().storage(create.name());
      if (!storage
          .create()
          .view()
          .map(CreateTable.Source.View::body)
          .equals(create.view().map(CreateTable.Source.View::body))) {
        throw unlike(storage.create(), create);
      }
      storage = Tables.holder(storage);
      requireAlike(storage.create(), create);
      if (storage.table().isPresent()) {
        AbstractMergeTreeStorage table = AbstractMergeTreeStorage.of(storage);
        table.state().refuseIfReadOnly("restore");
        if (!storage.create().columns().equals(create.columns())
            && !storedNames(table.definition())
                .containsAll(storedNames(restores.definition(create)))) {
          throw unlike(storage.create(), create);
        }
        if (wanted.mustBeEmpty()) {
          requireFillable(table, wanted);
        }
      }
      return restores
          .replicated(create.name())
          .map(one -> restores.place(one.state().entry()).id());
    }
    TableEntry planned =
        restores.registry().newTables().plan(create, MergeTreeFactory.ALLOWING_STORED, coming);
    if (!Replication.of(create)) {
      return Optional.empty();
    }
    Replication.Place place = restores.place(ViewStorage.innerTable(planned).orElse(planned));
    if (wanted.mustBeEmpty()) {
      requireNoRows(place, wanted.key());
    }
    return Optional.of(place.id());
  }

  void requireChecks(CreateTable stored) {
    Optional<ManagedStorage> table = restores.find(stored.name());
    if (table.isPresent() && !checks(stored).containsAll(checks(table.get().create()))) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "the rows of the backup may violate a CHECK or a VARCHAR(n) of table %s; restore"
              + " AS another table and use INSERT … SELECT, or set %s = 0 to restore the rows unchecked",
          stored.name().text(),
          BackupSettings.REQUIRE_CHECKS);
    }
  }

  private static List<String> checks(CreateTable table) {
    return table.constraints().stream()
        .filter(one -> !one.assume())
        .map(one -> one.expression().text())
        .toList();
  }

  /** Whether the parts of a backup can give a table no key twice, so that they need no check. */
  static boolean keepsKeysUnique(CreateTable table, Wanted wanted) {
    return wanted.mustBeEmpty()
        && UniqueKey.holds(wanted.create())
        && wanted.create().primaryKey().equals(table.primaryKey());
  }

  void checkRemovedParts(Wanted wanted, Set<String> parts) throws IOException {
    Optional<AbstractMergeTreeStorage> table = restores.existing(wanted).map(Table::storage);
    if (table.isEmpty()) {
      return;
    }
    RestoredParts earlier = table.get().restored(wanted.key());
    Optional<String> removed =
        earlier.removed().stream().filter(parts::contains).sorted().findFirst();
    if (removed.isPresent()
        && !(earlier.added().isEmpty() && wasEmptied(table.get(), wanted))
        && table.get().state().restores().current().stream()
            .noneMatch(one -> one.key().equals(wanted.key()) && one.closed())) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s got part %s from an earlier RESTORE of this backup, and those rows"
              + " have since been deleted or cancelled by other rows, so this RESTORE would"
              + " bring them back. Leave the table out, restore AS another table, or set %s = 1"
              + " to bring them back",
          table.get().name().text(),
          removed.get(),
          BackupSettings.ALLOW_REMOVED_PARTS);
    }
  }

  private boolean wasEmptied(AbstractMergeTreeStorage table, Wanted wanted) {
    return !restores.hasRows(wanted) && !mayHaveCancelled(table, wanted);
  }

  /** A table may also be empty because its other rows have cancelled the restored ones. */
  private static boolean mayHaveCancelled(AbstractMergeTreeStorage table, Wanted wanted) {
    return !wanted.mustBeEmpty() && table.state().cancelsRows();
  }

  void checkClears(CreateTable stored, List<Alter.Command> pending) {
    for (int i = 0; i < pending.size(); i++) {
      if (pending.get(i) instanceof Alter.ClearElement clear
          && TableSnapshot.clearsUnknown(restores.definition(stored), clear)
          && pending.stream().skip(i).noneMatch(later -> takesName(later, clear.name()))) {
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "the backup has an unfinished %s, but that column was later renamed or dropped,"
                + " so the command cannot be applied. Set %s = 1 to skip the command; a renamed"
                + " column then keeps the values that were to be cleared",
            clear.text(),
            BackupSettings.SKIP_UNKNOWN_CLEARS);
      }
    }
  }

  /** A backup of ClickHouse has such commands among its mutations. */
  private static boolean takesName(Alter.Command command, String column) {
    return (command instanceof Alter.RenameColumn rename && rename.from().equals(column))
        || (command instanceof Alter.DropElement drop
            && drop.element() == Alter.Element.COLUMN
            && drop.name().equals(column));
  }

  /** A new replica would get the rows of the others, beside those of the backup. */
  private static void requireNoRows(Replication.Place place, String key) {
    Coordinator session = place.ensemble().session();
    session.sync();
    List<String> holders =
        session.children(place.paths().replicas()).stream()
            .filter(name -> !session.children(place.paths().replica(name).parts()).isEmpty())
            .toList();
    if (!holders.isEmpty() && !RestoreIds.exist(session, place.paths(), key)) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "the table would join the replicas %s at %s, which already have rows. To get the"
              + " backup's rows, restore AS another name. To join those replicas, set"
              + " structure_only = 1. If they are gone for good, first use SYSTEM DROP REPLICA",
          holders,
          place.paths().root());
    }
  }

  /** All that says what parts hold; a replicated table may get those of a plain one. */
  private static List<Object> structure(CreateTable create) {
    return List.of(
        create.columns().stream() // a TIMESTAMP of 1.0.0 has the type of instants in UTC
            .map(column -> List.of(column.name(), column.type().map(AmbiguousTimes::withoutZone)))
            .toList(),
        create.engine().map(kind -> kind.name().replaceFirst("^Replicated", "")),
        create.engine().stream()
            .flatMap(kind -> kind.arguments().stream())
            .dropWhile(Literal.class::isInstance)
            .toList(),
        create.indexes(),
        create.partitionBy(),
        create.primaryKey(),
        create.orderBy(),
        PartKeys.INDEX_GRANULARITY.in(create.settings()));
  }

  private static Set<String> storedNames(TableDefinition table) {
    return table.storedColumns().stream().map(ColumnDefinition::name).collect(Collectors.toSet());
  }

  static void requireAlike(CreateTable existing, CreateTable inBackup) {
    if (!structure(existing).equals(structure(inBackup))) {
      throw unlike(existing, inBackup);
    }
  }

  private static EngineException unlike(CreateTable existing, CreateTable inBackup) {
    return EngineException.of(
        ErrorCode.CANNOT_RESTORE_TABLE,
        "can't restore into %s: its definition differs from the backup's, which is %s;"
            + " restore AS another name",
        existing.text(),
        inBackup.named(false, inBackup.name(), Optional.empty()).text());
  }

  /** Refuses a table with other rows, or whose parts of an earlier run were changed since. */
  static void requireFillable(AbstractMergeTreeStorage table, Wanted wanted) throws IOException {
    requireReceipts(table, wanted);
    Collection<PartName> added = table.restored(wanted.key()).added().values();
    if (added.isEmpty() && wanted.mustBeEmpty()) {
      requireEmpty(table);
    }
    if (added.stream().anyMatch(mutated(table))) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s has rows of an interrupted RESTORE of this backup, and was mutated since. TRUNCATE it, restore AS another table, or keep it as it is with SYSTEM ABANDON RESTORE %s",
          table.name().text(),
          table.name().text());
    }
  }

  /**
   * A check that a closed replica gets no mutation from now on. Its parts come one at a time, so a
   * mutation could change only some of them. A mutation that has its block numbers and is not
   * recorded yet must take new ones, because the check changes the version that it commits on.
   */
  static Runnable againstMutations(AbstractMergeTreeStorage table) {
    if (!(table instanceof ReplicatedStorage replica) || !table.state().isClosedByRestore()) {
      return () -> {};
    }
    Set<String> earlier = Set.copyOf(mutationIds(replica));
    return () -> {
      ReplicaWaits.during(
          replica.protocol(),
          tenure -> tenure.commit(List.of(Op.set(tenure.paths().mutations(), ""))));
      if (!earlier.containsAll(mutationIds(replica))) {
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "table %s was mutated while its parts were being restored, so its RESTORE is"
                + " unfinished; run the statement again",
            table.name().text());
      }
    };
  }

  private static List<String> mutationIds(ReplicatedStorage table) {
    String path = table.protocol().tenures().replica().paths().mutations();
    return ReplicaWaits.ask(
        table.protocol(),
        session -> {
          session.sync();
          return session.children(path);
        });
  }

  /** Refuses a table that cannot tell which of its rows an earlier run has added. */
  static void requireReceipts(AbstractMergeTreeStorage table, Wanted wanted) throws IOException {
    List<UnfinishedRestore> lost =
        table.state().restores().current().stream()
            .filter(one -> one.key().equals(wanted.key()) && one.hasLostReceipts())
            .toList();
    // A replica fetches its parts to look at the receipts.
    if (lost.isEmpty() || !table.restored(wanted.key()).added().isEmpty()) {
      return;
    }
    if (table.reader().visibleRowCount() > 0) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s may have rows of an interrupted RESTORE of this backup, and the record"
              + " of that RESTORE was lost from ZooKeeper. TRUNCATE it, restore AS another"
              + " table, or keep it as it is with SYSTEM ABANDON RESTORE %s",
          table.name().text(),
          table.name().text());
    }
    if (mayHaveCancelled(table, wanted) && lost.stream().noneMatch(UnfinishedRestore::closed)) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s is empty, but an interrupted RESTORE of this backup may have added rows"
              + " that other rows have cancelled in a merge. The record of that RESTORE was lost"
              + " from ZooKeeper. Leave the table out, or run SYSTEM ABANDON RESTORE %s first to"
              + " add all rows again, which may count some twice",
          table.name().text(),
          table.name().text());
    }
  }

  /** Tells the parts that a mutation or a patch has changed or will change. */
  private static Predicate<PartName> mutated(AbstractMergeTreeStorage table) {
    VirtualParts pending =
        VirtualParts.of(
            table.mutations().stream().flatMap(one -> one.toDo().stream()).distinct().toList());
    List<PartName> names = table.state().partSet().active().stream().map(Part::name).toList();
    Set<String> patched =
        names.stream()
            .flatMap(name -> name.patchedPartition().stream())
            .collect(Collectors.toSet());
    VirtualParts active = VirtualParts.of(names);
    return part ->
        pending.holding(part).isPresent()
            || patched.contains(part.partition())
            || active.holding(part).filter(now -> now.mutation() > part.maxBlock()).isPresent();
  }

  static void requireEmpty(AbstractMergeTreeStorage storage) throws IOException {
    TableState table = storage.state();
    try (PartSnapshot snapshot = table.completeSnapshot()) {
      long rows = storage.reader().visibleRowCount();
      if (rows == 0) {
        return;
      }
      LongStream.Builder written = LongStream.builder();
      for (Part part : snapshot.parts()) {
        table.directory().modifiedMillis(part.name() + "/checksums.txt").ifPresent(written);
      }
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s has %d rows%s; restore AS another table, or use SETTINGS"
              + " allow_non_empty_tables = 1 to add the backup's rows to the existing ones, which"
              + " can double rows",
          table.name().text(),
          rows,
          written.build().min().stream()
              .mapToObj(
                  millis -> ", in parts written since " + Instant.ofEpochSecond(millis / 1000))
              .collect(Collectors.joining()));
    }
  }
}
