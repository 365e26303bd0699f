package io.coppice.backup.io;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.Closing;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectRef;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A directory of a {@link Disk}. Thread-safe. */
public final class DirectoryStore implements FileStore {
  /** Syncs wait for the device, so more threads than processors help. */
  private static final int LOCAL_THREADS =
      Math.max(4, Math.min(16, Runtime.getRuntime().availableProcessors()));

  private final Disk disk;
  private final String root;
  private final boolean durable;
  private volatile boolean madeRoot;

  /** The directories that got a name since the last sync. */
  private final Set<String> changed = ConcurrentHashMap.newKeySet();

  /**
   * @param root a directory of the disk, which is created when a file is
   * @param durable whether files and names are synced
   */
  public DirectoryStore(Disk disk, String root, boolean durable) {
    this.disk = disk;
    this.root = root;
    this.durable = durable;
  }

  private String path(String name) {
    return DiskPath.join(root, name);
  }

  @Override
  public String describe(String name) {
    return disk.describe(path(name));
  }

  @Override
  public OptionalLong size(String name) throws IOException {
    return disk.exists(path(name))
        ? OptionalLong.of(disk.sizeBytes(path(name)))
        : OptionalLong.empty();
  }

  /** Opens a file for random access. The caller closes the result. */
  ReadableFile openFile(String name) throws IOException {
    return disk.open(path(name));
  }

  @Override
  public ReadableByteChannel open(String name) throws IOException {
    return FileRange.owning(openFile(name));
  }

  /** Other disks are used by one thread, so that the order of operations is reproducible. */
  @Override
  public int parallelism() {
    return disk.underlying() instanceof LocalDisk || disk.requestThreads().isPresent()
        ? LOCAL_THREADS
        : 1;
  }

  @Override
  public Output create(String name, long sizeBytes) throws IOException {
    return new Writing(path(name), path(name));
  }

  @Override
  public Output createAtomically(String name, long sizeBytes) throws IOException {
    delete(name + AtomicFile.TEMPORARY_SUFFIX);
    return new Writing(path(name + AtomicFile.TEMPORARY_SUFFIX), path(name));
  }

  @Override
  public Output createAtomically(String name, String temporary, long sizeBytes) throws IOException {
    return new Writing(path(temporary), path(name));
  }

  @Override
  public Optional<ObjectRef> stored(String name) throws IOException {
    return disk instanceof ObjectDisk objects && disk.exists(path(name))
        ? objects.object(path(name))
        : Optional.empty();
  }

  @Override
  public boolean copyFrom(ObjectRef source, String name) throws IOException {
    if (!(disk instanceof ObjectDisk objects)) {
      return false;
    }
    createParent(path(name));
    return objects.copyFrom(source, path(name));
  }

  private void createParent(String path) throws IOException {
    String directory = DiskPath.parent(path);
    if (!changed.contains(directory)) {
      if (directory.equals(root) && !root.isEmpty() && !disk.exists(root)) {
        madeRoot = true;
      }
      disk.createDirectories(directory);
      changed.add(directory);
    }
  }

  /** Has the next {@link #syncNames} cover a file that another writer has made. */
  public void noteName(String name) {
    changed.add(DiskPath.parent(path(name)));
  }

  @Override
  public void syncNames() throws IOException {
    Set<String> all = new TreeSet<>();
    for (String directory : changed) {
      for (String up = directory; all.add(up); ) {
        up = DiskPath.parent(up);
      }
    }
    changed.clear();
    for (String directory : durable ? all : Set.<String>of()) {
      disk.syncDirectory(directory);
    }
  }

  @Override
  public void delete(String name) throws IOException {
    if (disk.exists(path(name))) {
      disk.delete(path(name));
      changed.add(DiskPath.parent(path(name)));
    }
  }

  private List<Disk.Entry> others(String name) throws IOException {
    return disk.exists(root) ? disk.list(root, other -> !other.equals(name)) : List.of();
  }

  @Override
  public boolean isEmptyExcept(String name) throws IOException {
    return others(name).isEmpty();
  }

  @Override
  public void deleteAllExcept(String name) throws IOException {
    deleteAllExcept(name, any -> true);
  }

  @Override
  public void deleteAllExcept(String name, Predicate<String> own) throws IOException {
    changed.clear();
    for (Disk.Entry entry : others(name)) {
      if (!own.test(entry.name())) {
        continue;
      }
      if (entry.directory()) {
        disk.deleteRecursively(path(entry.name()));
        changed.add(root);
      } else {
        delete(entry.name());
      }
    }
  }

  @Override
  public void deleteFiles(Predicate<String> unwanted) throws IOException {
    if (disk.exists(root)) {
      deleteFiles("", unwanted);
    }
  }

  @Override
  public void forEachFile(Consumer<String> action) throws IOException {
    Deque<String> directories = new ArrayDeque<>(disk.exists(root) ? List.of("") : List.of());
    while (!directories.isEmpty()) {
      String directory = directories.pop();
      for (Disk.Entry entry : disk.list(path(directory))) {
        Consumer<String> taker = entry.directory() ? directories::push : action;
        taker.accept(DiskPath.join(directory, entry.name()));
      }
    }
  }

  /** Returns whether this has left the directory empty. */
  private boolean deleteFiles(String directory, Predicate<String> unwanted) throws IOException {
    List<Disk.Entry> entries = disk.list(path(directory));
    boolean emptied = !entries.isEmpty();
    changed.add(path(directory));
    for (Disk.Entry entry : entries) {
      String name = DiskPath.join(directory, entry.name());
      if (entry.directory() ? deleteFiles(name, unwanted) : unwanted.test(name)) {
        changed.remove(path(name));
        delete(name);
      } else {
        emptied = false;
      }
    }
    return emptied;
  }

  @Override
  public void deleteEmptyDirectory(String name) throws IOException {
    if (disk.exists(path(name)) && disk.list(path(name)).isEmpty()) {
      delete(name);
    }
  }

  @Override
  public void deleteIfEmpty() throws IOException {
    if (madeRoot && disk.list(root).isEmpty()) {
      disk.delete(root);
    }
  }

  @Override
  public void close() {}

  private final class Writing implements Output {
    private final String path;
    private final String finalPath;
    private final WritableFile file;
    private boolean finished;

    Writing(String path, String finalPath) throws IOException {
      this.path = path;
      this.finalPath = finalPath;
      createParent(path);
      file = disk.create(path);
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
      file.write(bytes);
    }

    @Override
    public void finish() throws IOException {
      if (durable) {
        file.sync();
      }
      file.close();
      if (!path.equals(finalPath)) {
        disk.rename(path, finalPath);
        changed.add(DiskPath.parent(finalPath));
      }
      finished = true;
    }

    @Override
    public void close() throws IOException {
      if (!finished) {
        finished = true;
        // A file whose upload has failed goes too, because it would block its directory.
        Closing.all(file, () -> disk.delete(path));
      }
    }
  }
}
