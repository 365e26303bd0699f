package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.UnfinishedMutations;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;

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
    Map<PartName, List<PartName>> byEntry = new LinkedHashMap<>();
    for (PartName part : PartRegistry.within(replica.parts().activeIn(range.partition()), range)) {
      detachedFirstBy(part, drops)
          .ifPresent(own -> byEntry.computeIfAbsent(own, any -> new ArrayList<>()).add(part));
    }
    for (Map.Entry<PartName, List<PartName>> one : byEntry.entrySet()) {
      copy(one.getValue(), one.getKey());
      replica.parts().replace(List.of(), one.getValue());
      for (PartName part : one.getValue()) {
        replica.registry().purge(tenure, part);
      }
    }
  }

  /** The range of the first entry that takes a part, if that is a DETACH. */
  private static Optional<PartName> detachedFirstBy(PartName part, List<QueueEntry> drops) {
    return drops.stream()
        .filter(entry -> VirtualParts.holds(entry.drops().orElseThrow(), part))
        .min(Comparator.comparing(QueueEntry::node))
        .filter(entry -> entry.action() instanceof Action.DropRange drop && drop.detach())
        .flatMap(QueueEntry::drops);
  }

  /**
   * A replica that was behind has not run the mutations from before the DETACH, and may have
   * followed ALTERs from after it.
   *
   * @param range the partition's blocks or the part that the DETACH names
   */
  void copy(List<PartName> parts, PartName range) throws IOException {
    if (replica.shared().isPresent()) {
      replica.holds().mirrorDetachedOfLocalParts(tenure);
      return;
    }
    long until =
        range.level() >= PartName.LEGACY_MAX_LEVEL ? range.maxBlock() : range.dataVersion();
    Map<PartName, List<MutationEntry>> missed = new LinkedHashMap<>();
    for (PartName part : parts) {
      if (!replica.local().directory().exists(part.text())) {
        continue;
      }
      NavigableMap<Long, MutationEntry> pending = tenure.log().mutations().pending(part);
      List<MutationEntry> earlier = List.copyOf(pending.headMap(until, true).values());
      boolean mutated =
          earlier.stream().anyMatch(MutationEntry::changesRows)
              && detachAfter(part, List.copyOf(pending.values()), earlier.size());
      if (!mutated && !detachedAlready(part) && !detachAsItReads(part)) {
        replica.parts().copyToDetached(part);
      }
      missed.put(part, List.copyOf((mutated ? pending.tailMap(until, false) : pending).values()));
    }
    replica.local().noteMissedByDetached(missed);
  }

  /**
   * Detaches a part that has yet to follow ALTERs, of which nothing would tell when it is attached.
   */
  private boolean detachAsItReads(PartName part) throws IOException {
    return replica.parts().part(part).filter(replica.local()::outOfShape).isPresent()
        && detachAfter(part, List.of(), 0);
  }

  /** Detaches a part as it is after the first of its pending mutations; false if that fails. */
  private boolean detachAfter(PartName part, List<MutationEntry> pending, int due)
      throws IOException {
    Disk disk = replica.local().directory();
    if (disk.exists("detached/" + part)) {
      return false;
    }
    try {
      disk.createDirectories("detached");
      disk.syncDirectory("");
      disk.rename(
          replica
              .local()
              .mutateInTurn(
                  part,
                  part,
                  UnfinishedMutations.passes(replica, Optional.of(tenure), pending, due),
                  tenure::requireGoing),
          "detached/" + part);
      disk.syncDirectory("detached");
      disk.syncDirectory("");
      return true;
    } catch (EngineException e) {
      IoFailures.rethrowIfUnread(e);
      tenure.requireGoing();
      replica.log(
          Level.WARNING,
          "part %s is detached with the columns and rows that it had: %s",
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
