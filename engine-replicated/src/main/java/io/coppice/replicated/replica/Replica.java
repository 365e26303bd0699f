package io.coppice.replicated.replica;

import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.replicated.exchange.PartTransport;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.transaction.PendingTransactions;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * What a replica is and has, from one session with the coordinator to the next. Thread-safe.
 *
 * @param name among the table's replicas
 * @param identity of the table on this machine, by which it knows its own nodes after a crash
 * @param stopped what SYSTEM STOP has stopped
 * @param progress raised when the queue has changed, or the replica began or ceased to be active
 * @param news raised when a node has changed that somebody waits for, or likewise
 */
public record Replica(
    TablePaths paths,
    String name,
    UUID identity,
    LocalTable local,
    Ensemble ensemble,
    Services services,
    PartRegistry registry,
    Set<Activity> stopped,
    Signal progress,
    Signal news,
    Shard shard) {
  private static final System.Logger LOG = System.getLogger("io.coppice.replicated");

  /** A replica that knows nothing of the others yet. */
  public Replica(
      TablePaths paths,
      String name,
      UUID identity,
      LocalTable local,
      Ensemble ensemble,
      Services services,
      PartRegistry registry,
      Set<Activity> stopped,
      Signal progress,
      Signal news) {
    this(
        paths,
        name,
        identity,
        local,
        ensemble,
        services,
        registry,
        stopped,
        progress,
        news,
        new Shard());
  }

  /**
   * What all replicas of an engine share.
   *
   * @param host and {@code port}: where others fetch parts
   * @param receiveTimeout how long a peer may be silent during a fetch
   * @param merging whether merges are planned without OPTIMIZE
   * @param yielding for work that nobody waits for
   */
  public record Services(
      Scheduler scheduler,
      TimeSource time,
      PartTransport transport,
      String host,
      int port,
      Duration receiveTimeout,
      boolean merging,
      Consumer<Probe> probes,
      Scheduler yielding) {
    /** Services that give such work a share of the scheduler's threads. */
    public Services(
        Scheduler scheduler,
        TimeSource time,
        PartTransport transport,
        String host,
        int port,
        Duration receiveTimeout,
        boolean merging,
        Consumer<Probe> probes) {
      this(
          scheduler,
          time,
          transport,
          host,
          port,
          receiveTimeout,
          merging,
          probes,
          new YieldingScheduler(scheduler));
    }
  }

  /** A replica that is not active yet. */
  public static Replica of(
      TablePaths paths,
      String name,
      UUID identity,
      LocalTable local,
      Ensemble ensemble,
      Services services) {
    return new Replica(
        paths,
        name,
        identity,
        local,
        ensemble,
        services,
        new PartRegistry(local, services.scheduler()),
        ConcurrentHashMap.newKeySet(),
        services.scheduler().signal(),
        services.scheduler().signal());
  }

  /** Its own znodes. */
  public TablePaths.OfReplica own() {
    return paths.replica(name);
  }

  public ReplicaSettings settings() {
    return local.settings();
  }

  public PartSet parts() {
    return local.parts();
  }

  /** Present if the table's replicas share their parts. */
  public Optional<SharedParts> shared() {
    return registry.shared();
  }

  /** The holds of a replica of a shared table. */
  public SharedHolds holds() {
    return registry.holds().orElseThrow();
  }

  /** See {@link LocalTable#transactions}. */
  public Optional<PendingTransactions.Member> transactions() {
    return local.transactions();
  }

  /** Whether an active part is hidden, because a transaction has yet to arrive in other tables. */
  public boolean hides(PartName part) {
    return transactions().filter(member -> member.readers().hides(part)).isPresent();
  }

  public TimeSource time() {
    return services.time();
  }

  /** Seconds since 1970. */
  public long nowSeconds() {
    return time().wallMillis() / 1000;
  }

  /** The local definition as znodes say it. */
  public TableSchema schema() {
    return TableSchema.of(local.create(), local.profile(), settings().format());
  }

  /** An entry of this replica and this moment. */
  public LogEntry entry(Action action) {
    return LogEntry.of(nowSeconds(), name, action);
  }

  /** What appends an entry to the log. */
  public Op append(LogEntry entry) {
    return append(entry, "");
  }

  /** The same with the field {@code log_entry_id}. */
  public Op append(LogEntry entry, String entryId) {
    boolean expiring =
        (entry.action() instanceof Action.MergeParts || entry.action() instanceof Action.MutatePart)
            && shard.hasServers()
            && hasTtl();
    return Op.create(
        Op.Kind.CREATE_SEQUENTIAL,
        paths.log() + "/log-",
        entry
            .withCreateTime(shard.times().written(entry.createTimeSeconds(), expiring))
            .text(settings().format(), entryId));
  }

  private boolean hasTtl() {
    CreateTable create = local.create();
    return !create.ttl().isEmpty()
        || create.columns().stream().anyMatch(column -> column.ttl().isPresent());
  }

  /** The time of now as the table's ClickHouse servers write it, in seconds. */
  public long shardSeconds() {
    return shard.times().written(nowSeconds(), false);
  }

  /**
   * Whether all replicas are Coppice after release 60fa973e, and none keeps to the formats of
   * 18.16. Only then does a replica save requests. What it writes is valid for any that joins.
   */
  public boolean allCurrent() {
    return !settings().classic() && shard.allCurrent();
  }

  /** The forms of the release that {@code compatibility} names, in the table or else the engine. */
  public Optional<PartForms> statedForms() {
    return settings().compatibility().or(local::compatibility);
  }

  /** The forms that new parts get. */
  public PartForms partForms() {
    return statedForms().orElseGet(shard::readable);
  }

  /** The name under which the replica at a path serves its parts. */
  public String endpoint(String replicaPath) {
    return settings().flag(ReplicaSettings.PREFIXED_ENDPOINT)
        ? local.ensembleName() + ":" + replicaPath
        : replicaPath;
  }

  /** The oldest version of the schema that an active part was written with. */
  public int oldestPartVersion() throws IOException {
    int oldest = local.history().version();
    try (PartSnapshot snapshot = parts().snapshot()) {
      for (LoadedPart part : snapshot.loadedParts()) {
        oldest = Math.min(oldest, part.metadataVersion());
      }
    }
    return oldest;
  }

  /**
   * Refuses rows of a schema version above the present one.
   *
   * @deprecated it misses a restore after which the version is as high again; the table checks
   *     inserts itself, see {@link LocalTable#adoptRestored}
   */
  @Deprecated
  public void requireNotRestoredSince(int schemaVersion) {
    if (schemaVersion > local.history().version()) {
      throw error(
          ErrorCode.TABLE_IS_READ_ONLY,
          "the replica was restored during the insert; send the insert again");
    }
  }

  /** The names of parts that znodes have; others are left out. */
  public static List<PartName> partNames(List<String> nodes) {
    return nodes.stream().flatMap(node -> PartName.tryParse(node).stream()).toList();
  }

  /** Notes that a rare path was taken. */
  public void hit(Probe probe) {
    services.probes().accept(probe);
  }

  /** Logs a line that begins with who it is about. */
  @FormatMethod
  public void log(Level level, @FormatString String format, Object... values) {
    if (LOG.isLoggable(level)) {
      LOG.log(level, this + ": " + String.format(Locale.ROOT, format, values));
    }
  }

  /** An error that begins with who it is about. */
  @FormatMethod
  public EngineException error(ErrorCode code, @FormatString String format, Object... values) {
    return new EngineException(code, this + ": " + String.format(Locale.ROOT, format, values));
  }

  /** Whatever went wrong, with a code. */
  public EngineException typed(Throwable failure) {
    return failure instanceof EngineException known
        ? known
        : new EngineException(
            failure instanceof IOException
                ? ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR
                : ErrorCode.LOGICAL_ERROR,
            this + ": " + IoFailures.describe(failure),
            failure);
  }

  @Override
  public String toString() {
    return "replica " + name + " of " + paths.root();
  }

  /** Whether it only brings parts, and fetches none. The tokens of its inserts name files. */
  public boolean loader() {
    return !services().transport().fetches();
  }
}
