package io.coppice.engine.snapshot;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.VersionStore;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.plan.MoveWatch;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The names, definitions and rows of all local tables as of one moment. It belongs to no thread and
 * no statement, and lasts until it is closed. Thread-safe.
 *
 * <p>It keeps the files only of the tables that are {@linkplain #expect expected} or have been
 * read. Any other table is of the same moment too, and its read fails if those rows are gone.
 */
public final class EngineSnapshot implements AutoCloseable {
  private final SnapshotSource snapshots;
  private final VersionStore.Version version;
  private final CatalogVersion catalog;
  private final boolean withHidden;
  private final QuorumChecks quorums;
  private final Map<ReplicatedTable, MoveWatch.Mark> moveMarks;
  private volatile boolean tooOld;
  private volatile boolean withoutRights;
  private volatile boolean ofRestore;

  // These four are set before the snapshot is used.
  private Optional<LaterAccess> laterAccess = Optional.empty();
  private Map<Table, Predicate<PartName>> confirmed = new ConcurrentHashMap<>();
  private boolean ofTransaction;
  private Function<TableVersion, Optional<HeldTable>> uncommitted = table -> Optional.empty();

  @GuardedBy("this")
  private final Map<Storage, HeldTable> parts = new LinkedHashMap<>();

  @GuardedBy("this")
  private final Map<Storage, MemoryTable.Snapshot> batches = new LinkedHashMap<>();

  @GuardedBy("this")
  private boolean closed;

  EngineSnapshot(
      SnapshotSource snapshots,
      VersionStore.Version version,
      CatalogVersion catalog,
      boolean withHidden,
      QuorumChecks quorums,
      Map<ReplicatedTable, MoveWatch.Mark> moveMarks) {
    this.snapshots = snapshots;
    this.version = version;
    this.catalog = catalog;
    this.withHidden = withHidden;
    this.quorums = quorums;
    this.moveMarks = moveMarks;
  }

  void seeing(Function<TableVersion, Optional<HeldTable>> own) {
    uncommitted = own;
    ofTransaction = true;
  }

  /** The same moment and quorums for another statement of a transaction. The caller closes it. */
  public EngineSnapshot ofNextStatement(
      Function<TableVersion, Optional<HeldTable>> own, LaterAccess access) {
    EngineSnapshot next = snapshots.open(version, own);
    next.confirmed = confirmed;
    next.laterAccess = Optional.of(access);
    return next;
  }

  /** Empty outside a transaction. */
  public Optional<LaterAccess> laterAccess() {
    return laterAccess;
  }

  /** Counts all further reads as those of a write's definitions, such as defaults and views. */
  public void readWithoutRights() {
    withoutRights = true;
  }

  /**
   * Says that a RESTORE computes rows from it. It then uses no earlier load of a dictionary, and no
   * table that a RESTORE has yet to add rows to.
   */
  public void readForRestore() {
    ofRestore = true;
  }

  public boolean isOfRestore() {
    return ofRestore;
  }

  /** Notes a dictionary whose present rows the statement has got. */
  public void noteLoaded(TableVersion dictionary) {
    laterAccess.ifPresent(access -> access.noteRead(dictionary));
    noteRead(dictionary);
  }

  private void noteRead(TableVersion table) {
    if (withoutRights) {
      laterAccess.ifPresent(access -> access.noteReadWithoutRights(table));
    }
  }

  public CatalogVersion catalog() {
    return catalog;
  }

  /**
   * Holds the rows of a table that may be read. An error is left to that read.
   *
   * @param consistent whether it may be read with {@code select_sequential_consistency}
   */
  public void expect(TableVersion table, boolean consistent) {
    if (quorums.awaitAnnounced(table.entry().uuid())) {
      tooOld = true;
    }
    // A transaction cannot take a later moment, so its check compares the versions.
    if (consistent && !ofTransaction && replicated(table).filter(quorums::check).isPresent()) {
      tooOld = true;
    }
    try {
      if (table.present().isPresent()) {
        parts(table);
        if (consistent && !tooOld) {
          // A later DROP ends a pending quorum, and its part would then pass for confirmed.
          replicated(table).ifPresent(this::readQuorums);
        }
      } else if (table.storage() instanceof MemoryStorage) {
        held(table);
      }
    } catch (EngineException e) {
      // A table that is closed and still has its name is no better at a later moment.
      if (e.code() == ErrorCode.ABORTED
          || !Optional.of(table.storage()).equals(snapshots.catalog().storage(table.name()))) {
        tooOld = true;
      }
    }
  }

  /** Lets a replica that is read as one of several shards follow the moves between them first. */
  public void expectAsShard(ReplicatedTable replica) {
    if (!moveMarks.containsKey(replica)) {
      MoveWatch.Mark mark = replica.markMoves();
      moveMarks.put(replica, mark);
      if (mark.moves().orElse(0) > 0) {
        tooOld = true;
      }
    }
  }

  /** The mark that {@link #expectAsShard} has taken of a table before this moment. */
  public Optional<MoveWatch.Mark> moveMark(ReplicatedTable replica) {
    return Optional.ofNullable(moveMarks.get(replica));
  }

  /** Whether an expected table needs a later moment. */
  boolean isTooOld() {
    return tooOld;
  }

  /** The rows of a MergeTree table, which stay owned by this snapshot. */
  public synchronized HeldTable parts(TableVersion table) {
    requireOpen();
    noteRead(table);
    return parts.computeIfAbsent(
        table.storage(),
        storage ->
            uncommitted
                .apply(table)
                .or(
                    () ->
                        storage
                            .table()
                            .orElseThrow()
                            .storage()
                            .state()
                            .publisher()
                            .hold(version, withHidden))
                .orElseThrow(() -> deleted(table)));
  }

  /** The rows of a Memory table, which stay owned by this snapshot. */
  public synchronized List<VectorSchemaRoot> batches(TableVersion table) {
    noteRead(table);
    return held(table).batches();
  }

  private synchronized MemoryTable.Snapshot held(TableVersion table) {
    requireOpen();
    return batches.computeIfAbsent(
        table.storage(),
        storage ->
            ((MemoryStorage) storage).hold(version, withHidden).orElseThrow(() -> deleted(table)));
  }

  private static EngineException deleted(TableVersion table) {
    return EngineException.of(
        ErrorCode.ABORTED,
        "parts that table %s had when the statement began have been deleted; run the statement again",
        table.name().text());
  }

  private static Optional<Table> replicated(TableVersion table) {
    return table.storage().table().filter(one -> one.replica().isPresent());
  }

  /**
   * Tells which parts {@code select_sequential_consistency} reads; empty unless the table is a
   * replica. The supplier asks ZooKeeper, unless the table was expected.
   */
  public Optional<Supplier<Predicate<PartName>>> confirmed(TableVersion table) {
    return replicated(table)
        .map(
            replica ->
                () -> {
                  readQuorums(replica);
                  return confirmed.get(replica).or(ownParts(table)::contains);
                });
  }

  /** An uncommitted part may have the name of another that awaits its quorum. */
  private Set<PartName> ownParts(TableVersion table) {
    return ofTransaction
        ? parts(table).storedParts().stream()
            .filter(part -> part.change() < 0)
            .map(Part::name)
            .collect(Collectors.toSet())
        : Set.of();
  }

  private void readQuorums(Table replica) {
    if (!confirmed.containsKey(replica)) {
      confirmed.putIfAbsent(replica, quorums.confirmed(replica, version));
    }
  }

  /**
   * Refuses a table that a RESTORE had not filled yet. The error does not name it.
   *
   * @param inUse whether a RESTORE counts that leaves the table in use
   */
  public void requireRestored(TableVersion table, boolean inUse) {
    if (table.present().isEmpty()) {
      return;
    }
    TableState state = table.storage().table().orElseThrow().storage().state();
    if (state
        .restoredRows()
        .mayBeMissing(state.publisher().contentsIn(version), inUse || ofRestore)) {
      if (ofRestore) {
        throw new EngineException(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "the table to restore needs a dictionary or Join table that depends on"
                + " another table, whose RESTORE is unfinished. Restore that other table first,"
                + " and then this table in a separate statement");
      }
      throw new EngineException(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "the statement uses a row policy, a view with a DEFINER, a dictionary or a"
              + " materialized view that needs a table whose RESTORE was unfinished when the"
              + " statement or its transaction began. Try again after the RESTORE, or after"
              + " SYSTEM ABANDON RESTORE; system.coppice_status lists unfinished restores");
    }
  }

  /**
   * Refuses a table that its restrictions may have left. They follow a rename, while this snapshot
   * keeps the old names. An inner table has those of its view only while that exists.
   */
  public void requireRestrictionsApply(TableName name) {
    boolean moved = snapshots.restrictionMoves() != catalog.restrictionMoves();
    if (!moved && !name.table().startsWith(".inner")) {
      return;
    }
    CatalogVersion now = moved ? snapshots.settledCatalog() : snapshots.catalog();
    if (!now.find(name)
        .map(TableVersion::entry)
        .equals(catalog.find(name).map(TableVersion::entry))) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s was renamed or altered while the statement ran; run it again",
          name.text());
    }
  }

  @GuardedBy("this")
  private void requireOpen() {
    if (closed) {
      throw new IllegalStateException("the snapshot is closed");
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    batches.values().forEach(MemoryTable.Snapshot::close);
    parts.values().forEach(HeldTable::close);
  }
}
