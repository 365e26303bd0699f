package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.seed.Seeds;
import io.coppice.parts.aggregate.KeyHashes;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.junit.jupiter.api.Test;

class JoinIndexTest {
  private static final int BUILD_ROWS = 300;
  private static final int ROWS = 600;

  @Test
  void unequalKeysWithOneHashHaveTheirOwnChains() throws IOException {
    try (BufferAllocator allocator = new RootAllocator();
        BigIntVector a = new BigIntVector("a", allocator);
        BigIntVector b = new BigIntVector("b", allocator)) {
      Random random = new Random(Seeds.seed());
      for (int row = 0; row < ROWS; row++) {
        a.setSafe(row, random.nextInt(row < BUILD_ROWS ? 40 : 60));
      }
      a.setValueCount(ROWS);
      // The second key cancels the hash of the first.
      long[] hashes = new KeyHashes().of(List.of(a), 0, ROWS);
      for (int row = 0; row < ROWS; row++) {
        b.setSafe(row, hashes[row]);
      }
      b.setValueCount(ROWS);
      assertThat(Arrays.stream(new KeyHashes().of(List.of(a, b), 0, ROWS), 0, ROWS).distinct())
          .hasSize(1);

      JoinKeys keys = new JoinKeys(List.of(a, b), List.of(false, false), List.of());
      JoinIndex index = new JoinIndex(keys, BUILD_ROWS, Workers.NONE, Cancellation.current());
      int[] first = new int[ROWS];
      index.find(keys, ROWS, first, Workers.NONE);
      for (int row = 0; row < ROWS; row++) {
        long key = a.get(row);
        assertThat(IntStream.iterate(first[row], at -> at != JoinIndex.NONE, index::next).toArray())
            .isEqualTo(IntStream.range(0, BUILD_ROWS).filter(at -> a.get(at) == key).toArray());
      }
    }
  }
}
