package io.coppice.query.script;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A seeded script of views, materialized views and the tables around them, in a database of its
 * own. Every table and view has the columns {@code k}, {@code g} and {@code v}, so that any may
 * follow any other. Views lead only to later tables, so there is no cycle.
 */
final class ViewScript {
  private static final List<String> QUERIES =
      List.of(
          "SELECT k, g, v FROM %s",
          "SELECT v + 1 AS v, k, upper(g) AS g FROM %s WHERE k %% 3 != 1",
          "SELECT k, g, sum(v) AS v FROM %s GROUP BY k, g",
          "SELECT toUInt32(intDiv(k, 4)) AS k, min(g) AS g, count() AS v FROM %s GROUP BY k HAVING v > 1",
          "SELECT DISTINCT k, g, toInt64(k + 1) AS v FROM %s",
          "SELECT k, g, v FROM %s ORDER BY v DESC, k, g LIMIT 3",
          "WITH big AS (SELECT k, g, v FROM %s WHERE v > 20) SELECT k, concat(g, '!') AS g, v FROM big",
          "SELECT k, g, v FROM (SELECT k, g, v * 2 AS v FROM %s) WHERE k IN (SELECT k FROM lookup)",
          "SELECT k, g, toInt64(ifNull((SELECT max(v) FROM %s), 1)) AS v FROM %1$s");

  /** Of one type: 26.7 would unite Int64 and UInt64 in a Variant. */
  private static final String OPERAND = "SELECT k, g, toInt64(v) AS v FROM %s";

  private final Random random;
  private final String database;

  /** The tables in the order in which rows may flow. */
  private final List<String> tables = new ArrayList<>();

  /** The tables whose rows do not change by merges. */
  private final List<String> stable = new ArrayList<>();

  private final List<String> plainViews = new ArrayList<>();

  /** The materialized views, each with the number of its source. */
  private final Map<String, Integer> feeders = new TreeMap<>();

  private final List<String> lasting = new ArrayList<>();
  private int names;

  ViewScript(long seed, int number) {
    random = new Random(seed * 1_000_003 + number);
    database = "views_" + number;
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** The statements that create the database and its tables. */
  List<String> begin() {
    List<String> steps = new ArrayList<>();
    steps.add("CREATE DATABASE " + database);
    steps.add(use());
    steps.add("CREATE TABLE lookup (k UInt32) ENGINE = MergeTree ORDER BY k");
    steps.add("INSERT INTO lookup VALUES (1), (2), (3), (5), (8)");
    for (int i = 0; i < 3; i++) {
      String engine =
          any(
              List.of(
                  "MergeTree ORDER BY k",
                  "MergeTree PARTITION BY k % 2 ORDER BY g",
                  "SummingMergeTree(v) ORDER BY (k, g)",
                  "Null",
                  "Memory"));
      // An ALIAS in a Null table makes 26.7 lose _table for the other tables of a Merge table.
      String alias = engine.equals("Null") ? "" : ", a String ALIAS lower(g)";
      steps.add(
          "CREATE TABLE t%s (k %s, g %s DEFAULT 'none', v Int64%s) ENGINE = %s"
              .formatted(
                  i,
                  any(List.of("UInt32", "UInt64")),
                  any(List.of("String", "LowCardinality(String)")),
                  any(List.of("", ", m Int64 MATERIALIZED v + 1", alias)),
                  engine));
      tables.add("t" + i);
      if (!engine.startsWith("Summing")) {
        stable.add("t" + i);
      }
      if (engine.contains("MergeTree")) {
        lasting.add("t" + i);
      }
    }
    steps.add(
        "CREATE TABLE every (k UInt64, g String, v Int64) ENGINE = Merge(currentDatabase(), '^t[0-9]$')");
    steps.add(materialized());
    return steps;
  }

  String use() {
    return "USE " + database;
  }

  /** Further statements, which end with a look at all tables. */
  List<String> more(int count) {
    List<String> steps = new ArrayList<>(List.of(use()));
    for (int i = 0; i < count; i++) {
      step(steps);
    }
    steps.add("SELECT _table, k, g, sum(v) FROM every GROUP BY ALL ORDER BY ALL");
    feeders.keySet().stream()
        .filter(name -> name.startsWith("inner"))
        .map(this::read)
        .forEach(steps::add);
    steps.add(
        "SELECT name, engine, create_table_query FROM system.tables WHERE database = currentDatabase() AND name NOT LIKE '.inner%' ORDER BY name");
    return steps;
  }

  /** Queries whose answers outlast a restart. */
  List<String> lasting() {
    return Stream.concat(
            Stream.of(use()),
            Stream.concat(
                    lasting.stream(),
                    feeders.keySet().stream().filter(name -> name.startsWith("inner")))
                .map("SELECT k, g, sum(v) FROM %s GROUP BY ALL ORDER BY ALL"::formatted))
        .toList();
  }

  private void step(List<String> steps) {
    List<String> views = List.copyOf(feeders.keySet());
    switch (random.nextInt(views.isEmpty() ? 9 : 14)) {
      case 0, 1 -> steps.add(materialized());
      case 2, 3, 4 ->
          steps.add(
              "INSERT INTO %s (k, g, v) VALUES %s"
                  .formatted(tables.get(random.nextInt(2)), rows()));
      case 5 ->
          steps.add(
              "INSERT INTO t0 (k, v) SELECT number %% 9, number + 1 FROM numbers(%s)"
                  .formatted(random.nextInt(40)));
      case 6, 7 -> plain(steps);
      case 8 -> {
        steps.add("CREATE TEMPORARY TABLE staged (k UInt32, g String, v Int64)");
        steps.add("INSERT INTO staged VALUES " + rows());
        steps.add("INSERT INTO t0 (k, g, v) SELECT * FROM staged");
        steps.add("DROP TEMPORARY TABLE staged");
      }
      case 9 -> {
        String view = any(views);
        steps.add(
            "ALTER TABLE %s MODIFY QUERY %s".formatted(view, query(tables.get(feeders.get(view)))));
      }
      case 10 -> {
        String view = any(views);
        feeders.put(view + "r", feeders.remove(view));
        steps.add("RENAME TABLE %s TO %1$sr".formatted(view));
      }
      case 11 -> {
        String view = any(views);
        steps.add("DETACH TABLE " + view);
        steps.add("INSERT INTO t0 (k, g, v) VALUES " + rows());
        steps.add("ATTACH TABLE " + view);
      }
      case 12 -> {
        String view = any(views);
        feeders.remove(view);
        steps.add("DROP VIEW %s SYNC".formatted(view));
      }
      default -> {
        String view = any(views);
        steps.add(read(view));
        steps.add("SHOW CREATE " + view);
      }
    }
  }

  private String query(String table) {
    return any(QUERIES).formatted(table);
  }

  private String materialized() {
    int source = random.nextInt(tables.size());
    boolean inner = source == tables.size() - 1 || random.nextInt(3) == 0;
    String name = (inner ? "inner" : "feed") + names++;
    feeders.put(name, source);
    String how =
        inner
            ? any(
                    List.of(
                        "ENGINE = MergeTree ORDER BY k",
                        "ENGINE = SummingMergeTree ORDER BY (k, g)"))
                + (stable.contains(tables.get(source)) && random.nextBoolean() ? " POPULATE" : "")
            : "TO " + any(tables.subList(source + 1, tables.size()));
    return "CREATE MATERIALIZED VIEW %s %s AS %s".formatted(name, how, query(tables.get(source)));
  }

  private void plain(List<String> steps) {
    List<String> sources = Stream.concat(stable.stream(), plainViews.stream()).toList();
    if (!sources.isEmpty()) {
      String name = "plain" + names++;
      String union = random.nextInt(4) == 0 ? " UNION ALL " + OPERAND.formatted(any(sources)) : "";
      String first = union.isEmpty() ? query(any(sources)) : OPERAND.formatted(any(sources));
      steps.add("CREATE VIEW %s AS %s%s".formatted(name, first, union));
      plainViews.add(name);
      steps.add(read(any(plainViews)));
    }
  }

  private String read(String table) {
    return "SELECT k, g, sum(v) FROM %s%s GROUP BY ALL ORDER BY ALL"
        .formatted(table, any(List.of("", " WHERE k > 2", " WHERE k < 6 AND g != 'b'")));
  }

  private String rows() {
    return IntStream.range(0, 1 + random.nextInt(8))
        .mapToObj(
            i ->
                "(%s, '%s', %s)"
                    .formatted(
                        random.nextInt(10),
                        any(List.of("a", "b", "", "Cc")),
                        1 + random.nextInt(50)))
        .collect(Collectors.joining(", "));
  }
}
