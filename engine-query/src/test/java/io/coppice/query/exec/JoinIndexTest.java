package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.keys.RowHashes;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.write.Workers;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class JoinIndexTest {
  private static final int BUILD_ROWS = 300;
  private static final int ROWS = 600;

  @Test
  void unequalKeysWithOneHashHaveTheirOwnChains() throws IOException {
    try (BatchMemory memory = BatchMemory.ofVectors()) {
      Random random = new Random(Seeds.seed());
      long[] a = new long[ROWS];
      Arrays.setAll(a, row -> random.nextInt(row < BUILD_ROWS ? 40 : 60));
      // The second key cancels the hash of the first.
      long[] b = Arrays.copyOf(hashes(a), ROWS);
      assertThat(Arrays.stream(hashes(a, b), 0, ROWS).distinct()).hasSize(1);

      List<DataType> types = List.of(PlainType.INT64, PlainType.INT64);
      List<BatchColumn> columns =
          Stream.of(a, b)
              .map(key -> BatchColumn.of(new Values.Longs(key), PlainType.INT64, ROWS, memory))
              .toList();
      JoinKeys keys = new JoinKeys(columns, types, List.of(false, false), null);
      JoinIndex index = new JoinIndex(keys, BUILD_ROWS, Workers.NONE, Cancellation.current());
      int[] first = new int[ROWS];
      index.find(keys, ROWS, first, Workers.NONE);
      for (int row = 0; row < ROWS; row++) {
        long key = a[row];
        assertThat(IntStream.iterate(first[row], at -> at != JoinIndex.NONE, index::next).toArray())
            .isEqualTo(IntStream.range(0, BUILD_ROWS).filter(at -> a[at] == key).toArray());
      }
    }
  }

  private static long[] hashes(long[]... keys) {
    return new RowHashes()
        .of(
            Stream.of(keys).map(key -> new IndexedValues(new Values.Longs(key), null)).toList(),
            0,
            ROWS);
  }
}
