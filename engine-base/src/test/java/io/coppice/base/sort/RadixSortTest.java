package io.coppice.base.sort;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RadixSortTest {
  @Test
  void theOrderIsThatOfAStableSort() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    RadixSort sort = new RadixSort();
    for (int round = 0; round < 400; round++) {
      int size = 1 + random.nextInt(round % 10 == 0 ? 40_000 : 700);
      int width = round % 4 == 0 ? 31 + random.nextInt(3) : 1 + random.nextInt(64);
      long varying = (-1L >>> (64 - width)) << random.nextInt(65 - width);
      long fixed = random.nextLong();
      long[] pool =
          random.longs(1 + random.nextInt(size)).map(bits -> fixed ^ (bits & varying)).toArray();
      long[] values = random.ints(size + 5, 0, pool.length).mapToLong(i -> pool[i]).toArray();
      if (round % 7 == 0) {
        Arrays.sort(values);
      }
      int[] expected = IntStream.range(0, size + 5).toArray();
      int[] order = expected.clone();
      int[] range =
          IntStream.range(3, size + 3)
              .boxed()
              .sorted(Comparator.comparingLong(row -> values[row]))
              .mapToInt(row -> row)
              .toArray();
      System.arraycopy(range, 0, expected, 3, size);
      sort.sort(order, 3, size + 3, values);
      assertThat(order).as("round %d", round).isEqualTo(expected);

      long[] words = Arrays.copyOf(values, size + 3);
      int[] rows = IntStream.range(0, size + 5).toArray();
      sort.sortWords(words, 3, size + 3, rows, 0);
      assertThat(rows).as("round %d", round).isEqualTo(expected);
      assertThat(words)
          .as("round %d", round)
          .isEqualTo(Arrays.stream(expected, 0, size + 3).mapToLong(row -> values[row]).toArray());
    }
  }
}
