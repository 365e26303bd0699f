package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.PartitionId;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.DroppedIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.replica.AttachedBlocks;
import io.coppice.replicated.replica.DetachRecord;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.SharedParts;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.restore.MissedAlters;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Keeps one ATTACH from adding rows that have come back already, from any replica's copy. It knows
 * a copy by its origin and its blocks, so it deletes none: the bytes may differ. Confined to one
 * thread, used once.
 */
final class AttachOnce {
  private final TableState table;
  private final ReplicatedTable protocol;
  private final Replica replica;
  private final PartitionId partition;
  private final Predicate<PartName> selected;

  /** Whether the statement names one part, which is then refused instead of skipped. */
  private final boolean named;

  private final Map<String, Literal> settings;

  /** By directory. They are read once, because the queue may delete a copy and its note. */
  private final Map<String, DetachedNotes.Note> notes = new HashMap<>();

  private final Map<String, AttachedBlocks> byOrigin = new HashMap<>();
  private final Map<String, String> refusals = new TreeMap<>();
  private List<DetachRecord.Gap> gaps = List.of();
  private int setAsideCount;

  AttachOnce(
      TableState table,
      ReplicatedTable protocol,
      PartitionId partition,
      Map<String, Literal> settings) {
    this.table = table;
    this.protocol = protocol;
    this.replica = protocol.tenures().replica();
    this.partition = partition;
    this.named = partition instanceof PartitionId.Part;
    this.selected =
        partition instanceof PartitionId.Part one
            ? name -> name.partition().equals(part(one.name()).partition())
            : PartitionIds.meant(table.definition(), partition, table.allocator());
    this.settings = settings;
  }

  /** Whether a range is in a partition of the statement. */
  boolean isInPartition(PartName range) {
    return selected.test(range);
  }

  /** The directories to attach. One that is set aside may have covered others. */
  List<String> choose() throws IOException {
    if (!named && !ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)) {
      gaps = protocol.tenures().during(tenure -> DetachRecord.gaps(tenure, selected));
    }
    // The rest of the rows may be merged with ours there, and could then not be attached.
    for (DetachRecord.Gap gap : gaps) {
      if (gap.superset()) {
        throw incomplete(ErrorCode.NO_SUCH_DATA_PART, "nothing was attached", gap);
      }
    }
    Set<String> listed = protocol.tenures().during(SharedParts::detachedDirectories);
    // Each part on the list of a shared table has rows of its own, so none hides another.
    PartitionCommands.Origins origins =
        detached -> readOrigin(detached) + (listed.contains(detached) ? detached : "");
    List<String> chosen = new ArrayList<>();
    int before;
    do {
      before = setAsideCount;
      chosen.clear();
      for (String detached : PartitionCommands.attachable(table, partition, origins)) {
        if (detach(detached).isEmpty() || (!isLeftToOthers(detached) && admit(detached))) {
          chosen.add(detached);
        }
      }
    } while (setAsideCount > before);
    if (!ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(settings)) {
      chosen.forEach(one -> MissedAlters.requireHarmless(replica, one, notes.get(one)));
    }
    return chosen;
  }

  /** Another replica has these rows in one part with rows that this replica lacks. */
  private boolean isLeftToOthers(String detached) {
    return gaps.stream().anyMatch(gap -> gap.needsOtherCopyOf(origin(detached), part(detached)));
  }

  private String readOrigin(String detached) throws IOException {
    notes.put(detached, replica.registry().notes().hold(copy(detached)));
    return detach(detached);
  }

  /** Prepares the commits of some chosen directories, which no shared table lists. */
  void giveOrigins(List<String> directories) throws IOException {
    List<String> unknown = directories.stream().filter(one -> origin(one).isEmpty()).toList();
    if (unknown.isEmpty()) {
      return;
    }
    protocol
        .tenures()
        .during(
            tenure -> {
              replica
                  .registry()
                  .notes()
                  .giveOrigins(tenure, unknown.stream().map(this::copy).toList());
              return tenure;
            });
    for (String detached : unknown) {
      readOrigin(detached);
    }
  }

  private EngineException incomplete(ErrorCode code, String outcome, DetachRecord.Gap gap) {
    return replica.error(
        code,
        "%s: this replica did not have %d of the parts when they were detached, such as"
            + " %s. Run the statement on replica %s, or set %s = 1 to attach only the parts"
            + " that are here, without the other rows",
        outcome,
        gap.parts().size(),
        gap.parts().get(0),
        String.join(" or ", gap.replicas()),
        ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
  }

  /** Commits the part of a chosen directory; false if its rows were attached already. */
  boolean commit(String detached, NewPart part, Supplier<InsertCommit> commits) throws IOException {
    if (origin(detached).isEmpty()) {
      run(detached, part, commits);
      return true;
    }
    while (admit(detached)) {
      Map<String, String> id = blocks(detached).recording(part(detached));
      NewPart recording =
          new NewPart(
              part.directory(),
              part.like(),
              part.compact(),
              part.header(),
              List.copyOf(id.keySet()),
              part.attached(),
              part.sources(),
              List.of(),
              Optional.empty(),
              id);
      if (run(detached, recording, commits)) {
        blocks(detached).recorded(part(detached));
        return true;
      }
      byOrigin.remove(origin(detached));
      // An ALTER may have had the files written again.
      if (!PartHeader.of(table.directory().within(part.directory())).sameData(part.header())) {
        throw replica.error(
            ErrorCode.UNFINISHED,
            "the table was altered meanwhile; repeat the statement for the parts that are"
                + " still detached");
      }
    }
    return false;
  }

  /**
   * Returns whether the part is committed. The table's own rows get their deduplication ids back.
   */
  private boolean run(String detached, NewPart part, Supplier<InsertCommit> commits) {
    Optional<BiConsumer<Tenure, PartName>> keeping =
        protocol
            .tenures()
            .during(
                tenure ->
                    (replica.shared().isPresent()
                            ? !part.sources().isEmpty()
                            : AttachedBlocks.isCurrent(tenure, origin(detached)))
                        ? DroppedIds.keeping(tenure, part(detached))
                        : Optional.empty());
    Optional<PartName> name = commits.get().run(List.of(part)).outcomes().get(0).part();
    if (name.isPresent() && keeping.isPresent()) {
      protocol
          .tenures()
          .during(
              tenure -> {
                keeping.get().accept(tenure, name.get());
                return tenure;
              });
    }
    return name.isPresent();
  }

  /** Ends the statement, after all other parts are attached. */
  void requireNoneLeft() {
    if (!gaps.isEmpty() && refusals.isEmpty()) {
      throw incomplete(ErrorCode.UNFINISHED, "only some rows are attached", gaps.get(0));
    }
    if (!refusals.isEmpty()) {
      throw replica.error(
          ErrorCode.DUPLICATE_DATA_PART,
          "%d of the parts could double rows, and stay detached: %s. Compare the rows and"
              + " use DROP DETACHED PART, or set %s = 1 to attach them anyway, which can double rows",
          refusals.size(),
          refusals.values().iterator().next(),
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
  }

  /** Returns whether a copy is to be attached. Otherwise it is set aside or refused. */
  private boolean admit(String detached) throws IOException {
    PartName part = part(detached);
    AttachedBlocks blocks = blocks(detached);
    List<PartName> overlapping = blocks.overlapping(part);
    if (overlapping.isEmpty()) {
      return true;
    }
    boolean spare = !named && blocks.cover(part);
    if (spare) {
      // The queue deletes an equal copy, or finds that the attached rows are lost.
      protocol.partitions().awaitAttached(blocks::areIn);
    }
    boolean lost = protocol.tenures().during(blocks::mayBeLost);
    if (spare && !lost && setAside(detached)) {
      return false;
    }
    if (ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings)) {
      return true;
    }
    refusals.put(
        detached,
        "%s blocks of detached/%s were attached already, from the copies %s%s"
            .formatted(
                blocks.cover(part) ? "all" : "some",
                detached,
                overlapping,
                lost ? ", but the table has lost a part since" : ""));
    return false;
  }

  /** False if that was done before, so that a user has put these files here. */
  private boolean setAside(String detached) throws IOException {
    Disk disk = table.directory();
    String aside = "detached/" + new DetachedName(Optional.of("inactive"), part(detached), 0);
    if (disk.exists(aside)) {
      return false;
    }
    if (disk.exists("detached/" + detached)) {
      disk.rename("detached/" + detached, aside);
      disk.syncDirectory("detached");
      replica.log(
          Level.WARNING, "part %s is moved to %s: its rows were attached already", detached, aside);
    }
    setAsideCount++;
    return true;
  }

  private AttachedBlocks blocks(String detached) {
    return byOrigin.computeIfAbsent(
        origin(detached),
        origin -> protocol.tenures().during(tenure -> new AttachedBlocks(tenure, origin)));
  }

  private String origin(String detached) {
    return notes.get(detached).origin();
  }

  /** The origin, if it is a DETACH. */
  private String detach(String detached) {
    return AttachedBlocks.isOwn(origin(detached)) ? "" : origin(detached);
  }

  private DetachedNotes.Copy copy(String detached) {
    return new DetachedNotes.Copy(part(detached), "detached/" + detached);
  }

  private PartName part(String detached) {
    return PartitionCommands.detachedPart(table, detached);
  }
}
