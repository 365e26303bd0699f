package io.coppice.engine.redo;

import io.coppice.base.check.Threshold;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.redo.Buffered.State;
import io.coppice.engine.runtime.Cleanup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Commits buffered directories to the redo log, and makes ordinary directories of them. Paths are
 * those of the data directory. Thread-safe.
 *
 * <p>The locks are taken in this order: {@code releasing}, {@code replacing}, and the monitor of a
 * directory.
 */
public final class Redo {
  /** A file that 1.0.0 refuses, because that release would miss the commits in the log. */
  public static final String MARKER = "view_commits/open_and_close_with_coppice_1.1_first.txt";

  private static final byte[] MARKER_TEXT =
      "format version: 4\nend\n".getBytes(StandardCharsets.US_ASCII);

  /** A younger part of a busy table will probably be merged away. */
  private static final Duration YOUNG = Duration.ofSeconds(2);

  /** A statement with more small parts writes the others to the disk, on several threads. */
  private static final int MAX_TEMPORARY = 64;

  private static final long MAX_LOGGED_BYTES =
      Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 64);

  private static final long MIN_FREE_BYTES = 1 << 20;

  private static final System.Logger LOG = System.getLogger(Redo.class.getName());

  private final Disk disk;
  private final LocalDisk.Fence fence;
  private final TimeSource time;
  final BufferedDirectories directories = new BufferedDirectories();

  /** Shared by all who use the log, and exclusive while another takes its place. */
  private final ReentrantReadWriteLock replacing = new ReentrantReadWriteLock();

  /** Held while directories become ordinary ones, so that the log forgets each once. */
  private final Lock releasing = new ReentrantLock();

  /** The last change that has forgotten a part, by its directory, until that change is synced. */
  private final Map<String, Long> forgotten = new ConcurrentHashMap<>();

  /** Null while there is no log that takes records. */
  private volatile RedoLog log;

  /** The highest number that a log on the disk may have; 0 if there is none. */
  private volatile long number;

  private volatile boolean inDoubt;
  private volatile boolean buffers;
  private volatile long usedNanos;

  /**
   * @param disk the data directory itself
   * @param fence of the directory's lock
   */
  public Redo(Disk disk, LocalDisk.Fence fence, TimeSource time) {
    this.disk = disk;
    this.fence = fence;
    this.time = time;
  }

  // Starting and stopping

  /**
   * Replays the log that a crash has left. If the disk refuses, its parts are read from memory
   * until a checkpoint succeeds.
   */
  public void start() throws IOException {
    buffers = disk.requestThreads().isEmpty();
    if (!disk.exists(RedoRecords.DIRECTORY) && !disk.exists(MARKER)) {
      return;
    }
    RedoRecords.Contents found = RedoRecords.read(disk);
    if (found.tornBytes() > 0) {
      LOG.log(
          System.Logger.Level.INFO,
          "{0} ends with {1} bytes of an unfinished commit, which is left out",
          disk.describe(RedoRecords.path(found.number())),
          found.tornBytes());
    }
    number = Math.max(1, found.number());
    for (Map.Entry<String, RedoRecords.Logged> one : found.directories().entrySet()) {
      directories.add(buffered(one.getKey(), one.getValue(), found(one.getKey(), one.getValue())));
    }
    inDoubt = true; // the ended process may not have synced what was read
    Cleanup.run("replay the redo log", this::empty);
    if (inDoubt && isDiskFull()) {
      Cleanup.run("sync the redo log", this::keepLog);
    }
  }

  /** Makes the log durable as it is, so that statements can free space. */
  private void keepLog() throws IOException {
    for (long last : RedoRecords.lastNumber(disk).stream().toList()) {
      disk.syncFile(RedoRecords.path(last));
      disk.syncDirectory(RedoRecords.DIRECTORY);
      inDoubt = false;
    }
  }

  /** Whether the room may not suffice for a new log and the files of its directories. */
  boolean isDiskFull() {
    try {
      return disk.freeBytes() < MIN_FREE_BYTES + 2 * directories.loggedBytes();
    } catch (IOException unknown) {
      return false;
    }
  }

  /** The system's cache may hold files whose sync has failed, so a start writes all anew. */
  private State found(String path, RedoRecords.Logged logged) throws IOException {
    if (!disk.exists(path)) {
      return State.LOGGED;
    }
    if (!logged.mayBeTorn() && !logged.files().isCopiedTo(disk.within(path))) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s differs from the part of that name in the redo log; another program may have"
              + " written it after a crash. Move the part to detached/, open the data directory,"
              + " and attach the part",
          disk.describe(path));
    }
    return State.DOUBTFUL;
  }

  /** Shows the directories of a log that another process writes. */
  public void show(RedoRecords.Contents contents) {
    contents
        .directories()
        .forEach((path, logged) -> directories.add(buffered(path, logged, State.LOGGED)));
  }

  /** Shows a small directory from memory from now on, because another process may delete it. */
  public void keep(String path) {
    if (directories.holding(path) != null || directories.loggedBytes() >= MAX_LOGGED_BYTES) {
      return;
    }
    try {
      List<Disk.Entry> entries = disk.list(path);
      long sizeBytes = entries.stream().mapToLong(Disk.Entry::sizeBytes).sum();
      if (Threshold.BUFFERED_DIRECTORY_BYTES.isExceededBy(sizeBytes)) {
        return;
      }
      MemoryDirectory files = new MemoryDirectory();
      for (Disk.Entry entry : entries) {
        SecondNames.copy(disk, path + "/" + entry.name(), files, entry.name());
      }
      if (disk.exists(path)) { // otherwise its deletion may have shortened the list
        directories.add(buffered(path, new RedoRecords.Logged(files, true, false), State.LOGGED));
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.DEBUG, path + " is read from the disk", e);
    }
  }

  /** A data directory with some logged parts of one table, for reading. */
  public static Disk showing(Disk disk, String table, Map<String, MemoryDirectory> parts) {
    Redo redo = new Redo(disk, () -> {}, TimeSource.system());
    parts.forEach(
        (name, files) ->
            redo.directories.add(
                redo.buffered(
                    table + "/" + name, new RedoRecords.Logged(files, true, false), State.LOGGED)));
    return new RedoDisk(redo, disk);
  }

  /** Writes all logged directories, and deletes the log. */
  public void stop() throws IOException {
    buffers = false;
    try {
      empty();
    } finally {
      if (log != null) {
        log.close();
      }
    }
  }

  private void empty() throws IOException {
    if (number == 0) {
      return;
    }
    releasing.lock();
    replacing.writeLock().lock();
    try {
      List<Buffered> logged = logged(any -> true);
      if (inDoubt && !logged.isEmpty()) {
        replace(); // otherwise a crash could keep only some parts of a commit
      } else if (log != null && !log.hasFailed() && logged.stream().anyMatch(one -> one.durable)) {
        log.flush(log.add(new byte[0], true), true);
      }
      writeBack(logged);
      deleteLog();
      logged.forEach(directories::remove);
    } finally {
      replacing.writeLock().unlock();
      releasing.unlock();
    }
  }

  private void deleteLog() throws IOException {
    RedoLog old = log;
    log = null;
    if (old != null) {
      Cleanup.run("close the redo log", old::close);
    }
    if (disk.exists(RedoRecords.DIRECTORY)) {
      // An older log must not be the last one that is left.
      deleteLogsBut(RedoRecords.lastNumber(disk).orElse(0L));
      disk.syncDirectory(RedoRecords.DIRECTORY);
      disk.deleteRecursively(RedoRecords.DIRECTORY);
    }
    disk.syncDirectory("");
    inDoubt = false;
    forgotten.clear();
    if (disk.exists(MARKER)) {
      disk.delete(MARKER);
      disk.syncDirectory(DiskPath.parent(MARKER));
    }
    number = 0;
  }

  private void deleteLogsBut(long kept) throws IOException {
    for (Disk.Entry file : disk.list(RedoRecords.DIRECTORY)) {
      String path = RedoRecords.DIRECTORY + "/" + file.name();
      if (!path.equals(RedoRecords.path(kept))) {
        disk.deleteRecursively(path);
      }
    }
  }

  // The log

  private List<Buffered> logged(Predicate<Buffered> which) {
    return directories.below("").stream().filter(Buffered::isLogged).filter(which).toList();
  }

  /** Begins a new log with the directories that remain. */
  private void replace() throws IOException {
    replacing.writeLock().lock();
    try {
      RedoRecords.Out first = new RedoRecords.Out();
      logged(any -> true).forEach(one -> RedoRecords.add(first, one.path, one.logged()));
      RedoLog old = log;
      log = null; // the new one may count although it is not finished
      if (old != null) {
        inDoubt |= old.isInDoubt();
        Cleanup.run("close the redo log", old::close);
      } else {
        number = Math.max(1, number);
        disk.createDirectories(DiskPath.parent(MARKER));
        disk.createDirectories(RedoRecords.DIRECTORY);
        disk.syncDirectory("");
        AtomicFile.write(disk, MARKER, MARKER_TEXT);
      }
      long next = number + 1;
      number = next;
      log = RedoLog.create(disk, next, first.toByteArray(), fence);
      inDoubt = false;
      forgotten.clear();
      Cleanup.run("delete the former redo log", () -> deleteLogsBut(number));
    } finally {
      replacing.writeLock().unlock();
    }
  }

  private boolean works() {
    RedoLog now = log;
    return now != null && !now.hasFailed();
  }

  private void replaceIf(BooleanSupplier needed) throws IOException {
    if (needed.getAsBoolean()) {
      replacing.writeLock().lock();
      try {
        if (needed.getAsBoolean()) {
          replace();
        }
      } finally {
        replacing.writeLock().unlock();
      }
    }
  }

  private interface Use {
    void of(RedoLog log) throws IOException;
  }

  /** Runs a step with a log that works, and that is not replaced meanwhile. */
  private void withLog(Use use) throws IOException {
    while (true) {
      replaceIf(() -> !works());
      replacing.readLock().lock();
      try {
        if (works()) {
          use.of(log);
          return;
        }
      } finally {
        replacing.readLock().unlock();
      }
    }
  }

  private boolean isInDoubt() {
    RedoLog now = log;
    return inDoubt || (now != null && now.isInDoubt());
  }

  /** Throws while a start may find a commit that has failed. Later changes would not fit it. */
  void requireNoDoubt() throws IOException {
    replaceIf(this::isInDoubt);
  }

  /** Makes it durable that the log has forgotten the parts which have left a directory. */
  void syncForgotten(String directory) throws IOException {
    if (forgotten.containsKey(directory)) {
      withLog(
          open -> {
            Long last = forgotten.get(directory);
            if (last != null) {
              open.flush(last, true);
              forgotten.remove(directory, last);
            }
          });
    }
  }

  // Buffered directories

  private Buffered buffered(String path, RedoRecords.Logged logged, State state) {
    return new Buffered(path, logged, state, time.wallMillis(), time.monotonicNanos());
  }

  /** Whether a new part of about this size should be written into memory. */
  public boolean hasRoom(long sizeBytes) {
    return buffers
        && !Threshold.BUFFERED_PART_BYTES.isExceededBy(sizeBytes)
        && directories.temporaryCount() < MAX_TEMPORARY
        && directories.loggedBytes() < MAX_LOGGED_BYTES;
  }

  /** Gives files a temporary name. */
  void addTemporary(String path, MemoryDirectory files) throws IOException {
    if (!directories.add(
        buffered(path, new RedoRecords.Logged(files, false, false), State.TEMPORARY))) {
      throw new FileAlreadyExistsException(disk.describe(path));
    }
  }

  /** The files of a directory that the log has. They do not change. */
  public Optional<MemoryDirectory> logged(String path) {
    return Optional.ofNullable(directories.holding(path))
        .filter(one -> one.isLogged() && one.path.equals(path))
        .map(one -> one.files);
  }

  /** The present files of a temporary directory, if it is buffered. */
  public Optional<Disk> copyOf(String path) throws IOException {
    Buffered directory = directories.holding(path);
    return directory == null
        ? Optional.empty()
        : Optional.of(directory.files.copyOf(directory.within(path)));
  }

  /** Whether a directory is in the log, and has never been on the disk. */
  public boolean isOnlyLogged(String path) {
    Buffered directory = directories.holding(path);
    return directory != null && directory.state == State.LOGGED;
  }

  /** Whether {@link #commit} takes a directory. */
  public boolean canCommit(String path) {
    Buffered directory = directories.holding(path);
    return directory != null && directory.state == State.TEMPORARY;
  }

  /**
   * The rename of a buffered directory to the name of a part.
   *
   * @param durable whether it must survive a power cut, also if no file was synced
   * @param writtenAtOnce whether the disk gets the files before the commit returns
   */
  public record Rename(String from, String to, boolean durable, boolean writtenAtOnce) {}

  /**
   * Makes some renames at once, with one sync. Nothing may have their new names.
   *
   * @throws IOException if none has happened
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if none has happened, but a start may find all
   */
  public void commit(List<Rename> renames) throws IOException {
    List<Buffered> added = new ArrayList<>();
    RedoRecords.Out changes = new RedoRecords.Out();
    for (Rename rename : renames) {
      Buffered source = directories.holding(rename.from());
      MemoryDirectory files = source.files.copyOf(source.within(rename.from()));
      files.seal();
      boolean durable = rename.durable() || files.isSynced();
      RedoRecords.Logged logged =
          new RedoRecords.Logged(files, durable, rename.writtenAtOnce() || !durable);
      RedoRecords.add(changes, rename.to(), logged);
      added.add(buffered(rename.to(), logged, State.COMMITTING));
    }
    byte[] record = changes.toByteArray();
    Runnable finish = () -> finish(renames, added);
    replaceIf(this::isLarge);
    requireNoDoubt();
    try {
      withLog(open -> append(open, record, added));
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      if (added.isEmpty() || !added.get(0).isLogged()) { // giving up the lock can fail too
        refuseIfInDoubt(e);
        throw e;
      }
    }
    try {
      finish.run();
    } catch (RuntimeException | Error e) {
      // The commit stands. Its owner deletes the temporary directories, and a checkpoint writes.
    }
  }

  /** Nothing needs memory behind the sync. */
  private void append(RedoLog open, byte[] record, List<Buffered> added) throws IOException {
    boolean durable = added.stream().anyMatch(one -> one.durable);
    try {
      for (Buffered directory : added) {
        if (!directories.add(directory)) {
          throw new FileAlreadyExistsException(disk.describe(directory.path));
        }
      }
      usedNanos = time.monotonicNanos();
      open.flush(open.add(record, durable), durable);
    } catch (IOException | RuntimeException | Error e) {
      for (int i = 0; i < added.size(); i++) {
        added.get(i).state = State.GONE; // first, because it needs no memory
      }
      added.forEach(directories::remove);
      throw e;
    }
    for (int i = 0; i < added.size(); i++) {
      added.get(i).state = State.LOGGED;
    }
  }

  private void refuseIfInDoubt(Throwable failure) {
    try {
      requireNoDoubt();
    } catch (IOException | OutOfMemoryError e) {
      failure.addSuppressed(e);
      throw new EngineException(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          "the disk failed during a commit, and again while the commit was being undone."
              + " The new parts are not visible, and are deleted when the disk works again. A"
              + " restart before that can make them visible, so check the table before you retry: "
              + IoFailures.describe(failure),
          failure);
    }
  }

  private void finish(List<Rename> renames, List<Buffered> added) {
    for (int i = 0; i < renames.size(); i++) {
      Rename rename = renames.get(i);
      Buffered directory = added.get(i);
      Cleanup.run("delete " + rename.from(), () -> deleteTemporary(rename.from()));
      if (rename.writtenAtOnce()) {
        Cleanup.run("write " + rename.to(), () -> directory.writeBack(disk, false));
      }
    }
  }

  /** Deletes a path of a temporary directory, or that directory. */
  void deleteTemporary(String path) throws IOException {
    Buffered directory = directories.holding(path);
    if (directory != null && directory.path.equals(path)) {
      directories.remove(directory);
    } else if (directory != null) {
      directory.files.deleteRecursively(directory.within(path));
    }
  }

  /**
   * Gives a logged directory a temporary name.
   *
   * @return false if the disk may have it
   */
  boolean forget(Buffered directory, String temporary) throws IOException {
    boolean[] done = {false};
    byte[] change = RedoRecords.forget(List.of(directory.path));
    withLog(
        open -> {
          synchronized (directory) {
            if (directory.state == State.LOGGED) {
              addTemporary(temporary, directory.files.copyOf(""));
              forgotten.merge(DiskPath.parent(directory.path), open.add(change, false), Math::max);
              directories.remove(directory);
              done[0] = true;
            }
          }
        });
    return done[0];
  }

  // Ordinary directories

  /**
   * Makes ordinary directories of the buffered ones that have a path or lie below it. A logged one
   * is durable then. The name of a temporary one is so after a sync of its parent.
   */
  public void release(String path) throws IOException {
    Buffered holder = directories.holding(path);
    release(holder == null ? directories.below(path) : List.of(holder));
  }

  /** The same for the logged ones below a directory. Running statements keep theirs. */
  public void releaseLogged(String directory) throws IOException {
    release(directories.below(directory).stream().filter(Buffered::isLogged).toList());
  }

  private void release(List<Buffered> all) throws IOException {
    for (Buffered directory : all) {
      writeTemporary(directory);
    }
    if (all.stream().noneMatch(Buffered::isLogged)) {
      return;
    }
    releasing.lock();
    try {
      requireNoDoubt();
      writeBack(all);
      List<Buffered> written = all.stream().filter(one -> one.state == State.WRITTEN).toList();
      byte[] change = RedoRecords.forget(written.stream().map(one -> one.path).toList());
      withLog(
          open -> {
            open.flush(open.add(change, true), true);
            written.forEach(directories::remove);
          });
    } finally {
      releasing.unlock();
    }
  }

  private void writeTemporary(Buffered directory) throws IOException {
    synchronized (directory) {
      if (directory.state == State.TEMPORARY) {
        disk.deleteRecursively(directory.path); // an earlier attempt may have failed
        try {
          directory.files.moveTo(disk.within(directory.path), () -> directories.remove(directory));
        } catch (IOException e) {
          Cleanup.run("delete " + directory.path, () -> disk.deleteRecursively(directory.path));
          throw e;
        }
      }
    }
  }

  private void writeBack(List<Buffered> all) throws IOException {
    Set<String> parents = new TreeSet<>();
    for (Buffered directory : all) {
      directory.writeBack(disk, directory.durable);
      if (directory.durable && directory.state == State.WRITTEN) {
        parents.add(DiskPath.parent(directory.path));
      }
    }
    for (String parent : parents) {
      disk.syncDirectory(parent);
    }
  }

  private boolean isLarge() {
    RedoLog now = log;
    return now != null && Threshold.REDO_LOG_BYTES.isExceededBy(now.appendedBytes());
  }

  /** Writes the directories that are not young, and replaces a log that is idle or has failed. */
  public void checkpoint() throws IOException {
    if (number == 0) {
      return;
    }
    long before = time.monotonicNanos() - YOUNG.toNanos();
    requireNoDoubt();
    release(logged(one -> one.createdNanos - before <= 0));
    replaceIf(
        () ->
            works()
                ? usedNanos - before <= 0 && log.appendedBytes() > 0
                : !forgotten.isEmpty() || log != null);
  }
}
