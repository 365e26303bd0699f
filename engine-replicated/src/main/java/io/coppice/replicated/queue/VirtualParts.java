package io.coppice.replicated.queue;

import io.coppice.parts.name.PartName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The parts that a replica will have when its queue is done: of all names that were added, those
 * that no other holds. Ranges that are being dropped count as parts. Confined to one thread.
 */
public final class VirtualParts {
  private final NavigableSet<PartName> names = new TreeSet<>();

  /** Those of some names that no other holds. */
  public static VirtualParts of(Collection<PartName> all) {
    VirtualParts parts = new VirtualParts();
    all.forEach(parts::add);
    return parts;
  }

  /** Whether a name stands for a range of blocks to be dropped, and not for a part. */
  public static boolean range(PartName name) {
    return name.level() >= PartName.LEGACY_MAX_LEVEL;
  }

  /** As {@link PartName#covers}, but a range holds parts whatever mutations they went through. */
  public static boolean holds(PartName outer, PartName inner) {
    return range(outer)
        ? outer.partition().equals(inner.partition())
            && outer.minBlock() <= inner.minBlock()
            && inner.maxBlock() <= outer.maxBlock()
        : outer.covers(inner);
  }

  /**
   * Adds a name. Of two that overlap otherwise, as a merge does a dropped part, the wider stays.
   */
  public void add(PartName name) {
    if (!names.isEmpty() && names.last().disjoint(name) && names.last().compareTo(name) < 0) {
      names.add(name); // names mostly come in order
      return;
    }
    List<PartName> met = within(name.partition(), name.minBlock(), name.maxBlock());
    if (met.stream().noneMatch(other -> holds(other, name) || blocks(other) > blocks(name))) {
      met.forEach(names::remove);
      names.add(name);
    }
  }

  /** How many block numbers a name spans. */
  public static long blocks(PartName name) {
    return name.maxBlock() - name.minBlock() + 1;
  }

  /** Those that have a block between two numbers, both inclusive. */
  public List<PartName> within(String partition, long minBlock, long maxBlock) {
    List<PartName> met = new ArrayList<>();
    if (minBlock > maxBlock) {
      return met;
    }
    PartName span = new PartName(partition, minBlock, maxBlock, 0);
    PartName first = new PartName(partition, minBlock, minBlock, 0);
    PartName before = names.lower(first);
    if (before != null && !before.disjoint(span)) {
      met.add(before);
    }
    for (PartName name : names.tailSet(first, true)) {
      if (name.disjoint(span)) {
        break;
      }
      met.add(name);
    }
    return met;
  }

  /** The one that holds a name. */
  public Optional<PartName> holding(PartName name) {
    return within(name.partition(), name.minBlock(), name.maxBlock()).stream()
        .filter(other -> holds(other, name))
        .findFirst();
  }

  /** All, in order. */
  public List<PartName> names() {
    return List.copyOf(names);
  }
}
