package io.coppice.parts.set;

import io.coppice.base.check.Internal;
import io.coppice.parts.name.PartName;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All that has left a table after one of its versions. The log is in memory, and its entries link
 * only to later ones, so it is as long as the oldest snapshot needs. Thread-safe.
 */
@Internal
public final class Removals {
  /** What has left. */
  public enum Kind {
    /** Rows, without a part that covers them. A replica that clones may miss any such drop. */
    ROWS,
    /** The rows within a new empty part. */
    EMPTIED,
    /** A part without rows, or a patch part. */
    NO_ROWS,
    /** Deduplication ids. A replica notes this when it reads a drop in its log. */
    IDS,
    /** Ids and positions, by a RESTORE. A replica notes this when it has caught up with that. */
    RESTORE,
    /** Producers' positions, by an edit. A replica notes this when it has caught up with that. */
    POSITIONS,
    /** The former values of rows, by a patch or a transaction. */
    VALUES
  }

  /**
   * One entry of the log.
   *
   * @param range empty if anything in the table may have left
   * @param id of a plain table, whose part is the range
   * @param cells those that have lost their values
   */
  public record Removal(
      Kind kind, Optional<PartName> range, Optional<String> id, Optional<ChangedCells> cells) {
    public Removal(Kind kind, Optional<PartName> range, Optional<String> id) {
      this(kind, range, id, Optional.empty());
    }

    public static Removal of(ChangedCells cells) {
      return new Removal(Kind.VALUES, Optional.empty(), Optional.empty(), Optional.of(cells));
    }

    public static Removal of(Kind kind, PartName range) {
      return new Removal(kind, Optional.of(range), Optional.empty());
    }

    /** The entry for a removal whose extent is unknown. */
    public static Removal anywhere(Kind kind) {
      return new Removal(kind, Optional.empty(), Optional.empty());
    }
  }

  private static final Set<Kind> OF_PARTS = EnumSet.of(Kind.ROWS, Kind.EMPTIED, Kind.NO_ROWS);

  private volatile Next next;

  private record Next(Removal removal, Removals later) {}

  /** Appends to the end of the log, and returns the new end. The caller has the set's lock. */
  Removals append(Removal removal) {
    next = new Next(removal, new Removals());
    return next.later();
  }

  /** The entries of one kind, the oldest first. */
  public Stream<Removal> of(Kind kind) {
    return all().filter(removal -> removal.kind() == kind);
  }

  /** The cells that commits have changed. Those of mutations are not known. */
  public Stream<ChangedCells> changedCells() {
    return all().flatMap(removal -> removal.cells().stream());
  }

  /** Whether there is an entry of one of some kinds. */
  public boolean has(Kind... kinds) {
    return all().map(Removal::kind).anyMatch(List.of(kinds)::contains);
  }

  /**
   * Tells the parts that may have left with all their rows until now. A later merge that spans the
   * blocks of such a part does not change that.
   */
  public Predicate<PartName> droppedParts() {
    return partsOf(OF_PARTS);
  }

  /** The same for those that no empty part has covered, so that no later part tells of them. */
  public Predicate<PartName> uncoveredParts() {
    return partsOf(Set.of(Kind.ROWS));
  }

  private Predicate<PartName> partsOf(Set<Kind> kinds) {
    List<Removal> drops = all().filter(removal -> kinds.contains(removal.kind())).toList();
    if (drops.stream().anyMatch(removal -> removal.range().isEmpty())) {
      return any -> true;
    }
    Map<String, List<PartName>> ranges =
        drops.stream()
            .flatMap(removal -> removal.range().stream())
            .collect(Collectors.groupingBy(PartName::partition));
    return part ->
        ranges.getOrDefault(part.partition(), List.of()).stream()
            .anyMatch(range -> range.covers(part));
  }

  private Stream<Removal> all() {
    return Stream.iterate(next, Objects::nonNull, one -> one.later().next).map(Next::removal);
  }
}
