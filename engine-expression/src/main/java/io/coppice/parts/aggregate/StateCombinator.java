package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Memory;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.parts.aggregate.values.NumberVectors;
import io.coppice.parts.column.Vectors;
import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;

/** Gives the states of a function instead of its results: the combinator State. */
final class StateCombinator extends Combinator {
  private final ByteWriter bytes = new ByteWriter();

  StateCombinator(Aggregator of, AggregateType type) {
    super(of, type);
  }

  @Override
  void take(List<BatchColumn> arguments, int[] groups, int rows) {
    of.take(arguments, groups, rows);
  }

  /** The order of rows can show in a state even where it does not in the result. */
  @Override
  public boolean ordered() {
    return true;
  }

  @Override
  public boolean commutative() {
    return false;
  }

  @Override
  void write(FieldVector to, int groups) {
    NumberVectors.begin(to, groups);
    of.arrange(groups);
    bytes.clear();
    long offsets = Vectors.offsets(to);
    Memory.putInt(offsets, 0);
    for (int group = 0; group < groups; group++) {
      of.save(group, bytes);
      Memory.putInt(offsets + (group + 1) * 4L, bytes.size());
    }
    Vectors.reserveBytes((BaseVariableWidthVector) to, bytes.size(), to.getName());
    if (bytes.size() > 0) {
      Memory.copy(bytes.array(), 0, Vectors.data(to), bytes.size());
    }
    Vectors.finish(to, groups);
  }
}
