package io.coppice.engine.backup;

import io.coppice.backup.run.RestoreTarget;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.ddl.WaitingRows;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.store.RestoreList;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.plan.Awaited;
import io.coppice.replicated.replica.QueuedRows;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Keeps the durable record of one RESTORE, which has an entry for each table. The entries begin in
 * the engine's list, and move to the lists of the tables once those exist. There they follow a
 * RENAME, go with a DROP, and reach all replicas. Confined to one thread.
 */
final class RestoreProgress implements RestoreTarget.Progress {
  private final TableRestores restores;
  private final RestoreTarget.Statement statement;
  private final Instant started;
  private final InterruptedRun earlier;
  private final Set<TableName> names = new HashSet<>();
  private final Set<TableName> closed = new HashSet<>();
  private final List<Entered> entered = new ArrayList<>();
  private final List<Runnable> whenClosed = new ArrayList<>();

  /**
   * A table whose list has the entry.
   *
   * @param own the entry of this run, unless it has ended at once
   * @param operations those that had entries with the same key before
   * @param drops the partition version before the first part, if this host fills a replica
   */
  private record Entered(
      RestoreTarget.Share share,
      AbstractMergeTreeStorage table,
      Optional<UnfinishedRestore> own,
      Set<String> operations,
      Optional<TableBackups.PartitionVersion> drops) {}

  private RestoreProgress(TableRestores restores, RestoreTarget.Statement statement) {
    this.restores = restores;
    this.statement = statement;
    this.earlier = InterruptedRun.of(restores, statement);
    this.started = Instant.ofEpochMilli(restores.resources().config().time().wallMillis());
  }

  static RestoreProgress begin(TableRestores restores, RestoreTarget.Statement statement)
      throws IOException {
    RestoreProgress progress = new RestoreProgress(restores, statement);
    restores.unfinished().beginRun(statement.id());
    try {
      progress.recordAfterWaitingRows();
      return progress;
    } catch (IOException | RuntimeException e) {
      progress.close();
      throw e;
    }
  }

  /** Acknowledged rows are written first, because a closed table would refuse them. */
  private void recordAfterWaitingRows() throws IOException {
    List<AbstractMergeTreeStorage> closing =
        statement.tables().stream()
            .map(RestoreTarget.Share::table)
            .filter(RestoreTarget.Wanted::mustBeEmpty)
            .flatMap(wanted -> restores.existing(wanted).stream())
            .map(Table::storage)
            .toList();
    closing.forEach(
        table -> ReplicatedStorage.from(table).ifPresent(RestoreProgress::flushOtherReplicas));
    new WaitingRows(restores.resources(), restores.registry()).close(closing, this::record);
  }

  private static void flushOtherReplicas(ReplicatedStorage table) {
    try {
      ReplicaWaits.repeating(
          table.protocol(),
          () -> {
            QueuedRows.flushOthers(table.protocol().tenures(), Awaited.DEFAULT.limit());
            return table;
          });
    } catch (EngineException e) {
      if (e.code() != ErrorCode.TIMEOUT_EXCEEDED) {
        throw e;
      }
      // Its message offers a setting that RESTORE lacks.
      throw new EngineException(
          e.code(),
          "another replica of %s has not written its asynchronous inserts; wait for it or stop it, and run the RESTORE again"
              .formatted(table.name().text()),
          e);
    }
  }

  private void record() throws IOException {
    List<UnfinishedRestore> entries = new ArrayList<>();
    for (RestoreTarget.Share share : statement.tables()) {
      RestoreTarget.Wanted wanted = share.table();
      CreateTable create = wanted.create();
      Optional<AbstractMergeTreeStorage> table = restores.existing(wanted).map(Table::storage);
      // A table that stays in use may be mutated between two runs of one statement.
      if (table.isPresent()
          && !share.parts().isEmpty()
          && (wanted.mustBeEmpty()
              || table.get().state().restores().current().stream()
                  .noneMatch(one -> isOwn(one, share) && !one.closed()))) {
        RestoreChecks.requireFillable(table.get(), wanted);
      }
      if (table.isPresent() && share.filledHere()) {
        requireSameContents(table.get(), share);
      }
      names.add(create.name());
      if (wanted.mustBeEmpty() || (statement.withData() && table.isEmpty())) {
        closed.add(create.name());
      }
      String planned =
          create.view().flatMap(CreateTable.Source.View::innerUuid).or(create::uuid).orElseThrow();
      entries.add(
          entry(share, table.map(Storage::uuid).orElseGet(() -> UUID.fromString(planned)), "")
              .withContents(earlier.versionBefore(share)));
    }
    restores
        .resources()
        .creatingRestores()
        .edit(
            list -> {
              list.removeIf(
                  one -> one.operation().equals(statement.id()) && names.contains(one.table()));
              list.addAll(entries);
            });
  }

  /** Receipts name only the parts, and each replica in a backup may have others of those names. */
  private void requireSameContents(AbstractMergeTreeStorage table, RestoreTarget.Share share)
      throws IOException {
    if (table.state().restores().current().stream()
            .anyMatch(
                one ->
                    one.key().equals(share.table().key())
                        && !one.contents().isEmpty()
                        && !one.contents().equals(share.contents()))
        && !restores.added(share.table()).isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "table %s has rows from an interrupted RESTORE that read another replica's copy"
              + " in this backup; finish that RESTORE with the same replica_num_in_backup, or"
              + " TRUNCATE the table",
          table.name().text());
    }
  }

  private UnfinishedRestore entry(RestoreTarget.Share share, UUID uuid, String replica) {
    RestoreTarget.Wanted wanted = share.table();
    TableName name = wanted.create().name();
    return new UnfinishedRestore(
        statement.id(),
        wanted.key(),
        name,
        uuid,
        replica,
        closed.contains(name),
        !name.equals(share.source()),
        started,
        statement.location(),
        statement.text(),
        share.contents());
  }

  private boolean isOwn(UnfinishedRestore entry, RestoreTarget.Share share) {
    return entry.operation().equals(statement.id()) && entry.key().equals(share.table().key());
  }

  @Override
  public void created(RestoreTarget.Share share) throws IOException {
    Optional<AbstractMergeTreeStorage> table = restores.existing(share.table()).map(Table::storage);
    if (table.isEmpty() || !statement.withData()) {
      return;
    }
    if (share.filledHere() && !share.parts().isEmpty()) {
      RestoreChecks.requireReceipts(table.get(), share.table());
    }
    if (closed.contains(share.table().create().name())) {
      // A new replica could not ask before, and the others have gone on acknowledging rows.
      ReplicatedStorage.from(table.get()).ifPresent(RestoreProgress::flushOtherReplicas);
    }
    RestoreList own = table.get().state().restores();
    Set<String> operations = new HashSet<>();
    UnfinishedRestores.edit(
        table.get(),
        list -> {
          earlier.requireNotEnded(share); // the table may be new here, or have ended just now
          list.stream()
              .filter(one -> one.key().equals(share.table().key()))
              .forEach(one -> operations.add(one.operation()));
          if (list.stream()
              .noneMatch(one -> isOwn(one, share) && one.replica().equals(own.replica()))) {
            list.add(entry(share, table.get().uuid(), own.replica()));
          }
          list.replaceAll(
              one ->
                  share.filledHere() && one.key().equals(share.table().key())
                      ? one.withContents(share.contents())
                      : one);
        });
    Optional<TableBackups.PartitionVersion> drops =
        ReplicatedStorage.from(table.get())
            .filter(any -> share.filledHere())
            .map(TableBackups::partitionVersion);
    Optional<UnfinishedRestore> entry =
        own.known().stream()
            .filter(one -> isOwn(one, share) && one.replica().equals(own.replica()))
            .findAny();
    entered.add(new Entered(share, table.get(), entry, operations, drops));
  }

  @Override
  public void createdAll() throws IOException {
    Set<TableName> whole =
        statement.tables().stream()
            .filter(RestoreTarget.Share::whole)
            .map(share -> share.table().create().name())
            .collect(Collectors.toSet());
    RestoreList creating = restores.resources().creatingRestores();
    for (Entered one : entered) {
      creating.known().stream()
          .filter(entry -> entry.key().equals(one.share().table().key()))
          .forEach(entry -> one.operations().add(entry.operation()));
    }
    creating.edit(
        list ->
            list.removeIf(
                one ->
                    (one.operation().equals(statement.id()) ? names : whole)
                        .contains(one.table())));
    withdrawIfOvertaken();
  }

  /** Another run may have filled tables between their check and their entries. Those stay open. */
  private void withdrawIfOvertaken() throws IOException {
    List<Entered> overtaken = new ArrayList<>();
    for (Entered one : entered) {
      RestoreTarget.Wanted wanted = one.share().table();
      // The first look at the receipts makes a replica fetch. The second finds those of a run that
      // goes on.
      if (wanted.mustBeEmpty()
          && restores.added(wanted).isEmpty()
          && one.table().reader().visibleRowCount() > 0
          && restores.added(wanted).isEmpty()) {
        overtaken.add(one);
      }
    }
    if (overtaken.isEmpty()) {
      return;
    }
    for (Entered one : entered) {
      if (overtaken.contains(one) || one.share().parts().isEmpty()) {
        UnfinishedRestores.edit(
            one.table(), list -> list.removeIf(entry -> isOwn(entry, one.share())));
      }
    }
    throw EngineException.of(
        ErrorCode.CANNOT_RESTORE_TABLE,
        "table %s was empty when this RESTORE began, but has received rows since,"
            + " perhaps from another run of it; check the table before you restore again",
        overtaken.get(0).table().name().text());
  }

  @Override
  public void filled(RestoreTarget.Wanted table) {
    for (Entered one : entered) {
      TableState state = one.table().state();
      if (one.share().table().create().name().equals(table.create().name())
          && state.restores().known().stream().allMatch(entry -> ends(one.share(), entry))) {
        whenClosed.add(state.restoredRows().noteFilled());
      }
    }
  }

  @Override
  public void requireNoDrops() {
    entered.forEach(this::requireNoDrops);
  }

  /** Missing parts alone do not tell, because a merge may leave no row of one. */
  private void requireNoDrops(Entered one) {
    if (one.drops().isEmpty()
        || ReplicatedStorage.from(one.table())
            .map(TableBackups::partitionVersion)
            .equals(one.drops())) {
      return;
    }
    try {
      Set<String> added = one.table().restored(one.share().table().key()).added().keySet();
      if (!added.containsAll(one.share().parts())) {
        throw EngineException.of(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "restored parts of table %s were dropped meanwhile, so its RESTORE is"
                + " incomplete; run the RESTORE again, unless another RESTORE of this backup has"
                + " completed the table",
            one.table().name().text());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void complete() throws IOException {
    for (Entered one : entered) {
      UnfinishedRestores.edit(
          one.table(),
          list -> {
            requireNoDrops(one); // the edit may have waited for ZooKeeper while another run began
            // Once this run's entry has ended, the others are those of later runs.
            if (list.stream().anyMatch(entry -> isEntryOf(one, entry))) {
              list.removeIf(entry -> ends(one.share(), entry));
            }
          });
    }
  }

  private boolean isEntryOf(Entered table, UnfinishedRestore entry) {
    return isOwn(entry, table.share())
        && table
            .own()
            .filter(
                own ->
                    own.replica().equals(entry.replica()) && own.started().equals(entry.started()))
            .isPresent();
  }

  /** A whole table also ends the other restores of the same rows, and those that it replaces. */
  private boolean ends(RestoreTarget.Share share, UnfinishedRestore entry) {
    return isOwn(entry, share)
        || (share.whole()
            && (entry.key().equals(share.table().key())
                || (share.table().mustBeEmpty() && entry.closed())));
  }

  /** Receipts stay while another statement may be run again that has the same parts. */
  @Override
  public void cleanUp() throws IOException {
    Set<String> unfinished =
        restores.unfinished().list().stream()
            .map(one -> one.entry().operation())
            .filter(one -> !one.equals(statement.id()))
            .collect(Collectors.toSet());
    for (Entered one : entered) {
      RestoreTarget.Wanted wanted = one.share().table();
      // Release c3a5bef4 has no entries, so only its other receipts show its statement.
      if (one.share().filledHere()
          && one.table().state().isOpen()
          && Collections.disjoint(one.operations(), unfinished)
          && one.table().state().restores().known().stream()
              .noneMatch(entry -> entry.key().equals(wanted.key()))
          && (one.share().whole() || one.share().parts().containsAll(restores.added(wanted)))) {
        restores.finish(wanted);
      }
    }
  }

  @Override
  public void close() {
    whenClosed.forEach(Runnable::run);
    restores.unfinished().endRun(statement.id());
  }
}
