package io.coppice.query.analyze;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * An optimized plan that holds nothing of its statement: its reads name {@link TableLookups} by
 * their indexes, and its expressions are not compiled. Immutable.
 */
record DetachedPlan(PlanNode root) {
  private static final int COLUMN_BYTES = 128;
  private static final int EXPRESSION_BYTES = 96;

  /** The nodes that have only expressions, types and numbers, beside what this class replaces. */
  private static final Set<Class<? extends PlanNode>> DETACHABLE =
      Set.of(
          PlanNode.Read.class,
          PlanNode.Subquery.class,
          PlanNode.Filter.class,
          PlanNode.Aggregate.class,
          PlanNode.Project.class,
          PlanNode.Distinct.class,
          PlanNode.Sort.class,
          PlanNode.LimitBy.class,
          PlanNode.Limit.class,
          PlanNode.Trim.class,
          PlanNode.Union.class,
          PlanNode.Compute.class,
          PlanNode.Join.class,
          PlanNode.ArrayJoin.class,
          PlanNode.GroupingSets.class,
          PlanNode.Window.class,
          PlanNode.Totals.class);

  private static final TypedExpression NOT_COMPILED =
      ExpressionCompiler.of(Map.of()).compile(new Literal.NullLiteral());

  /** Stands for the source that a lookup gives. */
  private record LookedUp(int index, Map<String, DataType> types) implements Source {
    @Override
    public List<OutputColumn> visible() {
      return List.of();
    }

    @Override
    public List<List<String>> qualifiers() {
      return List.of();
    }

    @Override
    public Rows open(List<String> columns, Optional<Expression> filter) {
      throw new IllegalStateException("a detached plan is attached before it is read");
    }
  }

  /** Empty if a node cannot serve another statement. */
  static Optional<DetachedPlan> of(PlanNode plan, TableLookups lookups) {
    if (!isDetachable(plan, lookups)) {
      return Optional.empty();
    }
    UnaryOperator<Source> indexed =
        source -> new LookedUp(lookups.indexOf(source).orElseThrow(), source.types());
    return Optional.of(new DetachedPlan(rebuilt(plan, indexed, input -> any -> NOT_COMPILED)));
  }

  private static boolean isDetachable(PlanNode node, TableLookups lookups) {
    if (node instanceof PlanNode.Read read) {
      return lookups.indexOf(read.source()).isPresent() && !(read.source() instanceof ViewSource);
    }
    // The parts decide whether their metadata answers an aggregation of a whole table.
    boolean ofWholeTable =
        node instanceof PlanNode.Aggregate groups
            && groups.keys().isEmpty()
            && groups.input() instanceof PlanNode.Read table
            && table.condition().isEmpty()
            && (groups.method() != PlanNode.Aggregate.Method.ROWS
                || groups.calls().stream().allMatch(DetachedPlan::mayBeInMetadata));
    return !ofWholeTable
        && DETACHABLE.contains(node.getClass())
        && node.inputs().stream().allMatch(input -> isDetachable(input, lookups));
  }

  private static boolean mayBeInMetadata(Expression.FunctionCall call) {
    return Set.of("count", "min", "max").contains(call.name().toLowerCase(Locale.ROOT));
  }

  /**
   * The plan for a statement.
   *
   * @param sources the results of the repeated lookups
   */
  PlanNode attached(List<Source> sources, Context context) {
    return rebuilt(
        root,
        source -> sources.get(((LookedUp) source).index()),
        input -> context.compiler(input.types())::compile);
  }

  /**
   * @param compilers gives the compiler for the expressions over a node
   */
  private static PlanNode rebuilt(
      PlanNode given,
      UnaryOperator<Source> sources,
      Function<PlanNode, Function<Expression, TypedExpression>> compilers) {
    PlanNode node = given.withInputs(input -> rebuilt(input, sources, compilers));
    if (node instanceof PlanNode.Read read) {
      return changed(read, sources.apply(read.source()), UnaryOperator.identity());
    }
    if (!(node instanceof PlanNode.Project project)) {
      return node;
    }
    Function<Expression, TypedExpression> compiler = compilers.apply(project.input());
    List<PlanNode.Project.Item> items = new ArrayList<>();
    for (PlanNode.Project.Item item : project.items()) {
      items.add(
          new PlanNode.Project.Item(
              item.column(), item.expression(), compiler.apply(item.expression())));
    }
    return new PlanNode.Project(project.input(), items);
  }

  private static PlanNode changed(
      PlanNode.Read read, Source source, UnaryOperator<Expression> change) {
    return new PlanNode.Read(
        source,
        read.name(),
        read.names(),
        read.prewhere().map(change),
        read.where().map(change),
        read.order());
  }

  /** This plan with other literals in the conditions of its reads, filters and joins. */
  DetachedPlan withValues(Map<Literal, Literal> replacements) {
    UnaryOperator<Expression> change =
        condition ->
            Expressions.replace(
                condition,
                part ->
                    Optional.ofNullable(
                        part instanceof Literal literal ? replacements.get(literal) : null));
    return replacements.isEmpty() ? this : new DetachedPlan(withConditions(root, change));
  }

  private static PlanNode withConditions(PlanNode given, UnaryOperator<Expression> change) {
    PlanNode node = given.withInputs(input -> withConditions(input, change));
    if (node instanceof PlanNode.Read read) {
      return changed(read, read.source(), change);
    }
    if (node instanceof PlanNode.Filter filter) {
      return new PlanNode.Filter(filter.input(), change.apply(filter.condition()), filter.clause());
    }
    return node instanceof PlanNode.Join join
        ? new PlanNode.Join(
            join.left(),
            join.right(),
            join.kind(),
            join.strictness(),
            join.conditions().stream().map(change).toList(),
            join.filled(),
            join.columns())
        : node;
  }

  /** Whether a window keeps only its first rows, and a filter of its result has a value. */
  boolean mayLimitWindowBy(Literal value) {
    return mayLimitWindowBy(root, value);
  }

  private static boolean mayLimitWindowBy(PlanNode node, Literal value) {
    if (node instanceof PlanNode.Filter filter
        && keepsFirstRows(filter.input())
        && Expressions.any(filter.condition(), value::equals)) {
      return true;
    }
    return node.inputs().stream().anyMatch(input -> mayLimitWindowBy(input, value));
  }

  /** Rules that run after the choice of the limit may put steps between a filter and its window. */
  private static boolean keepsFirstRows(PlanNode node) {
    return node instanceof PlanNode.Window window && window.top().isPresent()
        || node instanceof PlanNode.Unary step && keepsFirstRows(step.input());
  }

  /** The heap that it takes, about. */
  long sizeBytes() {
    return sizeBytes(root);
  }

  private static long sizeBytes(PlanNode node) {
    if (node instanceof PlanNode.Read read) {
      return (long) COLUMN_BYTES * read.source().types().size()
          + sizeBytes(read.condition().stream().toList());
    }
    return (long) COLUMN_BYTES * (1 + node.columns().size())
        + sizeBytes(node.expressions())
        + node.inputs().stream().mapToLong(DetachedPlan::sizeBytes).sum();
  }

  private static long sizeBytes(List<Expression> expressions) {
    long bytes = 0;
    for (Expression one : expressions) {
      bytes += EXPRESSION_BYTES + sizeBytes(one.children());
      if (one instanceof Literal.StringLiteral text) {
        bytes += 4L * text.value().length(); // the name of a column may repeat it
      }
    }
    return bytes;
  }
}
