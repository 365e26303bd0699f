package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.PartitionTopRows;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/**
 * Lets a window keep only the first rows of each partition, where a filter such as {@code
 * row_number() OVER (…) <= 3} drops the others. The filter stays.
 */
record WindowTop() implements Rule {
  /** The functions whose value depends on no later row. */
  private static final Set<String> RANKINGS = Set.of("row_number", "rank", "denseRank");

  @Override
  public PlanNode apply(PlanNode node) {
    if (!(node instanceof PlanNode.Filter filter
            && filter.input() instanceof PlanNode.Window window)
        || window.calls().get(0).window().orderBy().isEmpty()
        || !window.calls().stream().map(WindowTop::name).allMatch(RANKINGS::contains)
        || Effects.dependsOnRowOrder(filter.condition())) {
      return node;
    }
    SafeCalls safe = new SafeCalls(window.types());
    // The rows beyond the bound get other numbers, which no condition that can fail may see.
    return Expressions.operands("and", filter.condition()).stream()
        .takeWhile(safe::cannotFail)
        .flatMap(condition -> top(window, condition).stream())
        .min(Comparator.comparingInt(PartitionTopRows.Top::count))
        .map(top -> filter.withInputs(old -> window.keeping(top)))
        .orElse(node);
  }

  private static String name(Expression.Over call) {
    return Functions.window(call.function().name()).map(FunctionDeclaration::name).orElse("");
  }

  private static Optional<PartitionTopRows.Top> top(PlanNode.Window window, Expression condition) {
    if (!(condition instanceof FunctionCall call) || call.arguments().size() != 2) {
      return Optional.empty();
    }
    int side = call.arguments().get(0) instanceof Literal ? 1 : 0;
    String strict = side == 0 ? "less" : "greater";
    if (!Set.of("equals", strict, strict + "OrEquals").contains(call.name())
        || !(call.arguments().get(side) instanceof Identifier column
            && call.arguments().get(1 - side) instanceof Literal.IntegerLiteral bound)
        || bound.value().bitLength() >= Integer.SIZE) {
      return Optional.empty();
    }
    int place = window.made().stream().map(OutputColumn::name).toList().indexOf(column.name());
    long count = bound.value().longValue() - (call.name().equals(strict) ? 1 : 0);
    return place < 0 || count < 1 || count > PartitionTopRows.Top.MAX_COUNT
        ? Optional.empty()
        : Optional.of(
            new PartitionTopRows.Top(
                (int) count, name(window.calls().get(place)).equals("denseRank")));
  }
}
