package io.coppice.query.source;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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

  /** The named columns of those rows for which a condition holds. The rows are taken over. */
  public Rows rows(Context context, Rows from, List<String> names, Optional<Expression> filter)
      throws IOException {
    try {
      ExpressionCompiler compiler = context.compiler(from.types());
      Rows named =
          new ProjectRows(
              from,
              names.stream()
                  .map(name -> new OutputColumn(name, declared.types().get(name)))
                  .toList(),
              names.stream().map(name -> compiler.compile(value(name))).toList(),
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
