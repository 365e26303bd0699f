package io.coppice.query.unnest;

import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.Placeholders;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import io.coppice.language.statement.Join;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.clause.AggregatePlan;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.PlanNode;
import io.coppice.query.plan.Source;
import io.coppice.query.source.RowsSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds and rebuilds the nodes of a plan that is not optimized yet. */
record Nodes(Context context) {
  static final Expression ONE = Literal.IntegerLiteral.of(1);

  static boolean hasCall(Expression expression) {
    return Expressions.any(expression, Placeholders::isCall);
  }

  /** Whether the expressions of a node draw no random values. */
  static boolean isRepeatable(PlanNode node) {
    return node.expressions().stream().allMatch(Effects::isRepeatable);
  }

  static List<Expression> names(List<OutputColumn> columns) {
    return columns.stream().<Expression>map(one -> Identifier.of(one.name())).toList();
  }

  static <T> List<T> both(List<? extends T> first, List<? extends T> second) {
    return Stream.<T>concat(first.stream(), second.stream()).toList();
  }

  /** Each column of a node by its name, as values for {@link #computed}. */
  static Map<String, Expression> kept(PlanNode node) {
    Map<String, Expression> columns = new LinkedHashMap<>();
    node.types().keySet().forEach(name -> columns.put(name, Identifier.of(name)));
    return columns;
  }

  static PlanNode filter(
      PlanNode input, List<Expression> conditions, PlanNode.Filter.Clause clause) {
    return Expressions.chain("and", conditions)
        .<PlanNode>map(all -> new PlanNode.Filter(input, all, clause))
        .orElse(input);
  }

  /** A query as a table whose columns are named by their places. */
  static PlanNode byPlace(PlanNode query) {
    List<OutputColumn> columns = new ArrayList<>();
    query
        .columns()
        .forEach(one -> columns.add(new OutputColumn("c" + (columns.size() + 1), one.type())));
    return new PlanNode.Subquery(new PlanNode.Union(List.of(query), columns), List.of());
  }

  /** A node as a side of a join. A tree of joins stays open, so that it can be ordered anew. */
  static PlanNode side(PlanNode node) {
    return node instanceof PlanNode.Join || node instanceof PlanNode.Compute
        ? node
        : PlanNode.Compute.of(node);
  }

  /** A join with all columns of its sides. */
  static PlanNode.Join join(
      PlanNode left,
      PlanNode right,
      Join.Kind kind,
      Join.Strictness strictness,
      List<Expression> on) {
    return join(left, right, kind, strictness, on, Map.of(), Map.of());
  }

  /** A join over other sides. The columns that it had keep their types. */
  static PlanNode.Join join(PlanNode.Join old, PlanNode left, PlanNode right, List<Expression> on) {
    return join(left, right, old.kind(), old.strictness(), on, old.filled(), old.types());
  }

  /**
   * @param types of the columns that the join makes Nullable
   */
  static PlanNode.Join join(
      PlanNode left,
      PlanNode right,
      Join.Kind kind,
      Join.Strictness strictness,
      List<Expression> on,
      Map<String, String> filled,
      Map<String, DataType> types) {
    PlanNode first = side(left);
    PlanNode second = side(right);
    Map<String, DataType> all = new LinkedHashMap<>(first.types());
    all.putAll(second.types());
    List<OutputColumn> columns = new ArrayList<>();
    all.forEach(
        (name, type) -> columns.add(new OutputColumn(name, types.getOrDefault(name, type))));
    Map<String, String> present = new HashMap<>(filled);
    present.keySet().retainAll(all.keySet());
    return new PlanNode.Join(first, second, kind, strictness, on, present, columns);
  }

  DataType type(Expression value, Map<String, DataType> columns) {
    return value instanceof Identifier same && columns.containsKey(same.name())
        ? columns.get(same.name())
        : context.compiler(columns).compile(value).declaredType();
  }

  PlanNode.Compute computed(PlanNode input, Map<String, Expression> columns) {
    Map<String, DataType> types = input.types();
    List<OutputColumn> typed = new ArrayList<>();
    columns.forEach((name, value) -> typed.add(new OutputColumn(name, type(value, types))));
    return new PlanNode.Compute(input, typed, List.copyOf(columns.values()));
  }

  /** A query that gives some values of each row. */
  PlanNode selected(PlanNode input, Map<String, Expression> columns) {
    PlanNode.Compute typed = computed(input, columns);
    return PlanNode.Project.of(
        input, typed.columns(), typed.expressions(), context.compiler(input.types()));
  }

  /** The rows with one more column, which numbers them from 1. */
  static PlanNode numbered(PlanNode rows, String name) {
    Expression.Over number =
        new Expression.Over(
            FunctionCall.of("row_number"),
            new Window(Optional.empty(), List.of(), List.of(), Optional.empty()));
    return new PlanNode.Window(
        rows,
        PlanNode.Compute.of(rows).columns(),
        List.of(new OutputColumn(name, PlainType.UINT64)),
        List.of(number));
  }

  /** The same step over another input, with each of its expressions changed. */
  PlanNode rebuilt(PlanNode.Unary node, PlanNode input, UnaryOperator<Expression> change) {
    return rebuilt(node, input, node.expressions().stream().map(change).toList());
  }

  /** The same step over another input, with other expressions. It keeps the columns that remain. */
  PlanNode rebuilt(PlanNode.Unary node, PlanNode input, List<Expression> values) {
    if (node instanceof PlanNode.Filter filter) {
      boolean ofRead = filter.clause() == PlanNode.Filter.Clause.PREWHERE;
      return filter(input, values, ofRead ? PlanNode.Filter.Clause.WHERE : filter.clause());
    } else if (node instanceof PlanNode.Project) {
      return PlanNode.Project.of(input, node.columns(), values, context.compiler(input.types()));
    } else if (node instanceof PlanNode.Compute) {
      return new PlanNode.Compute(input, node.columns(), values);
    } else if (node instanceof PlanNode.Subquery subquery) {
      return new PlanNode.Subquery(input, subquery.qualifiers());
    } else if (node instanceof PlanNode.Aggregate groups) {
      int keyCount = groups.keys().size();
      return new PlanNode.Aggregate(
          input,
          apart(values.subList(0, keyCount)),
          values.stream().skip(keyCount).map(FunctionCall.class::cast).toList(),
          groups.columns(),
          groups.method());
    } else if (node instanceof PlanNode.Extension extension) {
      return extended(extension, input, values);
    }
    return node.withInputs(old -> input);
  }

  private static PlanNode extended(
      PlanNode.Extension node, PlanNode input, List<Expression> values) {
    List<OutputColumn> kept = PlanNode.Compute.of(input).columns();
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return new PlanNode.ArrayJoin(input, kept, node.made(), values, arrays.left());
    } else if (node instanceof PlanNode.GroupingSets sets) {
      return new PlanNode.GroupingSets(input, kept, node.made(), values, sets.sets(), sets.kind());
    }
    return new PlanNode.Window(
        input, kept, node.made(), values.stream().map(Expression.Over.class::cast).toList());
  }

  /** The keys of an aggregation must differ as expressions. */
  static List<Expression> apart(List<Expression> keys) {
    List<Expression> different = new ArrayList<>();
    for (Expression key : keys) {
      Expression own = key;
      while (different.contains(own)) {
        own = FunctionCall.of("identity", own);
      }
      different.add(own);
    }
    return different;
  }

  /**
   * The value of an aggregate function for a group that a join may not have found.
   *
   * @param index of the call
   * @param column its result behind the join
   * @param found whether there was a group
   */
  Expression orOfNoRows(PlanNode.Aggregate groups, int index, Expression column, Expression found) {
    FunctionCall call = groups.calls().get(index);
    DataType type = groups.columns().get(groups.keys().size() + index).type();
    // The join's default is a count of 0, or an empty state.
    if (call.name().equalsIgnoreCase("count")
        || type.contains(DataType.AggregateType.class::isInstance)) {
      return column;
    }
    ExpressionCompiler compiler = context.compiler(groups.input().types());
    List<OutputColumn> columns = new ArrayList<>();
    List<Expression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      OutputColumn own = new OutputColumn("c" + columns.size(), compiler.typeOf(argument));
      columns.add(own);
      arguments.add(argument instanceof Literal ? argument : Identifier.of(own.name()));
    }
    try (Source none =
        new RowsSource(context, FixedRows.empty(columns, context.allocator()), Optional.empty())) {
      AggregatePlan plan = new AggregatePlan(context, none.types(), List.of());
      plan.rewrite(new FunctionCall(call.name(), call.parameters(), arguments, false));
      try (Rows row = plan.open(none, Optional.empty())) {
        row.next();
        return FunctionCall.of("if", found, column, QueryConstants.typed(row, 0, type));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether a node only passes on or computes the columns of each row that it gives. */
  static boolean isProjection(PlanNode node) {
    if (node instanceof PlanNode.Union union) {
      return union.inputs().size() == 1
          && IntStream.range(0, node.columns().size())
              .allMatch(
                  i ->
                      node.columns()
                          .get(i)
                          .type()
                          .equals(node.inputs().get(0).columns().get(i).type()));
    }
    return node instanceof PlanNode.Subquery
        || node instanceof PlanNode.Trim
        || node instanceof PlanNode.Sort
        || node instanceof PlanNode.Project && isRepeatable(node);
  }

  /**
   * An expression over the columns of a node, written over what they are computed from. It is empty
   * if it reads a subcolumn.
   *
   * @param values of the node's columns
   */
  static Optional<Expression> inlined(
      Expression expression, PlanNode node, List<Expression> values) {
    Map<String, DataType> types = node.types();
    List<String> names = node.columns().stream().map(OutputColumn::name).toList();
    Expression apart = Expressions.withOwnParameters(expression, "subquery");
    if (Expressions.any(
        apart,
        part ->
            part instanceof Identifier name
                && !types.containsKey(name.name())
                && Needed.column(name, types).isPresent())) {
      return Optional.empty();
    }
    return Optional.of(
        Expressions.replace(
            apart,
            part ->
                part instanceof Identifier name && types.containsKey(name.name())
                    ? Optional.of(values.get(names.indexOf(name.name())))
                    : Optional.empty()));
  }
}
