package io.coppice.engine.table;

import io.coppice.merge.select.CandidatePart;
import io.coppice.merge.select.MergePredicate;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Keeps a merge from mixing rows that an open transaction sees with rows that it does not. The
 * transaction can then still replace the parts that have its rows. Immutable.
 */
final class SnapshotBorders implements MergePredicate {
  private final MergePredicate others;
  private final Map<PartName, Part> parts;
  private final List<TableContents> snapshots;

  private SnapshotBorders(MergePredicate others, List<Part> parts, List<TableContents> snapshots) {
    this.others = others;
    this.parts = parts.stream().collect(Collectors.toMap(Part::name, part -> part));
    this.snapshots = snapshots;
  }

  /**
   * @param snapshots listed after the parts, so that any later one has all of these
   */
  static MergePredicate around(
      MergePredicate others, List<Part> parts, List<TableContents> snapshots) {
    return snapshots.isEmpty() ? others : new SnapshotBorders(others, parts, snapshots);
  }

  @Override
  public Optional<String> against(CandidatePart part) {
    return others.against(part);
  }

  @Override
  public Optional<String> against(CandidatePart left, CandidatePart right) {
    for (TableContents snapshot : snapshots) {
      if (snapshot.hasRowsOf(parts.get(left.name()))
          != snapshot.hasRowsOf(parts.get(right.name()))) {
        return Optional.of(
            "an open transaction sees only one of parts " + left.name() + " and " + right.name());
      }
    }
    return others.against(left, right);
  }
}
