package io.coppice.query;

import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.exec.DistinctRows;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.LimitByRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortRows;
import io.coppice.query.exec.TiesRows;
import io.coppice.query.exec.UnionRows;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;

/** Builds the operators of a logical plan. It decides nothing that EXPLAIN shows. */
final class PhysicalPlanner {
  private final Context context;
  private final BufferAllocator allocator;

  PhysicalPlanner(Context context) {
    this.context = context;
    this.allocator = context.allocator();
  }

  /** The rows of a plan; the caller closes them. */
  Rows open(PlanNode node) throws IOException {
    if (node instanceof PlanNode.Read read) {
      return read.order().isPresent()
          ? read.source().openOrdered(read.names(), read.condition(), read.order().get())
          : read.source().open(read.names(), read.condition());
    }
    if (node instanceof PlanNode.Opaque opaque) {
      return opaque.source().open(List.of(), Optional.empty());
    }
    if (node instanceof PlanNode.Aggregate groups) {
      return new NamedRows(aggregate(groups), groups.columns()); // a rule may rewrite its calls
    }
    if (node instanceof PlanNode.Union union) {
      return union(union);
    }
    PlanNode.Unary unary = (PlanNode.Unary) node;
    return over(open(unary.input()), input -> operator(unary, input));
  }

  /** An operator over an input, which is closed if the operator can't be made. */
  private static Rows over(Rows input, UnaryOperator<Rows> operator) throws IOException {
    try {
      return operator.apply(input);
    } catch (RuntimeException | Error e) {
      input.close();
      throw e;
    }
  }

  private Rows operator(PlanNode.Unary node, Rows input) {
    int width = input.columns().size();
    if (node instanceof PlanNode.Subquery) {
      return input;
    }
    if (node instanceof PlanNode.Filter filter) {
      TypedExpression condition = Conditions.compile(context, filter.condition(), input.types());
      return new FilterRows(input, condition, allocator);
    }
    if (node instanceof PlanNode.Project project) {
      List<TypedExpression> compiled =
          project.items().stream().map(PlanNode.Project.Item::compiled).toList();
      return new ProjectRows(input, project.columns(), compiled, allocator);
    }
    if (node instanceof PlanNode.Distinct distinct) {
      int[] keys = IntStream.range(0, distinct.columnCount()).toArray();
      return new DistinctRows(input, keys, context.groupResources());
    }
    if (node instanceof PlanNode.Sort sort) {
      return new SortRows(input, sort.keys(), sort.limit(), context.sortResources());
    }
    if (node instanceof PlanNode.LimitBy by) {
      return new LimitByRows(input, numbers(by.by()), by.limit(), by.offset(), allocator);
    }
    if (node instanceof PlanNode.Limit limit) {
      return limit.ties().isPresent()
          ? new TiesRows(
              input, numbers(limit.ties().get()), limit.limit(), limit.offset(), width, allocator)
          : new LimitRows(input, limit.limit(), limit.offset(), width, allocator);
    }
    if (node instanceof PlanNode.Trim trim) {
      return new LimitRows(input, Long.MAX_VALUE, 0, trim.columnCount(), allocator);
    }
    throw new AssertionError("a plan node of " + node.getClass());
  }

  private static int[] numbers(List<Integer> columns) {
    return columns.stream().mapToInt(Integer::intValue).toArray();
  }

  /** The aggregation reads a source itself, so that the scan's threads can do its work. */
  private Rows aggregate(PlanNode.Aggregate node) throws IOException {
    if (!(node.input() instanceof PlanNode.Read read)) {
      AggregatePlan groups = compiled(node, node.input().types());
      try (Source input = new RowsSource(context, open(node.input()), Optional.empty())) {
        return groups.open(input, Optional.empty());
      }
    }
    AggregatePlan groups = compiled(node, read.source().types());
    // Parts may have changed since the plan was made, or lack a file; then their rows are read.
    Optional<Rows> known =
        switch (node.method()) {
          case ROWS -> Optional.empty();
          case ROW_COUNT -> read.source().rowCount().stream().mapToObj(groups::counted).findFirst();
          case SUMMARIES -> summaries(node, read);
        };
    return known.isPresent() ? known.get() : groups.open(read.source(), read.condition());
  }

  private AggregatePlan compiled(PlanNode.Aggregate node, Map<String, DataType> types) {
    AggregatePlan groups = new AggregatePlan(context, types, node.keys());
    node.calls().forEach(groups::rewrite);
    return groups;
  }

  private Optional<Rows> summaries(PlanNode.Aggregate node, PlanNode.Read read) throws IOException {
    int keyCount = node.keys().size();
    return SummaryPlan.of(context, read.source(), read.condition(), node.keys(), node.calls())
        .orElseThrow()
        .open(
            node.columns().subList(0, keyCount),
            node.columns().stream().skip(keyCount).map(OutputColumn::name).toList());
  }

  private Rows union(PlanNode.Union union) throws IOException {
    List<Rows> parts = new ArrayList<>();
    try {
      for (PlanNode input : union.inputs()) {
        parts.add(over(open(input), rows -> converted(rows, union.columns())));
      }
      return new UnionRows(parts);
    } catch (IOException | RuntimeException | Error e) {
      Closing.all(parts);
      throw e;
    }
  }

  /** The rows with their columns as other types. */
  Rows converted(Rows rows, List<OutputColumn> to) {
    boolean same = true;
    for (int i = 0; i < to.size(); i++) {
      same &= rows.columns().get(i).type().equals(to.get(i).type());
    }
    if (same) {
      return rows;
    }
    // Columns may share a name; they are told apart by their places.
    List<OutputColumn> placed = new ArrayList<>();
    for (int i = 0; i < to.size(); i++) {
      placed.add(new OutputColumn("column " + i, rows.columns().get(i).type()));
    }
    Rows renamed = new NamedRows(rows, placed);
    List<TypedExpression> expressions = new ArrayList<>();
    for (int i = 0; i < to.size(); i++) {
      Expression column = Identifier.of("column " + i);
      boolean kept = placed.get(i).type().equals(to.get(i).type());
      expressions.add(
          context
              .compiler(renamed.types())
              .compile(kept ? column : ExpressionCompiler.stored(column, to.get(i).type())));
    }
    return new ProjectRows(renamed, to, expressions, context.allocator());
  }
}
