package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Refused;
import io.coppice.coordination.Op;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.write.FrozenFile;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.DetachedOriginal;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.AttachedBlocks;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.LostPartCount;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.Quorums;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.TransactionFollower;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Fetches a part from a replica that has it, or that has a larger part which covers it.
 * Thread-safe.
 */
final class FetchExecutor {
  private final Tenure tenure;
  private final Replica replica;
  private final SchemaFollower schema;
  private final Downloads downloads;
  private final LostParts lost;

  /**
   * The attached parts that were here when the tenure began. An earlier run of the entry may have
   * deleted the copy, or a restore has reused it. An equal detached part then has other rows.
   */
  private final Set<PartName> attachedBefore = new HashSet<>();

  /** The replicas as they were last read: good for a guess, and forgotten when it was wrong. */
  private volatile List<Peer> others = List.of();

  FetchExecutor(
      Tenure tenure, SchemaFollower schema, Downloads downloads, ProducerZnodes producers) {
    this.tenure = tenure;
    this.replica = tenure.replica();
    this.schema = schema;
    this.downloads = downloads;
    this.lost = new LostParts(tenure, producers);
    tenure.queue().open(entry -> entry.action() instanceof Action.AttachPart).stream()
        .map(entry -> entry.produces().get(0))
        .filter(part -> replica.parts().covering(part).isPresent())
        .forEach(attachedBefore::add);
  }

  /** Carries out GET_PART and ATTACH_PART. */
  void get(QueueEntry entry) throws IOException {
    PartName part = entry.produces().get(0);
    boolean rewritten = false;
    Optional<String> twin = Optional.empty();
    if (entry.action() instanceof Action.AttachPart attach) {
      Optional<DetachedOriginal> original = DetachedOriginal.in(entry.text());
      String checksum = original.map(DetachedOriginal::checksum).orElse(attach.checksum());
      rewritten = !checksum.equalsIgnoreCase(attach.checksum());
      twin =
          detached(
              original
                  .map(DetachedOriginal::part)
                  .or(() -> AttachedBlocks.detachedName(tenure, part))
                  .orElseGet(
                      () -> new PartName(part.partition(), 0, Long.MAX_VALUE, PartName.MAX_LEVEL)),
              checksum);
      if (twin.isPresent()) {
        twin = Optional.of(ofSameOrigin(twin.get(), part));
      }
    }
    boolean here = mayHaveDetachedCopy(entry) && replica.parts().covering(part).isPresent();
    boolean attached =
        twin.isPresent()
            && !here
            && !rewritten
            && !replica.local().directory().exists("detached/" + twin.get() + "/" + FrozenFile.NAME)
            && replica.shared().isEmpty()
            && replica
                .local()
                .damage("detached/" + twin.get(), part, tenure::requireGoing)
                .isEmpty()
            && attach(entry, twin.get());
    if (!here && !attached && !fetch(entry)) {
      lost.judge(entry, part);
    }
    if (twin.isPresent() && (attached || hasRowsOf(part))) {
      replica.parts().dropDetached(twin.get());
      replica.registry().notes().prune(List.of(part.partition()));
    }
    if (entry.action() instanceof Action.AttachPart && replica.shared().isPresent()) {
      replica.holds().mirrorDetached(tenure);
    }
  }

  /**
   * The copy of what another replica has attached must go, also if the rows came in a merged part.
   */
  boolean mayHaveDetachedCopy(QueueEntry entry) {
    return entry.action() instanceof Action.AttachPart
        && !entry.entry().sourceReplica().equals(replica.name())
        && !attachedBefore.contains(entry.produces().get(0));
  }

  /** Whether a part has arrived, and not just the empty one that stands for it if it is lost. */
  private boolean hasRowsOf(PartName part) {
    return replica
        .parts()
        .covering(part)
        .filter(
            here ->
                here.name().equals(part)
                    ? here.loaded().orElseThrow().rowCount() > 0
                    : hasLostNoPart())
        .isPresent();
  }

  /** An acknowledged loss counts too: a merged part does not tell which source was empty. */
  private boolean hasLostNoPart() {
    return Znodes.number(tenure.session().read(List.of(LostPartCount.total(tenure.paths()))).get(0))
        == 0;
  }

  /**
   * The directory below detached/ that has some blocks and all files of a part that was attached
   * elsewhere.
   */
  private Optional<String> detached(PartName blocks, String checksum) throws IOException {
    for (PartName part : Replica.partNames(replica.parts().detached())) {
      try {
        Disk files = replica.local().directory().within("detached/" + part);
        // ClickHouse and earlier releases attach a frozen part with the file of its FREEZE.
        if (!part.disjoint(blocks)
            && !isListed(part)
            && (PartHeader.of(files).totalChecksumHex().equalsIgnoreCase(checksum)
                || PartHeader.unfrozen(files).totalChecksumHex().equalsIgnoreCase(checksum))) {
          return Optional.of(part.text());
        }
      } catch (IOException | EngineException e) {
        tenure.requireGoing();
        replica.log(Level.DEBUG, "detached/%s is unusable: %s", part, e);
      }
    }
    return Optional.empty();
  }

  /** Chooses among directories with one name and the same bytes, which hold different inserts. */
  private String ofSameOrigin(String directory, PartName attached) throws IOException {
    Map<String, DetachedNotes.Copy> equal =
        replica
            .registry()
            .notes()
            .equalByOrigin(
                new DetachedNotes.Copy(PartName.parse(directory), "detached/" + directory));
    return equal.entrySet().stream()
        .filter(one -> equal.size() > 1 && AttachedBlocks.isFrom(tenure, one.getKey(), attached))
        .findFirst()
        .flatMap(one -> one.getValue().name())
        .map(DetachedName::text)
        .orElse(directory);
  }

  /** Whether a detached part is one of a shared table's, which leaves when the list says so. */
  private boolean isListed(PartName detached) {
    return replica.shared().isPresent()
        && !SharedHolds.held(tenure, List.of(detached), true).isEmpty();
  }

  private boolean attach(QueueEntry entry, String twin) throws IOException {
    if (replica.local().history().version() > 0) {
      return false; // which version the part was attached as, only its files elsewhere tell
    }
    PartName part = entry.produces().get(0);
    Disk disk = replica.local().directory();
    String directory = replica.registry().temporary("tmp_attach", part);
    try {
      SecondNames.ofDirectory(disk, "detached/" + twin, directory);
      replica.local().history().stamp(disk.within(directory));
      commit(
          entry,
          List.of(new Downloads.Received(directory, part, PartHeader.of(disk.within(directory)))));
      return true;
    } finally {
      replica.registry().deleteTemporary(directory);
    }
  }

  /** Brings the one part of an entry; false if no active replica has it. */
  boolean fetch(QueueEntry entry) throws IOException {
    Optional<Downloads.Received> received = download(entry, entry.produces().get(0));
    if (received.isPresent()) {
      try {
        commit(entry, List.of(received.get()));
      } catch (EngineException e) {
        if (replica.shared().isPresent() && MissingObject.caused(e)) {
          for (ListedPart held : SharedHolds.held(tenure, List.of(received.get().part()), false)) {
            replica.shared().get().noteLoss(held, e);
          }
        }
        throw e;
      } finally {
        replica.registry().deleteTemporary(received.get().directory());
      }
    }
    return received.isPresent();
  }

  /** Brings the files of a part, or of one that covers it; empty if no active replica has any. */
  Optional<Downloads.Received> download(QueueEntry entry, PartName part) throws IOException {
    if (replica.stopped().contains(Activity.FETCHES)) {
      throw replica.error(
          ErrorCode.NO_REPLICA_HAS_PART,
          "part %s has to be fetched, but fetches are stopped; run SYSTEM START FETCHES",
          part);
    }
    if (replica.shared().isPresent()) {
      return unpackShared(entry, part);
    }
    Optional<Downloads.Offer> offer = find(part);
    if (offer.isEmpty()) {
      return Optional.empty();
    }
    widen(entry, part, offer.get().part());
    try {
      return Optional.of(downloads.fetch(offer.get(), false, () -> requireWanted(entry)));
    } catch (IOException | EngineException e) {
      others = List.of();
      throw e;
    }
  }

  /** Takes the metadata of a shared part, which needs no other replica. */
  private Optional<Downloads.Received> unpackShared(QueueEntry entry, PartName part)
      throws IOException {
    if (others.isEmpty()) {
      others = tenure.others();
    }
    Optional<ListedPart> found =
        replica.holds().take(tenure, part, others, cover -> widenShared(entry, part, cover));
    if (found.isEmpty()) {
      return Optional.empty();
    }
    Disk disk = replica.local().directory();
    String directory = replica.holds().unpack(replica, found.get());
    try {
      return Optional.of(
          new Downloads.Received(
              directory, found.get().part(), PartHeader.of(disk.within(directory))));
    } catch (IOException | RuntimeException e) {
      replica.registry().deleteTemporary(directory);
      replica.shared().orElseThrow().noteLoss(found.get(), e);
      throw e;
    }
  }

  private void widenShared(QueueEntry entry, PartName part, PartName cover) {
    if (!cover.equals(part)) {
      others = List.of();
      pullUnlessAwaited(cover);
      widen(entry, part, cover);
    }
  }

  /** What was dropped before a covering part was made is to be dropped here first. */
  private void pullUnlessAwaited(PartName cover) {
    if (!tenure.queue().awaits(cover)) {
      tenure.log().pull();
    }
  }

  private void widen(QueueEntry entry, PartName part, PartName found) {
    if (!found.equals(part)) {
      if (!tenure.queue().widen(entry, found)) {

        throw replica.error(
            ErrorCode.PART_IS_TEMPORARILY_LOCKED,
            "part %s is available only within the larger part %s, on which another entry of"
                + " the replication queue is working; the fetch is retried automatically",
            part,
            found);
      }
      replica.hit(Probe.FETCHED_COVERING_PART);
    }
  }

  /** Throws if an entry that runs should stop. */
  void requireWanted(QueueEntry entry) {
    tenure.requireGoing();
    if (entry.cancelled()) {
      throw replica.error(
          ErrorCode.ABORTED,
          "the replication queue entry %s was cancelled while it ran;"
              + " system.replication_queue shows whether it is retried",
          entry);
    }
  }

  private Optional<Downloads.Offer> find(PartName part) {
    Coordinator session = tenure.session();
    List<Peer> guessed = downloads.best(others);
    Optional<Downloads.Offer> offer = Downloads.offer(session, guessed, wanted(part));
    if (offer.isPresent()) {
      return offer;
    }
    List<Peer> all = tenure.others();
    others = all;
    List<Peer> peers = downloads.best(all);
    Set<PartName> covers =
        new TreeSet<>(
            Comparator.comparingLong(VirtualParts::blocks)
                .thenComparing(Comparator.naturalOrder()));
    Peer.parts(session, peers)
        .values()
        .forEach(parts -> parts.stream().filter(there -> there.covers(part)).forEach(covers::add));
    // The widest that spares fetching its pieces; the narrowest if there is none of that sort.
    Optional<PartName> chosen =
        covers.stream().reduce((narrow, wide) -> mostlyHere(wide) ? narrow : wide);
    chosen.filter(cover -> !cover.equals(part)).ifPresent(this::pullUnlessAwaited);
    return chosen.flatMap(name -> Downloads.offer(session, peers, name));
  }

  /** A part itself, or the result of a queued merge if that spares most of its sources. */
  PartName wanted(PartName part) {
    PartName future = tenure.queue().future(part);
    return future.equals(part) || mostlyHere(future) ? part : future;
  }

  /** The replica that the next fetch would ask first, if the replicas have been read. */
  Optional<Peer> likelySource() {
    return downloads.best(others).stream().findFirst();
  }

  private boolean mostlyHere(PartName cover) {
    return 2
            * PartRegistry.within(replica.parts().activeIn(cover.partition()), cover).stream()
                .mapToLong(VirtualParts::blocks)
                .sum()
        >= VirtualParts.blocks(cover);
  }

  /** Makes parts that have come the replica's, together with dropping what the entry drops. */
  void commit(QueueEntry entry, List<Downloads.Received> parts) throws IOException {
    commit(entry, parts, creation -> register(entry, creation));
  }

  /** The same; false if {@code registration}, which creates their znodes, has refused them. */
  boolean commit(QueueEntry entry, List<Downloads.Received> parts, Predicate<List<Op>> registration)
      throws IOException {
    if (!parts.isEmpty() && replica.transactions().isPresent()) {
      replica.transactions().get().requireRecorded();
    }
    List<PartRegistry.Placed> placed = new ArrayList<>();
    Runnable published = () -> {};
    try {
      List<Op> ops = new ArrayList<>();
      for (Downloads.Received part : parts) {
        if (replica.parts().covering(part.part()).isEmpty()) {
          schema.require(
              MetadataVersionFile.of(replica.local().directory().within(part.directory())));
          placed.add(replica.registry().place(tenure, part.directory(), part.part()));
          ops.addAll(PartRegistry.creation(replica, part.part(), part.header()));
        }
      }
      boolean counted =
          mayCountInQuorum(entry) || placed.stream().anyMatch(one -> coversQuorum(one.name()));
      if (counted) {
        published =
            replica
                .local()
                .announceParts(
                    TransactionFollower.shownTogether(replica),
                    replica.services().scheduler().signal());
      }
      boolean registered = placed.isEmpty() || registration.test(ops);
      if (registered) {
        replica.registry().accept(placed, entry.drops());
        if (counted) {
          TransactionFollower.showAtOnce(replica);
        }
        published.run();
        for (PartRegistry.Placed one : placed) {
          replica
              .parts()
              .part(one.name())
              .flatMap(Part::loaded)
              .ifPresent(
                  loaded ->
                      replica
                          .shard()
                          .learn(
                              tenure,
                              one.name(),
                              loaded,
                              entry.action() instanceof Action.MergeParts));
        }
        for (Downloads.Received part : parts) {
          if (part.ownFiles() && placed.stream().anyMatch(one -> one.name().equals(part.part()))) {
            replica.local().fetchedWhole(part.part());
          }
        }
      }
      return registered;
    } catch (IOException | RuntimeException e) {
      replica.local().fetchFailed();
      throw e;
    } finally {
      published.run();
      replica.registry().abandon(tenure, placed);
    }
  }

  /** An entry that this replica has made for itself does not tell the quorum. */
  private static boolean mayCountInQuorum(QueueEntry entry) {
    return entry.gets() && (entry.entry().quorum() > 0 || entry.entry().sourceReplica().isEmpty());
  }

  /** The parts of producers and transactions may be merged while they wait for their quorum. */
  private boolean coversQuorum(PartName part) {
    return VirtualParts.blocks(part) > 1
        && tenure.queue().openIn(part.partition()).stream()
            .anyMatch(other -> mayCountInQuorum(other) && part.covers(other.produces().get(0)));
  }

  /** False if the part does not count, as its quorum has failed. */
  private boolean register(QueueEntry entry, List<Op> creation) {
    if (!mayCountInQuorum(entry)) {
      tenure.commit(creation);
      return true;
    }
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      List<Op> ops = Quorums.read(tenure).joining(entry.produces().get(0), replica.name());
      ops.addAll(creation);
      if (!(tenure.multi(ops) instanceof Refused refused)) {
        return true;
      }
      if (refused.index() == 0) {
        return false;
      }
    }
    throw Znodes.overtaken("count " + replica + " in a quorum");
  }
}
