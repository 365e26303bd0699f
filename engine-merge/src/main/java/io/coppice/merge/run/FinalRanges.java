package io.coppice.merge.run;

import io.coppice.merge.run.KeyRanges.Input;
import io.coppice.merge.run.KeyRanges.Range;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.PartStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides a {@link FinalRead} into reads that can run at the same time. One after another they give
 * the same rows in the same order. The division does not depend on the number of threads.
 */
public final class FinalRanges {
  private static final long LEAST_ROWS = 1 << 18;

  /** A bound costs a granule of each part, so a range has this many of each. */
  private static final int GRANULES_PER_PART = 8;

  /** Opening a part costs about as much as reading this many rows. */
  private static final long OPENING_ROWS = 1 << 13;

  private FinalRanges() {}

  /**
   * The ranges of what would be read of some parts. A small read has none.
   *
   * @param acrossPartitions as for {@link FinalRead#of}
   */
  public static List<Range> of(PartStreams parts, boolean acrossPartitions, KeyRanges keys)
      throws IOException {
    if (parts.report(0).rowsChosen() <= LEAST_ROWS) {
      return List.of();
    }
    boolean together = FinalRead.together(keys.table(), acrossPartitions);
    Map<String, List<Input>> groups = new LinkedHashMap<>();
    for (int i = 0; i < parts.parts().size(); i++) {
      Input input = new Input(parts.parts().get(i), parts.granules().get(i), 1);
      String partition = together ? "" : PartName.parse(input.part().name()).partition();
      groups.computeIfAbsent(partition, any -> new ArrayList<>()).add(input);
    }
    List<Range> ranges = new ArrayList<>();
    List<Input> small = new ArrayList<>();
    long smallRows = 0;
    for (List<Input> group : groups.values()) {
      long rows = KeyRanges.whole(group).rowCount();
      if (!small.isEmpty() && smallRows + rows > LEAST_ROWS) {
        ranges.add(KeyRanges.whole(small));
        small.clear();
        smallRows = 0;
      }
      if (rows > LEAST_ROWS) {
        ranges.addAll(keys.divide(group, rangeRows(group)));
      } else {
        small.addAll(group);
        smallRows += rows;
      }
    }
    if (!small.isEmpty()) {
      ranges.add(KeyRanges.whole(small));
    }
    return ranges;
  }

  private static long rangeRows(List<Input> group) {
    long rows = 0;
    for (Input input : group) {
      long granuleRows = input.part().rowCount() / input.part().granuleCount();
      rows += Math.max(OPENING_ROWS, GRANULES_PER_PART * granuleRows);
    }
    return Math.max(LEAST_ROWS, rows);
  }
}
