package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Lets a skip index prune beside FINAL. The index finds the candidates: the granules whose rows may
 * pass a condition. A row of another granule may replace or cancel such a row, so FINAL also reads
 * each granule that may share a key with a candidate.
 *
 * <p>Other keys may then lack some of their rows, and a replaced row may come through the merge. It
 * is of no candidate, so the condition drops it.
 */
public final class SharedKeys {
  private SharedKeys() {}

  /** An entry of a primary index. A missing last key is above all. */
  private record Key(KeyPrefixes index, int entry) implements Comparable<Key> {
    @Override
    public int compareTo(Key other) {
      boolean open = entry == index.rowCount();
      boolean otherOpen = other.entry == other.index.rowCount();
      return open || otherOpen
          ? Boolean.compare(open, otherOpen)
          : index.compare(entry, other.index.values(), other.entry);
    }
  }

  /** The keys from one to another, both included. */
  private record Span(Key first, Key last) {}

  /** Whether each row that a merge leaves is one of its sources' rows, unchanged. */
  public static boolean serves(TableDefinition table) {
    return switch (table.kind()) {
      case REPLACING, COLLAPSING, VERSIONED_COLLAPSING -> true;
      case PLAIN, SUMMING, AGGREGATING, COALESCING, GRAPHITE -> false;
    };
  }

  /**
   * The granules of some parts that may share a key with a candidate. All maps are by the name of a
   * part.
   *
   * @param chosen the granules that are read without the condition
   * @param acrossPartitions as for {@link FinalRead#of}
   */
  public static Map<String, List<GranuleRange>> with(
      List<LoadedPart> parts,
      Map<String, List<GranuleRange>> chosen,
      Map<String, List<GranuleRange>> candidates,
      boolean acrossPartitions,
      KeyRanges keys)
      throws IOException {
    if (keys.keyLength(keys.keyTypes()) == 0 && !candidates.isEmpty()) {
      return chosen;
    }
    boolean together = FinalRead.together(keys.table(), acrossPartitions);
    Map<String, List<LoadedPart>> groups = new LinkedHashMap<>();
    for (LoadedPart part : parts) {
      if (chosen.containsKey(part.name())) {
        String partition = together ? "" : PartName.parseAny(part.name()).partition();
        groups.computeIfAbsent(partition, any -> new ArrayList<>()).add(part);
      }
    }
    Map<String, List<GranuleRange>> needed = new HashMap<>();
    for (List<LoadedPart> group : groups.values()) {
      if (group.stream().anyMatch(part -> candidates.containsKey(part.name()))) {
        needed.putAll(ofGroup(group, chosen, candidates, keys));
      }
    }
    return needed;
  }

  private static Map<String, List<GranuleRange>> ofGroup(
      List<LoadedPart> group,
      Map<String, List<GranuleRange>> chosen,
      Map<String, List<GranuleRange>> candidates,
      KeyRanges keys)
      throws IOException {
    List<DataType> types = keys.keyTypes();
    int length = keys.keyLength(types);
    Map<String, KeyPrefixes> indexes = new LinkedHashMap<>();
    Map<String, List<GranuleRange>> needed = new HashMap<>();
    try {
      for (LoadedPart part : group) {
        KeyPrefixes index =
            KeyPrefixes.of(part, keys.table(), types, length, keys.marks(), keys.allocator());
        indexes.put(part.name(), index);
        if (index.rowCount() < part.granuleCount()) {
          group.forEach(each -> needed.put(each.name(), chosen.get(each.name())));
          return needed;
        }
      }
      List<Span> spans = disjointSpans(indexes, candidates);
      indexes.forEach(
          (part, index) -> {
            for (GranuleRange range : chosen.get(part)) {
              for (int granule = range.from(); granule < range.to(); granule++) {
                if (overlaps(spans, new Key(index, granule), new Key(index, granule + 1))) {
                  KeyRanges.append(needed.computeIfAbsent(part, any -> new ArrayList<>()), granule);
                }
              }
            }
          });
      return needed;
    } finally {
      indexes.values().forEach(KeyPrefixes::close);
    }
  }

  /** The keys of the candidates, ascending. A granule's keys reach the first of the next one. */
  private static List<Span> disjointSpans(
      Map<String, KeyPrefixes> indexes, Map<String, List<GranuleRange>> candidates) {
    List<Span> all = new ArrayList<>();
    indexes.forEach(
        (part, index) -> {
          for (GranuleRange range : candidates.getOrDefault(part, List.of())) {
            all.add(new Span(new Key(index, range.from()), new Key(index, range.to())));
          }
        });
    all.sort(Comparator.comparing(Span::first));
    List<Span> disjoint = new ArrayList<>();
    for (Span span : all) {
      int last = disjoint.size() - 1;
      if (last < 0 || disjoint.get(last).last().compareTo(span.first()) < 0) {
        disjoint.add(span);
      } else if (disjoint.get(last).last().compareTo(span.last()) < 0) {
        disjoint.set(last, new Span(disjoint.get(last).first(), span.last()));
      }
    }
    return disjoint;
  }

  private static boolean overlaps(List<Span> spans, Key first, Key last) {
    int found =
        Collections.binarySearch(spans, new Span(first, first), Comparator.comparing(Span::last));
    int next = found < 0 ? -found - 1 : found; // the first span that does not end before
    return next < spans.size() && spans.get(next).first().compareTo(last) <= 0;
  }
}
