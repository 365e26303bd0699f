package io.coppice.base.sort;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MergeSortTest {
  @Test
  void aRangeIsSortedAndEqualRowsKeepTheirOrder() {
    Random random = new Random(Seeds.seed());
    for (int size = 0; size < 200; size++) {
      int[] values = random.ints(size + 5, 0, 1 + random.nextInt(size + 1)).toArray();
      int[] order = IntStream.range(0, values.length).toArray();
      int[] expected = order.clone();
      int[] range =
          IntStream.range(3, size + 3)
              .boxed()
              .sorted(Comparator.comparingInt(row -> values[row]))
              .mapToInt(row -> row)
              .toArray();
      System.arraycopy(range, 0, expected, 3, size);
      new MergeSort((a, b) -> Integer.compare(values[a], values[b])).sort(order, 3, size + 3);
      assertThat(order).as("size %d", size).isEqualTo(expected);
    }
  }
}
