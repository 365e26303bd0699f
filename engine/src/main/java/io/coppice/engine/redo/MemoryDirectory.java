package io.coppice.engine.redo;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.SubDisk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.Closing;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** A directory and all below it, in the heap. Thread-safe. */
public final class MemoryDirectory implements Disk {
  private static final byte[] EMPTY = {};

  /** By path, so a directory comes before its entries. */
  @GuardedBy("this")
  private final TreeMap<String, Node> nodes = new TreeMap<>();

  @GuardedBy("this")
  private boolean sealed;

  @GuardedBy("this")
  private long writtenBytes;

  private volatile boolean synced;

  /** A file or a directory. Written bytes never change, so readers share them. */
  private static final class Node {
    final boolean directory;
    byte[] bytes = EMPTY;
    int size;

    /** Null unless the file is open for writing. */
    Writing writer;

    Node(boolean directory) {
      this.directory = directory;
    }
  }

  MemoryDirectory() {}

  /** Reads what {@link #bytes} gave. */
  public static MemoryDirectory of(ByteBuffer in) {
    MemoryDirectory directory = new MemoryDirectory();
    for (int left = in.getInt(); left > 0; left--) {
      String path = DiskPath.checkBelow(RedoRecords.text(in));
      Node node = new Node(in.get() != 0);
      node.bytes = RedoRecords.bytes(in);
      node.size = node.bytes.length;
      directory.put(path, node);
    }
    return directory;
  }

  private synchronized void put(String path, Node node) {
    nodes.put(path, node);
  }

  /** An int32 count, and for each entry its path, a byte that is 1 for a directory, and content. */
  public synchronized byte[] bytes() {
    RedoRecords.Out out = new RedoRecords.Out();
    out.int32(nodes.size());
    nodes.forEach((path, node) -> out.text(path).flag(node.directory).bytes(node.bytes, node.size));
    return out.toByteArray();
  }

  /** Whether a writer has asked for a file or a name in it to be durable. */
  boolean isSynced() {
    return synced;
  }

  synchronized long totalSizeBytes() {
    long bytes = 0;
    for (Map.Entry<String, Node> entry : nodes.entrySet()) {
      bytes += entry.getKey().length() + entry.getValue().size;
    }
    return bytes;
  }

  /** Refuses all further changes, which a copy of it would miss. */
  synchronized void seal() {
    sealed = true;
  }

  @GuardedBy("this")
  private void requireOpen(String path) throws IOException {
    if (sealed) {
      throw new FileSystemException(path, null, "its directory was moved while it was written");
    }
  }

  /** A directory of this one by itself, which later changes of this one do not reach. */
  synchronized MemoryDirectory copyOf(String directory) throws IOException {
    requireDirectory(directory);
    MemoryDirectory copy = new MemoryDirectory();
    copy.synced = synced;
    int start = directory.isEmpty() ? 0 : directory.length() + 1;
    below(directory).forEach((path, node) -> copy.put(path.substring(start), copyOf(node)));
    return copy;
  }

  /** A directory whose only entry has these files. */
  public synchronized MemoryDirectory asEntry(String name) {
    MemoryDirectory parent = new MemoryDirectory();
    parent.put(name, new Node(true));
    nodes.forEach((path, node) -> parent.put(name + "/" + path, copyOf(node)));
    return parent;
  }

  private static Node copyOf(Node node) {
    Node copy = new Node(node.directory);
    copy.bytes = node.bytes;
    copy.size = node.size;
    return copy;
  }

  /** The paths of the files. */
  synchronized List<String> files() {
    return nodes.entrySet().stream()
        .filter(entry -> !entry.getValue().directory)
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The paths of the directories, with the empty one. */
  synchronized List<String> directories() {
    List<String> paths = new ArrayList<>(List.of(""));
    nodes.forEach(
        (path, node) -> {
          if (node.directory) {
            paths.add(path);
          }
        });
    return paths;
  }

  /** Writes it into a new directory of a disk. The caller syncs that directory's name. */
  void copyTo(Disk target, boolean durably) throws IOException {
    for (String directory : directories()) {
      target.createDirectories(directory);
    }
    for (String path : files()) {
      try (WritableFile file = target.create(path)) {
        file.write(content(path));
        if (durably) {
          file.sync();
        }
      }
    }
    for (String directory : durably ? directories() : List.<String>of()) {
      target.syncDirectory(directory);
    }
  }

  /**
   * Writes it into a new directory of a disk, where the open files go on. The caller syncs that
   * directory's name.
   *
   * @param done runs before anything more is written
   */
  synchronized void moveTo(Disk target, Runnable done) throws IOException {
    seal();
    MemoryDirectory finished = copyOf("");
    List<String> open = files().stream().filter(this::isOpen).toList();
    for (String path : open) {
      finished.delete(path);
    }
    finished.copyTo(target, synced);
    Map<Writing, WritableFile> continued = new HashMap<>();
    try {
      for (String path : open) {
        WritableFile file = target.create(path);
        continued.put(file(path).writer, file);
        file.write(content(path));
        if (synced) {
          file.sync();
          target.syncDirectory(DiskPath.parent(path));
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      Cleanup.run("close new files", () -> Closing.all(List.copyOf(continued.values())));
      throw e;
    }
    continued.forEach((writer, file) -> writer.moved = file);
    done.run();
  }

  private synchronized boolean isOpen(String path) {
    return nodes.get(path).writer != null;
  }

  /** Whether a directory of a disk has all its files. */
  boolean isCopiedTo(Disk target) throws IOException {
    for (String path : files()) {
      ByteBuffer content = content(path);
      if (!target.exists(path)
          || target.sizeBytes(path) != content.remaining()
          || !content.equals(ByteBuffer.wrap(target.readAll(path, content.remaining())))) {
        return false;
      }
    }
    return true;
  }

  private synchronized ByteBuffer content(String path) throws IOException {
    Node file = file(path);
    return ByteBuffer.wrap(file.bytes, 0, file.size);
  }

  @GuardedBy("this")
  private SortedMap<String, Node> below(String directory) {
    return directory.isEmpty()
        ? nodes
        : nodes.subMap(directory + "/", directory + (char) ('/' + 1));
  }

  @GuardedBy("this")
  private Node node(String path) throws IOException {
    Node node = nodes.get(path);
    if (node == null) {
      throw new NoSuchFileException(path);
    }
    return node;
  }

  @GuardedBy("this")
  private Node file(String path) throws IOException {
    if (path.isEmpty() || node(path).directory) {
      throw new FileSystemException(path, null, "is a directory");
    }
    return node(path);
  }

  @GuardedBy("this")
  private void requireDirectory(String path) throws IOException {
    if (!path.isEmpty() && !node(path).directory) {
      throw new FileSystemException(path, null, "is not a directory");
    }
  }

  @GuardedBy("this")
  private void add(String path, Node node) throws IOException {
    requireOpen(path);
    requireDirectory(DiskPath.parent(path));
    if (path.isEmpty() || nodes.putIfAbsent(path, node) != null) {
      throw new FileAlreadyExistsException(path);
    }
  }

  @Override
  public WritableFile create(String path) throws IOException {
    return create(path, () -> {});
  }

  /**
   * @param overflow runs before a write that would make the directory too large, and may move it
   */
  synchronized WritableFile create(String path, IoAction overflow) throws IOException {
    Node node = new Node(false);
    add(path, node);
    node.writer = new Writing(path, node, overflow);
    return node.writer;
  }

  private synchronized boolean hasRoom(int sizeBytes) {
    return !Threshold.BUFFERED_DIRECTORY_BYTES.isExceededBy(writtenBytes + sizeBytes);
  }

  private synchronized void append(String path, Node node, ByteBuffer bytes) throws IOException {
    requireOpen(path);
    int size = Math.addExact(node.size, bytes.remaining());
    if (size > node.bytes.length) {
      node.bytes = Arrays.copyOf(node.bytes, Math.max(size, 2 * node.size));
    }
    writtenBytes += bytes.remaining();
    bytes.get(node.bytes, node.size, size - node.size);
    node.size = size;
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    return new Reading(content(path));
  }

  @Override
  public synchronized byte[] readAll(String path, int limitBytes) throws IOException {
    Node file = file(path);
    if (file.size > limitBytes) {
      throw new FileSystemException(
          path, null, file.size + " bytes, more than the limit of " + limitBytes);
    }
    return Arrays.copyOf(file.bytes, file.size);
  }

  @Override
  public synchronized boolean exists(String path) {
    return path.isEmpty() || nodes.containsKey(path);
  }

  synchronized boolean isDirectory(String path) {
    return path.isEmpty() || (nodes.containsKey(path) && nodes.get(path).directory);
  }

  @Override
  public synchronized long sizeBytes(String path) throws IOException {
    return file(path).size;
  }

  @Override
  public synchronized List<Entry> list(String directory) throws IOException {
    requireDirectory(directory);
    int start = directory.isEmpty() ? 0 : directory.length() + 1;
    List<Entry> entries = new ArrayList<>();
    below(directory)
        .forEach(
            (path, node) -> {
              if (path.indexOf('/', start) < 0) {
                entries.add(new Entry(path.substring(start), node.directory, node.size));
              }
            });
    return entries;
  }

  @Override
  public synchronized void createDirectories(String directory) throws IOException {
    if (!isDirectory(directory)) {
      createDirectories(DiskPath.parent(directory));
      add(directory, new Node(true));
    }
  }

  @Override
  public synchronized void rename(String from, String to) throws IOException {
    add(to, node(from));
    nodes.remove(from);
    Map<String, Node> moved = new TreeMap<>(below(from));
    below(from).clear();
    moved.forEach((path, node) -> nodes.put(to + path.substring(from.length()), node));
  }

  @Override
  public synchronized void replace(String from, String to) throws IOException {
    file(from);
    if (exists(to)) {
      file(to);
      delete(to);
    }
    rename(from, to);
  }

  @Override
  public synchronized void link(String from, String to) throws IOException {
    add(to, file(from));
  }

  @Override
  public void syncFile(String path) {
    synced = true;
  }

  @Override
  public synchronized void delete(String path) throws IOException {
    node(path);
    if (!below(path).isEmpty()) {
      throw new DirectoryNotEmptyException(path);
    }
    deleteRecursively(path);
  }

  @Override
  public synchronized void deleteRecursively(String directory) throws IOException {
    requireOpen(directory);
    below(directory).clear();
    nodes.remove(directory);
  }

  @Override
  public void syncDirectory(String directory) {
    synced = true;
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
    return path;
  }

  private final class Writing implements WritableFile {
    private final String path;
    private final Node node;
    private final IoAction overflow;
    private long sizeBytes;
    private boolean closed;

    /** Null while the file is in memory. It is set under the directory's monitor. */
    private volatile WritableFile moved;

    Writing(String path, Node node, IoAction overflow) {
      this.path = path;
      this.node = node;
      this.overflow = overflow;
    }

    /** Runs a step, unless the file has been moved. */
    private boolean inMemory(IoAction step) throws IOException {
      synchronized (MemoryDirectory.this) {
        if (moved == null) {
          step.run();
        }
        return moved == null;
      }
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
      if (closed) {
        throw new ClosedChannelException();
      }
      int count = bytes.remaining();
      if (moved == null && !hasRoom(count)) {
        overflow.run();
      }
      if (!inMemory(() -> append(path, node, bytes))) {
        moved.write(bytes);
      }
      sizeBytes += count;
    }

    @Override
    public void sync() throws IOException {
      if (!inMemory(() -> synced = true)) {
        moved.sync();
      }
    }

    @Override
    public long sizeBytes() {
      return sizeBytes;
    }

    @Override
    public void close() throws IOException {
      closed = true;
      if (!inMemory(() -> node.writer = null)) {
        moved.close();
      }
    }
  }

  private static final class Reading implements ReadableFile {
    private final ByteBuffer content;
    private volatile boolean closed;

    Reading(ByteBuffer content) {
      this.content = content;
    }

    @Override
    public long sizeBytes() {
      return content.limit();
    }

    @Override
    public int read(long offset, ByteBuffer target) throws IOException {
      if (closed) {
        throw new ClosedChannelException();
      }
      if (offset >= content.limit()) {
        return 0;
      }
      int count = Math.min(target.remaining(), content.limit() - (int) offset);
      target.put(content.array(), (int) offset, count);
      return count;
    }

    @Override
    public void close() {
      closed = true;
    }
  }
}
