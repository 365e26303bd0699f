package io.coppice.query.exec;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.util.List;
import java.util.Locale;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;

/** Computes window functions over whole partitions, which are borrowed. */
final class WindowValues {
  private final Block rows;
  private final WindowFrames frames;
  private final Runnable check;
  private final BufferAllocator allocator;

  /**
   * @param check throws if the statement is cancelled
   */
  WindowValues(Block rows, WindowFrames frames, Runnable check, BufferAllocator allocator) {
    this.rows = rows;
    this.frames = frames;
    this.check = check;
    this.allocator = allocator;
  }

  /** Fills an empty vector with the value for each row. */
  void compute(WindowCall call, FieldVector to) {
    check.run();
    List<FieldVector> arguments = call.arguments().stream().map(rows.vectors()::get).toList();
    Vectors.reserve(to, rows.rows());
    switch (call.kind()) {
      case AGGREGATE ->
          new FrameAggregation(call.aggregate().orElseThrow(), arguments, check, allocator)
              .compute(frames.starts(call.frame()), frames.ends(call.frame()), to);
      case LAG, LEAD, NTH_VALUE -> pick(call, arguments, to);
      default -> rank(call.kind(), arguments, Vectors.data(to));
    }
    Vectors.finish(to, rows.rows());
  }

  private void rank(WindowCall.Kind kind, List<FieldVector> arguments, long address) {
    long dense = 0;
    for (int row = 0; row < rows.rows(); row++) {
      int start = frames.partitionStarts[row];
      int size = frames.partitionEnds[row] - start;
      int before = frames.peerStarts[row] - start;
      dense = row == start ? 1 : row == frames.peerStarts[row] ? dense + 1 : dense;
      long bits =
          switch (kind) {
            case ROW_NUMBER -> row - start + 1L;
            case RANK -> before + 1L;
            case DENSE_RANK -> dense;
            case PERCENT_RANK ->
                Double.doubleToRawLongBits(before / (double) Math.max(1, size - 1));
            case CUME_DIST ->
                Double.doubleToRawLongBits((frames.peerEnds[row] - start) / (double) size);
            default -> bucket(row - start, size, number(kind, arguments.get(0), row, 1));
          };
      Memory.putLong(address + row * 8L, bits);
    }
  }

  /** The first buckets have one row more than the others. */
  private static long bucket(int place, int size, long buckets) {
    long small = size / buckets;
    long inLarge = size % buckets * (small + 1);
    return 1 + (place < inLarge ? place / (small + 1) : size % buckets + (place - inLarge) / small);
  }

  private static long number(WindowCall.Kind kind, FieldVector numbers, int row, int least) {
    long number = ((BigIntVector) numbers).get(row);
    if (number < least) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "window function %s: its number is %d, expected at least %d",
          kind.name().toLowerCase(Locale.ROOT),
          number,
          least);
    }
    return Math.min(number, Integer.MAX_VALUE);
  }

  /** The value of another row of the frame, or the default. */
  private void pick(WindowCall call, List<FieldVector> arguments, FieldVector to) {
    int count = rows.rows();
    int[] starts = frames.starts(call.frame());
    int[] ends = frames.ends(call.frame());
    boolean ownDefaults = arguments.size() > 2;
    int[] picked = Heap.ints(count);
    for (int row = 0; row < count; row++) {
      long other =
          switch (call.kind()) {
            case LAG -> row - number(call.kind(), arguments.get(1), row, 0);
            case LEAD -> row + number(call.kind(), arguments.get(1), row, 0);
            default -> starts[row] + number(call.kind(), arguments.get(1), row, 1) - 1;
          };
      picked[row] =
          other >= starts[row] && other < ends[row] ? (int) other : count + (ownDefaults ? row : 0);
    }
    try (RowBuffer both =
        new RowBuffer(List.of(new OutputColumn("value", call.type())), allocator)) {
      both.append(new Block(arguments.subList(0, 1), count), 0, count);
      if (ownDefaults) {
        both.append(new Block(arguments.subList(2, 3), count), 0, count);
      } else {
        both.appendDefault();
      }
      try (Block values = both.take()) {
        Gather.append(values.vectors().get(0), picked, 0, count, to, 0);
      }
    }
  }
}
