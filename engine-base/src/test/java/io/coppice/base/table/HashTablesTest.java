package io.coppice.base.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.IntHash;
import io.coppice.base.seed.Seeds;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares the tables with the JDK's. */
class HashTablesTest {
  private final Random random = new Random(Seeds.seed());

  /** Keys of any width, which may lie close together around an end of a layout's range. */
  private long[] keys(int count) {
    long[] bases = {0, 1 << 16, 1L << 32, Long.MAX_VALUE, random.nextLong()};
    long base = bases[random.nextInt(bases.length)] - (random.nextBoolean() ? 0 : 50);
    int shift = random.nextBoolean() ? 48 + random.nextInt(16) : random.nextInt(64);
    return random.longs(count).map(bits -> base + (bits >>> shift)).toArray();
  }

  private long[] neighbours(long[] keys) {
    return Arrays.stream(keys)
        .flatMap(key -> LongStream.of(key, key + 1, key - 1, key + (1L << 32), ~key, 0))
        .toArray();
  }

  @Test
  void longsAreNumberedAndFoundInEveryLayout() {
    for (int round = 0; round < 200; round++) {
      LongTable table = new LongTable();
      Map<Long, Integer> expected = new HashMap<>();
      long[] keys = {};
      for (int batch = random.nextInt(4); batch > 0; batch--) {
        keys = keys(random.nextInt(round % 50 == 0 ? 50_000 : 500));
        int[] numbers = new int[keys.length];
        table.number(keys, keys.length, 0, numbers, new int[keys.length]);
        assertThat(numbers)
            .isEqualTo(
                Arrays.stream(keys)
                    .mapToInt(key -> expected.computeIfAbsent(key, any -> expected.size()))
                    .toArray());
      }
      if (random.nextBoolean()) {
        table.finish();
      }
      long[] probes = neighbours(keys);
      int[] found = new int[probes.length];
      table.find(probes, probes.length, found);
      assertThat(found)
          .isEqualTo(
              Arrays.stream(probes).mapToInt(key -> expected.getOrDefault(key, -1)).toArray());
      assertThat(table.count()).isEqualTo(expected.size());
    }
  }

  @Test
  void aTableTakesMoreKeysThanItHadRoomFor() {
    LongTable table = LongTable.withRoomFor(random.nextInt(100));
    Map<Long, Integer> expected = new HashMap<>();
    for (int number = 0; number < 10_000; number++) {
      long key = IntHash.murmurFinalizer(random.nextInt(5000));
      assertThat(table.put(key, number)).isEqualTo(expected.getOrDefault(key, -1));
      expected.put(key, number);
    }
    expected.forEach((key, number) -> assertThat(table.find(key)).isEqualTo(number));
  }

  @Test
  void aSetOfLongsAnswersAlikeInEveryWay() {
    LongSet set = new LongSet();
    for (int round = 0; round < 200; round++) {
      long[] keys = keys(random.nextInt(500));
      set.clear(random.nextInt(500));
      set.addAll(keys, keys.length);
      Set<Long> expected = Arrays.stream(keys).boxed().collect(Collectors.toSet());
      assertThat(set.count()).isEqualTo(expected.size());
      long[] probes = neighbours(keys);
      boolean[] found = set.containsEach(probes, probes.length);
      LongSet.Bitmap bitmap = set.dense();
      for (int i = 0; i < probes.length; i++) {
        boolean member = expected.contains(probes[i]);
        assertThat(found[i]).isEqualTo(member);
        assertThat(set.contains(probes[i])).isEqualTo(member);
        if (bitmap != null) {
          assertThat(bitmap.bit(probes[i])).isEqualTo(member ? 1 : 0);
        }
      }
    }
  }

  @Test
  void aStringHasOneNumberInAnArrayAndInMemory() {
    BytesTable table = new BytesTable();
    Map<String, Integer> expected = new HashMap<>();
    ByteBuffer memory = ByteBuffer.allocateDirect(32);
    long address = Memory.address(memory);
    for (int i = 0; i < 30_000; i++) {
      int size = random.nextInt(30);
      byte[] key = new byte[1 + size + random.nextInt(9)];
      key[random.nextInt(key.length)] = (byte) (random.nextInt(9) - 4);
      memory.put(0, key, 1, size);
      String name = HexFormat.of().formatHex(key, 1, 1 + size);
      int known = expected.getOrDefault(name, -1);
      assertThat(table.find(key, 1, 1 + size)).isEqualTo(known);
      assertThat(table.find(address, size)).isEqualTo(known);
      int number =
          random.nextBoolean() ? table.number(key, 1, 1 + size) : table.number(address, size);
      assertThat(number).isEqualTo(expected.computeIfAbsent(name, any -> expected.size()));
      assertThat(
              HexFormat.of()
                  .formatHex(table.bytes(), table.offset(number), table.offset(number + 1)))
          .isEqualTo(name);
      if (random.nextInt(10_000) == 0) {
        table.clear();
        expected.clear();
      }
    }
  }
}
