package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A column that has been read once lets later queries skip granules, without an index. */
class GranuleBoundsTest {
  private static final int ROWS = 200_000;
  private static final String LEARN =
      "SELECT count() FROM t WHERE v >= 0 AND at >= 0 AND isNotNull(n) + 1 > 0";

  private Engine engine;
  private Session session;

  @BeforeEach
  void fill() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(1));
    session = new Session(engine);
    sql("SET use_query_condition_cache = 0");
    sql(
        "CREATE TABLE t (id UInt32, v Int32, at DateTime('UTC'), n Nullable(Int64))"
            + " ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 1000");
    sql(
        "INSERT INTO t SELECT number, number, number * 60, if(number % 3 = 0, NULL, number + 5)"
            + " FROM numbers("
            + ROWS
            + ")");
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          SELECT sum(id) FROM t WHERE v BETWEEN 5000 AND 5001              | 10001  | 1000
          SELECT sum(id) FROM t WHERE v < 2 OR v > 199998                  | 200000 | 2000
          SELECT min(id) FROM t WHERE toDate(at) = '1970-01-03'            | 2880   | 3000
          SELECT sum(id) FROM t WHERE n = 100005                           | 100000 | 1000
          SELECT sum(id) FROM t WHERE v IN (7, 150000)                     | 150007 | 2000
          SELECT sum(id) FROM t WHERE intDiv(1, id + 1) = 0 AND v = 9      | 9      | 1000
          SELECT id FROM t ORDER BY at DESC LIMIT 1                        | 199999 | 70000
          SELECT id FROM t ORDER BY n LIMIT 1                              | 1      | 70000
          SELECT sum(id) FROM t JOIN (SELECT toInt32(number) AS k FROM numbers(2000) WHERE k % 20 = 1) AS few ON k = v | 99100 | 4000
          """)
  void aRepeatedQueryReadsFewRows(String query, String answer, long maxRows) throws IOException {
    for (int run = 0; run < 3; run++) {
      assertThat(sql(query)).isEqualTo(answer);
    }
    assertThat(session.read().rows()).isLessThanOrEqualTo(maxRows);
    assertThat(sql(query + " SETTINGS coppice_use_granule_bounds = 0")).isEqualTo(answer);
    assertThat(session.read().rows()).isGreaterThanOrEqualTo(ROWS);
  }

  @Test
  void theyServeOtherConditionsAndEstimates() throws IOException {
    sql(LEARN);
    assertThat(sql("EXPLAIN ANALYZE SELECT sum(id) FROM t WHERE v = 5"))
        .contains("Granules skipped by their bounds: 199");
    assertThat(
            sql(
                "EXPLAIN ANALYZE SELECT count() FROM t AS a JOIN t AS b ON a.id = b.id"
                    + " WHERE a.v >= 51000 AND a.v < 54000"))
        .contains("Estimated rows: 3000");
  }

  @Test
  void changedRowsAreFound() throws IOException {
    String query = "SELECT groupArray(id) FROM (SELECT id FROM t WHERE v = 7 ORDER BY id)";
    sql(LEARN);
    sql("UPDATE t SET v = 7, at = 4000000000 WHERE id = 90000");
    sql("DELETE FROM t WHERE id = 7");
    assertThat(sql(query)).isEqualTo("[90000]");
    assertThat(session.read().rows()).isEqualTo(2000);
    assertThat(sql("SELECT id FROM t ORDER BY at DESC LIMIT 1")).isEqualTo("90000");
    sql("SYSTEM STOP MERGES t");
    sql(
        "ALTER TABLE t MODIFY COLUMN at Date SETTINGS alter_sync = 0, coppice_allow_value_loss = 1");
    assertThat(sql("SELECT count() FROM t WHERE at = toDate('1970-01-03')")).isEqualTo("1440");
  }

  @Test
  void aRenamedColumnHasTheBoundsOfItsValues() throws IOException {
    sql("ALTER TABLE t ADD COLUMN w Int32 DEFAULT -v");
    sql("ALTER TABLE t MATERIALIZE COLUMN w SETTINGS mutations_sync = 1");
    sql("ALTER TABLE t MODIFY COLUMN w REMOVE DEFAULT");
    sql(LEARN + " AND w <= 0");
    sql("SYSTEM STOP MERGES t");
    sql("ALTER TABLE t DROP COLUMN v SETTINGS alter_sync = 0");
    sql("ALTER TABLE t RENAME COLUMN w TO v SETTINGS alter_sync = 0");
    assertThat(sql("SELECT id FROM t WHERE v = -7000")).isEqualTo("7000");
  }

  @Test
  void noOutcomeDependsOnThem() throws IOException {
    sql(LEARN);
    assertThat(sql("SELECT count() FROM t WHERE indexHint(v = 5) AND v + 1 > 0"))
        .isEqualTo("" + ROWS);
    assertThatThrownBy(
            () -> sql("SELECT id FROM t WHERE NOT throwIf(id = 9999) AND (v < 0 OR v > 1000000)"))
        .hasMessageContaining("throwIf");
    assertThatThrownBy(() -> sql("SELECT id FROM t WHERE v = 5 SETTINGS max_rows_to_read = 5000"))
        .hasMessageContaining("max_rows_to_read");
  }

  @Test
  void aLargePrimaryIndexIsSearchedInSteps() throws IOException {
    try (SmallThresholds small = SmallThresholds.draw(1, Threshold.KEY_SEARCHED_ROWS::equals)) {
      for (int run = 0; run < 2; run++) {
        assertThat(sql("SELECT sum(v) FROM t WHERE id IN (500, 77500, 199999)"))
            .isEqualTo("277999");
        assertThat(session.read().rows()).isEqualTo(3000);
        assertThat(sql("SELECT count() FROM t WHERE id BETWEEN 1500 AND 50499")).isEqualTo("49000");
      }
    }
  }
}
