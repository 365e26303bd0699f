package io.coppice.engine.ddl;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.UnfinishedChange;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.Listing;
import io.coppice.engine.insert.CommitRecords;
import io.coppice.engine.redo.Redo;
import io.coppice.engine.redo.RedoRecords;
import io.coppice.engine.runtime.IoAction;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Finds a {@link Listing} with whole commits, beside a process that writes or after its crash.
 *
 * <p>It lists each directory before and after it reads the journal, the records of commits and the
 * redo log. If both lists agree, those files tell of every commit that is half done. Directories
 * that have changed are listed again alone, because the shorter that takes the likelier it
 * succeeds. If they never agree, the tables whose lists differ the last time are in doubt.
 *
 * <p>The parts of the redo log need not agree, because the log alone says which of them count. So
 * small commits do not hold a reader up.
 */
final class SettledListing {
  private static final int MIN_ATTEMPTS = 10;
  private static final int MAX_ATTEMPTS = 1000;
  private static final Duration PATIENCE = Duration.ofSeconds(2);
  static final String TOO_FAST =
      "another process changed it faster than it could be opened; open the directory again";
  private static final String UNFINISHED =
      "an earlier release has not finished an insert; open the directory once for writing";
  private static final int LIMIT_BYTES = 256 << 20;
  private static final Pattern OF_UUID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final System.Logger LOG = System.getLogger(SettledListing.class.getName());

  private final Disks disks;
  private final Disk disk;
  private final Map<String, Optional<Directory>> seen = new HashMap<>();

  /** The directories that have had definitions. */
  private final Set<String> ofCatalog = new HashSet<>();

  /**
   * @param definitions the texts of its files of SQL, by their paths
   */
  private record Directory(SortedMap<String, Disk.Entry> entries, Map<String, String> definitions) {
    /** What a commit can change, without the parts that a log has. */
    List<?> committed(String path, RedoRecords.Contents log) {
      return List.of(
          entries.keySet().stream()
              .filter(name -> !isTemporary(name) && !log.has(path + "/" + name))
              .toList(),
          definitions);
    }
  }

  /**
   * @param doubts gives the reason why a table may have only a part of a commit
   */
  record Found(
      Listing listing, RedoRecords.Contents logged, Function<UUID, Optional<String>> doubts) {
    /** Gives a reader the logged parts, and the patches, which do not wait for a lifetime. */
    void showIn(Redo redo) {
      redo.show(logged);
      listing
          .directories()
          .forEach(
              (path, entries) ->
                  activePatches(entries).forEach(one -> redo.keep(path + "/" + one)));
    }
  }

  private static List<PartName> activePatches(List<Disk.Entry> entries) {
    List<PartName> active = new ArrayList<>();
    entries.stream()
        .flatMap(entry -> PartName.tryParse(entry.name()).stream())
        .filter(PartName::patch)
        .sorted(Comparator.comparingLong(PartName::level).reversed())
        .forEachOrdered(
            patch -> {
              if (active.stream().noneMatch(merged -> merged.covers(patch))) {
                active.add(patch);
              }
            });
    return active;
  }

  private SettledListing(Disks disks) {
    this.disks = disks;
    this.disk = disks.home().root();
  }

  /**
   * @param readPending reads which replicated transactions are pending
   */
  static Found of(Disks disks, CommitRecords records, IoAction readPending, TimeSource time)
      throws IOException {
    return new SettledListing(disks).settle(records, readPending, time);
  }

  /** Whether a directory has lost something since it was listed. */
  static boolean hasLost(Disks disks, UUID table) {
    String path = Layout.store(table);
    Set<String> now =
        new SettledListing(disks).read(path).map(one -> one.entries().keySet()).orElse(Set.of());
    return disks.listing().directories().getOrDefault(path, List.of()).stream()
        .anyMatch(entry -> !isTemporary(entry.name()) && !now.contains(entry.name()));
  }

  private static boolean isTemporary(String name) {
    return !name.endsWith(Layout.SQL)
        && (name.startsWith("tmp")
            || name.startsWith("delete_tmp_")
            || name.endsWith(AtomicFile.TEMPORARY_SUFFIX));
  }

  private Found settle(CommitRecords records, IoAction readPending, TimeSource time)
      throws IOException {
    list(paths());
    long begun = time.monotonicNanos();
    Set<String> busy = new TreeSet<>();
    for (int attempt = 1; ; attempt++) {
      boolean last =
          attempt == MAX_ATTEMPTS
              || (attempt >= MIN_ATTEMPTS && time.monotonicNanos() - begun > PATIENCE.toNanos());
      UnfinishedChange change = UnfinishedChange.of(disk, disks.otherRoots());
      CommitRecords.HalfCommitted inserts = records.halfCommitted();
      readPending.run();
      RedoRecords.Contents logged = RedoRecords.read(disk);
      Set<String> changed = readAgain(busy, logged);
      if (changed.isEmpty() || last) {
        Set<String> others = paths();
        others.addAll(seen.keySet());
        others.removeAll(busy);
        changed.addAll(readAgain(others, logged));
        busy.addAll(changed);
      }
      if (last || (changed.isEmpty() && inserts.unnamed().isEmpty())) {
        for (String path : logged.directories().keySet()) {
          beside(path).put(name(path), new Disk.Entry(name(path), true, 0));
        }
        return new Found(
            listing(change, inserts.parts()), logged, doubts(changed, inserts.unnamed()));
      }
    }
  }

  /** After a change of the catalog, any name may stand for the wrong table. */
  private Function<UUID, Optional<String>> doubts(Set<String> changed, Set<UUID> unfinished) {
    boolean all = changed.stream().anyMatch(ofCatalog::contains);
    return table ->
        all || changed.contains(Layout.store(table))
            ? Optional.of(TOO_FAST)
            : Optional.of(UNFINISHED).filter(any -> unfinished.contains(table));
  }

  /** The directories of the catalog, of databases and of tables. */
  private Set<String> paths() throws IOException {
    Set<String> paths = new TreeSet<>(Set.of(Layout.METADATA));
    for (String group : directories(Layout.STORE)) {
      for (String name : directories(Layout.STORE + "/" + group)) {
        if (OF_UUID.matcher(name).matches() && name.startsWith(group)) {
          paths.add(Layout.store(UUID.fromString(name)));
        }
      }
    }
    return paths;
  }

  private List<String> directories(String path) throws IOException {
    try {
      return disk.list(path).stream().filter(Disk.Entry::directory).map(Disk.Entry::name).toList();
    } catch (NoSuchFileException e) {
      return List.of();
    }
  }

  private void list(Collection<String> paths) {
    for (String path : paths) {
      Optional<Directory> now = read(path);
      seen.put(path, now);
      now.filter(one -> !one.definitions().isEmpty()).ifPresent(any -> ofCatalog.add(path));
    }
  }

  /**
   * Lists some directories as they were when a log was read, and returns those that may differ from
   * the last time.
   */
  private Set<String> readAgain(Collection<String> paths, RedoRecords.Contents log)
      throws IOException {
    Map<String, Optional<List<?>>> before = new HashMap<>();
    paths.forEach(path -> before.put(path, committed(path, log)));
    list(paths);
    Set<String> changed = new HashSet<>(paths);
    Predicate<String> unchanged = path -> committed(path, log).equals(before.get(path));
    changed.removeIf(unchanged);
    if (!changed.isEmpty()) {
      for (String later : RedoRecords.read(disk).directories().keySet()) {
        if (!log.has(later) && changed.contains(DiskPath.parent(later))) {
          beside(later).remove(name(later));
        }
      }
      changed.removeIf(unchanged);
    }
    return changed;
  }

  private Optional<List<?>> committed(String path, RedoRecords.Contents log) {
    return seen.getOrDefault(path, Optional.empty()).map(one -> one.committed(path, log));
  }

  /** Empty if it cannot be listed. Opening its table then gives the error. */
  private Optional<Directory> read(String path) {
    Directory found = new Directory(new TreeMap<>(), new HashMap<>());
    try {
      Disk directory =
          path.equals(Layout.METADATA)
              ? disk.within(path)
              : disks.everywhere(UUID.fromString(name(path)));
      for (Disk.Entry entry : directory.list("")) {
        try {
          if (!entry.directory() && entry.name().endsWith(Layout.SQL)) {
            byte[] text = directory.readAll(entry.name(), LIMIT_BYTES);
            found
                .definitions()
                .put(path + "/" + entry.name(), new String(text, StandardCharsets.UTF_8));
          }
          found.entries().put(entry.name(), entry);
        } catch (NoSuchFileException e) {
          LOG.log(System.Logger.Level.DEBUG, "a definition went while it was listed", e);
        }
      }
      return Optional.of(found);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private Listing listing(UnfinishedChange change, Set<String> inserts) {
    Map<String, String> texts = new HashMap<>();
    seen.values().forEach(one -> one.ifPresent(found -> texts.putAll(found.definitions())));
    change.halfRenamed().forEach(path -> beside(path).remove(name(path)));
    inserts.forEach(path -> beside(path).remove(name(path)));
    change
        .files()
        .forEach(
            (path, text) -> {
              texts.compute(path, (any, old) -> text.orElse(null));
              beside(path)
                  .compute(
                      name(path),
                      (name, old) ->
                          text.map(all -> all.getBytes(StandardCharsets.UTF_8).length)
                              .map(size -> new Disk.Entry(name, false, size))
                              .orElse(null));
            });
    Map<String, List<Disk.Entry>> directories = new HashMap<>();
    seen.forEach(
        (path, one) ->
            one.ifPresent(found -> directories.put(path, List.copyOf(found.entries().values()))));
    return new Listing(directories, texts);
  }

  /** The entries of the directory that has a path; a map of its own if that is not listed. */
  private SortedMap<String, Disk.Entry> beside(String path) {
    return seen.getOrDefault(DiskPath.parent(path), Optional.empty())
        .map(Directory::entries)
        .orElseGet(TreeMap::new);
  }
}
