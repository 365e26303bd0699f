package io.coppice.engine.alter;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.parts.table.ColumnReferences;
import java.util.List;
import java.util.function.Predicate;

/**
 * A column under another name in the expressions that use it.
 *
 * @param from the name it had
 * @param to the name it gets
 * @param isColumn whether the table has a column of a name
 */
record ColumnRenaming(String from, String to, Predicate<String> isColumn) {
  Expression in(Expression expression) {
    return ColumnReferences.renamed(expression, from, to, isColumn);
  }

  private List<Expression> in(List<Expression> expressions) {
    return expressions.stream().map(this::in).toList();
  }

  /** The type of an index. Only the processors of a text index name columns. */
  Definition in(Definition type) {
    return new Definition(type.name(), type.arguments().stream().map(this::inProcessor).toList());
  }

  private Expression inProcessor(Expression argument) {
    return argument instanceof Expression.FunctionCall pair
            && pair.name().equals("equals")
            && pair.arguments().get(0).text().endsWith("processor")
        ? Expression.FunctionCall.operator(
            pair.name(), pair.arguments().get(0), in(pair.arguments().get(1)))
        : argument;
  }

  CreateTable.TtlElement in(CreateTable.TtlElement element) {
    CreateTable.TtlAction action = element.action();
    if (action instanceof CreateTable.TtlAction.Delete delete) {
      action = new CreateTable.TtlAction.Delete(delete.where().map(this::in));
    } else if (action instanceof CreateTable.TtlAction.GroupBy group) {
      action =
          new CreateTable.TtlAction.GroupBy(
              in(group.keys()),
              group.assignments().stream()
                  .map(
                      a ->
                          new CreateTable.Assignment(
                              a.column().equals(from) ? to : a.column(), in(a.expression())))
                  .toList());
    }
    return new CreateTable.TtlElement(in(element.expression()), action);
  }
}
