package io.coppice.parts.write;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import org.apache.arrow.vector.FieldVector;

/**
 * A long for each value of a key's column, whose signed order does not contradict that of the
 * values, over all vectors of the type: so that most comparisons of rows are of longs.
 *
 * @param values one a row; not to be changed
 * @param exact whether values are equal where the longs are; otherwise equal longs say nothing
 */
@SuppressWarnings("ArrayRecordComponent") // read in inner loops
public record KeyLongs(long[] values, boolean exact) {
  /**
   * Those of rows [0, rows).
   *
   * @param descending whether greater values come first, and so have the lesser longs
   */
  public static KeyLongs of(FieldVector vector, DataType type, int rows, boolean descending) {
    TypeOperators operators = TypeOperators.of(type);
    KeyLongs keys =
        switch (operators.representation()) {
          case SIGNED, UNSIGNED, BIT ->
              new KeyLongs(
                  operators.sortKeys(vector, rows),
                  !operators.nullable() || operators.widthBytes() < 8);
          // NaN has the same long as NULL.
          case FLOAT -> new KeyLongs(operators.sortKeys(vector, rows), !operators.nullable());
          case BYTES -> new KeyLongs(SortOrder.prefixes(vector, rows, false), false);
          case WIDE_SIGNED, WIDE_UNSIGNED, LIST, TUPLE, NONE, SEMI_STRUCTURED ->
              new KeyLongs(Heap.longs(rows), false);
        };
    long[] values = keys.values;
    if (operators.nullable()) {
      for (int row = 0; row < rows; row++) {
        if (vector.isNull(row)) {
          values[row] = Long.MAX_VALUE; // after all values
        }
      }
    }
    if (descending) {
      for (int row = 0; row < rows; row++) {
        values[row] = ~values[row];
      }
    }
    return keys;
  }
}
