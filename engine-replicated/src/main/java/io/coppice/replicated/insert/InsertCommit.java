package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.MultiResult.Reason;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.LoggedPosition;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.queue.ReplicationQueue;
import io.coppice.replicated.replica.BlockLocks;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReservedNumbers;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.znode.QuorumEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The parts of one insert on their way through the coordinator, all in the same two round trips:
 *
 * <pre>
 *   1  [ no id is there, take a block number ]             refused: read whose the ids are
 *      the part gets its name on the disk
 *   2  [ ids, part, log entry, give the number back ]      refused: begin anew
 *                                                          no answer: the next tenure finds out
 * </pre>
 *
 * <p>A steady writer has its number from {@link ReservedNumbers}, and needs only the second.
 *
 * <p>Each part is committed by itself, as in ClickHouse: after an error some may be in the table,
 * and the same insert again adds the others. Confined to one thread, used once.
 */
public final class InsertCommit {
  private final Tenures tenures;
  private final Replica replica;
  private final ReplicatedInsert asked;
  private final QuorumWait quorum;
  private final int schemaVersion;
  private Optional<Marking> marking = Optional.empty();
  private Optional<TypeCheck> typeCheck = Optional.empty();
  private boolean heldBack;
  private List<Slice> all = List.of();
  private int roundTrips;

  /** The places of parts that are committed in one transaction, for each such group. */
  private Collection<List<Integer>> groups = List.of();

  /**
   * What became of a part.
   *
   * @param part its name in the table; empty if it was not taken
   * @param known those of its ids that were there, with the parts that got their rows
   */
  public record Outcome(Optional<PartName> part, Map<String, String> known) {}

  /** The outcome of each part, and how often the coordinator was waited for, quorums apart. */
  public record Result(List<Outcome> outcomes, int roundTrips) {}

  /** Refuses a part whose values do not fit the present types of the table. */
  public interface TypeCheck {
    void run(NewPart part) throws IOException;
  }

  /**
   * The failure of a {@link TypeCheck} before any part was committed, or the refusal of a token.
   * Inserts that share the parts may be repeated one by one.
   */
  public static final class Unfit extends EngineException {
    private static final long serialVersionUID = 1;

    Unfit(EngineException cause) {
      super(cause.code(), cause.getMessage(), cause);
    }
  }

  private record Marking(ProducerZnodes znodes, PositionChange change) {}

  private static final class Slice {
    final NewPart part;
    Optional<PartRegistry.Placed> placed = Optional.empty();
    final Map<String, String> known = new LinkedHashMap<>();

    Slice(NewPart part) {
      this.part = part;
    }

    Optional<PartName> taken() {
      return placed.filter(one -> one.committed().orElse(false)).map(PartRegistry.Placed::name);
    }

    boolean open() {
      return known.isEmpty() && taken().isEmpty();
    }

    boolean inDoubt() {
      return placed.filter(one -> one.committed().isEmpty()).isPresent();
    }
  }

  public InsertCommit(Tenures tenures, ReplicatedInsert asked) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.asked = asked;
    this.schemaVersion = replica.local().history().version();
    this.quorum = new QuorumWait(tenures, asked);
  }

  /** Passes the {@link ConversionGate}, and checks each part before each attempt. */
  public InsertCommit checking(TypeCheck check) {
    typeCheck = Optional.of(check);
    return this;
  }

  /**
   * Commits each of these groups of parts whole or not at all, and drops it if the table has one of
   * its parts. No part is then abandoned for lack of a quorum, because a retry would not bring it.
   *
   * @param places in the list of {@link #run}
   */
  public InsertCommit joining(Collection<List<Integer>> places) {
    groups = places;
    if (!places.isEmpty()) {
      quorum.ofGroups();
    }
    return this;
  }

  /**
   * Commits parts.
   *
   * @throws EngineException TABLE_IS_READ_ONLY; TOO_FEW_LIVE_REPLICAS and
   *     UNSATISFIED_QUORUM_FOR_PREVIOUS_WRITE; UNKNOWN_STATUS_OF_INSERT when the coordinator stays
   *     away, the quorum does not come or the statement is cancelled meanwhile: the same insert may
   *     be sent again
   */
  public Result run(List<NewPart> parts) {
    List<Slice> slices = parts.stream().map(Slice::new).toList();
    all = slices;
    try {
      for (List<Slice> together :
          quorum.inLine() ? slices.stream().map(List::of).toList() : List.of(slices)) {
        commitInOrder(together);
        together.forEach(slice -> slice.taken().ifPresent(part -> quorum.expect(part, 0)));
        quorum.await();
      }
    } catch (EngineException e) {
      boolean givenUp =
          e.code() == ErrorCode.QUERY_WAS_CANCELLED || e.code() == ErrorCode.TIMEOUT_EXCEEDED;
      if (givenUp && slices.stream().anyMatch(slice -> !slice.open() || slice.inDoubt())) {
        throw new EngineException(
            ErrorCode.UNKNOWN_STATUS_OF_INSERT,
            "%s: the insert may have been committed; retry it, a duplicate is deduplicated: %s"
                .formatted(replica, e.getMessage()),
            e);
      }
      throw e;
    }
    return new Result(
        slices.stream().map(slice -> new Outcome(slice.taken(), slice.known)).toList(), roundTrips);
  }

  /**
   * Commits parts that have no ids, and a producer's position, in one transaction. No part is
   * abandoned for lack of a quorum, because the position says that its rows are there.
   *
   * @throws PositionChange.Overtaken if nothing was committed, because the position has changed
   */
  public Result run(List<NewPart> parts, ProducerZnodes znodes, PositionChange change) {
    marking = Optional.of(new Marking(znodes, change));
    quorum.neverAbandon();
    return run(parts);
  }

  /** Waits until the parts of an earlier insert have the quorum of this one, if it has one. */
  public void awaitEarlier(Supplier<List<PartName>> parts) {
    quorum.neverAbandon();
    quorum.prepare();
    if (quorum.required() > 0) {
      parts.get().forEach(part -> quorum.expect(part, 0));
      quorum.await();
    }
  }

  /** Later rows replace earlier ones in some engines, so a group waits for the parts before it. */
  private void commitInOrder(List<Slice> slices) {
    for (List<Integer> group : groups) {
      commit(slices.subList(0, group.get(0)), false);
      commit(group.stream().map(slices::get).toList(), true);
    }
    commit(slices, marking.isPresent());
  }

  /** Only a written id stands for its whole group: earlier releases commit part by part. */
  private static void shareKnown(List<Slice> group) {
    group.stream()
        .filter(slice -> slice.part.ids().stream().anyMatch(slice.known::containsKey))
        .findFirst()
        .ifPresent(
            found ->
                group.stream()
                    .filter(Slice::open)
                    .forEach(slice -> slice.known.putAll(found.known)));
  }

  private void commit(List<Slice> slices, boolean atomic) {
    for (int attempt = 0; slices.stream().anyMatch(Slice::open); attempt++) {
      if (attempt == Znodes.MOST_ATTEMPTS) {
        throw Znodes.overtaken("commit a part of " + replica);
      }
      try {
        quorum.prepare();
        tenures.during(
            tenure -> attempt(tenure, slices.stream().filter(Slice::open).toList(), atomic));
        if (atomic) {
          shareKnown(slices);
        }
      } catch (SessionLostException e) {
        boolean back = tenures.await(replica.progress(), asked.patience(), tenure -> true);
        if (slices.stream().anyMatch(Slice::inDoubt)) {
          throw new EngineException(
              ErrorCode.UNKNOWN_STATUS_OF_INSERT,
              "%s: it is not known whether the insert was committed; retry it, a duplicate is deduplicated: %s"
                  .formatted(replica, e.getMessage()),
              e);
        }
        if (!back && slices.stream().anyMatch(Slice::open)) {
          throw e;
        }
      }
    }
  }

  /**
   * The block number of a part in one attempt.
   *
   * @param lock its node, unless it was reserved
   */
  private record Numbered(
      long number, Optional<BlockLocks.Lock> lock, ReservedNumbers.Commit reserving) {}

  private Void attempt(Tenure tenure, List<Slice> slices, boolean atomic) throws IOException {
    replica.requireNotRestoredSince(schemaVersion);
    Optional<Op> gate = checkTypes(tenure, slices);
    Optional<ProducerZnodes.Step> step =
        marking.map(one -> one.znodes().step(tenure, one.change()));
    Map<Slice, ReservedNumbers.Commit> commits = new LinkedHashMap<>();
    slices.forEach(
        slice -> commits.put(slice, tenure.reserved().begin(slice.part.like().partition())));
    Map<Slice, Numbered> numbered = new LinkedHashMap<>();
    BlockLocks locks = new BlockLocks(tenure);
    try (locks) {
      commits.forEach(
          (slice, commit) ->
              commit
                  .take()
                  .ifPresent(
                      number ->
                          numbered.put(slice, new Numbered(number, Optional.empty(), commit))));
      List<Slice> others = slices.stream().filter(slice -> !numbered.containsKey(slice)).toList();
      Iterator<Optional<BlockLocks.Lock>> taken =
          locks
              .take(others.stream().map(slice -> slice.part.wish(replica.paths())).toList())
              .iterator(); // 1 RTT, unless there are none
      for (Slice slice : others) {
        Optional<BlockLocks.Lock> lock = taken.next();
        lock.ifPresent(
            one -> numbered.put(slice, new Numbered(one.number(), lock, commits.get(slice))));
      }
      if (atomic ? numbered.size() == slices.size() : !numbered.isEmpty()) {
        publish(tenure, numbered, locks, step, gate, atomic);
      }
    } finally {
      commits.values().forEach(ReservedNumbers.Commit::close);
      roundTrips += locks.roundTrips();
    }
    readKnown(tenure, slices.stream().filter(slice -> !numbered.containsKey(slice)).toList());
    return null;
  }

  /** Returns the operation that keeps the result of the check true. */
  private Optional<Op> checkTypes(Tenure tenure, List<Slice> slices) throws IOException {
    if (typeCheck.isEmpty()) {
      return Optional.empty();
    }
    Op gate = heldBack ? tenure.conversions().await(tenures) : tenure.conversions().unchanged();
    heldBack = false;
    try {
      for (Slice slice : slices) {
        typeCheck.get().run(slice.part);
      }
    } catch (EngineException e) {
      throw all.stream().allMatch(Slice::open) ? new Unfit(e) : e;
    }
    return Optional.of(gate);
  }

  private void publish(
      Tenure tenure,
      Map<Slice, Numbered> numbered,
      BlockLocks locks,
      Optional<ProducerZnodes.Step> step,
      Optional<Op> gate,
      boolean atomic)
      throws IOException {
    List<Slice> slices = List.copyOf(numbered.keySet());
    List<PartName> names =
        slices.stream().map(slice -> slice.part.named(numbered.get(slice).number())).toList();
    List<PartRegistry.Placed> placed = new ArrayList<>();
    try (ReplicationQueue.Claim claim = tenure.queue().claim(names)) {
      List<List<Op>> transactions = new ArrayList<>();
      for (int i = 0; i < slices.size(); i++) {
        Slice slice = slices.get(i);
        transactions.add(transaction(slice.part, names.get(i), numbered.get(slice), names.size()));
        try {
          placed.add(
              replica
                  .registry()
                  .placeNew(tenure, slice.part.directory(), names.get(i), slice.part.sources()));
        } catch (EngineException e) {
          // Only a number that is not held any more can be inside another part.
          Optional<BlockLocks.Lock> lock = numbered.get(slice).lock();
          if (lock.flatMap(held -> tenure.session().get(held.path())).isPresent()) {
            throw e;
          }
          numbered.get(slice).reserving().overtaken();
          return;
        }
        transactions.get(i).addAll(placed.get(i).publication());
        gate.ifPresent(transactions.get(i)::add);
        slice.placed = Optional.of(placed.get(i));
      }
      roundTrips++;
      List<MultiResult> results =
          atomic
              ? together(tenure, transactions, step, names)
              : tenure.pipeline(transactions); // 1 RTT
      List<PartRegistry.Placed> committed = new ArrayList<>();
      for (int i = 0; i < slices.size(); i++) {
        if (results.get(i) instanceof Committed) {
          Numbered number = numbered.get(slices.get(i));
          number.lock().ifPresentOrElse(locks::used, () -> replica.hit(Probe.NUMBER_RESERVED));
          number.reserving().committed(number.number());
          committed.add(placed.get(i));
        }
      }
      replica.registry().accept(committed, Optional.empty());
      for (int i = 0; i < slices.size(); i++) {
        if (Znodes.answered(results.get(i)) instanceof Refused refused && refused.index() >= 0) {
          explain(
              tenure,
              slices.get(i).part,
              numbered.get(slices.get(i)),
              transactions.get(i),
              refused);
        }
      }
      if (committed.size() < slices.size()) {
        tenure.requireGoing();
      }
    } finally {
      try {
        for (PartRegistry.Placed one : placed) {
          if (one.committed().isEmpty()) {
            one.keepCopy();
          }
        }
      } finally {
        replica.registry().abandon(tenure, placed);
      }
    }
  }

  /**
   * Sends the transactions of all parts as one, behind any change of a position. A refusal has the
   * index -1 for each part that is not its cause.
   */
  private static List<MultiResult> together(
      Tenure tenure,
      List<List<Op>> transactions,
      Optional<ProducerZnodes.Step> step,
      List<PartName> names) {
    List<Op> ops = new ArrayList<>(step.map(one -> one.ops(names)).orElse(List.of()));
    int first = ops.size();
    transactions.forEach(ops::addAll);
    if (ops.stream().mapToLong(Op::sizeBytes).sum() + tenure.fence().sizeBytes()
        > tenure.session().requestLimitBytes()) {
      throw tenure
          .replica()
          .error(
              ErrorCode.LIMIT_EXCEEDED,
              "the %d parts of the insert do not fit into one ZooKeeper transaction; send fewer partitions at once",
              names.size());
    }
    MultiResult result = tenure.pipeline(List.of(ops)).get(0);
    if (!(result instanceof Refused refused)) {
      if (result instanceof Committed) {
        step.ifPresent(one -> one.committed(names));
      }
      return Collections.nCopies(transactions.size(), result);
    }
    if (refused.index() < first) {
      step.ifPresent(ProducerZnodes.Step::refused);
    }
    List<MultiResult> results = new ArrayList<>();
    for (List<Op> own : transactions) {
      int index = refused.index() - first;
      results.add(new Refused(index >= 0 && index < own.size() ? index : -1, refused.reason()));
      first += own.size();
    }
    return results;
  }

  private List<Op> transaction(NewPart part, PartName name, Numbered number, int partCount) {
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
            .or(() -> marking.map(one -> LoggedPosition.of(one.change(), partCount).blockId()))
            .orElse("");
    List<Op> ops = new ArrayList<>(part.creation(replica, name));
    ops.add(
        replica.append(
            replica
                .entry(action)
                .withBlockId(id)
                .withQuorum(quorum.required())
                .withCompact(part.compact())));
    number.lock().ifPresent(lock -> ops.add(Op.delete(lock.path())));
    ops.addAll(number.reserving().reserving(number.number()));
    quorum.opening(name).ifPresent(ops::add);
    return ops;
  }

  /** Throws unless a refusal is one that another attempt gets over. */
  private void explain(
      Tenure tenure, NewPart part, Numbered number, List<Op> ops, Refused refused) {
    Op op = ops.get(refused.index());
    if (refused.index() < part.allIds().size() && refused.reason() == Reason.NODE_EXISTS) {
      replica.hit(Probe.INSERT_RACE_LOST);
    } else if (op.path().startsWith(replica.paths().shared().parts() + "/")
        && !part.sources().isEmpty()) {
      throw replica.error(
          ErrorCode.NO_SUCH_DATA_PART,
          "detached part %s was attached or dropped on another replica meanwhile",
          part.sources().get(0).part());
    } else if (tenure.conversions().isCheck(op)) {
      heldBack = true;
    } else if (number.reserving().isRefused(op)) {
      replica.hit(Probe.RESERVED_NUMBER_OVERTAKEN);
      number.reserving().overtaken();
    } else if (op.kind() == Op.Kind.DELETE) {
      replica.hit(Probe.INSERT_NUMBER_TAKEN_AWAY);
    } else if (!op.path().equals(replica.paths().quorumStatus())) {
      throw Znodes.unexpected(ops, refused);
    }
  }

  /** Finds out where the rows are. If that part still waits for a quorum it may yet fail. */
  private void readKnown(Tenure tenure, List<Slice> slices) {
    if (slices.isEmpty()) {
      return;
    }
    List<Read> reads = new ArrayList<>(Quorums.reads(replica.paths()));
    reads.add(Read.children(replica.paths().quorumFailed()));
    int first = reads.size();
    slices.forEach(
        slice -> slice.part.allIds().forEach(id -> reads.add(Read.data(replica.paths().of(id)))));
    roundTrips++;
    List<Optional<Znode>> nodes = tenure.session().read(reads); // 1 RTT
    Set<String> waiting = new HashSet<>(Znodes.names(nodes.get(2)));
    nodes.get(1).ifPresent(status -> waiting.add(QuorumEntry.parse(status.text()).part().text()));
    Set<String> failed = Set.copyOf(Znodes.names(nodes.get(first - 1)));
    Iterator<Optional<Znode>> ids = nodes.listIterator(first);
    for (Slice slice : slices) {
      slice
          .part
          .allIds()
          .forEach(
              id ->
                  ids.next().ifPresent(node -> slice.known.put(id, BlockNote.partIn(node.text()))));
      if (slice.known.keySet().stream().anyMatch(ClaimZnodes::isSizes)) {
        throw new Unfit(SplitClaim.Kind.SIZES.refusal());
      }
      // A server that gives a part up deletes only the id that its entry names.
      List<PartName> givenUp =
          Replica.partNames(
              slice.known.values().stream().filter(failed::contains).distinct().toList());
      if (!givenUp.isEmpty()) {
        givenUp.forEach(part -> tenure.multi(DedupIds.forgetting(tenure, part)));
        slice.known.values().removeIf(failed::contains);
      }
      slice.known.forEach(quorum::foundBy);
      for (PartName part : Replica.partNames(List.copyOf(slice.known.values()))) {
        replica.hit(Probe.INSERT_DUPLICATE);
        quorum.expect(part, waiting.contains(part.text()) ? 1 : 0);
      }
    }
  }
}
