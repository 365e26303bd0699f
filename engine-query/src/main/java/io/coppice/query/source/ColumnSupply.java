package io.coppice.query.source;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Makes the declared columns of a table from rows that may lack some, or have other types. A
 * missing column is computed from its expression, or else has its type's default. Immutable.
 */
public final class ColumnSupply {
  private final DeclaredColumns declared;
  private final Map<String, DataType> given;
  private final Map<String, Expression> constants;

  /**
   * @param given the columns of the rows
   * @param constants the values of hidden columns
   */
  public ColumnSupply(
      DeclaredColumns declared, Map<String, DataType> given, Map<String, Expression> constants) {
    this.declared = declared;
    this.given = given;
    this.constants = constants;
  }

  /** The given column of a name, with the declared type. */
  public static Expression converted(ColumnDefinition column, Map<String, DataType> given) {
    Expression value = Expression.Identifier.of(column.name());
    return column.type().equals(given.get(column.name()))
        ? value
        : ExpressionCompiler.stored(value, column.type());
  }

  /** A declared column, over the given ones. */
  public Expression value(String name) {
    Optional<ColumnDefinition> found = declared.column(name);
    if (found.isEmpty()) {
      return constants.get(name);
    }
    ColumnDefinition column = found.get();
    if (given.containsKey(name)) {
      return converted(column, given);
    }
    return ExpressionCompiler.stored(
        column
            .expression()
            .map(this::over)
            .orElseGet(
                () ->
                    Expression.FunctionCall.of(
                        "defaultValueOfTypeName", new Literal.StringLiteral(column.type().text()))),
        column.type());
  }

  /** An expression of declared columns, over the given ones. */
  public Expression over(Expression expression) {
    return ExpressionRewriter.replaceNames(
        expression,
        name ->
            declared.column(name.name()).isPresent() || constants.containsKey(name.name())
                ? value(name.name())
                : name);
  }

  /**
   * The missing columns with a default like {@code rand()} that some columns need, each after those
   * that it names. Each must be computed once and then be {@linkplain #with given}, so that all
   * defaults that name it see one value.
   */
  public List<OutputColumn> randomColumns(List<String> names) {
    List<OutputColumn> random = new ArrayList<>();
    Set<String> seen = new HashSet<>();
    names.forEach(name -> collectRandom(name, seen, random));
    return random;
  }

  private void collectRandom(String name, Set<String> seen, List<OutputColumn> to) {
    ColumnDefinition column = given.containsKey(name) ? null : declared.column(name).orElse(null);
    if (column == null || column.expression().isEmpty() || !seen.add(name)) {
      return;
    }
    Expression value = column.expression().get();
    ExpressionRewriter.freeNames(value).forEach(used -> collectRandom(used.name(), seen, to));
    if (column.defaultKind() != DefaultKind.ALIAS && !Effects.isRepeatable(value)) {
      to.add(new OutputColumn(name, column.type()));
    }
  }

  /** The supply for rows that have one more column. */
  public ColumnSupply with(OutputColumn column) {
    Map<String, DataType> more = new HashMap<>(given);
    more.put(column.name(), column.type());
    return new ColumnSupply(declared, more, constants);
  }

  /** A declared column, compiled over the given ones. */
  public TypedExpression compile(Context context, String name) {
    return context.compiler(given).compile(value(name));
  }

  /** The named columns of those rows for which a condition holds. The rows are taken over. */
  public Rows rows(Context context, Rows from, List<String> names, Optional<Expression> filter)
      throws IOException {
    try {
      Rows input = from;
      ColumnSupply supply = this;
      for (OutputColumn random : randomColumns(names)) {
        ExpressionCompiler kept = context.compiler(input.types());
        List<OutputColumn> columns = new ArrayList<>(input.columns());
        List<TypedExpression> values = new ArrayList<>();
        columns.forEach(one -> values.add(kept.compile(Expression.Identifier.of(one.name()))));
        columns.add(random);
        values.add(supply.compile(context, random.name()));
        input = new ProjectRows(input, columns, values, context.allocator());
        supply = supply.with(random);
      }
      ExpressionCompiler compiler = context.compiler(input.types());
      Rows named =
          new ProjectRows(
              input,
              names.stream()
                  .map(name -> new OutputColumn(name, declared.types().get(name)))
                  .toList(),
              names.stream().map(supply::value).map(compiler::compile).toList(),
              context.allocator());
      return filter.isEmpty()
          ? named
          : new FilterRows(
              named, Conditions.compile(context, filter.get(), named.types()), context.allocator());
    } catch (RuntimeException | Error e) {
      from.close();
      throw e;
    }
  }
}
