package io.coppice.replicated.replica;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.set.PartState;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps a replica's parts and their znodes in step. A part gets its name on the disk, then its
 * znode, then is read; it ceases to be read, loses its znode, then its files. Thread-safe.
 */
public final class PartRegistry {
  /** In a dropped part that a scan still reads: after a crash it is no part that ZooKeeper lost. */
  public static final String DROPPED_MARK = PartSet.DROPPED_MARK;

  /**
   * The mark's text if a statement has dropped the rows. That of a part which is only set aside is
   * empty.
   */
  public static final String ROWS_DROPPED = "format version: 1\nrows dropped\n";

  /** Before the name of a part whose znode may tell of the files that it had before. */
  private static final String REWRITING = "rewriting_";

  private final LocalTable local;
  private final DetachedNotes notes;
  private final Optional<SharedParts> shared;
  private final Optional<SharedHolds> holds;
  private final NavigableSet<PartName> registered = new ConcurrentSkipListSet<>();
  private final Map<PartName, Placed> undecided = new ConcurrentSkipListMap<>();
  private final AtomicLong directories = new AtomicLong();
  private final AtomicLong restores = new AtomicLong();
  private volatile boolean known;

  /** The replacements that have ended and still have their files, by range. */
  private final Map<PartName, Replacement> replaced = new TreeMap<>();

  PartRegistry(LocalTable local, Scheduler scheduler) {
    this.local = local;
    this.notes = new DetachedNotes(local);
    this.shared = local.uploads().map(uploads -> new SharedParts(local, uploads));
    this.holds =
        shared.map(parts -> new SharedHolds(parts, new Turn(scheduler, "list detached parts")));
    local.parts().keep(name -> !known || registered.contains(name));
  }

  /** A part that lies under its name, and waits for the coordinator's word. */
  public final class Placed {
    private final Part part;
    private final String from;
    private final Optional<SharedParts.Offer> offer;
    private volatile Optional<Boolean> committed = Optional.empty();

    private Placed(Part part, String from, Optional<SharedParts.Offer> offer) {
      this.offer = offer;
      this.part = part;
      this.from = from;
    }

    public PartName name() {
      return part.name();
    }

    /**
     * Whether it counts; empty until that is known, at the latest when the next tenure begins.
     * After a restore it stays empty.
     */
    public Optional<Boolean> committed() {
      return committed;
    }

    /** The operations that add it to a shared table; they go into the transaction of its znode. */
    public List<Op> publication() {
      return offer.map(SharedParts.Offer::ops).orElse(List.of());
    }

    /** Has its files where they came from as well, for another attempt. */
    public void keepCopy() throws IOException {
      SecondNames.ofDirectory(local.directory(), name().text(), from);
    }
  }

  Optional<SharedParts> shared() {
    return shared;
  }

  /** What is known of the parts in {@code detached/}. */
  public DetachedNotes notes() {
    return notes;
  }

  Optional<SharedHolds> holds() {
    return holds;
  }

  /** A name for a directory that nobody else uses, and that the next start deletes. */
  public String temporary(String kind, PartName part) {
    return kind + "_" + directories.incrementAndGet() + "_" + part.text();
  }

  /**
   * Gives the part in a directory its name. The caller then accepts or rejects it, if it can tell.
   */
  public Placed place(Tenure tenure, String directory, PartName name) throws IOException {
    return place(tenure, directory, name, Optional.empty());
  }

  /**
   * As {@link #place}, for a part that no other replica has; see {@link Placed#publication}.
   *
   * @param sources the entries of a shared table that it replaces
   */
  public Placed placeNew(Tenure tenure, String directory, PartName name, List<ListedPart> sources)
      throws IOException {
    return placeNew(tenure, directory, name, sources, Optional.empty());
  }

  /** The same, for a part whose transaction may drop a range. */
  public Placed placeNew(
      Tenure tenure,
      String directory,
      PartName name,
      List<ListedPart> sources,
      Optional<PartName> dropped)
      throws IOException {
    if (shared.isEmpty()) {
      return place(tenure, directory, name);
    }
    SharedParts.Offer offer = shared.get().offer(tenure, directory, name, sources, dropped);
    try {
      return place(tenure, directory, name, Optional.of(offer));
    } catch (IOException | RuntimeException e) {
      offer.decide(false);
      throw e;
    }
  }

  private Placed place(
      Tenure tenure, String directory, PartName name, Optional<SharedParts.Offer> offer)
      throws IOException {
    if (registered.contains(name) || local.parts().part(name).isPresent()) {
      if (local.parts().covering(name).isEmpty() && !undecided.containsKey(name)) {
        forget(tenure, List.of(name)); // what is left of an earlier attempt
      }
    }
    Placed placed = new Placed(local.parts().prepare(directory, name), directory, offer);
    undecided.put(name, placed);
    return placed;
  }

  /** What makes the znodes of a part. */
  public static List<Op> creation(Replica replica, PartName part, PartHeader header) {
    String path = replica.own().part(part);
    return replica.settings().classic()
        ? List.of(
            Op.create(path, ""),
            Op.create(path + "/columns", header.columnsBytes()),
            Op.create(path + "/checksums", header.checksumsBytes()))
        : List.of(Op.create(path, header.bytes()));
  }

  /**
   * Notes durably that parts are about to be placed instead of a range.
   *
   * @return what to run when they are accepted or abandoned
   */
  public Runnable beginReplacement(Optional<PartName> range, List<PartName> parts)
      throws IOException {
    if (range.isEmpty()) {
      return () -> {};
    }
    List<Part> active = local.parts().activeIn(range.get().partition());
    Replacement replacement = new Replacement(range.get(), within(active, range.get()), parts);
    if (replacement.oldParts().isEmpty() || replacement.newParts().isEmpty()) {
      return () -> {};
    }
    synchronized (replaced) {
      replaced.remove(range.get());
    }
    replacement.write(local.directory());
    return () -> endReplacements(List.of(replacement));
  }

  /** Deletes the files of these and earlier replacements, as far as they are needless. */
  private void endReplacements(List<Replacement> ended) {
    synchronized (replaced) {
      ended.forEach(one -> replaced.put(one.range(), one));
      deleteNeedlessNotes();
      for (Replacement one : List.copyOf(replaced.values())) {
        if (!one.isCommitted() && one.newParts().stream().anyMatch(registered::contains)) {
          noteCommit(one.asCommitted());
        }
      }
    }
  }

  /** Deletes the file of each ended replacement whose old or new parts are gone. */
  public void deleteNeedlessNotes() {
    synchronized (replaced) {
      for (Replacement one : List.copyOf(replaced.values())) {
        if (!one.isMixed(local.parts())) {
          deleteTemporary(one.file());
          replaced.remove(one.range());
        }
      }
    }
  }

  /** The old parts can only be deleted with ZooKeeper. A start without it must not show them. */
  private void noteCommit(Replacement committed) {
    try {
      committed.write(local.directory());
      replaced.put(committed.range(), committed);
    } catch (IOException | EngineException e) {
      System.getLogger(PartRegistry.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "can''t write {0}: {1}",
              committed.file(),
              e.getMessage());
    }
  }

  /** Shows the new parts of each committed replacement, and the old ones of any other. */
  private void decideReplacements() throws IOException {
    List<Replacement> found = Replacement.read(local.directory());
    List<Replacement> committed = new ArrayList<>();
    Set<PartName> uncounted = Replacement.marked(local.directory(), local.parts());
    for (Replacement one : found) {
      if (one.newParts().stream().anyMatch(registered::contains)) {
        committed.add(one);
      }
      // A ZooKeeper that was restored from a copy may lack a commit that the file has.
      if (!committed.contains(one) && !one.isCommitted()) {
        uncounted.addAll(one.newParts());
      } else if (one.newParts().stream().anyMatch(local.parts()::isActive)) {
        uncounted.addAll(one.dropped(local.parts()));
      }
    }
    local.conceal(uncounted);
    for (Replacement one : committed) {
      accept(
          one.newParts().stream().filter(undecided::containsKey).map(undecided::get).toList(),
          Optional.of(one.range()));
    }
    endReplacements(found);
  }

  /** Says that all active parts have their znodes, at the beginning of a tenure. */
  public void recovered() throws IOException {
    // An older ZooKeeper can bring a dropped part back.
    for (PartName part : Replacement.marked(local.directory(), local.parts())) {
      deleteTemporary(part + "/" + DROPPED_MARK);
    }
    local.conceal(Set.of());
    endReplacements(List.of());
  }

  /** Parts have their znodes: they are read from now on, and those in a range no more, at once. */
  public synchronized void accept(List<Placed> parts, Optional<PartName> dropped) {
    List<Part> fresh = new ArrayList<>();
    for (Placed placed : parts) {
      registered.add(placed.name());
      if (local.parts().covering(placed.name()).isPresent()) {
        local.parts().rollback(placed.part); // what was made of it elsewhere came faster
      } else {
        fresh.add(placed.part);
      }
    }
    try {
      local
          .parts()
          .replace(
              fresh,
              dropped
                  .map(range -> within(local.parts().activeIn(range.partition()), range))
                  .orElse(List.of()));
    } finally {
      parts.forEach(placed -> decide(placed, true));
    }
  }

  /** Parts have no znodes and will get none: their files go. */
  public void reject(List<Placed> parts) throws IOException {
    for (Placed placed : parts) {
      local.parts().rollback(placed.part);
      decide(placed, false);
    }
    if (!parts.isEmpty()) {
      local.deleteUnused();
    }
  }

  /**
   * Rejects those of some parts that were not accepted. If the tenure has ended they may have been
   * committed, and are left to the next.
   */
  public void abandon(Tenure tenure, List<Placed> parts) throws IOException {
    if (!tenure.ended()) {
      try {
        reject(parts.stream().filter(placed -> placed.committed.isEmpty()).toList());
      } catch (IOException e) {
        logLeft("rejected parts", e); // the cleaner tries again
      }
    }
  }

  /**
   * Deletes a temporary directory. A failure is only logged, so that it hides neither a commit nor
   * an earlier error. The next start deletes what is left.
   */
  public void deleteTemporary(String directory) {
    try {
      local.directory().deleteRecursively(directory);
    } catch (IOException e) {
      logLeft(directory, e);
    }
  }

  private static void logLeft(String what, IOException reason) {
    System.getLogger(PartRegistry.class.getName())
        .log(
            System.Logger.Level.WARNING,
            "can''t delete {0}: {1}",
            what,
            IoFailures.describe(reason));
  }

  /**
   * Notes a restore, and gives up the parts in doubt, whose outcome was lost with the znodes.
   * Another replica may restore their rows, so their inserts stay in doubt and the objects of a
   * shared table are kept.
   */
  public void noteRestore() throws IOException {
    restores.incrementAndGet();
    for (Placed placed : List.copyOf(undecided.values())) {
      local.parts().rollback(placed.part);
      placed.offer.ifPresent(offer -> offer.decide(true));
      undecided.remove(placed.name());
    }
  }

  /** Grows with each restore. A part's name from before it may then stand for other rows. */
  public long restoreCount() {
    return restores.get();
  }

  /** Whether a part waits for the answer to its commit. */
  public boolean hasUndecided() {
    return !undecided.isEmpty();
  }

  private void decide(Placed placed, boolean committed) {
    placed.offer.ifPresent(offer -> offer.decide(committed));
    undecided.remove(placed.name());
    placed.committed = Optional.of(committed);
  }

  /** The names of those parts that a range holds. */
  public static List<PartName> within(List<Part> parts, PartName range) {
    return parts.stream().map(Part::name).filter(name -> VirtualParts.holds(range, name)).toList();
  }

  /** Reads which parts have znodes, and decides on those in doubt. At the beginning of a tenure. */
  public void load(Tenure tenure) throws IOException {
    Replica replica = tenure.replica();
    Set<PartName> there =
        new HashSet<>(
            Replica.partNames(tenure.require(Read.children(replica.own().parts())).children()));
    registered.addAll(there);
    registered.retainAll(there);
    decideReplacements();
    for (Placed placed : List.copyOf(undecided.values())) {
      if (there.contains(placed.name())) {
        replica.hit(Probe.IN_DOUBT_COMMITTED);
        accept(List.of(placed), Optional.empty());
      } else {
        replica.hit(Probe.IN_DOUBT_NOT_COMMITTED);
        reject(List.of(placed));
      }
    }
  }

  /**
   * Disk and znodes were found to be of one replica: old parts without znodes may go from now on.
   */
  public void trust() {
    known = true;
  }

  /** Whether a part that is not active still has its znode. */
  public boolean hasOutdated() {
    return registered.size() > local.parts().active().size();
  }

  /** The parts that have znodes, in order. */
  public NavigableSet<PartName> registered() {
    return new TreeSet<>(registered);
  }

  /**
   * Deletes znodes, then files, of parts that are not active. If active parts cover them all, their
   * files are left to the table's own cleaning: no start takes them for rows, and there may be
   * thousands, which neither the end nor the beginning of a tenure should wait for.
   */
  public void forget(Tenure tenure, Collection<PartName> parts) throws IOException {
    forget(tenure, parts, false);
  }

  private void forget(Tenure tenure, Collection<PartName> parts, boolean dropped)
      throws IOException {
    List<String> paths =
        parts.stream().filter(registered::contains).map(tenure.replica().own()::part).toList();
    // Only the form of 18.16 has children, so the first attempt does not look for any.
    boolean deleted =
        !tenure.replica().settings().classic()
            && commit(tenure, paths.stream().map(Op::delete).toList());
    for (int attempt = 0;
        !deleted && !commit(tenure, Znodes.deletion(tenure.session(), paths));
        attempt++) {
      if (attempt == Znodes.MOST_ATTEMPTS) {
        throw Znodes.overtaken("delete the znodes of " + parts);
      }
    }
    for (PartName part : parts) {
      registered.remove(part);
      local.parts().expire(part);
    }
    if (parts.stream().allMatch(part -> local.parts().covering(part).isPresent())) {
      return;
    }
    local.deleteUnused();
    for (PartName part : parts) {
      Optional<PartSnapshot> read = local.parts().lend(part);
      if (read.isPresent()) {
        try (PartSnapshot held = read.get()) {
          String mark = part.text() + "/" + DROPPED_MARK;
          if (dropped) {
            AtomicFile.write(
                local.directory(), mark, ROWS_DROPPED.getBytes(StandardCharsets.UTF_8));
          } else if (!local.directory().exists(mark)) {
            AtomicFile.write(local.directory(), mark, new byte[0]);
          }
        }
      }
    }
  }

  private static boolean commit(Tenure tenure, List<Op> ops) {
    return tenure.pieces(ops).stream().allMatch(piece -> tenure.multi(piece) instanceof Committed);
  }

  /** Notes, durably, that a part is about to get other files under its name. */
  public void noteRewriting(PartName part) throws IOException {
    AtomicFile.write(local.directory(), REWRITING + part, new byte[0]);
  }

  /** Tells the coordinator of the files that such a part has now. */
  public void refresh(Tenure tenure, PartName part) throws IOException {
    if (registered.contains(part)) {
      List<Op> ops = Znodes.deletion(tenure.session(), List.of(tenure.replica().own().part(part)));
      ops.addAll(
          creation(tenure.replica(), part, PartHeader.of(local.directory().within(part.text()))));
      tenure.commit(ops);
    }
    local.directory().delete(REWRITING + part);
  }

  /** The same for all with which the last tenure did not come so far. */
  public void refreshRewritten(Tenure tenure) throws IOException {
    List<Disk.Entry> notes = local.directory().list("", name -> name.startsWith(REWRITING));
    for (PartName part :
        Replica.partNames(
            notes.stream().map(note -> note.name().substring(REWRITING.length())).toList())) {
      refresh(tenure, part);
    }
  }

  /** Deletes all that is left of the parts in a range, none of which is active. */
  public void purge(Tenure tenure, PartName range) throws IOException {
    Set<PartName> gone =
        new TreeSet<>(
            within(
                local.parts().partsIn(range.partition()).stream()
                    .filter(part -> part.state() == PartState.OUTDATED)
                    .toList(),
                range));
    registered.tailSet(new PartName(range.partition(), 0, 0, 0)).stream()
        .takeWhile(name -> name.partition().equals(range.partition()))
        .filter(name -> VirtualParts.holds(range, name))
        .forEach(gone::add);
    forget(tenure, gone, true);
    endReplacements(List.of());
  }
}
