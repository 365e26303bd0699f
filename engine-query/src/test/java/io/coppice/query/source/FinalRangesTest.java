package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A large FINAL is divided into key ranges, and gives the rows of one merge in their order. */
@Tag("extended")
class FinalRangesTest {
  private static final int PARTS = 3;
  private static final int PART_ROWS = 200_000;

  /** A read that may end at a limit is not divided. */
  private static final String UNDIVIDED =
      "max_rows_to_read = 1000000000, read_overflow_mode = 'break'";

  private static final String REPLACING = "ReplacingMergeTree(v) ORDER BY k";

  /** A type of the column k, its value from a number n, and an engine with its keys. */
  private record Case(String type, String value, String engine) {}

  private static final List<Case> CASES =
      List.of(
          new Case("UInt32", "n", REPLACING),
          new Case("String", "toString(n)", "SummingMergeTree PARTITION BY g ORDER BY (g, k DESC)"),
          new Case("Int64", "n - 50000", "CollapsingMergeTree(s) PARTITION BY v % 2 ORDER BY k"),
          new Case("UInt32", "n", "VersionedCollapsingMergeTree(s, v) ORDER BY (k % 7, k)"),
          new Case("UInt32", "n", "ReplacingMergeTree PARTITION BY intDiv(k, 9000) ORDER BY k"),
          new Case("UInt32", "n", "CoalescingMergeTree PRIMARY KEY g ORDER BY (g, k)"),
          new Case("Nullable(Int32)", "if(n % 3 = 0, NULL, n)", "AggregatingMergeTree ORDER BY k"),
          new Case("Nullable(String)", "nullIf(toString(n % 9000), '5')", REPLACING + " DESC"),
          new Case("DateTime", "n * 60", "ReplacingMergeTree ORDER BY (toDate(k), v, k)"),
          new Case("Float64", "if(n % 9 = 0, nan, n / 2)", "ReplacingMergeTree ORDER BY (g, k)"),
          new Case("LowCardinality(String)", "toString(n % 3000)", REPLACING),
          new Case("UUID", "toUUID(hex(MD5(toString(n))))", REPLACING),
          new Case(
              "IPv6", "concat(hex(toUInt16(n % 999)), '::', hex(toUInt16(n / 999)))", REPLACING),
          new Case("Decimal(30, 2)", "n - 50000", REPLACING),
          new Case("Array(Int16)", "[n % 100 - 50, intDiv(n, 100)]", REPLACING),
          new Case("Tuple(Int8, String)", "(n % 100 - 50, toString(n))", REPLACING));

  private static final List<String> QUERIES =
      List.of(
          "SELECT count(), cityHash64(groupArray(cityHash64(toString((k, g, v, s, x, z)))))"
              + " FROM t FINAL",
          "SELECT count() FROM t FINAL",
          "SELECT count(), sum(x) FROM t FINAL PREWHERE v < 4 WHERE g != 1 AND x > 2",
          "SELECT k, z FROM t FINAL LIMIT 20000, 3");

  private Engine engine;
  private Session session;

  @BeforeEach
  void open(@TempDir Path directory) {
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withBackgroundThreads(0)
                .withThreads(4)
                .withDurability(Durability.FAST));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private void fill(Case table) throws IOException {
    session.update(
        ("CREATE OR REPLACE TABLE t (k %s, g UInt8, v UInt8, s Int8, x Nullable(Int64), z ALIAS x * 2)"
                + " ENGINE = %s SETTINGS allow_experimental_reverse_key = 1, allow_nullable_key = 1,"
                + " allow_dimensions_outside_sorting_key = 1, index_granularity = 1000")
            .formatted(table.type(), table.engine()));
    for (int part = 0; part < PARTS; part++) {
      session.update(
          ("INSERT INTO t SELECT %s, intDiv(n %% 10, 4), h %% 5, if(h %% 3 = 0, -1, 1), if(h %% 4 = 0,"
                  + " NULL, h %% 11) FROM (SELECT cityHash64(number, %s) AS h, toInt64(intDiv(h, 999)"
                  + " %% 150000) AS n FROM numbers(%s)) SETTINGS optimize_on_insert = 0")
              .formatted(table.value(), part, PART_ROWS));
    }
  }

  private String ask(String query, String settings) throws IOException {
    return Texts.tsv(session, engine.allocator(), query + " SETTINGS " + settings);
  }

  @Tag("sweep")
  @Test
  void rangesGiveWhatOneMergeGives() throws IOException {
    session.update("SET session_timezone = 'Asia/Tokyo'");
    for (Case table : CASES.subList(0, Sweep.size(2, CASES.size()))) {
      fill(table);
      if (table.engine().contains("v % 2")) {
        session.update("SET " + "do_not_merge_across_partitions_select_final" + " = 1");
        session.update("DELETE FROM t WHERE x = 7");
      }
      for (String query : QUERIES) {
        String whole = ask(query, UNDIVIDED);
        assertThat(ask(query, "max_threads = 4")).as("%s: %s", table, query).isEqualTo(whole);
      }
      assertThat(ask(QUERIES.get(0), "max_threads = 1")).isEqualTo(ask(QUERIES.get(0), UNDIVIDED));
    }
  }

  @Test
  void sharedGranulesCountOnceAndAnEarlyEndFreesEverything() throws IOException {
    fill(CASES.get(0));
    String query = "SELECT count(), sum(x) FROM t FINAL";
    String whole = ask(query, UNDIVIDED);
    long undividedBytes = session.read().bytes();
    long before = engine.allocator().getAllocatedMemory();

    assertThat(ask(query, "max_rows_to_read = " + PARTS * PART_ROWS)).isEqualTo(whole);
    assertThat(session.read().rows()).isEqualTo(PARTS * PART_ROWS);
    assertThat(session.read().bytes()).as("the read was divided").isGreaterThan(undividedBytes);

    assertThat(ask("SELECT k FROM t FINAL LIMIT 40000, 1", "max_threads = 4")).isNotEmpty();
    assertThatThrownBy(() -> ask("SELECT throwIf(k > 90000) FROM t FINAL", "max_threads = 4"))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.FUNCTION_THROW_IF_VALUE_IS_NON_ZERO));
    assertThat(engine.allocator().getAllocatedMemory()).isEqualTo(before);

    for (int megabytes : new int[] {4, 8, 16}) {
      assertThat(ask(query, "max_memory_usage = " + (megabytes << 20))).isEqualTo(whole);
    }
  }
}
