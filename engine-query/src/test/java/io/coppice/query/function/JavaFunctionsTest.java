package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.engine.EngineConfig;
import io.coppice.function.JavaFunction;
import io.coppice.query.Session;
import io.coppice.query.fixture.TestReplica;
import io.coppice.replicated.exchange.SimPartTransport;
import java.io.IOException;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scalar functions that a program registers. */
class JavaFunctionsTest {
  private static final JavaFunction BUCKET =
      JavaFunction.of("bucket", (Long id) -> id % 7).deterministic();

  @TempDir Path directory;
  private JavaWorld db;

  @BeforeEach
  void open() {
    db = new JavaWorld(directory.resolve("data"));
  }

  @AfterEach
  void close() {
    db.close();
  }

  record Place(String name, double height) {}

  enum Color {
    RED,
    GREEN
  }

  static String joined(int a, short b, byte c, boolean d, float e, List<Place> f, Color g) {
    return a + " " + b + " " + c + " " + d + " " + e + " " + f + " " + g;
  }

  private static void refusesFunction(ErrorCode code, Supplier<JavaFunction> function) {
    assertThatThrownBy(() -> function.get().register().close())
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).as(e.getMessage()).isEqualTo(code));
  }

  @Test
  void lambdasAndMethodsGetTheirTypesFromTheirClasses() throws Exception {
    db.register(
        JavaFunction.of("answer", () -> 42),
        JavaFunction.of("slug", (String title) -> title.toLowerCase(Locale.ROOT).replace(' ', '-')),
        JavaFunction.of("odd", (Long n) -> n % 2 == 1),
        JavaFunction.of("later", (LocalDate day, Integer days) -> day.plusDays(days)),
        JavaFunction.of("place", (String name, Double height) -> new Place(name, height)),
        JavaFunction.of("words", (String text) -> text.split(" ")),
        JavaFunction.of("gross", (BigDecimal net) -> net.multiply(new BigDecimal("1.25")))
            .returning("Decimal(10, 4)"),
        JavaFunction.of(
            "echo",
            new JavaFunction.Of1<Float, Float>() {
              @Override
              public Float apply(Float value) {
                return value;
              }
            }),
        JavaFunction.ofMethod("cube_root", Math.class.getMethod("cbrt", double.class)),
        JavaFunction.ofMethod("greet", String.class.getMethod("concat", String.class), "hello "),
        JavaFunction.ofMethod(
            "joined",
            Stream.of(getClass().getDeclaredMethods())
                .filter(one -> one.getName().equals("joined"))
                .findAny()
                .orElseThrow()));
    String calls =
        "answer(), slug('Ä b'), odd(3), later(toDate('2024-02-28'), 2), place('K2', 8611), words('a"
            + " b'), gross(toDecimal32(1.01, 2)), echo(toFloat32(0.5)), cube_root(27),"
            + " greet('you')";
    db.answers(
        "SELECT " + calls,
        "42\tä-b\ttrue\t2024-03-01\t('K2',8611)\t['a','b']\t1.2625\t0.5\t3\thello you");
    db.answers(
        "SELECT toTypeName((%s))".formatted(calls),
        "Tuple(Int32, String, Bool, Date32, Tuple(name String, height Float64), Array(String),"
            + " Decimal(10, 4), Float32, Float64, String)");
    db.answers(
        "SELECT joined(-2147483648, -32768, 127, 1, 0.5, [('a', 1)], 'GREEN')",
        "-2147483648 -32768 127 true 0.5 [Place[name=a, height=1.0]] GREEN");
    db.answers(
        "SELECT slug(CAST('A B', 'Enum(\\'A B\\')')), hex(slug(unhex('41FF'))),"
            + " later(toDate32('1950-01-01'), 1)",
        "a-b\t61FF\t1950-01-02");
    db.answers("SELECT slug(nullIf(toString(number), '1')) FROM numbers(3)", "0\n\\N\n2");
    db.answers("SELECT arrayMap(x -> odd(x), range(3))", "[false,true,false]");
    db.answers(
        "SELECT syntax, origin, deterministic FROM system.functions WHERE name = 'later'",
        "later(LocalDate, Integer)\tExecutableUserDefined\t0");
  }

  @Test
  void everyIntegerReachesEveryClassUnchangedOrIsRefused() throws IOException {
    db.register(
        JavaFunction.of("as8", (Byte n) -> n), JavaFunction.of("as16", (Short n) -> n),
        JavaFunction.of("as32", (Integer n) -> n), JavaFunction.of("as64", (Long n) -> n));
    for (int bits = 8; bits <= 64; bits *= 2) {
      for (int given = 8; given <= 128; given *= 2) {
        BigInteger half = BigInteger.ONE.shiftLeft(given - 1);
        BigInteger limit = BigInteger.ONE.shiftLeft(bits - 1);
        for (BigInteger value :
            List.of(
                half.negate(),
                half.subtract(BigInteger.ONE),
                half.shiftLeft(1).subtract(BigInteger.ONE),
                limit,
                limit.subtract(BigInteger.ONE),
                limit.negate(),
                limit.negate().subtract(BigInteger.ONE))) {
          for (String sign : List.of("", "U")) {
            if (sign.isEmpty()
                ? value.bitLength() < given
                : value.signum() >= 0 && value.bitLength() <= given) {
              String query =
                  "SELECT as%s(materialize(to%sInt%s('%s')))".formatted(bits, sign, given, value);
              if (value.bitLength() < bits) {
                db.answers(query, value.toString());
              } else {
                db.refuses(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, query);
              }
            }
          }
        }
      }
    }
    db.answers("SELECT as64(2.0), as64(toDecimal32(3, 2))", "2\t3");
    db.refuses(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT as64(1.5)");
  }

  @Test
  void nullGivesNullWithoutACallUnlessTheFunctionTakesIt() throws IOException {
    db.register(
        JavaFunction.of("inverse", (Long n) -> 6 / n),
        JavaFunction.of("chars", (String text) -> text.split("")),
        JavaFunction.of("shown", (Long n, String text) -> n + "/" + text).takingNulls(),
        JavaFunction.of("maybe", (Long n) -> n == 1 ? null : n).returning("Nullable(UInt8)"),
        JavaFunction.of("number_or_null", (Long n) -> n == 1 ? null : n),
        JavaFunction.of("text_or_null", (Long n) -> n == 1 ? null : "a"));
    String rows = " FROM (SELECT nullIf(number, 0) AS n FROM numbers(3))";
    db.answers(
        "SELECT inverse(n), shown(n, toString(n)), maybe(n), chars(toString(n))" + rows,
        "\\N\tnull/null\t\\N\t[]\n6\t1/1\t\\N\t['1']\n3\t2/2\t2\t['2']");
    db.answers(
        "SELECT inverse(NULL), shown(NULL, NULL), toTypeName(inverse(1)),"
            + " inverse(toLowCardinality(toNullable(2)))",
        "\\N\tnull/null\tInt64\t3");
    db.answers("SELECT if(number = 0, 0, inverse(number)) FROM numbers(3)", "0\n6\n3");
    assertThat(db.refuses(ErrorCode.UDF_EXECUTION_FAILED, "SELECT number_or_null(1)"))
        .hasMessageContaining("Nullable");
    assertThat(db.refuses(ErrorCode.UDF_EXECUTION_FAILED, "SELECT text_or_null(1)"))
        .hasMessageContaining("Nullable");
    db.refuses(ErrorCode.VALUE_IS_OUT_OF_RANGE_OF_DATA_TYPE, "SELECT maybe(256)");
  }

  @Test
  void wrongCallsAndFunctionsAreRefused() throws Exception {
    db.register(BUCKET);
    db.refuses(ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "SELECT bucket(1, 2)");
    db.refuses(
        ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT, "SELECT bucket(toString(number)) FROM numbers(0)");
    db.refuses(ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT, "SELECT bucket([1])");
    db.refuses(ErrorCode.UNKNOWN_FUNCTION, "SELECT BUCKET(1)");
    db.refuses(ErrorCode.FUNCTION_ALREADY_EXISTS, "CREATE FUNCTION bucket AS (n) -> n");
    db.refuses(ErrorCode.CANNOT_DROP_FUNCTION, "DROP FUNCTION bucket");
    for (String taken : List.of("bucket", "lower", "LOWER", "sumIf", "rank")) {
      refusesFunction(ErrorCode.FUNCTION_ALREADY_EXISTS, () -> JavaFunction.of(taken, () -> 1));
    }
    refusesFunction(ErrorCode.BAD_ARGUMENTS, () -> JavaFunction.of("a b", () -> 1));
    refusesFunction(ErrorCode.UNKNOWN_TYPE, () -> JavaFunction.of("f", () -> List.of(1)));
    Method gc = System.class.getMethod("gc");
    refusesFunction(
        ErrorCode.UNKNOWN_TYPE, () -> JavaFunction.ofMethod("f", gc).returning("UInt8"));
    Method length = String.class.getMethod("length");
    refusesFunction(ErrorCode.BAD_ARGUMENTS, () -> JavaFunction.ofMethod("f", length));
  }

  @Test
  void whatTheFunctionThrowsEndsOnlyItsStatement() throws IOException {
    List<Throwable> failures =
        List.of(
            new IOException("no"),
            new AssertionError("no"),
            new StackOverflowError(),
            new EngineException(ErrorCode.CHECKSUM_DOESNT_MATCH, "no"));
    db.register(
        JavaFunction.of(
            "failing",
            (Integer which) -> {
              if (which < 0) {
                return 0;
              }
              if (failures.get(which) instanceof Error error) {
                throw error;
              }
              throw (Exception) failures.get(which);
            }));
    db.run("CREATE TABLE t (n Int32, f Int32 DEFAULT failing(n)) ORDER BY n");
    for (int i = 0; i < failures.size(); i++) {
      assertThat(db.refuses(ErrorCode.UDF_EXECUTION_FAILED, "SELECT failing(%s)".formatted(i)))
          .hasRootCause(failures.get(i));
      db.refuses(
          ErrorCode.UDF_EXECUTION_FAILED, "INSERT INTO t (n) VALUES (-1), (%s)".formatted(i));
    }
    db.answers("SELECT count() FROM t", "0");
  }

  @Test
  void aCancelledStatementStopsCallingTheFunction() {
    AtomicLong calls = new AtomicLong();
    db.register(
        JavaFunction.of(
            "cancelling",
            (Long n) -> {
              db.session.cancel();
              return calls.incrementAndGet();
            }));
    db.refuses(
        ErrorCode.QUERY_WAS_CANCELLED,
        "SELECT sum(cancelling(number)) FROM numbers(1000000) SETTINGS max_threads = 1");
    assertThat(calls).hasValueBetween(1, 256);
  }

  @Test
  void noCacheKeepsWhatAFunctionHasGivenUnlessItIsDeterministicAndTheSame() throws IOException {
    AtomicLong wanted = new AtomicLong(5);
    AtomicLong calls = new AtomicLong();
    db.register(
        JavaFunction.of("is_wanted", (Long n) -> n == wanted.get()),
        JavaFunction.of("next", calls::incrementAndGet),
        BUCKET);
    db.run(
        "CREATE TABLE t (n Int64) ORDER BY tuple() SETTINGS index_granularity = 10",
        "INSERT INTO t SELECT number FROM numbers(1000)");
    for (long value : new long[] {5, 5, 900, 17}) {
      wanted.set(value);
      db.answers(
          "SELECT n, is_wanted(900) FROM t WHERE is_wanted(n)", value + "\t" + (value == 900));
    }
    db.answers("SELECT uniqExact(next()) FROM t", "1000");
    String query = "SELECT count(), bucket(8) FROM t WHERE bucket(n) = 100";
    db.answers(query, "0\t1");
    db.answers(query, "0\t1");
    db.unregister();
    db.refuses(ErrorCode.UNKNOWN_FUNCTION, query);
    db.register(JavaFunction.of("bucket", (Long id) -> id).deterministic());
    db.answers(query, "1\t8");
  }

  @Test
  void onlyADeterministicFunctionMayOrderRows() {
    db.register(JavaFunction.of("anything", (Long id) -> id));
    for (String clause :
        List.of("ORDER BY anything(id)", "PARTITION BY anything(id) ORDER BY id")) {
      db.refuses(ErrorCode.BAD_ARGUMENTS, "CREATE TABLE t (id Int64) " + clause);
    }
  }

  @Test
  void shardsMutationsPoliciesAndBackupsUseIt() throws IOException {
    db.register(BUCKET);
    db.run(
        "CREATE TABLE t (id Int64, b Int64, PROJECTION p (SELECT bucket(id), count() GROUP BY"
            + " bucket(id))) ORDER BY (bucket(id), id)",
        "INSERT INTO t SELECT number, 0 FROM numbers(70)",
        "ALTER TABLE t UPDATE b = bucket(id) WHERE bucket(id) > 4",
        "ALTER TABLE t RENAME COLUMN b TO c",
        "BACKUP TABLE t TO File('%s')".formatted(directory.resolve("backup")),
        "RESTORE TABLE t AS u FROM File('%s')".formatted(directory.resolve("backup")),
        "CREATE USER ann",
        "GRANT SELECT ON u TO ann",
        "CREATE ROW POLICY p ON u USING bucket(id) = 6 TO ann");
    db.answers("SELECT sum(c) FROM cluster(twice, default, u) WHERE bucket(id) = 5", "100");
    db.answers(
        "SELECT count() FROM u GROUP BY bucket(id) LIMIT 1 SETTINGS force_optimize_projection = 1",
        "10");
    db.session = Session.of(db.engine, "ann", "");
    db.answers("SELECT count(), sum(c) FROM u", "10\t60");
    db.unregister();
    db.refuses(ErrorCode.UNKNOWN_FUNCTION, "SELECT count(), sum(c) FROM u");
  }

  @Test
  @Tag("extended")
  void aReplicaWithoutTheFunctionSetsNoPartAsideAndCatchesUpWithIt() throws IOException {
    SimKeeper keeper = new SimKeeper(TimeSource.system());
    SimPartTransport transport = new SimPartTransport(TimeSource.system(), new Random(1));
    String create =
        "CREATE TABLE t (id Int64, b Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}')"
            + " PARTITION BY bucket(id) % 2 ORDER BY bucket(id)";
    EngineConfig second = EngineConfig.at(directory.resolve("b"));
    db.register(BUCKET);
    try (TestReplica a =
        new TestReplica(
            "a", EngineConfig.at(directory.resolve("a")), keeper.connect(), transport)) {
      a.run(create, "INSERT INTO t SELECT number, 0 FROM numbers(10)");
      try (TestReplica b = new TestReplica("b", second, keeper.connect(), transport)) {
        b.run(create, "SYSTEM SYNC REPLICA t");
      }
      a.run(
          "INSERT INTO t SELECT number, 0 FROM numbers(10, 10)",
          "OPTIMIZE TABLE t FINAL",
          "ALTER TABLE t UPDATE b = bucket(id) WHERE 1 SETTINGS mutations_sync = 1",
          "INSERT INTO t VALUES (20, 0)");
      db.unregister();
      try (TestReplica b = new TestReplica("b", second, keeper.connect(), transport)) {
        b.awaits(
            "SELECT (SELECT sum(rows) FROM system.parts WHERE active) > 10 OR count() > 0 FROM"
                + " system.replication_queue WHERE last_exception != ''",
            "1");
        db.register(BUCKET);
        b.run("SYSTEM SYNC REPLICA t");
        b.awaits("SELECT count(), sum(b) FROM t", "21\t57");
        assertThat(b.tsv("SELECT count() FROM system.detached_parts")).isEqualTo("0");
      }
    }
  }

  /** Each way in which a definition can store a call. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(
      strings = {
        "CREATE TABLE t (id Int64) ORDER BY bucket(id)",
        "CREATE TABLE t (id Int64) ORDER BY (bucket(id), id) SETTINGS min_bytes_for_wide_part = 0",
        "CREATE TABLE t (id Int64) PARTITION BY bucket(id) ORDER BY id",
        "CREATE TABLE t (id Int64) ENGINE = ReplacingMergeTree ORDER BY (id, bucket(id))",
        "CREATE TABLE t (id Int64, INDEX i bucket(id) TYPE minmax) ORDER BY id",
        "CREATE TABLE t (id Int64, b Int64 MATERIALIZED bucket(id)) ORDER BY b",
        "CREATE TABLE t (id Int64, CONSTRAINT c CHECK bucket(id) < 7) ORDER BY id",
        "CREATE TABLE t (id Int64) ORDER BY id TTL toDate('2100-01-01') + bucket(id)",
        "CREATE TABLE t (id Int64, PROJECTION p (SELECT id ORDER BY bucket(id))) ORDER BY id",
        "CREATE TABLE t (id Int64) ORDER BY id; CREATE MATERIALIZED VIEW m ORDER BY b AS SELECT"
            + " bucket(id) AS b FROM t"
      })
  void withoutItsFunctionATableKeepsItsRowsAndTakesNoneUntilThatIsRegistered(String definitions)
      throws IOException {
    db.register(BUCKET);
    db.run(definitions.split("; "));
    db.run(
        "CREATE VIEW v AS SELECT max(bucket(id)) FROM t",
        "INSERT INTO t SELECT number FROM numbers(10)",
        "INSERT INTO t SELECT number FROM numbers(10, 10)");
    for (boolean restart : new boolean[] {false, true}) {
      db.unregister();
      if (restart) {
        db.restart();
      }
      String some = "SELECT count(), sum(id) FROM t WHERE id >= 5";
      if (db.tsv("SELECT sorting_key || partition_key FROM system.tables WHERE name = 't'")
          .contains("bucket")) {
        assertThat(db.refuses(ErrorCode.UNKNOWN_FUNCTION, some))
            .hasMessageContainingAll("keys of table", "bucket");
      } else {
        db.answers(some, "15\t180");
        db.answers("SELECT id FROM t ORDER BY id DESC LIMIT 1", "19");
      }
      for (String table :
          db.session.query(
              String.class,
              "SELECT name FROM system.tables WHERE database = 'system' AND name NOT LIKE"
                  + " 'numbers%' AND name NOT LIKE 'zeros%' AND name != 'zookeeper'")) {
        db.tsv("SELECT * FROM system." + table);
      }
      db.answers("SELECT sum(rows) FROM system.parts WHERE table = 't' AND active", "20");
      db.run(
          "BACKUP TABLE t TO File('%s')".formatted(directory.resolve("backup" + restart)),
          "RENAME TABLE t TO u",
          "RENAME TABLE u TO t");
      try {
        db.run("CHECK TABLE t");
      } catch (EngineException e) {
        assertThat(e).hasMessageContaining("bucket");
      }
      assertThat(db.refuses(ErrorCode.UNKNOWN_FUNCTION, "INSERT INTO t VALUES (20)"))
          .hasMessageContaining("bucket");
      db.refuses(ErrorCode.UNKNOWN_FUNCTION, "SELECT * FROM v");
      try {
        db.run("OPTIMIZE TABLE t FINAL");
      } catch (EngineException e) {
        assertThat(e).hasMessageContaining("bucket");
      }
      db.register(BUCKET);
    }
    db.run("INSERT INTO t VALUES (20)", "OPTIMIZE TABLE t FINAL");
    db.answers("SELECT count(), sum(id) FROM t WHERE bucket(id) = 6", "3\t39");
    db.answers("SELECT * FROM v", "6");
    db.answers("CHECK TABLE t SETTINGS check_query_single_value_result = 1", "1");
    db.answers("SELECT count() FROM system.detached_parts", "0");
  }

  /** Regression: all rows of a batch got the result of its last row. */
  @Test
  void aFunctionMayReturnTheSameBufferForEachRow() throws Exception {
    ThreadLocal<byte[]> bytes = ThreadLocal.withInitial(() -> new byte[1]);
    ThreadLocal<List<Long>> list = ThreadLocal.withInitial(() -> Arrays.asList(0L));
    JavaFunction.Of1<Long, List<Long>> listed =
        (Long n) -> {
          list.get().set(0, n);
          return list.get();
        };
    db.register(
        JavaFunction.of(
            "letter",
            (Long n) -> {
              bytes.get()[0] = (byte) ('a' + n);
              return bytes.get();
            }),
        JavaFunction.of("listed", listed).returning("Array(Int64)"),
        JavaFunction.aggregate(
                "listed_sum",
                () -> new long[1],
                (long[] sum, Long n) -> sum[0] += n,
                (long[] sum, long[] other) -> sum[0] += other[0],
                (long[] sum) -> listed.apply(sum[0]))
            .returning("Array(Int64)"));
    db.answers(
        "SELECT groupArray((letter(nullIf(number % 3, 1)), listed(number))) FROM numbers(5)",
        "[('a',[0]),(NULL,[1]),('c',[2]),('a',[3]),(NULL,[4])]");
    db.answers(
        "SELECT listed_sum(number) AS s FROM numbers(4) GROUP BY number % 2 ORDER BY s",
        "[2]\n[4]");
  }
}
