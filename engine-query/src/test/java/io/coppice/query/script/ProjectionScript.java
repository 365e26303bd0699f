package io.coppice.query.script;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/** A seeded table with projections, statements that change it, and queries that they may answer. */
final class ProjectionScript {
  /** A projection, and a query of the table {@code @} that it answers. */
  private record Shape(String body, String query) {}

  private static final List<Shape> SHAPES =
      List.of(
          new Shape("(SELECT * ORDER BY s)", "SELECT k, v, n, arr FROM @ WHERE s = 's3'"),
          new Shape("(SELECT k, l ORDER BY v, s)", "SELECT k, l FROM @ WHERE v BETWEEN 5 AND 20"),
          new Shape("(SELECT k, m ORDER BY n)", "SELECT sum(k), max(m) FROM @ WHERE n > 3"),
          new Shape("(SELECT f, z ORDER BY (l, toDate(d)))", "SELECT f, z FROM @ WHERE l = 'l1'"),
          new Shape(
              "(SELECT k, al ORDER BY k % 5) WITH SETTINGS (index_granularity = 3)",
              "SELECT k, v FROM @ WHERE k % 5 = 2"),
          new Shape("INDEX v TYPE basic", "SELECT count() FROM @ WHERE v = 7"),
          new Shape(
              "(SELECT s, sum(v), count() GROUP BY s)",
              "SELECT s, count(*), sum(v) FROM @ GROUP BY s"),
          new Shape(
              "(SELECT sum(f), MAX(d), min(s), count(1))",
              "SELECT max(d), sum(f), min(s), count(k) FROM @"),
          new Shape(
              "(SELECT toDate(d) AS day, l, avg(v), count(n), sumIf(v, s IN ('s1', 's2')) GROUP BY day, l)",
              "SELECT toMonday(toDate(d)) AS w, avg(v), count(n), sumIf(v, s IN ('s1', 's2')) FROM @ WHERE l != 'l0' GROUP BY w"),
          new Shape(
              "(SELECT n, p, max(l), sum(n), sum(m) GROUP BY n, p)",
              "SELECT n, max(l), sum(n), sum(m) FROM @ WHERE p = 1 GROUP BY n"),
          new Shape(
              "(SELECT lcase(s), sum(al), median(z) GROUP BY lcase(s))",
              "SELECT lower(s) AS x, sum(al), quantile(z) FROM @ GROUP BY x"),
          new Shape("(SELECT arr, z GROUP BY arr, z)", "SELECT arr FROM @ GROUP BY arr"),
          new Shape(
              "(SELECT p, uniq(v), uniqExact(l) GROUP BY p)",
              "SELECT uniq(v), uniqExact(l) FROM @"));

  /** A statement. Up to the first that is not exact, both engines write the same projections. */
  record Step(String sql, boolean exact) {}

  private final Random random;
  private final String table;
  private final boolean replacing;
  private final List<Shape> unused = new ArrayList<>(SHAPES);
  private final List<Shape> present = new ArrayList<>();
  private final List<Shape> asked = new ArrayList<>();
  private final List<Step> steps = new ArrayList<>();
  private boolean patching;

  ProjectionScript(long seed, int number) {
    random = new Random(seed * 1_000_003 + number);
    table = "t" + number;
    replacing = random.nextInt(4) == 0;
    Collections.shuffle(unused, random);
    create();
    steps.add(insert());
    steps.add(insert());
    for (int i = 0; i < 4; i++) {
      change();
    }
  }

  List<Step> steps() {
    return steps;
  }

  String table() {
    return table;
  }

  /** Their rows come in any order. */
  List<String> queries() {
    String from = table + (replacing && random.nextInt(4) == 0 ? " FINAL" : "");
    return asked.stream().map(shape -> shape.query().replace("@", from)).toList();
  }

  /** What the other engine goes on with. */
  List<Step> sequel() {
    steps.clear();
    steps.add(insert());
    add("ALTER TABLE @ UPDATE v = v + 2 WHERE k % 2 = 0", false);
    optimize();
    return steps;
  }

  private String pick(String... among) {
    return among[random.nextInt(among.length)];
  }

  private void add(String sql, boolean exact) {
    steps.add(new Step(sql.replace("@", table), exact));
  }

  private static String name(Shape shape) {
    return "p" + SHAPES.indexOf(shape);
  }

  private String declare() {
    Shape shape = unused.remove(0);
    present.add(shape);
    asked.add(shape);
    return "PROJECTION " + name(shape) + " " + shape.body();
  }

  private void create() {
    patching = random.nextInt(4) == 0;
    String sql =
        "CREATE TABLE @ (k UInt32, p UInt8, s String, l LowCardinality(String), v Int64, n Nullable(Int16),"
            + " f Float64, d DateTime('UTC'), arr Array(UInt8), z Int32, m UInt64 MATERIALIZED k * k, al Int32 ALIAS v + 1, "
            + declare()
            + ", "
            + declare()
            + ") ENGINE = "
            + (replacing ? "ReplacingMergeTree" : "MergeTree")
            + pick("", " PARTITION BY p")
            + " ORDER BY k SETTINGS auto_statistics_types = '', max_bytes_to_merge_at_max_space_in_pool = 1"
            + ", index_granularity = "
            + pick("4", "16", "8192")
            + ", min_bytes_for_wide_part = "
            + pick("0", "2000", "1000000")
            + ", deduplicate_merge_projection_mode = "
            + pick("'rebuild'", "'rebuild'", "'drop'")
            + ", lightweight_mutation_projection_mode = "
            + pick("'rebuild'", "'rebuild'", "'drop'", "'throw'")
            + (patching ? ", enable_block_number_column = 1, enable_block_offset_column = 1" : "");
    add(sql, true);
  }

  private Step insert() {
    int salt = random.nextInt(1000);
    return new Step(
        ("INSERT INTO %s (k, p, s, l, v, n, f, d, arr, z) SELECT h %% 200, h %% 2, concat('s', toString(h %% 7)),"
                + " concat('l', toString(h %% 3)), h %% 31, if(h %% 4 = 0, NULL, h %% 9), (h %% 13) / 2,"
                + " toDateTime(1700000000 + h %% 11 * 86400, 'UTC'), range(h %% 3), h %% 50 = 0"
                + " FROM (SELECT (number + %s) * 2654435761 %% 100003 AS h FROM numbers(%s))")
            .formatted(table, salt, 1 + random.nextInt(120)),
        true);
  }

  private void materialize() {
    for (Shape shape : present) {
      add("ALTER TABLE @ MATERIALIZE PROJECTION " + name(shape), true);
    }
  }

  /** 26.7 does not merge parts that have different projections. */
  private void optimize() {
    materialize();
    // Rows with equal keys in an index are in the order of their part here, not of their source.
    boolean index = present.stream().anyMatch(shape -> shape.body().startsWith("INDEX"));
    add("OPTIMIZE TABLE @ FINAL" + pick("", "", "", " DEDUPLICATE"), !index);
  }

  /** After DELETE FROM, the sorted projections of 26.7 still have the deleted rows. */
  private void change() {
    String where = " WHERE " + pick("k < 60", "s = 's3'", "v % 4 = 1", "p = 1", "k = 1000");
    String some = present.isEmpty() ? "" : name(present.get(random.nextInt(present.size())));
    switch (random.nextInt(some.isEmpty() ? 10 : 12)) {
      case 0 -> steps.add(insert());
      case 1, 2 -> optimize();
      case 3 -> {
        // What 26.7 leaves under a NULL changes once its JIT has compiled the expression.
        String assignment = pick("v = v + 3", "s = 's1'", "z = 5", "n = NULL");
        add("ALTER TABLE @ UPDATE " + assignment + where, !assignment.endsWith("NULL"));
      }
      case 4 -> add("ALTER TABLE @ DELETE" + where, true);
      case 5 -> {
        add(
            "DELETE FROM @" + where,
            present.stream().allMatch(shape -> shape.body().contains("GROUP BY")));
        if (random.nextInt(3) == 0) {
          add("ALTER TABLE @ APPLY DELETED MASK", true);
        }
      }
      case 6 ->
          add(
              patching
                  ? "UPDATE @ SET " + pick("z = 9", "s = 's3'") + where
                  : "ALTER TABLE @ CLEAR COLUMN f",
              false);
      case 7 -> {
        add(
            "ALTER TABLE @ ADD " + declare(),
            steps.stream().noneMatch(step -> step.sql().startsWith("DELETE")));
        steps.add(insert());
      }
      case 8 -> {
        if (patching) {
          add("ALTER TABLE @ APPLY PATCHES", false); // 26.7 detaches no part that has patches
        }
        add("ALTER TABLE @ DETACH PARTITION ALL", true);
        add("ALTER TABLE @ ATTACH PARTITION ALL", true);
      }
      case 9 -> add("ALTER TABLE @ ADD COLUMN IF NOT EXISTS more UInt32 DEFAULT k", false);
      case 10 -> add("ALTER TABLE @ CLEAR PROJECTION " + some, true);
      default -> {
        present.removeIf(shape -> name(shape).equals(some));
        add("ALTER TABLE @ DROP PROJECTION " + some, true);
      }
    }
  }
}
