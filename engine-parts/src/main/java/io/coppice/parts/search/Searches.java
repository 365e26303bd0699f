package io.coppice.parts.search;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.textindex.Tokenizer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Writes the tokenizer and the processors of a text index into the searches of a condition. The
 * result means the same wherever it is evaluated, with or without the index.
 *
 * <p>As in ClickHouse, that concerns searches that name no tokenizer and have nothing but AND, OR
 * and NOT around them. Except for {@code hasPhrase}, they find no token in NULL. Binding a second
 * time changes nothing. Immutable.
 */
public final class Searches {
  private final Function<Expression, Optional<TextIndex>> indexOf;
  private final ExpressionCompiler needles;

  /**
   * Binds with some indexes.
   *
   * @param indexOf finds the index that has the values of a searched expression
   * @param needles computes constants as the statement does
   */
  public Searches(Function<Expression, Optional<TextIndex>> indexOf, ExpressionCompiler needles) {
    this.indexOf = indexOf;
    this.needles = needles;
  }

  /** A condition with its searches bound; the same object if none changes. */
  public Expression bound(Expression condition) {
    if (!(condition.bare() instanceof FunctionCall call)) {
      return condition;
    }
    if (TextIndexes.logical(call)) {
      Expression changed = ExpressionRewriter.withChildren(call, this::bound);
      return changed.equals(call) ? condition : changed;
    }
    if (!TextIndexes.isSearch(call)) {
      return condition;
    }
    return indexOf
        .apply(call.arguments().get(0))
        .flatMap(index -> bound(call, index))
        .orElse(condition);
  }

  private Optional<Expression> bound(FunctionCall call, TextIndex index) {
    String function = ExpressionCompiler.canonicalName(call.name());
    boolean words = index.cutting().equals(Tokenizer.words());
    boolean standard = words && !index.hasPreprocessor() && !index.hasPostprocessor();
    if ((standard && !index.nullable())
        || (function.equals("hasToken") && !words)
        || (function.equals("hasPhrase") && !index.cutting().findsPhrases())) {
      return Optional.empty();
    }
    Optional<TypedExpression> needle = Forms.constant(call.arguments().get(1), needles);
    Optional<Expression> text =
        needle
            .flatMap(function.equals("hasToken") ? Forms::bytes : Forms::string)
            .map(Literal.StringLiteral::of);
    Optional<List<byte[]>> listed = needle.flatMap(Forms::strings);
    text.or(() -> listed.map(Forms::array)).ifPresent(given -> check(function, index, given));
    Expression input = index.input(call.arguments().get(0).bare());
    Optional<byte[]> processed = text.map(index::preprocess);
    if (function.equals("hasPhrase")) {
      return processed.map(phrase -> phrase(index, input, phrase));
    }
    return processed
        .map(index::needles)
        .or(() -> listed.map(index::postprocess))
        .<Expression>map(
            tokens ->
                FunctionCall.of(
                    function.equals("hasToken") ? "hasAllTokens" : function,
                    input,
                    Forms.array(tokens),
                    new Literal.StringLiteral(index.tokenizer().text())))
        .map(
            search ->
                index.nullable()
                    ? FunctionCall.of("ifNull", search, Literal.IntegerLiteral.of(0))
                    : search);
  }

  /** Refuses the arguments that the function itself refuses. */
  private static void check(String function, TextIndex index, Expression needle) {
    ExpressionCompiler.of(Map.of("text", index.subjectType()))
        .compile(FunctionCall.of(function, Expression.Identifier.of("text"), needle));
  }

  private static Expression phrase(TextIndex index, Expression input, byte[] phrase) {
    if (!index.hasPostprocessor()) {
      return FunctionCall.of(
          "hasPhrase",
          input,
          Literal.StringLiteral.of(phrase),
          new Literal.StringLiteral(index.tokenizer().text()));
    }
    // As in ClickHouse, the changed tokens are put together again.
    Expression space = new Literal.StringLiteral(" ");
    Expression tokens = Forms.array(index.needles(phrase));
    return FunctionCall.of(
        "and",
        FunctionCall.of("hasAllTokens", input, tokens, new Literal.StringLiteral("array")),
        FunctionCall.of(
            "hasPhrase",
            FunctionCall.of("arrayStringConcat", input, space),
            FunctionCall.of("arrayStringConcat", tokens, space),
            new Literal.StringLiteral("splitByString")));
  }
}
