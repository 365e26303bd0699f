package io.coppice.parts.scan;

import io.coppice.parts.column.Codes;
import org.apache.arrow.vector.FieldVector;

/**
 * Takes a LowCardinality column of a batch without its values being written out for each row. After
 * {@link #begin} the rows come as {@link Codes}, or as {@link #values} where a part has no codes.
 */
public interface CodedColumn extends Codes {
  /** Begins a batch of which so many rows are read. */
  void begin(int rows);

  /** Takes all rows as values, which are borrowed. */
  void values(FieldVector vector, int rows);

  /** Keeps only the rows {@code selected[0, count)}, which ascend. */
  void keep(int[] selected, int count);
}
