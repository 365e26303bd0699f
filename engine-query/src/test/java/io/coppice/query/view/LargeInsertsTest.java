package io.coppice.query.view;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Large inserts gather, fold and feed views on several threads, and store what one thread stores.
 */
class LargeInsertsTest {
  private static final String TOTALS =
      "SELECT toString((count(), sum(cityHash64(k, n, total)))) FROM (%s)";

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"MergeTree ORDER BY k, SummingMergeTree", "Null, AggregatingMergeTree"})
  void thePartsOfASourceAndItsViewsDoNotDependOnTheThreads(String source, String target)
      throws IOException {
    assertThat(load(4, source, target)).isNotEmpty().isEqualTo(load(1, source, target));
  }

  @Test
  void aViewThatFailsBesideAnotherLeavesNothingUnlessErrorsAreIgnored() throws IOException {
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withThreads(4).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("CREATE TABLE source (k UInt32) ENGINE = MergeTree ORDER BY k");
      session.update("CREATE TABLE target (k UInt32) ENGINE = MergeTree ORDER BY k");
      session.update("CREATE MATERIALIZED VIEW a TO target AS SELECT k FROM source");
      session.update(
          "CREATE MATERIALIZED VIEW b TO target AS SELECT k FROM source WHERE NOT throwIf(k ="
              + " 99999)");
      String insert = "INSERT INTO source SELECT number FROM numbers(100000)";
      String counts =
          "SELECT toString(((SELECT count() FROM source), (SELECT count() FROM target)))";

      assertThatThrownBy(() -> session.update(insert))
          .isInstanceOf(EngineException.class)
          .hasMessageContaining("materialized view default.b");
      assertThat(session.query(String.class, counts)).containsExactly("(0,0)");

      session.update(insert + " SETTINGS materialized_views_ignore_errors = 1");
      assertThat(session.query(String.class, counts)).containsExactly("(100000,100000)");
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  /** Checks the view against its query, and returns the hashes of all parts. */
  private List<String> load(int threads, String source, String target) throws IOException {
    EngineConfig config =
        EngineConfig.at(directory.resolve("threads" + threads))
            .withThreads(threads)
            .withBackgroundThreads(0)
            .withDurability(Durability.FAST);
    String rows =
        "SELECT intHash32(number + %s) %% 5000 AS k, toString(number) AS s, number %% 7 AS v FROM numbers(250000)"
            .formatted(Math.floorMod(Seeds.seed(), 1_000_000));
    try (Engine engine = Engine.open(config)) {
      Session session = new Session(engine);
      for (String statement :
          List.of(
              "CREATE TABLE source (k UInt32, s String, v UInt8) ENGINE = " + source,
              "CREATE TABLE target (k UInt32, n SimpleAggregateFunction(sum, UInt64), total"
                  + " AggregateFunction(sum, UInt8)) ENGINE = "
                  + target
                  + " ORDER BY k",
              "CREATE MATERIALIZED VIEW v TO target AS SELECT k, count() AS n, sumState(v) AS total"
                  + " FROM source GROUP BY k",
              "CREATE TABLE by_value (v UInt8, s String) ENGINE = ReplacingMergeTree ORDER BY v",
              "CREATE MATERIALIZED VIEW least TO by_value AS SELECT v, min(s) AS s FROM source"
                  + " GROUP BY v",
              "CREATE MATERIALIZED VIEW most TO by_value AS SELECT v, max(s) AS s FROM source GROUP"
                  + " BY v",
              "INSERT INTO source SETTINGS min_insert_block_size_rows = 70000, max_threads = 1 "
                  + rows)) {
        session.execute(statement).close();
      }
      assertThat(
              session.query(
                  String.class,
                  TOTALS.formatted("SELECT k, n, finalizeAggregation(total) AS total FROM target")))
          .isEqualTo(
              session.query(
                  String.class,
                  TOTALS.formatted(
                      "SELECT k, count() AS n, sum(v) AS total FROM (" + rows + ") GROUP BY k")));
      return session.query(
          String.class,
          "SELECT concat(table, name, hash_of_all_files) FROM system.parts ORDER BY 1");
    }
  }
}
