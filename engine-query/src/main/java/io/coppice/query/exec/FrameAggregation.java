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
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * An aggregate function over the frame of each row. No function can take a row back, so
 * neighbouring frames are worked off together, each as a group. The rows that all of them share are
 * aggregated once and merged into each group. That shared state grows on while frames start at the
 * same row. Every state gets its rows in their order. EXCLUDE cuts a frame into parts, of which
 * each has its own shared state. A long frame whose start moves merges the states of fixed chunks
 * of rows.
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
  private final List<Part> parts = new ArrayList<>();
  private final int chunkRows = 4 * Threshold.WINDOW_FRAMES.size();
  private long chunkBytes;
  private final int[] listed = new int[MAX_OWN_ROWS];
  private final int[] groups = new int[MAX_OWN_ROWS];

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

  /** The result for the frame of each row, which is given as its parts. */
  CompactColumn compute(List<WindowFrames.Ranges> ranges) {
    while (parts.size() < ranges.size()) {
      parts.add(new Part());
    }
    for (int i = 0; i < ranges.size(); i++) {
      parts.get(i).ranges = ranges.get(i);
    }
    int rows = ranges.get(0).starts().length;
    ColumnBuffer all = new ColumnBuffer(function.type());
    int[] frameOfRow = Heap.ints(rows);
    for (int first = 0, end; first < rows; first = end) {
      check.run();
      int count = 0;
      long most = Threshold.WINDOW_FRAMES.cap(1 + COPIES_BYTES / (1 + sharedBytes()));
      for (end = first; end < rows; end++) {
        if (count == 0 || !repeats(end, count)) {
          if (count == most || !fits(end, count)) {
            break;
          }
          for (Part part : parts) {
            part.add(end, count);
          }
          count++;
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
      reserve(all.heapBytes());
    }
    return all.take();
  }

  private long sharedBytes() {
    return parts.stream()
        .mapToLong(part -> part.shared == null ? 0 : part.shared.heapBytes())
        .sum();
  }

  private void reserve(long bytes) {
    reserved.growTo(chunkBytes + bytes);
  }

  /** Whether a row has the last of {@code count} frames. */
  private boolean repeats(int row, int count) {
    for (Part part : parts) {
      if (part.start(row) != part.starts[count - 1] || part.end(row) != part.ends[count - 1]) {
        return false;
      }
    }
    return true;
  }

  /** Whether the frame of a row can be worked off with {@code count} others. */
  private boolean fits(int row, int count) {
    for (Part part : parts) {
      if (count > 0 && part.ownRowsWith(row, count) > MAX_OWN_ROWS) {
        return false;
      }
    }
    return true;
  }

  @Override
  public void close() {
    for (Part part : parts) {
      part.dropShared();
      part.dropChunksBefore(Integer.MAX_VALUE);
    }
    reserved.close();
  }

  private Values results(int count) {
    try (Aggregator states = function.create(allocator)) {
      for (Part part : parts) {
        part.addTo(states, count);
      }
      reserve(states.heapBytes());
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

  /** One part of each of the frames that are worked off together. */
  private final class Part {
    private final int[] starts = new int[Threshold.WINDOW_FRAMES.size()];
    private final int[] ends = new int[Threshold.WINDOW_FRAMES.size()];
    private WindowFrames.Ranges ranges;

    /** The rows [commonStart, commonEnd) are in all of them. */
    private int commonStart;

    private int commonEnd;
    private long sizes;

    /** The states of chunks, by their first rows. */
    private final TreeMap<Integer, Aggregator> chunks = new TreeMap<>();

    private Aggregator shared;
    private int sharedStart;
    private int sharedEnd;

    int start(int row) {
      return ranges.starts()[row];
    }

    int end(int row) {
      return Math.max(start(row), ranges.ends()[row]);
    }

    /** How many rows would be added one by one, with the frame of one more row. */
    long ownRowsWith(int row, int count) {
      long common = Math.max(0, Math.min(commonEnd, end(row)) - Math.max(commonStart, start(row)));
      return sizes + end(row) - start(row) - (count + 1) * common;
    }

    void add(int row, int frame) {
      starts[frame] = start(row);
      ends[frame] = end(row);
      commonStart = frame == 0 ? start(row) : Math.max(commonStart, start(row));
      commonEnd = frame == 0 ? end(row) : Math.min(commonEnd, end(row));
      sizes = (frame == 0 ? 0 : sizes) + end(row) - start(row);
    }

    void addTo(Aggregator states, int count) {
      if (commonStart >= commonEnd) {
        FrameAggregation.this.add(states, count, frame -> starts[frame], frame -> ends[frame]);
        return;
      }
      FrameAggregation.this.add(states, count, frame -> starts[frame], frame -> commonStart);
      share(commonStart, commonEnd);
      reserve(sharedBytes() * (1L + count));
      for (int frame = 0; frame < count; frame++) {
        states.merge(shared, new int[] {frame}, count);
      }
      FrameAggregation.this.add(states, count, frame -> commonEnd, frame -> ends[frame]);
    }

    void dropShared() {
      if (shared != null) {
        shared.close();
        shared = null;
      }
    }

    void dropChunksBefore(int row) {
      while (!chunks.isEmpty() && chunks.firstKey() < row) {
        try (Aggregator chunk = chunks.pollFirstEntry().getValue()) {
          chunkBytes -= chunk.heapBytes();
        }
      }
    }

    /** Makes {@link #shared} the state of the rows [from, to). */
    private void share(int from, int to) {
      if (shared == null || sharedStart != from || sharedEnd > to) {
        boolean moves = shared != null && from < sharedEnd;
        dropShared();
        dropChunksBefore(from);
        shared = function.create(allocator);
        sharedStart = from;
        sharedEnd = from;
        if (moves && to - from > 2L * chunkRows) {
          sharedEnd += Math.floorMod(-from, chunkRows);
          addRows(shared, from, sharedEnd);
          for (; to - sharedEnd >= chunkRows; sharedEnd += chunkRows) {
            shared.merge(chunk(sharedEnd), new int[] {0}, 1);
          }
        }
      }
      addRows(shared, sharedEnd, to);
      sharedEnd = to;
    }

    private Aggregator chunk(int first) {
      Aggregator chunk = chunks.get(first);
      if (chunk == null) {
        chunk = function.create(allocator);
        chunks.put(first, chunk);
        addRows(chunk, first, first + chunkRows);
        chunkBytes += chunk.heapBytes();
      }
      return chunk;
    }
  }

  private void addRows(Aggregator state, int from, int to) {
    for (int next = from; next < to; ) {
      check.run();
      int[] rows = IntStream.range(next, next + Math.min(to - next, input.mostRows())).toArray();
      try (BatchMemory memory = new BatchMemory(allocator)) {
        // Not Aggregator.oneGroup, for which floats may be summed in another order.
        state.addColumns(
            input.pick(arguments, rows, rows.length, memory), new int[rows.length], rows.length, 1);
      }
      reserve(state.heapBytes());
      next += rows.length;
    }
  }
}
