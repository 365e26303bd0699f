package io.coppice.parts.aggregate.values;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The elements of arrays that have equal sizes in each row.
 *
 * @param offsets where the elements of each row begin, from 0, and where the last ones end
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ArrayArguments(int[] offsets, List<BatchColumn> elements) {
  /**
   * The elements of so many rows of some arrays, one at least.
   *
   * @throws EngineException SIZES_OF_ARRAYS_DONT_MATCH
   */
  public static ArrayArguments of(List<BatchColumn> arrays, List<DataType> types, int rows) {
    int[] offsets = null;
    List<BatchColumn> elements = new ArrayList<>();
    for (BatchColumn column : arrays) {
      DataType type = types.get(elements.size()).storage();
      Values.Lists lists = column.lists(type);
      if (offsets != null && !Arrays.equals(offsets, 0, rows + 1, lists.offsets, 0, rows + 1)) {
        throw new EngineException(
            ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
            "the arrays of an aggregate function must have equal sizes in each row");
      }
      offsets = lists.offsets;
      elements.add(column.part(lists.elements, ArrowMapping.listElement(type), offsets[rows]));
    }
    return new ArrayArguments(offsets, elements);
  }
}
