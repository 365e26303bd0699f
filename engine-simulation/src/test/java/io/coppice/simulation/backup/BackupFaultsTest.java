package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A cluster's backup either fails and leaves no manifest, or restores to every row that was
 * acknowledged before it began, once. A backup or restore that fails can be run again.
 */
@Tag("sweep")
@Tag("extended")
class BackupFaultsTest {
  private static final long SEED = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(3, 16));

  /** A mishap is tried at one of so many transactions. */
  private static final int STRIDE = Integer.getInteger("coppice.stride", Sweep.size(7, 2));

  /** What happens to a transaction. */
  enum Mishap {
    LOST_REPLY,
    LATE,
    CRASH
  }

  /** Lets a mishap befall a machine's transaction with a number. Tells later whether it did. */
  private static BooleanSupplier arm(SimReplica machine, Mishap mishap, int point, String about) {
    AtomicInteger count = new AtomicInteger();
    Predicate<List<Op>> counted = SimEnsemble.touching(about);
    machine
        .ensemble()
        .failNext(
            mishap == Mishap.LATE ? Fault.APPLY_LATE : Fault.LOSE_REPLY,
            ops -> {
              boolean now = counted.test(ops) && count.getAndIncrement() == point;
              if (now && mishap == Mishap.CRASH) {
                machine.disk().crash();
              }
              return now;
            });
    return () -> count.get() > point;
  }

  /** Runs the backup, checks the promise, and tells whether it was acknowledged. */
  private static boolean backUp(
      BackupWorld cluster, SimReplica initiator, Runnable calm, String when) {
    Map<String, Set<Long>> before = cluster.acknowledged();
    Optional<EngineException> failure = Optional.empty();
    try {
      initiator.sql(BackupWorld.BACKUP);
    } catch (EngineException e) {
      failure = Optional.of(e);
    }
    boolean died = !initiator.up();
    calm.run();
    cluster.restart();
    cluster.requireQuiet(when);
    if (!died) {
      assertThat(cluster.hasManifest())
          .as("%s: manifest after %s", when, failure)
          .isEqualTo(failure.isEmpty());
    }
    if (cluster.hasManifest()) {
      cluster.requireRestorable(before, when);
    } else {
      initiator.sql(BackupWorld.BACKUP + " SETTINGS coppice_take_over = 1");
      cluster.requireRestorable(before, when + ", resumed");
    }
    return failure.isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Mishap.class)
  void aMishapAtAnyTransactionOfABackup(Mishap mishap) {
    for (boolean ofInitiator : List.of(true, false)) {
      for (int point = mishap.ordinal() % STRIDE; ; point += STRIDE) {
        try (BackupWorld cluster = new BackupWorld(SEED + point).filled()) {
          String when =
              "%s of %s at %s".formatted(mishap, ofInitiator ? "the initiator" : "a host", point);
          BooleanSupplier reached =
              arm(ofInitiator ? cluster.first() : cluster.last(), mishap, point, BackupWorld.ROOT);
          boolean acknowledged = backUp(cluster, cluster.first(), () -> {}, when);
          assertThat(acknowledged || mishap == Mishap.CRASH).as("%s is survived", when).isTrue();
          if (!reached.getAsBoolean()) {
            assertThat(point).as("transactions").isGreaterThan(5);
            break;
          }
        }
      }
    }
  }

  @Test
  void backupsAmongInsertsMergesRenamesKillsAndLostReplies() {
    int acknowledged = 0;
    // Of a few backups, all may fail by chance. Then more are tried, until a third has succeeded.
    int tried = 0;
    for (; tried < SEEDS || (acknowledged < tried / 3 && tried < SEEDS + 60); tried++) {
      long seed = SEED + tried;
      try (BackupWorld cluster = new BackupWorld(seed).filled()) {
        SimWorld world = cluster.world;
        SplittableRandom random = world.random();
        boolean kills = seed % 4 == 3;
        AtomicBoolean going = new AtomicBoolean(true);
        List<SimWorld.Task<Boolean>> clients = new ArrayList<>();
        for (SimReplica machine : cluster.machines) {
          clients.add(world.begin(() -> work(cluster, machine, going, kills)));
        }
        world.run(Duration.ofMillis(random.nextInt(200)));
        world.setWeather(new Weather(0.3, 0.02, 0.01, 0.3));
        Runnable calm =
            () -> {
              going.set(false);
              world.setWeather(Weather.CALM);
              clients.forEach(SimWorld.Task::join);
            };
        SimReplica initiator = cluster.machines.get(random.nextInt(cluster.machines.size()));
        acknowledged += backUp(cluster, initiator, calm, "seed " + seed) ? 1 : 0;
      }
    }
    System.out.println(acknowledged + " of " + tried + " backups were acknowledged");
    assertThat(acknowledged).isGreaterThanOrEqualTo(tried / 3);
  }

  /** A client of one machine. */
  private static boolean work(
      BackupWorld cluster, SimReplica machine, AtomicBoolean going, boolean kills) {
    SplittableRandom random = cluster.world.random();
    for (int step = 0; step < 25 && going.get() && machine.up(); step++) {
      String table = BackupWorld.TABLES.get(random.nextInt(BackupWorld.TABLES.size()));
      try {
        switch (random.nextInt(12)) {
          case 0 -> machine.sql("OPTIMIZE TABLE d." + table + " SETTINGS alter_sync = 0");
          case 1 ->
              machine.sql(
                  "ALTER TABLE d."
                      + table
                      + " UPDATE v = v + 1 WHERE 1 SETTINGS mutations_sync = 0");
          case 2 ->
              machine.sql(
                  "ALTER TABLE d.%s ADD COLUMN c%s Int8 SETTINGS alter_sync = 0"
                      .formatted(table, random.nextInt(1000)));
          case 3 -> {
            machine.sql("RENAME TABLE d.%s TO d.%<s2".formatted(table));
            cluster.world.run(Duration.ofMillis(random.nextInt(20)));
            machine.sql("RENAME TABLE d.%s2 TO d.%<s".formatted(table));
          }
          case 4 -> {
            if (kills && random.nextInt(4) == 0) {
              machine.crash();
            }
          }
          default -> cluster.insert(machine, table);
        }
      } catch (EngineException e) {
        cluster.world.trace(() -> "not acknowledged: " + e.getMessage());
      }
      cluster.world.run(Duration.ofMillis(random.nextInt(30)));
    }
    return true;
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST_REPLY", "CRASH"})
  void aRestoreThatIsCutAtAnyTransactionCanBeRunAgain(Mishap mishap) {
    Disk destination;
    Map<String, Set<Long>> rows;
    try (BackupWorld cluster = new BackupWorld(SEED).filled()) {
      cluster.first().sql(BackupWorld.BACKUP);
      destination = cluster.destination;
      rows = cluster.acknowledged();
    }
    for (int point = 0; ; point += STRIDE == 1 ? 1 : 3 * STRIDE) {
      try (BackupWorld cluster =
          new BackupWorld(SEED + point, destination, session -> session, 2, 2)) {
        String when = mishap + " at " + point;
        BooleanSupplier reached = arm(cluster.last(), mishap, point, "/");
        boolean cut;
        try {
          cluster.first().sql(BackupWorld.RESTORE);
          cut = reached.getAsBoolean();
          cluster.restart();
        } catch (EngineException e) {
          cut = true;
          assertThat(reached.getAsBoolean()).as("%s: %s", when, e).isTrue();
          cluster.restart();
          cluster.requireQuiet(when);
          cluster.world.settle();
          runAgain(cluster, when);
        }
        if (!cut) {
          assertThat(point).as("transactions").isGreaterThan(15);
          return;
        }
        cluster.requireRows(rows, when);
        cluster.world.check();
        cluster.machines.forEach(
            one ->
                assertThat(one.engine().backups().unfinishedRestores().list()).as(when).isEmpty());
      }
    }
  }

  /** A restore that had been complete is refused; the caller's check of the rows decides. */
  private static void runAgain(BackupWorld cluster, String when) {
    try {
      cluster.first().sql(BackupWorld.RESTORE);
    } catch (EngineException e) {
      assertThat(e.code()).as("%s: %s", when, e).isEqualTo(ErrorCode.CANNOT_RESTORE_TABLE);
    }
  }

  @Test
  void aRangeThatNoHostWritesIsCaught() {
    UnaryOperator<Coordinator> nobodyWins =
        session ->
            new ForwardingCoordinator(session) {
              @Override
              public List<MultiResult> pipeline(List<List<Op>> transactions) {
                transactions.stream()
                    .flatMap(List::stream)
                    .filter(op -> op.path().endsWith("/elections/0"))
                    .filter(op -> op.kind() == Op.Kind.CREATE)
                    .forEach(op -> session.multi(List.of(Op.create(op.path(), "nobody"))));
                return BackupWorld.lastOfBa281d02(session).pipeline(transactions);
              }
            };
    try (BackupWorld cluster =
        new BackupWorld(SEED, new SimDisk(SEED), nobodyWins, 2, 2).filled()) {
      assertThatThrownBy(() -> cluster.first().sql(BackupWorld.BACKUP))
          .hasMessageContaining("no host has written");
      assertThat(cluster.hasManifest()).isFalse();
    }
  }

  @Test
  void aBackupThatDoesNotWaitForItsReplicasIsCaught() {
    try (BackupWorld cluster = new BackupWorld(SEED).filled()) {
      cluster.world.settle();
      cluster.last().sql("SYSTEM STOP FETCHES");
      cluster.insert(cluster.machines.get(2), "r");
      cluster.first().sql(BackupWorld.BACKUP + " SETTINGS coppice_wait_for_rows = 0");

      assertThatThrownBy(() -> cluster.requireRestorable(cluster.acknowledged(), "planted"))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("r on shard 2");
    }
  }
}
