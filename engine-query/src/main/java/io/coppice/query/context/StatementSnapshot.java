package io.coppice.query.context;

import io.coppice.engine.Engine;
import io.coppice.engine.Lookups;
import io.coppice.engine.Storage;
import io.coppice.engine.Transaction;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.snapshot.LaterAccess;
import io.coppice.engine.transaction.TransactionErrors;
import io.coppice.engine.version.JointPublications;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.StoredObjects;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The snapshot that one statement reads. It is taken when the statement first reads a table.
 * Thread-safe.
 */
public final class StatementSnapshot implements AutoCloseable {
  private final Engine engine;
  private final Optional<JointPublications.Publication> committing;
  private final Optional<EngineSnapshot> borrowed;
  private final Map<Storage, LookupRows> loaded = new ConcurrentHashMap<>();
  private volatile Consumer<EngineSnapshot> expecting = snapshot -> {};
  private volatile Optional<EngineSnapshot> taken = Optional.empty();
  private volatile Consumer<Routes> checking = tables -> {};
  private volatile boolean withHidden;
  private volatile boolean kept;
  private volatile boolean closed;
  private volatile Optional<Transaction> transaction = Optional.empty();

  /**
   * @param committing of the insert whose view this statement is; it then sees all hidden rows
   * @param borrowed a snapshot that outlives the statement, to be read instead of a new one
   */
  public StatementSnapshot(
      Engine engine,
      Optional<JointPublications.Publication> committing,
      Optional<EngineSnapshot> borrowed) {
    this.engine = engine;
    this.committing = committing;
    this.withHidden = committing.isPresent();
    this.borrowed = borrowed;
  }

  public StatementSnapshot(Engine engine) {
    this(engine, Optional.empty(), Optional.empty());
  }

  /** Makes the statement a part of a transaction, before its first read. */
  public StatementSnapshot in(Optional<Transaction> open) {
    transaction = open;
    return this;
  }

  public Optional<Transaction> transaction() {
    return transaction;
  }

  /** The rule of the transaction's statement for which this one loads a dictionary, if any. */
  public Optional<LaterAccess> borrowedAccess() {
    return borrowed.flatMap(EngineSnapshot::laterAccess);
  }

  /** Sets the step that tells a new snapshot which tables the statement will read. */
  public void expecting(Consumer<EngineSnapshot> step) {
    expecting = step;
  }

  /** See {@link EngineSnapshot#readWithoutRights}. It follows {@link #expecting}. */
  public void readWithoutRights() {
    expecting = expecting.andThen(EngineSnapshot::readWithoutRights);
  }

  /** Sets the check of the definitions in each new snapshot outside a transaction. */
  public void checking(Consumer<Routes> step) {
    checking = step;
  }

  /** Runs that check for the last time, before the statement takes its data or changes a table. */
  public void checkLast(Routes tables) {
    checking.accept(tables);
    checking = any -> {};
  }

  /** Says that the result is kept: the statement loads a dictionary, or fills a view. */
  public void noteKept() {
    kept = true;
  }

  public boolean isKept() {
    return kept;
  }

  /** Begins a phase whose reads also see the rows of inserts that still commit to other tables. */
  public void includeHidden() {
    withHidden = true;
    release();
  }

  /** Shows the rows of a view's insert, because a query over the network sees no hidden rows. */
  public void beforeRemoteRead() {
    if (transaction.isPresent()) {
      throw TransactionErrors.unsupported(
          "queries of other servers, which are not in its snapshot");
    }
    committing.ifPresent(JointPublications.Publication::reveal);
  }

  /** The snapshot, which stays owned by this object. */
  public EngineSnapshot get() {
    return borrowed.or(() -> taken).orElseGet(this::take);
  }

  private synchronized EngineSnapshot take() {
    if (closed) {
      throw new IllegalStateException("the statement has ended");
    }
    if (taken.isEmpty() && transaction.isPresent()) {
      taken = Optional.of(transaction.get().snapshot());
      expecting.accept(taken.get());
    } else if (taken.isEmpty()) {
      Consumer<EngineSnapshot> check = snapshot -> checking.accept(snapshot.catalog().routes());
      taken = Optional.of(engine.snapshots().open(withHidden, check.andThen(expecting)));
    }
    return taken.get();
  }

  /** The catalog of the snapshot, or the present one while none is taken. */
  public CatalogVersion catalog() {
    return borrowed
        .or(() -> taken)
        .map(EngineSnapshot::catalog)
        .or(() -> transaction.map(Transaction::catalog))
        .orElseGet(() -> engine.snapshots().catalog());
  }

  /** The rows of a Join table or a dictionary, which are the same for the whole statement. */
  public LookupRows rows(TableVersion table) {
    if (!loaded.containsKey(table.storage())) {
      loaded.putIfAbsent(table.storage(), engine.objects().lookups().rows(table, get()));
    }
    return loaded.get(table.storage());
  }

  /** What a stored expression, such as an ALIAS, looks up; empty while it has no snapshot. */
  Optional<StoredObjects.Lookup> lookup(TableName name, boolean join) {
    if (isOfTransaction()) {
      return Optional.of(lookupInTransaction(name, join));
    }
    return borrowed
        .or(() -> taken)
        .map(snapshot -> Lookups.find(snapshot.catalog(), name, join))
        .map(table -> engine.objects().lookup(table, () -> rows(table)));
  }

  boolean isOfTransaction() {
    return transaction.isPresent() || borrowedAccess().isPresent();
  }

  /** What a call outside a SELECT list looks up, as in VALUES, an ALIAS or a table function. */
  StoredObjects.Lookup lookupInTransaction(TableName name, boolean join) {
    TableVersion table = Lookups.find(catalog(), name, join);
    return engine.objects().lookup(table, () -> guardedRows(table));
  }

  private LookupRows guardedRows(TableVersion table) {
    LaterAccess later = get().laterAccess().orElseThrow();
    if (table.storage() instanceof DictionaryStorage one && !one.dictionary().direct()) {
      later.noteFilter(table);
    } else {
      later.noteRead(table);
    }
    if (transaction.flatMap(Transaction::formerAccess).isPresent()) {
      later.noteRead(table);
      later.noteLater();
    }
    return rows(table);
  }

  /**
   * Ends the reads of one phase of a statement, so that its changes do not keep their own old
   * files. A later read takes a new snapshot.
   */
  public synchronized void release() {
    Optional<EngineSnapshot> ending = taken;
    taken = Optional.empty();
    loaded.clear();
    ending.ifPresent(EngineSnapshot::close);
  }

  @Override
  public void close() {
    closed = true;
    release();
  }
}
