package io.coppice.engine.resources;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.RequiredModules;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadOnlyDisk;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Periodic;
import io.coppice.engine.Appender;
import io.coppice.engine.AsyncInserts;
import io.coppice.engine.Distribution;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.engine.background.BackgroundPool;
import io.coppice.engine.background.WorkSource;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.redo.RedoDisk;
import io.coppice.engine.runtime.BufferPool;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.DirectoryLock;
import io.coppice.engine.runtime.RecordHandles;
import io.coppice.engine.runtime.WorkerPool;
import io.coppice.engine.store.RestoreFile;
import io.coppice.engine.store.RestoreList;
import io.coppice.engine.version.VersionStore;
import io.coppice.parts.cache.CacheFiller;
import io.coppice.parts.cache.ColumnCache;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.scan.ConditionCache;
import io.coppice.parts.scan.FrameCache;
import io.coppice.parts.scan.MarkCache;
import io.coppice.replicated.transaction.PendingTransactions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/** The memory, threads, caches and directory lock that an engine's tables share. Thread-safe. */
public final class EngineResources {
  private static final long MARK_CACHE_BYTES = Math.min(64L << 20, Heap.budgetBytes() / 8);
  private static final long DERIVED_CACHE_BYTES = Math.min(1L << 30, Heap.budgetBytes() / 3);
  private static final long FRAME_CACHE_BYTES = Math.min(128L << 20, Heap.budgetBytes() / 16);

  /** The default limit of the cache of columns. */
  public static final long COLUMN_CACHE_BYTES = Math.min(1L << 30, Heap.budgetBytes() / 4);

  private volatile boolean viewsStartStopped;

  private static final int MOVE_THREADS = 8;

  private final EngineConfig config;
  private final boolean newToCoppice;
  private final Disk disk;
  private final Redo redo;
  private final Disks disks;
  private final DiskSpace space;
  private final RestoreList creatingRestores;
  private final ViewCommitGate viewCommits;
  private final SpoolSenders spoolSenders;
  private final VersionStore versions = new VersionStore();
  private final AtomicLong temporaries = new AtomicLong();
  private final AtomicLong scratches = new AtomicLong();
  private final Optional<DirectoryLock> directoryLock;

  /** The whole budget: statements and background work. */
  private final BufferAllocator memory;

  private final BufferAllocator allocator;
  private final BufferAllocator backgroundAllocator;
  private final BufferAllocator lingeringAllocator;
  private final BufferPool pool;
  private final DerivedCache derived = new DerivedCache(DERIVED_CACHE_BYTES);
  private final MarkCache marks = new MarkCache(MARK_CACHE_BYTES, derived);
  private final FrameCache frames = new FrameCache(FRAME_CACHE_BYTES);
  private final ConditionCache conditions = new ConditionCache(FRAME_CACHE_BYTES / 4);
  private final IndexCaches indexCaches = new IndexCaches(marks, frames, conditions);
  private final ColumnCache columns;
  private final CacheFiller cacheFiller;
  private final ExecutorService cacheThread =
      new ThreadPoolExecutor(
          0,
          1,
          WorkerPool.IDLE_SECONDS,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          task -> thread(task, "coppice-cache"));
  private final AtomicReference<Runnable> endOfHeapLimit = new AtomicReference<>(() -> {});
  private final WorkerPool workers;
  private final ExecutorService syncs;
  private final Periodic housekeeping = new Periodic("coppice-housekeeping");
  private final EngineStatistics statistics;
  private final AsyncInserts asyncInserts;
  private final Set<Appender> appenders = ConcurrentHashMap.newKeySet();
  private final BackgroundPool background;

  /** Apart from merges, so that none of those waits for a slow disk. */
  private final BackgroundPool moves;

  private final Optional<Replication> replication;
  private final PendingTransactions pendingTransactions;
  private final Distribution distribution;

  /**
   * The suppliers are asked only after the tables have been opened.
   *
   * @param merging gives the tables, which have merges and mutations
   * @param moving gives their moves between disks
   */
  public EngineResources(
      EngineConfig config,
      Supplier<Collection<? extends WorkSource>> merging,
      Supplier<Collection<? extends WorkSource>> moving,
      Function<EngineResources, Distribution> distributing)
      throws IOException {
    this.config = config;
    RequiredModules.check();

    if (config.readOnly() && !config.disk().exists("")) {
      throw EngineException.of(
          ErrorCode.FILE_DOESNT_EXIST,
          "the data directory %s does not exist; it is created only when it is opened for writing",
          config.disk().describe(""));
    }
    statistics = new EngineStatistics(config.time());
    newToCoppice =
        config.path().filter(path -> !Files.exists(path.resolve(DirectoryLock.FILE))).isPresent();
    if (config.path().isPresent() && !config.readOnly()) {
      Disks.createDurably(config.path().get().toAbsolutePath());
      directoryLock =
          Optional.of(
              DirectoryLock.take(
                  config.path().get(), Instant.ofEpochMilli(config.time().wallMillis())));
    } else {
      directoryLock = Optional.empty();
    }

    LocalDisk.Fence fence =
        directoryLock.<LocalDisk.Fence>map(DirectoryLock::file).orElse(() -> {});
    Disk stored =
        directoryLock.isPresent() ? LocalDisk.fenced(config.disk(), fence) : config.disk();
    redo = new Redo(stored, fence, config.time());
    Disk data = new RedoDisk(redo, stored);
    disk = config.readOnly() ? ReadOnlyDisk.besideWriter(data) : data;
    try {
      if (!config.readOnly()) {
        redo.start();
      }
      creatingRestores = new RestoreFile(disk);
      pendingTransactions = new PendingTransactions(disk, versions::atomically);
      spoolSenders = new SpoolSenders(disk, config.time().monotonicNanos());
      disks = new Disks(config.storage(), data, config.readOnly(), config.time());
    } catch (IOException | RuntimeException | Error e) {
      if (directoryLock.isPresent()) {
        directoryLock.get().close();
      }
      throw e;
    }
    space = new DiskSpace(stored, config); // a redo log in doubt would refuse a new reserve
    viewCommits = new ViewCommitGate(config.time());
    BufferPool.Pooled pooled = BufferPool.allocator(config.memoryBytes());
    memory = pooled.allocator();
    allocator = memory.newChildAllocator("statements", 0, config.memoryBytes());
    backgroundAllocator = memory.newChildAllocator("background", 0, config.memoryBytes());
    lingeringAllocator = memory.newChildAllocator("lingering", 0, config.memoryBytes());
    pool = pooled.pool();
    columns =
        new ColumnCache(
            COLUMN_CACHE_BYTES,
            memory::getHeadroom,
            statistics.counter(Event.COLUMNS_CACHE_HITS),
            statistics.counter(Event.COLUMNS_CACHE_MISSES));
    pool.beforeGrowing(columns::shrink);
    cacheFiller = new CacheFiller(columns, config.time(), backgroundAllocator, cacheThread);
    workers =
        new WorkerPool(
            config.threads(), task -> thread(task, "coppice-work"), config.time()::monotonicNanos);
    syncs =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            WorkerPool.IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            task -> thread(task, "coppice-sync"));
    asyncInserts =
        new AsyncInserts(
            config.time(),
            workers,
            task -> thread(task, "coppice-async-inserts"),
            statistics,
            config
                .replication()
                .flatMap(ReplicationConfig::scheduler)
                .flatMap(Scheduler::forAsyncInserts));
    background =
        new BackgroundPool(
            config.time(),
            merging,
            task -> thread(task, "coppice-merges"),
            config.readOnly() ? 0 : config.backgroundThreads());
    moves =
        new BackgroundPool(
            config.time(),
            moving,
            task -> thread(task, "coppice-moves"),
            config.readOnly() ? 0 : Math.min(MOVE_THREADS, config.backgroundThreads()));
    replication =
        config
            .replication()
            .filter(any -> !config.readOnly())
            .map(given -> new Replication(given, config));
    distribution = distributing.apply(this);
    Heap.add(columns);
    Heap.add(indexCaches);
    Heap.add(derived); // last, so that the others give way first
  }

  private static Thread thread(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** A thread of its own, because a column of a large merge would keep a worker from queries. */
  public static void startMergeLane(Runnable lane) {
    thread(lane, "coppice-optimize").start();
  }

  public EngineConfig config() {
    return config;
  }

  /** Whether the directory lacked the lock file, which every release leaves behind. */
  public boolean isNewToCoppice() {
    return newToCoppice;
  }

  public Disk disk() {
    return disk;
  }

  /** A number for a temporary name, which no table of this engine has had. */
  public long nextTemporary() {
    return temporaries.incrementAndGet();
  }

  /** A number for the scratch directory of a backup or restore. */
  public long nextScratch() {
    return scratches.incrementAndGet();
  }

  /** The entries of the restores that have not yet created all their tables. */
  public RestoreList creatingRestores() {
    return creatingRestores;
  }

  public ViewCommitGate viewCommits() {
    return viewCommits;
  }

  public SpoolSenders spoolSenders() {
    return spoolSenders;
  }

  /** The state of all tables that readers see. */
  public VersionStore versions() {
    return versions;
  }

  public PendingTransactions pendingTransactions() {
    return pendingTransactions;
  }

  public Disks disks() {
    return disks;
  }

  public BackgroundPool moves() {
    return moves;
  }

  public DiskSpace space() {
    return space;
  }

  public BufferAllocator allocator() {
    return allocator;
  }

  public BufferAllocator backgroundAllocator() {
    return backgroundAllocator;
  }

  /** For scans that may stay open until the garbage collector finds them, even after the close. */
  public BufferAllocator lingeringAllocator() {
    return lingeringAllocator;
  }

  public ConditionCache conditions() {
    return conditions;
  }

  public ColumnCache columns() {
    return columns;
  }

  /** Fills the cache of columns while no statement runs, if the engine has background threads. */
  public void startFillingCache(BooleanSupplier statementRuns) {
    if (config.backgroundThreads() > 0
        && config.replication().flatMap(ReplicationConfig::scheduler).isEmpty()) {
      cacheFiller.start(statementRuns);
    }
  }

  /** Comes before the tables are closed, because the filler reads them. */
  public void stopFillingCache() {
    cacheFiller.close();
    cacheThread.shutdownNow();
    awaitEnd(cacheThread);
  }

  public FrameCache frames() {
    return frames;
  }

  public MarkCache marks() {
    return marks;
  }

  public WorkerPool workers() {
    return workers;
  }

  /** Threads that wait for the disk, so that the workers need not. */
  public ExecutorService syncs() {
    return syncs;
  }

  /** See {@link BufferPool#age} and {@link IndexCaches#age}. */
  public void ageBuffers() {
    pool.age();
    indexCaches.age();
    derived.dropRetired();
  }

  public Periodic housekeeping() {
    return housekeeping;
  }

  public EngineStatistics statistics() {
    return statistics;
  }

  public AsyncInserts asyncInserts() {
    return asyncInserts;
  }

  /** The appenders that are open. */
  public Set<Appender> appenders() {
    return appenders;
  }

  /** Commits the rows of appenders that their owners have not closed. */
  public void closeAppenders() {
    closeAppenders(any -> true);
  }

  public void closeAppenders(Predicate<Appender> chosen) {
    for (Appender appender : appenders.stream().filter(chosen).toList()) {
      try {
        appender.close();
      } catch (EngineException e) {
        System.getLogger(Appender.class.getName())
            .log(System.Logger.Level.WARNING, "closing an appender with its engine", e);
      }
    }
  }

  public Redo redo() {
    return redo;
  }

  public BackgroundPool background() {
    return background;
  }

  public Optional<Replication> replication() {
    return replication;
  }

  public Distribution distribution() {
    return distribution;
  }

  public void limitMemory(long bytes) {
    List.of(memory, allocator, backgroundAllocator, lingeringAllocator)
        .forEach(one -> one.setLimit(bytes));
    pool.setBudget(bytes);
    columns.shrink();
  }

  public long takenBytes() {
    return memory.getAllocatedMemory();
  }

  /** Renews the lock of the directory; false if it is lost or cannot be read now. */
  public boolean keepLock() {
    directoryLock.ifPresent(held -> held.file().renew());
    try {
      return directoryLock.isEmpty() || directoryLock.get().file().loss().isEmpty();
    } catch (IOException e) {
      return false;
    }
  }

  /** Why the engine cannot go on, if it cannot. */
  public Optional<String> breakage() {
    return directoryLock
        .flatMap(held -> held.file().knownLoss())
        .or(background::breakage)
        .or(moves::breakage);
  }

  public void refuseIfReadOnly(String what) {
    if (config.readOnly()) {
      throw EngineException.of(
          ErrorCode.READONLY,
          "can't %s: the engine was opened read-only; open it for writing",
          what);
    }
  }

  public Replication requireReplication(String what) {
    return replication.orElseThrow(
        () ->
            EngineException.of(
                ErrorCode.NO_ZOOKEEPER,
                "can't %s: the engine has no ZooKeeper; configure one with"
                    + " EngineConfig.withReplication or --zookeeper",
                what));
  }

  public void limitHeap(long mostBytes) {
    endOfHeapLimit.getAndSet(mostBytes > 0 ? Heap.lowerBudget(mostBytes) : () -> {}).run();
  }

  /** Stops the threads and frees the memory and the directory. */
  public void close() {
    stopFillingCache();
    limitHeap(0);
    Heap.remove(columns);
    Heap.remove(indexCaches);
    Heap.remove(derived);
    derived.clear();
    columns.setLimitBytes(0);
    distribution.close();
    replication.ifPresent(Replication::close);
    moves.close();
    background.close();
    housekeeping.stop();
    workers.shutdown();
    housekeeping.close();
    awaitEnd(workers);
    syncs.shutdown();
    awaitEnd(syncs);
    Cleanup.run("empty the redo log", redo::stop);
    Cleanup.run("close the disks", disks::close);
    long heldBytes = memory.getAllocatedMemory();
    try {
      try (backgroundAllocator) {
        allocator.close();
      }
      // A lingering scan returns its memory through these two.
      if (lingeringAllocator.getChildAllocators().isEmpty()) {
        lingeringAllocator.close();
        memory.close();
      }
    } catch (IllegalStateException e) {
      throw new IllegalStateException(
          "the engine was closed while results, scans or batches of it were open ("
              + heldBytes
              + " bytes); close them first",
          e);
    } finally {
      pool.close();
      RecordHandles.forgetLastTypes();
      directoryLock.ifPresent(
          held -> {
            try {
              held.close();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    }
  }

  /** An interrupt does not end the wait, because the tasks still use the engine's memory. */
  private static void awaitEnd(ExecutorService threads) {
    boolean interrupted = false;
    while (true) {
      try {
        threads.awaitTermination(1, TimeUnit.MINUTES);
        break;
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether a refreshable view waits for SYSTEM START VIEW when it is opened. */
  public boolean viewsStartStopped() {
    return viewsStartStopped;
  }

  public void startViewsStopped(boolean stopped) {
    viewsStartStopped = stopped;
  }
}
