package io.coppice.query.exec;

import static io.coppice.query.exec.RandomColumn.pick;
import static java.util.stream.Collectors.joining;

import io.coppice.query.exec.RandomColumn.Family;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Queries of a {@link RandomVectorTable}, which is written as {@code $}. Their rows, in any order,
 * do not depend on the order of the table's rows.
 */
final class RandomVectorQueries {
  private final RandomVectorTable table;
  private final Random random;

  /** An expression, and the column that it is computed from. */
  private record Value(String sql, Family family, RandomColumn column) {}

  RandomVectorQueries(RandomVectorTable table, long seed) {
    this.table = table;
    this.random = new Random(seed * 0xC2B2AE3D27D4EB4FL);
  }

  /** Reads every column. */
  static String everything() {
    return IntStream.range(0, RandomVectorTable.COLUMNS)
        .mapToObj(i -> "sum(cityHash64(id, ifNull(toString(c" + i + "), 'null')))")
        .collect(joining(", ", "SELECT count(), ", " FROM $"));
  }

  /** A statement that chooses the sizes of batches, the threads, and whether to spill. */
  String settings() {
    int spill = pick(random, 0, 0, 0, 0, 0, 300_000);
    return "SET max_block_size = %s, max_threads = %s, max_bytes_before_external_group_by = %s"
        .formatted(pick(random, 65_409, 65_409, 8192, 1500), pick(random, 1, 3, 3), spill);
  }

  String next() {
    return switch (random.nextInt(12)) {
      case 0 -> "SELECT id, " + some(3, this::name) + " FROM $" + where();
      case 1 -> "SELECT id, " + some(3, () -> value().sql) + " FROM $ WHERE " + condition();
      case 2 -> "SELECT 1, " + some(5, this::aggregate) + " FROM $" + where();
      case 3 -> top();
      case 4 -> arithmetic();
      case 5, 6, 7 -> join();
      case 8 -> layers();
      default -> groups();
    };
  }

  /** A query whose answer depends on the order of the rows, which the cache must not change. */
  String ordered() {
    Value number = column(one -> one == Family.INTEGER);
    return ("SELECT %s AS k, any(%s), anyLast(%s), sum(%s / 7), varPop(%<s / 3), groupArray(3)(id)"
            + " FROM $%s GROUP BY k SETTINGS max_threads = 1,"
            + " max_bytes_before_external_group_by = 0")
        .formatted(key().sql, key().sql, key().sql, number.sql, where());
  }

  private String some(int most, Supplier<String> item) {
    return Stream.generate(item).limit(1 + random.nextInt(most)).collect(joining(", "));
  }

  private String name() {
    return "c" + random.nextInt(RandomVectorTable.COLUMNS);
  }

  /** A column of some families, or the id if there is none. */
  private Value column(Predicate<Family> wanted) {
    List<Value> all =
        IntStream.range(0, RandomVectorTable.COLUMNS)
            .mapToObj(
                i -> {
                  RandomColumn column = table.columns.get(i);
                  return new Value("c" + i + column.path(), column.family(), column);
                })
            .filter(value -> wanted.test(value.family))
            .toList();
    return all.isEmpty()
        ? new Value("id", Family.INTEGER, new RandomColumn("UInt32", "@", Family.INTEGER, ""))
        : all.get(random.nextInt(all.size()));
  }

  private Value scalar() {
    return column(family -> family.compareTo(Family.ORDERED) <= 0);
  }

  private Value key() {
    return random.nextInt(3) == 0 ? function(column(any -> true)) : scalar();
  }

  private Value value() {
    Value column = column(any -> true);
    return random.nextBoolean() ? column : function(column);
  }

  /** A scalar function that fails for no value. */
  private Value function(Value of) {
    String integer = column(family -> family == Family.INTEGER).sql;
    String call =
        switch (of.family) {
          case INTEGER ->
              pick(
                  random,
                  "INTEGER @ % 5",
                  "INTEGER @ + 1",
                  "INTEGER @ * " + integer,
                  "INTEGER bitXor(@, " + integer + ")",
                  "INTEGER intDiv(@, 100)",
                  "INTEGER toInt8(@)",
                  "INTEGER toUInt64(@)",
                  "INTEGER ifNull(@, 7)",
                  "INTEGER if(@ != 0, intDiv(1000, toInt64(@)), -1)",
                  "INTEGER if(id % 3 = 0, @, NULL)",
                  "STRING toString(@)");
          case WIDE_INTEGER -> pick(random, "WIDE_INTEGER @ + 1", "INTEGER toInt16(@)");
          case DECIMAL -> pick(random, "DECIMAL -@", "INTEGER sign(@)", "STRING toString(@)");
          case FLOAT -> pick(random, "FLOAT @ * 2", "INTEGER isNaN(@)", "INTEGER @ > 1");
          case TIME ->
              pick(
                  random,
                  "INTEGER toYear(@)",
                  "INTEGER toDayOfWeek(@)",
                  "INTEGER toYYYYMM(@)",
                  "STRING toString(toYYYYMMDD(@))",
                  "STRING toString(@)");
          case STRING ->
              pick(
                  random,
                  "INTEGER length(@)",
                  "STRING upper(@)",
                  "STRING substring(@, 2, 2)",
                  "STRING concat(@, toString(" + integer + " % 3))",
                  "INTEGER toUInt16OrNull(@)",
                  "STRING coalesce(nullIf(@, ''), 'none')",
                  "INTEGER @ LIKE '%1%'");
          case ARRAY ->
              pick(
                  random,
                  "INTEGER length(@)",
                  "STRING toString(@[1])",
                  "INTEGER arrayCount(x -> toString(x) > toString(id), @)");
          case MAP -> pick(random, "INTEGER @['k']", "INTEGER length(mapKeys(@)[2])");
          case ORDERED, OTHER -> pick(random, "STRING toString(@)", "INTEGER isNull(@)");
        };
    int space = call.indexOf(' ');
    return new Value(
        "(" + call.substring(space + 1).replace("@", of.sql) + ")",
        Family.valueOf(call.substring(0, space)),
        null);
  }

  private String where() {
    return switch (random.nextInt(5)) {
      case 0, 1 -> "";
      case 2 -> " WHERE " + condition();
      default -> " WHERE " + condition() + pick(random, " AND ", " AND ", " OR ") + condition();
    };
  }

  private String condition() {
    Value column = scalar();
    String sign = pick(random, " = ", " != ", " < ", " <= ", " > ", " >= ");
    return switch (random.nextInt(9)) {
      case 0 -> table.someRows();
      case 1 -> "id" + pick(random, " < ", " > ") + random.nextInt(table.rows());
      case 2 -> column.sql + pick(random, " IS NULL", " IS NOT NULL");
      case 3 -> "cityHash64(toString(" + function(column(any -> true)).sql + ")) % 3 > 0";
      case 4 ->
          column.family == Family.FLOAT
              ? "NOT (" + column.sql + sign + "0)"
              : column.sql
                  + pick(random, " IN (", " NOT IN (")
                  + present(column)
                  + ", "
                  + present(column)
                  + ")";
      case 5 ->
          column.sql + " >= " + constant(column) + " AND " + column.sql + sign + constant(column);
      case 6 ->
          column(family -> family == Family.INTEGER).sql
              + sign
              + pick(random, "0", "-1", "255", "65536", "9223372036854775808", "-129");
      default -> column.sql + sign + constant(column);
    };
  }

  /** A value that a row may have. */
  private String constant(Value of) {
    return of.column.path().isEmpty()
        ? of.column.at(String.valueOf(random.nextInt(table.rows())))
        : of.family == Family.STRING ? "'2'" : "2";
  }

  /** As {@link #constant}, but not NULL. */
  private String present(Value of) {
    return "assumeNotNull(" + constant(of) + ")";
  }

  private String aggregate() {
    Value value = value();
    String call =
        switch (value.family) {
          case INTEGER ->
              pick(
                  random,
                  "sum(@)",
                  "sum(@)",
                  "min(@)",
                  "max(@)",
                  "avg(@ % 1000)",
                  "groupBitXor(@)",
                  "uniqExact(@)",
                  "sumDistinct(@)",
                  "sumOrNull(@)",
                  "quantileExact(@)",
                  "sumArray([@, @])",
                  "argMin(id, (ifNull(@, 0), id))");
          case WIDE_INTEGER, DECIMAL -> pick(random, "sum(@)", "sum(@)", "min(@)", "max(@)");
          case FLOAT -> pick(random, "sum(@ + 0)", "count(@)", "argMax(@, id)");
          case TIME, STRING, ORDERED ->
              pick(
                  random,
                  "min(@)",
                  "max(@)",
                  "uniqExact(@)",
                  "uniqExact(@, id % 3)",
                  "count(@)",
                  "argMin(@, id)");
          case ARRAY, MAP -> pick(random, "argMax(@, id)", "uniqExact(@)");
          case OTHER -> "max(toString(@))";
        };
    call = random.nextInt(8) == 0 ? "count(id)" : call.replace("@", value.sql);
    return random.nextInt(4) > 0
        ? call
        : call.replaceFirst("\\(", "If(").replaceFirst("\\)$", ", ") + condition() + ")";
  }

  private String groups() {
    String aggregates = some(5, this::aggregate) + " FROM $" + where();
    return switch (random.nextInt(8)) {
      case 0 -> "SELECT " + scalar().sql + " AS k, " + aggregates + " GROUP BY k WITH ROLLUP";
      case 1, 2, 3 -> "SELECT " + key().sql + " AS k, " + aggregates + " GROUP BY k";
      default ->
          "SELECT %s AS k, %s AS l, %s GROUP BY k, l".formatted(key().sql, key().sql, aggregates);
    };
  }

  private String top() {
    return "SELECT id, %s FROM $%s ORDER BY %s%s, id LIMIT %s"
        .formatted(
            some(3, this::name),
            where(),
            column(family -> family.compareTo(Family.ORDERED) <= 0 && family != Family.FLOAT).sql,
            pick(random, "", " DESC", " DESC NULLS FIRST"),
            pick(random, 1, 10, 1500));
  }

  /** May overflow. It reads all rows, and nothing under a NULL, so the error is certain. */
  private String arithmetic() {
    Value one = column(family -> family == Family.DECIMAL);
    Value other = column(family -> family == Family.DECIMAL || family == Family.INTEGER);
    String sign = pick(random, "+", "-", "*");
    // 26.7 lets a product of more than 38 digits wrap round, where Coppice refuses it.
    boolean wide = (one.column.type() + other.column.type()).contains("Decimal(38");
    String first = wide && sign.equals("*") ? "toDecimal256(" + one.sql + ", 2)" : one.sql;
    return "SELECT id %% 3 AS k, count(), sum(ifNull(%s, 0) %s ifNull(%s, 0)) FROM $ GROUP BY k"
        .formatted(first, sign, other.sql);
  }

  /** Operators that hand selections and codes on to each other. */
  private String layers() {
    String inner = "SELECT id, %s AS k, %s AS v FROM $%s".formatted(key().sql, key().sql, where());
    String middle =
        pick(
            random,
            "SELECT DISTINCT k, v FROM (@)",
            "SELECT k, v FROM (@) ARRAY JOIN range(id % 3) AS copy",
            "SELECT k, v FROM (@ LIMIT 1000000) WHERE id % 5 > 0 AND toString(k) != '1'",
            "SELECT k, v FROM (@ ORDER BY id) LIMIT 70 BY k",
            "SELECT k, v FROM (SELECT k, v, sum(id % 5) OVER (ORDER BY id % 7, id) AS s FROM (@))"
                + " WHERE s % 3 = 0",
            "SELECT k, v FROM (@) WHERE id % 2 = 0 UNION ALL SELECT k, v FROM (@) WHERE id < 9000");
    return "SELECT k, count(), max(toString(v)) FROM ("
        + middle.replace("@", inner)
        + ") GROUP BY k";
  }

  private String join() {
    Value key = key();
    // 26.7 pairs unequal keys of LowCardinality(UInt256), which a function may give too.
    boolean wide =
        key.column == null
            ? key.family == Family.WIDE_INTEGER
            : key.column.type().matches("LowCardinality.*(128|256|UUID|IPv6).*");
    String on = wide || key.family == Family.FLOAT ? "toString(" + key.sql + ")" : key.sql;
    // Without NULLs, 26.7 fills a missing Enum key with 0 or with its default, by the join's plan.
    boolean enumKey = key.column != null && key.column.type().contains("Enum");
    String sides = "SELECT id AS %1$sid, %2$s AS %1$sk, id %% 2 AS %1$sp, %3$s AS %1$sv FROM $%4$s";
    String right =
        random.nextBoolean()
            ? sides.formatted(
                "r", on, key().sql, " WHERE id < 20000 AND id % 3001 = " + random.nextInt(70))
            : sides.formatted("r", on, key().sql, " WHERE id % 3 = 1 ORDER BY id LIMIT 1 BY rk");
    String kind = pick(random, "INNER", "INNER", "LEFT", "LEFT", "RIGHT", "FULL");
    String also =
        pick(random, "", "", " AND lp = rp", " AND lid > rid", " AND toString(lv) <= toString(rv)");
    String from =
        "(%s) AS l %s JOIN (%s) AS r ON lk = rk%s"
            .formatted(sides.formatted("l", on, key().sql, where()), kind, right, also);
    return pick(
                random,
                "SELECT rv, count(), sum(lid), max(toString(lv)) FROM @ GROUP BY rv",
                "SELECT lv, rp, sum(rid), uniqExact(toString(rv)) FROM @ GROUP BY lv, rp",
                "SELECT lid, lk, lv, rid, rk, rv FROM @ WHERE (ifNull(lid, 0) + ifNull(rid, 0)) % 11 = 0")
            .replace("@", from)
        + " SETTINGS join_use_nulls = "
        + (random.nextInt(2) == 1 || enumKey ? 1 : 0);
  }
}
