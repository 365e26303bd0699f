package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.fixtures.Sweep;
import io.coppice.replicated.insert.BlockNote;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Clients retry inserts on any replica while replies are lost and machines lose power. Afterwards a
 * replicated source and its views must each have every row once.
 */
@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class ViewSimulationTest {
  private static final int CLIENTS = 2;
  private static final int INSERTS = 3;
  private static final String REPLICATED = " ENGINE = Replicated%sMergeTree('/%s', '{replica}') ";
  private static final List<String> SCHEMA =
      List.of(
          "CREATE TABLE front (id Int64) ENGINE = Null",
          "CREATE TABLE source (id Int64)"
              + REPLICATED.formatted("", "source")
              + "PARTITION BY id % 2 ORDER BY id",
          "CREATE TABLE copy (id Int64)" + REPLICATED.formatted("", "copy") + "ORDER BY id",
          // Each attempt divides the rows among these partitions in another way.
          "CREATE TABLE spread (id Int64, at DateTime64(3) DEFAULT now64(3))"
              + REPLICATED.formatted("", "spread")
              + "PARTITION BY cityHash64(id, at) % 3 ORDER BY id",
          "CREATE MATERIALIZED VIEW spreader TO spread AS SELECT arrayJoin([id, id + 100]) AS id FROM source",
          "CREATE MATERIALIZED VIEW entry TO source AS SELECT id FROM front",
          "CREATE MATERIALIZED VIEW copier TO copy AS SELECT id FROM source",
          "CREATE MATERIALIZED VIEW whole"
              + REPLICATED.formatted("", "whole")
              + "ORDER BY id AS SELECT id FROM source LIMIT 9",
          // Every block gives the same row, so only its token tells it from the others.
          "CREATE MATERIALIZED VIEW total"
              + REPLICATED.formatted("Summing", "total")
              + "ORDER BY tuple() AS SELECT toInt64(count()) AS n FROM copy");

  @Test
  void sourceAndViewsAgreeAfterRetries() {
    int seeds = Seeds.count(Sweep.size(4, 30), 60);
    AtomicInteger failures = new AtomicInteger();
    Seeds.until(seeds, () -> failures.get() > 0)
        .forEach(seed -> failures.addAndGet(run(seed, session -> session)));
    assertThat(failures.get()).as("inserts that failed and were sent again").isPositive();
  }

  @Test
  void aTargetThatRecordsNoIdsIsCaught() {
    assertThatThrownBy(
            () ->
                LongStream.range(0, 20)
                    .forEach(
                        seed ->
                            run(
                                seed,
                                session ->
                                    new Forgetful(
                                        session, "/total/(blocks|deduplication_hashes)/.+"))))
        .hasMessageContaining("rows of the last view");
  }

  @Test
  void aTargetThatRecordsNoIdsWithoutAPartitionIsCaught() {
    assertThatThrownBy(
            () ->
                LongStream.range(0, 20)
                    .forEach(
                        seed ->
                            run(
                                seed,
                                session ->
                                    new Forgetful(session, "/spread/deduplication_hashes/any_.+"))))
        .hasMessageContaining("rows without a fixed partition");
  }

  @Test
  void aSourceThatWritesNoNotesIsCaught() {
    assertThatThrownBy(() -> LongStream.range(0, 20).forEach(seed -> run(seed, WithoutNotes::new)))
        .hasStackTraceContaining("from a different insert");
  }

  /** Returns how many attempts failed. */
  private static int run(long seed, UnaryOperator<Coordinator> sessions) {
    try (SimWorld world = new SimWorld(seed)) {
      List<SimReplica> machines =
          List.of(
              world.add("a", config -> config, sessions),
              world.add("b", config -> config, sessions));
      SCHEMA.forEach(world::everywhere);
      world.setWeather(new Weather(0.2, 0.05, 0.02, 0.2));
      List<SimWorld.Task<Integer>> clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(client -> world.begin(() -> insert(world, machines, client)))
              .toList();
      for (int cuts = 0; cuts < 2; cuts++) {
        SimReplica victim = machines.get(world.random().nextInt(machines.size()));
        victim.disk().crashAt(victim.disk().operations() + world.random().nextInt(300));
        world.runUntil(Duration.ofSeconds(20), () -> victim.disk().crashed());
        victim.crash();
        victim.start();
      }
      world.setWeather(Weather.CALM);
      int failures = clients.stream().mapToInt(SimWorld.Task::join).sum();
      world.check();
      List<String> ids =
          IntStream.range(0, 2 * CLIENTS * INSERTS).mapToObj(Integer::toString).toList();
      for (SimReplica machine : machines) {
        assertThat(machine.sql("SELECT id FROM source ORDER BY id"))
            .as("seed %d", seed)
            .isEqualTo(ids);
        assertThat(machine.sql("SELECT id FROM copy ORDER BY id"))
            .as("seed %d", seed)
            .isEqualTo(ids);
        assertThat(machine.sql("SELECT toInt64(count()), toInt64(uniqExact(id)) FROM spread"))
            .as("rows without a fixed partition, seed %d", seed)
            .containsExactly("%s\t%<s".formatted(2 * ids.size()));
        assertThat(machine.sql("SELECT id FROM whole ORDER BY id"))
            .as("rows of whole blocks, seed %d", seed)
            .isEqualTo(ids);
        assertThat(machine.sql("SELECT sum(n) FROM total"))
            .as("rows of the last view, seed %d", seed)
            .containsExactly(Integer.toString(ids.size()));
      }
      return failures;
    }
  }

  private static int insert(SimWorld world, List<SimReplica> machines, int client) {
    SplittableRandom random = world.random();
    int failures = 0;
    for (int batch = client * INSERTS; batch < (client + 1) * INSERTS; batch++) {
      String insert =
          "INSERT INTO %s %s VALUES (%s), (%s)"
              .formatted(
                  random.nextBoolean() ? "front" : "source",
                  random.nextBoolean()
                      ? "SETTINGS insert_deduplication_token = 'b" + batch + "'"
                      : "",
                  2 * batch,
                  2 * batch + 1);
      for (int sends = random.nextInt(3) == 0 ? 2 : 1; sends > 0; ) {
        SimReplica machine = machines.get(random.nextInt(machines.size()));
        try {
          machine.insert(insert);
          sends--;
        } catch (EngineException e) {
          assertThat(e.code().retry()).as("%s", e).isNotEqualTo(ErrorCode.Retry.NEVER);
          failures++;
          world.run(Duration.ofMillis(random.nextInt(1000)));
        }
      }
    }
    return failures;
  }

  /** The planted fault: some ids are not written. */
  private static final class Forgetful extends ForwardingCoordinator {
    private final String paths;

    Forgetful(Coordinator session, String paths) {
      super(session);
      this.paths = paths;
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream().map(ops -> ops.stream().map(this::withoutId).toList()).toList());
    }

    private Op withoutId(Op op) {
      return op.path().matches(paths) ? Op.check("/", Op.ANY) : op;
    }
  }

  /** The planted fault: an id does not say which block has brought its rows. */
  private static final class WithoutNotes extends ForwardingCoordinator {
    WithoutNotes(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream().map(ops -> ops.stream().map(WithoutNotes::bare).toList()).toList());
    }

    private static Op bare(Op op) {
      return op.kind() == Op.Kind.CREATE && op.path().startsWith("/source/deduplication_hashes/")
          ? Op.create(op.path(), BlockNote.partIn(new String(op.data(), StandardCharsets.UTF_8)))
          : op;
    }
  }
}
