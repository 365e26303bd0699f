package io.coppice.bench;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/**
 * What does {@code IN (SELECT …)} cost with 200,000 and 2,000,000 values, beside chDB?
 *
 * <pre>
 * bench/run Sets [ROUNDS]
 * </pre>
 *
 * <p>The engines take turns and must give the same count. The least time of each counts.
 */
public final class Sets {
  private static final List<String> TABLE =
      List.of(
          "CREATE TABLE sets (id UInt64, s String) ENGINE = MergeTree ORDER BY id",
          "INSERT INTO sets SELECT number, toString(number) FROM numbers(200000)");

  private record Condition(String name, String left, String member) {}

  private static final List<Condition> CONDITIONS =
      List.of(
          new Condition("UInt64", "id", "number * 7"),
          new Condition("String", "s", "toString(number * 7)"),
          new Condition("Tuple", "(id, s)", "number * 7, toString(number * 7)"));

  private Sets() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    int rounds = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 15;
    Path directory = BenchData.directory().resolve("engine-sets");
    BenchData.deleteRecursively(directory);
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory))) {
      Session session = new Session(engine);
      for (String statement : TABLE) {
        session.execute(statement).close();
        peer.run(statement);
      }
      System.out.println("| set | values | Coppice ms | chDB ms | times chDB's |");
      System.out.println("| --- | --- | --- | --- | --- |");
      for (Condition condition : CONDITIONS) {
        measure(condition, 200_000, rounds * 5, session, peer);
        measure(condition, 2_000_000, rounds, session, peer);
      }
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static void measure(
      Condition condition, int values, int rounds, Session session, ChdbPeer peer)
      throws IOException {
    String query =
        "SELECT toInt64(count()) FROM sets WHERE %s IN (SELECT %s FROM numbers(%d))"
            .formatted(condition.left(), condition.member(), values);
    String expected = new String(peer.query(query, "TSV"), StandardCharsets.UTF_8).strip();
    double ours = Double.MAX_VALUE;
    double theirs = Double.MAX_VALUE;
    for (int round = 0; round < rounds; round++) {
      long start = System.nanoTime();
      try (QueryResult result = session.execute(query)) {
        if (!result.next()
            || !expected.equals(result.batch().getVector(0).getObject(0).toString())) {
          throw new IllegalStateException(query + " does not give " + expected);
        }
      }
      ours = Math.min(ours, (System.nanoTime() - start) / 1e6);
      theirs = Math.min(theirs, peer.ask(query, "Null").millis());
    }
    System.out.printf(
        "| %s | %d | %.1f | %.1f | %.2f |%n",
        condition.name(), values, ours, theirs, ours / theirs);
  }
}
