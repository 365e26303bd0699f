package io.coppice.parts.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.BigIntVector;
import org.junit.jupiter.api.Test;

class SortOrderTest {
  @Test
  void keysOfAnyRangesAreOrderedAsByAStableComparisonSort() {
    Random random = new Random(Seeds.seed());
    try (BufferAllocator allocator = new RootAllocator()) {
      for (int round = 0; round < 150; round++) {
        int rows = 1 + random.nextInt(3000);
        List<SortOrder.Key> keys = new ArrayList<>();
        for (int count = 1 + random.nextInt(4); count > 0; count--) {
          BigIntVector vector =
              (BigIntVector) ArrowMapping.field("k", PlainType.INT64).createVector(allocator);
          long[] values = values(random, rows);
          for (int row = 0; row < rows; row++) {
            vector.setSafe(row, values[row]);
          }
          vector.setValueCount(rows);
          keys.add(new SortOrder.Key(vector, PlainType.INT64, random.nextInt(4) == 0));
        }
        assertSortedAndClose(keys, rows, round);
      }
    }
  }

  @Test
  void stringsWithLongCommonPrefixesAreOrderedAsByAStableComparisonSort() {
    Random random = new Random(Seeds.seed());
    DataType type = new NullableType(PlainType.STRING);
    try (BufferAllocator allocator = new RootAllocator()) {
      for (int round = 0; round < 100; round++) {
        int rows = 1 + random.nextInt(1500);
        List<SortOrder.Key> keys = new ArrayList<>();
        for (int count = 1 + random.nextInt(3); count > 0; count--) {
          BaseVariableWidthVector vector =
              (BaseVariableWidthVector) ArrowMapping.field("k", type).createVector(allocator);
          byte[][] pool = new byte[1 + random.nextInt(30)][];
          for (int i = 0; i < pool.length; i++) {
            pool[i] = new byte[random.nextInt(random.nextBoolean() ? 20 : 300)];
            if (pool[i].length > 0) {
              pool[i][random.nextInt(pool[i].length)] = (byte) (random.nextInt(3) - 1);
            }
          }
          for (int row = 0; row < rows; row++) {
            vector.setSafe(row, pool[random.nextInt(pool.length)]);
            if (round % 2 == 0 && random.nextInt(8) == 0) {
              vector.setNull(row);
            }
          }
          vector.setValueCount(rows);
          keys.add(new SortOrder.Key(vector, type, random.nextBoolean()));
        }
        assertSortedAndClose(keys, rows, round);
      }
    }
  }

  private static void assertSortedAndClose(List<SortOrder.Key> keys, int rows, int round) {
    int[] all = IntStream.range(0, rows).toArray();
    int[] expected =
        Arrays.stream(all)
            .boxed()
            .sorted((a, b) -> SortOrder.compareRows(keys, a, b))
            .mapToInt(row -> row)
            .toArray();
    int[] found = SortOrder.permutation(keys, rows).orElse(all);
    keys.forEach(key -> key.vector().close());
    assertThat(found).as("round %d", round).isEqualTo(expected);
  }

  /** Clusters of values, perhaps around the ends of the type, perhaps in order already. */
  private static long[] values(Random random, int rows) {
    long[] centers = {0, Long.MAX_VALUE, random.nextLong()};
    long center = centers[random.nextInt(centers.length)];
    int spread = random.nextBoolean() ? 50 + random.nextInt(14) : random.nextInt(64);
    long[] pool =
        random.longs(1 + random.nextInt(40)).map(bits -> center + (bits >> spread)).toArray();
    int noise = 1 << random.nextInt(3) * 5;
    long[] values = new long[rows];
    Arrays.setAll(values, row -> pool[random.nextInt(pool.length)] + random.nextInt(noise));
    if (random.nextInt(4) == 0) {
      Arrays.sort(values);
    }
    return values;
  }
}
