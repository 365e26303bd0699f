package io.coppice.query.unnest;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Guards;
import io.coppice.query.plan.JoinRewrite;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The domain of a subquery that uses the outer values only in equalities of one WHERE. Its own
 * columns then take the place of the values, and the outer rows are not needed to run it. It also
 * runs for values that no outer row has, so nothing behind the equalities may be able to fail.
 *
 * @param filter the WHERE
 * @param rows its rows with the columns of the domain
 * @param outer the expression of outer values that each column must equal
 */
record EqualColumns(
    PlanNode filter, PlanNode rows, List<OutputColumn> columns, List<Expression> outer)
    implements DomainPushdown.Domain {

  /**
   * Empty if the subquery needs the outer rows.
   *
   * @param name begins the names of the columns
   * @param isJoined whether a join with the outer rows stands in for a group without rows at the
   *     top
   */
  static Optional<EqualColumns> of(
      Nodes nodes, PlanNode plan, int subquery, String name, boolean isJoined) {
    if (plan.inputs().size() != 1) {
      return Optional.empty();
    }
    PlanNode input = plan.inputs().get(0);
    if (!DomainPushdown.uses(input, subquery)) {
      return plan instanceof PlanNode.Filter filter
          ? of(nodes, filter, subquery, name)
          : Optional.empty();
    }
    SafeCalls safe = new SafeCalls(input.types()).ignoringOverflow();
    boolean passes =
        !(plan instanceof PlanNode.Aggregate groups && groups.keys().isEmpty() && !isJoined)
            && Nodes.isRepeatable(plan)
            && !(plan instanceof PlanNode.GroupingSets)
            && !(plan instanceof PlanNode.ArrayJoin)
            && (!(plan instanceof PlanNode.Union) || Nodes.isProjection(plan))
            && plan.expressions().stream()
                .allMatch(one -> !DomainPushdown.uses(one, subquery) && cannotFail(one, safe));
    return passes ? of(nodes, input, subquery, name, false) : Optional.empty();
  }

  private static boolean cannotFail(Expression value, SafeCalls safe) {
    if (value instanceof Expression.Over
        || value instanceof FunctionCall call && AggregatePlan.aggregates(call)) {
      return value.children().stream().allMatch(one -> cannotFail(one, safe));
    }
    return !(value instanceof FunctionCall) || !Nodes.hasCall(value) && safe.cannotFail(value);
  }

  private static Optional<EqualColumns> of(
      Nodes nodes, PlanNode.Filter filter, int subquery, String name) {
    Map<String, DataType> types = filter.types();
    List<Expression> late = new ArrayList<>(JoinRewrite.conjuncts(filter.condition(), types));
    List<Expression> own =
        new Guards(types).take(late, one -> !DomainPushdown.uses(one, subquery), false);
    SafeCalls safe = new SafeCalls(types).ignoringOverflow();
    Map<String, Expression> keys = new LinkedHashMap<>();
    List<Expression> outer = new ArrayList<>();
    for (Expression condition : late) {
      if (!DomainPushdown.uses(condition, subquery)) {
        if (!cannotFail(condition, safe)) {
          return Optional.empty();
        }
        own.add(condition);
        continue;
      }
      if (!(condition instanceof FunctionCall call && call.name().equals("equals"))
          || call.arguments().size() != 2
          || !Effects.isRepeatable(call)
          || Nodes.hasCall(call)) {
        return Optional.empty();
      }
      int place = DomainPushdown.uses(call.arguments().get(0), subquery) ? 1 : 0;
      Expression key = call.arguments().get(place);
      Expression value = call.arguments().get(1 - place);
      DataType type = nodes.type(key, types).bare();
      if (DomainPushdown.uses(key, subquery)
          || !Needed.columns(List.of(value), types).isEmpty()
          || !groupsAsEquals(type, nodes.type(value, types).bare())
          || !cannotFail(key, safe)) {
        return Optional.empty();
      }
      // 0 and -0 are equal, but would be two groups.
      keys.put(
          name + " key " + (keys.size() + 1),
          type.isFloat() ? FunctionCall.of("plus", key, Literal.IntegerLiteral.of(0)) : key);
      outer.add(value);
    }
    Map<String, Expression> all = new LinkedHashMap<>(keys);
    all.putAll(Nodes.kept(filter));
    PlanNode rows = nodes.computed(Nodes.filter(filter.input(), own, filter.clause()), all);
    return Optional.of(
        new EqualColumns(filter, rows, rows.columns().subList(0, keys.size()), outer));
  }

  /** Values of other types may be equal and yet fall into several groups. */
  private static boolean groupsAsEquals(DataType inner, DataType outer) {
    return inner.equals(outer) && !inner.contains(one -> one.isFloat() || one.isSemiStructured())
        || inner.isFloat() && outer.isFloat()
        || inner.isIntegerOrBool() && outer.isIntegerOrBool();
  }

  @Override
  public List<OutputColumn> keys() {
    return columns;
  }

  @Override
  public Expression bound(Expression expression) {
    return expression;
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // it is one node of the plan
  public Optional<PlanNode> boundBy(PlanNode node) {
    return Optional.of(rows).filter(any -> node == filter);
  }
}
