package io.coppice.parts.row;

import io.coppice.language.type.DataType;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;

/** Decimals as BigDecimal with the type's scale. */
final class DecimalValues extends FixedWidthValues {
  private static final int LONG_DIGITS = 18;

  private final DataType.DecimalType type;

  DecimalValues(DataType.DecimalType type) {
    super(Math.max(16, type.widthBytes()));
    this.type = type;
  }

  @Override
  public Class<?> javaClass() {
    return BigDecimal.class;
  }

  @Override
  Object value(int row) {
    long low = word(row, 0);
    return width == 16 && word(row, 1) == low >> 63
        ? BigDecimal.valueOf(low, type.scale())
        : new BigDecimal(big(row, true), type.scale());
  }

  @Override
  void put(int row, Object value) {
    BigDecimal given = ExactNumber.decimal(value).orElseThrow(() -> mismatch(value));
    BigDecimal number;
    try {
      number = given.setScale(type.scale(), RoundingMode.UNNECESSARY);
    } catch (ArithmeticException e) {
      throw tooFine(value);
    }
    if (number.precision() > type.precision()) {
      BigDecimal most =
          new BigDecimal(
              BigInteger.TEN.pow(type.precision()).subtract(BigInteger.ONE), type.scale());
      throw outside(value, most.negate().toPlainString(), most.toPlainString());
    }
    if (number.precision() > LONG_DIGITS) {
      putBig(row, number.unscaledValue());
      return;
    }
    long unscaled = number.scaleByPowerOfTen(type.scale()).longValue();
    for (int i = 0; i < width / 8; i++) {
      putWord(row, i, i == 0 ? unscaled : unscaled >> 63);
    }
  }
}
