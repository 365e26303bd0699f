package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Threshold;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBuffer;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.Selection;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * An aggregate function over the frame of each row. No function can take a row back, so
 * neighbouring frames are worked off together, each as a group. The rows that all of them share are
 * aggregated once and merged into each group. That shared state grows on while frames start at the
 * same row. Every state gets its rows in their order.
 */
final class FrameAggregation implements AutoCloseable {

  /** The most rows that frames which are worked off together add one by one. */
  private static final int MAX_OWN_ROWS = 4096;

  /** What the copies of the shared state may take. */
  private static final long COPIES_BYTES = 16 << 20;

  private final AggregateFunctions.Resolved function;
  private final WindowInput input;
  private final List<Integer> arguments;
  private final Reserved reserved;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final int[] frameStarts = new int[Threshold.WINDOW_FRAMES.size()];
  private final int[] frameEnds = new int[Threshold.WINDOW_FRAMES.size()];
  private final int[] listed = new int[MAX_OWN_ROWS];
  private final int[] groups = new int[MAX_OWN_ROWS];
  private Aggregator shared;
  private int sharedStart;
  private int sharedEnd;

  FrameAggregation(
      AggregateFunctions.Resolved function,
      WindowInput input,
      List<Integer> arguments,
      Runnable check,
      BufferAllocator allocator) {
    this.function = function;
    this.input = input;
    this.arguments = arguments;
    this.reserved = new Reserved(allocator, "a window function");
    this.check = check;
    this.allocator = allocator;
  }

  /**
   * The result for the rows [starts[i], ends[i]) of each row i. Frames of a later call lie behind
   * these.
   */
  CompactColumn compute(int[] starts, int[] ends) {
    ColumnBuffer all = new ColumnBuffer(function.type());
    int[] frameOfRow = Heap.ints(starts.length);
    for (int first = 0, end; first < starts.length; first = end) {
      check.run();
      int count = 0;
      long sizes = 0;
      long most =
          shared == null
              ? Threshold.WINDOW_FRAMES.size()
              : Threshold.WINDOW_FRAMES.cap(1 + COPIES_BYTES / (1 + shared.heapBytes()));
      for (end = first; end < starts.length; end++) {
        int stop = Math.max(starts[end], ends[end]);
        if (count == 0 || starts[end] != frameStarts[count - 1] || stop != frameEnds[count - 1]) {
          sizes += stop - starts[end];
          long common = count == 0 ? sizes : Math.max(0, frameEnds[0] - starts[end]);
          if (count == most || sizes - (count + 1) * common > MAX_OWN_ROWS) {
            break;
          }
          frameStarts[count] = starts[end];
          frameEnds[count++] = stop;
        }
        frameOfRow[end] = count - 1;
      }
      try (BatchMemory memory = new BatchMemory(allocator)) {
        Selection frames =
            Selection.ascending(Arrays.copyOfRange(frameOfRow, first, end), end - first);
        all.add(
            BatchColumn.of(results(count), function.type(), count, memory).pick(frames),
            0,
            end - first);
      }
      reserved.growTo(all.heapBytes());
    }
    return all.take();
  }

  @Override
  public void close() {
    if (shared != null) {
      shared.close();
      shared = null;
    }
    reserved.close();
  }

  private Values results(int count) {
    int from = frameStarts[count - 1];
    int to = frameEnds[0];
    try (Aggregator states = function.create(allocator)) {
      if (from >= to) {
        add(states, count, frame -> frameStarts[frame], frame -> frameEnds[frame]);
      } else {
        add(states, count, frame -> frameStarts[frame], frame -> from);
        share(from, to);
        reserved.growTo(shared.heapBytes() * (1L + count));
        for (int frame = 0; frame < count; frame++) {
          states.merge(shared, new int[] {frame}, count);
        }
        add(states, count, frame -> to, frame -> frameEnds[frame]);
      }
      reserved.growTo(states.heapBytes());
      return states.finish(count);
    }
  }

  private void add(Aggregator states, int count, IntUnaryOperator start, IntUnaryOperator end) {
    int size = 0;
    for (int frame = 0; frame < count; frame++) {
      for (int row = start.applyAsInt(frame), stop = end.applyAsInt(frame); row < stop; row++) {
        listed[size] = row;
        groups[size++] = frame;
      }
    }
    if (size > 0) {
      try (BatchMemory memory = new BatchMemory(allocator)) {
        states.addColumns(input.pick(arguments, listed, size, memory), groups, size, count);
      }
    }
  }

  /** Makes {@link #shared} the state of the rows [from, to). */
  private void share(int from, int to) {
    if (shared == null || sharedStart != from) {
      if (shared != null) {
        shared.close();
      }
      shared = function.create(allocator);
      sharedStart = from;
      sharedEnd = from;
    }
    while (sharedEnd < to) {
      check.run();
      int[] rows =
          IntStream.range(sharedEnd, sharedEnd + Math.min(to - sharedEnd, input.mostRows()))
              .toArray();
      try (BatchMemory memory = new BatchMemory(allocator)) {
        // Not Aggregator.oneGroup, for which floats may be summed in another order.
        shared.addColumns(
            input.pick(arguments, rows, rows.length, memory), new int[rows.length], rows.length, 1);
      }
      reserved.growTo(shared.heapBytes());
      sharedEnd += rows.length;
    }
  }
}
