package io.coppice.parts.aggregate;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.parts.column.ValueComparator;
import io.coppice.parts.column.Vectors;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/** Gives a function the elements of arrays one by one: the combinator Array. */
final class ArrayCombinator extends Combinator {
  private int[] chosen = new int[0];

  ArrayCombinator(Aggregator of) {
    super(of, of.type());
  }

  @Override
  void take(List<BatchColumn> columns, int[] groups, int rows) {
    List<FieldVector> arguments = BatchColumn.vectors(columns);
    if (rows == 0) {
      return;
    }
    requireEqualSizes(arguments, rows);
    long offsets = Vectors.offsets(arguments.get(0));
    int end = Memory.getInt(offsets + rows * 4L);
    if (chosen.length < end) {
      chosen = Heap.ints(end);
    }
    java.util.Arrays.fill(chosen, 0, Memory.getInt(offsets), -1);
    for (int row = 0; row < rows; row++) {
      java.util.Arrays.fill(
          chosen,
          Memory.getInt(offsets + row * 4L),
          Memory.getInt(offsets + (row + 1) * 4L),
          groups[row]);
    }
    List<FieldVector> elements =
        arguments.stream().map(list -> ((ListVector) list).getDataVector()).toList();
    of.takeVectors(elements, chosen, end);
  }

  /** Refuses arrays whose elements do not lie side by side. */
  static void requireEqualSizes(List<FieldVector> arrays, int rows) {
    int size = 4 * (rows + 1);
    for (FieldVector other : arrays.subList(1, arrays.size())) {
      long first = Vectors.offsets(arrays.get(0));
      if (ValueComparator.compareBytes(first, size, Vectors.offsets(other), size) != 0) {
        throw new EngineException(
            ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
            "the arrays of an aggregate function must have equal sizes in each row");
      }
    }
  }

  @Override
  public long heapBytes() {
    return of.heapBytes() + 4L * chosen.length;
  }

  @Override
  void restore(int group, ByteReader from) {
    of.restore(group, from);
  }
}
