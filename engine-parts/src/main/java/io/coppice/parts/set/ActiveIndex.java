package io.coppice.parts.set;

import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The active parts of a {@link PartSet}, with the totals and subsets that would otherwise take a
 * walk through all of them. Guarded by the set's lock.
 */
final class ActiveIndex {
  private record Crowd(int parts, String partition) {}

  private PartList all = PartList.empty();
  private final Set<Part> empty = new LinkedHashSet<>();

  /** By the partition that they update. */
  private final Map<String, Set<Part>> patches = new TreeMap<>();

  /** The partitions with more than one part. */
  private final TreeSet<Crowd> crowds =
      new TreeSet<>(Comparator.comparingInt(Crowd::parts).thenComparing(Crowd::partition));

  private long rowCount;
  private long sizeBytes;

  void add(Part part) {
    all = all.inserting(placeOf(part), part);
    count(part, 1);
    if (part.loaded().orElseThrow().rowCount() == 0) {
      empty.add(part);
    }
    part.name()
        .patchedPartition()
        .ifPresent(id -> patches.computeIfAbsent(id, any -> new LinkedHashSet<>()).add(part));
  }

  void remove(Part part) {
    all = all.removing(placeOf(part));
    count(part, -1);
    empty.remove(part);
    part.name()
        .patchedPartition()
        .ifPresent(
            id -> {
              patches.get(id).remove(part);
              patches.remove(id, Set.of());
            });
  }

  private void count(Part part, int sign) {
    LoadedPart loaded = part.loaded().orElseThrow();
    rowCount += part.name().patch() ? 0 : sign * loaded.rowCount();
    sizeBytes += sign * loaded.sizeBytes();
    String partition = part.name().partition();
    int now = in(partition).size();
    crowds.remove(new Crowd(now - sign, partition));
    if (now > 1) {
      crowds.add(new Crowd(now, partition));
    }
  }

  private int placeOf(Part part) {
    return first(name -> name.compareTo(part.name()) >= 0);
  }

  /** The index from which on a condition holds. */
  private int first(Predicate<PartName> reached) {
    int from = 0;
    int to = all.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (reached.test(all.get(middle).name())) {
        to = middle;
      } else {
        from = middle + 1;
      }
    }
    return from;
  }

  List<Part> all() {
    return all;
  }

  List<Part> in(String partition) {
    return all.subList(
        first(name -> name.partition().compareTo(partition) >= 0),
        first(name -> name.partition().compareTo(partition) > 0));
  }

  List<Part> fullestPartition() {
    return crowds.isEmpty()
        ? all.subList(Math.max(0, all.size() - 1), all.size())
        : in(crowds.last().partition());
  }

  List<Part> empty() {
    return List.copyOf(empty);
  }

  boolean hasPatches() {
    return !patches.isEmpty();
  }

  List<String> patchedPartitions() {
    return List.copyOf(patches.keySet());
  }

  List<Part> patchesOf(String partition) {
    return List.copyOf(patches.getOrDefault(partition, Set.of()));
  }

  PartSet.Totals totals() {
    return new PartSet.Totals(
        all.size(),
        crowds.isEmpty() ? Math.min(1, all.size()) : crowds.last().parts(),
        rowCount,
        sizeBytes);
  }
}
