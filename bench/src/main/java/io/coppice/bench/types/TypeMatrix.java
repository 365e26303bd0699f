package io.coppice.bench.types;

import io.coppice.bench.BenchData;
import io.coppice.bench.BenchOptions;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Times each operator on each type, plain and with a NULL in every 20th row.
 *
 * <pre>
 * bench/run TypeMatrix [--rows 500000] [--rounds 10] [--only REGEX] [--types REGEX] [--settings 'standard_sql = 1']
 * </pre>
 *
 * <p>A cell is the time over that of plain Int64. A query runs on the calling thread, and the least
 * CPU time of that thread counts. All types hold the same integers in the same order, so each query
 * must give the same count as it does for Int64.
 */
public final class TypeMatrix {
  /**
   * @param value makes a value of the integer {@code $}
   */
  private record Type(String name, String value, boolean isNumber) {
    static Type number(String name) {
      return new Type(name, "CAST($ AS " + name + ")", true);
    }

    String of(String integer) {
      return value.replace("$", integer);
    }
  }

  private record Operator(String name, String query, boolean needsNumbers) {}

  private static final String TEXT = "concat('item ', leftPad(toString($), 6, '0'))";
  private static final List<Type> TYPES =
      List.of(
          Type.number("Int64"),
          Type.number("Int32"),
          Type.number("Float64"),
          Type.number("Decimal(9, 2)"),
          Type.number("Decimal(18, 2)"),
          Type.number("Decimal(38, 2)"),
          Type.number("Int128"),
          new Type("Date32", "toDate32($)", false),
          new Type("DateTime64(6)", "toDateTime64($, 6)", false),
          new Type("UUID", "reinterpretAsUUID(toUInt64($))", false),
          new Type("String", TEXT, false));

  /** Columns a and b have 50,000 values, and f has 100. {@code {7}} is a constant of the type. */
  private static final String ANY_TYPE =
      """
      filter: SELECT count(*) FROM t WHERE a BETWEEN {100} AND {20000}
      compare: SELECT count(*) FROM t WHERE a < b
      or: SELECT count(*) FROM t WHERE a < {100} OR b > {40000}
      in list: SELECT count(*) FROM t WHERE f IN ({1}, {5}, {70})
      in query: SELECT count(*) FROM t WHERE a IN (SELECT b FROM t WHERE id < 9000)
      case: SELECT count(*) FROM t WHERE CASE WHEN k < 500 THEN a ELSE {7} END < b
      coalesce: SELECT count(*) FROM t WHERE coalesce(a, b) < b
      greatest: SELECT count(*) FROM t WHERE greatest(a, {20000}) < b
      max: SELECT count(m) FROM (SELECT max(a) AS m FROM t) s WHERE m > {7}
      max by key: SELECT count(*) FROM (SELECT max(a) AS m FROM t GROUP BY k) s WHERE m > {49900}
      count distinct: SELECT count(DISTINCT a) FROM t
      few groups: SELECT max(n) FROM (SELECT count(*) AS n FROM t GROUP BY f) s
      many groups: SELECT max(n) FROM (SELECT count(*) AS n FROM t GROUP BY a) s
      two keys: SELECT max(n) FROM (SELECT count(*) AS n FROM t GROUP BY f, k) s
      join: SELECT sum(r.k) FROM t l JOIN (SELECT b, k FROM t WHERE id < 20000) r ON l.a = r.b
      join payload: SELECT count(*) FROM t l JOIN (SELECT id, b FROM t WHERE id < 1000) r ON l.k = r.id WHERE l.a < r.b
      top: SELECT sum(id) FROM (SELECT id FROM t ORDER BY a, id LIMIT 10) s
      sort: SELECT sum(id) FROM (SELECT id FROM t ORDER BY a, id LIMIT 10 OFFSET 300000) s
      rank: SELECT sum(r) FROM (SELECT rank() OVER (PARTITION BY f ORDER BY a) AS r FROM t) s
      top of groups: SELECT sum(id) FROM (SELECT id, row_number() OVER (PARTITION BY a ORDER BY b DESC, id) AS r FROM t) s WHERE r <= 2
      lag: SELECT count(*) FROM (SELECT b, lag(a, 1, a) OVER (PARTITION BY k ORDER BY id) AS m FROM t) s WHERE m < b
      running max: SELECT count(*) FROM (SELECT b, max(a) OVER (PARTITION BY k ORDER BY id) AS m FROM t) s WHERE m < b
      moving min: SELECT count(*) FROM (SELECT b, min(a) OVER (PARTITION BY k ORDER BY id ROWS 30 PRECEDING) AS m FROM t) s WHERE m < b
      running count: SELECT sum(m) FROM (SELECT count(f) OVER (PARTITION BY k ORDER BY id) AS m FROM t) s
      """;

  private static final String NUMBERS =
      """
      add: SELECT count(*) FROM t WHERE a + b - f < 30000
      multiply: SELECT count(*) FROM t WHERE f * f < b
      divide: SELECT count(*) FROM t WHERE a / 4 < b
      to float: SELECT count(*) FROM t WHERE toFloat64(a) < k
      sum: SELECT CAST(sum(a) AS Int64) FROM t
      sum of case: SELECT CAST(sum(CASE WHEN k < 500 THEN a ELSE 0 END) AS Int64) FROM t
      sum by key: SELECT count(*) FROM (SELECT sum(a) AS x, sum(b) AS y FROM t GROUP BY k) s WHERE x < y
      many sums: SELECT count(*) FROM (SELECT sum(a) AS x, sum(b) AS y FROM t GROUP BY k, id % 97) s WHERE x < y
      avg by key: SELECT count(*) FROM (SELECT avg(a) AS m FROM t GROUP BY k) s WHERE m < 25000.0001
      running sum: SELECT count(*) FROM (SELECT b, sum(f) OVER (PARTITION BY k ORDER BY id) AS m FROM t) s WHERE m < b
      moving avg: SELECT count(*) FROM (SELECT avg(a) OVER (PARTITION BY k ORDER BY id ROWS 30 PRECEDING) AS m FROM t) s WHERE m < 25000.0001
      """;

  private static final Pattern CONSTANT = Pattern.compile("\\{(\\d+)}");

  private final Session session;
  private final List<Type> types;

  private TypeMatrix(Session session, List<Type> types) {
    this.session = session;
    this.types = types;
  }

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws IOException {
    run(System.out, arguments);
  }

  static void run(PrintStream out, String... arguments) throws IOException {
    Map<String, String> defaults = new HashMap<>(Map.of("--rows", "500000", "--rounds", "10"));
    defaults.putAll(Map.of("--only", "", "--types", "", "--settings", "standard_sql = 0"));
    Map<String, String> options = BenchOptions.of(arguments, defaults);
    Pattern wanted = Pattern.compile("^Int64$|" + options.get("--types"));
    List<Type> types = TYPES.stream().filter(type -> wanted.matcher(type.name).find()).toList();
    List<Operator> operators = new ArrayList<>(operators(ANY_TYPE, false));
    operators.addAll(operators(NUMBERS, true));
    operators.removeIf(one -> !Pattern.compile(options.get("--only")).matcher(one.name).find());
    Path directory = BenchData.directory().resolve("type-matrix");
    BenchData.deleteRecursively(directory);
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      TypeMatrix matrix = new TypeMatrix(session, types);
      matrix.load(Long.parseLong(options.get("--rows")));
      session.update(
          "SET max_threads = 1, use_query_condition_cache = 0, " + options.get("--settings"));
      matrix.print(out, operators, Integer.parseInt(options.get("--rounds")));
    } finally {
      BenchData.deleteRecursively(directory);
    }
  }

  private static List<Operator> operators(String lines, boolean needsNumbers) {
    return lines
        .lines()
        .map(line -> line.split(": ", 2))
        .map(halves -> new Operator(halves[0], halves[1], needsNumbers))
        .toList();
  }

  /** Table 2n has the nth type, and the next one its Nullable form. */
  private void load(long rows) throws IOException {
    for (int table = 0; table < 2 * types.size(); table++) {
      StringBuilder columns = new StringBuilder();
      for (String name : List.of("a", "b", "f")) {
        String hash = "cityHash64(number, '" + name + "')";
        String value = types.get(table / 2).of(hash + (name.equals("f") ? " % 100" : " % 50000"));
        String nullable = "if(intHash32(" + hash + ") % 20 = 0, NULL, " + value + ")";
        columns.append(", ").append(table % 2 == 0 ? value : nullable).append(" AS ").append(name);
      }
      session.update(
          """
          CREATE TABLE t%s ENGINE = MergeTree ORDER BY id AS
          SELECT toInt32(number) AS id, toInt32(intHash32(number) %% 1000) AS k%s FROM numbers(%s)"""
              .formatted(table, columns, rows));
    }
  }

  private void print(PrintStream out, List<Operator> operators, int rounds) throws IOException {
    out.print("| plain / Nullable | Int64, ms |");
    types.forEach(type -> out.print(" " + type.name + " |"));
    out.println("\n" + "|---".repeat(types.size() + 2) + "|");
    for (Operator operator : operators) {
      double[] millis = measure(operator, rounds);
      out.printf(Locale.ROOT, "| %s | %.1f |", operator.name, millis[0]);
      for (int table = 0; table < millis.length; table += 2) {
        double plain = millis[table] / millis[0];
        double nullable = millis[table + 1] / millis[0];
        out.print(
            plain == 0 ? " |" : String.format(Locale.ROOT, " %.1f / %.1f |", plain, nullable));
      }
      out.println();
    }
  }

  /** The time on each table; 0 where the operator does not take the type. */
  private double[] measure(Operator operator, int rounds) throws IOException {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    double[] millis = new double[2 * types.size()];
    Map<Integer, String> answers = new HashMap<>();
    for (int turn = 0; turn < rounds * millis.length; turn++) {
      int table = turn % millis.length;
      Type type = types.get(table / 2);
      if (operator.needsNumbers && !type.isNumber) {
        continue;
      }
      String query =
          CONSTANT
              .matcher(operator.query.replaceAll("\\bt\\b", "t" + table))
              .replaceAll(constant -> type.of(constant.group(1)));
      long start = threads.getCurrentThreadCpuTime();
      String answer = answer(query);
      double took = (threads.getCurrentThreadCpuTime() - start) / 1e6;
      millis[table] = millis[table] == 0 ? took : Math.min(millis[table], took);
      if (!answers.computeIfAbsent(table % 2, any -> answer).equals(answer)) {
        throw new IllegalStateException(type.name + " gives another answer to " + query);
      }
    }
    return millis;
  }

  private String answer(String query) throws IOException {
    try (RowCursor row = session.execute(query).rows()) {
      row.next();
      return String.valueOf(row.getString(0));
    }
  }
}
