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
import java.util.HashMap;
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

  /** By directory. */
  private final Map<String, Spellings> seen = new HashMap<>();

  /** The names that a directory may hold, so that most changes need not list it. */
  private static final class Spellings {
    private final Map<String, Set<String>> byKey = new HashMap<>();

    /** Deleted names stay, so the directory is listed again at this size. */
    private final int maxKeys;

    Spellings(List<Disk.Entry> entries) {
      entries.forEach(entry -> add(entry.name()));
      maxKeys = 2 * entries.size() + 16;
    }

    /** Returns whether the name was seen in another spelling. */
    boolean add(String name) {
      Set<String> all =
          byKey.computeIfAbsent(NameRules.CASE_INSENSITIVE.key(name), any -> new TreeSet<>());
      all.add(name);
      return all.size() > 1;
    }
  }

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
  List<Disk.Entry> noted(String directory, List<Disk.Entry> entries) {
    seen.put(directory, new Spellings(entries));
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
      if (mayHaveTwins(directory.getKey(), names) && disk.exists(directory.getKey())) {
        disk.list(directory.getKey(), name -> keys.contains(NameRules.CASE_INSENSITIVE.key(name)))
            .forEach(entry -> names.add(entry.name()));
      }
      refuse(rules.objection(names));
      twins |= hasTwins(names);
    }
    return twins ? Optional.of(Journal.Change.write(MARKER, TEXT)) : Optional.empty();
  }

  /** Notes names that are about to be written. */
  private boolean mayHaveTwins(String directory, Set<String> names) throws IOException {
    if (disk.nameRules().ignoresCase()) {
      return true; // a file that somebody has put there would be replaced
    }
    Spellings known = seen.get(directory);
    if (known == null || known.byKey.size() > known.maxKeys) {
      known = new Spellings(disk.exists(directory) ? disk.list(directory) : List.of());
      seen.put(directory, known);
    }
    boolean twins = false;
    for (String name : names) {
      twins |= known.add(name);
    }
    return twins;
  }

  void forget(String directory) {
    seen.remove(directory);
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
