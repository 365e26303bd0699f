package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bitmaps of every form give what the arrays of their integers give. */
@Tag("extended")
class BitmapFunctionsTest {
  private static final String QUERY =
      """
      WITH arrayMap(i -> %1$s, arrayMap(j -> cityHash64(j, %3$s), range(number %% 7 * %2$s))) AS x,
        arrayMap(i -> %1$s, arrayMap(j -> cityHash64(j + number %% 2 * 9, %3$s), range(%4$s * %2$s))) AS y,
        bitmapBuild(x) AS a, bitmapBuild(y) AS b,
        arrayUniq(x) AS xs, arrayUniq(y) AS ys, arrayUniq(arrayConcat(x, y)) AS either
      SELECT DISTINCT bitmapCardinality(a) = xs,
        arraySort(bitmapToArray(a)) = arraySort(arrayDistinct(x)),
        empty(x) OR bitmapMin(a) = arrayMin(x), bitmapMax(a) = arrayMax(x),
        bitmapMax(bitmapXor(a, a)) = 0, bitmapMin(bitmapXor(a, a)) >= 4294967295,
        bitmapContains(a, y[2]) = has(x, y[2]),
        bitmapAndCardinality(a, b) = xs + ys - either, bitmapOrCardinality(a, b) = either,
        bitmapXorCardinality(a, b) = 2 * either - xs - ys,
        bitmapAndnotCardinality(a, b) = either - ys,
        bitmapCardinality(bitmapAnd(a, b)) = xs + ys - either,
        bitmapCardinality(bitmapOr(a, b)) = either,
        bitmapCardinality(bitmapAndnot(a, b)) = either - ys,
        bitmapHasAny(a, b) = (xs + ys > either), bitmapHasAll(a, b) = (xs = either)
      FROM numbers(35)""";

  @Test
  void listsAndRoaringBitmapsAgreeWithArrays() throws IOException {
    long seed = Seeds.seed();
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      for (String number :
          List.of("toUInt32(i % 9000)", "toUInt32(i)", "bitShiftLeft(i % 3, 62) + i % 20000")) {
        for (int step : List.of(11, 1500)) {
          String query = QUERY.formatted(number, step, seed, "number % 5");
          // The second bitmap is also tried as a constant.
          for (String sql :
              List.of(query, query.replace("number % 2", "1").replace("number % 5", "4"))) {
            assertThat(Texts.tsv(new Session(engine), engine.allocator(), sql))
                .as(sql)
                .matches("1(\t1)*\\s*");
          }
        }
      }
    }
  }
}
