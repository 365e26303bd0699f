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
import java.io.IOException;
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

  private Place toChange(String path) throws IOException {
    String whole = whole(path);
    Buffered holder = redo.directories.holding(whole);
    if (holder != null && holder.state == State.TEMPORARY) {
      return new Place(holder.files, holder.within(whole));
    }
    if (holder != null) {
      redo.release(whole);
    }
    return new Place(disk, path);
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
    Place place = toChange(path);
    if (!place.inMemory()) {
      redo.requireNoDoubt();
    }
    return place.disk().create(place.path());
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    if (buffering && isTemporary(directory)) {
      String top = DiskPath.names(directory).get(0);
      if (!exists(top)) {
        redo.addTemporary(whole(top), new MemoryDirectory());
      }
    }
    Place place = toChange(directory);
    place.disk().createDirectories(place.path());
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
      holder.files.rename(within, holder.within(target));
      return true;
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
    Place source = toChange(from);
    Place target = toChange(to);
    if (source.inMemory() && source.disk().equals(target.disk())) {
      source.disk().replace(source.path(), target.path());
      return;
    }
    redo.requireNoDoubt();
    redo.release(whole(from));
    redo.release(whole(to));
    disk.replace(from, to);
  }

  @Override
  public void link(String from, String to) throws IOException {
    Place target = toChange(to);
    if (target.inMemory()) {
      SecondNames.copy(this, from, target.disk(), target.path());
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
    Place place = toChange(path);
    place.disk().syncFile(place.path());
  }

  @Override
  public void delete(String path) throws IOException {
    Place place = toChange(path);
    if (place.inMemory() && !place.path().isEmpty()) {
      place.disk().delete(place.path());
    } else if (place.inMemory() && place.disk().list("").isEmpty()) {
      redo.deleteTemporary(whole(path));
    } else {
      redo.release(whole(path));
      disk.delete(path);
    }
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    if (toChange(directory).inMemory()) {
      redo.deleteTemporary(whole(directory));
    } else {
      redo.release(whole(directory));
      redo.syncForgotten(whole(directory));
      if (!isTemporary(directory) || disk.exists(directory)) { // most have been in memory
        disk.deleteRecursively(directory);
      }
    }
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    Place place = toChange(directory);
    redo.syncForgotten(whole(directory));
    place.disk().syncDirectory(place.path());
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
