package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What ClickHouse has and this has not is refused by name. */
class UnservedTest {
  @TempDir Path directory;

  @Test
  void whatIsNotServedIsNamedAndNotTheWordBehindIt() throws IOException {
    String[][] statements = {
      {"SELECT * FROM numbers(3) a PASTE JOIN numbers(3) b", "PASTE JOIN, at line 1"},
      {"CREATE LIVE VIEW v AS SELECT 1", "this kind of view"},
      {
        "CREATE DICTIONARY d (a UInt64) PRIMARY KEY a SOURCE(MYSQL(TABLE t)) LAYOUT(FLAT) LIFETIME(0)",
        "the source MYSQL"
      },
      {
        "SELECT sparkbar(2)(number, number) FROM numbers(3)",
        "aggregate function sparkbar is not supported"
      },
      {"SELECT arrayMap(t -> plus(untuple(t)), [(1, 2)])", "untuple"},
    };
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      for (String[] statement : statements) {
        assertThatThrownBy(() -> session.execute(statement[0]).close())
            .as(statement[0])
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_IMPLEMENTED))
            .hasMessageContaining(statement[1]);
      }
    }
  }

  @Test
  void sameWordsAsNamesAndOtherFaultsStayWhatTheyAre() throws IOException {
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      session.execute("SELECT 1 AS join, 2 AS fetch, 3 AS over, 4 AS filter").close();
      session.execute("SELECT over FROM (SELECT 1 AS over)").close();
      for (String wrong :
          new String[] {"SELECT FROM FROM", "SELECT (1, 2", "SELECT a,, b FROM t"}) {
        assertThatThrownBy(() -> session.execute(wrong).close())
            .as(wrong)
            .isInstanceOfSatisfying(
                EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.SYNTAX_ERROR));
      }
    }
  }

  @Test
  @Tag("extended")
  void aStatementKeepsWithinItsOwnMemory() throws IOException {
    try (Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      for (String query :
          new String[] {
            "SELECT groupArray(number) FROM numbers(1000000)",
            "SELECT number, count() FROM numbers(1000000) GROUP BY number",
            "SELECT DISTINCT number FROM numbers(1000000)",
          }) {
        assertThatThrownBy(() -> drain(session.execute(query + limit(1_000_000))))
            .as(query)
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED));
        drain(session.execute(query + limit(1_000_000_000)));
        drain(session.execute(query + limit(0)));
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }

  private static String limit(long bytes) {
    return " SETTINGS max_memory_usage = " + bytes;
  }

  private static void drain(QueryResult result) throws IOException {
    try (result) {
      while (result.next()) {
        assertThat(result.batch().getRowCount()).isPositive();
      }
    }
  }
}
