package io.coppice.base.object;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.Prefetch;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;

/**
 * Files in a store whose names are in memory. It is read as an {@link ObjectDisk} is, and refuses
 * all changes. Thread-safe. Borrows the store.
 */
public final class ObjectFiles implements Disk {
  private final ObjectStore store;
  private final String advice;
  private final ReadAheadBuffers readAhead = new ReadAheadBuffers();
  private final NavigableMap<String, ObjectFile> files = new ConcurrentSkipListMap<>();

  /**
   * @param advice follows the message about a missing object
   */
  public ObjectFiles(ObjectStore store, String advice) {
    this.store = store;
    this.advice = advice;
  }

  /** Adds a directory with files, by their paths in it, and returns it. */
  public Disk add(String directory, Map<String, ObjectFile> content) {
    content.forEach((path, file) -> files.put(DiskPath.join(directory, path), file));
    return within(directory);
  }

  /** The error for a missing object with the advice; any other as it is. */
  public EngineException advised(EngineException failure) {
    return MissingObject.caused(failure) && !failure.getMessage().endsWith(advice)
        ? new EngineException(ErrorCode.S3_ERROR, failure.getMessage() + "; " + advice, failure)
        : failure;
  }

  private ObjectFile file(String path) throws NoSuchFileException {
    ObjectFile file = files.get(DiskPath.checkBelow(path));
    if (file == null) {
      throw new NoSuchFileException(describe(path));
    }
    return file;
  }

  /** The character after the slash is 0. */
  private Map<String, ObjectFile> below(String directory) {
    return directory.isEmpty() ? files : files.subMap(directory + "/", directory + "0");
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    ObjectReader reader = new ObjectReader(store, readAhead, file(path), () -> {}, missing -> {});
    return new ReadableFile() {
      @Override
      public long sizeBytes() {
        return reader.sizeBytes();
      }

      @Override
      public int read(long offset, ByteBuffer target) throws IOException {
        try {
          return reader.read(offset, target);
        } catch (EngineException e) {
          throw advised(e);
        }
      }

      @Override
      public int readUnchecked(long offset, ByteBuffer target, int leastBytes) throws IOException {
        try {
          return reader.readUnchecked(offset, target, leastBytes);
        } catch (EngineException e) {
          throw advised(e);
        }
      }

      @Override
      public void close() {
        reader.close();
      }
    };
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    return ObjectReader.readAll(this, path, limitBytes);
  }

  @Override
  public Optional<Executor> requestThreads() {
    return store.executor();
  }

  @Override
  public Optional<Prefetch> prefetch(String path, long offset, int sizeBytes) {
    return ObjectReader.prefetch(
        store, readAhead, files.getOrDefault(path, ObjectFile.EMPTY), offset, sizeBytes);
  }

  @Override
  public boolean exists(String path) {
    return DiskPath.check(path).isEmpty() || files.containsKey(path) || !below(path).isEmpty();
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    return file(path).sizeBytes();
  }

  @Override
  public List<Entry> list(String directory) {
    Map<String, Entry> entries = new TreeMap<>();
    int start = directory.isEmpty() ? 0 : directory.length() + 1;
    below(DiskPath.check(directory))
        .forEach(
            (path, file) -> {
              int slash = path.indexOf('/', start);
              String name = path.substring(start, slash < 0 ? path.length() : slash);
              entries.put(name, new Entry(name, slash >= 0, slash < 0 ? file.sizeBytes() : 0));
            });
    return List.copyOf(entries.values());
  }

  private EngineException refused(String path) {
    return EngineException.of(
        ErrorCode.READONLY,
        "can't change %s: it was opened read-only, directly from the object store; make the change through a server",
        describe(path));
  }

  @Override
  public WritableFile create(String path) {
    throw refused(path);
  }

  @Override
  public void createDirectories(String directory) {
    throw refused(directory);
  }

  @Override
  public void rename(String from, String to) {
    throw refused(from);
  }

  @Override
  public void replace(String from, String to) {
    throw refused(to);
  }

  @Override
  public void link(String from, String to) {
    throw refused(to);
  }

  @Override
  public void delete(String path) {
    throw refused(path);
  }

  @Override
  public void deleteRecursively(String directory) {
    throw refused(directory);
  }

  @Override
  public void syncDirectory(String directory) {
    throw refused(directory);
  }

  @Override
  public long freeBytes() {
    return 0;
  }

  @Override
  public Disk within(String directory) {
    return new SubDisk(this, directory);
  }

  @Override
  public String describe(String path) {
    return path + " in " + store.address();
  }
}
