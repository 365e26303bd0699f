package io.coppice.engine.alter;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.statement.CreateTable.TtlElement;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDependencies;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Finds the mutations that a part must go through before a TTL is carried out. Stateless. */
@Internal
public final class PendingExpiry {
  private PendingExpiry() {}

  /** Whether some commands change when rows expire, or what they are rolled up to. */
  public static boolean isChangedBy(List<Command> commands, TableDefinition table) {
    return table.ttl().stream()
        .filter(rule -> rule.kind() != TtlKind.MOVE && rule.kind() != TtlKind.RECOMPRESSION)
        .anyMatch(
            rule ->
                rule.kind() == TtlKind.GROUP_BY
                    ? changeRows(commands)
                    : changeValueOf(commands, table, rule.expression())
                        || rule.where().filter(w -> changeValueOf(commands, table, w)).isPresent());
  }

  /** Whether a mutation of these commands may carry out a TTL. */
  public static boolean isCarriedOutBy(List<Command> commands, TableDefinition table) {
    TableDependencies dependencies = TableDependencies.of(table);
    return commands.stream().anyMatch(Alter.MaterializeTtl.class::isInstance)
        || table.ttl().stream()
            .map(rule -> dependencies.closure(dependencies.ttlInputs(rule), column -> true))
            .anyMatch(inputs -> !Collections.disjoint(inputs, written(commands)));
  }

  /** Whether a command sets a TTL of the table or of a column. */
  public static boolean isSetBy(Command command) {
    return command instanceof Alter.ModifyTtl
        || (command instanceof Alter.ModifyColumn modify && modify.column().ttl().isPresent());
  }

  /**
   * Whether a command sets a TTL that must judge the rows as earlier commands leave them.
   *
   * @param table the definition that the command's statement leaves
   */
  public static boolean awaits(Command command, List<Command> earlier, TableDefinition table) {
    if (command instanceof Alter.ModifyColumn modify) {
      return modify.column().ttl().filter(ttl -> changeValueOf(earlier, table, ttl)).isPresent();
    }
    return command instanceof Alter.ModifyTtl modify
        && modify.elements().stream().anyMatch(rule -> awaits(rule, earlier, table));
  }

  private static boolean awaits(TtlElement rule, List<Command> earlier, TableDefinition table) {
    if (rule.action() instanceof TtlAction.Delete delete) {
      return changeValueOf(earlier, table, rule.expression())
          || delete.where().filter(where -> changeValueOf(earlier, table, where)).isPresent();
    }
    return rule.action() instanceof TtlAction.GroupBy && changeRows(earlier);
  }

  private static boolean changeRows(List<Command> commands) {
    return !written(commands).isEmpty()
        || commands.stream().anyMatch(Alter.Delete.class::isInstance);
  }

  /** Defaults count, because a part may not store their columns. */
  private static boolean changeValueOf(
      List<Command> commands, TableDefinition table, Expression expression) {
    TableDependencies dependencies = TableDependencies.of(table);
    return !Collections.disjoint(
        written(commands), dependencies.closure(dependencies.named(expression), column -> true));
  }

  private static Set<String> written(List<Command> commands) {
    Set<String> columns = new HashSet<>();
    for (Command command : commands) {
      if (command instanceof Alter.Update update) {
        update.assignments().forEach(assignment -> columns.add(assignment.column()));
      } else if (command instanceof Alter.MaterializeElement materialize
          && materialize.element() == Alter.Element.COLUMN) {
        columns.add(materialize.name());
      } else if (command instanceof Alter.ClearElement clear
          && clear.element() == Alter.Element.COLUMN) {
        columns.add(clear.name());
      }
    }
    return columns;
  }
}
