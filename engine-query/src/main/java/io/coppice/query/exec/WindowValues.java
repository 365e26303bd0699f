package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnRanges;
import io.coppice.expression.vector.CompactColumn;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/** Computes window functions over a {@link WindowInput}, one piece after the other. */
final class WindowValues implements AutoCloseable {
  private final WindowInput input;
  private final WindowFrames frames;
  private final Runnable check;
  private final BufferAllocator allocator;
  private final Map<WindowCall, FrameAggregation> aggregations = new IdentityHashMap<>();
  private final Map<WindowCall, SlidingAggregation> sliding = new IdentityHashMap<>();
  private WindowInput.Piece piece;

  /** The dense ranks of the row before the piece, and of its last row. */
  private int denseBefore;

  private int denseLast;

  /**
   * @param input borrowed
   * @param check throws if the statement is cancelled
   */
  WindowValues(WindowInput input, WindowFrames frames, Runnable check, BufferAllocator allocator) {
    this.input = input;
    this.frames = frames;
    this.check = check;
    this.allocator = allocator;
  }

  /** Goes on to the next piece, which is borrowed. */
  void moveTo(WindowInput.Piece next) {
    piece = next;
    denseBefore = denseLast;
    frames.moveTo(next);
  }

  /** The value for each row of the piece. */
  CompactColumn compute(WindowCall call) {
    check.run();
    Block arguments = piece.block().only(call.arguments());
    CompactColumn values =
        ScratchArrays.unlent(
            () ->
                switch (call.kind()) {
                  case AGGREGATE -> aggregate(call);
                  case LAG, LEAD, NTH_VALUE -> pick(call, arguments);
                  case PERCENT_RANK, CUME_DIST -> CompactColumn.ofOwn(shares(call.kind()));
                  default -> CompactColumn.ofOwn(ranks(call.kind(), arguments));
                });
    if (piece.end() == input.rowCount()) {
      close();
    }
    return values;
  }

  private CompactColumn aggregate(WindowCall call) {
    List<WindowFrames.Ranges> parts = frames.parts(call.frame());
    int[] starts = parts.get(0).starts();
    int[] ends = parts.get(0).ends();
    boolean slides =
        parts.size() == 1 && (call.frame().limits().isEmpty() || ascends(starts) && ascends(ends));
    CompactColumn slid =
        slides
            ? sliding
                .computeIfAbsent(call, any -> new SlidingAggregation(call, input, allocator))
                .compute(piece, starts, ends)
            : null;
    return slid != null
        ? slid
        : aggregations.computeIfAbsent(call, this::aggregation).compute(parts);
  }

  private static boolean ascends(int[] bounds) {
    return IntStream.range(1, bounds.length).allMatch(row -> bounds[row - 1] <= bounds[row]);
  }

  private FrameAggregation aggregation(WindowCall call) {
    return new FrameAggregation(
        call.aggregate().orElseThrow(), input, call.arguments(), check, allocator);
  }

  private Values ranks(WindowCall.Kind kind, Block arguments) {
    NumberBuffer buckets = arguments.types().isEmpty() ? null : integers(arguments.column(0));
    int[] ranks = Heap.ints(piece.block().rows());
    int dense = denseBefore;
    for (int at = 0; at < ranks.length; at++) {
      int row = piece.first() + at;
      int start = frames.partitionStarts[at];
      ranks[at] =
          switch (kind) {
            case ROW_NUMBER -> row - start + 1;
            case RANK -> frames.peerStarts[at] - start + 1;
            case DENSE_RANK -> {
              dense = row == start ? 1 : row == frames.peerStarts[at] ? dense + 1 : dense;
              yield dense;
            }
            default ->
                (int)
                    bucket(
                        row - start,
                        frames.partitionEnds[at] - start,
                        number(kind, buckets, at, 1));
          };
    }
    denseLast = kind == WindowCall.Kind.DENSE_RANK ? dense : denseLast;
    return new Values.Longs(NumberBuffer.of(ranks), null);
  }

  private Values shares(WindowCall.Kind kind) {
    double[] shares = Heap.doubles(piece.block().rows());
    for (int at = 0; at < shares.length; at++) {
      int start = frames.partitionStarts[at];
      int size = frames.partitionEnds[at] - start;
      shares[at] =
          kind == WindowCall.Kind.PERCENT_RANK
              ? (frames.peerStarts[at] - start) / (double) Math.max(1, size - 1)
              : (frames.peerEnds[at] - start) / (double) size;
    }
    return new Values.Doubles(shares, false, null);
  }

  /** The first buckets have one row more than the others. */
  private static long bucket(int place, int size, long buckets) {
    long small = size / buckets;
    long inLarge = size % buckets * (small + 1);
    return 1 + (place < inLarge ? place / (small + 1) : size % buckets + (place - inLarge) / small);
  }

  private static NumberBuffer integers(CompactColumn column) {
    return ((Values.Longs) column.values()).buffer();
  }

  private static long number(WindowCall.Kind kind, NumberBuffer numbers, int row, int least) {
    long number = numbers.get(row);
    if (number < least) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "window function %s: its numeric argument is %d, expected at least %d",
          kind.name().toLowerCase(Locale.ROOT),
          number,
          least);
    }
    return Math.min(number, Integer.MAX_VALUE);
  }

  /** The value of another row of the frame, or the default. */
  private CompactColumn pick(WindowCall call, Block arguments) {
    int count = piece.block().rows();
    WindowFrames.Ranges[] parts = frames.parts(call.frame()).toArray(WindowFrames.Ranges[]::new);
    boolean ownDefaults = arguments.types().size() > 2;
    int defaults = ownDefaults ? count : 1;
    // Places among the piece's values, then the defaults, then the values of other pieces.
    int[] picked = Heap.ints(count);
    long[] outside = Heap.longs(input.spilled() ? count : 0);
    int outsideCount = 0;
    NumberBuffer distances = integers(arguments.column(1));
    boolean nth = call.kind() == WindowCall.Kind.NTH_VALUE;
    int sign = call.kind() == WindowCall.Kind.LAG ? -1 : 1;
    for (int at = 0; at < count; at++) {
      long distance = number(call.kind(), distances, at, nth ? 1 : 0);
      long other =
          nth ? nth(parts, at, distance) : within(parts, at, piece.first() + at + sign * distance);
      if (other < 0) {
        picked[at] = count + (ownDefaults ? at : 0);
      } else if (other >= piece.first() && other < piece.end()) {
        picked[at] = (int) other - piece.first();
      } else {
        outside[outsideCount++] = other << 32 | at;
      }
    }
    Arrays.sort(outside, 0, outsideCount); // so that each piece is read once
    int[] others = Heap.ints(outsideCount);
    for (int i = 0; i < outsideCount; i++) {
      others[i] = (int) (outside[i] >>> 32);
      picked[(int) outside[i]] = count + defaults + i;
    }
    ColumnRanges all = new ColumnRanges();
    all.add(arguments.column(0), 0, count);
    all.add(ownDefaults ? arguments.column(2) : CompactColumn.defaultOf(call.type()), 0, defaults);
    if (outsideCount > 0) {
      all.add(
          input.take(call.arguments().subList(0, 1), others, outsideCount).column(0),
          0,
          outsideCount);
    }
    try (BatchMemory memory = new BatchMemory(allocator)) {
      return all.join(call.type(), memory).take(picked, count);
    }
  }

  /** The row of a frame that has a place from 1; else -1. */
  private static long nth(WindowFrames.Ranges[] parts, int frame, long place) {
    long left = place - 1;
    for (WindowFrames.Ranges part : parts) {
      int size = Math.max(0, part.ends()[frame] - part.starts()[frame]);
      if (left < size) {
        return part.starts()[frame] + left;
      }
      left -= size;
    }
    return -1;
  }

  /** A row if it is in a frame; else -1. */
  private static long within(WindowFrames.Ranges[] parts, int frame, long row) {
    for (WindowFrames.Ranges part : parts) {
      if (row >= part.starts()[frame] && row < part.ends()[frame]) {
        return row;
      }
    }
    return -1;
  }

  /** Frees the states of aggregate functions. */
  @Override
  public void close() {
    aggregations.values().forEach(FrameAggregation::close);
    aggregations.clear();
  }
}
