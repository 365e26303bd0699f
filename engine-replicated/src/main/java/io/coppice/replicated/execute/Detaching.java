package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/** Makes the copies in {@code detached/} that the entries of a DETACH ask for. Thread-safe. */
public final class Detaching {
  private final Tenure tenure;
  private final Replica replica;

  public Detaching(Tenure tenure) {
    this.tenure = tenure;
    this.replica = tenure.replica();
  }

  /**
   * Detaches the parts of a range ahead of their open entries, so that the rest can be dropped at
   * once. The caller has claimed the range.
   */
  public void ahead(PartName range) throws IOException {
    List<QueueEntry> drops =
        tenure.queue().openIn(range.partition()).stream()
            .filter(entry -> entry.drops().isPresent())
            .toList();
    List<PartName> parts =
        PartRegistry.within(replica.parts().activeIn(range.partition()), range).stream()
            .filter(part -> isDetachedFirst(part, drops))
            .toList();
    if (!parts.isEmpty()) {
      copy(parts);
      replica.parts().replace(List.of(), parts);
      for (PartName part : parts) {
        replica.registry().purge(tenure, part);
      }
    }
  }

  private static boolean isDetachedFirst(PartName part, List<QueueEntry> drops) {
    return drops.stream()
        .filter(entry -> VirtualParts.holds(entry.drops().orElseThrow(), part))
        .min(Comparator.comparing(QueueEntry::node))
        .filter(entry -> entry.action() instanceof Action.DropRange drop && drop.detach())
        .isPresent();
  }

  void copy(List<PartName> parts) throws IOException {
    if (replica.shared().isPresent()) {
      replica.holds().mirrorDetachedOfLocalParts(tenure);
      return;
    }
    for (PartName part : parts) {
      if (replica.local().directory().exists(part.text())
          && !detachedAlready(part)
          && !detachAsItReads(part)) {
        replica.parts().copyToDetached(part);
      }
    }
  }

  /**
   * Detaches a part that has yet to follow ALTERs, of which nothing would tell when it is attached.
   */
  private boolean detachAsItReads(PartName part) throws IOException {
    Disk disk = replica.local().directory();
    if (replica.parts().part(part).filter(replica.local()::outOfShape).isEmpty()
        || disk.exists("detached/" + part)) {
      return false;
    }
    try {
      disk.createDirectories("detached");
      disk.syncDirectory("");
      disk.rename(
          replica.local().mutate(part, part, List.of(), replica.nowSeconds(), () -> {}),
          "detached/" + part);
      disk.syncDirectory("detached");
      disk.syncDirectory("");
      return true;
    } catch (EngineException e) {
      IoFailures.rethrowIfUnread(e);
      replica.log(
          Level.WARNING,
          "part %s is detached with the columns that it had: %s",
          part,
          e.getMessage());
      return false;
    }
  }

  /** Whether an attempt before a crash has come so far. */
  private boolean detachedAlready(PartName part) throws IOException {
    Disk disk = replica.local().directory();
    String sums = part + "/" + ChecksumsFile.NAME;
    return disk.exists("detached/" + sums)
        && Arrays.equals(
            disk.readAll(sums, ChecksumsFile.LIMIT_BYTES),
            disk.readAll("detached/" + sums, ChecksumsFile.LIMIT_BYTES))
        && SecondNames.contains(disk.within("detached/" + part), disk.within(part.text()));
  }
}
