package io.coppice.spark;

import static io.coppice.spark.Sparks.lines;
import static io.coppice.spark.Sparks.plan;
import static io.coppice.spark.Sparks.read;
import static io.coppice.spark.Sparks.writer;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.fixtures.EdgeValues;
import io.coppice.fixtures.TypeSample;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.row.RowCursor;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every type goes out to Spark and back in, with its edge values. */
@Tag("slow")
class SparkTypesTest {
  private static final Map<String, List<?>> VALUES = EdgeValues.byType();
  private static final List<String> TYPES = List.copyOf(VALUES.keySet());
  private static final int ROWS = VALUES.values().stream().mapToInt(List::size).max().orElseThrow();

  @TempDir static Path directory;

  private static Object edge(int column, int row) {
    List<?> values = VALUES.get(TYPES.get(column));
    return values.get(row % values.size());
  }

  private static String create(String table) {
    return IntStream.range(0, TYPES.size())
        .mapToObj(i -> "c" + i + " " + TYPES.get(i))
        .collect(
            Collectors.joining(
                ", ", "CREATE TABLE " + table + " (", ", n Int32) ENGINE = MergeTree ORDER BY n"));
  }

  @BeforeAll
  static void fill() {
    try (Engine engine = Sql.open(directory);
        Appender appender = engine.createTable(create("t")).appender()) {
      for (int row = 0; row < ROWS; row++) {
        Object[] values = new Object[TYPES.size() + 1];
        for (int column = 0; column < TYPES.size(); column++) {
          values[column] = edge(column, row);
        }
        values[TYPES.size()] = row;
        appender.append(values);
      }
    }
  }

  /** Spark's value in the classes of the expected one. */
  private static Object as(Object expected, Object value) throws IOException {
    if (value instanceof Row struct) {
      return as(expected, struct.toSeq());
    } else if (value instanceof scala.collection.Map<?, ?> map) {
      Map<Object, Object> converted = new LinkedHashMap<>();
      for (var entry : scala.jdk.javaapi.CollectionConverters.asJava(map).entrySet()) {
        Object key = entry.getKey();
        converted.put(key, as(((Map<?, ?>) expected).get(key), entry.getValue()));
      }
      return converted;
    } else if (value instanceof scala.collection.Seq<?> list) {
      List<Object> converted = new ArrayList<>();
      for (int i = 0; i < list.size(); i++) {
        converted.add(as(((List<?>) expected).get(i), list.apply(i)));
      }
      return converted;
    } else if (value instanceof byte[] bytes) {
      return ByteText.of(bytes);
    } else if (expected instanceof BigInteger) {
      return new BigInteger(value.toString());
    } else if (value instanceof String text && !(expected instanceof String)) {
      return parsed(expected, text);
    }
    return value;
  }

  private static Object parsed(Object expected, String text) throws IOException {
    if (expected instanceof BigDecimal) {
      return new BigDecimal(text);
    } else if (expected instanceof Instant) {
      return Instant.parse(text);
    } else if (expected instanceof UUID) {
      return UUID.fromString(text);
    }
    assertThat(text).as("a literal, which is not looked up").matches("[0-9.]+|.*:.*");
    return InetAddress.getByName(text);
  }

  @Test
  void sparkSeesTheValues() throws IOException {
    // Spark's Java strings would replace the bytes that are not UTF-8.
    String[] columns =
        IntStream.range(0, TYPES.size())
            .mapToObj(
                i -> (TYPES.get(i).matches("(Fixed)?String.*") ? "binary" : "") + "(c" + i + ")")
            .toArray(String[]::new);
    List<Row> rows = read(directory, "t").selectExpr(columns).collectAsList();
    assertThat(rows).hasSize(ROWS);
    for (int row = 0; row < ROWS; row++) {
      for (int column = 0; column < TYPES.size(); column++) {
        Object expected = edge(column, row);
        assertThat(as(expected, rows.get(row).get(column)))
            .as("%s, row %d", TYPES.get(column), row)
            .isEqualTo(
                expected instanceof InetAddress address
                    ? InetAddress.getByAddress(address.getAddress())
                    : expected);
      }
    }
  }

  @Test
  void theValuesComeBackThroughAShuffle() throws IOException {
    writer(read(directory, "t").repartition(2), "copy")
        .option("create", create("copy"))
        .save(directory.toString());
    int count = 0;
    try (Engine engine = Sql.open(directory);
        RowCursor rows = RowCursor.of(engine.table("copy").scan().open(engine.allocator()))) {
      for (; rows.next(); count++) {
        for (int column = 0; column < TYPES.size(); column++) {
          assertThat(rows.get(column))
              .as(TYPES.get(column))
              .isEqualTo(edge(column, (int) rows.getLong("n")));
        }
      }
    }
    assertThat(count).isEqualTo(ROWS);
  }

  /** Spark's part of {@code TypeContractTest}, which shows that no table takes the two kinds. */
  @Test
  void everyKindOfTypeComesBack() throws IOException {
    List<TypeSample> samples =
        TypeSample.all().stream()
            .filter(
                sample ->
                    !Parser.type(sample.type())
                        .contains(
                            part ->
                                part.kind() == TypeKind.NOTHING || part.kind() == TypeKind.OPAQUE))
            .toList();
    String shape = TypeSample.table(samples) + " ENGINE = MergeTree ORDER BY id";
    try (Engine engine = Sql.open(directory)) {
      Sql.run(
          engine,
          "SET allow_suspicious_low_cardinality_types = 1",
          "CREATE TABLE kinds" + shape,
          "CREATE TABLE kinds_back" + shape);
      try (Appender appender = engine.table("kinds").appender()) {
        TypeSample.rows(samples).forEach(appender::append);
      }
    }
    writer(read(directory, "kinds").repartition(1), "kinds_back").save(directory.toString());
    int count = 0;
    try (Engine engine = Sql.open(directory);
        RowCursor rows = RowCursor.of(engine.table("kinds_back").scan().open(engine.allocator()))) {
      for (; rows.next(); count++) {
        for (int i = 0; i < samples.size(); i++) {
          assertThat(TypeSample.comparable(rows.get(i + 1)))
              .as("%s", samples.get(i))
              .isEqualTo(TypeSample.comparable(samples.get(i).column().get((int) rows.getLong(0))));
        }
      }
    }
    assertThat(count).isEqualTo(TypeSample.ROWS);
  }

  @Test
  void statesNanosecondsAndNestedColumnsComeBack() throws IOException {
    String shape =
        " (k UInt8, u AggregateFunction(uniqExact, UInt64), t Time64(9), d Nullable(DateTime64(7, 'Europe/Berlin')), n Nested(a Int8, b UUID), m Map(UInt64, Tuple(Nullable(Decimal(30, 2)), IPv4))) ENGINE = MergeTree ORDER BY k";
    Sql.run(
        directory,
        "CREATE TABLE states" + shape,
        "CREATE TABLE back" + shape,
        "INSERT INTO states SELECT 1, uniqExactState(number), '-25:00:00.000000001', '2024-10-27 02:30:00.1234567', [1], ['00112233-4455-6677-8899-aabbccddeeff'], map(18446744073709551615, (NULL, '1.2.3.4')) FROM numbers(9)");
    writer(read(directory, "states"), "back").save(directory.toString());
    String select = "SELECT finalizeAggregation(u), t, d, n.a, n.b, m FROM ";
    assertThat(Sql.run(directory, select + "back"))
        .isEqualTo(Sql.run(directory, select + "states"))
        .hasSize(1);
    assertThat(
            lines(
                read(directory, "back")
                    .where("size(`n.a`) = 1")
                    .selectExpr("t", "d", "timestamp(d)")))
        .containsExactly(
            "-25:00:00.000000001|2024-10-27T00:30:00.1234567Z|2024-10-27T00:30:00.123456Z");
  }

  /** Each edge value of each type, with a comparison that the seed chooses. */
  @Test
  void pushedFiltersKeepTheRowsThatSparkWouldKeep() {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    Dataset<Row> table = read(directory, "t");
    List<Row> rows = table.collectAsList();
    List<Column> conditions = new ArrayList<>();
    for (int column = 0; column < TYPES.size(); column++) {
      Column name = functions.col("c" + column);
      if (table.schema().fields()[column].dataType().sql().contains("<")) {
        conditions.add(name.isNotNull());
        continue;
      }
      for (int row = 0; row < VALUES.get(TYPES.get(column)).size(); row++) {
        Column one = condition(random, name, rows.get(row).get(column), rows.get(0).get(column));
        conditions.add(random.nextBoolean() ? one : functions.not(one));
      }
    }
    // Nothing is pushed from a select list.
    List<Row> verdicts = table.select(conditions.toArray(Column[]::new)).collectAsList();
    int pushed = 0;
    for (int i = 0; i < conditions.size(); i++) {
      List<String> expected = new ArrayList<>();
      for (int row = 0; row < ROWS; row++) {
        if (Boolean.TRUE.equals(verdicts.get(row).get(i))) {
          expected.add(Integer.toString(row));
        }
      }
      Dataset<Row> kept = table.where(conditions.get(i)).select("n");
      assertThat(lines(kept)).as(plan(kept)).isEqualTo(expected);
      pushed += plan(kept).matches("(?s).*PushedFilters: \\[[^]].*") ? 1 : 0;
    }
    assertThat(pushed).isGreaterThan(conditions.size() / 2);
  }

  private static Column condition(Random random, Column name, Object value, Object other) {
    Column literal = functions.lit(value);
    int kind = random.nextInt(value instanceof String ? 10 : 7);
    return switch (kind) {
      case 0 -> name.equalTo(literal);
      case 1 -> name.lt(literal);
      case 2 -> literal.lt(name);
      case 3 -> name.eqNullSafe(literal);
      case 4 -> name.isin(value, other);
      case 5 -> name.leq(literal).or(name.isNull());
      case 6 -> name.geq(literal).and(name.notEqual(other));
      case 7 -> name.startsWith(literal);
      case 8 -> name.endsWith(literal);
      default -> name.contains(literal);
    };
  }
}
