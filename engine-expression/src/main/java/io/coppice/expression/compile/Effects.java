package io.coppice.expression.compile;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import java.util.function.Predicate;

/**
 * Answers whether an expression may be moved, repeated or skipped, from the traits that its
 * functions declare. {@link SafeCalls} answers whether it can fail, which also depends on types.
 * SQL functions must have been written out. Stateless.
 */
public final class Effects {
  private Effects() {}

  /** Whether a row gives the same value in every statement and on every server. */
  public static boolean isDeterministic(Expression expression) {
    return !calls(expression, name -> !FunctionRegistry.instance().deterministic(name));
  }

  /**
   * Whether a row gives the same value, whenever and however often one statement computes it. Such
   * an expression has no side effect, and ignores the order of rows.
   */
  public static boolean isRepeatable(Expression expression) {
    return !calls(
        expression,
        name -> !FunctionRegistry.instance().deterministic(name) && !has(name, Trait.CLOCK));
  }

  /** Whether a value depends on the other rows, so that none may be dropped or reordered first. */
  public static boolean dependsOnRowOrder(Expression expression) {
    return calls(expression, name -> has(name, Trait.BLOCK));
  }

  /** Whether each evaluation draws new random values, or numbers the rows anew. */
  public static boolean variesByEvaluation(Expression expression) {
    return calls(expression, name -> has(name, Trait.RANDOM) || has(name, Trait.BLOCK));
  }

  /** Whether an expression must be computed even if nothing uses its value. */
  public static boolean hasSideEffect(Expression expression) {
    return calls(expression, name -> has(name, Trait.SIDE_EFFECT));
  }

  /** Whether an expression reads a dictionary or a table. */
  public static boolean looksUp(Expression expression) {
    return calls(expression, name -> has(name, Trait.LOOKUP));
  }

  static boolean has(String function, Trait trait) {
    FunctionRegistry.Entry entry = FunctionRegistry.instance().find(function);
    return entry != null && entry.declaration().has(trait);
  }

  private static boolean calls(Expression expression, Predicate<String> function) {
    return ExpressionRewriter.any(
        expression, part -> part instanceof FunctionCall call && function.test(call.name()));
  }
}
