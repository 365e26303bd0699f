package io.coppice.engine.replicated;

import io.coppice.engine.alter.Recomputation;
import io.coppice.engine.table.DetachedHistory;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.SchemaHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Several ALTERs of a replicated table, as {@link DetachedHistory} would have recorded them one by
 * one. Each recomputes the columns that were MATERIALIZED at its time. Immutable.
 */
final class MissedAlters {
  private final int firstVersion;
  private final SchemaHistory history;

  /** By version: the definition after each of the {@link RecomputingAlters}, and the last one. */
  private final NavigableMap<Integer, TableDefinition> definitions = new TreeMap<>();

  /**
   * The ALTERs after a version, up to the end of a history, where the definition is {@code last}.
   */
  MissedAlters(
      TableState table,
      int firstVersion,
      List<FormerSchema> recomputing,
      SchemaHistory history,
      TableDefinition last) {
    this.firstVersion = firstVersion;
    this.history = history;
    for (FormerSchema one : recomputing) {
      if (one.version() > firstVersion) {
        definitions.put(one.version(), table.definition(one.schema().appliedTo(table.create())));
      }
    }
    definitions.put(history.version(), last);
  }

  /** Gives the commands between two versions, whose changes of columns are known. */
  private interface Step {
    List<Command> commands(int from, int to, TableDefinition before, List<Command> changes);
  }

  /** All commands, for a part that has the definition {@code first}. */
  List<Command> commands(TableDefinition first) {
    return walk(
        first,
        (from, to, before, changes) ->
            Recomputation.completed(before, definitions.get(to), changes));
  }

  /**
   * Only the commands that compute values, for a part whose definition is unknown. They come from
   * the ALTERs' mutations, and use the last names of the columns.
   */
  List<Command> recomputations(List<MutationEntry> mutations) {
    Step ofMutations =
        (from, to, before, changes) -> {
          List<Command> commands = new ArrayList<>(changes);
          commands.addAll(
              DetachedHistory.recomputing(
                  mutations.stream()
                      .filter(one -> from < one.alterVersion() && one.alterVersion() <= to)
                      .flatMap(one -> one.parsedCommands().orElse(List.of()).stream())
                      .toList()));
          return commands;
        };
    return DetachedHistory.recomputing(walk(definitions.firstEntry().getValue(), ofMutations));
  }

  private List<Command> walk(TableDefinition first, Step step) {
    List<Command> all = new ArrayList<>();
    int from = firstVersion;
    TableDefinition before = first;
    for (var next : definitions.entrySet()) {
      int to = next.getKey();
      List<Command> commands = step.commands(from, to, before, history.until(to).since(from));
      all.addAll(DetachedHistory.ofAlter(before, next.getValue(), commands));
      from = to;
      before = next.getValue();
    }
    return all;
  }
}
