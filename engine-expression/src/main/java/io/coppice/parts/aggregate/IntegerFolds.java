package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/**
 * {@code groupBitAnd}, {@code groupBitOr}, {@code groupBitXor} and {@code sumWithOverflow} of
 * integers of up to 64 bits: one number for each group, cut to the type of the values.
 */
final class IntegerFolds extends BlockAggregator {
  private enum Fold {
    AND,
    OR,
    XOR,
    SUM
  }

  private final Fold fold;
  private final long initial;
  private long[] folded = new long[0];
  private final long[] values = new long[NumberVectors.BLOCK];

  private IntegerFolds(DataType type, Fold fold) {
    super(type);
    this.initial = fold == Fold.AND ? -1 : 0;
    this.fold = fold;
  }

  static IntegerFolds of(String function, DataType type) {
    return switch (function) {
      case "groupBitAnd" -> new IntegerFolds(type, Fold.AND);
      case "groupBitOr" -> new IntegerFolds(type, Fold.OR);
      case "groupBitXor" -> new IntegerFolds(type, Fold.XOR);
      case "sumWithOverflow" -> new IntegerFolds(type, Fold.SUM);
      default -> throw new IllegalArgumentException(function);
    };
  }

  @Override
  void grow(int groups) {
    if (groups > folded.length) {
      int before = folded.length;
      folded = Heap.copyOf(folded, capacity(before, groups));
      Arrays.fill(folded, before, folded.length, initial);
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    arguments.get(0).numbers(type()).read(first, values, size);
  }

  @Override
  void addRun(int group, int from, int to) {
    long all = folded[group];
    switch (fold) {
      case AND -> {
        for (int i = from; i < to; i++) {
          all &= values[i];
        }
      }
      case OR -> {
        for (int i = from; i < to; i++) {
          all |= values[i];
        }
      }
      case XOR -> {
        for (int i = from; i < to; i++) {
          all ^= values[i];
        }
      }
      case SUM -> {
        for (int i = from; i < to; i++) {
          all += values[i];
        }
      }
    }
    folded[group] = all;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = from; i < to; i++) {
      int group = groups[first + i];
      if (group >= 0) {
        folded[group] = fold(folded[group], values[i]);
      }
    }
  }

  /** The JIT moves these comparisons out of a loop, which it does not do with a switch. */
  private long fold(long a, long b) {
    return fold == Fold.SUM ? a + b : fold == Fold.OR ? a | b : fold == Fold.AND ? a & b : a ^ b;
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    IntegerFolds theirs = (IntegerFolds) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        folded[groups[i]] = fold(folded[groups[i]], theirs.folded[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    NumberVectors.write(folded[group], type().widthBytes(), to);
  }

  @Override
  void load(int group, ByteReader from) {
    long value = NumberVectors.read(from, type().widthBytes(), true);
    folded[group] = fold(folded[group], value);
  }

  @Override
  public boolean clear() {
    Arrays.fill(folded, initial);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 8L * folded.length;
  }

  @Override
  Values results(int groups) {
    return Results.of(folded, groups, type());
  }
}
