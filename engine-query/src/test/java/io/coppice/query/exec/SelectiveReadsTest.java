package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A scan tests its best condition first, and decodes columns only where rows are left. */
class SelectiveReadsTest {
  private static final List<String> FIRST =
      List.of(
          "h % 3000 = 1", "h % 40 = 1", "block = 7", "block IN (3, 4, 90)", "small IN (-100, 5)");
  private static final List<String> LATER =
      List.of(
          "1",
          "text LIKE '%7%' AND maybe > 100",
          "low != '3' AND has(list, 1) AND rare = ''",
          "maybe IN (SELECT number * 3 FROM numbers(300)) AND wide > maybe AND length(text) > 70");

  private static Session withTable(Engine engine, String settings) throws IOException {
    System.out.println("SelectiveReadsTest: seed " + Seeds.seed());
    Session session = new Session(engine);
    session.update(
        """
        CREATE TABLE t ENGINE = MergeTree ORDER BY id SETTINGS %s AS
        SELECT number AS id, cityHash64(id, %s) AS h, intDiv(id, 300) AS block, toInt8(h) AS small,
          repeat(toString(h), h %% 7) AS text, if(h %% 9 = 0, NULL, toInt32(h %% 997)) AS maybe,
          toLowCardinality(toString(h %% 11)) AS low, range(h %% 13) AS list, toInt128(h %% 1009) AS wide,
          if(h %% 53 = 0, 'x', '') AS rare FROM numbers(30000)"""
            .formatted(settings, Seeds.seed()));
    session.update("SET use_columns_cache = 0, use_query_condition_cache = 0, max_threads = 1");
    return session;
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "min_bytes_for_wide_part = 0",
        "min_bytes_for_wide_part = 0, index_granularity = 500",
        "min_bytes_for_wide_part = 1000000000, index_granularity = 500"
      })
  void theRowsAreThoseOfAWholeRead(String settings, @TempDir Path directory) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = withTable(engine, settings);
      for (String first : FIRST) {
        for (String later : LATER) {
          for (String items : List.of("*", "sum(cityHash64(toString(tuple(*))))")) {
            String query = "SELECT " + items + " FROM t WHERE " + first + " AND " + later;
            String whole = query.replace(" t ", " (SELECT * FROM t LIMIT 30000) ");
            assertThat(Texts.tsv(session, engine.allocator(), query))
                .as(query)
                .isEqualTo(Texts.tsv(session, engine.allocator(), whole));
          }
        }
      }
    }
  }

  @Test
  void aColumnIsNotReadWhereNoRowIsLeft(@TempDir Path directory) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session =
          withTable(
              engine,
              "min_bytes_for_wide_part = 0, index_granularity = 500, min_compress_block_size = 1");
      long ofBlock = readBytes(session, "block = 70");
      assertThat(readBytes(session, "block = 70 AND text LIKE '%7%'") - ofBlock)
          .isLessThan(readBytes(session, "text LIKE '%7%'") / 20);
      assertThat(readBytes(session, "h > 5 AND block = 70") - ofBlock)
          .as("the second condition overtakes the first")
          .isLessThan(readBytes(session, "h > 5") / 2);
    }
  }

  private static long readBytes(Session session, String condition) throws IOException {
    try (QueryResult result = session.execute("SELECT count() FROM t WHERE " + condition)) {
      assertThat(result.next()).isTrue();
      return session.read().bytes();
    }
  }
}
