package io.coppice.engine.table;

import io.coppice.engine.alter.RowRules;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTable.Assignment;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.statement.CreateTable.TtlElement;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Follows the renames of one ALTER back, so that its checks find each column. Immutable. */
public record FormerNames(CreateTable table, List<Alter.Command> commands) {
  /** The former names by the new ones, when a command runs. Commands about rows run last. */
  public Map<String, String> at(int place) {
    Map<String, String> former = new HashMap<>();
    for (Alter.Command command :
        RowRules.serves(commands.get(place)) ? commands : commands.subList(0, place)) {
      if (command instanceof Alter.RenameColumn rename
          && table.columns().stream().anyMatch(one -> one.name().equals(rename.from()))) {
        former.put(rename.to(), rename.from());
      }
    }
    return former;
  }

  /** The commands with the former names of the columns that they change. Expressions stay. */
  public List<Alter.Command> applied() {
    return IntStream.range(0, commands.size())
        .mapToObj(i -> applied(commands.get(i), at(i)))
        .toList();
  }

  private static Alter.Command applied(Alter.Command command, Map<String, String> former) {
    if (command instanceof Alter.RemoveProperty remove && former.containsKey(remove.column())) {
      return new Alter.RemoveProperty(
          former.get(remove.column()), remove.ifExists(), remove.property());
    } else if (command instanceof Alter.ClearElement clear && former.containsKey(clear.name())) {
      return new Alter.ClearElement(
          clear.element(), former.get(clear.name()), clear.ifExists(), clear.partition());
    } else if (command instanceof Alter.MaterializeElement again
        && former.containsKey(again.name())) {
      return new Alter.MaterializeElement(
          again.element(), former.get(again.name()), again.ifExists(), again.partition());
    } else if (command instanceof Alter.ModifyTtl modify) {
      return new Alter.ModifyTtl(
          modify.elements().stream().map(rule -> applied(rule, former)).toList());
    }
    return command;
  }

  private static TtlElement applied(TtlElement rule, Map<String, String> former) {
    if (!(rule.action() instanceof TtlAction.GroupBy group)) {
      return rule;
    }
    List<Assignment> assignments =
        group.assignments().stream()
            .map(
                set ->
                    new Assignment(
                        former.getOrDefault(set.column(), set.column()), set.expression()))
            .toList();
    return new TtlElement(rule.expression(), new TtlAction.GroupBy(group.keys(), assignments));
  }
}
