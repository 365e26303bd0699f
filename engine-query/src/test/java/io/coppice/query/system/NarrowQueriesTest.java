package io.coppice.query.system;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.disk.sim.TrackingDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A query of a system table pays only for the rows and columns that it wants. */
class NarrowQueriesTest {
  private Engine engine;
  private Session session;

  private void open(EngineConfig config) throws IOException {
    engine = Engine.open(config.withBackgroundThreads(0));
    session = new Session(engine);
    session.update(
        "CREATE TABLE t (d Date, at DateTime, n Nullable(Int8), s String TTL d + 9, INDEX i s TYPE minmax, PROJECTION p (SELECT count() GROUP BY n)) ENGINE = MergeTree PARTITION BY (d, at) ORDER BY d TTL d + 10, d + 5 WHERE s = '', d + 3 RECOMPRESS CODEC(ZSTD)");
    session.update("INSERT INTO t SELECT toDate('2099-01-01') + number, 7, 1, 'a' FROM numbers(3)");
    session.update("ALTER TABLE t DETACH PARTITION ('2099-01-01', 7)");
    session.execute("CREATE VIEW v AS SELECT {x:Int8}").close();
  }

  @AfterEach
  void close() {
    engine.close();
  }

  private String text(String sql) throws IOException {
    return Texts.tsv(session, engine.allocator(), sql);
  }

  private static List<SystemTables.SystemTable> aboutTables() {
    return SystemTables.all().stream()
        .filter(
            table ->
                table.columns().stream()
                    .map(SystemTables.SystemColumn::name)
                    .toList()
                    .containsAll(List.of("database", "table")))
        .toList();
  }

  @Test
  void cellsAreReadAfterTheirPartsAreGone(@TempDir Path directory) throws IOException {
    open(EngineConfig.at(directory));
    SystemTables.Asked all =
        new SystemTables.Asked(engine, Optional.empty(), Map.of(), column -> Optional.empty());
    List<Runnable> checks = new ArrayList<>();
    for (SystemTables.SystemTable table : aboutTables()) {
      List<SystemRow> early = table.rows(all);
      List<SystemRow> late = table.rows(all);
      for (SystemTables.SystemColumn column : table.columns()) {
        List<String> cells = early.stream().map(row -> row.field(column.name())).toList();
        checks.add(() -> assertThat(late).map(row -> row.field(column.name())).isEqualTo(cells));
      }
    }
    session.update("DROP TABLE t SYNC");
    checks.forEach(Runnable::run);
  }

  @Test
  @Tag("extended")
  void namesAndCountsReadNoFile() throws IOException {
    TrackingDisk disk = new TrackingDisk(new SimDisk(1));
    open(EngineConfig.on(disk));
    disk.forgetReads();
    for (SystemTables.SystemTable table : SystemTables.all()) {
      // The rows of these two are znodes and files.
      if (!table.name().matches("zookeeper|coppice_removal_marks")) {
        text("SELECT count() FROM system." + table.name());
        assertThat(disk.pathsRead()).as(table.name()).isEmpty();
      }
    }
    assertThat(text("SELECT sum(rows), sum(bytes_on_disk) > 0 FROM system.parts"))
        .isEqualTo("2\t1");
    for (String query :
        List.of(
            "SELECT * FROM information_schema.columns",
            "SELECT * FROM information_schema.tables",
            "SHOW FULL TABLES",
            "SHOW COLUMNS FROM t",
            "SHOW INDEX FROM t")) {
      assertThat(text(query)).isNotEmpty();
      assertThat(disk.pathsRead()).as(query).isEmpty();
    }
    text("SELECT partition FROM system.parts");
    assertThat(disk.pathsRead()).isNotEmpty();
  }

  @Test
  @Tag("extended")
  void aColumnAloneHasItsValueAmongAll(@TempDir Path directory) throws IOException {
    open(EngineConfig.at(directory));
    SystemTables.Asked all =
        new SystemTables.Asked(engine, Optional.empty(), Map.of(), column -> Optional.empty());
    for (SystemTables.SystemTable table : aboutTables()) {
      List<SystemRow> whole = table.rows(all);
      for (SystemTables.SystemColumn column : table.columns()) {
        String name = column.name();
        assertThat(
                table.rows(all.withColumns(List.of(name))).stream()
                    .map(row -> row.field(name))
                    .toList())
            .as("%s.%s", table.name(), name)
            .isEqualTo(whole.stream().map(row -> row.field(name)).toList());
      }
    }
  }

  @Test
  @Tag("extended")
  void otherTablesAddLittleToAQueryAboutOne() throws IOException {
    open(EngineConfig.on(new SimDisk(1)));
    session.update("SET max_threads = 1");
    // Only the definitions of all tables tell which of them depend on one.
    String all = "SELECT * EXCEPT ('^loading_') FROM system.";
    List<String> queries =
        new ArrayList<>(
            List.of(
                all + "tables WHERE name = 't'",
                "SELECT * FROM information_schema.columns WHERE table_name = 't'",
                "SELECT * FROM information_schema.tables WHERE TABLE_SCHEMA = 'default'",
                "SHOW FULL TABLES",
                "SHOW COLUMNS FROM t",
                "SHOW INDEX FROM t"));
    for (SystemTables.SystemTable table : aboutTables()) {
      queries.add(all + table.name() + " WHERE database = currentDatabase()");
    }
    Map<String, Long> before = new HashMap<>();
    for (String query : queries) {
      text(query);
      before.put(query, allocatedBytes(query));
    }
    int others = 100;
    session.update("CREATE DATABASE other");
    for (int i = 0; i < others; i++) {
      session.update("CREATE TABLE other.t%s AS t".formatted(i));
      session.update("INSERT INTO other.t%s (d) VALUES ('2099-01-01')".formatted(i));
    }
    for (String query : queries) {
      assertThat((allocatedBytes(query) - before.get(query)) / others)
          .as("bytes for each other table in %s", query)
          .isLessThan(1500);
    }
  }

  private long allocatedBytes(String query) throws IOException {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long least = Long.MAX_VALUE;
    for (int run = 0; run < 2; run++) {
      long before = threads.getCurrentThreadAllocatedBytes();
      text(query);
      least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
    }
    return least;
  }
}
