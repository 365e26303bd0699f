package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.simulation.model.Action.Trait;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The inserts that were acknowledged and may not be written yet. The model has their rows at once,
 * with the two exceptions of {@code wait_for_async_insert = 0}. The rows may go missing if their
 * machine fails first. If their replica loses its session first, they may take effect after later
 * statements, because no other replica can ask for them.
 */
final class QueuedInserts {
  private final Model model;
  private final List<Queued> inserts = new ArrayList<>();

  private enum Stage {
    WAITING,
    LATE,
    WRITTEN
  }

  private static final class Queued {
    final Client client;
    final Step step;

    final int announcementCount;
    Set<String> announcements;
    Stage stage = Stage.WAITING;

    Queued(Client client, Step step) {
      this.client = client;
      this.step = step;

      this.announcements = announcements();
      this.announcementCount = announcements.size();
    }

    /** The znodes by which other replicas ask this machine for rows. They end with its session. */
    private Set<String> announcements() {
      String pattern = ".*/replicas/" + client.machine.name() + "\\d*/coppice_v1_queued_.*";
      return client.machines.world.keeper().paths().stream()
          .filter(path -> path.matches(pattern))
          .collect(Collectors.toSet());
    }

    /** Whether the machine has lacked a session at some time since the last call. */
    boolean hasLackedSession() {
      Set<String> before = announcements;
      announcements = announcements();
      return before.size() < announcementCount || !announcements.containsAll(before);
    }
  }

  QueuedInserts(Model model) {
    this.model = model;
  }

  /** Notes an insert that the model applies next. */
  void add(Client insert, Step step) {
    model.record();
    inserts.add(new Queued(insert, step));
  }

  boolean isEmpty() {
    return inserts.isEmpty();
  }

  /** Whether a line could run before the queued rows are written, and so miss them. */
  boolean mayBeOvertakenBy(Line line) {
    // Which of two inserts gets a unique key is known only within one batch.
    boolean competes =
        !line.get("rows").isEmpty()
            && inserts.stream().anyMatch(insert -> !form(insert.client.line).equals(form(line)))
            && model.states().get(0).tables.values().stream().anyMatch(table -> table.uniqueKey);
    return !line.is(Trait.FOLLOWS_QUEUED_ROWS)
        || competes
        || line.text().contains("(SELECT")
        || line.session() != 0;
  }

  private static String form(Line insert) {
    return insert.text().replace(insert.get("rows"), "");
  }

  /**
   * Notes which rows the line that has just run may have overtaken, before the model applies it.
   */
  void noteSessions() {
    for (Queued insert : inserts) {
      Client client = insert.client;
      if (insert.stage == Stage.WRITTEN || !client.isConnected()) {
        continue;
      }
      if (!insert.hasLackedSession()) {
        if (client.engine.asyncInserts().waiting().isEmpty()) {
          noteWritten(insert);
        }
      } else if (insert.stage == Stage.WAITING) {
        insert.stage = Stage.LATE;
        model.postpone(insert.step, client.machines.nowSeconds());
      }
    }
    advanceLate();
  }

  private void advanceLate() {
    inserts.stream()
        .filter(insert -> insert.stage == Stage.LATE)
        .findFirst()
        .ifPresent(insert -> model.advanceLate(any -> false, insert.client.machines.nowSeconds()));
  }

  private void noteWritten(Queued insert) {
    if (insert.stage == Stage.LATE) {
      model.advanceLate(insert.client.line::equals, insert.client.machines.nowSeconds());
    }
    insert.stage = Stage.WRITTEN;
  }

  /** Notes the rows that a failure may have lost. */
  void noteLosses() {
    advanceLate();
    for (Queued insert : inserts) {
      Client client = insert.client;
      if (!client.isConnected()) {
        noteWritten(insert);
        mayLose(client);
      } else if (client.machines.kind.replicated()
          && !client.engine.asyncInserts().lostRows().isEmpty()) {
        mayLose(client);
      }
    }
    inserts.removeIf(insert -> !insert.client.isConnected());
  }

  void flush() {
    for (Queued insert : inserts) {
      noteWritten(insert);
      try {
        insert.client.machine.sql("SYSTEM FLUSH ASYNC INSERT QUEUE");
      } catch (EngineException e) {
        if (e.code() != ErrorCode.VIOLATED_CONSTRAINT) {
          mayLose(insert.client);
        }
      }
    }
    noteLosses();
    inserts.clear();
    model.stopRecording();
  }

  private void mayLose(Client insert) {
    model.change(state -> Inserts.mayLose(state, insert.line));
  }
}
