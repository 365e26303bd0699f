package io.coppice.query.physical;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.clause.KeyTypes;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.ArrayJoinRows;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.GroupResources;
import io.coppice.query.exec.GroupingSetRows;
import io.coppice.query.exec.JoinRows;
import io.coppice.query.exec.JoinSpec;
import io.coppice.query.exec.JoinTable;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.JoinCondition;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.profile.Meter;
import io.coppice.query.source.RowsSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;

/** Builds the {@link Pipeline} of a plan with joins, ARRAY JOIN or grouping sets. */
final class PipelinePlanner {
  private final Context context;
  private final PlanMeters meters;
  private final Inputs inputs;
  private final JoinFilters filters;

  /** Whether the rows of a node are kept for several uses. */
  private final Predicate<PlanNode> shared;

  /** Opens the nodes that are no part of a pipeline. */
  interface Inputs {
    Rows open(PlanNode node) throws IOException;
  }

  PipelinePlanner(
      Context context,
      PlanMeters meters,
      JoinFilters filters,
      Inputs inputs,
      Predicate<PlanNode> shared) {
    this.shared = shared;
    this.filters = filters;
    this.context = context;
    this.meters = meters;
    this.inputs = inputs;
  }

  /** Whether a node can only be run in a pipeline. */
  static boolean needs(PlanNode node) {
    return node instanceof PlanNode.Join
        || node instanceof PlanNode.Compute
        || node instanceof PlanNode.ArrayJoin
        || node instanceof PlanNode.GroupingSets;
  }

  /** Whether a node can be added to the pipeline of its input. */
  private static boolean streams(PlanNode node) {
    return needs(node)
        || node instanceof PlanNode.Filter
        || node instanceof PlanNode.Project
        || node instanceof PlanNode.Subquery;
  }

  /** Whether a node is the end of a pipeline that some node needs, or that begins at a table. */
  static boolean ends(PlanNode node) {
    return needs(node)
        || streams(node)
            && (ends(node.inputs().get(0))
                || node.inputs().get(0) instanceof PlanNode.Read read && read.order().isEmpty());
  }

  /** The pipeline that gives a node's rows; the caller closes it. */
  Pipeline of(PlanNode node) throws IOException {
    if (node instanceof PlanNode.Read read && read.order().isEmpty()) {
      return new Pipeline(context, filters.applied(read), meters.source(read));
    }
    if (!streams(node) || shared.test(node)) {
      Source rows = new RowsSource(context, inputs.open(node), Optional.empty());
      return new Pipeline(context, PlanNode.Read.of(rows, ""), rows);
    }
    if (node instanceof PlanNode.Join join) {
      try (Meter.Span span = meters.of(node).enter()) {
        Pipeline joined = joined(join);
        joined.wrapLast(operator -> meters.operator(node, operator));
        return joined;
      }
    }
    Pipeline pipeline = of(((PlanNode.Unary) node).input());
    try {
      extend((PlanNode.Unary) node, pipeline);
      return pipeline;
    } catch (RuntimeException | Error e) {
      pipeline.close();
      throw e;
    }
  }

  /** Adds the operator of a node to the pipeline of its input. */
  void extend(PlanNode.Unary node, Pipeline to) {
    try (Meter.Span span = meters.of(node).enter()) {
      add(node, to);
    }
    to.wrapLast(operator -> meters.operator(node, operator));
  }

  private void add(PlanNode.Unary node, Pipeline to) {
    List<OutputColumn> columns = node.columns();
    if (node instanceof PlanNode.Filter filter) {
      TypedExpression condition =
          Conditions.compile(context, filter.condition(), node.input().types());
      to.add(
          (rows, workers, check) -> new FilterRows(rows, condition, context.allocator()),
          columns,
          Effects.isRepeatable(filter.condition()));
    } else if (node instanceof PlanNode.Project project) {
      project(
          columns,
          project.items().stream().map(PlanNode.Project.Item::compiled).toList(),
          project.expressions(),
          to);
    } else if (node instanceof PlanNode.Compute compute) {
      project(columns, compiled(node.input(), compute.expressions()), compute.expressions(), to);
    } else if (node instanceof PlanNode.ArrayJoin arrays) {
      List<TypedExpression> compiled = compiled(node.input(), arrays.expressions());
      int batchRows = context.blockRows();
      to.add(
          (rows, workers, check) ->
              new ArrayJoinRows(
                  rows, columns, compiled, arrays.left(), batchRows, check, context.allocator()),
          columns,
          deterministic(arrays.expressions()));
    } else if (node instanceof PlanNode.GroupingSets sets) {
      to.add(repeating(sets, keys(sets)), columns, deterministic(sets.expressions()));
    }
  }

  private static boolean deterministic(List<Expression> expressions) {
    return expressions.stream().allMatch(Effects::isRepeatable);
  }

  private List<TypedExpression> compiled(PlanNode input, List<Expression> expressions) {
    return expressions.stream().map(context.compiler(input.types())::compile).toList();
  }

  private void project(
      List<OutputColumn> columns,
      List<TypedExpression> compiled,
      List<Expression> written,
      Pipeline to) {
    to.add(
        (rows, workers, check) -> new ProjectRows(rows, columns, compiled, context.allocator()),
        columns,
        deterministic(written));
  }

  /** The keys of all sets, over the node's input. */
  List<TypedExpression> keys(PlanNode.GroupingSets node) {
    ExpressionCompiler compiler = context.compiler(node.input().types());
    List<TypedExpression> keys = new ArrayList<>();
    for (Expression key : node.expressions()) {
      boolean widened =
          node.made().get(keys.size()).type().nullable() && !compiler.typeOf(key).nullable();
      keys.add(compiler.compile(widened ? FunctionCall.of("toNullable", key) : key));
    }
    return keys;
  }

  Pipeline.Operator repeating(PlanNode.GroupingSets node, List<TypedExpression> keys) {
    Map<Integer, List<Integer>> sets = new LinkedHashMap<>();
    node.sets().forEach(set -> sets.put(sets.size() + 1, set));
    List<OutputColumn> columns = node.columns();
    return (rows, workers, check) ->
        new GroupingSetRows(rows, columns, keys, sets, check, context.allocator());
  }

  private Pipeline joined(PlanNode.Join node) throws IOException {
    JoinCondition condition = JoinCondition.of(node, context::compiler);
    Map<String, DataType> types = new LinkedHashMap<>(node.left().types());
    types.putAll(node.right().types());
    ExpressionCompiler compiler = context.compiler(types);
    for (JoinCondition.Comparison key : condition.keys()) {
      KeyTypes.joined(context, key.left(), compiler.typeOf(key.left()));
    }
    condition
        .closest()
        .ifPresent(by -> KeyTypes.ordered(context, by.left(), compiler.typeOf(by.left())));
    Optional<TypedExpression> rest =
        condition.rest().map(one -> Conditions.compile(context, one, types));

    // The table holds the columns that are still needed, then the keys that are none of them.
    Map<String, DataType> given = node.types();
    Map<Expression, OutputColumn> stored = new LinkedHashMap<>();
    node.right()
        .types()
        .forEach(
            (name, type) -> {
              if (given.containsKey(name)
                  || node.filled().containsValue(name)
                  || rest.filter(one -> one.columns().contains(name)).isPresent()) {
                stored.put(
                    Identifier.of(name), new OutputColumn(name, given.getOrDefault(name, type)));
              }
            });
    ToIntFunction<Expression> place =
        key -> {
          String name = Expressions.free("key " + stored.size(), types::containsKey);
          stored.putIfAbsent(key, new OutputColumn(name, compiler.typeOf(key)));
          return List.copyOf(stored.keySet()).indexOf(key);
        };
    List<JoinSpec.Key> keys =
        condition.keys().stream()
            .map(
                key ->
                    new JoinSpec.Key(
                        compiler.compile(key.left()),
                        place.applyAsInt(key.right()),
                        !key.function().equals("equals")))
            .toList();
    Optional<JoinSpec.Closest> closest =
        condition
            .closest()
            .map(
                by ->
                    new JoinSpec.Closest(
                        compiler.compile(by.left()),
                        place.applyAsInt(by.right()),
                        by.function().startsWith("greater"),
                        !by.function().endsWith("OrEquals")));
    JoinSpec spec =
        new JoinSpec(
            node.kind(),
            node.strictness(),
            keys,
            closest,
            rest,
            node.filled(),
            List.copyOf(stored.values()),
            node.columns(),
            JoinCondition.hasOnlyEqualities(node));

    JoinTable table = table(spec, node.right(), List.copyOf(stored.keySet()));
    Pipeline to;
    try {
      for (JoinCondition.Comparison key : JoinCondition.guardedKeys(node, context::compiler)) {
        TypedExpression right = compiler.compile(key.right());
        // A condition that is folded to a constant has no stored columns.
        if (right.columns().stream().map(Identifier::of).allMatch(stored::containsKey)) {
          table
              .guardedKeys()
              .add(compiler.compile(key.left()), right, !key.function().equals("equals"));
        }
      }
      filters.learn(node, condition, table);
      to = of(node.left());
    } catch (IOException | RuntimeException | Error e) {
      table.close();
      throw e;
    }
    to.own(table);
    int batchRows = context.blockRows();
    to.add(
        (rows, workers, check) ->
            new JoinRows(rows, table, batchRows, workers, check, context.allocator()),
        node.columns(),
        !spec.marksRight() && deterministic(node.conditions()));
    return to;
  }

  private JoinTable table(JoinSpec spec, PlanNode side, List<Expression> stored)
      throws IOException {
    List<TypedExpression> compiled = compiled(side, stored);
    List<OutputColumn> columns =
        IntStream.range(0, stored.size())
            .mapToObj(i -> new OutputColumn(spec.stored().get(i).name(), compiled.get(i).type()))
            .toList();
    JoinTable.Limits limits =
        new JoinTable.Limits(
            LimitKeys.MAX_ROWS_IN_JOIN.in(context.settings()),
            LimitKeys.MAX_BYTES_IN_JOIN.in(context.settings()));
    GroupResources resources = context.joinResources();
    try (Pipeline pipeline = of(side)) {
      project(columns, compiled, stored, pipeline);
      return new JoinTable(spec, pipeline.feed(), limits, resources);
    }
  }
}
