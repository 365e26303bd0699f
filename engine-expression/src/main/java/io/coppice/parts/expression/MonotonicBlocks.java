package io.coppice.parts.expression;

import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Bounds;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * Computes a monotonic function of times that lie close together, such as the hour of a sorted
 * timestamp. Where it has one value for the least and the greatest time of a block of rows, it has
 * that value for all of them. Only the other blocks are computed row by row. Stateless.
 */
final class MonotonicBlocks {
  private static final int BLOCK_ROWS = 32;
  private static final int MIN_ROWS = 1024;

  /** The blocks that show whether it pays. */
  private static final int SAMPLE_BLOCKS = 8;

  private MonotonicBlocks() {}

  /** Whether a call has one time as its only argument that is no constant, and gives integers. */
  static boolean applyTo(TypedExpression.FunctionResult call) {
    DataType result = call.type();
    return call.variableArgument().filter(argument -> argument.type().isInstant()).isPresent()
        && (result.isInstant()
            || result.isDateOrDate32()
            || (result.isInteger() && !Types.big(result)));
  }

  /** The result of a call that they {@link #applyTo}; null if most blocks have several values. */
  static Values of(
      TypedExpression.FunctionResult call, Kernel kernel, Values[] arguments, int rows) {
    int place = 0;
    while (call.arguments().get(place).constantValue().isPresent()) {
      place++;
    }
    if (rows < MIN_ROWS
        || !(arguments[place] instanceof Values.Longs times)
        || times.constant()
        || times.nulls() != null) {
      return null;
    }
    int variable = place;
    UnaryOperator<Values> function =
        some -> {
          Values[] given = arguments.clone();
          given[variable] = some;
          return kernel.run(given, some.size());
        };
    if (mixedBlocks(ends(times, SAMPLE_BLOCKS, function)).length > SAMPLE_BLOCKS / 2) {
      return null;
    }
    Bounds bounds = times.buffer().bounds();
    Optional<Values> low = Optional.of(Values.Longs.constant(bounds.min()));
    if (!call.monotonicity(low, Optional.of(Values.Longs.constant(bounds.max()))).monotonic()) {
      return null;
    }
    long[] ends = ends(times, rows / BLOCK_ROWS, function);
    NumberBuffer results = NumberBuffer.forResults(NumberBuffer.INT64, rows);
    for (int block = 0; block < ends.length / 2; block++) {
      Arrays.fill(results.longs, block * BLOCK_ROWS, (block + 1) * BLOCK_ROWS, ends[2 * block]);
    }
    int[] mixed = mixedBlocks(ends);
    int[] open = ScratchArrays.ints(mixed.length * BLOCK_ROWS + rows % BLOCK_ROWS);
    int count = 0;
    for (int block : mixed) {
      for (int i = 0; i < BLOCK_ROWS; i++) {
        open[count++] = block * BLOCK_ROWS + i;
      }
    }
    for (int row = rows - rows % BLOCK_ROWS; row < rows; row++) {
      open[count++] = row;
    }
    if (count > 0) {
      NumberBuffer computed = ((Values.Longs) function.apply(times.pick(open, count))).buffer();
      for (int i = 0; i < count; i++) {
        results.longs[open[i]] = computed.get(i);
      }
    }
    return new Values.Longs(results, null);
  }

  /** The function of the least and of the greatest time of each of the first blocks. */
  private static long[] ends(Values.Longs times, int blocks, UnaryOperator<Values> function) {
    long[] ends = new long[2 * blocks];
    long[] block = new long[BLOCK_ROWS];
    for (int i = 0; i < blocks; i++) {
      times.buffer().read(i * BLOCK_ROWS, block, BLOCK_ROWS);
      long min = block[0];
      long max = min;
      for (long time : block) {
        min = Math.min(min, time);
        max = Math.max(max, time);
      }
      ends[2 * i] = min;
      ends[2 * i + 1] = max;
    }
    return ((Values.Longs) function.apply(new Values.Longs(ends)).full(ends.length)).values();
  }

  private static int[] mixedBlocks(long[] ends) {
    return IntStream.range(0, ends.length / 2)
        .filter(i -> ends[2 * i] != ends[2 * i + 1])
        .toArray();
  }
}
