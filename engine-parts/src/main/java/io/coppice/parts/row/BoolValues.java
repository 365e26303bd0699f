package io.coppice.parts.row;

import org.apache.arrow.vector.BitVectorHelper;
import org.apache.arrow.vector.FieldVector;

/** Bool as Boolean. A value is a byte here and a bit in the vector. */
final class BoolValues extends FixedWidthValues {
  BoolValues() {
    super(1);
  }

  @Override
  public Class<?> javaClass() {
    return Boolean.class;
  }

  @Override
  void loadValues(FieldVector vector, int from, int count) {
    for (int row = 0; row < count; row++) {
      data[row] = (byte) BitVectorHelper.get(vector.getDataBuffer(), from + row);
    }
  }

  @Override
  void storeValues(FieldVector vector, int rows) {
    for (int row = 0; row < rows; row++) {
      BitVectorHelper.setValidityBit(vector.getDataBuffer(), row, data[row]);
    }
  }

  @Override
  Object value(int row) {
    return data[row] != 0;
  }

  @Override
  long longValue(int row) {
    return data[row];
  }

  @Override
  void put(int row, Object value) {
    data[row] =
        switch (value.toString()) {
          case "true", "1" -> 1;
          case "false", "0" -> 0;
          default -> throw mismatch(value);
        };
  }
}
