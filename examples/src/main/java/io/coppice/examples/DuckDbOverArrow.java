package io.coppice.examples;

import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.engine.scan.ArrowExport;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import org.apache.arrow.c.ArrowArrayStream;
import org.apache.arrow.memory.BufferAllocator;
import org.duckdb.DuckDBConnection;

/**
 * Lets DuckDB query a Coppice table through Arrow's C stream interface. It needs {@code
 * io.coppice:engine}, {@code org.apache.arrow:arrow-c-data} and {@code org.duckdb:duckdb_jdbc}.
 * Arrow's C interface needs the JVM option {@code --add-opens=java.base/java.nio=ALL-UNNAMED}. The
 * argument is a new data directory.
 */
public final class DuckDbOverArrow {
  private static final String BY_STATE =
      "SELECT state, count(*), year(max(changed)) FROM tickets GROUP BY state ORDER BY state";

  private DuckDbOverArrow() {}

  public static void main(String[] arguments) throws IOException, SQLException {
    try (Engine engine = Engine.open(Path.of(arguments[0]))) {
      Table tickets =
          engine.createTable(
              "CREATE TABLE tickets (id UInt32, state Enum8('open' = 1, 'done' = 2), changed"
                  + " DateTime) ENGINE = ReplacingMergeTree(changed) ORDER BY id");
      try (Appender appender = tickets.appender()) {
        for (int id = 0; id < 1000; id++) {
          appender.append(id, "open", Instant.parse("2025-06-01T12:00:00Z"));
        }
        appender.flush();
        for (int id = 0; id < 1000; id += 4) {
          appender.append(id, "done", Instant.parse("2026-06-01T12:00:00Z"));
        }
      }
      // Coppice prunes and keeps the latest row of each ticket. DuckDB does the rest.
      query(tickets.newScan().finalRows(true).filter(Filter.less("id", 100)), engine.allocator());
    }
  }

  private static void query(TableScan scan, BufferAllocator allocator)
      throws IOException, SQLException {
    try (ScanPlan plan = scan.plan();
        ArrowArrayStream stream = ArrowArrayStream.allocateNew(allocator);
        Connection duckdb = DriverManager.getConnection("jdbc:duckdb:");
        Statement sql = duckdb.createStatement()) {
      ArrowExport.toCStream(plan.open(allocator), allocator, stream);
      duckdb.unwrap(DuckDBConnection.class).registerArrowStream("tickets", stream);
      try (ResultSet rows = sql.executeQuery(BY_STATE)) {
        while (rows.next()) {
          System.out.println(rows.getString(1) + " " + rows.getLong(2) + " " + rows.getInt(3));
        }
      }
    }
  }
}
