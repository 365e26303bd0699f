package io.coppice.query.plan;

import java.util.List;
import java.util.Random;

/**
 * Random queries that join facts and dimensions, in the SQL that both modes take. Each has one
 * right set of rows, and fails for no row that it sees as it is written. A {@code ?} stands for a
 * constant.
 */
final class RandomStars {
  static final List<String> TABLES =
      List.of(
          table("facts", "k", 400, 40),
          table("others", "tuple()", 240, 30),
          table("items", "id", 36, 36),
          table("days", "tuple()", 24, 12));

  private final Random random;
  private final boolean standard;

  RandomStars(long seed, boolean standard) {
    this.random = new Random(seed * 0x9E3779B97F4A7C15L);
    this.standard = standard;
  }

  private static String table(String name, String key, int rows, int keys) {
    return """
        CREATE TABLE %s ORDER BY %s SETTINGS index_granularity = 8 AS SELECT toInt32(number) AS id,
          toInt32(intHash32(number + %s) %% %s) AS k, toInt32(intHash64(number) %% 5) AS x,
          if(number %% 7 = 3, NULL, toInt32(cityHash64(number, 1) %% 20)) AS n, toDecimal32(n, 2) AS price,
          toString(number %% 11) AS s, toLowCardinality(toString(number %% 3)) AS c FROM numbers(%3$s)
        """
        .formatted(name, key, rows, keys);
  }

  private String pick(String... all) {
    return all[random.nextInt(all.length)];
  }

  String query() {
    return switch (random.nextInt(7)) {
      case 0, 1 -> joins();
      case 2 -> memberships();
      case 3 -> branches();
      case 4 -> repeated();
      case 5 -> grouped();
      default ->
          "SELECT j.p, j.q, d.s FROM (%s) j %s JOIN days d ON j.%s = d.id WHERE %s"
              .formatted(
                  pick(joins(), memberships(), grouped()), kind(), pick("p", "q"), test("d"));
    };
  }

  private String kind() {
    return pick("INNER", "INNER", "LEFT", "LEFT", "LEFT", "RIGHT", "FULL");
  }

  private String test(String table) {
    return pick(
            "@.x = ?",
            "@.x = ?",
            "@.x < ?",
            "@.x <> ?",
            "@.n > ?",
            "@.n IS NULL",
            "@.x IS NOT NULL",
            "@.k + 1 > ?",
            "@.s = '?'",
            "@.c < '?'",
            "@.k IN (?, 7, 9)",
            "@.price >= ?",
            "coalesce(@.n, 2) > ?",
            "NOT (@.x = ?)",
            "(@.x = ? OR @.n IS NULL)",
            "(@.x = ? OR @.k > 9)",
            "@.x <> 0 AND 12 % @.x < ?",
            "CASE WHEN @.x > 1 THEN 1 ELSE 2 END = ?")
        .replace("@", table);
  }

  private String joins() {
    return """
        SELECT a.k AS p, b.k AS q, a.s AS r, b.c AS t, e.x AS u, e.price AS v%s
        FROM %s a %s JOIN %s b ON a.%s = b.%s%s %s JOIN %s e ON %s.%s = e.id WHERE %s%s"""
        .formatted(
            standard ? "" : ", toTypeName((a.x, b.c, e.s)) AS w",
            pick("facts", "items", "days"),
            kind(),
            pick("others", "items"),
            pick("k", "n", "id"),
            pick("id", "id", "k", "n"),
            pick("", "", " AND " + test(pick("a", "b")), " AND a.x <> b.x", " AND a.c = b.c"),
            kind(),
            pick("days", "items", "facts"),
            pick("a", "a", "b"),
            pick("k", "n"),
            test(pick("a", "b", "e")),
            pick(
                "",
                " AND " + test(pick("a", "b", "e")),
                " OR " + test(pick("b", "e")),
                " AND a.x <= b.x"));
  }

  private String memberships() {
    return "SELECT %s FROM %s a%s WHERE a.id < %s + ? AND %s AND %s"
        .formatted(
            pick("a.id AS p, a.n AS q", "count(a.n) AS p, sum(a.id) AS q"),
            pick("items", "others", "days"),
            pick("", " JOIN items i ON a.k = i.id"),
            random.nextInt(9),
            membership(),
            pick(
                test("a"),
                membership(),
                "a.x IN (SELECT x FROM facts WHERE x > 0) AND 12 % a.x = 0"));
  }

  private String membership() {
    String rows =
        pick(
                "facts f WHERE ",
                "facts f JOIN others o ON f.k = o.k WHERE f.x <> o.x AND ",
                "days o LEFT JOIN facts f ON f.n = o.id WHERE ")
            + test("f");
    return pick(
            "a.@ IN (SELECT f.@ FROM %s)",
            "a.@ IN (SELECT f.@ FROM %s)",
            "a.@ NOT IN (SELECT f.@ FROM %s)",
            "a.k IN (SELECT f.n FROM %s)",
            "EXISTS (SELECT 1 FROM %s AND f.@ = a.@ AND f.x > a.x)",
            "NOT EXISTS (SELECT 1 FROM %s AND f.@ = a.@)",
            "a.x < (SELECT count(*) FROM %s AND f.@ = a.@)")
        .replace("@", pick("k", "n", "s", "id"))
        .formatted(rows);
  }

  private String branches() {
    return "SELECT %s FROM (%s UNION ALL %s) u WHERE u.branch %s ?"
        .formatted(pick("*", "count(*), max(p)"), branch(1), branch(2), pick("=", "=", ">"));
  }

  private String branch(int number) {
    return pick(
            "SELECT %s AS branch, p FROM (%s) j",
            "SELECT %s AS branch, max(p) AS p FROM (%s) j",
            "SELECT %s AS branch, max(p) AS p FROM (%s) j WHERE 1 = 0",
            "SELECT %s AS branch, max(p) AS p FROM (%s) j WHERE 1 = 0 GROUP BY GROUPING SETS ((q), ())",
            "SELECT %s AS branch, max(p) AS p FROM (%s) j GROUP BY q")
        .formatted(number, joins());
  }

  private String repeated() {
    String query =
        pick(
            joins(),
            "SELECT f.k AS p, d.x AS q FROM facts f JOIN days d ON f.n = d.id WHERE d.id < 1 + ?",
            "SELECT k AS p, rank() OVER (PARTITION BY x ORDER BY id) AS q FROM others");
    return "WITH w AS ("
        + query
        + ") "
        + pick(
            "SELECT max(p), count(*) FROM w UNION ALL SELECT min(p), count(q) FROM w",
            "SELECT a.p, b.q, count(*) FROM w a "
                + kind()
                + " JOIN w b ON a.q = b.p GROUP BY a.p, b.q",
            "SELECT p, q FROM w UNION ALL SELECT p, q FROM w JOIN items i ON p = i.id WHERE i.x = ?",
            "SELECT p, q FROM w JOIN items i ON p = i.id WHERE i.x = ? UNION ALL SELECT p, q FROM w UNION ALL SELECT p, q FROM w");
  }

  private String grouped() {
    return "SELECT count(%s) AS p, %s AS q, sum(f.price) AS r, max(f.s) AS t FROM facts f JOIN items i ON f.%s = i.%s%s GROUP BY %s"
        .formatted(
            pick("*", "f.n"),
            pick("sum(f.x)", "min(f.n)", "sum(f.n)", "max(i.x)"),
            pick("k", "n", "x"),
            pick("id", "k"),
            pick("", " WHERE " + test(pick("f", "i")), " AND f.x <> i.x"),
            pick("i.s", "i.s, f.c", "i.c, i.n", "ROLLUP (i.s, f.c, i.n)"));
  }
}
