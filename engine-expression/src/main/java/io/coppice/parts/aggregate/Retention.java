package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.Offsets;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.ConditionSets;
import io.coppice.parts.aggregate.values.Results;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;

/** {@code retention}. A state has four bytes, with a bit for each condition that has held. */
final class Retention extends BlockAggregator {
  private final int conditionCount;
  private final ConditionSets conditions;
  private long[] sets;
  private int[] held = new int[0];

  Retention(List<DataType> arguments) {
    super(new DataType.ArrayType(PlainType.UINT8));
    this.conditionCount = arguments.size();
    this.conditions = new ConditionSets(arguments);
  }

  @Override
  void grow(int groups) {
    if (groups > held.length) {
      held = Heap.copyOf(held, capacity(held.length, groups));
    }
  }

  @Override
  void read(List<BatchColumn> arguments, int first, int size) {
    sets = conditions.read(arguments, first, size);
  }

  @Override
  void addRun(int group, int from, int to) {
    long any = 0;
    for (int i = from; i < to; i++) {
      any |= sets[i];
    }
    held[group] |= (int) any;
  }

  @Override
  void addEach(int[] groups, int first, int from, int to) {
    for (int i = from; i < to; i++) {
      if (groups[first + i] >= 0) {
        held[groups[first + i]] |= (int) sets[i];
      }
    }
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    int[] theirs = ((Retention) other).held;
    for (int i = 0; i < groups.length; i++) {
      if (groups[i] >= 0) {
        held[groups[i]] |= theirs[i];
      }
    }
  }

  @Override
  Values results(int groups) {
    int[] offsets = Offsets.even(groups, conditionCount);
    boolean[] flags = Heap.booleans(offsets[groups]);
    for (int group = 0, at = 0; group < groups; group++) {
      for (int i = 0; i < conditionCount; i++) {
        flags[at++] = (held[group] & held[group] >>> i & 1) != 0;
      }
    }
    return Results.arrays(offsets, NullFlags.column(flags, false));
  }

  @Override
  void save(int group, ByteWriter to) {
    to.u32(held[group]);
  }

  @Override
  void load(int group, ByteReader from) {
    held[group] |= from.u32();
  }

  @Override
  public boolean clear() {
    Arrays.fill(held, 0);
    return true;
  }

  @Override
  public boolean ordered() {
    return false;
  }

  @Override
  public long heapBytes() {
    return 4L * held.length;
  }
}
