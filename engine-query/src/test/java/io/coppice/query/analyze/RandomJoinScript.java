package io.coppice.query.analyze;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Three small random tables, and random queries over them with joins, ARRAY JOIN, subtotals, totals
 * and windows. No result depends on which of several partners or peers comes first.
 */
final class RandomJoinScript {
  private static final int QUERIES = 8;
  private static final List<String> TABLES = List.of("a", "b", "c");

  /** Types of which any two of one list have a common one. */
  private static final List<List<String>> KEYS =
      List.of(
          List.of("UInt8", "Int16", "UInt32", "Int64", "Nullable(Int32)", "Nullable(UInt8)"),
          List.of(
              "String",
              "LowCardinality(String)",
              "Nullable(String)",
              "LowCardinality(Nullable(String))"),
          List.of("Date", "Nullable(Date)"),
          List.of("Int128", "Int32"),
          List.of("Decimal(9, 2)", "Decimal(18, 2)"),
          List.of("Array(UInt8)", "Array(Int32)"));

  private final Random random;

  RandomJoinScript(long seed) {
    random = new Random(seed);
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String maybe(String text) {
    return random.nextBoolean() ? text : "";
  }

  /** Each table has a unique {@code id}, keys {@code k} and {@code j}, and values. */
  List<String> tables() {
    List<String> statements = new ArrayList<>();
    List<String> family =
        KEYS.get(random.nextBoolean() ? random.nextInt(2) : random.nextInt(KEYS.size()));
    long spread = random.nextBoolean() ? 1 : 1_000_000_007L;
    for (String table : TABLES) {
      String type = pick(family);
      statements.add("DROP TABLE IF EXISTS " + table + " SYNC");
      statements.add(
          "CREATE TABLE %s (id Int32, k %s, j Int64, v %s, %s_s %s, arr Array(%s)) ENGINE = MergeTree ORDER BY %s"
              .formatted(
                  table,
                  type,
                  pick("Int32", "Nullable(Int32)"),
                  table,
                  pick("String", "LowCardinality(String)"),
                  pick("UInt8", "Nullable(Int16)"),
                  pick("id", "j", "tuple()")));
      List<String> rows = new ArrayList<>();
      for (int id = random.nextInt(12) == 0 ? 0 : 1 + random.nextInt(25); id > 0; id--) {
        rows.add(
            "(%s, %s, %s, %s, '%s', %s)"
                .formatted(
                    id,
                    key(type),
                    random.nextInt(-2, 4) * spread,
                    random.nextInt(6) == 0 ? "NULL" : Integer.toString(random.nextInt(-9, 30)),
                    pick("", "p", "q", "a longer text"),
                    random.ints(random.nextInt(4), 0, 5).boxed().toList()));
      }
      if (!rows.isEmpty()) {
        statements.add("INSERT INTO " + table + " VALUES " + String.join(", ", rows));
      }
    }
    return statements;
  }

  /**
   * Statements that leave the rows as they are. Deleted rows make some tables look large, so that
   * the planner reorders their joins and swaps sides.
   */
  List<String> padding() {
    List<String> statements = new ArrayList<>();
    for (String table : TABLES) {
      if (random.nextInt(4) == 0) {
        statements.add(
            "INSERT INTO "
                + table
                + " (id) SELECT 100 FROM numbers("
                + pick("11000", "40000")
                + ")");
        statements.add("DELETE FROM " + table + " WHERE id = 100");
      }
    }
    return statements;
  }

  private String key(String type) {
    int value = random.nextInt(7);
    if (type.contains("Nullable") && random.nextInt(5) == 0) {
      return "NULL";
    }
    if (type.contains("String")) {
      return "'" + "key".repeat(value) + "'";
    }
    return type.contains("Date")
        ? "'2024-01-0" + (value + 1) + "'"
        : type.startsWith("Array") ? "[" + value % 3 + ", 1]" : "" + value;
  }

  List<String> queries() {
    List<String> queries = new ArrayList<>();
    for (int i = 0; i < QUERIES; i++) {
      String query =
          switch (random.nextInt(9)) {
            case 0, 1 -> twoTables();
            case 2 -> onePartner();
            case 3, 4 -> threeTables();
            case 5 -> arrays();
            case 6 -> subtotals();
            default -> windows();
          };
      queries.add(
          query
              + " SETTINGS join_use_nulls = "
              + random.nextInt(2)
              + ", max_block_size = "
              + pick("3", "7", "65409")
              + (query.contains("TOTALS") ? "" : maybe(", group_by_use_nulls = 1")));
    }
    return queries;
  }

  private String condition(String table) {
    return pick(
            "%s.v > 5",
            "%s.id % 2 = 0",
            "%s.j = 0",
            "%s.v IS NULL",
            "%s.id IN (0, 1, 2, 3, 5, 8)",
            "notEmpty(%s.arr)",
            "%s.id < 9")
        .replace("%s", table);
  }

  private String on(String left, String right) {
    String keys =
        pick(
            "L.k = R.k",
            "R.k = L.k",
            "L.j = R.j",
            "L.k = R.k AND L.j = R.j",
            "L.id % 5 = R.id % 7",
            "L.v = R.id",
            "L.L_s = R.R_s");
    String more =
        pick("", "", " AND L.id < R.id", " AND " + condition(left), " AND " + condition(right));
    return " ON "
        + (keys + more).replaceAll("\\bL(?=\\.|_s)", left).replaceAll("\\bR(?=\\.|_s)", right);
  }

  private String where(String left, String right) {
    return pick(
        "",
        " WHERE " + condition(left),
        " WHERE " + condition(right),
        " WHERE " + condition(left) + " AND " + condition(right),
        " WHERE " + condition(left) + " OR " + condition(right),
        " WHERE ("
            + condition(left)
            + " AND "
            + condition(right)
            + ") OR ("
            + condition(left)
            + " AND "
            + condition(right)
            + ")");
  }

  private String kind() {
    return pick(" JOIN ", " INNER JOIN ", " LEFT JOIN ", " RIGHT JOIN ", " FULL JOIN ");
  }

  private String twoTables() {
    boolean using = random.nextInt(3) == 0;
    String right = pick("b", "b", "(SELECT * FROM b WHERE id % 3 != 0) AS b");
    String from =
        " FROM a"
            + kind()
            + right
            + (using ? pick(" USING k", " USING (k, j)", " USING j") : on("a", "b"))
            + where("a", "b");
    return pick(
        "SELECT *" + from,
        "SELECT k, a.id, b.id, b.v, b_s, a.arr" + from,
        "SELECT a_s, count(), sum(b.v), uniqExact(b.id)" + from + " GROUP BY a_s",
        "SELECT count()" + from);
  }

  private String onePartner() {
    String closest =
        " ON a.j = b.j AND a." + pick("id", "v") + pick(" >= ", " > ", " <= ", " < ") + "b.id";
    return pick(
        "SELECT a.* FROM a "
            + pick("SEMI", "ANTI", "ANY")
            + " LEFT JOIN b"
            + on("a", "b")
            + maybe(" WHERE " + condition("a")),
        "SELECT b.* FROM a "
            + pick("SEMI", "ANTI", "ANY")
            + " RIGHT JOIN b"
            + on("a", "b")
            + maybe(" WHERE " + condition("b")),
        "SELECT a.id, b.id, b_s FROM a ANY LEFT JOIN b ON a.v = b.id" + where("a", "b"),
        "SELECT a.j, b.j FROM a ANY INNER JOIN b ON a.j = b.j",
        "SELECT a.id, b.id, b.v FROM a ASOF "
            + maybe("LEFT ")
            + "JOIN b"
            + closest
            + where("a", "b"));
  }

  private String threeTables() {
    String from =
        pick(
            "a"
                + kind()
                + "b"
                + on("a", "b")
                + kind()
                + "c"
                + on(pick("a", "b"), "c")
                + where(pick("a", "b"), "c"),
            "a" + kind() + "b" + on("a", "b") + " CROSS JOIN c" + where("b", "c"),
            "a, b, c WHERE a.k = c.k AND "
                + pick("b.j = c.j", "b.k = c.k", "b.id > c.v")
                + " AND "
                + condition(pick(TABLES)),
            "a, b, c WHERE a.j = b.j AND b.j = c.j AND " + condition(pick(TABLES)));
    return pick(
        "SELECT a.id, b.id, c.id, c_s FROM " + from,
        "SELECT b.j, count(), max(c.v) FROM " + from + " GROUP BY b.j");
  }

  private String arrays() {
    String join = maybe(" LEFT") + " ARRAY JOIN ";
    return pick(
        "SELECT * FROM a" + join + "arr" + maybe(" WHERE arr > 1 AND id > 3"),
        "SELECT id, arr, e, n FROM a"
            + join
            + "arr AS e, range(length(arr)) AS n"
            + maybe(" WHERE n < 3 AND " + condition("a")),
        "SELECT e, f, count() FROM a"
            + join
            + "arr AS e"
            + join
            + "range(id % 3) AS f GROUP BY e, f",
        "SELECT a.id, e, b.id FROM a" + join + "arr AS e" + kind() + "b ON e = b.id",
        "SELECT a.id, b.id, e FROM a" + kind() + "b" + on("a", "b") + join + "b.arr AS e",
        "SELECT id, arrayJoin(arr) AS e, arrayJoin([1, 2]) + e FROM a" + maybe(" WHERE e != 2"),
        "SELECT arrayJoin(arr) AS e, sum(v) FROM a GROUP BY e",
        "SELECT j, arrayJoin(groupArray(id)), count() FROM a GROUP BY j");
  }

  private String subtotals() {
    String from = " FROM a" + maybe(" WHERE " + condition("a")) + " GROUP BY ";
    String items =
        "SELECT j, a_s, count() AS n, sum(v), "
            + pick("uniqExact(id)", "avg(id)", "max(k)", "arraySort(groupArray(id))");
    String having = maybe(" HAVING n > 1");
    return pick(
        items
            + ", grouping(j, a_s)"
            + from
            + pick(
                "ROLLUP(j, a_s)",
                "CUBE(a_s, j)",
                "j, a_s WITH ROLLUP",
                "j, a_s WITH CUBE",
                "GROUPING SETS ((j, a_s), (a_s), ())",
                "GROUPING SETS (j, a_s)")
            + having,
        items + from + "j, a_s WITH TOTALS" + having + maybe(" ORDER BY j, a_s LIMIT 3"),
        items + from + "j, a_s WITH ROLLUP WITH TOTALS");
  }

  private String frame(String unit) {
    List<String> bounds =
        List.of(
            "UNBOUNDED PRECEDING",
            "5 PRECEDING",
            "1 PRECEDING",
            "CURRENT ROW",
            "2 FOLLOWING",
            "7 FOLLOWING",
            "UNBOUNDED FOLLOWING");
    int start = random.nextInt(bounds.size() - 1);
    return " "
        + unit
        + " BETWEEN "
        + bounds.get(start)
        + " AND "
        + bounds.get(random.nextInt(Math.max(1, start), bounds.size()));
  }

  private String windows() {
    String partition = pick("", "PARTITION BY j ", "PARTITION BY k ", "PARTITION BY a_s, id % 2 ");
    String direction = pick("", " DESC");
    String total =
        "("
            + partition
            + "ORDER BY "
            + maybe("v" + direction + maybe(" NULLS FIRST") + ", ")
            + "id"
            + direction;
    String tied =
        "(" + partition + "ORDER BY " + pick("id", "id % 7", "ifNull(v, 0)", "id / 2") + direction;
    List<String> items = new ArrayList<>(List.of("id"));
    for (int i = 0; i < 3; i++) {
      items.add(
          pick(
              pick("row_number()", "ntile(3)", "lag(v)", "lead(id, 2, -1)", "lag(a_s, 3)")
                  + " OVER "
                  + total
                  + ")",
              pick("rank()", "dense_rank()", "percent_rank()", "cume_dist()")
                  + " OVER "
                  + tied
                  + ")",
              pick(
                      "groupArray(id)",
                      "first_value(v)",
                      "last_value(a_s)",
                      "nth_value(id, 2)",
                      "lagInFrame(v)",
                      "leadInFrame(id, 1, 99)",
                      "argMax(a_s, id)")
                  + " OVER "
                  + total
                  + maybe(frame("ROWS"))
                  + ")",
              pick(
                      "count()",
                      "sum(v)",
                      "avg(id)",
                      "min(a_s)",
                      "max(v)",
                      "uniqExact(j)",
                      "sumIf(id, j > 0)",
                      "quantileExact(0.5)(id)")
                  + " OVER "
                  + pick(tied + maybe(frame("RANGE")), total + frame("ROWS"), "(" + partition)
                  + ")"));
    }
    return pick(
        "SELECT " + String.join(", ", items) + " FROM a" + maybe(" WHERE " + condition("a")),
        "SELECT "
            + String.join(", ", items)
            + " FROM a QUALIFY row_number() OVER "
            + total
            + ") <= 3",
        "SELECT j, a_s, sum(count()) OVER (w ORDER BY a_s), rank() OVER (w ORDER BY max(id)) FROM a GROUP BY j, a_s WINDOW w AS (PARTITION BY j)");
  }
}
