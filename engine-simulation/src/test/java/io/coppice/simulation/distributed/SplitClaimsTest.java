package io.coppice.simulation.distributed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two servers send one token with its rows in two orders or block sizes, to two replicas of a
 * shard, while ZooKeeper fails. One attempt must be stored, and the other refused.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class SplitClaimsTest {
  private static final String INSERT =
      "INSERT INTO d SETTINGS insert_deduplication_token = 'a', max_block_size = 4, min_insert_block_size_rows = 4, distributed_foreground_insert = %s SELECT number FROM numbers(12) ORDER BY number %s";
  private static final String SIZED =
      "INSERT INTO t SETTINGS insert_deduplication_token = 'a', max_block_size = %s, min_insert_block_size_rows = %<s SELECT number FROM numbers(12)";

  /** Only a claim guards these rows. The commit of several partitions checks their token too. */
  private static final String SIZED_IN_ONE_PARTITION = SIZED.replace("INTO t", "INTO whole");

  private static final String COUNTS =
      "SELECT toInt64(count()), toInt64(uniqExact(k)) FROM (SELECT k FROM t UNION ALL SELECT k FROM whole)";

  @Test
  void oneOfTwoOrdersIsStored() {
    Seeds.until(Seeds.count(6, 60), () -> true)
        .forEach(
            seed ->
                race(seed, same -> same, INSERT.formatted(1, "ASC"), INSERT.formatted(1, "DESC")));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void oneOfTwoBlockSizesIsStored(boolean partitioned) {
    String insert = partitioned ? SIZED : SIZED_IN_ONE_PARTITION;
    Seeds.until(Seeds.count(6, 60), () -> true)
        .forEach(
            seed ->
                race(
                    seed,
                    same -> same,
                    insert.formatted(4),
                    insert.formatted(seed % 2 == 0 ? 5 : 12)));
  }

  @Test
  void oneOfTwoRowCountsIsStored() {
    Seeds.until(Seeds.count(4, 40), () -> true)
        .forEach(
            seed -> {
              String shorter = SIZED.formatted(4).replace("(12)", "(10)");
              race(seed, same -> same, SIZED.formatted(4), shorter, 10);
            });
  }

  /** Regression: it was refused for another hour. */
  @Test
  void aTokenIsFreeForOtherRowsAfterItsWindow() {
    try (SimWorld world = new SimWorld(1)) {
      SimReplica a = start(world, "a", same -> same, "");
      a.sql(SIZED.formatted(4));
      world.run(Duration.ofMinutes(70));
      a.sql(SIZED.formatted(4).replace("(12)", "(12, 10)"));
      assertThat(a.sql(COUNTS)).containsExactly("22\t22");
    }
  }

  /** Regression: the window had room for five of the six claims of such an insert. */
  @Test
  void claimsStayAsLongAsTheirIds() {
    try (SimWorld world = new SimWorld(1)) {
      Cluster.Shard shard = Cluster.Shard.of(Cluster.Replica.at("a", 9000));
      Cluster cluster = Cluster.of("c", shard, shard);
      SimReplica machine = world.add("a", config -> config.withClusters(cluster), same -> same);
      machine.sql(
          "CREATE TABLE t (k Int64) ENGINE = ReplicatedMergeTree('/t', 'a') PARTITION BY k ORDER BY k SETTINGS replicated_deduplication_window = 10, replicated_deduplication_window_for_async_inserts = 10");
      machine.sql("CREATE TABLE d (k Int64) ENGINE = Distributed(c, default, t, rand())");
      Set<String> claims = new HashSet<>();
      for (int i = 0; i < 10; i++) {
        machine.sql(
            "INSERT INTO d SETTINGS distributed_foreground_insert = 1, insert_deduplication_token = '%s' VALUES (1)"
                .formatted(i));
        claims.addAll(world.keeper().children("/t/temp/coppice_claims"));
      }
      world.run(Duration.ofMinutes(10));
      assertThat(world.keeper().children("/t/temp/coppice_claims")).hasSize(60).containsAll(claims);
    }
  }

  @Test
  void aTableThatRecordsNoSizesIsCaught() {
    assertCaughtWithoutClaims(
        SIZED_IN_ONE_PARTITION.formatted(6), SIZED_IN_ONE_PARTITION.formatted(2));
  }

  @Test
  void aShardThatRecordsNoClaimsIsCaught() {
    assertCaughtWithoutClaims(INSERT.formatted(1, "ASC"), INSERT.formatted(1, "DESC"));
  }

  /** The two inserts overlap only with some seeds. */
  private static void assertCaughtWithoutClaims(String one, String other) {
    assertThatThrownBy(
            () ->
                LongStream.rangeClosed(1, 20)
                    .forEach(seed -> race(seed, WithoutClaims::new, one, other)))
        .hasMessageContaining("rows of the shard");
  }

  @Test
  void refusedFilesStayAsideAfterTheClaimHasExpired() {
    try (SimWorld world = new SimWorld(1)) {
      SimReplica machine =
          start(
              world,
              "a",
              same -> same,
              "SETTINGS replicated_deduplication_window_seconds = 100, replicated_deduplication_window_seconds_for_async_inserts = 100");
      machine.sql(INSERT.formatted(0, "ASC"));
      machine.sql(INSERT.formatted(0, "DESC"));
      machine.sql("INSERT INTO d VALUES (12)");
      world.run(Duration.ofMinutes(5));
      assertThat(world.keeper().children("/t/temp/coppice_claims")).isEmpty();
      machine.sql("ALTER TABLE t ADD COLUMN more UInt8");
      world.run(Duration.ofMinutes(20));
      assertThat(machine.sql(COUNTS)).containsExactly("13\t13");
      assertThat(
              machine.sql("SELECT toInt64(sum(broken_data_files)) FROM system.distribution_queue"))
          .containsExactly("3");
    }
  }

  @Test
  void aTokenIsFreeAgainAfterTheWindowOfATableWithViews() {
    try (SimWorld world = new SimWorld(1)) {
      SimReplica machine =
          start(world, "a", same -> same, "SETTINGS replicated_deduplication_window_seconds = 100");
      machine.sql("CREATE MATERIALIZED VIEW v ENGINE = Null AS SELECT k FROM t");
      machine.sql(INSERT.formatted(1, "ASC"));
      world.run(Duration.ofMinutes(5));
      assertThat(isStored(world, machine, "DESC")).isTrue();
      assertThat(isStored(world, machine, "ASC")).isFalse();
      assertThat(machine.sql(COUNTS)).containsExactly("24\t12");
    }
  }

  @Test
  void onlyOneOfTwoOrdersReplacesAnExpiredClaim() {
    for (long seed = 1; seed <= 8; seed++) {
      try (SimWorld world = new SimWorld(seed)) {
        String window = "SETTINGS replicated_deduplication_window_seconds = 100";
        SimReplica a = start(world, "a", same -> same, window);
        SimReplica b = start(world, "b", same -> same, window);
        for (SimReplica machine : List.of(a, b)) {
          machine.sql("CREATE MATERIALIZED VIEW v ENGINE = Null AS SELECT k FROM t");
        }
        a.sql(INSERT.formatted(1, "ASC"));
        world.run(Duration.ofMinutes(5));
        world.setWeather(new Weather(0.5, 0, 0, 0));
        SimWorld.Task<Boolean> up = world.begin(() -> isStored(world, a, "ASC"));
        SimWorld.Task<Boolean> down = world.begin(() -> isStored(world, b, "DESC"));
        assertThat(List.of(up.join(), down.join())).containsExactlyInAnyOrder(true, false);
        world.setWeather(Weather.CALM);
        world.check();
        assertThat(a.sql("SELECT toInt64(count()) FROM t GROUP BY k"))
            .as("seed %d", seed)
            .containsOnly("2");
      }
    }
  }

  private static SimReplica start(
      SimWorld world, String name, UnaryOperator<Coordinator> sessions, String settings) {
    Cluster cluster = Cluster.of("c", Cluster.Shard.of(Cluster.Replica.at(name, 9000)));
    SimReplica machine = world.add(name, config -> config.withClusters(cluster), sessions);
    machine.sql(
        "CREATE TABLE t (k Int64) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY intDiv(k, 6) ORDER BY k "
            + settings);
    machine.sql(
        "CREATE TABLE whole (k Int64) ENGINE = ReplicatedMergeTree('/whole', '{replica}') ORDER BY k");
    machine.sql("CREATE TABLE d (k Int64) ENGINE = Distributed(c, default, t)");
    return machine;
  }

  private static void race(
      long seed, UnaryOperator<Coordinator> sessions, String one, String other) {
    race(seed, sessions, one, other, 12);
  }

  private static void race(
      long seed, UnaryOperator<Coordinator> sessions, String one, String other, int otherRows) {
    try (SimWorld world = new SimWorld(seed)) {
      SimReplica a = start(world, "a", sessions, "");
      SimReplica b = start(world, "b", sessions, "");
      world.settle();
      world.setWeather(new Weather(0.2, 0.05, 0.02, 0.2));
      SimWorld.Task<Boolean> up = world.begin(() -> succeeds(world, a, one));
      SimWorld.Task<Boolean> down = world.begin(() -> succeeds(world, b, other));
      world.run(Duration.ofSeconds(20));
      world.setWeather(Weather.CALM);
      List<Boolean> stored = List.of(up.join(), down.join());
      world.check();
      assertThat(a.sql(COUNTS))
          .as("rows of the shard, seed %d", seed)
          .containsExactly("%s\t%<s".formatted(stored.get(0) ? 12 : otherRows));
      // A table drops other sizes of a finished insert, and fewer rows once their ids are there.
      if (otherRows == 12 && !one.startsWith("INSERT INTO d ")) {
        assertThat(stored).as("seed %d", seed).contains(true);
      } else if (otherRows == 12 || !stored.get(0)) {
        assertThat(stored).as("seed %d", seed).containsExactlyInAnyOrder(true, false);
      }
    }
  }

  private static boolean isStored(SimWorld world, SimReplica machine, String order) {
    return succeeds(world, machine, INSERT.formatted(1, order));
  }

  private static boolean succeeds(SimWorld world, SimReplica machine, String insert) {
    while (true) {
      try {
        machine.insert(insert);
        return true;
      } catch (EngineException e) {
        if (e.code() == ErrorCode.DUPLICATE_DATA_PART) {
          return false;
        }
        assertThat(e.code().retry()).as("%s", e).isNotEqualTo(ErrorCode.Retry.NEVER);
        world.run(Duration.ofSeconds(1));
      }
    }
  }

  /** The planted fault: no claim is written. */
  private static final class WithoutClaims extends ForwardingCoordinator {
    WithoutClaims(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream()
              .map(ops -> ops.stream().map(WithoutClaims::skipped).toList())
              .toList());
    }

    private static Op skipped(Op op) {
      return op.path().matches(".*(/coppice_claims/|_sizes-).*") ? Op.check("/", Op.ANY) : op;
    }
  }
}
