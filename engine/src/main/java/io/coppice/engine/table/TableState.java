package io.coppice.engine.table;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Replication;
import io.coppice.engine.TableProtection;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.CancelledParts;
import io.coppice.engine.store.CommittingParts;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.PatchUse;
import io.coppice.engine.store.Patches;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.engine.store.RestoreFile;
import io.coppice.engine.store.RestoreList;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.DroppedParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The state that all work on a MergeTree table shares: its definition, parts, mutations, block
 * counter, locks and reference count. Thread-safe.
 */
public final class TableState {
  private final TableDisks disks;
  private final Disk directory;
  private final EngineResources resources;
  private final DefinitionStore catalog;
  private final boolean readOnly;
  private final Durability durability;
  private final TableSettings.Profile profile;
  private final PartSet parts;
  private final LinkedFiles linkedFiles;
  private final SmallParts smallParts;
  private final PatchUse patchUse;
  private final Mutations mutations;
  private final RestoreList ownRestores;
  private final RestoredRows restoredRows = new RestoredRows(this);
  private final TablePublisher publisher;
  private final CommittingParts arriving = new CommittingParts();
  private final AtomicLong lastBlock = new AtomicLong();
  private final CancelledParts cancelled;
  private final Refills refills = new Refills();

  private final List<DroppedParts> dropLists = new CopyOnWriteArrayList<>();
  private final List<Runnable> onRetire = new CopyOnWriteArrayList<>();
  private volatile Runnable closing = () -> {};
  private volatile IoAction beforeMerge = () -> {};
  private volatile Optional<String> doubt = Optional.empty();
  private volatile ReplicaHooks hooks = new ReplicaHooks() {};

  /**
   * Held shared to add parts, and exclusively to change or remove parts. It is taken before {@code
   * lock} and before the {@code CatalogLock}.
   */
  private final ReentrantReadWriteLock commits = new ReentrantReadWriteLock(true);

  private final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  private TableEntry entry;

  @GuardedBy("lock")
  private TableDefinition definition;

  /** Present if parts follow schema versions, as those of replicas do, instead of mutations. */
  @GuardedBy("lock")
  private Optional<SchemaHistory> history;

  /** Counts the changes of the definition that change how parts are read. */
  @GuardedBy("lock")
  private long dataVersion;

  /** The first data version that the history describes. A restore of a replica begins it anew. */
  @GuardedBy("lock")
  private long historyStart;

  /** Counts the changes of the name and of the definition. */
  private final AtomicLong entryVersion = new AtomicLong();

  @GuardedBy("lock")
  private int users;

  /** The users that change no file. */
  @GuardedBy("lock")
  private int readers;

  @GuardedBy("lock")
  private Runnable whenUnwritten;

  /** Why new work is refused; null while the table is open. */
  @GuardedBy("lock")
  private String gone;

  @GuardedBy("lock")
  private Runnable whenUnused;

  /**
   * The definition at one moment.
   *
   * @param lastMutation later mutations are not part of this definition
   */
  public record Present(
      TableEntry entry,
      TableDefinition definition,
      Optional<SchemaHistory> history,
      long dataVersion,
      long lastMutation,
      Mutations mutations) {

    /** Whether a part has yet to be rewritten after the definition changed. */
    boolean changes(PartName part) {
      return mutations.changes(part);
    }

    /** The commands that a part needs to match the definition. */
    public List<Alter.Command> changes(Part part) {
      return history.isPresent()
          ? shape().changes(part.loaded().orElseThrow())
          : mutations.changesSince(part.name().dataVersion(), part.name());
    }

    /** A part as it is read, with its pending changes and its patch parts applied. */
    public LoadedPart seen(Part part, List<Part> patches) {
      if (history.isPresent()) {
        return shape().seen(part, patches);
      }
      return Patches.patched(seen(part), patches, this::seen, definition);
    }

    /** A part of a plain table as it reads without patches. */
    LoadedPart seen(Part part) {
      return mutations.seen(part.loaded().orElseThrow(), part.name(), definition);
    }

    public ReplicaSchema shape() {
      return new ReplicaSchema(entry.create(), definition, history.orElseThrow());
    }
  }

  /** Loads the parts and mutations of a table whose directory exists. */
  public TableState(
      TableEntry entry,
      TableDisks disks,
      Optional<SchemaHistory> history,
      boolean readOnly,
      EngineResources resources,
      DefinitionStore catalog)
      throws IOException {
    this(entry, disks, history, readOnly, resources, catalog, resources.workers());
  }

  /** The same with other threads than the workers to open the parts. */
  public TableState(
      TableEntry entry,
      TableDisks disks,
      Optional<SchemaHistory> history,
      boolean readOnly,
      EngineResources resources,
      DefinitionStore catalog,
      Executor partOpeners)
      throws IOException {
    EngineConfig config = resources.config();
    this.entry = entry;
    this.definition =
        TtlWaits.applied(
            definition(entry, config), catalog.ambiguousTimes().of(entry.uuid(), entry.create()));
    this.history = history;
    this.disks = disks;
    this.directory = disks.directory();
    this.resources = resources;
    this.catalog = catalog;
    this.readOnly = readOnly;
    this.durability = config.durability();
    this.profile = definition.settings().profile();
    this.parts =
        PartSet.load(
            disks.listed(),
            PartSetSettings.of(definition)
                .with(entry.create().settings())
                .fsyncPartDirectory(durability == Durability.DURABLE)
                .readOnly(readOnly),
            resources.allocator(),
            partOpeners,
            config.time(),
            (loaded, total) -> config.loading().loaded(entry.name(), loaded, total));
    this.linkedFiles = new LinkedFiles(parts, disks, config.time());
    this.mutations =
        Mutations.read(disks.listed(), (command, part) -> concerns(command, part, definition()));
    if (mutations.last() > 0 && !readOnly && durability == Durability.DURABLE) {
      // A killed process may have left a mutation's file unsynced, and a BACKUP would copy it.
      disks.home().syncDirectory("");
    }
    this.ownRestores = new RestoreFile(directory);
    this.cancelled = new CancelledParts(disks.home());
    lastBlock.set(mutations.last());
    for (Part part : parts.parts()) {
      long block = Math.max(part.name().maxBlock(), part.name().mutation());
      lastBlock.accumulateAndGet(block, Math::max);
    }
    this.patchUse = new PatchUse(config.time());
    this.smallParts = new SmallParts(this);
    parts.committingBy(smallParts::commit);
    this.publisher = new TablePublisher(this, frozen());
  }

  /** The present definition, with mutations that do not change any more. */
  private Present frozen() {
    Present now = present();
    return new Present(
        now.entry(),
        now.definition(),
        now.history(),
        now.dataVersion(),
        now.lastMutation(),
        mutations.frozenForReads());
  }

  public PatchUse patchUse() {
    return patchUse;
  }

  /** Whether it has patches, or may soon have some. */
  public boolean isPatched() {
    return parts.hasPatches() || patchUse.needsIds();
  }

  /** A new patch must have a higher version, or parts would count as having it. */
  public long highestVersion() {
    return Math.max(parts.highestVersion(), mutations.last());
  }

  public SmallParts smallParts() {
    return smallParts;
  }

  public TablePublisher publisher() {
    return publisher;
  }

  public static TableDefinition definition(TableEntry entry, EngineConfig config) {
    return definition(
        entry.create(), config.durability(), Replication.profile(entry.create(), config.profile()));
  }

  /** The dictionaries and SQL functions that a stored mutation can name. */
  public StoredObjects objects() {
    return catalog.storedObjects();
  }

  /** The definition with what the durability asks for, where the table does not say itself. */
  public static TableDefinition definition(
      CreateTable create, Durability durability, TableSettings.Profile profile) {
    // What is there is not judged again by what a CREATE may say.
    TableDefinition definition = TableDefinition.ofStored(create, profile).existing();
    if (durability == Durability.FAST) {
      return definition;
    }
    Map<String, Literal> settings = new LinkedHashMap<>();
    settings.put(PartKeys.FSYNC_AFTER_INSERT.name(), Literal.IntegerLiteral.of(1));
    settings.put(PartKeys.FSYNC_PART_DIRECTORY.name(), Literal.IntegerLiteral.of(1));
    settings.putAll(TableSettings.usable(create.settings(), profile));
    return definition.with(TableSettings.of(settings, profile));
  }

  /** The columns that may hold instants or times without a zone. */
  Set<String> ambiguousColumns() {
    TableEntry now = entry();
    return catalog.ambiguousTimes().of(now.uuid(), now.create());
  }

  /** The definition that the table would have after a change. */
  public TableDefinition definition(CreateTable create) {
    return TtlWaits.applied(
        definition(create, durability, profile),
        catalog.ambiguousTimes().of(entry().uuid(), create));
  }

  public TableDefinition definition() {
    lock.lock();
    try {
      return definition;
    } finally {
      lock.unlock();
    }
  }

  public TableName name() {
    return entry().name();
  }

  public TableEntry entry() {
    lock.lock();
    try {
      return entry;
    } finally {
      lock.unlock();
    }
  }

  /** A number that grows with each rename and ALTER, also if a later one undoes it. */
  public long entryVersion() {
    return entryVersion.get();
  }

  /** Counts renames that have led back to the table's name. */
  public void renamedBack() {
    entryVersion.incrementAndGet();
  }

  public CreateTable create() {
    TableEntry now = entry();
    return now.create().named(false, now.name(), Optional.empty());
  }

  public UUID uuid() {
    return entry().uuid();
  }

  public Disk directory() {
    return directory;
  }

  public TableDisks disks() {
    return disks;
  }

  public Present present() {
    lock.lock();
    try {
      return new Present(entry, definition, history, dataVersion, mutations.last(), mutations);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Whether the table has not been altered or renamed since. Parts and mutations that were looked
   * at in between then fit that definition.
   */
  @SuppressWarnings("ReferenceEquality") // each change of a table makes a new definition
  boolean isPresent(Present earlier) {
    return definition() == earlier.definition();
  }

  /** As {@link #present}, but throws UNKNOWN_TABLE when the table is retired. */
  Present presentIfOpen() {
    return locked(
        () -> {
          requireOpen();
          return present();
        });
  }

  /** Computes something while the definition cannot change. */
  private <T> T locked(Supplier<T> step) {
    lock.lock();
    try {
      return step.get();
    } finally {
      lock.unlock();
    }
  }

  public TableSettings.Profile profile() {
    return profile;
  }

  public EngineResources resources() {
    return resources;
  }

  public BufferAllocator allocator() {
    return resources.allocator();
  }

  public BufferAllocator backgroundAllocator() {
    return resources.backgroundAllocator();
  }

  public boolean readOnly() {
    return readOnly;
  }

  public Mutations mutations() {
    return mutations;
  }

  public CommittingParts arriving() {
    return arriving;
  }

  /** The lists of dropped parts that are on the disk. */
  List<DroppedParts> dropLists() {
    return dropLists;
  }

  public ReplicaHooks hooks() {
    return hooks;
  }

  /** Called once, before the table is used. */
  public void hooks(ReplicaHooks given) {
    hooks = given;
  }

  /** Sets a step that must succeed before a merge is committed. Before the table is used. */
  public void beforeMerges(IoAction step) {
    beforeMerge = step;
  }

  IoAction beforeMerge() {
    return beforeMerge;
  }

  public boolean durable() {
    return durability == Durability.DURABLE;
  }

  public ReentrantReadWriteLock commits() {
    return commits;
  }

  public PartSet partSet() {
    return parts;
  }

  public LinkedFiles linkedFiles() {
    return linkedFiles;
  }

  public long nextBlock() {
    return lastBlock.incrementAndGet();
  }

  long lastBlock() {
    return lastBlock.get();
  }

  public Refills refills() {
    return refills;
  }

  public CancelledParts cancelled() {
    return cancelled;
  }

  /** Whether a merge may fold rows to nothing. */
  public boolean cancelsRows() {
    return switch (definition().kind()) {
      case SUMMING, COLLAPSING, VERSIONED_COLLAPSING -> true;
      default -> false;
    };
  }

  /** Makes later block numbers greater than this one. */
  public void skipBlocksUpTo(long block) {
    lastBlock.accumulateAndGet(block, Math::max);
  }

  /** The first of that many consecutive block numbers. */
  public long nextBlocks(int count) {
    return lastBlock.getAndAdd(count) + 1;
  }

  /** A name for the directory of an insert. */
  public String temporary() {
    return "tmp_insert_" + resources.nextTemporary();
  }

  /** The active parts for a read of all rows, held until the caller closes the snapshot. */
  public PartSnapshot completeSnapshot() {
    if (inDoubt()) {
      throw doubted();
    }
    hooks
        .unloadedPart()
        .ifPresent(
            part -> {
              throw unloaded(part);
            });
    boolean restoring = hooks.restoring();
    PartSnapshot snapshot = parts.snapshot();
    if (restoring || hooks.restoring()) {
      snapshot.close();
      throw restoreUnfinished();
    }
    return snapshot;
  }

  /** Refuses reads from now on, because a read-only engine may have only a part of a commit. */
  public void doubt(String why) {
    doubt = Optional.of(why);
  }

  public boolean inDoubt() {
    return doubt.isPresent();
  }

  EngineException doubted() {
    return EngineException.of(
        ErrorCode.UNFINISHED,
        "can't read table %s: this read-only engine may have only a part of a commit,"
            + " because %s, or set %s = 1 to read an incomplete commit",
        name().text(),
        doubt.orElseThrow(),
        ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS);
  }

  EngineException unloaded(PartName part) {
    return EngineException.of(
        ErrorCode.NO_REPLICA_HAS_PART,
        "can't read table %s: this replica could not load part %s; see"
            + " system.replication_queue for the reason, or ask another replica. With the table"
            + " setting shared_storage_allow_missing_parts = 1, queries run without the rows of"
            + " that part",
        name().text(),
        part);
  }

  EngineException restoreUnfinished() {
    return EngineException.of(
        ErrorCode.TABLE_IS_READ_ONLY,
        "can't read table %s: SYSTEM RESTORE REPLICA is unfinished, so rows are missing."
            + " It continues in the background while ZooKeeper is reachable; see"
            + " system.replicas and system.replication_queue",
        name().text());
  }

  /** The commands that a part needs to match the definition. */
  public List<Alter.Command> changes(Part part) {
    return present().changes(part);
  }

  /** Whether a command is for the partition of a part. */
  public boolean concerns(Command command, PartName part, TableDefinition definition) {
    return TableMutations.partition(command)
        .map(p -> PartitionIds.meant(definition, p, allocator()).test(Patches.inItsPartition(part)))
        .orElse(true);
  }

  /** Throws ABORTED unless all sources of a merge or mutation are still active. */
  void requireThere(List<PartName> sources) {
    for (PartName source : sources) {
      if (!parts.isActive(source)) {
        throw EngineException.of(
            ErrorCode.ABORTED,
            "table %s: part %s was dropped while it was being merged or mutated, so the"
                + " result is discarded",
            name().text(),
            source);
      }
    }
  }

  /** The RESTORE statements that have not finished with this table. */
  public RestoreList restores() {
    return hooks.sharedRestores().orElse(ownRestores);
  }

  /** The list in the table's directory. That of a replica is a copy, which outlasts the znodes. */
  public RestoreList storedRestores() {
    return ownRestores;
  }

  /** Whether the table takes only the rows of an unfinished RESTORE. */
  public boolean isClosedByRestore() {
    // An entry is in the table's list before it leaves that of the engine.
    for (UnfinishedRestore entry : resources.creatingRestores().known()) {
      if (entry.closed() && entry.uuid().equals(uuid())) {
        return true;
      }
    }
    List<UnfinishedRestore> own = restores().known();
    return !own.isEmpty() && own.stream().anyMatch(UnfinishedRestore::closed);
  }

  public RestoredRows restoredRows() {
    return restoredRows;
  }

  /** Refuses rows while the table is closed. A replica asks whether the RESTORE has just ended. */
  public void refuseRowsIfClosedByRestore(String what) {
    if (isClosedByRestore()) {
      restores().current();
      refuseIfClosedByRestore(ErrorCode.TABLE_IS_READ_ONLY, what);
    }
  }

  public void refuseIfClosedByRestore(ErrorCode code, String what) {
    if (isClosedByRestore()) {
      throw EngineException.of(
          code,
          "can't %s %s: its RESTORE is unfinished. Wait for it, run it again, or give it up with SYSTEM ABANDON RESTORE; system.coppice_status has the statement",
          what,
          name().text());
    }
  }

  public void refuseIfReadOnly(String what) {
    refuseIfOpenedReadOnly(what);
    TableProtection.requireWritable(this, what);
  }

  /** As {@link #refuseIfReadOnly}, for what the setting {@code table_readonly} allows. */
  public void refuseIfOpenedReadOnly(String what) {
    if (readOnly && present().history().isPresent()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "can't %s %s: it is replicated, and %s",
          what,
          name().text(),
          definition().oldSyntax()
              ? "uses the old syntax with keys among the engine's arguments, which is supported"
                  + " only for reading; copy its rows into a new table with INSERT SELECT"
              : "the engine is read-only or has no ZooKeeper; open it for writing, with a ZooKeeper");
    }
    if (readOnly) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't %s %s: the engine was opened read-only; open it for writing",
          what,
          name().text());
    }
  }

  // Changing the definition

  /** Stores a new definition and files of the table's directory in one atomic step. */
  public void store(
      CreateTable create,
      Map<String, String> files,
      ColumnRenames renames,
      Consumer<TableEntry> then) {
    catalog
        .lock()
        .change(
            "alter table " + name().text(),
            () -> {
              if (!isOpen()) {
                throw EngineException.of(
                    ErrorCode.UNKNOWN_TABLE,
                    "table %s was dropped or detached while it was being altered; if it was"
                        + " detached, attach it and run the ALTER again",
                    name().text());
              }
              disks.prepare(create);
              then.accept(catalog.store(entry(), create, files, renames));
            });
  }

  /** Takes a definition that the replicas have agreed on. */
  public void become(TableEntry other, SchemaHistory later) {
    TableDefinition changed = definition(other.create());
    lock.lock();
    try {
      dataVersion += later.changes().equals(history.orElseThrow().changes()) ? 0 : 1;
      history = Optional.of(later);
      adopt(other, changed);
    } finally {
      lock.unlock();
    }
  }

  /** Takes the definition of a restored replica, whose history begins anew. */
  public void becomeRestored(TableEntry other) {
    TableDefinition changed = definition(other.create());
    lock.lock();
    try {
      if (!history.orElseThrow().equals(SchemaHistory.NONE) || !entry.equals(other)) {
        historyStart = ++dataVersion;
      }
      history = Optional.of(SchemaHistory.NONE);
      adopt(other, changed);
    } finally {
      lock.unlock();
    }
  }

  /** Refuses rows of a definition whose later changes a restore of the replica has forgotten. */
  public void requireHistorySince(Present begun) {
    lock.lock();
    try {
      if (begun.dataVersion() < historyStart) {
        throw EngineException.of(
            ErrorCode.TABLE_IS_READ_ONLY,
            "table %s: the replica was restored during the insert; send the insert again",
            entry.name().text());
      }
    } finally {
      lock.unlock();
    }
  }

  public void become(TableEntry other) {
    TableDefinition changed = definition(other.create());
    lock.lock();
    try {
      adopt(other, changed);
    } finally {
      lock.unlock();
    }
  }

  @GuardedBy("lock")
  private void adopt(TableEntry other, TableDefinition changed) {
    entryVersion.addAndGet(entry.equals(other) ? 0 : 1);
    entry = other;
    definition = changed;
    disks.adopt(other.create().settings());
    parts.oldPartsLifetime(
        PartSetSettings.of(changed).with(other.create().settings()).oldPartsLifetime());
    publisher.adopt(frozen());
  }

  /** Takes a definition together with the mutations that were stored with it. */
  public void become(TableEntry altered, List<Mutation> stored) {
    TableDefinition after = definition(altered.create());
    lock.lock();
    try {

      for (Mutation mutation : stored) {
        if (!mutation.ofDefinition().isEmpty()) {
          dataVersion++;
        }
        mutations.add(mutation);
      }
      adopt(altered, after);
    } finally {
      lock.unlock();
    }
  }

  // Reference counting

  /** Runs work during which the table's files stay. */
  public void using(IoAction work) throws IOException {
    begin();
    try {
      work.run();
    } finally {
      end();
    }
  }

  /** Runs work while no other thread adds, changes or removes parts. */
  public void exclusively(IoAction work) throws IOException {
    using(
        () -> {
          commits.writeLock().lock();
          try {
            work.run();
          } finally {
            commits.writeLock().unlock();
          }
        });
  }

  public boolean isOpen() {
    return !parts.isStale() && !isRetired(); // a full heap can keep a stale table from retiring
  }

  boolean isRetired() {
    lock.lock();
    try {
      return gone != null;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Deletes a temporary directory, unless the table is closed: a committed change may then still
   * rename it. The next start deletes what is left.
   */
  public void deleteTemporary(String name) {
    if (isOpen()) {
      Cleanup.run("delete " + name, () -> directory().deleteRecursively(name));
    }
  }

  /** Counts a user of the table's files, who calls {@link #end}. */
  public void begin() {
    lock.lock();
    try {
      requireOpen();
      users++;
    } finally {
      lock.unlock();
    }
  }

  private void requireOpen() {
    lock.lock();
    try {
      if (gone != null) {
        throw EngineException.of(ErrorCode.UNKNOWN_TABLE, "table %s %s", entry.name().text(), gone);
      }
    } finally {
      lock.unlock();
    }
    parts.requireNotStale();
  }

  /** Counts a user of the table's files, who calls {@link #end}; not if it is gone. */
  public boolean tryBegin() {
    lock.lock();
    try {
      if (gone == null) {
        users++;
      }
      return gone == null;
    } finally {
      lock.unlock();
    }
  }

  /** As {@link #begin}, for a user who changes no file and calls {@link #endReading}. */
  public void beginReading() {
    lock.lock();
    try {
      begin();
      readers++;
    } finally {
      lock.unlock();
    }
  }

  public void endReading() {
    end(1);
  }

  public void end() {
    end(0);
  }

  /** See {@code ManagedStorage.whenUnwritten}. */
  public void whenUnwritten(Runnable then) {
    lock.lock();
    try {
      if (users > readers) {
        whenUnwritten = then;
        return;
      }
    } finally {
      lock.unlock();
    }
    then.run();
  }

  private void end(int reading) {
    Runnable last = null;
    Runnable unwritten = null;
    lock.lock();
    try {
      users--;
      readers -= reading;
      if (users == readers) {
        unwritten = whenUnwritten;
        whenUnwritten = null;
      }
      if (users == 0) {
        last = whenUnused;
        whenUnused = null;
      }
    } finally {
      lock.unlock();
    }
    if (unwritten != null) {
      unwritten.run();
    }
    if (last != null) {
      last.run();
    }
  }

  /**
   * Sets a step that closes files once the retired table has no user. It cannot run earlier: the
   * catalog is locked when a table retires, and a user may be waiting for that lock.
   */
  public void onUnused(Runnable step) {
    closing = step;
  }

  /** Adds a step that stops background work. Steps added later run first. */
  public void onRetire(Runnable step) {
    onRetire.add(0, step);
  }

  /** See {@code ManagedStorage.retire}. */
  public void retire(String why, Runnable after) {
    onRetire.forEach(Runnable::run);
    Runnable then =
        () -> {
          parts.parts().forEach(Part::leaveCache);
          closing.run();
          after.run();
        };
    boolean unused;
    lock.lock();
    try {
      gone = why;
      unused = users == 0;
      if (!unused) {
        whenUnused = then;
      }
    } finally {
      lock.unlock();
    }
    if (unused) {
      then.run();
    }
  }
}
