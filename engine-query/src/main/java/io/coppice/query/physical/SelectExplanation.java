package io.coppice.query.physical;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.QueryKeys;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.scan.ScanReport;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Context;
import io.coppice.query.exec.KeyOrder;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.explain.ExplainOptions;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.explain.PlanTexts;
import io.coppice.query.explain.PrewhereOrder;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.ReadOrder;
import io.coppice.query.shard.Trees;
import io.coppice.query.system.Secrets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Prints the optimized plan of one SELECT in the words of 26.7's EXPLAIN. Subqueries in FROM and
 * the parts of a UNION are printed by further instances. Confined to one thread.
 */
public final class SelectExplanation {
  static final String WHERE = "Filter ((WHERE + Change column names to column identifiers))";
  private static final String PREPARED = "ReadFromPreparedSource";

  private final Context context;

  /** The nodes of this SELECT, from the last to the one that gives its input. */
  private final List<PlanNode> nodes = new ArrayList<>();

  private final List<SelectExplanation> inputs = new ArrayList<>();
  private final PlanTexts texts;
  private final Optional<ReadExplanation> read;
  private final boolean counting;

  /** The computed columns over the input's columns; the first {@link #itemCount} are shown. */
  private final List<Expression> outputs = new ArrayList<>();

  private final int itemCount;

  /**
   * @param setNames names the sets that subqueries gave
   */
  public SelectExplanation(
      Context context, PlanNode plan, Function<Expression, Optional<String>> setNames)
      throws IOException {
    this.context = context;
    PlanNode input = plan;
    while (input instanceof PlanNode.Unary unary && !(input instanceof PlanNode.Subquery)) {
      nodes.add(input);
      input = unary.input();
    }
    nodes.add(input);
    if (input instanceof PlanNode.Subquery subquery) {
      inputs.add(new SelectExplanation(context, subquery.input(), setNames));
    } else if (input instanceof PlanNode.Join join) {
      inputs.add(new SelectExplanation(context, join.left(), setNames));
      inputs.add(new SelectExplanation(context, join.right(), setNames));
    } else if (input instanceof PlanNode.Union union) {
      for (PlanNode part : union.inputs()) {
        inputs.add(new SelectExplanation(context, part, setNames));
      }
    }
    ExpressionCompiler compiler =
        context.compiler(
            input instanceof PlanNode.Read from ? from.source().types() : input.types());
    this.texts = new PlanTexts(compiler, context.surroundings().zone().getId(), setNames);
    Optional<PlanNode.Aggregate> groups = find(PlanNode.Aggregate.class);
    this.counting = groups.filter(node -> !piped() && node.onlyCounts(compiler)).isPresent();
    this.itemCount = plan.columns().size();
    find(PlanNode.Project.class)
        .map(PlanNode.Project::expressions)
        .orElseGet(() -> names(plan))
        .forEach(expression -> outputs.add(overInput(expression)));
    this.read =
        input instanceof PlanNode.Read from
            ? Optional.of(
                new ReadExplanation(context, from, piped() ? names(from) : used(), counting, texts))
            : Optional.empty();
  }

  private <T extends PlanNode> Optional<T> find(Class<T> kind) {
    return nodes.stream().filter(kind::isInstance).map(kind::cast).findFirst();
  }

  private static List<Expression> names(PlanNode node) {
    return node.columns().stream().<Expression>map(column -> Identifier.of(column.name())).toList();
  }

  /** Whether rows are joined, multiplied or extended before the columns are computed. */
  private boolean piped() {
    return nodes.stream()
        .anyMatch(node -> PipelinePlanner.needs(node) || node instanceof PlanNode.Extension);
  }

  /** An expression with its window functions, aggregate functions and keys written out. */
  private Expression overInput(Expression expression) {
    Expression written = expression;
    for (PlanNode node : nodes) {
      if (node instanceof PlanNode.Aggregate groups) {
        written = writtenOut(written, groups.columns(), groups.expressions());
      } else if (node instanceof PlanNode.Extension more && !(node instanceof PlanNode.ArrayJoin)) {
        written = writtenOut(written, more.made(), more.expressions());
      }
    }
    return written;
  }

  private static Expression writtenOut(
      Expression expression, List<OutputColumn> columns, List<Expression> values) {
    Map<Expression, Expression> byColumn = new HashMap<>();
    for (int i = 0; i < values.size(); i++) {
      byColumn.put(Identifier.of(columns.get(i).name()), values.get(i));
    }
    return Trees.replace(
        expression,
        part ->
            part instanceof Identifier || !hasNames(part)
                ? Optional.of(byColumn.getOrDefault(part, part))
                : Optional.empty());
  }

  /** Constants are left as they are, because a set is named by its identity. */
  private static boolean hasNames(Expression expression) {
    return !PrewhereOrder.columns(expression).isEmpty();
  }

  private Optional<Expression> having() {
    return nodes.stream()
        .filter(PlanNode.Filter.class::isInstance)
        .map(PlanNode.Filter.class::cast)
        .filter(filter -> filter.clause() == PlanNode.Filter.Clause.HAVING)
        .map(filter -> overInput(filter.condition()))
        .findFirst();
  }

  /** The expressions over the rows that pass WHERE, in the order of the clauses. */
  private List<Expression> used() {
    List<Expression> all = new ArrayList<>(outputs.subList(0, itemCount));
    find(PlanNode.Aggregate.class).ifPresent(groups -> all.addAll(groups.keys()));
    having().ifPresent(all::add);
    all.addAll(outputs.subList(itemCount, outputs.size()));
    return all;
  }

  private String text(Expression expression) {
    return texts.of(read.map(from -> from.flags().of(expression)).orElse(expression));
  }

  private String list(List<Expression> expressions) {
    return expressions.stream().map(this::text).collect(Collectors.joining(", "));
  }

  private String items() {
    return list(outputs.subList(0, itemCount));
  }

  /** The rows of EXPLAIN ESTIMATE, one for each read. */
  public List<List<String>> estimate() {
    List<List<String>> tables = new ArrayList<>();
    read.ifPresent(from -> tables.addAll(from.estimate()));
    inputs.forEach(input -> tables.addAll(input.estimate()));
    return tables;
  }

  /** The text. */
  public List<String> lines(ExplainOptions options) {
    List<String> lines =
        new ArrayList<>(options.json() ? List.of() : List.of("Output: " + items(), ""));
    lines.addAll(options.lines(step(options), Secrets::maskDefinition));
    return lines;
  }

  private PlanStep step(ExplainOptions options) {
    PlanNode first = nodes.get(nodes.size() - 1);
    PlanStep step =
        inputs.size() == 1 ? input(options) : options.shown(input(options), first.columns());
    for (int i = nodes.size() - 2; i >= 0; i--) {
      PlanStep next = step(nodes.get(i), step);
      step = next.equals(step) ? step : options.shown(next, nodes.get(i).columns());
    }
    boolean sets =
        read.flatMap(ReadExplanation::where)
            .filter(where -> texts.of(where).matches("(?s).*\\bsubquery\\d+\\b.*"))
            .isPresent();
    return sets
        ? PlanStep.over(step, "CreatingSets (Create sets before main query execution)")
        : step;
  }

  private PlanStep input(ExplainOptions options) {
    PlanNode input = nodes.get(nodes.size() - 1);
    if (input instanceof PlanNode.Read from) {
      PlanStep step =
          read.orElseThrow()
              .step(options.indexes(), byPartition(), piped() ? from.names().size() : itemCount);
      return from.order()
          .filter(order -> find(PlanNode.Aggregate.class).isEmpty())
          .map(order -> sorting(order, order.keyOrder().map(KeyOrder::elements).orElse(0), step))
          .orElse(step);
    }
    if (input instanceof PlanNode.Exchange exchange) {
      return PlanStep.leaf("ReadFromRemote", remote(exchange));
    }
    List<PlanStep> steps = inputs.stream().map(one -> one.step(options)).toList();
    if (input instanceof PlanNode.Join join) {
      return JoinExplanation.join(
          join, JoinCondition.of(join, context::compiler), this::text, steps);
    }
    if (steps.size() == 1) {
      return steps.get(0);
    }
    return input instanceof PlanNode.Union union
        ? JoinExplanation.union(union, steps)
        : new PlanStep("ReadFromRows", List.of(), steps);
  }

  /** The line of the shards, and that of their query. */
  static List<String> remote(PlanNode.Exchange exchange) {
    List<String> lines =
        new ArrayList<>(
            List.of(
                "Shards: " + exchange.shards().description(),
                "Query: "
                    + exchange
                        .shards()
                        .withJoins(exchange.select())
                        .text(0)
                        .replaceAll("\\s*\\n\\s*", " ")));
    lines.addAll(JoinExplanation.merging(exchange.order(), exchange));
    return lines;
  }

  /** 26.7 prints no projections. */
  private PlanStep step(PlanNode node, PlanStep input) {
    if (node instanceof PlanNode.Filter filter) {
      boolean having =
          filter.clause() == PlanNode.Filter.Clause.HAVING
              || filter.clause() == PlanNode.Filter.Clause.QUALIFY;
      Expression condition = having ? overInput(filter.condition()) : filter.condition();
      return PlanStep.over(
          input,
          having ? "Filter (" + filter.clause() + ")" : WHERE,
          "Filter column: " + text(condition));
    }
    if (node instanceof PlanNode.Aggregate groups) {
      PlanStep step = aggregating(groups, input);
      return groups.input() instanceof PlanNode.GroupingSets sets
          ? JoinExplanation.subtotals(sets, this::text, step)
          : step;
    }
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return JoinExplanation.arrays(arrays, this::text, input);
    }
    if (node instanceof PlanNode.SemiJoin join) {
      return JoinExplanation.semiJoin(join, one -> text(overInput(one)), input);
    }
    if (node instanceof PlanNode.Window window) {
      return JoinExplanation.window(window, one -> text(overInput(one)), input);
    }
    if (node instanceof PlanNode.Totals totals) {

      return PlanStep.over(
          input,
          "TotalsHaving",
          "Filter column: "
              + having().filter(one -> totals.counted().isPresent()).map(this::text).orElse(""),
          "Mode: " + QueryKeys.TOTALS_MODE.in(context.settings()));
    }
    if (node instanceof PlanNode.Distinct) {
      PlanStep step =
          PlanStep.over(input, "Distinct (Preliminary DISTINCT)", "Columns: " + items());
      return find(PlanNode.Sort.class).isPresent() ? step : distinct(step);
    }
    if (node instanceof PlanNode.Sort sort) {
      PlanStep step =
          sorting(
              new ReadOrder(outputs, sort.keys(), sort.limit(), Optional.empty()),
              sort.sortedKeys(),
              input);
      return sort.input() instanceof PlanNode.Distinct ? distinct(step) : step;
    }
    if (node instanceof PlanNode.Fill) {
      return PlanStep.over(input, "Filling");
    }
    if (node instanceof PlanNode.LimitBy by) {
      return PlanStep.over(
          input,
          "LimitBy",
          "Columns: " + list(by.by().stream().map(outputs::get).toList()),
          "Length " + by.limit(),
          "Offset " + by.offset());
    }
    return node instanceof PlanNode.Limit limit ? limit(limit, input) : input;
  }

  /** 26.7 prints DISTINCT as two steps, with the sort between them. */
  private PlanStep distinct(PlanStep input) {
    return PlanStep.over(input, "Distinct (DISTINCT)", "Columns: " + items());
  }

  private PlanStep limit(PlanNode.Limit limit, PlanStep input) {
    String offset = "Offset " + limit.offset();
    String count = "Limit " + limit.limit();
    if (limit.limit() == Long.MAX_VALUE) {
      return PlanStep.over(input, "Offset", offset);
    }
    if (limit.ties().isPresent()) {
      return PlanStep.over(input, "Limit (LIMIT WITH TIES)", count, offset, "WITH TIES");
    }
    boolean early =
        find(PlanNode.Distinct.class).isEmpty() && find(PlanNode.LimitBy.class).isEmpty();
    return PlanStep.over(input, early ? "Limit (preliminary LIMIT)" : "Limit", count, offset);
  }

  private List<String> elements(ReadOrder order) {
    return order.keys().stream()
        .map(
            key ->
                text(order.expressions().get(key.column())) + (key.descending() ? " DESC" : " ASC"))
        .toList();
  }

  private PlanStep sorting(ReadOrder order, int sortedKeys, PlanStep input) {
    List<String> details =
        new ArrayList<>(JoinExplanation.sortDescription(elements(order), sortedKeys));
    // 26.7 prints no limit between its two steps of DISTINCT.
    if (order.limit() < Long.MAX_VALUE && find(PlanNode.Distinct.class).isEmpty()) {
      details.add("Limit " + order.limit());
    }
    boolean forWindow = order.keyOrder().isPresent() && find(PlanNode.Window.class).isPresent();
    return new PlanStep(
        "Sorting (Sorting for " + (forWindow ? "window" : "ORDER BY") + ")",
        details,
        List.of(input));
  }

  private boolean byPartition() {
    return find(PlanNode.Aggregate.class)
        .filter(groups -> !piped())
        .flatMap(groups -> read.map(from -> from.byPartition(groups.keys())))
        .orElse(false);
  }

  private PlanStep aggregating(PlanNode.Aggregate groups, PlanStep rows) {
    Set<FunctionCall> calls = new LinkedHashSet<>();
    used().forEach(expression -> AggregatePlan.collectAggregates(expression, calls));
    List<String> aggregates = calls.stream().map(this::text).distinct().toList();
    List<String> details =
        new ArrayList<>(
            List.of(
                "Keys: "
                    + list(
                        groups.input() instanceof PlanNode.GroupingSets sets
                            ? sets.expressions()
                            : groups.keys())));
    if (!aggregates.isEmpty()) {
      details.add("Aggregates: " + String.join(", ", aggregates));
    }
    // 26.7 has two names for a count from metadata.
    if (groups.method() == PlanNode.Aggregate.Method.ROW_COUNT
        && aggregates.size() == 1
        && having().isEmpty()
        && on("optimize_trivial_count_query")) {
      return new PlanStep(
          "MergingAggregated", details, List.of(prepared("Optimized trivial count")));
    }
    Optional<ScanReport> counted =
        read.flatMap(ReadExplanation::report).filter(some -> counting && some.rowsCounted() > 0);
    PlanStep input = rows;
    if (groups.method() != PlanNode.Aggregate.Method.ROWS) {
      PlanStep parts = prepared("_minmax_count_projection");
      input =
          read.flatMap(ReadExplanation::where)
              .map(where -> PlanStep.over(parts, "Filter", "Filter column: " + texts.of(where)))
              .orElse(parts);
    } else if (counted.isPresent()) {
      input = prepared("_exact_count_projection");
      if (counted.get().rowsChosen() > 0) {
        return new PlanStep("AggregatingProjection", List.of(), List.of(rows, input));
      }
    }
    groups.order().ifPresent(order -> details.add("Order: " + String.join(", ", elements(order))));
    details.add("Skip merging: " + (input.equals(rows) && byPartition() ? 1 : 0));
    return new PlanStep("Aggregating", details, List.of(input));
  }

  private static PlanStep prepared(String source) {
    return PlanStep.leaf(PREPARED + " (" + source + ")", List.of());
  }

  private boolean on(String setting) {
    return Optional.ofNullable(context.settings().get(setting))
        .flatMap(Expression::integerValue)
        .map(value -> value.signum() != 0)
        .orElse(true);
  }
}
