package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.ActiveParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Optional;

/**
 * The steps by which a part goes to another disk.
 *
 * <ol>
 *   <li>It is copied to {@code moving/} of the target, and synced. A start deletes that directory.
 *   <li>The copy gets the part's name, durably, while the empty directory {@code
 *       moving/PART.arriving} marks it. A start keeps the original ({@link SecondCopies}).
 *   <li>The mark is renamed to {@code moving/PART.arrived}. A start keeps the copy, and new
 *       snapshots read it.
 *   <li>When the earlier snapshots are closed, {@link #deleteFormerCopies} deletes the original.
 * </ol>
 *
 * <p>Confined to one thread. The caller holds the part, and moves it only once at a time.
 */
public final class PartMove {
  static final String ARRIVING = ".arriving";
  static final String ARRIVED = ".arrived";

  private final TableDisks disks;
  private final PartSet parts;
  private final Part part;
  private final String name;
  private final String temporary;
  private final Disk target;
  private DirectoryCopy copy;
  private LoadedPart copied;

  public PartMove(TableDisks disks, PartSet parts, Part part, TableDisks.Member target) {
    this.disks = disks;
    this.parts = parts;
    this.part = part;
    this.name = part.name().text();
    this.temporary = TableDisks.MOVING + "/" + name;
    this.target = target.directory();
  }

  /** Whether an earlier move has left a copy of a part, which has to go before the next. */
  public static boolean hasFormerCopy(TableDisks disks, Part part) {
    return disks.spread() && disks.joined().pinned().contains(part.name().text());
  }

  /** Copies one file, and returns whether there is more to do before {@link #commit}. */
  public boolean advance() throws IOException {
    if (copy == null) {
      target.deleteRecursively(temporary);
      deleteMarks(target, name);
      deleteMarks(disks.of(part).directory(), name);
      copy = new DirectoryCopy(part.loaded().orElseThrow().disk());
    }
    if (copy.advance(target.within(temporary))) {
      return true;
    }
    target.createDirectories(temporary + ARRIVING);
    target.syncDirectory(TableDisks.MOVING);
    target.syncDirectory("");
    copied = parts.open(target.within(temporary), part.name()).at(target.within(name));
    return false;
  }

  /** Puts the copy in the part's place; false if the part is no longer active. */
  public boolean commit() throws IOException {
    JoinedDirectory joined = disks.joined();
    synchronized (joined) {
      joined.pin(
          name,
          joined.holder(name).orElseThrow(() -> new NoSuchFileException(joined.describe(name))));
      target.rename(temporary, name);
      target.syncDirectory("");
      target.syncDirectory(TableDisks.MOVING);
      markArrived();
      return parts.relocate(part, copied, () -> joined.pin(name, target));
    }
  }

  private void markArrived() throws IOException {
    target.rename(temporary + ARRIVING, temporary + ARRIVED);
    try {
      target.syncDirectory(TableDisks.MOVING);
    } catch (IOException e) {
      try {
        target.rename(temporary + ARRIVED, temporary + ARRIVING);
      } catch (IOException again) {
        e.addSuppressed(again);
        throw new EngineException(
            ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
            ("the move of part %s failed; the part is intact, but a restart may find it on"
                    + " either disk. Check the target disk: %s")
                .formatted(name, IoFailures.describe(e)),
            e);
      }
      throw e;
    }
  }

  private static void deleteMarks(Disk member, String part) throws IOException {
    for (String mark : List.of(ARRIVING, ARRIVED)) {
      String path = TableDisks.MOVING + "/" + part + mark;
      if (member.exists(path)) {
        member.delete(path);
        member.syncDirectory(TableDisks.MOVING);
      }
    }
  }

  /** Deletes what an unfinished move has written. */
  public void deleteUnused() throws IOException {
    target.deleteRecursively(temporary);
    if (!hasFormerCopy(disks, part)) {
      deleteMarks(target, name);
    }
  }

  /** Deletes the copies that moves have left behind, unless a snapshot still reads them. */
  public static void deleteFormerCopies(TableDisks disks, PartSet parts) throws IOException {
    if (!disks.spread()) {
      return;
    }
    JoinedDirectory joined = disks.joined();
    synchronized (joined) {
      for (String name : joined.pinned()) {
        if (!parts.formerCopyHeld(ActiveParts.name(name, Optional.empty()).orElseThrow())) {
          joined.unpin(name);
          for (TableDisks.Member member : disks.members()) {
            deleteMarks(member.directory(), name);
          }
        }
      }
    }
    joined.deleteDiscarded();
  }
}
