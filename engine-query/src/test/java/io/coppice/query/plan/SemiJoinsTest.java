package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** An IN whose set is on disk gives the rows that it gives in memory, in the same order. */
@Tag("sweep")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SemiJoinsTest {
  private static final String SPILLS = " SETTINGS max_bytes_before_external_join = 1";

  /** A left side over the table, and the members over a number n. */
  private static final List<String> SIDES =
      List.of(
          "k | n",
          "k | nullIf(n, 6)",
          "maybe | n",
          "maybe | nullIf(toInt16(n), 6)",
          "toInt64(k) - 500 | bitNot(n)",
          "bitNot(k) | -toInt64(n)",
          "toUInt8(k) | n + 200",
          "k % 2 = 0 | n > 5000",
          "f | if(n = 3, nan, n / 4)",
          "f | -toFloat32(n)",
          "f | n",
          "k | n / 2",
          "toDecimal64(k, 2) | toDecimal32(n, 1)",
          "toInt256(k) | toInt256(n)",
          "toInt128(maybe) | n",
          "s | toString(n)",
          "s | n",
          "low | toNullable(toString(n))",
          "s | toFixedString(toString(n), 5)",
          "toFixedString(s, 4) | toString(n)",
          "k | toString(n)",
          "toDate(k) | toDateTime(n * 43200, 'UTC')",
          "toUUID(leftPad(s, 32, '0')) | toUUID(leftPad(toString(n), 32, '0'))",
          "[k, maybe] | [n, nullIf(n % 1000, 3)]",
          "(k, s) | n, toString(n)",
          "(maybe, low) | nullIf(n, 6), toString(n % 50)",
          "(toInt32(k), 1) | (n, 1)");

  /** Queries with a test in the place of {@code @}. */
  private static final List<String> JOINED =
      List.of(
          "SELECT * FROM t WHERE @",
          "SELECT count() FROM t WHERE @",
          "SELECT s FROM t PREWHERE @ WHERE k > 100",
          "SELECT k FROM t WHERE k % 5 != 0 AND @ AND intDiv(10, k % 5) < 5 AND k < 900",
          "SELECT k FROM t WHERE @ OR k < 10",
          "SELECT k FROM t WHERE NOT (@) AND k IN (SELECT number * 2 FROM numbers(5000))",
          "SELECT k, @ AS found, toTypeName(found) FROM t",
          "SELECT @, k FROM t ORDER BY s DESC LIMIT 30",
          "SELECT k FROM t WHERE @ ORDER BY k DESC LIMIT 30",
          "SELECT @ AS found, count(), countIf(@) FROM t GROUP BY found ORDER BY found",
          "SELECT @ AS found, count() FROM t GROUP BY found WITH TOTALS ORDER BY found",
          "SELECT * FROM (SELECT * FROM t ORDER BY s, k LIMIT 700) WHERE @",
          "SELECT k FROM t WHERE @ UNION ALL SELECT k FROM t WHERE NOT (@)",
          "SELECT k, sum(k) OVER (ORDER BY k) FROM t WHERE @",
          "SELECT k, x FROM t ARRAY JOIN [1, 2] AS x WHERE @");

  /** Queries in which a test may have to look its values up one by one. */
  private static final List<String> OTHERS =
      List.of(
          "SELECT k, arrayExists(x -> x = 2 AND @, [1, 2]) FROM t",
          "SELECT k FROM t WHERE k < 10 OR @",
          "SELECT if(k % 2 = 0, @, 7) FROM t",
          "SELECT * FROM (SELECT k, maybe, f, s, low, count() FROM t GROUP BY ALL WITH TOTALS"
              + " ORDER BY k) WHERE @",
          "SELECT count() FROM t GROUP BY ROLLUP(@) ORDER BY 1");

  private Engine engine;
  private Session session;

  @BeforeAll
  void open(@TempDir Path directory) throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withThreads(3)
                .withBackgroundThreads(0));
    session = new Session(engine);
    session.update(
        "CREATE TABLE t PARTITION BY k % 3 ORDER BY k AS SELECT number AS k,"
            + " if(k % 7 = 0, NULL, k) AS maybe, if(k = 9, nan, (k % 200 - 100) / -4) AS f,"
            + " toString(k) AS s, toLowCardinality(toString(k % 50)) AS low FROM numbers(1000)");
  }

  @AfterAll
  void close() {
    engine.close();
  }

  private String tsv(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query);
  }

  @Test
  @Tag("extended")
  void theRowsAreThoseOfASetInMemory() throws IOException {
    System.out.println("SemiJoinsTest: seeds from " + Seeds.seed());
    int count = Seeds.count(Sweep.size(2 * SIDES.size(), 1000));
    for (long seed = Seeds.seed(); seed < Seeds.seed() + count; seed++) {
      Random random = new Random(seed * 0x9E3779B97F4A7C15L);
      String[] sides = SIDES.get(Math.floorMod(seed, SIDES.size())).split(" \\| ", -1);
      boolean joined = random.nextInt(5) > 0;
      List<String> forms = joined ? JOINED : OTHERS;
      String test =
          "(%s) %s (SELECT %s FROM (SELECT number %% 600 * 3 AS n FROM numbers(900)))"
              .formatted(sides[0], random.nextBoolean() ? "IN" : "NOT IN", sides[1]);
      String query =
          forms.get(random.nextInt(forms.size())).replace("@", test)
              + " SETTINGS max_block_size = 100, max_threads = "
              + (1 + random.nextInt(3));
      String spilling = query + ", max_bytes_before_external_join = 1";
      String expected = tsv(query);
      try (SmallThresholds small = SmallThresholds.drawIfOdd(random.nextInt())) {
        assertThat(tsv(spilling)).as("seed %d: %s", seed, spilling).isEqualTo(expected);
      }
      assertThat(tsv(spilling + ", query_plan_enable_optimizations = 0"))
          .as("seed %d, without the rules: %s", seed, spilling)
          .isEqualTo(expected);
      if (joined) {
        assertThat(tsv("EXPLAIN " + spilling)).as(spilling).contains("SemiJoin");
      }
    }
  }

  @Test
  void aLeftSideIsNotComputedForRowsThatAnEarlierConditionDecides() throws IOException {
    String test = "intDiv(1000, k) IN (SELECT number * 500 FROM numbers(100))";
    String settings = SPILLS + ", max_block_size = 10";
    assertThat(tsv("SELECT count() FROM t WHERE k > 0 AND " + test + settings)).isEqualTo("2");
    assertThat(tsv("SELECT count() FROM t WHERE k = 0 OR " + test + settings)).isEqualTo("3");
    assertThat(tsv("SELECT sum(if(k = 0, 0, " + test + ")) FROM t" + settings)).isEqualTo("2");
  }

  @Test
  void otherConditionsStillChooseGranules() throws IOException {
    assertThat(
            tsv(
                "EXPLAIN indexes = 1 SELECT s FROM t WHERE s IN (SELECT toString(number) FROM"
                    + " numbers(100)) AND k = 5"
                    + SPILLS
                    + ", max_block_size = 10"))
        .contains("SemiJoin", "Condition: s IN subquery1", "(k in [5, 5])");
  }

  @Test
  void aLimitEndsAnEndlessInputAfterSeveralRounds() throws IOException {
    assertThat(
            tsv(
                "SELECT number FROM system.numbers WHERE number + 1 IN"
                    + " (SELECT number * 50000 FROM numbers(100)) LIMIT 4"
                    + SPILLS
                    + ", max_block_size = 50"))
        .isEqualTo("49999\n99999\n149999\n199999");
  }

  @Test
  @Tag("extended")
  void aPartitionThatExceedsItsHashTableIsJoinedInPieces() throws IOException {
    String text = "leftPad(toString(number * %s), 2000, 'x')";
    assertThat(
            tsv(
                "SELECT count(), sum(number) FROM numbers(3000) WHERE %s IN (SELECT %s FROM numbers(15000))"
                        .formatted(text.formatted(15), text.formatted(2))
                    + SPILLS
                    + ", max_block_size = 100"))
        .isEqualTo("1000\t999000");
  }

  @Test
  void keysMayBeLongerThanThePiecesOfAFile() throws IOException {
    String text = "concat(repeat('x', [1, 9000, 300000][number % 3 + 1]), toString(number))";
    assertThat(
            tsv(
                "SELECT count(), sum(number) FROM numbers(40) WHERE %1$s IN (SELECT %1$s FROM numbers(20))"
                        .formatted(text)
                    + SPILLS
                    + ", max_block_size = 4"))
        .isEqualTo("20\t190");
  }

  @Test
  void aMemberThatCannotBeConvertedFailsTheQuery() {
    String query =
        "SELECT count() FROM t WHERE f IN (SELECT if(number = 90, 'x', toString(number))"
            + " FROM numbers(100))"
            + SPILLS
            + ", max_block_size = 10, query_plan_enable_optimizations = ";
    for (int rules = 0; rules <= 1; rules++) {
      String asked = query + rules;
      assertThatThrownBy(() -> tsv(asked))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_PARSE_NUMBER));
    }
  }
}
