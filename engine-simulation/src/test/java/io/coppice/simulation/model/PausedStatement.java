package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.model.Action.Trait;
import io.coppice.simulation.model.Model.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A statement that has stalled, while later lines run. The model lets each of its pieces take
 * effect between any two of them.
 *
 * @param done the pieces that are known to have taken effect before it stalled
 * @param waiting the pieces that cannot take effect while it stalls
 */
record PausedStatement(
    Client client,
    SimWorld.Task<Boolean> task,
    List<Step> pieces,
    List<Step> done,
    List<Step> waiting) {
  private static final String MUTATIONS = "(ALTER )?(UPDATE|DELETE).*|(CLEAR|MATERIALIZE) COLUMN";

  /** Runs a line until it ends or stalls. Returns its task if it has stalled. */
  static Optional<SimWorld.Task<Boolean>> start(Client client) {
    SimWorld world = client.machines.world;
    SimWorld.Task<Boolean> task =
        world.begin(
            () -> {
              try {
                client.line.action().performer.accept(client);
                return true;
              } catch (Client.Skipped e) {
                return false;
              }
            });
    world.runUntil(Machines.TIMEOUT, () -> task.done() || client.machines.stalled());
    if (!task.done() && client.machines.stalled()) {
      return Optional.of(task);
    }
    client.skipUnless(task.join());
    return Optional.empty();
  }

  static PausedStatement of(Client client, Step step, SimWorld.Task<Boolean> task, State state) {
    Line line = step.line();
    List<Step> pieces = List.of(step);
    List<Step> done = new ArrayList<>();
    List<Step> waiting = new ArrayList<>();
    if (line.has(BackupActions.RESTORES)) {
      List<String> tables = BackupActions.tables(line);
      pieces = IntStream.range(0, 2 * tables.size()).mapToObj(step::only).toList();
      client.machines.world.run(Duration.ofMillis(100));
      for (int i = 0; i < tables.size(); i++) {
        if (BackupActions.isKnownElsewhere(client, tables.get(i))) {
          done.add(pieces.get(2 * i));
          // Otherwise it may end before an equal RESTORE begins, which then adds the rows again.
          if (client.machines.holds(client)) {
            waiting.add(pieces.get(2 * i + 1));
          }
        }
      }
    } else if ((!line.get("rows").isEmpty() && !commitsAtOnce(line, state))
        || line.calls().stream().allMatch(call -> call.action().name.matches(MUTATIONS))
        || (line.calls().size() == 1 && dropsAll(line))) {
      // A block of an insert, a mutation or a drop takes its number in each partition by itself.
      int blocks = Inserts.blockCount(line.calls().get(0));
      pieces = IntStream.range(0, blocks * Row.PARTITIONS).mapToObj(step::only).toList();
    }
    return new PausedStatement(client, task, pieces, done, waiting);
  }

  /** The partitions of a token's block share a commit. A view gets them later. */
  private static boolean commitsAtOnce(Line insert, State state) {
    Line.Call call = insert.calls().get(0);
    return !Inserts.token(call).isEmpty()
        && Inserts.blockCount(call) == 1
        && !Inserts.feedsView(state, insert.get("table"));
  }

  static boolean isMutation(Line line) {
    return line.has(MUTATIONS);
  }

  private static boolean dropsAll(Line line) {
    return line.has("TRUNCATE|(DROP|DETACH) PARTITION")
        && line.calls().get(0).partition().isEmpty();
  }

  /** Waits for its end. */
  Outcome join() {
    try {
      task.join();
      return Outcome.ACKNOWLEDGED;
    } catch (EngineException e) {
      client.machines.world.trace(() -> client.line + ": " + Refusals.text(e));
      client.machines.awaitLateRequests();
      return client.line.is(Trait.RESUMES) ? Outcome.UNKNOWN : Refusals.outcome(client.line, e);
    }
  }
}
