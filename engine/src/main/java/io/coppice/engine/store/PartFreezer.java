package io.coppice.engine.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.catalog.Layout;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * Local backups by hard links of files: {@code shadow/NAME/store/abc/UUID/PART}. Without a name
 * they are numbered; the last number is in {@code shadow/increment.txt}.
 */
public final class PartFreezer {
  private static final String SHADOW = "shadow";
  private static final String INCREMENT = SHADOW + "/increment.txt";
  private static final String TEMPORARY = "tmp_freeze_";

  private final Disk root;

  public PartFreezer(Disk root) {
    this.root = root;
  }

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
    synchronized (PartFreezer.class) { // one number for one backup
      long number = increment();
      String backup = SHADOW + "/" + name.map(FileNames::escape).orElse(Long.toString(number));
      String directory = backup + "/" + Layout.store(table);
      for (Part part : parts) {
        if (root.exists(directory + "/" + part.name().text())) {
          throw EngineException.of(
              ErrorCode.DIRECTORY_ALREADY_EXISTS,
              "%s already exists; give the backup another name",
              root.describe(directory + "/" + part.name().text()));
        }
      }
      if (parts.isEmpty()) {
        return;
      }
      root.createDirectories(directory);
      Map<String, String> renames = new LinkedHashMap<>();
      try {
        for (Part part : parts) {
          String temporary = directory + "/" + TEMPORARY + part.name().text();
          renames.put(temporary, directory + "/" + part.name().text());
          root.deleteRecursively(temporary);
          SecondNames.ofDirectory(root, Layout.store(table) + "/" + part.name().text(), temporary);
        }
        for (String path = directory; !path.isEmpty(); path = DiskPath.parent(path)) {
          root.syncDirectory(path);
        }
        root.syncDirectory("");
      } catch (IOException e) {
        delete(renames.keySet());
        throw e;
      }
      renaming.run(renames);
    }
  }

  private void delete(Collection<String> temporary) {
    for (String path : temporary) {
      try {
        root.deleteRecursively(path);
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
            ErrorCode.INCORRECT_DATA, "%s: expected a number", root.describe(INCREMENT));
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
    if (!root.exists(directory)) {
      return;
    }
    Map<String, String> renames = new LinkedHashMap<>();
    for (Disk.Entry entry : root.list(directory)) {
      Optional<PartName> part =
          PartName.tryParse(entry.name()).or(() -> PartName.tryParseWithDays(entry.name()));
      if (entry.directory() && part.filter(meant).isPresent()) {
        String temporary = directory + "/" + TEMPORARY + entry.name();
        root.deleteRecursively(temporary);
        renames.put(directory + "/" + entry.name(), temporary);
      }
    }
    renaming.run(renames);
    delete(renames.values());
  }
}
