package io.coppice.parts.aggregate;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** The last piece of a list of longs: the first values of an array, which never change. */
final class Segment {
  private final long[] values;
  private final int size;
  private final Segment before;

  /** Values [0, {@code size}), behind those of {@code before}, which may be null. */
  Segment(long[] values, int size, Segment before) {
    this.values = values;
    this.size = size;
    this.before = before;
  }

  long[] values() {
    return values;
  }

  int size() {
    return size;
  }

  Segment before() {
    return before;
  }

  /** The segments up to {@code last}, which is null for none. */
  static List<Segment> inOrder(Segment last) {
    List<Segment> all = new ArrayList<>();
    for (Segment segment = last; segment != null; segment = segment.before) {
      all.add(segment);
    }
    Collections.reverse(all);
    return all;
  }
}
