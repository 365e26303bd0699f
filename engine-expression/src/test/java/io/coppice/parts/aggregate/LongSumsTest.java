package io.coppice.parts.aggregate;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.Results;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.junit.jupiter.api.Test;

class LongSumsTest {
  @Test
  void anAverageOfSmallValuesOutlastsATrillionRows() {
    int[] group = {0};
    LongSums all = LongSums.average(PlainType.UINT32);
    all.grow(1);
    all.takeKept(
        List.of(Results.of(new long[] {4_000_000_000L}, 1, PlainType.UINT32)),
        List.of(PlainType.UINT32),
        group,
        1);
    for (int doublings = 0; doublings < 40; doublings++) {
      LongSums twice = LongSums.average(PlainType.UINT32);
      twice.merge(all, group, 1);
      twice.merge(all, group, 1);
      all = twice;
    }
    try (BufferAllocator allocator = new RootAllocator();
        FieldVector average = all.finish("average", 1, allocator)) {
      assertThat(average.getObject(0)).isEqualTo(4e9);
    }
  }
}
