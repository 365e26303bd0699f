package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.function.JavaFunction;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks for all functions the traits by which a call may be moved, repeated or skipped. */
class DeclaredEffectsTest {
  /** For each type, four values that a function is likely to fail for. */
  private static final List<String> EXTREMES =
      """
      Int8: -128; -1; 0; 127
      Int64: -9223372036854775808; -1; 0; 9223372036854775807
      Nullable(UInt64): 18446744073709551615; NULL; 0; 1
      Int256: bitShiftLeft(toInt256(1), 255); -1; 0; 1
      Float64: nan; -inf; 0; 1e308
      Decimal32(2): '9999999.99'; '-9999999.99'; 0; 1
      Decimal128(0): repeat('9', 38); -1; 0; 1
      Date: 0; 65535; 1; 20000
      Date32: '1900-01-01'; '2299-12-31'; 0; 20000
      DateTime('America/Lima'): 0; 4294967295; 1; 1700000000
      DateTime64(3): '1900-01-01 00:00:00'; '2299-12-31 23:59:59'; 0; 1
      String: ''; unhex('FFC35C'); '(%'; '1'
      LowCardinality(Nullable(String)): NULL; 'q'; ''; '1'
      FixedString(2): ''; unhex('FFC3'); 'q'; '11'
      Enum8('a' = 1, '1' = -5): 'a'; '1'; 'a'; 'a'
      Array(String): []; ['q']; ['1']; ['']
      Array(Decimal32(2)): []; ['9999999.99']; [1]; [0]
      Map(String, UInt8): map(); map('q', 1); map('1', 1); map('', 0)
      Dynamic: 1; 'q'; [1]; NULL
      """
          .lines()
          .toList();

  private static final List<String> CONSTANTS =
      List.of(
          "0",
          "-1",
          "3",
          "128",
          "255",
          "1000",
          "1.5",
          "'q'",
          "'1'",
          "'UTC'",
          "'Int8'",
          "'Float32'",
          "'Date'",
          "'String'",
          "['q']",
          "(1, 2)",
          "toDecimal32(1.5, 5)",
          "toDate(1)",
          "toDateTime64(1, 9)");

  private static final int VALUES = 4;

  private final Map<String, DataType> types = new LinkedHashMap<>();

  /** Rows with each pair of values in the columns {@code a…} and {@code b…}. */
  private List<Map<String, Values>> rows() {
    List<Map<String, Values>> rows = new ArrayList<>();
    for (int row = 0; row < VALUES * VALUES; row++) {
      rows.add(new HashMap<>());
      for (String line : EXTREMES) {
        String[] fields = line.split("[:;] ", -1);
        for (String side : List.of("a", "b")) {
          String value = fields[1 + (side.equals("a") ? row / VALUES : row % VALUES)];
          TypedExpression typed =
              ExpressionCompiler.of(Map.of())
                  .compile(Parser.expression("CAST(" + value + " AS " + fields[0] + ")"));
          String name = side + fields[0].replaceAll("\\W", "");
          types.put(name, typed.declaredType());
          rows.get(row).put(name, typed.constantValue().orElseThrow().full(1));
        }
      }
    }
    return rows;
  }

  private List<List<Expression>> argumentLists() {
    List<Expression> others =
        Stream.concat(
                types.keySet().stream().filter(name -> name.startsWith("b")), CONSTANTS.stream())
            .map(Parser::expression)
            .toList();
    List<List<Expression>> lists = new ArrayList<>();
    for (String name : types.keySet().stream().filter(one -> one.startsWith("a")).toList()) {
      Expression column = Identifier.of(name);
      lists.add(List.of(column));
      for (Expression other : others) {
        lists.add(List.of(column, other));
        lists.add(List.of(column, other, other));
        lists.add(
            other instanceof Identifier
                ? List.of(Identifier.of("aInt8"), column, other)
                : List.of(other, column));
      }
    }
    return lists;
  }

  @Test
  @Tag("extended")
  void noValueMakesASafeCallFail() {
    List<Map<String, Values>> rows = rows();
    List<List<Expression>> lists = argumentLists();
    SafeCalls safe = new SafeCalls(types);
    ExpressionCompiler compiler = ExpressionCompiler.of(types);
    List<String> faults = new ArrayList<>();
    Set<String> answered = new HashSet<>();
    for (FunctionDeclaration function : Functions.all()) {
      boolean declared =
          Stream.of(Trait.values())
              .filter(function::has)
              .anyMatch(trait -> trait.name().matches("SAFE_.*|NEVER_FAILS|TAKES_SET"));
      for (List<Expression> arguments : declared ? lists : lists.subList(0, 4)) {
        Expression call = new FunctionCall(function.name(), List.of(), arguments, false);
        if (!safe.cannotFail(call) || fails(() -> compiler.compile(call))) {
          continue;
        }
        TypedExpression typed = compiler.compile(call);
        long failed =
            rows.stream()
                .filter(row -> fails(() -> typed.values(new TypedExpression.Batch(row, 1))))
                .count();
        // A wrong constant fails for all rows.
        if (failed == 0) {
          answered.add(function.name());
        } else if (failed < rows.size()) {
          faults.add(call.text());
        }
      }
    }
    assertThat(faults).isEmpty();
    assertThat(answered).hasSizeGreaterThan(100);
  }

  private static boolean fails(Runnable step) {
    try {
      step.run();
      return false;
    } catch (EngineException e) {
      return true;
    }
  }

  @Test
  @Tag("extended")
  void aRepeatableCallIgnoresTheOtherRows() throws IOException {
    Set<String> scalars = ExpressionCompiler.functions();
    try (DeclaredCalls calls = new DeclaredCalls()) {
      for (FunctionDeclaration function : Functions.all()) {
        if (scalars.contains(function.name()) && function.deterministic()) {
          String query = "SELECT " + DeclaredCalls.of(function).get(0).sql() + " FROM samples";
          assertThat(calls.answer(query))
              .as(query)
              .endsWith(calls.answer(query + " WHERE id > 52"));
        }
      }
    }
  }

  @Test
  void aUsersFunctionCanFailAndIsRepeatableOnlyIfItSaysSo() {
    JavaFunction twice = JavaFunction.of("twiceOver", (Long x) -> 2 * x);
    Expression call = Parser.expression("twiceOver(x)");
    try (JavaFunction.Registration registered = twice.register()) {
      assertThat(Effects.isRepeatable(call)).isFalse();
    }
    try (JavaFunction.Registration registered = twice.deterministic().register()) {
      assertThat(Effects.isRepeatable(call)).isTrue();
      assertThat(new SafeCalls(Map.of("x", PlainType.INT64)).cannotFail(call)).isFalse();
    }
  }
}
