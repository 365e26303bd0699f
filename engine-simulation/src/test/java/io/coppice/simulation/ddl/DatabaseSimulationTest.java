package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.fixtures.Sweep;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import io.coppice.simulation.ddl.DdlWorld.Variant;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A statement in a Replicated database takes effect once on every replica or on none, and a
 * recovery loses no row, whatever fails and when.
 */
@Tag("sweep")
@Tag("extended")
class DatabaseSimulationTest {
  private static final long SEED = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(1, 12));

  /** A run tries every so many points of failure, from one that the seed chooses. */
  private static final int STRIDE = Integer.getInteger("coppice.stride", Sweep.size(37, 13));

  private static final String PLAIN = "MergeTree";
  private static final String REPLICATED = "ReplicatedMergeTree";

  /** Statements that show it when they run twice. Table t has the row 1, and u the row 2. */
  enum Case {
    EXCHANGE(PLAIN, "EXCHANGE TABLES t AND u", "2"),
    UPDATE(PLAIN, "ALTER TABLE t UPDATE v = v + 1 WHERE 1", "2"),
    REPLACE(
        PLAIN,
        "CREATE OR REPLACE TABLE t (k UInt8, v Int32) ENGINE = ReplicatedMergeTree ORDER BY k",
        ""),
    VIEW(
        PLAIN,
        "CREATE MATERIALIZED VIEW m ENGINE = ReplicatedMergeTree ORDER BY k AS SELECT * FROM t",
        "1"),
    DROP(REPLICATED, "DROP TABLE u", "1"),
    REPLICATED_UPDATE(REPLICATED, UPDATE.statement, "2"),
    REPLICATED_ADD_COLUMN(REPLICATED, "ALTER TABLE t ADD COLUMN w UInt8 DEFAULT 7", "1");

    final String engine;
    final String statement;
    final String value;

    Case(String engine, String statement, String value) {
      this.engine = engine;
      this.statement = statement;
      this.value = value;
    }
  }

  /** A way for a machine to fail. */
  enum Mishap {
    POWER_CUT,
    CRASH,
    LOSE_REPLY,
    APPLY_LATE,
    EXPIRY;

    /**
     * The seed for a point. Each power cut draws other lost writes. Seeds number the transactions
     * differently, so only one seed for all points leaves out no transaction.
     */
    long seedAt(long first, int point) {
      return this == POWER_CUT ? first + point : first;
    }

    /** Sets it at a disk operation or transaction, and tells later whether that was reached. */
    BooleanSupplier arm(DatabaseWorld db, SimReplica machine, int point) {
      AtomicInteger count = new AtomicInteger();
      Predicate<List<Op>> which = ops -> count.getAndIncrement() == point;
      switch (this) {
        case POWER_CUT -> {
          SimDisk disk = machine.disk();
          disk.crashAt(disk.operations() + point);
          return disk::crashed;
        }
        case CRASH -> db.cluster.crashAt(machine, which);
        case EXPIRY -> machine.ensemble().afterNext(which, machine.ensemble()::expireSession);
        default -> machine.ensemble().failNext(Fault.valueOf(name()), which);
      }
      return () -> count.get() > point;
    }
  }

  /** Runs a trial at points of failure, until it says that one was not reached. */
  private static void atPoints(Mishap mishap, int stride, IntPredicate trial) {
    int step = mishap == Mishap.POWER_CUT ? stride : Math.max(1, stride / 3);
    int point = Math.floorMod(SEED, step);
    while (trial.test(point)) {
      point += step;
    }
  }

  private static DatabaseWorld prepared(Case what, Variant variant, long seed) {
    DatabaseWorld db = new DatabaseWorld(seed, variant, "");
    for (String table : List.of("t", "u")) {
      db.sql(
          db.a,
          "CREATE TABLE %s (k UInt8, v Int32) ENGINE = %s ORDER BY k"
              .formatted(table, what.engine));
    }
    db.machines.forEach(
        machine -> db.sql(machine, "INSERT INTO t VALUES (0, 1)", "INSERT INTO u VALUES (0, 2)"));
    db.world.settle();
    return db;
  }

  /** Machine c, alone in its shard, fails while it or another one initiates a statement. */
  private static boolean trial(
      Case what, Variant variant, Mishap mishap, boolean initiates, long seed, int point) {
    String trial =
        "%s, %s at %s, %s, seed %s"
            .formatted(what, mishap, point, initiates ? "initiator" : "follower", seed);
    try (DatabaseWorld db = prepared(what, variant, mishap.seedAt(seed, point))) {
      List<String> before = db.tables(db.a);
      BooleanSupplier reached = mishap.arm(db, db.c, point);
      boolean acknowledged = succeeds(() -> db.sql(initiates ? db.c : db.a, what.statement));
      db.world.run(Duration.ofSeconds(point % 2 == 0 ? 15 : 0)); // the others may decide first
      if (!reached.getAsBoolean()) {
        assertThat(acknowledged).as(trial).isTrue();
        return false;
      }
      db.assertSame(trial);
      boolean committed =
          db.world.keeper().paths().stream()
                  .filter(path -> path.endsWith("/coppice_v1"))
                  .filter(path -> path.contains("/log/"))
                  .filter(
                      path ->
                          db.world
                              .keeper()
                              .get(path.replace("coppice_v1", "committed"))
                              .isPresent())
                  .count()
              == 3;
      assertThat(committed || !acknowledged)
          .as("%s: an acknowledged statement is committed", trial)
          .isTrue();
      if (!committed) {
        assertThat(db.tables(db.a)).as(trial).isEqualTo(before);
      }
      for (SimReplica machine : db.machines) {
        assertThat(String.join(",", db.sql(machine, "SELECT v FROM t")))
            .as("%s: on %s", trial, machine)
            .isEqualTo(committed ? what.value : "1");
        assertThat(db.setAside(machine)).as("%s: set aside on %s", trial, machine).isEmpty();
      }
      assertThat(
              db.world.keeper().paths().stream()
                  .filter(path -> path.contains("/finished/"))
                  .map(path -> db.world.keeper().get(path).orElseThrow().text()))
          .as("%s: statuses", trial)
          .containsOnly("0\n");
      return true;
    }
  }

  private static boolean succeeds(Runnable statement) {
    try {
      statement.run();
      return true;
    } catch (EngineException e) {
      return false;
    }
  }

  /** The quick run has one plain and one replicated statement. */
  static List<Case> cases() {
    return Sweep.isLong()
        ? List.of(Case.values())
        : List.of(Case.EXCHANGE, Case.REPLICATED_ADD_COLUMN);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void aStatementTakesEffectEverywhereOrNowhere(Case what) {
    for (Mishap mishap : Mishap.values()) {
      for (boolean initiates : List.of(true, false)) {
        atPoints(
            mishap, STRIDE, point -> trial(what, Variant.SOUND, mishap, initiates, SEED, point));
      }
    }
  }

  @Test
  void plantedFaultsAreCaught() {
    Map<Variant, Case> planted = new EnumMap<>(Variant.class);
    planted.put(Variant.NO_DATABASE_RECEIPTS, Case.EXCHANGE);
    planted.put(Variant.NO_MARKS, Case.REPLICATED_UPDATE);
    planted.put(Variant.NO_TAKEOVER, Case.REPLICATED_UPDATE);
    planted.forEach(
        (variant, what) ->
            assertThatThrownBy(
                    () ->
                        atPoints(
                            Mishap.CRASH,
                            1,
                            point ->
                                trial(
                                    what,
                                    variant,
                                    Mishap.CRASH,
                                    variant == Variant.NO_TAKEOVER,
                                    Seeds.FIXED,
                                    point)),
                    "%s",
                    variant)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(what.name()));
    joinsAShardThatIsBehind(Variant.SOUND);
    assertThatThrownBy(() -> joinsAShardThatIsBehind(Variant.NO_HISTORY))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("the tables of d");
  }

  private static void joinsAShardThatIsBehind(Variant variant) {
    try (DatabaseWorld db = prepared(Case.EXCHANGE, variant, SEED)) {
      db.takeAway(db.c);
      db.sql(db.a, Case.EXCHANGE.statement);
      db.cluster.sql(db.add("d", 2), DatabaseWorld.CREATE);
      db.assertSame("a new replica");
    }
  }

  @ParameterizedTest
  @EnumSource(Mishap.class)
  void aRecoveryThatFailsAtAnyPointLosesNoRow(Mishap mishap) {
    atPoints(
        mishap,
        mishap == Mishap.POWER_CUT ? 2 * STRIDE + 1 : STRIDE,
        point -> recovery(mishap, point));
  }

  private static boolean recovery(Mishap mishap, int point) {
    String trial = "%s at %s, seed %s".formatted(mishap, point, SEED);
    try (DatabaseWorld db = new DatabaseWorld(mishap.seedAt(SEED, point), "logs_to_keep = 2")) {
      for (String table : List.of("dropped", "altered", "x", "y", "shared")) {
        db.sql(
            db.b,
            "CREATE TABLE %s (s String) ENGINE = %s ORDER BY s%s"
                .formatted(
                    table,
                    table.equals("shared") ? REPLICATED : PLAIN,
                    table.equals("altered") ? " SETTINGS disk = 'cold'" : ""),
            "INSERT INTO %s VALUES ('%s')".formatted(table, table));
      }
      db.sql(db.b, "CREATE TABLE unused AS shared"); // no crash may leave it among those set aside
      db.world.settle();
      db.takeAway(db.b);
      db.sql(
          db.a,
          "DROP TABLE dropped, unused",
          "ALTER TABLE altered ADD COLUMN v UInt8",
          "EXCHANGE TABLES x AND y",
          "RENAME TABLE shared TO moved",
          "CREATE MATERIALIZED VIEW m ENGINE = ReplicatedMergeTree ORDER BY s AS SELECT s FROM moved",
          "INSERT INTO moved VALUES ('new')");
      db.fillLog(db.a);
      db.b.start();
      BooleanSupplier reached = mishap.arm(db, db.b, point);
      succeeds(() -> db.cluster.startWorker(db.b, "b"));
      succeeds(() -> db.sql(db.b, "SYSTEM SYNC DATABASE REPLICA r"));
      if (!reached.getAsBoolean()) {
        return false;
      }
      db.assertSame(trial);
      assertThat(db.setAside(db.b))
          .as(trial)
          .containsExactly("r_broken_tables.altered 1", "r_broken_tables.dropped 1");
      assertThat(
              Stream.of("x", "y", "moved", "m", "altered")
                  .map(
                      table ->
                          String.join(",", db.sql(db.b, "SELECT s FROM " + table + " ORDER BY s"))))
          .as(trial)
          .containsExactly("y", "x", "new,shared", "new", "");
      assertThat(
              db.b.sql(
                  "SELECT s FROM r_broken_tables."
                      + db.sql(db.b, "SHOW TABLES FROM r_broken_tables").get(0)))
          .as(trial)
          .containsExactly("altered");
      return true;
    }
  }

  @ParameterizedTest
  @EnumSource(Mishap.class)
  void aReplicaIsAddedAndDroppedAgainWhateverFails(Mishap mishap) {
    atPoints(
        mishap,
        mishap == Mishap.POWER_CUT ? 2 * STRIDE + 1 : STRIDE,
        point -> comesAndGoes(mishap, point, SEED));
  }

  /** Regression: the first request to join arrived after the DROP, and added the replica again. */
  @Test
  void aDelayedJoinAddsNoDroppedReplica() {
    assertThat(comesAndGoes(Mishap.APPLY_LATE, 0, 330000)).isTrue();
  }

  private static boolean comesAndGoes(Mishap mishap, int point, long seed) {
    String trial = "%s at %s, seed %s".formatted(mishap, point, seed);
    try (DatabaseWorld db = prepared(Case.DROP, Variant.SOUND, mishap.seedAt(seed, point))) {
      SimReplica d = db.add("d", 2);
      BooleanSupplier reached = mishap.arm(db, d, point);
      for (String statement :
          List.of(
              DatabaseWorld.CREATE.replace("DATABASE", "DATABASE IF NOT EXISTS"),
              "SYSTEM SYNC DATABASE REPLICA r",
              "SYSTEM SYNC REPLICA r.t",
              "DROP DATABASE IF EXISTS r")) {
        if (!succeeds(() -> db.cluster.sql(d, statement)) || !d.up()) {
          assertThat(reached.getAsBoolean()).as("%s: %s", trial, statement).isTrue();
          db.cluster.restart(d);
          db.cluster.sql(d, statement);
        }
      }
      db.machines.remove(d);
      assertThat(db.sql(db.c, "CREATE TABLE later AS t")).as("%s: the replicas", trial).hasSize(3);
      db.assertSame(trial);
      assertThat(db.sql(db.c, "SELECT v FROM t")).as(trial).containsExactly("1");
      return reached.getAsBoolean();
    }
  }

  @Test
  void randomStatementsAmongRandomFaultsLeaveEqualReplicas() {
    for (long seed = SEED; seed < SEED + SEEDS; seed++) {
      try (DatabaseWorld db = new DatabaseWorld(seed, "logs_to_keep = 4")) {
        try {
          story(db, "seed " + seed);
        } catch (AssertionError | EngineException e) {
          List<String> warnings =
              db.world.logged().stream()
                  .filter(line -> line.startsWith("WARNING"))
                  .distinct()
                  .toList();
          throw new AssertionError(
              "seed %s, after the warnings%n%s".formatted(seed, String.join("\n", warnings)), e);
        }
      }
    }
  }

  private static void story(DatabaseWorld db, String seed) {
    db.sql(
        db.a,
        "CREATE TABLE counter (k UInt8, v Int32) ENGINE = ReplicatedMergeTree ORDER BY k",
        "CREATE TABLE own (k UInt8) ORDER BY k");
    db.machines.forEach(
        machine ->
            db.sql(machine, "INSERT INTO counter VALUES (0, 0)", "INSERT INTO own VALUES (1)"));
    db.world.settle();
    SplittableRandom random = db.world.random();
    SimReplica late = db.add("d", 1 + random.nextInt(2));
    String join = DatabaseWorld.CREATE.replace("DATABASE", "DATABASE IF NOT EXISTS");
    db.world.setWeather(new Weather(0.3, 0.05, 0.02, 0.3));
    String increment = "ALTER TABLE counter UPDATE v = v + 1 WHERE 1";
    List<SimWorld.Task<Boolean>> increments = new ArrayList<>();
    List<SimWorld.Task<Boolean>> all = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      SimReplica machine = db.machines.get(random.nextInt(i < 15 ? 3 : 4));
      if (!machine.up() && (random.nextBoolean() || !succeeds(() -> db.cluster.restart(machine)))) {
        continue;
      }
      String statement =
          machine.equals(late) && random.nextBoolean()
              ? join
              : random.nextInt(4) == 0 ? increment : randomStatement(random, i);
      Runnable run =
          statement.equals(join)
              ? () -> db.cluster.sql(machine, join)
              : () -> db.sql(machine, statement);
      all.add(db.world.begin(() -> succeeds(run)));
      if (statement.equals(increment)) {
        increments.add(all.get(all.size() - 1));
      }
      db.world.run(Duration.ofMillis(random.nextInt(3) == 0 ? 0 : random.nextInt(5000)));
      SimReplica victim = db.machines.get(random.nextInt(4));
      if (victim.up() && random.nextInt(8) == 0) {
        victim.disk().crashAt(victim.disk().operations() + random.nextInt(60));
      } else if (victim.up() && random.nextInt(8) == 0) {
        victim.ensemble().expireSession(Duration.ofSeconds(random.nextInt(3)));
      }
    }
    db.world.setWeather(Weather.CALM);
    db.machines.forEach(SimReplica::crash);
    db.machines.forEach(db.cluster::restart);
    db.cluster.sql(late, join);
    long acknowledged = increments.stream().filter(SimWorld.Task::join).count();
    all.forEach(SimWorld.Task::join);
    db.assertSame(seed);
    List<String> counts =
        db.machines.stream()
            .map(machine -> db.sql(machine, "SELECT v FROM counter").toString())
            .distinct()
            .toList();
    assertThat(counts).as("%s: all shards have counted alike", seed).hasSize(1);
    assertThat(Long.parseLong(db.sql(db.a, "SELECT v FROM counter").get(0)))
        .as(seed)
        .isBetween(acknowledged, (long) increments.size());
    assertThat(
            Long.parseLong(
                db.world.keeper().get(DatabaseWorld.ROOT + "/max_log_ptr").orElseThrow().text()))
        .as("%s: statements were committed", seed)
        .isGreaterThan(10);
    for (SimReplica machine : db.cluster.machines()) {
      assertThat(db.sql(machine, "SELECT k FROM own"))
          .as("%s: the rows of %s", seed, machine)
          .containsExactly("1");
    }
  }

  private static String randomStatement(SplittableRandom random, int number) {
    String one = "t" + random.nextInt(3);
    String other = "t" + random.nextInt(3);
    return switch (random.nextInt(10)) {
      case 0, 1 ->
          "CREATE OR REPLACE TABLE %s (k UInt8) ENGINE = %s ORDER BY k"
              .formatted(one, random.nextBoolean() ? PLAIN : REPLICATED);
      case 2 -> "CREATE TABLE %s AS counter".formatted(one);
      case 3 -> "DROP TABLE " + (random.nextBoolean() ? one : "m");
      case 4 -> "RENAME TABLE %s TO %s".formatted(one, other);
      case 5 -> "EXCHANGE TABLES %s AND %s".formatted(one, other);
      case 6 ->
          "ALTER TABLE %s ADD COLUMN c%s UInt8"
              .formatted(random.nextBoolean() ? one : "counter", number);
      case 7 ->
          "ALTER TABLE %s MODIFY SETTING parts_to_throw_insert = %s".formatted(one, 1000 + number);
      case 8 ->
          "CREATE MATERIALIZED VIEW m ENGINE = ReplicatedMergeTree ORDER BY k AS SELECT k FROM "
              + one;
      default -> "INSERT INTO %s (k) VALUES (%s)".formatted(one, number);
    };
  }
}
