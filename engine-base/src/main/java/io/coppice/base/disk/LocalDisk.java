package io.coppice.base.disk;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Files of the machine, below a directory. An interrupt fails no operation and closes no file.
 * Lists leave out the files that desktops put into any directory, such as {@code .DS_Store}.
 * Thread-safe; holds nothing that needs closing.
 */
public final class LocalDisk implements Disk {
  private final Path root;
  private final NameProbe names;
  private final boolean windows;
  private final Fence fence;

  /** Stops a writer that has lost its directory to another. */
  @Internal
  public interface Fence {
    /** Throws if nothing may be changed any more. */
    void check() throws IOException;

    /** The same after a change. It throws only for a certain loss, because the change is made. */
    default void confirm() throws IOException {
      check();
    }
  }

  /** The directory need not exist yet; {@link #createDirectories} of {@code ""} makes it. */
  public LocalDisk(Path root) {
    this(
        root.toAbsolutePath().normalize(),
        new NameProbe(root.toAbsolutePath().normalize()),
        () -> {});
  }

  private LocalDisk(Path root, NameProbe names, Fence fence) {
    this.fence = fence;
    this.root = root;
    this.names = names;
    this.windows = WindowsFiles.holds(root);
  }

  /** The directory that paths are relative to, absolute. */
  public Path root() {
    return root;
  }

  /** A local disk that checks a fence at each change. Any other disk is returned as it is. */
  @Internal
  public static Disk fenced(Disk disk, Fence fence) {
    return disk instanceof LocalDisk local ? new LocalDisk(local.root, local.names, fence) : disk;
  }

  /** The same with the fence of another disk. */
  @Internal
  public static Disk fencedLike(Disk disk, Disk other) {
    return other.underlying() instanceof LocalDisk local ? fenced(disk, local.fence) : disk;
  }

  private Path at(String path) throws FileSystemException {
    Optional<String> objection = objection(path);
    if (objection.isPresent()) {
      throw new FileSystemException(describe(path), null, objection.get());
    }
    return resolve(path);
  }

  private Optional<String> objection(String path) {
    DiskPath.check(path);
    return windows ? NameRules.WINDOWS.objection(path) : Optional.empty();
  }

  private Path resolve(String path) {
    Path resolved = root.resolve(path);
    // Not implied by the checks where a file system knows more separators than '/'.
    if (!isOfMachine(root)) {
      Check.argument(resolved.normalize().startsWith(root), "path \"%s\" leaves the root", path);
    }
    return resolved;
  }

  /** Whether a path can be used as a {@link File}, whose methods fail without an exception. */
  private static boolean isOfMachine(Path path) {
    return path.getFileSystem().equals(FileSystems.getDefault());
  }

  private Path below(String path) throws FileSystemException {
    return at(DiskPath.checkBelow(path));
  }

  @Override
  public WritableFile create(String path) throws IOException {
    fence.check();
    Path file = below(path);
    return new Writing(
        file,
        UninterruptibleFile.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
  }

  @Override
  public ReadableFile open(String path) throws IOException {
    return new Reading(openToRead(below(path)));
  }

  private static UninterruptibleFile openToRead(Path file) throws IOException {
    // Looked at first: opening a pipe waits for somebody to write, and a device may do anything.
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    if (attributes.isDirectory()) { // Linux opens directories too, and fails only when reading
      throw new FileSystemException(file.toString(), null, "is a directory");
    }
    // Windows says this also of files that are deduplicated, or in a cloud folder.
    if (attributes.isOther() && !WindowsFiles.holds(file)) {
      throw new FileSystemException(
          file.toString(), null, "is not a regular file but a pipe, socket or device");
    }
    return UninterruptibleFile.open(file, StandardOpenOption.READ);
  }

  @Override
  public byte[] readAll(String path, int limitBytes) throws IOException {
    Path file = below(path);
    try (UninterruptibleFile channel = openToRead(file)) {
      return content(file, channel, limitBytes);
    }
  }

  private static byte[] content(Path file, UninterruptibleFile channel, int limitBytes)
      throws IOException {
    long size = channel.sizeBytes();
    if (size > limitBytes) {
      throw tooLarge(file.toString(), size, limitBytes);
    }
    byte[] bytes = new byte[(int) size];
    ByteBuffer target = ByteBuffer.wrap(bytes);
    while (target.hasRemaining()) {
      if (channel.read(target, target.position()) < 0) {
        throw new FileSystemException(file.toString(), null, "shrank while it was read");
      }
    }
    return bytes;
  }

  @Override
  public byte[] readListed(String path, int sizeBytes) throws IOException {
    Path file = below(path);
    // No pipe and no device: those are listed with no bytes, and need not be looked for again.
    return LocalDirectory.readListed(() -> Files.newByteChannel(file), file, sizeBytes);
  }

  /** The error of {@link Disk#readAll} for a file above the limit. */
  static IOException tooLarge(String file, long sizeBytes, int limitBytes) {
    return new FileSystemException(
        file, null, sizeBytes + " bytes, more than the limit of " + limitBytes);
  }

  @Override
  public boolean exists(String path) {
    return objection(path).isEmpty() && Files.exists(resolve(path));
  }

  @Override
  public long sizeBytes(String path) throws IOException {
    Path file = below(path);
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    if (attributes.isDirectory()) {
      throw new FileSystemException(file.toString(), null, "is a directory");
    }
    return attributes.size();
  }

  @Override
  public List<Entry> list(String directory) throws IOException {
    return list(directory, name -> true);
  }

  @Override
  public List<Entry> list(String directory, Predicate<String> wanted) throws IOException {
    try (LocalDirectory opened = new LocalDirectory(at(directory), wanted)) {
      return opened.entries();
    }
  }

  @Override
  public OpenDirectory openDirectory(String directory) throws IOException {
    return new LocalDirectory(at(directory), name -> true);
  }

  @Override
  public void createDirectories(String directory) throws IOException {
    fence.check();
    Files.createDirectories(at(directory));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Path source = below(from);
    Path target = below(to);
    // An atomic move would overwrite; callers own their directories, so nobody can slip in between.
    // Looking for a link to nothing costs the JDK an exception, and a directory cannot replace one.
    if (Files.isDirectory(source, LinkOption.NOFOLLOW_LINKS)
        ? Files.exists(target)
        : Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
      throw new FileAlreadyExistsException(target.toString());
    }
    move(source, target);
  }

  @Override
  public void replace(String from, String to) throws IOException {
    Path source = below(from);
    Path target = below(to);
    if (Files.isDirectory(source) || Files.isDirectory(target)) {
      throw new FileSystemException(
          source.toString(), target.toString(), "only files replace files");
    }
    move(source, target);
  }

  private void move(Path source, Path target) throws IOException {
    fence.check();
    WindowsFiles.retrying(source, () -> Files.move(source, target, StandardCopyOption.ATOMIC_MOVE));
    fence.confirm(); // a writer that came meanwhile may have missed this commit
  }

  @Override
  public void link(String from, String to) throws IOException {
    fence.check();
    Files.createLink(below(to), below(from));
  }

  @Override
  public OptionalInt linkCount(String path) throws IOException {
    Path file = below(path);
    return file.getFileSystem().supportedFileAttributeViews().contains("unix")
        ? OptionalInt.of((Integer) Files.getAttribute(file, "unix:nlink"))
        : OptionalInt.empty();
  }

  @Override
  public EditableFile edit(String path) throws IOException {
    Path file = below(path);
    UninterruptibleFile channel =
        UninterruptibleFile.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    return new EditableFile() {
      @Override
      public byte[] readAll(int limitBytes) throws IOException {
        return content(file, channel, limitBytes);
      }

      @Override
      public void overwrite(byte[] content) throws IOException {
        fence.check();
        ByteBuffer bytes = ByteBuffer.wrap(content);
        while (bytes.hasRemaining()) {
          channel.write(bytes, bytes.position());
        }
      }

      @Override
      public void sync() throws IOException {
        channel.sync();
      }

      @Override
      public void close() throws IOException {
        channel.close();
      }
    };
  }

  @Override
  public void syncFile(String path) throws IOException {
    if (windows) {
      Disk.super.syncFile(path); // it flushes only files that are open for writing
      return;
    }
    try (UninterruptibleFile channel = openToRead(below(path))) {
      channel.sync();
    }
  }

  @Override
  public void delete(String path) throws IOException {
    fence.check();
    WindowsFiles.delete(below(path));
  }

  @Override
  public void deleteRecursively(String directory) throws IOException {
    fence.check();
    Path top = below(directory);
    if (isOfMachine(top) && deletedFlat(top) || !Files.exists(top, LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    Files.walkFileTree(
        top,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            try {
              WindowsFiles.delete(file);
            } catch (NoSuchFileException e) {
              return visitFileFailed(file, e);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult preVisitDirectory(Path path, BasicFileAttributes attributes) {
            // The walk would follow a junction of Windows, which is deleted like a link.
            return attributes.isOther() && path.toFile().delete()
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
            if (e instanceof NoSuchFileException) {
              return FileVisitResult.CONTINUE; // what we wanted
            }
            throw e;
          }

          @Override
          public FileVisitResult postVisitDirectory(Path path, IOException e) throws IOException {
            if (e != null) {
              throw e;
            }
            WindowsFiles.deleteEmptied(path);
            return FileVisitResult.CONTINUE;
          }
        });
  }

  /**
   * Deletes what has no subdirectories with files, such as a part, with one system call for each
   * name.
   *
   * @return false if something is left, for whatever reason
   */
  private static boolean deletedFlat(Path top) {
    File directory = top.toFile();
    if (directory.delete() || !directory.exists()) {
      return true;
    }
    String[] names = Files.isSymbolicLink(top) ? null : directory.list();
    return names != null
        && Arrays.stream(names).allMatch(name -> new File(directory, name).delete())
        && directory.delete();
  }

  @Override
  public void syncDirectory(String directory) throws IOException {
    fence.check();
    Path path = at(directory);
    if (!Files.isDirectory(path) && Files.exists(path)) {
      throw new FileSystemException(path.toString(), null, "is not a directory");
    }
    if (windows) {
      WindowsFiles.syncDirectory(path);
      return;
    }
    try (UninterruptibleFile channel = UninterruptibleFile.open(path, StandardOpenOption.READ)) {
      channel.sync();
    }
  }

  @Override
  public OptionalLong modifiedMillis(String path) throws IOException {
    return OptionalLong.of(Files.getLastModifiedTime(at(path)).toMillis());
  }

  @Override
  public long freeBytes() throws IOException {
    Path existing = root;
    while (existing.getParent() != null && !Files.exists(existing)) {
      existing = existing.getParent();
    }
    // Finding the store reads the table of mounts; File does not, but says 0 for every failure.
    long bytes = isOfMachine(existing) ? existing.toFile().getUsableSpace() : 0;
    return bytes > 0 ? bytes : Files.getFileStore(existing).getUsableSpace();
  }

  @Override
  public OptionalLong totalBytes() {
    long bytes = root.toFile().getTotalSpace();
    return bytes > 0 ? OptionalLong.of(bytes) : OptionalLong.empty();
  }

  @Override
  public NameRules nameRules() {
    return names.rules();
  }

  @Override
  public Disk within(String directory) {
    return objection(directory).isPresent()
        ? new SubDisk(this, directory) // fails when it is used
        : new LocalDisk(resolve(directory), names, fence);
  }

  @Override
  public String describe(String path) {
    return path.isEmpty()
        ? root.toString()
        : root + (windows ? "\\" + path.replace('/', '\\') : "/" + path);
  }

  @Override
  public String toString() {
    return root.toString();
  }

  private static final class Writing implements WritableFile {
    private final Path path;
    private final UninterruptibleFile channel;
    private long sizeBytes;

    Writing(Path path, UninterruptibleFile channel) {
      this.path = path;
      this.channel = channel;
    }

    /** The system says what is wrong, and not with which file. */
    private IOException named(IOException e) {
      if (e instanceof FileSystemException || e instanceof ClosedChannelException) {
        return e;
      }
      IOException named = new FileSystemException(path.toString(), null, e.getMessage());
      named.initCause(e);
      return named;
    }

    @Override
    public void write(ByteBuffer bytes) throws IOException {
      try {
        while (bytes.hasRemaining()) {
          sizeBytes += channel.write(bytes, sizeBytes);
        }
      } catch (IOException e) {
        throw named(e);
      }
    }

    @Override
    public void sync() throws IOException {
      try {
        channel.sync();
      } catch (IOException e) {
        throw named(e);
      }
    }

    @Override
    public void writeBack() throws IOException {
      try {
        sync();
      } catch (ClosedChannelException e) {
        // Its owner has synced it, or has given it up.
      }
    }

    @Override
    public long sizeBytes() {
      return sizeBytes;
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }

  private static final class Reading implements ReadableFile {
    private final UninterruptibleFile channel;

    Reading(UninterruptibleFile channel) {
      this.channel = channel;
    }

    @Override
    public long sizeBytes() throws IOException {
      return channel.sizeBytes();
    }

    @Override
    public int read(long offset, ByteBuffer target) throws IOException {
      Check.argument(offset >= 0, "the offset %s is negative", offset);
      int total = 0;
      while (target.hasRemaining()) {
        int count = channel.read(target, offset + total);
        if (count < 0) {
          break;
        }
        total += count;
      }
      return total;
    }

    @Override
    public void close() throws IOException {
      channel.close();
    }
  }
}
