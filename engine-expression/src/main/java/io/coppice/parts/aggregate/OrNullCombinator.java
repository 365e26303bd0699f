package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import java.util.BitSet;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * The combinators OrNull and OrDefault: NULL or the type's default for a group without rows. A
 * state is that of the function, and a byte that says whether there was a row.
 */
final class OrNullCombinator extends Combinator {
  private final BitSet seen = new BitSet();
  private final BufferAllocator allocator;

  OrNullCombinator(Aggregator of, DataType type, BufferAllocator allocator) {
    super(of, type);
    this.allocator = allocator;
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    for (int row = 0; row < rows; row++) {
      if (groups[row] >= 0) {
        seen.set(groups[row]);
      }
    }
    of.take(arguments, groups, rows);
  }

  @Override
  void absorb(Aggregator other, int[] groups) {
    ((OrNullCombinator) other)
        .seen.stream()
            .filter(group -> group < groups.length && groups[group] >= 0)
            .forEach(group -> seen.set(groups[group]));
    super.absorb(other, groups);
  }

  @Override
  public boolean clear() {
    return false;
  }

  @Override
  void save(int group, ByteWriter to) {
    of.save(group, to);
    to.u8(seen.get(group) ? 1 : 0);
  }

  @Override
  void load(int group, ByteReader from) {
    of.load(group, from);
    seen.set(group, from.u8() != 0 || seen.get(group));
  }

  @Override
  void write(FieldVector to, int groups) {
    Defaults defaults = Defaults.of(type());
    try (FieldVector results = of.finish("results", groups, allocator)) {
      for (int from = 0, end; from < groups; from = end) {
        int next = seen.get(from) ? seen.nextClearBit(from) : seen.nextSetBit(from);
        end = next < 0 ? groups : Math.min(groups, next);
        if (seen.get(from)) {
          Gather.appendRange(results, from, end - from, to, from);
        } else {
          defaults.appendMissing(to, from, end - from);
        }
      }
    }
    Vectors.finish(to, groups);
  }
}
