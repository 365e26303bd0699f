package io.coppice.query.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The streams of the elements of maps and tuples give what the whole columns give. */
class ReadSubstreamsTest {
  private static final List<String> QUERIES =
      List.of(
          "SELECT id, mapKeys({m}), mapValues({l}), {p}.a, {p}.2, {p}.c, {p}.d FROM t",
          "SELECT id, mapValues({m}), mapKeys({l}), length({m}), {p}.e.1, tupleElement({p}, -1) FROM t WHERE id % 7 = 0",
          "SELECT {p}.b AS k, sum({p}.a), sum(length(mapKeys({l}))), max(mapValues({m})) FROM t GROUP BY k",
          "SELECT {p}.1, arrayMap(p -> p.a, [CAST(tuple(id), 'Tuple(a UInt32)')]) FROM t",
          "SELECT {p}.1, arrayMap(x -> x + {p}.a, {p}.d), mapValues({m}) FROM t WHERE {p}.b != '1'",
          "SELECT upper({p}.b), has(mapKeys({l}), {p}.b), {p}.a, {p}.1, {m}, mapKeys({m}) FROM t");

  private final SimDisk disk = new SimDisk(1);
  private final Engine engine =
      Engine.open(EngineConfig.on(disk).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private void create(String settings) throws IOException {
    sql(
        "CREATE TABLE t (id UInt32, m Map(String, Nullable(Int16)),"
            + " l Map(LowCardinality(String), Array(String)), p Tuple(a UInt32,"
            + " b LowCardinality(String), c Nullable(String), d Array(Int8), e Tuple(String, Int8)))"
            + " ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 64,"
            + " enable_block_number_column = 1, enable_block_offset_column = 1, "
            + settings);
    insert(0);
  }

  /** The element {@code a} is mostly 0, so that it is stored sparse. */
  private void insert(int first) throws IOException {
    sql(
        "INSERT INTO t (id, m, l, p) SELECT number AS n,"
            + " mapFromArrays(arrayMap(i -> toString(i), range(n % 4)), arrayMap(i -> nullIf(i, 1), range(n % 4))),"
            + " map(toString(n % 3), [toString(n)]),"
            + " (if(n % 50 = 0, n, 0), toString(n % 5), nullIf(toString(n % 3), '1'), range(n % 3), ('e', n % 9))"
            + " FROM numbers("
            + first
            + ", 500)");
  }

  private void compare(String query) throws IOException {
    String whole = sql(query.replaceAll("\\{(\\w)}", "identity($1)"));
    for (int reading = 0; reading < 3; reading++) { // the later ones from the cache of columns
      assertThat(sql(query.replaceAll("[{}]", "")).lines())
          .as(query)
          .containsExactlyInAnyOrderElementsOf(whole.lines().toList());
    }
  }

  private void compareAll() throws IOException {
    for (String query : QUERIES) {
      compare(query);
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "min_bytes_for_wide_part = 0",
        "min_bytes_for_wide_part = 0, string_serialization_version = 'single_stream'",
        "write_marks_for_substreams_in_compact_parts = 1",
        "write_marks_for_substreams_in_compact_parts = 0"
      })
  void elementsAreThoseOfTheWholeColumnAfterEachChange(String settings) throws IOException {
    create(settings);
    compareAll();
    sql("UPDATE t SET m = map('new', 1), p = (7, 'u', NULL, [], ('', 0)) WHERE id % 3 = 0");
    sql("DELETE FROM t WHERE id % 11 = 0");
    insert(500);
    compareAll();
    sql(
        "ALTER TABLE t ADD COLUMN x Map(UInt32, String) DEFAULT map(id, 'x'), ADD COLUMN y Tuple(Int8, String)");
    compare("SELECT id, mapKeys({x}), {y}.2 FROM t");
    sql("SYSTEM STOP MERGES t");
    sql(
        "ALTER TABLE t MODIFY COLUMN l Map(String, String) SETTINGS alter_sync = 0, mutations_sync = 0");
    compareAll();
    sql("ALTER TABLE t RENAME COLUMN p TO q SETTINGS alter_sync = 0, mutations_sync = 0");
    compare("SELECT id, {q}.a, {q}.c FROM t");
  }

  @Test
  void anElementIsReadAloneUnlessTheWholeColumnIsUsed() throws IOException {
    create("min_bytes_for_wide_part = 0");

    assertThat(sql("EXPLAIN SELECT mapKeys(m), p.2 FROM t")).contains("m.keys", "p.b");
    assertThat(sql("EXPLAIN SELECT mapKeys(m), m['1'] FROM t")).doesNotContain("m.keys");
    assertThat(sql("EXPLAIN SELECT p.2 FROM t WHERE p.a > 0")).doesNotContain("p.b");
  }

  private int deleteFiles(String directory, List<String> names) throws IOException {
    int deleted = 0;
    for (Disk.Entry entry : disk.list(directory)) {
      String path = directory.isEmpty() ? entry.name() : directory + "/" + entry.name();
      if (entry.directory()) {
        deleted += deleteFiles(path, names);
      } else if (names.contains(entry.name())) {
        disk.delete(path);
        deleted++;
      }
    }
    return deleted;
  }

  @Test
  void theFilesOfOtherElementsAreNotOpened() throws IOException {
    create("min_bytes_for_wide_part = 0");
    assertThat(deleteFiles("", List.of("m%2Ekeys.bin", "p%2Ec.bin"))).isEqualTo(2);

    assertThat(
            sql("SELECT sum(arraySum(x -> ifNull(x, 0), mapValues(m))), sum(p.a) FROM t").strip())
        .isEqualTo("250\t2250");
  }

  @Test
  void finalSumsTheWholeColumnFirst() throws IOException {
    sql(
        "CREATE TABLE s (k UInt8, v SimpleAggregateFunction(sumMap, Map(UInt8, UInt64))) ENGINE = AggregatingMergeTree ORDER BY k");
    sql("INSERT INTO s VALUES (1, {1: 2})");
    sql("INSERT INTO s VALUES (1, {1: 3, 2: 4})");

    assertThat(sql("SELECT mapValues(v) FROM s FINAL").strip()).isEqualTo("[5,4]");
  }
}
