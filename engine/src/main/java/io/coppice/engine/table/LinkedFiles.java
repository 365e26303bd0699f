package io.coppice.engine.table;

import io.coppice.base.time.TimeSource;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.runtime.RecentCount;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.write.SyncedFiles;
import java.util.Optional;

/**
 * Decides when the new parts of a replica hard-link their equal metadata files: while small parts
 * come in a stream, and merges will soon replace them. Thread-safe.
 */
public final class LinkedFiles {
  private static final int BUSY_PARTS = 20;

  private final PartSet parts;
  private final TableDisks disks;
  private final RecentCount written;
  private volatile Optional<Offer> offer = Optional.empty();

  private record Offer(SyncedFiles files, boolean synced) {}

  LinkedFiles(PartSet parts, TableDisks disks, TimeSource time) {
    this.parts = parts;
    this.disks = disks;
    this.written = new RecentCount(time);
  }

  /** Counts a part that is about to be written. */
  public void countPart() {
    written.add();
  }

  /** Whether parts have come in a stream lately. */
  public boolean isBusy() {
    return written.perSecond() >= BUSY_PARTS;
  }

  /**
   * The files that a new part may link.
   *
   * @param synced whether that part's files must be durable
   */
  public Optional<SyncedFiles> files(boolean synced) {
    return offer
        .filter(last -> (last.synced() || !synced) && !last.files().spent() && !disks.spread())
        .map(Offer::files);
  }

  /**
   * Lets later parts link the files of a committed part that has linked none.
   *
   * @param synced whether its files were made durable
   */
  public void offer(PartName part, boolean synced) {
    Optional<LoadedPart> loaded = loaded(part);
    if (loaded.isPresent() && !disks.spread() && files(synced).isEmpty()) {
      // A replica fetches a broken part again under its name, and an ALTER of 18.16 rewrites it
      // there.
      offer =
          SyncedFiles.read(disks.directory(), part.text(), () -> loaded(part).equals(loaded))
              .map(files -> new Offer(files, synced));
    }
  }

  private Optional<LoadedPart> loaded(PartName part) {
    return parts.part(part).flatMap(Part::loaded);
  }

  /** Makes the next part write all its files, because one that is linked may be damaged. */
  public void forget() {
    offer = Optional.empty();
  }
}
