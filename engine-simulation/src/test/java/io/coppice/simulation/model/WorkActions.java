package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Feature.BASIC;
import static io.coppice.simulation.model.Feature.CATALOG;
import static io.coppice.simulation.model.Feature.CRASHES;
import static io.coppice.simulation.model.Feature.LAG;
import static io.coppice.simulation.model.Feature.MERGES;
import static io.coppice.simulation.model.Feature.TTL;

import io.coppice.coordination.sim.Fault;
import io.coppice.engine.Engine;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** The lines that hold background work back, let it run, or break it off. None changes a row. */
final class WorkActions {
  static final String REST = "@finish all work";

  /** From then on, a read-only engine opens the directory within statements. */
  static final String WATCH = "@read at each rename";

  private WorkActions() {}

  static List<Action> all() {
    return List.of(
        directive(REST, BASIC, 1, client -> client.run.rest()),
        directive("@wait {millisNumber} ms", BASIC, 2, client -> pass(client, "millisNumber", 1)),
        directive("@wait {secondsNumber} s", TTL, 3, client -> pass(client, "secondsNumber", 1000)),
        directive("@run background work", BASIC, 1, WorkActions::runBackgroundWork)
            .when(draws -> !draws.replicated()),
        directive("@begin a task of {table}", BASIC, 3, WorkActions::beginTask)
            .when(draws -> !draws.replicated()),
        directive("@finish the tasks", BASIC, 2, client -> client.machines.finishTasks())
            .when(draws -> !draws.replicated()),
        directive(WATCH, BASIC, 0, client -> {}),
        directive("@stall at request {requestNumber}", LAG, 4, WorkActions::stall),
        directive("@release the request", LAG, 3, client -> client.run.release())
            .when(Draws::stalled),
        stop("MERGES", BASIC, 1),
        stop("TTL MERGES", TTL, 1),
        stop("MOVES", CATALOG, 1),
        stop("MERGES", LAG, 2).when(Draws::replicated),
        stop("FETCHES", LAG, 3).when(Draws::replicated),
        stop("REPLICATION QUEUES", LAG, 3).when(Draws::replicated),
        stop("PULLING REPLICATION LOG", LAG, 2).when(Draws::replicated),
        stop("REPLICATED SENDS", LAG, 1).when(Draws::replicated),
        stop("CLEANUP", LAG, 1).when(Draws::replicated),
        new Action("SYSTEM START", BASIC, 2, "SYSTEM START {stoppedWork}")
            .that(FOLLOWS_QUEUED_ROWS),
        new Action("SYNC REPLICA", LAG, 1, "SYSTEM SYNC REPLICA {table}").when(Draws::replicated),
        new Action("RESTART REPLICA", LAG, 1, "SYSTEM RESTART REPLICA {table}")
            .when(Draws::replicated),
        new Action("CHECK TABLE", MERGES, 1, "CHECK TABLE {table}").by(WorkActions::check),
        new Action("offline", LAG, 2, "@go offline")
            .when(Draws::replicated)
            .by(client -> client.machine.stop()),
        new Action("cut off", LAG, 1, "@lose ZooKeeper")
            .when(Draws::replicated)
            .by(client -> client.machine.ensemble().setReachable(false)),
        new Action("restart", CRASHES, 2, "@restart")
            .by(client -> client.machines.restart(client.machine)),
        crash("@cut the power at disk operation {operationNumber}", 6, false),
        crash("@kill at disk operation {operationNumber}", 2, true),
        new Action("crash at a request", CRASHES, 3, "@cut the power after request {requestNumber}")
            .when(Draws::replicated)
            .by(client -> client.machines.crashAt(client.machine, client.number("requestNumber"))),
        new Action("lost request", CRASHES, 5, "@fail request {requestNumber} by {faultName}")
            .when(Draws::replicated)
            .by(
                client ->
                    client.machines.failAt(
                        client.machine,
                        client.number("requestNumber"),
                        Fault.valueOf(client.get("faultName")))));
  }

  private static Action directive(String text, Feature feature, int weight, Consumer<Client> how) {
    return new Action(text, feature, weight, text).that(FOLLOWS_QUEUED_ROWS).by(how);
  }

  private static Action stop(String work, Feature feature, int weight) {
    return new Action("STOP " + work, feature, weight, "SYSTEM STOP " + work)
        .that(FOLLOWS_QUEUED_ROWS)
        .by(
            client -> {
              client.machines.stopped.add(work);
              client.send();
            });
  }

  /** The crash comes within the machine's next line, or else right after it. */
  private static Action crash(String text, int weight, boolean kill) {
    return directive(
        text,
        CRASHES,
        weight,
        client ->
            client.run.crashInNextLine(client.machine, client.number("operationNumber"), kill));
  }

  private static void pass(Client client, String placeholder, long unitMillis) {
    client.machines.world.run(Duration.ofMillis(client.number(placeholder) * unitMillis));
  }

  private static void runBackgroundWork(Client client) {
    client.machines.finishTasks();
    client.call(Engine::runBackgroundWork);
  }

  private static void beginTask(Client client) {
    client.call(engine -> client.machines.beginTask(client.table()));
  }

  private static void stall(Client client) {
    client.skipUnless(!client.machines.stalled() && client.run.isAlone());
    client.machines.stallAt(client.machine, client.number("requestNumber"));
  }

  private static void check(Client client) {
    List<String> results =
        client.machine.sql(client.line.text() + " SETTINGS check_query_single_value_result = 0");
    if (results.stream().anyMatch(result -> result.contains("\t0\t"))) {
      throw new Finding(Finding.Kind.BROKEN_INVARIANT, "CHECK TABLE finds " + results);
    }
  }
}
