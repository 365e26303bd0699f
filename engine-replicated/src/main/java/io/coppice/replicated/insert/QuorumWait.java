package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.replica.LostPartCount;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.QuorumEntry;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The quorum of one insert. It is reached when so many replicas say that they have the part, not
 * when a node has gone: that happens when it fails, too. Confined to one thread.
 */
final class QuorumWait {
  /** Longer than the ten seconds for which the queue of 18.16 may sleep. */
  private static final Duration UNUSUAL = Duration.ofSeconds(20);

  private final Tenures tenures;
  private final Replica replica;
  private final ReplicatedInsert asked;
  private final long startedNanos;
  private final Map<PartName, Integer> expected = new TreeMap<>();
  private final Map<String, String> idsOfParts = new TreeMap<>();
  private long restoreCount;

  /**
   * The table's lost parts before the commit, or before a duplicate was found. Only this count
   * tells of the loss of a part that has no znode for its quorum.
   */
  private OptionalLong lostCount = OptionalLong.empty();

  private int required;
  private boolean abandonable = true;
  private boolean grouped;

  QuorumWait(Tenures tenures, ReplicatedInsert asked) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.asked = asked;
    this.startedNanos = replica.time().monotonicNanos();
    restart();
  }

  /** Disregards the restores and losses so far, because the insert has no part in the table yet. */
  void restart() {
    restoreCount = replica.registry().restoreCount();
    lostCount = OptionalLong.empty();
  }

  /** Makes it only wait: no znode says that a part lacks its quorum, so nobody gives it up. */
  void neverAbandon() {
    abandonable = false;
  }

  /** As {@link #neverAbandon}, but the commit still waits for the insert that is first in line. */
  void ofGroups() {
    neverAbandon();
    grouped = true;
  }

  private boolean waitsItsTurn() {
    return inLine() || (grouped && wanted() && !asked.parallel());
  }

  private boolean wanted() {
    return asked.quorum() > 1 || asked.quorum() == ReplicatedInsert.MAJORITY;
  }

  /** Whether parts go one at a time; 18.16 knows no other way. */
  boolean inLine() {
    return abandonable && wanted() && (!asked.parallel() || replica.settings().classic());
  }

  /** Replicas that must have a part; 0 if this one is enough. */
  int required() {
    return required;
  }

  private Duration left() {
    Duration left =
        asked.quorumTimeout().minusNanos(replica.time().monotonicNanos() - startedNanos);
    return left.isNegative() ? Duration.ZERO : left;
  }

  /** Refuses a quorum that cannot come, and waits for the insert that is first in line. */
  void prepare() {
    if (!wanted()) {
      return;
    }
    List<Peer> peers =
        tenures.during(
            tenure -> {
              tenure.session().sync();
              if (!abandonable && lostCount.isEmpty()) {
                lostCount = OptionalLong.of(lostNow(tenure));
              }
              return tenure.peers().stream()
                  .filter(peer -> !peer.loader() || peer.name().equals(replica.name()))
                  .toList();
            });
    int count = asked.quorum() == ReplicatedInsert.MAJORITY ? peers.size() / 2 + 1 : asked.quorum();
    required = count > 1 ? count : 0;
    long active = peers.stream().filter(Peer::active).count();
    if (active < required) {
      throw replica.error(
          ErrorCode.TOO_FEW_LIVE_REPLICAS,
          "%d of %d replicas are active, the quorum is %d; start more replicas, or lower insert_quorum",
          active,
          peers.size(),
          required);
    }
    if (waitsItsTurn() && !tenures.await(replica.news(), left(), this::first)) {
      throw replica.error(
          ErrorCode.UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE,
          "an earlier insert has not reached its quorum within %d ms, and this insert has to wait for that; system.replication_queue on the other replicas shows why they are behind",
          asked.quorumTimeout().toMillis());
    }
  }

  private boolean first(Tenure tenure) {
    boolean first = Quorums.watch(tenure).sequential().isEmpty();
    if (!first) {
      replica.hit(Probe.QUORUM_WAITED_IN_LINE);
    }
    return first;
  }

  /** What says that a part waits for its quorum, or that no other does. */
  Optional<Op> opening(PartName part) {
    if (required == 0) {
      return Optional.empty();
    }
    if (!abandonable) {
      return Optional.of(Op.checkAbsent(replica.paths().quorumStatus()))
          .filter(any -> waitsItsTurn());
    }
    String path =
        inLine()
            ? replica.paths().quorumStatus()
            : replica.paths().quorumParallel() + "/" + part.text();
    return Optional.of(
        Op.create(
            path, new QuorumEntry(part, required, new TreeSet<>(Set.of(replica.name()))).text()));
  }

  /** Notes a part that has rows of the insert, and must be on at least so many replicas. */
  void expect(PartName part, int atLeast) {
    if (Math.max(required, atLeast) > 0) {
      expected.put(part, Math.max(required, atLeast));
    }
  }

  /** Notes the id that has named an earlier insert's part. */
  void foundBy(String id, String part) {
    idsOfParts.put(part, id);
  }

  /** Notes how many parts the table had lost when an id still named an earlier insert's part. */
  void noteLostCount(long count) {
    lostCount = OptionalLong.of(lostCount.orElse(count));
  }

  private long lostNow(Tenure tenure) {
    Read count = tenure.watched(LostPartCount.total(replica.paths()));
    return Znodes.number(tenure.session().read(List.of(count)).get(0));
  }

  /** A drop or a loss removes the ids. A move to another shard and a DELETE do not. */
  private boolean staysDuplicate(Tenure tenure, PartName part) {
    return Optional.ofNullable(idsOfParts.get(part.text()))
        .flatMap(id -> tenure.session().get(replica.paths().of(id)))
        .filter(id -> BlockNote.partIn(id.text()).equals(part.text()))
        .isPresent();
  }

  /** Waits for the parts that were noted. */
  void await() {
    expected.forEach(
        (part, count) -> {
          Predicate<Tenure> done = tenure -> reached(tenure, part, count);
          if (replica.loader() && left().compareTo(UNUSUAL) > 0) {
            if (tenures.await(replica.news(), UNUSUAL, done)) {
              return;
            }
            replica.log(
                Level.WARNING,
                "part %s is not fetched after %d s; system.replication_queue of the servers says why, which may be the interserver host, port or credentials",
                part,
                UNUSUAL.toSeconds());
          }
          if (!tenures.await(replica.news(), left(), done)) {
            replica.hit(Probe.QUORUM_TIMED_OUT);
            throw unknown(
                part,
                "has not reached its quorum within " + asked.quorumTimeout().toMillis() + " ms");
          }
        });
    expected.clear();
  }

  private boolean reached(Tenure tenure, PartName part, int count) {
    if (replica.registry().restoreCount() != restoreCount) {
      throw unknown(part, "was waiting for its quorum when the replica was restored");
    }
    if (Quorums.watch(tenure).required(part) > 0) {
      return false;
    }
    if (tenure.session().get(Quorums.failure(replica.paths(), part)).isPresent()) {
      throw unknown(part, "was abandoned, because no active replica had it");
    }
    List<Read> reads =
        tenure.session().children(replica.paths().replicas()).stream()
            .map(name -> tenure.watched(Read.children(replica.paths().replica(name).parts())))
            .toList();
    long holders =
        tenure.session().read(reads).stream()
            .filter(
                node ->
                    Replica.partNames(Znodes.names(node)).stream()
                        .anyMatch(there -> there.covers(part)))
            .count();
    boolean done;
    if (holders == 0) {
      done = isDropped(tenure, part);
    } else {
      boolean excused = replica.loader() && replica.parts().covering(part).isEmpty();
      done = holders + (excused ? 1 : 0) >= count;
    }
    // A replica whose znodes are lost can't tell whose rows the names stand for.
    tenure.require(Read.data(replica.own().host()));
    if (lostCount.isPresent() && lostCount.getAsLong() != lostNow(tenure)) {
      throw unknown(part, "was waiting for its quorum when the table lost a part");
    }
    return done;
  }

  /**
   * Whether a part that no replica lists is dropped, and no retry would store it again. The queue
   * tells a drop from a loss: it still asks for a lost part, or for one that was made of it.
   */
  private boolean isDropped(Tenure tenure, PartName part) {
    if (abandonable && !staysDuplicate(tenure, part)) {
      throw unknown(part, "was dropped or lost meanwhile");
    }
    try {
      tenure.log().pull();
    } catch (EngineException e) {
      if (e.code() != ErrorCode.ABORTED) {
        throw e;
      }
      throw unknown(part, "is on no replica, and " + e.getMessage());
    }
    if (!tenure.queue().drops(part)) {
      if (tenure.queue().awaits(part)) {
        throw unknown(part, "was dropped or lost meanwhile");
      }
      Predicate<QueueEntry> covering =
          entry -> entry.produces().stream().anyMatch(made -> made.covers(part));
      if (!tenure.queue().open(covering).isEmpty()) {
        return false;
      }
    }
    return replica.parts().covering(part).isEmpty(); // a drop ends the part before its znode
  }

  private EngineException unknown(PartName part, String what) {
    return replica.error(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        "the insert may or may not be stored: its part %s %s; %s",
        part,
        what,
        InsertCommit.RETRY_ADVICE);
  }
}
