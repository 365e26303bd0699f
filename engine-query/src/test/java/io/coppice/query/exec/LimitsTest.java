package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What statements do with little memory: they work, or are refused and leave nothing behind. */
class LimitsTest {
  private static final long BUDGET = 200L << 20;

  @TempDir Path directory;

  @Tag("slow")
  @Test
  void tenThousandColumnsAreInsertedAndSelectedInHalfAGigabyte() throws Exception {
    System.out.print(
        ForkedJvm.run(ManyColumns.class, 512, 512, directory.toString(), "10000", "1000", "480"));
  }

  @Tag("slow")
  @Test
  void aHundredMillionRowsInFewGroupsFit() throws IOException {
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withMemoryBytes(BUDGET).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      String groups =
          "SELECT k, count(), sum(n) FROM (SELECT number % 1000 AS k, number AS n FROM"
              + " numbers(100000000)) GROUP BY k ORDER BY k LIMIT 2";
      assertThat(Texts.tsv(session, engine.allocator(), groups))
          .isEqualTo("0\t100000\t4999950000000\n1\t100000\t4999950100000");
    }
  }

  @Tag("slow")
  @Test
  void aHundredMillionGroupsAreRefusedWithinTheBudget() throws IOException {
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withMemoryBytes(BUDGET).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session
          .execute(
              "SET max_bytes_ratio_before_external_group_by = 0, max_bytes_ratio_before_external_join = 0")
          .close();
      for (String query :
          new String[] {
            "SELECT number, count() FROM numbers(100000000) GROUP BY number",
            "SELECT toString(number) AS s, count() FROM numbers(100000000) GROUP BY s",
            "SELECT uniqExact(number) FROM numbers(100000000)",
            "SELECT groupArray(number) FROM numbers(100000000)",
            "SELECT DISTINCT number FROM numbers(100000000) ORDER BY number DESC",
            "SELECT DISTINCT number FROM numbers(100000000) LIMIT 99999999, 1",
            "SELECT number FROM numbers(100000000) LIMIT 1 BY number",
            "SELECT 1 WHERE 5 IN (SELECT number FROM numbers(100000000))",
            "SELECT count() FROM numbers(10) WHERE toString(number) IN (SELECT toString(number)"
                + " FROM numbers(100000000))",
            "SELECT number FROM numbers(100000000) ORDER BY number DESC"
                + " SETTINGS max_bytes_ratio_before_external_sort = 0"
          }) {
        assertThatThrownBy(() -> Texts.tsv(session, engine.allocator(), query))
            .as(query)
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED));
        assertThat(engine.allocator().getAllocatedMemory()).as(query).isZero();
      }
      assertThat(engine.allocator().getPeakMemoryAllocation()).isLessThanOrEqualTo(BUDGET);
      assertThat(Texts.tsv(session, engine.allocator(), "SELECT 1")).isEqualTo("1");
    }
  }

  @Test
  @Tag("extended")
  void aSortByManyKeysStaysWithinTheBudget() throws IOException {
    String query =
        "SELECT number FROM numbers(2500000) ORDER BY number % 7, number % 5, number % 3, number"
            + " DESC";
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withMemoryBytes(BUDGET).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      assertThat(Texts.tsv(session, engine.allocator(), query + " OFFSET 2499999"))
          .isEqualTo("104");
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
      assertThat(Texts.tsv(session, engine.allocator(), query + " LIMIT 1")).isEqualTo("2499945");
    }
  }

  @Test
  void findingTheColumnsOfDeeplyNestedJsonFailsWithItsLine() throws IOException {
    Path file =
        Files.writeString(
            directory.resolve("deep.jsonl"),
            "{\"k\":1}\n{\"v\":" + "[".repeat(30_000) + "]".repeat(30_000) + "}\n");
    try (Engine engine = Engine.open(directory.resolve("data"))) {
      assertThatThrownBy(() -> new Session(engine).execute("SELECT * FROM file('" + file + "')"))
          .isInstanceOf(EngineException.class)
          .hasMessageContainingAll("deep.jsonl", "line 2", "nested deeper than 1000 levels");
    }
  }

  @Test
  void aSetIsHeldAsLongAsTheRowsThatAskIt() throws IOException {
    try (Engine engine =
        Engine.open(EngineConfig.at(directory).withMemoryBytes(BUDGET).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      String set = "SELECT number FROM numbers(100000)";
      try (QueryResult result =
          session.execute("SELECT number FROM numbers(9) WHERE number IN (" + set + ")")) {
        assertThat(result.next()).isTrue();
        assertThat(engine.allocator().getAllocatedMemory()).isGreaterThan(100_000 * 16L);
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
  }
}
