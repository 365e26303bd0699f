package io.coppice.query.unnest;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.clause.ResultTypes;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A scalar subquery as an expression over one group of all its rows. The outer row computes that
 * expression, so it also gets a value where it has no group, and fails only where it is asked.
 *
 * @param groups an aggregation without keys
 * @param value over the columns of {@link #result} and {@link #FOUND}, and the outer values
 */
record ScalarValue(PlanNode.Aggregate groups, Expression value, DataType type) {
  /** Whether the group has rows. */
  static final Identifier FOUND = Identifier.of("found\uD800");

  /** These count 0 for no rows. As the value of a subquery, other functions are NULL then. */
  private static final Pattern COUNTS = Pattern.compile("(?i)(count|uniq).*");

  /** The column of an aggregate function. */
  static Identifier result(int index) {
    return Identifier.of("result\uD800" + index);
  }

  static ScalarValue of(Nodes nodes, PlanNode query) {
    PlanNode node = query;
    while (keepsOneRow(node)) {
      node = node.inputs().get(0);
    }
    if (node instanceof PlanNode.Aggregate groups && groups.keys().isEmpty()) {
      boolean single = query.columns().size() == 1;
      Optional<List<Expression>> row = row(query, results(nodes, groups, single));
      if (row.isPresent()) {
        return of(nodes, groups, single ? sparingNull(row.get().get(0)) : tuple(query, row.get()));
      }
    }
    return ofOnlyRow(nodes, query);
  }

  /** A function that is NULL without a group is not computed then, where it might divide by 0. */
  private static Expression sparingNull(Expression value) {
    Expression inner = Expressions.withChildren(value, ScalarValue::sparingNull);
    return inner instanceof FunctionCall call
            && !Functions.has(call.name(), Trait.HANDLES_NULLS)
            && call.arguments().stream()
                .anyMatch(
                    one -> one.children().size() == 3 && one.equals(ifFound(one.children().get(1))))
        ? ifFound(inner)
        : inner;
  }

  private static Expression ifFound(Expression value) {
    return FunctionCall.of("if", FOUND, value, new Literal.NullLiteral());
  }

  private static boolean keepsOneRow(PlanNode node) {
    return Nodes.isProjection(node)
        || node instanceof PlanNode.Distinct
        || node instanceof PlanNode.Totals
        || node instanceof PlanNode.Limit limit && limit.limit() > 0 && limit.offset() == 0;
  }

  private static List<Expression> results(
      Nodes nodes, PlanNode.Aggregate groups, boolean nullIfNone) {
    List<Expression> results = new ArrayList<>();
    for (FunctionCall call : groups.calls()) {
      int index = results.size();
      results.add(
          nullIfNone
                  && !COUNTS.matcher(call.name()).matches()
                  && groups.columns().get(index).type().bare().canBecomeNullable()
              ? ifFound(result(index))
              : nodes.orOfNoRows(groups, index, result(index), FOUND));
    }
    return results;
  }

  /** The columns of a node above the aggregation, given those of the aggregation. */
  private static Optional<List<Expression>> row(PlanNode node, List<Expression> results) {
    if (node instanceof PlanNode.Aggregate) {
      return Optional.of(results);
    }
    PlanNode input = node.inputs().get(0);
    Optional<List<Expression>> below = row(input, results);
    if (below.isEmpty() || !(node instanceof PlanNode.Project)) {
      return below.map(all -> all.subList(0, node.columns().size()));
    }
    return Optional.of(
            node.expressions().stream()
                .flatMap(one -> Nodes.inlined(one, input, below.get()).stream())
                .toList())
        .filter(all -> all.size() == node.columns().size());
  }

  private static Expression tuple(PlanNode query, List<Expression> row) {
    return FunctionCall.of(
        "CAST",
        new FunctionCall("tuple", List.of(), row, false),
        new Literal.StringLiteral(ResultTypes.tupleOf(query.columns()).text()));
  }

  /** Any row of a query, and a check of their number. */
  private static ScalarValue ofOnlyRow(Nodes nodes, PlanNode query) {
    PlanNode rows = Nodes.byPlace(withoutGaps(query));
    List<Expression> row = Nodes.names(rows.columns());
    List<FunctionCall> calls =
        List.of(
            FunctionCall.of("any", row.size() == 1 ? row.get(0) : tuple(query, row)),
            FunctionCall.of("count"));
    AggregatePlan typed = new AggregatePlan(nodes.context(), rows.types(), List.of());
    calls.forEach(typed::rewrite);
    List<OutputColumn> columns = new ArrayList<>();
    typed.types().forEach((name, type) -> columns.add(new OutputColumn(name, type)));
    PlanNode.Aggregate groups =
        new PlanNode.Aggregate(rows, List.of(), calls, columns, PlanNode.Aggregate.Method.ROWS);
    Expression value =
        row.size() == 1 && columns.get(0).type().bare().canBecomeNullable()
            ? ifFound(result(0))
            : result(0);
    if (row.size() > 1) {
      value = checked(value, "less", "gives no row, and a tuple cannot be NULL");
    }
    return of(
        nodes,
        groups,
        checked(value, "greater", "gives more than one row where a value is expected"));
  }

  /** WITH FILL without bounds adds rows only between two others, which are too many anyway. */
  private static PlanNode withoutGaps(PlanNode query) {
    if (query instanceof PlanNode.Fill fill
        && fill.spec().axes().stream()
            .allMatch(
                axis -> axis.from() == null && axis.to() == null && axis.staleness() == null)) {
      return fill.input();
    }
    return query instanceof PlanNode.Trim ? query.withInputs(ScalarValue::withoutGaps) : query;
  }

  private static Expression checked(Expression value, String comparison, String fault) {
    Expression check =
        FunctionCall.of(
            "throwIf",
            FunctionCall.of(comparison, result(1), Nodes.ONE),
            new Literal.StringLiteral("a correlated subquery " + fault));
    return FunctionCall.of("if", check, value, value);
  }

  private static ScalarValue of(Nodes nodes, PlanNode.Aggregate groups, Expression value) {
    Map<String, DataType> types = new HashMap<>(Map.of(FOUND.name(), PlainType.UINT8));
    for (int i = 0; i < groups.calls().size(); i++) {
      types.put(result(i).name(), groups.columns().get(i).type());
    }
    Expression result =
        nodes.type(value, types).bare().canBecomeNullable()
            ? FunctionCall.of("toNullable", value)
            : value;
    return new ScalarValue(groups, result, nodes.type(result, types));
  }
}
