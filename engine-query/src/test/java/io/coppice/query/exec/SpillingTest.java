package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Joins, windows and sets give on disk what they give in memory. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class SpillingTest {
  private static final String JOIN_SPILLS = "max_bytes_before_external_join = 1";
  private static final String WINDOW_SPILLS =
      "max_bytes_before_external_sort = 1, max_block_size = 700";

  private Path directory;
  private Engine engine;
  private Session session;

  @BeforeAll
  void load(@TempDir Path temporary) throws IOException {
    directory = temporary;
    engine =
        Engine.open(
            EngineConfig.at(directory)
                .withThreads(4)
                .withBackgroundThreads(0)
                .withDurability(Durability.FAST));
    session = new Session(engine);
    for (String table : List.of("a", "b")) {
      ask(
          ("CREATE TABLE %1$s ENGINE = MergeTree ORDER BY id AS SELECT toInt64(number) AS id,"
                  + " nullIf(cityHash64(id, '%1$s') %% 1500, 7) AS k, toString(id %% 3) AS s,"
                  + " [id %% 2, 1] AS list, if(id %% 50 = 0, nan, intDiv(id, 3) / 4) AS f FROM numbers(3000)")
              .formatted(table));
    }
    ask("CREATE TABLE big (id Int64, k Int64) ENGINE = MergeTree ORDER BY id");
    ask("INSERT INTO big SELECT number, bitShiftRight(intHash64(number), 1) FROM numbers(1000000)");
  }

  @AfterEach
  void nothingIsLeft() throws IOException {
    assertThat(engine.allocator().getAllocatedMemory()).isZero();
    if (Files.exists(directory.resolve("tmp"))) {
      try (Stream<Path> files = Files.walk(directory.resolve("tmp"))) {
        assertThat(files.filter(Files::isRegularFile)).isEmpty();
      }
    }
  }

  @AfterAll
  void close() {
    engine.close();
  }

  private String ask(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  private void refused(ErrorCode code, String sql) {
    assertThatThrownBy(() -> ask(sql), sql)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  /** The rows are equal in any order, and the settings do make the query write files. */
  private void sameWith(String settings, String query) throws IOException {
    assertThat(ask(query + " SETTINGS " + settings).lines().sorted().toList())
        .as(query)
        .isEqualTo(ask(query).lines().sorted().toList());
    refused(
        ErrorCode.TOO_MANY_ROWS_OR_BYTES,
        query + " SETTINGS max_temporary_data_on_disk_size_for_query = 1, " + settings);
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "INNER",
        "LEFT",
        "RIGHT",
        "FULL",
        "ANY INNER",
        "ANY LEFT",
        "ANY RIGHT",
        "SEMI LEFT",
        "SEMI RIGHT",
        "ANTI LEFT",
        "ANTI RIGHT"
      })
  void everyKindOfJoin(String kind) throws IOException {
    for (String condition :
        List.of(
            "ON a.k = b.k",
            "USING (k, s)",
            "ON a.k + 1 = b.k AND a.list = b.list",
            "ON a.k IS NOT DISTINCT FROM b.k AND a.id < b.id",
            "ON a.k % 2 = b.k")) {
      sameWith(JOIN_SPILLS, "SELECT * FROM a " + kind + " JOIN b " + condition);
    }
    sameWith(
        JOIN_SPILLS + ", join_use_nulls = 1",
        "SELECT count(), sum(ifNull(a.id, 0)) FROM a " + kind + " JOIN b USING k");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT a.id, b.id FROM a ASOF JOIN b ON a.s = b.s AND a.id * 2 > b.id",
        "SELECT a.id, b.id FROM a ASOF LEFT JOIN b ON a.k = b.k AND a.id <= b.id",
        "SELECT a.s, b.s, count() FROM a JOIN b USING k GROUP BY CUBE(a.s, b.s)",
        "SELECT a.id, b.id, c.id FROM a JOIN b ON a.k = b.k JOIN a AS c ON c.k = b.id",
        "SELECT a.id, x FROM a JOIN (SELECT a.k AS k, b.id AS x FROM a JOIN b USING k) AS r USING k"
      })
  void joinsBesideOtherSteps(String query) throws IOException {
    sameWith(JOIN_SPILLS, query);
  }

  /** Many groups make the scan begin again, and a large partition is split again. */
  @Test
  @Tag("slow")
  void aLargeJoinBelowManyGroups() throws IOException {
    String query =
        "SELECT count(), sum(n * i) FROM (SELECT x.k, count() AS n, max(y.id) AS i"
            + " FROM big AS x JOIN big AS y USING k GROUP BY x.k)";
    sameWith("max_memory_usage = 60000000", query);
    sameWith(JOIN_SPILLS, query);
    sameWith(
        JOIN_SPILLS,
        "SELECT count(), sum(number) FROM big JOIN numbers(3000000) AS n ON number = id * 2");
  }

  @Test
  void rowsOfOneKeyThatNothingMatchesNeedNoMemory() throws IOException {
    assertThat(
            ask(
                "SELECT count(), sum(number) FROM (SELECT 1 AS k) AS l FULL JOIN (SELECT number,"
                    + " toUInt8(number * 0) AS k FROM numbers(2000000)) AS r USING k"
                    + " SETTINGS max_memory_usage = 30000000"))
        .isEqualTo("2000001\t1999999000000");
  }

  static Stream<String> windows() {
    List<String> bounds =
        List.of(
            "UNBOUNDED PRECEDING",
            "900 PRECEDING",
            "CURRENT ROW",
            "3 FOLLOWING",
            "UNBOUNDED FOLLOWING");
    Stream.Builder<String> windows = Stream.builder();
    for (int start = 0; start < bounds.size() - 1; start++) {
      for (int end = Math.max(1, start); end < bounds.size(); end++) {
        String frame = " BETWEEN " + bounds.get(start) + " AND " + bounds.get(end);
        windows.add("ORDER BY intDiv(id, 800), id ROWS" + frame);
        windows.add("PARTITION BY id > 1400, id < 10 ORDER BY k DESC RANGE" + frame);
        windows.add("ORDER BY f RANGE" + frame);
      }
    }
    return Stream.concat(windows.build(), Stream.of("", "PARTITION BY s", "ORDER BY s"));
  }

  @ParameterizedTest
  @Tag("extended")
  @MethodSource("windows")
  void everyKindOfFrame(String window) throws IOException {
    sameWith(
        WINDOW_SPILLS,
        "SELECT id, count() OVER w, sum(k) OVER w, cityHash64(groupArray(id) OVER w),"
            + " lagInFrame(s, 800) OVER w, leadInFrame(list, id % 1000, [9]) OVER w,"
            + " nth_value(k, 2) OVER w FROM a WINDOW w AS ("
            + window
            + ")");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ORDER BY id",
        "ORDER BY s",
        "PARTITION BY intDiv(id, 1400) ORDER BY k",
        "ORDER BY f"
      })
  void ranks(String window) throws IOException {
    sameWith(
        WINDOW_SPILLS,
        "SELECT id, row_number() OVER w, rank() OVER w, dense_rank() OVER w, percent_rank() OVER w,"
            + " cume_dist() OVER w, ntile(7) OVER w, lag(k) OVER w FROM a WINDOW w AS ("
            + window
            + ")");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT count(), sum(n) FROM big JOIN (SELECT number AS n FROM numbers(3000000)) AS r ON n = id",
        "SELECT sum(s), max(r) FROM (SELECT sum(number) OVER (ROWS UNBOUNDED PRECEDING) AS s,"
            + " count() OVER () AS r FROM numbers(3000000))",
        "SELECT count() FROM big WHERE k IN (SELECT bitShiftRight(intHash64(number * 9), 1) FROM numbers(2000000))",
        "SELECT count() FROM big WHERE toString(id) NOT IN (SELECT number * 9 FROM numbers(1000000))"
      })
  @Tag("slow")
  void aMemoryLimitAloneMakesThemSpill(String query) throws IOException {
    sameWith("max_memory_usage = 40000000", query);
  }

  @Test
  void limitsCountWhatIsOnDisk() throws IOException {
    String settings = " SETTINGS max_block_size = 100, " + JOIN_SPILLS;
    refused(
        ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
        "SELECT count() FROM a JOIN b USING k" + settings + ", max_rows_in_join = 2999");
    String set = "SELECT count() FROM a WHERE id IN (SELECT number % 1000 FROM numbers(5000))";
    assertThat(ask(set + settings + ", max_rows_in_set = 1000")).isEqualTo("1000");
    refused(ErrorCode.SET_SIZE_LIMIT_EXCEEDED, set + settings + ", max_rows_in_set = 999");
    sameWith("max_block_size = 100, " + JOIN_SPILLS, set);
  }
}
