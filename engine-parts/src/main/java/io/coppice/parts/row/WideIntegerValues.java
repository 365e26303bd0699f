package io.coppice.parts.row;

import io.coppice.language.type.PlainType;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Integers of any width, as BigInteger. */
class WideIntegerValues extends FixedWidthValues {
  final BigInteger least;
  final BigInteger most;

  WideIntegerValues(PlainType type) {
    super(type.widthBytes());
    BigInteger limit = BigInteger.ONE.shiftLeft(8 * width - (type.signed() ? 1 : 0));
    least = type.signed() ? limit.negate() : BigInteger.ZERO;
    most = limit.subtract(BigInteger.ONE);
  }

  @Override
  public Class<?> javaClass() {
    return BigInteger.class;
  }

  @Override
  Object value(int row) {
    return big(row, least.signum() < 0);
  }

  @Override
  void put(int row, Object value) {
    BigDecimal number = ExactNumber.decimal(value).orElseThrow(() -> mismatch(value));
    BigInteger whole = ExactNumber.whole(number).orElseThrow(() -> tooFine(value));
    if (whole.compareTo(least) < 0 || whole.compareTo(most) > 0) {
      throw outside(value, least, most);
    }
    putBig(row, whole);
  }
}
