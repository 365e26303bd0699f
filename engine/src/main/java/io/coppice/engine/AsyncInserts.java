package io.coppice.engine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.batch.AsyncInsertBatch;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.language.statement.TableName;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Small inserts gathered to large ones, as ClickHouse's {@code async_insert} does: those into one
 * table with the same columns, settings and format are written together, when they are enough or
 * the first has waited long enough. Each learns what became of its own rows, and not before these
 * are durable as far as the engine's {@link Durability} goes.
 *
 * <p>Thread-safe. A thread that watches the time is started with the first insert; closing the
 * engine writes what waits.
 */
public final class AsyncInserts {
  /** Tables and kinds of inserts whose pace is remembered. */
  private static final int MAX_PACES = 1000;

  private static final double GROWTH = 1.2;

  private final TimeSource time;
  private final Executor executor;
  private final Function<Runnable, Thread> threads;
  private final EngineStatistics statistics;

  /** Takes the place of the executor and of the watching thread. */
  private final Optional<Scheduler> simulation;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  @GuardedBy("lock")
  private final Map<AsyncInsertBatch.Key, AsyncInsertBatch> gathering = new LinkedHashMap<>();

  @GuardedBy("lock")
  private final Set<AsyncInsertBatch> writing = new LinkedHashSet<>();

  @GuardedBy("lock")
  private final Map<AsyncInsertBatch.Key, Pace> paces =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<AsyncInsertBatch.Key, Pace> eldest) {
          return size() > MAX_PACES;
        }
      };

  /** The routes that statements are changing. */
  @GuardedBy("lock")
  private final List<Predicate<InsertRoute>> paused = new ArrayList<>();

  /** The threads that write a batch, and then run the actions that depend on its inserts. */
  private final Set<Thread> writers = ConcurrentHashMap.newKeySet();

  private final Map<TableName, Long> lostRows = new ConcurrentHashMap<>();

  /** How many acknowledged inserts wait for each plain table. */
  private final Map<Storage, Integer> acknowledged = new ConcurrentHashMap<>();

  /** Watches the time; null until the first insert. */
  @GuardedBy("lock")
  private Thread watch;

  @GuardedBy("lock")
  private boolean closed;

  /** How long inserts of a kind wait, and when they were last written. */
  private record Pace(Duration waited, long writtenNanos) {}

  /**
   * What inserts must share with others to be written with them, besides table and settings.
   *
   * @param columns that rows come with
   * @param query text of the statement without data, to be shown
   * @param format name of the form that the data came in
   */
  public record Origin(List<String> columns, String query, String format) {
    public Origin {
      columns = List.copyOf(columns);
    }
  }

  @Internal
  public AsyncInserts(
      TimeSource time,
      Executor executor,
      Function<Runnable, Thread> threads,
      EngineStatistics statistics) {
    this(time, executor, threads, statistics, Optional.empty());
  }

  @Internal
  public AsyncInserts(
      TimeSource time,
      Executor executor,
      Function<Runnable, Thread> threads,
      EngineStatistics statistics,
      Optional<Scheduler> simulation) {
    this.simulation = simulation;
    this.time = time;
    this.executor =
        simulation
            .<Executor>map(
                one -> task -> one.execute(Scheduler.Lane.COORDINATION, Duration.ZERO, task))
            .orElse(executor);
    this.threads = threads;
    this.statistics = statistics;
  }

  /**
   * Takes an insert.
   *
   * @param rows batches of the engine's memory, which are taken over whatever happens
   * @param sizeBytes of the data, which counts for how much is gathered
   * @param token by which the rows are deduplicated, if they are, instead of by their values
   * @return what becomes of the rows: done when they are durable, or failed by what is wrong with
   *     them. It tells the insert's own rows; parts and bytes are those of all that were written
   *     together
   * @throws EngineException ABORTED when the engine is closed
   */
  public CompletableFuture<InsertResult> add(
      Table table,
      Origin origin,
      List<VectorSchemaRoot> rows,
      long sizeBytes,
      Optional<String> token,
      InsertSettings settings,
      AsyncInsertSettings when) {
    InsertRoute route;
    try {
      route = table.storage().insertRoute();
    } catch (RuntimeException e) {
      rows.forEach(VectorSchemaRoot::close);
      return CompletableFuture.failedFuture(e);
    }
    return add(route, origin, rows, sizeBytes, token, settings, when).result();
  }

  /**
   * An insert that was taken.
   *
   * @param queued whether it may be acknowledged before it is written: any statement that changes
   *     its tables writes it first
   */
  @Internal
  public record Taken(CompletableFuture<InsertResult> result, boolean queued) {}

  /** As the other {@code add}, for rows with the columns of a MergeTree table's route. */
  @Internal
  public Taken add(
      InsertRoute route,
      Origin origin,
      List<VectorSchemaRoot> rows,
      long sizeBytes,
      Optional<String> token,
      InsertSettings settings,
      AsyncInsertSettings when) {
    Table table = route.table().table().orElseThrow();
    AsyncInsertBatch.Key key =
        new AsyncInsertBatch.Key(
            table, origin.columns(), origin.query(), origin.format(), settings, when.deduplicate());
    AsyncInsertBatch.Entry entry =
        new AsyncInsertBatch.Entry(List.copyOf(rows), sizeBytes, token, new CompletableFuture<>());
    List<AsyncInsertBatch> due = new ArrayList<>();
    boolean admitted = takesInserts(table, settings) && route.viewsWork(settings);
    boolean queued;
    lock.lock();
    try {
      if (closed) {
        entry.close();
        throw EngineException.of(
            ErrorCode.ABORTED,
            "rows for table %s are refused: the engine is closed; open it again to insert them",
            table.name().text());
      }
      queued =
          admitted
              && route.current()
              && paused.stream().noneMatch(changing -> changing.test(route));
      if (queued) {
        gather(key, route, entry, when, due);
      } else {
        due.add(new AsyncInsertBatch(key, route, time.wallMillis(), time.monotonicNanos()));
        due.get(0).add(entry);
      }
      writing.addAll(due);
    } finally {
      lock.unlock();
    }
    statistics.count(Event.ASYNC_INSERT_QUERY, 1);
    statistics.count(Event.ASYNC_INSERT_BYTES, sizeBytes);
    CompletableFuture<InsertResult> unused =
        entry
            .result()
            .whenComplete(
                (done, failure) -> {
                  if (failure != null) {
                    statistics.count(Event.FAILED_ASYNC_INSERT_QUERY, 1);
                  }
                });
    due.forEach(this::begin);
    return new Taken(entry.result(), queued);
  }

  /** Adds an insert to its batch, and the batches that are to be written now to {@code due}. */
  @GuardedBy("lock")
  private void gather(
      AsyncInsertBatch.Key key,
      InsertRoute route,
      AsyncInsertBatch.Entry entry,
      AsyncInsertSettings when,
      List<AsyncInsertBatch> due) {
    startWatch();
    AsyncInsertBatch earlier = gathering.get(key);
    if (earlier != null && !earlier.route().routes().equals(route.routes())) {
      due.add(gathering.remove(key));
    }
    AsyncInsertBatch together =
        gathering.computeIfAbsent(
            key,
            k ->
                new AsyncInsertBatch(
                    k, route, time.wallMillis(), time.monotonicNanos() + wait(k, when).toNanos()));
    together.add(entry);
    simulation.ifPresent(
        one ->
            one.execute(
                Scheduler.Lane.COORDINATION,
                Duration.ofNanos(together.dueNanos() - time.monotonicNanos()),
                () -> take(together::equals).forEach(this::write)));
    if (together.full(when)) {
      due.add(gathering.remove(key));
    }
    changed.signalAll();
  }

  /** Whether a table is open and admits inserts. Writing one tells its client why not. */
  private static boolean takesInserts(Table table, InsertSettings settings) {
    try {
      table.storage().inserts().admit(settings);
      return table.storage().state().isOpen();
    } catch (EngineException | IllegalStateException refusedOrClosed) {
      return false;
    }
  }

  /** Until {@link #resume}, inserts on some routes are written at once. */
  @Internal
  public void pause(Predicate<InsertRoute> routes) {
    lock.lock();
    try {
      paused.add(routes);
    } finally {
      lock.unlock();
    }
  }

  @Internal
  public void resume(Predicate<InsertRoute> routes) {
    lock.lock();
    try {
      paused.remove(routes);
    } finally {
      lock.unlock();
    }
  }

  /** How long the first of some inserts waits: longer from time to time while they keep coming. */
  @GuardedBy("lock")
  private Duration wait(AsyncInsertBatch.Key key, AsyncInsertSettings when) {
    if (!when.adaptive()) {
      return when.maxWait();
    }
    long now = time.monotonicNanos();
    Pace before = paces.get(key);
    double nanos = when.minWait().toNanos();
    if (before != null) {
      boolean busy = now - before.writtenNanos() < before.waited().toNanos() * 2;
      nanos = before.waited().toNanos() * (busy ? GROWTH : 1 / GROWTH);
    }
    nanos =
        Math.max(
            (double) when.minWait().toNanos(), Math.min((double) when.maxWait().toNanos(), nanos));
    Duration wait = Duration.ofNanos((long) nanos);
    paces.put(key, new Pace(wait, now + wait.toNanos()));
    return wait;
  }

  @GuardedBy("lock")
  private void startWatch() {
    if (watch == null && simulation.isEmpty()) {
      Thread started = threads.apply(Lasting.loop(this::watch));
      started.start();
      watch = started;
    }
  }

  private void watch() {
    for (List<AsyncInsertBatch> due = beingWritten(); due != null; due = awaitDue()) {
      due.forEach(this::begin);
    }
  }

  /** An error of the watching thread may have left some of these without a writer. */
  private List<AsyncInsertBatch> beingWritten() {
    lock.lock();
    try {
      return List.copyOf(writing);
    } finally {
      lock.unlock();
    }
  }

  /** Null when it is closed. */
  private List<AsyncInsertBatch> awaitDue() {
    lock.lock();
    try {
      while (!closed) {
        List<AsyncInsertBatch> due = takeDue();
        if (!due.isEmpty()) {
          return due;
        } else if (gathering.isEmpty()) {
          changed.await();
        } else {
          long next =
              gathering.values().stream().mapToLong(AsyncInsertBatch::dueNanos).min().getAsLong();
          time.await(lock, changed, next);
        }
      }
      return null;
    } catch (InterruptedException e) {
      return List.of(); // only closing ends the thread
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private List<AsyncInsertBatch> takeDue() {
    long now = time.monotonicNanos();
    List<AsyncInsertBatch> due = new ArrayList<>();
    Iterator<AsyncInsertBatch> all = gathering.values().iterator();
    while (all.hasNext()) {
      AsyncInsertBatch one = all.next();
      if (one.dueNanos() - now <= 0) {
        due.add(one);
        writing.add(one);
        all.remove();
      }
    }
    return due;
  }

  private void begin(AsyncInsertBatch together) {
    try {
      executor.execute(() -> write(together));
    } catch (RejectedExecutionException e) {
      write(together);
    }
  }

  /** Writes a batch, unless another thread does. */
  private void write(AsyncInsertBatch together) {
    if (!together.claim()) {
      return;
    }
    boolean outermost = writers.add(Thread.currentThread());
    try {
      together.write();
    } finally {
      if (outermost) {
        writers.remove(Thread.currentThread());
      }
      lock.lock();
      try {
        writing.remove(together);
      } finally {
        lock.unlock();
      }
    }
  }

  /** Records that an insert has failed after its client had an answer. */
  @Internal
  public void noteLost(TableName table, long rows) {
    lostRows.merge(table, rows, Long::sum);
  }

  /** The rows of {@link #noteLost} by table, since the start or their acknowledgement. */
  @Internal
  public Map<TableName, Long> lostRows() {
    return Map.copyOf(lostRows);
  }

  /** Forgets the {@link #lostRows} of some tables. */
  @Internal
  public void acknowledgeLost(Predicate<TableName> tables) {
    lostRows.keySet().removeIf(tables);
  }

  /** Notes an insert whose client is told of success before it is written. */
  @Internal
  public void noteAcknowledged(InsertRoute route, CompletableFuture<InsertResult> result) {
    if (route.version().storage() instanceof MergeTreeStorage) {
      Storage table = route.table();
      acknowledged.merge(table, 1, Integer::sum);
      var unused =
          result.whenComplete(
              (done, failure) ->
                  acknowledged.compute(table, (any, count) -> count == 1 ? null : count - 1));
    }
  }

  /** Writes the acknowledged inserts of plain tables. */
  void flushAcknowledged() {
    if (!acknowledged.isEmpty()) {

      flushRoutes(route -> acknowledged.containsKey(route.table()));
    }
  }

  /** What waits to be written, in the order in which it began. */
  public List<WaitingInserts> waiting() {
    lock.lock();
    try {
      return gathering.values().stream().map(AsyncInsertBatch::waiting).toList();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Writes what waits, and returns when each of the inserts knows what became of it.
   *
   * @param table whose inserts are meant; all if it is absent
   */
  public void flush(Optional<Table> table) {
    flushWhere(one -> table.isEmpty() || one.key().table() == table.get());
  }

  /** As {@link #flush}, for the inserts on some routes. */
  @Internal
  public void flushRoutes(Predicate<InsertRoute> routes) {
    flushWhere(one -> routes.test(one.route()));
  }

  /** As {@link #flushRoutes(Predicate)}; false if some are not written within a time. */
  @Internal
  public boolean flushRoutes(Predicate<InsertRoute> routes, Duration most) {
    CompletableFuture<?> all = beginFlush(routes);
    try (Cancellation.Binding shielded = Cancellation.shield()) {
      return all.isDone() || awaitDone(all, most);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return all.isDone();
    }
  }

  /**
   * Begins to write the inserts on some routes. The result is done when they are stored or refused.
   */
  @Internal
  public CompletableFuture<?> beginFlush(Predicate<InsertRoute> routes) {
    List<AsyncInsertBatch> meant = take(one -> routes.test(one.route()));
    meant.forEach(this::begin);
    return CompletableFuture.allOf(
        meant.stream().map(AsyncInsertBatch::stored).toArray(CompletableFuture<?>[]::new));
  }

  /** Ends the gathering of some batches, and returns them with such as are being written. */
  private List<AsyncInsertBatch> take(Predicate<AsyncInsertBatch> wanted) {
    lock.lock();
    try {
      for (AsyncInsertBatch one : List.copyOf(gathering.values())) {
        if (wanted.test(one)) {
          writing.add(one);
          gathering.remove(one.key());
        }
      }
      return writing.stream().filter(wanted).toList();
    } finally {
      lock.unlock();
    }
  }

  private void flushWhere(Predicate<AsyncInsertBatch> wanted) {
    List<AsyncInsertBatch> meant = take(wanted);
    if (writers.contains(Thread.currentThread())) {
      // An action that depends on an insert runs a statement. No other worker may be free.
      meant.forEach(this::write);
      meant.forEach(one -> join(one.stored()));
    } else {
      meant.forEach(this::begin);
      meant.forEach(one -> join(one.written()));
    }
  }

  private void join(CompletableFuture<?> result) {
    simulation.ifPresent(one -> awaitDone(one.signal(), result, ChronoUnit.FOREVER.getDuration()));
    result.join();
  }

  /**
   * Waits for what becomes of an insert. An interrupt has the waiting inserts written at once.
   *
   * @throws EngineException what is wrong with it; TIMEOUT_EXCEEDED when it is not known by then:
   *     the rows may still be written
   */
  public InsertResult await(CompletableFuture<InsertResult> result, Duration most) {
    try (Cancellation.Binding finishing = Cancellation.finishing()) {
      if (!awaitDone(result, most)) {
        throw EngineException.of(
            ErrorCode.TIMEOUT_EXCEEDED,
            "an asynchronous insert was not written within wait_for_async_insert_timeout ="
                + " %d ms; its rows may still be stored later, so check the table or retry with"
                + " the same insert_deduplication_token",
            most.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      flush(Optional.empty());
    }
    return outcome(result);
  }

  private static boolean awaitDone(Signal done, CompletableFuture<?> result, Duration most) {
    CompletableFuture<?> unused = result.whenComplete((value, failure) -> done.raise());
    return done.await(most, result::isDone);
  }

  private boolean awaitDone(CompletableFuture<?> result, Duration most)
      throws InterruptedException {
    if (simulation.isPresent()) {
      return awaitDone(simulation.get().signal(), result, most);
    }
    ReentrantLock own = new ReentrantLock();
    Condition done = own.newCondition();
    CompletableFuture<?> unused =
        result.whenComplete(
            (value, failure) -> {
              own.lock();
              try {
                done.signalAll();
              } finally {
                own.unlock();
              }
            });
    long until = time.monotonicNanos() + most.toNanos();
    own.lock();
    try {
      while (!result.isDone()) {
        if (until - time.monotonicNanos() <= 0) {
          return false;
        }
        Cancellation.current().await(time, own, done, until);
      }
      return true;
    } finally {
      own.unlock();
    }
  }

  private static InsertResult outcome(CompletableFuture<InsertResult> result) {
    try {
      return result.join();
    } catch (java.util.concurrent.CompletionException e) {
      if (e.getCause() instanceof EngineException known) {
        throw known;
      }
      if (e.getCause() instanceof OutOfMemoryError full) {
        throw full; // an error of the disk would say that nothing is stored
      }
      throw new EngineException(
          ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR,
          "an asynchronous insert failed: "
              + IoFailures.describe(e.getCause())
              + ". Check the disk and its free space before you retry",
          e.getCause());
    }
  }

  /** Takes no more, writes what waits, and ends the thread. */
  void close() {
    Thread ending;
    lock.lock();
    try {
      closed = true;
      ending = watch;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    flush(Optional.empty());
    boolean interrupted = false;
    while (ending != null && ending.isAlive()) {
      try {
        ending.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
