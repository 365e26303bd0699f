package io.coppice.backup;

import io.coppice.backup.store.Destinations;
import io.coppice.base.check.Check;
import java.time.Duration;

/**
 * How an engine runs BACKUP and RESTORE: ClickHouse's {@code backups}. Immutable.
 *
 * @param zookeeperPath where the hosts of an ON CLUSTER operation meet
 * @param concurrentBackups whether a BACKUP may start while another runs
 * @param concurrentRestores the same for RESTORE
 * @param collectTimeout how long a BACKUP waits for replicas and for a stable set of tables
 */
public record BackupConfig(
    Destinations destinations,
    String zookeeperPath,
    boolean concurrentBackups,
    boolean concurrentRestores,
    Duration collectTimeout) {
  /** ClickHouse's defaults, without destinations. */
  public static final BackupConfig DEFAULT =
      new BackupConfig(
          Destinations.NONE, "/clickhouse/backups", true, true, Duration.ofMinutes(10));

  public BackupConfig {
    Check.argument(
        zookeeperPath.matches("(/[^/]+)+"),
        "the ZooKeeper path for backups is '%s', expected a path such as /a/b",
        zookeeperPath);
    Check.argument(
        collectTimeout.toMillis() > 0,
        "the timeout for collecting a backup's metadata is %s, expected 1 ms or more",
        collectTimeout);
  }

  /** With other destinations. */
  public BackupConfig withDestinations(Destinations other) {
    return new BackupConfig(
        other, zookeeperPath, concurrentBackups, concurrentRestores, collectTimeout);
  }

  /** With other rules for concurrent operations. */
  public BackupConfig withConcurrency(boolean backups, boolean restores) {
    return new BackupConfig(destinations, zookeeperPath, backups, restores, collectTimeout);
  }
}
