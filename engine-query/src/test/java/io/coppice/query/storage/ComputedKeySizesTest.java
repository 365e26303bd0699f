package io.coppice.query.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Expressions of keys and indexes count in the size of rows. The values are those of 26.7. */
class ComputedKeySizesTest {
  private final Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)));

  @AfterEach
  void close() {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(new Session(engine), engine.allocator(), statement);
  }

  private int marks() throws IOException {
    return Integer.parseInt(sql("SELECT marks FROM system.parts WHERE active").strip());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "''|ORDER BY p|37|33",
        "''|ORDER BY (p, length(p))|48|43",
        "''|PRIMARY KEY p ORDER BY (p, length(p))|48|33",
        "''|ORDER BY (p, length(p) + c)|48|43",
        ", INDEX i length(p) TYPE minmax|ORDER BY p|48|43",
        ", INDEX i length(p) TYPE minmax|ORDER BY (p, length(p))|48|43",
        ", INDEX i (c + 1, c + 2) TYPE minmax|ORDER BY p|61|55"
      })
  void insertsMergesAndDeletesCutTheGranulesOfClickHouse(
      String index, String key, int written, int afterDelete) throws IOException {
    sql(
        "CREATE TABLE t (p String, c UInt32%s) ENGINE = MergeTree %s".formatted(index, key)
            + " SETTINGS index_granularity_bytes = 1024, min_bytes_for_wide_part = 0");
    sql("INSERT INTO t SELECT 'aaaaaaaaaaaa', number + 1 FROM numbers(1500)");
    assertThat(marks()).isEqualTo(written);
    sql("OPTIMIZE TABLE t FINAL");
    assertThat(marks()).isEqualTo(written);
    sql("ALTER TABLE t DELETE WHERE c % 9 = 0 SETTINGS mutations_sync = 1");
    assertThat(marks()).isEqualTo(afterDelete);
  }

  @Test
  void theKeyCountsWhenAPartBecomesWide() throws IOException {
    sql(
        "CREATE TABLE t (c UInt32) ENGINE = MergeTree ORDER BY c + 1"
            + " SETTINGS min_bytes_for_wide_part = 5000");
    sql("INSERT INTO t SELECT number FROM numbers(1000)");
    assertThat(sql("SELECT part_type FROM system.parts")).isEqualTo("Wide");
  }
}
