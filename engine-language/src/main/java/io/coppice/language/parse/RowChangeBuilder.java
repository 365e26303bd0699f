package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.CreateTable;
import java.util.List;
import java.util.Optional;

/** The expressions of one UPDATE or DELETE. The table's alias is taken out of them. */
final class RowChangeBuilder {
  private final TreeBuilder expressions;
  private final ClickHouseParser.TableNameContext table;
  private final Optional<String> alias;

  RowChangeBuilder(
      TreeBuilder expressions,
      ClickHouseParser.TableNameContext table,
      ClickHouseParser.TableAliasContext alias) {
    this.expressions = expressions;
    this.table = table;
    this.alias = Optional.ofNullable(alias).map(given -> TreeBuilder.named(given.getStop()));
  }

  /** The condition of WHERE. Without one, {@code node} is null and all rows change. */
  Expression condition(ClickHouseParser.ExpressionContext node) {
    return node == null ? Literal.IntegerLiteral.of(1) : expression(node);
  }

  CreateTable.Assignment assignment(ClickHouseParser.ColumnUpdateContext column) {
    return new CreateTable.Assignment(
        column(table, alias, column), expression(column.assignment().expression()));
  }

  /** The column that is set. Generators of SQL write the table's name or alias before it. */
  static String column(
      ClickHouseParser.TableNameContext name,
      Optional<String> alias,
      ClickHouseParser.ColumnUpdateContext column) {
    List<String> table = name.identifier().stream().map(TreeBuilder::name).toList();
    List<String> before = column.identifier().stream().map(TreeBuilder::name).toList();
    if (!before.equals(table.subList(Math.max(0, table.size() - before.size()), table.size()))
        && !before.equals(alias.stream().toList())) {
      throw SyntaxErrors.error(
          column.getStart(), "a column of the table; a name with a dot needs quotes");
    }
    return TreeBuilder.name(column.assignment().identifier());
  }

  /** Subqueries stay as they are: they cannot use the table's columns. */
  private Expression expression(ClickHouseParser.ExpressionContext node) {
    Expression written = expressions.expression(node);
    if (alias.isEmpty()) {
      return written;
    }
    if (ExpressionRewriter.any(written, Expression.Aliased.class::isInstance)) {
      // It could hide a column that has lost the table's alias.
      throw UnservedWords.error("AS in an expression, beside the table's alias", node.getStart());
    }
    return ExpressionRewriter.replaceNames(written, this::unaliased);
  }

  /** The table's name cannot stand in for the alias, because a Nested column may have it too. */
  private Expression unaliased(Identifier name) {
    return name.parts().size() > 1 && alias.equals(Optional.of(name.parts().get(0)))
        ? new Identifier(name.parts().subList(1, name.parts().size()))
        : name;
  }
}
