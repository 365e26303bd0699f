package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.access.AccessState;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.transaction.InsertScope;
import io.coppice.engine.transaction.PlainStaging;
import io.coppice.engine.transaction.ReplicaStaging;
import io.coppice.engine.transaction.WriteSet;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.StoredObjects;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Changes of plain MergeTree tables, or inserts into the replicated tables of one shard, that take
 * effect together or not at all. Its statements read one snapshot and their own writes.
 *
 * <pre>{@code
 * try (Transaction transaction = session.begin()) {
 *   session.update("DELETE FROM events WHERE day = yesterday()");
 *   transaction.appender("events").append(day, 42);
 *   transaction.commit();
 * }
 * }</pre>
 *
 * <p>Closing it without {@link #commit} rolls it back. After a write has failed, it can only be
 * rolled back. One thread at a time uses it, and any may close it.
 */
public final class Transaction implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Transaction.class.getName());

  private final Transactions owner;
  private final long id;
  private final Optional<String> user;

  /** The grants and policies just before its snapshot, if it has a user. */
  private final List<String> definitions = new CopyOnWriteArrayList<>();

  private volatile boolean removes;
  private volatile Optional<AccessState> access;

  /** The SQL functions of that moment, which policies can call. */
  private volatile List<CreateFunction> functions;

  private volatile UnaryOperator<EngineException> shown = UnaryOperator.identity();
  private final Duration maxIdle;
  private final Map<String, Literal> settings;
  private final TimeSource time;
  private final long begunNanos;
  private final List<Appender> appenders = new CopyOnWriteArrayList<>();
  private final AtomicInteger running = new AtomicInteger();
  private volatile long usedNanos;

  /** The first failure of a write, or null. Setting it needs no memory. */
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  /** An appender holds it for an upsert, whose look at the keys must last until it has written. */
  private final ReentrantLock upserting = new ReentrantLock();

  /** Held while the writes are used, and to change the next fields. */
  private final ReentrantLock lock = new ReentrantLock();

  private volatile WriteSet writes;
  private volatile boolean ended;
  private boolean released;

  /** Whether the commit waits for ZooKeeper. It then has the writes without the lock. */
  private boolean committing;

  Transaction(Transactions owner, long id, Optional<String> user, Map<String, Literal> settings) {
    this.owner = owner;
    this.id = id;
    this.user = user;
    this.access = user.map(any -> owner.access());
    this.functions = owner.context().objects().functions();
    this.settings = settings;
    this.maxIdle = ChangeKeys.COPPICE_TRANSACTION_IDLE_TIMEOUT.in(settings);
    this.time = owner.context().resources().config().time();
    this.begunNanos = time.monotonicNanos();
    this.usedNanos = begunNanos;
    this.writes = new WriteSet(owner.context(), owner.snapshots(), id, user.isPresent());
  }

  /** Whether it is neither committed nor closed. One that has failed stays open until then. */
  public boolean isOpen() {
    return !ended;
  }

  /**
   * Inserts a batch, which is borrowed for the call, into a table and its views. It has the ids
   * that {@link Table#insert(VectorSchemaRoot)} would give it.
   */
  public void insert(String table, VectorSchemaRoot batch) throws IOException {
    try {
      flushAppenders();
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    }
    insert(
        Tables.inDefault(Engine.tableName(table)),
        route -> route.begin(InsertSettings.DEFAULT.forProgram(route.definition())),
        batch);
  }

  /** Returns the insert, which has ended. */
  private StorageInsert insert(
      TableName table, Function<InsertRoute, StorageInsert> beginning, VectorSchemaRoot batch)
      throws IOException {
    requireNoUser();
    try (Use use = use();
        StorageInsert insert = beginning.apply(checkedRoute(table))) {
      insert.add(batch);
      insert.finish();
      return insert;
    } catch (IOException | RuntimeException | Error e) {
      fail(e);
      throw e;
    }
  }

  private InsertRoute checkedRoute(TableName table) {
    InsertRoute route = route(table, settings);
    requireInsertable(route.version());
    return route;
  }

  private void requireNoUser() {
    if (user.isPresent()) {
      throw new EngineException(
          ErrorCode.ACCESS_DENIED,
          "a transaction that runs as a user accepts rows only through SQL, because only"
              + " SQL checks the user's grants; use an INSERT statement");
    }
  }

  /**
   * An appender whose rows belong to this transaction, which closes it. The rows that it calls
   * committed are in the transaction.
   */
  public Appender appender(String table) {
    return appender(table, AppenderSettings.DEFAULT);
  }

  /** As {@link #appender(String)}, with other settings. */
  public Appender appender(String table, AppenderSettings settings) {
    requireNoUser();
    TableName name = Tables.inDefault(Engine.tableName(table));
    if (settings.sequence().isPresent()) {
      writes.requireProducible(catalog().require(name));
    }
    return write(
        all -> {
          Appender appender =
              Appender.open(
                  all.route(name).table(), settings, owner.context().resources(), staging(name));
          appenders.add(appender);
          return appender;
        });
  }

  private Appender.Staging staging(TableName table) {
    return new Appender.Staging() {
      @Override
      public StorageInsert insert(
          Function<InsertRoute, StorageInsert> beginning, VectorSchemaRoot batch)
          throws IOException {
        return Transaction.this.insert(table, beginning, batch);
      }

      @Override
      public void upsert(InsertSettings how, VectorSchemaRoot batch) throws IOException {
        upserting.lock();
        try (Use use = use()) {
          AppendedUpserts.add(Transaction.this, checkedRoute(table), how, batch);
        } catch (IOException | RuntimeException | Error e) {
          fail(e);
          throw e;
        } finally {
          upserting.unlock();
        }
      }
    };
  }

  /**
   * Makes all writes durable and visible, and ends the transaction. If it fails, none has taken
   * effect.
   *
   * @throws EngineException SERIALIZATION_ERROR after a conflict, when the transaction can be run
   *     again; UNKNOWN_STATUS_OF_TRANSACTION if the disk or ZooKeeper has failed, or the JVM was
   *     out of memory, and the writes may still take effect
   */
  public void commit() {
    try {
      commitAndClose();
    } catch (OutOfMemoryError | IllegalArgumentException e) {
      // The JVM may throw one error twice. try-with-resources then fails to suppress it in itself.
      if (e instanceof IllegalArgumentException && !(e.getCause() instanceof OutOfMemoryError)) {
        throw e;
      }
      throw new EngineException(
          ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
          "the JVM ran out of memory, and the transaction may have been committed; check its rows before you run it again",
          e);
    }
  }

  private void commitAndClose() {
    try (Use use = use()) {
      requireUsable();
      appenders.forEach(Appender::close);
      WriteSet last =
          write(
              all -> {
                ended = true;
                committing = all.isReplicated();
                if (!committing) {
                  commitPlain(all);
                }
                return all;
              });
      if (last.isReplicated()) {
        commitUnlocked(last);
      }
    } catch (EngineException e) {
      throw shown.apply(e);
    } finally {
      close();
    }
  }

  private static void commitPlain(WriteSet writes) throws IOException {
    try {
      writes.commit();
    } catch (EngineException e) {
      throw e.code() == ErrorCode.UNKNOWN_STATUS_OF_INSERT
          ? new EngineException(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, e.getMessage(), e)
          : e;
    }
  }

  /** Says that it inserts a row into a table because its snapshot lacks the key. */
  @Internal
  public void noteUpsert(TableName table) {
    write(all -> all.noteUpsert(table));
  }

  private void commitUnlocked(WriteSet last) {
    try {
      last.commit();
    } catch (IOException e) {
      throw writeFailure(e);
    } finally {
      lock.lock();
      try {
        committing = false;
      } finally {
        lock.unlock();
      }
    }
  }

  private static EngineException writeFailure(IOException cause) {
    return IoFailures.ofWrite("write the parts of a transaction", cause);
  }

  /** Ends the transaction without its writes. It does nothing if the transaction has ended. */
  public void rollback() {
    boolean open = isOpen();
    close();
    if (open && removes) {
      LOG.log(System.Logger.Level.WARNING, lastingChanges().orElseThrow());
    }
  }

  /** A warning of the DDL that has run in it, which no rollback undoes; empty if there was none. */
  @Internal
  public Optional<String> lastingChanges() {
    return definitions.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "the rollback has not undone these statements, because DDL takes effect at once: "
                + String.join("; ", definitions));
  }

  @Override
  public void close() {
    ended = true;
    release();
    appenders.forEach(Appender::awaitStopped);
  }

  /**
   * Fails it, and waits for its appenders. It stays open, because its session would otherwise
   * commit the next statements one by one.
   */
  void abort(Throwable cause) {
    fail(cause);
    appenders.forEach(Appender::awaitStopped);
  }

  private void release() {
    lock.lock();
    try (Cancellation.Binding finishing = Cancellation.shield()) {
      if (!released && !committing) {
        released = true;
        owner.forget(this);
        appenders.forEach(Appender::abandon);
        writes.close();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Gives up all writes, because one has failed. Later statements and the commit report that. */
  @Internal
  public void fail(Throwable cause) {
    failure.compareAndSet(null, cause); // first, because the heap may be too full for the rest
    release();
  }

  /** Changes the cause of its failure and the errors of later writes, which may quote its rows. */
  @Internal
  public void restateErrors(UnaryOperator<EngineException> how) {
    shown = how;
    lock.lock();
    try {
      failure.updateAndGet(cause -> cause instanceof EngineException e ? shown.apply(e) : cause);
    } finally {
      lock.unlock();
    }
  }

  /** Throws unless it takes statements. */
  @Internal
  public void requireUsable() {
    if (ended) {
      throw new EngineException(
          ErrorCode.INVALID_TRANSACTION, "the transaction has ended; begin a new one");
    }
    Throwable cause = failure.get();
    if (cause != null) {
      boolean conflict =
          cause instanceof EngineException known && known.code() == ErrorCode.SERIALIZATION_ERROR;
      throw new EngineException(
          conflict ? ErrorCode.SERIALIZATION_ERROR : ErrorCode.INVALID_TRANSACTION,
          "the transaction has failed, and can only be rolled back: " + cause.getMessage(),
          cause);
    }
  }

  /** Work on the writes of the transaction. */
  @Internal
  public interface Step<T> {
    T run(WriteSet writes) throws IOException;
  }

  /** Runs a step. One that fails may be half done, so the transaction fails with it. */
  @Internal
  public <T> T write(Step<T> step) {
    lock.lock();
    try {
      try {
        requireUsable();
        return step.run(writes);
      } catch (IOException e) {
        throw writeFailure(e);
      } catch (EngineException e) {
        throw shown.apply(e);
      }
    } catch (RuntimeException | Error e) {
      fail(e);
      throw e;
    } finally {
      lock.unlock();
    }
  }

  /** A time in which the transaction is not idle. */
  @Internal
  public interface Use extends AutoCloseable {
    @Override
    void close();
  }

  /** Counts work for the transaction. */
  @Internal
  public Use use() {
    if (running.incrementAndGet() == 1) {
      writes.beginStatement(this::wasRestricted, () -> formerAccess().isPresent());
    }
    return () -> {
      usedNanos = time.monotonicNanos();
      running.decrementAndGet();
    };
  }

  /** Whether anything was hidden from its user at its snapshot. */
  private boolean wasRestricted() {
    return access
        .filter(
            begun ->
                user.flatMap(name -> begun.find(EntityKind.USER, EntityName.of(name)))
                    .flatMap(found -> begun.access(found.id(), Optional.empty()))
                    .filter(then -> then.permissions().readsAll())
                    .isEmpty())
        .isPresent();
  }

  /** Waits until the transaction has the rows of its appenders. */
  @Internal
  public void flushAppenders() {
    appenders.forEach(Appender::flush);
  }

  /** The names and definitions of its snapshot. */
  @Internal
  public CatalogVersion catalog() {
    return writes.catalog();
  }

  /**
   * The grants and policies of its snapshot, if it has a user and they or the SQL functions have
   * changed since.
   */
  @Internal
  public Optional<AccessState> formerAccess() {
    return access.filter(
        begun ->
            !begun.equals(owner.access())
                || !functions.equals(owner.context().objects().functions()));
  }

  /** Throws if others have changed a table of its snapshot. That does not fail it. */
  @Internal
  public void requireUnchanged(TableVersion table) {
    writes.requireUnchanged(table);
  }

  /** What the defaults and constraints of an insert look up. */
  @Internal
  public StoredObjects objects() {
    return owner.context().objects().asOf(catalog(), table -> write(all -> all.rows(table)));
  }

  /** What a statement sees that begins now. The caller closes it. */
  @Internal
  public EngineSnapshot snapshot() {
    return writes.snapshot(table -> write(all -> all.hold(table)));
  }

  /** The route of an insert that belongs to it. The name has its database. */
  @Internal
  public InsertRoute route(TableName table, Map<String, Literal> ofStatement) {
    return write(all -> all.route(table))
        .in(new InsertScope(this, ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS.in(ofStatement)));
  }

  /**
   * Throws unless it can insert into a table of its snapshot. An unsupported table does not fail
   * it, but one that cannot reach ZooKeeper does.
   */
  @Internal
  public void requireInsertable(TableVersion table) {
    try {
      writes.requireInsertable(table);
    } catch (EngineException e) {
      if (e.code() != ErrorCode.NOT_IMPLEMENTED) {
        fail(e);
      }
      throw e;
    }
  }

  /** Throws unless it can change the rows of a table of its snapshot. That does not fail it. */
  @Internal
  public void requireChangeable(TableVersion table) {
    writes.requireChangeable(table);
  }

  void requireProducible(TableVersion table) {
    writes.requireProducible(table);
  }

  /** See {@code WriteSet.change}. */
  @Internal
  public long change(Statement statement) {
    return write(all -> all.change(statement));
  }

  /** Whether it has written, or has an appender. */
  @Internal
  public boolean hasWrites() {
    return !writes.isEmpty() || !appenders.isEmpty();
  }

  /**
   * Takes a new snapshot after DDL, and notes the statement. It must have no writes.
   *
   * @param summary the kind of the statement and its objects
   * @param onlyAdds whether it has left everything that was there as it was
   */
  @Internal
  public void defined(String summary, boolean onlyAdds) {
    definitions.add(summary);
    if (!onlyAdds) {
      removes = true;
    }
    renew();
  }

  /** Takes a new snapshot. It must have no writes. */
  @Internal
  public void renew() {
    write(
        old -> {
          access = user.map(any -> owner.access());
          functions = owner.context().objects().functions();
          writes = new WriteSet(owner.context(), owner.snapshots(), id, user.isPresent());
          old.close();
          return old;
        });
  }

  /** The last step of an insert into one table: its rows join the writes. */
  TableInsert.Commit staging(
      InsertScope scope, TableVersion table, InsertSettings settings, String temporary) {
    return table.storage() instanceof ReplicatedStorage
        ? new ReplicaStaging(scope, table, settings, temporary)
        : new PlainStaging(scope, table, settings, temporary);
  }

  private Duration idle() {
    return running.get() > 0 ? Duration.ZERO : Duration.ofNanos(time.monotonicNanos() - usedNanos);
  }

  void failIfIdle() {
    if (!maxIdle.isZero() && idle().compareTo(maxIdle) > 0 && lock.tryLock()) {
      try {
        fail(
            EngineException.of(
                ErrorCode.TIMEOUT_EXCEEDED,
                "the transaction was idle for longer than %s = %d seconds",
                ChangeKeys.COPPICE_TRANSACTION_IDLE_TIMEOUT,
                maxIdle.toSeconds()));
      } finally {
        lock.unlock();
      }
    }
  }

  Transactions.Status status() {
    return new Transactions.Status(
        id, user, Duration.ofNanos(time.monotonicNanos() - begunNanos), idle(), writes.sizes());
  }
}
