package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.sim.Fault;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.Weather;
import io.coppice.simulation.ddl.DdlWorld.Variant;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.IntToLongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An ON CLUSTER statement takes effect once per host or shard, whatever fails and when. */
@Tag("sweep")
@Tag("extended")
class ExactlyOnceTest {
  private static final long SEED = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(3, 60));

  /** The quick run tries every eleventh point of failure. */
  private static final int STRIDE = Sweep.size(11, 1);

  /** Statements that show it when they run twice. Table t has the row 1, and u the row 2. */
  enum Case {
    EXCHANGE("MergeTree", "EXCHANGE TABLES t AND u ON CLUSTER grid", "2"),
    RENAME("MergeTree", "RENAME TABLE t TO x, u TO t, x TO u ON CLUSTER grid", "2"),
    UPDATE("MergeTree", "ALTER TABLE t ON CLUSTER grid UPDATE v = v + 1 WHERE 1", "2"),
    ADD_COLUMN(
        "MergeTree",
        "ALTER TABLE t ON CLUSTER grid ADD COLUMN w UInt8, UPDATE v = v + 1 WHERE 1",
        "2"),
    /** A power cut left a directory, for which the second run was refused. */
    CREATE(
        "MergeTree", "CREATE TABLE x ON CLUSTER grid (k UInt8) ENGINE = MergeTree ORDER BY k", "1"),
    CREATE_ROLE("MergeTree", "CREATE ROLE a, b ON CLUSTER grid", "1"),
    TRUNCATE("MergeTree", "TRUNCATE TABLE t ON CLUSTER grid", ""),
    REPLACE(
        "MergeTree",
        "CREATE OR REPLACE TABLE t ON CLUSTER grid ENGINE = MergeTree ORDER BY k AS SELECT k, v + 1 AS v FROM t",
        "2"),
    REPLICATED_UPDATE(DdlWorld.REPLICATED, UPDATE.statement, "2"),
    REPLICATED_ADD_COLUMN(DdlWorld.REPLICATED, ADD_COLUMN.statement, "2"),
    REPLICATED_TRUNCATE(DdlWorld.REPLICATED, TRUNCATE.statement, "");

    final String engine;
    final String statement;
    final String value;

    Case(String engine, String statement, String value) {
      this.engine = engine;
      this.statement = statement;
      this.value = value;
    }
  }

  private static DdlWorld prepared(Case what, Variant variant, long seed) {
    DdlWorld cluster = new DdlWorld(seed, variant, config -> config);
    cluster.sql(
        cluster.a,
        "CREATE TABLE t ON CLUSTER grid (k UInt8, v Int32) ENGINE = " + what.engine + " ORDER BY k",
        "CREATE TABLE u ON CLUSTER grid (k UInt8, v Int32) ENGINE = MergeTree ORDER BY k");
    for (SimReplica machine : cluster.machines()) {
      cluster.sql(machine, "INSERT INTO t VALUES (0, 1)", "INSERT INTO u VALUES (0, 2)");
    }
    cluster.world.settle();
    return cluster;
  }

  /**
   * Lets machine c, alone in its shard, fail at each point of a statement.
   *
   * @param seedAt the seed for a point. Seeds number the transactions differently, so only one seed
   *     for all points leaves out no transaction
   * @param arm sets a fault at a point, and tells later whether it was reached
   */
  private static void atEveryPoint(
      Case what,
      Variant variant,
      int stride,
      IntToLongFunction seedAt,
      BiFunction<DdlWorld, Integer, BooleanSupplier> arm) {
    for (int point = 0; ; point += stride) {
      try (DdlWorld cluster = prepared(what, variant, seedAt.applyAsLong(point))) {
        BooleanSupplier reached = arm.apply(cluster, point);
        cluster.submit(cluster.a, what.statement);
        cluster.world.runUntil(
            Duration.ofMinutes(5), () -> reached.getAsBoolean() || cluster.drained());
        if (!reached.getAsBoolean()) {
          assertThat(point).as("points of failure").isPositive();
          return;
        }
        if (!cluster.c.up()) {
          cluster.c.start(); // without its worker, so that an insert comes before the second run
        }
        cluster.world.settle();
        boolean inserted = what.value.isEmpty() && cluster.c.sql("SELECT v FROM t").isEmpty();
        if (inserted) {
          cluster.c.sql("INSERT INTO t VALUES (0, 7)");
        }
        if (cluster.c.engine().ddl().node().isEmpty()) {
          cluster.restart(cluster.c);
        }
        cluster.drain();
        cluster.world.settle();
        cluster.finishMutations();
        assertThat(cluster.failures()).as("%s, point %d", what, point).isEmpty();
        for (SimReplica machine : cluster.machines()) {
          assertThat(String.join(",", machine.sql("SELECT v FROM t")))
              .as("%s on %s, point %d", what, machine, point)
              .isEqualTo(inserted && machine.equals(cluster.c) ? "7" : what.value);
        }
      }
    }
  }

  private static BooleanSupplier powerCut(DdlWorld cluster, int point) {
    SimDisk disk = cluster.c.disk();
    disk.crashAt(disk.operations() + point);
    return disk::crashed;
  }

  /** Crashes the machine at the transaction with a number, which does not arrive. */
  private static BooleanSupplier crash(DdlWorld cluster, int point) {
    AtomicInteger count = new AtomicInteger();
    cluster.crashAt(cluster.c, ops -> count.getAndIncrement() == point);
    return () -> count.get() > point;
  }

  /** The quick run has one plain and one replicated statement. */
  static List<Case> cases() {
    return Sweep.isLong() ? List.of(Case.values()) : List.of(Case.EXCHANGE, Case.REPLICATED_UPDATE);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aPowerCutAtAnyDiskOperationLeavesOneEffect(Case what) {
    atEveryPoint(what, Variant.SOUND, STRIDE, point -> SEED + point, ExactlyOnceTest::powerCut);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aCrashBeforeAnyTransactionLeavesOneEffect(Case what) {
    atEveryPoint(what, Variant.SOUND, Math.min(STRIDE, 3), point -> SEED, ExactlyOnceTest::crash);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aFaultInAnyTransactionLeavesOneEffect(Case what) {
    for (Fault fault :
        Sweep.isLong()
            ? List.of(Fault.LOSE_REQUEST, Fault.LOSE_REPLY, Fault.APPLY_LATE)
            : List.of(Fault.LOSE_REPLY)) {
      atEveryPoint(
          what,
          Variant.SOUND,
          Math.min(STRIDE, 3),
          point -> SEED,
          (cluster, point) -> {
            AtomicInteger count = new AtomicInteger();
            cluster.c.ensemble().failNext(fault, ops -> count.getAndIncrement() == point);
            return () -> count.get() > point;
          });
    }
  }

  @ParameterizedTest
  @MethodSource("cases")
  void withoutReceiptsOrMarksTheSecondEffectIsCaught(Case what) {
    Variant broken = what.name().startsWith("REPLICATED") ? Variant.NO_MARKS : Variant.NO_RECEIPTS;
    assertThatThrownBy(
            () -> atEveryPoint(what, broken, 1, point -> Seeds.FIXED, ExactlyOnceTest::crash))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(what.name());
  }

  @Test
  void concurrentStatementsAmongRandomFaultsCountOnceEach() {
    for (long seed = SEED; seed < SEED + SEEDS; seed++) {
      try (DdlWorld cluster = prepared(Case.REPLICATED_UPDATE, Variant.SOUND, seed)) {
        SplittableRandom random = cluster.world.random();
        cluster.world.setWeather(new Weather(0.3, 0.05, 0.04, 0.3));
        int acknowledged = 0;
        int unknown = 0;
        for (int i = 0; i < 10; i++) {
          SimReplica machine = cluster.machines().get(random.nextInt(3));
          try {
            if (!machine.up()) {
              cluster.restart(machine);
            }
            cluster.submit(
                machine,
                "ALTER TABLE %s ON CLUSTER grid UPDATE v = v + 1 WHERE 1"
                    .formatted(random.nextBoolean() ? "t" : "u"));
            acknowledged++;
          } catch (EngineException e) {
            assertThat(e.code()).isIn(ErrorCode.KEEPER_EXCEPTION, ErrorCode.NETWORK_ERROR);
            unknown++;
          }
          cluster.world.run(Duration.ofMillis(random.nextInt(30)));
          if (i % 4 == 1 && machine.up()) {
            machine.crash();
          }
        }
        cluster.world.setWeather(Weather.CALM);
        cluster.drain();
        cluster.world.run(Weather.LONGEST_LINGER.multipliedBy(2)); // late requests arrive
        cluster.drain();
        cluster.world.check();
        cluster.finishMutations();
        assertThat(cluster.failures()).as("seed %d", seed).isEmpty();
        int queued = cluster.entries().size() - 2;
        assertThat(queued).as("seed %d", seed).isBetween(acknowledged, acknowledged + unknown);
        for (SimReplica machine : cluster.machines()) {
          assertThat(machine.sql("SELECT sum(v) FROM (SELECT v FROM t UNION ALL SELECT v FROM u)"))
              .as("%s, seed %d", machine, seed)
              .containsExactly("" + (3 + queued));
        }
      }
    }
  }
}
