package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The functions that collect values or events agree with array functions over {@code groupArray},
 * in few groups and in many, and where states are merged.
 */
class CollectingAggregatesTest {
  private static final long SEED = Seeds.seed();

  /** {@code $} stands for a hash of the row. */
  private static final List<String> VALUES =
      List.of(
          "toInt8($)",
          "if(id % 50 = 0, 18446744073709551615, $)",
          "if(id % 3 = 0, -9223372036854775808, toInt64($))",
          "-toInt32(id)",
          "toDecimal32(toInt16($), 2)",
          "toBool($ % 2)",
          "if(id % 9 = 0, nan, toFloat32(toInt8($) / 4))",
          "if(id % 4 = 0, NULL, toDate($ % 99))",
          "concat(repeat('é', $ % 6), repeat('\\0', id % 2), toString($ % 30))",
          "toLowCardinality(repeat('a', $ % 11))",
          "toFixedString(toString($ % 300), 3)",
          "toInt128(toInt8($))",
          "($ % 5, toString($ % 70))",
          "[if($ % 3 = 0, NULL, $ % 4), $ % 5]");

  private static final List<String> KEYS = List.of("0", "g % 3", "g % 700", "intDiv(id, 3)");

  private static Engine engine;

  @BeforeAll
  static void load() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
    sql("CREATE TABLE t (id UInt32, g UInt32, h UInt64) ENGINE = MergeTree ORDER BY id");
    sql(
        "INSERT INTO t SELECT number, intHash32(number), cityHash64(number, %s) FROM numbers(6000)"
            .formatted(SEED));
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  private static String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  /** Compares pairs of expressions over {@code v}, in groups of all sizes and in their totals. */
  private static void agree(String value, String... pairs) throws IOException {
    List<String> columns = new ArrayList<>();
    for (int i = 0; i < pairs.length; i += 2) {
      columns.add("toString(tuple(%s)) = toString(tuple(%s))".formatted(pairs[i], pairs[i + 1]));
    }
    for (String key : KEYS) {
      // ROLLUP merges the states of the finer groups.
      String query =
          "WITH %s AS v SELECT DISTINCT %s FROM t%s"
              .formatted(
                  value.replace("$", "h"),
                  String.join(", ", columns),
                  key.equals("0") ? "" : " GROUP BY ROLLUP(" + key + ", intDiv(id, 2500))");
      assertThat(sql(query)).as(query).matches("1(\t1)*\\s*");
    }
  }

  @Test
  @Tag("extended")
  void valuesOfEveryKindAreKeptAsArraysKeepThem() throws IOException {
    for (String value : VALUES) {
      String first = "arraySlice(arraySort(groupArray(v)), 1, %s)";
      String last = "arrayReverse(arraySlice(arrayReverse(groupArray(v)), 1, %s))";
      agree(
          value,
          "groupArraySorted(1)(v)",
          first.formatted(1),
          "groupArraySorted(4)(v)",
          first.formatted(4),
          "groupArraySorted(900)(v)",
          first.formatted(900),
          "groupArrayLast(2)(v)",
          last.formatted(2),
          "groupArrayLast(700)(v)",
          last.formatted(700),
          "arraySort(topK(6000)(v))",
          "arraySort(groupUniqArray(v))",
          "arraySum(arrayMap(e -> e.2, approx_top_k(6000)(v)))",
          "count(v)",
          "round(entropy(v), 9)",
          "round(entropyIf(toString(v), toString(v) != 'nan'), 9)");
    }
  }

  @Test
  void aMajorityAndASingleValueAreFound() throws IOException {
    for (String of : List.of("toInt16(%s)", "toString(%s)", "repeat('abc', %s)")) {
      agree(
          of.formatted("if($ % 5 = 0, $ % 7, 3)"),
          "2 * countIf(v = %s) <= count() OR anyHeavy(v) = %1$s".formatted(of.formatted(3)),
          "1",
          "singleValueOrNull(v)",
          "if(uniqExact(v) = 1, any(v), NULL)");
    }
  }

  @Test
  @Tag("extended")
  void mergedStatesGiveWhatAllRowsGive() throws IOException {
    List<String> pairs = new ArrayList<>();
    for (String call :
        List.of(
            "windowFunnel(9); v; h % 2 = 0; h % 3 = 0; h % 5 = 0",
            "windowFunnel(300, 'strict_order'); v; h % 3 = 0; h % 3 = 1; h % 7 = 2",
            "sequenceCount('(?1)(?t<4)(?2)'); v; h % 2 = 0; h % 3 = 0",
            "retention; h % 2 = 0; h % 3 = 0; h % 5000 = 0",
            "quantilesExactLow(0, 0.5, 1); v",
            "quantilesExactWeighted(0, 0.3, 1); v; h % 4",
            "quantilesTiming(0, 0.3, 1); v % 40000",
            "quantilesBFloat16Weighted(0, 0.3, 1); v; h % 4",
            "quantilesBFloat16(0, 0.3, 1); v",
            "groupArrayMovingSum(3); v",
            "groupConcat('-', 1000); toString(v)",
            "avgWeighted; v % 1000; h % 4")) {
      List<String> words = List.of(call.split("; ", -1));
      List<String> arguments = words.subList(1, words.size());
      pairs.add(words.get(0) + "(" + String.join(", ", arguments) + ")");
      pairs.add(
          "arrayReduce('%s', groupArray(%s))"
              .formatted(
                  words.get(0).replace("'", "''"), String.join("), groupArray(", arguments)));
    }
    for (String time : List.of("toUInt16(id + $ % 97)", "bitShiftLeft($ % 2, 63) + $ % 9973")) {
      agree(time, pairs.toArray(String[]::new));
    }
  }

  @Test
  @Tag("extended")
  void estimatesOfDistinctValuesAreThoseOfTheirStates() throws IOException {
    List<String> pairs = new ArrayList<>();
    for (String function :
        List.of("uniq%s", "uniqHLL12%s", "uniqCombined%s", "uniqCombined64%s(16)")) {
      pairs.add(function.formatted("") + "(v)");
      pairs.add("finalizeAggregation(" + function.formatted("State") + "(v))");
    }
    for (String value :
        List.of("$ % 17", "$ % 300", "toString($ % (1 + id % 3 * 400))", "($ % 1500, 1)")) {
      agree(value, pairs.toArray(String[]::new));
    }
  }

  @Test
  void frequentValuesOutlastManyRareOnes() throws IOException {
    for (String of : List.of("%s", "concat('a long prefix ', toString(%s))")) {
      String value = of.formatted("if(number % 50 < 5, intDiv(number % 50, 3), number + 9)");
      assertThat(
              sql(
                  "SELECT DISTINCT topK(2)(%s) = [%s, %s] FROM numbers(40000) GROUP BY intDiv(number, 15000)"
                      .formatted(value, of.formatted(0), of.formatted(1))))
          .isEqualToIgnoringWhitespace("1");
    }
  }

  @Test
  void weightsOfManyValuesAddUp() throws IOException {
    assertThat(
            sql(
                "SELECT quantilesExactWeighted(0, 0.5, 1)(number % 90000, 2), round(exp2(entropy(number % 90000))) FROM numbers(180000)"))
        .isEqualToIgnoringWhitespace("[0,44999,89999]\t90000");
  }

  @Test
  void theSmallestValuesOutlastTheDroppingOfOthers() throws IOException {
    assertThat(
            sql(
                "SELECT groupArraySorted(2)(concat('a long prefix ', toString(intDiv(99999 - number % 50000, 2)))), groupArraySorted(2)(-number / 2) FROM numbers(70000)"))
        .isEqualToIgnoringWhitespace(
            "['a long prefix 25000','a long prefix 25000']\t[-34999.5,-34999]");
  }
}
