package io.coppice.engine.alter;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.statement.CreateTable.TtlElement;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.Collections;
import java.util.List;

/** Finds the mutations that a part must go through before a TTL is carried out. Stateless. */
@Internal
public final class PendingExpiry {
  private PendingExpiry() {}

  /** Whether some commands give another result if a TTL is carried out before them. */
  public static boolean isChangedBy(List<Command> commands, TableDefinition table) {
    return !table.ttl().isEmpty()
        && Footprint.of(commands, table).conflictsWith(Footprint.ofTtl(table));
  }

  /** Whether a mutation of these commands may carry out a TTL. */
  public static boolean isCarriedOutBy(List<Command> commands, TableDefinition table) {
    TableDependencies dependencies = TableDependencies.of(table);
    return commands.stream().anyMatch(Alter.MaterializeTtl.class::isInstance)
        || table.ttl().stream()
            .map(rule -> dependencies.closure(dependencies.ttlTriggers(rule), column -> true))
            .anyMatch(
                inputs -> !Collections.disjoint(inputs, Footprint.of(commands, table).writes()));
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
    return rule.action() instanceof TtlAction.GroupBy && Footprint.of(earlier, table).changesRows();
  }

  /** Defaults count, because a part may not store their columns. */
  private static boolean changeValueOf(
      List<Command> commands, TableDefinition table, Expression expression) {
    TableDependencies dependencies = TableDependencies.of(table);
    return !Collections.disjoint(
        Footprint.of(commands, table).writes(),
        dependencies.closure(dependencies.named(expression), column -> true));
  }
}
