package io.coppice.query.resolve;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityName;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.TableRewriter;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.analyze.KnownColumns;
import io.coppice.query.analyze.QualifiedNames;
import io.coppice.query.context.Context;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The tables and dictionaries in the condition of a new row policy. It is computed in the database
 * of its table, while its author may have another current one.
 */
final class PolicyNames extends TableRewriter {
  private final Context context;

  /** The policy's databases, besides the current one. */
  private final List<String> others;

  private PolicyNames(Context context, List<String> others) {
    this.context = context;
    this.others = others;
  }

  static AccessStatement.Define resolved(Context context, AccessStatement.Define define) {
    List<String> others =
        define.names().stream()
            .flatMap(name -> name.on().stream().limit(1))
            .filter(database -> !database.isEmpty() && !database.equals(context.database()))
            .toList();
    if (others.isEmpty()) {
      return define;
    }
    List<Select.Source> tables =
        define.names().stream()
            .map(EntityName::on)
            .filter(on -> on.size() == 2 && !on.get(0).isEmpty())
            .<Select.Source>map(
                on -> new Select.Source.Table(TableName.of(on.get(0), on.get(1)), Optional.empty()))
            .toList();
    PolicyNames names = new PolicyNames(context, others);
    UnaryOperator<Expression> change =
        condition ->
            names.expression(
                condition, KnownColumns.scope(context).over(tables, List.of(condition)));
    return new AccessStatement.Define(
        define.mode(),
        define.kind(),
        define.names(),
        define.clauses().stream()
            .map(
                one ->
                    one instanceof Clause.Using using
                        ? new Clause.Using(using.condition().map(change))
                        : one)
            .toList());
  }

  /** The name with the current database, if that is where the table is. */
  private Optional<TableName> here(TableName name) {
    if (name.database().isPresent() || context.find(name).isEmpty()) {
      return Optional.empty();
    }
    for (String other : others) {
      if (context.find(name.in(other)).isPresent()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "a table in the row policy's condition may mean %s or %s; write its database before it",
            name.in(context.database()).text(),
            name.in(other).text());
      }
    }
    return Optional.of(name.in(context.database()));
  }

  @Override
  protected Select.Source table(Select.Source.Table table, NameScope scope) {
    return new Select.Source.Table(here(table.name()).orElse(table.name()), table.alias());
  }

  @Override
  protected Optional<Expression> set(TableName name, NameScope scope) {
    return here(name).map(table -> identifier(table));
  }

  @Override
  public Expression expression(Expression expression, NameScope scope) {
    Expression changed = super.expression(expression, scope);
    return changed instanceof FunctionCall call
        ? EngineObjects.named(call, "")
            .filter(name -> name.database().equals(Optional.of("")))
            .flatMap(name -> here(TableName.of(name.table())))
            .<Expression>map(name -> QualifiedNames.withArgument(call, 0, name.text()))
            .orElse(call)
        : changed;
  }
}
