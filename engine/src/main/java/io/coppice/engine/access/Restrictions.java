package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.EntityKind;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnReferences;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The changes of grants and row policies that keep a restriction in force when a table or a column
 * gets another name. Immutable.
 */
public abstract sealed class Restrictions permits MovedRestrictions, ColumnRestrictions {
  Restrictions() {}

  /**
   * The new versions of the entities that change.
   *
   * @param shared whether other servers use the same entities. Each of them applies the change, at
   *     a time of its own, so a repetition must change nothing
   * @throws EngineException HAVE_DEPENDENT_OBJECTS if a restriction cannot follow
   */
  abstract List<Entity> changes(AccessState state, boolean shared, Supplier<UUID> ids);

  /** A policy's condition whose columns are not qualified by its table. */
  public static Expression unqualified(
      Expression condition, List<String> table, Set<String> columns) {
    return ColumnReferences.replace(
        condition,
        name -> {
          List<String> parts = name.parts();
          for (List<String> prefix : List.of(table, table.subList(1, 2))) {
            if (parts.size() > prefix.size()
                && parts.subList(0, prefix.size()).equals(prefix)
                && !columns.contains(TableDependencies.owner(name.name(), columns::contains))) {
              return new Expression.Identifier(parts.subList(prefix.size(), parts.size()));
            }
          }
          return name;
        });
  }

  static List<String> path(TableName table) {
    return List.of(table.database().orElseThrow(), table.table());
  }

  /** The row policies that restrict something. */
  static List<Entity> policies(AccessState state) {
    return state.all(EntityKind.ROW_POLICY).stream()
        .filter(policy -> policy.condition().isPresent())
        .toList();
  }

  /** The users and roles with other rights. Those of the configuration must need no change. */
  static List<Entity> withRights(
      AccessState state, String what, Function<Entity, Rights> newRights) {
    List<Entity> changed = new ArrayList<>();
    for (EntityKind kind : AccessChanges.GRANTEES) {
      for (Entity holder : state.all(kind)) {
        Rights rights = newRights.apply(holder);
        if (rights.equals(holder.rights())) {
          continue;
        }
        if (state.isConfigured(holder)) {
          throw refusal(
              what,
              holder.described()
                  + " is defined in the configuration file, and would lose a restriction; first"
                  + " revoke the same rights for the new name in that file");
        }
        changed.add(holder.withGrants(rights, holder.roles()));
      }
    }
    return changed;
  }

  static EngineException refusal(String what, String why) {
    return EngineException.of(ErrorCode.HAVE_DEPENDENT_OBJECTS, "can't %s: %s", what, why);
  }
}
