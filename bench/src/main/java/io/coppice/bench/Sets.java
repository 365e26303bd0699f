package io.coppice.bench;

import io.coppice.bench.QueryTimer.Times;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import java.io.IOException;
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
      System.out.println(Times.HEAD);
      for (Condition condition : CONDITIONS) {
        measure(condition, 200_000, rounds * 5, engine, peer);
        measure(condition, 2_000_000, rounds, engine, peer);
      }
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static void measure(
      Condition condition, int values, int rounds, Engine engine, ChdbPeer peer)
      throws IOException {
    String query =
        "SELECT toInt64(count()) FROM sets WHERE %s IN (SELECT %s FROM numbers(%s))"
            .formatted(condition.left(), condition.member(), values);
    Times times =
        new QueryTimer(engine, QueryTimer.WarmUp.forMillis(0)).measure(query, rounds, peer);
    if (!Answers.equal(query, new Session(engine), engine.allocator(), peer, System.out)) {
      throw new IllegalStateException("the answers differ for " + query);
    }
    System.out.println(times.row(condition.name() + ", " + values + " values"));
  }
}
