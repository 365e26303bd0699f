package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.version.VersionStore;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.RunningInserts;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.JointCommit;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * The replicated tables that a transaction has written, all of one shard. One thread at a time
 * changes it.
 */
final class ReplicatedWrites {
  private final StorageContext context;
  private final VersionStore.Version version;
  private final long transaction;
  private final Map<UUID, ReplicaWrites> tables = new ConcurrentSkipListMap<>();

  ReplicatedWrites(StorageContext context, VersionStore.Version version, long transaction) {
    this.context = context;
    this.version = version;
    this.transaction = transaction;
  }

  boolean isEmpty() {
    return tables.isEmpty();
  }

  Collection<ReplicaWrites> all() {
    return tables.values();
  }

  /** Throws unless some tables can commit together with these. It may ask ZooKeeper. */
  void requireJoinable(List<ReplicatedStorage> more) {
    for (ReplicatedStorage one : more) {
      requireSameShard(one, more.get(0));
      tables.values().forEach(written -> requireSameShard(one, written.storage));
      try {
        ReplicaWaits.during(one.protocol(), tenure -> tenure.guards().checks());
      } catch (EngineException e) {
        throw e.code() == ErrorCode.NOT_IMPLEMENTED
            ? TransactionErrors.unsupported("this insert: " + e.getMessage())
            : e;
      }
    }
  }

  private static void requireSameShard(ReplicatedStorage one, ReplicatedStorage other) {
    Replica first = one.protocol().tenures().replica();
    Replica second = other.protocol().tenures().replica();
    if (!first.ensemble().equals(second.ensemble()) || !first.name().equals(second.name())) {
      throw TransactionErrors.unsupported(
          "writes to both %s and %s; they need the same ZooKeeper and the same replica name"
              .formatted(one.name().text(), other.name().text()));
    }
  }

  ReplicaWrites of(ReplicatedStorage storage) {
    storage.state().partSet().requireNotStale(); // no conflict, because a retry cannot help
    if (!storage.state().isOpen()) {
      throw TransactionErrors.redefined(storage.name());
    }
    if (!tables.containsKey(storage.uuid())) {
      tables.values().forEach(written -> requireSameShard(storage, written.storage));
      tables.put(storage.uuid(), new ReplicaWrites(storage, version, transaction));
    }
    ReplicaWrites writes = tables.get(storage.uuid());
    writes.requireSameDefinition();
    return writes;
  }

  /** Throws as soon as the ids leave too little of the commit's request for the parts. */
  void requireRoom(int requestLimitBytes) {
    long bytes = tables.values().stream().mapToLong(writes -> writes.ids.checkBytes()).sum();
    if (bytes > requestLimitBytes - requestLimitBytes / 16) {
      throw EngineException.of(
          ErrorCode.LIMIT_EXCEEDED,
          "the transaction has too many inserts: their deduplication ids do not fit into"
              + " one ZooKeeper request of %d bytes; send more rows in each insert, number the"
              + " rows with a producer, or set deduplicate_insert = 'disable', with which a"
              + " retry stores its rows twice",
          requestLimitBytes);
    }
  }

  /** The rows of a table, if it was written to. The caller closes them. */
  Optional<HeldTable> hold(TableVersion table, Routes routes) throws IOException {
    ReplicaWrites writes = tables.get(table.entry().uuid());
    List<HeldTable> held = new ArrayList<>();
    if (writes != null) {
      List<ReplicaWrites> sources =
          tables.values().stream()
              .filter(one -> WriteSet.feeds(routes, one.storage, writes.storage))
              .toList();
      writes.table.using(() -> held.add(writes.hold(sources)));
    }
    return held.stream().findFirst();
  }

  /**
   * Commits all tables in one multi.
   *
   * @param routes of the snapshot
   * @param requireSameViews throws if the views have changed since
   */
  void commit(Routes routes, Runnable requireSameViews) throws IOException {
    List<ReplicaWrites> used = new ArrayList<>();
    try {
      for (ReplicaWrites writes : tables.values()) {
        writes.positions.repeats().forEach(repeat -> writes.ask(repeat.asked()));
      }
      List<InsertCommit> commits = new ArrayList<>();
      for (ReplicaWrites writes : tables.values()) {
        if (writes.table.tryBegin()) {
          used.add(writes);
        }
        writes.requireSameDefinition();
        tables.values().forEach(writes::shareQuorum);
        writes.awaitRepeated();
        writes.prepare().ifPresent(commits::add);
      }
      Optional<JointCommit> joint =
          commits.isEmpty() ? Optional.empty() : Optional.of(new JointCommit(commits));
      for (int attempt = 1; !tryCommit(joint, routes, requireSameViews); attempt++) {
        if (attempt == Znodes.MOST_ATTEMPTS) {
          throw Znodes.overtaken("commit a transaction that repeats inserts");
        }
      }
    } finally {
      used.forEach(writes -> writes.table.end());
    }
  }

  /** Returns false, with nothing committed, if the repeated inserts must be checked again. */
  private boolean tryCommit(Optional<JointCommit> joint, Routes routes, Runnable requireSameViews)
      throws IOException {
    List<Op> checks = new ArrayList<>();
    if (joint.isPresent()) {
      tables.values().forEach(writes -> checks.addAll(writes.requireRepeatedRows()));
    }
    List<RunningInserts.Entry> counted = new ArrayList<>();
    try {
      for (ReplicaWrites writes : tables.values()) {
        requireSameViews.run();
        counted.add(context.running().enter(writes.storage, routes));
        writes.requireSameDefinition();
        writes.table.refuseRowsIfClosedByRestore("commit to");
      }
      if (joint.isEmpty()) {
        return true;
      }
      requireSameViews.run();
      try (Cancellation.Binding finishing = Cancellation.finishing()) {
        return joint.get().runIf(checks);
      }
    } finally {
      counted.forEach(RunningInserts.Entry::close);
    }
  }

  /** Deletes what is not committed. */
  void close() {
    tables.values().forEach(ReplicaWrites::close);
    tables.clear();
  }
}
