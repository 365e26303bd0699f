package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** NOT IN and NOT EXISTS read only the rows of a large table that have the outer keys. */
class NegatedSubqueriesTest {
  private static final int ROWS = 200_000;

  private static Engine engine;

  @BeforeAll
  static void fill() throws IOException {
    engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(1));
    Session session = new Session(engine);
    for (String statement :
        new String[] {
          "CREATE TABLE calls (ticket Int32, n Nullable(Int32), gap Nullable(Int32), closed UInt8)"
              + " ENGINE = MergeTree ORDER BY ticket SETTINGS index_granularity = 1000",
          "INSERT INTO calls SELECT number, number, nullIf(number, 150001), number % 2"
              + " FROM numbers("
              + ROWS
              + ")",
          "CREATE TABLE urgent (id Int32, ticket Int32, n Nullable(Int32))"
              + " ENGINE = MergeTree ORDER BY id",
          "INSERT INTO urgent VALUES (1, 7, 7), (2, 8, 8), (3, 10, NULL), (4, -1, -1)"
        }) {
      session.execute(statement).close();
    }
  }

  @AfterAll
  static void close() {
    engine.close();
  }

  @Test
  void anIndexOfALargerOuterTableDoesNotAskForASet() throws IOException {
    Session session = new Session(engine);
    session
        .execute(
            "CREATE TABLE larger ENGINE = MergeTree ORDER BY id AS SELECT toInt32(number) AS id,"
                + " cityHash64(number) AS code FROM numbers("
                + (ROWS + 1000)
                + ")")
        .close();
    String query =
        "SELECT id FROM larger WHERE code IN (cityHash64(toUInt64(7)), cityHash64(toUInt64(8)))"
            + " AND id NOT IN (SELECT ticket FROM calls WHERE closed = 1)";
    assertThat(Texts.tsv(session, engine.allocator(), query)).isEqualTo("8");
    assertThat(session.read().rows()).isLessThan(ROWS + ROWS / 10);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ticket NOT IN (SELECT ticket FROM calls WHERE closed = 1)     | 2 3 4 | 2 3 4
          NOT (ticket IN (SELECT ticket FROM calls WHERE closed = 1))   | 2 3 4 | 2 3 4
          n NOT IN (SELECT ticket FROM calls WHERE closed = 1)          | 2 4   | 2 4
          ticket NOT IN (SELECT n FROM calls WHERE closed = 1)          | 2 3 4 | 2 3 4
          n NOT IN (SELECT n FROM calls WHERE closed = 1) AND id > 2    | 4     | 4
          n NOT IN (SELECT gap FROM calls WHERE closed = 1)             | 2 4   | ''
          NOT EXISTS (SELECT 1 FROM calls WHERE calls.n = urgent.n AND closed = 1)           | 2 3 4 | 2 3 4
          NOT EXISTS (SELECT 1 FROM calls WHERE calls.ticket = urgent.ticket AND closed = 1) | 2 3 4 | 2 3 4
          """)
  void fewRowsAreReadInBothDialects(String condition, String ids, String standardIds)
      throws IOException {
    for (boolean standard : new boolean[] {false, true}) {
      Session session = new Session(engine);
      session.execute("SET use_query_condition_cache = 0, standard_sql = " + standard).close();
      String query = "SELECT id FROM urgent WHERE " + condition + " ORDER BY id";
      String expected = (standard ? standardIds : ids).replace(' ', '\n');
      for (int run = 0; run < 3; run++) {
        assertThat(Texts.tsv(session, engine.allocator(), query)).isEqualTo(expected);
      }
      // For a NULL, standard SQL also reads one batch to see whether the query has any row.
      assertThat(session.read().rows()).isLessThan(standard ? ROWS * 2 / 5 : ROWS / 10);
      session.execute("SET enable_join_runtime_filters = 0").close();
      assertThat(Texts.tsv(session, engine.allocator(), query)).isEqualTo(expected);
    }
  }
}
