package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Leaves out the ORDER BY of a subquery whose rows are aggregated in any order. */
record NeedlessSorts(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  private static final Pattern OF_ANY_ORDER =
      Pattern.compile("(?i)(count|sum|min|max|avg|uniqExact)(If)?");

  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Aggregate groups)) {
      return node;
    }
    return unsorted(groups.input())
        .filter(any -> ignoresOrder(groups))
        .map(input -> groups.withInputs(old -> input))
        .orElse(node);
  }

  /** The sums and extremes of floats depend on the order. So does the order of groups. */
  private boolean ignoresOrder(PlanNode.Aggregate groups) {
    ExpressionCompiler compiler = compilers.apply(groups.input().types());
    return groups.keys().isEmpty()
        && groups.calls().stream()
            .allMatch(
                call ->
                    OF_ANY_ORDER.matcher(call.name()).matches()
                        && !Effects.dependsOnRowOrder(call)
                        && call.arguments().stream()
                            .noneMatch(one -> compiler.typeOf(one).contains(DataType::isFloat)));
  }

  /** Empty if there is no sort to leave out. */
  private static Optional<PlanNode> unsorted(PlanNode node) {
    if (node instanceof PlanNode.Sort sort && sort.limit() == Long.MAX_VALUE) {
      return Optional.of(unsorted(sort.input()).orElse(sort.input()));
    }
    boolean passes =
        node instanceof PlanNode.Subquery
            || node instanceof PlanNode.Trim
            || node instanceof PlanNode.Project
            || node instanceof PlanNode.Filter;
    if (!passes || node.dependsOnRowOrder()) {
      return Optional.empty();
    }
    return unsorted(((PlanNode.Unary) node).input())
        .map(
            input ->
                node instanceof PlanNode.Trim trim && input instanceof PlanNode.Project project
                    ? new PlanNode.Project(
                        project.input(), project.items().subList(0, trim.columnCount()))
                    : node.withInputs(old -> input));
  }
}
