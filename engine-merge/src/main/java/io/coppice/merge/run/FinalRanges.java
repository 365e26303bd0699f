package io.coppice.merge.run;

import io.coppice.base.check.Threshold;
import io.coppice.merge.run.KeyRanges.Input;
import io.coppice.merge.run.KeyRanges.Range;
import io.coppice.merge.run.LoneGranules.Stretch;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.FormerIntervals;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.PartStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Divides a {@link FinalRead} into reads that can run at the same time. One after another they give
 * the same rows in the same order. The division does not depend on the number of threads.
 */
public final class FinalRanges {

  /** A bound costs a granule of each part, so a range has this many of each. */
  private static final int GRANULES_PER_PART = 8;

  /** With fewer, the granules that are read twice cost more than the merge. */
  private static final int MIN_GRANULES_PER_PART = 2;

  private static final int WANTED_RANGES = 16;

  private FinalRanges() {}

  /**
   * A range, and whether its rows need a merge. If not, it is of one part and has no bounds.
   *
   * @param largeParts for {@link FinalRead#around}
   */
  public record Piece(Range range, boolean merged, Set<String> largeParts) {
    public Piece {
      largeParts = Set.copyOf(largeParts);
    }

    public Piece(Range range, boolean merged) {
      this(range, merged, Set.of());
    }
  }

  /**
   * The ranges of what would be read of some parts. A small read has none.
   *
   * @param acrossPartitions as for {@link FinalRead#of}
   */
  public static List<Range> of(PartStreams parts, boolean acrossPartitions, KeyRanges keys)
      throws IOException {
    return !Threshold.FINAL_RANGE_ROWS.isExceededBy(parts.report(0).rowsChosen())
        ? List.of()
        : pieces(parts, acrossPartitions, keys, Optional.empty()).stream()
            .map(Piece::range)
            .toList();
  }

  /**
   * The same with the ranges apart that need no merge.
   *
   * @param distinct empty if all ranges are to be merged
   */
  public static List<Piece> pieces(
      PartStreams parts, boolean acrossPartitions, KeyRanges keys, Optional<DistinctKeys> distinct)
      throws IOException {
    if (!Threshold.FINAL_LONE_ROWS.isReachedBy(parts.report(0).rowsChosen())) {
      return List.of();
    }
    boolean together = FinalRead.together(keys.table(), acrossPartitions);
    Map<String, List<Input>> groups = new LinkedHashMap<>();
    for (int i = 0; i < parts.parts().size(); i++) {
      Input input = new Input(parts.parts().get(i), parts.granules().get(i), 1);
      String partition = together ? "" : PartName.parseAny(input.part().name()).partition();
      groups.computeIfAbsent(partition, any -> new ArrayList<>()).add(input);
    }
    List<Stretch> stretches = new ArrayList<>();
    for (List<Input> group : groups.values()) {
      stretches.addAll(
          distinct.isPresent()
              ? LoneGranules.of(group, keys, distinct.get())
              : List.of(new Stretch(group, false)));
    }
    // A key can be searched only in a part that is surely sorted by all of it.
    boolean searches =
        distinct.isPresent()
            && FormerIntervals.sortedElements(keys.table()) == keys.table().sortingKey().size();
    List<Piece> pieces = pieces(stretches, keys, searches);
    return searches ? LargeParts.of(pieces, List.copyOf(groups.values()), distinct.get()) : pieces;
  }

  /** Large stretches are divided, and small ones of several partitions are put together. */
  private static List<Piece> pieces(List<Stretch> stretches, KeyRanges keys, boolean searches)
      throws IOException {
    List<Piece> pieces = new ArrayList<>();
    List<Input> small = new ArrayList<>();
    long smallRows = 0;
    long totalRows = stretches.stream().mapToLong(one -> rowCount(one.inputs())).sum();
    for (Stretch stretch : stretches) {
      List<Input> group = stretch.inputs();
      long rows = rowCount(group);
      if (!small.isEmpty()
          && (stretch.lone() || Threshold.FINAL_RANGE_ROWS.isExceededBy(smallRows + rows))) {
        addSmall(small, pieces);
        smallRows = 0;
      }
      // The rows of a large part cost little, so opening the other parts again would cost more.
      long leastRows =
          searches && LargeParts.among(group).isPresent() ? Threshold.FINAL_RANGE_ROWS.size() : 0;
      long rangeRows = Math.max(leastRows, rangeRows(group, totalRows));
      if (stretch.lone()) {
        addLone(group.get(0), pieces);
      } else if (Threshold.FINAL_RANGE_ROWS.isExceededBy(rows) || rows > 2 * rangeRows) {
        addSmall(small, pieces);
        smallRows = 0;
        keys.divide(group, evened(rows, rangeRows), searches)
            .forEach(range -> pieces.add(new Piece(range, true)));
      } else {
        small.addAll(group);
        smallRows += rows;
      }
    }
    addSmall(small, pieces);
    return pieces;
  }

  private static long rowCount(List<Input> inputs) {
    return inputs.stream().mapToLong(Input::rowCount).sum();
  }

  private static void addSmall(List<Input> small, List<Piece> to) {
    if (!small.isEmpty()) {
      to.add(new Piece(KeyRanges.whole(small), true));
      small.clear();
    }
  }

  private static void addLone(Input input, List<Piece> to) {
    int[] granules = input.granules();
    for (int next = 0; next < granules.length; ) {
      List<GranuleRange> ranges = new ArrayList<>();
      for (long rows = 0;
          next < granules.length && !Threshold.FINAL_RANGE_ROWS.isReachedBy(rows);
          next++) {
        KeyRanges.append(ranges, granules[next]);
        rows += input.part().rowsIn(granules[next]);
      }
      to.add(new Piece(KeyRanges.whole(List.of(new Input(input.part(), ranges, 1))), false));
    }
  }

  /** A few ranges are made equal, and a power of two, so that threads end together. */
  private static long evened(long rows, long rangeRows) {
    long count = rows / rangeRows;
    return count == 0 || count >= WANTED_RANGES
        ? rangeRows
        : rows / Math.max(2, Long.highestOneBit(count)) + 1;
  }

  /** A small read gets smaller ranges, so that there are enough for all threads. */
  private static long rangeRows(List<Input> group, long totalRows) {
    long ample = 0;
    long granuleOfEach = 0;
    for (Input input : group) {
      long granuleRows = input.part().rowCount() / input.part().granuleCount();
      ample += Threshold.FINAL_OPENING_ROWS.orMore(GRANULES_PER_PART * granuleRows);
      granuleOfEach += Threshold.FINAL_OPENING_ROWS.orMore(granuleRows);
    }
    long least =
        Math.max(Threshold.FINAL_RANGE_ROWS.size() / 4, MIN_GRANULES_PER_PART * granuleOfEach);
    return Math.min(
        Math.max(Threshold.FINAL_RANGE_ROWS.size(), ample),
        Math.max(least, totalRows / WANTED_RANGES));
  }
}
