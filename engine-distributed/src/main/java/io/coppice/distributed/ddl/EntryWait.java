package io.coppice.distributed.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Waits for the hosts of one entry. It watches the statuses of a few hosts. Those of many hosts it
 * counts at intervals and lists at the end, because a watch would list them once for each host.
 * Confined to one thread, used once.
 */
final class EntryWait {
  /** After this time, the initiator reports hosts that no server has ever claimed. */
  private static final Duration UNCLAIMED_AFTER = Duration.ofSeconds(1);

  private static final Duration SHORTEST_POLL = Duration.ofMillis(2);
  private static final Duration LONGEST_POLL = Duration.ofSeconds(1);

  private static final String UNCLAIMED = "claimed by no server";

  private final DdlContext context;
  private final String name;
  private final String path;
  private final boolean onlyActive;
  private final Signal signal;
  private final Runnable watch;
  private final Set<HostId> waiting;
  private final List<HostResult> results = new ArrayList<>();
  private Set<HostId> running = Set.of();

  /** The hosts whose {@code active} znode is watched, and whether it exists. */
  private final Map<HostId, Boolean> online = new ConcurrentHashMap<>();

  private int failures;
  private boolean watching;
  private final boolean counting;
  private final long begunNanos;

  /** How many statuses there were when they were last listed. */
  private int listed;

  private final AtomicBoolean pollPending = new AtomicBoolean();

  /**
   * @param onlyActive whether to stop waiting when only inactive hosts remain
   */
  EntryWait(DdlContext context, String name, List<HostId> hosts, boolean onlyActive) {
    this.context = context;
    this.name = name;
    this.path = context.entry(name);
    this.onlyActive = onlyActive;
    this.signal = context.scheduler().signal();
    this.watch = signal::raise;
    this.waiting = new LinkedHashSet<>(hosts);
    this.counting = hosts.size() >= DdlContext.MANY_HOSTS;
    this.begunNanos = context.time().monotonicNanos();
  }

  /** The finished hosts in the order in which they were seen, then the others. */
  List<HostResult> await(Duration limit, Consumer<String> notes) {
    Cancellation statement = Cancellation.current();
    Duration first = limit.compareTo(UNCLAIMED_AFTER) < 0 ? limit : UNCLAIMED_AFTER;
    if (!statement.await(signal, first, this::done) && !first.equals(limit)) {
      reportUnclaimed(notes);
      statement.await(signal, limit.minus(first), this::done);
    }
    if (counting && !waiting.isEmpty()) {
      collectLast();
    }
    if (!waiting.isEmpty()) {
      describeUnfinished();
    }
    return results;
  }

  private boolean done() {
    try {
      Coordinator session = context.ensemble().session();
      if (counting) {
        return poll(session);
      }
      // A watch left by the last read would stay on the server until the entry is deleted.
      if (watching) {
        collect(session, Read.children(path + "/finished"));
      }
      if (!waiting.isEmpty()) {
        collect(session, Read.children(path + "/finished").watched(watch));
        watching = true;
      }
      failures = 0;
      return waiting.isEmpty() || onlyActive && onlyInactiveRemain(session);
    } catch (SessionLostException e) {
      context
          .scheduler()
          .execute(Scheduler.Lane.COORDINATION, DdlContext.BACKOFF.after(++failures), watch);
      return false;
    }
  }

  /** Lists the statuses only when there are enough of them to end the wait. */
  private boolean poll(Coordinator session) {
    Optional<Znode> finished = session.get(path + "/finished");
    failures = 0;
    long awaited = onlyActive ? online(session, waiting).size() : waiting.size();
    if (finished.isEmpty() || finished.get().childCount() - listed >= awaited) {
      collect(session, Read.children(path + "/finished"));
      if (waiting.isEmpty() || (onlyActive && onlyInactiveRemain(session))) {
        return true;
      }
    }
    if (pollPending.compareAndSet(false, true)) {
      // The wait is at most a tenth longer than with a watch.
      long pauseNanos = (context.time().monotonicNanos() - begunNanos) / 10;
      context
          .scheduler()
          .execute(
              Scheduler.Lane.COORDINATION,
              Duration.ofNanos(
                  Math.max(SHORTEST_POLL.toNanos(), Math.min(LONGEST_POLL.toNanos(), pauseNanos))),
              () -> {
                pollPending.set(false);
                signal.raise();
              });
    }
    return false;
  }

  private void collectLast() {
    try {
      collect(context.ensemble().session(), Read.children(path + "/finished"));
    } catch (SessionLostException e) {
      DdlContext.LOG.log(
          System.Logger.Level.DEBUG, "the statuses of " + name + " are not known", e);
    }
  }

  private void collect(Coordinator session, Read finishedHosts) {
    List<Optional<Znode>> nodes =
        session.read(List.of(finishedHosts, Read.children(path + "/active")));
    if (nodes.get(0).isEmpty()) {
      session.sync();
      if (session.get(path).isEmpty()) {
        throw EngineException.of(
            ErrorCode.UNFINISHED,
            "%s was removed from the queue before the status of %s was read; check on those"
                + " hosts whether the statement has taken effect",
            name,
            waiting);
      }
      context.createStatusDirectories(session, name, Optional.empty());
      signal.raise(); // a missing znode takes no watch for its children
      return;
    }
    running =
        DdlContext.children(nodes.get(1)).stream().map(HostId::parse).collect(Collectors.toSet());
    Set<String> finished = new HashSet<>(DdlContext.children(nodes.get(0)));
    List<HostId> fresh = waiting.stream().filter(host -> finished.contains(host.id())).toList();
    Iterator<Optional<Znode>> statuses =
        DdlContext.readAll(
                session,
                fresh.stream().map(host -> Read.data(path + "/finished/" + host.id())).toList())
            .iterator();
    for (HostId host : fresh) {
      Optional<HostStatus> status = statuses.next().map(node -> HostStatus.parse(node.data()));
      if (status.isPresent()) {
        waiting.remove(host);
        String state = status.get().code() == 0 ? "done" : "failed";
        results.add(new HostResult(host, status, state, false, waiting.size(), running.size()));
      }
    }
    listed = finished.size();
  }

  private boolean onlyInactiveRemain(Coordinator session) {
    return Collections.disjoint(waiting, running) && online(session, waiting).isEmpty();
  }

  /** Those of some hosts whose server is active. Each that is has a watch. */
  private List<HostId> online(Coordinator session, Set<HostId> hosts) {
    List<HostId> unknown =
        hosts.stream().filter(host -> online.putIfAbsent(host, false) == null).toList();
    List<Read> reads = new ArrayList<>();
    for (HostId host : unknown) {
      Runnable changed =
          () -> {
            online.remove(host);
            signal.raise();
          };
      reads.add(Read.data(context.host(host) + "/active").watched(changed));
    }
    try {
      Iterator<Optional<Znode>> nodes = DdlContext.readAll(session, reads).iterator();
      unknown.forEach(host -> online.replace(host, nodes.next().isPresent()));
    } catch (SessionLostException e) {
      unknown.forEach(online::remove);
      throw e;
    }
    // A host whose watch has just fired counts until it is read again.
    return hosts.stream().filter(host -> online.getOrDefault(host, true)).toList();
  }

  /** Why each remaining host is inactive; hosts that are active are left out. */
  private Map<HostId, String> inactive(Coordinator session) {
    List<HostId> hosts = waiting.stream().filter(host -> !running.contains(host)).toList();
    Iterator<Optional<Znode>> nodes =
        DdlContext.readAll(
                session, hosts.stream().map(host -> Read.children(context.host(host))).toList())
            .iterator();
    Map<HostId, String> reasons = new LinkedHashMap<>();
    for (HostId host : hosts) {
      Optional<Znode> node = nodes.next();
      if (!DdlContext.children(node).contains("active")) {
        // ClickHouse's initiators create the znode for every host, but only a server gives it
        // children.
        reasons.put(
            host, node.filter(n -> n.childrenVersion() > 0).isPresent() ? "offline" : UNCLAIMED);
      }
    }
    return reasons;
  }

  private void reportUnclaimed(Consumer<String> notes) {
    try {
      Map<HostId, String> reasons = inactive(context.ensemble().session());
      reasons.values().removeIf(reason -> !reason.equals(UNCLAIMED));
      if (!reasons.isEmpty()) {
        String note =
            "%s waits for %s, %s so far; check that distributed_ddl.host_name and tcp_port match the cluster"
                .formatted(name, reasons.keySet(), UNCLAIMED);
        DdlContext.LOG.log(System.Logger.Level.WARNING, note);
        notes.accept(note);
      }
    } catch (SessionLostException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "the hosts of " + name + " are not known", e);
    }
  }

  private void describeUnfinished() {
    Map<HostId, String> inactive = Map.of();
    Function<HostId, String> state;
    try {
      Coordinator session = context.ensemble().session();
      inactive = inactive(session);
      List<String> names =
          inactive.size() + running.size() >= waiting.size()
              ? List.of()
              : DdlContext.entries(session.children(context.config().path())).stream()
                  .filter(other -> DdlContext.ORDER.compare(other, name) <= 0)
                  .toList();
      List<EntryState> queue = EntryState.read(context, session, names);
      state = host -> running.contains(host) ? "running" : blocker(queue, host);
    } catch (SessionLostException e) {
      state = host -> "unknown, because ZooKeeper does not answer";
    }
    for (HostId host : waiting) {
      boolean away = inactive.containsKey(host);
      results.add(
          new HostResult(
              host,
              Optional.empty(),
              away ? inactive.get(host) : state.apply(host),
              away,
              waiting.size(),
              running.size()));
    }
  }

  /** The first earlier entry that conflicts with this one, or else that takes a host's slot. */
  private String blocker(List<EntryState> queue, HostId host) {
    Scope own =
        queue.stream()
            .filter(one -> one.name().equals(name))
            .map(EntryState::scope)
            .findFirst()
            .orElse(Scope.NOTHING);
    List<EntryState> before =
        queue.stream().filter(one -> !one.name().equals(name) && one.awaits(host)).toList();
    return before.stream()
        .filter(one -> one.scope().conflicts(own))
        .findFirst()
        .or(() -> before.stream().findFirst())
        .map(one -> "waiting behind " + one.name())
        .orElse("not started yet");
  }
}
