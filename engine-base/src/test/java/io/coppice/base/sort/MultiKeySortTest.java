package io.coppice.base.sort;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MultiKeySortTest {
  /** Arrays of positive numbers in lexicographic order. The word 0 ends an array. */
  private record ArrayKey(long[][] values, int wordLevels) implements MultiKeySort.Key {
    @Override
    public int compare(int row, int otherRow) {
      return Arrays.compare(values[row], values[otherRow]);
    }

    @Override
    public boolean hasWords(int level) {
      return level < wordLevels;
    }

    @Override
    public void words(int level, int[] rows, int from, int to, long[] words) {
      for (int i = from; i < to; i++) {
        words[i] = level < values[rows[i]].length ? values[rows[i]][level] : 0;
      }
    }

    @Override
    public boolean isLast(int level, long word) {
      return word == 0;
    }
  }

  @Test
  void theOrderIsThatOfAStableSortByAllKeys() {
    Random random = new Random(Seeds.seed());
    for (int round = 0; round < 300; round++) {
      int rows = random.nextInt(round % 10 == 0 ? 5000 : 200);
      MultiKeySort.Key[] keys = new MultiKeySort.Key[random.nextInt(4)];
      Comparator<Integer> byAll = Comparator.comparingInt(row -> 0);
      for (int key = 0; key < keys.length; key++) {
        long[] pool = random.longs(1 + random.nextInt(8), 1, 2L << random.nextInt(62)).toArray();
        long[][] values = new long[rows][];
        Arrays.setAll(
            values,
            row ->
                random.ints(random.nextInt(3), 0, pool.length).mapToLong(i -> pool[i]).toArray());
        keys[key] = new ArrayKey(values, random.nextInt(4));
        byAll = byAll.thenComparing(keys[key]::compare);
      }
      assertThat(MultiKeySort.permutation(keys, rows))
          .as("round %d", round)
          .isEqualTo(IntStream.range(0, rows).boxed().sorted(byAll).mapToInt(row -> row).toArray());
    }
  }
}
