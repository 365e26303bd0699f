package io.coppice.parts.aggregate;

import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.RowHashes;
import io.coppice.parts.aggregate.values.ValueWords;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;

/**
 * {@code uniqExact} without states. A row is the {@link ValueWords} of its argument, or 128 bits
 * that are mixed from those of several. Arrays, maps and tuples are known by their {@link
 * RowHashes}.
 */
final class DistinctValues extends PairCounts {
  private final List<DataType> arguments;
  private final boolean wide;
  private final long[] low = new long[NumberVectors.BLOCK];
  private final long[] high;

  /** The words of one of several arguments. */
  private final long[] ownLow;

  private final long[] ownHigh;

  DistinctValues(List<DataType> arguments) {
    super(needTwoWords(arguments));
    boolean several = arguments.size() > 1;
    this.arguments = arguments;
    this.wide = needTwoWords(arguments);
    this.high = wide || arguments.get(0).isFixedString() ? new long[NumberVectors.BLOCK] : null;
    this.ownLow = several ? new long[NumberVectors.BLOCK] : null;
    this.ownHigh = several ? new long[NumberVectors.BLOCK] : null;
  }

  private static boolean needTwoWords(List<DataType> arguments) {
    return arguments.size() > 1
        || !hasWords(arguments.get(0))
        || ValueWords.needTwo(arguments.get(0));
  }

  private static boolean hasWords(DataType type) {
    return type == PlainType.STRING || type.widthBytes() > 0;
  }

  @Override
  boolean ignoresRepeats() {
    return true;
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    if (!arguments.stream().allMatch(DistinctValues::hasWords)) {
      takeHashes(new RowHashes(arguments).exact(columns), groups, rows);
      return;
    }
    ValueWords[] words = new ValueWords[arguments.size()];
    Arrays.setAll(words, i -> new ValueWords(columns.get(i), arguments.get(i)));
    for (int first = 0; first < rows; first += NumberVectors.BLOCK) {
      int size = Math.min(NumberVectors.BLOCK, rows - first);
      if (words.length == 1) {
        words[0].read(first, size, low, high);
      } else {
        mix(words, first, size);
      }
      pairs.add(low, wide ? high : null, size, groups, first);
    }
  }

  private void takeHashes(IntFunction<Hash128Slot> hashes, int[] groups, int rows) {
    for (int first = 0; first < rows; first += NumberVectors.BLOCK) {
      int size = Math.min(NumberVectors.BLOCK, rows - first);
      for (int i = 0; i < size; i++) {
        Hash128Slot hash = hashes.apply(first + i);
        low[i] = hash.low();
        high[i] = hash.high();
      }
      pairs.add(low, high, size, groups, first);
    }
  }

  private void mix(ValueWords[] words, int first, int size) {
    Arrays.fill(low, 0, size, 0);
    Arrays.fill(high, 0, size, 0);
    for (int i = 0; i < words.length; i++) {
      words[i].read(first, size, ownLow, ownHigh);
      mixIn(ownLow, size);
      if (ValueWords.needTwo(arguments.get(i))) {
        mixIn(ownHigh, size);
      }
    }
  }

  /**
   * Adds a word to the low half, and permutes all 128 bits. So different rows collide as seldom as
   * hashes of 128 bits do.
   */
  private void mixIn(long[] words, int size) {
    for (int i = 0; i < size; i++) {
      long left = low[i] ^ words[i];
      long right = high[i] + IntHash.murmurFinalizer(left);
      left += IntHash.murmurFinalizer(right + 1);
      high[i] = right ^ IntHash.murmurFinalizer(left + 2);
      low[i] = left;
    }
  }
}
