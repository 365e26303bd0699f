package io.coppice.replicated.restore;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.MutationList;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.Replacement;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SetAsideParts;
import io.coppice.replicated.replica.UnfinishedMutations;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Hard links to the parts that a replica had when its restore began, in the directory {@code
 * restore_replica}. They stay until each part is in the table again or in {@code detached/}.
 * Confined to one thread.
 */
final class SavedParts {
  private static final String DIRECTORY = DetachedNotes.SAVED;
  private static final String DETACHED = "detached";

  private final Replica replica;
  private final Disk disk;

  /** A saved part, under the name that it had. */
  record Saved(PartName name, PartHeader header) {}

  SavedParts(Replica replica) {
    this.replica = replica;
    this.disk = replica.local().directory();
  }

  /**
   * Saves the active parts, after the ALTERs and mutations that they wait for.
   *
   * @param forced whether a part whose mutations fail is saved without them
   * @param first whether the table is about to get its rows from this replica
   * @throws EngineException CANNOT_RESTORE_TABLE if rows would be wrong or lost, unless forced
   */
  void save(boolean forced, boolean first, Runnable between) throws IOException {
    delete();
    disk.createDirectories(DIRECTORY);
    Set<PartName> uncounted = Replacement.uncounted(disk, replica.parts());
    for (Part part : replica.parts().active()) {
      between.run();
      PartName name = part.name();
      if (part.loaded().orElseThrow().rowCount() == 0) {
        continue;
      }
      if (!uncounted.contains(name)) {
        keepSourcesIfDamaged(part, first && !forced, between);
      }
      if (!disk.exists(name.text())) {
        replica.log(Level.WARNING, "part %s is not restored: its directory has vanished", name);
      } else if (uncounted.contains(name)) {
        DetachedName kept = copyToDetached(name, "ignored");
        replica.log(
            Level.WARNING,
            "part %s of an interrupted DROP or REPLACE PARTITION is moved to detached/%s",
            name,
            kept);
      } else if (!saveMutated(name, forced, between)) {
        if (replica.local().outOfShape(part)) {
          saveRewritten(
              name, UnfinishedMutations.passes(replica, Optional.empty(), List.of(), 0), between);
        } else {
          SecondNames.ofDirectory(disk, name.text(), path(name));
        }
      }
    }
    disk.syncDirectory(DIRECTORY);
    disk.syncDirectory("");
  }

  /** A restore deletes the outdated parts, which may be the only readable copy of their rows. */
  private void keepSourcesIfDamaged(Part part, boolean refusing, Runnable between)
      throws IOException {
    PartName name = part.name();
    if (!replica.parts().coversAny(name)
        || part.loaded().orElseThrow().disk() instanceof ObjectDisk) {
      return; // an object store has verified each upload
    }
    Optional<String> damage =
        disk.exists(name.text())
            ? replica.local().damage(name.text(), name, between)
            : Optional.of("its directory has vanished");
    if (damage.isEmpty()) {
      return;
    }
    if (refusing) {
      throw replica.error(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "part %s is damaged: %s. Restore another replica first, or stop the server and"
              + " move the part to detached/, which brings back the parts that it replaced. With"
              + " %s = 1 the restore goes on, and detaches those parts instead",
          name,
          damage.get(),
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
    for (Part other : replica.parts().partsIn(name.partition())) {
      PartName source = other.name();
      Optional<PartSnapshot> lent =
          !source.equals(name) && name.covers(source)
              ? replica.parts().lend(source)
              : Optional.empty();
      if (lent.isPresent()) {
        try (PartSnapshot held = lent.get()) {
          if (disk.exists(source.text())) {
            DetachedName kept = copyToDetached(source, "covered-by-broken");
            replica.log(
                Level.WARNING,
                "part %s is damaged, and its source is kept as detached/%s",
                name,
                kept);
          }
        }
      }
    }
  }

  private DetachedName copyToDetached(PartName part, String reason) throws IOException {
    SecondNames.ofDirectory(disk, part.text(), path(part));
    return detach(part, Optional.of(reason));
  }

  /** False if the part waits for no mutation, or goes without. */
  private boolean saveMutated(PartName part, boolean forced, Runnable between) throws IOException {
    try {
      List<MutationEntry> pending =
          UnfinishedMutations.read(disk).stream()
              .filter(mutation -> MutationList.awaits(mutation, part))
              .toList();
      List<LocalTable.Pass> passes =
          UnfinishedMutations.passes(replica, Optional.empty(), pending, pending.size());
      if (passes.size() == 1) {
        return false;
      }
      saveRewritten(part, passes, between);
      return true;
    } catch (EngineException e) {
      between.run();
      if (e.code().kind() == ErrorCode.Kind.WEATHER) {
        throw e;
      }
      if (!forced) {
        throw replica.error(
            ErrorCode.CANNOT_RESTORE_TABLE,
            "the unfinished mutations of part %s fail: %s. Fix that cause, or restore"
                + " another replica first. With %s = 1 the part is restored as it was before those"
                + " mutations",
            part,
            e.getMessage(),
            ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
      }
      replica.log(
          Level.WARNING, "part %s is restored without its mutations: %s", part, e.getMessage());
      return false;
    }
  }

  private void saveRewritten(PartName part, List<LocalTable.Pass> passes, Runnable between)
      throws IOException {
    String written = replica.local().mutateInTurn(part, part, passes, between);
    try {
      SecondNames.ofDirectory(disk, written, path(part));
    } finally {
      replica.registry().deleteTemporary(written);
    }
  }

  /** The saved parts in the order of their names, which is the order of their inserts. */
  List<Saved> list() throws IOException {
    List<Saved> saved = new ArrayList<>();
    List<String> names = disk.list(DIRECTORY).stream().map(Disk.Entry::name).toList();
    for (PartName name : new TreeSet<>(Replica.partNames(names))) {
      saved.add(new Saved(name, PartHeader.of(disk.within(path(name)))));
    }
    return saved;
  }

  /** Where the saved parts lie. */
  List<DetachedNotes.Copy> copies() throws IOException {
    return Replica.partNames(disk.list(DIRECTORY).stream().map(Disk.Entry::name).toList()).stream()
        .map(part -> new DetachedNotes.Copy(part, path(part)))
        .toList();
  }

  /** Whether a saved part is Compact. */
  boolean compact(Saved part) throws IOException {
    return disk.list(path(part.name())).stream()
        .anyMatch(file -> file.name().matches("data\\.c?mrk[34]"));
  }

  /** Links a part into a temporary directory, as a part of a version of the schema. */
  void copy(Saved part, String to, int schemaVersion) throws IOException {
    SecondNames.ofDirectory(disk, path(part.name()), to);
    if (MetadataVersionFile.of(disk.within(to)) != schemaVersion) {
      AtomicFile.write(
          disk.within(to),
          MetadataVersionFile.NAME,
          new MetadataVersionFile(schemaVersion).write());
    }
  }

  /** Moves a part to {@code detached/}, and returns its name there. */
  DetachedName detach(PartName part, Optional<String> reason) throws IOException {
    disk.createDirectories(DETACHED);
    disk.syncDirectory("");
    DetachedName name = new DetachedName(reason, part, 0);
    while (disk.exists(DETACHED + "/" + name)) {
      name = new DetachedName(reason, part, name.attempt() + 1);
    }
    if (reason.isEmpty()) {
      SetAsideParts.note(disk, name);
    }
    disk.rename(path(part), DETACHED + "/" + name);
    disk.syncDirectory(DETACHED);
    disk.syncDirectory(DIRECTORY);
    return name;
  }

  /** Deletes what is left. */
  void delete() throws IOException {
    if (disk.exists(DIRECTORY)) {
      disk.deleteRecursively(DIRECTORY);
      disk.syncDirectory("");
    }
  }

  private static String path(PartName part) {
    return DIRECTORY + "/" + part;
  }
}
