package io.coppice.engine.mergetree;

import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import java.util.List;
import java.util.Map;

/**
 * Keeps the commands of an ALTER in their order. One statement runs its commands on parts first,
 * then those on the definition, and then those on rows. Where that would change the result, the
 * statement is divided.
 *
 * @param create the definition before the commands
 */
record AlterOrder(
    TableState table, CreateTable create, List<Command> commands, Map<String, Literal> settings) {

  /** The number of commands at the start that can run as one statement. */
  int firstCount() {
    int count = commands.size() - DdlStatements.afterMutation(commands).size();
    for (int i = 1; i < count; i++) {
      if (overtakesRows(i)
          || (DdlStatements.carriesRows(commands.get(i)) && !ofDefinition(i).isEmpty())) {
        return i;
      }
    }
    return count;
  }

  /** Whether the command at an index changes what the commands on rows ahead of it use. */
  boolean overtakesRows(int index) {
    return !ofRows(index).isEmpty()
        && isOfDefinition(commands.get(index))
        && RowRules.overtakes(
            table.definition(create),
            () -> table.definition(after(commands.size())),
            commands.get(index),
            ofRows(index));
  }

  /** Refuses a command that does not fit the definition of its turn, before any takes effect. */
  void check() {
    int count = firstCount();
    CreateTable after = after(count);
    if (!ofRows(count).isEmpty()) {
      RowRules.check(table.definition(after), ofRows(count));
    }
    if (count < commands.size()) {
      new AlterOrder(table, after, commands.subList(count, commands.size()), settings).check();
    }
  }

  /** The definition that the first commands leave. */
  CreateTable after(int count) {
    return ofDefinition(count).isEmpty()
        ? create
        : Alteration.of(create, ofDefinition(count), table.profile(), settings).create();
  }

  private List<Command> ofRows(int count) {
    return commands.stream().limit(count).filter(RowRules::serves).toList();
  }

  private List<Command> ofDefinition(int count) {
    return commands.stream().limit(count).filter(AlterOrder::isOfDefinition).toList();
  }

  private static boolean isOfDefinition(Command command) {
    return !PartitionCommands.serves(command) && !RowRules.serves(command);
  }
}
