package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Turns the calls of {@code arrayJoin} in expressions into steps of a plan. Equal calls are one
 * step, and different ones multiply the rows.
 */
public final class ArrayExpansions {
  private final Context context;
  private final Map<Expression, Expression> columns = new HashMap<>();
  private PlanNode plan;

  public ArrayExpansions(Context context, PlanNode plan) {
    this.context = context;
    this.plan = plan;
  }

  public static boolean in(Expression expression) {
    return Expressions.any(expression, Expressions::joinsArray);
  }

  /** The plan with the steps so far. */
  public PlanNode plan() {
    return plan;
  }

  /** Adds another step, which keeps the columns of these. */
  public void then(UnaryOperator<PlanNode> step) {
    plan = step.apply(plan);
  }

  /** An expression whose calls are columns of the plan by now. */
  public Expression lift(Expression expression) {
    return in(expression) ? rewritten(expression, true) : expression;
  }

  /**
   * Lifts only the calls within the parts that pass a test, and the calls that were lifted before.
   */
  public Expression liftWithin(Expression expression, Predicate<Expression> test) {
    return in(expression)
        ? Expressions.replace(
            expression, part -> test.test(part) ? Optional.of(lift(part)) : Optional.empty())
        : expression;
  }

  /** An expression in which only the calls that were lifted before are columns. */
  public Expression known(Expression expression) {
    return columns.isEmpty() ? expression : rewritten(expression, false);
  }

  private Expression rewritten(Expression expression, boolean adding) {
    Expression inner = Expressions.withChildren(expression, child -> rewritten(child, adding));
    if (!Expressions.joinsArray(inner)) {
      return inner;
    }
    if (adding && !columns.containsKey(inner)) {
      columns.put(inner, add((FunctionCall) inner));
    }
    return columns.getOrDefault(inner, inner);
  }

  private Expression add(FunctionCall call) {
    if (call.arguments().size() != 1) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "arrayJoin takes one array, not %d arguments",
          call.arguments().size());
    }
    Map<String, DataType> types = plan.types();
    DataType type =
        element(
            context.compiler(types).compile(call.arguments().get(0)),
            ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT);
    String name = Expressions.free(ColumnNames.of(call), types::containsKey);
    plan =
        new PlanNode.ArrayJoin(
            plan,
            PlanNode.Compute.of(plan).columns(),
            List.of(new OutputColumn(name, type)),
            call.arguments(),
            false);
    return Identifier.of(name);
  }

  /** The type of the elements of an array, or of the entries of a map. */
  public static DataType element(TypedExpression array, ErrorCode otherwise) {
    DataType type = array.declaredType().storage();
    if (type instanceof DataType.MapType map) {
      return map.entry();
    }
    if (type instanceof DataType.ArrayType list) {
      return list.element();
    }
    throw EngineException.of(
        otherwise, "%s has type %s; ARRAY JOIN needs an Array or a Map", array.text(), type.text());
  }
}
