package io.coppice.parts.aggregate;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.expression.keys.GroupTable;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.junit.jupiter.api.Test;

/** Keys keep their numbers when the table changes its layout. */
class GroupsTest {
  private static final int ROWS = 100;

  private static BigIntVector vector(BufferAllocator allocator, long... values) {
    BigIntVector vector =
        (BigIntVector) ArrowMapping.field("x", PlainType.INT64).createVector(allocator);
    for (int i = 0; i < values.length; i++) {
      vector.setSafe(i, values[i]);
    }
    vector.setValueCount(values.length);
    return vector;
  }

  private static int[] number(Groups groups, FieldVector... keys) {
    int rows = keys[0].getValueCount();
    return Arrays.copyOf(groups.of(List.of(keys), rows), rows);
  }

  @Test
  void keysGetWiderFromBatchToBatch() {
    try (BufferAllocator allocator = new RootAllocator();
        Groups groups = new Groups(List.of(PlainType.INT64), allocator);
        BigIntVector small = vector(allocator, 65_535, 0, 65_535);
        BigIntVector narrow = vector(allocator, 0, 65_536, 0xFFFFFFFFL, 65_535);
        BigIntVector wide = vector(allocator, -1, 0xFFFFFFFFL, 1L << 32, 0, 65_535)) {
      assertThat(number(groups, small)).containsExactly(0, 1, 0);
      assertThat(number(groups, narrow)).containsExactly(1, 2, 3, 0);
      assertThat(number(groups, wide)).containsExactly(4, 3, 5, 1, 0);
      groups.clear();
      assertThat(number(groups, narrow)).containsExactly(0, 1, 2, 3);
    }
  }

  @Test
  void keysThatAllWantOneSlotAreSpreadAnew() {
    long inverse = 0xF1DE83E19937733DL; // of the table's first multiplier
    assertThat(inverse * 0x9E3779B97F4A7C15L).isOne();
    int count = 500_000; // without another multiplier this would take minutes
    long[] keys = LongStream.range(0, 2L * count).map(i -> i % count * inverse).toArray();
    try (BufferAllocator allocator = new RootAllocator();
        Groups groups = new Groups(List.of(PlainType.INT64), allocator);
        BigIntVector vector = vector(allocator, keys)) {
      int[] expected = IntStream.range(0, 2 * count).map(i -> i % count).toArray();
      assertThat(Arrays.mismatch(number(groups, vector), expected)).isEqualTo(-1);
    }
  }

  @Test
  void keysThatShareAHashAreToldApart() {
    try (BufferAllocator allocator = new RootAllocator();
        Groups groups = new Groups(List.of(PlainType.INT64, PlainType.INT64), allocator);
        BigIntVector before = vector(allocator, 9, 1);
        BigIntVector first = vector(allocator, 5, 1, 2, 1, 2, 9)) {
      long[] ofFirst = new KeyHashes().of(List.of(first), 0, 6);
      long twin = ofFirst[1] ^ ofFirst[2] ^ 1;
      try (BigIntVector second = vector(allocator, 5, 1, twin, 1, twin, 9)) {
        long[] ofBoth = new KeyHashes().of(List.of(first, second), 0, 6);
        assertThat(ofBoth[1]).isEqualTo(ofBoth[2]);
        assertThat(number(groups, before, before)).containsExactly(0, 1);
        assertThat(number(groups, first, second)).containsExactly(2, 1, 3, 1, 3, 0);
        assertThat(groups.keys().get(0).toString()).isEqualTo("[9, 1, 5, 2]");
      }
    }
  }

  @Test
  void boundsWidenFromBatchToBatchUntilTheKeysDoNotFit() {
    Random random = new Random(Seeds.seed());
    DataType type = new DataType.NullableType(PlainType.INT64);
    for (int round = 0; round < 40; round++) {
      int keyCount = 1 + random.nextInt(4);
      long[] centres =
          random
              .longs(keyCount)
              .map(any -> any % 2 == 0 ? any : Long.MAX_VALUE - any % 99)
              .toArray();
      GroupTable table = new GroupTable(Collections.nCopies(keyCount, type));
      Map<List<Long>, Integer> expected = new HashMap<>();
      for (int bits = 0; bits < Long.SIZE; bits += random.nextInt(4)) {
        List<Values.Longs> keys = new ArrayList<>();
        for (long centre : centres) {
          keys.add(around(centre, bits, random));
        }
        List<BatchColumn> columns =
            keys.stream()
                .map(key -> BatchColumn.of(key, type, key.size(), BatchMemory.ofVectors()))
                .toList();
        int[] found = table.of(columns, ROWS);
        int[] wanted = new int[ROWS];
        Arrays.setAll(
            wanted,
            row ->
                expected.computeIfAbsent(
                    keys.stream().map(key -> key.isNull(row) ? null : (Long) key.get(row)).toList(),
                    any -> expected.size()));
        assertThat(Arrays.copyOf(found, ROWS)).isEqualTo(wanted);
      }
    }
  }

  /** Numbers at a few distances below so many bits from a centre. Any number lies under NULL. */
  private static Values.Longs around(long centre, int bits, Random random) {
    long[] numbers = new long[ROWS];
    boolean[] nulls = new boolean[ROWS];
    for (int row = 0; row < ROWS; row++) {
      nulls[row] = random.nextInt(9) == 0;
      numbers[row] =
          nulls[row]
              ? random.nextLong()
              : centre + ((random.nextInt(5) - 2L) << random.nextInt(bits + 1));
    }
    return new Values.Longs(numbers, false, nulls);
  }
}
