package io.coppice.engine.database;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.FormerNames;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Writes out the values that rows read from a default, before an ALTER changes that default. This
 * changes no value, so it may run again after a crash, and on each replica. Stateless.
 */
final class FormerDefaults {
  private FormerDefaults() {}

  static void store(AbstractMergeTreeStorage table, Alter alter) throws IOException {
    List<ColumnDefinition> all = table.state().definition().columns();
    List<ColumnDefinition> columns =
        new FormerNames(table.create(), alter.commands())
            .applied().stream()
                .filter(command -> !(command instanceof Alter.AddColumn))
                .flatMap(command -> UnstoredColumns.redefined(command).stream())
                .distinct()
                .flatMap(name -> all.stream().filter(column -> column.name().equals(name)))
                .toList();
    if (!columns.isEmpty() && table instanceof ReplicatedStorage replica) {
      replica.tryToFetch();
    }
    List<Alter.Command> commands =
        columns.stream()
            .filter(column -> UnstoredColumns.isLacking(table.state(), column.name()))
            .flatMap(column -> UnstoredColumns.storing(column, all).stream())
            .toList();
    if (commands.isEmpty()) {
      return;
    }
    if (table.mutations().stream()
        .anyMatch(
            one ->
                !one.toDo().isEmpty()
                    && one.commands().stream()
                        .anyMatch(text -> text.contains(commands.get(0).text())))) {
      throw EngineException.of(
          ErrorCode.UNFINISHED,
          "table %s is still writing out a former default; see system.mutations",
          table.name().text());
    }
    table.commitMutation(
        commands,
        Map.of(ChangeKeys.MUTATIONS_SYNC.name(), Literal.IntegerLiteral.of(1)),
        ChangeKeys.MUTATIONS_SYNC,
        ChangedRows.UNCOUNTED);
  }
}
