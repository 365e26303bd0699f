package io.coppice.query.resolve;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.query.plan.Expressions;
import io.coppice.query.system.Secrets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps keys and passwords out of the column names of a new view or table. A column without an
 * alias is named after its expression, so one with a secret gets an alias in which that is hidden.
 * Used once.
 */
final class SecretColumns {
  /** The alias of each name with a secret. */
  private final Map<String, String> aliases = new HashMap<>();

  private SecretColumns() {}

  static Statement named(Statement statement) {
    if (statement instanceof OnCluster on) {
      return new OnCluster(on.cluster(), named(on.statement()));
    }
    if (statement instanceof CreateTable create && create.columns().isEmpty() && !create.attach()) {
      CreateTable.Source source = create.source().orElse(null);
      if (source instanceof CreateTable.Source.View view) {
        return create.from(Optional.of(view.with(named(view.body()), view.to())));
      }
      if (source instanceof CreateTable.Source.Rows rows) {
        return create.from(
            Optional.of(new CreateTable.Source.Rows(named(rows.body()), rows.empty())));
      }
    }
    if (statement instanceof Alter alter) {
      return new Alter(
          alter.table(),
          alter.commands().stream()
              .map(
                  command ->
                      command instanceof Alter.ModifyQuery modify
                          ? new Alter.ModifyQuery(named(modify.query()))
                          : command)
              .toList(),
          alter.settings());
    }
    return statement;
  }

  private static Query.Body named(Query.Body query) {
    String text = query.text(0);
    return Secrets.maskDefinition(text).equals(text) ? query : new SecretColumns().of(query);
  }

  private Query.Body of(Query.Body query) {
    if (query instanceof Query.Union union) {
      return new Query.Union(union.operands().stream().map(this::of).toList(), union.operators());
    }
    Select select = (Select) query;
    List<Select.With> with =
        select.with().stream()
            .map(
                one ->
                    one instanceof Select.With.Table table ? table.withBody(of(table.body())) : one)
            .toList();
    return select
        .withItems(with, select.items().stream().map(this::of).toList())
        .withSources(
            source ->
                source instanceof Select.Source.Subquery inner
                    ? inner.withBody(of(inner.body()))
                    : source);
  }

  private Expression of(Expression item) {
    String name = ColumnNames.of(item);
    String masked = Secrets.maskDefinition(name);
    if (masked.equals(name)
        || item instanceof Expression.Aliased
        || item instanceof Expression.Identifier) {
      return item;
    }
    String alias = aliases.getOrDefault(name, Expressions.free(masked, aliases::containsValue));
    aliases.put(name, alias);
    return new Expression.Aliased(item, alias);
  }
}
