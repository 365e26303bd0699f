package io.coppice.simulation.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * One seed of {@link RunbookSimulationTest}: jobs one after the other, among writers and faults.
 */
final class RunbookRun {
  private static final int JOBS = 3;

  private final long seed;
  private final List<Job> done = new ArrayList<>();
  private final RowLedger ledger = new RowLedger();
  private Optional<Operator> operator = Optional.empty();
  private boolean working = true;

  /** Changes the sessions of all machines. It is told whether a RESTORE is running. */
  interface Fault {
    Coordinator plant(Coordinator session, BooleanSupplier restoring);
  }

  /**
   * What a run has done.
   *
   * @param reportedLosses tables that lack rows, and that a finding names
   */
  record Outcome(List<Job> jobs, long rowCount, int reportedLosses) {}

  private RunbookRun(long seed) {
    this.seed = seed;
  }

  /** Draws the jobs from a list. The first follows from the seed, so that few seeds reach all. */
  static Outcome run(long seed, List<Job> jobs, Fault fault) {
    RunbookRun run = new RunbookRun(seed);
    BooleanSupplier restoring = () -> run.operator.filter(Operator::restoring).isPresent();
    try (RunbookWorld cluster =
        new RunbookWorld(seed, session -> fault.plant(session, restoring))) {
      return run.run(cluster, jobs);
    } catch (AssertionError | EngineException e) {
      throw new AssertionError("seed " + seed + ", " + run.done + ": " + e.getMessage(), e);
    }
  }

  private Outcome run(RunbookWorld cluster, List<Job> jobs) {
    SimWorld world = cluster.world;
    Operator acting = new Operator(cluster, ledger);
    operator = Optional.of(acting);
    world.setWeather(new Weather(0.2, 0.02, cluster.random.nextBoolean() ? 0.003 : 0, 0.2));
    SimWorld.Task<Boolean> faults = world.begin(() -> cutPower(cluster));
    for (int i = 0; i < JOBS; i++) {
      cluster.pause(8000);
      done.add(i == 0 ? jobs.get(Math.floorMod(seed, jobs.size())) : cluster.any(jobs));
      acting.run(done.get(i));
    }
    working = false;
    faults.join();
    world.setWeather(Weather.CALM);
    List<Writer> running = acting.writers.stream().filter(writer -> !writer.stopped()).toList();
    running.forEach(Writer::stop);
    acting.tasks.forEach(SimWorld.Task::join);
    running.forEach(Writer::flush);
    cluster.machines.forEach(machine -> cluster.sync(machine, List.of()));
    world.settle();
    return new Outcome(done, ledger.acknowledgedCount(), check(cluster));
  }

  private boolean cutPower(RunbookWorld cluster) {
    while (working) {
      cluster.pause(60_000);
      SimReplica victim = cluster.any(cluster.machines);
      if (working && victim.up() && !cluster.reserved.contains(victim)) {
        victim.crash();
        cluster.pause(3000);
        cluster.restart(victim);
      }
    }
    return true;
  }

  private int check(RunbookWorld cluster) {
    List<String> findings = cluster.findings();
    int reported = 0;
    for (String table : ledger.tables()) {
      List<RowLedger.Row> first = rows(cluster, "a", table);
      assertThat(rows(cluster, "b", table)).as("rows of %s on b", table).isEqualTo(first);
      List<RowLedger.Row> found = new ArrayList<>(first);
      if (!table.equals(Operator.TOTAL)) {
        found.addAll(rows(cluster, "c", table));
      }
      assertThat(ledger.surplus(table, found)).as("surplus rows of %s", table).isEmpty();
      List<RowLedger.Row> missing = ledger.missing(table, found);
      boolean mayLose = done.contains(Job.LOSE_A_PART) || done.contains(Job.RESTORE_ZOOKEEPER);
      boolean said =
          findings.stream()
              .filter(one -> one.startsWith("LOST_PARTS") || one.startsWith("SET_ASIDE_PARTS"))
              .anyMatch(one -> one.contains(table));
      if (!mayLose || !said) {
        assertThat(missing)
            .as("missing rows of %s, with the findings %s", table, findings)
            .isEmpty();
      }
      reported += missing.isEmpty() ? 0 : 1;
    }
    return reported;
  }

  static List<RowLedger.Row> rows(RunbookWorld cluster, String machine, String table) {
    return cluster.machine(machine).sql("SELECT who, n FROM " + table + " ORDER BY who, n").stream()
        .map(row -> row.split("\t", -1))
        .map(row -> new RowLedger.Row(Integer.parseInt(row[0]), Long.parseLong(row[1])))
        .toList();
  }
}
