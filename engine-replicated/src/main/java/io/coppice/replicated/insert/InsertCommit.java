package io.coppice.replicated.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.replicated.log.DetachedOriginal;
import io.coppice.replicated.log.LogEntry;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.replica.LostPartCount;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReservedNumbers;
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
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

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
 * and the same insert again adds the others. {@link #joining} and {@link #together} commit several
 * parts at once. {@link JointCommit} makes the same {@link CommitAttempt}s for a transaction.
 * Confined to one thread, used once.
 */
public final class InsertCommit {
  /** What to do about an insert in doubt. A restore loses the deduplication ids. */
  public static final String RETRY_ADVICE =
      "retry the same insert: it is deduplicated if the first attempt was stored,"
          + " unless SYSTEM RESTORE REPLICA has run since";

  final Tenures tenures;
  private final Replica replica;
  private final ReplicatedInsert asked;
  private final QuorumWait quorum;
  private String entryId = "";
  private final List<Marking> markings = new ArrayList<>();
  private Optional<TypeCheck> typeCheck = Optional.empty();
  private boolean heldBack;

  /** Whether the table may have lost a part of an earlier attempt. */
  private boolean partlyLost;

  private List<PartCommit> all = List.of();
  private int roundTrips;

  /** The places of parts that are committed in one transaction, for each such group. */
  private Collection<List<Integer>> groups = List.of();

  private Optional<IdCheck> idCheck = Optional.empty();

  /** How the parts of an attempt reach the coordinator. */
  private enum Sending {
    EACH,
    TOGETHER,
    TOGETHER_IF_THEY_FIT
  }

  /**
   * What became of a part.
   *
   * @param part its name in the table; empty if it was not taken
   * @param known those of its ids that were there, with the parts that got their rows
   * @param holders the same ids, with what views know their rows by
   */
  public record Outcome(
      Optional<PartName> part, Map<String, String> known, Map<String, String> holders) {
    /** The outcome of a part whose ids no transaction has written. */
    public Outcome(Optional<PartName> part, Map<String, String> known) {
      this(part, known, known);
    }

    /** The outcome for the texts of the ids that were there. */
    public static Outcome of(Optional<PartName> part, Map<String, String> texts) {
      Map<String, String> known = new LinkedHashMap<>(texts);
      Map<String, String> holders = new LinkedHashMap<>(texts);
      known.replaceAll((id, text) -> BlockNote.partIn(text));
      holders.replaceAll((id, text) -> BlockNote.holderIn(text));
      return new Outcome(part, known, holders);
    }
  }

  /** The outcome of each part, and how often the coordinator was waited for, quorums apart. */
  public record Result(List<Outcome> outcomes, int roundTrips) {}

  /** Refuses a part whose values do not fit the present types of the table. */
  public interface TypeCheck {
    /** Returns the part to commit, which it may have written again in the same directory. */
    NewPart run(NewPart part) throws IOException;
  }

  /** Judges the ids that an insert has found in the table. It throws to refuse the insert. */
  public interface IdCheck {
    /**
     * Returns whether the parts without such ids are still to be committed.
     *
     * @param texts of the ids, by their paths below the table's
     * @param stored whether the insert has committed some parts already
     */
    boolean run(Map<String, String> texts, boolean stored);
  }

  /**
   * The failure of a {@link TypeCheck} before any part was committed, or the refusal of a token.
   * Inserts that share the parts may be repeated one by one.
   */
  public static final class Unfit extends EngineException {
    private static final long serialVersionUID = 1;

    public Unfit(EngineException cause) {
      super(cause.code(), cause.getMessage(), cause);
    }
  }

  private record Marking(ProducerZnodes znodes, PositionChange change, List<NewPart> parts) {}

  public InsertCommit(Tenures tenures, ReplicatedInsert asked) {
    this.tenures = tenures;
    this.replica = tenures.replica();
    this.asked = asked;
    this.quorum = new QuorumWait(tenures, asked);
  }

  /** Names the original of its one part in the log, unless the table's entries lack the field. */
  public InsertCommit attaching(DetachedOriginal original) {
    if (replica.settings().format() >= LogEntry.WITH_ENTRY_ID) {
      entryId = original.entryId();
    }
    return this;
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
   * Commits all new parts in one transaction, so that no other statement comes between the check of
   * the ids and the commit. The check runs only after several commits if the parts exceed one
   * request, are {@link #joining} groups, or go in line for their quorum.
   */
  public InsertCommit together(IdCheck check) {
    idCheck = Optional.of(check);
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
    List<PartCommit> slices = parts.stream().map(PartCommit::new).toList();
    all = slices;
    try {
      passStaleIdsInOrder(slices);
      for (List<PartCommit> together :
          quorum.inLine() ? slices.stream().map(List::of).toList() : List.of(slices)) {
        commitInOrder(together);
        together.forEach(this::expectQuorum);
        quorum.await();
      }
      checkIds();
    } catch (EngineException e) {
      boolean givenUp =
          e.code() == ErrorCode.QUERY_WAS_CANCELLED || e.code() == ErrorCode.TIMEOUT_EXCEEDED;
      if (givenUp && slices.stream().anyMatch(slice -> !slice.open() || slice.inDoubt())) {
        throw new EngineException(
            ErrorCode.UNKNOWN_STATUS_OF_INSERT,
            "%s: the insert may have been committed; %s: %s"
                .formatted(replica, RETRY_ADVICE, e.getMessage()),
            e);
      }
      throw e;
    }
    return new Result(
        slices.stream().map(slice -> Outcome.of(slice.taken(), slice.known)).toList(), roundTrips);
  }

  /**
   * Commits parts that have no ids, and a producer's position, in one transaction. No part is
   * abandoned for lack of a quorum, because the position says that its rows are there.
   *
   * @throws PositionChange.Overtaken if nothing was committed, because the position has changed
   */
  public Result run(List<NewPart> parts, ProducerZnodes znodes, PositionChange change) {
    return advancing(znodes, change, parts).run(parts);
  }

  /** Changes a producer's position together with the parts that have its rows. */
  public InsertCommit advancing(ProducerZnodes znodes, PositionChange change, List<NewPart> parts) {
    markings.add(new Marking(znodes, change, parts));
    quorum.neverAbandon();
    return this;
  }

  /** Takes the parts of a {@link JointCommit}. None is abandoned for lack of a quorum. */
  public InsertCommit adding(List<NewPart> parts) {
    all = parts.stream().map(PartCommit::new).toList();
    quorum.ofGroups();
    return this;
  }

  /**
   * Looks for the ids of some parts, and commits nothing. It waits for the quorum of those that it
   * finds.
   *
   * @param together the places of parts that are dropped together, for each such group
   * @param passed gets the place and the new ids of each part that passes {@link StaleIds}
   * @return for each part, the texts of the ids that are there
   */
  public List<Map<String, String>> find(
      List<DedupIds.Ids> parts,
      Collection<List<Integer>> together,
      BiConsumer<Integer, DedupIds.Ids> passed) {
    List<List<String>> ids = parts.stream().map(DedupIds.Ids::all).toList();
    quorum.prepare();
    List<Map<String, String>> found =
        tenures.during(
            tenure -> {
              List<String> paths = ids.stream().flatMap(List::stream).distinct().toList();
              if (Znodes.data(tenure.session(), replica.paths().root(), paths).isEmpty()) {
                return Collections.nCopies(
                    ids.size(), Map.<String, String>of()); // as the commit checks
              }
              tenure.session().sync(); // an id that a drop has deleted must not count
              return readKnown(tenure, parts, passed);
            });
    for (List<Integer> group : together) {
      if (group.stream().anyMatch(i -> found.get(i).isEmpty())
          && group.stream()
              .anyMatch(
                  i ->
                      CompanionIds.ofGroup(parts.get(i).written()).stream()
                          .anyMatch(found.get(i)::containsKey))) {
        refuseIfPartlyLost();
      }
    }
    quorum.await();
    return found;
  }

  List<PartCommit> parts() {
    return all;
  }

  void prepareQuorum() {
    if (all.stream().allMatch(PartCommit::open)) {
      quorum.restart();
    }
    quorum.prepare();
  }

  void awaitQuorum() {
    all.forEach(this::expectQuorum);
    quorum.await();
  }

  /** An empty part may be removed as soon as it has its quorum. Its id tells that from a drop. */
  private void expectQuorum(PartCommit one) {
    one.taken()
        .ifPresent(
            part -> {
              one.part.ids().stream().findFirst().ifPresent(id -> quorum.foundBy(id, part.text()));
              quorum.expect(part, 0);
            });
  }

  /** Waits until the table is active again; false if it takes too long. */
  boolean awaitTenure() {
    return await(() -> true);
  }

  boolean await(BooleanSupplier condition) {
    return tenures.await(replica.progress(), asked.patience(), any -> condition.getAsBoolean());
  }

  /**
   * Waits until the parts of earlier inserts have the quorum of this one, if it has one.
   *
   * @param parts gets the number of replicas that the quorum needs
   */
  public void awaitEarlier(IntFunction<List<PartName>> parts) {
    quorum.neverAbandon();
    quorum.prepare();
    if (quorum.required() > 0) {
      parts.apply(quorum.required()).forEach(part -> quorum.expect(part, 0));
      quorum.await();
    }
  }

  /**
   * A part that met a stale id only in its commit would follow the later parts of its partition.
   */
  private void passStaleIdsInOrder(List<PartCommit> slices) {
    if (slices.stream().map(one -> one.part.like().partition()).distinct().count() == slices.size()
        || slices.stream().allMatch(one -> one.part.claimant().isEmpty())) {
      return;
    }
    List<DedupIds.Ids> before = slices.stream().map(one -> one.part.dedupIds()).toList();
    try {
      Iterator<DedupIds.Ids> after =
          tenures.during(tenure -> new StaleIds(tenure).pass(before)).iterator();
      slices.forEach(one -> one.part = one.part.withIds(after.next()));
    } catch (SessionLostException e) {
      awaitTenure(); // the commit passes them too
    }
  }

  /** Later rows replace earlier ones in some engines, so a group waits for the parts before it. */
  private void commitInOrder(List<PartCommit> slices) {
    // Groups that shared a commit would count as one group from then on.
    boolean together = idCheck.isPresent() && groups.isEmpty() && !quorum.inLine();
    if (together && commit(slices, Sending.TOGETHER_IF_THEY_FIT)) {
      return;
    }
    for (List<Integer> group : groups) {
      commit(slices.subList(0, group.get(0)), Sending.EACH);
      commit(group.stream().map(slices::get).toList(), Sending.TOGETHER);
    }
    commit(slices, markings.isEmpty() ? Sending.EACH : Sending.TOGETHER);
  }

  /** Returns whether the open parts are still to be committed. */
  private boolean checkIds() {
    if (idCheck.isEmpty()) {
      return true;
    }
    Map<String, String> texts = new LinkedHashMap<>();
    all.forEach(one -> texts.putAll(one.known));
    return texts.isEmpty()
        || idCheck.get().run(texts, all.stream().anyMatch(one -> one.taken().isPresent()));
  }

  /** Only a written id stands for its whole group: earlier releases commit part by part. */
  private void shareKnown(List<PartCommit> group) {
    group.stream()
        .filter(
            slice ->
                CompanionIds.ofGroup(slice.part.ids()).stream().anyMatch(slice.known::containsKey))
        .findFirst()
        .ifPresent(
            found -> {
              List<PartCommit> rest = group.stream().filter(PartCommit::open).toList();
              if (!rest.isEmpty()) {
                refuseIfPartlyLost();
              }
              rest.forEach(slice -> slice.known.putAll(found.known));
            });
  }

  /** Guards parts that are dropped together, although the table may have the rows of only some. */
  private void refuseIfPartlyLost() {
    if (partlyLost) {
      boolean stored = all.stream().anyMatch(one -> one.taken().isPresent());
      EngineException refusal =
          replica.error(
              ErrorCode.DUPLICATE_DATA_PART,
              "the retry could lose or double rows, so it is refused: the table has some"
                  + " parts of an earlier attempt of this insert, but has since lost or dropped a"
                  + " part.%s Find out which rows are missing, and insert only those. With"
                  + " deduplicate_insert = 'disable' all rows are stored again, which doubles some",
              stored ? " This attempt has already stored some of its other rows." : "");
      throw all.stream().allMatch(PartCommit::open) ? new Unfit(refusal) : refusal;
    }
  }

  /** Returns false if the parts do not fit into one request, and none was sent. */
  private boolean commit(List<PartCommit> slices, Sending sending) {
    for (int attempt = 0; slices.stream().anyMatch(PartCommit::open); attempt++) {
      if (attempt == Znodes.MOST_ATTEMPTS) {
        throw Znodes.overtaken("commit a part of " + replica);
      }
      try {
        prepareQuorum();
        if (!tenures.during(
            tenure ->
                attempt(tenure, slices.stream().filter(PartCommit::open).toList(), sending))) {
          return false;
        }
        if (sending == Sending.TOGETHER) {
          shareKnown(slices);
        } else if (sending == Sending.TOGETHER_IF_THEY_FIT && !checkIds()) {
          break;
        }
      } catch (SessionLostException e) {
        boolean back = awaitTenure();
        if (slices.stream().anyMatch(PartCommit::inDoubt)) {
          throw new EngineException(
              ErrorCode.UNKNOWN_STATUS_OF_INSERT,
              "%s: it is not known whether the insert was committed; %s: %s"
                  .formatted(replica, RETRY_ADVICE, e.getMessage()),
              e);
        }
        if (!back && slices.stream().anyMatch(PartCommit::open)) {
          throw e;
        }
      }
    }
    return true;
  }

  private boolean attempt(Tenure tenure, List<PartCommit> slices, Sending sending)
      throws IOException {
    boolean atomic = sending != Sending.EACH;
    CommitAttempt attempt = begin(tenure, slices);
    try (attempt) {
      attempt.number();
      boolean ready = atomic ? attempt.unnumbered().isEmpty() : !attempt.names().isEmpty();
      if (ready && attempt.place(entryId)) {
        if (sending == Sending.TOGETHER_IF_THEY_FIT && !attempt.fitsOneRequest()) {
          return false;
        } else if (atomic) {
          CommitAttempt.sendTogether(List.of(attempt), List.of());
        } else {
          attempt.sendEach();
        }
      }
    } finally {
      roundTrips += attempt.roundTrips();
    }
    // A part with a reserved number has not looked for its ids, and its group must wait for it.
    boolean whole = atomic && !attempt.unnumbered().isEmpty();
    conclude(tenure, attempt, whole ? slices : attempt.unnumbered());
    return true;
  }

  /** Begins an attempt. It may wait for an ALTER or a backup. */
  CommitAttempt begin(Tenure tenure, List<PartCommit> slices) throws IOException {
    Optional<Op> gate = checkTypes(tenure, slices);
    List<CommitAttempt.Advance> advances = new ArrayList<>();
    for (Marking one : markings) {
      List<ProducerZnodes.Step> earlier =
          advances.stream().map(CommitAttempt.Advance::step).toList();
      advances.add(
          new CommitAttempt.Advance(
              one.change(), one.znodes().step(tenure, one.change(), earlier), one.parts()));
    }
    return new CommitAttempt(tenure, slices, quorum, gate, advances);
  }

  /** Learns from an attempt that has ended, and reads the ids that were in its way. */
  void conclude(Tenure tenure, CommitAttempt attempt) {
    conclude(tenure, attempt, attempt.unnumbered());
  }

  private void conclude(Tenure tenure, CommitAttempt attempt, List<PartCommit> refused) {
    heldBack = attempt.isHeldBack();
    if (!refused.isEmpty()) {
      Iterator<Map<String, String>> found =
          readKnown(
                  tenure,
                  refused.stream().map(one -> one.part.dedupIds()).toList(),
                  (i, ids) -> refused.get(i).part = refused.get(i).part.withIds(ids))
              .iterator();
      refused.forEach(one -> one.known.putAll(found.next()));
    }
  }

  /** Returns the operation that keeps the result of the check true. */
  private Optional<Op> checkTypes(Tenure tenure, List<PartCommit> slices) throws IOException {
    if (typeCheck.isEmpty()) {
      return Optional.empty();
    }
    Op gate = heldBack ? tenure.conversions().await(tenures) : tenure.conversions().unchanged();
    heldBack = false;
    try {
      for (PartCommit slice : slices) {
        slice.part = typeCheck.get().run(slice.part);
      }
    } catch (EngineException e) {
      throw all.stream().allMatch(PartCommit::open) ? new Unfit(e) : e;
    }
    return Optional.of(gate);
  }

  /** Finds out where the rows are. If that part still waits for a quorum it may yet fail. */
  private List<Map<String, String>> readKnown(
      Tenure tenure, List<DedupIds.Ids> parts, BiConsumer<Integer, DedupIds.Ids> passed) {
    List<List<String>> idsOfParts = parts.stream().map(DedupIds.Ids::all).toList();
    List<Read> reads = new ArrayList<>(Quorums.reads(replica.paths()));
    reads.add(Read.data(replica.paths().of(DroppedIds.NODE)));
    reads.add(LostPartCount.total(replica.paths())); // before the ids, which a loss deletes
    reads.add(Read.children(replica.paths().quorumFailed()));
    int first = reads.size();
    idsOfParts.forEach(ids -> ids.forEach(id -> reads.add(Read.data(replica.paths().of(id)))));
    roundTrips++;
    List<Optional<Znode>> nodes = tenure.session().read(reads); // 1 RTT
    Iterator<Optional<Znode>> next = nodes.listIterator(first);
    Map<String, Znode> there = new LinkedHashMap<>();
    idsOfParts.forEach(ids -> ids.forEach(id -> next.next().ifPresent(one -> there.put(id, one))));
    if (DroppedIds.deleteAmong(tenure, nodes.get(first - 3), there)
        || CompanionIds.forgetOrphan(tenure, there)) {
      return readKnown(tenure, parts, passed);
    }
    if (parts.stream().anyMatch(ids -> StaleIds.mayBeAmong(ids, there))) {
      // The other parts of the insert may have the ids of an earlier attempt.
      List<DedupIds.Ids> whole = new ArrayList<>(parts);
      all.forEach(one -> whole.add(one.part.dedupIds()));
      List<DedupIds.Ids> after = new StaleIds(tenure).pass(whole).subList(0, parts.size());
      if (!after.equals(parts)) {
        IntStream.range(0, parts.size())
            .filter(i -> !after.get(i).equals(parts.get(i)))
            .forEach(i -> passed.accept(i, after.get(i)));
        return readKnown(tenure, after, passed);
      }
    }

    Set<String> waiting = new HashSet<>(Znodes.names(nodes.get(2)));
    nodes.get(1).ifPresent(status -> waiting.add(QuorumEntry.parse(status.text()).part().text()));
    Set<String> failed = Set.copyOf(Znodes.names(nodes.get(first - 1)));
    Optional<Znode> losses = nodes.get(first - 2);
    // ClickHouse and earlier releases mark no id when they give a part up.
    if (quorum.required() > 0
        && Znodes.number(losses) > 0
        && nodes.subList(first, nodes.size()).stream()
            .flatMap(Optional::stream)
            .anyMatch(id -> id.createdZxid() < losses.orElseThrow().modifiedZxid())) {
      partlyLost = true;
    }

    List<Map<String, String>> found = new ArrayList<>();
    for (List<String> ids : idsOfParts) {
      Map<String, String> texts = new LinkedHashMap<>();
      for (String id : ids) {
        Optional<Znode> node = Optional.ofNullable(there.get(id));
        node.ifPresent(one -> texts.put(id, one.text()));
        node.filter(DedupIds::isOfPartlyLost).ifPresent(this::notePartlyLost);
      }
      boolean several = texts.keySet().removeIf(ClaimZnodes::isOfSeveralBlocks);
      if ((several && texts.isEmpty()) || texts.keySet().stream().anyMatch(ClaimZnodes::isSizes)) {
        throw new Unfit(SplitClaim.Kind.SIZES.refusal());
      }
      // A server that gives a part up deletes only the id that its entry names.
      for (PartName part : partsIn(texts)) {
        if (failed.contains(part.text())) {
          tenure.multi(DedupIds.forgettingAbandoned(tenure, part));
          texts.values().removeIf(text -> BlockNote.partIn(text).equals(part.text()));
        }
      }
      texts.forEach((id, text) -> quorum.foundBy(id, BlockNote.partIn(text)));
      for (PartName part : partsIn(texts)) {
        replica.hit(Probe.INSERT_DUPLICATE);
        quorum.expect(part, waiting.contains(part.text()) ? 1 : 0);
        quorum.noteLostCount(Znodes.number(losses));
      }
      found.add(texts);
    }
    return found;
  }

  /**
   * A retry may have fewer parts than the attempt that wrote an id, so it may miss no other id.
   * Only a transaction also commits parts together that a retry adds one by one.
   */
  private void notePartlyLost(Znode id) {
    partlyLost = true;
    if (DedupIds.isOfPartlyLostGroup(id)) {
      refuseIfPartlyLost();
    }
  }

  private static List<PartName> partsIn(Map<String, String> texts) {
    return Replica.partNames(texts.values().stream().map(BlockNote::partIn).distinct().toList());
  }
}
