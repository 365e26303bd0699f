package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.CachedStore;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectFile;
import io.coppice.base.object.Orphans;
import io.coppice.base.object.ParallelRequests;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.CopiedMetadata;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.scan.SharedRead;
import io.coppice.engine.storage.LostObject;
import io.coppice.engine.storage.OrphanedObject;
import io.coppice.engine.storage.RemotePath;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.TableName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.restore.SharedLocation;
import io.coppice.replicated.shared.ListedPart;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The objects and the caches of an engine's S3 disks. Thread-safe. */
public final class ObjectStorage {
  private static final System.Logger LOG = System.getLogger(ObjectStorage.class.getName());

  private final Disks disks;
  private final EngineConfig config;

  ObjectStorage(Disks disks, EngineConfig config) {
    this.disks = disks;
    this.config = config;
  }

  /** The names of the S3 disks, without their caches. */
  public List<String> disks() {
    return disks.bases().stream().filter(StorageDisk::remote).map(StorageDisk::name).toList();
  }

  private ObjectDisk objects(String disk) {
    return disks
        .disk(disk)
        .objects()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_ARGUMENTS,
                    "disk %s is not an S3 disk; system.disks shows the type of each disk",
                    disk));
  }

  /**
   * The S3 disks whose store does not answer, or refuses their keys or their writes, each with the
   * reason. Every store is asked, and gets three seconds.
   */
  public Map<String, String> failures() {
    List<String> names = disks();
    Map<String, String> failures = new TreeMap<>();
    try {
      List<Optional<String>> answers =
          names.isEmpty()
              ? List.of()
              : ParallelRequests.map(
                  objects(names.get(0)).store(), names, one -> objects(one).failure());
      for (int i = 0; i < names.size(); i++) {
        String name = names.get(i);
        answers.get(i).ifPresent(why -> failures.put(name, why));
      }
    } catch (IOException e) {
      throw failed("ask the store", names.get(0), e);
    }
    return failures;
  }

  /**
   * The objects of a table that reads, checks and sweeps have found absent since the engine was
   * opened. Those that are back, and those of parts that have gone, are left out.
   */
  public List<LostObject> lostObjects(Table table) {
    Map<String, LostObject> lost = new TreeMap<>();
    TableState state = table.storage().state();
    for (String disk : disks()) {
      objects(disk)
          .within(Layout.store(state.uuid()))
          .lostObjects()
          .forEach(
              (path, key) ->
                  state.partSet().active().stream()
                      .map(Part::name)
                      .filter(part -> path.startsWith(part.text() + "/"))
                      .forEach(part -> lost.put(key, new LostObject(key, Optional.of(part)))));
    }
    table.replica().flatMap(replica -> replica.tenures().replica().shared()).stream()
        .flatMap(shared -> shared.losses().recheck(shared.uploads().store()).stream())
        .map(loss -> new LostObject(loss.key(), loss.entry().map(ListedPart::part)))
        .forEach(object -> lost.putIfAbsent(object.key(), object));
    return List.copyOf(lost.values());
  }

  /**
   * Reads a shared table from its bucket alone, as {@code sharedLocation} does. The caller closes
   * the result.
   */
  @Internal
  public SharedRead readLocation(
      String location, String disk, SharedLocation.Parts which, TableName name) throws IOException {
    return SharedRead.ofLocation(location, which, name, objects(disk).store());
  }

  /** The S3 disks whose directories may be copies, each with the file that shows it. */
  @Internal
  public Map<String, String> copies() {
    Map<String, String> files = new TreeMap<>();
    disks().stream()
        .filter(disk -> objects(disk).isCopy())
        .forEach(disk -> files.put(disk, objects(disk).describe(CopiedMetadata.FILE)));
    return files;
  }

  /** What the keys of a disk begin with. */
  public String keyPrefix(String disk) {
    return objects(disk).keyPrefix();
  }

  /** Empties all cache disks: SYSTEM DROP FILESYSTEM CACHE. */
  public void clearCaches() {
    caches().forEach(CachedStore::clear);
  }

  /** The stores of all cache disks. */
  @Internal
  public List<CachedStore> caches() {
    return disks.all().stream()
        .flatMap(disk -> disk.objects().map(ObjectDisk::store).stream())
        .filter(CachedStore.class::isInstance)
        .map(CachedStore.class::cast)
        .toList();
  }

  /**
   * The objects of the files of a disk's tables. It makes no request.
   *
   * @param frozen whether to include the files of FREEZE
   */
  public List<RemotePath> paths(String disk, boolean frozen) {
    List<RemotePath> paths = new ArrayList<>();
    try {
      for (String top : frozen ? List.of("store", "shadow") : List.of("store")) {
        addPaths(objects(disk), top, paths);
      }
    } catch (IOException e) {
      throw failed("list the files", disk, e);
    }
    return paths;
  }

  private static void addPaths(ObjectDisk disk, String directory, List<RemotePath> paths)
      throws IOException {
    Cancellation.current().check();
    try {
      for (Disk.Entry entry : disk.listNow(directory)) {
        String path = DiskPath.join(directory, entry.name());
        if (entry.directory()) {
          addPaths(disk, path, paths);
        } else if (entry.sizeBytes() > 0) { // else it is being written
          for (ObjectFile.Piece object : disk.file(path).objects()) {
            paths.add(new RemotePath(path, object.key(), object.sizeBytes()));
          }
        }
      }
    } catch (NoSuchFileException e) {
      // The directory was renamed or deleted meanwhile.
    }
  }

  /**
   * Lists the bucket for objects and unfinished uploads of a disk that nothing uses. Detached and
   * frozen parts count as users. The objects of shared tables are left out.
   *
   * @throws EngineException UNKNOWN_DISK, BAD_ARGUMENTS for a local disk, S3_ERROR
   */
  public List<OrphanedObject> orphans(String disk, Duration minAge) {
    try {
      return find(disk, minAge).stream().map(orphan -> describe(disk, orphan)).toList();
    } catch (IOException e) {
      throw failed("find the orphaned objects", disk, e);
    }
  }

  /**
   * Deletes the {@link #orphans} that the disk has written itself, and returns them. Other work may
   * go on meanwhile.
   *
   * @param foreignToo whether to delete the others as well, which destroys the data of any other
   *     server with the same prefix
   * @throws EngineException READONLY, and as {@link #orphans}
   */
  public List<OrphanedObject> removeOrphans(String disk, Duration minAge, boolean foreignToo) {
    if (config.readOnly()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't remove the orphaned objects of disk %s: the engine is read-only; open it"
              + " for writing",
          disk);
    }
    if (foreignToo) {
      requireOwnPrefix(disks.disk(disk));
    }
    try {
      List<Orphans.Orphan> orphans =
          find(disk, minAge).stream().filter(one -> one.own() || foreignToo).toList();
      Orphans.remove(objects(disk), orphans);
      LOG.log(
          System.Logger.Level.INFO,
          "removed {0} orphaned objects of disk {1}",
          orphans.size(),
          disk);
      return orphans.stream().map(orphan -> describe(disk, orphan)).toList();
    } catch (IOException e) {
      throw failed("remove the orphaned objects", disk, e);
    }
  }

  private void requireOwnPrefix(StorageDisk disk) {
    ObjectDisk own = objects(disk.name());
    if (own.isCopy()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't remove foreign objects of disk %s: these are objects that the disk did not"
              + " write itself. The disk's local directory may be a copy, and the server with the"
              + " original may still need those objects. If no server will use the original"
              + " again, delete %s and restart",
          disk.name(),
          own.describe(CopiedMetadata.FILE));
    }
    for (String name : disks()) {
      ObjectDisk other = objects(name);
      if (!name.equals(disk.base())
          && other.keyPrefix().equals(own.keyPrefix())
          && other.store().address().equals(own.store().address())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "can't remove foreign objects of disk %s: disk %s has the same prefix, so the"
                + " objects may belong to it; give each disk its own prefix",
            disk.name(),
            name);
      }
    }
  }

  private List<Orphans.Orphan> find(String disk, Duration minAge) throws IOException {
    long nowMillis = config.time().wallMillis();
    long ageMillis =
        minAge.compareTo(Duration.ofMillis(nowMillis)) > 0 ? Long.MAX_VALUE : minAge.toMillis();
    return Orphans.find(objects(disk), ageMillis <= 0 ? Long.MAX_VALUE : nowMillis - ageMillis);
  }

  private static OrphanedObject describe(String disk, Orphans.Orphan orphan) {
    return new OrphanedObject(
        disk,
        orphan.key(),
        orphan.sizeBytes(),
        orphan.modifiedMillis(),
        orphan.uploadId(),
        orphan.own());
  }

  private static EngineException failed(String what, String disk, IOException e) {
    return new EngineException(
        ErrorCode.CANNOT_OPEN_FILE,
        ("can't %s of disk %s: %s. Check the disk's local directory and its bucket, and try"
                + " again")
            .formatted(what, disk, IoFailures.describe(e)),
        e);
  }

  /** The counts of the requests of all object disks, by the names of ClickHouse's events. */
  @Internal
  public Map<String, Long> events() {
    return disks.all().stream()
        .flatMap(disk -> disk.objects().map(ObjectDisk::store).stream())
        .distinct()
        .flatMap(store -> store.events().entrySet().stream())
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Long::sum));
  }

  /** The files in which a disk caches an object, below the cache's directory. */
  @Internal
  public List<String> cacheFiles(String disk, String key) {
    return objects(disk).store() instanceof CachedStore cache ? cache.filesOf(key) : List.of();
  }
}
