package io.coppice.parts.aggregate.values;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LongArenaTest {
  private final LongArena arena = new LongArena();

  @Test
  void listsKeepTheirValuesWhileOthersMove() {
    Random random = new Random(Seeds.seed());
    long[][] expected = new long[300][0];
    for (int step = 0; step < 6000; step++) {
      int groups = 1 + step / 20;
      arena.grow(groups);
      int group = random.nextInt(groups);
      int count = random.nextInt(step % 50 == 0 ? 1500 : 12);
      if (step % 17 == 0) {
        expected[group] = new long[count];
        arena.reset(group, count);
      } else if (step % 23 == 0) {
        expected[group] = new long[0];
        arena.release(group);
      } else if (step % 19 == 0) {
        expected[group] = Arrays.copyOf(expected[group], expected[group].length / 2);
        arena.truncate(group, expected[group].length);
      } else {
        long[] more = random.longs(count).toArray();
        expected[group] =
            LongStream.concat(Arrays.stream(expected[group]), Arrays.stream(more)).toArray();
        arena.addAll(group, more, 0, count);
      }
    }
    for (int group = 0; group < expected.length; group++) {
      assertThat(Arrays.copyOfRange(arena.array(group), arena.start(group), arena.end(group)))
          .as("group %d", group)
          .isEqualTo(expected[group]);
    }
  }

  @Test
  void clearingKeepsRoomOnlyWhileItIsUsed() {
    arena.grow(2);
    arena.reset(0, 100_000);
    long bytes = arena.heapBytes();
    assertThat(arena.clear()).isTrue();
    assertThat(arena.size(0)).isZero();
    arena.add(0, 7);
    assertThat(arena.heapBytes()).isEqualTo(bytes);
    assertThat(arena.clear()).isFalse();
    assertThat(arena.size(0)).isOne();
  }

  @Test
  void memoryIsCountedAndSlicesAreUsedAgain() {
    arena.grow(2000);
    long bytes = 0;
    for (int group = 0; group < 2000; group++) {
      for (int i = 0; i < (group == 7 ? 4096 : 64); i++, bytes += Long.BYTES) {
        arena.add(group, i);
      }
    }
    assertThat(arena.heapBytes()).isBetween(bytes, bytes + bytes / 4);
  }
}
