package io.coppice.jdbc;

import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Random statements of standard SQL over two tables of the same columns. No query overflows,
 * because each product has its own choice of the operands that it computes. {@link EdgeStatements}
 * has those that do.
 */
final class RandomStatements {
  private static final List<String> TABLES = List.of("t", "u");

  private final Random random;

  /** The aliases of the tables that an expression may use. An empty one is left out. */
  private List<String> visible = List.of();

  private int aliasCount;

  /** The families of types. */
  private enum Kind {
    NUMBER,
    TEXT,
    DAY,
    TRUTH;

    List<String> columns() {
      return switch (this) {
        case NUMBER -> List.of("id", "a", "b", "d");
        case TEXT -> List.of("s");
        case DAY -> List.of("born");
        case TRUTH -> List.of("ok");
      };
    }
  }

  RandomStatements(long seed) {
    random = new Random(seed);
  }

  static List<String> definitions() {
    return TABLES.stream()
        .map(
            "CREATE TABLE %s (id INTEGER PRIMARY KEY, a INTEGER CHECK (a <> 4), b BIGINT DEFAULT 1 NOT NULL, d DECIMAL(6, 2), s VARCHAR, born DATE, ok BOOLEAN, CHECK (ABS(a) < 10000), CHECK (ABS(b) < 10000))"
                ::formatted)
        .toList();
  }

  private String any(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private Kind kind() {
    return random.nextBoolean() ? Kind.NUMBER : any(List.of(Kind.values()));
  }

  private String inAnyCase(String name) {
    return random.nextInt(5) == 0 ? name.toUpperCase(Locale.ROOT) : name;
  }

  String insert() {
    visible = List.of();
    return "INSERT INTO "
        + any(TABLES)
        + " VALUES "
        + IntStream.rangeClosed(0, random.nextInt(2))
            .mapToObj(
                row ->
                    "(%s, %s, %s, %s, %s, %s, %s)"
                        .formatted(
                            random.nextInt(16),
                            literal(Kind.NUMBER),
                            any("0", "2", "-3", "DEFAULT", "7", "2.5", "1", "99999999999999999999"),
                            literal(Kind.NUMBER),
                            literal(Kind.TEXT),
                            literal(Kind.DAY),
                            literal(Kind.TRUTH)))
            .collect(Collectors.joining(", "));
  }

  String change() {
    String table = inAnyCase(any(TABLES));
    visible = List.of("");
    Kind kind = kind();
    return switch (random.nextInt(6)) {
      case 0 ->
          "DELETE FROM %s WHERE %s AND MOD(id, 4) = %s"
              .formatted(table, value(Kind.TRUTH, 2), random.nextInt(4));
      case 1, 2 ->
          "UPDATE %s SET %s = %s WHERE %s"
              .formatted(
                  table,
                  kind == Kind.NUMBER ? any("a", "b", "d") : kind.columns().get(0),
                  value(kind, 2),
                  value(Kind.TRUTH, 2));
      case 3 ->
          "INSERT INTO %s (id, a, s) SELECT MOD(id + 5, 16), %s, %s FROM %s WHERE %s"
              .formatted(
                  table,
                  value(Kind.NUMBER, 1),
                  value(Kind.TEXT, 1),
                  any(TABLES),
                  value(Kind.TRUTH, 1));
      default -> insert();
    };
  }

  String query() {
    List<Kind> kinds = List.of(kind(), kind());
    if (random.nextInt(5) > 0) {
      return select(kinds)
          + any(
              "", "", " ORDER BY 1, 2", " ORDER BY 2 DESC NULLS FIRST, 1 FETCH FIRST 3 ROWS ONLY");
    }
    return select(kinds)
        + any(" UNION ", " UNION ALL ", " EXCEPT ", " INTERSECT ")
        + select(kinds)
        + any("", " ORDER BY 1 DESC, 2 OFFSET 1 ROW FETCH FIRST 4 ROWS ONLY");
  }

  private String alias() {
    return "x" + aliasCount++;
  }

  private String select(List<Kind> kinds) {
    String first = alias();
    String from = any(TABLES) + " " + first;
    visible = List.of(first);
    if (random.nextInt(3) == 0) {
      String second = alias();
      String joined = any("t", "u", "(SELECT * FROM u WHERE id > 7)");
      String on = first + ".id = " + second + "." + any("a", "b", "d", "id");
      visible = List.of(first, second);
      from +=
          "%s JOIN %s %s ON %s"
              .formatted(
                  any("", " LEFT", " RIGHT"),
                  joined,
                  second,
                  random.nextBoolean() ? on : on + " AND " + comparison(0));
    }
    String rest = " FROM " + from + (random.nextBoolean() ? "" : " WHERE " + value(Kind.TRUTH, 3));
    String key = column(kinds.get(0));
    return "SELECT "
        + switch (random.nextInt(7)) {
          case 0 -> aggregate(kinds.get(0)) + ", " + aggregate(kinds.get(1)) + rest;
          case 1 ->
              key
                  + ", "
                  + aggregate(kinds.get(1))
                  + rest
                  + " GROUP BY "
                  + key
                  + any("", " HAVING " + aggregate(Kind.NUMBER) + " > 1");
          case 2 -> key + ", " + windowed(kinds.get(1)) + rest;
          default ->
              any("", "DISTINCT ")
                  + value(kinds.get(0), 3)
                  + any("", " AS a")
                  + ", "
                  + value(kinds.get(1), 2)
                  + rest;
        };
  }

  private String aggregate(Kind kind) {
    String function = kind == Kind.NUMBER ? any("SUM", "COUNT", "MIN", "MAX") : any("MIN", "MAX");
    return "%s(%s%s)%s"
        .formatted(
            function,
            any("", "", "DISTINCT "),
            flat(kind),
            any("", "", " FILTER (WHERE " + comparison(0) + ")"));
  }

  private String windowed(Kind kind) {
    String order =
        visible.stream()
            .map(alias -> alias + ".id")
            .collect(Collectors.joining(", ", "ORDER BY ", ""));
    String partition = any("", "PARTITION BY " + column(kind()) + " ");
    return random.nextBoolean()
        ? "%s(%s) OVER (%s%s)".formatted(any("LAG", "LEAD"), flat(kind), partition, order)
        : "%s(%s) OVER (%s%s ROWS BETWEEN 2 PRECEDING AND %s)"
            .formatted(
                any("FIRST_VALUE", "LAST_VALUE", "MAX"),
                flat(kind),
                partition,
                order,
                any("1 PRECEDING", "CURRENT ROW"));
  }

  /** A value that has a column and no subquery. */
  private String flat(Kind kind) {
    return random.nextBoolean()
        ? column(kind)
        : "CASE WHEN %s THEN %s END".formatted(comparison(0), column(kind));
  }

  private String column(Kind kind) {
    String alias = any(visible);
    return inAnyCase((alias.isEmpty() ? "" : alias + ".") + any(kind.columns()));
  }

  private String literal(Kind kind) {
    if (random.nextInt(6) == 0) {
      return "CAST(NULL AS "
          + List.of("INTEGER", "VARCHAR", "DATE", "BOOLEAN").get(kind.ordinal())
          + ")";
    }
    return switch (kind) {
      case NUMBER -> any("0", "1", "2", "3", "4", "7", "(-2)", "0.5", "2.50", "(-1.005)", "100");
      case TEXT -> any("''", "'a'", "'Zoë'", "'a\\'", "' b '", "'a%'", "'ëa'");
      case DAY ->
          any("DATE '1960-05-01'", "DATE '1970-01-01'", "DATE '2024-02-29'", "DATE '2200-12-31'");
      case TRUTH -> any("TRUE", "FALSE");
    };
  }

  private String value(Kind kind, int depth) {
    if (depth == 0 || kind != Kind.TRUTH && random.nextInt(3) == 0) {
      return random.nextInt(3) == 0 ? literal(kind) : column(kind);
    }
    Supplier<String> same = () -> value(kind, depth - 1);
    Kind other = kind();
    return switch (random.nextInt(14)) {
      case 0 ->
          "CASE WHEN %s THEN %s%s END"
              .formatted(value(Kind.TRUTH, depth - 1), same.get(), any("", " ELSE " + same.get()));
      case 1 ->
          "CASE %s WHEN %s THEN %s ELSE %s END"
              .formatted(value(other, depth - 1), value(other, 0), same.get(), same.get());
      case 2 -> "%s(%s, %s)".formatted(any("COALESCE", "NULLIF"), same.get(), same.get());
      case 3 -> subquery(() -> aggregate(kind), true);
      default ->
          switch (kind) {
            case NUMBER -> number(depth - 1);
            case TEXT -> text(depth - 1);
            case DAY ->
                "CAST(%s + INTERVAL '%s' %s AS DATE)"
                    .formatted(same.get(), any("1", "-13"), any("DAY", "MONTH"));
            case TRUTH -> condition(depth - 1);
          };
    };
  }

  private String number(int depth) {
    String value = value(Kind.NUMBER, depth);
    return switch (random.nextInt(8)) {
      case 0 -> any("ABS", "-", "FLOOR", "CEIL", "ROUND") + "(" + value + ")";
      case 1 -> "CAST(%s AS %s)".formatted(value, any("INTEGER", "DECIMAL(14, 1)", "BIGINT"));
      case 2 -> any("CHAR_LENGTH(%s)", "POSITION('a' IN %s)").formatted(value(Kind.TEXT, depth));
      case 3 ->
          "EXTRACT(%s FROM %s)".formatted(any("YEAR", "MONTH", "DAY"), value(Kind.DAY, depth));
      case 4 -> "MOD(%s, %s)".formatted(value, any("2", "3", "(-5)"));
      case 5 ->
          "(%s * %s)"
              .formatted(value, depth == 0 ? value(Kind.NUMBER, 0) : any("0", "(-2)", "2.50"));
      default -> "(%s %s %s)".formatted(value, any("+", "-"), value(Kind.NUMBER, depth));
    };
  }

  private String text(int depth) {
    String value = value(Kind.TEXT, depth);
    return switch (random.nextInt(5)) {
      case 0 -> any("UPPER", "LOWER", "TRIM") + "(" + value + ")";
      case 1 ->
          "SUBSTRING(%s FROM %s FOR %s)".formatted(value, 1 + random.nextInt(3), random.nextInt(3));
      case 2 ->
          "CAST(%s AS VARCHAR)".formatted(column(random.nextBoolean() ? Kind.NUMBER : Kind.DAY));
      default -> "(%s || %s)".formatted(value, value(Kind.TEXT, depth));
    };
  }

  private String comparison(int depth) {
    Kind kind = kind();
    return "(%s %s %s)"
        .formatted(
            value(kind, depth),
            any("=", "<>", "<", "<=", ">", ">=", "IS DISTINCT FROM"),
            value(kind, depth));
  }

  private String condition(int depth) {
    Kind kind = kind();
    String value = value(kind, Math.min(1, depth));
    String not = any("", "NOT ");
    return switch (random.nextInt(11)) {
      case 0, 1 ->
          "(%s(%s %s %s))"
              .formatted(not, value(Kind.TRUTH, depth), any("AND", "OR"), value(Kind.TRUTH, depth));
      case 2 -> "(%s IS %sNULL)".formatted(value, not);
      case 3 -> "(%s %sIN (%s, %s))".formatted(value, not, value(kind, 0), literal(kind));
      case 4 -> "(%s %sIN %s)".formatted(value, not, subquery(() -> column(kind), true));
      case 5 -> "(%sEXISTS %s)".formatted(not, subquery(() -> "*", true));
      case 6 ->
          "(%s %s %s %s)"
              .formatted(
                  value,
                  any("<", ">=", "=", "<>"),
                  any("ANY", "ALL"),
                  subquery(() -> column(kind), false));
      case 7 -> "(%s %sBETWEEN %s AND %s)".formatted(value, not, value(kind, 0), value(kind, 0));
      case 8 ->
          "(%s %sLIKE %s)".formatted(value(Kind.TEXT, depth), not, any("'a%'", "'_a'", "'%ë'"));
      default -> comparison(depth);
    };
  }

  /** A subquery of UPDATE or DELETE does not use the changed row, which has no alias. */
  private String subquery(Supplier<String> item, boolean mayCorrelate) {
    List<String> around = visible;
    String outer =
        mayCorrelate && !around.contains("") && random.nextBoolean()
            ? column(Kind.NUMBER)
            : literal(Kind.NUMBER);
    String alias = alias();
    visible = List.of(alias);
    String query =
        "(SELECT %s FROM %s %s WHERE %s %s %s)"
            .formatted(
                item.get(), any(TABLES), alias, column(Kind.NUMBER), any("=", "<", ">"), outer);
    visible = around;
    return query;
  }
}
