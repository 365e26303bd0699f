package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.seed.Seeds;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.ForwardingCoordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.DdlConfig;
import io.coppice.fixtures.Sweep;
import io.coppice.query.ClusterDdl;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** ON CLUSTER with so many hosts that they read summaries, and the initiator counts statuses. */
@Tag("extended")
class LargeClusterTest {
  private static final long SEED = Seeds.seed();
  private static final int HOSTS = 18;
  private static final String CREATE =
      "CREATE TABLE t ON CLUSTER wide ENGINE = MergeTree ORDER BY () AS SELECT '' AS s";

  private SimWorld world;
  private final List<SimReplica> hosts = new ArrayList<>();

  /** How often each machine has read an entry, or listed the statuses of one. */
  private final Map<String, Integer> listsRead = new TreeMap<>();

  private enum Kind {
    CURRENT,
    /** As ba281d02 and ClickHouse: it neither writes summaries nor reads them. */
    FORMER,
    /** Its own definition of the cluster has the hosts in another order. */
    REORDERED,
    /** The planted fault: it marks an older summary as that of its new entry. */
    STALE
  }

  private void start(long seed, IntFunction<Kind> kinds, UnaryOperator<DdlConfig> adjust) {
    world = new SimWorld(seed);
    hosts.clear();
    for (int i = 0; i < HOSTS; i++) {
      String name = name(i);
      Kind kind = kinds.apply(i);
      List<Cluster.Shard> shards =
          IntStream.range(0, HOSTS)
              .map(n -> kind == Kind.REORDERED ? HOSTS - 1 - n : n)
              .mapToObj(n -> Cluster.Shard.of(Cluster.Replica.at(name(n), 9000)))
              .toList();
      hosts.add(
          world.add(
              name,
              config -> config.withClusters(new Cluster("wide", shards)),
              session -> new Observed(session, name, kind)));
      startWorker(hosts.get(i), adjust);
    }
  }

  private static String name(int host) {
    return "host-" + host + ".example.invalid";
  }

  private static void startWorker(SimReplica host, UnaryOperator<DdlConfig> adjust) {
    host.call(
        Duration.ofMinutes(5),
        engine -> {
          ClusterDdl.start(
              engine,
              adjust
                  .apply(DdlConfig.of(host.name(), 9000))
                  .withScheduler(engine.config().distribution().scheduler().orElseThrow()));
          return engine;
        });
  }

  @AfterEach
  void stop() {
    world.close();
  }

  private static String append(String text) {
    return "ALTER TABLE t ON CLUSTER wide UPDATE s = s || '" + text + "' WHERE 1";
  }

  private boolean drained() {
    return world.keeper().children(DdlWorld.QUEUE).stream()
        .allMatch(
            entry ->
                world.keeper().children(DdlWorld.QUEUE + "/" + entry + "/finished").size()
                    == HOSTS);
  }

  /** Several initiators queue statements at once, while hosts lose sessions and power. */
  private void everyHostRunsTheQueueInOrder(long seed, IntFunction<Kind> kinds) {
    start(seed, kinds, config -> config);
    DdlWorld.sql(hosts.get(0), Duration.ofMinutes(5), CREATE);
    SplittableRandom random = world.random().split();
    world.setWeather(new Weather(0.2, 0.01, 0.01, 0.2));
    for (int round = 0; round < 4; round++) {
      SimReplica away = hosts.get(4 + random.nextInt(HOSTS - 4));
      away.crash();
      List<SimWorld.Task<List<String>>> tasks = new ArrayList<>();
      for (int i = random.nextInt(1, 4); i > 0; i--) {
        SimReplica initiator = hosts.get(random.nextInt(4));
        String statement = append("<" + round + "\\t\\n" + i + ">");
        tasks.add(
            world.begin(
                () ->
                    DdlWorld.sql(
                        initiator,
                        Duration.ofMinutes(5),
                        "SET distributed_ddl_task_timeout = 0",
                        statement)));
      }
      tasks.forEach(SimWorld.Task::join);
      world.run(Duration.ofMillis(random.nextInt(4000)));
      away.start();
      startWorker(away, config -> config);
    }
    world.setWeather(Weather.CALM);
    assertThat(world.runUntil(Duration.ofMinutes(30), this::drained))
        .as("the queue drains")
        .isTrue();
    String queued =
        String.join(
            "",
            hosts
                .get(0)
                .sql(
                    "SELECT any(extract(query, '<.*>')) FROM system.distributed_ddl_queue GROUP BY"
                        + " entry ORDER BY entry"));
    assertThat(queued).contains("<0", "<3");
    for (SimReplica host : hosts) {
      host.call(
          Duration.ofMinutes(5),
          engine -> {
            engine.runBackgroundWork();
            return engine;
          });
      assertThat(host.sql("SELECT s FROM t"))
          .as("seed %d, %s", seed, host.name())
          .containsExactly(queued.translateEscapes());
    }
  }

  @Test
  @Tag("sweep")
  void hostsOfAllKindsRunTheSameStatements() {
    for (int i = 0; i < Seeds.count(Sweep.size(2, 30)); i++) {
      if (i > 0) {
        world.close();
      }
      everyHostRunsTheQueueInOrder(
          SEED + i,
          host -> List.of(Kind.CURRENT, Kind.FORMER, Kind.CURRENT, Kind.REORDERED).get(host % 4));
    }
  }

  @Test
  @Tag("sweep")
  void aSummaryOfAnotherEntryIsCaught() {
    assertThatThrownBy(() -> everyHostRunsTheQueueInOrder(Seeds.FIXED, host -> Kind.STALE))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("host-");
  }

  @Test
  void onlyHostsThatDoNotKnowTheListReadIt() {
    start(
        SEED,
        host -> host == 1 ? Kind.FORMER : host == 2 ? Kind.REORDERED : Kind.CURRENT,
        config -> config);
    for (int i = 0; i < 3; i++) {
      assertThat(
              DdlWorld.sql(
                  hosts.get(0),
                  Duration.ofMinutes(5),
                  "CREATE DATABASE d" + i + " ON CLUSTER wide"))
          .hasSize(HOSTS);
    }
    world.run(Duration.ofMinutes(10)); // the cleaners run ten times
    assertThat(listsRead).isEqualTo(Map.of(name(0), 3, name(1), 3, name(2), 1));
    assertThat(world.keeper().get(DdlWorld.QUEUE).orElseThrow().text()).isEmpty();
  }

  @Test
  void aStatementWithAKeyHasNoSummary() {
    start(SEED, host -> Kind.CURRENT, config -> config);
    String shown =
        "SELECT value FROM system.zookeeper WHERE path IN ('/clickhouse/task_queue', '"
            + DdlWorld.QUEUE
            + "')";
    assertThat(
            DdlWorld.sql(
                hosts.get(0),
                Duration.ofMinutes(5),
                "CREATE VIEW v ON CLUSTER wide AS SELECT encrypt('aes-128-ecb', 'text', 'the key of"
                    + " 16 by') AS e",
                shown))
        .anyMatch(line -> line.contains("[HIDDEN]"))
        .noneMatch(line -> line.contains("the key of"));
  }

  @Test
  void anOfflineHostIsAwaitedOrNamedAndKeepsItsEntries() {
    UnaryOperator<DdlConfig> small =
        config -> config.withCleanup(1, Duration.ofDays(7), Duration.ofMinutes(1));
    start(SEED, host -> Kind.CURRENT, small);
    SimReplica initiator = hosts.get(0);
    SimReplica away = hosts.get(5);
    away.stop();
    assertThat(
            DdlWorld.sql(
                initiator,
                Duration.ofSeconds(20),
                "SET distributed_ddl_output_mode = 'throw_only_active'",
                "CREATE DATABASE a ON CLUSTER wide"))
        .hasSize(HOSTS);
    assertThatThrownBy(
            () ->
                DdlWorld.sql(initiator, Duration.ofMinutes(5), "CREATE DATABASE b ON CLUSTER wide"))
        .hasMessageContainingAll("1 of 18 hosts", away.name() + ":9000 offline");
    SimWorld.Task<List<String>> waiting =
        world.begin(
            () ->
                DdlWorld.sql(
                    initiator,
                    Duration.ofHours(1),
                    "SET distributed_ddl_task_timeout = 3000",
                    "SYSTEM WAIT DDL 'query-0000000000'"));
    listsRead.clear();
    world.run(Duration.ofMinutes(10));
    assertThat(listsRead).as("the cleaners only count").containsOnlyKeys(name(0));
    assertThat(world.keeper().children(DdlWorld.QUEUE)).hasSize(2);
    away.start();
    startWorker(away, small);
    assertThat(waiting.join()).hasSize(HOSTS);
    assertThat(away.sql("SELECT name FROM system.databases WHERE length(name) = 1"))
        .containsExactly("a", "b");
    world.run(Duration.ofMinutes(3));
    assertThat(world.keeper().children(DdlWorld.QUEUE)).containsExactly("query-0000000001");
  }

  private final class Observed extends ForwardingCoordinator {
    private final String name;
    private final Kind kind;

    Observed(Coordinator session, String name, Kind kind) {
      super(session);
      this.name = name;
      this.kind = kind;
    }

    @Override
    public List<MultiResult> pipeline(List<List<Op>> transactions) {
      return session.pipeline(
          transactions.stream().map(ops -> ops.stream().map(this::sent).toList()).toList());
    }

    private Op sent(Op op) {
      if (op.kind() != Op.Kind.SET || !op.path().equals(DdlWorld.QUEUE)) {
        return op;
      }
      byte[] before = world.keeper().get(DdlWorld.QUEUE).orElseThrow().data();
      return switch (kind) {
        case FORMER -> Op.check(op.path(), Op.ANY);
        case STALE -> before.length == 0 ? op : new Op(op.kind(), op.path(), before, op.version());
        default -> op;
      };
    }

    @Override
    public List<Optional<Znode>> read(List<Read> reads) {
      for (Read read : reads) {
        if (read.path()
            .matches(DdlWorld.QUEUE + "/query-[0-9]+" + (read.ofChildren() ? "/finished" : ""))) {
          listsRead.merge(name, 1, Integer::sum);
        }
      }
      return session.read(
          reads.stream()
              .map(
                  read ->
                      kind == Kind.FORMER && read.equals(Read.data(DdlWorld.QUEUE))
                          ? Read.data("/none")
                          : read)
              .toList());
    }
  }
}
