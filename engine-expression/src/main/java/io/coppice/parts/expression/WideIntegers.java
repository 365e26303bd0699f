package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import java.math.BigInteger;
import java.nio.ByteBuffer;

/** Integers of 128 bits with a sign, each as a low and a high word. Stateless. */
final class WideIntegers {
  private WideIntegers() {}

  /** The words of numbers, or null if one needs more. A missing number, under NULL, is 0. */
  static long[] words(BigInteger[] values) {
    for (BigInteger value : values) {
      if (value != null && value.bitLength() > 127) {
        return null;
      }
    }
    long[] words = allocate(values.length);
    for (int i = 0; i < values.length; i++) {
      BigInteger value = values[i] == null ? BigInteger.ZERO : values[i];
      words[2 * i] = value.longValue();
      words[2 * i + 1] =
          value.bitLength() < 64 ? words[2 * i] >> 63 : value.shiftRight(64).longValue();
    }
    return words;
  }

  static long[] allocate(int count) {
    return Heap.longs(ValueSizes.elementCount(2L * count));
  }

  static BigInteger[] objects(long[] words) {
    BigInteger[] values = ValueSizes.bigs(words.length / 2);
    for (int i = 0; i < values.length; i++) {
      values[i] = object(words[2 * i], words[2 * i + 1]);
    }
    return values;
  }

  static BigInteger object(long low, long high) {
    return high == low >> 63
        ? BigInteger.valueOf(low)
        : new BigInteger(ByteBuffer.allocate(16).putLong(high).putLong(low).array());
  }
}
