package io.coppice.keeper.store;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Finds the newest tree that the directories of some stopped members have between them. Stateless.
 */
public final class Salvage {
  private Salvage() {}

  private record Directory(Disk disk, LogContents log, long snapshotIndex) {}

  /**
   * The first snapshot of a new ensemble. It has all entries of the log that would win an election.
   *
   * @throws EngineException CORRUPTED_DATA if a log is damaged, or no snapshot leads to that log
   */
  public static Snapshot of(List<Disk> disks) throws IOException {
    List<Directory> directories = new ArrayList<>();
    for (Disk disk : disks) {
      LogContents log = LogContents.read(disk);
      if (log.isAbsent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "%s has no changelog, so it is not the directory of a keeper that has run",
            disk.describe(""));
      }
      log.requireWhole();
      directories.add(
          new Directory(
              disk,
              log,
              new Snapshots(disk, true, true)
                  .list().stream().mapToLong(Snapshots.Key::index).max().orElse(0)));
    }
    Directory newest =
        Collections.max(
            directories,
            Comparator.comparing(
                Directory::log,
                Comparator.comparingInt((LogContents log) -> log.termAt(log.lastIndex()))
                    .thenComparingLong(LogContents::lastIndex)));
    int term = directories.stream().mapToInt(one -> one.log().term()).max().orElseThrow();
    List<String> problems = new ArrayList<>();
    // The newest snapshot comes first, because it may have writes that no log has.
    directories.sort(Comparator.comparingLong(Directory::snapshotIndex).reversed());
    for (Directory directory : directories) {
      try {
        Snapshot last = replayed(directory, newest.log());
        return new Snapshot(
            last.index() + 1, Math.max(term, last.term()) + 1, Membership.INITIAL, last.tree());
      } catch (EngineException e) {
        problems.add(directory.disk().describe("") + ": " + e.getMessage());
      }
    }
    throw EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "the keeper's data cannot be rebuilt: no usable snapshot leads to the newest"
            + " changelog, which is in %s. Add the directory of another member, or leave out the"
            + " directory with the newest changelog, which loses the writes that only it has. The"
            + " directories failed as follows: %s",
        newest.disk().describe(""),
        String.join("; ", problems));
  }

  /** Follows a directory's own log until the newest one continues it, and then that one. */
  private static Snapshot replayed(Directory own, LogContents newest) throws IOException {
    if (own.disk().exists(Evidence.DIRECTORY)) {
      throw new EngineException(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "this member's znodes have diverged from the other members', so its snapshot is"
              + " not used");
    }
    Snapshot at = new Snapshots(own.disk(), true, true).recover(own.log());
    Iterator<Entry> entries = own.log().after(at).iterator();
    // A snapshot from a leader can be ahead of every log.
    while (newest.termAt(at.index()) != at.term()
        && at.index() <= newest.lastIndex()
        && at.term() <= newest.termAt(newest.lastIndex())) {
      if (!entries.hasNext() || at.index() >= newest.baseIndex()) {
        throw EngineException.of(
            ErrorCode.CORRUPTED_DATA,
            "this member's Raft log ends at entry %d, or differs from there on, and the newest member's log does not have the entries that follow; so this member's snapshot is not used",
            at.index());
      }
      at = applied(at, entries.next(), own.log());
    }
    for (Entry entry : newest.after(at)) {
      at = applied(at, entry, newest);
    }
    return at;
  }

  private static Snapshot applied(Snapshot before, Entry entry, LogContents log) {
    Entry.Stamp stamp = entry.stamp();
    Tree tree =
        stamp == null ? before.tree() : stamp.apply(before.tree(), log.command(entry)).tree();
    if (stamp != null
        && stamp.digestVersion() == tree.digestVersion()
        && stamp.digest() != tree.digest()) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "this member's znodes do not match the digest in log entry %d",
          entry.index());
    }
    return new Snapshot(entry.index(), entry.term(), Membership.INITIAL, tree);
  }
}
