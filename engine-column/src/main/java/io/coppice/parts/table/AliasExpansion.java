package io.coppice.parts.table;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.type.DataType;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** Replaces ALIAS columns in expressions by what they stand for. Immutable. */
final class AliasExpansion {
  private final Map<String, ColumnDefinition> columns;
  private final BiPredicate<Expression, DataType> needsCast;

  private AliasExpansion(
      Map<String, ColumnDefinition> columns, BiPredicate<Expression, DataType> needsCast) {
    this.columns = columns;
    this.needsCast = needsCast;
  }

  /** Keeps the values: an expression of another type than its column is converted. */
  static AliasExpansion exact(
      Map<String, ColumnDefinition> columns, Function<Expression, DataType> typeOf) {
    return new AliasExpansion(columns, (value, type) -> !type.equals(typeOf.apply(value)));
  }

  /** A skip index as ClickHouse stores it: over the expressions of aliases, not converted. */
  static CreateTable.Index stored(CreateTable.Index index, Map<String, ColumnDefinition> columns) {
    return new CreateTable.Index(
        index.name(),
        new AliasExpansion(columns, (value, type) -> false).of(index.expression()),
        new Definition(index.type().name().toLowerCase(Locale.ROOT), index.type().arguments()),
        index.granularity());
  }

  Expression of(Expression expression) {
    return ColumnReferences.replace(expression, this::expanded);
  }

  private Expression expanded(Expression.Identifier identifier) {
    String name = identifier.name();
    ColumnDefinition column = columns.get(TableDependencies.owner(name, columns::containsKey));
    if (column == null || column.defaultKind() != DefaultKind.ALIAS) {
      return identifier;
    }
    Expression value = of(column.expression().orElseThrow());
    boolean whole = name.equals(column.name());
    if (!whole || needsCast.test(value, column.type())) {
      value = FunctionCall.of("CAST", value, new Literal.StringLiteral(column.type().text()));
    }
    return whole ? value : ColumnReferences.subcolumn(value, column.name(), identifier);
  }
}
