package io.coppice.engine.table;

import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The parts that readers of a replica see while transactions are pending. An active part that has
 * rows of one is hidden, and the visible parts that it covers stay. Immutable.
 *
 * @param hidden active parts, in order
 * @param replaced the visible parts that are not active
 */
record WithheldParts(PartSet.Version shown, List<Part> hidden, List<Part> replaced) {
  static WithheldParts none(PartSet.Version active) {
    return new WithheldParts(active, List.of(), List.of());
  }

  /** What readers see after a change of the active parts, or of those that are withheld. */
  WithheldParts next(PartSet.Version active, Predicate<PartName> withheld) {
    List<Part> nowHidden =
        active.parts().stream().filter(part -> withheld.test(part.name())).toList();
    if (nowHidden.isEmpty()) {
      return none(active);
    }
    List<Part> kept =
        shown.parts().stream()
            .filter(part -> !withheld.test(part.name()))
            .filter(part -> covering(nowHidden, part.name()).isPresent())
            .toList();
    List<Part> visible = new ArrayList<>(kept);
    active.parts().stream().filter(part -> !withheld.test(part.name())).forEach(visible::add);
    visible.sort((one, other) -> one.name().compareTo(other.name()));
    return new WithheldParts(
        new PartSet.Version(
            Collections.unmodifiableList(visible),
            active.rewrites(),
            active.change(),
            kept.isEmpty()
                ? active.removals()
                : shown.removals()), // a hidden part may have emptied them
        nowHidden,
        kept);
  }

  /** Among disjoint parts in order, the one that has the rows of a name. */
  static Optional<PartName> covering(List<Part> parts, PartName name) {
    return overlapping(parts, name).filter(there -> there.covers(name));
  }

  /** Among disjoint parts in order, one that has a block of a name. */
  static Optional<PartName> overlapping(List<Part> parts, PartName name) {
    int from = 0;
    int to = parts.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      PartName there = parts.get(middle).name();
      if (!there.disjoint(name)) {
        return Optional.of(there);
      }
      if (there.compareTo(name) < 0) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return Optional.empty();
  }
}
