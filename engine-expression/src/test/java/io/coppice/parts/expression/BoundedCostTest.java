package io.coppice.parts.expression;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.ValueSizes;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.PlainType;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/**
 * An expression of bounded cost is computed for values that no row needs, so none of them may make
 * its result huge. Every function is given a large number.
 */
class BoundedCostTest {
  private static final int LARGE = 60_000;

  private static final List<String> ARGUMENTS =
      List.of(
          "x",
          "x, 1",
          "1, x",
          "'a', x",
          "'a', x, 'b'",
          "[1], x",
          "[1], [1], x",
          "map(1, 1), x",
          "map(0, 1, x, 1)",
          "toDateTime(0), x, 1",
          "1, 0, 1, x",
          "y -> range(x), [1]");

  @Test
  void everyFunctionWhoseResultGrowsWithANumberSaysSo() {
    ExpressionCompiler compiler = ExpressionCompiler.of(Map.of("x", PlainType.UINT32));
    Set<String> declared = new TreeSet<>();
    Set<String> undeclared = new TreeSet<>();
    for (String arguments : ARGUMENTS) {
      FunctionCall template = (FunctionCall) Parser.expression("f(" + arguments + ")");
      for (String name : ExpressionCompiler.functions()) {
        FunctionCall call = new FunctionCall(name, List.of(), template.arguments(), false);
        try {
          TypedExpression compiled = compiler.compile(call);
          if (!name.startsWith("sleep") && resultBytes(compiled) >= LARGE / 2) {
            (compiled.boundedCost() ? undeclared : declared).add(call.text());
          }
        } catch (EngineException e) {
          assertThat(e.code()).as(call.text()).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
        }
      }
    }
    assertThat(undeclared).isEmpty();
    assertThat(declared).contains("range(x)", "repeat('a', x)");
  }

  private static long resultBytes(TypedExpression compiled) {
    Values number = new Values.Longs(new long[] {LARGE});
    return ValueSizes.of(compiled.values(new TypedExpression.Batch(Map.of("x", number), 1)));
  }
}
