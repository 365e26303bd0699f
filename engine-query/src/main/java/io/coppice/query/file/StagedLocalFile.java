package io.coppice.query.file;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.FormatSettings;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/** A file of this machine that an INSERT writes. Confined to one thread. */
final class StagedLocalFile implements StagedFile {
  /** Keeps the inserts of this process from publishing one file at the same time. */
  private static final List<Object> LOCKS = Stream.generate(Object::new).limit(64).toList();

  /** What happens to a file that has bytes. */
  enum Mode {
    /** The insert fails. */
    CREATE,
    APPEND,
    REPLACE
  }

  private final Path file;
  private final Mode mode;
  private final AppendedRows rows;
  private final Path content;

  /** Whether the file is a pipe or a device, which only takes bytes. */
  private final boolean stream;

  private final boolean hadBytes;

  /** The directories that it has made, the deepest first. */
  private final Deque<Path> made = new ArrayDeque<>();

  /**
   * The file's size before {@link #publish}, or -1 if it did not exist; and its size afterwards.
   */
  private long sizeBefore;

  private long sizeAfter;

  StagedLocalFile(Path named, Mode mode, AppendedRows rows) throws IOException {
    this.stream = Files.exists(named) && !Files.isRegularFile(named);
    this.file = stream ? named : LocalPaths.real(named).orElse(named.toAbsolutePath());
    this.mode = mode;
    this.rows = rows;
    this.hadBytes = hasBytes(file);
    // Its directory is made only when it is published, and the nearest is on the same disk.
    Path near = file.toAbsolutePath().getParent();
    while (near.getParent() != null && !Files.isDirectory(near)) {
      near = near.getParent();
    }
    this.content =
        stream || (mode == Mode.APPEND && Files.exists(file) && !Files.isWritable(near))
            ? Files.createTempFile(LocalPaths.STAGED_PREFIX, "")
            : Files.createFile(near.resolve(LocalPaths.STAGED_PREFIX + UUID.randomUUID()));
  }

  static boolean hasBytes(Path file) throws IOException {
    return Files.isRegularFile(file) && Files.size(file) > 0;
  }

  @Override
  public Path content() {
    return content;
  }

  @Override
  public boolean appends() {
    return mode == Mode.APPEND && hadBytes;
  }

  @Override
  public Optional<FormatSettings> form() throws IOException {
    synchronized (lock(file)) {
      return appends() ? Optional.of(rows.settingsFor(file)) : Optional.empty();
    }
  }

  @Override
  public boolean replaces() {
    return stream || (mode == Mode.REPLACE && hadBytes);
  }

  /** Completes an append to a file that a crash has cut short. */
  static void recover(Path named) throws IOException {
    Path file = Files.isSymbolicLink(named) ? LocalPaths.real(named).orElse(named) : named;
    if (PendingAppend.isRecorded(file)) {
      synchronized (lock(LocalPaths.real(file).orElse(file))) {
        PendingAppend.complete(file);
      }
    }
  }

  private static Object lock(Path file) {
    return LOCKS.get(Math.floorMod(file.hashCode(), LOCKS.size()));
  }

  @Override
  public void publish() throws IOException {
    if (stream) {
      try (OutputStream out = Files.newOutputStream(file, StandardOpenOption.WRITE)) {
        Files.copy(content, out);
      }
      return;
    }
    synchronized (lock(file)) {
      sizeBefore = Files.exists(file) ? Files.size(file) : -1;
      if (sizeBefore > 0 && mode == Mode.CREATE) {
        throw EngineException.of(
            ErrorCode.CANNOT_APPEND_TO_FILE,
            "another insert has written %s meanwhile; run the insert again",
            file);
      }
      if (sizeBefore >= 0 && mode == Mode.APPEND) {
        new PendingAppend(
                file,
                sizeBefore,
                sizeBefore > 0 ? HexFormat.of().formatHex(rows.joint(file)) : "",
                content)
            .run();
      } else {
        rename();
      }
      sizeAfter = Files.size(file);
    }
  }

  private void rename() throws IOException {
    try (UninterruptibleFile staged = UninterruptibleFile.open(content, StandardOpenOption.WRITE)) {
      staged.sync();
    }
    PosixFileAttributeView old = Files.getFileAttributeView(file, PosixFileAttributeView.class);
    if (sizeBefore >= 0 && old != null) {
      Files.setPosixFilePermissions(content, old.readAttributes().permissions());
    }
    for (Path above = file.getParent();
        above != null && !Files.exists(above);
        above = above.getParent()) {
      made.add(above);
    }
    Files.createDirectories(file.getParent());
    PendingAppend.forget(file);
    Files.move(content, file, StandardCopyOption.ATOMIC_MOVE);
    for (Path added : Stream.concat(Stream.of(file), made.stream()).toList()) {
      new LocalDisk(added.getParent()).syncDirectory("");
    }
  }

  @Override
  public void takeBack() throws IOException {
    synchronized (lock(file)) {
      if (replaces() || Files.size(file) != sizeAfter) {
        throw new IOException(
            file
                + " was overwritten or changed meanwhile, so it keeps the rows of the failed insert");
      }
      if (sizeBefore >= 0) {
        try (UninterruptibleFile to = UninterruptibleFile.open(file, StandardOpenOption.WRITE)) {
          to.truncate(sizeBefore);
        }
        return;
      }
      Files.delete(file);
    }
    try {
      for (Path directory : made) {
        Files.delete(directory);
      }
    } catch (DirectoryNotEmptyException e) {
      // Another insert has a file in it.
    }
  }

  @Override
  public void close() throws IOException {
    Files.deleteIfExists(content);
  }
}
