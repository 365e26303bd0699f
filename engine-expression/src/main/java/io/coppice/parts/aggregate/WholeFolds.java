package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongBinaryOperator;
import org.apache.arrow.vector.FieldVector;

/**
 * {@code groupBitAnd}, {@code groupBitOr}, {@code groupBitXor} and {@code sumWithOverflow} of whole
 * numbers of up to 64 bits: one number for each group, cut to the type of the values.
 */
final class WholeFolds extends Aggregator {
  private final LongBinaryOperator fold;
  private final long first;
  private long[] folded = new long[0];
  private long[] values = new long[0];

  private WholeFolds(DataType type, long first, LongBinaryOperator fold) {
    super(type);
    this.first = first;
    this.fold = fold;
  }

  static WholeFolds of(String function, DataType type) {
    return switch (function) {
      case "groupBitAnd" -> new WholeFolds(type, -1, (a, b) -> a & b);
      case "groupBitOr" -> new WholeFolds(type, 0, (a, b) -> a | b);
      case "groupBitXor" -> new WholeFolds(type, 0, (a, b) -> a ^ b);
      case "sumWithOverflow" -> new WholeFolds(type, 0, Long::sum);
      default -> throw new IllegalArgumentException(function);
    };
  }

  @Override
  void grow(int groups) {
    if (groups > folded.length) {
      int before = folded.length;
      folded = Heap.copyOf(folded, capacity(before, groups));
      Arrays.fill(folded, before, folded.length, first);
    }
  }

  @Override
  void take(List<FieldVector> arguments, int[] groups, int rows) {
    if (values.length < rows) {
      values = Heap.longs(rows);
    }
    Numbers.longs(arguments.get(0), type(), rows, values);
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        folded[groups[row]] = fold.applyAsLong(folded[groups[row]], values[row]);
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    WholeFolds theirs = (WholeFolds) other;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        folded[groups[i]] = fold.applyAsLong(folded[groups[i]], theirs.folded[i]);
      }
    }
  }

  @Override
  void save(int group, ByteWriter to) {
    Numbers.write(folded[group], type().widthBytes(), to);
  }

  @Override
  void load(int group, ByteReader from) {
    long value = Numbers.read(from, type().widthBytes(), true);
    folded[group] = fold.applyAsLong(folded[group], value);
  }

  @Override
  public boolean clear() {
    Arrays.fill(folded, first);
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
  void write(FieldVector to, int groups) {
    Numbers.write(folded, groups, to);
  }
}
