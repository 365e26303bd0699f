package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.replicated.exchange.SimPartTransport;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import io.coppice.simulation.hunt.Plot.Feature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** One seed: clients and mishaps side by side in bad weather, then calm, then the checkers. */
final class Story {
  private final SimWorld world;
  private final Plot plot;
  private final Cast cast;
  private final Clients clients;
  private final Mishaps mishaps;

  Story(SimWorld world, Plot plot, Variant variant) {
    this.world = world;
    this.plot = plot;
    world.trace(plot::toString);
    cast = new Cast(world, plot, variant);
    clients = new Clients(cast);
    mishaps = new Mishaps(cast);
  }

  /** Throws an {@link AssertionError} that says what went wrong, if anything does. */
  void tell() {
    storm();
    world.trace(() -> "calm");
    world.setWeather(new Weather(0.01, 0, 0, 0));
    world.transport().calm();
    world.run(Weather.LONGEST_LINGER);
    if (plot.theme() == Plot.Theme.DAMAGE) {
      world.settle();
      world.everywhere("CHECK TABLE t");
      world.run(Duration.ofSeconds(1));
    }
    world.settle();
    checkRows(cast.any());
    cast.ledger.endAll();
    cast.pause(1);
    clients.sendAgain();
    world.check();
    Check.invariant(
        cast.replicas.stream().map(this::checkRows).distinct().count() == 1,
        "replicas read the same parts differently");
    for (String line : world.logged()) {
      Check.invariant(
          plot.has(Feature.ODD_REPLICA)
              || plot.has(Feature.SERVER)
              || !line.contains("compare versions and settings"),
          "equal replicas made different parts: %s",
          line);
      Check.invariant(
          plot.theme() == Plot.Theme.DAMAGE
              || !line.contains(" is broken") && !line.contains(" is lost:"),
          "a part was broken or lost though none was damaged: %s",
          line);
      Check.invariant(
          line.contains("the engine is closed") && line.startsWith("FINE")
              || !line.contains("java.lang.") && !line.contains("java.util."),
          "a programming error was logged: %s",
          line);
    }
  }

  private void storm() {
    world.setWeather(plot.weather());
    if (plot.has(Feature.BAD_TRANSFERS)) {
      for (SimPartTransport.Fault fault : SimPartTransport.Fault.values()) {
        world.transport().chance(fault, cast.pick(0.0, 0.03, 0.2));
      }
    }
    List<SimWorld.Task<?>> tasks = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      tasks.add(repeat(4 * plot.length(), 1, clients::insert));
      tasks.add(repeat(2 * plot.length(), 2, clients::other));
      tasks.add(repeat(plot.length(), 3, mishaps::any));
    }
    tasks.add(repeat(cast.pick(0, 2, 4) * plot.length(), 1, mishaps::holdUp));
    tasks.add(repeat(plot.has(Feature.UPGRADE) ? 1 : 0, 1, mishaps::upgrade));
    tasks.add(repeat(plot.has(Feature.NEWCOMER) ? 1 : 0, 1, mishaps::newcomer));
    tasks.add(repeat(plot.theme() == Plot.Theme.DAMAGE ? 1 : 0, 1, mishaps::damage));
    tasks.forEach(SimWorld.Task::join);
    if (plot.has(Feature.CRASHES) && cast.random.nextInt(4) == 0) {
      mishaps.blackout();
    }
  }

  private SimWorld.Task<?> repeat(int times, int paces, Runnable action) {
    return world.begin(
        () -> {
          for (int i = 0; i < times; i++) {
            cast.pause(paces);
            action.run();
          }
          return times;
        });
  }

  private List<List<String>> checkRows(SimReplica replica) {
    List<List<String>> tables =
        plot.tables().stream()
            .map(table -> replica.sql("SELECT * FROM " + table).stream().sorted().toList())
            .toList();
    if (plot.has(Feature.PROJECTIONS)) {
      Projections.check(replica);
    }
    cast.ledger.checkAtRest(tables.get(0), tables.size() > 1 ? tables.get(1) : List.of());
    return tables;
  }
}
