package io.coppice.parts.row;

import io.coppice.language.type.PlainType;
import java.lang.reflect.Type;
import java.math.BigInteger;

/** Integers of up to 64 bits. An unsigned one is read as the next wider Java type. */
final class IntegerValues extends WideIntegerValues {
  private final PlainType type;
  private final long leastLong;
  private final long mostLong;
  private final long mask;

  IntegerValues(PlainType type) {
    super(type);
    this.type = type;
    leastLong = least.longValue();
    mostLong = type == PlainType.UINT64 ? Long.MAX_VALUE : most.longValue();
    mask = type.signed() ? -1 : most.longValue();
  }

  @Override
  public Class<?> javaClass() {
    return switch (type) {
      case INT8 -> Byte.class;
      case INT16, UINT8 -> Short.class;
      case INT32, UINT16 -> Integer.class;
      case INT64, UINT32 -> Long.class;
      default -> BigInteger.class;
    };
  }

  @Override
  Object value(int row) {
    long bits = signed(row) & mask;
    return switch (type) {
      case INT8 -> (Object) (byte) bits;
      case INT16, UINT8 -> (Object) (short) bits;
      case INT32, UINT16 -> (Object) (int) bits;
      case INT64, UINT32 -> (Object) bits;
      default -> bits >= 0 ? BigInteger.valueOf(bits) : big(row, false);
    };
  }

  @Override
  long longValue(int row) {
    long bits = signed(row) & mask;
    if (bits < leastLong) {
      throw ExactNumber.doesNotFit(value(row), long.class);
    }
    return bits;
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    return boxed == Long.class ? (Object) longValue(row) : super.converted(row, boxed, wanted);
  }

  @Override
  void put(int row, Object value) {
    if (ExactNumber.fitsLong(value)) {
      putLong(row, ((Number) value).longValue());
    } else {
      super.put(row, value);
    }
  }

  @Override
  void putLong(int row, long value) {
    if (value < leastLong || value > mostLong) {
      throw outside(value, least, most);
    }
    putBits(row, value);
  }
}
