package io.coppice.keeper.store;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeDiff;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Compares two trees, each from a snapshot file or from a keeper's directory. A directory is
 * replayed to the index of the other side; it may belong to a running keeper, and is only read.
 *
 * @param differences one line for each znode or session that differs
 */
public record Comparison(long firstIndex, long secondIndex, List<String> differences) {
  /**
   * A snapshot file on a disk, or the whole disk as a keeper's directory if {@code file} is empty.
   */
  public record Source(Disk disk, Optional<String> file) {}

  /** A source with either a fixed tree or a log. */
  private record Side(
      Disk disk, Optional<Snapshot> fixed, Optional<Evidence> evidence, LogContents log) {
    static Side of(Source source) throws IOException {
      Disk disk = source.disk();
      if (source.file().isPresent()) {
        return new Side(
            disk,
            Optional.of(SnapshotFile.read(disk, source.file().get(), SnapshotFile.Digest.COMPUTE)),
            Optional.empty(),
            null);
      }
      Optional<Evidence> evidence = Evidence.read(disk);
      return new Side(
          disk,
          evidence.map(Evidence::snapshot),
          evidence,
          evidence.isPresent() ? null : LogContents.read(disk));
    }

    long lastIndex() throws IOException {
      List<Snapshots.Key> keys = new Snapshots(disk, true, true).list();
      if (log.isAbsent() && keys.isEmpty()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS, "%s is not a keeper's directory", disk.describe(""));
      }
      return Math.max(log.lastIndex(), keys.isEmpty() ? 0 : keys.get(0).index());
    }

    /** Its own tree, or the tree that corresponds to the other side's. */
    Snapshot against(Side other) throws IOException {
      if (fixed.isPresent()) {
        return fixed.get();
      } else if (other.evidence.isPresent()) {
        // The entry of a leader that diverged is in no other log.
        Evidence stopped = other.evidence.get();
        Entry entry = stopped.entry();
        Tree tree = entry.stamp().apply(at(entry.index() - 1).tree(), stopped.command()).tree();
        return new Snapshot(entry.index(), entry.term(), Membership.INITIAL, tree);
      } else if (other.fixed.isPresent()) {
        return at(other.fixed.get().index());
      }
      long index = Math.min(lastIndex(), other.lastIndex());
      while (log.termAt(index) > 0
          && other.log.termAt(index) > 0
          && log.termAt(index) != other.log.termAt(index)) {
        index--;
      }
      return at(index);
    }

    private Snapshot at(long index) throws IOException {
      Snapshot start =
          new Snapshots(disk, true, true).newestUpTo(index).orElseGet(() -> Snapshot.initial(true));
      List<Entry> entries = log.after(start);
      if (start.index() + entries.size() < index) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "cannot rebuild the znodes at log index %d from %s, whose changelog holds the"
                + " entries after %d up to %d; compare with a snapshot file instead",
            index,
            disk.describe(""),
            log.baseIndex(),
            lastIndex());
      }
      Tree tree = start.tree();
      for (Entry entry : entries.subList(0, (int) (index - start.index()))) {
        tree = entry.stamp() == null ? tree : entry.stamp().apply(tree, log.command(entry)).tree();
      }
      return new Snapshot(index, log.termAt(index), Membership.INITIAL, tree);
    }
  }

  public static Comparison of(Source first, Source second) throws IOException {
    Side one = Side.of(first);
    Side other = Side.of(second);
    Snapshot left = one.against(other);
    Snapshot right = other.against(one);
    return new Comparison(left.index(), right.index(), TreeDiff.between(left.tree(), right.tree()));
  }
}
