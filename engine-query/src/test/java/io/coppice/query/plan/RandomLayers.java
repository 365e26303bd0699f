package io.coppice.query.plan;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Wraps queries of the tables of {@link #TABLES} in random layers. Each query has one right set of
 * rows, and fails for no row that it sees as it is written.
 */
final class RandomLayers {
  static final List<String> TABLES =
      List.of(
          "CREATE TABLE t (k Int32, x Int16, n Nullable(Int8), s LowCardinality(String), f Float64,"
              + " a Array(Int8), INDEX i x TYPE set(0) GRANULARITY 1) PARTITION BY intDiv(k, 100)"
              + " ORDER BY k SETTINGS index_granularity = 8",
          "CREATE TABLE r AS t ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity ="
              + " 8",
          "CREATE TABLE m AS t ENGINE = Memory",
          "CREATE TABLE d AS t ENGINE = Distributed(here, currentDatabase(), t)",
          "CREATE TABLE merged ENGINE = Merge(currentDatabase(), '^(t|m)$')",
          "CREATE TABLE twice AS t ENGINE = Distributed(twice, currentDatabase(), t)",
          "CREATE TABLE shards AS t ENGINE = Merge(currentDatabase(), '^(d|twice)$')",
          "CREATE TABLE narrow (k Int16, x Int8, s String, f Float64) ORDER BY k SETTINGS"
              + " index_granularity = 8",
          "INSERT INTO narrow SELECT number, number % 4, char(97 + number % 3), number FROM"
              + " numbers(40)",
          "CREATE VIEW odd AS SELECT * FROM t WHERE x % 2 = 1",
          "CREATE TABLE mixed AS t ENGINE = Merge(currentDatabase(), '^(d|narrow|odd|merged)$')",
          "CREATE TABLE keys (id Int64, tag String) ORDER BY id",
          "INSERT INTO keys SELECT toInt64(number) - 3, toString(number % 3) FROM numbers(40) WHERE"
              + " number % 4 != 3",
          insert("t", 0),
          insert("t", 1),
          insert("r", 0),
          insert("r", 1),
          insert("m", 2),
          "DELETE FROM t WHERE k % 31 = 5");

  /** The statements that must run before the queries. */
  final List<String> views = new ArrayList<>();

  private final Random random;
  private final String viewPrefix;
  private int names;

  private enum Kind {
    INTEGER,
    TEXT,
    FLOAT,
    ARRAY
  }

  /**
   * @param nonZero whether an earlier layer has dropped the rows with 0, so that it can divide
   */
  private record Column(String name, Kind kind, boolean nonZero) {
    String sql() {
      return "s." + name;
    }
  }

  private record Layer(String sql, List<Column> columns) {}

  private record Item(String sql, Column column) {}

  RandomLayers(long seed) {
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    viewPrefix = "v" + Math.abs(seed) + "_";
  }

  /** Statements that make views over the rows of t in files, which a server has at an address. */
  static List<String> filesOfTable(Path directory, String address) {
    String files =
        "/x={0..6}/t.parquet', Parquet, 'k Int32, x Int16, n Nullable(Int8), s"
            + " LowCardinality(String), f Float64, a Array(Int8)')";
    return List.of(
        "INSERT INTO FUNCTION file('%s/x={_partition_id}/t.parquet') PARTITION BY x SETTINGS output_format_parquet_row_group_size = 8 SELECT * FROM t"
            .formatted(directory),
        "CREATE VIEW filed AS SELECT * FROM file('" + directory + files,
        "CREATE VIEW fetched AS SELECT * FROM url('" + address + files.substring(1));
  }

  private static String insert(String table, int round) {
    return ("INSERT INTO %s SELECT toInt32(number) * 2 + %2$s * (number %% 2) - 6,"
            + " cityHash64(number, %2$s) %% 7, nullIf(toInt8(number %% 5) - 1, 3), char(97 +"
            + " number %% 4), [0., -0., nan, 1.5][number %% 4 + 1], range(number %% 3) FROM"
            + " numbers(90)")
        .formatted(table, round);
  }

  @SafeVarargs
  private <T> T pick(T... all) {
    return all[random.nextInt(all.length)];
  }

  /** A query with up to so many layers. */
  String query(int depth) {
    Layer layer =
        new Layer(
            pick(
                "SELECT * FROM "
                    + pick("t", "t", "t", "r FINAL", "m", pick("filed", "filed", "fetched")),
                "SELECT * FROM " + pick("t", "d", "twice", "twice", "shards"),
                pick(
                    "SELECT * FROM " + pick("merged", "mixed", "merge('^r$') FINAL"),
                    "SELECT k, x, n, _table AS s, f, a FROM merge('^(t|r)$')",
                    "SELECT * FROM mixed WHERE _table "
                        + pick("= 'narrow'", "= 'none'", "!= 'd'", "< 'n' OR x > 2"))),
            List.of(
                new Column("k", Kind.INTEGER, false),
                new Column("x", Kind.INTEGER, false),
                new Column("n", Kind.INTEGER, false),
                new Column("s", Kind.TEXT, false),
                new Column("f", Kind.FLOAT, false),
                new Column("a", Kind.ARRAY, false)));
    for (int left = 1 + random.nextInt(depth); left > 0; left--) {
      layer = around(layer);
    }
    // An outer layer often drops the flags of inner ones.
    layer = random.nextInt(5) == 0 ? flagged(layer) : layer;
    return (random.nextBoolean() ? filtered(layer) : layer).sql;
  }

  private Layer around(Layer inner) {
    return switch (random.nextInt(19)) {
      case 0, 1, 2 -> projected(inner);
      case 3, 4 -> filtered(inner);
      case 5, 6 -> guarded(inner);
      case 7 -> grouped(inner);
      case 8 -> new Layer("SELECT DISTINCT *" + from(inner), inner.columns);
      case 9 -> limited(inner);
      case 10 -> windowed(inner);
      case 11 -> combined(inner);
      case 12 -> joined(inner);
      case 13 -> unnested(inner);
      case 14 -> flagged(inner);
      case 15, 16 -> numbered(inner);
      default -> stored(inner);
    };
  }

  private static String from(Layer inner) {
    return " FROM (" + inner.sql + ") AS s";
  }

  private static Layer select(List<Item> items, String rest) {
    return new Layer(
        items.stream()
            .map(item -> item.sql + " AS " + item.column.name)
            .collect(Collectors.joining(", ", "SELECT ", rest)),
        items.stream().map(Item::column).toList());
  }

  private static List<Item> all(Layer layer) {
    return new ArrayList<>(layer.columns.stream().map(one -> new Item(one.sql(), one)).toList());
  }

  private Item made(String sql, Kind kind) {
    return new Item(sql, new Column("c" + names++, kind, false));
  }

  /** Every layer has an integer. */
  private Column integer(Layer layer) {
    return any(layer, one -> one.kind == Kind.INTEGER);
  }

  private Column any(Layer layer, Predicate<Column> wanted) {
    List<Column> some = layer.columns.stream().filter(wanted).toList();
    return some.isEmpty() ? integer(layer) : some.get(random.nextInt(some.size()));
  }

  private Item value(Layer layer) {
    Column column = any(layer, one -> true);
    String other = integer(layer).sql();
    String sql = column.sql();
    return switch (column.kind) {
      case INTEGER ->
          column.nonZero
              ? made("intDiv(60, " + sql + ")", Kind.INTEGER)
              : pick(
                  made(sql + " + " + other, Kind.INTEGER),
                  made(sql + " % 3", Kind.INTEGER),
                  made("toInt8(" + random.nextInt(3) + ")", Kind.INTEGER),
                  made("'b'", Kind.TEXT),
                  made(guardedQuotient(sql), Kind.INTEGER),
                  flag(column),
                  made("toString(" + sql + ")", Kind.TEXT));
      case TEXT ->
          pick(
              made("length(" + sql + ")", Kind.INTEGER),
              made("if(match(%s, '^[0-9]$'), toInt8(%<s), -1)".formatted(sql), Kind.INTEGER),
              made("upper(" + sql + ")", Kind.TEXT));
      case FLOAT -> made("-" + sql, Kind.FLOAT);
      case ARRAY ->
          made("arrayMap(k -> toInt8(ifNull(k + " + other + ", 0)), " + sql + ")", Kind.ARRAY);
    };
  }

  /** The names may change their places, so that a name means another column in each layer. */
  private Layer projected(Layer inner) {
    Column kept = integer(inner);
    List<Item> items = all(inner);
    items.removeIf(item -> !item.column.equals(kept) && random.nextInt(3) == 0);
    IntStream.range(0, random.nextInt(3)).forEach(any -> items.add(value(inner)));
    List<String> given = new ArrayList<>(items.stream().map(item -> item.column.name).toList());
    if (random.nextBoolean()) {
      Collections.shuffle(given, random);
    }
    List<Item> named = new ArrayList<>();
    for (Item item : items) {
      Column column = new Column(given.get(named.size()), item.column.kind, item.column.nonZero);
      named.add(new Item(item.sql, column));
    }
    return select(named, from(inner));
  }

  private String condition(Layer layer) {
    Column column = any(layer, one -> one.nonZero || random.nextInt(3) == 0);
    String sql = column.sql();
    int number = random.nextInt(8) - 1;
    return switch (column.kind) {
      case INTEGER ->
          column.nonZero
              ? pick(
                  "intDiv(60, " + sql + ") > 9",
                  "60 % " + sql + " = 0",
                  "NOT throwIf(" + sql + " = 0)",
                  "intDiv(6, " + sql + ")" + in(Kind.INTEGER))
              : pick(
                  sql + pick(" = ", " != ", " < ", " >= ") + number,
                  sql + " IN (0, 2, " + number + ")",
                  membership(column),
                  guardedQuotient(sql) + " < 20",
                  "(" + sql + " = 0 OR 60 % " + sql + " = 0)",
                  sql + " <= " + integer(layer).sql(),
                  sql + " IS NOT NULL",
                  "(" + sql + " < 2 OR " + (random.nextBoolean() ? "0" : condition(layer)) + ")",
                  "(" + sql + " != 0 AND intDiv(6, " + sql + ") < 4)");
      case TEXT ->
          pick(
              sql + " = 'b'",
              sql + " > '1'",
              "lower(" + sql + ") != 'a'",
              membership(column),
              "(match(%s, '^[0-9]$') AND toInt8(%<s) > 0)".formatted(sql));
      case FLOAT -> pick("1 / " + sql + " > 0", sql + " = 0", "isNaN(" + sql + ")");
      case ARRAY ->
          pick(
              "has(" + sql + ", 1)",
              membership(column),
              "arrayExists(x -> x != 0 AND intDiv(6, x) > 2, " + sql + ")",
              "arrayExists(x -> x < " + integer(layer).sql() + ", " + sql + ")");
    };
  }

  /** A division that would fail for the rows which its guard excludes. */
  private String guardedQuotient(String divisor) {
    return pick(
            "if(@ = 0, 0, intDiv(60, @))",
            "multiIf(@ < 1, -1, intDiv(6, @) > 2, 0, 60 % @)",
            "CASE WHEN @ != 0 THEN intDiv(60, @) END",
            "intDiv(60, nullIf(@, 0))")
        .replace("@", divisor);
  }

  /** IN with a subquery of strings or integers. */
  private String in(Kind kind) {
    int number = random.nextInt(3);
    String members =
        kind == Kind.TEXT
            ? pick(
                "s FROM narrow WHERE k % 3 != " + number,
                "tag FROM keys WHERE id = " + (number + 1))
            : pick(
                "id FROM keys",
                "k FROM t",
                "id FROM keys WHERE tag = '" + number + "'",
                "n FROM t WHERE n IS NULL OR n != " + number,
                "k FROM odd WHERE k IN (SELECT id + " + number + " FROM keys)",
                "number * 3 + " + number + " FROM numbers(300)",
                "number * 2 + " + number + " FROM numbers(4100)");
    return pick(" IN", " IN", " IN", " NOT IN") + " (SELECT " + members + ")";
  }

  private String membership(Column column) {
    return column.kind == Kind.ARRAY
        ? "arrayExists(x -> %s, %s)"
            .formatted(pick("x" + in(Kind.INTEGER), "toString(x)" + in(Kind.TEXT)), column.sql())
        : column.sql() + in(column.kind);
  }

  private Item flag(Column column) {
    return made("toInt8(" + membership(column) + ")", Kind.INTEGER);
  }

  /** Tests one column against other sets in each of several layers. */
  private Layer flagged(Layer inner) {
    Column column = any(inner, one -> one.kind != Kind.FLOAT);
    Layer layer = inner;
    for (int left = 2 + random.nextInt(2); left > 0; left--) {
      List<Item> items = all(layer);
      items.add(flag(column));
      layer = select(items, from(layer) + pick("", "", "", " WHERE " + membership(column)));
      layer = random.nextInt(4) == 0 ? stored(layer) : layer;
    }
    return layer;
  }

  /** Applies a function that depends on the order of rows to rows in a total order. */
  private Layer numbered(Layer inner) {
    String sorted = from(new Layer("SELECT *" + from(inner) + order(inner), inner.columns));
    String value = integer(inner).sql();
    List<Item> items = all(inner);
    switch (random.nextInt(4)) {
      case 0 -> items.add(made("toInt64(rowNumberInAllBlocks())", Kind.INTEGER));
      case 1 -> sorted += " WHERE rowNumberInAllBlocks() % 3 != 1";
      case 2 ->
          items.add(made("lagInFrame(" + value + ") OVER (" + order(inner) + ")", Kind.INTEGER));
      default -> {
        Column key = integer(inner);
        items.removeIf(item -> !item.column.equals(key));
        items.add(made(pick("any(", "anyLast(") + value + ")", Kind.INTEGER));
        items.add(made("groupArray(3)(toInt8(" + value + "))", Kind.ARRAY));
        sorted += " GROUP BY " + key.sql();
      }
    }
    return select(items, sorted);
  }

  private Layer filtered(Layer inner) {
    String second = random.nextInt(3) == 0 ? " AND " + condition(inner) : "";
    return new Layer(
        "SELECT *" + from(inner) + " WHERE " + condition(inner) + second, inner.columns);
  }

  /** Drops the rows in which a column is 0, in one of the ways that a later layer must respect. */
  private Layer guarded(Layer inner) {
    Column column = integer(inner);
    String sql = column.sql();
    List<Item> items = all(inner);
    items.replaceAll(
        item ->
            item.column.equals(column)
                ? new Item(sql, new Column(column.name, Kind.INTEGER, true))
                : item);
    String keys = inner.columns.stream().map(Column::sql).collect(Collectors.joining(", "));
    return select(
        items,
        from(inner)
            + pick(
                " WHERE " + sql + " != 0",
                " WHERE if(" + sql + " = 0, NULL, 1)",
                " WHERE toString(" + sql + ") != '0'",
                " INNER JOIN keys ON " + sql + " = id",
                " LEFT SEMI JOIN keys ON " + sql + " = id",
                " ARRAY JOIN range(ifNull(" + sql + ", 0) != 0) AS unused" + names++,
                " GROUP BY " + keys + " HAVING min(" + sql + " != 0)",
                " QUALIFY min(" + sql + " != 0) OVER (PARTITION BY " + sql + ")"));
  }

  private Layer grouped(Layer inner) {
    List<Item> keys = all(inner);
    keys.removeIf(any -> random.nextInt(3) > 0);
    List<Item> items = new ArrayList<>(keys);
    boolean subtotals = !keys.isEmpty() && random.nextInt(5) == 0;
    if (subtotals) {
      items.replaceAll(
          key -> new Item(key.sql, new Column(key.column.name, key.column.kind, false)));
    }
    items.add(made("toInt64(count())", Kind.INTEGER));
    items.add(
        made(
            pick("sum(", "min(", "max(") + "toInt32(" + integer(inner).sql() + "))", Kind.INTEGER));
    String by = keys.stream().map(Item::sql).collect(Collectors.joining(", "));
    return select(
        items,
        from(inner)
            + (keys.isEmpty() ? "" : " GROUP BY " + by)
            + (subtotals ? " WITH ROLLUP" : ""));
  }

  /** An order in which only equal rows tie. */
  private String order(Layer layer) {
    List<Column> columns = new ArrayList<>(layer.columns);
    Collections.shuffle(columns, random);
    return columns.stream()
        .map(one -> one.kind == Kind.FLOAT ? "toString(" + one.sql() + ")" : one.sql())
        .map(sql -> sql + pick("", " DESC"))
        .collect(Collectors.joining(", ", " ORDER BY ", ""));
  }

  private Layer limited(Layer inner) {
    String sorted = "SELECT *" + from(inner) + order(inner);
    return new Layer(
        pick(
            sorted,
            sorted + " LIMIT 30",
            sorted + " LIMIT 20 OFFSET 3",
            sorted + " LIMIT 2 BY " + any(inner, one -> true).sql(),
            "SELECT *" + from(inner) + " ORDER BY " + integer(inner).sql() + " LIMIT 9 WITH TIES",
            "SELECT * FROM (" + sorted + pick("", " LIMIT 40") + ") LIMIT 25 OFFSET 2"),
        inner.columns);
  }

  private Layer windowed(Layer inner) {
    List<Item> items = all(inner);
    String partition =
        random.nextInt(4) == 0 ? "" : "PARTITION BY " + any(inner, one -> true).sql();
    String ranking = pick("row_number()", "rank()", "dense_rank()");
    Item place =
        made("toInt64(" + ranking + " OVER (" + partition + order(inner) + "))", Kind.INTEGER);
    items.add(place);
    if (random.nextBoolean()) {
      items.add(made("toInt64(count() OVER (" + partition + "))", Kind.INTEGER));
    }
    if (random.nextBoolean()) {
      return select(items, from(inner));
    }
    items.set(
        items.indexOf(place), new Item(place.sql.substring("toInt64".length()), place.column));
    Layer numbered = select(items, from(inner));
    String first = place.column.sql() + pick(" = 1", " <= 2", " < 4");
    List<Item> signed = all(numbered);
    signed.replaceAll(
        item ->
            item.column.equals(place.column)
                ? new Item("toInt64(" + item.sql + ")", item.column)
                : item);
    return select(signed, from(numbered) + " WHERE " + first);
  }

  private Layer combined(Layer inner) {
    List<Item> other = all(inner);
    other.replaceAll(
        item ->
            item.column.kind == Kind.INTEGER && random.nextInt(4) == 0
                ? new Item(pick("toInt32(7)", "toNullable(" + item.sql + ")"), item.column)
                : item);
    if (random.nextInt(4) == 0) {
      return select(
          all(inner),
          " FROM (SELECT *, 1 AS branch%s UNION ALL SELECT *, 2%s) AS s WHERE branch = %s"
              .formatted(from(inner), from(filtered(inner)), 1 + random.nextInt(2)));
    }
    String operator =
        pick("UNION ALL", "UNION ALL", "UNION DISTINCT", "EXCEPT ALL", "INTERSECT DISTINCT");
    return new Layer(
        "(%s) %s (%s)".formatted(inner.sql, operator, select(other, from(filtered(inner))).sql),
        inner.columns);
  }

  private Layer joined(Layer inner) {
    String kind = pick("INNER", "INNER", "LEFT SEMI", "LEFT", "LEFT", "RIGHT", "FULL", "LEFT ANTI");
    List<Item> items = all(inner);
    if (kind.equals("RIGHT") || kind.equals("FULL")) {
      items.replaceAll(
          one -> new Item(one.sql, new Column(one.column.name, one.column.kind, false)));
    }
    items.add(made("j.id", Kind.INTEGER));
    items.add(made("j.tag", Kind.TEXT));
    String right =
        pick(
            "keys",
            "(SELECT * FROM keys WHERE id < 3)",
            "(SELECT k AS id, toString(max(x)) AS tag FROM t GROUP BY k)");
    return select(
        items,
        from(inner)
            + " "
            + kind
            + " JOIN "
            + right
            + " AS j ON "
            + integer(inner).sql()
            + " = j.id"
            + pick(
                "",
                "",
                "",
                " WHERE j.tag = '1'",
                " WHERE j.id < 9",
                " WHERE " + integer(inner).sql() + " > 0"));
  }

  private Layer unnested(Layer inner) {
    List<Item> items = all(inner);
    Column array = any(inner, one -> one.kind == Kind.ARRAY);
    items.add(
        made(
            "arrayJoin(" + (array.kind == Kind.ARRAY ? array.sql() : "[0, 1]") + ")",
            Kind.INTEGER));
    return select(items, from(inner));
  }

  private Layer stored(Layer inner) {
    String name = viewPrefix + names++;
    if (random.nextInt(3) == 0) {
      return new Layer(
          pick(
              "WITH %s AS (%s) SELECT * FROM %1$s".formatted(name, inner.sql),
              "SELECT *" + from(inner) + " SETTINGS max_block_size = 50"),
          inner.columns);
    }
    views.add(
        "CREATE VIEW %s %s AS SELECT *%s%s"
            .formatted(
                name,
                pick("", "", "SQL SECURITY NONE"),
                from(inner),
                pick("", "", " SETTINGS session_timezone = 'Asia/Tokyo'")));
    return new Layer("SELECT * FROM " + name, inner.columns);
  }
}
