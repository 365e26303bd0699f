package io.coppice.query.insert;

import io.coppice.engine.view.VaryingResults;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Tells whether every run of a query gives its rows in the same order. Stateless. */
final class ResultOrder {
  /** The order of a table's rows changes with its merges, but not that of these functions. */
  private static final Set<String> ORDERED =
      Set.of(
          "numbers",
          "zeros",
          "generate_series",
          "generateseries",
          "values",
          "format",
          "input",
          "file",
          "url",
          "s3");

  private ResultOrder() {}

  /** False in doubt. */
  static boolean isFixed(Query.Body query) {
    return query instanceof Select select
        && (select.orderByAll()
            || (keepsOrder(select) && select.from().map(ResultOrder::isFixed).orElse(true)));
  }

  private static boolean isFixed(Select.Source source) {
    return source instanceof Select.Source.Subquery inner
        ? isFixed(inner.body())
        : source instanceof Select.Source.Function function
            && ORDERED.contains(function.call().name().toLowerCase(Locale.ROOT));
  }

  /** The table's columns whose values cannot show the order, because each run computes others. */
  static Set<String> computed(
      Query.Body query, List<OutputColumn> results, List<OutputColumn> table) {
    Set<String> varying = VaryingResults.ofResults(query);
    return IntStream.range(0, results.size())
        .filter(i -> varying.contains(results.get(i).name()))
        .mapToObj(i -> table.get(i).name())
        .collect(Collectors.toSet());
  }

  private static boolean keepsOrder(Select select) {
    return !select.distinct()
        && !select.groupByAll()
        && select.groupBy().isEmpty()
        && select.orderBy().isEmpty()
        && select.limitBy().isEmpty()
        && select.qualify().isEmpty()
        && select.joins().stream().noneMatch(Join.Table.class::isInstance)
        && select.with().stream()
            .noneMatch(
                one -> one instanceof Select.With.Value value && hasWindow(value.expression()))
        && select.items().stream().noneMatch(ResultOrder::hasWindow);
  }

  private static boolean hasWindow(Expression expression) {
    return expression instanceof Expression.Over
        || expression.children().stream().anyMatch(ResultOrder::hasWindow);
  }
}
