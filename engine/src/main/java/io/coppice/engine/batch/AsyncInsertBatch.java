package io.coppice.engine.batch;

import io.coppice.base.duty.StatementUsage;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.AsyncInsertSettings;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.engine.WaitingInserts;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.RunningInserts;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.write.BlockLimits;
import io.coppice.replicated.insert.InsertCommit;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Inserts into one table that are written together, as one block. An insert with bad rows fails
 * alone, and the others are written without it.
 *
 * <p>Guarded by the queue while it gathers, then confined to the thread that writes it.
 */
public final class AsyncInsertBatch {
  /** Limits that never end a block. */
  public static final BlockLimits ONE_BLOCK =
      new BlockLimits(Integer.MAX_VALUE, Long.MAX_VALUE, Integer.MAX_VALUE, 0, false);

  /** The values that inserts must share to be written together. */
  public record Key(
      Table table,
      List<String> columns,
      String query,
      String format,
      InsertSettings settings,
      boolean deduplicate) {}

  /**
   * One insert, whose batches are owned.
   *
   * @param alias another token that an earlier attempt may have had
   */
  public record Entry(
      List<VectorSchemaRoot> batches,
      long sizeBytes,
      Optional<String> token,
      CompletableFuture<InsertResult> result,
      Optional<String> alias,
      List<SplitClaim> claims,
      String queryId) {
    /** An insert of this thread's statement. */
    public Entry(
        List<VectorSchemaRoot> batches,
        long sizeBytes,
        Optional<String> token,
        CompletableFuture<InsertResult> result,
        Optional<String> alias,
        List<SplitClaim> claims) {
      this(batches, sizeBytes, token, result, alias, claims, StatementUsage.currentQueryId());
    }

    /** An insert without an alias. */
    public Entry(
        List<VectorSchemaRoot> batches,
        long sizeBytes,
        Optional<String> token,
        CompletableFuture<InsertResult> result) {
      this(batches, sizeBytes, token, result, Optional.empty(), List.of());
    }

    long rows() {
      return batches.stream().mapToLong(VectorSchemaRoot::getRowCount).sum();
    }

    public void close() {
      batches.forEach(VectorSchemaRoot::close);
    }
  }

  private final Key key;
  private final InsertRoute route;
  private final long firstMillis;
  private final long dueNanos;
  private final List<Entry> entries = new ArrayList<>();
  private final CompletableFuture<Void> written = new CompletableFuture<>();
  private final CompletableFuture<Void> stored = new CompletableFuture<>();
  private final AtomicBoolean claimed = new AtomicBoolean();
  private final List<Runnable> outcomes = new ArrayList<>();
  private long sizeBytes;
  private boolean spooled;
  private Set<String> varying = Set.of();

  public AsyncInsertBatch(Key key, InsertRoute route, long firstMillis, long dueNanos) {
    this.key = key;
    this.route = route;
    this.firstMillis = firstMillis;
    this.dueNanos = dueNanos;
  }

  public Key key() {
    return key;
  }

  public InsertRoute route() {
    return route;
  }

  /** When it is to be written at the latest. */
  public long dueNanos() {
    return dueNanos;
  }

  /** Whether the caller is the first to ask, and so is to write it. */
  public boolean claim() {
    return claimed.compareAndSet(false, true);
  }

  /** Done when the rows are written or refused, before the inserts are told. */
  public CompletableFuture<Void> stored() {
    return stored;
  }

  /** Done when each insert knows what became of it. */
  public CompletableFuture<Void> written() {
    return written;
  }

  public void add(Entry entry) {
    entries.add(entry);
    sizeBytes += entry.sizeBytes();
  }

  /**
   * Says that the inserts are blocks of a spool, and names the columns that a retry may send with
   * other values.
   */
  void ofSpool(Set<String> columns) {
    spooled = true;
    varying = columns;
  }

  public boolean full(AsyncInsertSettings settings) {
    return sizeBytes >= settings.maxBytes() || entries.size() >= settings.maxInserts();
  }

  public WaitingInserts waiting() {
    return new WaitingInserts(
        key.table(),
        key.query(),
        key.format(),
        firstMillis,
        entries.stream().map(Entry::sizeBytes).toList(),
        entries.stream().map(Entry::queryId).toList());
  }

  /** Writes all, and tells each insert what became of it. */
  public void write() {
    try {
      Optional<ReplicatedStorage> replica = ReplicatedStorage.from(key.table().storage());
      // A value that does not fit a new type is to fail only its own insert.
      boolean converted =
          route.routes().reached(route.version()).stream()
              .anyMatch(
                  one ->
                      one.storage() instanceof ReplicatedStorage table
                          && one.present()
                              .flatMap(TableState.Present::history)
                              .filter(table::convertsSince)
                              .isPresent());
      if (key.deduplicate() && replica.isPresent() && route.hasAsyncIds()) {
        for (List<Entry> together :
            converted ? entries.stream().map(List::of).toList() : List.of(entries)) {
          writeDeduplicated(replica.get(), together);
        }
      } else if (key.deduplicate() || converted || (route.feedsViews() && reachesUniqueKey())) {
        entries.forEach(entry -> write(List.of(entry)));
      } else {
        write(entries);
      }
    } finally {
      entries.forEach(Entry::close);
      stored.complete(null);
      outcomes.forEach(Runnable::run); // when nothing more is held
      EngineException lost =
          EngineException.of(
              ErrorCode.ABORTED,
              "writing asynchronous inserts into table %s was interrupted; check the table"
                  + " before you insert the rows again",
              key.table().name().text());
      entries.forEach(entry -> entry.result().completeExceptionally(lost)); // if nothing else did
      written.complete(null);
    }
  }

  /** A duplicate key may then be found after another table has committed. */
  private boolean reachesUniqueKey() {
    return route.routes().reached(route.version()).stream()
        .anyMatch(one -> UniqueKey.holds(one.create()));
  }

  /** The commit finds such a key before it changes its table. */
  private boolean isDuplicateKey(Throwable e) {
    return e instanceof EngineException known
        && known.code().equals(ErrorCode.VIOLATED_CONSTRAINT)
        && !route.feedsViews()
        && UniqueKey.holds(route.version().create());
  }

  private void writeDeduplicated(ReplicatedStorage replica, List<Entry> together) {
    Deque<Entry> waiting = new ArrayDeque<>(together);
    while (!waiting.isEmpty()) {
      int before = waiting.size();
      writeWithOwnIds(replica, waiting);
      if (waiting.size() == before) {
        write(List.of(waiting.remove()));
      }
    }
  }

  /** Writes and removes the inserts before the first that can share no parts. */
  @SuppressWarnings("try") // the entry only has to be there
  private void writeWithOwnIds(ReplicatedStorage replica, Deque<Entry> waiting) {
    List<Entry> left = new ArrayList<>();
    RunningInserts running = route.context().running();
    try (RunningInserts.Entry counted = running.enter(replica, route.routes())) {
      replica.inserts().waitForParts(key.settings());
      replica
          .state()
          .using(
              () -> {
                ReplicatedInsertBatch gathering =
                    new ReplicatedInsertBatch(
                        key, replica, route.version().present().orElseThrow(), varying, spooled);
                while (!waiting.isEmpty()) {
                  try {
                    if (!gathering.add(waiting.element())) {
                      break;
                    }
                    left.add(waiting.remove());
                  } catch (EngineException e) {
                    fail(List.of(waiting.remove()), e, true);
                  }
                }
                Iterator<InsertResult> results = gathering.write().iterator();
                left.forEach(entry -> outcomes.add(() -> entry.result().complete(results.next())));
              });
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      left.addAll(waiting);
      waiting.clear();
      if (e instanceof InsertCommit.Unfit && left.size() > 1) {
        left.forEach(entry -> writeDeduplicated(replica, List.of(entry)));
      } else {
        fail(left, e, true);
      }
    }
  }

  private void write(List<Entry> together) {
    List<Entry> left = new ArrayList<>(together);
    boolean again = true;
    while (again && !left.isEmpty()) {
      again = false;
      boolean committing = false;
      try (TableInsert into = begin(left.get(0))) {
        again = !addAll(left, into);
        if (!again && !left.isEmpty()) {
          into.prepare();
          committing = true;
          InsertResult result = into.commit();
          left.forEach(entry -> outcomes.add(() -> entry.result().complete(own(entry, result))));
        }
      } catch (IOException | RuntimeException | OutOfMemoryError e) {
        // A replica commits before the targets of its views, whose errors are of another class.
        boolean untouched = e instanceof InsertCommit.Unfit || isDuplicateKey(e);
        fail(left, e, committing && !untouched);
        return;
      }
    }
  }

  /**
   * Fails the inserts. Before the commit, each of several is tried alone to find the faulty one.
   */
  private void fail(List<Entry> left, Throwable cause, boolean committing) {
    if (left.size() > 1 && !committing) {
      left.forEach(entry -> write(List.of(entry)));
    } else {
      left.forEach(entry -> outcomes.add(() -> entry.result().completeExceptionally(cause)));
    }
  }

  private TableInsert begin(Entry first) {
    TableInsert into =
        (key.deduplicate() && !spooled
                ? route.beginAsync(key.settings())
                : route.beginParts(key.settings()))
            .ofColumns(key.columns());
    into.beforeCommit(() -> {}); // the rows were all there when the gate admitted them

    if (!key.deduplicate()) {
      into.withoutDeduplication();
    } else {
      into.vary(varying);
      if (spooled) {
        into.ofSpool(first.claims());
      }
      first.token().ifPresent(into::withToken);
      first.alias().ifPresent(into::orToken);
    }
    return into;
  }

  /**
   * Adds the rows of all; those that are refused are taken out and told so.
   *
   * @return false when rows of a refused one are in already, so that all is to be done anew
   */
  private boolean addAll(List<Entry> left, TableInsert into) throws IOException {
    for (Entry entry : List.copyOf(left)) {
      int added = 0;
      try {
        for (VectorSchemaRoot batch : entry.batches()) {
          into.add(batch, false);
          added++;
        }
      } catch (EngineException e) {
        left.remove(entry);
        outcomes.add(() -> entry.result().completeExceptionally(e));
        if (added > 0) {
          return false;
        }
      }
    }
    return true;
  }

  private InsertResult own(Entry entry, InsertResult all) {
    boolean duplicate = all.parts().isEmpty() && all.duplicateRows() > 0;
    return new InsertResult(
        duplicate ? 0 : entry.rows(),
        all.parts(),
        all.sizeBytes(),
        all.duplicateRows(),
        all.roundTrips());
  }
}
