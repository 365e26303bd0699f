package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.context.Context;
import io.coppice.query.exec.ColumnNames;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Computes a random value once for each row, where a condition and another clause both use it.
 * Equal calls have one value in a SELECT, as in ClickHouse. Used for one set of rows.
 */
public final class RandomColumns {
  private static final Set<String> CHOICES = Set.of("if", "multiIf", "caseWithExpression");

  private final Map<Expression, Expression> columns = new LinkedHashMap<>();

  /**
   * The calls in some expressions that give a random value. Those in a lambda have one for each
   * element.
   */
  public static Set<Expression> calls(List<Expression> expressions) {
    Set<Expression> calls = new LinkedHashSet<>();
    expressions.forEach(one -> collect(one, false, calls));
    return calls;
  }

  private static void collect(Expression part, boolean inLambda, Set<Expression> calls) {
    if (!inLambda && draws(part) && !Expressions.any(part, RandomColumns::isOwnStep)) {
      calls.add(part);
    }
    part.children().forEach(child -> collect(child, childrenInLambda(part, inLambda), calls));
    // A choice follows its calls, and so sees their values. A column that nothing reads is dropped.
    if (!inLambda && guardsDraw(part) && !Expressions.any(part, RandomColumns::isOwnStep)) {
      calls.add(part);
    }
  }

  /** Whether a choice has a random call that may fail for the rows of another branch. */
  private static boolean guardsDraw(Expression part) {
    return part instanceof FunctionCall call
        && CHOICES.contains(ExpressionCompiler.canonicalName(call.name()))
        && call.arguments().stream()
            .skip(1)
            .anyMatch(branch -> Expressions.any(branch, RandomColumns::drawsFromComputedValue));
  }

  private static boolean drawsFromComputedValue(Expression part) {
    return draws(part) && part.children().stream().anyMatch(one -> !one.children().isEmpty());
  }

  private static boolean draws(Expression part) {
    return part instanceof FunctionCall call
        && (isRandom(call.name())
            || (takesLambda(call)
                && Expressions.any(
                    call.arguments().get(0),
                    one -> one instanceof FunctionCall inner && isRandom(inner.name()))));
  }

  static boolean takesLambda(Expression part) {
    return part instanceof FunctionCall call
        && !call.arguments().isEmpty()
        && call.arguments().get(0) instanceof Expression.Lambda;
  }

  /** Whether a step of the plan computes a part from the rows, even if it is in a lambda. */
  static boolean isOwnStep(Expression part) {
    return part instanceof Expression.Over
        || Expressions.joinsArray(part)
        || (part instanceof FunctionCall call && AggregatePlan.aggregates(call));
  }

  private static boolean childrenInLambda(Expression part, boolean inLambda) {
    return part instanceof Expression.Lambda || (inLambda && !isOwnStep(part));
  }

  private static boolean isRandom(String function) {
    return Functions.has(function, Trait.RANDOM) || Functions.has(function, Trait.RANDOM_ONCE);
  }

  /** The rows with a column for each of these calls that has none yet. */
  public PlanNode add(Context context, PlanNode rows, Set<Expression> calls) {
    if (columns.keySet().containsAll(calls)) {
      return rows;
    }
    PlanNode.Compute kept = PlanNode.Compute.of(rows);
    List<OutputColumn> all = new ArrayList<>(kept.columns());
    List<Expression> expressions = new ArrayList<>(kept.expressions());
    Map<Expression, Expression> added = new LinkedHashMap<>();
    for (Expression call : calls) {
      if (!columns.containsKey(call)) {
        String name =
            Expressions.free(
                "random " + ColumnNames.of(call),
                taken -> all.stream().anyMatch(one -> one.name().equals(taken)));
        all.add(new OutputColumn(name, context.compiler(rows.types()).typeOf(call)));
        expressions.add(known(call));
        added.put(call, Expression.Identifier.of(name));
      }
    }
    columns.putAll(added);
    return new PlanNode.Compute(rows, all, expressions);
  }

  /** An expression that reads the columns instead of making the calls. */
  public Expression known(Expression expression) {
    return columns.isEmpty() ? expression : known(expression, false);
  }

  private Expression known(Expression part, boolean inLambda) {
    return columns.containsKey(part) && !(inLambda && Effects.variesByEvaluation(part))
        ? columns.get(part)
        : ExpressionRewriter.withScopedChildren(
            part, child -> known(child, childrenInLambda(part, inLambda)));
  }
}
