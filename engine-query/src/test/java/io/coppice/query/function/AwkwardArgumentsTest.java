package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.text.TextBuffer;
import io.coppice.parts.text.ValueText;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever its arguments are, a function gives a value or an error with a code of its own. */
@Tag("extended")
class AwkwardArgumentsTest {
  private static final long SEED = Seeds.seed();
  private static final int TRIES = Seeds.count(Sweep.size(20, 150));

  /** On each line a column's type and its three values. */
  private static final String COLUMNS =
      """
      UInt8 | 0 | 1 | 255
      Int8 | -128 | 0 | 3
      Int32 | -2147483648 | 2 | 2147483647
      Int64 | -9223372036854775808 | -1 | 9223372036854775807
      UInt64 | 0 | 2 | 18446744073709551615
      Int256 | -1 | 0 | '170141183460469231731687303715884105728'
      Float32 | nan | -inf | 1.5
      Float64 | 0 | -1e308 | 1e308
      Decimal(9, 2) | 0 | -9999999.99 | 1.5
      Decimal(38, 30) | 0 | -1 | 99999999
      Bool | true | false | true
      String | '' | 'a,b' | '\\xff%'
      FixedString(2) | '' | '1' | 'ab'
      Date | 0 | '2024-02-29' | '2149-06-06'
      Date32 | '1900-01-01' | '2024-02-29' | '2299-12-31'
      DateTime('Asia/Kolkata') | 0 | 1700000000 | 4294967295
      DateTime64(9) | '1900-01-01 00:00:00' | 0 | '2262-01-01 00:00:00'
      UUID | NULL | NULL | '61f0c404-5cb3-11e7-907b-a6006ad3dba0'
      IPv4 | '0.0.0.0' | '1.2.3.4' | '255.255.255.255'
      IPv6 | '::' | '::1' | '::ffff:1.2.3.4'
      Enum8('a' = -1, 'b' = 5) | 'a' | 'b' | 'a'
      Nullable(UInt8) | NULL | 0 | 1
      Nullable(Float64) | NULL | nan | 1
      Nullable(String) | NULL | '' | '1'
      Nullable(Int128) | NULL | NULL | NULL
      Nullable(DateTime) | NULL | 0 | 5
      Nullable(Enum8('a' = 1)) | NULL | 'a' | NULL
      LowCardinality(String) | '' | 'a' | 'a'
      LowCardinality(Nullable(String)) | NULL | 'a' | '1'
      Array(UInt8) | [] | [0] | [1, 2]
      Array(String) | [] | [] | []
      Array(Nullable(Float64)) | [NULL] | [] | [nan, 1]
      Array(LowCardinality(String)) | ['a'] | [] | ['', 'a']
      Array(Array(Int8)) | [[]] | [] | [[1], []]
      Array(Tuple(Int8, String)) | [] | [(1, 'a')] | []
      Tuple(a Int8, b Nullable(String)) | (0, NULL) | (1, '') | (1, 'a')
      Map(String, UInt8) | {} | {'a': 1} | {'a': 1, '': 0}
      Map(LowCardinality(String), Array(Nullable(Int8))) | {} | {'a': []} | {'a': [NULL]}
      """;

  private static final String CONSTANTS =
      """
      NULL | materialize(NULL) | [] | materialize([]) | [NULL] | [[]] | [][1] | tuple() | map()
      (NULL, 1) | (1, 'a') | (c0, 1) | [1, 2] | ['a'] | [(NULL, [])] | map('a', NULL) | [c0, NULL]
      0 | 1 | 2 | -1 | 77 | 2147483648 | -9223372036854775808 | 18446744073709551615 | true
      0.5 | nan | -inf | 1e300 | toDecimal64(1.5, 3) | toUInt256(3) | toBFloat16(1)
      '' | 'a' | ',' | '1' | '{}' | '(' | '\\xff' | 'UTC' | 'day' | 'UInt8' | 'Array(String)'
      'Nullable(Date)' | 'Tuple(Int8, String)' | '2024-02-29' | toFixedString('a', 1)
      toNullable(1) | toNullable('a') | CAST(NULL, 'Nullable(UInt8)') | CAST(NULL, 'Nullable(String)')
      toDate(1) | toDateTime64(-1.5, 3) | toTime(-5) | toTime64('01:00:00.5', 3)
      toIntervalDay(0) | toIntervalMonth(1) | toIntervalSecond(-9223372036854775808)
      toIntervalYear(9223372036854775807) | toIntervalNanosecond(c3) | toIntervalHour(c0)
      """;

  private static final List<String> LAMBDAS =
      List.of("x -> x", "x -> NULL", "(x, y) -> x = y", "x -> c0");

  /** Arguments that many functions take. */
  private static final List<String> ORDINARY =
      List.of("c0", "c11", "c15", "c29", "1", "'a'", "'day'", "toIntervalDay(1)");

  private interface Trial {
    /** Calls a function with these arguments; false if it refuses them. */
    boolean answers(List<String> arguments);
  }

  @TempDir Path directory;

  private final Random random = new Random(SEED);
  private final List<String> arguments = new ArrayList<>();

  /** One example for each place that throws. */
  private final Map<String, String> faults = new TreeMap<>();

  private Engine engine;
  private Session session;
  private int answered;

  @BeforeEach
  void createTable() throws IOException {
    engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
    session = new Session(engine);
    List<String[]> columns = COLUMNS.lines().map(line -> line.split(" \\| ", -1)).toList();
    List<String> declared = new ArrayList<>();
    for (String[] column : columns) {
      String name = "c" + declared.size();
      arguments.add(name);
      declared.add(name + " " + column[0]);
    }
    CONSTANTS.lines().forEach(line -> arguments.addAll(List.of(line.split(" \\| ", -1))));
    session
        .execute(
            "CREATE TABLE t ("
                + String.join(", ", declared)
                + ") ENGINE = MergeTree ORDER BY tuple()")
        .close();
    List<String> rows = new ArrayList<>();
    for (int row : List.of(1, 2, 3)) {
      rows.add(
          columns.stream().map(column -> column[row]).collect(Collectors.joining(", ", "(", ")")));
    }
    session.execute("INSERT INTO t VALUES " + String.join(", ", rows)).close();
  }

  @AfterEach
  void closeEngine() throws IOException {
    engine.close();
  }

  @Tag("sweep")
  @Test
  void functionsFailOnlyWithCodes() throws IOException {
    Map<String, Expression> parsed = new HashMap<>();
    try (QueryResult table = session.execute("SELECT * FROM t")) {
      assertThat(table.next()).isTrue();
      Map<String, DataType> types = new HashMap<>();
      table.columns().forEach(column -> types.put(column.name(), column.type()));
      // On the machine's clock, sleep() would take most of this test's time.
      Surroundings simulated =
          new Surroundings(new SimTime(1_700_000_000_000L), new Random(SEED), ZoneOffset.UTC);
      ExpressionCompiler compiler = ExpressionCompiler.of(types).in(simulated);
      for (String function : ExpressionCompiler.functions()) {
        Trial call =
            given -> {
              List<Expression> trees =
                  given.stream()
                      .map(
                          text ->
                              parsed.computeIfAbsent(
                                  text, t -> Parser.expression("f(" + t + ")").children().get(0)))
                      .toList();
              Expression expression = new FunctionCall(function, List.of(), trees, false);
              return answers(
                  function + given, () -> print(compiler.compile(expression), table.batch()));
            };
        call.answers(List.of());
        arguments.forEach(argument -> call.answers(List.of(argument)));
        search(call, TRIES);
        if (function.startsWith("array")) {
          for (String lambda : LAMBDAS) {
            arguments.forEach(
                a ->
                    call.answers(
                        lambda.startsWith("(") ? List.of(lambda, a, a) : List.of(lambda, a)));
          }
        }
      }
    }
    assertNoFaults(10_000);
  }

  @Tag("sweep")
  @Test
  void aggregatesFailOnlyWithCodes() {
    List<String> endings =
        List.of("", "", "", "If", "Array", "State", "OrNull", "Distinct", "Merge");
    for (String function : AggregateFunctions.served()) {
      Trial call =
          given -> {
            String parameters = random.nextInt(8) == 0 ? "(" + any(arguments) + ")" : "";
            return answers(
                "SELECT %s%s%s(%s) FROM t %s"
                    .formatted(
                        function,
                        any(endings),
                        parameters,
                        String.join(", ", given),
                        any(List.of("", "GROUP BY c10", "WHERE c0 = 7"))));
          };
      arguments.forEach(argument -> call.answers(List.of(argument)));
      search(call, TRIES / 3);
      for (String ending : new java.util.TreeSet<>(endings)) {
        for (String nothing : List.of("NULL", "[]", "[NULL]", "[][1]", "c0, NULL", "[], []")) {
          answers("SELECT %s%s(%s) FROM t".formatted(function, ending, nothing));
        }
      }
    }
    assertNoFaults(300);
  }

  @Tag("sweep")
  @Test
  void clausesFailOnlyWithCodes() {
    for (String argument : arguments) {
      for (String query :
          List.of(
              "SELECT @ AS x FROM t ORDER BY x DESC, c0",
              "SELECT @ AS x FROM t ORDER BY x LIMIT 1 WITH TIES",
              "SELECT @ AS x, count() FROM t GROUP BY x",
              "SELECT DISTINCT @, c10 FROM t LIMIT 1, 1",
              "SELECT c0 FROM t WHERE @",
              "SELECT @ AS x FROM t UNION ALL SELECT NULL",
              "SELECT (@) IN (SELECT @ FROM t), (SELECT @ FROM t LIMIT 1) FROM t",
              "SELECT 1 FROM numbers(@) LIMIT 1",
              "SELECT 1 LIMIT @")) {
        answers(query.replace("@", argument));
      }
    }
    assertNoFaults(300);
  }

  /** Calls with several arguments. A call that was answered is varied, to get past type checks. */
  private void search(Trial call, int tries) {
    List<List<String>> taken = new ArrayList<>();
    for (int i = 0; i < tries; i++) {
      List<String> given = new ArrayList<>();
      if (taken.isEmpty() || random.nextInt(4) == 0) {
        for (int count = 2 + random.nextInt(5) / 3; count > 0; count--) {
          given.add(any(random.nextBoolean() ? ORDINARY : arguments));
        }
      } else {
        given.addAll(any(taken));
        if (random.nextInt(6) == 0) {
          given.add(any(arguments));
        } else {
          given.set(random.nextInt(given.size()), any(arguments));
        }
      }
      if (call.answers(given)
          && given.stream().noneMatch(text -> text.endsWith("NULL") || text.endsWith("(NULL)"))) {
        taken.add(given);
      }
    }
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private TextBuffer print(TypedExpression expression, VectorSchemaRoot batch) {
    TextBuffer out = new TextBuffer();
    try (FieldVector vector = expression.evaluate(batch, engine.allocator())) {
      ValueText text = ValueText.of(expression.declaredType(), ValueText.Style.TSV, ZoneOffset.UTC);
      for (int row = 0; row < batch.getRowCount(); row++) {
        text.append(vector, row, out);
      }
    }
    return out;
  }

  private boolean answers(String query) {
    return answers(query, () -> Texts.tsv(session, engine.allocator(), query));
  }

  private boolean answers(String what, Callable<?> work) {
    try {
      work.call();
      answered++;
      return true;
    } catch (Exception | AssertionError | VirtualMachineError e) {
      if (!(e instanceof EngineException coded) || coded.code() == ErrorCode.LOGICAL_ERROR) {
        Throwable cause = e instanceof EngineException && e.getCause() != null ? e.getCause() : e;
        String place =
            Arrays.stream(cause.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("io.coppice"))
                .limit(2)
                .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                .collect(Collectors.joining(" "));
        faults.putIfAbsent(place + " " + cause.getClass().getSimpleName(), what);
      }
      return false;
    }
  }

  private void assertNoFaults(int leastAnswered) {
    faults.forEach((place, what) -> System.out.println("fault: " + place + " in " + what));
    assertThat(faults.size()).as("places that throw, printed above, with seed %d", SEED).isZero();
    assertThat(answered).isGreaterThan(leastAnswered);
  }
}
