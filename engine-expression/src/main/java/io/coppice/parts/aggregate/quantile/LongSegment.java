package io.coppice.parts.aggregate.quantile;

import io.coppice.parts.aggregate.values.LongArena;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The last piece of a list of longs: a range of an array, whose values never change. */
public final class LongSegment {
  private final long[] values;
  private final int start;
  private final int end;
  private final LongSegment before;

  /** Values [start, end), after those of {@code before}, which may be null. */
  public LongSegment(long[] values, int start, int end, LongSegment before) {
    this.values = values;
    this.start = start;
    this.end = end;
    this.before = before;
  }

  /** The list of a group as it is now, after the values of {@code before}. */
  public static LongSegment of(LongArena lists, int group, LongSegment before) {
    return new LongSegment(lists.array(group), lists.start(group), lists.end(group), before);
  }

  public long[] values() {
    return values;
  }

  public int start() {
    return start;
  }

  public int end() {
    return end;
  }

  public int size() {
    return end - start;
  }

  /** The segment before this one, or null. */
  public LongSegment before() {
    return before;
  }

  /** The segments up to {@code last}, which is null for none. */
  public static List<LongSegment> inOrder(LongSegment last) {
    List<LongSegment> all = new ArrayList<>();
    for (LongSegment segment = last; segment != null; segment = segment.before) {
      all.add(segment);
    }
    Collections.reverse(all);
    return all;
  }
}
