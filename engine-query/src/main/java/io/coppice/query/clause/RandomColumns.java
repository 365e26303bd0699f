package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Computes a random value once for each row, where a condition and another clause both use it.
 * Equal calls have one value in a SELECT, as in ClickHouse. Used for one set of rows.
 */
public final class RandomColumns {
  /** What stands for each call: its column, or a choice between that and a new value. */
  private final Map<Expression, Expression> columns = new LinkedHashMap<>();

  /**
   * The calls in some expressions that give a random value, inner ones first. Those in a lambda
   * have one for each element.
   */
  public static Set<Expression> calls(List<Expression> expressions) {
    Set<Expression> calls = new LinkedHashSet<>();
    expressions.forEach(one -> collect(one, false, calls));
    return calls;
  }

  private static void collect(Expression part, boolean inLambda, Set<Expression> calls) {
    part.children().forEach(child -> collect(child, childrenInLambda(part, inLambda), calls));
    if (!inLambda && draws(part) && !Expressions.any(part, RandomColumns::isOwnStep)) {
      calls.add(part);
    }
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
    PlanNode.Compute result = PlanNode.Compute.of(rows);
    Map<Expression, Expression> added = new LinkedHashMap<>();
    for (Expression call : calls) {
      if (!hasColumn(call)) {
        result = with(result, call, known(call), context.compiler(rows.types()).typeOf(call));
        added.put(call, lastColumn(result));
      }
    }
    columns.putAll(added);
    return added.isEmpty() ? rows : result;
  }

  /** The same, but a call that can fail is made only for the rows in which its users need it. */
  public PlanNode add(
      Context context, PlanNode rows, Set<Expression> calls, List<Expression> users) {
    PlanNode result = rows;
    for (Expression call : calls) {
      Optional<Expression> needed =
          hasColumn(call) || call.children().stream().allMatch(Literal.class::isInstance)
              ? Optional.empty()
              : NeededRows.of(call, users);
      result =
          needed.isEmpty()
              ? add(context, result, Set.of(call))
              : addWhere(context, result, call, needed.get());
    }
    return result;
  }

  private boolean hasColumn(Expression call) {
    return columns.get(call) instanceof Expression.Identifier;
  }

  private PlanNode addWhere(Context context, PlanNode rows, Expression call, Expression needed) {
    // The condition's own random values must be those that the call's users will see.
    PlanNode drawn = add(context, rows, calls(List.of(needed)), List.of(needed));
    PlanNode flagged = with(PlanNode.Compute.of(drawn), call, known(needed), PlainType.UINT8);
    Expression flag = lastColumn(flagged);
    DataType type = context.compiler(rows.types()).typeOf(call);
    Expression otherwise =
        FunctionCall.of("defaultValueOfTypeName", new Literal.StringLiteral(type.text()));
    PlanNode result =
        with(
            PlanNode.Compute.of(flagged),
            call,
            FunctionCall.of("if", flag, known(call), otherwise),
            type);
    columns.put(call, FunctionCall.of("if", flag, lastColumn(result), known(call)));
    return result;
  }

  /** The left side of a RIGHT or FULL join. Rows without a match will draw values of their own. */
  public PlanNode beforeOuterJoin(Context context, PlanNode rows) {
    if (columns.isEmpty()) {
      return rows;
    }
    Expression one = FunctionCall.of("materialize", Literal.IntegerLiteral.of(1));
    PlanNode flagged = with(PlanNode.Compute.of(rows), one, one, PlainType.UINT8);
    ExpressionCompiler compiler = context.compiler(rows.types());
    columns.replaceAll(
        (call, value) ->
            FunctionCall.of(
                "if",
                lastColumn(flagged),
                compiler.typeOf(call).nullable() ? value : FunctionCall.of("assumeNotNull", value),
                call));
    return flagged;
  }

  private static PlanNode.Compute with(
      PlanNode.Compute step, Expression call, Expression value, DataType type) {
    List<OutputColumn> all = new ArrayList<>(step.columns());
    List<Expression> expressions = new ArrayList<>(step.expressions());
    all.add(
        new OutputColumn(
            Expressions.free("random " + ColumnNames.of(call), step.types()::containsKey), type));
    expressions.add(value);
    return new PlanNode.Compute(step.input(), all, expressions);
  }

  private static Expression lastColumn(PlanNode rows) {
    return Expression.Identifier.of(rows.columns().get(rows.columns().size() - 1).name());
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
