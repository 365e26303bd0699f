package io.coppice.engine.access;

import io.coppice.engine.alter.ViewRules;
import io.coppice.language.access.Clause;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.parts.table.TableDependencies;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Makes the grants and revokes of a column, and the row policies that use it, follow RENAME COLUMN.
 * The old name keeps its grants and revokes. A name that another column had keeps its revokes too.
 */
public final class ColumnRestrictions extends Restrictions {
  private final List<TableName> tables;
  private final Set<String> columns;
  private final List<Alter.Command> commands;

  /**
   * @param tables the altered table, and then the views whose columns are renamed with it
   * @param columns those of the table before the commands
   */
  public ColumnRestrictions(
      List<TableName> tables, Set<String> columns, List<Alter.Command> commands) {
    this.tables = List.copyOf(tables);
    this.columns = Set.copyOf(columns);
    this.commands = List.copyOf(commands);
  }

  @Override
  List<Entity> changes(AccessState state, boolean shared, Supplier<UUID> ids) {
    String what = "drop or rename a column of " + tables.get(0).text();
    List<Entity> changed =
        withRights(state, what, holder -> renamed(holder, !shared && !state.isConfigured(holder)));
    for (Entity policy : policies(state)) {
      Entity followed = followed(policy, shared);
      if (!followed.equals(policy)) {
        changed.add(followed);
      }
    }
    return changed;
  }

  private Rights renamed(Entity holder, boolean granting) {
    Rights rights = holder.rights();
    for (Alter.Command command : commands) {
      if (command instanceof Alter.RenameColumn rename) {
        for (TableName table : tables) {
          rights = rights.withColumnRenamed(path(table), rename.from(), rename.to(), granting);
        }
      }
    }
    return rights;
  }

  private Entity followed(Entity policy, boolean shared) {
    List<String> on = policy.name().on();
    Optional<List<String>> own =
        tables.stream()
            .map(Restrictions::path)
            .filter(path -> path.subList(0, on.size()).equals(on))
            .findFirst();
    Expression written = policy.condition().orElseThrow();
    Expression plain = own.map(path -> unqualified(written, path, columns)).orElse(written);
    Expression condition = plain;
    Set<String> present = new HashSet<>(columns);
    for (Alter.Command command : commands) {
      Optional<String> removed = ViewRules.removed(command);
      if (removed.isEmpty()) {
        continue;
      }
      String column = removed.get();
      String what = command.text() + " in " + tables.get(0).text();
      if (readsInSubquery(policy, column)) {
        throw refusal(
            what, "a subquery of " + policy.described() + " reads it; change the policy first");
      }
      if (own.isPresent() && uses(condition, column, present)) {
        if (!(command instanceof Alter.RenameColumn rename)
            || on.size() < 2
            || shared
            || TableReferences.isAlias(rename.to(), condition.text())) {
          throw refusal(what, policy.described() + " uses it; change the policy first");
        }
        condition = ColumnReferences.renamed(condition, column, rename.to(), present::contains);
      }
      if (present.remove(column) && command instanceof Alter.RenameColumn rename) {
        present.add(rename.to());
      }
    }
    return condition.equals(plain) ? policy : policy.with(new Clause.Using(Optional.of(condition)));
  }

  /** Whether a condition uses a column, a subcolumn of it, or an array of the Nested. */
  private static boolean uses(Expression condition, String column, Set<String> present) {
    Set<String> used = new HashSet<>();
    ColumnReferences.replace(
        condition,
        name -> {
          used.add(TableDependencies.owner(name.name(), present::contains));
          return name;
        });
    return used.stream()
        .filter(present::contains)
        .anyMatch(name -> name.equals(column) || name.startsWith(column + "."));
  }

  /** Without its column, such a name could come to mean one of the restricted table. */
  private boolean readsInSubquery(Entity policy, String column) {
    Expression condition = policy.condition().orElseThrow();
    String text = condition.text();
    int subquery = text.indexOf("SELECT");
    return subquery >= 0
        && ViewRules.mentions(text.substring(subquery), column)
        && TableReferences.in(condition, policy.name().on().get(0), any -> false).stream()
            .anyMatch(tables::contains);
  }
}
