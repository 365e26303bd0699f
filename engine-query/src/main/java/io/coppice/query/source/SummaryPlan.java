package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.PartSummaries;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.GroupRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * An aggregation that the metadata of parts answers, so that no data is read. It groups by elements
 * of the partition key or not at all. It computes count, and min and max of what {@link
 * PartSummaries} has. Its condition may use nothing else. Immutable.
 */
public final class SummaryPlan {
  private final Context context;
  private final TableSource table;
  private final Map<String, DataType> types;
  private final Optional<Expression> where;
  private final List<Expression> keys;
  private final List<FunctionCall> calls;

  private SummaryPlan(
      Context context,
      TableSource table,
      Map<String, DataType> types,
      Optional<Expression> where,
      List<Expression> keys,
      List<FunctionCall> calls) {
    this.context = context;
    this.table = table;
    this.types = types;
    this.where = where;
    this.keys = List.copyOf(keys);
    this.calls = List.copyOf(calls);
  }

  /**
   * The plan, if the metadata of parts may be enough.
   *
   * @param keys of GROUP BY, resolved
   * @param calls of aggregate functions, resolved
   */
  public static Optional<SummaryPlan> of(
      Context context,
      Source source,
      Optional<Expression> where,
      List<Expression> keys,
      List<FunctionCall> calls) {
    if (!(source instanceof TableSource table) || calls.isEmpty()) {
      return Optional.empty();
    }
    TableDefinition definition = table.definition();
    Map<String, DataType> types = PartSummaries.types(definition);
    Set<String> virtual = new LinkedHashSet<>(types.keySet());
    definition.columns().forEach(column -> virtual.remove(column.name()));
    List<Expression> elements =
        definition.partitionKey().stream()
            .filter(key -> context.computesAsStored(key, table.types()))
            .filter(key -> types.containsKey(PartSummaries.element(key)))
            .toList();
    Rewriting rewriting = new Rewriting(elements, virtual);
    ExpressionCompiler before = context.compiler(table.types());
    ExpressionCompiler after = context.compiler(types);
    List<Expression> newKeys = new ArrayList<>();
    for (Expression key : keys) {
      Optional<Expression> rewritten = rewriting.of(key);
      if (rewritten.isEmpty() || !after.typeOf(rewritten.get()).equals(before.typeOf(key))) {
        return Optional.empty();
      }
      newKeys.add(rewritten.get());
    }
    List<FunctionCall> newCalls = new ArrayList<>();
    for (FunctionCall call : calls) {
      Optional<FunctionCall> rewritten = call(call, types, before);
      if (rewritten.isEmpty()) {
        return Optional.empty();
      }
      newCalls.add(rewritten.get());
    }
    Optional<Expression> newWhere = Optional.empty();
    if (where.isPresent()) {
      newWhere = rewriting.of(where.get());
      // Only a scan chooses parts by indexHint.
      boolean hinted =
          Expressions.any(
              where.get(), e -> e instanceof FunctionCall call && call.name().equals("indexHint"));
      if (hinted || newWhere.isEmpty() || before.compile(where.get()).columns().isEmpty()) {
        return Optional.empty();
      }
    }
    return Optional.of(new SummaryPlan(context, table, types, newWhere, newKeys, newCalls));
  }

  /** The call over the summaries of parts that replaces a call over rows. */
  private static Optional<FunctionCall> call(
      FunctionCall call, Map<String, DataType> types, ExpressionCompiler compiler) {
    if (call.name().equals("count")
        && call.arguments().stream()
            .noneMatch(argument -> compiler.typeOf(argument).storage().nullable())) {
      return Optional.of(FunctionCall.of("sum", Identifier.of(PartSummaries.ROWS)));
    }
    boolean least = call.name().equals("min");
    if ((least || call.name().equals("max"))
        && call.arguments().size() == 1
        && call.arguments().get(0) instanceof Identifier column) {
      String name =
          least ? PartSummaries.least(column.name()) : PartSummaries.greatest(column.name());
      return types.containsKey(name)
          ? Optional.of(FunctionCall.of(call.name(), Identifier.of(name)))
          : Optional.empty();
    }
    return Optional.empty();
  }

  /** Makes expressions over rows ones over parts. */
  private record Rewriting(List<Expression> elements, Set<String> virtual) {
    Optional<Expression> of(Expression expression) {
      if (expression instanceof Literal) {
        return Optional.of(expression);
      }
      for (Expression key : elements) {
        if (PartSummaries.matches(key, expression)) {
          return Optional.of(Identifier.of(PartSummaries.element(key)));
        }
      }
      if (expression instanceof Identifier column && virtual.contains(column.name())) {
        return Optional.of(column);
      }
      if (!(expression instanceof FunctionCall call)
          || call.arguments().isEmpty()
          || !ExpressionCompiler.deterministic(call.name())) {
        return Optional.empty();
      }
      List<Expression> arguments = new ArrayList<>();
      for (Expression argument : call.arguments()) {
        Optional<Expression> rewritten = of(argument);
        if (rewritten.isEmpty()) {
          return Optional.empty();
        }
        arguments.add(rewritten.get());
      }
      return Optional.of(new FunctionCall(call.name(), call.parameters(), arguments, false));
    }
  }

  /**
   * The groups; empty if a part lacks the metadata.
   *
   * @param keyColumns names and types of the keys
   * @param names of the aggregate functions' columns
   */
  public Optional<Rows> open(List<OutputColumn> keyColumns, List<String> names) throws IOException {
    ExpressionCompiler compiler = context.compiler(types);
    List<TypedExpression> compiledKeys = keys.stream().map(compiler::compile).toList();
    List<GroupRows.Aggregate> aggregates = new ArrayList<>();
    Set<String> wanted = new LinkedHashSet<>();
    compiledKeys.forEach(key -> wanted.addAll(key.columns()));
    for (int i = 0; i < calls.size(); i++) {
      List<TypedExpression> arguments =
          calls.get(i).arguments().stream().map(compiler::compile).toList();
      arguments.forEach(argument -> wanted.addAll(argument.columns()));
      aggregates.add(
          new GroupRows.Aggregate(
              names.get(i),
              AggregateFunctions.resolve(
                  calls.get(i).name(),
                  List.of(),
                  arguments.stream().map(TypedExpression::type).toList()),
              arguments));
    }
    Optional<TypedExpression> filter =
        where.map(condition -> Conditions.compile(context, condition, types));
    filter.ifPresent(condition -> wanted.addAll(condition.columns()));
    List<String> columns = List.copyOf(wanted);
    Optional<PartSummaries> summaries = table.summaries(columns);
    if (summaries.isEmpty()) {
      return Optional.empty();
    }
    Rows rows =
        new FixedRows(
            columns.stream().map(name -> new OutputColumn(name, types.get(name))).toList(),
            summaries.get().vectors(),
            summaries.get().parts());
    if (filter.isPresent()) {
      rows = new FilterRows(rows, filter.get(), context.allocator());
    }
    return Optional.of(
        new GroupRows(
            GroupRows.ofRows(rows, compiledKeys, aggregates, context.allocator()),
            keyColumns,
            aggregates));
  }
}
