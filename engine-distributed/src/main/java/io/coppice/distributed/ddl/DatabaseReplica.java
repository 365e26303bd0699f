package io.coppice.distributed.ddl;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * This host's replica of a Replicated database: it submits statements to the log, waits for them,
 * and runs the log. Thread-safe.
 */
public final class DatabaseReplica {
  private final DatabaseWorker.Parts parts;
  private final DdlContext context;
  private final DatabaseWorker worker;

  /**
   * Which replica of which database it is.
   *
   * @param name of the database on this host
   * @param uuid of the database on this host
   */
  public record Identity(
      String name,
      UUID uuid,
      Ensemble ensemble,
      DatabaseNodes nodes,
      String shard,
      String replica,
      DatabaseSettings settings) {
    /** The name of the replica's znode. */
    public String fullName() {
      return shard + "|" + replica;
    }

    /** The directory of its position and receipts, in the data directory. */
    public String directory() {
      return "replicated_databases/" + uuid;
    }
  }

  /**
   * Why a replica makes no progress.
   *
   * @param passing whether it is likely to end without an operator
   */
  public record Problem(String message, Duration age, boolean passing) {}

  /**
   * A committed statement.
   *
   * @param replicas those that are to run it
   */
  public record Submitted(String entry, List<HostId> replicas) {}

  /** Opens the replica's files. It asks nobody until it is started. */
  public DatabaseReplica(DdlNode node, Identity identity, Disk disk, DatabaseHost host)
      throws IOException {
    DatabaseNodes nodes = identity.nodes();
    this.context = context(node, identity.ensemble(), nodes, identity.fullName());
    this.parts =
        new DatabaseWorker.Parts(
            context,
            nodes,
            new DatabaseLog(context, nodes),
            new DatabaseMembers(nodes, identity.fullName()),
            identity.settings(),
            host,
            identity.name(),
            identity.uuid(),
            identity.shard(),
            node.self(),
            disk.within(identity.directory()),
            receipts(identity, disk),
            new QueueProgress(
                disk.within(identity.directory()), nodes.progress(identity.fullName())));
    this.worker = new DatabaseWorker(parts);
  }

  private static Receipts receipts(Identity identity, Disk disk) throws IOException {
    return new Receipts(disk, identity.directory() + "/receipts");
  }

  private static DdlContext context(
      DdlNode node, Ensemble ensemble, DatabaseNodes nodes, String replica) {
    DdlContext server = node.context();
    return new DdlContext(
        DdlConfig.of(replica, 0).withPaths(nodes.of("log"), nodes.replicas()),
        ensemble,
        server.scheduler(),
        server.time(),
        server.serverId());
  }

  /** Deletes a replica that is marked as dropped, and tells the others. */
  public static void remove(DdlNode node, Ensemble ensemble, DatabaseNodes nodes, String replica) {
    nodes.remove(ensemble.session(), replica);
    if (!nodes.members(ensemble.session()).isEmpty()) {
      try {
        new DatabaseLog(context(node, ensemble, nodes, replica), nodes).announce();
      } catch (EngineException e) {
        if (!nodes.members(ensemble.session()).isEmpty()) {
          throw e; // unless the last replica has gone meanwhile
        }
      }
    }
  }

  /** Makes the next start take its tables from ZooKeeper, wherever the log stands. */
  public static void forgetPosition(Identity identity, Disk disk) throws IOException {
    if (disk.exists(identity.directory())) {
      disk.deleteRecursively(identity.directory());
      disk.syncDirectory(DiskPath.parent(identity.directory()));
    }
  }

  /** As {@link #forgetPosition}, for a replica that keeps its tables. */
  public static void resetPosition(Identity identity, Disk disk) throws IOException {
    if (disk.exists(identity.directory())) {
      Disk own = disk.within(identity.directory());
      Set<String> kept = Set.of(RowChanges.FILE, QueueProgress.FILE);
      for (Disk.Entry entry : own.list("", name -> !kept.contains(name))) {
        own.deleteRecursively(entry.name());
      }
      own.syncDirectory("");
    }
  }

  /**
   * Whether a stopped replica's next entry has taken effect here, and is not given up. After {@link
   * #resetPosition} it would run twice, or its table would be set aside.
   */
  public static boolean isWithinEntry(Identity identity, Disk disk, Coordinator session)
      throws IOException {
    Receipts receipts = receipts(identity, disk);
    if (!receipts.any(receipt -> true)) {
      return false;
    }
    DatabaseNodes nodes = identity.nodes();
    long pointer =
        DatabaseNodes.number(
            session.get(nodes.replica(identity.fullName()) + "/" + DatabaseNodes.POINTER));
    Optional<DatabasePosition> position;
    try {
      position = DatabasePosition.read(disk.within(identity.directory()));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // the reset replaces a damaged file
    }
    return position.isPresent() && position.get().isWithinEntry(session, nodes, receipts, pointer);
  }

  public void start() {
    worker.wake();
  }

  /** Cancels the running entry, which the next start resumes. */
  public void stop() {
    worker.stop();
  }

  /** The replicas as they were read last; none before the first read. */
  public List<DatabaseNodes.Member> members() {
    return parts.members().known();
  }

  /** The replicas of now. */
  public List<DatabaseNodes.Member> currentMembers() {
    return asking(
        session -> {
          session.sync();
          return parts.members().refresh(session);
        });
  }

  /**
   * Gives this replica's shard the weight 0 in the database's cluster, or the weight 1 again. The
   * other replicas follow when they have run the log.
   *
   * @throws EngineException BAD_ARGUMENTS if no shard would be left to take rows
   */
  public void drainShard(boolean drain) {
    Map<String, List<DatabaseNodes.Member>> shards =
        currentMembers().stream().collect(Collectors.groupingBy(DatabaseNodes.Member::shard));
    List<DatabaseNodes.Member> own = shards.getOrDefault(parts.shard(), List.of());
    if (drain
        && shards.values().stream()
            .filter(shard -> !shard.equals(own))
            .allMatch(shard -> shard.stream().anyMatch(DatabaseNodes.Member::draining))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "database %s has no other shard that takes rows, so this shard must go on taking"
              + " inserts. Add a shard first, or run SYSTEM START SHARD INSERTS for another one",
          parts.database());
    }
    List<List<Op>> changes =
        own.stream()
            .map(member -> parts.nodes().replica(member.name()) + "/" + DatabaseNodes.DRAINING)
            .map(path -> List.of(drain ? Op.create(path, "") : Op.delete(path)))
            .toList();
    asking(session -> session.pipeline(changes).stream().map(DdlContext::answered).toList());
    parts.log().announce();
    asking(parts.members()::refresh);
  }

  /** The last entry that its tables include; 0 while it starts or recovers. */
  public long pointer() {
    return worker.reached();
  }

  /** The last entry of the log; empty while one is undecided, or this replica has yet to run it. */
  public Optional<Long> lastFinished() {
    long newest = newest();
    boolean undecided =
        asking(
            session ->
                parts.log().after(session, newest).stream()
                    .flatMap(name -> session.children(context.entry(name)).stream())
                    .anyMatch(Set.of(DatabaseLog.TRY, DatabaseLog.OPEN)::contains));
    // A later entry that is committed has moved the pointer, unless it only announces a replica.
    return Optional.of(newest)
        .filter(any -> !undecided && worker.reached() >= newest && newest() == newest);
  }

  /** Whether it is active in a session that has not ended. */
  public boolean connected() {
    return worker.connected();
  }

  /**
   * Why it has not run the entries that were committed when it became active; empty if it has. It
   * makes no request.
   */
  public Optional<String> lag() {
    return new DatabaseCatchUp(parts, worker).lag();
  }

  /**
   * Waits until it has no {@link #lag}.
   *
   * @throws EngineException TABLE_IS_READ_ONLY after the limit, or at once if it is stuck
   */
  public void awaitCaughtUp(Duration limit) {
    new DatabaseCatchUp(parts, worker).await(limit);
  }

  /**
   * As {@link #awaitCaughtUp}, if it lacks a materialized view of some tables of other databases.
   *
   * @param needsZooKeeper whether the caller would wait for a new session anyway
   */
  public void awaitViewsOf(Collection<TableName> tables, boolean needsZooKeeper, Duration limit) {
    new DatabaseCatchUp(parts, worker).awaitViewsOf(tables, needsZooKeeper, limit);
  }

  /** Why the last attempt to run the log has failed, if it has. */
  public Optional<Problem> problem() {
    return worker
        .failure()
        .map(
            failure ->
                new Problem(
                    failure.error().getMessage(),
                    Duration.ofMillis(context.time().wallMillis() - failure.sinceMillis()),
                    failure.passing()));
  }

  /**
   * Waits until it has run the statements that are committed now, and reads the replicas again.
   *
   * @param strict whether it also waits for those that are committed meanwhile
   * @throws EngineException TIMEOUT_EXCEEDED; DATABASE_REPLICATION_FAILED if it is stuck
   */
  public void sync(Duration limit, boolean strict) {
    long endNanos = context.time().monotonicNanos() + limit.toNanos();
    do {
      reach(newest(), Duration.ofNanos(Math.max(0, endNanos - context.time().monotonicNanos())));
    } while (strict && newest() > worker.reached());
    asking(parts.members()::refresh);
  }

  /**
   * As {@link #sync}, before a statement is submitted.
   *
   * @throws EngineException NOT_A_LEADER if it is too far behind
   */
  public void prepare(Duration limit) {
    long newest = newest();
    long reached = worker.reached();
    if (reached > 0 && newest - reached > parts.settings().maxLag() && worker.failure().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_A_LEADER,
          "this replica of database %s is %d statements behind, more than"
              + " max_replication_lag_to_enqueue; use another replica, or wait with SYSTEM SYNC"
              + " DATABASE REPLICA",
          parts.database(),
          newest - reached);
    }
    reach(newest, limit);
    asking(parts.members()::refresh);
  }

  private long newest() {
    return asking(
        session -> {
          session.sync();
          return parts.nodes().maxPointer(session);
        });
  }

  /** Reads, also across the end of a session. */
  private <T> T asking(Function<Coordinator, T> question) {
    for (int attempt = 1; ; attempt++) {
      try {
        return question.apply(context.ensemble().session());
      } catch (SessionLostException e) {
        if (attempt == 3) {
          throw e.within("database " + parts.database());
        }
      }
    }
  }

  /** Without znodes the entry is 0, and the worker's error is waited for. */
  private void reach(long entry, Duration limit) {
    Optional<DatabaseWorker.Failure> before = worker.failure();
    BooleanSupplier done = () -> entry > 0 && worker.reached() >= entry;
    if (done.getAsBoolean()) {
      return;
    }
    worker.wake();
    boolean reached =
        Cancellation.current()
            .await(
                worker.progress(),
                limit,
                () -> {
                  if (done.getAsBoolean()) {
                    return true;
                  }
                  requireRunning();
                  Optional<DatabaseWorker.Failure> now =
                      worker.failure().filter(one -> !one.passing());
                  if (now.isPresent() && !now.equals(before)) {
                    throw new EngineException(
                        ErrorCode.DATABASE_REPLICATION_FAILED,
                        "this replica of database "
                            + parts.database()
                            + " is stuck: "
                            + now.get().error().getMessage()
                            + "; see docs/operations/troubleshooting.md#a-replicated-database-is-stuck",
                        now.get().error());
                  }
                  return false;
                });
    if (!reached) {
      throw EngineException.of(
          ErrorCode.TIMEOUT_EXCEEDED,
          "this replica of database %s has reached only log entry %d of %d after waiting %d"
              + " s%s; to wait longer, run SYSTEM SYNC DATABASE REPLICA",
          parts.database(),
          worker.reached(),
          entry,
          limit.toSeconds(),
          problem().map(one -> ": " + one.message()).orElse(""));
    }
  }

  private void requireRunning() {
    if (worker.stopped()) {
      throw EngineException.of(
          ErrorCode.DATABASE_REPLICATION_FAILED,
          "this replica of database %s was stopped; a statement that it has queued may"
              + " still take effect, so check before you repeat it",
          parts.database());
    }
  }

  /**
   * Adds a statement to the log, and waits until it is committed and has run here.
   *
   * @param entry its query is replaced by the statement
   * @param fromBackup whether it is a CREATE that needs no checks
   * @throws EngineException the statement's own error, if no replica is to run it; UNFINISHED if it
   *     is still undecided after the limit
   */
  public Submitted submit(Statement statement, DdlEntry entry, boolean fromBackup, Duration limit) {
    List<DatabaseNodes.Member> members = members();
    List<String> children = new ArrayList<>(List.of(DatabaseLog.TRY));
    // ClickHouse skips an entry whose initiator is gone, so nobody may commit it after that.
    if (members.stream().allMatch(DatabaseNodes.Member::coppice)) {
      children.addAll(List.of(DatabaseNodes.OWN, DatabaseLog.OPEN));
    }
    if (fromBackup) {
      children.add(DatabaseLog.BACKUP);
    }
    Map<String, Literal> settings = new LinkedHashMap<>(entry.settings());
    String query = LossPermissions.move(DdlStatements.forLog(statement), settings).text();
    String name =
        parts
            .log()
            .append(
                new DdlEntry(
                    entry.version(),
                    query,
                    List.of(),
                    parts.server(),
                    settings,
                    entry.queryId(),
                    entry.user(),
                    entry.trace()),
                children);
    worker.wake();
    awaitDecision(name, limit);
    return new Submitted(
        name,
        Stream.concat(members.stream(), joinedBefore(name).stream())
            .map(member -> HostId.parse(member.name()))
            .distinct()
            .toList());
  }

  /** The replicas that have joined before an entry was committed, also while it was undecided. */
  private List<DatabaseNodes.Member> joinedBefore(String entry) {
    try {
      return asking(parts.members()::refresh).stream()
          .filter(member -> member.createdAt() < DatabaseLog.number(entry))
          .toList();
    } catch (SessionLostException e) {
      return List.of(); // the statement is committed, and must not seem to have failed
    }
  }

  private void awaitDecision(String name, Duration limit) {
    Signal changed = worker.progress();
    Runnable watch = changed::raise;
    String path = context.entry(name);
    BooleanSupplier committed =
        () -> {
          requireRunning();
          try {
            List<Optional<Znode>> read =
                context
                    .ensemble()
                    .session()
                    .read(
                        List.of(
                            Read.children(path).watched(watch),
                            Read.data(path + "/" + DatabaseLog.FAILED)));
            List<String> children = DdlContext.children(read.get(0));
            if (read.get(1).isPresent()) {
              HostStatus status = HostStatus.parse(read.get(1).get().data());
              throw new EngineException(ErrorCode.ofNumber(status.code()), status.message());
            }
            if (Stream.of(DatabaseLog.TRY, DatabaseLog.OPEN, DatabaseLog.COMMITTED)
                .noneMatch(children::contains)) {
              throw EngineException.of(
                  ErrorCode.UNFINISHED,
                  read.get(0).isEmpty()
                      ? "the statement's entry %s in the database's log was deleted before its"
                          + " outcome was read; check whether the statement has taken effect"
                      : "the statement's entry %s in the database's log was given up, because"
                          + " this replica could not run it; send the statement again",
                  path);
            }
            return children.contains(DatabaseLog.COMMITTED)
                && worker.reached() >= DatabaseLog.number(name);
          } catch (SessionLostException e) {
            return false; // the worker raises the signal with each of its attempts
          }
        };
    if (!Cancellation.current().await(changed, limit, committed)) {
      throw EngineException.of(
          ErrorCode.UNFINISHED,
          "%s of database %s has not finished on this replica after"
              + " database_replicated_initial_query_timeout_sec = %d s, and stays in the log%s; the statement may still take effect, so check before you repeat it",
          name,
          parts.database(),
          limit.toSeconds(),
          problem().map(one -> ": " + one.message()).orElse(""));
    }
  }

  /** Waits for the replicas of a statement, as {@link DdlNode#await} does for hosts. */
  public List<HostResult> await(Submitted statement, Duration limit, boolean onlyActive) {
    return new EntryWait(context, statement.entry(), statement.replicas(), onlyActive)
        .await(limit, note -> {});
  }
}
