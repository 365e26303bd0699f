package io.coppice.engine.alter;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the changes of a DEFAULT, MATERIALIZED or ALIAS expression that must wait for unfinished
 * mutations, because a mutation runs under the table's present definition.
 *
 * @param commands those that lead from one definition to the other
 * @param rows the commands of the same statement that change rows
 */
@Internal
public record PendingDefaults(
    TableDefinition before, List<Command> commands, List<Command> rows, TableDefinition after) {

  private static final Set<Alter.Property> EXPRESSIONS =
      Set.of(Alter.Property.DEFAULT, Alter.Property.MATERIALIZED, Alter.Property.ALIAS);

  /** Whether a command sets or removes the expression of a column. */
  public static boolean isSetBy(Command command) {
    return !column(command).isEmpty();
  }

  private static String column(Command command) {
    if (command instanceof Alter.AddColumn add && add.column().defaults().isPresent()) {
      return add.column().name();
    }
    if (command instanceof Alter.ModifyColumn modify && modify.column().defaults().isPresent()) {
      return modify.column().name();
    }
    return command instanceof Alter.RemoveProperty remove && EXPRESSIONS.contains(remove.property())
        ? remove.column()
        : "";
  }

  /** The first command under which the commands of earlier mutations would store other values. */
  public Optional<Command> overtaking(List<Command> earlier) {
    if (earlier.isEmpty() || commands.stream().noneMatch(PendingDefaults::isSetBy)) {
      return Optional.empty();
    }
    Footprint meant = footprint(earlier, before);
    Set<String> written = footprint(earlier, after).writes();
    // Such a command stores all defaults, which then miss what the later ones write.
    List<Command> afterStoring =
        earlier.stream().noneMatch(this::storesDefaults)
            ? List.of()
            : Stream.concat(earlier.stream(), rows.stream())
                .dropWhile(one -> !storesDefaults(one))
                .skip(1)
                .toList();
    Set<String> missed = footprint(afterStoring, after).writes();
    TableDependencies dependencies = TableDependencies.of(after);
    Set<String> used = new HashSet<>(meant.reads());
    // A cleared column is not stored, so it follows any default.
    used.addAll(Footprint.of(MutationChain.ofRows(earlier, before), before).writes());
    for (ColumnDefinition column : after.storedColumns()) {
      String name = column.name();
      boolean isDefault = column.defaultKind() == DefaultKind.DEFAULT;
      Set<String> inputs = dependencies.closure(Set.of(name), any -> true);
      // A new MATERIALIZED column may be stored early, because each later change renews it.
      if (written.contains(name)
          ? !meant.writes().contains(name) && (isDefault || before.column(name).isPresent())
          : isDefault && !Collections.disjoint(inputs, missed)) {
        used.addAll(inputs);
        dependencies.renewedAfter(Set.of(name), any -> true).forEach(one -> used.add(one.name()));
      }
    }
    return commands.stream().filter(one -> used.contains(column(one))).findFirst();
  }

  /**
   * Refuses the commands if they would overtake those of unfinished mutations.
   *
   * @throws EngineException BAD_ARGUMENTS
   */
  public void refuseOvertaking(List<Command> unfinished) {
    Optional<Command> command = overtaking(unfinished);
    if (command.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s would change the values that an unfinished mutation of table %s writes;"
              + " wait until system.mutations shows that the mutation is done",
          command.get().text(),
          before.name());
    }
  }

  private boolean storesDefaults(Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.ApplyDeletedMask
        || (!after.ttl().isEmpty() && PendingExpiry.isCarriedOutBy(List.of(command), after));
  }

  /** Also finds what a CLEAR renews whose column a later command renames. */
  private static Footprint footprint(List<Command> earlier, TableDefinition table) {
    return Footprint.of(
        Stream.concat(earlier.stream(), MutationChain.ofRows(earlier, table).stream()).toList(),
        table);
  }
}
