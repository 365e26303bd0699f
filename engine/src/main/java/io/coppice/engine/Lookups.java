package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.version.VersionStore;
import io.coppice.engine.view.DictionaryDefinition;
import io.coppice.engine.view.DictionaryStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewFeed;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.TableName;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Loads the rows of an engine's dictionaries and Join tables when they are first needed, and again
 * when they are out of date. Thread-safe.
 */
@Internal
public final class Lookups {
  private static final long RETRY_MILLIS = 5000;
  private static final long WAIT_MILLIS = 50;
  private static final System.Logger LOG = System.getLogger(Lookups.class.getName());

  private final TableRegistry tables;
  private final EngineResources resources;

  /**
   * One shared load runs at a time, so dictionaries that read each other cannot wait for each
   * other.
   */
  private final ReentrantLock loading = new ReentrantLock();

  private final Set<Map.Entry<Thread, Storage>> within = ConcurrentHashMap.newKeySet();
  private final Map<Storage, Held> held = new ConcurrentHashMap<>();
  private final AtomicLong loads = new AtomicLong();

  /**
   * How the loads of a dictionary have gone.
   *
   * @param rows of the last load that succeeded
   * @param failure of the last load, if it failed
   */
  public record Status(
      Optional<LookupRows> rows,
      long startMillis,
      long loadedMillis,
      long durationMillis,
      long errorCount,
      Optional<String> failure) {
    static final Status NEW = new Status(Optional.empty(), 0, 0, 0, 0, Optional.empty());
  }

  /** The load that last brought other rows. Loads are compared only once somebody has asked. */
  private record Change(long load, AtomicBoolean asked) {}

  /** The version is the list of a Join table's parts. */
  private record Held(Status status, Object version, Optional<Reserved> memory, Change change) {
    static Held empty() {
      return new Held(Status.NEW, List.of(), Optional.empty(), new Change(0, new AtomicBoolean()));
    }

    void release() {
      memory.ifPresent(Reserved::close);
    }
  }

  Lookups(TableRegistry tables, EngineResources resources) {
    this.tables = tables;
    this.resources = resources;
  }

  /** The dictionary, or the table of engine Join, of a name. */
  public Storage find(TableName name, boolean join) {
    return find(tables.snapshots().catalog(), Tables.inDefault(name), join).storage();
  }

  /** The dictionary, or the table of engine Join, that has a name in a version of the catalog. */
  public static TableVersion find(CatalogVersion catalog, TableName name, boolean join) {
    Optional<TableVersion> found = catalog.find(name);
    if (found.isEmpty() && (join || catalog.unserved(name).isPresent())) {
      throw catalog.missing(name);
    }
    return found
        .filter(
            table ->
                join
                    ? SmallEngines.isAnyJoin(table.create())
                    : table.storage() instanceof DictionaryStorage)
        .orElseThrow(
            () ->
                join
                    ? EngineException.of(
                        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
                        "table %s does not have engine Join(ANY, …), which joinGet needs; name such a"
                            + " table, or use a JOIN",
                        name.text())
                    : EngineException.of(
                        ErrorCode.BAD_ARGUMENTS, "dictionary %s does not exist", name.text()));
  }

  /** The columns and keys of what {@link #find} has given. */
  public LookupShape shape(Storage table) {
    return shape(((ManagedStorage) table).version());
  }

  /** The columns and keys of a version of a dictionary or a Join table. */
  public LookupShape shape(TableVersion table) {
    return table.storage() instanceof DictionaryStorage dictionary
        ? dictionary.dictionary().shape()
        : SmallEngines.shape(table.name(), table.definition()).under(table.create().settings());
  }

  /** What a dictionary reads, for people. */
  public String source(Storage dictionary) {
    return ((DictionaryStorage) dictionary).dictionary().sourceText();
  }

  /** How the loads of a dictionary have gone. */
  public Status status(Storage table) {
    return Optional.ofNullable(held.get(table)).map(Held::status).orElse(Status.NEW);
  }

  /** A number that grows with each load that may bring other rows. */
  public long loadCount() {
    return loads.get();
  }

  /** Whether a dictionary may have other rows than at a {@link #loadCount}. */
  public boolean hasChangedSince(Storage dictionary, long loadCount) {
    Held now = held.get(dictionary);
    if (now == null) {
      return true;
    }
    now.change().asked().set(true);
    return now.change().load() > loadCount;
  }

  private Change change(Held before, LookupRows rows) {
    AtomicBoolean asked = before.change().asked();
    return asked.get()
            && before.status().rows().filter(old -> old.digest() == rows.digest()).isPresent()
        ? before.change()
        : new Change(loads.incrementAndGet(), asked);
  }

  /** The rows for a query that begins now. A DIRECT dictionary is read again. */
  public LookupRows forQuery(Storage table) {
    return rows(table);
  }

  /** Whether a table is a dictionary that keeps no rows from one use to the next. */
  static boolean isDirect(Storage table) {
    return table instanceof DictionaryStorage dictionary && dictionary.dictionary().direct();
  }

  /** While a dictionary is loaded again, or if that fails, others get the rows that it has. */
  public LookupRows rows(Storage table) {
    if (table.table().isPresent()) {
      ManagedStorage join = (ManagedStorage) table;
      try (EngineSnapshot now =
          tables
              .snapshots()
              .open(
                  true, // defaults and mutations go by the committed rows
                  moment ->
                      moment
                          .catalog()
                          .find(join.name())
                          .ifPresent(one -> moment.expect(one, false)))) {
        return rows(now.catalog().routes().of(join), now);
      }
    }

    if (isDirect(table)) {
      return reload(table);
    }
    Optional<LookupRows> current = current(table);
    if (current.isPresent()) {
      return current.get();
    }
    Optional<LookupRows> old = status(table).rows();
    if (old.isEmpty()) {
      lock();
    } else if (!loading.tryLock()) {
      return old.get();
    }
    try {
      return current(table).orElseGet(() -> load(table));
    } catch (EngineException e) {
      Cancellation.current().check();
      LookupRows kept = old.orElseThrow(() -> e);
      LOG.log(
          System.Logger.Level.WARNING,
          "dictionary {0} keeps its rows; system.dictionaries has the error",
          table.name().text());
      return kept;
    } finally {
      loading.unlock();
    }
  }

  /**
   * The rows for a statement. A Join table and a DIRECT dictionary are read in its snapshot, and so
   * is a dictionary that has been dropped since.
   */
  public LookupRows rows(TableVersion table, EngineSnapshot snapshot) {
    if (table.present().isPresent()) {
      if (snapshot.isOfRestore()) {
        snapshot.requireRestored(table, true);
      }
      return ofJoin(table, snapshot);
    }
    if (!isDirect(table.storage()) && isOpen(table) && !snapshot.isOfRestore()) {
      LookupRows rows = rows(table.storage());
      snapshot.noteLoaded(table);
      return rows;
    }
    return loadIn(snapshot, () -> load(table, List.of(), Optional.of(snapshot)));
  }

  /** The rows for the mutations of a RESTORE. See {@link EngineSnapshot#readForRestore}. */
  LookupRows forRestore(TableVersion table) {
    VersionStore.Version version = resources.versions().pin();
    try (EngineSnapshot now = tables.snapshots().open(version, any -> Optional.empty())) {
      now.readForRestore();
      return rows(now.catalog().routes().of(table.storage()), now);
    } finally {
      resources.versions().unpin(version);
    }
  }

  private LookupRows loadIn(EngineSnapshot snapshot, Supplier<LookupRows> load) {
    if (snapshot.laterAccess().isPresent()) {
      // Its reads take the transaction's lock, whose holder may wait for the lock of loads.
      return load.get();
    }
    lock();
    try {
      return load.get();
    } finally {
      loading.unlock();
    }
  }

  private boolean isOpen(TableVersion table) {
    return tables.findAnywhere(table.name()).equals(Optional.of(table.storage()))
        || tables.alreadyOpen().contains(table.storage());
  }

  private LookupRows ofJoin(TableVersion join, EngineSnapshot snapshot) {
    HeldTable table = snapshot.parts(join);
    Object version =
        List.of(
            table.definition().columns(),
            table.dataVersion(),
            // A default may read a transaction's own rows, so the load serves only its statement.
            snapshot
                .laterAccess()
                .filter(
                    any ->
                        join.columns().stream()
                            .flatMap(column -> column.expression().stream())
                            .anyMatch(Lookups::looksUp)),
            table.storedParts().stream().map(Part::name).toList());
    Supplier<Optional<LookupRows>> known =
        () ->
            Optional.ofNullable(held.get(join.storage()))
                .filter(one -> one.version().equals(version))
                .flatMap(one -> one.status().rows());
    Supplier<LookupRows> load =
        () -> known.get().orElseGet(() -> load(join, version, Optional.of(snapshot)));
    return known.get().orElseGet(() -> loadIn(snapshot, load));
  }

  private static boolean looksUp(Expression stored) {
    return (stored instanceof Literal.StringLiteral name && name.scope().isPresent())
        || stored.children().stream().anyMatch(Lookups::looksUp);
  }

  /** Loads a dictionary now. If that fails, it keeps its rows. */
  public LookupRows reload(Storage table) {
    lock();
    try {
      return load(table);
    } finally {
      loading.unlock();
    }
  }

  private void lock() {
    try {
      while (!loading.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
        Cancellation.current().check();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the thread was interrupted while it waited for a dictionary or Join table to load",
          e);
    }
  }

  private Optional<LookupRows> current(Storage table) {
    Held now = held.get(table);
    if (now == null) {
      return Optional.empty();
    }
    if (table instanceof DictionaryStorage storage) {
      DictionaryDefinition dictionary = storage.dictionary();
      long seconds =
          dictionary
              .clauses()
              .lifetime()
              .map(one -> one.least() > 0 ? one.least() : one.most())
              .orElse(0L);
      long lifeMillis = TimeUnit.SECONDS.toMillis(seconds);
      long limit =
          now.status().failure().isPresent() ? Math.min(lifeMillis, RETRY_MILLIS) : lifeMillis;
      if (limit > 0
          && millis() - now.status().startMillis() - now.status().durationMillis() >= limit) {
        return Optional.empty();
      }
    }
    return now.status().rows();
  }

  private long millis() {
    return resources.config().time().wallMillis();
  }

  private LookupRows load(Storage table) {
    return load(((ManagedStorage) table).version(), List.of(), Optional.empty());
  }

  private LookupRows load(TableVersion defined, Object version, Optional<EngineSnapshot> snapshot) {
    Storage table = defined.storage();
    Map.Entry<Thread, Storage> running = Map.entry(Thread.currentThread(), table);
    if (!within.add(running)) {
      throw EngineException.of(
          ErrorCode.INFINITE_LOOP,
          "dictionary %s cannot be loaded, because its source reads the dictionary itself;"
              + " change its source",
          table.name().text());
    }
    long start = millis();
    Reserved memory = new Reserved(resources.allocator(), "the rows of " + table.name().text());
    boolean kept = false;
    // All sessions see a dictionary's status, so it says nothing of a transaction's rows.
    boolean hidden =
        table instanceof DictionaryStorage
            && snapshot.flatMap(EngineSnapshot::laterAccess).isPresent();
    try {
      LookupRows rows = read(defined, snapshot, memory);
      Optional.ofNullable(
              held.put(
                  table,
                  new Held(
                      hidden
                          ? Status.NEW
                          : new Status(
                              Optional.of(rows),
                              start,
                              millis(),
                              millis() - start,
                              0,
                              Optional.empty()),
                      version,
                      Optional.of(memory),
                      change(held.getOrDefault(table, Held.empty()), rows))))
          .ifPresent(Held::release);
      kept = true;
      return rows;
    } catch (EngineException e) {
      Cancellation.current().check(); // the end of a statement says nothing about the source
      held.compute(
          table,
          (any, known) -> {
            Held before = Optional.ofNullable(known).orElseGet(Held::empty);
            Status old = before.status();
            return new Held(
                new Status(
                    old.rows(),
                    start,
                    old.loadedMillis(),
                    millis() - start,
                    old.errorCount() + 1,
                    Optional.of(hidden ? "a load failed in a transaction" : e.getMessage())),
                before.version(),
                before.memory(),
                before.change());
          });
      throw e.within("loading " + table.name().text() + ViewFeed.WITH_OTHER_TABLES);
    } finally {
      if (!kept) {
        memory.close();
      }
      within.remove(running);
      releaseUnused();
    }
  }

  private LookupRows read(TableVersion table, Optional<EngineSnapshot> snapshot, Reserved memory) {
    LookupShape shape = shape(table);
    Optional<DictionaryDefinition> dictionary =
        table.storage() instanceof DictionaryStorage storage
            ? Optional.of(storage.dictionary())
            : Optional.empty();
    Map<String, Literal> settings =
        new LinkedHashMap<>(dictionary.map(one -> one.clauses().settings()).orElse(Map.of()));
    settings.put(
        QueryKeys.MAX_THREADS.name(),
        Literal.IntegerLiteral.of(1)); // the workers may all be waiting for these rows
    LookupRows.Builder rows = new LookupRows.Builder(shape, memory::growTo);
    List<String> names =
        dictionary.stream()
            .flatMap(one -> one.create().columns().stream())
            .map(Column::name)
            .toList();
    try {
      tables
          .views()
          .read(
              new ViewQueries.Reading(
                  dictionary
                      .map(DictionaryDefinition::query)
                      .orElseGet(() -> SmallEngines.query(table.name(), shape)),
                  Optional.of(table.name())
                      .filter(
                          any -> dictionary.filter(DictionaryDefinition::readsOutside).isEmpty()),
                  settings,
                  names,
                  shape.columns().size() - shape.attributes().size(),
                  snapshot),
              shape.columns().stream()
                  .map(column -> ColumnDefinition.of(column.name(), column.type()))
                  .toList(),
              batch -> rows.add(batch.getFieldVectors()));
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR, IoFailures.describe(e), e);
    }
    return rows.build();
  }

  /** Frees the memory of what was dropped or detached, and of all once the engine is closed. */
  public void releaseUnused() {
    if (!held.isEmpty()) {
      Routes routes = tables.routes();
      held.keySet().stream()
          .filter(table -> routes.ifServed(table).isEmpty())
          .forEach(table -> Optional.ofNullable(held.remove(table)).ifPresent(Held::release));
    }
  }
}
