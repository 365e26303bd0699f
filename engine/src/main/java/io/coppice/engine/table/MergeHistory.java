package io.coppice.engine.table;

import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.stream.Collectors;

/**
 * The merges that have taken the rows of replaced parts, and the TTLs that they have carried out.
 * They are kept as long as such a part, because a transaction that has changed it repeats those
 * merges. Thread-safe.
 */
public final class MergeHistory {
  /**
   * A finished merge.
   *
   * @param definition of the table when it began
   * @param rules of the TTL that it has carried out; none unless one was due
   * @param wallMillis the time by which it has judged the rows
   */
  public record Merge(
      PartName result, TableDefinition definition, List<TtlRule> rules, long wallMillis) {}

  private final Map<Part, List<Merge>> byPart = new WeakHashMap<>();

  MergeHistory() {}

  /** Notes a merge before its result is active. */
  void add(PartSet parts, Merge merge) {
    List<Part> covered = parts.within(merge.result());
    synchronized (this) {
      covered.forEach(part -> byPart.computeIfAbsent(part, any -> new ArrayList<>()).add(merge));
    }
  }

  /** Takes back a merge that has failed. */
  synchronized void remove(PartName result) {
    byPart.values().forEach(merges -> merges.removeIf(merge -> merge.result().equals(result)));
  }

  /** The rules of each TTL that has been carried out on some parts. */
  public Set<List<TtlRule>> ttls(List<Part> parts) {
    return merges(parts).stream()
        .map(Merge::rules)
        .filter(rules -> !rules.isEmpty())
        .collect(Collectors.toSet());
  }

  /** The merges of some parts, each after those that have made its sources. */
  public synchronized List<Merge> merges(List<Part> parts) {
    Map<PartName, Merge> all = new TreeMap<>();
    for (Part part : parts) {
      byPart.getOrDefault(part, List.of()).forEach(merge -> all.put(merge.result(), merge));
    }
    return all.values().stream()
        .sorted(Comparator.comparingLong(merge -> merge.result().level()))
        .toList();
  }
}
