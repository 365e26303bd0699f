package io.coppice.query.clause;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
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
import java.util.Optional;
import java.util.Set;

/**
 * Computes a random value once for each row, where a condition and another clause both use it.
 * Equal calls have one value in a SELECT, as in ClickHouse. Used for one set of rows.
 */
public final class RandomColumns {
  private final Map<Expression, Expression> columns = new LinkedHashMap<>();

  /**
   * The calls in some expressions that give a random value. Those in a lambda have one for each
   * element.
   */
  public static Set<Expression> calls(List<Expression> expressions) {
    Set<Expression> calls = new LinkedHashSet<>();
    expressions.forEach(one -> collect(one, calls));
    return calls;
  }

  private static void collect(Expression expression, Set<Expression> calls) {
    if (expression instanceof FunctionCall call
        && isRandom(call.name())
        && !Expressions.any(
            call, part -> part instanceof Expression.Over || ArrayExpansions.in(part))
        && !AggregatePlan.in(call)) {
      calls.add(call);
    } else if (!(expression instanceof Expression.Lambda)) {
      expression.children().forEach(child -> collect(child, calls));
    }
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
    for (Expression call : calls) {
      if (!columns.containsKey(call)) {
        String name =
            Expressions.free(
                "random " + ColumnNames.of(call),
                taken -> all.stream().anyMatch(one -> one.name().equals(taken)));
        all.add(new OutputColumn(name, context.compiler(rows.types()).typeOf(call)));
        expressions.add(call);
        columns.put(call, Expression.Identifier.of(name));
      }
    }
    return new PlanNode.Compute(rows, all, expressions);
  }

  /** An expression that reads the columns instead of making the calls. */
  public Expression known(Expression expression) {
    return columns.isEmpty()
        ? expression
        : Expressions.replace(expression, part -> Optional.ofNullable(columns.get(part)));
  }
}
