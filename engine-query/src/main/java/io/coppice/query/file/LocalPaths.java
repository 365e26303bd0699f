package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.runtime.DirectoryLock;
import io.coppice.parts.text.FileCompression;
import io.coppice.parts.text.FileStream;
import java.io.BufferedInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the files of this machine that a path or a pattern names. With a root, relative paths start
 * there, and neither {@code ..} nor a symbolic link may lead out of it. Immutable.
 */
public final class LocalPaths {
  /** Any path, relative to the working directory. */
  public static final LocalPaths ANYWHERE = new LocalPaths(Optional.empty());

  /** The temporary files of inserts, which no pattern matches. */
  static final String STAGED_PREFIX = ".coppice-insert-";

  private static final int ENTRY_BYTES = 512;

  private final Optional<Path> root;

  LocalPaths(Optional<Path> root) {
    this.root = root;
  }

  boolean isConfined() {
    return root.isPresent();
  }

  /** A path with slashes between its names. */
  static String withSlashes(String path) {
    return path.replace(File.separatorChar, '/');
  }

  /** The file of a path that is no pattern. */
  public Path named(String path) throws IOException {
    try {
      Path file = confined(root.isPresent() ? root.get().resolve(path) : Path.of(path));
      if (isLock(file)) {
        throw EngineException.of(
            ErrorCode.DATABASE_ACCESS_DENIED,
            "%s is the lock file of a data directory, and cannot be used as a data file",
            path);
      }
      return file;
    } catch (InvalidPathException e) {
      throw new EngineException(
          ErrorCode.INCORRECT_FILE_NAME, "'" + path + "' is not the name of a file", e);
    }
  }

  /** Opening and closing the lock file of its own data directory would end a process's lock. */
  private static boolean isLock(Path file) {
    try {
      return (Files.isSymbolicLink(file) ? file.toRealPath() : file).endsWith(DirectoryLock.FILE);
    } catch (IOException e) {
      return false; // a broken link, or one to a pipe
    }
  }

  /** The names are compared first, so that the error tells nothing about files outside the root. */
  private Path confined(Path path) throws IOException {
    if (root.isEmpty()) {
      return path;
    }
    Path normal = path.toAbsolutePath().normalize();
    Path realRoot = real(root.get()).orElse(root.get());
    if (normal.startsWith(root.get())
        && real(normal).filter(real -> real.startsWith(realRoot)).isPresent()) {
      return normal;
    }
    throw EngineException.of(
        ErrorCode.DATABASE_ACCESS_DENIED,
        "%s is not inside the server's user_files_path, or is a link that leads out of"
            + " it; put the file there",
        normal);
  }

  /** A path with its symbolic links resolved, as far as it exists; empty for a broken link. */
  static Optional<Path> real(Path path) throws IOException {
    Path absolute = path.toAbsolutePath();
    Path existing = absolute;
    while (existing.getParent() != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
      existing = existing.getParent();
    }
    if (!Files.exists(existing)) {
      return Optional.empty();
    }
    int known = existing.getNameCount();
    return Optional.of(
        known == absolute.getNameCount()
            ? existing.toRealPath()
            : existing.toRealPath().resolve(absolute.subpath(known, absolute.getNameCount())));
  }

  /** Whether a path is a pattern. A file whose name only looks like one is not. */
  boolean isPattern(String path) {
    if (!PathPattern.isPattern(path)) {
      return false;
    }
    try {
      return !Files.exists(named(path));
    } catch (EngineException | IOException e) {
      return true; // Windows allows neither * nor ? in a name
    }
  }

  /**
   * The files of a path, a pattern or a directory, in the order of their paths.
   *
   * @throws EngineException FILE_DOESNT_EXIST if there is none
   */
  public List<Path> require(String path) throws IOException {
    List<Path> files = find(path);
    if (files.isEmpty()) {
      throw missing(path);
    }
    return files;
  }

  static EngineException missing(String path) {
    return EngineException.of(ErrorCode.FILE_DOESNT_EXIST, "file %s does not exist", path);
  }

  /** As {@link #require}; there may be none. */
  List<Path> find(String path) throws IOException {
    SortedSet<Path> found = new TreeSet<>();
    if (isPattern(path)) {
      for (String pattern : PathPattern.alternatives(withSlashes(path))) {
        int start = PathPattern.prefix(pattern).lastIndexOf('/') + 1;
        List<String> names = List.of(pattern.substring(start).split("/+", -1));
        walk(named(pattern.substring(0, start)), names, List.of(), found);
      }
    } else if (Files.isDirectory(named(path))) {
      walkTable(named(path), List.of(), found);
    } else if (isConfined() ? Files.isRegularFile(named(path)) : Files.exists(named(path))) {
      found.add(named(path)); // a program may also read a pipe
    }
    for (Path file : found) {
      StagedLocalFile.recover(file);
    }
    return List.copyOf(found);
  }

  /**
   * Adds the files below a path that match the rest of a pattern.
   *
   * @param above the real paths of the directories that {@code **} has passed, to end a loop of
   *     links
   */
  private void walk(Path path, List<String> names, List<Path> above, Set<Path> found)
      throws IOException {
    Cancellation.current().check();
    if (names.isEmpty()) {
      if (Files.isRegularFile(path) && !isLock(path)) {
        Heap.taking(ENTRY_BYTES);
        found.add(confined(path));
      }
      return;
    }
    if (!Files.isDirectory(path)) {
      return;
    }
    Path directory = confined(path);
    String name = names.get(0);
    List<String> rest = names.subList(1, names.size());
    if (name.equals("**")) {
      Path real = directory.toRealPath();
      if (above.contains(real)) {
        return;
      }
      walk(directory, rest.isEmpty() ? List.of("*") : rest, List.of(), found);
      List<Path> deeper = Stream.concat(above.stream(), Stream.of(real)).toList();
      for (Path child : children(directory, own -> !HiveNames.isAuxiliary(own))) {
        walk(child, names, deeper, found);
      }
    } else if (PathPattern.isPattern(name)) {
      PathPattern pattern = new PathPattern(name);
      for (Path child :
          children(directory, own -> pattern.matches(own) && !HiveNames.isPassedOver(own, name))) {
        walk(child, rest, List.of(), found);
      }
    } else {
      walk(directory.resolve(ANYWHERE.named(name)), rest, List.of(), found);
    }
  }

  /** Adds the files of a directory and of its partitions. */
  private void walkTable(Path directory, List<Path> above, Set<Path> found) throws IOException {
    Path real = confined(directory).toRealPath();
    if (above.contains(real)) {
      return;
    }
    walk(directory, List.of("*"), List.of(), found);
    for (Path child : children(directory, name -> name.indexOf('=') > 0)) {
      if (Files.isDirectory(child)) {
        walkTable(child, Stream.concat(above.stream(), Stream.of(real)).toList(), found);
      }
    }
  }

  private static List<Path> children(Path directory, Predicate<String> wanted) throws IOException {
    List<Path> children = new ArrayList<>();
    try (DirectoryStream<Path> all = Files.newDirectoryStream(directory)) {
      for (Path child : all) {
        String name = child.getFileName().toString();
        if (!name.startsWith(STAGED_PREFIX) && wanted.test(name)) {
          children.add(child);
        }
      }
    } catch (DirectoryIteratorException e) {
      throw e.getCause();
    }
    return children;
  }

  /** Opens a file, decompressed. */
  public static InputStream open(Path file, String compression) throws IOException {
    if (FileCompression.of(compression, file.toString()) != FileCompression.NONE) {
      return new BufferedInputStream(
          FileEntry.decompressed(FileStream.open(file), compression, file.toString()),
          OpenFile.BUFFER_BYTES);
    }
    FileStream plain = FileStream.open(file);
    return compression.equalsIgnoreCase("none") ? plain.statedUncompressed() : plain;
  }
}
