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
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * An insert through one aggregating materialized view, beside chDB: {@code bench/run ViewInserts
 * [ROWS [ROUNDS]]}. Both engines copy the same events from a table of their own, in turns. chDB
 * does not sync, and Coppice runs with and without syncs. The first round is not counted.
 */
public final class ViewInserts {
  private static final String COLUMNS =
      "(at DateTime('UTC'), site UInt32, kind LowCardinality(String), visitor UInt64, millis"
          + " UInt32)";
  private static final String VIEW =
      "CREATE MATERIALIZED VIEW hourly_%s TO hourly AS SELECT toStartOfHour(at) AS hour, site,"
          + " kind, count() AS events, sum(millis) AS millis, uniqState(visitor) AS visitors FROM"
          + " %1$s GROUP BY hour, site, kind";
  private static final String TOTALS =
      "SELECT toString((sum(events), sum(millis), uniqExact(hour, site, kind))) FROM hourly";

  private static final List<String> EMPTYING =
      List.of("TRUNCATE TABLE stored", "TRUNCATE TABLE hourly");

  private ViewInserts() {}

  private static List<String> schema(long rows) {
    return List.of(
        "CREATE TABLE input " + COLUMNS + " ENGINE = MergeTree ORDER BY tuple()",
        "INSERT INTO input SELECT 1700000000 + intDiv(number, 100), intHash32(number) % 200,"
            + " concat('kind ', toString(number % 7)), intHash64(number) % 100000, intHash32(number"
            + " + 1) % 5000 FROM numbers("
            + rows
            + ")",
        "CREATE TABLE stored " + COLUMNS + " ENGINE = MergeTree ORDER BY (site, at)",
        "CREATE TABLE discarded " + COLUMNS + " ENGINE = Null",
        "CREATE TABLE hourly (hour DateTime('UTC'), site UInt32, kind LowCardinality(String),"
            + " events SimpleAggregateFunction(sum, UInt64), millis SimpleAggregateFunction(sum,"
            + " UInt64), visitors AggregateFunction(uniq, UInt64)) ENGINE = AggregatingMergeTree"
            + " ORDER BY (site, kind, hour)",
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
        Engine durable = open(directory, Durability.DURABLE);
        Engine fast = open(directory, Durability.FAST)) {
      Map<Durability, Session> sessions = new EnumMap<>(Durability.class);
      sessions.put(Durability.DURABLE, new Session(durable));
      sessions.put(Durability.FAST, new Session(fast));
      for (String statement : schema(rows)) {
        for (Session session : sessions.values()) {
          session.execute(statement).close();
        }
        peer.run(statement);
      }
      for (int round = 0; round <= rounds; round++) {
        for (String source : List.of("stored", "discarded")) {
          String insert = "INSERT INTO " + source + " SELECT * FROM input";
          double theirRate = rows / 1e3 / peer.ask(insert, "Null").millis();
          String theirs = peer.text(TOTALS);
          for (String statement : EMPTYING) {
            peer.run(statement);
          }
          for (Durability durability : sessions.keySet()) {
            String name =
                "%s source, %s, million rows/s"
                    .formatted(source.equals("stored") ? "MergeTree" : "Null", durability);
            figures.note(
                "coppice", name, rows * 1e3 / nanos(sessions.get(durability), insert, theirs));
            figures.note("chdb", name, theirRate);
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

  private static Engine open(Path directory, Durability durability) {
    return Engine.open(
        EngineConfig.at(directory.resolve(durability.name())).withDurability(durability));
  }

  /** Times an insert, compares the view's totals with chDB's, and empties the tables. */
  private static long nanos(Session session, String insert, String theirs) throws IOException {
    long start = System.nanoTime();
    session.execute(insert).close();
    long nanos = System.nanoTime() - start;
    String ours = session.query(String.class, TOTALS).get(0);
    if (!ours.equals(theirs)) {
      throw new IllegalStateException("the views differ: " + ours + " and " + theirs);
    }
    for (String statement : EMPTYING) {
      session.execute(statement).close();
    }
    return nanos;
  }
}
