package io.coppice.merge.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.TableKeys;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.junit.jupiter.api.Test;

/** A window orders sorted slices, and does no harm to those of a part that is not sorted. */
class MergeWindowTest {
  private static final TableDefinition TABLE =
      TableDefinition.parse(
          "CREATE TABLE t (a Int64, b Int64) ENGINE = ReplacingMergeTree ORDER BY (a, b)",
          Profile.MODERN);

  private record Row(long a, long b, int source, int row) {}

  private static final Comparator<Row> BY_KEY =
      Comparator.comparingLong(Row::a).thenComparingLong(Row::b);

  @Test
  void sourcesKeepTheirOrderAndOnlyEqualKeysAreCalledTheSame() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    for (int round = 0; round < 200; round++) {
      boolean sorted = random.nextBoolean();
      long spread = random.nextBoolean() ? 1 : Long.MAX_VALUE / 9;
      List<List<Row>> sources = new ArrayList<>();
      for (int source = 0, count = 1 + random.nextInt(9); source < count; source++) {
        sources.add(rows(random, source, spread, sorted));
      }

      List<Row> merged = merge(sources);

      for (List<Row> source : sources) {
        assertThat(merged.stream().filter(row -> row.source == source.get(0).source).toList())
            .as("seed %d", seed)
            .isEqualTo(source);
      }
      if (sorted) {
        assertThat(merged)
            .as("seed %d", seed)
            .isSortedAccordingTo(BY_KEY.thenComparingInt(Row::source));
      }
    }
  }

  private static List<Row> rows(Random random, int source, long spread, boolean sorted) {
    List<Row> rows = new ArrayList<>();
    for (int i = 0, count = 1 + random.nextInt(300); i < count; i++) {
      rows.add(
          new Row(
              spread * (random.nextInt(19) - 9),
              spread * random.nextInt(9) + random.nextInt(2),
              source,
              0));
    }
    if (sorted) {
      rows.sort(BY_KEY);
    }
    return IntStream.range(0, rows.size())
        .mapToObj(i -> new Row(rows.get(i).a, rows.get(i).b, source, i))
        .toList();
  }

  private static List<Row> merge(List<List<Row>> sources) {
    Map<String, DataType> types = Map.of("a", PlainType.INT64, "b", PlainType.INT64);
    KeyOrder order =
        new KeyOrder(TABLE, new TableKeys(TABLE, ExpressionCompiler.of(types).forKeys()));
    List<Row> merged = new ArrayList<>();
    try (BufferAllocator allocator = new RootAllocator();
        MergeWindow window = new MergeWindow(order, sources.size())) {
      List<Chunk> chunks = new ArrayList<>();
      for (List<Row> rows : sources) {
        List<FieldVector> vectors =
            List.of(vector("a", rows, Row::a, allocator), vector("b", rows, Row::b, allocator));
        Chunk chunk =
            order.chunk(TABLE.storedColumns(), vectors, List.of(), allocator).orElseThrow();
        window.add(chunks.size(), chunk, 0, rows.size());
        chunks.add(chunk);
      }
      window.sort();
      for (int i = 0; i < window.size(); i++) {
        merged.add(sources.get(window.source(i)).get(window.row(i)));
        assertThat(window.sameKey(i))
            .isEqualTo(i > 0 && BY_KEY.compare(merged.get(i - 1), merged.get(i)) == 0);
      }
      chunks.forEach(Chunk::release);
    }
    return merged;
  }

  private static FieldVector vector(
      String name, List<Row> rows, ToLongFunction<Row> value, BufferAllocator allocator) {
    BigIntVector vector = new BigIntVector(name, allocator);
    rows.forEach(row -> vector.setSafe(row.row, value.applyAsLong(row)));
    vector.setValueCount(rows.size());
    return vector;
  }
}
