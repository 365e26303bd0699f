package io.coppice.distributed.ddl;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One host's part in ON CLUSTER: it submits entries, waits for them, and runs its own. The host's
 * znode below {@code replicas_path} holds {@code coppice 1 TOKEN}, which names its last submission.
 * Thread-safe.
 */
public final class DdlNode {
  /** How many KILL statements can run while the pool is full. */
  public static final int EXTRA_SLOTS = 2;

  private static final String SERVER_ID = "uuid";
  private static final int MAX_ATTEMPTS = 8;

  private final DdlContext context;
  private final DdlWorker worker;
  private final DdlCleaner cleaner;
  private final Supplier<UUID> uuids;
  private final Turn submitting;

  /**
   * Opens the receipts and the server's UUID in the data directory.
   *
   * @param scheduler runs the watchers in its lane COORDINATION and the entries in MERGE
   */
  public DdlNode(
      DdlConfig config,
      Ensemble ensemble,
      Scheduler scheduler,
      TimeSource time,
      Disk disk,
      Supplier<UUID> uuids,
      DdlHost host)
      throws IOException {
    this.context = new DdlContext(config, ensemble, scheduler, time, serverId(disk, uuids));
    this.cleaner = new DdlCleaner(context);
    QueueProgress progress =
        new QueueProgress(disk, context.host(context.self()) + "/coppice_v1_progress");
    this.worker =
        new DdlWorker(
            context,
            host,
            new Receipts(disk),
            new RestoredQueue(context, progress),
            new OfflineInserts(disk),
            cleaner);
    this.uuids = uuids;
    this.submitting = new Turn(scheduler, "submit an ON CLUSTER statement");
  }

  /** ClickHouse keeps a server's UUID in the same file. */
  private static UUID serverId(Disk disk, Supplier<UUID> uuids) throws IOException {
    if (!disk.exists(SERVER_ID)) {
      AtomicFile.write(disk, SERVER_ID, uuids.get().toString().getBytes(StandardCharsets.US_ASCII));
    }
    try {
      return UUID.fromString(
          new String(disk.readAll(SERVER_ID, 1024), StandardCharsets.US_ASCII).strip());
    } catch (IllegalArgumentException e) {
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          disk.describe(SERVER_ID)
              + " is damaged: it holds no UUID; delete the file and restart, which gives this"
              + " server a new UUID",
          e);
    }
  }

  /**
   * Starts the worker and the cleaner.
   *
   * @throws EngineException REPLICA_IS_ALREADY_ACTIVE if another server has this host's id
   */
  public void start() {
    worker.start();
    cleaner.start();
  }

  /** Cancels the running entries, which the next start resumes. */
  public void stop() {
    cleaner.stop();
    worker.stop();
  }

  DdlContext context() {
    return context;
  }

  /** Runs the work of this host's queues. */
  public Scheduler scheduler() {
    return context.scheduler();
  }

  /**
   * Why this host has not caught up with the entries that were queued while it was not active;
   * empty if it has. It makes no request.
   */
  public Optional<String> lag() {
    return worker.lag(scope -> true);
  }

  /** As {@link #lag()}, for the entries about some tables. */
  public Optional<String> lag(Collection<TableName> tables) {
    return worker.lag(scope -> scope.names(tables));
  }

  /**
   * Waits until some tables have no {@link #lag(Collection)}. While ZooKeeper cannot be reached,
   * only the entries that are known count.
   *
   * @param needsZooKeeper whether the caller would wait for a new session anyway
   * @throws EngineException TABLE_IS_READ_ONLY after the limit
   */
  public void awaitCaughtUp(Collection<TableName> tables, boolean needsZooKeeper, Duration limit) {
    worker.awaitCaughtUp(tables, needsZooKeeper, limit);
  }

  /**
   * Precedes an insert into plain tables. Without ZooKeeper it notes them, so that no missed
   * statement deletes the rows.
   */
  public void admitRows(Supplier<List<TableName>> plain, Duration limit) {
    worker.admitRows(plain, limit);
  }

  /** As {@link #admitRows}, before the commit. It waits for no statement, which may wait for it. */
  @Internal
  public void noteRows(Supplier<List<TableName>> plain) {
    worker.noteRows(plain);
  }

  /**
   * Lets missed statements delete the rows that a table took without ZooKeeper; false if it took
   * none.
   */
  public boolean giveUpOfflineRows(TableName table) {
    return worker.giveUpOfflineRows(table);
  }

  /** This host. */
  public HostId self() {
    return context.self();
  }

  /**
   * The hosts of some shards.
   *
   * @throws EngineException INCONSISTENT_CLUSTER_DEFINITION if one appears twice
   */
  public static List<HostId> hosts(List<Cluster.Shard> shards) {
    Set<HostId> hosts = new LinkedHashSet<>();
    for (Cluster.Shard shard : shards) {
      for (Cluster.Replica replica : shard.replicas()) {
        if (!hosts.add(HostId.of(replica))) {
          throw EngineException.of(
              ErrorCode.INCONSISTENT_CLUSTER_DEFINITION,
              "host %s appears twice in the cluster, which ON CLUSTER does not support; list"
                  + " each host once",
              HostId.of(replica));
        }
      }
    }
    return List.copyOf(hosts);
  }

  /**
   * Adds an entry to the queue, once, also if a reply is lost.
   *
   * @return the entry's name
   * @throws EngineException KEEPER_EXCEPTION if ZooKeeper stays unreachable
   */
  public String submit(DdlEntry entry, Consumer<String> notes) {
    return submit(entry, false, notes);
  }

  /**
   * As {@link #submit(DdlEntry, Consumer)}.
   *
   * @param secret whether the statement has a password or a key. It then gets no summary, because
   *     {@code system.zookeeper} hides those only in entries
   */
  public String submit(DdlEntry entry, boolean secret, Consumer<String> notes) {
    worker.requireAccepted();
    String name = submitting.take(() -> append(entry, secret, "coppice 1 " + uuids.get()));
    try {
      context.createStatusDirectories(context.ensemble().session(), name, Optional.of(entry));
    } catch (SessionLostException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "the workers create the status directories", e);
    }
    if (cleaner.submitted()) {
      String note =
          "the DDL queue holds more than max_tasks_in_queue entries, because some hosts have not"
              + " run them; see system.distributed_ddl_queue";
      DdlContext.LOG.log(System.Logger.Level.WARNING, note);
      notes.accept(note);
    }
    return name;
  }

  /**
   * Each attempt also sets the host's znode, on the condition of the version that it read. So at
   * most one attempt commits, however late a request arrives, and the token tells whether one has.
   */
  private String append(DdlEntry entry, boolean secret, String token) {
    byte[] data = entry.bytes();
    String own = context.host(self());
    Signal never = context.scheduler().signal();
    boolean sent = false;
    for (int attempt = 1; ; attempt++) {
      try {
        Coordinator session = context.ensemble().session();
        Optional<Znode> node = session.get(own);
        if (node.filter(n -> n.text().equals(token)).isPresent()) {
          return find(session, data);
        }
        List<Op> ops = new ArrayList<>();
        ops.add(Op.set(own, token, node.map(Znode::version).orElse(0)));
        ops.add(new Op(Op.Kind.CREATE_SEQUENTIAL, context.entry(DdlContext.PREFIX), data, Op.ANY));
        if (!secret) {
          ops.addAll(EntrySummaries.announce(context, session, entry));
        }
        sent = true;
        MultiResult result = DdlContext.answered(session.multi(ops));
        if (result instanceof MultiResult.Committed committed) {
          return committed.paths().get(1).substring(context.config().path().length() + 1);
        }
        if (attempt >= MAX_ATTEMPTS) {
          throw DdlContext.unexpected(
              "add an entry to the DDL queue", (MultiResult.Refused) result);
        }
        context.createRoots(session);
      } catch (SessionLostException e) {
        if (attempt >= MAX_ATTEMPTS) {
          throw e.within(
              sent
                  ? "the statement may or may not have been queued; see"
                      + " system.distributed_ddl_queue"
                  : "the statement was not queued");
        }
        Cancellation.current().await(never, DdlContext.BACKOFF.after(attempt), () -> false);
      }
    }
  }

  /** The newest entry with this text: a host submits one entry at a time. */
  private String find(Coordinator session, byte[] data) {
    List<String> names = DdlContext.entries(session.children(context.config().path()));
    for (int i = names.size() - 1; i >= 0; i--) {
      if (session
          .get(context.entry(names.get(i)))
          .filter(node -> Arrays.equals(node.data(), data))
          .isPresent()) {
        return names.get(i);
      }
    }
    throw new EngineException(
        ErrorCode.UNFINISHED,
        "the statement was queued, but its entry has been removed from the DDL queue; check"
            + " on each host whether the statement has taken effect");
  }

  /**
   * Waits for the hosts of an entry. Running out of time cancels nothing.
   *
   * @param onlyActive whether to stop when only inactive hosts remain
   * @param notes is told early about hosts that no server has claimed
   */
  public List<HostResult> await(
      String name, List<HostId> hosts, Duration limit, boolean onlyActive, Consumer<String> notes) {
    return new EntryWait(context, name, hosts, onlyActive).await(limit, notes);
  }

  /** An entry by its name, if it is in the queue. */
  public Optional<EntryState> entry(String name) {
    Coordinator session = context.ensemble().session();
    session.sync();
    return EntryState.read(context, session, DdlContext.entries(List.of(name))).stream()
        .findFirst();
  }

  /**
   * The name of the last entry that changes a table, or "none". Empty while this host has yet to
   * finish such an entry.
   */
  public Optional<String> lastFinishedChange(TableName table) {
    boolean plain = table.table().matches("\\w+"); // spares parsing most entries
    List<EntryState> changes =
        entries().stream()
            .filter(
                one ->
                    one.entry()
                        .filter(e -> !plain || e.query().contains(table.table()))
                        .isPresent())
            .filter(
                one ->
                    one.statement()
                        .filter(on -> DdlStatements.changes(on.statement(), table))
                        .isPresent())
            .toList();
    return changes.stream().anyMatch(one -> one.awaits(self()) && !one.removing())
        ? Optional.empty()
        : Optional.of(changes.isEmpty() ? "none" : changes.get(changes.size() - 1).name());
  }

  /** All entries, oldest first. */
  public List<EntryState> entries() {
    return newestEntries(Integer.MAX_VALUE);
  }

  /** The last entries of the queue, oldest first. */
  public List<EntryState> newestEntries(int most) {
    Coordinator session = context.ensemble().session();
    session.sync();
    List<String> names = DdlContext.entries(session.children(context.config().path()));
    return EntryState.read(
        context, session, names.subList(Math.max(0, names.size() - most), names.size()));
  }
}
