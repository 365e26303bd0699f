package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.function.JavaFunction;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How much a correlated subquery computes, and when it needs to keep the outer rows. */
class SubqueryWorkTest {
  private static final int ROWS = 2000;

  private Engine engine;
  private Session session;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
    session = new Session(engine);
    for (String table : List.of("t", "u")) {
      session.update(
          "CREATE TABLE %s ENGINE = MergeTree ORDER BY () AS SELECT toInt32(number %% 10) AS id, toInt64(number + 1) AS v FROM numbers(%s)"
              .formatted(table, ROWS));
    }
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String text(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).strip();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "NOT EXISTS (SELECT 1 FROM u WHERE u.id = t.id AND counted(u.v) < 0)",
        "NOT EXISTS (SELECT 1 FROM u WHERE u.id = t.id AND counted(u.v) < t.id - 99)",
        "t.id - 99 NOT IN (SELECT counted(u.v) FROM u WHERE u.id = t.id)",
        "(SELECT min(counted(u.v)) FROM u WHERE u.id = t.id) > 0"
      })
  void aCallThatCanFailIsNotRepeatedForEqualOuterRows(String condition) throws Exception {
    AtomicLong calls = new AtomicLong();
    try (var counted =
        JavaFunction.of(
                "counted",
                (Long value) -> {
                  calls.incrementAndGet();
                  return value;
                })
            .deterministic()
            .register()) {
      assertThat(text("SELECT count() FROM t WHERE " + condition)).isEqualTo("" + ROWS);
    }
    // There are ROWS * ROWS / 10 pairs. A filter ahead of the join and a hash index each see a row
    // too.
    assertThat(calls.get()).isBetween((long) ROWS, 3L * ROWS);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "EXISTS (SELECT * FROM u WHERE u.id = t.id AND u.v <> t.v AND u.v > 5)",
        "t.v IN (SELECT v FROM u WHERE u.id = t.id)",
        "t.v > (SELECT avg(v) * 0.2 FROM u WHERE u.id = t.id)",
        "(SELECT count(*) FROM u WHERE (u.id = t.id AND u.v > 9) OR (u.id = t.id AND u.v < 3)) > 0",
        "t.v = (SELECT v FROM u WHERE u.id = t.id ORDER BY v LIMIT 1)"
      })
  void equalitiesNeedNoKeptRows(String condition) throws IOException {
    for (int standard = 0; standard < 2; standard++) {
      session.update("SET standard_sql = " + standard);
      assertThat(text("EXPLAIN SELECT count(*) FROM t WHERE " + condition))
          .contains("Join")
          .doesNotContain("KeptRows");
    }
  }

  @Test
  void notInComparesOnlyTheRowsWithNullInPairs() throws IOException {
    session.update("SET standard_sql = 1");
    String query =
        "SELECT count(*) FROM t WHERE (nullif(v, 1), id) NOT IN (SELECT nullif(v + 10, 12), id FROM u)";
    // The one nested loop reads the rows of u that have a NULL.
    assertThat(text("EXPLAIN " + query)).containsOnlyOnce("NestedLoop");
    assertThat(text(query)).isEqualTo("8");
  }

  @Test
  void otherConditionsOfAnAggregateKeepTheOuterRows() throws IOException {
    String query = "SELECT sum((SELECT count() FROM u WHERE u.id < t.id)) FROM t";
    assertThat(text("EXPLAIN " + query)).contains("KeptRows");
    assertThat(text(query)).isEqualTo("1800000");
    assertThat(text(query + " SETTINGS max_bytes_before_external_group_by = 1"))
        .isEqualTo("1800000");
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
  }
}
