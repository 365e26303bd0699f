package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.LostPartCount;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What becomes of a part that no active replica has. Mostly it is waited for. It is lost only when
 * all replicas are there to say that they neither have it nor will make it; then a part without
 * rows takes its place, and its ids go in the same transaction, so that the rows can be sent again.
 * Thread-safe.
 */
final class LostParts {
  private final Tenure tenure;
  private final Replica replica;
  private final TablePaths paths;
  private final ProducerZnodes producers;

  LostParts(Tenure tenure, ProducerZnodes producers) {
    this.producers = producers;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.paths = tenure.paths();
  }

  /**
   * Returns if the entry is done.
   *
   * @throws EngineException NO_REPLICA_HAS_PART saying what is waited for
   */
  void judge(QueueEntry entry, PartName part) throws IOException {
    if (replica.shared().isPresent()) {
      requireDropped(part);
      return;
    }
    for (int attempt = 1; !judged(entry, part); attempt++) {
      if (attempt == Znodes.MOST_ATTEMPTS) {
        throw waiting(part, "the table kept changing during the search for the part");
      }
    }
  }

  /** A shared table loses no part: one that its list lacks is dropped, or yet to be made. */
  private void requireDropped(PartName part) {
    if (!SharedParts.list(tenure).overlapping(part).isEmpty()) {
      throw waiting(part, "it has not been produced yet");
    }
    tenure.log().pull();
    if (tenure.queue().drops(part)) {
      throw waiting(part, "it is being dropped");
    }
  }

  /** False if it was overtaken in giving up a quorum, as by those that give up the others. */
  private boolean judged(QueueEntry entry, PartName part) throws IOException {
    Coordinator session = tenure.session();
    session.sync();
    Quorums quorums = Quorums.read(tenure);
    if (session.get(Quorums.failure(paths, part)).isPresent()) {
      return true;
    }
    int logVersion = tenure.log().pull();
    // Under steady inserts the others' stored pointers never reach the end of the log.
    long logEnd = entry.firstMissedAt(tenure.log().pointer());
    List<Peer> others = tenure.others();
    List<Op> ops = new ArrayList<>(List.of(Op.set(paths.log(), "", logVersion)));
    others.forEach(peer -> ops.add(peer.unchanged()));
    if (replica.parts().covering(part).isPresent()) {
      return true;
    }
    if (tenure.queue().drops(part)) {
      throw waiting(part, "it is being dropped");
    }
    if (quorums.required(part) > 0) {
      requireNobodyHas(others.stream().filter(Peer::active).toList(), part, ops);
      ops.addAll(quorums.ending(part));
      ops.addAll(DedupIds.forgettingAbandoned(tenure, part));
      ops.add(Op.create(Quorums.failure(paths, part), ""));
      if (tenure.multi(ops) instanceof Refused) {
        return false;
      }
      replica.hit(Probe.QUORUM_FAILED);
      replica.log(
          Level.WARNING, "part %s will never have its quorum: no active replica has it", part);
      return true;
    }
    if (makeAgain(part)) {
      return true;
    }
    Optional<List<PartName>> pieces =
        allPieces(PartRegistry.within(replica.parts().activeIn(part.partition()), part), part);
    for (Peer peer : others) {
      if (peer.active() ? peer.lost() || peer.logPointer() < logEnd : !peer.lost()) {
        throw waiting(
            part,
            "replica "
                + peer.name()
                + " is offline or lagging, and may have it; start it, or if it is gone for good,"
                + " run SYSTEM DROP REPLICA");
      }
      if (peer.active() && willMake(peer, part, pieces.isPresent())) {
        throw waiting(part, "replica " + peer.name() + " has not produced it yet");
      }
    }
    requireNobodyHas(others, part, ops); // after the queues: an entry goes when its part is there
    if (pieces.isPresent()) { // their entry has left the log
      Action merge =
          new Action.MergeParts(pieces.get(), part, false, List.of(), false, 1, List.of());
      tenure
          .log()
          .enqueue(
              List.of(
                  LogEntry.of(replica.nowSeconds(), "", merge).text(replica.settings().format())),
              List.of());
    } else {
      giveUp(entry, part, others, ops);
    }
    return true;
  }

  /**
   * Those of some parts whose merge has all rows of a part, as they are now; empty if any is
   * missing.
   */
  private static Optional<List<PartName>> allPieces(List<PartName> among, PartName part) {
    List<PartName> pieces = VirtualParts.of(among.stream().filter(part::covers).toList()).names();
    boolean all =
        pieces.stream().mapToLong(VirtualParts::blocks).sum() == VirtualParts.blocks(part)
            && pieces.stream().allMatch(piece -> piece.dataVersion() >= part.mutation());
    return all ? Optional.of(pieces) : Optional.empty();
  }

  /**
   * Whether a replica has the entry that makes a part, or misses it too and alone has its pieces.
   */
  private boolean willMake(Peer peer, PartName part, boolean piecesHere) {
    List<QueueEntry> entries =
        peer.queue(tenure.session()).stream()
            .filter(other -> other.produces().contains(part))
            .toList();
    return entries.stream().anyMatch(other -> makes(other, part))
        || !piecesHere
            && !entries.isEmpty()
            && allPieces(Peer.parts(tenure.session(), List.of(peer)).get(peer), part).isPresent();
  }

  private static boolean makes(QueueEntry entry, PartName part) {
    return !entry.sources().isEmpty() && entry.produces().contains(part);
  }

  private void requireNobodyHas(List<Peer> peers, PartName part, List<Op> ops) {
    Peer.parts(tenure.session(), peers)
        .forEach(
            (peer, parts) -> {
              if (parts.stream().anyMatch(there -> there.covers(part))) {
                throw waiting(
                    part,
                    "replica "
                        + peer.name()
                        + " has it, but is not active; start it, or if it is gone for good, run SYSTEM DROP REPLICA");
              }
              ops.add(Op.checkAbsent(peer.paths().part(part)));
            });
  }

  /** Leaves a part to the merge or mutation that made it, if that can be done here. */
  private boolean makeAgain(PartName part) {
    List<QueueEntry> makers = tenure.queue().open(other -> makes(other, part));
    if (!makers.isEmpty()) {
      tenure.log().askForSources(makers.get(0));
      return true;
    }
    List<PartName> pieces = PartRegistry.within(replica.parts().activeIn(part.partition()), part);
    if (pieces.isEmpty()) {
      return false;
    }
    Optional<String> made =
        Znodes.data(tenure.session(), paths.log()).values().stream()
            .map(node -> new QueueEntry("", node.text()))
            .filter(old -> makes(old, part) && pieces.containsAll(old.sources()))
            .map(QueueEntry::text)
            .findFirst();
    made.ifPresent(text -> tenure.log().enqueue(List.of(text), List.of()));
    return made.isPresent();
  }

  private void giveUp(QueueEntry entry, PartName part, List<Peer> others, List<Op> ops)
      throws IOException {
    ops.add(LostPartCount.increment(tenure.session(), paths));
    Optional<String> empty = replica.local().emptyPart(part);
    if (empty.isPresent()) {
      replace(entry, part, empty.get(), ops);
    } else {
      drop(entry, part, others, ops);
    }
    replica.hit(Probe.PART_LOST);
    replica.log(
        Level.ERROR,
        "part %s of %s is lost: no replica has it. Its rows may be inserted again; detached/ may have what is left of it",
        part,
        entry);
    if (empty.isEmpty()) {
      throw waiting(part, "it is being dropped");
    }
  }

  private void replace(QueueEntry entry, PartName part, String directory, List<Op> ops)
      throws IOException {
    Disk disk = replica.local().directory();
    List<PartRegistry.Placed> placed = new ArrayList<>();
    try {
      ops.addAll(DedupIds.forgettingLost(tenure, part));
      ops.addAll(PartRegistry.creation(replica, part, PartHeader.of(disk.within(directory))));
      placed.add(replica.registry().place(tenure, directory, part));
      producers.noteLoss(tenure, Optional.of(entry));
      commit(part, ops);
      try {
        for (PartName piece :
            PartRegistry.within(replica.parts().activeIn(part.partition()), part)) {
          replica.parts().detach(piece, Optional.of("covered-by-broken"));
        }
      } finally {
        replica.registry().accept(placed, Optional.empty());
      }
    } finally {
      replica.registry().abandon(tenure, placed);
      replica.registry().deleteTemporary(directory);
    }
  }

  /** No part is left to tell the partition's value: all that was to come of this one is dropped. */
  private void drop(QueueEntry entry, PartName part, List<Peer> others, List<Op> ops) {
    PartName whole = tenure.queue().future(part);
    Peer.parts(tenure.session(), others)
        .forEach(
            (peer, parts) -> {
              if (parts.stream().anyMatch(there -> !there.disjoint(whole) && !part.covers(there))) {
                throw waiting(
                    part, "its neighbours are not yet fetched from replica " + peer.name());
              }
            });
    ops.addAll(DedupIds.forgettingLost(tenure, whole));
    ops.addAll(Quorums.read(tenure).ending(whole));
    ops.add(replica.append(replica.entry(new Action.DropRange(whole, true))));
    producers.noteLoss(tenure, Optional.of(entry).filter(any -> whole.equals(part)));
    commit(part, ops);
  }

  private void commit(PartName part, List<Op> ops) {
    if (tenure.multi(ops) instanceof Refused refused) {
      throw waiting(part, ops.get(refused.index()).path() + " changed while it was looked for");
    }
  }

  private EngineException waiting(PartName part, String why) {
    return replica.error(
        ErrorCode.NO_REPLICA_HAS_PART,
        "no active replica has part %s: %s. The fetch is retried",
        part,
        why);
  }
}
