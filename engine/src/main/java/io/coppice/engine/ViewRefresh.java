package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.StorageContext;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.QueryTables;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Refresh;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Runs the query of a materialized view with REFRESH when it is due, on a thread of the engine. The
 * result is appended to the target, or fills a new table that takes the target's place in one step.
 * Thread-safe.
 */
@Internal
public final class ViewRefresh {
  private static final Map<String, Long> SETTINGS =
      Map.of(
          "refresh_retries",
          2L,
          "refresh_retry_initial_backoff_ms",
          100L,
          "refresh_retry_max_backoff_ms",
          60_000L);

  /** Weeks begin on this Monday. */
  private static final long FIRST_MONDAY_SECONDS = -3 * 86_400;

  private static final long WAIT_MILLIS = 50;
  private static final System.Logger LOG = System.getLogger(ViewRefresh.class.getName());

  private final ViewStorage view;
  private final StorageContext context;
  private final AtomicLong endedCount = new AtomicLong();

  // Guarded by this.
  private Optional<Cancellation> running = Optional.empty();
  private boolean requested;

  /** Whether the request is that of CREATE, which also waits for views that do not exist yet. */
  private boolean first;

  private boolean stopped;
  private boolean ended;
  private long nextMillis;
  private long retry;
  private OptionalLong lastMillis = OptionalLong.empty();
  private Optional<Success> success = Optional.empty();
  private Optional<String> failure = Optional.empty();

  /** A refresh that has succeeded. */
  public record Success(long startMillis, long durationMillis, long rowCount) {}

  /** A row of {@code system.view_refreshes}. */
  public record Status(
      String state,
      OptionalLong lastMillis,
      Optional<Success> success,
      long nextMillis,
      long retry,
      Optional<String> failure) {}

  public ViewRefresh(ViewStorage view, StorageContext context) {
    this.view = view;
    this.context = context;
    this.stopped = context.resources().viewsStartStopped();
    this.nextMillis = next(schedule(), millis());
  }

  /** Refuses a clause that would not be followed for a table. */
  public static void check(Refresh refresh, CreateTable target) {
    refresh
        .settings()
        .forEach(
            (name, value) -> {
              if (!SETTINGS.containsKey(name)
                  || value
                      .integerValue()
                      .filter(number -> number.bitLength() < Integer.SIZE)
                      .isEmpty()) {
                throw EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "REFRESH accepts only the settings %s, each with a number; found %s",
                    new TreeSet<>(SETTINGS.keySet()),
                    name);
              }
            });
    String engine = target.engine().map(Definition::name).orElse("MergeTree");
    if (!refresh.append()
        && (engine.matches("Replicated.*|Distributed|Buffer")
            || target.view().filter(other -> other.refresh().isEmpty()).isPresent())) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "a refresh cannot replace the rows of a replicated, Distributed or Buffer table,"
              + " or of a view; use REFRESH … APPEND, or a non-replicated target table");
    }
  }

  private Refresh schedule() {
    return view.entry().create().view().orElseThrow().refresh().orElseThrow();
  }

  private long setting(String name) {
    return Optional.ofNullable(schedule().settings().get(name))
        .flatMap(Expression::integerValue)
        .map(Number::longValue)
        .orElse(SETTINGS.get(name));
  }

  private long millis() {
    return context.resources().config().time().wallMillis();
  }

  /** The first moment of a schedule after another, by the calendar of UTC. */
  static long next(Refresh schedule, long afterMillis) {
    OffsetDateTime after = Instant.ofEpochMilli(afterMillis).atOffset(ZoneOffset.UTC);
    Refresh.Span period = schedule.period();
    OffsetDateTime next = plus(after, period);
    if (schedule.every()) {
      OffsetDateTime epoch = Instant.EPOCH.atOffset(ZoneOffset.UTC);
      long origin = period.seconds() % 604_800 == 0 ? FIRST_MONDAY_SECONDS : 0;
      OffsetDateTime start =
          period.months() > 0
              ? epoch.plusMonths(
                  ChronoUnit.MONTHS.between(epoch, after) / period.months() * period.months())
              : epoch.plusSeconds(
                  after.toEpochSecond()
                      - Math.floorMod(after.toEpochSecond() - origin, period.seconds()));
      next = plus(start, schedule.offset());
      next = next.isAfter(after) ? next : plus(plus(start, period), schedule.offset());
    }
    return next.toInstant().toEpochMilli();
  }

  private static OffsetDateTime plus(OffsetDateTime time, Refresh.Span span) {
    return time.plusMonths(span.months()).plusSeconds(span.seconds());
  }

  /** How it stands. */
  public synchronized Status status() {
    return new Status(
        running.isPresent()
            ? "Running"
            : requested ? "WaitingForDependencies" : stopped ? "Disabled" : "Scheduled",
        lastMillis,
        success,
        nextMillis,
        retry,
        failure);
  }

  /**
   * Begins a refresh once the running one, and those of the views that it DEPENDS ON, have ended.
   */
  public void request() {
    request(false);
  }

  /** As {@link #request} for a new view, which also waits until those views exist. */
  public void requestFirst() {
    request(true);
  }

  private void request(boolean ofCreate) {
    view.requireWritable();
    synchronized (this) {
      requested = true;
      first = ofCreate;
    }
    beginIfRequested();
  }

  /** Stops the schedule and the running refresh, or lets the schedule go on. */
  public synchronized void stop(boolean stop) {
    stopped = stop;
    if (stop) {
      cancel();
    }
  }

  /** Ends the running refresh, if there is one. */
  public synchronized void cancel() {
    requested &= running.isPresent();
    running.ifPresent(cancellation -> cancellation.cancel("the refresh was cancelled"));
  }

  public synchronized void end() {
    ended = true;
    requested = false;
    cancel();
  }

  /**
   * Waits for the running refresh, and for a requested one whose dependencies are running.
   *
   * @throws EngineException REFRESH_FAILED if the last one has failed
   */
  public void await() {
    while (true) {
      List<ViewRefresh> all = new ArrayList<>(dependencies());
      all.add(this);
      long before = endedCount(all);
      all.forEach(ViewRefresh::beginIfRequested);
      // A refresh that has ended meanwhile may let another begin.
      boolean moving = all.stream().anyMatch(ViewRefresh::isRunning) || endedCount(all) != before;
      if (!awaitBriefly(moving)) {
        return;
      }
    }
  }

  private static long endedCount(List<ViewRefresh> views) {
    return views.stream().mapToLong(one -> one.endedCount.get()).sum();
  }

  /** Returns whether there is more to wait for. */
  @SuppressWarnings("WaitNotInLoop") // the caller loops, without the monitor
  private synchronized boolean awaitBriefly(boolean moving) {
    try {
      if (running.isPresent() || (requested && moving)) {
        Cancellation.current().check();
        wait(WAIT_MILLIS);
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "the thread was interrupted while it waited for the refresh of a view;"
              + " system.view_refreshes shows the state of the refresh",
          e);
    }
    if (failure.isPresent()) {
      throw EngineException.of(
          ErrorCode.REFRESH_FAILED,
          "the refresh of %s has failed: %s",
          view.name().text(),
          failure.get());
    }
    return false;
  }

  private synchronized boolean isRunning() {
    return running.isPresent();
  }

  private synchronized boolean active() {
    return running.isPresent() || requested || (!stopped && retry > 0);
  }

  private synchronized boolean due() {
    return !stopped && nextMillis <= millis();
  }

  /** The refreshable views that it DEPENDS ON, directly or through others. */
  private Set<ViewRefresh> reached() {
    Set<ViewRefresh> found = new LinkedHashSet<>();
    Deque<ViewRefresh> open = new ArrayDeque<>(List.of(this));
    while (!open.isEmpty()) {
      open.remove().schedule().dependencies().stream()
          .flatMap(name -> find(name).flatMap(ViewRefresh::of).stream())
          .filter(found::add)
          .forEach(open::add);
    }
    return found;
  }

  /** The views to wait for. In a cycle, each would wait for ever. */
  private List<ViewRefresh> dependencies() {
    return reached().stream().filter(other -> !other.reached().contains(this)).toList();
  }

  private Optional<ManagedStorage> find(TableName name) {
    Routes routes = context.tables().routes(); // empty once the engine is closed
    return routes.find(name.in(view.name().database().orElseThrow())).map(TableVersion::storage);
  }

  private static Optional<ViewRefresh> of(ManagedStorage table) {
    return table instanceof ViewStorage other ? other.refresh() : Optional.empty();
  }

  /** A view waits for those that it DEPENDS ON while they run or are due. */
  public void beginIfDue() {
    beginIfRequested();
    if (due() && dependencies().stream().noneMatch(other -> other.active() || other.due())) {
      synchronized (this) {
        if (due()) {
          begin();
        }
      }
    }
  }

  /** No monitor is held while other views are asked. */
  private void beginIfRequested() {
    synchronized (this) {
      if (!requested) {
        return;
      }
    }
    boolean missing = schedule().dependencies().stream().anyMatch(name -> find(name).isEmpty());
    boolean waits = dependencies().stream().anyMatch(ViewRefresh::active);
    synchronized (this) {
      if (requested && !waits && !(first && missing)) {
        begin();
      }
    }
  }

  private synchronized void begin() {
    if (running.isEmpty() && !ended) {
      Cancellation cancellation = new Cancellation();
      requested = false;
      context.resources().syncs().execute(() -> run(cancellation));
      running = Optional.of(cancellation);
    }
  }

  @SuppressWarnings("try") // the binding only has to be there
  private void run(Cancellation cancellation) {
    long start = millis();
    Optional<String> error = Optional.of("it ended with an error of the JVM");
    long rows = 0;
    try (Cancellation.Binding bound = cancellation.bind()) {
      rows = refresh();
      error = Optional.empty();
    } catch (IOException | RuntimeException e) {
      error = Optional.of(String.valueOf(e.getMessage()));
      LOG.log(System.Logger.Level.DEBUG, "refresh of " + view.name().text(), e);
    } finally {
      finish(new Success(start, millis() - start, rows), error, cancellation.cancelled());
      context
          .tables()
          .alreadyOpen()
          .forEach(table -> of(table).ifPresent(ViewRefresh::beginIfRequested));
    }
  }

  private synchronized void finish(Success attempt, Optional<String> error, boolean cancelled) {
    running = Optional.empty();
    endedCount.incrementAndGet();
    failure = error;
    lastMillis = OptionalLong.of(millis());
    success = error.isEmpty() ? Optional.of(attempt) : success;
    // A failed APPEND may have stored some of its rows, which a retry would store again.
    if (error.isPresent()
        && !cancelled
        && !schedule().append()
        && (setting("refresh_retries") < 0 || retry < setting("refresh_retries"))) {
      long longest = setting("refresh_retry_max_backoff_ms");
      long first = Math.min(setting("refresh_retry_initial_backoff_ms"), longest);
      Backoff backoff = new Backoff(Duration.ofMillis(first), Duration.ofMillis(longest));
      retry++;
      nextMillis = millis() + backoff.after((int) Math.min(retry, Integer.MAX_VALUE)).toMillis();
    } else {
      retry = 0;
      nextMillis = next(schedule(), millis());
    }
    notifyAll();
  }

  /** A table is often renamed to keep its rows, so a refresh does not write to it there. */
  private TableName target() throws IOException {
    return context
        .catalog()
        .reading(
            () -> {
              TableName target = view.target().orElseThrow();
              List<TableName> former =
                  context.alters().formerNames(view.entry()).tables().get(target);
              if (former != null) {
                throw EngineException.of(
                    ErrorCode.UNKNOWN_TABLE,
                    "the view's target table %s was renamed to %s, and a refresh does not overwrite"
                        + " a renamed table; create a table with the former name, or replace the view",
                    former.get(0).text(),
                    target.text());
              }
              return target;
            });
  }

  private long refresh() throws IOException {
    TableName target = target();
    if (schedule().append()) {
      return fill(context.tables().insertRoute(target)).rows();
    }
    CreateTable old = context.tables().storage(target).create();
    check(schedule(), old);
    CreateTable replacement =
        new CreateTable(
            false,
            true,
            false,
            old.database(),
            old.table(),
            Optional.empty(),
            old.columns(),
            old.indexes(),
            old.projections(),
            old.constraints(),
            old.engine(),
            old.partitionBy(),
            old.primaryKey(),
            old.orderBy(),
            old.sampleBy(),
            old.ttl(),
            old.settings(),
            old.comment(),
            Optional.empty(),
            true);
    AmbiguousTimes times = context.alters().ambiguousTimes();
    if (AmbiguousTimes.concerns(old)) {
      UUID uuid = context.resources().config().uuids().get();
      TableEntry replaced =
          new TableEntry(target, context.tables().storage(target).uuid(), old, false);
      times.expectCopy(uuid, old, Stream.of(replaced));
      replacement = replacement.withUuid(uuid);
    }
    FirstRows rows =
        new FirstRows() {
          @Override
          public Set<TableName> sources() {
            return QueryTables.of(view.query()).all();
          }

          @Override
          public InsertResult insert(InsertRoute table) throws IOException {
            InsertResult result = fill(table);
            if (!context.tables().storage(target).create().equals(old)) {
              throw EngineException.of(
                  ErrorCode.ABORTED,
                  "table %s was altered during the refresh; run SYSTEM REFRESH VIEW to try again",
                  target.text());
            }
            return result;
          }
        };
    return context.views().engine().createStorage(replacement, Map.of(), rows).orElseThrow().rows();
  }

  private InsertResult fill(InsertRoute table) throws IOException {
    try (StorageInsert into = table.table().insert(InsertSettings.DEFAULT).withoutDeduplication()) {
      context
          .views()
          .read(
              new ViewQueries.Reading(view.query(), Optional.of(view.name()), Map.of(), List.of()),
              table.definition().columns(),
              into::add);
      return into.finish();
    }
  }
}
