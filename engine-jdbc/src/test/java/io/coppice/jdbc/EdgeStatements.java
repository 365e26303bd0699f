package io.coppice.jdbc;

import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Random statements about the least and the greatest values of types. Each operand of a statement
 * decides its result, so all products must compute it, and fail if it overflows.
 */
final class EdgeStatements {
  private static final int ROWS = 8;

  private record Column(String name, String type, List<String> values) {
    Column(String name, String type, String values) {
      this(name, type, List.of(values.split(",", -1)));
    }
  }

  private static final List<Column> NUMBERS =
      List.of(
          new Column("i1", "TINYINT", "-128,127,-1,0,2,12"),
          new Column("i2", "SMALLINT", "-32768,32767,-1,0,128,182"),
          new Column("i4", "INTEGER", "-2147483648,2147483647,-1,0,1,46341,32768"),
          new Column(
              "i8",
              "BIGINT",
              "-9223372036854775808,9223372036854775807,-1,0,2147483648,3037000500,9007199254740993"),
          new Column("d4", "DECIMAL(4, 2)", "99.99,-99.99,0.01,-0.5,0,9.95"),
          new Column(
              "d18",
              "DECIMAL(18, 4)",
              "99999999999999.9999,-0.0001,2147483647.5,-128.5,127.4999,1"),
          new Column(
              "d38",
              "DECIMAL(38, 2)",
              "9".repeat(36) + ".99,9223372036854775807.5,-9223372036854775808.49,0,-1"));
  private static final Column REAL =
      new Column("f", "DOUBLE", "-0.0,0,0.25,-1.75,1e300,-1e19,2147483647.75,-128.25");
  private static final Column TEXT =
      new Column(
          "s",
          "VARCHAR",
          ", ,12, -7 ,128,2147483648,1x,ë,2023-02-29,2024-02-29,23:59:59,25:00:00,10:20");
  private static final Column DAY =
      new Column(
          "born", "DATE", "1900-01-01,1969-12-31,1970-01-01,2000-02-29,2149-06-07,2299-12-31");
  private static final Column INSTANT =
      new Column(
          "seen",
          "TIMESTAMP",
          "1700-03-01 00:00:00,1969-12-31 23:59:59.999999,1970-01-01 00:00:00,2106-02-07 06:28:16.5,9990-12-31 23:59:59");
  private static final Column TIME = new Column("opens", "TIME", "00:00:00,23:59:59,12:30:01");
  private static final List<Column> ALL =
      Stream.concat(NUMBERS.stream(), Stream.of(REAL, TEXT, DAY, INSTANT, TIME)).toList();

  private final Random random;

  EdgeStatements(long seed) {
    random = new Random(seed);
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String any(String... choices) {
    return any(List.of(choices));
  }

  private static String list(Stream<String> items) {
    return items.collect(Collectors.joining(", "));
  }

  List<String> definitions() {
    return List.of(
        "CREATE TABLE e (id INTEGER, %s)"
            .formatted(list(ALL.stream().map(one -> one.name() + " " + one.type()))),
        "INSERT INTO e VALUES " + list(IntStream.range(0, ROWS).mapToObj(this::row)));
  }

  private String row(int id) {
    return "(%s, %s)"
        .formatted(
            id, list(ALL.stream().map(one -> random.nextInt(8) == 0 ? "NULL" : literal(one))));
  }

  private String literal(Column column) {
    return "CAST('%s' AS %s)".formatted(any(column.values()), column.type());
  }

  private String oneRow() {
    return " WHERE id = " + random.nextInt(ROWS);
  }

  String change() {
    return "UPDATE e SET " + any(NUMBERS).name() + " = " + number(1) + oneRow();
  }

  String query() {
    Column column = any(ALL);
    String name = column.name();
    Column other = NUMBERS.contains(column) ? any(NUMBERS) : column.equals(DAY) ? INSTANT : column;
    String operator = any("=", "<", ">=", "<>");
    return switch (random.nextInt(16)) {
      case 0 -> "SELECT %s, COUNT(*) FROM e GROUP BY %s".formatted(name, name);
      case 1 ->
          "SELECT %s(%s%s) FROM e"
              .formatted(
                  any("MIN", "MAX", NUMBERS.contains(column) ? "SUM" : "COUNT"),
                  any("", "DISTINCT "),
                  name);
      case 2 -> "SELECT id FROM e WHERE %s %s %s".formatted(name, operator, literal(other));
      case 3 ->
          "SELECT x.id, y.id FROM e x JOIN e y ON x.%s %s y.%s"
              .formatted(name, operator, other.name());
      case 4 ->
          "SELECT id, %s IN (SELECT %s FROM e WHERE id > 3) FROM e".formatted(name, other.name());
      case 5 ->
          "SELECT %s FROM e %s SELECT %s FROM e WHERE id > 3"
              .formatted(name, any("UNION", "EXCEPT", "INTERSECT"), other.name());
      case 6 -> "SELECT (SELECT %s FROM e WHERE id < %s)".formatted(name, random.nextInt(3));
      case 7 -> "SELECT CAST(s AS %s) FROM e%s".formatted(any(ALL).type(), oneRow());
      case 8, 9 -> "SELECT id, " + time() + " FROM e";
      // H2 rounds a remainder to the type of its divisor, so it is no operand.
      case 10 -> "SELECT MOD(%s, %s) FROM e%s".formatted(number(0), number(0), oneRow());
      default -> "SELECT " + number(2) + " FROM e" + oneRow();
    };
  }

  private String time() {
    String ofDay = any("HOUR", "MINUTE", "SECOND");
    String ofYear = any("YEAR", "MONTH", "DAY");
    String amount = any("+", "-") + " INTERVAL '" + any("1", "-9") + "' ";
    return any(
        "EXTRACT(%s FROM %s)".formatted(ofDay, any("seen", "opens")),
        "EXTRACT(%s FROM %s)".formatted(ofYear, any("seen", "born")),
        "DATE_TRUNC('%s', seen)".formatted(any(ofDay, ofYear, "QUARTER")),
        "seen " + amount + any(ofDay, ofYear),
        "opens " + amount + ofDay,
        "CAST(%s AS VARCHAR)".formatted(any("seen", "born", "opens")));
  }

  /** It has a column, because a product may or may not compute a constant beside NULL. */
  private String number(int depth) {
    if (depth == 0) {
      return any(NUMBERS).name();
    }
    String value = number(random.nextInt(depth));
    String other =
        random.nextInt(3) == 0
            ? any("1", "(-1)", "2", "0.5", "2147483647")
            : number(random.nextInt(depth));
    return switch (random.nextInt(7)) {
      case 0 -> "(%s(%s))".formatted(any("ABS", "-", "ROUND"), value);
      case 1, 2 -> "CAST(%s AS %s)".formatted(any(value, value, REAL.name()), any(NUMBERS).type());
      // The standard leaves the type of an integer's FLOOR open.
      case 3 -> "%s(%s)".formatted(any("FLOOR", "CEIL"), any("d4", "d18", "d38"));
      default -> "(%s %s %s)".formatted(value, any("+", "-", "*"), other);
    };
  }
}
