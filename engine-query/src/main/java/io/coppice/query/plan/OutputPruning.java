package io.coppice.query.plan;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.SortKey;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Takes the columns out of a subquery that the query around it does not use. The steps at the end
 * of a SELECT know columns by their numbers, which this class keeps right. Stateless.
 */
final class OutputPruning {
  private OutputPruning() {}

  /**
   * A plan that gives some of the columns of another.
   *
   * @param kept their former numbers, ascending
   */
  private record Pruned(PlanNode node, List<Integer> kept) {
    List<Integer> renumbered(List<Integer> columns) {
      return columns.stream().map(kept::indexOf).toList();
    }

    Pruned below(PlanNode above) {
      return new Pruned(above, kept);
    }
  }

  /** A subquery that gives at least the columns with some names. */
  static PlanNode of(PlanNode.Subquery subquery, Set<String> names) {
    List<String> all = subquery.columns().stream().map(OutputColumn::name).toList();
    SortedSet<Integer> wanted = new TreeSet<>();
    names.forEach(name -> wanted.add(all.indexOf(name)));
    return wanted.size() == all.size()
        ? subquery
        : new PlanNode.Subquery(pruned(subquery.input(), wanted).node, subquery.qualifiers());
  }

  private static Pruned pruned(PlanNode node, SortedSet<Integer> wanted) {
    if (node instanceof PlanNode.Project project) {
      List<Integer> kept = withEffects(wanted, project.expressions());
      return new Pruned(new PlanNode.Project(project.input(), among(project.items(), kept)), kept);
    }
    if (node instanceof PlanNode.Subquery subquery) {
      Pruned input = pruned(subquery.input(), wanted);
      return input.below(new PlanNode.Subquery(input.node, subquery.qualifiers()));
    }
    if (node instanceof PlanNode.Union union) {
      return union(union, wanted);
    }
    if (node instanceof PlanNode.Exchange exchange && exchange.dropsItems()) {
      List<Integer> some = withEffects(wanted, exchange.items());
      List<Integer> kept = some.isEmpty() ? List.of(0) : some;
      return new Pruned(exchange.giving(kept), kept);
    }
    if (node instanceof PlanNode.Trim trim) {
      Pruned input = pruned(trim.input(), wanted);
      List<Integer> kept = input.kept.stream().filter(one -> one < trim.columnCount()).toList();
      return new Pruned(new PlanNode.Trim(input.node, kept.size()), kept);
    }
    if (node instanceof PlanNode.Sort sort) {
      Pruned input =
          pruned(sort.input(), with(wanted, sort.keys().stream().map(SortKey::column).toList()));
      List<SortKey> keys =
          sort.keys().stream().map(key -> key.at(input.kept.indexOf(key.column()))).toList();
      return input.below(new PlanNode.Sort(input.node, keys, sort.limit()));
    }
    if (node instanceof PlanNode.Limit limit) {
      Pruned input = pruned(limit.input(), with(wanted, limit.ties().orElse(List.of())));
      return input.below(
          new PlanNode.Limit(
              input.node, limit.limit(), limit.offset(), limit.ties().map(input::renumbered)));
    }
    if (node instanceof PlanNode.LimitBy by) {
      Pruned input = pruned(by.input(), with(wanted, by.by()));
      return input.below(
          new PlanNode.LimitBy(input.node, input.renumbered(by.by()), by.limit(), by.offset()));
    }
    if (node instanceof PlanNode.Filter filter && node.types().size() == node.columns().size()) {
      List<String> names = node.columns().stream().map(OutputColumn::name).toList();
      Set<String> tested = Needed.columns(List.of(filter.condition()), node.types());
      Pruned input =
          pruned(filter.input(), with(wanted, tested.stream().map(names::indexOf).toList()));
      return input.below(filter.withInputs(old -> input.node));
    }
    return new Pruned(node, IntStream.range(0, node.columns().size()).boxed().toList());
  }

  /** Each operand must give the same columns, and one may need more for itself. */
  private static Pruned union(PlanNode.Union union, SortedSet<Integer> wanted) {
    List<Pruned> inputs = union.inputs().stream().map(input -> pruned(input, wanted)).toList();
    SortedSet<Integer> all = new TreeSet<>(wanted);
    inputs.forEach(input -> all.addAll(input.kept));
    if (inputs.stream().anyMatch(input -> input.kept.size() < all.size())) {
      return union(union, all);
    }
    List<Integer> kept = List.copyOf(all);
    return new Pruned(
        new PlanNode.Union(
            inputs.stream().map(Pruned::node).toList(), among(union.columns(), kept)),
        kept);
  }

  /** The wanted columns, and those whose computation must not be left out. */
  private static List<Integer> withEffects(SortedSet<Integer> wanted, List<Expression> values) {
    return IntStream.range(0, values.size())
        .filter(i -> wanted.contains(i) || Effects.hasSideEffect(values.get(i)))
        .boxed()
        .toList();
  }

  private static SortedSet<Integer> with(SortedSet<Integer> wanted, List<Integer> more) {
    SortedSet<Integer> all = new TreeSet<>(wanted);
    all.addAll(more);
    return all;
  }

  private static <T> List<T> among(List<T> all, List<Integer> places) {
    return places.stream().map(all::get).toList();
  }
}
