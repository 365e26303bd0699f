package io.coppice.query.exec;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Random chains of the operators that divide their work. Each relation has the columns {@code id},
 * which is unique, the keys {@code few}, {@code many} and {@code word}, and the values {@code v}
 * and {@code x}. Floats are quarters and small, so their sums are exact. SQL leaves only the order
 * of the result open.
 */
final class RandomPipelines {
  private static final String ALL = "id, few, many, word, v, x";

  private final Random random;

  RandomPipelines(long seed) {
    this.random = new Random(seed);
  }

  /**
   * Tables of so many rows in one part, in overlapping parts and with versions, and a small one.
   */
  static List<String> tables(int rows, int manyKeys, int granuleRows) {
    String columns =
        "(id UInt64, few UInt8, many UInt32, word LowCardinality(String), v Int64, x Float64)";
    String values =
        "SELECT number, intHash32(number) %% 7 * (number %% 3 > 0), intHash32(number + %s) %%"
            + " "
            + manyKeys
            + ", concat('w', toString(intHash32(number + 2) %% 300)),"
            + " toInt64(intHash32(number + %<s) %% 2001) - 1000, intHash32(number + 4) %% 400 / 4"
            + " FROM numbers("
            + rows
            + ") WHERE %s";
    List<String> statements =
        new ArrayList<>(
            List.of(
                "CREATE TABLE whole "
                    + columns
                    + " ENGINE = MergeTree ORDER BY (few, id) SETTINGS index_granularity = "
                    + 8 * granuleRows,
                "CREATE TABLE parts "
                    + columns
                    + " ENGINE = MergeTree ORDER BY (word, many) SETTINGS index_granularity = "
                    + granuleRows,
                "CREATE TABLE versions "
                    + columns
                    + " ENGINE = ReplacingMergeTree ORDER BY id SETTINGS index_granularity = "
                    + granuleRows,
                "CREATE TABLE small " + columns + " ENGINE = MergeTree ORDER BY id",
                "INSERT INTO whole " + values.formatted(1, "1"),
                "INSERT INTO small " + values.formatted(1, "number < 500")));
    for (int part = 0; part < 3; part++) {
      statements.add("INSERT INTO parts " + values.formatted(3, "number % 3 = " + part));
      statements.add(
          "INSERT INTO versions "
              + values.formatted(part, "number % 5 IN (" + part + ", " + (part + 2) + ")"));
    }
    return statements;
  }

  /**
   * A query with few rows that depend on all values of a chain, or with the chain's first rows in
   * an order.
   */
  String next() {
    String from = relation(1 + random.nextInt(3));
    return switch (random.nextInt(5)) {
      case 0 ->
          "SELECT %s FROM %s ORDER BY %s LIMIT %s"
              .formatted(ALL, from, order(), oneOf("7", "9000, 5", "40000, 5"));
      case 1 ->
          "SELECT cityHash64(groupArray((id, v))) FROM (SELECT * FROM %s ORDER BY %s)"
              .formatted(from, order());
      case 2 -> "SELECT %s FROM %s WHERE cityHash64(id, v, x) %% 16 = 0".formatted(ALL, from);
      default ->
          "SELECT few, count(), sum(cityHash64(%s)), uniqExact(many), sum(x) FROM %s GROUP BY few"
              .formatted(ALL, from);
    };
  }

  private String relation(int depth) {
    if (depth == 0) {
      return "(SELECT * FROM " + oneOf("whole", "parts", "versions FINAL") + ")";
    }
    String from = relation(depth - 1);
    String keys = oneOf("few", "many", "word", "few, word", "word, many", "few, id % 20000");
    String select =
        switch (random.nextInt(13)) {
          case 0 ->
              "SELECT id, few, many, word, v * 3 %% 1000 AS w, x FROM %s WHERE v %% 5 != 1"
                  .formatted(from);
          case 1, 2 ->
              "SELECT min(id) AS i, argMax(few, id) AS f, max(many) AS m, min(word) AS t, sum(v) %% 1000 AS w, sum(x) %% 100 AS y FROM %s GROUP BY %s"
                  .formatted(from, oneOf("many", "word, few", "many, few", "intDiv(id, 2)"));
          case 3, 4, 5 ->
              "SELECT id, few, many, word, toInt64(%s) %% 1000 AS w, toFloat64(%s) %% 100 AS y FROM %s WINDOW o AS (%s ORDER BY %s %s)"
                  .formatted(
                      oneOf(
                          "sum(v) OVER o",
                          "max(v) OVER o",
                          "row_number() OVER o",
                          "lagInFrame(v, 2) OVER o",
                          "count() OVER o"),
                      oneOf("sum(x) OVER o", "min(x) OVER o", "x"),
                      from,
                      oneOf("", "PARTITION BY " + keys, "PARTITION BY " + keys),
                      order(),
                      oneOf(
                          "",
                          "ROWS UNBOUNDED PRECEDING",
                          "ROWS 30 PRECEDING",
                          "ROWS BETWEEN 3 PRECEDING AND 2 FOLLOWING"));
          case 6 ->
              "SELECT %s FROM (SELECT *, row_number() OVER (PARTITION BY %s ORDER BY %s) AS n FROM %s) WHERE n <= 2"
                  .formatted(ALL, keys, order(), from);
          case 7 ->
              "SELECT * FROM %s ORDER BY %s, %s LIMIT %s BY %2$s"
                  .formatted(from, keys, order(), oneOf("1", "1, 3", "200"));
          case 8 ->
              "SELECT many * 8 + few AS i, few, many, 'w' AS t, toInt64(many) AS w, few / 4 AS y FROM (SELECT DISTINCT few, many FROM %s %s)"
                  .formatted(from, oneOf("", "LIMIT 1000000"));
          case 9 ->
              "SELECT id * 2 AS i, few, many, word, v, x FROM %s UNION ALL SELECT id * 2 + 1, few, many, word, v, x FROM %s"
                  .formatted(from, oneOf("small", "parts"));
          case 10 ->
              "SELECT l.id, l.few, l.many, l.word, l.v + r.v AS w, r.x FROM %s AS l %s JOIN %s AS r ON %s"
                  .formatted(
                      from, oneOf("", "LEFT"), relation(random.nextInt(depth)), "l.id = r.id");
          case 11 ->
              "SELECT l.id, l.few, l.many, l.word, r.v, l.x FROM %s AS l ASOF %s JOIN %s AS r ON l.%s = r.%<s AND l.id %s r.id"
                  .formatted(
                      from,
                      oneOf("", "LEFT"),
                      relation(0),
                      oneOf("few", "word", "many"),
                      oneOf(">=", ">", "<=", "<"));
          default ->
              "SELECT * FROM %s %s DISTINCT SELECT * FROM %s WHERE id %% 3 > 0"
                  .formatted(from, oneOf("INTERSECT", "EXCEPT"), from);
        };
    return select.startsWith("SELECT * ") || select.startsWith("SELECT " + ALL)
        ? "(" + select + ")"
        : named(select);
  }

  /** A subquery whose columns get the usual names and types by their places. */
  private static String named(String select) {
    return "(SELECT toUInt64(c.1) AS id, toUInt8(c.2) AS few, toUInt32(c.3) AS many, c.4 AS word, toInt64(c.5) AS v, toFloat64(c.6) AS x FROM (SELECT tuple(*) AS c FROM (%s)))"
        .formatted(select);
  }

  /** A total order. */
  private String order() {
    return oneOf("", "many, ", "v DESC, ", "word, ", "few, x, ") + oneOf("id", "id DESC");
  }

  private String oneOf(String... choices) {
    return choices[random.nextInt(choices.length)];
  }
}
