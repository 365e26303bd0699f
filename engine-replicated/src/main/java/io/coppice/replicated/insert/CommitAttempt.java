package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.LoggedPosition;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.queue.ReplicationQueue;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReservedNumbers;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One attempt to commit some parts to one table: {@link #number}, {@link #place}, and then {@link
 * #sendEach} or {@link #sendTogether}. Closing it takes back what was not committed. Confined to
 * one thread.
 */
final class CommitAttempt implements AutoCloseable {
  private final Tenure tenure;
  private final Replica replica;
  private final List<PartCommit> parts;
  private final QuorumWait quorum;
  private final Optional<Op> gate;
  private final List<Advance> advances;
  private final BlockLocks locks;
  private final Map<PartCommit, ReservedNumbers.Commit> reserving = new LinkedHashMap<>();
  private final Map<PartCommit, Numbered> numbered = new LinkedHashMap<>();
  private final List<PartRegistry.Placed> placed = new ArrayList<>();

  /** The operations of each placed part. */
  private final List<List<Op>> transactions = new ArrayList<>();

  private ReplicationQueue.Claim claim = () -> {};
  private boolean heldBack;
  private boolean sent;

  /** The change of a producer's position, and the parts that have its rows. */
  record Advance(PositionChange change, ProducerZnodes.Step step, List<NewPart> parts) {}

  /**
   * The block number of a part.
   *
   * @param lock its node, unless it was reserved
   */
  private record Numbered(long number, Optional<BlockLocks.Lock> lock) {}

  /**
   * @param gate keeps the check of the parts' types true
   */
  CommitAttempt(
      Tenure tenure,
      List<PartCommit> parts,
      QuorumWait quorum,
      Optional<Op> gate,
      List<Advance> advances) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.parts = parts;
    this.quorum = quorum;
    this.gate = gate;
    this.advances = advances;
    this.locks = new BlockLocks(tenure);
  }

  /** Takes a block number for each part whose ids are new. 1 RTT, unless all are reserved. */
  void number() {
    parts.forEach(one -> reserving.put(one, tenure.reserved().begin(one.part.like().partition())));
    reserving.forEach(
        (one, commit) ->
            commit
                .take()
                .ifPresent(number -> numbered.put(one, new Numbered(number, Optional.empty()))));
    List<PartCommit> others = unnumbered();
    Iterator<Optional<BlockLocks.Lock>> taken =
        locks.take(others.stream().map(one -> one.part.wish(replica.paths())).toList()).iterator();
    for (PartCommit one : others) {
      Optional<BlockLocks.Lock> lock = taken.next();
      lock.ifPresent(held -> numbered.put(one, new Numbered(held.number(), lock)));
    }
  }

  List<PartCommit> unnumbered() {
    return parts.stream().filter(one -> !numbered.containsKey(one)).toList();
  }

  /** The names of the numbered parts. */
  List<PartName> names() {
    return numbered.keySet().stream().map(this::name).toList();
  }

  private PartName name(PartCommit one) {
    return one.part.named(numbered.get(one).number());
  }

  private List<PartName> names(Advance advance) {
    return numbered.keySet().stream()
        .filter(one -> advance.parts().contains(one.given))
        .map(this::name)
        .toList();
  }

  /**
   * Gives the numbered parts their names on the disk.
   *
   * @param entryId for the first entry of the log
   * @return false if a number was taken away
   */
  boolean place(String entryId) throws IOException {
    claim = tenure.queue().claim(names());
    for (PartCommit one : numbered.keySet()) {
      List<Op> ops = transaction(one, placed.isEmpty() ? entryId : "");
      try {
        placed.add(
            replica
                .registry()
                .placeNew(tenure, one.part.directory(), name(one), one.part.sources()));
      } catch (EngineException e) {
        // Only a number that is not held any more can be inside another part.
        if (numbered
            .get(one)
            .lock()
            .flatMap(held -> tenure.session().get(held.path()))
            .isPresent()) {
          throw e;
        }
        reserving.get(one).overtaken();
        return false;
      }
      one.placed = Optional.of(placed.get(placed.size() - 1));
      ops.addAll(one.placed.get().publication());
      gate.ifPresent(ops::add);
      transactions.add(ops);
    }
    return true;
  }

  private List<Op> transaction(PartCommit one, String entryId) {
    NewPart part = one.part;
    PartName name = name(one);
    Action action =
        part.attached() && !replica.settings().classic()
            ? new Action.AttachPart(name, part.header().totalChecksumHex())
            : new Action.GetPart(name);
    // A server that gives the part up deletes this id below blocks. Ids of loads and restores are
    // elsewhere.
    String id =
        part.ids().stream()
            .findFirst()
            .filter(
                first ->
                    TablePaths.ID_DIRECTORIES.stream()
                        .anyMatch(directory -> first.startsWith(directory + "/")))
            .map(TablePaths::name)
            .or(
                () ->
                    advances.stream()
                        .filter(advance -> advance.parts().contains(one.given))
                        .map(
                            advance ->
                                LoggedPosition.of(advance.change(), advance.parts().size())
                                    .blockId())
                        .findFirst())
            .orElse("");
    List<Op> ops = new ArrayList<>(part.creation(replica, name));
    ops.add(
        replica.append(
            replica
                .entry(action)
                .withBlockId(id)
                .withQuorum(quorum.required())
                .withCompact(part.compact()),
            entryId));
    numbered.get(one).lock().ifPresent(lock -> ops.add(Op.delete(lock.path())));
    ops.addAll(reserving.get(one).reserving(numbered.get(one).number()));
    quorum.opening(name).ifPresent(ops::add);
    return ops;
  }

  /** Commits each placed part by itself. 1 RTT. */
  void sendEach() {
    sent = true;
    try {
      finish(tenure.pipeline(transactions));
    } catch (OutOfMemoryError e) {
      tenure.endForMemory();
      throw e;
    }
  }

  /**
   * Commits the placed parts and the positions of one or several tables in one multi. 1 RTT.
   *
   * @param checks come first in the multi, so that a refusal has their indexes
   */
  static MultiResult sendTogether(List<CommitAttempt> attempts, List<Op> checks) {
    List<Tenure> tenures = attempts.stream().map(attempt -> attempt.tenure).toList();
    List<Op> ops = new ArrayList<>(checks);
    List<Integer> starts = new ArrayList<>();
    for (CommitAttempt attempt : attempts) {
      starts.add(ops.size());
      attempt.advances.forEach(one -> ops.addAll(one.step().ops(attempt.names(one))));
      attempt.transactions.forEach(ops::addAll);
    }
    requireFit(attempts, ops);
    attempts.forEach(attempt -> attempt.sent = true);
    try {
      return send(attempts, tenures, ops, starts);
    } catch (OutOfMemoryError e) {
      for (int i = 0; i < tenures.size(); i++) { // an iterator would need memory
        tenures.get(i).endForMemory();
      }
      throw e;
    }
  }

  private static MultiResult send(
      List<CommitAttempt> attempts, List<Tenure> tenures, List<Op> ops, List<Integer> starts) {
    MultiResult result = Tenure.jointly(tenures, ops);
    int finished = 0;
    try {
      for (CommitAttempt attempt : attempts) {
        attempt.finish(attempt.share(result, starts.get(finished)));
        finished++;
      }
    } finally {
      if (result instanceof Committed) { // the next tenures accept the parts
        tenures.stream().skip(finished + 1L).forEach(one -> one.end("a commit was interrupted"));
      }
    }
    return Znodes.answered(result);
  }

  /** Whether one multi can commit all placed parts. */
  boolean fitsOneRequest() {
    List<Op> ops = transactions.stream().flatMap(List::stream).toList();
    return requestBytes(List.of(this), ops) <= tenure.session().requestLimitBytes();
  }

  private static long requestBytes(List<CommitAttempt> attempts, List<Op> ops) {
    return ops.stream().mapToLong(Op::sizeBytes).sum()
        + attempts.stream()
            .flatMap(one -> one.tenure.preamble(ops).stream())
            .mapToLong(Op::sizeBytes)
            .sum();
  }

  private static void requireFit(List<CommitAttempt> attempts, List<Op> ops) {
    Tenure first = attempts.get(0).tenure;
    long sizeBytes = requestBytes(attempts, ops);
    if (sizeBytes > first.session().requestLimitBytes()) {
      throw first
          .replica()
          .error(
              ErrorCode.LIMIT_EXCEEDED,
              "the insert's %d parts and their deduplication ids need %d bytes, and do not"
                  + " fit into one ZooKeeper transaction of %s bytes; send fewer partitions or"
                  + " inserts at once",
              attempts.stream().mapToInt(one -> one.placed.size()).sum(),
              sizeBytes,
              first.session().requestLimitBytes());
    }
  }

  /**
   * What the result of a joint multi means for each part. A refusal has the index -1 for each part
   * that is not its cause.
   *
   * @param start the index of this table's first operation
   */
  private List<MultiResult> share(MultiResult result, int start) {
    if (!(result instanceof Refused refused)) {
      if (result instanceof Committed) {
        advances.forEach(one -> one.step().committed(names(one)));
      }
      return Collections.nCopies(transactions.size(), result);
    }
    int index = refused.index() - start;
    for (Advance advance : advances) {
      int count = advance.step().ops(List.of()).size();
      if (index >= 0 && index < count) {
        advance.step().refused();
      }
      index -= count;
    }
    List<MultiResult> results = new ArrayList<>();
    for (List<Op> own : transactions) {
      results.add(new Refused(index >= 0 && index < own.size() ? index : -1, refused.reason()));
      index -= own.size();
    }
    return results;
  }

  private void finish(List<MultiResult> results) {
    List<PartCommit> sentParts = List.copyOf(numbered.keySet());
    List<PartRegistry.Placed> committed = new ArrayList<>();
    for (int i = 0; i < sentParts.size(); i++) {
      if (results.get(i) instanceof Committed) {
        Numbered number = numbered.get(sentParts.get(i));
        number.lock().ifPresentOrElse(locks::used, () -> replica.hit(Probe.NUMBER_RESERVED));
        reserving.get(sentParts.get(i)).committed(number.number());
        committed.add(placed.get(i));
      }
    }
    replica.registry().accept(committed, Optional.empty());
    if (!committed.isEmpty()) {
      tenure.noteNewRows();
    }
    for (int i = 0; i < sentParts.size(); i++) {
      if (Znodes.answered(results.get(i)) instanceof Refused refused && refused.index() >= 0) {
        explain(sentParts.get(i), transactions.get(i), refused);
      }
    }
    if (committed.size() < sentParts.size()) {
      tenure.requireGoing();
    }
  }

  /** Throws unless a refusal is one that another attempt gets over. */
  private void explain(PartCommit one, List<Op> ops, Refused refused) {
    Op op = ops.get(refused.index());
    if (refused.index() < one.part.allIds().size() && refused.reason() == Reason.NODE_EXISTS) {
      replica.hit(Probe.INSERT_RACE_LOST);
    } else if (op.path().startsWith(replica.paths().shared().parts() + "/")
        && !one.part.sources().isEmpty()) {
      throw replica.error(
          ErrorCode.NO_SUCH_DATA_PART,
          "detached part %s was attached or dropped on another replica meanwhile; check"
              + " the table's rows before you repeat the statement",
          one.part.sources().get(0).part());
    } else if (tenure.conversions().isCheck(op)) {
      heldBack = true;
    } else if (reserving.get(one).isRefused(op)) {
      replica.hit(Probe.RESERVED_NUMBER_OVERTAKEN);
      reserving.get(one).overtaken();
    } else if (op.kind() == Op.Kind.DELETE) {
      replica.hit(Probe.INSERT_NUMBER_TAKEN_AWAY);
    } else if (!op.path().equals(replica.paths().quorumStatus())) {
      throw Znodes.unexpected(ops, refused);
    }
  }

  /** Whether a narrowing ALTER has refused a part. */
  boolean isHeldBack() {
    return heldBack;
  }

  int roundTrips() {
    return locks.roundTrips() + (sent ? 1 : 0);
  }

  @Override
  public void close() throws IOException {
    try (locks) {
      claim.close();
      try {
        for (PartRegistry.Placed one : placed) {
          if (one.committed().isEmpty()) {
            one.keepCopy();
          }
        }
      } finally {
        replica.registry().abandon(tenure, placed);
      }
    } finally {
      reserving.values().forEach(ReservedNumbers.Commit::close);
    }
  }
}
