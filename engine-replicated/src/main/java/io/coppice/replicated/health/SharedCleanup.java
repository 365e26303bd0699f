package io.coppice.replicated.health;

import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectStore;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.SharedHolds;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.SharedState;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.shared.BucketMarker;
import io.coppice.replicated.shared.DroppedObjects;
import io.coppice.replicated.shared.Leases;
import io.coppice.replicated.shared.ListCopies;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.ListedPart.State;
import io.coppice.replicated.shared.ManifestKeys;
import io.coppice.replicated.shared.ObjectKeys;
import io.coppice.replicated.shared.PartList;
import io.coppice.replicated.shared.SharedLosses;
import io.coppice.replicated.shared.SharedPaths;
import io.coppice.replicated.shared.SharedUploads;
import io.coppice.replicated.shared.Sweep;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * Deletes the objects of a shared table that nothing needs. Every replica does. The order of the
 * reads makes it safe, and {@code .ci/models/shared-storage.pml} checks that order. Thread-safe.
 */
public final class SharedCleanup {
  /** The wait for a sweep after a start, since a crash leaves objects, and after a failed one. */
  private static final Duration EARLY_SWEEP = Duration.ofMinutes(10);

  /**
   * After this time deletions go on without a new copy of the list, since a full store needs them.
   */
  private static final Duration COPY_TIMEOUT = Duration.ofMinutes(10);

  private static final int BATCH_PARTS = 100;

  private final Replica replica;
  private final SharedParts shared;
  private final SharedPaths paths;
  private final ObjectStore store;

  // These belong to the duty of the present epoch.
  private volatile long sweptNanos;
  private volatile boolean swept;
  private volatile boolean comparedWithCopy;
  private volatile long settledZxid;
  private volatile long copiedVersion;
  private volatile OptionalLong copyFailedNanos = OptionalLong.empty();

  /** A set of ids, which are mostly consecutive. */
  private static final class Ids {
    private static final int PAGE_BITS = 12;
    private final Map<Long, BitSet> pages = new HashMap<>();

    void add(long id) {
      pages.computeIfAbsent(id >>> PAGE_BITS, page -> new BitSet()).set(offset(id));
    }

    boolean contains(long id) {
      BitSet page = pages.get(id >>> PAGE_BITS);
      return page != null && page.get(offset(id));
    }

    void remove(long id) {
      pages.computeIfPresent(
          id >>> PAGE_BITS,
          (number, page) -> {
            page.clear(offset(id));
            return page.isEmpty() ? null : page;
          });
    }

    boolean isEmpty() {
      return pages.isEmpty();
    }

    private static int offset(long id) {
      return (int) (id & ((1 << PAGE_BITS) - 1));
    }
  }

  public SharedCleanup(Replica replica, SharedParts shared) {
    this.replica = replica;
    this.shared = shared;
    this.paths = replica.paths().shared();
    this.store = shared.uploads().store();
    this.sweptNanos = replica.time().monotonicNanos();
  }

  /** The work of an epoch, for the caller to wake. It waits for the store, as a fetch does. */
  public Duty duty(Tenure tenure) {
    settledZxid = -1;
    copiedVersion = -1;
    comparedWithCopy = false;
    copyFailedNanos = OptionalLong.empty();
    return tenure.duty("delete unused objects", Lane.FETCH, () -> run(tenure));
  }

  private void run(Tenure tenure) throws IOException {
    // A table that nobody changes costs two small reads.
    Znode parts = tenure.require(Read.data(paths.parts()));
    long changedZxid = parts.childrenZxid();
    boolean settled = changedZxid == settledZxid;
    if (!settled) {
      replica.holds().mirrorDetached(tenure);
    }
    if (replica.stopped().contains(Activity.CLEANUP)) {
      return;
    }
    shared.requireSameBucket(tenure); // elsewhere every manifest would look lost
    shared.uploads().deleteDiscarded();
    if (!trustsList(tenure)) {
      return;
    }
    PartList list = settled ? PartList.EMPTY : SharedParts.list(tenure);
    // After the list, so that the copy's active parts include none that is collected now.
    Znode later = settled ? parts : tenure.require(Read.data(paths.parts()));
    if (SharedState.version(later.childrenVersion(), replica.local().history().version())
        > copiedVersion) {
      copyList(tenure);
    }
    if (!settled) {
      SharedHolds.release(tenure, list);
      collect(tenure, list);
      settledZxid = list.in(State.RETIRED).isEmpty() ? changedZxid : -1;
    }
    long periodNanos = replica.settings().time(ReplicaSettings.SWEEP_PERIOD).toNanos();
    long now = replica.time().monotonicNanos();
    if (now - sweptNanos >= (swept ? periodNanos : Math.min(periodNanos, EARLY_SWEEP.toNanos()))) {
      sweptNanos = now;
      swept = false;
      sweep(tenure);
      DroppedObjects.delete(tenure.session(), paths, store);
      swept = true;
    }
  }

  private boolean acceptsOlderList() {
    return replica.settings().flag(ReplicaSettings.ACCEPT_OLDER_LIST);
  }

  /** See {@link OlderList}. ZooKeeper can be set back only between two epochs. */
  private boolean trustsList(Tenure tenure) throws IOException {
    ObjectKeys keys = shared.writer().keys();
    shared.olderList(tenure.session().get(OlderList.path(replica)).map(Znode::text));
    if (!comparedWithCopy) {
      noteNewer(tenure, OlderList.inCopy(tenure, store, keys));
      comparedWithCopy = true;
    }
    if (shared.olderList().isPresent() && acceptsOlderList()) {
      requireSameTable(tenure);
      ListCopies.delete(store, keys); // they would hide the next ones, whose versions are lower
      copyList(tenure);
      sweep(tenure);
      tenure.multi(List.of(Op.delete(OlderList.path(replica))));
      shared.olderList(Optional.empty());
    }
    return shared.olderList().isEmpty();
  }

  private boolean noteNewer(Tenure tenure, Optional<PartName> part) {
    if (part.isPresent()) {
      requireSameTable(tenure);
      OlderList.note(replica, tenure.session(), "the bucket has the later part " + part.get());
    }
    return part.isPresent();
  }

  /** Saves the part list in the bucket. */
  private void copyList(Tenure tenure) throws IOException {
    SharedState state = SharedState.read(tenure.session(), replica.paths());
    SharedUploads.Writer writer = shared.writer();
    if (!state.keys().equals(writer.keys())) {
      return; // a later table has the path
    }
    try {
      ListCopies.save(store, writer, state.version(), state.bytes());
      copiedVersion = state.version();
      copyFailedNanos = OptionalLong.empty();
    } catch (EngineException e) {
      long now = replica.time().monotonicNanos();
      copyFailedNanos = OptionalLong.of(copyFailedNanos.orElse(now));
      if (e.code() != ErrorCode.S3_ERROR
          || store.trouble().isPresent()
          || now - copyFailedNanos.getAsLong() < COPY_TIMEOUT.toNanos()) {
        throw e;
      }
      replica.log(Level.WARNING, "the bucket's copy of the part list is old: %s", e.getMessage());
    }
  }

  /** The names of all holds, by their replicas. */
  static Map<String, Set<String>> holdsByReplica(Tenure tenure) {
    TablePaths paths = tenure.paths();
    List<String> replicas = tenure.require(Read.children(paths.replicas())).children();
    List<Optional<Znode>> nodes =
        tenure
            .session()
            .read(
                replicas.stream().map(name -> Read.children(paths.replica(name).holds())).toList());
    Map<String, Set<String>> holds = new TreeMap<>();
    for (int i = 0; i < replicas.size(); i++) {
      holds.put(replicas.get(i), Set.copyOf(Znodes.names(nodes.get(i))));
    }
    return holds;
  }

  /** The retired parts of a list that no hold and no lease keeps. */
  private List<ListedPart> unused(Tenure tenure, PartList list) {
    List<ListedPart> retired = list.in(State.RETIRED);
    if (retired.isEmpty()) {
      return retired;
    }
    Coordinator session = tenure.session();
    Set<String> holds = new HashSet<>();
    holdsByReplica(tenure).values().forEach(holds::addAll);
    List<ListedPart> free =
        retired.stream()
            .filter(one -> SharedHolds.names(one.part()).noneMatch(holds::contains))
            .toList();
    long leasedZxid = Leases.oldestZxid(session, paths);
    if (leasedZxid == Long.MAX_VALUE) {
      return free;
    }
    Map<String, Znode> nodes =
        Znodes.data(session, paths.parts(), free.stream().map(ListedPart::node).toList());
    return free.stream()
        .filter(one -> nodes.containsKey(one.node()))
        .filter(one -> nodes.get(one.node()).createdZxid() < leasedZxid)
        .toList();
  }

  /** Deletes unused parts, apart from the objects that another part of their family has. */
  private void collect(Tenure tenure, PartList list) throws IOException {
    Set<ListedPart> unused = Set.copyOf(unused(tenure, list));
    if (unused.isEmpty()) {
      return;
    }
    requireSameTable(tenure);
    Map<Long, List<ListedPart>> families =
        list.all().stream()
            .collect(Collectors.groupingBy(ListedPart::family, TreeMap::new, Collectors.toList()));
    List<ListedPart> batch = new ArrayList<>();
    for (List<ListedPart> family : families.values()) {
      if (family.stream().anyMatch(unused::contains)) {
        batch.addAll(family);
      }
      if (batch.size() >= BATCH_PARTS) {
        collect(tenure, batch, unused);
        batch.clear();
      }
    }
    collect(tenure, batch, unused);
  }

  /**
   * Deletes the unused parts of whole families. Without the manifest of a part that stays, nothing
   * of its family is deleted. The objects of an unused part without one are left to a sweep.
   */
  private void collect(Tenure tenure, List<ListedPart> families, Set<ListedPart> unused)
      throws IOException {
    tenure.requireGoing();
    ObjectKeys own = shared.writer().keys();
    Map<ListedPart, List<String>> going = new LinkedHashMap<>();
    Set<String> kept = new HashSet<>();
    Set<Long> unknown = new HashSet<>();
    ManifestKeys.read(
        store,
        own,
        families,
        (part, keys) -> {
          if (unused.contains(part)) {
            going.put(part, keys.orElse(List.of()));
          } else {
            keys.ifPresentOrElse(kept::addAll, () -> unknown.add(part.family()));
          }
        });
    going.keySet().removeIf(part -> unknown.contains(part.family()));
    Set<String> garbage = new TreeSet<>();
    going.values().forEach(garbage::addAll);
    if (garbage.removeAll(kept)) {
      replica.hit(Probe.SHARED_OBJECT_INHERITED);
    }
    garbage.removeIf(key -> own.id(key).isEmpty());
    if (!garbage.isEmpty()) {
      store.delete(garbage);
    }
    if (!going.isEmpty()) {
      // A manifest goes after its entry, so that another replica can finish this work.
      List<ListedPart> parts = List.copyOf(going.keySet());
      Znodes.each(tenure.session(), parts.stream().map(one -> Op.delete(paths.part(one))).toList());
      store.delete(parts.stream().map(one -> own.key(one.manifest())).toList());
      replica.hit(Probe.SHARED_PART_DELETED);
    }
  }

  /** Throws unless the znodes that were read are this table's, and no later one's at its path. */
  private void requireSameTable(Tenure tenure) {
    tenure.commit(List.of(Op.check(paths.writer(shared.writer().number()), Op.ANY)));
  }

  /**
   * Deletes the objects that no entry has and no writer can publish: crashes leave them. It also
   * notes the objects that the bucket has lost.
   */
  private void sweep(Tenure tenure) throws IOException {
    closeWritersOfDroppedReplicas(tenure);
    ObjectKeys keys = shared.writer().keys();
    int own = shared.writer().number();
    LongPredicate publishable = shared.uploads().publishable();
    Znode writers = tenure.require(Read.children(paths.writers()));
    Ids unseen = new Ids();
    Ids listed = listedIds(tenure, keys, unseen);
    OptionalLong marker =
        BucketMarker.key(tenure.session(), paths).map(keys::id).orElse(OptionalLong.empty());
    marker.ifPresent(listed::add);
    marker.ifPresent(unseen::add);
    requireSameTable(tenure);
    Set<String> open = Set.copyOf(writers.children());
    LongPredicate orphan =
        id -> {
          int writer = ObjectKeys.writer(id);
          boolean pending =
              writer == own
                  ? publishable.test(id)
                  : writer > writers.version() || open.contains(Integer.toString(writer));
          return !pending && !listed.contains(id);
        };
    if (!acceptsOlderList()
        && noteNewer(tenure, OlderList.amongOrphans(tenure, store, keys, orphan))) {
      return;
    }
    long count =
        Sweep.delete(
            store,
            keys,
            id -> {
              unseen.remove(id);
              return orphan.test(id);
            });
    if (count > 0) {
      replica.hit(Probe.SHARED_ORPHAN_DELETED);
      replica.log(Level.INFO, "deleted %d objects that no part has", count);
    }
    if (!unseen.isEmpty()) {
      noteLosses(tenure, keys, unseen);
    }
    if (marker.stream().anyMatch(unseen::contains)) {
      shared.checkBucket(tenure);
    }
  }

  /** An object that the listing lacks may belong to a part that was collected meanwhile. */
  private void noteLosses(Tenure tenure, ObjectKeys keys, Ids unseen) throws IOException {
    ManifestKeys.read(
        store,
        keys,
        SharedParts.list(tenure).all().stream()
            .filter(one -> one.state() != State.RETIRED)
            .toList(),
        (part, objects) ->
            objects.orElse(List.of()).stream()
                .filter(key -> keys.id(key).stream().anyMatch(unseen::contains))
                .forEach(
                    key ->
                        shared.losses().add(new SharedLosses.Loss(key, Optional.of(part), false))));
  }

  private void closeWritersOfDroppedReplicas(Tenure tenure) {
    List<Op> closings = new ArrayList<>();
    Znodes.data(tenure.session(), paths.writers())
        .forEach(
            (number, writer) -> {
              if (tenure.session().get(replica.paths().replica(writer.text()).host()).isEmpty()) {
                closings.add(Op.delete(paths.writers() + "/" + number));
              }
            });
    tenure.pieces(closings).forEach(tenure::multi); // refused if another replica was faster
  }

  /**
   * The objects of all entries of one listing. A manifest that is deleted meanwhile may have passed
   * objects on to a newer entry, so the list is read again then.
   *
   * @param needed gets the objects of the active and detached parts
   */
  private Ids listedIds(Tenure tenure, ObjectKeys keys, Ids needed) throws IOException {
    Ids ids = new Ids();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      tenure.requireGoing();
      List<ListedPart> missing = new ArrayList<>();
      ManifestKeys.read(
          store,
          keys,
          SharedParts.list(tenure).all().stream()
              .filter(part -> !ids.contains(part.manifest()))
              .toList(),
          (part, objects) -> {
            tenure.requireGoing();
            if (objects.isEmpty()) {
              missing.add(part);
            } else {
              objects.get().forEach(key -> keys.id(key).ifPresent(ids::add));
              ids.add(part.manifest());
              if (part.state() != State.RETIRED) {
                objects.get().forEach(key -> keys.id(key).ifPresent(needed::add));
              }
            }
          });
      if (missing.isEmpty()) {
        return ids;
      }
      Set<String> still =
          Znodes.data(
                  tenure.session(), paths.parts(), missing.stream().map(ListedPart::node).toList())
              .keySet();
      missing.removeIf(part -> !still.contains(part.node()));
      for (ListedPart part : missing) {
        if (part.state() != State.RETIRED) {
          shared
              .losses()
              .add(new SharedLosses.Loss(keys.key(part.manifest()), Optional.of(part), true));
        }
      }
      if (!missing.isEmpty()) {
        throw replica.error(
            ErrorCode.CORRUPTED_DATA,
            "%s, so the cleanup of unused objects in the bucket is suspended; restore the"
                + " manifest, or see"
                + " docs/operations/troubleshooting.md#an-object-is-missing-from-a-bucket",
            shared.describeLoss(missing.get(0)));
      }
    }
    throw Znodes.overtaken("list the objects of " + replica);
  }
}
