package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.ReplicaHooks;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.replica.AttachedBlocks;
import io.coppice.replicated.replica.DetachedNotes;
import io.coppice.replicated.replica.Replica;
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
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Keeps one ATTACH from adding rows that have come back already, from any replica's copy. It knows
 * a copy by its DETACH and its blocks, so it deletes none: the bytes may differ. Confined to one
 * thread, used once.
 */
final class AttachOnce {
  private final TableState table;
  private final ReplicatedTable protocol;
  private final Replica replica;
  private final boolean named;
  private final Map<String, Literal> settings;

  /** By directory. They are read once, because the queue may delete a copy and its note. */
  private final Map<String, DetachedNotes.Note> notes = new HashMap<>();

  private final Map<String, AttachedBlocks> byOrigin = new HashMap<>();
  private final Map<String, String> refusals = new TreeMap<>();
  private int setAsideCount;

  /**
   * @param named whether the statement names one part, which is then refused instead of skipped
   */
  AttachOnce(
      TableState table, ReplicatedTable protocol, boolean named, Map<String, Literal> settings) {
    this.table = table;
    this.protocol = protocol;
    this.replica = protocol.tenures().replica();
    this.named = named;
    this.settings = settings;
  }

  /** The directories to attach. One that is set aside may have covered others. */
  List<String> choose(ReplicaHooks.Listing listing) throws IOException {
    List<String> chosen = new ArrayList<>();
    int before;
    do {
      before = setAsideCount;
      chosen.clear();
      for (String detached : listing.directories()) {
        notes.put(
            detached,
            replica
                .registry()
                .notes()
                .hold(new DetachedNotes.Copy(part(detached), "detached/" + detached)));
        if (origin(detached).isEmpty() || admit(detached)) {
          chosen.add(detached);
        }
      }
    } while (setAsideCount > before);
    if (!ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(settings)) {
      chosen.forEach(one -> MissedAlters.requireHarmless(replica, one, notes.get(one)));
    }
    return chosen;
  }

  /** Commits the part of a chosen directory; false if another replica was faster. */
  boolean commit(String detached, NewPart part, Supplier<InsertCommit> commits) throws IOException {
    if (origin(detached).isEmpty()) {
      commits.get().run(List.of(part));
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
      if (commits.get().run(List.of(recording)).outcomes().get(0).part().isPresent()) {
        blocks(detached).recorded(part(detached));
        return true;
      }
      byOrigin.remove(origin(detached));
      // An ALTER may have had the files written again.
      if (!PartHeader.of(table.directory().within(part.directory())).sameData(part.header())) {
        throw replica.error(
            ErrorCode.UNFINISHED,
            "it was altered meanwhile; repeat the statement for the parts that are still detached");
      }
    }
    return false;
  }

  /** Ends the statement, after all other parts are attached. */
  void requireNoneRefused() {
    if (!refusals.isEmpty()) {
      throw replica.error(
          ErrorCode.DUPLICATE_DATA_PART,
          "%d of the parts could double rows, and stay detached: %s. Compare the rows and use DROP DETACHED PART, or attach all the same with %s = 1",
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

  private PartName part(String detached) {
    return PartitionCommands.detachedPart(table, detached);
  }
}
