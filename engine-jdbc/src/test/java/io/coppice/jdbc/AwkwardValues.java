package io.coppice.jdbc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Values on which products tend to differ, as literals and as columns. */
enum AwkwardValues {
  SMALLINT("SMALLINT", "0", "3", "-3", "32767", "-32768"),
  INTEGER(
      "INTEGER",
      "0",
      "1",
      "2",
      "-1",
      "7",
      "-7",
      "12",
      "40",
      "233",
      "2024",
      "128512",
      "2147483647",
      "-2147483648"),
  BIGINT(
      "BIGINT",
      "0",
      "1",
      "3",
      "-2",
      "1000",
      "1048576",
      "9007199254740993",
      "9223372036854775807",
      "-9223372036854775808"),
  DECIMAL("DECIMAL(9, 2)", "0", "0.5", "2.5", "-2.5", "19.99", "-0.05", "1234567.89"),
  WIDE_DECIMAL("DECIMAL(38, 18)", "9700", "0.1", "-19.99", "12345678901234567890.5"),
  DOUBLE(
      "DOUBLE PRECISION",
      "0",
      "'-0'",
      "0.5",
      "1",
      "-1",
      "2.5",
      "-2.5",
      "0.1",
      "59.5",
      "1e-300",
      "1e15",
      "1e300",
      "'NaN'",
      "'Infinity'",
      "'-Infinity'"),
  BOOLEAN("BOOLEAN", "true", "false"),
  TEXT(
      "TEXT",
      "''",
      "'a'",
      "'B'",
      "'abc'",
      "'Hello wORLD'",
      "' a,b,,c '",
      "','",
      "'é'",
      "'aé€😀z'",
      "'a\nb'",
      "'a\\b'",
      "'a%_'",
      "'^a.'",
      "'(b)+'",
      "'a*'",
      "'12'",
      "' -7 '",
      "'1.5'",
      "'1e2'",
      "'ff'",
      "'101'",
      "'YQ=='",
      "'true'",
      "'2024-02-29'",
      "'2023-02-29'",
      "'1958-04-09 06:00:00.5'",
      "'10:20:30'",
      "'[1, 2]'",
      "'[300, 4294967297]'",
      "'[1.26, NULL]'",
      "'[''1800-01-01'']'",
      "'{\"a\": 1}'",
      "'01900000-0000-7000-b000-000000000000'"),
  DATE(
      "DATE",
      "'1970-01-01'",
      "'1958-04-09'",
      "'1900-01-01'",
      "'2024-02-29'",
      "'2021-01-03'",
      "'2024-12-31'",
      "'2299-12-31'"),
  TIMESTAMP(
      "TIMESTAMP",
      "'1969-12-31 23:59:59.999999'",
      "'1958-04-09 06:00:00'",
      "'2024-02-29 12:34:56.789'",
      "'2021-01-03 00:00:00'",
      "'2024-03-10 13:30:00'",
      "'1700-05-06 07:08:09'",
      "'2500-12-31 23:00:00'"),
  INSTANT(
      "TIMESTAMP WITH TIME ZONE",
      "'1969-12-31 23:59:59.5+00'",
      "'1958-04-09 03:00:00+00'",
      "'2024-03-10 07:30:00+00'",
      "'2024-11-03 06:30:00+00'",
      "'2021-01-01 02:00:00+00'"),
  TIME("TIME", "'00:00:00'", "'10:20:30.5'", "'23:59:59.999999'"),
  UUID(
      "UUID",
      "'01900000-0000-7000-b000-000000000000'",
      "'01910000-0000-7000-8000-000000000000'",
      "'f1910000-0000-7000-0000-000000000001'"),
  INTEGERS("INTEGER[]", "ARRAY[]", "ARRAY[1]", "ARRAY[3, 1, 2, 1]", "ARRAY[7, NULL, -1]"),
  TEXTS("TEXT[]", "ARRAY[]", "ARRAY['b', 'a', '']", "ARRAY['é', NULL]");

  final String type;

  @SuppressWarnings("ImmutableEnumChecker") // the list is unmodifiable
  private final List<String> texts;

  AwkwardValues(String type, String... texts) {
    this.type = type;
    this.texts =
        type.endsWith("[]")
            ? List.of(texts)
            : Stream.concat(Stream.of(texts), Stream.of("NULL")).toList();
  }

  /**
   * One value.
   *
   * @param column its name in the table {@code awkward}
   */
  record Sample(String literal, String column) {}

  /** The name of the column with all its values in the table {@code many}. */
  String column() {
    return name().toLowerCase(Locale.ROOT) + "_values";
  }

  private String cast(int index) {
    String text = texts.get(index % texts.size());
    boolean quotes = this != DOUBLE && text.matches("-?[0-9.]+");
    return "CAST(%s AS %s)".formatted(quotes ? "'" + text + "'" : text, type);
  }

  List<Sample> samples() {
    List<Sample> samples = new ArrayList<>();
    for (int i = 0; i < texts.size(); i++) {
      String text = texts.get(i);
      boolean plain = this == TEXT || this == INTEGER && !text.startsWith("-");
      samples.add(
          new Sample(
              plain && !text.equals("NULL") ? text : cast(i),
              name().toLowerCase(Locale.ROOT) + "_" + i));
    }
    return samples;
  }

  /** Creates {@code awkward}, with one row, and {@code many}, with a row for each value. */
  static void createTables(ComparedDatabase database) throws SQLException {
    List<String> columns = new ArrayList<>();
    List<String> row = new ArrayList<>();
    for (AwkwardValues kind : values()) {
      for (Sample sample : kind.samples()) {
        boolean notNull = columns.size() % 2 == 0 && !sample.literal().startsWith("CAST(NULL");
        columns.add(sample.column() + " " + kind.type + (notNull ? " NOT NULL" : ""));
        row.add(sample.literal());
      }
    }
    database.run("CREATE TABLE awkward (" + String.join(", ", columns) + ")");
    database.run("INSERT INTO awkward VALUES (" + String.join(", ", row) + ")");
    database.run(
        Stream.of(values())
            .map(kind -> kind.column() + " " + kind.type)
            .collect(Collectors.joining(", ", "CREATE TABLE many (id INTEGER, ", ")")));
    database.run(
        IntStream.range(0, TEXT.texts.size())
            .mapToObj(
                id ->
                    Stream.of(values())
                        .map(kind -> kind.cast(id))
                        .collect(Collectors.joining(", ", "(" + id + ", ", ")")))
            .collect(Collectors.joining(", ", "INSERT INTO many VALUES ", "")));
  }

  /** The kinds of values that a parameter of DuckDB's or PostgreSQL's catalog takes. */
  static List<AwkwardValues> taken(String parameter) {
    String type = parameter.strip().toLowerCase(Locale.ROOT);
    if (type.endsWith("[]") || type.matches("any(compatible)?array")) {
      return List.of(INTEGERS, TEXTS);
    }
    return switch (type) {
      case "smallint", "tinyint" -> List.of(SMALLINT);
      case "integer" -> List.of(INTEGER);
      case "bigint", "hugeint" -> List.of(INTEGER, BIGINT);
      case "decimal", "numeric" -> List.of(DECIMAL, WIDE_DECIMAL);
      case "double", "double precision" -> List.of(DOUBLE, INTEGER, DECIMAL);
      case "boolean" -> List.of(BOOLEAN);
      case "varchar", "text", "json" -> List.of(TEXT);
      case "date" -> List.of(DATE);
      case "timestamp", "timestamp without time zone" -> List.of(TIMESTAMP, DATE);
      case "timestamp with time zone" -> List.of(INSTANT, TIMESTAMP);
      case "time", "time without time zone" -> List.of(TIME);
      case "uuid" -> List.of(UUID);
      default -> type.matches("\"?any.*|null|[a-z]|") ? List.of(values()) : List.of();
    };
  }
}
