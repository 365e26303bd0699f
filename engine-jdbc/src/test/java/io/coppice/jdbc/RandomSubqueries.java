package io.coppice.jdbc;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Queries with nested correlated subqueries, whose results the standard determines. */
final class RandomSubqueries {
  private static final List<String> TABLES = List.of("t", "u", "w");
  private static final int MAX_DEPTH = 3;

  private final Random random;

  /** In ClickHouse's dialect, IN ignores NULL, so its operands are never NULL there. */
  private final boolean standard;

  private int aliasCount;

  /**
   * The values that an expression may use.
   *
   * @param own the integers of its SELECT
   * @param outer those of the queries around it
   * @param tables the aliases of stored tables whose other columns it may use
   */
  private record Names(List<String> own, List<String> outer, List<String> tables, int depth) {
    List<String> all() {
      return both(own, outer);
    }

    Names inside() {
      return new Names(List.of(), all(), tables, depth + 1);
    }

    Names with(List<String> more, List<String> moreTables) {
      return new Names(both(own, more), outer, both(tables, moreTables), depth);
    }

    /** The names behind a GROUP BY, given those before FROM. */
    Names grouped(List<String> keys) {
      return new Names(keys, outer, tables, depth);
    }
  }

  private record From(String text, Names names) {}

  RandomSubqueries(long seed, boolean standard) {
    this.random = new Random(seed);
    this.standard = standard;
  }

  private static List<String> both(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /** Small tables with equal values and NULLs. One may be empty. */
  List<String> definitions() {
    List<String> statements = new ArrayList<>();
    for (String table : TABLES) {
      statements.add(
          "CREATE TABLE %s (id INTEGER PRIMARY KEY, k INTEGER NULL, v BIGINT NULL, s VARCHAR(5) NULL, f DOUBLE PRECISION NULL)"
              .formatted(table));
      int rows = table.equals("w") && chance(4) ? 0 : 3 + random.nextInt(4);
      if (rows > 0) {
        statements.add(
            IntStream.range(0, rows)
                .mapToObj(
                    id ->
                        "(%s, %s, %s, %s, %s)"
                            .formatted(
                                id,
                                pick("NULL", "0", "1", "1", "2", "3"),
                                pick("NULL", "0", "1", "2", "4", "5"),
                                pick("NULL", "'a'", "'b'", "''"),
                                pick("NULL", "0.5", "1", "2")))
                .collect(Collectors.joining(", ", "INSERT INTO " + table + " VALUES ", "")));
      }
    }
    return statements;
  }

  String query() {
    aliasCount = 0;
    return select(new Names(List.of(), List.of(), List.of(), 0), 2, "");
  }

  private boolean chance(int oneIn) {
    return random.nextInt(oneIn) == 0;
  }

  private String pick(String... choices) {
    return pick(List.of(choices));
  }

  private String pick(List<String> choices) {
    return choices.isEmpty() ? "1" : choices.get(random.nextInt(choices.size()));
  }

  private boolean nests(Names names) {
    return names.depth() < MAX_DEPTH && aliasCount < 7 && chance(names.depth() == 0 ? 2 : 6);
  }

  private String comparison() {
    return pick("=", "=", "<", "<=", ">", ">=", "<>");
  }

  private String value(Names names) {
    if (nests(names)) {
      return scalar(names.inside());
    }
    return switch (random.nextInt(10)) {
      case 0 -> "(%s + %s)".formatted(pick(names.own()), pick(names.all()));
      case 1 -> "COALESCE(%s, %s)".formatted(pick(names.all()), random.nextInt(3));
      case 2 ->
          "CASE WHEN %s THEN %s ELSE %s END"
              .formatted(condition(names), value(names), pick(names.all()));
      case 3 -> pick(names.all());
      case 4 -> standard && chance(3) ? ofSeries(names) : pick(names.own());
      default -> pick(names.own());
    };
  }

  private String ofSeries(Names names) {
    return "(SELECT sum(%s.n) FROM generate_series(%s, %s, %s) AS %1$s (n))"
        .formatted(
            "g" + ++aliasCount,
            pick(pick(names.all()), "1 - 3"),
            pick(pick(names.all()), "1 + 1", "(SELECT max(k) FROM w)"),
            pick("1", "2", "0 - 1"));
  }

  private String scalar(Names inside) {
    return switch (random.nextInt(4)) {
      case 0 -> {
        From from = table(inside);
        yield "(SELECT %s FROM %s WHERE %s = %s)"
            .formatted(
                value(from.names()), from.text(), from.names().own().get(0), pick(inside.outer()));
      }
      case 1 -> "(%s)".formatted(sorted(inside, 1, 1));
      default -> "(%s)".formatted(total(inside, 1));
    };
  }

  private String condition(Names names) {
    if (nests(names)) {
      Names inside = names.inside();
      return switch (random.nextInt(5)) {
        case 0 -> in(names);
        case 1 -> {
          String test = pick("< ANY", ">= ANY", "<> ANY", "> ALL", "<= ALL", "= ALL");
          yield "(%s %s (%s))".formatted(pick(names.all()), test, rows(inside, 1));
        }
        case 2 -> "%s %s %s".formatted(pick(names.all()), comparison(), scalar(inside));
        default -> "%sEXISTS (%s)".formatted(pick("", "NOT "), rows(inside, 1));
      };
    }
    return switch (random.nextInt(12)) {
      case 0, 1 -> "(%s AND %s)".formatted(condition(names), condition(names));
      case 2 -> "(%s OR %s)".formatted(condition(names), condition(names));
      case 3 -> "(%s IS NULL)".formatted(pick(names.all()));
      case 4 -> "(%s IS NOT DISTINCT FROM %s)".formatted(pick(names.own()), pick(names.all()));
      case 5 -> {
        String column = pick("s", "f");
        yield names.tables().isEmpty()
            ? "1 = 1"
            : "%s.%s %s %s.%2$s"
                .formatted(pick(names.tables()), column, comparison(), pick(names.tables()));
      }
      case 6 -> "%s %s %s".formatted(pick(names.all()), comparison(), random.nextInt(4));
      default ->
          "%s %s %s"
              .formatted(
                  pick(names.own()),
                  comparison(),
                  pick(names.outer().isEmpty() ? names.own() : names.outer()));
    };
  }

  private String in(Names names) {
    int width = chance(4) ? 2 : 1;
    String row =
        IntStream.range(0, width)
            .mapToObj(any -> pick(names.all()))
            .map(one -> standard ? one : "COALESCE(" + one + ", 0)")
            .collect(Collectors.joining(", ", "(", ")"));
    String members = rows(names.inside(), width);
    if (!standard) {
      String alias = "q" + ++aliasCount;
      members =
          "SELECT COALESCE(%s.c1, 0)%s FROM (%s) AS %1$s"
              .formatted(alias, width > 1 ? ", COALESCE(" + alias + ".c2, 0)" : "", members);
    }
    return "(%s %sIN (%s))".formatted(row, pick("", "NOT "), members);
  }

  /** A query of any number of rows, whose columns are c1, c2 and so on. */
  private String rows(Names inside, int width) {
    return switch (random.nextInt(10)) {
      case 0 -> sorted(inside, width, random.nextInt(3));
      case 1 -> total(inside, width);
      case 2 ->
          "(%s) %s (%s)"
              .formatted(
                  select(inside, width, ""),
                  pick(
                      "UNION ALL",
                      "UNION DISTINCT",
                      "INTERSECT DISTINCT",
                      "EXCEPT DISTINCT",
                      "EXCEPT ALL"),
                  select(inside, width, ""));
      default -> select(inside, width, chance(6) ? "DISTINCT " : "");
    };
  }

  private String sorted(Names inside, int width, int limit) {
    String order =
        IntStream.rangeClosed(1, width)
            .mapToObj(place -> place + pick("", " DESC") + pick(" NULLS FIRST", " NULLS LAST"))
            .collect(Collectors.joining(", "));
    return "%s ORDER BY %s LIMIT %s%s"
        .formatted(
            select(inside, width, chance(5) ? "DISTINCT " : ""),
            order,
            limit,
            chance(3) ? " OFFSET 1" : "");
  }

  private static String items(Stream<String> values) {
    List<String> items = new ArrayList<>();
    values.forEach(value -> items.add(value + " AS c" + (items.size() + 1)));
    return String.join(", ", items);
  }

  private String where(Names names) {
    return chance(names.depth() == 0 ? 3 : 8) ? "" : " WHERE " + condition(names);
  }

  /** Its argument has a column of its own SELECT, so that it belongs to that. */
  private String aggregate(Names names) {
    String argument = pick(names.own()) + (chance(3) ? " + " + value(names) : "");
    return chance(3)
        ? "count(*)"
        : pick("sum(", "min(", "max(", "count(", "count(DISTINCT ") + argument + ")";
  }

  /** One group of all rows. */
  private String total(Names inside, int width) {
    From from = from(inside);
    return "SELECT %s FROM %s%s%s"
        .formatted(
            items(
                IntStream.range(0, width)
                    .mapToObj(
                        any -> aggregate(from.names()) + (chance(4) ? " + " + value(inside) : ""))),
            from.text(),
            where(from.names()),
            chance(5)
                ? " HAVING %s %s %s".formatted(aggregate(from.names()), comparison(), value(inside))
                : "");
  }

  private String select(Names inside, int width, String distinct) {
    From from = from(inside);
    Names names = from.names();
    String rest = " FROM " + from.text() + where(names);
    if (!chance(4)) {
      return "SELECT "
          + distinct
          + items(
              IntStream.range(0, width).mapToObj(any -> chance(8) ? window(names) : value(names)))
          + rest;
    }
    String key = pick(names.own());
    Names groups = inside.grouped(List.of(key));
    return "SELECT %s%s%s GROUP BY %s%s"
        .formatted(
            distinct,
            items(
                IntStream.range(0, width)
                    .mapToObj(any -> chance(2) ? aggregate(names) : value(groups))),
            rest,
            chance(4)
                ? "GROUPING SETS ((" + key + "), ())"
                : key + (inside.outer().isEmpty() || chance(2) ? "" : ", " + pick(inside.outer())),
            chance(2)
                ? ""
                : " HAVING "
                    + (chance(2) ? condition(groups) : aggregate(names) + " > " + value(groups)));
  }

  private String window(Names names) {
    return "%s OVER (%sORDER BY %s NULLS LAST)"
        .formatted(
            pick("rank()", "count(*)", "max(" + pick(names.own()) + ")"),
            chance(2)
                ? "PARTITION BY " + pick(names.all()) + " + 0 * " + pick(names.own()) + " "
                : "",
            pick(names.own()) + " + " + value(names));
  }

  private From table(Names before) {
    String alias = "a" + ++aliasCount;
    return new From(
        pick(TABLES) + " AS " + alias,
        before.with(List.of(alias + ".id", alias + ".k", alias + ".v"), List.of(alias)));
  }

  /**
   * @param seen the names that its query may use
   */
  private From derived(Names before, Names seen) {
    String alias = "q" + ++aliasCount;
    return new From(
        "(%s) AS %s".formatted(rows(seen.inside(), 2), alias),
        before.with(List.of(alias + ".c1", alias + ".c2"), List.of()));
  }

  /**
   * Joins in brackets.
   *
   * @param seen the names that their ON may use besides their own
   */
  private From group(Names before, Names seen) {
    From first = table(seen);
    From second = table(first.names());
    Names both = second.names();
    return new From(
        "(%s %s JOIN %s ON %s = %s%s)"
            .formatted(
                first.text(),
                pick("INNER", "LEFT", "RIGHT", "FULL"),
                second.text(),
                pick(first.names().own()),
                pick(both.own().subList(first.names().own().size(), both.own().size())),
                chance(3) ? " AND " + condition(both) : ""),
        before.with(both.own(), both.tables().subList(seen.tables().size(), both.tables().size())));
  }

  private From from(Names inside) {
    From first = inside.depth() > 0 && nests(inside) ? derived(inside, inside) : table(inside);
    if (aliasCount > 5 || !chance(3)) {
      return first;
    }
    boolean lateral = chance(3);
    From second =
        lateral
            ? derived(first.names(), first.names())
            : chance(4)
                ? derived(first.names(), inside)
                : standard && chance(4) ? group(first.names(), inside) : table(first.names());
    String kind =
        lateral ? pick("CROSS", "INNER", "LEFT") : pick("CROSS", "INNER", "LEFT", "RIGHT", "FULL");
    String on =
        "%s = %s"
            .formatted(
                pick(first.names().own()),
                pick(
                    second
                        .names()
                        .own()
                        .subList(first.names().own().size(), second.names().own().size())));
    return new From(
        "%s %s JOIN %s%s%s"
            .formatted(
                first.text(),
                kind,
                lateral ? "LATERAL " : "",
                second.text(),
                kind.equals("CROSS")
                    ? ""
                    : " ON "
                        + pick(
                            on,
                            on + " AND " + condition(second.names()),
                            condition(second.names()))),
        second.names());
  }
}
