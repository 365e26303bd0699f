package io.coppice.engine.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.DirectoryCopy;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Local backups by hard links of files: {@code shadow/NAME/store/abc/UUID/PART}. Without a name
 * they are numbered; the last number is in {@code shadow/increment.txt}.
 */
public final class PartFreezer {
  private static final String SHADOW = "shadow";
  private static final String INCREMENT = SHADOW + "/increment.txt";
  private static final String TEMPORARY = "tmp_freeze_";

  private final Disk root;

  /** The data directory and all other disks. */
  private final Collection<Disk> others;

  public PartFreezer(Disk root) {
    this(root, List.of());
  }

  /** A part is frozen on its own disk, which is the data directory or one of the others. */
  public PartFreezer(Disk root, Collection<Disk> others) {
    this.root = root;
    this.others = others;
  }

  /** The others may become more while the engine is open. */
  private List<Disk> roots() {
    return Stream.concat(Stream.of(root), others.stream()).toList();
  }

  /**
   * The disk that a part is on.
   *
   * @param copiedFrom the table's directory, if its files must be copied instead of linked
   */
  public record Origin(Disk root, Optional<Disk> copiedFrom) {}

  /**
   * Freezes parts. When this returns the backup is durable; each part in it is whole.
   *
   * @throws EngineException DIRECTORY_ALREADY_EXISTS when a part is in the backup already
   */
  public void freeze(UUID table, List<Part> parts, Optional<String> name) throws IOException {
    freeze(table, parts, name, this::renameEach);
  }

  /** Renames directories below the root, from each key to its value. */
  public interface Renaming {
    void run(Map<String, String> renames) throws IOException;
  }

  private void renameEach(Map<String, String> renames) throws IOException {
    for (Map.Entry<String, String> rename : renames.entrySet()) {
      root.rename(rename.getKey(), rename.getValue());
      root.syncDirectory(DiskPath.parent(rename.getValue()));
    }
  }

  /** Freezes all parts or none, if the renaming is atomic. */
  public void freeze(UUID table, List<Part> parts, Optional<String> name, Renaming renaming)
      throws IOException {
    freeze(table, parts, part -> new Origin(root, Optional.empty()), name, renaming);
  }

  /** The same for parts on several disks. The renaming finds the disk of each path. */
  public void freeze(
      UUID table,
      List<Part> parts,
      Function<Part, Origin> origins,
      Optional<String> name,
      Renaming renaming)
      throws IOException {
    freeze(table, parts, origins, name, (part, copy) -> {}, renaming);
  }

  /** Adds files to the copy of a part, durably, before the copy gets its name. */
  public interface Finishing {
    void run(Part part, Disk copy) throws IOException;
  }

  /** Freezes parts on several disks, and lets the caller finish each copy. */
  public void freeze(
      UUID table,
      List<Part> parts,
      Function<Part, Origin> origins,
      Optional<String> name,
      Finishing finishing,
      Renaming renaming)
      throws IOException {
    synchronized (PartFreezer.class) { // one number for one backup
      long number = increment();
      String backup = SHADOW + "/" + name.map(FileNames::escape).orElse(Long.toString(number));
      String directory = backup + "/" + Layout.store(table);
      for (Part part : parts) {
        requireFree(directory + "/" + part.name().text());
      }
      if (parts.isEmpty()) {
        return;
      }
      Map<String, String> renames = new LinkedHashMap<>();
      Set<Disk> used = new LinkedHashSet<>();
      try {
        for (Part part : parts) {
          String temporary = directory + "/" + TEMPORARY + part.name().text();
          renames.put(temporary, directory + "/" + part.name().text());
          deleteEverywhere(temporary);
          Origin origin = origins.apply(part);
          used.add(origin.root());
          if (origin.copiedFrom().isPresent()) {
            new DirectoryCopy(origin.copiedFrom().get().within(part.name().text()))
                .into(origin.root().within(temporary));
          } else {
            SecondNames.ofDirectory(
                origin.root(), Layout.store(table) + "/" + part.name().text(), temporary);
          }
          finishing.run(part, origin.root().within(temporary));
        }
        for (Disk disk : used) {
          for (String path = directory; !path.isEmpty(); path = DiskPath.parent(path)) {
            disk.syncDirectory(path);
          }
          disk.syncDirectory("");
        }
      } catch (IOException | EngineException e) {
        delete(renames.keySet());
        throw e;
      }
      renaming.run(renames);
    }
  }

  private void requireFree(String path) throws IOException {
    for (Disk disk : roots()) {
      if (disk.exists(path)) {
        throw EngineException.of(
            ErrorCode.DIRECTORY_ALREADY_EXISTS,
            "%s already exists; give FREEZE another name, or remove the old copy with UNFREEZE",
            disk.describe(path));
      }
    }
  }

  private void deleteEverywhere(String path) throws IOException {
    for (Disk disk : roots()) {
      if (disk.exists(path)) {
        disk.deleteRecursively(path);
        disk.syncDirectory(DiskPath.parent(path));
      }
    }
  }

  private void delete(Collection<String> temporary) {
    for (String path : temporary) {
      try {
        deleteEverywhere(path);
      } catch (IOException e) {
        System.getLogger(PartFreezer.class.getName())
            .log(
                System.Logger.Level.WARNING,
                "delete {0} by hand: {1}",
                root.describe(path),
                IoFailures.describe(e));
      }
    }
  }

  private long increment() throws IOException {
    root.createDirectories(SHADOW);
    long last = 0;
    if (root.exists(INCREMENT)) {
      String text = new String(root.readAll(INCREMENT, 64), StandardCharsets.US_ASCII).strip();
      if (!text.matches("[0-9]{1,18}")) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s is damaged: expected the number of the last FREEZE; replace the file's"
                + " content by a number that is higher than that of any numbered directory beside"
                + " it",
            root.describe(INCREMENT));
      }
      last = Long.parseLong(text);
    }
    AtomicFile.write(root, INCREMENT, (last + 1 + "\n").getBytes(StandardCharsets.US_ASCII));
    root.syncDirectory("");
    return last + 1;
  }

  /** Deletes parts of a backup; those that are not there are no error. */
  public void unfreeze(UUID table, Predicate<PartName> meant, String name) throws IOException {
    unfreeze(table, meant, name, this::renameEach);
  }

  /** Deletes all of the frozen parts that are meant or none, if the renaming is atomic. */
  public void unfreeze(UUID table, Predicate<PartName> meant, String name, Renaming renaming)
      throws IOException {
    String directory = SHADOW + "/" + FileNames.escape(name) + "/" + Layout.store(table);
    Map<String, String> renames = removals(directory, meant);
    renaming.run(renames);
    delete(renames.values());
  }

  /**
   * Deletes a whole backup from all disks, whether or not its tables still exist.
   *
   * @throws EngineException BAD_ARGUMENTS for an empty name
   */
  public void unfreeze(String name, Renaming renaming) throws IOException {
    if (name.isEmpty()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS, "can't unfreeze a backup without a name; add WITH NAME 'name'");
    }
    String backup = SHADOW + "/" + FileNames.escape(name);
    synchronized (PartFreezer.class) { // no FREEZE is adding to it
      Map<String, String> renames = new LinkedHashMap<>();
      for (String group : directories(backup + "/store")) {
        for (String table : directories(group)) {
          renames.putAll(removals(table, part -> true));
        }
      }
      renaming.run(renames);
      delete(List.of(backup));
    }
  }

  private List<Disk.Entry> listEverywhere(String directory) throws IOException {
    List<Disk.Entry> entries = new ArrayList<>();
    for (Disk disk : roots()) {
      if (disk.exists(directory)) {
        entries.addAll(disk.list(directory));
      }
    }
    return entries;
  }

  private List<String> directories(String parent) throws IOException {
    return listEverywhere(parent).stream()
        .filter(Disk.Entry::directory)
        .map(entry -> DiskPath.join(parent, entry.name()))
        .distinct()
        .toList();
  }

  /** The renames that hide frozen parts of one table, so that none is seen half deleted. */
  private Map<String, String> removals(String directory, Predicate<PartName> meant)
      throws IOException {
    Map<String, String> renames = new LinkedHashMap<>();
    for (Disk.Entry entry : listEverywhere(directory)) {
      Optional<PartName> part =
          PartName.tryParse(entry.name()).or(() -> PartName.tryParseWithDays(entry.name()));
      if (entry.directory() && part.filter(meant).isPresent()) {
        String temporary = directory + "/" + TEMPORARY + entry.name();
        deleteEverywhere(temporary);
        renames.put(directory + "/" + entry.name(), temporary);
      }
    }
    return renames;
  }
}
