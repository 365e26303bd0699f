package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.EngineConfig;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * One seed of {@link TransactionSimulationTest}. Transaction k writes k twice into t, in two
 * partitions, and once into u. A view copies t into w. Rows with a negative k are plain inserts
 * into u. Clients repeat a transaction on any replica until one acknowledges it.
 */
final class TransactionRun {
  static final String TORN = "a part of a transaction";
  static final String TWICE = "rows that count twice";

  private static final List<String> TABLES = List.of("t", "u", "w");
  private static final String ALL_ROWS =
      "SELECT k, 't' FROM t UNION ALL SELECT k, 'u' FROM u UNION ALL SELECT k, 'w' FROM w";

  private final SimWorld world;
  private final List<SimReplica> machines;
  private final String settings;
  private final Set<Integer> committed = new TreeSet<>();

  /** The machines whose operator is busy, and those that have a table detached or dropped. */
  private final Set<SimReplica> busy = new HashSet<>();

  private final Set<SimReplica> incomplete = new HashSet<>();
  private Optional<String> forgotten = Optional.empty();
  private boolean writing = true;
  private int nextKey;
  private int reads;

  TransactionRun(SimWorld world, UnaryOperator<Coordinator> sessions) {
    this.world = world;
    machines =
        Stream.of("a", "b", "c").map(name -> world.add(name, this::starting, sessions)).toList();
    settings =
        "old_parts_lifetime = %s, cleanup_delay_period = 1, min_replicated_logs_to_keep = 1, max_replicated_logs_to_keep = %s"
            .formatted(any(List.of(1, 480)), any(List.of(3, 1000)));
    TABLES.forEach(table -> world.everywhere(create(table)));
    world.everywhere("CREATE MATERIALIZED VIEW v TO w AS SELECT * FROM t");
  }

  /** Plants a fault: each start finds the files of transactions with such names deleted. */
  TransactionRun forgetting(String prefix) {
    forgotten = Optional.of(prefix);
    return this;
  }

  private EngineConfig starting(EngineConfig config) {
    Disk disk = config.disk();
    try {
      if (forgotten.isPresent() && disk.exists("coppice_transactions")) {
        for (Disk.Entry file :
            disk.list("coppice_transactions", name -> name.startsWith(forgotten.get()))) {
          disk.delete("coppice_transactions/" + file.name());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return config;
  }

  private String create(String table) {
    return "CREATE TABLE IF NOT EXISTS %1$s (p UInt8, k Int32, v Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') PARTITION BY p ORDER BY k SETTINGS %2$s"
        .formatted(table, settings);
  }

  private <T> T any(List<T> all) {
    return SeededRuns.any(world, all);
  }

  void play() {
    world.setWeather(new Weather(0.3, 0.1, 0.002 * world.random().nextInt(4), 0.2));
    List<SimWorld.Task<Boolean>> readers =
        machines.stream().map(machine -> world.begin(() -> keepReading(machine))).toList();
    List<SimWorld.Task<Boolean>> work = new ArrayList<>();
    for (int client = 0; client < 3; client++) {
      Client one = new Client("p" + client);
      work.add(SeededRuns.repeat(world, 4, one::transact));
    }
    work.add(SeededRuns.repeat(world, 5, this::change));
    work.add(SeededRuns.repeat(world, 3, this::disturb));
    work.add(SeededRuns.repeat(world, 3, this::disturb));
    work.forEach(SimWorld.Task::join);
    world.setWeather(Weather.CALM);
    world.run(Duration.ofSeconds(3));
    writing = false;
    readers.forEach(SimWorld.Task::join);
    world.check();
    for (SimReplica machine : machines) {
      TABLES.forEach(table -> machine.sql("SYSTEM SYNC REPLICA " + table));
      assertThat(whole(machine, machine.sql(ALL_ROWS)))
          .as("transactions of %s", machine)
          .isEqualTo(committed);
    }
    assertThat(reads).as("reads that were answered").isPositive();
  }

  /** The transactions among the rows of all tables, each of which must be there whole and once. */
  private static Set<Integer> whole(SimReplica machine, List<String> rows) {
    Map<Integer, String> tables = new TreeMap<>();
    rows.stream()
        .sorted()
        .map(row -> row.split("\t", -1))
        .forEach(row -> tables.merge(Integer.valueOf(row[0]), row[1], String::concat));
    tables.keySet().removeIf(key -> key < 0);
    tables.forEach(
        (key, found) -> {
          assertThat(found).as("%s has %s of %d", machine, TWICE, key).matches("t{0,2}u?w{0,2}");
          assertThat(found).as("%s shows %s, %d", machine, TORN, key).isEqualTo("ttuww");
        });
    return tables.keySet();
  }

  private boolean keepReading(SimReplica machine) {
    while (writing) {
      read(machine);
      world.run(Duration.ofMillis(1 + world.random().nextInt(1 << world.random().nextInt(11))));
    }
    return true;
  }

  private Optional<Set<Integer>> read(SimReplica machine) {
    try {
      Set<Integer> shown = whole(machine, machine.sql(ALL_ROWS));
      reads++;
      return Optional.of(shown);
    } catch (EngineException e) {
      requireExpected(machine, e);
      return Optional.empty();
    }
  }

  /** A damaged part fails the reads that meet it. */
  private void requireExpected(SimReplica machine, EngineException e) {
    if (e.code().retry() == ErrorCode.Retry.NEVER
        && e.code() != ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION
        && !(incomplete.contains(machine)
            && (e.code() == ErrorCode.UNKNOWN_TABLE
                || e.code().kind() == ErrorCode.Kind.CORRUPTION))) {
      throw e;
    }
  }

  private boolean attempt(SimReplica machine, String statement) {
    try {
      machine.sql(Duration.ofSeconds(20), statement);
      return true;
    } catch (EngineException e) {
      requireExpected(machine, e);
      return false;
    }
  }

  private void insist(SimReplica machine, String statement) {
    assertThat(world.runUntil(Duration.ofMinutes(20), () -> attempt(machine, statement)))
        .as("%s succeeds on %s", statement, machine)
        .isTrue();
  }

  /** A writer that knows its rows by their values, by tokens, or as a producer. */
  private final class Client {
    private final String name;
    private int sequence;

    Client(String name) {
      this.name = name;
    }

    void transact() {
      int key = ++nextKey;
      int way = world.random().nextInt(3);
      List<String> statements =
          List.of(
              "INSERT INTO t %s VALUES (0, %s, 0), (1, %2$s, 0)"
                  .formatted(identity(way, key, 2), key),
              "INSERT INTO u %s VALUES (%s, %s, 0)".formatted(identity(way, key, 1), key % 2, key));
      if (world.random().nextInt(6) == 0) {
        run(any(machines), statements, "ROLLBACK");
        return;
      }
      int[] attempts = {0};
      assertThat(
              world.runUntil(
                  Duration.ofMinutes(20),
                  () -> {
                    SimReplica machine = any(machines);
                    boolean first = attempts[0]++ == 0;
                    if (!run(machine, statements, "COMMIT")) {
                      return false;
                    }
                    committed.add(key);
                    if (first) {
                      read(machine)
                          .ifPresent(shown -> assertThat(shown).as("own commit").contains(key));
                    }
                    return true;
                  }))
          .as("transaction %d commits", key)
          .isTrue();
      if (world.random().nextInt(4) == 0) {
        run(any(machines), statements, "COMMIT");
      }
      sequence += way == 2 ? 1 : 0;
    }

    private String identity(int way, int key, int rows) {
      return switch (way) {
        case 0 -> "";
        case 1 -> "SETTINGS insert_deduplication_token = 'k%s'".formatted(key);
        default ->
            "SETTINGS coppice_producer = '%s', coppice_producer_sequence = %s"
                .formatted(name, rows * sequence);
      };
    }

    private boolean run(SimReplica machine, List<String> statements, String end) {
      try (SimClient client = machine.connect()) {
        client.sql("BEGIN");
        for (String statement : statements) {
          client.sql(statement);
          world.run(Duration.ofMillis(world.random().nextInt(1 << world.random().nextInt(8))));
        }
        client.sql(end);
        return true;
      } catch (EngineException e) {
        requireExpected(machine, e);
        return false;
      }
    }
  }

  /** Statements that make new parts of the rows, or put others between them. */
  private void change() {
    int key = ++nextKey;
    String table = any(TABLES);
    attempt(
        any(machines),
        any(
            List.of(
                "OPTIMIZE TABLE %s FINAL SETTINGS alter_sync = 0".formatted(table),
                "ALTER TABLE %s UPDATE v = v + 1 WHERE k > 0".formatted(table),
                "INSERT INTO u VALUES (0, %s, 0)".formatted(-key))));
  }

  private void disturb() {
    SimReplica machine = any(machines);
    String table = any(TABLES);
    if (!busy.add(machine)) {
      return;
    }
    switch (world.random().nextInt(8)) {
      case 0 -> machine.ensemble().expireSession();
      case 1, 2 -> {
        attempt(machine, "SYSTEM STOP FETCHES " + table);
        pause();
        if (world.random().nextBoolean()) {
          restart(machine);
        }
        insist(machine, "SYSTEM START FETCHES " + table);
      }
      case 3 -> {
        machine.stop();
        pause();
        restart(machine);
      }
      case 4 -> {
        incomplete.add(machine);
        if (attempt(machine, "DETACH TABLE u")) {
          pause();
          insist(machine, "ATTACH TABLE u");
        }
      }
      case 5 -> {
        incomplete.add(machine);
        if (machine.name().equals("c") && attempt(machine, "DROP TABLE u SYNC")) {
          pause();
          world.runUntil(
              Duration.ofMinutes(5), () -> !world.keeper().paths().contains("/u/replicas/c"));
        }
        insist(machine, create("u"));
      }
      default -> {
        machine.disk().crashAt(machine.disk().operations() + world.random().nextInt(300));
        world.runUntil(Duration.ofSeconds(10), () -> machine.disk().crashed());
        machine.crash();
        restart(machine);
      }
    }
    busy.remove(machine);
  }

  /** Starts a machine, often while it cannot reach ZooKeeper, and reads it at once. */
  private void restart(SimReplica machine) {
    boolean cut = world.random().nextInt(3) == 0;
    if (cut) {
      world.keeper().setAvailable(false);
    }
    machine.start();
    read(machine);
    if (cut) {
      world.keeper().setAvailable(true);
    }
  }

  private void pause() {
    world.run(Duration.ofMillis(world.random().nextInt(12_000)));
  }
}
