package io.coppice.simulation.distributed;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.catalog.Layout;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * One seeded run: clients insert through two Distributed tables into two replicated shards, while
 * machines crash, disks fill up, files are torn, and the network and ZooKeeper fail. Afterwards
 * each acknowledged row must be on its shard, and no row may be there twice.
 */
final class SpoolRun {
  private static final int INSERTS = 25;
  private static final int BACKLOG_FILES = 560;

  private final SimWorld world;
  private final SplittableRandom random;
  private final List<SimReplica> machines = new ArrayList<>();
  private final List<SimReplica> initiators = new ArrayList<>();
  private final Set<Long> attempted = new HashSet<>();
  private final Set<Long> acknowledged = new TreeSet<>();
  private int tornFiles;
  private long nextKey;
  private int tokens;

  /** Sets the machines up; {@code flaw} wraps each one's connections. */
  SpoolRun(SimWorld world, UnaryOperator<ShardConnector> flaw) {
    this.world = world;
    this.random = world.random().split();
    for (String name : List.of("front", "a1", "a2", "b")) {
      machines.add(world.add(name, config -> configured(config, name, flaw), session -> session));
    }
    for (SimReplica shard : machines.subList(1, 4)) {
      shard.sql(
          "CREATE TABLE t (k Int64) ENGINE = ReplicatedMergeTree('/%c', '{replica}')"
                  .formatted(shard.name().charAt(0))
              + " PARTITION BY k % 3 ORDER BY k");
    }
    initiators.addAll(machines.subList(0, 2));
    for (SimReplica initiator : initiators) {
      initiator.sql(
          "CREATE TABLE d (k Int64) ENGINE = Distributed(c, default, t, k) SETTINGS"
              + " background_insert_batch = %b, background_insert_split_batch_on_failure = %b"
                  .formatted(random.nextInt(4) > 0, random.nextInt(4) > 0));
    }
  }

  private static EngineConfig configured(
      EngineConfig config, String name, UnaryOperator<ShardConnector> flaw) {
    Cluster cluster =
        Cluster.of(
            "c",
            Shard.of(Replica.at("a1", 9000).withLocal(name.equals("a1")), Replica.at("a2", 9000))
                .withInternalReplication(true),
            Shard.of(Replica.at("b", 9000).withLocal(name.equals("b"))));
    return config
        .withDistribution(
            config
                .distribution()
                .withConnector(flaw.apply(config.distribution().connector().orElseThrow())))
        .withClusters(cluster);
  }

  void play() {
    insertAmongFaults();
    check();
  }

  private void insertAmongFaults() {
    world.setWeather(new Weather(0.5, 0.02, random.nextDouble(0.02), 0));
    world.shards().setFaultRate(random.nextDouble(0.5));
    List<SimWorld.Task<Boolean>> clients =
        List.of(world.begin(this::client), world.begin(this::client));
    while (!clients.stream().allMatch(SimWorld.Task::done)) {
      pause();
      mishap();
    }
    clients.forEach(SimWorld.Task::join);
    recover();
  }

  private void recover() {
    world.setWeather(Weather.CALM);
    world.shards().setFaultRate(0);
    for (SimReplica machine : machines) {
      machine.disk().crashAt(Long.MAX_VALUE).withCapacity(Long.MAX_VALUE);
      if (!machine.up()) {
        machine.start();
      }
    }
  }

  /**
   * The shards refuse some rows until a constraint is dropped, and the retries meet faults too.
   *
   * @return how many files were broken before that
   */
  long playRefusals() {
    List<SimReplica> shards = List.of(machines.get(1), machines.get(3));
    initiators.forEach(
        one ->
            one.sql("ALTER TABLE d MODIFY SETTING background_insert_split_batch_on_failure = 1"));
    shards.forEach(shard -> shard.sql("ALTER TABLE t ADD CONSTRAINT picky CHECK k % 5 != 0"));
    world.settle();
    insertAmongFaults();
    world.runUntil(Duration.ofMinutes(30), () -> total("data_files") == 0);
    world.run(Duration.ofMinutes(random.nextInt(1, 40))); // for some retries that fail
    long broken = total("broken_data_files");
    world.settle();
    world.shards().setFaultRate(random.nextDouble(0.3));
    shards.forEach(shard -> shard.sql("ALTER TABLE t DROP CONSTRAINT picky"));
    for (int left = random.nextInt(3) * 10; left > 0; left--) {
      pause();
      mishap();
    }
    recover();
    world.run(Duration.ofMinutes(2));
    assertThat(world.runUntil(Duration.ofMinutes(3), () -> refusedRows() == 0))
        .as("refused files are delivered")
        .isTrue();
    check();
    return broken;
  }

  /**
   * One view of shard b stores each row before another refuses it, and the table {@code t} refuses
   * rows itself. Only the latter may be sent again.
   */
  void playPartlyStored() {
    SimReplica front = initiators.get(0);
    SimReplica shard = machines.get(3);
    List.of(
            "ALTER TABLE t ADD CONSTRAINT picky CHECK k < 0",
            "CREATE TABLE entry (k Int64) ORDER BY k",
            "CREATE TABLE kept AS entry",
            "CREATE TABLE to_kept AS entry ENGINE = Distributed(c, default, kept, k)",
            "CREATE TABLE to_t AS entry ENGINE = Distributed(c, default, t, k)",
            "CREATE MATERIALIZED VIEW first TO to_kept AS SELECT k FROM entry",
            "CREATE MATERIALIZED VIEW second TO to_t AS SELECT k FROM entry")
        .forEach(shard::sql);
    front.sql("CREATE TABLE e (k Int64) ENGINE = Distributed(c, default, entry, k)");
    front.sql("ALTER TABLE d MODIFY SETTING background_insert_split_batch_on_failure = 1");
    int inserts = random.nextInt(1, 6);
    for (long key = 1; key < 4L * inserts; key += 4) {
      front.sql("INSERT INTO d VALUES (" + key + ")");
      front.sql(
          "INSERT INTO e SETTINGS distributed_foreground_insert = 0 VALUES (" + (key + 2) + ")");
      acknowledged.add(key);
      world.run(Duration.ofSeconds(random.nextInt(5, 100)));
      if (random.nextBoolean()) {
        front.crash();
        front.start();
      }
    }
    shard.sql("ALTER TABLE t DROP CONSTRAINT picky");
    world.run(Duration.ofMinutes(3));
    assertThat(shard.sql("SELECT k FROM kept"))
        .as("doubled rows")
        .doesNotHaveDuplicates()
        .hasSize(inserts);
    assertThat(shard.sql("SELECT k FROM t").stream().map(Long::valueOf))
        .containsExactlyInAnyOrderElementsOf(acknowledged);
    assertThat(front.sql("SELECT k FROM brokenRows(e)")).hasSize(inserts);
  }

  private long refusedRows() {
    return initiators.stream()
        .mapToLong(
            one -> Long.parseLong(one.sql("SELECT toInt64(count()) FROM brokenRows(d)").get(0)))
        .sum();
  }

  /** A backlog that is long enough for a large batch drains while the network fails. */
  void playBacklog() {
    SimReplica front = initiators.get(0);
    front.sql("CREATE OR REPLACE TABLE d (k Int64) ENGINE = Distributed(c, default, t, k)");
    front.sql("SYSTEM STOP DISTRIBUTED SENDS d");
    for (long key = 1; key < 6 * BACKLOG_FILES; key += 6) {
      front.sql("INSERT INTO d VALUES (" + key + ")");
      attempted.add(key);
      acknowledged.add(key);
    }
    world.shards().setFaultRate(0.5);
    front.sql("SYSTEM START DISTRIBUTED SENDS d");
    world.runUntil(Duration.ofMinutes(10), () -> total("data_files") == 0);
    world.shards().setFaultRate(0);
    check();
  }

  private void pause() {
    world.run(Duration.ofMillis(random.nextLong(1L << random.nextInt(1, 13))));
  }

  private boolean client() {
    for (int i = 0; i < INSERTS; i++) {
      List<Long> keys = new ArrayList<>();
      for (int row = random.nextInt(1, 5); row > 0; row--) {
        keys.add(nextKey++);
      }
      attempted.addAll(keys);
      boolean repeatable = random.nextInt(6) > 0;
      String insert = statement(keys, repeatable);
      int tries = repeatable ? random.nextInt(1, 4) : 1;
      while (tries-- > 0) {
        try {
          initiators.get(random.nextInt(initiators.size())).sql(Duration.ofMinutes(2), insert);
          acknowledged.addAll(keys);
          tries = Math.min(tries, random.nextInt(8) == 0 ? 1 : 0); // its reply may have been lost
        } catch (EngineException e) {
          pause();
        }
      }
      if (random.nextInt(3) == 0) {
        pause();
      }
    }
    return true;
  }

  private String statement(List<Long> keys, boolean repeatable) {
    List<String> settings = new ArrayList<>();
    settings.add("distributed_foreground_insert = " + (random.nextInt(6) == 0));
    settings.add("prefer_localhost_replica = " + random.nextBoolean());
    if (!repeatable) {
      settings.add("insert_deduplicate = 0");
    } else if (random.nextInt(4) == 0) {
      settings.add("insert_deduplication_token = 'token " + tokens++ + "'");
    }
    if (random.nextInt(4) == 0) {
      settings.add("max_insert_block_size = 2, min_insert_block_size_rows = 2");
    }
    return "INSERT INTO d SETTINGS %s VALUES %s"
        .formatted(
            String.join(", ", settings),
            keys.stream().map(key -> "(" + key + ")").collect(Collectors.joining(", ")));
  }

  private void mishap() {
    SimReplica machine = machines.get(random.nextInt(machines.size()));
    try {
      if (!machine.up()) {
        machine.disk().withCapacity(Long.MAX_VALUE);
        machine.start();
        return;
      }
      SimReplica initiator = initiators.get(random.nextInt(initiators.size()));
      switch (random.nextInt(10)) {
        case 0 -> machine.crash();
        case 1, 2 -> machine.disk().crashAt(machine.disk().operations() + random.nextInt(60));
        case 3 -> machine.stop();
        case 4 -> machine.disk().withCapacity(0);
        case 5 -> initiator.sql(Duration.ofSeconds(20), "SYSTEM FLUSH DISTRIBUTED d");
        case 6 -> tearAFile(initiator);
        default -> machines.forEach(each -> each.disk().withCapacity(Long.MAX_VALUE));
      }
    } catch (EngineException e) {
      world.trace(() -> "a mishap met another: " + e.getMessage());
    }
  }

  /** Leaves what a crash leaves of a file that was never synced or acknowledged. */
  private void tearAFile(SimReplica initiator) {
    initiator.call(
        Duration.ofMinutes(1),
        engine -> {
          Disk queue =
              initiator
                  .disk()
                  .within(
                      Layout.store(engine.storage(TableName.of("d")).uuid()) + "/shard2_replica1");
          queue.createDirectories("");
          byte[] signature = {(byte) 0xce, (byte) 0xb5, (byte) 0xfb, (byte) 0xd7, 0x0c, 100};
          AtomicFile.write(queue, (1000 + 1000 * tornFiles++) + ".bin", signature);
          return true;
        });
  }

  private long total(String column) {
    return initiators.stream()
        .map(
            machine ->
                machine.sql("SELECT toInt64(sum(" + column + ")) FROM system.distribution_queue"))
        .mapToLong(rows -> Long.parseLong(rows.get(0)))
        .sum();
  }

  private void check() {
    assertThat(world.runUntil(Duration.ofMinutes(30), () -> total("data_files") == 0))
        .as("the queues drain by themselves")
        .isTrue();
    assertThat(total("broken_data_files")).as("broken files").isLessThanOrEqualTo(tornFiles);
    world.run(Duration.ofSeconds(30)); // for inserts that arrive late
    world.settle();
    for (SimReplica replica : machines.subList(1, 4)) {
      int remainder = replica.name().equals("b") ? 1 : 0;
      List<Long> rows = replica.sql("SELECT k FROM t").stream().map(Long::valueOf).toList();
      assertThat(rows).as("doubled rows on %s", replica).doesNotHaveDuplicates();
      assertThat(rows)
          .as("invented rows on %s", replica)
          .allMatch(key -> attempted.contains(key) && key % 2 == remainder);
      assertThat(acknowledged.stream().filter(key -> key % 2 == remainder && !rows.contains(key)))
          .as("lost rows on %s", replica)
          .isEmpty();
    }
  }

  int acknowledgedRows() {
    return acknowledged.size();
  }
}
