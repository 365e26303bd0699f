package io.coppice.jdbc;

import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Draws tables, and upserts whose result is defined. {@code t} has a key of one column, {@code c}
 * one of two, and {@code n} none. {@code s} is a source with equal keys.
 */
final class RandomUpserts {
  static final List<String> TARGETS = List.of("t", "c", "n");

  private static final String VALUES =
      "v INTEGER CHECK (v < 90), w INTEGER NOT NULL DEFAULT 7, x VARCHAR, d DECIMAL(9, 2)";
  private static final List<String> SET_COLUMNS = List.of("v", "w", "x", "d");

  /** DuckDB takes no subquery beside it. */
  private static final String EXCLUDED = "excluded.";

  private final Random random;
  private String table;

  /** The makers of the parameters that have been drawn; null while values are literals. */
  private List<Supplier<Object>> parameters;

  /** A statement with parameters, and its sets of values. */
  record Batch(String sql, List<List<Object>> sets) {}

  RandomUpserts(long seed) {
    random = new Random(seed);
  }

  static List<String> definitions() {
    return List.of(
        "CREATE TABLE t (k INTEGER PRIMARY KEY, j TIMESTAMP, " + VALUES + ")",
        "CREATE TABLE c (k INTEGER, j TIMESTAMP, " + VALUES + ", PRIMARY KEY (j, k))",
        "CREATE TABLE n (k INTEGER NOT NULL, j TIMESTAMP, " + VALUES + ")",
        "CREATE TABLE s (k BIGINT, j TIMESTAMP, v INTEGER, w INTEGER, x VARCHAR, d DECIMAL(9, 2))");
  }

  /** The clauses that only Coppice gets. They change how the rows are stored. */
  String layout(String definition) {
    return (definition.contains(" s ") ? "" : any("", "", " PARTITION BY w % 2"))
        + (definition.contains(" n ") ? any("", " ORDER BY k") : "")
        + " SETTINGS index_granularity = "
        + any(1, 2, 8192)
        + any("", ", min_bytes_for_wide_part = 0");
  }

  String filling(String name) {
    table = name;
    return "INSERT INTO " + name + " VALUES " + rows(allColumns(), 1 + random.nextInt(8));
  }

  String statement() {
    table = any("t", "t", "c", "n");
    return switch (random.nextInt(table.equals("n") ? 5 : 9)) {
      case 0, 1, 2 -> merge(source());
      case 3 ->
          "UPDATE %s AS o SET %s FROM %s WHERE o.k = e.k%s"
              .formatted(
                  table, set("o.", "e."), distinctSource(), any("", " AND " + test("o.", "e.")));
      case 4 ->
          "DELETE FROM %s AS o USING %s WHERE o.k = e.k AND %s"
              .formatted(
                  table,
                  // DuckDB fails to delete a row of an index for several rows of the source.
                  table.equals("n") ? source() + any("", ", s AS z") : distinctSource(),
                  test("o.", "e."));
      default -> {
        List<String> columns = columns();
        yield upsert(
            columns,
            chance(0.7)
                ? "VALUES " + rows(columns, 1 + random.nextInt(5))
                : "SELECT %s FROM %s WHERE k IS NOT NULL AND j IS NOT NULL"
                    .formatted(String.join(", ", columns), distinctSource()));
      }
    };
  }

  Batch batch() {
    table = any("t", "t", "c", "n");
    parameters = new ArrayList<>();
    List<String> columns = columns();
    String sql =
        switch (random.nextInt(table.equals("n") ? 4 : 6)) {
          case 0, 1 -> "UPDATE %s SET %s WHERE %s".formatted(table, set("", ""), byKey());
          case 2 -> "DELETE FROM %s WHERE %s".formatted(table, byKey());
          case 3 ->
              merge(
                  "(VALUES (%s, CAST(%s AS TIMESTAMP), CAST(%s AS INTEGER), CAST(%s AS INTEGER), CAST(%s AS VARCHAR), CAST(%s AS DECIMAL(9, 2)))) AS e (k, j, v, w, x, d)"
                      .formatted(allColumns().stream().map(this::value).toArray()));
          default -> upsert(columns, "VALUES " + rows(columns, 1));
        };
    List<Supplier<Object>> makers = parameters;
    parameters = null;
    return new Batch(
        sql,
        Stream.generate(() -> makers.stream().map(Supplier::get).toList())
            .limit(2 + random.nextInt(12))
            .toList());
  }

  private String byKey() {
    return "k = "
        + value("k")
        + (chance(0.5) ? " AND j = " + value("j") : "")
        + (chance(0.3) ? " AND w <> " + value("w") : "");
  }

  private String upsert(List<String> columns, String rows) {
    String into = " INTO %s AS o (%s) %s".formatted(table, String.join(", ", columns), rows);
    String conflict = " ON CONFLICT" + any("", table.equals("t") ? " (k)" : " (k, j)");
    return switch (random.nextInt(7)) {
      case 0 -> "INSERT OR IGNORE" + into;
      case 1, 2 -> "INSERT OR REPLACE" + into;
      case 3 -> "INSERT" + into + conflict + " DO NOTHING";
      default ->
          "INSERT%s%s DO UPDATE SET %s%s"
              .formatted(
                  into,
                  conflict,
                  set(any("o.", ""), EXCLUDED),
                  chance(0.3) ? " WHERE " + test("o.", EXCLUDED) : "");
    };
  }

  private String merge(String source) {
    StringBuilder sql = new StringBuilder("MERGE INTO " + table + " AS o USING " + source);
    sql.append(" ON o.k = e.k").append(any("", "", " AND o.j = e.j", " AND o.w >= e.w"));
    List<String> kinds = new ArrayList<>(List.of("MATCHED", "NOT MATCHED"));
    if (chance(parameters == null ? 0.4 : 0.05)) {
      kinds.add("NOT MATCHED BY SOURCE");
    }
    Collections.shuffle(kinds, random);
    for (String kind : kinds.subList(chance(0.3) ? 1 : 0, kinds.size())) {
      String old = kind.equals("NOT MATCHED") ? any("e.", "") : "o.";
      String fresh = kind.equals("MATCHED") ? "e." : old;
      for (int left = random.nextInt(3); left >= 0; left--) {
        sql.append(" WHEN ").append(kind);
        sql.append(left > 0 || chance(0.3) ? " AND " + test(old, fresh) : "").append(" THEN ");
        sql.append(
            chance(0.12)
                ? "DO NOTHING"
                : kind.equals("NOT MATCHED")
                    ? insert(fresh)
                    : chance(0.25) ? "DELETE" : "UPDATE SET " + set(old, fresh));
      }
    }
    return sql.toString();
  }

  private String insert(String fresh) {
    List<String> columns = columns();
    return chance(0.2)
        ? any("INSERT *", "INSERT BY NAME")
        : "INSERT (%s) VALUES (%s)"
            .formatted(
                String.join(", ", columns),
                join(
                    columns,
                    column ->
                        SET_COLUMNS.contains(column)
                            ? computed(column, fresh, fresh)
                            : fresh + column));
  }

  private String source() {
    return switch (random.nextInt(4)) {
      case 0 -> "s AS e";
      case 1 -> "(SELECT * FROM " + any("t", "n") + " WHERE k % 3 <> 1) AS e";
      default -> distinctSource();
    };
  }

  private String distinctSource() {
    return ("(SELECT k + %s AS k, min(j) AS j, max(v) AS v, min(w) AS w, min(x) AS x, max(d) AS d"
            + " FROM s WHERE k %% %s <> 1 GROUP BY s.k) AS e")
        .formatted(random.nextInt(4), 2 + random.nextInt(3));
  }

  private String set(String old, String fresh) {
    List<String> columns = new ArrayList<>(SET_COLUMNS);
    if (fresh.isEmpty()) {
      columns.remove("w"); // a plain UPDATE cannot change the key of a partition
    }
    Collections.shuffle(columns, random);
    return join(
        columns.subList(0, 1 + random.nextInt(3)),
        column -> column + " = " + computed(column, old, fresh));
  }

  private String computed(String column, String old, String fresh) {
    return switch (random.nextInt(12)) {
      case 0 -> "DEFAULT";
      case 1, 2, 3 -> value(column);
      case 4, 5 -> "coalesce(%s%s, %s%2$s)".formatted(fresh, column, old);
      case 6, 7 ->
          "%s%s %s %s"
              .formatted(
                  old,
                  column,
                  column.equals("x") ? "||" : "+",
                  chance(0.5) ? fresh + column : value(column));
      case 8 ->
          old.equals(fresh) || old.isEmpty() || column.equals("w") || fresh.equals(EXCLUDED)
              ? fresh + column
              : "(SELECT max(z.%s) FROM s AS z WHERE z.k = %sk)".formatted(column, old);
      default -> fresh + column;
    };
  }

  private String test(String old, String fresh) {
    return any(
        old + "v < " + fresh + "w",
        fresh + "k % 2 = 0",
        old + "x IS NULL",
        fresh + "d > 2",
        old
            + (fresh.equals(EXCLUDED) || old.equals(fresh)
                ? "k IN (1, 2, 3)"
                : "k IN (SELECT v FROM s)"));
  }

  private static List<String> allColumns() {
    return List.of("k", "j", "v", "w", "x", "d");
  }

  private List<String> columns() {
    return allColumns().stream()
        .filter(column -> !SET_COLUMNS.contains(column) || chance(0.7))
        .toList();
  }

  private String rows(List<String> columns, int count) {
    return Stream.generate(() -> "(" + join(columns, this::value) + ")")
        .limit(count)
        .collect(Collectors.joining(", "));
  }

  private String value(String column) {
    if (parameters != null) {
      parameters.add(() -> drawn(column));
      return "?";
    }
    Object value = drawn(column);
    return value instanceof LocalDateTime time
        ? "TIMESTAMP '" + time.toString().replace('T', ' ') + "'"
        : value instanceof String ? "'" + value + "'" : String.valueOf(value);
  }

  private Object drawn(String column) {
    boolean isKey = !SET_COLUMNS.contains(column);
    if (chance(isKey || column.equals("w") ? 0.004 : 0.15)) {
      return null;
    }
    return switch (column) {
      case "k" -> random.nextInt(14);
      case "j" -> LocalDateTime.of(2020, 1, 1, 10, 20, 30, 250_000_000 * random.nextInt(2));
      case "x" -> any("a", "b", "");
      case "d" -> BigDecimal.valueOf(random.nextInt(500), 1 + random.nextInt(2));
      default -> chance(0.01) ? 95 : random.nextInt(12);
    };
  }

  private static String join(List<String> columns, UnaryOperator<String> text) {
    return columns.stream().map(text).collect(Collectors.joining(", "));
  }

  boolean chance(double probability) {
    return random.nextDouble() < probability;
  }

  @SafeVarargs
  private <T> T any(T... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
