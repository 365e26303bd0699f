package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Join;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.SortKey;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The steps that EXPLAIN prints for joins, unions, subtotals and windows. Stateless. */
final class JoinExplanation {
  private JoinExplanation() {}

  /**
   * @param sides the one that probes, then the one that is held in memory
   */
  static PlanStep join(
      PlanNode.Join join,
      JoinCondition condition,
      Function<Expression, String> text,
      List<PlanStep> sides) {
    String kind =
        join.kind() == Join.Kind.INNER && join.conditions().isEmpty()
            ? "cross"
            : join.kind().name();
    List<String> details = new ArrayList<>();
    details.add(
        "Type: "
            + kind.toLowerCase(Locale.ROOT)
            + " | Strictness: "
            + join.strictness().name().toLowerCase(Locale.ROOT)
            + " | Algorithm: "
            + (condition.keys().isEmpty() ? "NestedLoop" : "HashJoin"));
    if (!condition.keys().isEmpty()) {
      details.add(
          Stream.concat(condition.keys().stream(), condition.closest().stream())
              .map(key -> text.apply(key.expression()))
              .collect(Collectors.joining(" AND ", "Join conditions: ", "")));
    }
    condition.rest().ifPresent(rest -> details.add("Residual filter: " + text.apply(rest)));
    details.add(
        "Output: "
            + join.columns().stream().map(OutputColumn::name).collect(Collectors.joining(", ")));
    return new PlanStep("Join (JOIN FillRightFirst)", details, sides);
  }

  static PlanStep semiJoin(
      PlanNode.SemiJoin join, Function<Expression, String> text, PlanStep input) {
    return PlanStep.over(input, "SemiJoin (Set on disk)", "Condition: " + text.apply(join.test()));
  }

  static PlanStep arrays(
      PlanNode.ArrayJoin arrays, Function<Expression, String> text, PlanStep input) {
    String words = arrays.left() ? "LEFT ARRAY JOIN" : "ARRAY JOIN";
    return PlanStep.over(
        input, "ArrayJoin (ARRAY JOIN)", words + " " + list(arrays.expressions(), text));
  }

  static PlanStep subtotals(
      PlanNode.GroupingSets sets, Function<Expression, String> text, PlanStep groups) {
    return switch (sets.kind()) {
      case ROLLUP -> PlanStep.over(groups, "Rollup");
      case CUBE -> PlanStep.over(groups, "Cube");
      case GROUPING_SETS ->
          PlanStep.over(
              groups,
              "GroupingSets",
              sets.sets().stream()
                  .map(
                      set ->
                          "("
                              + list(set.stream().map(sets.expressions()::get).toList(), text)
                              + ")")
                  .collect(Collectors.joining(", ", "Sets: ", "")));
    };
  }

  static PlanStep window(PlanNode.Window node, Function<Expression, String> text, PlanStep input) {
    Window first = node.calls().get(0).window();
    String window =
        new Window(Optional.empty(), first.partitionBy(), first.orderBy(), Optional.empty())
            .definition(text);
    List<String> keys = keys(node, text);
    List<String> details = new ArrayList<>(sortDescription(keys, node.sortedKeys()));
    node.top().ifPresent(top -> details.add("Top rows of each partition: " + top.count()));
    PlanStep sorted =
        keys.size() == node.sortedKeys()
            ? input
            : new PlanStep(
                "Sorting (Sorting for window '" + window + "')", details, List.of(input));
    return PlanStep.over(
        sorted,
        "Window (Window step for window '" + window + "')",
        "Window: (" + window + ")",
        "Functions: " + list(node.expressions(), text));
  }

  /** The keys by which a window sorts, with their directions. */
  static List<String> keys(PlanNode.Window node, Function<Expression, String> text) {
    Window window = node.calls().get(0).window();
    return Stream.concat(
            window.partitionBy().stream().map(key -> text.apply(key) + " ASC"),
            window.orderBy().stream()
                .map(by -> text.apply(by.expression()) + (by.descending() ? " DESC" : " ASC")))
        .toList();
  }

  /** The lines of a sort whose input is sorted by so many of its keys. */
  static List<String> sortDescription(List<String> keys, int sortedKeys) {
    return sortedKeys == 0
        ? List.of("Sort description: " + String.join(", ", keys))
        : List.of(
            "Prefix sort description: " + String.join(", ", keys.subList(0, sortedKeys)),
            "Result sort description: " + String.join(", ", keys));
  }

  /** Keys that are columns of a node, with their directions. */
  static List<String> keys(List<SortKey> keys, PlanNode node) {
    return keys.stream()
        .map(key -> node.columns().get(key.column()).name() + (key.descending() ? " DESC" : " ASC"))
        .toList();
  }

  static PlanStep union(PlanNode.Union union, List<PlanStep> operands) {
    return new PlanStep("Union", merging(union.order(), union), operands);
  }

  /** The line of a node that merges its inputs by an order; none if that is empty. */
  static List<String> merging(List<SortKey> order, PlanNode node) {
    return order.isEmpty()
        ? List.of()
        : List.of("Merge sorted streams: " + String.join(", ", keys(order, node)));
  }

  private static String list(List<Expression> expressions, Function<Expression, String> text) {
    return expressions.stream().map(text).collect(Collectors.joining(", "));
  }
}
