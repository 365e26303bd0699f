package io.coppice.query.clause;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Relation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The columns of a subquery that are constants. As in ClickHouse, the query around it may use them
 * where a function needs a constant, unless a join, an aggregation or a view lies between.
 *
 * @param values the expression of each such column; it names no column
 */
public record ConstantColumns(Map<String, Expression> values) {
  /** Each layer can double an expression, so a larger one counts as no constant. */
  private static final int MAX_PARTS = 10_000;

  private static final ConstantColumns NONE = new ConstantColumns(Map.of());

  /** Those of a relation; none unless it is a subquery. */
  public static ConstantColumns of(Relation relation) {
    return relation instanceof PlanNode.Subquery subquery ? ofNode(subquery) : NONE;
  }

  private static ConstantColumns ofNode(PlanNode node) {
    if (node instanceof PlanNode.Project project) {
      return ofItems(project);
    }
    if (node instanceof PlanNode.Union union) {
      return ofOperands(union);
    }
    if (node instanceof PlanNode.Extension extension) {
      Map<String, Expression> kept = new HashMap<>(ofNode(extension.input()).values);
      extension.made().forEach(column -> kept.remove(column.name()));
      return new ConstantColumns(kept);
    }
    return node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Filter
            || node instanceof PlanNode.Distinct
            || node instanceof PlanNode.Sort
            || node instanceof PlanNode.LimitBy
            || node instanceof PlanNode.Limit
            || node instanceof PlanNode.Trim
        ? ofNode(node.inputs().get(0))
        : NONE;
  }

  private static ConstantColumns ofItems(PlanNode.Project project) {
    ConstantColumns input = ofNode(project.input());
    Map<String, Expression> values = new HashMap<>();
    Set<String> seen = new HashSet<>();
    for (PlanNode.Project.Item item : project.items()) {
      if (seen.add(item.column().name())
          && input.values.keySet().containsAll(item.compiled().columns())
          && Effects.isRepeatable(item.expression())
          && !Expressions.any(item.expression(), ConstantColumns::materializes)) {
        Expression value = input.writtenOut(item.expression());
        if (size(value) <= MAX_PARTS) {
          values.put(item.column().name(), value);
        }
      }
    }
    return new ConstantColumns(values);
  }

  private static boolean materializes(Expression part) {
    return part instanceof FunctionCall call && call.name().equals("materialize");
  }

  private static int size(Expression expression) {
    return 1 + expression.children().stream().mapToInt(ConstantColumns::size).sum();
  }

  /** A column of a union is a constant if each operand has the same one in its position. */
  private static ConstantColumns ofOperands(PlanNode.Union union) {
    List<List<Optional<Expression>>> operands =
        union.inputs().stream().map(ConstantColumns::byPosition).toList();
    Map<String, Expression> values = new HashMap<>();
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < union.columns().size(); i++) {
      int position = i;
      String name = union.columns().get(i).name();
      List<Optional<Expression>> different =
          operands.stream().map(operand -> operand.get(position)).distinct().toList();
      if (seen.add(name) && different.size() == 1) {
        different.get(0).ifPresent(value -> values.put(name, value));
      }
    }
    return new ConstantColumns(values);
  }

  private static List<Optional<Expression>> byPosition(PlanNode node) {
    Map<String, Expression> values = new HashMap<>(ofNode(node).values);
    List<Optional<Expression>> all = new ArrayList<>();
    // Only the first column of a name has that value.
    node.columns().forEach(column -> all.add(Optional.ofNullable(values.remove(column.name()))));
    return all;
  }

  /** Whether a resolved expression names one of these columns. */
  public boolean occurIn(Expression expression) {
    return !values.isEmpty() && Expressions.any(expression, part -> valueOf(part).isPresent());
  }

  /** A resolved expression with the constants in place of their columns. */
  public Expression writtenOut(Expression expression) {
    return Expressions.replace(expression, this::valueOf);
  }

  private Optional<Expression> valueOf(Expression part) {
    return Optional.ofNullable(part instanceof Identifier name ? values.get(name.name()) : null);
  }
}
