package io.coppice.merge.run;

import io.coppice.base.bytes.Heap;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Sums of whole numbers of 16 or 32 bytes, low eight bytes first. */
final class WideIntegerSums implements Sums {
  private final DataType type;
  private final int words;
  private long[] sums;

  WideIntegerSums(DataType type) {
    this.type = type;
    this.words = type.widthBytes() / 8;
    this.sums = new long[64 * words];
  }

  @Override
  public void grow(int groupCount) {
    if (groupCount * words > sums.length) {
      sums = Heap.copyOf(sums, Math.max(groupCount * words, 2 * sums.length));
    }
  }

  @Override
  public void add(Values values, int start, int count, int[] groups, int n) {
    Values.Bigs bigs = (Values.Bigs) values;
    for (int i = 0; i < count; i++) {
      int sum = groups[n + i] * words;
      long carry = 0;
      for (int word = 0; word < words; word++) {
        long left = sums[sum + word];
        long partial = left + bigs.word(start + i, word);
        long whole = partial + carry;
        carry =
            Long.compareUnsigned(partial, left) < 0 || Long.compareUnsigned(whole, partial) < 0
                ? 1
                : 0;
        sums[sum + word] = whole;
      }
    }
  }

  @Override
  public boolean isZero(int group) {
    long any = 0;
    for (int word = 0; word < words; word++) {
      any |= sums[group * words + word];
    }
    return any == 0;
  }

  @Override
  public Values results(int[] groups) {
    long[] low = Heap.longs(2 * groups.length);
    long beyond = 0;
    for (int i = 0; i < groups.length; i++) {
      int sum = groups[i] * words;
      low[2 * i] = sums[sum];
      low[2 * i + 1] = sums[sum + 1];
      for (int word = 2; word < words; word++) {
        beyond |= sums[sum + word] ^ (sums[sum + 1] >> 63);
      }
    }
    if (beyond == 0) {
      return Values.Bigs.wrapped(low, type, false);
    }
    BigInteger[] results = new BigInteger[groups.length];
    Arrays.setAll(results, i -> big(groups[i]));
    return new Values.Bigs(results, false, null);
  }

  private BigInteger big(int group) {
    ByteBuffer bytes = ByteBuffer.allocate(8 * words);
    for (int word = words - 1; word >= 0; word--) {
      bytes.putLong(sums[group * words + word]);
    }
    return type.isDecimal() || type.isSignedInteger()
        ? new BigInteger(bytes.array())
        : new BigInteger(1, bytes.array());
  }

  @Override
  public void forget(int groupCount) {
    int gone = groupCount * words;
    System.arraycopy(sums, gone, sums, 0, sums.length - gone);
    Arrays.fill(sums, sums.length - gone, sums.length, 0);
  }
}
