package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.text.ByteText;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Aggregate functions of distributions and events, and combinators, on random rows beside 26.7. */
@Tag("peer")
class AggregatesPeerTest {
  /** {@code $v} is any value, {@code $n} a number, {@code $p} a pattern and {@code $o} options. */
  private static final List<String> CALLS =
      List.of(
          "arraySort(topK(9)($v))",
          "arraySort(approx_top_sum(9)($v, id))",
          "singleValueOrNull($n)",
          "round(entropy($v), 9)",
          "round(entropy($n, $v), 9)",
          "groupArraySorted(3)($v)",
          "arraySort(groupArrayLast(3)($v))",
          "groupArrayMovingSum($n)",
          "groupArrayMovingAvg(3)($n)",
          "groupConcat('; ', 4)($v)",
          "groupConcat($v, '-')",
          "sumKahan($n)",
          "round(avgWeighted($n, toFloat64(id)), 9)",
          "round(skewPop(toFloat64(x) + id), 6) + 0",
          "round(kurtSamp(toFloat64(x) + id), 6)",
          "quantilesExactLow(0, 0.5, 0.7, 1)($n)",
          "quantileExactHigh($n)",
          "round(quantileExactInclusive(0.3)($n), 9)",
          "quantileExactWeighted(0.6)($n, id)",
          "quantilesTiming(0, 0.5, 0.99)(x * id * 7)",
          "quantileTimingWeighted(0.9)(x * id * 7, id)",
          "windowFunnel(6$o)(id, x = 0, x IN (1, 2), x > 1)",
          "windowFunnel(3$o)(intDiv(id, 2), x = 0, x = 1, x = 2)",
          "retention(x = 0, x = 4, id = 3)",
          "sequenceMatch('$p')(id, x < 2, x = 2, x > 1 AND x < 4)",
          "sequenceCount('$p')(id, x < 2, x = 2, x > 1 AND x < 4)",
          "maxOrNull($v)",
          "avgOrDefault($n)",
          "countOrNull($v)",
          "sumIfOrNull($n, id > 5)",
          "minOrNullIf($v, id > 5)",
          "sumForEach(range(x))",
          "maxForEach([$n, 1])",
          "sumResample(0, 5, 2)(id, x)",
          "groupArrayResample(2, -2, 3, 3)(id, toInt8(x) - 1)",
          "sumArgMax(id, $n)",
          "countArgMin(toString(x))",
          "arrayReduce('uniqExact', groupArray($v))",
          "arrayReduce('argMax', groupArray(x), groupArray(id))",
          "sumMerge(initializeAggregation('sumState', $n))");

  @TempDir Path directory;
  private Random random;

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String number() {
    return pick("x", "nullIf(x, 1)", "toInt16(x) - 2", "x / 4", "toUInt64(x) * 1000");
  }

  private String pattern() {
    StringBuilder pattern = new StringBuilder(pick("(?1)", "(?2)", ".*(?3)"));
    for (int more = random.nextInt(3); more > 0; more--) {
      pattern.append(pick("", "", ".*", ".", "(?t<=3)", "(?t>2)", "(?t==2)"));
      pattern.append(pick("(?1)", "(?2)", "(?3)"));
    }
    return pattern.toString();
  }

  private String query(String call) {
    String value = pick(number(), "toString(x)", "toDate(x)", "toLowCardinality(toString(x))");
    String options =
        pick("", ", 'strict_order'", ", 'strict_increase'", ", 'strict_deduplication'");
    return "SELECT %s AS r, toTypeName(r) FROM (SELECT toUInt32(number) AS id, toUInt8(cityHash64(number, %s) %% 5) AS x FROM numbers(%s))%s"
        .formatted(
            call.replace("$v", value)
                .replace("$n", number())
                .replace("$p", pattern())
                .replace("$o", options),
            random.nextInt(1000),
            pick("0", "1", "4", "12", "40", "200"),
            pick("", " GROUP BY id % 3 ORDER BY id % 3"));
  }

  @Test
  void randomCallsGiveTheSameResults() throws IOException {
    long first = Seeds.seed();
    List<String> unlike = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      peer.run("SET max_threads = 1, print_pretty_type_names = 0");
      for (long seed = first; seed < first + (long) Seeds.count(20, 200) * CALLS.size(); seed++) {
        random = new Random(seed * 0x9E3779B97F4A7C15L);
        String sql = query(CALLS.get((int) (seed % CALLS.size())));
        ChdbPeer.Answer answer = peer.ask(withoutTies(sql), "TSV");
        String theirs = answer.ok() ? ByteText.of(answer.bytes()).strip() : answer.error();
        String ours = ours(session, engine, sql + pick("", " SETTINGS max_block_size = 5"));
        if (!ours.equals(theirs)) {
          unlike.add(
              "seed %s: %s%n theirs: %s%n ours:   %s"
                  .formatted(seed, sql, theirs.lines().toList(), ours.lines().toList()));
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    unlike.forEach(System.out::println);
    assertThat(unlike.size()).as("queries that differ").isZero();
  }

  private static String ours(Session session, Engine engine, String sql) throws IOException {
    try {
      return Texts.tsv(session, engine.allocator(), sql).strip();
    } catch (EngineException e) {
      return "our error: " + e.getMessage();
    }
  }

  /**
   * 26.7 loses a chain where two steps have one time. So it gets the later step slightly earlier.
   */
  private static String withoutTies(String sql) {
    return sql.replace(
            "(3, 'strict_increase')(intDiv(id, 2),", "(30)(toUInt32(intDiv(id, 2) * 10 + 4 - x),")
        .replace(
            "(6, 'strict_increase')(id, x = 0, x IN (1, 2), x > 1)",
            "Array(60)(arrayMap(step -> toUInt32(id * 10 + 4 - step), [0, 1, 2]), [x = 0, 0, 0], [0, x IN (1, 2), 0], [0, 0, x > 1])");
  }
}
