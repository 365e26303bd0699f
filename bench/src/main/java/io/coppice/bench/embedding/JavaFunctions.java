package io.coppice.bench.embedding;

import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.function.JavaFunction;
import io.coppice.query.InputTable;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * What does a function in Java cost, beside the built-in function that does the same?
 *
 * <pre>
 * bench/run JavaFunctions [ROUNDS]
 * </pre>
 *
 * <p>The two take turns on 10,000,000 rows and must give the same answer. The least time of each
 * counts.
 */
public final class JavaFunctions {
  private static final int ROWS = 10_000_000;

  /**
   * @param query in which %s stands for the function's name
   */
  private record Case(String builtIn, JavaFunction java, String query) {}

  private record Item(long id, String name) {}

  private JavaFunctions() {}

  private static List<Case> cases() throws NoSuchMethodException {
    JavaFunction sum =
        JavaFunction.aggregate(
            "total",
            () -> new long[1],
            (long[] state, Long n) -> state[0] += n,
            (into, from) -> into[0] += from[0],
            state -> state[0]);
    return List.of(
        new Case(
            "bitXor",
            JavaFunction.of("mixed", (Long a, Long b) -> a ^ b),
            "SELECT sum(%s(n, id)) FROM t"),
        new Case(
            "bitCount",
            JavaFunction.ofMethod("ones", Long.class.getMethod("bitCount", long.class)),
            "SELECT sum(%s(n)) FROM t"),
        new Case(
            "sqrt",
            JavaFunction.of("root", (Double x) -> Math.sqrt(x)),
            "SELECT max(%s(x)) FROM t"),
        new Case(
            "startsWith",
            JavaFunction.of("begins", (String text, String start) -> text.startsWith(start)),
            "SELECT countIf(%s(s, 'a')) FROM t"),
        new Case(
            "upper",
            JavaFunction.of("shout", (String text) -> text.toUpperCase(Locale.ROOT)),
            "SELECT max(%s(s)) FROM t"),
        new Case(
            "upper",
            JavaFunction.of("shout", (String text) -> text.toUpperCase(Locale.ROOT)),
            "SELECT max(%s(low)) FROM t"),
        new Case(
            "toDayOfYear",
            JavaFunction.of("nth_day", (LocalDate day) -> day.getDayOfYear()),
            "SELECT sum(%s(day)) FROM t"),
        new Case("sum", sum, "SELECT %s(n) FROM t"),
        new Case("sum", sum, "SELECT %s(n) AS r FROM t GROUP BY id %% 1000 ORDER BY r LIMIT 1"));
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException, NoSuchMethodException {
    int rounds = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 12;
    Path directory =
        Files.createTempDirectory(
            Files.createDirectories(Path.of(System.getProperty("coppice.bench.dir"))),
            "java-functions");
    try (Engine engine = Engine.open(EngineConfig.at(directory))) {
      Session session = new Session(engine);
      session.update(
          "CREATE TABLE t ORDER BY id AS SELECT toInt64(number) AS id, toInt64(intHash64(number))"
              + " AS n, intHash32(number) / 7 AS x, lower(hex(n)) AS s, toLowCardinality(left(s,"
              + " 2)) AS low, toDate(intHash32(number) % 20000) AS day FROM numbers("
              + ROWS
              + ")");
      session.update("OPTIMIZE TABLE t FINAL");
      session.update("SET use_columns_cache = 0");
      System.out.println("| | built-in, ms | Java, ms | ratio |\n|---|---|---|---|");
      for (Case one : cases()) {
        try (JavaFunction.Registration registered = one.java().deterministic().register()) {
          compare(
              session,
              one.query().formatted(one.builtIn()),
              one.query().formatted(one.java()),
              rounds);
        }
      }
      List<Item> items =
          LongStream.range(0, ROWS / 10).mapToObj(id -> new Item(id, "item " + id)).toList();
      session.input("items", InputTable.ofRecords(Item.class, items));
      session.update("CREATE TABLE stored ORDER BY id AS SELECT * FROM items");
      compare(
          session,
          "SELECT sum(id + length(name)) FROM stored",
          "SELECT sum(id + length(name)) FROM items",
          rounds);
    } finally {
      try (Stream<Path> files = Files.walk(directory)) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
    }
  }

  private static void compare(Session session, String builtIn, String java, int rounds)
      throws IOException {
    double[] least = {Double.MAX_VALUE, Double.MAX_VALUE};
    Set<List<String>> answers = new HashSet<>();
    for (int round = 0; round < 2 * rounds; round++) {
      long start = System.nanoTime();
      answers.add(session.query(String.class, round % 2 == 0 ? builtIn : java));
      least[round % 2] = Math.min(least[round % 2], (System.nanoTime() - start) / 1e6);
    }
    if (answers.size() != 1) {
      throw new IllegalStateException("the answers differ for " + java + ": " + answers);
    }
    System.out.printf(
        Locale.ROOT,
        "| %s | %.1f | %.1f | %.2f |%n",
        builtIn,
        least[0],
        least[1],
        least[0] / least[1]);
  }
}
