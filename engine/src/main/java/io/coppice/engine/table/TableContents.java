package io.coppice.engine.table;

import io.coppice.engine.store.Mutations;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.Removals;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The definition, parts, patches and pending ALTERs of a MergeTree table at one moment. Immutable.
 */
public final class TableContents {
  /** Its mutations are frozen. */
  final TableState.Present schema;

  final PartSet.Version active;

  /** The committed parts whose inserts still commit to other tables. */
  final Set<PartName> hidden;

  /** Whether SYSTEM RESTORE REPLICA had taken rows out. */
  final boolean restoring;

  /** Whether the replica may lack a part of a transaction. */
  final boolean behind;

  /** The last block number that the table had given. */
  private final long lastBlock;

  private final long entryVersion;

  /** The number of the last {@link TablePublisher#mark}. */
  final long mark;

  /** Shared by the contents that differ only in their marks. */
  private final Object identity;

  TableContents(
      TableState.Present schema,
      PartSet.Version active,
      Set<PartName> hidden,
      boolean restoring,
      boolean behind,
      long lastBlock,
      long entryVersion,
      long mark) {
    this.mark = mark;
    this.identity = new Object();
    this.entryVersion = entryVersion;
    this.lastBlock = lastBlock;
    this.behind = behind;
    this.schema = schema;
    this.active = active;
    this.hidden = Set.copyOf(hidden);
    this.restoring = restoring;
  }

  /** The same contents with another mark. */
  TableContents(TableContents same, long mark) {
    this.mark = mark;
    this.identity = same.identity;
    this.entryVersion = same.entryVersion;
    this.lastBlock = same.lastBlock;
    this.behind = same.behind;
    this.schema = same.schema;
    this.active = same.active;
    this.hidden = same.hidden;
    this.restoring = same.restoring;
  }

  /** Whether at most a mark lies between these and other contents. */
  boolean isSameAs(TableContents other) {
    return identity.equals(other.identity);
  }

  /** What {@link TableState#entryVersion} was. */
  public long entryVersion() {
    return entryVersion;
  }

  /** A mutation does not reveal a part. */
  boolean shows(Part part) {
    return !hidden.contains(Mutations.through(part.name(), 0));
  }

  /** The active parts that are not hidden. */
  List<Part> visible() {
    return hidden.isEmpty() ? active.parts() : active.parts().stream().filter(this::shows).toList();
  }

  /**
   * Whether a part, which may be of a later moment, is one of those shown here or only a merge of
   * them.
   */
  public boolean hasRowsOf(Part part) {
    return hasRowsOf(part.name(), part.change());
  }

  /** The same for a part that is known by its name and its {@link Part#change}. */
  public boolean hasRowsOf(PartName part, long change) {
    return change <= active.change() && hidden.stream().allMatch(part::disjoint);
  }

  /** Whether all changes of a part's rows since these contents are in their {@link #removals}. */
  public boolean knowsChangesOf(Part part) {
    return part.rewritten() <= active.change();
  }

  /** Whether the rows of a part that these contents had still have their ids. */
  public boolean hasIdsOf(Part part) {
    return part.renumbered() <= active.change();
  }

  /** Tells the inserted parts that may be older than these contents, and have no rows in them. */
  public Predicate<PartName> emptied() {
    List<Part> filled =
        active.parts().stream().filter(part -> part.loaded().orElseThrow().rowCount() > 0).toList();
    return part ->
        part.minBlock() <= lastBlock && WithheldParts.overlapping(filled, part).isEmpty();
  }

  /** Whether a replica's part is one of those shown here, or they have each of its blocks. */
  public boolean hasBlocksOf(Part part) {
    // The number of its change cannot tell, because a replica withholds parts that it has.
    return (active.has(part) && shows(part))
        || blockCount(part.name())
            == visible().stream()
                .map(Part::name)
                .filter(part.name()::covers)
                .mapToLong(TableContents::blockCount)
                .sum();
  }

  private static long blockCount(PartName part) {
    return part.maxBlock() - part.minBlock() + 1;
  }

  /** All that has left the table since. */
  public Removals removals() {
    return active.removals();
  }

  /** Whether rows have left since, or an empty part has come, which may stand for a dropped one. */
  public boolean mayHaveLostParts() {
    return removals().has(Removals.Kind.ROWS, Removals.Kind.EMPTIED);
  }
}
