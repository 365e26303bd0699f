package io.coppice.distributed.ddl;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Removes entries from the queue: finished ones beyond its size limit, and all that have outlived
 * their lifetime. An entry that is running on a host stays. Thread-safe.
 */
final class DdlCleaner {
  private final DdlContext context;
  private final Duty cleaning;
  private volatile int queueSize;
  private volatile int sizeAfterCleaning;
  private volatile boolean stopped;
  private volatile Set<String> unfinishedBefore = Set.of();

  DdlCleaner(DdlContext context) {
    this.context = context;
    this.cleaning =
        new Duty(context.scheduler(), context.time(), Scheduler.Lane.COORDINATION, this::clean);
  }

  void start() {
    cleaning.wakeIn(context.config().cleanupPeriod());
  }

  void stop() {
    stopped = true;
  }

  /** Notes the size that the worker has seen. */
  void queueHas(int entries) {
    queueSize = entries;
    sizeAfterCleaning = Math.min(sizeAfterCleaning, entries);
  }

  /**
   * Cleans early when the queue has grown by a tenth beyond its limit. Only the initiator does so,
   * which keeps the hosts from racing.
   *
   * @return whether the last cleanup left more entries than the limit
   */
  boolean submitted() {
    int most = context.config().maxTasks();
    if (queueSize > Math.max(most, sizeAfterCleaning) + most / 10) {
      cleaning.wake();
    }
    return sizeAfterCleaning > most + most / 10;
  }

  private void clean() {
    if (stopped) {
      return;
    }
    try {
      Coordinator session = context.ensemble().session();
      List<String> names = DdlContext.entries(session.children(context.config().path()));
      int removed = 0;
      Set<String> unfinished = new HashSet<>();
      for (int i = 0; i < names.size() && !stopped; i++) {
        boolean surplus = i < names.size() - context.config().maxTasks();
        String path = context.entry(names.get(i));
        // These reads leave out the lists of hosts, which every host would else read every time.
        List<Optional<Znode>> nodes =
            session.read(
                List.of(
                    Read.children(path),
                    Read.data(path + "/active"),
                    Read.data(path + "/finished")));
        if (nodes.get(0).isEmpty()) {
          removed++;
          continue;
        }
        long ageMillis = context.time().wallMillis() - nodes.get(0).get().createdMillis();
        boolean expired = ageMillis > context.config().taskLifetime().toMillis();
        if (!surplus && !expired) {
          break;
        }
        boolean halfRemoved = nodes.get(1).isEmpty() && nodes.get(2).isPresent();
        boolean lacksStatuses = nodes.get(2).filter(DdlContext::lacksStatuses).isPresent();
        if (lacksStatuses) {
          unfinished.add(path);
        }
        // An entry of many hosts that has just ended stays until its initiator has counted again.
        boolean awaited = lacksStatuses || unfinishedBefore.contains(path);
        if (nodes.get(1).filter(active -> active.childCount() > 0).isEmpty()
            && (expired || halfRemoved || (!awaited && finished(session, path)))
            && remove(session, path)) {
          removed++;
        }
      }
      sizeAfterCleaning = names.size() - removed;
      unfinishedBefore = unfinished;
      EntrySummaries.expire(context, session);
    } catch (EngineException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, "cleaning the DDL queue is retried", e);
    } finally {
      cleaning.wakeIn(context.config().cleanupPeriod());
    }
  }

  private static boolean finished(Coordinator session, String path) {
    List<Optional<Znode>> nodes =
        session.read(List.of(Read.data(path), Read.children(path + "/finished")));
    Set<String> done = new HashSet<>(DdlContext.children(nodes.get(1)));
    return nodes.get(0).flatMap(entry -> DdlEntry.hosts(entry.data())).orElse(List.of()).stream()
        .map(HostId::id)
        .allMatch(done::contains);
  }

  /**
   * Removes an entry in one transaction if it fits. Otherwise {@code active/} goes first and {@code
   * finished/} last, so that no worker can claim the entry meanwhile.
   */
  private boolean remove(Coordinator session, String path) {
    String active = path + "/active";
    String finished = path + "/finished";
    List<String> all = new ArrayList<>();
    for (List<String> level = List.of(path); !level.isEmpty(); ) {
      Iterator<Optional<Znode>> nodes =
          DdlContext.readAll(session, level.stream().map(Read::children).toList()).iterator();
      List<String> below = new ArrayList<>();
      for (String parent : level) {
        List<String> children =
            DdlContext.children(nodes.next()).stream().map(name -> parent + "/" + name).toList();
        if (parent.equals(active) && !children.isEmpty()) {
          return false;
        }
        all.addAll(children);
        if (!parent.equals(finished) && !parent.equals(path + "/synced")) {
          below.addAll(children); // the statuses of hosts are leaves
        }
      }
      level = below;
    }
    Collections.reverse(all);
    List<Op> last = new ArrayList<>(List.of(Op.delete(path)));
    if (all.remove(finished)) {
      last.add(0, Op.delete(finished));
    }
    if (all.remove(active)) {
      all.add(0, active);
    }
    List<Op> ops = all.stream().map(Op::delete).toList();
    int lastBytes = last.stream().mapToInt(Op::sizeBytes).sum();
    List<List<Op>> pieces = new ArrayList<>(Op.split(ops, session.requestLimitBytes() - lastBytes));
    List<Op> end = new ArrayList<>(pieces.isEmpty() ? List.of() : pieces.remove(pieces.size() - 1));
    end.addAll(last);
    pieces.add(end);
    return pieces.stream().allMatch(piece -> DdlContext.refusal(session, piece).isEmpty());
  }
}
