package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import io.coppice.query.exec.SortKey;
import io.coppice.query.explain.ExplainOptions;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.explain.PlanTexts;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.plan.Source;
import io.coppice.query.source.FinalSource;
import io.coppice.query.source.ProjectionSource;
import io.coppice.query.source.TableSource;
import io.coppice.query.system.Secrets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Describes a plan for EXPLAIN ANALYZE and PIPELINE. Unlike {@link SelectExplanation} it gives
 * exactly one step for each node that has an operator, and consults no index.
 */
public final class OperatorSteps {
  private final Context context;
  private final Function<Expression, Optional<String>> setNames;

  /**
   * @param setNames names the sets that subqueries gave
   */
  public OperatorSteps(Context context, Function<Expression, Optional<String>> setNames) {
    this.context = context;
    this.setNames = setNames;
  }

  /** The node whose operator gives the rows of a node. A subquery in FROM has none of its own. */
  static PlanNode operator(PlanNode node) {
    return node instanceof PlanNode.Subquery subquery ? operator(subquery.input()) : node;
  }

  /** The text of a plan that is not run. */
  public List<String> lines(PlanNode plan, ExplainOptions options) {
    return options.lines(shown(plan, of(plan), options), Secrets::maskDefinition);
  }

  private static PlanStep shown(PlanNode given, PlanStep step, ExplainOptions options) {
    PlanNode node = operator(given);
    List<PlanStep> inputs = new ArrayList<>();
    for (PlanStep child : step.children()) {
      inputs.add(shown(node.inputs().get(inputs.size()), child, options));
    }
    return options.shown(new PlanStep(step.title(), step.details(), inputs), node.columns());
  }

  /** The step of a node, with a child for each input. */
  PlanStep of(PlanNode given) {
    PlanNode node = operator(given);
    List<PlanStep> inputs = node.inputs().stream().map(this::of).toList();
    Map<String, DataType> types = new LinkedHashMap<>();
    node.inputs().forEach(input -> types.putAll(input.types()));
    if (node instanceof PlanNode.Read read) {
      types.putAll(read.source().types());
    }
    PlanTexts texts =
        new PlanTexts(context.compiler(types), context.surroundings().zone().getId(), setNames);
    if (node instanceof PlanNode.Read read) {
      return read(read, texts);
    }
    if (node instanceof PlanNode.Exchange exchange) {
      List<String> details = SelectExplanation.remote(exchange);
      // The query of the shards has the user's row policies in it.
      return PlanStep.leaf(
          "ReadFromRemote", context.access().readsAll() ? details : details.subList(0, 1));
    }
    if (node instanceof PlanNode.Opaque) {
      return PlanStep.leaf("ReadFromRows", List.of());
    }
    if (node instanceof PlanNode.Join join) {
      return JoinExplanation.join(
          join, JoinCondition.of(join, context::compiler), texts::of, inputs);
    }
    return node instanceof PlanNode.Union union
        ? JoinExplanation.union(union, inputs)
        : over((PlanNode.Unary) node, inputs.get(0), texts);
  }

  private static PlanStep over(PlanNode.Unary node, PlanStep input, PlanTexts texts) {
    String expressions = texts.list(node.expressions());
    if (node instanceof PlanNode.Filter filter) {
      return PlanStep.over(
          input, "Filter (" + filter.clause() + ")", "Filter column: " + expressions);
    }
    if (node instanceof PlanNode.Aggregate groups) {
      List<String> details = new ArrayList<>();
      details.add("Keys: " + texts.list(groups.keys()));
      details.add("Aggregates: " + texts.list(List.copyOf(groups.calls())));
      if (groups.method() != PlanNode.Aggregate.Method.ROWS) {
        details.add("Answered from the metadata of parts");
      }
      details.removeIf(line -> line.endsWith(": "));
      return new PlanStep("Aggregating", details, List.of(input));
    }
    if (node instanceof PlanNode.Project || node instanceof PlanNode.Compute) {
      String purpose = node instanceof PlanNode.Project ? "Projection" : "Change column names";
      return PlanStep.over(input, "Expression (" + purpose + ")", "Output: " + expressions);
    }
    if (node instanceof PlanNode.Trim) {
      return PlanStep.over(input, "Expression (Project names)");
    }
    if (node instanceof PlanNode.Sort sort) {
      List<String> details =
          new ArrayList<>(
              JoinExplanation.sortDescription(
                  JoinExplanation.keys(sort.keys(), node), sort.sortedKeys()));
      addLimit(sort.limit(), details);
      return new PlanStep("Sorting", details, List.of(input));
    }
    if (node instanceof PlanNode.Limit limit) {
      List<String> details = new ArrayList<>();
      addLimit(limit.limit(), details);
      details.add("Offset " + limit.offset());
      limit.ties().ifPresent(any -> details.add("WITH TIES"));
      return new PlanStep("Limit", details, List.of(input));
    }
    if (node instanceof PlanNode.LimitBy by) {
      return PlanStep.over(
          input,
          "LimitBy",
          "Columns: " + by.by().stream().map(i -> name(node, i)).collect(Collectors.joining(", ")),
          "Length " + by.limit(),
          "Offset " + by.offset());
    }
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return JoinExplanation.arrays(arrays, texts::of, input);
    }
    if (node instanceof PlanNode.SemiJoin join) {
      return JoinExplanation.semiJoin(join, texts::of, input);
    }
    if (node instanceof PlanNode.GroupingSets sets) {
      return JoinExplanation.subtotals(sets, texts::of, input);
    }
    if (node instanceof PlanNode.Window window && window.sortedKeys() > 0) {
      List<String> details = new ArrayList<>(List.of("Functions: " + expressions));
      details.addAll(
          JoinExplanation.sortDescription(
              JoinExplanation.keys(window, texts::of), window.sortedKeys()));
      return new PlanStep("Window", details, List.of(input));
    }
    if (node instanceof PlanNode.Fill) {
      return PlanStep.over(input, "Filling");
    }
    if (node instanceof PlanNode.Totals) {
      return PlanStep.over(input, "TotalsHaving");
    }
    return new PlanStep(
        node.getClass().getSimpleName(),
        expressions.isEmpty() ? List.of() : List.of("Functions: " + expressions),
        List.of(input));
  }

  private static String name(PlanNode node, int column) {
    return node.columns().get(column).name();
  }

  private static String order(List<SortKey> keys, Function<Integer, String> names) {
    return keys.stream()
        .map(key -> names.apply(key.column()) + (key.descending() ? " DESC" : " ASC"))
        .collect(Collectors.joining(", "));
  }

  private static void addLimit(long limit, List<String> details) {
    if (limit < Long.MAX_VALUE) {
      details.add("Limit " + limit);
    }
  }

  private static PlanStep read(PlanNode.Read read, PlanTexts texts) {
    List<String> details = new ArrayList<>();
    Source source = read.source();
    if (source instanceof FinalSource merged) {
      details.add("FINAL: 1");
      merged.before().ifPresent(one -> details.add("Prewhere filter column: " + texts.of(one)));
      source = merged.plain();
    }
    if (read.order().isPresent()) {
      ReadOrder order = read.order().get();
      details.add(
          "Read type: "
              + order
                  .keyOrder()
                  .map(key -> key.reversed() ? "InReverseOrder" : "InOrder")
                  .orElse("Top-N"));
      details.add(
          "Sort description: " + order(order.keys(), i -> texts.of(order.expressions().get(i))));
      addLimit(order.limit(), details);
    }
    details.add("Output: " + (read.names().isEmpty() ? "Empty" : String.join(", ", read.names())));
    read.condition().ifPresent(one -> details.add("Filter column: " + texts.of(one)));
    String title = ReadExplanation.title(read.name());
    if (source instanceof TableSource table) {
      title = "ReadFromMergeTree (" + table.database() + "." + table.name() + ")";
    } else if (source instanceof ProjectionSource projection) {
      title = "ReadFromMergeTree (" + projection.name() + ")";
    }
    return PlanStep.leaf(title, details);
  }
}
