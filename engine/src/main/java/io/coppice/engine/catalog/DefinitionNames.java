package io.coppice.engine.catalog;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.NameRules;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps a definition's file from replacing another one whose name differs only in case.
 *
 * <p>A disk that ignores case refuses the second name. Any other disk stores both, and then has the
 * file {@code coppice_case_sensitive}, with the line {@code coppice case sensitive 1}. A copy to a
 * disk that ignores case has lost one of the definitions, and that file keeps it from opening.
 */
final class DefinitionNames {
  private static final String MARKER = "coppice_case_sensitive";
  private static final String TEXT = "coppice case sensitive 1\n";

  private final Disk disk;
  private boolean foundTwins;

  DefinitionNames(Disk disk) {
    this.disk = disk;
  }

  /** Refuses a directory that a copy has damaged. */
  void requireWhole() throws IOException {
    if (disk.nameRules().ignoresCase() && disk.exists(MARKER)) {
      throw EngineException.of(
          ErrorCode.INCORRECT_FILE_NAME,
          "%s has databases, tables or functions whose names differ only in case, which this file"
              + " system ignores. Rename them on the system that wrote the directory, open it there"
              + " once more, and copy it again",
          disk.describe(""));
    }
  }

  /** Takes note of the entries of a directory of definitions, while the catalog is loaded. */
  List<Disk.Entry> noted(List<Disk.Entry> entries) {
    foundTwins |= hasTwins(entries.stream().map(Disk.Entry::name).toList());
    return entries;
  }

  private static boolean hasTwins(Collection<String> names) {
    return NameRules.CASE_INSENSITIVE.objection(names).isPresent();
  }

  /** Writes or deletes the marker, after all definitions have been noted. */
  void refreshMarker() throws IOException {
    if (foundTwins && !disk.exists(MARKER)) {
      AtomicFile.write(disk, MARKER, TEXT.getBytes(StandardCharsets.US_ASCII));
    } else if (!foundTwins && disk.exists(MARKER)) {
      disk.delete(MARKER);
    }
  }

  /**
   * Checks the definitions that some changes write.
   *
   * @return the change that writes the marker, if it is needed
   * @throws EngineException BAD_ARGUMENTS if the disk cannot hold one
   */
  Optional<Journal.Change> check(List<Journal.Change> changes) throws IOException {
    NameRules rules = disk.nameRules();
    Map<String, Set<String>> written = new TreeMap<>();
    for (Journal.Change change : changes) {
      String path = change.path();
      if (change.content().isPresent()
          && path.endsWith(Layout.SQL)
          && !path.startsWith(Layout.DROPPED + "/")) {
        written
            .computeIfAbsent(DiskPath.parent(path), key -> new TreeSet<>())
            .add(DiskPath.name(path));
      }
    }
    boolean twins = false;
    for (Map.Entry<String, Set<String>> directory : written.entrySet()) {
      Set<String> names = directory.getValue();
      Set<String> keys =
          names.stream().map(NameRules.CASE_INSENSITIVE::key).collect(Collectors.toSet());
      if (disk.exists(directory.getKey())) {
        disk.list(directory.getKey(), name -> keys.contains(NameRules.CASE_INSENSITIVE.key(name)))
            .forEach(entry -> names.add(entry.name()));
      }
      refuse(rules.objection(names));
      twins |= hasTwins(names);
    }
    return twins ? Optional.of(Journal.Change.write(MARKER, TEXT)) : Optional.empty();
  }

  /** Refuses a name for a table or database beside others, before anything is done for it. */
  void requireStorable(String wanted, Collection<String> others) {
    NameRules rules = disk.nameRules();
    if (rules.ignoresCase()) {
      refuse(
          rules.objection(
              Stream.concat(others.stream().filter(wanted::equalsIgnoreCase), Stream.of(wanted))
                  .map(name -> FileNames.escape(name) + Layout.SQL)
                  .toList()));
    }
  }

  private static void refuse(Optional<String> objection) {
    if (objection.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "can't store the definition: %s; choose another name",
          objection.get());
    }
  }
}
