package io.coppice.query.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.coordination.sim.SimKeeper;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.distributed.ddl.DdlHost;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.HostId;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.fixtures.Sweep;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.replica.Replica;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What ON CLUSTER costs ZooKeeper, with many hosts and with many statements. */
@Tag("sweep")
@Timeout(900)
@Tag("extended")
class DdlScaleTest {
  private static final int STAT_BYTES = 68;

  private final TimeSource time = TimeSource.system();
  private final SimKeeper keeper = new SimKeeper(time);
  private final ThreadScheduler threads = new ThreadScheduler(time, 2, 1, 2);
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong watches = new AtomicLong();
  private final List<DdlNode> nodes = new ArrayList<>();
  private Cluster cluster;

  @AfterEach
  void stop() {
    nodes.forEach(DdlNode::stop);
    threads.close();
  }

  private void grow(int hosts) throws IOException {
    cluster =
        new Cluster(
            "c",
            IntStream.range(0, hosts)
                .mapToObj(i -> Cluster.Shard.of(Cluster.Replica.at(name(i), 9000)))
                .toList());
    while (nodes.size() < hosts) {
      DdlConfig config =
          DdlConfig.of(name(nodes.size()), 9000)
              .withCleanup(50, Duration.ofDays(7), Duration.ofDays(1));
      DdlNode node =
          new DdlNode(
              config,
              counted(keeper.connect()),
              threads,
              time,
              new SimDisk(1),
              UUID::randomUUID,
              new IdleHost());
      nodes.add(node);
      node.start();
    }
  }

  private static String name(int host) {
    return String.format(Locale.ROOT, "clickhouse-%04d.example.invalid", host);
  }

  private void runStatement() {
    DdlNode initiator = nodes.get(0);
    List<HostId> hosts = DdlNode.hosts(cluster.shards());
    DdlEntry entry =
        new DdlEntry(5, "DROP TABLE t ON CLUSTER c", hosts, initiator.self(), Map.of(), "", "");
    String name = initiator.submit(entry, note -> {});
    assertThat(initiator.await(name, hosts, Duration.ofMinutes(10), false, note -> {}))
        .hasSameSizeAs(hosts)
        .allMatch(result -> result.state().equals("done"));
  }

  @Test
  void requestsBytesAndZnodesGrowInProportionToTheHosts() throws IOException {
    for (int hosts : List.of(20, 100, Sweep.size(200, 1000))) {
      grow(hosts);
      runStatement(); // the new hosts read the queue
      // A statement that comes alone: a burst adds up to 8 KB of summaries for each host.
      keeper.apply(Op.set("/clickhouse/task_queue/ddl", ""));
      long requestsBefore = requests.get();
      long bytesBefore = bytes.get();
      long znodesBefore = keeper.paths().size();
      runStatement();
      long requestsPerHost = (requests.get() - requestsBefore) / hosts;
      long bytesPerHost = (bytes.get() - bytesBefore) / hosts;
      long znodes = keeper.paths().size() - znodesBefore;
      System.out.printf(
          "ON CLUSTER: %s hosts, %s znodes; for each host %s requests and %s bytes%n",
          hosts, znodes, requestsPerHost, bytesPerHost);
      assertThat(requestsPerHost).isBetween(5L, 20L);
      assertThat(bytesPerHost).isBetween(500L, 3000L);
      assertThat(znodes).isLessThanOrEqualTo(4 + 2L * hosts);
    }
  }

  @Test
  void znodesAndWatchesStayLevel() throws IOException {
    grow(3);
    int statements = Sweep.size(400, 10_000);
    for (int i = 1; i <= statements; i++) {
      runStatement();
      if (i % (statements / 4) == 0) {
        int znodes = keeper.paths().size();
        System.out.printf(
            "ON CLUSTER: %s statements, %s znodes, %s watches%n", i, znodes, watches.get());
        // An entry has ten znodes. The cleaner runs beside the statements, so it may be behind.
        assertThat(znodes).isLessThan(2000);
        assertThat(watches.get()).isLessThan(300);
      }
    }
  }

  private Ensemble counted(Ensemble ensemble) {
    return new Ensemble() {
      @Override
      public Coordinator session() {
        return new Counting(ensemble.session());
      }

      @Override
      public void close() {
        ensemble.close();
      }
    };
  }

  private final class Counting extends ForwardingCoordinator {
    Counting(Coordinator session) {
      super(session);
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      requests.addAndGet(transactions.size());
      bytes.addAndGet(transactions.stream().flatMap(List::stream).mapToLong(Op::sizeBytes).sum());
      return session.pipeline(transactions);
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      requests.addAndGet(reads.size());
      List<Optional<Znode>> answers = session.read(reads.stream().map(this::counted).toList());
      reads.forEach(read -> bytes.addAndGet(read.path().length()));
      for (Znode node : answers.stream().flatMap(Optional::stream).toList()) {
        bytes.addAndGet(
            STAT_BYTES
                + node.data().length
                + node.children().stream().mapToLong(child -> 4 + child.length()).sum());
      }
      return answers;
    }

    private Read counted(Read read) {
      if (read.watch().isEmpty()) {
        return read;
      }
      watches.incrementAndGet();
      return read.watched(
          () -> {
            watches.decrementAndGet();
            read.watch().get().run();
          });
    }
  }

  /** A host without tables, on which every statement succeeds. */
  private final class IdleHost implements DdlHost {
    @Override
    public Cluster cluster(String name) {
      return cluster;
    }

    @Override
    public Replica replica(TableName table) {
      return Replica.NONE;
    }

    @Override
    public boolean changesRows(Alter.Command command) {
      return false;
    }

    @Override
    public void execute(Statement statement, String database, Map<String, Literal> settings) {}
  }
}
