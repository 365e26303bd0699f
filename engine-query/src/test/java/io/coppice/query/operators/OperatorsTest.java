package io.coppice.query.operators;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.parse.Parser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Operators without brackets are read as ClickHouse 26.7 reads them, and their printed text keeps
 * that reading. {@link OperatorsPeerTest} records 26.7's readings, and checks the reference reader.
 */
class OperatorsTest {
  static final String REFUSED = "refused";
  static final Path RECORDED =
      Path.of(System.getProperty("coppice.root", ".."))
          .resolve("engine-query/src/test/resources/operator-readings.tsv");

  static Map<String, String> recorded() throws IOException {
    Map<String, String> readings = new LinkedHashMap<>();
    Files.readAllLines(RECORDED).stream()
        .map(line -> line.split("\t", -1))
        .forEach(fields -> readings.put(fields[0], fields[1]));
    return readings;
  }

  /** Parses an argument, which unlike a whole expression may be a lambda or have an alias. */
  private static Expression parse(String text) {
    return Parser.expression("f(" + text + ")").children().get(0);
  }

  private static String reading(Expression expression) {
    if (expression instanceof Expression.Parenthesized brackets) {
      return reading(brackets.inner());
    }
    if (expression instanceof Expression.Aliased aliased) {
      return reading(aliased.inner()) + " AS " + aliased.alias();
    }
    if (expression instanceof Expression.Lambda lambda) {
      return Operator.LAMBDA
          .reading()
          .formatted(String.join(",", lambda.parameters()), reading(lambda.body()));
    }
    // Unlike ClickHouse, ALL also asks its query for NaN, for NULL and for no rows.
    if (isOfQuery(expression)) {
      return "query";
    }
    if (expression instanceof FunctionCall call
        && call.name().matches("and|or")
        && (isOfQuery(call.arguments().get(1))
            || comparesWithQuery(call.arguments().get(1).bare()))) {
      return reading(call.arguments().get(0));
    }
    if (expression instanceof FunctionCall call) {
      return call.arguments().stream()
          .map(OperatorsTest::reading)
          .collect(Collectors.joining(",", call.name() + "(", ")"));
    }
    return expression instanceof Expression.Subquery ? "query" : expression.text();
  }

  private static boolean comparesWithQuery(Expression expression) {
    return expression instanceof FunctionCall call
        && call.name().equals("less")
        && isOfQuery(call.arguments().get(1));
  }

  private static boolean isOfQuery(Expression expression) {
    return expression instanceof FunctionCall call
        && call.name().equals("tupleElement")
        && call.arguments().get(0) instanceof Expression.Subquery query
        && query.text().contains("min(*)");
  }

  /** The reading of a text, if the printed tree has the same one; else what went wrong. */
  private static String reading(String text) {
    try {
      Expression tree = parse(text);
      String again = reading(parse(tree.text()));
      return again.equals(reading(tree)) ? again : "another reading when printed as " + tree.text();
    } catch (EngineException e) {
      return e.getMessage();
    }
  }

  @Test
  void everyPairOfOperatorsIsReadAsClickHouseReadsIt() throws IOException {
    Map<String, String> expected = recorded();
    for (Chain pair : Chain.pairs()) {
      // 26.7 refuses a few pairs with the ternary operator. Coppice reads them by their levels.
      assertThat(expected.put(pair.text(), pair.reading()))
          .as(pair.text())
          .isIn(pair.reading(), REFUSED);
    }
    List<String> differences = new ArrayList<>();
    expected.forEach(
        (text, theirs) -> {
          if (!reading(text).equals(theirs)) {
            differences.add("%s is %s, not %s%n".formatted(text, theirs, reading(text)));
          }
        });
    assertThat(differences).isEmpty();
  }

  @Test
  @Tag("extended")
  @Tag("sweep")
  void randomChainsAreReadByTheLevelsOfTheirOperators() {
    Chain.forRandom(
        Seeds.count(Sweep.size(1_000, 30_000)),
        chain -> assertThat(reading(chain.text())).as(chain.text()).isEqualTo(chain.reading()));
  }

  @Test
  void aCallOfNotKeepsItsArgumentWhenItIsPrintedAsAnOperand() {
    Expression tree =
        FunctionCall.operator(
            "plus", FunctionCall.of("not", Identifier.of("a")), Identifier.of("b"));
    assertThat(reading(tree.text())).isEqualTo("plus(not(a),b)");
  }
}
