package io.coppice.base.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BloomFilterTest {
  @Test
  void passesAllOfItsKeysAndFewOthers() {
    for (long step : new long[] {2, 1000, 1L << 32}) {
      BloomFilter filter = new BloomFilter(8192);
      LongStream.range(0, 8192).forEach(i -> filter.add(i * step));

      assertThat(LongStream.range(0, 8192).allMatch(i -> filter.mayHave(i * step))).isTrue();
      assertThat(LongStream.range(0, 100_000).filter(i -> filter.mayHave(i * step + 1)).count())
          .isLessThan(200);
    }
    assertThat(BloomFilter.sizeBytes(8192)).isEqualTo(2 * 8192);
  }
}
