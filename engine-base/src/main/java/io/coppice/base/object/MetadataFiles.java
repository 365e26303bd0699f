package io.coppice.base.object;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.disk.NameRules;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.Watches.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The local {@link ObjectFile}s of a disk, and their reference counts.
 *
 * <p>A crash at any step leaves a count that is right or too high, which only leaks objects. The
 * count is raised and synced before a link is made. It is lowered, or its objects are released,
 * after the removal of a name is durable. A count below the file system's is raised to that.
 *
 * <p>The files of a {@link PackedDirectory} are read, listed and linked as any others. They have no
 * counts, because their objects have an owner. Before a file there changes, each gets a metadata
 * file of its own. The packed file is replaced last, and until then it defines the directory.
 *
 * <p>Thread-safe. Its locks are held only over calls of the local disk.
 */
final class MetadataFiles {
  /**
   * By a file's first key, or the name of a packed directory. Static, because several disks may be
   * opened on one directory.
   */
  private static final List<Object> LOCKS = Stream.generate(Object::new).limit(64).toList();

  private static final int MAX_OPEN = 256;

  private final Disk disk;
  private final String keyPrefix;
  private final PackedDirectory.Indexes indexes = new PackedDirectory.Indexes();

  /** A file that has lost a name, and whose count has yet to follow. */
  private record Unlinked(String path, Object lock, EditableFile text) {}

  MetadataFiles(Disk disk, String keyPrefix) {
    this.disk = disk;
    this.keyPrefix = keyPrefix;
  }

  /**
   * A metadata file that is not written yet, or that a power cut has cut short, is an empty file.
   */
  ObjectFile read(String path) throws IOException {
    Optional<ObjectFile> packed = hasOwnFile(path) ? Optional.empty() : readPacked(path);
    return packed.isPresent()
        ? packed.get()
        : parse(disk.readAll(path, ObjectFile.LIMIT_BYTES), path);
  }

  /** A file that an unfinished expansion has left is whole, and equal to the packed one. */
  private boolean hasOwnFile(String path) throws IOException {
    return !DiskPath.name(path).equals(PackedDirectory.NAME) && disk.exists(path);
  }

  private Optional<ObjectFile> readPacked(String path) throws IOException {
    Optional<PackedDirectory> found = PackedDirectory.open(disk, DiskPath.parent(path), indexes);
    if (found.isEmpty()) {
      return Optional.empty();
    }
    try (PackedDirectory packed = found.get()) {
      String name = DiskPath.name(path);
      return packed.has(name) ? Optional.of(packed.read(name)) : Optional.empty();
    }
  }

  /** Work on an open packed directory. */
  private interface PackedWork<T> {
    T on(PackedDirectory packed) throws IOException;
  }

  /** Empty unless the directory is packed. A packed file that cannot be used is a damaged file. */
  private <T> Optional<T> ifPacked(String directory, PackedWork<T> work) throws IOException {
    Optional<PackedDirectory> found;
    try {
      found = PackedDirectory.open(disk, directory, indexes);
    } catch (EngineException e) {
      if (!isDamage(e)) {
        throw e;
      }
      return Optional.empty();
    }
    if (found.isEmpty()) {
      return Optional.empty();
    }
    try (PackedDirectory packed = found.get()) {
      return Optional.of(work.on(packed));
    }
  }

  private static boolean isDamage(EngineException e) {
    return e.code() == ErrorCode.CORRUPTED_DATA || e.code() == ErrorCode.UNKNOWN_FORMAT;
  }

  private boolean isPacked(String path) throws IOException {
    return !path.isEmpty()
        && ifPacked(DiskPath.parent(path), packed -> packed.has(DiskPath.name(path))).orElse(false);
  }

  boolean exists(String path) throws IOException {
    // An expansion may end between the first two looks.
    return disk.exists(path) || isPacked(path) || disk.exists(path);
  }

  /** The local file that stands for a path. */
  String localPath(String path) throws IOException {
    return !disk.exists(path) && isPacked(path)
        ? DiskPath.join(DiskPath.parent(path), PackedDirectory.NAME)
        : path;
  }

  /** Lists a directory, with the sizes of the files that its metadata files stand for. */
  List<Disk.Entry> list(String directory, Predicate<String> wanted) throws IOException {
    Optional<List<Disk.Entry>> packed = ifPacked(directory, PackedDirectory::entries);
    List<Disk.Entry> entries = new ArrayList<>();
    for (Disk.Entry entry : disk.list(directory, wanted)) {
      try {
        if (entry.directory()) {
          entries.add(entry);
        } else if (packed.isEmpty()) {
          ObjectFile file = readLeniently(DiskPath.join(directory, entry.name()));
          entries.add(new Disk.Entry(entry.name(), false, file.sizeBytes()));
        }
      } catch (NoSuchFileException e) {
        // It went meanwhile.
      }
    }
    if (packed.isPresent()) {
      packed.get().stream().filter(entry -> wanted.test(entry.name())).forEach(entries::add);
      entries.sort(Comparator.comparing(Disk.Entry::name));
    }
    return entries;
  }

  /** Creates the local file of a new metadata file. */
  WritableFile create(String path) throws IOException {
    expand(DiskPath.parent(path));
    return disk.create(path);
  }

  void createDirectories(String path) throws IOException {
    if (isPacked(path)) {
      throw new FileAlreadyExistsException(disk.describe(path));
    }
    disk.createDirectories(path);
  }

  /** Creates a local file with its content. */
  void write(String path, byte[] content, boolean sync) throws IOException {
    try (WritableFile text = create(path)) {
      text.write(ByteBuffer.wrap(content));
      if (sync) {
        text.sync();
      }
    }
  }

  /** Gives each file of a packed directory its own metadata file, durably. */
  void expand(String directory) throws IOException {
    if (ifPacked(directory, packed -> packed).isEmpty()) {
      return;
    }
    synchronized (lockOf(DiskPath.name(directory))) {
      Optional<Map<String, ObjectFile>> files = ifPacked(directory, MetadataFiles::readAll);
      for (Map.Entry<String, ObjectFile> file : files.orElse(Map.of()).entrySet()) {
        AtomicFile.write(disk, DiskPath.join(directory, file.getKey()), file.getValue().print());
      }
    }
  }

  /** The file whose name the packed file has comes last. */
  private static Map<String, ObjectFile> readAll(PackedDirectory packed) throws IOException {
    Map<String, ObjectFile> files = new LinkedHashMap<>();
    for (Disk.Entry entry : packed.entries()) {
      files.put(entry.name(), packed.read(entry.name()));
    }
    files.put(PackedDirectory.NAME, files.remove(PackedDirectory.NAME));
    return files;
  }

  /** Deletes all files of a directory in one step if it is packed, and passes their keys. */
  void deletePacked(String directory, Consumer<List<String>> released) throws IOException {
    synchronized (lockOf(DiskPath.name(directory))) {
      Optional<List<String>> keys = ifPacked(directory, PackedDirectory::keys);
      if (keys.isPresent()) {
        disk.delete(DiskPath.join(directory, PackedDirectory.NAME));
        released.accept(keys.get());
      }
    }
  }

  private ObjectFile parse(byte[] text, String path) {
    try {
      return ObjectFile.parse(text, keyPrefix, disk.describe(path));
    } catch (EngineException e) {
      if (e.code() == ErrorCode.ATTEMPT_TO_READ_AFTER_EOF) {
        return ObjectFile.EMPTY;
      }
      throw e;
    }
  }

  /** As {@link #read}, where a damaged metadata file is an empty file too. */
  ObjectFile readLeniently(String path) throws IOException {
    try {
      return read(path);
    } catch (EngineException e) {
      if (isDamage(e)) {
        return ObjectFile.EMPTY;
      }
      throw e;
    }
  }

  /** Empty for a file without objects, which needs no count. */
  private Optional<Object> lock(String path) throws IOException {
    return readLeniently(path).keys().stream().findFirst().map(MetadataFiles::lockOf);
  }

  private static Object lockOf(String name) {
    return LOCKS.get(Math.floorMod(name.hashCode(), LOCKS.size()));
  }

  boolean isDirectory(String path) throws IOException {
    try {
      disk.sizeBytes(localPath(path));
      return false;
    } catch (NoSuchFileException e) {
      throw e;
    } catch (IOException notAFile) {
      try {
        disk.list(path, name -> false);
        return true;
      } catch (NoSuchFileException renamedMeanwhile) {
        throw renamedMeanwhile;
      } catch (IOException e) {
        notAFile.addSuppressed(e);
        throw notAFile;
      }
    }
  }

  void link(String from, String to) throws IOException {
    if (isPacked(from)) {
      // The count stands for the packed name, so that deleting the copy releases no object.
      write(to, read(from).withReferenceCount(1).print(), true);
      return;
    }
    expand(DiskPath.parent(to));
    Optional<Object> lock = lock(from);
    if (lock.isEmpty()) {
      disk.link(from, to);
      return;
    }
    if (disk.exists(to)) {
      throw new FileAlreadyExistsException(disk.describe(to));
    }
    synchronized (lock.get()) {
      try (EditableFile text = disk.edit(from)) {
        raise(text, from, 1);
        try {
          disk.link(from, to);
        } catch (IOException | UnsupportedOperationException e) {
          if (!disk.exists(to)) {
            lower(text, from);
          }
          throw e;
        }
      }
    }
  }

  private void raise(EditableFile text, String path, int more) throws IOException {
    byte[] old = text.readAll(ObjectFile.LIMIT_BYTES);
    ObjectFile file = parse(old, path);
    int count = Math.max(file.referenceCount(), disk.linkCount(path).orElse(1) - 1) + more;
    if (count != file.referenceCount()) {
      text.overwrite(file.withReferenceCount(count).print(old.length));
      text.sync();
    }
  }

  /** Returns the file's keys if it had no other name. */
  private List<String> lower(EditableFile text, String path) throws IOException {
    byte[] old = text.readAll(ObjectFile.LIMIT_BYTES);
    ObjectFile file = parse(old, path);
    if (file.referenceCount() == 0) {
      return file.keys();
    }
    text.overwrite(file.withReferenceCount(file.referenceCount() - 1).print(old.length));
    return List.of();
  }

  /** Deletes files of one directory, and passes the keys that no name leads to any more. */
  void delete(String directory, List<String> names, Consumer<List<String>> released)
      throws IOException {
    expand(directory);
    for (int from = 0; from < names.size(); from += MAX_OPEN) {
      List<Unlinked> unlinked = new ArrayList<>();
      try {
        for (String name : names.subList(from, Math.min(names.size(), from + MAX_OPEN))) {
          String path = DiskPath.join(directory, name);
          unlink(path, () -> disk.delete(path), unlinked);
        }
      } finally {
        settle(directory, unlinked, released);
      }
    }
  }

  void rename(String from, String to) throws IOException {
    move(from, to, () -> disk.rename(from, to));
  }

  /**
   * A file that changes its directory does so durably. Else its old name could come back after the
   * removal of the new one was synced.
   */
  private void move(String from, String to, Step step) throws IOException {
    expand(DiskPath.parent(from));
    expand(DiskPath.parent(to));
    boolean durably = !DiskPath.parent(from).equals(DiskPath.parent(to)) && !isDirectory(from);
    if (durably) {
      disk.syncDirectory(DiskPath.parent(from));
    }
    step.run();
    if (durably) {
      disk.syncDirectory(DiskPath.parent(to));
    }
  }

  void replace(String from, String to, Consumer<List<String>> released) throws IOException {
    move(from, to, () -> replaceNow(from, to, released));
  }

  private void replaceNow(String from, String to, Consumer<List<String>> released)
      throws IOException {
    if (from.equals(to) || !disk.exists(to)) {
      disk.replace(from, to);
      return;
    }
    List<String> keys = readLeniently(to).keys();
    if (!keys.isEmpty() && keys.equals(readLeniently(from).keys())) {
      // A rename between two names of one file would keep both.
      delete(DiskPath.parent(from), List.of(DiskPath.name(from)), released);
      return;
    }
    if (disk.nameRules() == NameRules.WINDOWS && !keys.isEmpty()) {
      replaceClosed(from, to, released);
      return;
    }
    List<Unlinked> unlinked = new ArrayList<>();
    unlink(to, () -> disk.replace(from, to), unlinked);
    settle(DiskPath.parent(to), unlinked, released);
  }

  /** Windows replaces no open file, so the old file's count is lowered through a second name. */
  private void replaceClosed(String from, String to, Consumer<List<String>> released)
      throws IOException {
    String directory = DiskPath.parent(to);
    String aside = to + ".replaced" + AtomicFile.TEMPORARY_SUFFIX;
    List<String> asideName = List.of(DiskPath.name(aside));
    if (disk.exists(aside)) {
      delete(directory, asideName, released);
    }
    link(to, aside);
    try {
      Object lock = lock(aside).orElseThrow();
      synchronized (lock) {
        disk.replace(from, to);
      }
      disk.syncDirectory(directory);
      synchronized (lock) {
        try (EditableFile text = disk.edit(aside)) {
          lower(text, aside);
        }
      }
    } finally {
      delete(directory, asideName, released);
    }
  }

  private void unlink(String path, Step step, List<Unlinked> unlinked) throws IOException {
    Optional<Object> lock = lock(path);
    if (lock.isEmpty()) {
      step.run();
      return;
    }
    synchronized (lock.get()) {
      EditableFile text = disk.edit(path);
      try {
        raise(text, path, 0);
        step.run();
        unlinked.add(new Unlinked(path, lock.get(), text));
      } catch (IOException | RuntimeException e) {
        text.close();
        throw e;
      }
    }
  }

  private void settle(String directory, List<Unlinked> unlinked, Consumer<List<String>> released)
      throws IOException {
    try {
      if (!unlinked.isEmpty()) {
        disk.syncDirectory(directory);
      }
      for (Unlinked file : unlinked) {
        List<String> keys;
        synchronized (file.lock()) {
          keys = lower(file.text(), file.path());
        }
        released.accept(keys);
      }
    } finally {
      Closing.all(unlinked.stream().map(Unlinked::text).toList());
    }
  }
}
