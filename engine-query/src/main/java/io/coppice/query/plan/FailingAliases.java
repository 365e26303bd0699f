package io.coppice.query.plan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.exec.OutputColumn;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Writes out the ALIAS columns that can fail. A read would compute such a column for rows that its
 * guards drop, and the other rules would take it for safe. A random ALIAS stays a column, so that
 * each row has one value.
 */
public record FailingAliases(Function<Map<String, DataType>, ExpressionCompiler> compilers)
    implements Rule {
  static boolean occurIn(PlanNode node) {
    return node instanceof PlanNode.Read read
        && read.source().aliasTable().stream()
            .flatMap(table -> table.columns().stream())
            .anyMatch(FailingAliases::isAlias);
  }

  private static boolean isAlias(ColumnDefinition column) {
    return column.defaultKind() == DefaultKind.ALIAS;
  }

  @Override
  public PlanNode apply(PlanNode node) {
    if (node instanceof PlanNode.Filter filter) {
      return new PlanNode.Filter(
          filter.input(), writtenOut(filter.condition(), node.inputs()), filter.clause());
    }
    if (node instanceof PlanNode.Join join) {
      return new PlanNode.Join(
          join.left(),
          join.right(),
          join.kind(),
          join.strictness(),
          expressions(node),
          join.filled(),
          join.columns());
    }
    // Without a join, a read computes its columns for just the rows that pass.
    if (node instanceof PlanNode.Project project && JoinRewrite.joins(project.input())) {
      return PlanNode.Project.of(
          project.input(),
          node.columns(),
          expressions(node),
          compilers.apply(project.input().types()));
    }
    if (node instanceof PlanNode.Aggregate groups && JoinRewrite.joins(groups.input())) {
      List<Expression> values = expressions(node);
      int keyCount = groups.keys().size();
      return Set.copyOf(values).size() < values.size()
          ? node
          : new PlanNode.Aggregate(
              groups.input(),
              values.subList(0, keyCount),
              values.stream().skip(keyCount).map(FunctionCall.class::cast).toList(),
              groups.columns(),
              groups.method());
    }
    return node;
  }

  private List<Expression> expressions(PlanNode node) {
    return node.expressions().stream().map(one -> writtenOut(one, node.inputs())).toList();
  }

  /** A condition on a source, without such columns. */
  public Expression writtenOut(Expression condition, Source source) {
    return Expressions.replace(
        condition,
        part -> part instanceof Identifier name ? declared(source, name) : Optional.empty());
  }

  private Expression writtenOut(Expression expression, List<PlanNode> inputs) {
    return Expressions.replace(
        expression,
        part -> part instanceof Identifier name ? valueAmong(inputs, name) : Optional.empty());
  }

  private Optional<Expression> valueAmong(List<PlanNode> nodes, Identifier name) {
    return nodes.stream().flatMap(node -> value(node, name).stream()).findFirst();
  }

  /** The expression of such a column, over the other columns of a node. */
  private Optional<Expression> value(PlanNode node, Identifier name) {
    if (node instanceof PlanNode.Read read) {
      return declared(read.source(), name);
    }
    if (node instanceof PlanNode.Filter filter) {
      return value(filter.input(), name);
    }
    if (node instanceof PlanNode.Compute compute) {
      return through(node, List.of(compute.input()), compute.expressions(), name);
    }
    if (node instanceof PlanNode.ArrayJoin arrays) {
      return through(
          node, node.inputs(), Passage.identifiers(node).subList(0, arrays.kept().size()), name);
    }
    if (node instanceof PlanNode.Join join) {
      // A row without a partner has the default value of the ALIAS, not the ALIAS of default
      // values.
      List<PlanNode> sides =
          switch (join.kind()) {
            case INNER -> node.inputs();
            case LEFT -> List.of(join.left());
            case RIGHT -> List.of(join.right());
            default -> List.of();
          };
      return through(node, sides, Passage.identifiers(node), name);
    }
    return Optional.empty();
  }

  /** As {@link #value}, for a node whose first columns have these values over some inputs. */
  private Optional<Expression> through(
      PlanNode node, List<PlanNode> inputs, List<Expression> values, Identifier name) {
    List<OutputColumn> columns = node.columns();
    Map<String, DataType> below = new HashMap<>();
    inputs.forEach(input -> below.putAll(input.types()));
    Map<String, Identifier> passed = new HashMap<>();
    Optional<Expression> value = Optional.empty();
    for (int i = 0; i < values.size(); i++) {
      OutputColumn column = columns.get(i);
      if (values.get(i) instanceof Identifier inner
          && column.type().equals(below.get(inner.name()))) {
        passed.putIfAbsent(inner.name(), Identifier.of(column.name()));
        value = column.name().equals(name.name()) ? valueAmong(inputs, inner) : value;
      }
    }
    return value
        .filter(one -> passed.keySet().containsAll(Needed.columns(List.of(one), below)))
        .map(one -> Expressions.renamed(one, passed));
  }

  private Optional<Expression> declared(Source source, Identifier name) {
    Map<String, DataType> types = source.types();
    try {
      // A search would get the meaning of a text index in a filter.
      return source
          .aliasTable()
          .filter(table -> table.column(name.name()).filter(FailingAliases::isAlias).isPresent())
          .map(table -> Aliases.expand(table, name))
          .filter(
              one ->
                  Effects.isRepeatable(one)
                      && !TextIndexes.searches(one)
                      && !new SafeCalls(types).cannotFail(one))
          .flatMap(one -> typed(one, types.get(name.name()), compilers.apply(types)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // the read reports it, if the column is used
    }
  }

  private static Optional<Expression> typed(
      Expression value, DataType type, ExpressionCompiler compiler) {
    TypedExpression compiled = compiler.compile(value);
    return Optional.of(
            compiled.declaredType().equals(type) ? value : ExpressionCompiler.stored(value, type))
        .filter(any -> compiled.repeatable() && !compiled.columns().isEmpty());
  }
}
