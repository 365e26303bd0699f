package io.coppice.replicated.health;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.QueueEntry;
import io.coppice.replicated.queue.VirtualParts;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Finds the parts that entries replace with wider ones without reading them. */
final class SpannedParts {
  private final NavigableSet<PartName> others;
  private final List<PartName> spanned = new ArrayList<>();

  private SpannedParts(Collection<PartName> active) {
    this.others = new TreeSet<>(active);
  }

  /**
   * Looks only at the blocks between an entry's sources, and at no part that it has found already.
   *
   * @param entries each makes one part
   */
  static List<PartName> among(Collection<PartName> active, List<QueueEntry> entries) {
    SpannedParts search = new SpannedParts(active);
    for (QueueEntry entry : entries) {
      PartName wide = entry.produces().get(0);
      long from = wide.minBlock();
      for (PartName source : entry.sources().stream().sorted().toList()) {
        search.take(wide, from, source.minBlock() - 1);
        from = Math.max(from, source.maxBlock() + 1);
      }
      search.take(wide, from, wide.maxBlock());
    }
    return search.spanned;
  }

  /** Takes the narrower parts that {@code wide} holds between two blocks, both inclusive. */
  private void take(PartName wide, long from, long to) {
    if (from > to) {
      return;
    }
    PartName part = others.ceiling(new PartName(wide.partition(), from, from, 0));
    while (part != null && part.partition().equals(wide.partition()) && part.maxBlock() <= to) {
      if (VirtualParts.holds(wide, part) && VirtualParts.blocks(part) < VirtualParts.blocks(wide)) {
        others.remove(part);
        spanned.add(part);
      }
      part = others.higher(part);
    }
  }
}
