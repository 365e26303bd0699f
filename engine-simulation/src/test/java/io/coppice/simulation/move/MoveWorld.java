package io.coppice.simulation.move;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.distributed.rebalance.Move;
import io.coppice.distributed.rebalance.Rebalance;
import io.coppice.language.statement.TableName;
import io.coppice.query.ClusterDdl;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The cluster {@code grid}: the shards of machines a and b, of c and d, and of e. Each has t. */
final class MoveWorld implements AutoCloseable {
  static final Cluster GRID = Cluster.of("grid", shard("a", "b"), shard("c", "d"), shard("e"));
  static final String TABLE =
      "CREATE TABLE t (k Int64, p Int8, v Int64) ENGINE = ReplicatedMergeTree('/t/{shard}', '{replica}') PARTITION BY p ORDER BY k";

  final SimWorld world;
  final List<SimReplica> machines = new ArrayList<>();
  private final Set<SimReplica> starting = new HashSet<>();

  MoveWorld(long seed, UnaryOperator<Coordinator> sessions) {
    world = new SimWorld(seed);
    for (int shard = 1; shard <= GRID.shards().size(); shard++) {
      String macro = Integer.toString(shard);
      for (Cluster.Replica replica : GRID.shard(shard).replicas()) {
        machines.add(
            world.add(
                replica.host(),
                config ->
                    config
                        .withReplication(
                            config.replication().orElseThrow().withMacro("shard", macro))
                        .withClusters(GRID),
                sessions));
      }
    }
    machines.forEach(this::startWorker);
    world.everywhere(TABLE);
  }

  private static Cluster.Shard shard(String... hosts) {
    return new Cluster.Shard(
        1, true, Stream.of(hosts).map(host -> Cluster.Replica.at(host, 9000)).toList());
  }

  private void startWorker(SimReplica machine) {
    machine.call(
        Duration.ofMinutes(5),
        engine -> {
          if (engine.ddl().node().isEmpty()) {
            ClusterDdl.start(
                engine,
                DdlConfig.of(machine.name(), 9000)
                    .withScheduler(engine.config().distribution().scheduler().orElseThrow()));
          }
          return engine;
        });
  }

  void restart(SimReplica machine) {
    starting.add(machine);
    machine.start();
    startWorker(machine);
    starting.remove(machine);
  }

  /** Whether a machine has yet to start its DDL worker. A server takes no client until then. */
  boolean isStarting(SimReplica machine) {
    return starting.contains(machine);
  }

  SimReplica machine(String name) {
    return machines.stream().filter(one -> one.name().equals(name)).findFirst().orElseThrow();
  }

  /** The answer of each shard, together and sorted. */
  List<String> ofAllShards(String query) {
    return Stream.of("a", "c", "e")
        .flatMap(name -> machine(name).sql(query).stream())
        .sorted()
        .toList();
  }

  /** Runs the command. It kills its statements after {@code patience}. */
  List<Move> rebalance(Set<Integer> emptied, Duration patience) {
    return new Rebalance(
            new Rebalance.Request(GRID, TableName.of("default", "t"), emptied, false),
            (server, statement) ->
                machine(server.host()).sql(patience, statement).stream()
                    .map(row -> List.of(row.split("\t")))
                    .toList(),
            world.time())
        .run(
            new Rebalance.Progress() {
              @Override
              public void moving(int doneCount, List<Move> left) {}

              @Override
              public void retrying(EngineException failure) {}
            });
  }

  @Override
  public void close() {
    world.close();
  }
}
