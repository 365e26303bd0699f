package io.coppice.engine.table;

import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Collectors;

/**
 * The TTLs that merges have carried out on the rows of replaced parts. They are kept as long as
 * such a part, because a transaction that has changed it repeats those merges. Thread-safe.
 */
public final class FollowedTtls {
  private record Merge(PartName result, List<TtlRule> rules) {}

  private final Map<Part, List<Merge>> byPart = new WeakHashMap<>();

  FollowedTtls() {}

  /** Notes a merge before its result is active. */
  void add(PartSet parts, PartName result, List<TtlRule> rules) {
    if (rules.isEmpty()) {
      return;
    }
    Merge merge = new Merge(result, rules);
    List<Part> covered =
        parts.partsIn(result.partition()).stream()
            .filter(part -> result.covers(part.name()))
            .toList();
    synchronized (this) {
      covered.forEach(part -> byPart.computeIfAbsent(part, any -> new ArrayList<>()).add(merge));
    }
  }

  /** Takes back a merge that has failed. */
  synchronized void remove(PartName result) {
    byPart.values().forEach(merges -> merges.removeIf(merge -> merge.result().equals(result)));
  }

  /** The rules of each TTL that has been carried out on some parts. */
  public synchronized Set<List<TtlRule>> of(List<Part> parts) {
    return parts.stream()
        .flatMap(part -> byPart.getOrDefault(part, List.of()).stream())
        .map(Merge::rules)
        .collect(Collectors.toSet());
  }
}
