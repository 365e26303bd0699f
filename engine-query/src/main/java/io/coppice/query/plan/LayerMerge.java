package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Makes one SELECT of two, where the inner one only filters and computes columns. The rules for a
 * SELECT over a table then apply to it.
 */
record LayerMerge(Function<Map<String, DataType>, ExpressionCompiler> compilers) implements Rule {
  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Project
            || node instanceof PlanNode.Aggregate
            || node instanceof PlanNode.Compute)
        || !(((PlanNode.Unary) node).input() instanceof PlanNode.Subquery subquery
            && subquery.input() instanceof PlanNode.Project inner
            && onlyGivesRows(inner.input()))) {
      return node;
    }
    PlanNode rows = inner.input();
    return below(node.expressions(), inner)
        .flatMap(expressions -> over(node, rows, expressions))
        .orElse(node);
  }

  /** Whether a node is a FROM with its filters, or the end of a further SELECT. */
  private static boolean onlyGivesRows(PlanNode node) {
    return node instanceof PlanNode.Filter
            || node instanceof PlanNode.Compute
            || node instanceof PlanNode.ArrayJoin
        ? onlyGivesRows(((PlanNode.Unary) node).input())
        : node instanceof PlanNode.Read
            || node instanceof PlanNode.Join
            || node instanceof PlanNode.Subquery;
  }

  /** Expressions over the input of a projection; empty unless they give the same values there. */
  private Optional<List<Expression>> below(List<Expression> expressions, PlanNode.Project inner) {
    Substitution values =
        new Substitution(inner.columns(), inner.expressions(), inner.input().types());
    if (!inner.expressions().stream().allMatch(Effects::isRepeatable)
        || values.repeatsWork(expressions)) {
      return Optional.empty();
    }
    List<Expression> below =
        expressions.stream()
            .flatMap(one -> values.below(one, one instanceof Identifier).stream())
            .toList();
    // Equal calls of rand() have one value in a SELECT.
    return below.size() == expressions.size()
            && Set.copyOf(below).size() == Set.copyOf(expressions).size()
        ? Optional.of(below)
        : Optional.empty();
  }

  /** A node with other expressions over other rows; empty if a type would change. */
  private Optional<PlanNode> over(PlanNode node, PlanNode rows, List<Expression> expressions) {
    ExpressionCompiler before = compilers.apply(((PlanNode.Unary) node).input().types());
    ExpressionCompiler after = compilers.apply(rows.types());
    if (node instanceof PlanNode.Project project) {
      List<PlanNode.Project.Item> items = new ArrayList<>();
      for (PlanNode.Project.Item item : project.items()) {
        Expression expression = expressions.get(items.size());
        TypedExpression compiled = after.compile(expression);
        if (!compiled.declaredType().equals(item.compiled().declaredType())) {
          return Optional.empty();
        }
        items.add(new PlanNode.Project.Item(item.column(), expression, compiled));
      }
      return Optional.of(new PlanNode.Project(rows, items));
    }
    if (node instanceof PlanNode.Compute compute) {
      return types(compute.expressions(), before).equals(types(expressions, after))
          ? Optional.of(new PlanNode.Compute(rows, compute.columns(), expressions))
          : Optional.empty();
    }
    PlanNode.Aggregate groups = (PlanNode.Aggregate) node;
    int keyCount = groups.keys().size();
    PlanNode.Aggregate merged =
        new PlanNode.Aggregate(
            rows,
            expressions.subList(0, keyCount),
            expressions.stream().skip(keyCount).map(FunctionCall.class::cast).toList(),
            groups.columns(),
            groups.method());
    return types(operands(groups), before).equals(types(operands(merged), after))
        ? Optional.of(merged)
        : Optional.empty();
  }

  private static List<Expression> operands(PlanNode.Aggregate groups) {
    return Stream.concat(
            groups.keys().stream(),
            groups.calls().stream().flatMap(call -> call.arguments().stream()))
        .toList();
  }

  private static List<DataType> types(List<Expression> expressions, ExpressionCompiler compiler) {
    return expressions.stream().map(one -> compiler.compile(one).declaredType()).toList();
  }
}
