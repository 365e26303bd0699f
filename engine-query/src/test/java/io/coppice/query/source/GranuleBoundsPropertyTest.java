package io.coppice.query.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The bounds of granules and the search of a primary index hide no row, for any type that has
 * bounds, also with a projection, under a row policy and in a transaction. {@code
 * -Dcoppice.minutes=N} goes on with further seeds.
 */
@Tag("sweep")
@Tag("extended")
class GranuleBoundsPropertyTest {
  private static final List<String> FLOATS =
      List.of("-inf", "-1e30", "-1.5", "-0.", "0", "0.1", "2", "1e30", "inf", "nan");

  private static final List<String> TIMES =
      List.of(
          "1970-01-01 00:00:00",
          "1970-01-02 01:00:00",
          "2021-03-28 00:59:59",
          "2021-03-28 03:00:00",
          "2021-10-31 23:30:00",
          "2021-11-01 00:00:00",
          "2100-01-01 00:00:00");

  /** Ascending values of each type, with its extremes. */
  private static final Map<String, List<String>> TYPES = new TreeMap<>();

  static {
    for (int bits : List.of(8, 16, 32, 64)) {
      long max = -1L >>> (65 - bits);
      TYPES.put("Int" + bits, texts(-max - 1, -max, -2, -1, 0, 1, 2, max - 1, max));
      TYPES.put(
          "UInt" + bits,
          Stream.of(0L, 1L, 2L, max, max + 1, max + 2, 2 * max + 1)
              .map(Long::toUnsignedString)
              .toList());
    }
    TYPES.put("Float32", FLOATS);
    TYPES.put("Float64", FLOATS);
    TYPES.put("Decimal(9, 2)", List.of("-9999999.99", "-1.5", "0", "0.01", "2", "9999999.99"));
    TYPES.put("Decimal(18, 4)", List.of("-99999999999999", "-0.0001", "0", "1.5", "99999999999"));
    TYPES.put("Date", List.of("1970-01-01", "1970-01-02", "2021-03-28", "2149-06-06"));
    TYPES.put("Date32", List.of("1900-01-01", "1969-12-31", "1970-01-01", "2021-03-28"));
    TYPES.put("DateTime", TIMES);
    TYPES.put("DateTime('Europe/Berlin')", TIMES.subList(1, TIMES.size()));
    TYPES.put(
        "DateTime64(3)", Stream.concat(Stream.of("1950-01-01 00:00:00"), TIMES.stream()).toList());
  }

  private static final String WITHOUT_AIDS = " SETTINGS use_skip_indexes = 0";

  private Engine engine;
  private Session session;
  private Random random;
  private long seed;
  private int skipping;

  /** A column's type, and the values that it has. */
  private record Drawn(String type, List<String> values, boolean nullable) {
    String declared() {
      return nullable ? "Nullable(" + type + ")" : type;
    }
  }

  private static List<String> texts(Number... numbers) {
    return Stream.of(numbers).map(Number::toString).toList();
  }

  @Test
  void noRowIsHidden() throws IOException {
    long end = System.nanoTime() + Duration.ofMinutes(Long.getLong("coppice.minutes", 0)).toNanos();
    long first = Seeds.seed();
    System.out.println("GranuleBoundsPropertyTest: seeds from " + first);
    List<String> types = List.copyOf(TYPES.keySet());
    int count = Seeds.count(2 * types.size());
    for (seed = first; seed < first + count || System.nanoTime() < end; seed++) {
      random = new Random(seed * 0x9E3779B97F4A7C15L);
      try (SmallThresholds small = SmallThresholds.draw(seed);
          Engine opened =
              Engine.open(EngineConfig.on(new SimDisk(seed)).withBackgroundThreads(0))) {
        engine = opened;
        session = new Session(engine);
        run(column(types.get(Math.floorMod(seed, types.size()))), column(any(types)));
      }
    }
    System.out.printf("%s tables; %s queries skipped granules%n", seed - first, skipping);
    assertThat(skipping).isGreaterThan(count);
  }

  private Drawn column(String type) {
    return new Drawn(type, TYPES.get(type), random.nextBoolean());
  }

  private void run(Drawn a, Drawn b) throws IOException {
    sql("SET use_query_condition_cache = 0");
    sql("SET session_timezone = '" + any(List.of("UTC", "UTC", "Asia/Tokyo")) + "'");
    String columns =
        " (id UInt32, a %s, b %s) ENGINE = MergeTree ORDER BY "
            .formatted(a.declared(), b.declared());
    String settings =
        " SETTINGS allow_nullable_key = 1, index_granularity = " + (1 + random.nextInt(6));
    sql("CREATE TABLE t" + columns + "id" + settings);
    if (random.nextInt(3) == 0) {
      sql("ALTER TABLE t MODIFY SETTING lightweight_mutation_projection_mode = 'rebuild'");
      sql("ALTER TABLE t ADD PROJECTION p (SELECT * ORDER BY " + any(List.of("a", "b")) + ")");
    }
    for (int part = random.nextInt(2); part < 2; part++) {
      sql("INSERT INTO t VALUES " + rows(a, b, 1000 * part));
    }
    sql("CREATE TABLE sorted" + columns + "(a, b)" + settings);
    sql("INSERT INTO sorted SELECT * FROM t");
    for (int i = 0; i < 8; i++) {
      String query = "SELECT id FROM # WHERE " + condition(a, b) + " ORDER BY id";
      assertSame(query.replace("#", "sorted"), query.replace("#", "t"));
    }
    Session owner = session;
    if (random.nextInt(3) == 0) {
      sql("CREATE USER ann");
      sql("GRANT ALL ON default.* TO ann");
      sql("CREATE ROW POLICY p ON t USING id % 5 > 0 AND " + condition(a, b) + " TO ann");
      sql("CREATE ROW POLICY rest ON t USING 1 TO ALL EXCEPT ann");
      session = Session.of(engine, "ann", "");
      sql("SET use_query_condition_cache = 0");
    }
    Session reader = session;
    boolean inTransaction = random.nextInt(3) == 0;
    if (inTransaction) {
      sql("BEGIN");
    }
    for (int round = 0; round < 3; round++) {
      for (int i = 0; i < 8; i++) {
        String query = query(a, b);
        assertSame(query, query);
      }
      String some = " WHERE id % 17 = " + random.nextInt(17);
      session = owner;
      sql(
          any(
              List.of(
                  "UPDATE t SET a = " + constant(a, random.nextInt(a.values().size())) + some,
                  "UPDATE t SET b = " + constant(b, random.nextInt(b.values().size())) + some,
                  "DELETE FROM t" + some)));
      session = reader;
    }
    if (inTransaction) {
      sql("ROLLBACK");
    }
    // The bounds that a policy or a transaction has left serve all other readers.
    session = owner;
    for (int i = 0; i < 4; i++) {
      String query = query(a, b);
      assertSame(query, query);
    }
  }

  /** The values wander through their list, so that neighbouring rows are alike. */
  private String rows(Drawn a, Drawn b, int firstId) {
    int[] places = {0, b.values().size() - 1};
    return IntStream.range(firstId, firstId + 150)
        .mapToObj(id -> "(%s, %s, %s)".formatted(id, next(a, places, 0), next(b, places, 1)))
        .collect(Collectors.joining(", "));
  }

  private String next(Drawn column, int[] places, int which) {
    if (random.nextInt(6) == 0) {
      places[which] =
          Math.floorMod(places[which] + random.nextInt(4) - 1, column.values().size() + 1);
    }
    boolean beyond = places[which] == column.values().size();
    return column.nullable() && (beyond || random.nextInt(20) == 0)
        ? "NULL"
        : constant(column, beyond ? 0 : places[which]);
  }

  private static String constant(Drawn column, int place) {
    return "CAST('%s' AS %s)".formatted(column.values().get(place), column.type());
  }

  private String query(Drawn a, Drawn b) {
    String order =
        " ORDER BY %s %s NULLS %s, id LIMIT 3"
            .formatted(
                any(List.of("a", "b")), any(List.of("ASC", "DESC")), any(List.of("FIRST", "LAST")));
    String few = "(SELECT a AS k FROM sorted WHERE id % 100 = " + random.nextInt(100) + ")";
    return switch (random.nextInt(8)) {
      case 0 -> "SELECT id FROM t" + order;
      case 1 -> "SELECT id FROM t WHERE " + condition(a, b) + order;
      case 2 -> "SELECT id FROM t JOIN " + few + " AS few ON a = k ORDER BY id";
      case 3 -> "SELECT id FROM t WHERE a IN " + few + " ORDER BY id";
      default -> "SELECT id FROM t WHERE " + condition(a, b) + " ORDER BY id";
    };
  }

  private String condition(Drawn a, Drawn b) {
    return switch (random.nextInt(8)) {
      case 0 -> "NOT (" + condition(a, b) + ")";
      case 1, 2 -> "(" + condition(a, b) + any(List.of(" AND ", " OR ")) + condition(a, b) + ")";
      default -> random.nextBoolean() ? test("a", a) : test("b", b);
    };
  }

  private String test(String name, Drawn column) {
    int place = random.nextInt(column.values().size());
    String value = constant(column, place);
    String other = constant(column, random.nextInt(column.values().size()));
    String comparison = any(List.of(" = ", " != ", " < ", " <= ", " > ", " >= "));
    boolean time = column.type().startsWith("Date");
    String function =
        any(time ? List.of("toYYYYMM", "toYear", "toDayOfWeek") : List.of("toFloat64", "sign"));
    return switch (random.nextInt(8)) {
      case 0 -> name + any(List.of(" IS NULL", " IS NOT NULL"));
      case 1 -> name + any(List.of(" IN (", " NOT IN (")) + value + ", " + other + ")";
      case 2 -> function + "(" + name + ")" + comparison + function + "(" + value + ")";
      case 3 -> name + comparison + (time ? "'%s'" : "%s").formatted(column.values().get(place));
      default -> name + comparison + value;
    };
  }

  private void assertSame(String query, String reference) throws IOException {
    String expected = answer(reference + WITHOUT_AIDS);
    long rowCount = session.read().rows();
    for (int run = 0; run < 2; run++) {
      assertThat(answer(query)).as("-Dcoppice.seed=%s: %s", seed, query).isEqualTo(expected);
    }
    skipping += query.equals(reference) && session.read().rows() < rowCount ? 1 : 0;
  }

  private String answer(String query) throws IOException {
    try {
      return sql(query);
    } catch (EngineException e) {
      return e.code().toString();
    }
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
