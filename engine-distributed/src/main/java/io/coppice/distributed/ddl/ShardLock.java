package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.FileNames;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Elects the one replica of a shard that runs an entry. Below {@code shards/HOST:PORT,HOST:PORT}
 * are the ephemeral {@code lock}, {@code tries_to_execute}, and at the end {@code executed} or
 * {@code max_tries_exceeded}. Coppice adds its {@link CommitMarks} as {@code coppice_v1_STEP}.
 * {@code refused_coppice_v1} has the error with which a database's log went on without the entry,
 * or that of a step which steps of each replica were to follow.
 *
 * <p>Confined to the thread of its task.
 */
final class ShardLock {
  /** How long a replica that cannot run the entry waits for another to start it. */
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final int MAX_TRIES = 3;
  private static final Duration RECHECK = Duration.ofSeconds(1);
  private static final String EXECUTED = "executed";
  private static final String EXCEEDED = "max_tries_exceeded";
  private static final String REFUSED = "refused_coppice_v1"; // must not look like a mark

  private final DdlContext context;
  private final String doubt;
  private final String shards;
  private final String path;
  private final Signal signal;
  private final Cancellation stopping;

  /** A host that takes the lock again after a lost session continues its try. */
  private boolean counted;

  private boolean inDoubt;
  private volatile boolean seenMarks;

  ShardLock(
      DdlContext context,
      String entry,
      String shard,
      boolean limitsTries,
      Signal signal,
      Cancellation stopping) {
    this.context = context;
    this.doubt = context.entry(entry) + "/" + QueueProgress.IN_DOUBT;
    this.shards = context.entry(entry) + "/shards";
    this.path = shards + "/" + shard;
    this.counted = !limitsTries;
    this.signal = signal;
    this.stopping = stopping;
  }

  /**
   * The name under which the replicas of a table run an entry. It is that of the shard, unless the
   * shard has several tables or the table several shards. The first host decides, in {@code
   * shards/coppice_v1_shard_SHARD} and {@code shards/coppice_v1_table_PATH}.
   */
  static String nameFor(
      DdlContext context, Coordinator session, String entry, String shard, DdlHost.Place table) {
    String shards = context.entry(entry) + "/shards";
    String path = FileNames.escape(table.path());
    DdlContext.createEach(session, List.of(shards));
    String name =
        firstText(session, shards + "/coppice_v1_shard_" + shard, path).equals(path)
            ? shard
            : shard + "," + path;
    // Each shard may have its own auxiliary ZooKeeper, with equal paths.
    return table.ensemble().equals(context.ensemble())
        ? firstText(session, shards + "/coppice_v1_table_" + path, name)
        : name;
  }

  private static String firstText(Coordinator session, String path, String own) {
    return DdlContext.refusal(session, List.of(Op.create(path, own)))
        .flatMap(refused -> session.get(path))
        .map(Znode::text)
        .orElse(own);
  }

  /** The prefix of the marks of a step. */
  String marks(int step) {
    return path + "/coppice_v1_" + step;
  }

  /** Whether a transaction of the statement has been committed in this shard. */
  boolean hasMarks(Coordinator session) {
    session.sync();
    return marked(session.children(path));
  }

  /** As {@link #hasMarks}, by the last read of {@link #acquire}. Any thread may ask. */
  boolean hasSeenMarks() {
    return seenMarks;
  }

  /** Whether {@link #acquire} has failed because a copy of ZooKeeper may lack the marks. */
  boolean isInDoubt() {
    return inDoubt;
  }

  /** Whether the children of a shard's znode include a mark. */
  static boolean marked(List<String> nodes) {
    return nodes.stream().anyMatch(node -> node.startsWith("coppice_"));
  }

  /**
   * Waits until this host holds the lock, or the shard's outcome is decided.
   *
   * @param obstacle why this host cannot run the entry now
   * @return this host's status; empty if it holds the lock
   */
  Optional<HostStatus> acquire(Coordinator session, Supplier<Optional<EngineException>> obstacle) {
    DdlContext.createEach(session, List.of(shards, path));
    long giveUpNanos = context.time().monotonicNanos() + PATIENCE.toNanos();
    AtomicBoolean changed = new AtomicBoolean(true);
    Runnable watch =
        () -> {
          changed.set(true);
          signal.raise();
        };
    List<String> nodes = List.of();
    while (true) {
      stopping.check();
      if (changed.getAndSet(false)) {
        nodes =
            session
                .read(List.of(Read.children(path).watched(watch)))
                .get(0)
                .orElseThrow(
                    () ->
                        new EngineException(
                            ErrorCode.ABORTED,
                            "the statement was removed from the DDL queue while this host waited for it;"
                                + " check whether it has taken effect"))
                .children();
        seenMarks = marked(nodes);
      }
      if (nodes.contains(EXECUTED) && !nodes.contains(REFUSED)) {
        return Optional.of(HostStatus.OK);
      }
      if (nodes.contains(REFUSED)) {
        return Optional.of(
            HostStatus.parse(
                session
                    .get(path + "/" + REFUSED)
                    .orElseThrow(
                        () ->
                            new EngineException(
                                ErrorCode.ABORTED,
                                "the statement was removed from the DDL queue while this host waited for it;"
                                    + " check whether it has taken effect"))
                    .data()));
      }
      if (nodes.contains(EXCEEDED)) {
        return Optional.of(
            HostStatus.of(
                EngineException.of(
                    ErrorCode.UNFINISHED,
                    "the shard's replicas stopped %d times while they ran the statement; it may or"
                        + " may not have taken effect. Check the shard before you repeat it",
                    MAX_TRIES)));
      }
      Duration wait = PATIENCE;
      if (nodes.contains("lock")) {
        deleteStaleLock(session);
        giveUpNanos = context.time().monotonicNanos() + 2 * PATIENCE.toNanos();
      } else {
        Optional<EngineException> why = obstacle.get();
        inDoubt = session.get(doubt).isPresent();
        if (inDoubt) {
          return Optional.of(HostStatus.of(QueueProgress.inDoubt()));
        }
        if (why.isEmpty() && tryLock(session)) {
          return Optional.empty();
        }
        if (why.isPresent() && context.time().monotonicNanos() - giveUpNanos >= 0) {
          return Optional.of(
              HostStatus.of(
                  why.get()
                      .within(
                          "no replica of the shard ran the statement within "
                              + PATIENCE.toSeconds()
                              + " s")));
        }
        wait = RECHECK;
      }
      signal.await(wait, () -> changed.get() || stopping.cancelled());
    }
  }

  /** Deletes a lock that an earlier session of this host has left. */
  private void deleteStaleLock(Coordinator session) {
    session
        .get(path + "/lock")
        .filter(lock -> lock.text().equals(context.self().id()))
        .ifPresent(lock -> release(session));
  }

  private boolean tryLock(Coordinator session) {
    Op lock = Op.create(Op.Kind.CREATE_EPHEMERAL, path + "/lock", context.self().id());
    if (DdlContext.refusal(session, List.of(lock)).isPresent()) {
      return false;
    }
    String counter = path + "/tries_to_execute";
    List<Optional<Znode>> read = session.read(List.of(Read.children(path), Read.data(counter)));
    List<String> nodes = DdlContext.children(read.get(0));
    if (nodes.contains(EXECUTED) || nodes.contains(EXCEEDED) || nodes.contains(REFUSED)) {
      release(session); // the last holder ended between this host's read and its lock
      return false;
    }
    if (!counted) {
      int tries =
          read.get(1)
              .map(Znode::text)
              .filter(text -> text.matches("[0-9]{1,9}"))
              .map(Integer::parseInt)
              .orElse(0);
      // After a mark, another try only completes what has taken effect.
      if (tries >= MAX_TRIES && !marked(nodes)) {
        DdlContext.refusal(
            session, List.of(Op.create(path + "/" + EXCEEDED, ""), Op.delete(path + "/lock")));
        return false;
      }
      counted = true;
      String next = Integer.toString(tries + 1);
      DdlContext.refusal(
          session,
          List.of(read.get(1).isPresent() ? Op.set(counter, next) : Op.create(counter, next)));
    }
    return true;
  }

  /** Gives the other replicas the error of the lock's holder, so that they run no further steps. */
  void markFailed(Coordinator session, HostStatus failure) {
    DdlContext.refusal(session, List.of(Op.create(path + "/" + REFUSED, failure.bytes())));
  }

  /** Records that the shard has run the entry, and frees the lock. */
  void markExecuted(Coordinator session) {
    session
        .pipeline(
            List.of(
                List.of(Op.create(path + "/" + EXECUTED, context.self().id())),
                List.of(Op.delete(path + "/lock"))))
        .forEach(DdlContext::answered);
  }

  /**
   * Keeps a late replica from running the entry after those that follow it.
   *
   * @return false if the entry has taken effect in the shard meanwhile
   */
  boolean markRefused(Coordinator session, HostStatus refusal) {
    Optional<HostStatus> decided = acquire(session, Optional::empty);
    if (decided.isPresent()) {
      return decided.get().code() != 0;
    }
    try {
      return !hasMarks(session)
          && DdlContext.refusal(session, List.of(Op.create(path + "/" + REFUSED, refusal.bytes())))
              .isEmpty();
    } finally {
      release(session);
    }
  }

  /** Frees the lock; an ended session has lost it already. */
  void release(Coordinator session) {
    if (!session.ended()) {
      session.multi(List.of(Op.delete(path + "/lock")));
    }
  }
}
