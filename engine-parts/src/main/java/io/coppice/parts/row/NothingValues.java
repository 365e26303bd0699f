package io.coppice.parts.row;

import org.apache.arrow.vector.FieldVector;

/** The type of a bare NULL, which has no other value. */
final class NothingValues extends FixedWidthValues {
  NothingValues() {
    super(0);
  }

  @Override
  public Class<?> javaClass() {
    return Object.class;
  }

  @Override
  void loadValues(FieldVector vector, int from, int count) {}

  @Override
  Object value(int row) {
    return null;
  }

  @Override
  void put(int row, Object value) {
    throw mismatch(value);
  }
}
