package io.coppice.query.statement;

import com.sun.management.ThreadMXBean;
import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.time.SimTime;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import io.coppice.query.system.MetricLog;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Runs a script on the tables of {@link StatementFaultsTest}, enlarged in one dimension, and counts
 * its last step. The shards of its cluster are the engine itself. Besides SQL, a step can be one of
 * the background tasks in {@link Machine#run}.
 */
public final class GrowthTrials implements StepCounter.Trials {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
  private static final Pattern OTHER_TABLE = Pattern.compile("\\b(once|patched|source|copy)\\b");

  private final Map<String, SimDisk> directories = new HashMap<>();

  @Override
  public StepCounter.Cost run(String script, String dimension, int size) throws IOException {
    String table =
        OTHER_TABLE.matcher(script).results().map(MatchResult::group).findFirst().orElse("t");
    List<String> steps =
        List.of(script.replaceAll("INSERT INTO \\w++ (?!\\()", "$0(k, p, v, s) ").split("; "));
    try (Machine machine =
        new Machine(
            directory(enlarging(GrowthTest.Dimension.valueOf(dimension), size, table)).reboot())) {
      for (String step : steps.subList(0, steps.size() - 1)) {
        machine.run(step);
      }
      StepCounter.reset();
      long operations = machine.disk.operationCount();
      long before = THREADS.getCurrentThreadAllocatedBytes();
      machine.run(steps.get(steps.size() - 1));
      long bytes = THREADS.getCurrentThreadAllocatedBytes() - before;
      return new StepCounter.Cost(
          StepCounter.steps(), machine.disk.operationCount() - operations, bytes);
    }
  }

  private static List<String> enlarging(GrowthTest.Dimension dimension, int size, String table) {
    String insert =
        "INSERT INTO %s (k, p, v) SELECT number + 200, %s, number FROM numbers(%s) SETTINGS max_block_size = 1, max_insert_block_size = 1, min_insert_block_size_rows = 1";
    return switch (dimension) {
      case TABLES ->
          IntStream.range(0, size)
              .mapToObj(
                  i ->
                      i % 4 < 2
                          ? "CREATE TABLE more%s (k UInt8) ENGINE = MergeTree ORDER BY k"
                              .formatted(i)
                          : i % 4 == 2
                              ? "CREATE VIEW more%s AS SELECT k FROM more%s".formatted(i, i - 1)
                              : "CREATE MATERIALIZED VIEW more%s TO more%s AS SELECT k FROM more%s"
                                  .formatted(i, i - 2, i - 3))
              .toList();
      case PARTITIONS -> List.of(insert.formatted(table, "number + 10", size));
      case PARTS -> List.of(insert.formatted(table, "1", size));
      case COLUMNS -> {
        String add =
            IntStream.range(0, size)
                .mapToObj(i -> " ADD COLUMN more" + i + " UInt8")
                .collect(Collectors.joining(","));
        yield List.of(
            "ALTER TABLE " + table + add,
            "ALTER TABLE u" + (table.equals("t") ? add : " MODIFY COMMENT ''"),
            insert.formatted(table, "1", 1));
      }
    };
  }

  private SimDisk directory(List<String> enlarging) throws IOException {
    String key = enlarging.toString();
    if (!directories.containsKey(key)) {
      SimDisk disk = enlarging.isEmpty() ? new SimDisk(1) : directory(List.of()).reboot();
      disk.createDirectories("data");
      disk.createDirectories("backups");
      disk.syncDirectory("");
      try (Machine machine = new Machine(disk)) {
        for (String sql :
            enlarging.isEmpty()
                ? StatementFaultsTest.schema("index_granularity = 64")
                : enlarging) {
          machine.run(sql);
        }
      }
      directories.put(key, disk);
    }
    return directories.get(key);
  }

  /** An engine that does nothing by itself. */
  private static final class Machine implements AutoCloseable {
    private final FaultyDisk disk;
    private final SimTime time = new SimTime(1_700_000_000_000L);
    private Engine engine;

    Machine(SimDisk files) throws IOException {
      disk = new FaultyDisk(files);
      open();
    }

    private void open() throws IOException {
      Cluster two =
          Cluster.of(
              "two",
              Cluster.Shard.of(Cluster.Replica.at("a", 9000)),
              Cluster.Shard.of(Cluster.Replica.at("b", 9000)));
      engine =
          Engine.open(
              EngineConfig.on(disk.within("data"))
                  .withTime(time)
                  .withThreads(1)
                  .withBackgroundThreads(0)
                  .withDistribution(
                      DistributionConfig.of(Clusters.of(two))
                          .withConnector(replica -> engine.distribution().connect(replica))));
      engine.tables().stream()
          .limit(1)
          .forEach(table -> table.storage().state().resources().housekeeping().close());
      engine
          .backups()
          .configure(
              BackupConfig.DEFAULT.withDestinations(
                  Destinations.NONE.withDisk("backups", disk.within("backups"))));
      sql("SYSTEM STOP DISTRIBUTED SENDS");
    }

    void run(String step) throws IOException {
      switch (step) {
        case "restart" -> {
          engine.close();
          open();
        }
        case "an hour passes" -> time.advance(Duration.ofHours(1));
        case "work", "merge the new parts" -> engine.runBackgroundWork();
        case "clean" -> engine.tables().forEach(table -> table.storage().clean());
        case "idle" -> {
          MetricLog log = new MetricLog(1);
          for (int second = 0; second < 20; second++) {
            time.advance(Duration.ofSeconds(1));
            run("clean");
            log.sample(engine, Map.of());
            if (!engine.tables().stream().allMatch(table -> table.storage().isIdle())) {
              run("work");
            }
          }
        }
        // The clock stands, so only its size can end a batch.
        default ->
            sql(step.replace("async_insert_busy_timeout_max_ms", "async_insert_max_data_size"));
      }
    }

    private void sql(String lines) throws IOException {
      Session session = new Session(engine);
      try {
        session.update("SET max_partitions_per_insert_block = 0");
        for (String one : lines.split(";\n", -1)) {
          Texts.tsv(session, engine.allocator(), one);
        }
      } finally {
        session.end();
      }
    }

    @Override
    public void close() {
      engine.close();
    }
  }
}
