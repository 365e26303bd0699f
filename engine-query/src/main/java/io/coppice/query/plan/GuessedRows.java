package io.coppice.query.plan;

/**
 * Guesses how many rows a node gives, for joins whose order of rows matters. These figures decide
 * which rows an insert leaves in a Replacing table, so they must stay the same in every release.
 * NaN stands for unknown. Stateless.
 */
final class GuessedRows {
  private static final double ROWS_OF_GROUP = 10;

  private GuessedRows() {}

  static double of(PlanNode node) {
    return rows(node, true);
  }

  /** The same as if there were no filters. */
  static double unfiltered(PlanNode node) {
    return rows(node, false);
  }

  private static double rows(PlanNode node, boolean filtering) {
    if (node instanceof PlanNode.Read read) {
      return read.source().estimatedRows().stream().asDoubleStream().findFirst().orElse(Double.NaN);
    }
    if (node instanceof PlanNode.Union union) {
      return union.inputs().stream().mapToDouble(input -> rows(input, filtering)).sum();
    }
    if (node instanceof PlanNode.Join join) {
      double left = rows(join.left(), filtering);
      double right = rows(join.right(), filtering);
      if (join.conditions().isEmpty()) {
        return left * right;
      }
      return switch (join.kind()) {
        case RIGHT -> right;
        case FULL -> left + right;
        default -> left;
      };
    }
    if (!(node instanceof PlanNode.Unary unary)) {
      return Double.NaN;
    }
    double input = rows(unary.input(), filtering);
    if (node instanceof PlanNode.Aggregate groups) {
      return groups.keys().isEmpty() ? 1 : input / ROWS_OF_GROUP;
    }
    if (node instanceof PlanNode.Limit limit && limit.limit() < Long.MAX_VALUE) {
      return input < limit.limit() ? input : (double) limit.limit();
    }
    return filtering && node instanceof PlanNode.Filter filter
        ? input * GuessedShares.of(filter.condition())
        : input;
  }
}
