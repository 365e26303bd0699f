package io.coppice.bench.tpcds;

import io.coppice.bench.BenchData;
import io.coppice.bench.DuckDbTables;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The tables in each engine's directory. They are loaded once, and kept between runs.
 *
 * @param schema the standard CREATE statement of each table
 * @param sorted whether a table is sorted by its integer columns that are NOT NULL
 */
record StoredTables(Map<String, String> schema, double scale, boolean sorted, int threads) {
  private static final Pattern KEY_COLUMN =
      Pattern.compile("(?i)(\\w+)\\s+(?:int|integer|bigint)\\s+not\\s+null");

  private interface Load {
    void into(Path directory) throws IOException, SQLException;
  }

  static Engine open(Path directory, int threads) {
    return Engine.open(EngineConfig.at(directory).withThreads(threads));
  }

  static Session session(Engine engine) throws IOException {
    Session session = new Session(engine);
    session.execute("SET standard_sql = 1, use_query_condition_cache = 0").close();
    return session;
  }

  Path coppice() throws IOException, SQLException {
    return loaded(
        "coppice",
        directory -> {
          try (Engine engine = open(directory, threads)) {
            Session session = session(engine);
            for (String statement : mergeTreeStatements()) {
              session.execute(statement).close();
            }
          }
        });
  }

  Path chdb() throws IOException, SQLException {
    return loaded(
        "chdb",
        directory -> {
          try (ChdbPeer peer = ChdbPeer.start(directory).withTimeout(Duration.ofHours(1))) {
            peer.run("SET data_type_default_nullable = 1");
            mergeTreeStatements().forEach(peer::run);
          }
        });
  }

  Path duckdb(BufferAllocator allocator) throws IOException, SQLException {
    return loaded(
        "duckdb",
        directory -> {
          try (DuckDbTables duckdb = DuckDbTables.open(directory, threads, allocator)) {
            for (String table : schema.keySet()) {
              duckdb.loadText(
                  table, schema.get(table), GeneratedRows.file(table, scale), key(table));
            }
          }
        });
  }

  private Path loaded(String engine, Load load) throws IOException, SQLException {
    Path root =
        BenchData.directory()
            .resolve(
                "tpcds-%s-%08x%s".formatted(scale, schema.hashCode(), sorted ? "-sorted" : ""));
    Path directory = root.resolve(engine);
    Path mark = root.resolve(engine + ".loaded");
    if (!Files.exists(mark) || !Files.exists(directory)) {
      Files.deleteIfExists(mark);
      BenchData.deleteRecursively(directory);
      load.into(Files.createDirectories(directory));
      Files.createFile(mark);
    }
    return directory;
  }

  private List<String> mergeTreeStatements() throws IOException {
    List<String> statements = new ArrayList<>();
    for (String table : schema.keySet()) {
      // The calendar begins in 1900, which ClickHouse's Date cannot hold.
      String create = schema.get(table).replaceAll("(?i)\\bdate\\b", "Date32");
      statements.add(
          "%s ENGINE = MergeTree ORDER BY tuple(%s)"
              .formatted(create, String.join(", ", key(table))));
      statements.add(
          "INSERT INTO %s FROM INFILE '%s' FORMAT TSV"
              .formatted(table, GeneratedRows.file(table, scale)));
      statements.add("OPTIMIZE TABLE " + table + " FINAL");
    }
    return statements;
  }

  private List<String> key(String table) {
    return sorted
        ? KEY_COLUMN.matcher(schema.get(table)).results().map(column -> column.group(1)).toList()
        : List.of();
  }
}
