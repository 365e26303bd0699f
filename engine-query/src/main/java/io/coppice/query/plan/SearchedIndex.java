package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.parts.search.TextIndex;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Follows a searched expression down a plan, to the text index that has its values. Stateless. */
public final class SearchedIndex {
  private SearchedIndex() {}

  /** The index on an expression over the columns of a node. */
  public static Optional<TextIndex> of(PlanNode node, Expression subject) {
    Set<String> names = Needed.columns(List.of(subject), node.types());
    if (names.isEmpty()) {
      return Optional.empty();
    }
    if (node instanceof PlanNode.Read read) {
      return read.source().textIndex(subject);
    }
    if (node instanceof PlanNode.Opaque opaque) {
      return opaque.source().textIndex(subject);
    }
    if (node instanceof PlanNode.Exchange exchange) {
      List<Expression> items = exchange.select().items().stream().map(Expression::bare).toList();
      return below(subject, names, exchange.columns(), items).flatMap(exchange.shards()::textIndex);
    }
    if (node instanceof PlanNode.Union union) {
      return TextIndex.shared(
          union.inputs().stream().map(input -> ofOperand(union, input, subject, names)).toList());
    }
    if (node instanceof PlanNode.Join join) {
      return of(join.left(), join.right(), subject);
    }
    PlanNode.Unary unary = (PlanNode.Unary) node;
    return ofInput(unary, subject, names).flatMap(inner -> of(unary.input(), inner));
  }

  /** The index on an expression over the columns of one side of a join. */
  public static Optional<TextIndex> of(PlanNode left, PlanNode right, Expression subject) {
    if (Needed.columns(List.of(subject), left.types()).isEmpty()) {
      return of(right, subject);
    }
    return Needed.columns(List.of(subject), right.types()).isEmpty()
        ? of(left, subject)
        : Optional.empty();
  }

  private static Optional<Expression> ofInput(
      PlanNode.Unary node, Expression subject, Set<String> names) {
    if (node instanceof PlanNode.Project project) {
      return below(subject, names, project.columns(), project.expressions());
    }
    if (node instanceof PlanNode.Compute compute) {
      return below(subject, names, compute.columns(), compute.expressions());
    }
    if (node instanceof PlanNode.Aggregate groups) {
      return below(subject, names, groups.columns(), groups.keys());
    }
    if (node instanceof PlanNode.Extension extension) {
      List<Expression> values = new ArrayList<>(identifiers(extension.kept()));
      if (node instanceof PlanNode.GroupingSets) {
        values.addAll(extension.expressions());
      }
      return below(subject, names, extension.columns(), values);
    }
    return Optional.of(subject);
  }

  private static Optional<TextIndex> ofOperand(
      PlanNode.Union union, PlanNode input, Expression subject, Set<String> names) {
    return input.types().size() < input.columns().size()
        ? Optional.empty() // a name would be ambiguous
        : below(subject, names, union.columns(), identifiers(input.columns()))
            .flatMap(inner -> of(input, inner));
  }

  private static List<Expression> identifiers(List<OutputColumn> columns) {
    return columns.stream().<Expression>map(column -> Identifier.of(column.name())).toList();
  }

  /** An expression in which the first columns have these values; empty if it names another. */
  private static Optional<Expression> below(
      Expression subject, Set<String> names, List<OutputColumn> columns, List<Expression> values) {
    Map<String, Expression> byName = new HashMap<>();
    Map<String, Identifier> renamed = new HashMap<>();
    for (int i = values.size() - 1; i >= 0; i--) {
      byName.put(columns.get(i).name(), values.get(i));
    }
    if (!byName.keySet().containsAll(names)) {
      return Optional.empty();
    }
    for (String name : names) {
      if (byName.get(name) instanceof Identifier column) {
        renamed.put(name, column);
      }
    }
    return Optional.of(
        renamed.size() == names.size()
            ? Expressions.renamed(subject, renamed)
            : Expressions.replace(
                subject,
                part ->
                    part instanceof Identifier name
                        ? Optional.ofNullable(byName.get(name.name()))
                        : Optional.empty()));
  }
}
