package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.snapshot.SnapshotSource;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.Tables;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The open transactions of an engine. Thread-safe. */
@Internal
public final class Transactions {
  private final StorageContext context;
  private final SnapshotSource snapshots;
  private final Consumer<Predicate<TableName>> flushing;
  private final Supplier<AccessState> access;
  private final AtomicLong lastId = new AtomicLong();
  private final Set<Transaction> open = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * An open transaction.
   *
   * @param written the size of its uncommitted parts in each table
   */
  public record Status(
      long id, Optional<String> user, Duration age, Duration idle, Map<TableName, Long> written) {
    /** The size of all its uncommitted parts. */
    public long sizeBytes() {
      return written.values().stream().mapToLong(Long::longValue).sum();
    }
  }

  public Transactions(
      StorageContext context,
      SnapshotSource snapshots,
      Consumer<Predicate<TableName>> flushing,
      Supplier<AccessState> access) {
    this.access = access;
    this.flushing = flushing;
    this.context = context;
    this.snapshots = snapshots;
  }

  StorageContext context() {
    return context;
  }

  AccessState access() {
    return access.get();
  }

  SnapshotSource snapshots() {
    return snapshots;
  }

  /**
   * Writes the rows that wait for a table in appenders and asynchronous inserts, so that the next
   * snapshot has them.
   */
  public void flushWaitingRows(TableName table) {
    flushing.accept(table::equals);
  }

  /**
   * Keeps others from committing changes of a table's rows, until the result is closed. A
   * transaction that this thread begins meanwhile cannot lose to them.
   */
  public StatementLock.Held takeTurn(TableName name) {
    return snapshots.catalog().find(name).map(table -> Tables.holder(table.storage())).orElse(null)
            instanceof AbstractMergeTreeStorage table
        ? table.pauseUpdates()
        : () -> {};
  }

  /** Begins one under the settings of a session. */
  public Transaction begin(Optional<String> user, Map<String, Literal> settings) {
    context.resources().asyncInserts().flushAcknowledged(); // a DELETE would miss their rows
    context.resources().versions().announced().awaitAll();
    return beginAtOnce(user, settings);
  }

  /** Begins one that will only hold a failure, and so waits for no rows. */
  public Transaction beginToFail() {
    return beginAtOnce(Optional.empty(), Map.of());
  }

  private Transaction beginAtOnce(Optional<String> user, Map<String, Literal> settings) {
    Transaction transaction =
        new Transaction(this, lastId.incrementAndGet(), user, Map.copyOf(settings));
    open.add(transaction);
    if (closed) {
      transaction.close();
      throw engineClosed();
    }
    return transaction;
  }

  void forget(Transaction transaction) {
    open.remove(transaction);
  }

  /** All that hold a snapshot, the oldest first. */
  public List<Status> status() {
    return open.stream()
        .map(Transaction::status)
        .sorted(Comparator.comparingLong(Status::id))
        .toList();
  }

  /** Ends those that seem abandoned. */
  public void failIdle() {
    open.forEach(Transaction::failIfIdle);
  }

  void closeAll() {
    closed = true;
    open.forEach(one -> one.abort(engineClosed()));
  }

  private static EngineException engineClosed() {
    return new EngineException(ErrorCode.ABORTED, "the engine is closed; open it again to use it");
  }
}
