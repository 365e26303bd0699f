package io.coppice.parts.scan;

import io.coppice.base.check.Check;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Neighbouring granules [from, to) of a part.
 *
 * @param from first granule, 0 or more
 * @param to behind the last
 */
public record GranuleRange(int from, int to) {
  public GranuleRange {
    Check.argument(
        0 <= from && from <= to,
        "the range of granules [%s, %s) is negative or out of order",
        from,
        to);
  }

  /** The granules of ranges that are in none of others; both in order, apart from each other. */
  static List<GranuleRange> without(List<GranuleRange> ranges, List<GranuleRange> others) {
    if (others.isEmpty()) {
      return ranges;
    }
    BitSet left = granules(ranges);
    others.forEach(range -> left.clear(range.from, range.to));
    return ranges(left);
  }

  /** The granules that are in ranges and in others as well. */
  static List<GranuleRange> common(List<GranuleRange> ranges, List<GranuleRange> others) {
    BitSet both = granules(ranges);
    both.and(granules(others));
    return ranges(both);
  }

  /** How many granules some ranges have. */
  static int count(List<GranuleRange> ranges) {
    int count = 0;
    for (GranuleRange range : ranges) {
      count += range.size();
    }
    return count;
  }

  private static BitSet granules(List<GranuleRange> ranges) {
    BitSet granules = new BitSet();
    ranges.forEach(range -> granules.set(range.from, range.to));
    return granules;
  }

  private static List<GranuleRange> ranges(BitSet left) {
    List<GranuleRange> found = new ArrayList<>();
    for (int from = left.nextSetBit(0); from >= 0; ) {
      int to = left.nextClearBit(from);
      found.add(new GranuleRange(from, to));
      from = left.nextSetBit(to);
    }
    return found;
  }

  public int size() {
    return to - from;
  }

  /** Adds granules behind the last of some ranges, which grows if they follow it directly. */
  static void append(List<GranuleRange> ranges, int from, int to) {
    int last = ranges.size() - 1;
    if (last >= 0 && ranges.get(last).to() == from) {
      ranges.set(last, new GranuleRange(ranges.get(last).from(), to));
    } else {
      ranges.add(new GranuleRange(from, to));
    }
  }
}
