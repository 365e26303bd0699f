package io.coppice.language.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExpressionRewriterTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "f(x -> x, x) | x | y | f(x -> x, y)",
        "f(x -> g(x), g(x)) | g(x) | y | f(x -> g(x), y)",
        "f(x -> g(x.a, b)) | b | x | f(x_ -> g(x_.a, x))",
        "f(x -> g(x, b)) | b | `x.a` | f(x_ -> g(x_, `x.a`))",
        "f(x -> g(x, x_, b)) | b | x | f(x__ -> g(x__, x_, x))",
        "f(x -> f(x_ -> g(x, x_, b))) | b | x | f(x_ -> f(x__ -> g(x_, x__, x)))",
        "f(x -> g(x, b)) | b | f(x -> x) | f(x -> g(x, f(x -> x)))"
      })
  void aReplacementRespectsScopes(String whole, String from, String to, String expected) {
    Expression found =
        ExpressionRewriter.replace(
            Parser.expression(whole),
            part ->
                Optional.of(Parser.expression(to))
                    .filter(any -> part.equals(Parser.expression(from))));
    assertThat(found).isEqualTo(Parser.expression(expected));
  }

  @Test
  void anUnchangedExpressionIsTheSameObject() {
    Expression whole = Parser.expression("f(x -> f(y -> (x + y AS z), [1]), a)");
    assertThat(ExpressionRewriter.replaceNames(whole, name -> name)).isSameAs(whole);
  }
}
