package io.coppice.base.disk;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;

/** Finds the rules of a local file system without writing to it, and keeps them. Thread-safe. */
final class NameProbe {
  private final Path root;
  private volatile NameRules known;

  NameProbe(Path root) {
    this.root = root;
    this.known = WindowsFiles.holds(root) ? NameRules.WINDOWS : null;
  }

  /** While the root is missing or empty, the nearest directory above answers for it. */
  NameRules rules() {
    NameRules rules = known;
    if (rules != null) {
      return rules;
    }
    for (Path directory = root; directory != null; directory = directory.getParent()) {
      Optional<NameRules> found = probe(directory);
      if (found.isPresent()) {
        if (directory.equals(root)) {
          known = found.get();
        }
        return found.get();
      }
    }
    return NameRules.CASE_SENSITIVE;
  }

  /** Looks for a file of the directory under its name in another case. */
  private static Optional<NameRules> probe(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = file.getFileName().toString();
        String upper = name.toUpperCase(Locale.ROOT);
        String other = upper.equals(name) ? name.toLowerCase(Locale.ROOT) : upper;
        if (other.equals(name) || name.chars().anyMatch(c -> c > 127)) {
          continue;
        }
        Path twin = directory.resolve(other);
        boolean same = Files.exists(twin) && Files.isSameFile(file, twin);
        if (Files.exists(file) && !Files.isSymbolicLink(twin) && !Files.isSymbolicLink(file)) {
          return Optional.of(same ? NameRules.CASE_INSENSITIVE : NameRules.CASE_SENSITIVE);
        }
      }
      return Optional.empty();
    } catch (IOException | DirectoryIteratorException e) {
      return Optional.empty();
    }
  }
}
