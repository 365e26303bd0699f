package io.coppice.bench;

import io.coppice.engine.Engine;
import io.coppice.engine.access.Login;
import io.coppice.query.Session;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What access checks add to a point query in one process, where no network hides them. Each query
 * has a new session, as over HTTP, and one kind also checks the password for each. There are 1,000
 * other users. The time is the thread's CPU time, in the median of rounds in which the kinds take
 * turns.
 *
 * <pre>bench/run AccessChecks [ROUNDS]</pre>
 */
public final class AccessChecks {
  private static final int ROWS = 1_000_000;
  private static final int QUERIES = 50;
  private static final String NO_USER = "no user";
  private static final String LOGIN = "database, with a login";
  private static final String BY_HAND = "no user, with the policy's condition";
  private static final List<String> KINDS =
      List.of(NO_USER, "database", LOGIN, "columns", BY_HAND, "policy");

  private AccessChecks() {}

  public static void main(String[] arguments) throws IOException {
    int rounds = arguments.length == 0 ? 200 : Integer.parseInt(arguments[0]);
    Path directory = BenchData.directory().resolve("access-checks");
    BenchData.deleteRecursively(directory);
    try (Engine engine = Engine.open(directory)) {
      Session admin = new Session(engine);
      for (String sql :
          List.of(
              "CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT number AS k, toUInt8(number % 7) AS g, toString(number) AS s, number * 3 AS v FROM numbers("
                  + ROWS
                  + ")",
              "CREATE USER "
                  + IntStream.range(0, 1000)
                      .mapToObj(i -> "u" + i)
                      .collect(Collectors.joining(", ")),
              "CREATE ROLE reader",
              "GRANT SELECT ON default.* TO reader",
              "CREATE USER database, policy IDENTIFIED BY 'secret' DEFAULT ROLE reader",
              "CREATE USER columns IDENTIFIED BY 'secret'",
              "GRANT SELECT(k, s) ON t TO columns",
              "CREATE ROW POLICY p ON t USING g < 7 TO policy",
              "SET max_threads = 1",
              "CREATE PROFILE one SETTINGS max_threads = 1 TO ALL")) {
        admin.update(sql);
      }
      Map<String, List<Double>> micros = new HashMap<>();
      for (int round = -rounds; round < rounds; round++) { // the first half warms up
        for (String kind : KINDS) {
          double time = round(engine, admin, kind, round);
          if (round >= 0) {
            micros.computeIfAbsent(kind, any -> new ArrayList<>()).add(time);
          }
        }
      }
      for (String kind : KINDS) {
        double own = median(micros.get(kind));
        double base =
            median(micros.get(kind.equals("policy") || kind.equals(BY_HAND) ? BY_HAND : NO_USER));
        System.out.printf(
            Locale.ROOT, "%-40s %7.1f us  %+5.1f %%%n", kind, own, 100 * (own / base - 1));
      }
    }
    BenchData.deleteRecursively(directory);
  }

  private static double round(Engine engine, Session template, String kind, int round)
      throws IOException {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    SplittableRandom keys = new SplittableRandom(round * 31L + kind.hashCode());
    Login login = kind.startsWith(NO_USER) ? null : login(engine, kind.split(",", -1)[0]);
    long start = threads.getCurrentThreadCpuTime();
    for (int i = 0; i < QUERIES; i++) {
      Session session =
          login == null
              ? template.copy()
              : template.copyFor(kind.equals(LOGIN) ? login(engine, "database") : login);
      int key = keys.nextInt(ROWS);
      String sql =
          "SELECT s FROM t WHERE " + (kind.equals(BY_HAND) ? "g < 7 AND " : "") + "k = " + key;
      if (!session.query(String.class, sql).equals(List.of(Integer.toString(key)))) {
        throw new IOException("a wrong answer to " + sql);
      }
    }
    return (threads.getCurrentThreadCpuTime() - start) / 1e3 / QUERIES;
  }

  private static Login login(Engine engine, String user) {
    return engine.access().login(user, "secret", InetAddress.getLoopbackAddress());
  }

  private static double median(List<Double> values) {
    return values.stream().sorted().toList().get(values.size() / 2);
  }
}
