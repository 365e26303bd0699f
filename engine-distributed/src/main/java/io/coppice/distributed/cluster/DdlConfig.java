package io.coppice.distributed.cluster;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Scheduler;
import java.time.Duration;
import java.util.Optional;

/**
 * How a host takes part in ON CLUSTER statements: ClickHouse's {@code distributed_ddl}.
 *
 * @param hostName this host's name, exactly as the clusters spell it
 * @param port this host's port in the clusters
 * @param path of the queue in ZooKeeper
 * @param replicasPath where hosts announce themselves in ZooKeeper
 * @param poolSize how many entries run at a time
 * @param maxTasks how many finished entries the queue keeps
 * @param taskLifetime after this time an entry is removed, even if a host has not run it
 * @param cleanupPeriod the time between two cleanups
 * @param scheduler runs the work instead of threads, for simulations
 */
public record DdlConfig(
    String hostName,
    int port,
    String path,
    String replicasPath,
    int poolSize,
    int maxTasks,
    Duration taskLifetime,
    Duration cleanupPeriod,
    Optional<Scheduler> scheduler) {

  public DdlConfig {
    Check.argument(
        !hostName.isEmpty(),
        "the DDL worker's hostName is empty; give this server's name in the cluster");
    Check.argument(
        0 <= port && port <= 65_535, "the DDL worker's port is %s, expected 0 to 65535", port);
    path = checked(path);
    replicasPath = checked(replicasPath);
    Check.argument(poolSize > 0, "the DDL worker's poolSize is %s, expected 1 or more", poolSize);
    Check.argument(maxTasks > 0, "the DDL queue's maxTasks is %s, expected 1 or more", maxTasks);
    Check.argument(
        taskLifetime.toMillis() > 0,
        "the DDL queue's taskLifetime is %s, expected at least 1 ms",
        taskLifetime);
    Check.argument(
        cleanupPeriod.toMillis() > 0,
        "the DDL queue's cleanupPeriod is %s, expected at least 1 ms",
        cleanupPeriod);
  }

  private static String checked(String path) {
    Check.argument(path.matches("(/[^/]+)+/?"), "ZooKeeper path '%s'", path);
    return path.replaceFirst("/$", "");
  }

  /** ClickHouse's defaults, except that eight entries run at a time. */
  public static DdlConfig of(String hostName, int port) {
    return new DdlConfig(
        hostName,
        port,
        "/clickhouse/task_queue/ddl",
        "/clickhouse/task_queue/replicas",
        8,
        1000,
        Duration.ofDays(7),
        Duration.ofSeconds(60),
        Optional.empty());
  }

  /** With other paths in ZooKeeper. */
  public DdlConfig withPaths(String queue, String replicas) {
    return new DdlConfig(
        hostName,
        port,
        queue,
        replicas,
        poolSize,
        maxTasks,
        taskLifetime,
        cleanupPeriod,
        scheduler);
  }

  /** With another number of entries that run at a time. */
  public DdlConfig withPoolSize(int other) {
    return new DdlConfig(
        hostName,
        port,
        path,
        replicasPath,
        other,
        maxTasks,
        taskLifetime,
        cleanupPeriod,
        scheduler);
  }

  /** With other limits for the cleaner. */
  public DdlConfig withCleanup(int tasks, Duration lifetime, Duration period) {
    return new DdlConfig(
        hostName, port, path, replicasPath, poolSize, tasks, lifetime, period, scheduler);
  }

  /** With a scheduler instead of threads. */
  public DdlConfig withScheduler(Scheduler other) {
    return new DdlConfig(
        hostName,
        port,
        path,
        replicasPath,
        poolSize,
        maxTasks,
        taskLifetime,
        cleanupPeriod,
        Optional.of(other));
  }
}
