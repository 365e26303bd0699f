package io.coppice.query.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.FixedLocale;
import io.coppice.engine.scan.ArrowExport;
import io.coppice.engine.scan.ScanPlan;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import org.apache.arrow.c.ArrowArrayStream;
import org.duckdb.DuckDBConnection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArrowExportTest {
  @TempDir Path directory;

  @Test
  @FixedLocale(reason = "Arrow's C interface writes the widths of types in the locale's digits")
  void duckDbGetsTimesNamesAndUuidsAtAnyDepthOverManyBatches() throws Exception {
    try (ScanFixture db = new ScanFixture(directory, 0)) {
      db.run(
          """
          CREATE TABLE t (k UInt64, x DateTime('Europe/Berlin'), fine Nullable(DateTime64(4)), u UUID,
            names Array(Enum8('a' = -1, 'b' = 2)), m Map(String, DateTime), s LowCardinality(String))
          ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 100""",
          """
          INSERT INTO t SELECT number, 4294967295 - number, if(number = 0, '2026-01-01 00:00:00.0001', NULL),
            '00112233-4455-6677-8899-aabbccddeeff', ['b', 'a'], map('x', toDateTime(7)), toString(number % 3)
          FROM numbers(5000)""");
      for (boolean finalRows : List.of(false, true)) {
        try (ScanPlan plan =
                db.engine
                    .table("t")
                    .newScan()
                    .finalRows(finalRows)
                    .batchRows(100)
                    .splitBytes(50_000)
                    .plan();
            ArrowArrayStream stream = ArrowArrayStream.allocateNew(db.allocator);
            Connection duckdb = DriverManager.getConnection("jdbc:duckdb:");
            Statement sql = duckdb.createStatement()) {
          ArrowExport.toCStream(plan.open(db.allocator), db.allocator, stream);
          duckdb.unwrap(DuckDBConnection.class).registerArrowStream("t", stream);
          try (ResultSet row =
              sql.executeQuery(
                  """
                  SELECT concat_ws(' ', sum(k), epoch_ms(max(x)), epoch_us(max(fine)), count(fine), max(u), max(names),
                    epoch_ms(max(m['x'])), count(DISTINCT s)) FROM t""")) {
            assertThat(row.next()).isTrue();
            assertThat(row.getString(1))
                .isEqualTo(
                    "12497500 4294967295000 1767225600000100 1 00112233-4455-6677-8899-aabbccddeeff b a 7000 3");
          }
        }
        assertThat(db.allocator.getAllocatedMemory()).isZero();
      }
    }
  }
}
