package io.coppice.parts.column;

import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Rows as places in a vector, which is borrowed.
 *
 * @param places for each row, the place of its value; null if that is the row itself
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record IndexedVector(FieldVector vector, int[] places) {
  /** The rows of a vector. */
  public static IndexedVector of(FieldVector vector) {
    return new IndexedVector(vector, null);
  }

  /** The rows of each vector of a batch. */
  public static List<IndexedVector> of(VectorSchemaRoot batch) {
    return batch.getFieldVectors().stream().map(IndexedVector::of).toList();
  }

  /** The place of a row's value. */
  public int place(int row) {
    return places == null ? row : places[row];
  }
}
