package io.coppice.replicated.execute;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.AttachedBlocks;
import io.coppice.replicated.replica.DetachRecord;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.LocalTable;
import io.coppice.replicated.replica.LocalTable.Leaving;
import io.coppice.replicated.replica.PartRegistry;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.UnfinishedMutations;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;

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
    take(byEntry);
  }

  /** Detaches those parts of a clone that a missed DETACH has found on no other replica. */
  public void missed(List<PartName> parts) throws IOException {
    take(DetachRecord.onlyCopies(tenure, parts));
  }

  private void take(Map<PartName, List<PartName>> byRange) throws IOException {
    for (Map.Entry<PartName, List<PartName>> one : byRange.entrySet()) {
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
    String origin = AttachedBlocks.origin(tenure, range);
    while (!copyBetweenAlters(parts, until, origin)) {
      tenure.requireGoing();
    }
    DetachRecord.noteCopied(tenure, origin);
  }

  /** Returns false, and leaves no copy, if the replica has followed an ALTER meanwhile. */
  private boolean copyBetweenAlters(List<PartName> parts, long until, String origin)
      throws IOException {
    int version = replica.local().history().version();
    List<Leaving> leaving = new ArrayList<>();
    try {
      for (PartName part : parts) {
        if (replica.local().directory().exists(part.text())) {
          leaving.add(prepare(part, until));
        }
      }
      int oldest = leaving.stream().mapToInt(one -> one.version(version)).min().orElse(version);
      List<FormerSchema> missed = RecomputingAlters.between(tenure, oldest, version);
      return replica.local().detach(leaving, version, missed, () -> place(leaving, origin));
    } finally {
      leaving.stream()
          .filter(Detaching::isRewritten)
          .forEach(one -> replica.registry().deleteTemporary(one.directory()));
    }
  }

  /**
   * Brings a part to what it was elsewhere at the DETACH, and no further: after an ATTACH, replicas
   * delete only copies with its checksum, and ClickHouse records nothing else.
   *
   * @param until the block number of the last mutation that may be from before the DETACH
   */
  private Leaving prepare(PartName part, long until) throws IOException {
    NavigableMap<Long, MutationEntry> byBlock = tenure.log().mutations().pending(part);
    List<MutationEntry> pending = List.copyOf(byBlock.values());
    int earlier = byBlock.headMap(until, true).size();
    List<MutationEntry> later = pending.subList(earlier, pending.size());
    OptionalInt nextAlter =
        later.stream().mapToInt(MutationEntry::alterVersion).filter(version -> version >= 0).min();
    boolean behind = isBehind(part, nextAlter);
    if (pending.stream().limit(earlier).anyMatch(Detaching::mustRun)
        || (behind && nextAlter.isPresent())) {
      Optional<String> mutated = rewrite(part, pending, earlier, nextAlter.isPresent());
      if (mutated.isPresent()) {
        return new Leaving(part, mutated.get(), later);
      }
    }
    Optional<String> reshaped = behind ? rewrite(part, List.of(), 0, false) : Optional.empty();
    return new Leaving(part, reshaped.orElse(part.text()), pending);
  }

  /** Whether a mutation changes rows, or builds or clears files that the checksum covers. */
  private static boolean mustRun(MutationEntry mutation) {
    return mutation.changesRows()
        || mutation.parsedCommands().orElse(List.of()).stream()
            .anyMatch(
                command ->
                    command instanceof Alter.MaterializeElement
                        || command instanceof Alter.ClearElement);
  }

  /** Whether a part has yet to follow an ALTER that is not known to be from after the DETACH. */
  private boolean isBehind(PartName name, OptionalInt nextAlter) throws IOException {
    Optional<Part> part = replica.parts().part(name).filter(replica.local()::outOfShape);
    return part.isPresent()
        && (nextAlter.isEmpty()
            || !replica.local().inShapeBefore(part.get(), nextAlter.getAsInt()));
  }

  /**
   * Writes a part as it is after the first of its pending mutations; empty if that fails.
   *
   * @param altered leaves it under the definition of the last of them, if that is known
   */
  private Optional<String> rewrite(
      PartName part, List<MutationEntry> pending, int due, boolean altered) throws IOException {
    try {
      List<LocalTable.Pass> passes =
          UnfinishedMutations.passes(replica, Optional.of(tenure), pending, due);
      if (altered && passes.size() > 1) {
        passes = passes.subList(0, passes.size() - 1);
      }
      return Optional.of(replica.local().mutateInTurn(part, part, passes, tenure::requireGoing));
    } catch (EngineException e) {
      IoFailures.rethrowIfUnread(e);
      tenure.requireGoing();
      if (e.code().kind() == ErrorCode.Kind.WEATHER
          && rowsChangedElsewhere(pending.subList(0, due))) {
        throw e; // the entry waits for space or memory, or for KILL MUTATION
      }
      replica.log(
          Level.WARNING,
          "part %s is detached with the columns and rows that it had: %s",
          part,
          e.getMessage());
      return Optional.empty();
    }
  }

  /** Whether another replica has finished one of some mutations that changes rows. */
  private boolean rowsChangedElsewhere(List<MutationEntry> mutations) {
    String finished =
        tenure.others().stream()
            .map(Peer::mutationPointer)
            .max(Comparator.naturalOrder())
            .orElse("");
    return tenure.log().mutations().entries().headMap(finished, true).values().stream()
        .anyMatch(one -> one.changesRows() && mutations.contains(one));
  }

  private static boolean isRewritten(Leaving one) {
    return !one.directory().equals(one.part().text());
  }

  private void place(List<Leaving> parts, String origin) throws IOException {
    List<DetachedNotes.Copy> copies =
        parts.stream().map(one -> new DetachedNotes.Copy(one.part(), one.directory())).toList();
    Disk disk = replica.local().directory();
    for (Map.Entry<DetachedNotes.Copy, DetachedName> one :
        replica.registry().notes().reserve(copies, origin).entrySet()) {
      String directory = one.getKey().path();
      if (directory.equals(one.getKey().part().text())) {
        replica.parts().copyToDetached(one.getValue());
      } else {
        disk.createDirectories("detached");
        disk.syncDirectory("");
        disk.rename(directory, "detached/" + one.getValue());
        disk.syncDirectory("detached");
        disk.syncDirectory("");
      }
    }
  }
}
