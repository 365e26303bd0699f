package io.coppice.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.zookeeper.EmbeddedZooKeeper;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.ReplicationConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an insert asks of the coordinator, counted outside the engine. */
@Timeout(120)
class RoundTripsTest {
  private final Thread inserting = Thread.currentThread();
  private final List<String> waits = new ArrayList<>();

  @Test
  void inTheSimulation() throws IOException {
    try (SimWorld world = new SimWorld(1)) {
      count(world.add("a", config -> config, Counting::new).engine());
    }
  }

  @Test
  @Tag("extended")
  @Tag("zookeeper")
  void onARealZooKeeper(@TempDir Path directory) throws IOException {
    try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory);
        Ensemble ensemble = new DecoratedEnsemble(server.connect(), Counting::new);
        Engine engine =
            Engine.open(
                EngineConfig.on(new SimDisk(0)).withReplication(ReplicationConfig.of(ensemble)))) {
      count(engine);
    }
  }

  private void count(Engine engine) throws IOException {
    Statements.rows(
        engine,
        "CREATE TABLE t (p UInt64, x Int32) ENGINE = ReplicatedMergeTree('/t', 'a') PARTITION BY p ORDER BY x");
    assertThat(insert(engine, 10, 0))
        .as(
            "new partitions get their counters on the way, with one look at those that were forgotten")
        .containsExactly("21 transactions", "10 transactions");
    for (int partitions : List.of(1, 3, 10)) {
      String oneEach = partitions + " transactions";
      assertThat(insert(engine, partitions, partitions))
          .as("new blocks")
          .containsExactly(oneEach, oneEach);
      assertThat(insert(engine, partitions, partitions))
          .as("duplicates")
          .containsExactly(oneEach, "reads");
    }
  }

  private List<String> insert(Engine engine, int partitions, int x) throws IOException {
    waits.clear();
    InsertResult result =
        Statements.insert(
            engine,
            IntStream.range(0, partitions)
                .mapToObj(p -> "(" + p + ", " + x + ")")
                .collect(Collectors.joining(", ", "INSERT INTO t VALUES ", "")));
    assertThat(result.roundTrips()).isEqualTo(waits.size());
    return waits;
  }

  private final class Counting extends ForwardingCoordinator {
    Counting(Coordinator session) {
      super(session);
    }

    private void note(String wait) {
      if (Thread.currentThread() == inserting) {
        waits.add(wait);
      }
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      note(transactions.size() + " transactions");
      return session.pipeline(transactions);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      note("reads");
      return session.read(reads);
    }

    @Override
    public void sync() {
      note("sync");
      session.sync();
    }
  }
}
