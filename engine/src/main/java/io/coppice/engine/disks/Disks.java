package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.table.TableDefinition;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;

/** The open disks and the storage policies of an engine. Thread-safe; the engine closes it. */
public final class Disks implements Closeable {
  /** Begins the name of the policy of a table that has the setting {@code disk}. */
  private static final String ONE_DISK = "__";

  private static final System.Logger LOG = System.getLogger(Disks.class.getName());

  // Filled by the constructor, and replaced as a whole by adopt.
  private volatile Map<String, StorageDisk> disks = new LinkedHashMap<>();
  private volatile Map<String, StoragePolicy> policies = new TreeMap<>();
  private volatile StorageConfig config;

  private volatile Listing listing = Listing.NONE;

  private final Map<String, Disk> otherRoots = new ConcurrentSkipListMap<>();
  private final Space space = new Space(this::disk);
  private final ObjectDisks objectDisks;
  private final Outages outages;
  private final TimeSource time;
  private final Disk data;
  private final boolean readOnly;

  /**
   * Opens the disks. No object store is asked anything.
   *
   * @throws EngineException UNKNOWN_DISK, INVALID_CONFIG_PARAMETER
   */
  public Disks(StorageConfig config, Disk data, boolean readOnly, TimeSource time)
      throws IOException {
    this(config, data, readOnly, time, Map.of());
  }

  /**
   * @param open disks that are taken as they are
   */
  private Disks(
      StorageConfig config,
      Disk data,
      boolean readOnly,
      TimeSource time,
      Map<String, StorageDisk> open)
      throws IOException {
    this.data = data;
    this.readOnly = readOnly;
    this.time = time;
    this.outages = new Outages(this, time);
    this.config = config;
    this.objectDisks = new ObjectDisks(data, readOnly);
    boolean opened = false;
    try {
      add(DiskConfig.DEFAULT, data, readOnly, config.keepFreeBytes());
      disks.putAll(open);
      List<DiskConfig> added =
          config.disks().stream().filter(disk -> !open.containsKey(disk.name())).toList();
      for (DiskConfig disk : added) {
        if (disk instanceof DiskConfig.Plain plain) {
          add(
              plain.name(),
              LocalDisk.fencedLike(plain.disk(), data),
              readOnly,
              plain.keepFreeBytes());
        } else if (disk instanceof DiskConfig.S3 s3) {
          add(s3.name(), objectDisks.open(s3), readOnly, 0);
        }
      }
      requireApart(config);
      for (DiskConfig disk : added) {
        if (disk instanceof DiskConfig.Cache cache) {
          addCache(cache, readOnly);
        }
      }
      policies.put(StoragePolicy.DEFAULT.name(), StoragePolicy.DEFAULT);
      config.policies().forEach(this::add);
      if (!readOnly) {
        others().stream().filter(disk -> !open.containsKey(disk.name())).forEach(Disks::create);
      }
      others().forEach(disk -> otherRoots.put(disk.name(), disk.root()));
      opened = true;
    } finally {
      if (!opened) {
        objectDisks.close();
      }
    }
  }

  /**
   * Changes the configuration of the open disks and of some tables, wholly or not at all. No table
   * may be opened or altered meanwhile.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER if an open disk is missing or differs, or if a
   *     table would lose a volume or disk; what the constructor throws
   */
  public synchronized void reconfigure(StorageConfig next, Map<TableDisks, CreateTable> tables)
      throws IOException {
    config.disks().forEach(disk -> requireKept(disk, next));
    List<Runnable> newKeys = new ArrayList<>();
    for (DiskConfig disk : next.disks()) {
      if (disk instanceof DiskConfig.S3 s3 && !config.disks().contains(s3)) {
        find(s3.name())
            .flatMap(StorageDisk::objects)
            .ifPresent(open -> newKeys.add(ObjectDisks.prepareKeys(open, s3)));
      }
    }
    Disks candidate = new Disks(next, data, readOnly, time, disks);
    List<TableDisks.Growth> growths = new ArrayList<>();
    try (ObjectDisks opened = candidate.objectDisks) {
      for (Map.Entry<TableDisks, CreateTable> table : tables.entrySet()) {
        table.getKey().growth(candidate, table.getValue()).ifPresent(growths::add);
      }
      listAll(growths);
      objectDisks.takeOver(opened);
    }
    otherRoots.putAll(candidate.otherRoots);
    disks = candidate.disks;
    policies = candidate.policies;
    config = next;
    home().keepFree(next.keepFreeBytes());
    for (DiskConfig disk : next.disks()) {
      if (disk instanceof DiskConfig.Plain plain) {
        disk(plain.name()).keepFree(plain.keepFreeBytes());
      }
    }
    newKeys.forEach(Runnable::run);
    growths.forEach(TableDisks.Growth::apply);
  }

  /** A table whose list names a disk cannot be opened without it, so all lists change or none. */
  private static void listAll(List<TableDisks.Growth> growths) throws IOException {
    try {
      for (TableDisks.Growth growth : growths) {
        growth.list();
      }
    } catch (IOException | RuntimeException e) {
      for (TableDisks.Growth growth : growths) {
        try {
          growth.unlist();
        } catch (IOException again) {
          e.addSuppressed(again);
        }
      }
      throw e;
    }
  }

  private static void requireKept(DiskConfig open, StorageConfig next) {
    if (next.disks().stream().noneMatch(disk -> identity(disk).equals(identity(open)))) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "disk %s is in use, and cannot be changed or removed while the server runs;"
              + " restart the server to apply the change",
          open.name());
    }
  }

  /** What cannot change while a disk is open. */
  private static Object identity(DiskConfig disk) {
    if (disk instanceof DiskConfig.Plain plain) {
      return List.of(plain.name(), root(plain.disk()));
    }
    if (disk instanceof DiskConfig.S3 s3) {
      return List.of(s3.name(), s3.endpoint().url(), s3.metadataPath(), s3.retries());
    }
    return disk instanceof DiskConfig.Cache cache
        ? List.of(cache.name(), cache.disk(), root(cache.directory()), cache.maxSizeBytes())
        : disk;
  }

  private static Object root(Disk disk) {
    return disk instanceof LocalDisk local ? local.root() : disk;
  }

  /** Says what the tables of a read-only engine are to find in their directories. */
  public void list(Listing settled) {
    listing = settled;
  }

  public Listing listing() {
    return listing;
  }

  /** The configuration in force. */
  public StorageConfig config() {
    return config;
  }

  private void add(String name, Disk disk, boolean readOnly, long keepFreeBytes) {
    disks.put(name, new StorageDisk(name, name, disk, readOnly, keepFreeBytes, Optional.empty()));
  }

  private void addCache(DiskConfig.Cache cache, boolean readOnly) throws IOException {
    StorageDisk below = disk(cache.disk());
    if (!below.remote() || !below.base().equals(below.name())) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "disk %s is a cache of %s, which is not an S3 disk; only an S3 disk can have a cache",
          cache.name(),
          below.name());
    }
    disks.put(
        cache.name(),
        new StorageDisk(
            cache.name(),
            below.name(),
            objectDisks.open(cache, below.objects().orElseThrow()),
            readOnly,
            0,
            Optional.of(cache.directory().describe(""))));
  }

  private void add(StoragePolicy policy) {
    Map<String, String> bases = new HashMap<>();
    for (String name : policy.disks()) {
      String other = bases.put(disk(name).base(), name);
      if (other != null) {
        throw EngineException.of(
            ErrorCode.INVALID_CONFIG_PARAMETER,
            "storage policy %s has the disks %s and %s, which store the same files; keep"
                + " only one of them in the policy",
            policy.name(),
            other,
            name);
      }
    }
    if (ofOneDisk(policy)) {
      throw EngineException.of(
          ErrorCode.INVALID_CONFIG_PARAMETER,
          "the name of storage policy %s begins with %s, which is reserved; choose another name",
          policy.name(),
          ONE_DISK);
    }
    policies.put(policy.name(), policy);
  }

  /**
   * Two disks in one directory would take each other's parts for copies, and a cache for litter.
   */
  private void requireApart(StorageConfig config) throws IOException {
    Map<String, Object> places = new LinkedHashMap<>();
    for (StorageDisk disk : disks.values()) {
      places.put(disk.name(), place(disk.names()));
    }
    for (DiskConfig disk : config.disks()) {
      if (disk instanceof DiskConfig.Cache cache) {
        Object own = place(cache.directory());
        places.forEach(
            (name, place) -> {
              if (own instanceof Path above
                  && place instanceof Path path
                  && path.startsWith(above)) {
                throw shared(name, cache.name(), own);
              }
            });
        places.put(cache.name(), own);
      }
    }
    Map<Object, String> owners = new HashMap<>();
    places.forEach(
        (name, place) -> {
          String other = owners.put(place, name);
          if (other != null) {
            throw shared(other, name, place);
          }
        });
  }

  private static EngineException shared(String one, String other, Object place) {
    return EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the disks %s and %s both use %s; give each a directory of its own",
        one,
        other,
        place);
  }

  /** What is equal for disks with the same files. */
  private static Object place(Disk disk) throws IOException {
    return disk.underlying() instanceof LocalDisk local
        ? realPath(local.root())
        : disk.underlying();
  }

  private static Path realPath(Path path) throws IOException {
    return Files.exists(path)
        ? path.toRealPath()
        : realPath(path.getParent()).resolve(path.getFileName());
  }

  /** A disk that fails here keeps only its own tables from being opened. */
  private static void create(StorageDisk disk) {
    try {
      if (disk.names() instanceof LocalDisk local) {
        createDurably(local.root());
      } else {
        disk.root().createDirectories("");
      }
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.ERROR,
          "can''t create the directory of disk {0}: {1}",
          disk.name(),
          IoFailures.describe(e));
    }
  }

  /** Makes a directory and those above it, so that a power cut leaves their names. */
  public static void createDurably(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      createDurably(directory.getParent());
      Files.createDirectories(directory);
      try {
        new LocalDisk(directory.getParent()).syncDirectory("");
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "can''t sync {0}: {1}",
            directory.getParent(),
            IoFailures.describe(e));
      }
    }
  }

  /** All disks; the data directory is the first. */
  public Collection<StorageDisk> all() {
    return Collections.unmodifiableCollection(disks.values());
  }

  /** The disks that are no caches, and so have different files. */
  public List<StorageDisk> bases() {
    return disks.values().stream().filter(disk -> disk.base().equals(disk.name())).toList();
  }

  /** Those of the {@link #bases} that are not the data directory. */
  public List<StorageDisk> others() {
    return bases().stream().skip(1).toList();
  }

  /** The files of the {@link #others}, by their names. The map follows later changes. */
  public Map<String, Disk> otherRoots() {
    return Collections.unmodifiableMap(otherRoots);
  }

  /** The data directory. */
  public StorageDisk home() {
    return disks.get(DiskConfig.DEFAULT);
  }

  public Optional<StorageDisk> find(String name) {
    return Optional.ofNullable(disks.get(name));
  }

  /**
   * A disk that must be there.
   *
   * @throws EngineException UNKNOWN_DISK
   */
  public StorageDisk disk(String name) {
    return find(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_DISK,
                    "there is no disk '%s'; the storage configuration has %s",
                    name,
                    String.join(", ", disks.keySet())));
  }

  /** The policies by name, without those of single disks. */
  public List<StoragePolicy> policies() {
    return List.copyOf(policies.values());
  }

  /** The name of the policy that a table's settings ask for, whether or not it exists. */
  public static String policyName(Map<String, Literal> settings) {
    String disk = TableKeys.DISK.in(settings);
    return disk.isEmpty() ? TableKeys.STORAGE_POLICY.in(settings) : ONE_DISK + disk;
  }

  /**
   * Whether a {@link #policyName} means the data directory, unless the configuration says
   * otherwise.
   */
  public static boolean namesDefault(String policy) {
    return policy.equals(StoragePolicy.DEFAULT.name())
        || policy.equals(ONE_DISK + DiskConfig.DEFAULT);
  }

  /** Whether a policy stands for the setting {@code disk}. */
  public static boolean ofOneDisk(StoragePolicy policy) {
    return policy.name().startsWith(ONE_DISK);
  }

  /** A policy as its user has named it: {@code storage policy tiers} or {@code disk far}. */
  public static String describe(StoragePolicy policy) {
    return ofOneDisk(policy) ? "disk " + policy.disks().get(0) : "storage policy " + policy.name();
  }

  /**
   * The policy that a table's settings ask for.
   *
   * @throws EngineException UNKNOWN_POLICY, UNKNOWN_DISK
   */
  public StoragePolicy policy(Map<String, Literal> settings) {
    String name = policyName(settings);
    String disk = TableKeys.DISK.in(settings);
    if (!disk.isEmpty()) {
      String known = disk(disk).name();
      return StoragePolicy.of(name, Volume.of(name, known));
    }
    StoragePolicy policy = policies.get(name);
    if (policy == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_POLICY,
          "there is no storage policy '%s'; the storage configuration has %s",
          name,
          String.join(", ", policies.keySet()));
    }
    return policy;
  }

  /** As {@link #policy}; empty if it is unknown. */
  public Optional<StoragePolicy> findPolicy(Map<String, Literal> settings) {
    boolean known =
        policies.containsKey(policyName(settings))
            || disks.containsKey(TableKeys.DISK.in(settings));
    return known ? Optional.of(policy(settings)) : Optional.empty();
  }

  /** Whether {@link #policy} finds the policy of a table's settings. */
  public boolean hasPolicy(Map<String, Literal> settings) {
    String disk = TableKeys.DISK.in(settings);
    return disk.isEmpty() ? policies.containsKey(policyName(settings)) : disks.containsKey(disk);
  }

  /** As {@link #policy}, for settings that a statement gives. */
  public StoragePolicy checkedPolicy(Map<String, Literal> settings) {
    if (TableKeys.STORAGE_POLICY.given(settings).isPresent()
        && !TableKeys.DISK.in(settings).isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a table can have the setting %s or %s, but not both",
          TableKeys.STORAGE_POLICY,
          TableKeys.DISK);
    }
    return policy(settings);
  }

  /**
   * Refuses zero-copy replication. Other replicas would use this one's objects, and count on locks
   * that it does not take.
   */
  public void refuseZeroCopy(CreateTable create, StoragePolicy policy) {
    if (create.engineName().startsWith("Replicated")
        && TableKeys.ALLOW_REMOTE_FS_ZERO_COPY_REPLICATION.in(create.settings())
        && policy.disks().stream().anyMatch(name -> disk(name).remote())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "table %s has %s = 1 and an S3 disk; zero-copy replication is not supported. Set"
              + " it to 0, or use shared_storage",
          create.table(),
          TableKeys.ALLOW_REMOTE_FS_ZERO_COPY_REPLICATION);
    }
  }

  /** A table's directories on all disks as one, for the time before the table is opened. */
  public Disk everywhere(UUID table) throws IOException {
    String store = Layout.store(table);
    List<Disk> directories = new ArrayList<>(List.of(home().root().within(store)));
    for (StorageDisk disk : others()) {
      if (disk.root().exists(store)) {
        directories.add(disk.root().within(store));
      }
    }
    return joined(directories);
  }

  /** Directories of one table as one. The first gets what is new. */
  public static Disk joined(List<Disk> directories) {
    Disk first = directories.get(0);
    if (directories.size() == 1) {
      return first;
    }
    JoinedDirectory joined = new JoinedDirectory(first, () -> first);
    directories.stream().skip(1).forEach(joined::join);
    return joined;
  }

  /**
   * Chooses the disk for one of several parts that are written later, and reserves nothing.
   *
   * @param plannedBytes what the parts before it will take; its own size is added
   * @throws EngineException NOT_ENOUGH_SPACE
   */
  public StorageDisk plan(
      StoragePolicy policy,
      TableDefinition table,
      long sizeBytes,
      Optional<TtlFile> ttl,
      Map<StorageDisk, Long> plannedBytes) {
    long bytes = Math.max(Space.MIN_BYTES, sizeBytes);
    plannedBytes.forEach(StorageDisk::reserve);
    StorageDisk disk;
    try {
      disk = space.reserveNew(rules(policy), table, bytes, ttl, nowSeconds());
      disk.release(bytes);
    } finally {
      plannedBytes.forEach(StorageDisk::release);
    }
    plannedBytes.merge(disk, sizeBytes, Long::sum);
    return disk;
  }

  public Outages outages() {
    return outages;
  }

  MoveRules rules(StoragePolicy policy) {
    return new MoveRules(config, policy);
  }

  Space space() {
    return space;
  }

  long nowSeconds() {
    return time.wallMillis() / 1000;
  }

  @Override
  public synchronized void close() throws IOException {
    outages.close();
    objectDisks.close();
  }
}
