package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * One seed of {@link ProducerSimulationTest}. Two producers write their numbers as rows, in batches
 * that they cut anew after each error. Each is taken over by a writer with a higher epoch, while
 * the old one goes on. Other clients insert with tokens, several at once on one replica.
 */
final class ProducerRun {
  private static final int PRODUCERS = 2;
  private static final int ROWS = 14;
  private static final int TOKEN_CLIENTS = 4;
  private static final int TOKEN_INSERTS = 3;
  private static final String REPLICATED = " ENGINE = Replicated%sMergeTree('/%s', '{replica}') ";
  private static final String RESERVING = " SETTINGS replicated_reserve_block_number_after = 1";
  private static final List<String> SCHEMA =
      List.of(
          "CREATE TABLE front (who Int32, n Int64) ENGINE = Null",
          "CREATE TABLE source (who Int32, n Int64)"
              + REPLICATED.formatted("", "source")
              + "PARTITION BY n % 2 ORDER BY n"
              + RESERVING,
          "CREATE TABLE odd (who Int32, n Int64)"
              + REPLICATED.formatted("", "odd")
              + "ORDER BY n"
              + RESERVING,
          "CREATE TABLE beside (n Int64)" + REPLICATED.formatted("", "beside") + "ORDER BY n",
          "CREATE TABLE tokens (n Int64)"
              + REPLICATED.formatted("", "tokens")
              + "ORDER BY n"
              + RESERVING,
          "CREATE MATERIALIZED VIEW entry TO source AS SELECT who, n FROM front",
          "CREATE MATERIALIZED VIEW second TO beside AS SELECT n FROM front",
          "CREATE MATERIALIZED VIEW filter TO odd AS SELECT who, n FROM source WHERE n % 2 = 1",
          "CREATE MATERIALIZED VIEW total"
              + REPLICATED.formatted("Summing", "total")
              + "ORDER BY tuple() AS SELECT toInt64(count()) AS rows FROM odd");

  private final SimWorld world;
  private final long seed;
  private final UnaryOperator<Coordinator> sessions;
  private final SplittableRandom random;
  private final List<SimReplica> machines = new ArrayList<>();

  /** For each producer, the highest epoch that a writer knows to have taken. */
  private final long[] epochs = new long[PRODUCERS];

  private int failures;

  private ProducerRun(SimWorld world, long seed, UnaryOperator<Coordinator> sessions) {
    this.world = world;
    this.seed = seed;
    this.sessions = sessions;
    this.random = world.random().split();
  }

  /** Returns how many attempts failed. */
  static int run(long seed, UnaryOperator<Coordinator> sessions) {
    try (SimWorld world = new SimWorld(seed)) {
      return new ProducerRun(world, seed, sessions).run();
    }
  }

  private int run() {
    machines.add(world.add("a", config -> config, sessions));
    machines.add(world.add("b", config -> config, sessions));
    SCHEMA.forEach(world::everywhere);
    world.setWeather(new Weather(0.2, 0.05, random.nextBoolean() ? 0.02 : 0.005, 0.2));
    List<SimWorld.Task<Boolean>> clients = new ArrayList<>();
    for (int who = 0; who < PRODUCERS; who++) {
      for (int epoch = 1; epoch <= 2; epoch++) {
        Writer writer = new Writer(who, epoch);
        clients.add(world.begin(writer::run));
      }
    }
    IntStream.range(0, TOKEN_CLIENTS)
        .forEach(client -> clients.add(world.begin(() -> send(client))));
    for (int cuts = 0; cuts < 2; cuts++) {
      SimReplica victim = machines.get(random.nextInt(machines.size()));
      victim.disk().crashAt(victim.disk().operations() + random.nextInt(600));
      world.runUntil(Duration.ofSeconds(5), () -> victim.disk().crashed());
      victim.crash();
      victim.start();
    }
    world.setWeather(Weather.CALM);
    joinOtherVersion();
    clients.forEach(SimWorld.Task::join);
    world.check();
    world.running().forEach(this::check);
    return failures;
  }

  /** It takes no producers, and must get every row from the znodes that it finds. */
  private void joinOtherVersion() {
    int kind = random.nextInt(3);
    if (kind > 0) {
      SimReplica other =
          kind == 1
              ? world.addServer("c", "26.3", ZoneOffset.UTC)
              : world.add("c", config -> config, EarlierRelease::new);
      SCHEMA.forEach(other::sql);
    }
  }

  private void check(SimReplica machine) {
    String where = machine + ", seed " + seed;
    for (int who = 0; who < PRODUCERS; who++) {
      assertThat(machine.sql("SELECT n FROM source WHERE who = " + who + " ORDER BY n"))
          .as("rows of the source on %s", where)
          .isEqualTo(LongStream.range(0, ROWS).mapToObj(Long::toString).toList());
      assertThat(machine.sql("SELECT n FROM odd WHERE who = " + who + " ORDER BY n"))
          .as("rows of a view on %s", where)
          .isEqualTo(LongStream.range(0, ROWS / 2).mapToObj(i -> "" + (2 * i + 1)).toList());
    }
    assertThat(machine.sql("SELECT n FROM beside ORDER BY n"))
        .as("rows of a view on %s", where)
        .isEqualTo(LongStream.range(0, ROWS).mapToObj(Long::toString).toList());
    assertThat(machine.sql("SELECT sum(rows) FROM total"))
        .as("rows of a view on %s", where)
        .containsExactly("" + PRODUCERS * ROWS / 2);
    assertThat(machine.sql("SELECT n FROM tokens ORDER BY n"))
        .as("rows with tokens on %s", where)
        .isEqualTo(
            LongStream.range(0, TOKEN_CLIENTS * TOKEN_INSERTS).mapToObj(Long::toString).toList());
  }

  /** Empty if the statement failed in a way that asks for a retry. */
  private Optional<List<String>> attempt(SimReplica machine, String statement) {
    try {
      return Optional.of(machine.sql(Duration.ofSeconds(40), statement));
    } catch (EngineException e) {
      if (e.code().retry() == ErrorCode.Retry.NEVER
          && e.code() != ErrorCode.QUERY_WAS_CANCELLED
          && e.code() != ErrorCode.TOO_FEW_LIVE_REPLICAS) {
        throw e;
      }
      failures++;
      world.run(Duration.ofMillis(random.nextInt(1000)));
      return Optional.empty();
    }
  }

  private SimReplica any() {
    return machines.get(random.nextInt(machines.size()));
  }

  private boolean send(int client) {
    for (int n = client * TOKEN_INSERTS; n < (client + 1) * TOKEN_INSERTS; n++) {
      String insert =
          "INSERT INTO tokens SETTINGS insert_deduplication_token = '%s' VALUES (%<s)".formatted(n);
      SimReplica machine = machines.get(0);
      for (int sends = 1 + random.nextInt(2); sends > 0; machine = any()) {
        sends -= attempt(machine, insert).isPresent() ? 1 : 0;
      }
    }
    return true;
  }

  private final class Writer {
    private final int who;
    private final long epoch;

    /** The first producer enters through a Null table with two views. */
    private final String table;

    Writer(int who, long epoch) {
      this.who = who;
      this.epoch = epoch;
      this.table = who == 0 ? "front" : "source";
    }

    /** Returns whether it was fenced. */
    boolean run() {
      world.run(Duration.ofMillis((epoch - 1) * random.nextInt(1500)));
      try {
        write();
        return false;
      } catch (EngineException e) {
        assertThat(e.code()).as("seed %d: %s", seed, e).isEqualTo(ErrorCode.INVALID_TRANSACTION);
        assertThat(epoch).as("a fenced epoch, seed %d", seed).isEqualTo(1);
        return true;
      }
    }

    private void write() {
      SimReplica machine = any();
      long next = 0;
      while (next < ROWS) {
        boolean fenced = epochs[who] > epoch;
        long from = Math.max(0, next - random.nextLong(4) * random.nextInt(2));
        long to = Math.min(ROWS, next + 1 + random.nextInt(3));
        if (attempt(machine, insert(from, to)).isPresent()) {
          assertThat(fenced).as("a zombie's insert was taken, seed %d", seed).isFalse();
          epochs[who] = Math.max(epochs[who], epoch);
          next = to;
        } else {
          machine = any();
          next = random.nextBoolean() ? next : mark().orElse(next);
        }
        machine = random.nextInt(4) == 0 ? any() : machine;
        world.run(Duration.ofMillis(random.nextInt(200)));
      }
    }

    private Optional<Long> mark() {
      return attempt(
              any(),
              "SELECT max(next_sequence) FROM system.coppice_producers WHERE table = '%s' AND producer = 'p%s'"
                  .formatted(table, who))
          .map(rows -> Long.valueOf(rows.get(0)));
    }

    private String insert(long from, long to) {
      return "INSERT INTO %s SETTINGS coppice_producer = 'p%s', coppice_producer_epoch = %s, coppice_producer_sequence = %s, insert_quorum = %s, insert_quorum_timeout = 3000 VALUES %s"
          .formatted(
              table,
              who,
              epoch,
              from,
              random.nextInt(5) == 0 ? 2 : 0,
              LongStream.range(from, to)
                  .mapToObj(n -> "(" + who + ", " + n + ")")
                  .collect(Collectors.joining(", ")));
    }
  }
}
