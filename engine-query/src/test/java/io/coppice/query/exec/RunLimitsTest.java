package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits of a statement hold, and refuse no more, when its work is divided among threads. */
@Tag("extended")
class RunLimitsTest {
  private static final int ROWS = 600_000;
  private static final int WIDE_BYTES = 1000;

  @TempDir private static Path directory;
  private static Engine engine;

  @BeforeAll
  static void createTable() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withThreads(16));
    sql("CREATE TABLE t (k UInt32, id UInt32, s String) ENGINE = MergeTree ORDER BY k");
    sql(
        "INSERT INTO t SELECT number %% 1000, number, toString(1000000000 + number) FROM numbers(%s)"
            .formatted(ROWS));
  }

  @AfterAll
  static void closeEngine() {
    engine.close();
  }

  private static String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private static long rowCount(String query) throws IOException {
    long rows = 0;
    try (QueryResult result = new Session(engine).execute(query)) {
      for (ColumnBatch batch; (batch = result.nextColumns()) != null; ) {
        rows += batch.rows();
      }
    }
    return rows;
  }

  /** The workers computed two runs ahead for each thread, however large a function made them. */
  @ParameterizedTest
  @CsvSource({
    "t, 600000000",
    "(SELECT s FROM t ORDER BY id), 600000000",
    "(SELECT s FROM t ORDER BY id), 200000000",
    "t ORDER BY k, 200000000"
  })
  void wideValuesThatAFunctionMakesStreamWithinTheMemory(String source, long limitBytes)
      throws IOException {
    assertThat(
            rowCount(
                "SELECT repeat(s, %s) FROM %s SETTINGS max_memory_usage = %s"
                    .formatted(WIDE_BYTES / 10, source, limitBytes)))
        .isEqualTo(ROWS);
  }

  /** LIMIT BY turned the read in order into a sort, which the limit then refused. */
  @ParameterizedTest
  @ValueSource(strings = {"max_rows_to_sort", "max_bytes_to_sort"})
  void aLimitOfSortsSparesLimitByOverRowsInKeyOrder(String setting) throws IOException {
    assertThat(
            sql(
                "SELECT count(), sum(id) FROM (SELECT id FROM t ORDER BY k, id DESC LIMIT 1 BY k)"
                    + " SETTINGS %s = 900".formatted(setting)))
        .isEqualTo("1000\t599499500");
  }

  /** Only the rows that were left for LIMIT BY counted. */
  @Test
  void aLimitOfSortsCountsTheRowsThatLimitByDrops() {
    assertThatThrownBy(
            () ->
                sql(
                    "SELECT id % 7 AS day, id FROM t ORDER BY day, id LIMIT 1 BY day"
                        + " SETTINGS max_rows_to_sort = 1000"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.TOO_MANY_ROWS_OR_BYTES));
  }
}
