package io.coppice.replicated.health;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartState;
import io.coppice.parts.set.Removals;
import io.coppice.replicated.execute.Detaching;
import io.coppice.replicated.execute.Downloads;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.DroppedIds;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.DetachRecord;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.RestoreReservation;
import io.coppice.replicated.replica.SetAsideParts;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.TransactionGuards;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.PartList;
import io.coppice.replicated.transaction.PendingTransactions;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Brings disk, znodes and queue of a replica into agreement at the beginning of a tenure, while
 * nothing else works on them. Rows are never deleted on suspicion: they go to {@code detached/}.
 * Confined to one thread.
 */
public final class Recovery {
  static final String FORCE_FLAG = "flags/force_restore_data";

  private static final int CLONE_READS = 5;

  private final Tenure tenure;
  private final Replica replica;
  private final PartSet parts;
  private final PartRegistry registry;
  private final Optional<Watermark> watermark;

  /**
   * In a shared table, a part that is set aside is only metadata, and nothing keeps its objects.
   */
  private boolean keepsStrays;

  /** Whether the table lacks rows that readers may have seen. */
  private boolean lacksRows;

  /** What the queue of a lost replica led to, before cloning replaced it. */
  private final List<PartName> awaitedBefore = new ArrayList<>();

  /** A recovery that takes ZooKeeper's state for the newest. */
  public Recovery(Tenure tenure) {
    this(tenure, Optional.empty());
  }

  /** A recovery that refuses a ZooKeeper which is older than the parts. */
  public Recovery(Tenure tenure, Watermark watermark) {
    this(tenure, Optional.of(watermark));
  }

  private Recovery(Tenure tenure, Optional<Watermark> watermark) {
    this.watermark = watermark;
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.parts = replica.parts();
    this.registry = replica.registry();
  }

  /**
   * Does it.
   *
   * @param broken parts that were found damaged; emptied
   * @throws EngineException TOO_MANY_UNEXPECTED_DATA_PARTS; ALL_REPLICAS_LOST; as {@link
   *     Watermark#check}
   */
  public void run(Set<PartName> broken) throws IOException {
    Optional<PendingTransactions.Member> transactions = replica.transactions();
    transactions.ifPresent(member -> member.follow(Optional.empty()));
    lacksRows = transactions.filter(PendingTransactions.Member::isBehind).isPresent();
    int doubts = transactions.map(PendingTransactions.Member::doubts).orElse(0);
    registry.load(tenure);
    boolean lost = tenure.require(Read.data(replica.own().lost())).text().equals("1");
    if (lost) {
      List<QueueEntry> former =
          Znodes.data(tenure.session(), replica.own().queue()).values().stream()
              .map(node -> new QueueEntry("", node.text()))
              .toList();
      former.forEach(entry -> awaitedBefore.addAll(entry.produces()));
      markDropped(former);
      parts.note(Removals.Kind.ROWS);
    }
    List<Peer> others = lost ? tenure.others() : List.of();
    Optional<Peer> model = lost ? imitate(others) : Optional.empty();
    // The replica that is about to fill an empty table clones no rows.
    if (lost && RestoreReservation.heldBy(tenure.session(), replica).isEmpty()) {
      lacksRows = true;
      fallBehind(!TransactionGuards.links(tenure).isEmpty());
    }
    tenure.log().load();
    // Before the log, so that what the list has and the log does not explain is really missing.
    PartList listed = replica.shared().isPresent() ? SharedParts.list(tenure) : PartList.EMPTY;
    if (watermark.isPresent()) {
      requireNoNewerParts(watermark.get());
    }
    tenure.log().pull();
    List<PartName> unexpected = unexpected();
    requireFew(unexpected);
    boolean waived = watermark.filter(mark -> mark.isWaived(tenure.session())).isPresent();
    keepsStrays = waived || replica.shared().isEmpty();
    if (waived) {
      watermark.get().store();
      tenure.multi(List.of(Op.delete(replica.own().of(FORCE_FLAG)))); // it counts once
    }
    if (!lost) {
      askForForgotten(unexpected);
    }
    List<PartName> unexplained = waived ? unexpected : strange(unexpected);
    for (PartName part : unexpected) {
      setAside(part, unexplained.contains(part));
    }
    registry.trust();
    DroppedIds.deleteAtStart(tenure.session(), replica.paths());
    for (PartName part :
        Replica.partNames(tenure.session().children(replica.paths().quorumFailed()))) {
      if (active(part)) {
        tenure.multi(
            DedupIds.forgettingAbandoned(
                tenure, part)); // a server deletes only the id that the entry names
      }
      detach(part, "noquorum");
      if (registry.registered().contains(part)) {
        registry.forget(tenure, List.of(part));
      }
    }
    for (PartName part : List.copyOf(broken)) {
      replica.hit(Probe.BROKEN_PART);
      detach(part, "broken");
    }
    if (lost && model.isEmpty()) {
      for (ListedPart entry : listed.active()) {
        ask(entry.part());
      }
    }
    if (lost) {
      dropWhatIsGone(model);
    }
    askForMissing(broken);
    VirtualParts future = tenure.queue().virtualParts();
    for (ListedPart entry : listed.active()) {
      if (future.holding(entry.part()).isEmpty()) {
        ask(entry.part());
      }
    }
    noteSpannedParts();
    broken.clear();
    registry.recovered();
    registry.refreshRewritten(tenure);
    if (lost) {
      List<Op> ops = new ArrayList<>();
      model
          .map(List::of)
          .orElse(others)
          .forEach(peer -> ops.add(Op.check(peer.paths().lost(), peer.lostVersion())));
      ops.add(Op.set(replica.own().lost(), "0"));
      tenure.commit(ops);
      replica.hit(model.isPresent() ? Probe.REPLICA_CLONED : Probe.SHARED_LIST_CLONED);
    }
    if (!lacksRows && transactions.isPresent()) {
      transactions.get().recovered(doubts); // the sources of what was set aside are back
    }
  }

  /** Refuses reads if the table has had transactions, because it may lack a part of one. */
  private void fallBehind(boolean linked) throws IOException {
    if (replica.transactions().isPresent()) {
      replica.transactions().get().fallBehind(linked);
    }
  }

  /** The part of one insert that is hidden is missed by nobody. */
  private void beforeRemoval(PartName part) throws IOException {
    if (active(part) && !(replica.hides(part) && VirtualParts.blocks(part) == 1)) {
      fallBehind(false);
    }
  }

  private void beforeFetch() throws IOException {
    lacksRows = true;
    fallBehind(false);
  }

  /** Notes which parts a drop had begun to delete, before cloning replaces its entry. */
  private void markDropped(List<QueueEntry> former) throws IOException {
    List<PartName> ranges = former.stream().flatMap(entry -> entry.drops().stream()).toList();
    for (PartName part : unexpected()) {
      if (ranges.stream().anyMatch(range -> VirtualParts.holds(range, part))) {
        AtomicFile.write(
            replica.local().directory(), part + "/" + PartRegistry.DROPPED_MARK, new byte[0]);
      }
    }
  }

  /**
   * A clone skips drops, so a part that the queue replaces without reading it may be a dropped one.
   * Each recovery looks, because the replica may restart before the wider part has come.
   */
  private void noteSpannedParts() {
    SpannedParts.among(
            parts.active().stream().map(Part::name).toList(),
            tenure.queue().open(QueueEntry::ofOnePart))
        .forEach(part -> parts.part(part).ifPresent(Part::noteSpanned));
  }

  private void ask(PartName part) throws IOException {
    beforeFetch();
    tenure.log().enqueue(List.of(tenure.log().wish(part)), List.of());
  }

  private void requireNoNewerParts(Watermark mark) throws IOException {
    List<PartName> undropped = new ArrayList<>();
    for (PartName part : unexpected()) {
      if (!dropped(part)) {
        undropped.add(part);
      }
    }
    if (NewerParts.among(tenure, undropped, awaited()) && !mark.isWaived(tenure.session())) {
      throw mark.raise(tenure.session());
    }
  }

  private boolean active(PartName part) {
    return parts.part(part).filter(there -> there.state() == PartState.ACTIVE).isPresent();
  }

  /** Returns the part's name in {@code detached/}; empty if nothing was kept. */
  private Optional<DetachedName> detach(PartName part, String reason) throws IOException {
    beforeRemoval(part);
    if (active(part) && !replica.local().directory().exists(part.text())) {
      replica.log(Level.WARNING, "the directory of part %s has vanished", part);
      parts.remove(part);
    } else if (active(part) && !keepsStrays) {
      parts.remove(part);
    } else if (active(part)) {
      DetachedName name = parts.detach(part, Optional.of(reason));
      replica.log(Level.WARNING, "part %s is moved to detached/%s", part, name.text());
      return Optional.of(name);
    }
    return Optional.empty();
  }

  private List<PartName> unexpected() {
    Set<PartName> registered = registry.registered();
    return parts.active().stream()
        .map(Part::name)
        .filter(part -> !registered.contains(part))
        .toList();
  }

  private boolean dropped(PartName part) throws IOException {
    return tenure.queue().drops(part)
        || replica.local().directory().exists(part + "/" + PartRegistry.DROPPED_MARK);
  }

  /**
   * A crash leaves inserts that were not committed, and results of entries. Much else is no crash.
   */
  private List<PartName> strange(List<PartName> unexpected) throws IOException {
    VirtualParts awaited = awaited();
    List<PartName> strange = new ArrayList<>();
    for (PartName part : unexpected) {
      if (VirtualParts.blocks(part) > 1
          && awaited.holding(part).isEmpty()
          && !awaitedBefore.contains(part)
          && !dropped(part)
          && !hasSources(part)) {
        strange.add(part);
      }
    }
    return strange;
  }

  private void requireFew(List<PartName> unexpected) throws IOException {
    long strange =
        strange(unexpected).stream().mapToLong(part -> rows(parts.part(part).orElseThrow())).sum();
    long all = parts.active().stream().mapToLong(Recovery::rows).sum();
    String flag = replica.own().of(FORCE_FLAG);
    if (strange > all * replica.settings().wrongPartsRatio()
        && tenure.multi(List.of(Op.delete(flag))) instanceof Refused) {
      throw replica.error(
          ErrorCode.TOO_MANY_UNEXPECTED_DATA_PARTS,
          "%d of %d rows are in parts that ZooKeeper does not list, such as %s. Check that"
              + " the table has the right ZooKeeper path and replica name. To detach those parts"
              + " and go on, raise replicated_max_ratio_of_wrong_parts or create the znode %s",
          strange,
          all,
          unexpected.get(0),
          flag);
    }
  }

  /** Whether it was made of parts that are still here. A lost replica has no entry to tell. */
  private boolean hasSources(PartName result) {
    List<PartName> sources = registry.registered().stream().filter(result::covers).toList();
    return !sources.isEmpty() && sources.stream().allMatch(one -> parts.part(one).isPresent());
  }

  private static long rows(Part part) {
    return part.loaded().orElseThrow().rowCount();
  }

  private VirtualParts awaited() {
    return VirtualParts.of(
        tenure.queue().open(entry -> true).stream()
            .flatMap(entry -> entry.produces().stream())
            .toList());
  }

  /** A part that others have did count, whatever became of its znode: no merge may pass over it. */
  private void askForForgotten(List<PartName> unexpected) throws IOException {
    List<Peer> others =
        unexpected.isEmpty()
            ? List.of()
            : tenure.others().stream().filter(peer -> !peer.lost()).toList();
    for (PartName part : unexpected) {
      if (!tenure.queue().awaits(part)
          && !dropped(part)
          && Downloads.offer(tenure.session(), others, part).isPresent()) {
        ask(part);
      }
    }
  }

  /**
   * @param unexplained whether it is more than what a crash leaves, so that its rows may count
   */
  private void setAside(PartName part, boolean unexplained) throws IOException {
    replica.hit(Probe.UNEXPECTED_PART);
    if (dropped(part)) {
      parts.remove(part);
    } else {
      Optional<DetachedName> name = detach(part, "ignored");
      if (unexplained && name.isPresent()) {
        SetAsideParts.note(replica.local().directory(), name.get());
      }
    }
  }

  /** A part with a znode is here, or is asked for in the transaction that deletes the znode. */
  private void askForMissing(Set<PartName> broken) throws IOException {
    List<PartName> widestFirst = new ArrayList<>(registry.registered());
    widestFirst.sort(
        Comparator.comparingLong(VirtualParts::blocks)
            .thenComparing(Comparator.naturalOrder())
            .reversed());
    List<PartName> gone = new ArrayList<>();
    VirtualParts asked = new VirtualParts();
    for (PartName part : widestFirst) {
      boolean files = parts.part(part).isPresent() && !broken.contains(part);
      boolean needed = parts.covering(part).isEmpty() && !tenure.queue().drops(part);
      if (files && (!needed || revive(part, broken))) {
        continue;
      }
      gone.add(part);
      if (needed && asked.holding(part).isEmpty()) {
        asked.add(part);
        beforeFetch();
        replica.hit(Probe.MISSING_PART);
        replica.log(Level.WARNING, "part %s is not here, and will be fetched", part);
        tenure
            .log()
            .enqueue(
                List.of(tenure.log().wish(part)),
                Znodes.deletion(tenure.session(), List.of(replica.own().part(part))));
      }
    }
    Set<PartName> registered = registry.registered();
    parts.parts().stream()
        .map(Part::name)
        .filter(part -> !registered.contains(part))
        .forEach(gone::add);
    registry.forget(tenure, gone);
  }

  private boolean revive(PartName part, Set<PartName> broken) {
    try {
      // A mutation shares files with its source, of which the same damage would be made for ever.
      Optional<String> damage =
          broken.stream().anyMatch(made -> made.covers(part))
              ? replica.local().damage(part.text(), part, tenure::requireGoing)
              : Optional.empty();
      if (damage.isPresent()) {
        replica.log(Level.WARNING, "part %s is broken: %s", part, damage.get());
        return false;
      }
      boolean revived = parts.revive(part);
      if (revived) {
        replica.hit(Probe.PART_REVIVED);
      }
      return revived;
    } catch (SessionLostException e) {
      throw e; // says nothing of the part
    } catch (EngineException | IOException e) {
      IoFailures.rethrowIfUnread(e);
      replica.log(Level.WARNING, "part %s is broken: %s", part, e.getMessage());
      return false;
    }
  }

  /**
   * Gives a replica that is new or lost the pointer and queue of another, and entries for its
   * parts. They are read in this order, in which things move: so some come twice, and none is
   * missed.
   *
   * @return empty if all replicas of a shared table are lost, so that its part list is the model
   */
  private Optional<Peer> imitate(List<Peer> others) {
    Coordinator session = tenure.session();
    if (replica.shared().isPresent() && others.stream().allMatch(Peer::lost)) {
      long end =
          session.children(replica.paths().log()).stream()
              .mapToLong(name -> SequentialName.number(name) + 1)
              .reduce(0, Math::max);
      tenure.pieces(startingAt(end)).forEach(tenure::commit);
      return Optional.empty();
    }
    Peer model =
        others.stream()
            .filter(peer -> !peer.lost())
            .max(
                Comparator.comparing((Peer peer) -> !peer.loader())
                    .thenComparing(Peer::active)
                    .thenComparingLong(Peer::logPointer))
            .orElseThrow(
                () ->
                    replica.error(
                        ErrorCode.ALL_REPLICAS_LOST,
                        "this replica must copy the table from another, but all replicas are marked as"
                            + " lost; in ZooKeeper, set is_lost to 0 for the replica with the most complete data"));
    String queue = model.paths().queue();
    NavigableMap<String, Znode> entries = new TreeMap<>();
    List<PartName> had = List.of();
    for (int round = 0; round < CLONE_READS; round++) {
      // The queue once more, for a part that broke has gone the other way.
      List<Optional<Znode>> lists =
          session.read(Stream.of(queue, model.paths().parts(), queue).map(Read::children).toList());
      Set<String> names = new TreeSet<>(Znodes.names(lists.get(0)));
      names.addAll(Znodes.names(lists.get(2)));
      had = Replica.partNames(Znodes.names(lists.get(1)));
      entries.keySet().retainAll(names);
      entries.putAll(
          Znodes.data(
              session, queue, names.stream().filter(name -> !entries.containsKey(name)).toList()));
      if (entries.size() == names.size()) {
        break;
      }
    }
    List<Op> ops = startingAt(model.logPointer());
    VirtualParts.of(had)
        .names()
        .forEach(part -> ops.add(tenure.log().queued(tenure.log().wish(part))));
    entries.values().forEach(node -> ops.add(tenure.log().queued(tenure.log().own(node.text()))));
    tenure.pieces(ops).forEach(tenure::commit);
    return Optional.of(model);
  }

  /** The operations that empty the queue and set the pointer. */
  private List<Op> startingAt(long logPointer) {
    TablePaths.OfReplica own = replica.own();
    List<Op> ops = new ArrayList<>();
    tenure
        .session()
        .children(own.queue())
        .forEach(name -> ops.add(Op.delete(own.queue() + "/" + name)));
    ops.add(Op.set(own.logPointer(), Long.toString(logPointer)));
    return ops;
  }

  /**
   * What the new queue does not lead to was dropped, or made otherwise, while this one was away.
   */
  private void dropWhatIsGone(Optional<Peer> model) throws IOException {
    List<PartName> detached = DetachRecord.ranges(tenure);
    tenure.log().pull(); // the queue then has each of those DETACHes that was not missed
    VirtualParts awaited = awaited();
    // A merged part can span the blocks of a detached one.
    Predicate<PartName> isGone =
        part ->
            awaited.holding(part).isEmpty()
                || (!tenure.queue().drops(part)
                    && detached.stream().anyMatch(range -> VirtualParts.holds(range, part)));
    new Detaching(tenure)
        .missed(registry.registered().stream().filter(this::active).filter(isGone).toList());
    List<PartName> gone = new ArrayList<>();
    for (PartName part : registry.registered()) {
      if (isGone.test(part) || (model.isPresent() && differs(model.get(), part))) {
        detach(part, "clone");
        gone.add(part);
      }
    }
    registry.forget(tenure, gone);
  }

  private boolean differs(Peer model, PartName part) throws IOException {
    Optional<PartHeader> theirs =
        active(part) ? model.header(tenure.session(), part) : Optional.empty();
    return theirs.isPresent()
        && !PartHeader.of(replica.local().directory().within(part.text())).sameData(theirs.get());
  }
}
