package io.coppice.simulation.hunt;

import io.coppice.base.check.Check;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.hunt.Plot.Feature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** What befalls the machines of a story, and what operators do to them. Each mishap passes. */
final class Mishaps {
  private final Cast cast;
  private final SimWorld world;
  private final Plot plot;
  private final SplittableRandom random;

  /** Machines that somebody will start again. */
  private final Set<SimReplica> attended = new HashSet<>();

  Mishaps(Cast cast) {
    this.cast = cast;
    world = cast.world;
    plot = cast.plot;
    random = cast.random;
  }

  /** One of those that the plot has, from its beginning to its end. */
  void any() {
    List<Consumer<SimReplica>> choices = new ArrayList<>();
    if (plot.has(Feature.CRASHES)) {
      choices.addAll(List.of(this::crash, this::crash, this::restart));
    }
    if (plot.has(Feature.CUTS)) {
      choices.addAll(
          List.of(
              this::cut,
              replica -> replica.ensemble().expireSession(cast.pick(Duration.ZERO, plot.pace()))));
    }
    if (plot.has(Feature.STOPS)) {
      choices.addAll(List.of(this::stopActivity, this::stopActivity));
    }
    if (plot.has(Feature.FULL_DISK)) {
      choices.addAll(List.of(this::fillDisk, this::fillDisk));
    }
    if (!choices.isEmpty()) {
      attend(cast.any(), Plot.pick(random, choices));
    }
  }

  /** Holds up some transaction, or its answer, for so long that other statements come between. */
  void holdUp() {
    atSomeTransaction(cast.any(), () -> cast.pause(3));
  }

  private void atSomeTransaction(SimReplica replica, Runnable action) {
    Predicate<List<Op>> which =
        SimEnsemble.touching(cast.pick("/log/log-", "/log/log-", "/parts/", "/queue/", "/block-"));
    if (random.nextInt(3) > 0) {
      replica.ensemble().beforeNext(which, action);
    } else {
      replica.ensemble().afterNext(which, action);
    }
  }

  /** All lose power at once: no copy makes up for another that was not synced. */
  void blackout() {
    cast.replicas.forEach(SimReplica::crash);
    cast.replicas.forEach(SimReplica::start);
  }

  private void fillDisk(SimReplica replica) {
    world.trace(() -> replica + " runs out of space");
    SimDisk disk = replica.disk().withCapacity(Long.MAX_VALUE);
    long usedBytes = Long.MAX_VALUE - replica.call(Duration.ZERO, engine -> disk.freeBytes());
    disk.withCapacity(usedBytes + random.nextInt(cast.pick(1, 2000)));
    away();
    disk.withCapacity(1L << 40);
  }

  private void attend(SimReplica replica, Consumer<SimReplica> mishap) {
    if (attended.add(replica)) {
      mishap.accept(replica);
      attended.remove(replica);
    }
  }

  private void away() {
    cast.pause(3);
    world.run(Duration.ofSeconds(cast.pick(0, 0, plot.has(Feature.SHORT_LOG) ? 15 : 1)));
  }

  /** In the middle of its next work on the disk; sometimes once more as it recovers. */
  private void crash(SimReplica replica) {
    do {
      SimDisk disk = replica.disk();
      if (random.nextInt(3) == 0) {
        atSomeTransaction(replica, () -> disk.crashAt(disk.operations() + random.nextInt(5)));
      } else {
        disk.crashAt(disk.operations() + random.nextInt(cast.pick(10, 50, 150)));
      }
      cast.pause(3);
      replica.crash();
      away();
      replica.start();
    } while (random.nextInt(4) == 0);
  }

  private void restart(SimReplica replica) {
    if (random.nextBoolean()) {
      cast.attempt(replica, "SYSTEM RESTART REPLICA t");
    } else {
      replica.stop();
      away();
      replica.start();
    }
  }

  private void cut(SimReplica replica) {
    Consumer<Boolean> way =
        random.nextInt(4) == 0 ? world.keeper()::setAvailable : replica.ensemble()::setReachable;
    world.trace(() -> replica + " is cut off");
    way.accept(false);
    away();
    way.accept(true);
  }

  private void stopActivity(SimReplica replica) {
    String what = cast.pick("FETCHES", "MERGES", "REPLICATED SENDS", "REPLICATION QUEUES");
    replica.sql("SYSTEM STOP " + what);
    away();
    replica.sql("SYSTEM START " + what);
  }

  /** Lifts the pin of one replica after the other, each with a restart. */
  void upgrade() {
    for (SimReplica next : List.copyOf(cast.replicas)) {
      cast.pause(4);
      attend(
          next,
          replica -> {
            plot.tables()
                .forEach(
                    table ->
                        cast.attempt(
                            replica,
                            "ALTER TABLE "
                                + table
                                + " MODIFY SETTING replicated_format_version = 8"));
            replica.start();
          });
    }
  }

  /** A replica joins. It stays and gets clients, or it has none and goes for good. */
  void newcomer() {
    cast.pause(5);
    SimReplica newcomer = cast.machine("new");
    // The definition that it copies may lag behind an ALTER.
    ErrorCode[] outdated =
        plot.has(Feature.PROJECTIONS)
            ? new ErrorCode[] {ErrorCode.INCOMPATIBLE_COLUMNS, ErrorCode.METADATA_MISMATCH}
            : new ErrorCode[] {ErrorCode.INCOMPATIBLE_COLUMNS};
    for (String table : plot.tables()) {
      insist(
          () -> {
            SimReplica model = cast.replicas.get(0);
            return model.up()
                && cast.attempt(
                        newcomer,
                        model
                            .table(table)
                            .create()
                            .text()
                            .replaceFirst("^\\w+ TABLE", "CREATE TABLE IF NOT EXISTS"),
                        outdated)
                    .isPresent();
          });
    }
    if (random.nextBoolean() || plot.theme() == Plot.Theme.DAMAGE || plot.has(Feature.SHORT_LOG)) {
      cast.replicas.add(newcomer); // it may be the last that has a part, or that is not lost
      return;
    }
    cast.pause(3);
    newcomer.crash();
    for (String table : plot.tables()) {
      insist(
          () -> {
            cast.attempt(
                cast.any(),
                "SYSTEM DROP REPLICA 'new' FROM TABLE " + table,
                ErrorCode.TABLE_WAS_NOT_DROPPED);
            return world.keeper().get("/" + table + "/replicas/new").isEmpty();
          });
    }
  }

  private void insist(BooleanSupplier done) {
    Check.invariant(
        world.runUntil(Duration.ofMinutes(20), done), "an operator's statement never succeeds");
  }

  /** Damages a part. Its rows may be lost only if no other replica has them all. */
  void damage() {
    cast.pause(6);
    attend(
        cast.any(),
        replica ->
            cast.anyPart(replica)
                .ifPresent(
                    part -> {
                      List<Ledger.Row> rows = cast.read(replica, "_part = '" + part + "'");
                      if (rows.isEmpty() || !replica.up()) {
                        return;
                      }
                      boolean elsewhere =
                          cast.replicas.stream()
                              .anyMatch(
                                  other ->
                                      other != replica && cast.read(other, "1").containsAll(rows));
                      Ledger.Deed loss = cast.ledger.begin(Ledger.Kind.DROP, rows::contains);
                      loss.carries(
                          elsewhere
                              ? rows.stream()
                                  .filter(
                                      row ->
                                          !plot.has(Feature.QUORUMS) || cast.ledger.sentOnce(row))
                                  .toList()
                              : List.of());
                      replica.damage("t", part);
                      if (random.nextBoolean()) {
                        cast.attempt(replica, "CHECK TABLE t");
                      }
                    }));
  }
}
