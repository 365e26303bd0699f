package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.model.Action.Trait;
import java.util.ArrayList;
import java.util.List;

/**
 * The inserts that were acknowledged and may not be written yet. The model has their rows at once,
 * and lets them go missing if their machine fails first.
 */
final class QueuedInserts {
  private final Model model;
  private final List<Client> inserts = new ArrayList<>();

  QueuedInserts(Model model) {
    this.model = model;
  }

  void add(Client insert) {
    inserts.add(insert);
  }

  boolean isEmpty() {
    return inserts.isEmpty();
  }

  /** Whether a line could run before the queued rows are written, and so miss them. */
  boolean mayBeOvertakenBy(Line line) {
    // Which of two inserts gets a unique key is known only within one batch.
    boolean competes =
        !line.get("rows").isEmpty()
            && inserts.stream().anyMatch(insert -> !form(insert.line).equals(form(line)))
            && model.states().get(0).tables.values().stream().anyMatch(table -> table.uniqueKey);
    return !line.is(Trait.FOLLOWS_QUEUED_ROWS)
        || competes
        || line.text().contains("(SELECT")
        || line.session() != 0;
  }

  private static String form(Line insert) {
    return insert.text().replace(insert.get("rows"), "");
  }

  /** Notes the rows that a failure may have lost. */
  void noteLosses() {
    for (Client insert : List.copyOf(inserts)) {
      if (!insert.isConnected()
          || (insert.machines.kind.replicated()
              && !insert.engine.asyncInserts().lostRows().isEmpty())) {
        mayLose(insert);
      }
    }
    inserts.removeIf(insert -> !insert.isConnected());
  }

  void flush() {
    for (Client insert : inserts) {
      try {
        insert.machine.sql("SYSTEM FLUSH ASYNC INSERT QUEUE");
      } catch (EngineException e) {
        if (e.code() != ErrorCode.VIOLATED_CONSTRAINT) {
          mayLose(insert);
        }
      }
    }
    noteLosses();
    inserts.clear();
  }

  private void mayLose(Client insert) {
    model.change(state -> Inserts.mayLose(state, insert.line));
  }
}
