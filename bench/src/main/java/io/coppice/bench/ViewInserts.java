package io.coppice.bench;

import io.coppice.base.disk.LocalDisk;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * An insert through one aggregating materialized view, beside chDB: {@code bench/run ViewInserts
 * [ROWS [ROUNDS]]}. Both engines copy the same events from a table of their own, in turns and
 * without syncs. The first round is not counted.
 */
public final class ViewInserts {
  private static final String COLUMNS =
      "(at DateTime('UTC'), site UInt32, kind LowCardinality(String), visitor UInt64, millis UInt32)";
  private static final String VIEW =
      "CREATE MATERIALIZED VIEW hourly_%s TO hourly AS SELECT toStartOfHour(at) AS hour, site, kind, count() AS events,"
          + " sum(millis) AS millis, uniqState(visitor) AS visitors FROM %1$s GROUP BY hour, site, kind";
  private static final String TOTALS =
      "SELECT toString((sum(events), sum(millis), uniqExact(hour, site, kind))) FROM hourly";

  private ViewInserts() {}

  private static List<String> schema(long rows) {
    return List.of(
        "CREATE TABLE input " + COLUMNS + " ENGINE = MergeTree ORDER BY tuple()",
        "INSERT INTO input SELECT 1700000000 + intDiv(number, 100), intHash32(number) % 200, concat('kind ', toString(number % 7)),"
            + " intHash64(number) % 100000, intHash32(number + 1) % 5000 FROM numbers("
            + rows
            + ")",
        "CREATE TABLE stored " + COLUMNS + " ENGINE = MergeTree ORDER BY (site, at)",
        "CREATE TABLE discarded " + COLUMNS + " ENGINE = Null",
        "CREATE TABLE hourly (hour DateTime('UTC'), site UInt32, kind LowCardinality(String), events SimpleAggregateFunction(sum, UInt64),"
            + " millis SimpleAggregateFunction(sum, UInt64), visitors AggregateFunction(uniq, UInt64))"
            + " ENGINE = AggregatingMergeTree ORDER BY (site, kind, hour)",
        VIEW.formatted("stored"),
        VIEW.formatted("discarded"),
        "SYSTEM STOP MERGES");
  }

  public static void main(String[] args) throws IOException {
    long rows = args.length > 0 ? Long.parseLong(args[0]) : 5_000_000;
    int rounds = args.length > 1 ? Integer.parseInt(args[1]) : 5;
    Path bench = Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir")));
    Path directory = Files.createTempDirectory(bench, "views");
    Figures figures = new Figures("chDB 26.7");
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("chdb"));
        Engine engine =
            Engine.open(
                EngineConfig.at(directory.resolve("coppice")).withDurability(Durability.FAST))) {
      Session session = new Session(engine);
      for (String statement : schema(rows)) {
        session.execute(statement).close();
        peer.run(statement);
      }
      for (int round = 0; round <= rounds; round++) {
        for (String source : List.of("stored", "discarded")) {
          String insert = "INSERT INTO " + source + " SELECT * FROM input";
          String name =
              (source.equals("stored") ? "MergeTree" : "Null") + " source, million rows/s";
          long start = System.nanoTime();
          session.execute(insert).close();
          figures.note("coppice", name, rows * 1e3 / (System.nanoTime() - start));
          figures.note("chdb", name, rows / 1e3 / peer.ask(insert, "Null").millis());
          String ours = session.query(String.class, TOTALS).get(0);
          if (!ours.equals(peer.text(TOTALS))) {
            throw new IllegalStateException(
                "the views differ: " + ours + " and " + peer.text(TOTALS));
          }
          for (String table : List.of("stored", "hourly")) {
            session.execute("TRUNCATE TABLE " + table).close();
            peer.run("TRUNCATE TABLE " + table);
          }
        }
        if (round == 0) {
          figures.clear();
        }
      }
    } finally {
      new LocalDisk(bench).deleteRecursively(directory.getFileName().toString());
    }
    figures.print(System.out);
  }
}
