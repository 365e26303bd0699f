package io.coppice.engine.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.ReadOnlyDisk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.DiskList;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.redo.MemoryDirectory;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.redo.RedoRecords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * What a table's directories hold at one moment, as a process without the storage configuration
 * finds them. Immutable.
 *
 * @param store the table's directory below the root of each disk
 * @param names of the parts and files, by the root of their disk; the data directory is the first
 * @param logged the parts that the redo log has, by their names
 */
record TableDirectories(
    String store, Map<Path, List<String>> names, Map<String, MemoryDirectory> logged) {

  /**
   * Lists the directories.
   *
   * @throws EngineException NOT_IMPLEMENTED, UNKNOWN_POLICY, UNKNOWN_DISK if parts may be elsewhere
   */
  static TableDirectories list(Path root, TableEntry table) throws IOException {
    String store = Layout.store(table.uuid());
    Map<Path, List<String>> names = new LinkedHashMap<>();
    // A table gets its directory with its first part, or loses it by DROP.
    names.put(root, names(root.resolve(store)).orElse(List.of()));
    for (DiskList.Listed disk : otherDisks(new LocalDisk(root.resolve(store)), table)) {
      Path other =
          Path.of(
              disk.directory()
                  .orElseThrow(
                      () ->
                          refused(
                              ErrorCode.NOT_IMPLEMENTED,
                              table,
                              "its disk " + disk.name() + " is not a directory of this machine")));
      names.put(
          other,
          names(other.resolve(store))
              .orElseThrow(
                  () ->
                      refused(
                          ErrorCode.UNKNOWN_DISK,
                          table,
                          other.resolve(store) + " of its disk " + disk.name() + " is missing")));
    }
    return new TableDirectories(store, names, Map.of());
  }

  /** The same with the parts of a log that was read between two equal listings. */
  TableDirectories with(RedoRecords.Contents log) {
    Map<String, MemoryDirectory> parts = new HashMap<>();
    log.directories()
        .forEach(
            (path, part) -> {
              if (DiskPath.parent(path).equals(store)) {
                parts.put(DiskPath.name(path), part.files());
              }
            });
    return new TableDirectories(store, names, parts);
  }

  private static List<DiskList.Listed> otherDisks(Disk home, TableEntry table) throws IOException {
    String policy = Disks.policyName(table.create().settings());
    Optional<DiskList> listed = DiskList.read(home);
    if (listed.isPresent()
        ? !listed.get().policies().contains(policy)
        : !Disks.namesDefault(policy) && DiskList.mayBeSpread(home, listed)) {
      throw refused(
          ErrorCode.UNKNOWN_POLICY,
          table,
          "the disks of its storage policy are not known until an engine has opened it for writing");
    }
    return listed.map(DiskList::disks).orElse(List.of());
  }

  private static EngineException refused(ErrorCode code, TableEntry table, String why) {
    return EngineException.of(
        code,
        "can't read table %s from its directory: %s; read it through an engine that has the storage configuration",
        table.name().text(),
        why);
  }

  private static Optional<List<String>> names(Path table) throws IOException {
    try (Stream<Path> all = Files.list(table)) {
      return Optional.of(
          all.map(path -> path.getFileName().toString())
              .filter(name -> !name.startsWith("tmp") && !name.startsWith("delete_tmp_"))
              .sorted()
              .toList());
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** The names on all disks, each once. */
  List<String> allNames() {
    return Stream.concat(names.values().stream().flatMap(List::stream), logged.keySet().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Whether all that an earlier listing has found is still on its disk. */
  boolean keeps(TableDirectories earlier) {
    return earlier.names.entrySet().stream()
        .allMatch(
            one ->
                Set.copyOf(names.getOrDefault(one.getKey(), List.of()))
                    .containsAll(one.getValue()));
  }

  /** The directories as one. The log comes first, because a crash may have torn its parts. */
  Disk joined() {
    List<Disk> disks = new ArrayList<>();
    names.keySet().forEach(root -> disks.add(new LocalDisk(root)));
    disks.set(0, Redo.showing(disks.get(0), store, logged));
    return Disks.joined(
        disks.stream().<Disk>map(root -> new ReadOnlyDisk(root.within(store))).toList());
  }

  /** Says where splits find some parts, and holds those by hard links on their disks if asked. */
  ScanSource.Held hold(Set<String> parts, boolean leasing) throws IOException {
    boolean linking = leasing && !parts.isEmpty();
    Set<String> left = new TreeSet<>(parts);
    left.removeAll(logged.keySet());
    List<AutoCloseable> leases = new ArrayList<>();
    Map<String, String> directories = new HashMap<>();
    try {
      for (Map.Entry<Path, List<String>> disk : names.entrySet()) {
        Set<String> here = new TreeSet<>(disk.getValue());
        here.retainAll(left);
        left.removeAll(here);
        Path directory = disk.getKey().resolve(store);
        if (linking && !here.isEmpty()) {
          LinkedParts links = LinkedParts.make(disk.getKey(), directory, here);
          leases.add(links);
          directory = links.directory();
        }
        for (String part : here) {
          directories.put(part, directory.toString());
        }
      }
    } catch (IOException | RuntimeException e) {
      Closing.all(leases);
      throw e;
    }
    String usual =
        parts.stream()
            .filter(directories::containsKey)
            .map(directories::get)
            .findFirst()
            .orElse(names.keySet().iterator().next().resolve(store).toString());
    directories.values().removeIf(usual::equals);
    return new ScanSource.Held(
        Optional.of(new PartLocation(Optional.empty(), usual, directories, Map.of(), logged)),
        !linking,
        () -> Closing.all(leases));
  }
}
