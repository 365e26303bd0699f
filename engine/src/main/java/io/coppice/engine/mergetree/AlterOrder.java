package io.coppice.engine.mergetree;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.distributed.ddl.DdlStatements;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.PendingDefaults;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.Recomputation;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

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
      if (DdlStatements.followsRename(commands.subList(0, i), commands.get(i))
          || mustWait(i)
          || followsTtl(i)
          || joinsRecomputation(i)
          || (DdlStatements.isOrderedPartCommand(commands.get(i)) && !ofDefinition(i).isEmpty())) {
        return i;
      }
    }
    return count;
  }

  /** Whether a mutation would share its pass with an earlier TTL, which a pass carries out last. */
  private boolean followsTtl(int index) {
    if (!RowRules.serves(commands.get(index))
        || Replication.of(create)
        || ofDefinition(index).stream()
            .noneMatch(one -> PendingExpiry.isSetBy(one) || one instanceof Alter.MaterializeTtl)) {
      return false;
    }
    return definitionBefore(index)
        .filter(before -> PendingExpiry.isChangedBy(List.of(commands.get(index)), before))
        .isPresent();
  }

  /**
   * Whether a new expression would replace stored values, only because it reads a column whose
   * meaning an earlier command changes.
   */
  private boolean joinsRecomputation(int index) {
    Command command = commands.get(index);
    if (!(command instanceof Alter.ModifyColumn) || !PendingDefaults.isSetBy(command)) {
      return false;
    }
    List<Command> joined = recomputedBy(index, index + 1);
    return !joined.isEmpty() && !joined.equals(recomputedBy(index, index));
  }

  /** What the first commands compute again, under the definition that {@code count} leave. */
  private List<Command> recomputedBy(int first, int count) {
    List<Command> ahead = ofDefinition(first);
    return ahead.isEmpty()
        ? List.of()
        : definitionBefore(count)
            .map(definition -> Recomputation.of(table.definition(create), definition, ahead))
            .orElse(List.of());
  }

  /** Empty if the commands ahead of an index give a valid definition only with the later ones. */
  private Optional<TableDefinition> definitionBefore(int index) {
    try {
      return Optional.of(table.definition(after(index)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    }
  }

  /** Whether the command at an index changes what the mutations of the commands ahead of it use. */
  boolean mustWait(int index) {
    Command command = commands.get(index);
    if (!isOfDefinition(command)) {
      return false;
    }
    // A replica renames before it clears.
    if (Replication.of(create) && RowRules.renamesCleared(List.of(command), ofDefinition(index))) {
      return true;
    }
    return replacesMaterializedTtl(index)
        || (!ofRows(index).isEmpty()
            && RowRules.overtakes(
                table.definition(create),
                () -> table.definition(after(commands.size())),
                command,
                ofRows(index)))
        || (PendingDefaults.isSetBy(command) && overtakesByDefault(index));
  }

  /** One statement would materialize the TTL that it leaves. */
  private boolean replacesMaterializedTtl(int index) {
    List<Command> others = new ArrayList<>(commands.subList(0, index + 1));
    if (commands.get(index) instanceof Alter.MaterializeTtl
        || !others.removeIf(Alter.MaterializeTtl.class::isInstance)) {
      return false;
    }
    AlterOrder without = new AlterOrder(table, create, others, settings);
    return without
        .definitionBefore(others.size() - 1)
        .flatMap(
            before ->
                without
                    .definitionBefore(others.size())
                    .filter(after -> !after.ttl().equals(before.ttl())))
        .isPresent();
  }

  private boolean overtakesByDefault(int index) {
    List<Command> ahead = ofDefinition(index);
    List<Command> earlier = new ArrayList<>();
    if (ofRows(index).isEmpty() && ahead.stream().noneMatch(RowRules::waits)) {
      return false;
    }
    Optional<TableDefinition> known = definitionBefore(index);
    if (known.isEmpty()) {
      return false;
    }
    TableDefinition before = known.get();
    earlier.addAll(Recomputation.of(table.definition(create), before, ahead));
    ahead.stream().filter(Alter.ClearElement.class::isInstance).forEach(earlier::add);
    earlier.addAll(ofRows(index));
    return !earlier.isEmpty()
        && new PendingDefaults(
                before,
                List.of(commands.get(index)),
                List.of(),
                table.definition(after(commands.size())))
            .overtaking(earlier)
            .isPresent();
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
    CreateTable after = create;
    List<Command> piece = new ArrayList<>();
    for (Command command : ofDefinition(count)) {
      if (DdlStatements.followsRename(piece, command)) {
        after = Alteration.of(after, piece, table.profile(), settings).create();
        piece.clear();
      }
      piece.add(command);
    }
    return piece.isEmpty()
        ? after
        : Alteration.of(after, piece, table.profile(), settings).create();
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
