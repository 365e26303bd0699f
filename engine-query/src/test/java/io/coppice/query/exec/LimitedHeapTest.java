package io.coppice.query.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A short heap divides batches into slices, which changes no row and no id of a block. */
class LimitedHeapTest {
  private static final long SHORT_BYTES = 32 << 20;
  private static final String WIDE =
      "SELECT number AS k, repeat(toString(number), 200) AS s FROM numbers(6000)";

  @TempDir Path directory;
  private Engine engine;
  private Session session;

  @BeforeEach
  void open() throws IOException {
    engine =
        Engine.open(
            EngineConfig.at(directory).withDurability(Durability.FAST).withBackgroundThreads(0));
    session = new Session(engine);
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String ask(String query) throws IOException {
    return Texts.tsv(session, engine.allocator(), query).strip();
  }

  @Test
  void wideResultsComeInSlices() throws IOException {
    String whole = ask(WIDE);
    engine.limitHeap(SHORT_BYTES);
    assertThat(ask(WIDE)).isEqualTo(whole);
    assertThat(
            ask("SELECT max(blockSize()) < 6000, uniqExact(s) > 0 FROM (" + WIDE + " LIMIT 6000)"))
        .isEqualTo("1\t1");
  }

  @Test
  @Tag("extended")
  void storedExpressionsHaveTheSameValuesInSlices() throws IOException {
    List<String> whole = changedRows("whole");
    engine.limitHeap(SHORT_BYTES);
    assertThat(changedRows("sliced")).isEqualTo(whole);
  }

  private List<String> changedRows(String table) throws IOException {
    List<String> sums = new ArrayList<>();
    for (String statement :
        List.of(
"""
CREATE TABLE @ (k UInt64, s String, low LowCardinality(String) DEFAULT left(s, 1),
  n Nullable(String) DEFAULT nullIf(left(s, 2), '11'), m Map(String, Array(UInt8)) DEFAULT map(left(s, 3), range(k % 3)),
  d Dynamic DEFAULT nullIf(left(s, 1), '2'), same UInt8 DEFAULT ignore(s),
  INDEX i left(s, 4) TYPE minmax, CONSTRAINT c CHECK s != '', PROJECTION p (SELECT left(s, 2), count() GROUP BY left(s, 2)))
PARTITION BY cityHash64(s) % 2 ORDER BY (cityHash64(s), k) SETTINGS min_bytes_for_wide_part = 0""",
            "INSERT INTO @ (k, s) " + WIDE + " ORDER BY s",
            "ALTER TABLE @ UPDATE n = right(s, 3), low = right(s, 2), m = map(s, [1]) WHERE s LIKE '%7%' SETTINGS mutations_sync = 1",
            "ALTER TABLE @ ADD COLUMN added Tuple(String, UInt64) DEFAULT (concat(low, s), length(s))",
            "ALTER TABLE @ DELETE WHERE concat(low, s) LIKE '%55%' SETTINGS mutations_sync = 1",
            "OPTIMIZE TABLE @ FINAL")) {
      session.update(statement.replace("@", table));
      sums.add(
          ask(
              "SELECT count(), sum(cityHash64(toString(tuple(*)), _partition_id)) FROM "
                  + table
                  + " WHERE left(s, 4) > '15'"));
    }
    return sums;
  }

  @Test
  @Tag("extended")
  void aRetryUnderAnotherLimitCountsOnce() throws IOException {
    for (String table : List.of("t", "copied", "doubled")) {
      session.update(
          "CREATE TABLE "
              + table
              + " (k UInt64, s String) ORDER BY k SETTINGS non_replicated_deduplication_window = 100");
    }
    session.update("CREATE MATERIALIZED VIEW a TO copied AS SELECT k, repeat(s, 2) AS s FROM t");
    session.update(
        "CREATE MATERIALIZED VIEW b TO doubled AS SELECT k, repeat(s, n) AS s FROM t ARRAY JOIN [1, 2] AS n");
    for (long limit : new long[] {0, SHORT_BYTES}) {
      engine.limitHeap(limit);
      session.update(
          "INSERT INTO t SETTINGS insert_deduplication_token = 'one', min_insert_block_size_rows = 1000 "
              + WIDE);
      assertThat(ask("SELECT count() FROM merge('^(t|copied|doubled)$')")).isEqualTo("24000");
    }
  }

  @Test
  void aDistinctCountThatFailsLeavesNoFile() throws IOException {
    String query =
        "SELECT uniqExact(number + throwIf(number = 590000)) FROM numbers(600000) SETTINGS max_bytes_before_external_group_by = 100000";
    long before = fileCount();
    assertThatThrownBy(() -> ask(query)).hasMessageContaining("throwIf");
    assertThatThrownBy(
            () ->
                ask(
                    query
                        + ", max_threads = 1, max_temporary_data_on_disk_size_for_query = 1000000"))
        .hasMessageContaining("temporary files");
    assertThat(fileCount()).isEqualTo(before);
  }

  private long fileCount() throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).count();
    }
  }
}
