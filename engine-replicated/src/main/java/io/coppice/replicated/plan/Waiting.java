package io.coppice.replicated.plan;

import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Waits until replicas have done what a statement has asked of them. Thread-safe. */
public final class Waiting {
  private final Tenures tenures;
  private final Replica replica;
  private final Awaited awaited;

  /** An entry that was appended to the log. */
  public record Logged(long number, String text) {
    /** That of a transaction whose last operation appended it. */
    static Logged last(List<Op> ops, Committed committed) {
      return at(ops.size() - 1, ops, committed);
    }

    static Logged at(int index, List<Op> ops, Committed committed) {
      return new Logged(
          SequentialName.number(committed.paths().get(index)),
          new String(ops.get(index).data(), StandardCharsets.UTF_8));
    }
  }

  public Waiting(Tenures tenures, Awaited awaited) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.awaited = awaited;
  }

  /**
   * Waits for an entry.
   *
   * @throws EngineException UNFINISHED naming who has not done it
   */
  public void forEntry(Logged entry) {
    forEntries(List.of(entry));
  }

  /** Waits for entries that were appended in this order. */
  void forEntries(List<Logged> entries) {
    if (entries.isEmpty()) {
      return;
    }
    Logged entry = entries.get(entries.size() - 1);
    Set<String> texts = entries.stream().map(Logged::text).collect(Collectors.toSet());
    String what =
        LogEntry.parse(entry.text()).action().type()
            + " "
            + replica.paths().logEntry(entry.number())
            + (entries.size() > 1 ? " with the statement's earlier entries" : "");
    here(
        what,
        tenure ->
            tenure.log().pointer() > entry.number()
                && tenure.log().isThrough(queued -> texts.contains(queued.text())),
        falling(
            entries.size(),
            tenure ->
                countLeft(
                    entries,
                    tenure.log().pointer(),
                    tenure.queue().open(any -> true).stream().map(QueueEntry::text))));
    everywhere(
        what,
        false,
        (tenure, peer) -> isThrough(tenure, peer, entries),
        falling(entries.size(), tenure -> maxLeftOnOthers(tenure, entries)));
  }

  /** Tells whether a count has fallen since it was last asked for. */
  private static Predicate<Tenure> falling(long first, ToLongFunction<Tenure> count) {
    AtomicLong least = new AtomicLong(first);
    return tenure -> {
      long now = count.applyAsLong(tenure);
      return now < least.getAndAccumulate(now, Math::min);
    };
  }

  private long maxLeftOnOthers(Tenure tenure, List<Logged> entries) {
    long max = 0;
    for (Peer peer : tenure.others()) {
      if (counts(tenure, peer)) {
        Stream<String> queued =
            Znodes.data(tenure.session(), peer.paths().queue()).values().stream().map(Znode::text);
        max = Math.max(max, countLeft(entries, peer.logPointer(), queued));
      }
    }
    return max;
  }

  private static long countLeft(List<Logged> entries, long pointer, Stream<String> queued) {
    Set<String> texts = queued.collect(Collectors.toSet());
    return entries.stream()
        .filter(one -> one.number() >= pointer || texts.contains(one.text()))
        .count();
  }

  /** It watches the pointer, or else the last of the entries that the replica has queued. */
  private static boolean isThrough(Tenure tenure, Peer peer, List<Logged> entries) {
    Coordinator session = tenure.session();
    Read pointer = tenure.watched(Read.data(peer.paths().logPointer()));
    if (Znodes.number(session.read(List.of(pointer)).get(0))
        <= entries.get(entries.size() - 1).number()) {
      return false;
    }
    Set<String> texts = entries.stream().map(Logged::text).collect(Collectors.toSet());
    String queue = peer.paths().queue();
    for (Map.Entry<String, Znode> node : Znodes.data(session, queue).descendingMap().entrySet()) {
      if (texts.contains(node.getValue().text())
          && session
              .read(List.of(tenure.watched(Read.data(queue + "/" + node.getKey()))))
              .get(0)
              .isPresent()) {
        return false;
      }
    }
    return true;
  }

  /** Waits for something that this replica knows without asking. */
  void here(String what, Predicate<Tenure> done) {
    here(what, done, tenure -> false);
  }

  private void here(String what, Predicate<Tenure> done, Predicate<Tenure> advanced) {
    if (awaited.who() != Awaited.Who.NOBODY && !patiently(replica.progress(), advanced, done)) {
      throw unfinished(what, List.of(replica.name()));
    }
  }

  /**
   * Waits for something that znodes tell, on which the condition leaves watches.
   *
   * @param self whether this replica's are asked too
   */
  void everywhere(String what, boolean self, BiPredicate<Tenure, Peer> done) {
    everywhere(what, self, done, tenure -> false);
  }

  private void everywhere(
      String what, boolean self, BiPredicate<Tenure, Peer> done, Predicate<Tenure> advanced) {
    if (awaited.who() == Awaited.Who.NOBODY || awaited.who() == Awaited.Who.SELF && !self) {
      return;
    }
    List<String> behind = new ArrayList<>();
    boolean all =
        patiently(
            replica.news(),
            advanced,
            tenure -> {
              behind.clear();
              for (Peer peer : tenure.peers()) {
                if ((peer.name().equals(replica.name()) ? self : counts(tenure, peer))
                    && !done.test(tenure, peer)) {
                  behind.add(peer.name());
                }
              }
              return behind.isEmpty();
            });
    if (!all) {
      throw unfinished(what, behind);
    }
  }

  private boolean counts(Tenure tenure, Peer peer) {
    if (peer.loader()) {
      return false;
    }
    return awaited.who() == Awaited.Who.ALL
        || awaited.who() == Awaited.Who.ACTIVE
            && tenure
                .session()
                .read(List.of(tenure.watched(Read.data(peer.paths().active()))))
                .get(0)
                .isPresent();
  }

  /**
   * A merge may take hours: the limit begins anew while entries run here, or the work has advanced.
   */
  private boolean patiently(Signal signal, Predicate<Tenure> advanced, Predicate<Tenure> done) {
    while (!tenures.await(signal, awaited.limit(), done)) {
      if (awaited.limit().isZero()
          || !tenures.await(
              signal, Duration.ZERO, tenure -> tenure.queue().working() || advanced.test(tenure))) {
        return false;
      }
    }
    return true;
  }

  private EngineException unfinished(String what, List<String> behind) {
    return replica.error(
        ErrorCode.UNFINISHED,
        "%s is not done on replicas %s after %d s; it continues in the background; see system.replication_queue and system.mutations",
        what,
        behind,
        awaited.limit().toSeconds());
  }
}
