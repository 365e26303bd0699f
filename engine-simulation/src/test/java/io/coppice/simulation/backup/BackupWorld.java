package io.coppice.simulation.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.hash.CityHash;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.language.text.ByteText;
import io.coppice.query.ClusterDdl;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Two shards of two replicas that form the cluster {@code grid}, and one destination for all. */
final class BackupWorld implements AutoCloseable {
  static final String ROOT = "/clickhouse/backups";
  static final String BACKUP = "BACKUP DATABASE d ON CLUSTER grid TO Disk('b', 'one')";
  static final String RESTORE = "RESTORE DATABASE d ON CLUSTER grid FROM Disk('b', 'one')";

  /** Replicated with a fixed path, replicated with the default path, and plain. */
  static final List<String> TABLES = List.of("r", "u", "p");

  final SimWorld world;
  final Disk destination;
  final List<SimReplica> machines = new ArrayList<>();

  /** The shard of each machine, from 1. */
  private final Map<SimReplica, Integer> shards = new HashMap<>();

  /** The acknowledged rows, by {@link #place}. */
  final Map<String, Set<Long>> rows = new TreeMap<>();

  private long lastRow;

  BackupWorld(long seed) {
    this(seed, new SimDisk(seed), session -> session, 2, 2);
  }

  /**
   * @param replicas of each shard
   */
  BackupWorld(long seed, Disk destination, UnaryOperator<Coordinator> decorator, int... replicas) {
    this.world = new SimWorld(seed);
    this.destination = destination;
    List<Cluster.Shard> layout = new ArrayList<>();
    for (int shard = 1; shard <= replicas.length; shard++) {
      String prefix = "s" + shard + "r";
      layout.add(
          new Cluster.Shard(
              1,
              true,
              IntStream.rangeClosed(1, replicas[shard - 1])
                  .mapToObj(replica -> Cluster.Replica.at(prefix + replica, 9000))
                  .toList()));
    }
    Cluster grid = new Cluster("grid", layout);
    for (int shard = 1; shard <= replicas.length; shard++) {
      String macro = String.valueOf(shard);
      for (Cluster.Replica replica : grid.shard(shard).replicas()) {
        SimReplica machine =
            world.add(
                replica.host(),
                config ->
                    config
                        .withReplication(
                            config.replication().orElseThrow().withMacro("shard", macro))
                        .withClusters(grid),
                decorator);
        machines.add(machine);
        shards.put(machine, shard);
        startWorker(machine);
      }
    }
  }

  private void startWorker(SimReplica machine) {
    configure(
        machine, config -> config.withDestinations(Destinations.NONE.withDisk("b", destination)));
    machine.call(
        Duration.ofMinutes(5),
        engine -> {
          ClusterDdl.start(
              engine,
              DdlConfig.of(machine.name(), 9000)
                  .withScheduler(engine.config().distribution().scheduler().orElseThrow()));
          return engine;
        });
  }

  static void configure(SimReplica machine, UnaryOperator<BackupConfig> change) {
    machine.engine().backups().configure(change.apply(machine.engine().backups().config()));
  }

  SimReplica first() {
    return machines.get(0);
  }

  SimReplica last() {
    return machines.get(machines.size() - 1);
  }

  /** Starts the machines that are down. */
  void restart() {
    for (SimReplica machine : machines) {
      if (!machine.up()) {
        machine.start();
        startWorker(machine);
      }
    }
  }

  /** Creates the tables, and inserts a row into each on every machine. */
  BackupWorld filled() {
    String create = "CREATE TABLE d.%s ON CLUSTER grid (k Int64, v Int64) ENGINE = %s ORDER BY k";
    first().sql("CREATE DATABASE d ON CLUSTER grid");
    first().sql(create.formatted("r", "ReplicatedMergeTree('/r/{shard}', '{replica}')"));
    first().sql(create.formatted("u", "ReplicatedMergeTree"));
    first().sql(create.formatted("p", "MergeTree"));
    machines.forEach(machine -> TABLES.forEach(table -> insert(machine, table)));
    return this;
  }

  /** Where a table's rows are: on a machine if it is plain, else in a shard. */
  String place(SimReplica machine, String table) {
    return table + " on " + (table.equals("p") ? machine.name() : "shard " + shards.get(machine));
  }

  void insert(SimReplica machine, String table) {
    long row = ++lastRow;
    machine.sql("INSERT INTO d.%s (k) VALUES (%s)".formatted(table, row));
    rows.computeIfAbsent(place(machine, table), key -> new TreeSet<>()).add(row);
  }

  /** A copy of the rows that are acknowledged now. */
  Map<String, Set<Long>> acknowledged() {
    Map<String, Set<Long>> copy = new TreeMap<>();
    rows.forEach((place, keys) -> copy.put(place, new TreeSet<>(keys)));
    return copy;
  }

  boolean hasManifest() {
    try {
      return destination.exists("one/.backup");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The keys of a table, which may have been renamed to its name and {@code 2}. */
  static List<Long> keys(SimReplica machine, String table) {
    List<String> names =
        machine.sql(
            "SELECT name FROM system.tables WHERE database = 'd' AND name LIKE '%s%%'"
                .formatted(table));
    assertThat(names).as("tables like %s on %s", table, machine).hasSize(1);
    return machine.sql("SELECT k FROM d." + names.get(0)).stream().map(Long::valueOf).toList();
  }

  /** Fails unless every machine has these rows, and none twice. */
  void requireRows(Map<String, Set<Long>> expected, String when) {
    for (SimReplica machine : machines) {
      for (String table : TABLES) {
        assertThat(keys(machine, table))
            .as("%s: %s, on %s", when, place(machine, table), machine)
            .containsAll(expected.get(place(machine, table)))
            .doesNotHaveDuplicates();
      }
    }
  }

  /** Restores the backup into a new cluster, and checks the rows there. */
  void requireRestorable(Map<String, Set<Long>> expected, String when) {
    try (BackupWorld fresh = new BackupWorld(1, destination, session -> session, 2, 2)) {
      fresh.last().sql(RESTORE);
      fresh.requireRows(expected, when);
    }
  }

  /** The znodes of operations. */
  List<String> znodes() {
    return world.keeper().paths().stream()
        .filter(path -> path.matches(ROOT + "/(backup|restore)-.*"))
        .toList();
  }

  /** Fails unless all operations end, and none leaves a live znode. */
  void requireQuiet(String when) {
    assertThat(
            world.runUntil(
                Duration.ofMinutes(15),
                () -> znodes().stream().noneMatch(path -> path.contains("/alive|"))))
        .as("%s: the hosts leave %s", when, znodes())
        .isTrue();
  }

  @Override
  public void close() {
    world.close();
  }

  /** Makes the last host vote as release ba281d02 does, which lacks the key {@code writing}. */
  static Coordinator lastOfBa281d02(Coordinator session) {
    String key = CityHash.cityHash128(ByteText.bytes("writing")).numberHex();
    UnaryOperator<Op> asReleased =
        op ->
            op.kind() == Op.Kind.CREATE && op.path().endsWith("s2r2:9000|preparing")
                ? Op.create(
                    op.path(),
                    ByteText.of(op.data())
                        .lines()
                        .filter(line -> !line.startsWith(key))
                        .collect(Collectors.joining("\n")))
                : op;
    return changing(session, asReleased);
  }

  /** A session that changes what it writes. */
  static Coordinator changing(Coordinator session, UnaryOperator<Op> change) {
    return new ForwardingCoordinator(session) {
      @Override
      public List<MultiResult> pipeline(List<List<Op>> transactions) {
        return session.pipeline(
            transactions.stream().map(ops -> ops.stream().map(change).toList()).toList());
      }
    };
  }
}
