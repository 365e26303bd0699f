package io.coppice.query.function;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.SimTime;
import io.coppice.engine.alter.SessionZone;
import io.coppice.fixtures.SampleColumns;
import io.coppice.fixtures.SampleColumns.Call;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Kind;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks what each function declares against what it does. */
class FunctionDeclarationsTest {
  /** It has summer time, and its offset is no whole hour. */
  private static final ZoneId ZONE = ZoneId.of("Australia/Adelaide");

  /** In {@link #ZONE} the next year has begun. */
  private static final long NEW_YEAR_MILLIS = Instant.parse("2023-12-31T23:59:50Z").toEpochMilli();

  /** Columns that may stand for a time. In some rows the zone's offset decides a comparison. */
  private static final Map<String, String> TIMES =
      Map.of(
          "as_date", "toDate('2024-01-01') + id % 2 * 96",
          "as_time", "toDateTime('2023-12-31 23:59:50') + id % 2 * 96 * 86400 - id * 1000",
          "as_ticks", "toDateTime64(as_time, 3)",
          "as_number", "toUInt32(as_time)",
          "as_digits", "toString(as_number)",
          "as_text", "toString(as_time)");

  private static DeclaredCalls calls;
  private static QueryResult samples;
  private static VectorSchemaRoot batch;
  private static final Map<String, DataType> TYPES = new HashMap<>();

  private final List<String> faults = new ArrayList<>();

  @BeforeAll
  static void open() throws IOException {
    calls = new DeclaredCalls();
    String times =
        TIMES.entrySet().stream()
            .map(e -> e.getValue() + " AS " + e.getKey())
            .collect(Collectors.joining(", "));
    assertThat(
            calls.answer(
                "CREATE TABLE times ENGINE = MergeTree ORDER BY id AS SELECT *, "
                    + times
                    + " FROM samples"))
        .isEmpty();
    samples = new Session(calls.engine).execute("SELECT * FROM times");
    assertThat(samples.next()).isTrue();
    batch = samples.batch();
    samples.columns().forEach(column -> TYPES.put(column.name(), column.type()));
  }

  @AfterAll
  static void close() throws IOException {
    samples.close();
    calls.close();
  }

  @AfterEach
  void noFaults() {
    assertThat(String.join("\n", faults)).isEmpty();
  }

  private void check(boolean holds, String fault) {
    if (!holds) {
      faults.add(fault);
    }
  }

  /** The functions that need no query around them. */
  private static List<FunctionDeclaration> evaluated() {
    Set<String> names = ExpressionCompiler.functions();
    return Functions.all().stream().filter(function -> names.contains(function.name())).toList();
  }

  private static Surroundings in(ZoneId zone) {
    return new Surroundings(new SimTime(NEW_YEAR_MILLIS), new Random(1), zone);
  }

  /** The stored values of an expression for the sample rows; empty if it is refused. */
  private static Optional<List<Object>> values(Expression expression, Surroundings surroundings) {
    try {
      TypedExpression typed = ExpressionCompiler.of(TYPES).in(surroundings).compile(expression);
      try (FieldVector vector =
          typed.evaluate(batch, ArrowMapping.field("v", typed.type()), calls.engine.allocator())) {
        return Optional.of(
            IntStream.range(0, vector.getValueCount())
                .mapToObj(vector::getObject)
                .map(value -> value == null ? null : text(value))
                .toList());
      }
    } catch (EngineException e) {
      return Optional.empty();
    }
  }

  private static Object text(Object value) {
    return value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : value.toString();
  }

  private static Optional<List<Object>> values(Call call) {
    return values(Parser.expression(call.sql()), in(ZoneOffset.UTC));
  }

  @Test
  void eachFunctionHasClickHousesNameASentenceAndAnExampleOfItself() {
    assertThat(Functions.all())
        .hasSizeGreaterThan(590)
        .extracting(FunctionDeclaration::name)
        .doesNotHaveDuplicates();
    for (FunctionDeclaration function : Functions.all()) {
      String name = function.name();
      check(FunctionCatalog.canonicalName(name).equals(name), name + " is an alias");
      check(
          function.kind() == Kind.SCALAR
              ? FunctionCatalog.ordinary(name)
              : AggregateFunctions.known(name),
          name + " is not such a function in ClickHouse");
      check(function.description().matches("[^a-z].*\\."), name + " has no sentence");
      check(function.example().contains(name + "("), name + " is not in its example");
    }
  }

  @Test
  @Tag("extended")
  void examplesGiveTheirResults() {
    for (FunctionDeclaration function : Functions.all()) {
      String result =
          DeclaredCalls.asExample(calls.answer(function.exampleQuery(), DataFormat.VALUES));
      check(result.equals(function.exampleResult()), function.exampleQuery() + " gives " + result);
    }
  }

  @Test
  @Tag("extended")
  void aliasesAndOtherCasesNameTheSameFunction() {
    for (FunctionDeclaration function : Functions.all()) {
      List<String> names = new ArrayList<>(function.aliases());
      Stream.concat(function.aliases().stream(), Stream.of(function.name()))
          .filter(FunctionCatalog::caseInsensitive)
          .forEach(
              name ->
                  names.add(
                      name.substring(0, 1).toUpperCase(Locale.ROOT)
                          + name.substring(1).toLowerCase(Locale.ROOT)));
      for (String name : names) {
        String query =
            function
                .exampleQuery()
                .replaceFirst("\\b" + function.name() + "\\(", "`" + name + "`(");
        String result = DeclaredCalls.asExample(calls.answer(query, DataFormat.VALUES));
        check(result.equals(function.exampleResult()), query + " gives " + result);
        check(
            ExpressionCompiler.deterministic(name) == function.deterministic(),
            name + " differs in determinism");
      }
    }
  }

  @Test
  @Tag("extended")
  void signaturesRunOnATable() {
    for (FunctionDeclaration function : Functions.all()) {
      for (Call call : DeclaredCalls.of(function)) {
        String answer = calls.answer(DeclaredCalls.query(function, call, false));
        check(!answer.startsWith("error"), call.sql() + " gives " + answer);
      }
    }
  }

  @Test
  @Tag("extended")
  void onlyArgumentsMarkedConstRefuseAColumn() {
    for (FunctionDeclaration function : evaluated()) {
      for (Call call : DeclaredCalls.of(function)) {
        for (int i = 0; i < call.arguments().size(); i++) {
          SampleColumns.Argument argument = call.arguments().get(i);
          if (argument.kind().isEmpty() && !argument.sql().contains(" -> ")) {
            Optional<List<Object>> values = values(call.with(i, "(" + argument.sql() + ", id).1"));
            check(
                values.equals(argument.mustBeConstant() ? Optional.empty() : values(call)),
                call.sql() + " with a column for " + argument.sql());
          }
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void nullGivesNullExactlyWhereItIsDeclared() {
    for (FunctionDeclaration function : evaluated()) {
      Map<String, Boolean> passes = new LinkedHashMap<>();
      for (Call call : DeclaredCalls.of(function)) {
        for (int index : DeclaredCalls.scalarColumns(call)) {
          Call nullable = DeclaredCalls.withNulls(call, index);
          passes.put(
              nullable.sql(),
              values(nullable)
                  .map(values -> passesNulls(function, call, values))
                  .orElse(function.has(Trait.NULL_AS_DEFAULT)));
        }
      }
      check(
          passes.isEmpty() || passes.containsValue(false) == function.has(Trait.HANDLES_NULLS),
          "NULL gives NULL: " + passes);
    }
  }

  /** Whether every third value is NULL, and the others are those of the call without NULLs. */
  private static boolean passesNulls(FunctionDeclaration function, Call call, List<Object> values) {
    List<Object> plain = values(call).orElseThrow();
    // An array, map or tuple cannot be NULL. It is computed of the argument's default.
    boolean defaulted =
        !function.has(Trait.HANDLES_NULLS)
            && ExpressionCompiler.of(TYPES).typeOf(Parser.expression(call.sql())).isContainer();
    return IntStream.range(0, plain.size())
        .allMatch(
            row ->
                row % 3 == 0
                    ? defaulted || values.get(row) == null
                    : Objects.equals(plain.get(row), values.get(row)));
  }

  @Test
  @Tag("extended")
  void aggregateFunctionsSkipRowsWithNull() {
    for (FunctionDeclaration function : AggregateFunctions.declarations()) {
      for (Call call : DeclaredCalls.of(function)) {
        String others =
            calls.answer(DeclaredCalls.query(function, call, false) + " WHERE id % 3 != 0");
        for (int index : DeclaredCalls.scalarColumns(call)) {
          String query = DeclaredCalls.query(function, DeclaredCalls.withNulls(call, index), false);
          check(
              calls.answer(query).equals(others),
              query + " gives " + calls.answer(query) + ", not " + others);
        }
      }
    }
  }

  @Test
  @Tag("extended")
  void functionsOfTheClockAndOfRandomNumbersDeclareIt() {
    for (FunctionDeclaration function : evaluated()) {
      for (Call call : DeclaredCalls.of(function)) {
        Expression expression = Parser.expression(call.sql());
        Optional<List<Object>> first = values(call);
        boolean clock =
            !first.equals(values(expression, in(ZoneOffset.UTC).at(1_000_000_000_000L)));
        boolean random =
            !first.equals(
                values(
                    expression,
                    new Surroundings(new SimTime(NEW_YEAR_MILLIS), new Random(2), ZoneOffset.UTC)));
        boolean oneValue = first.orElseThrow().stream().distinct().count() == 1;
        check(function.has(Trait.CLOCK) == (clock && !random), function + " and CLOCK");
        check(function.has(Trait.RANDOM) == (random && !oneValue), function + " and RANDOM");
        check(
            function.has(Trait.RANDOM_ONCE) == (random && oneValue), function + " and RANDOM_ONCE");
        check(oneValue || !function.constantInStatement(), function + " is not constant");
      }
    }
  }

  /**
   * A call, and the call with each pair of {@link #TIMES} in place of the columns of one kind.
   *
   * @param mixed whether the two differ
   */
  private static Set<String> withTimes(Call call, boolean mixed) {
    Set<String> all = new TreeSet<>(Set.of(call.sql()));
    for (SampleColumns.Argument argument : call.arguments()) {
      for (String first : argument.kind().isEmpty() ? Set.<String>of() : TIMES.keySet()) {
        for (String second : mixed ? TIMES.keySet() : Set.of(first)) {
          SampleColumns.Kind kind = argument.kind().get();
          all.add(call.sql().replace(kind.column(0), first).replace(kind.column(1), second));
        }
      }
    }
    return all;
  }

  @Test
  @Tag("extended")
  void functionsThatFollowTheSessionsZoneDeclareIt() {
    for (FunctionDeclaration function : evaluated()) {
      for (Call call : function.usesZone() ? List.<Call>of() : DeclaredCalls.of(function)) {
        for (String sql : withTimes(call, false)) {
          Expression expression = Parser.expression(sql);
          check(
              values(expression, in(ZONE)).equals(values(expression, in(ZoneOffset.UTC))),
              sql + " depends on the zone");
        }
      }
    }
  }

  /** Mutations once computed fromUnixTimestamp(n, format) and CAST(n AS Date) in UTC. */
  @Test
  @Tag("extended")
  @SuppressWarnings("deprecation") // a released method, which must keep working
  void aMutationComputesEachFunctionInTheSessionsZone() {
    Set<String> all = new TreeSet<>();
    evaluated()
        .forEach(
            function ->
                DeclaredCalls.of(function).forEach(call -> all.addAll(withTimes(call, true))));
    for (String time : TIMES.keySet()) {
      for (String type : List.of("Date", "Date32", "Nullable(Date)", "DateTime", "String")) {
        all.add("CAST(" + time + ", '" + type + "')");
        all.add("CAST([" + time + "], 'Array(" + type + ")')");
      }
      all.add("formatDateTime(" + time + ", '%z')");
      all.add("dateDiff('hour', " + time + ", toDateTime(0, 'UTC'))");
      all.add("toUnixTimestamp(" + time + ", 'Asia/Tokyo')");
      all.add("toDate(" + time + ", 'Asia/Tokyo')");
    }

    int compared = 0;
    for (String sql : all) {
      Expression expression = Parser.expression(sql);
      Optional<List<Object>> selected = values(expression, in(ZONE));
      if (selected.isEmpty()
          || !sql.contains(" -> ") && selected.equals(values(expression, in(ZoneOffset.UTC)))) {
        continue;
      }
      try {
        Alter.Command pinned =
            SessionZone.pin(
                calls.engine.table("times").definition(),
                new Alter.Delete(Optional.empty(), expression),
                Map.of("session_timezone", new Literal.StringLiteral(ZONE.getId())));
        Expression stored = ((Alter.Delete) pinned).where();
        check(
            values(stored, in(ZoneOffset.UTC)).equals(selected),
            sql + " is stored as " + stored.text());
        compared++;
      } catch (EngineException e) {
        faults.add(sql + " fails: " + e.getMessage());
      }
    }
    assertThat(compared).isGreaterThan(200);
  }
}
