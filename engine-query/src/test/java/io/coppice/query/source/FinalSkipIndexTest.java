package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Skip indexes prune beside FINAL, and the rows stay the same. */
class FinalSkipIndexTest {
  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private void createWithThousandKeys() throws IOException {
    sql(
        "CREATE TABLE t (k UInt32, v UInt32, INDEX i v TYPE minmax GRANULARITY 1) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 10");
    sql("INSERT INTO t SELECT number, number FROM numbers(1000)");
  }

  @Test
  void aLookUpReadsFewGranulesAndNoReplacedRow() throws IOException {
    createWithThousandKeys();
    String lookUp = "SELECT k FROM t FINAL WHERE v = 555 SETTINGS max_rows_to_read = 100";
    assertThat(sql(lookUp + ", force_data_skipping_indices = 'i'")).isEqualTo("555");
    sql("INSERT INTO t SELECT number, 0 FROM numbers(500, 500)");
    assertThat(sql(lookUp)).isEmpty();
    assertThatThrownBy(() -> sql(lookUp + ", use_skip_indexes_if_final = 0"))
        .hasMessageContaining("max_rows_to_read");
  }

  @Test
  void explainAnalyzeShowsWhatTheIndexChose() throws IOException {
    createWithThousandKeys();
    assertThat(sql("EXPLAIN ANALYZE SELECT k FROM t FINAL WHERE v = 555"))
        .contains("Name: i", "Granules: 1/100");
  }

  /** An index would prune by the hint, which lets every row pass. */
  @Test
  void aHintInsideAConditionShowsNoReplacedRow() throws IOException {
    createWithThousandKeys();
    sql("INSERT INTO t VALUES (541, 1)");
    assertThat(sql("SELECT countIf(v = 541) FROM t FINAL WHERE indexHint(v = 555) OR v = 777"))
        .isEqualTo("0");
  }

  @Test
  void aConditionThatCanFailSeesNoReplacedRow() throws IOException {
    createWithThousandKeys();
    sql("INSERT INTO t VALUES (541, 1)");
    assertThat(sql("SELECT k FROM t FINAL WHERE intDiv(1, v - 541) = 0 AND v = 555"))
        .isEqualTo("555");
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "ReplacingMergeTree",
        "ReplacingMergeTree(version, gone)",
        "CollapsingMergeTree(sign)",
        "VersionedCollapsingMergeTree(sign, version)",
        "SummingMergeTree(v)"
      })
  void theRowsAreThoseWithoutIndexes(String kind) throws IOException {
    for (String key :
        List.of(
            "ORDER BY k",
            "ORDER BY (s, k)",
            "ORDER BY k DESC",
            "ORDER BY nullIf(k, 7)",
            "ORDER BY toFloat32(k)",
            "PRIMARY KEY intDiv(k, 9) ORDER BY (intDiv(k, 9), k)",
            "PARTITION BY version ORDER BY k")) {
      sql(
          "CREATE OR REPLACE TABLE t (k UInt32, s String, v UInt32, version UInt8, gone UInt8, sign Int8, INDEX i v TYPE %s GRANULARITY %s) ENGINE = %s %s SETTINGS index_granularity = %s, allow_experimental_reverse_key = 1, allow_nullable_key = 1"
              .formatted(
                  pick("minmax", "set(0)", "bloom_filter"),
                  pick("1", "2"),
                  kind,
                  key,
                  pick("1", "3", "8")));
      for (int part = 0; part < 4; part++) {
        sql(
            "INSERT INTO t SELECT intDiv(number, 2) AS k, toString(k %% 2), intHash32(number + %1$s) %% 200, intHash32(number * %1$s) %% 2, number %% 7 = 0, if(intHash32(number + 2 * %1$s) %% 4 = 0, -1, 1) FROM numbers(%2$s, %3$s) SETTINGS optimize_on_insert = 0"
                .formatted(random.nextInt(1000), random.nextInt(100), 1 + random.nextInt(150)));
      }
      sql(pick("SELECT 1", "DELETE FROM t WHERE v % 11 = 0"));
      for (int i = 0; i < 4; i++) {
        int v = random.nextInt(200);
        String query =
            "SELECT %s FROM t FINAL %s ORDER BY ALL SETTINGS do_not_merge_across_partitions_select_final = %s"
                .formatted(
                    pick("*", "count(), sum(k), sum(v)"),
                    pick(
                            "WHERE v = %s",
                            "WHERE v IN (%s, 3, 150) AND k > 20",
                            "WHERE v BETWEEN %1$s AND %1$s + 9",
                            "PREWHERE version = 1 WHERE v = %s OR k = 40")
                        .formatted(v),
                    pick("0", "1"));
        assertThat(sql(query))
            .as("%s %s", key, query)
            .isEqualTo(sql(query + ", use_skip_indexes = 0"));
      }
    }
  }
}
