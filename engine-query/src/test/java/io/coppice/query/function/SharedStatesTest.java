package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Functions that share their states give what each gives alone, and take the memory of one. */
class SharedStatesTest {
  /** {@code $} stands for a column, and {@code #} for a combinator with its further argument. */
  private static final List<String> CALLS =
      List.of(
          "count#()",
          "count#($)",
          "sum#($)",
          "avg#($)",
          "sumCount#($)",
          "varPop#(toFloat64($))",
          "stddevSamp#(toFloat64($))",
          "corr#(z, toFloat64($))",
          "covarPop#(z, toFloat64($))",
          "quantile#(0.2)($)",
          "quantileExact#(0.9)($)",
          "quantilesExactLow#(0.1, 0.5)($)",
          "median#($)",
          "quantileExactWeighted#(0.3)($, c)",
          "quantilesExactWeighted#(0.5, 1)($, c)",
          "quantileTiming#(0.3)(toFloat64($))",
          "quantileTiming#(0.8)(toFloat64($))",
          "quantileTiming#(0.8)(c)",
          "quantileTimingWeighted#(0.8)(id, c)",
          "quantileBFloat16#(0.3)(toFloat64($))",
          "quantileBFloat16#(0.7)(toFloat64($))",
          "quantileTDigest#(0.7)(toFloat64($))",
          "quantileTDigest#(0.2)(toFloat64($))",
          "quantileDD#(0.01, 0.7)(toFloat64($))",
          "quantileDD#(0.2, 0.7)(toFloat64($))",
          "windowFunnel#(2)(id, c = 0, $ > 5)",
          "windowFunnel#(90)(id, c = 0, $ > 5)",
          "windowFunnel#(90, 'strict_order')(id, c = 0, $ > 5)",
          "sequenceCount#('(?1)(?2)')(id, c = 0, $ > 5)",
          "sequenceMatch#('(?2)(?1)')(id, c = 0, $ > 5)",
          "sumOrNull#($)",
          "hex(sumState#($))");

  private static final List<String> CLAUSES =
      List.of(
          "",
          "WHERE id > 1e9",
          "GROUP BY c ORDER BY c",
          "GROUP BY intDiv(id, 3) ORDER BY intDiv(id, 3)",
          "GROUP BY ROLLUP(c + 1, id % 5 + 1) ORDER BY c + 1, id % 5 + 1",
          "GROUP BY id % 40 WITH TOTALS ORDER BY id % 40");

  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  @Test
  @Tag("extended")
  void eachFunctionGivesWhatItGivesAlone() throws IOException {
    Random random = new Random(Seeds.seed());
    sql(
        "CREATE TABLE t (id UInt32, c UInt8, i Int16, f Float64, d Decimal(9, 2), z Nullable(Int8))"
            + " ENGINE = MergeTree ORDER BY id");
    sql(
        "INSERT INTO t SELECT number, h %% 3, toInt8(h), if(h %% 3 = 2, nan, toInt8(h) / 4), toInt8(h), if(h %% 7 < 3 OR h %% 3 = 1, NULL, h %% 11) FROM (SELECT number, intHash64(number + %s) AS h FROM numbers(900))"
            .formatted(random.nextInt(1000)));
    for (int round = 0; round < Seeds.count(12); round++) {
      try (SmallThresholds small = SmallThresholds.drawIfOdd(Seeds.seed() + round / 4)) {
        String column = List.of("i", "f", "d", "z").get(round % 4);
        List<String> calls = new ArrayList<>();
        for (String call : CALLS) {
          String plain = call.replace("$", column);
          if (random.nextInt(4) > 0) {
            calls.add(plain.replace("#", ""));
          }
          if (!call.startsWith("hex") && random.nextInt(4) > 0) {
            calls.add(plain.replace("#", "If").replaceFirst("\\)$", ", c)").replace("(, ", "("));
          }
        }
        Collections.shuffle(calls, random);
        String rest = " FROM t " + CLAUSES.get(random.nextInt(CLAUSES.size()));
        List<String[]> together =
            sql("SELECT " + String.join(", ", calls) + rest)
                .lines()
                .map(line -> line.split("\t", -1))
                .toList();
        for (int i = 0; i < calls.size(); i++) {
          int place = i;
          assertThat(together.stream().map(row -> row.length == 1 ? row[0] : row[place]))
              .as("%s among %s%s", calls.get(i), calls, rest)
              .containsExactlyElementsOf(sql("SELECT " + calls.get(i) + rest).lines().toList());
        }
      }
    }
  }

  @Test
  void manyQuantilesOfOneColumnFitWhereThoseOfManyColumnsDoNot() throws IOException {
    String query =
        "SELECT %s FROM numbers(1000000) SETTINGS max_memory_usage = 40000000, max_threads = 1";
    assertThat(sql(query.formatted(eight("quantileExact(0.%s)(number)"))))
        .startsWith("100000\t200000\t300000");
    assertThatThrownBy(() -> sql(query.formatted(eight("quantileExact(number + %s)"))))
        .hasMessageContaining("memory");
  }

  private static String eight(String call) {
    return IntStream.rangeClosed(1, 8).mapToObj(call::formatted).collect(Collectors.joining(", "));
  }
}
