package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.Selection;
import java.util.ArrayList;
import java.util.List;

/** The stretches of a task's rows that are decoded in order to get some of them. Immutable. */
final class RowSpans {
  private final List<Span> spans;

  /**
   * Consecutive rows of one granule.
   *
   * @param first the first row's number in the granule
   * @param inTask its number in the task
   */
  record Span(int granule, int first, int inTask, int count) {}

  private RowSpans(List<Span> spans) {
    this.spans = spans;
  }

  /**
   * The spans around ascending rows, one at least; null if they would spare too little.
   *
   * @param skipsRows whether a span may be less than its granule
   */
  static RowSpans around(GranuleReader.Task task, Selection wanted, boolean skipsRows) {
    int[] rows = wanted.rows();
    int minGap = Threshold.SCAN_SKIPPED_ROWS.size();
    long budget = task.rows() / 2L + minGap;
    List<Span> spans = new ArrayList<>();
    int next = 0;
    int start = 0;
    for (GranuleRange range : task.ranges()) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        int end = start + task.part().rowsIn(granule);
        while (next < wanted.count() && rows[next] < end) {
          int from = skipsRows ? rows[next] : start;
          int to = skipsRows ? from + 1 : end;
          while (next < wanted.count()
              && rows[next] < end
              && !Threshold.SCAN_SKIPPED_ROWS.isReachedBy(rows[next] - to)) {
            to = Math.max(to, rows[next++] + 1);
          }
          budget -= to - from + minGap;
          if (budget < 0) {
            return null;
          }
          spans.add(new Span(granule, from - start, from, to - from));
        }
        start = end;
      }
    }
    return new RowSpans(spans);
  }

  List<Span> spans() {
    return spans;
  }

  /** The granules of spans that are whole ones. */
  List<GranuleRange> granules() {
    List<GranuleRange> ranges = new ArrayList<>();
    for (Span span : spans) {
      int last = ranges.size() - 1;
      boolean joins = last >= 0 && ranges.get(last).to() == span.granule;
      ranges.add(
          new GranuleRange(joins ? ranges.remove(last).from() : span.granule, span.granule + 1));
    }
    return ranges;
  }

  /** The number of a row of the task among those of the spans; -1 if it lies outside. */
  int find(int row) {
    int before = 0;
    for (Span span : spans) {
      if (row < span.inTask + span.count) {
        return row < span.inTask ? -1 : before + row - span.inTask;
      }
      before += span.count;
    }
    return -1;
  }

  /** Ascending rows of the task, numbered among those of the spans; null if one lies outside. */
  Selection find(Selection wanted) {
    int[] rows = wanted.rows();
    int[] found = Heap.ints(wanted.count());
    int next = 0;
    int before = 0;
    for (Span span : spans) {
      for (; next < found.length && rows[next] < span.inTask + span.count; next++) {
        if (rows[next] < span.inTask) {
          return null;
        }
        found[next] = before + rows[next] - span.inTask;
      }
      before += span.count;
    }
    return next == found.length ? Selection.ascending(found, next) : null;
  }
}
