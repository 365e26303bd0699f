package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.KeyRanges.Input;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.scan.LoadedPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the granules that FINAL need not merge: no other row has the key of one of their rows. Such
 * a granule overlaps none of another part in the primary index, and its keys are {@linkplain
 * DistinctKeys distinct}.
 */
final class LoneGranules {

  private final List<Input> inputs;

  /** The primary index of each input; none if there is one input. */
  private final List<KeyPrefixes> indexes;

  /** All granules, by their first keys. */
  private final List<Granule> granules = new ArrayList<>();

  private final List<BitSet> lone = new ArrayList<>();

  private record Granule(int input, int number) {}

  /** Neighbouring keys: lone granules of one part, or granules that are merged. */
  record Stretch(List<Input> inputs, boolean lone) {}

  private LoneGranules(List<Input> inputs, List<KeyPrefixes> indexes) {
    this.inputs = inputs;
    this.indexes = indexes;
    for (int input = 0; input < inputs.size(); input++) {
      lone.add(new BitSet());
      for (int number : inputs.get(input).granules()) {
        granules.add(new Granule(input, number));
      }
    }
    if (inputs.size() > 1) {
      granules.sort((a, b) -> compare(a, a.number(), b, b.number()));
    }
  }

  /** The granules of parts that are merged with each other, in the order of the key. */
  static List<Stretch> of(List<Input> inputs, KeyRanges keys, DistinctKeys distinct)
      throws IOException {
    List<Stretch> whole = List.of(new Stretch(inputs, false));
    if (inputs.stream()
        .allMatch(input -> !Threshold.FINAL_LONE_ROWS.isReachedBy(input.part().rowCount()))) {
      return whole;
    }
    List<DataType> types = inputs.size() > 1 ? keys.keyTypes() : List.of();
    int length = keys.keyLength(types);
    if (inputs.size() > 1 && length == 0) {
      return whole;
    }
    List<KeyPrefixes> indexes = new ArrayList<>();
    try {
      for (int i = 0; inputs.size() > 1 && i < inputs.size(); i++) {
        LoadedPart part = inputs.get(i).part();
        indexes.add(
            KeyPrefixes.of(part, keys.table(), types, length, keys.marks(), keys.allocator()));
        if (indexes.get(i).rowCount() < part.granuleCount()) {
          return whole;
        }
      }
      return new LoneGranules(inputs, indexes).stretches(distinct);
    } finally {
      indexes.forEach(KeyPrefixes::close);
    }
  }

  /** Compares entries of the indexes of two granules' parts. A missing last key is above all. */
  private int compare(Granule a, int entry, Granule b, int otherEntry) {
    KeyPrefixes one = indexes.get(a.input());
    KeyPrefixes other = indexes.get(b.input());
    return entry == one.rowCount() || otherEntry == other.rowCount()
        ? Boolean.compare(entry == one.rowCount(), otherEntry == other.rowCount())
        : one.compare(entry, other.values(), otherEntry);
  }

  /** Whether the keys of a granule may reach those of one that begins no earlier. */
  private boolean reaches(Granule earlier, Granule later) {
    return earlier != null
        && later != null
        && compare(earlier, earlier.number() + 1, later, later.number()) >= 0;
  }

  private boolean endsLater(Granule a, Granule b) {
    return b == null || compare(a, a.number() + 1, b, b.number() + 1) >= 0;
  }

  private List<Stretch> stretches(DistinctKeys distinct) throws IOException {
    granules.forEach(granule -> lone.get(granule.input()).set(granule.number()));
    if (inputs.size() > 1) {
      clearOverlapping();
    }
    clearShort();
    for (int input = 0; input < inputs.size(); input++) {
      distinct.keepDistinct(inputs.get(input).part(), lone.get(input));
    }
    clearShort();
    List<Stretch> stretches = new ArrayList<>();
    for (int from = 0; from < granules.size(); ) {
      int to = endOfStretch(from);
      stretches.add(new Stretch(inputs(granules.subList(from, to)), isLone(granules.get(from))));
      from = to;
    }
    return stretches;
  }

  private void clearOverlapping() {
    Granule furthest = null;
    Granule furthestOfOthers = null; // of the parts other than that of the furthest
    for (Granule granule : granules) {
      boolean same = furthest != null && furthest.input() == granule.input();
      if (reaches(same ? furthestOfOthers : furthest, granule)) {
        lone.get(granule.input()).clear(granule.number());
      }
      if (endsLater(granule, furthest)) {
        furthestOfOthers = same ? furthestOfOthers : furthest;
        furthest = granule;
      } else if (!same && endsLater(granule, furthestOfOthers)) {
        furthestOfOthers = granule;
      }
    }
    Granule nextOfOthers = null;
    for (int i = granules.size() - 2; i >= 0; i--) {
      Granule granule = granules.get(i);
      nextOfOthers =
          granules.get(i + 1).input() != granule.input() ? granules.get(i + 1) : nextOfOthers;
      if (reaches(granule, nextOfOthers)) {
        lone.get(granule.input()).clear(granule.number());
      }
    }
  }

  private void clearShort() {
    for (int from = 0; from < granules.size(); ) {
      List<Granule> stretch = granules.subList(from, endOfStretch(from));
      long rows =
          stretch.stream()
              .mapToLong(granule -> inputs.get(granule.input()).part().rowsIn(granule.number()))
              .sum();
      if (!Threshold.FINAL_LONE_ROWS.isReachedBy(rows)) {
        stretch.forEach(granule -> lone.get(granule.input()).clear(granule.number()));
      }
      from += stretch.size();
    }
  }

  private boolean isLone(Granule granule) {
    return lone.get(granule.input()).get(granule.number());
  }

  private int endOfStretch(int from) {
    Granule first = granules.get(from);
    int to = from + 1;
    while (to < granules.size()
        && isLone(granules.get(to)) == isLone(first)
        && (!isLone(first) || granules.get(to).input() == first.input())) {
      to++;
    }
    return to;
  }

  /** Some granules by their parts, which keep their order. */
  private List<Input> inputs(List<Granule> some) {
    Map<Integer, List<GranuleRange>> ranges = new TreeMap<>();
    for (Granule granule : some) {
      KeyRanges.append(
          ranges.computeIfAbsent(granule.input(), any -> new ArrayList<>()), granule.number());
    }
    return ranges.entrySet().stream()
        .map(of -> new Input(inputs.get(of.getKey()).part(), of.getValue(), 1))
        .toList();
  }
}
