package io.coppice.parts.aggregate.quantile;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RankSelectionTest {
  @Test
  void aRankHasTheValueThatSortingPutsThere() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    RankSelection selection = new RankSelection();
    for (int round = 0; round < 300; round++) {
      long[] values = new long[1 + random.nextInt(1 << random.nextInt(14))];
      int shift = random.nextInt(64);
      boolean skewed = random.nextBoolean();
      Arrays.setAll(values, i -> random.nextLong() >> (skewed ? random.nextInt(64) : shift));
      LongSegment last = null;
      for (int from = 0; from < values.length; from += last.size()) {
        int size = 1 + random.nextInt(values.length - from);
        last = new LongSegment(values, from, from + size, last);
      }
      assertThat(selection.among(last)).isEqualTo(values.length);
      Arrays.sort(values);
      for (int rank : new int[] {0, random.nextInt(values.length), values.length - 1}) {
        assertThat(selection.at(rank)).isEqualTo(values[rank]);
      }
    }
  }
}
