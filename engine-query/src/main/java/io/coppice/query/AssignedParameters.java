package io.coppice.query;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.type.DataType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds the parameters that an UPDATE assigns to columns, as in {@code SET price = ?}. */
final class AssignedParameters {
  private AssignedParameters() {}

  private static Statement local(Statement statement) {
    return statement instanceof OnCluster on ? on.statement() : statement;
  }

  private static List<CreateTable.Assignment> assignments(Statement statement) {
    List<? extends Alter.Command> commands =
        local(statement) instanceof UpdateRows update
            ? List.of(update.update())
            : local(statement) instanceof Alter alter ? alter.commands() : List.of();
    return commands.stream()
        .filter(Alter.Update.class::isInstance)
        .flatMap(command -> ((Alter.Update) command).assignments().stream())
        .toList();
  }

  /** Whether a statement assigns to columns. */
  static boolean occurIn(Statement statement) {
    return !assignments(statement).isEmpty();
  }

  /**
   * The type of the column that each parameter is assigned to, if this engine has the table.
   *
   * @param markers the index of the parameter that an expression stands for
   */
  static Map<Integer, DataType> types(
      Statement statement, Map<Expression, Integer> markers, Session session) {
    TableName name =
        (local(statement) instanceof UpdateRows update
                ? update.table()
                : ((Alter) local(statement)).table())
            .in(session.database());
    Map<Integer, DataType> types = new HashMap<>();
    for (CreateTable.Assignment assignment : assignments(statement)) {
      Integer index = markers.get(assignment.expression().bare());
      if (index != null) {
        session
            .engine()
            .findStorage(name)
            .flatMap(table -> table.definition().column(assignment.column()))
            .ifPresent(column -> types.put(index, column.type()));
      }
    }
    return types;
  }
}
