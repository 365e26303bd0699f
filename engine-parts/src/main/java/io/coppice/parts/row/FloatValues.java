package io.coppice.parts.row;

import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Float64 as Double; Float32 and BFloat16 as Float. */
final class FloatValues extends FixedWidthValues {
  FloatValues(PlainType type) {
    super(type.widthBytes());
  }

  @Override
  public Class<?> javaClass() {
    return width == 8 ? Double.class : Float.class;
  }

  @Override
  Object value(int row) {
    return width == 8 ? (Object) doubleValue(row) : (Object) (float) doubleValue(row);
  }

  @Override
  double doubleValue(int row) {
    long bits = signed(row);
    return width == 8
        ? Double.longBitsToDouble(bits)
        : Float.intBitsToFloat((int) (width == 4 ? bits : bits << 16));
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof Double || value instanceof Float) {
      putDouble(row, ((Number) value).doubleValue());
      return;
    }
    BigDecimal number = ExactNumber.decimal(value).orElseThrow(() -> mismatch(value));
    if (Double.isInfinite(number.doubleValue())) {
      throw outside(value, -Double.MAX_VALUE, Double.MAX_VALUE);
    }
    putDouble(row, number.doubleValue());
    boolean integer = ExactNumber.fitsLong(value) || value instanceof BigInteger;
    if (integer && new BigDecimal(doubleValue(row)).compareTo(number) != 0) {
      throw tooFine(value);
    }
  }

  @Override
  void putDouble(int row, double value) {
    if (width == 8) {
      putBits(row, Double.doubleToRawLongBits(value));
      return;
    }
    if (Float.isInfinite((float) value) && !Double.isInfinite(value)) {
      throw outside(value, -Float.MAX_VALUE, Float.MAX_VALUE);
    }
    int bits = Float.floatToRawIntBits((float) value);
    putBits(row, width == 4 ? bits : bits >>> 16);
  }
}
