package io.coppice.engine.redo;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.OpenDirectory;
import io.coppice.base.disk.Prefetch;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.disk.WritableFile;
import io.coppice.engine.redo.Buffered.State;
import io.coppice.engine.runtime.IoAction;
import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/**
 * A directory of the data directory, with the buffered directories that {@link Redo} has in it.
 *
 * <p>It keeps the contract of a disk, with one exception. A directory that {@link #buffering} has
 * created is lost in a crash, however it is synced, while it has a temporary name. {@link
 * Redo#commit} and {@link Redo#release} make it durable. Whatever a buffered directory cannot do in
 * memory, it does as an ordinary one. Thread-safe.
 */
public final class RedoDisk implements Disk {
  private final Redo redo;
  private final Disk disk;
  private final String prefix;
  private final boolean buffering;

  /** The whole data directory. */
  public RedoDisk(Redo redo, Disk disk) {
    this(redo, disk, "", false);
  }

  private RedoDisk(Redo redo, Disk disk, String prefix, boolean buffering) {
    this.redo = redo;
    this.disk = disk;
    this.prefix = prefix;
    this.buffering = buffering;
  }

  public Redo redo() {
    return redo;
  }

  /** The same directory, whose new temporary directories are buffered. */
  public RedoDisk buffering() {
    return new RedoDisk(redo, disk, prefix, true);
  }

  /** A path as {@link Redo} knows it. */
  public String whole(String path) {
    return DiskPath.join(prefix, DiskPath.check(path));
  }

  /** A start deletes such a directory. */
  private static boolean isTemporary(String name) {
    return name.startsWith("tmp_") || name.startsWith("delete_tmp_");
  }

  /** A path on the disk or in memory. */
  private record Place(Disk disk, String path) {
    boolean inMemory() {
      return disk instanceof MemoryDirectory;
    }
  }

  private Place toRead(String path) {
    String whole = whole(path);
    Buffered holder = redo.directories.holding(whole);
    return holder == null || holder.state == State.WRITTEN
        ? new Place(disk, path)
        : new Place(holder.files, holder.within(whole));
  }

  private interface Change {
    void at(MemoryDirectory files, String path) throws IOException;
  }

  /**
   * Changes a path if it lies in a temporary directory in memory, which no other thread's write
   * moves to the disk meanwhile. Otherwise it makes the path an ordinary one.
   */
  private boolean changedInMemory(String path, Change change) throws IOException {
    String whole = whole(path);
    Buffered holder = redo.directories.holding(whole);
    if (holder == null) {
      return false;
    }
    if (holder.state == State.TEMPORARY) {
      synchronized (holder) {
        if (holder.state == State.TEMPORARY) {
          change.at(holder.files, holder.within(whole));
          return true;
        }
      }
    }
    redo.release(whole);
    return false;
  }

  // Reading

  @Override
  public ReadableFile open(String path) throws IOException {
    Place place = toRead(path);
    return place.disk().open(place.path());
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    Place place = toRead(path);
    return place.disk().readAll(place.path(), limitBytes);
  }

  @Override
  public byte[] readListed(String path, int sizeBytes) throws IOException {
    Place place = toRead(path);
    return place.disk().readListed(place.path(), sizeBytes);
  }

  @Override
  public Optional<Executor> requestThreads() {
    return disk.requestThreads();
  }

  @Override
  public Optional<Prefetch> prefetch(String path, long offset, int sizeBytes) {
    Place place = toRead(path);
    return place.disk().prefetch(place.path(), offset, sizeBytes);
  }

  @Override
  public boolean exists(String path) throws IOException {
    Place place = toRead(path);
    return place.disk().exists(place.path());
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    Place place = toRead(path);
    return place.disk().sizeBytes(place.path());
  }

  @Override
  public List<Entry> list(String directory) throws IOException {
    return list(directory, any -> true);
  }

  @Override
  public List<Entry> list(String directory, Predicate<String> wanted) throws IOException {
    // These first, because one that leaves the memory meanwhile is on the disk by then.
    List<Buffered> buffered = redo.directories.in(whole(directory));
    Place place = toRead(directory);
    List<Entry> stored = place.disk().list(place.path(), wanted);
    if (buffered.isEmpty()) {
      return stored;
    }
    Map<String, Entry> all = new TreeMap<>();
    buffered.stream()
        .map(one -> DiskPath.name(one.path))
        .filter(wanted)
        .forEach(name -> all.put(name, new Entry(name, true, 0)));
    stored.forEach(entry -> all.put(entry.name(), entry));
    // The opening of a table would take these for leftovers, and delete them.
    buffered.forEach(one -> all.remove(one.copyName()));
    return List.copyOf(all.values());
  }

  @Override
  public OpenDirectory openDirectory(String directory) throws IOException {
    Place place = toRead(directory);
    return redo.directories.in(whole(directory)).isEmpty()
        ? place.disk().openDirectory(place.path())
        : OpenDirectory.of(this, directory);
  }

  @Override
  public OptionalInt linkCount(String path) throws IOException {
    Place place = toRead(path);
    return place.inMemory() ? OptionalInt.of(1) : disk.linkCount(path);
  }

  @Override
  public OptionalLong modifiedMillis(String path) throws IOException {
    Buffered holder = redo.directories.holding(whole(path));
    return holder == null || holder.state == State.WRITTEN
        ? disk.modifiedMillis(path)
        : OptionalLong.of(holder.createdMillis);
  }

  // Changing

  @Override
  public WritableFile create(String path) throws IOException {
    WritableFile[] created = {null};
    IoAction overflow = () -> redo.release(whole(path));
    if (changedInMemory(path, (files, within) -> created[0] = files.create(within, overflow))) {
      return created[0];
    }
    redo.requireNoDoubt();
    return disk.create(path);
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    if (buffering && isTemporary(directory)) {
      String top = DiskPath.names(directory).get(0);
      if (!exists(top)) {
        redo.addTemporary(whole(top), new MemoryDirectory());
      }
    }
    if (!changedInMemory(directory, MemoryDirectory::createDirectories)) {
      disk.createDirectories(directory);
    }
  }

  @Override
  public void rename(String from, String to) throws IOException {
    String source = whole(from);
    String target = whole(to);
    Buffered holder = redo.directories.holding(source);
    if (holder != null && renamedInMemory(holder, source, target, to)) {
      return;
    }
    if (!DiskPath.name(to).startsWith("delete_tmp_")) {
      redo.requireNoDoubt();
      redo.syncForgotten(DiskPath.parent(target)); // the log may have had this name
    }
    redo.release(source);
    redo.release(target);
    disk.rename(from, to);
  }

  private boolean renamedInMemory(Buffered holder, String source, String target, String to)
      throws IOException {
    String within = holder.within(source);
    if (holder.state == State.TEMPORARY && holder.equals(redo.directories.holding(target))) {
      return changedInMemory(to, (files, name) -> files.rename(within, name));
    }
    if (!isTemporary(DiskPath.name(target))
        || !DiskPath.parent(target).equals(DiskPath.parent(holder.path))
        || !holder.files.isDirectory(within)) {
      return false;
    }
    if (exists(to)) {
      throw new FileAlreadyExistsException(describe(to));
    }
    if (holder.state != State.TEMPORARY) {
      return within.isEmpty() && redo.forget(holder, target);
    }
    redo.addTemporary(target, holder.files.copyOf(within));
    redo.deleteTemporary(source);
    return true;
  }

  @Override
  public void replace(String from, String to) throws IOException {
    Buffered holder = redo.directories.holding(whole(from));
    if (holder != null
        && holder.equals(redo.directories.holding(whole(to)))
        && changedInMemory(from, (files, name) -> files.replace(name, holder.within(whole(to))))) {
      return;
    }
    redo.requireNoDoubt();
    redo.release(whole(from));
    redo.release(whole(to));
    disk.replace(from, to);
  }

  @Override
  public void link(String from, String to) throws IOException {
    if (changedInMemory(to, (files, within) -> SecondNames.copy(this, from, this, to))) {
      return;
    }
    redo.requireNoDoubt();
    redo.release(whole(from));
    disk.link(from, to);
  }

  @Override
  public EditableFile edit(String path) throws IOException {
    redo.release(whole(path));
    return disk.edit(path);
  }

  @Override
  public void syncFile(String path) throws IOException {
    if (!changedInMemory(path, MemoryDirectory::syncFile)) {
      disk.syncFile(path);
    }
  }

  @Override
  public void delete(String path) throws IOException {
    Change deletion =
        (files, within) -> {
          if (!within.isEmpty()) {
            files.delete(within);
          } else if (files.list("").isEmpty()) {
            redo.deleteTemporary(whole(path));
          } else {
            throw new DirectoryNotEmptyException(describe(path));
          }
        };
    if (!changedInMemory(path, deletion)) {
      redo.release(whole(path));
      disk.delete(path);
    }
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    String whole = whole(directory);
    if (changedInMemory(directory, (files, within) -> redo.deleteTemporary(whole))) {
      return;
    }
    makingRoom(
        directory,
        name -> isOrdinary(DiskPath.join(whole, name)),
        () -> {
          redo.release(whole);
          redo.syncForgotten(whole);
        });
    if (!isTemporary(directory) || disk.exists(directory)) { // most have been in memory
      disk.deleteRecursively(directory);
    }
  }

  private boolean isOrdinary(String whole) {
    return redo.directories.holding(whole) == null && redo.directories.below(whole).isEmpty();
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    if (!changedInMemory(directory, MemoryDirectory::syncDirectory)) {
      makingRoom(
          directory,
          name -> name.startsWith("delete_tmp_"),
          () -> redo.syncForgotten(whole(directory)));
      disk.syncDirectory(directory);
    }
  }

  /**
   * Runs the log's step of a deletion. On a full disk it needs the room of the entries that are to
   * be deleted afterwards, so those go first.
   */
  private void makingRoom(String directory, Predicate<String> doomed, IoAction step)
      throws IOException {
    try {
      step.run();
    } catch (IOException e) {
      if (!redo.isDiskFull()) {
        throw e;
      }
      List<Entry> entries = disk.list(directory, doomed.and(name -> !Buffered.isCopy(name)));
      disk.syncDirectory(directory);
      for (Entry entry : entries) {
        disk.deleteRecursively(DiskPath.join(directory, entry.name()));
      }
      step.run();
    }
  }

  // The disk itself

  @Override
  public long freeBytes() throws IOException {
    return disk.freeBytes();
  }

  @Override
  public OptionalLong totalBytes() throws IOException {
    return disk.totalBytes();
  }

  @Override
  public NameRules nameRules() {
    return disk.nameRules();
  }

  @Override
  public RedoDisk within(String directory) {
    return directory.isEmpty()
        ? this
        : new RedoDisk(redo, disk.within(directory), whole(directory), false);
  }

  @Override
  public Disk underlying() {
    return disk.underlying();
  }

  @Override
  public String describe(String path) {
    return disk.describe(path);
  }

  @Override
  public String toString() {
    return disk.toString();
  }
}
