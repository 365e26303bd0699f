package io.coppice.replicated.replica;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectFile;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.LoadReport;
import io.coppice.replicated.probe.Probe;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.shared.BucketMarker;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.ListedPart.State;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.ObjectKeys;
import io.coppice.replicated.shared.PartList;
import io.coppice.replicated.shared.SharedLosses;
import io.coppice.replicated.shared.SharedPaths;
import io.coppice.replicated.shared.SharedUploads;
import io.coppice.replicated.shared.SharedUploads.Writer;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Changes the part list of a shared table for one replica. Thread-safe.
 *
 * <p>A new entry has only objects that are unpublished uploads of an open writer, or that belong to
 * an entry which the same transaction retires. Any other object is copied first. So an object that
 * is garbage stays garbage, and a deletion may arrive however late.
 */
public final class SharedParts {
  private final LocalTable local;
  private final SharedUploads uploads;
  private final SharedLosses losses = new SharedLosses();
  private volatile boolean sameBucket;
  private volatile Optional<String> olderList = Optional.empty();

  /** A part that is uploaded, and the operations that publish it. */
  final class Offer {
    private final Set<String> keys = new LinkedHashSet<>();
    private final List<Op> ops = new ArrayList<>();
    private Optional<String> manifestKey = Optional.empty();

    List<Op> ops() {
      return ops;
    }

    private boolean take(List<String> more) {
      return keys.containsAll(more) || (uploads.offer(more) && keys.addAll(more));
    }

    /** The transaction was committed, or never will be. */
    void decide(boolean committed) {
      uploads.decide(keys, committed);
      manifestKey.filter(key -> !committed).ifPresent(key -> uploads.released(List.of(key)));
    }
  }

  SharedParts(LocalTable local, SharedUploads uploads) {
    this.local = local;
    this.uploads = uploads;
  }

  public SharedUploads uploads() {
    return uploads;
  }

  public SharedLosses losses() {
    return losses;
  }

  /** The evidence that ZooKeeper is older than the bucket, as of the last cleanup. */
  public Optional<String> olderList() {
    return olderList;
  }

  public void olderList(Optional<String> evidence) {
    olderList = evidence;
  }

  /** The writer of this process; there is one from the first epoch on. */
  public Writer writer() {
    return uploads
        .writer()
        .orElseThrow(
            () ->
                new EngineException(
                    ErrorCode.ABORTED,
                    "the shared table is closed or has not started yet; try again when"
                        + " system.replicas shows it as writable"));
  }

  /** Creates the znodes of a new table, and opens a writer unless this process has an open one. */
  public void begin(Tenure tenure) throws IOException {
    Replica replica = tenure.replica();
    SharedPaths paths = replica.paths().shared();
    Coordinator session = tenure.session();
    if (session.get(replica.own().holds()).isEmpty()) {
      List<Op> table = new ArrayList<>(List.of(Op.create(paths.root(), location(replica).text())));
      List.of(paths.parts(), paths.writers(), paths.merges())
          .forEach(path -> table.add(Op.create(path, "")));
      // These are refused for all replicas but one.
      tenure
          .pipeline(List.of(table, List.of(Op.create(paths.readers(), ""))))
          .forEach(Znodes::answered);
      if (BucketMarker.key(session, paths).isEmpty()) {
        Op marking =
            BucketMarker.upload(uploads.store(), paths, keys(tenure), seed(replica, session));
        tenure.multi(List.of(marking));
      }
      sameBucket = false; // a restore has made a new table
      losses.clear();
      requireSameBucket(tenure);
      tenure.commit(List.of(Op.create(replica.own().holds(), "")));
    }
    ObjectKeys keys = keys(tenure);
    if (uploads
        .writer()
        .filter(open -> open.keys().equals(keys))
        .flatMap(open -> session.get(paths.writer(open.number())))
        .isEmpty()) {
      uploads.open(new Writer(keys, openWriter(tenure, paths)), seed(replica, session));
    }
  }

  /** Lets a restore rewrite parts before the table has znodes. Publishing copies their objects. */
  public void beginWithoutTable(Replica replica, Coordinator session) {
    if (uploads.writer().isEmpty()) {
      uploads.open(new Writer(location(replica), 1), seed(replica, session));
    }
  }

  private static ObjectKeys keys(Tenure tenure) {
    return ObjectKeys.parse(tenure.require(Read.data(tenure.paths().shared().root())).text());
  }

  private ObjectKeys location(Replica replica) {
    return ObjectKeys.create(uploads.keyPrefix(), replica.identity(), replica.time().wallMillis());
  }

  private static long seed(Replica replica, Coordinator session) {
    return new SplittableRandom(31 * session.sessionId() + replica.time().wallMillis()).nextLong();
  }

  /** Closes the earlier writers of the replica in the same transaction. */
  private static int openWriter(Tenure tenure, SharedPaths paths) {
    String name = tenure.replica().name();
    String marker = tenure.require(Read.data(paths.writers())).text();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Znode writers = tenure.require(Read.children(paths.writers()));
      List<Op> ops = new ArrayList<>();
      ops.add(Op.set(paths.writers(), marker, writers.version()));
      ops.add(Op.create(paths.writer(writers.version() + 1), name));
      Znodes.data(tenure.session(), paths.writers(), writers.children())
          .forEach(
              (number, writer) -> {
                if (writer.text().equals(name)) {
                  ops.add(Op.delete(paths.writers() + "/" + number));
                }
              });
      if (tenure.multi(ops) instanceof Committed) {
        return writers.version() + 1;
      }
    }
    throw Znodes.overtaken("register this server as a writer of " + tenure.replica());
  }

  /** A directory of the table that has a part, or is to get one. */
  ObjectDisk files(String directory) {
    Disk files = local.directory().within(directory);
    if (!(files instanceof ObjectDisk objects)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the directory %s is not on the S3 disk of the shared table, which can use"
              + " parts only on that disk; check the table's disk or storage policy",
          local.directory().describe(directory));
    }
    return objects;
  }

  /** Reads the manifest of an entry; empty, and noted as a loss, if it is absent or damaged. */
  public Optional<Manifest> findManifest(ListedPart part) throws IOException {
    String key = writer().keys().key(part.manifest());
    Optional<Manifest> manifest = Manifest.find(uploads.store(), key);
    if (manifest.isPresent()) {
      losses.remove(key);
    } else {
      losses.add(new SharedLosses.Loss(key, Optional.of(part), true));
    }
    return manifest;
  }

  /** Reads the manifest of an entry. */
  public Manifest manifest(ListedPart part) throws IOException {
    return findManifest(part).orElseThrow(() -> MissingObject.error(describeLoss(part)));
  }

  /** Says that the manifest of an entry cannot be read. */
  public String describeLoss(ListedPart part) {
    return "the manifest %s of part %s is lost or damaged"
        .formatted(writer().keys().key(part.manifest()), part.part());
  }

  /**
   * A part that is needed and not here, because it has lost an object or was broken at the start.
   *
   * @param tenure the latest, whose queue tells what is needed
   */
  public Optional<PartName> unloadedPart(Optional<Tenure> tenure) {
    return Stream.concat(
            losses.parts(),
            local.parts().loadReport().broken().stream().map(LoadReport.Broken::part))
        .filter(part -> local.parts().covering(part).isEmpty())
        .filter(part -> tenure.map(one -> awaitsRows(one, part)).orElse(true))
        .findFirst()
        .filter(any -> !local.settings().flag(ReplicaSettings.ALLOW_MISSING_PARTS));
  }

  private boolean awaitsRows(Tenure tenure, PartName part) {
    return tenure.queue().open(entry -> entry.sources().isEmpty()).stream()
        .flatMap(entry -> entry.produces().stream())
        .anyMatch(awaited -> !awaited.disjoint(part) && local.parts().covering(awaited).isEmpty());
  }

  /** Notes the objects of an entry that a failure names as lost. */
  public void noteLoss(ListedPart part, Exception failure) throws IOException {
    if (MissingObject.caused(failure)) {
      findManifest(part).stream()
          .flatMap(manifest -> manifest.keys().stream())
          .filter(failure.getMessage()::contains)
          .forEach(key -> losses.add(new SharedLosses.Loss(key, Optional.of(part), false)));
    }
  }

  /** The fault in the manifest of a part that this replica has; empty if it is sound. */
  public Optional<String> checkManifest(Tenure tenure, PartName part) throws IOException {
    for (ListedPart entry : SharedHolds.held(tenure, List.of(part), false)) {
      Optional<Manifest> manifest = findManifest(entry);
      if (manifest.isEmpty()) {
        return Optional.of(describeLoss(entry));
      } else if (!isIntact(part, manifest.get())) {
        return Optional.of("its local files differ from its manifest");
      }
    }
    return Optional.empty();
  }

  /**
   * Uploads the manifest of a new part. The caller decides the result.
   *
   * @param sources the entries that it replaces
   */
  Offer offer(
      Tenure tenure,
      String directory,
      PartName name,
      List<ListedPart> sources,
      Optional<PartName> dropped)
      throws IOException {
    requireSameBucket(tenure);
    SharedPaths paths = tenure.paths().shared();
    Writer writer = writer();
    Offer offer = new Offer();
    boolean complete = false;
    try {
      ObjectDisk part = files(directory);
      Optional<ListedPart> origin = takeObjects(tenure, part, sources, offer);
      String key = uploads.newKey();
      offer.take(List.of(key));
      offer.manifestKey = Optional.of(key);
      boolean inserted = sources.stream().noneMatch(source -> source.state() == State.ACTIVE);
      Manifest.Note note =
          new Manifest.Note(
              name,
              inserted,
              dropped.or(
                  () ->
                      sources.stream().filter(any -> inserted).map(ListedPart::part).findFirst()));
      uploads.store().write(key, Manifest.of(part).bytes(Optional.of(note)));
      long id = writer.keys().id(key).orElseThrow();
      ListedPart entry =
          new ListedPart(State.ACTIVE, id, origin.map(ListedPart::family).orElse(id), name);
      sources.forEach(source -> offer.ops.addAll(PartList.move(paths, source, State.RETIRED)));
      offer.ops.add(Op.check(paths.writer(writer.number()), Op.ANY));
      offer.ops.add(Op.create(paths.part(entry), ""));
      offer.ops.add(SharedHolds.creation(tenure.replica(), entry));
      complete = true;
      return offer;
    } finally {
      if (!complete) {
        offer.decide(false);
      }
    }
  }

  /** Reserves or copies the objects of each file, and returns the source whose objects stay. */
  private Optional<ListedPart> takeObjects(
      Tenure tenure, ObjectDisk part, List<ListedPart> sources, Offer offer) throws IOException {
    Optional<ListedPart> origin = sources.stream().filter(one -> sources.size() == 1).findFirst();
    Set<String> inherited = origin.isEmpty() ? Set.of() : inheritable(tenure, origin.get());
    for (Map.Entry<String, ObjectFile> file : Manifest.of(part).files().entrySet()) {
      List<String> keys = file.getValue().keys();
      if (offer.take(keys)) {
        continue;
      }
      if (!inherited.containsAll(keys)) {
        String copy = file.getKey() + ".copy";
        part.deleteRecursively(copy);
        ObjectDisk.copy(part, file.getKey(), part, copy);
        part.replace(copy, file.getKey());
        part.syncDirectory(DiskPath.parent(copy));
        tenure.replica().hit(Probe.SHARED_OBJECT_COPIED);
        if (!offer.take(part.file(file.getKey()).keys())) {
          throw tenure
              .replica()
              .error(
                  ErrorCode.ABORTED,
                  "the shared table was closed or lost its ZooKeeper session while the part was"
                      + " written; try again when system.replicas shows it as writable");
        }
      }
    }
    return origin;
  }

  /**
   * A mutation links files without reading them, and must not publish a local disk's damage. If the
   * source's manifest is lost, its files are checked instead, and all objects are copied.
   */
  private Set<String> inheritable(Tenure tenure, ListedPart source) throws IOException {
    Optional<Manifest> manifest = findManifest(source);
    PartName part = source.part();
    if (source.state() == State.ACTIVE
        && (manifest.isPresent()
            ? !isIntact(part, manifest.get())
            : local.damage(part.text(), part, tenure::requireGoing).isPresent())) {
      throw tenure
          .replica()
          .error(
              ErrorCode.CORRUPTED_DATA,
              "the local files of part %s differ from its %s; run CHECK TABLE",
              part,
              manifest.isPresent() ? "manifest" : "checksums, and its manifest is lost");
    }
    return manifest.map(one -> Set.copyOf(one.keys())).orElse(Set.of());
  }

  /** Whether the local files of a part are those of its manifest. */
  public boolean isIntact(PartName part, Manifest manifest) throws IOException {
    try {
      ObjectDisk files = files(part.text());
      for (Map.Entry<String, ObjectFile> file : manifest.files().entrySet()) {
        ObjectFile here = files.file(file.getKey());
        if (!here.objects().equals(file.getValue().objects())
            || !here.inline().equals(file.getValue().inline())) {
          return false;
        }
      }
      return true;
    } catch (NoSuchFileException | EngineException damaged) {
      return false;
    }
  }

  /** In another bucket, a replica would publish parts that no other can read, and find none. */
  public void requireSameBucket(Tenure tenure) throws IOException {
    if (!sameBucket) {
      checkBucket(tenure);
    }
  }

  /** Looks for the marker, also if it has been found before. */
  public void checkBucket(Tenure tenure) throws IOException {
    SharedPaths paths = tenure.paths().shared();
    try {
      BucketMarker.requireIn(uploads.store(), uploads.keyPrefix(), tenure.session(), paths);
      sameBucket = true;
    } catch (EngineException e) {
      if (e.code() == ErrorCode.BAD_ARGUMENTS) {
        BucketMarker.key(tenure.session(), paths)
            .ifPresent(key -> losses.add(new SharedLosses.Loss(key, Optional.empty(), false)));
      }
      throw e;
    }
  }

  /** The part list of now. 1 RTT. */
  public static PartList list(Tenure tenure) {
    PartList list = PartList.read(tenure.session(), tenure.paths().shared());
    tenure.replica().shared().ifPresent(shared -> shared.losses.retain(list));
    return list;
  }

  /** Forgets the losses of parts that have been dropped or replaced. */
  public void updateLosses(Tenure tenure) {
    if (!losses.isEmpty()) {
      list(tenure);
    }
  }

  /**
   * The operations that go with a log entry which drops a range; none unless the table is shared.
   */
  public static List<Op> removal(Tenure tenure, PartName range, boolean detach) {
    if (tenure.replica().shared().isEmpty()) {
      return List.of();
    }
    State later = detach ? State.DETACHED : State.RETIRED;
    return list(tenure).overlapping(range).stream()
        .filter(one -> VirtualParts.holds(range, one.part()))
        .flatMap(one -> PartList.move(tenure.paths().shared(), one, later).stream())
        .toList();
  }

  /** The names of the listed parts in {@code detached/}; none unless the table is shared. */
  public static Set<String> detachedDirectories(Tenure tenure) {
    return tenure.replica().shared().isEmpty()
        ? Set.of()
        : list(tenure).in(State.DETACHED).stream()
            .map(one -> one.part().text())
            .collect(Collectors.toSet());
  }

  /** DROP DETACHED: retires detached parts for all replicas. */
  public static void dropDetached(Tenure tenure, Predicate<PartName> meant) {
    List<List<Op>> moves =
        list(tenure).in(State.DETACHED).stream()
            .filter(one -> meant.test(one.part()))
            .map(one -> PartList.move(tenure.paths().shared(), one, State.RETIRED))
            .toList();
    if (!moves.isEmpty()) {
      tenure.pipeline(moves).forEach(Znodes::answered); // a refused one is gone already
    }
  }
}
