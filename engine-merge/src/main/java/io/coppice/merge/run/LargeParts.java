package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.merge.run.KeyRanges.Input;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds the large parts of the ranges that FINAL merges, for a {@link SparseMerge}. Such a part has
 * far more of a range's rows than all parts that it is merged with, and its keys there are
 * {@linkplain DistinctKeys distinct}.
 */
final class LargeParts {
  private LargeParts() {}

  /** The one of some inputs that has far more rows than the others together. */
  static Optional<Input> among(List<Input> inputs) {
    Input largest = null;
    long largestRows = -1;
    long allRows = 0;
    for (Input input : inputs) {
      long rows = input.rowCount();
      allRows += rows;
      if (rows > largestRows) {
        largest = input;
        largestRows = rows;
      }
    }
    return largest != null
            && Threshold.FINAL_LONE_ROWS.isReachedBy(largest.part().rowCount())
            && Threshold.FINAL_LARGE_PART_TIMES.isReachedBy(
                largestRows / Math.max(1, allRows - largestRows))
        ? Optional.of(largest)
        : Optional.empty();
  }

  /**
   * The same pieces with their large parts.
   *
   * @param groups the parts that are merged with each other
   */
  static List<FinalRanges.Piece> of(
      List<FinalRanges.Piece> pieces, List<List<Input>> groups, DistinctKeys distinct)
      throws IOException {
    Map<String, LoadedPart> parts = new HashMap<>();
    Map<String, Integer> groupOfPart = new HashMap<>();
    for (int group = 0; group < groups.size(); group++) {
      for (Input input : groups.get(group)) {
        parts.put(input.part().name(), input.part());
        groupOfPart.put(input.part().name(), group);
      }
    }
    List<List<Input>> candidates = new ArrayList<>();
    Map<String, BitSet> granules = new LinkedHashMap<>();
    for (FinalRanges.Piece piece : pieces) {
      List<Input> large =
          piece.merged() ? candidates(piece.range(), parts::get, groupOfPart::get) : List.of();
      candidates.add(large);
      for (Input input : large) {
        BitSet asked = granules.computeIfAbsent(input.part().name(), any -> new BitSet());
        input.ranges().forEach(range -> asked.set(range.from(), range.to()));
      }
    }
    for (Map.Entry<String, BitSet> asked : granules.entrySet()) {
      distinct.keepDistinct(parts.get(asked.getKey()), asked.getValue());
    }
    List<FinalRanges.Piece> found = new ArrayList<>();
    for (FinalRanges.Piece piece : pieces) {
      Set<String> large =
          candidates.get(found.size()).stream()
              .filter(input -> hasAll(granules.get(input.part().name()), input.ranges()))
              .map(input -> input.part().name())
              .collect(Collectors.toSet());
      found.add(new FinalRanges.Piece(piece.range(), piece.merged(), large));
    }
    return found;
  }

  private static List<Input> candidates(
      KeyRanges.Range range,
      Function<String, LoadedPart> parts,
      Function<String, Integer> groupOfPart) {
    Map<Integer, List<Input>> groups = new LinkedHashMap<>();
    range
        .granules()
        .forEach(
            (part, ranges) ->
                groups
                    .computeIfAbsent(groupOfPart.apply(part), any -> new ArrayList<>())
                    .add(new Input(parts.apply(part), ranges, 1)));
    return groups.values().stream().flatMap(group -> among(group).stream()).toList();
  }

  private static boolean hasAll(BitSet granules, List<GranuleRange> ranges) {
    return ranges.stream().allMatch(range -> granules.nextClearBit(range.from()) >= range.to());
  }
}
