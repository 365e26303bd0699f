package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.cluster.StageSync;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.Backoff;
import io.coppice.base.time.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Takes snapshots until one is consistent. In a cluster, each host takes one, and after a barrier
 * checks that its tables are still the same. So all snapshots were current at that barrier.
 */
record SnapshotAgreement(Operation operation, BackupSource source, Optional<StageSync> sync) {
  /** The stage after the snapshots, if inserts were paused for them. Its vote is a warning. */
  static final String PAUSED = "pausing inserts";

  private static final Duration PAUSE_LIMIT = Duration.ofSeconds(10);
  private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(5));
  private static final int MAX_FAILED_PAUSES = 3;
  private static final String NOT_PAUSED = "inserts through materialized views could not be paused";
  private static final String CONSISTENT = "consistent";
  private static final String AGAIN = "need_another_attempt: ";

  /**
   * A snapshot that all hosts accept. The caller closes it.
   *
   * @param throughViews whether inserts through views are paused on all hosts meanwhile
   * @throws EngineException INCONSISTENT_METADATA_FOR_BACKUP after the configured time
   */
  BackupSource.Snapshot take(boolean throughViews) throws IOException {
    Duration limit = operation.config().collectTimeout();
    TimeSource time = operation.time();
    long start = time.monotonicNanos();
    int failedPauses = 0;
    for (int attempt = 0; ; attempt++) {
      boolean pausing = throughViews && failedPauses < MAX_FAILED_PAUSES;
      if (pausing) {
        snapshot().close(); // replicas catch up before the inserts have to wait
      }
      BackupSource.Snapshot snapshot;
      Optional<String> obstacle;
      try (BackupSource.Pause pause = pausing ? pause(attempt) : BackupSource.Pause.NONE) {
        snapshot = snapshot();
        try {
          obstacle =
              sync.isPresent()
                  ? vote(sync.get(), snapshot, pause, attempt)
                  : obstacle(snapshot, pause);
          if (obstacle.isEmpty() && throughViews) {
            report(pausing);
          }
        } catch (IOException | RuntimeException e) {
          snapshot.close();
          throw e;
        }
      }
      if (obstacle.isEmpty()) {
        return snapshot;
      }
      snapshot.close();
      failedPauses += obstacle.get().endsWith(NOT_PAUSED) ? 1 : 0;
      if (time.monotonicNanos() - start > limit.toNanos()) {
        throw EngineException.of(
            ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
            "the tables kept changing for %s s: %s; run the backup again, or raise backups/collect_metadata_timeout in the configuration",
            limit.toSeconds(),
            obstacle.get());
      }
      if (attempt % 2 == 1) { // two attempts at a time
        operation.transfer().pause(BACKOFF.after(attempt / 2 + 1));
      }
    }
  }

  private BackupSource.Snapshot snapshot() throws IOException {
    BackupSettings settings = operation.settings();
    return source.snapshot(
        operation.statement().elements(),
        settings.withData(),
        Optional.of(operation.config().collectTimeout()).filter(any -> settings.waitForRows()));
  }

  /** Returns when inserts through views are paused on all hosts. */
  private BackupSource.Pause pause(int attempt) {
    sync.ifPresent(hosts -> hosts.barrier("catching up (" + attempt + ")", ""));
    BackupSource.Pause pause = source.pauseViewInserts(PAUSE_LIMIT);
    try {
      sync.ifPresent(hosts -> hosts.barrier(PAUSED + " (" + attempt + ")", ""));
      return pause;
    } catch (RuntimeException e) {
      pause.close();
      throw e;
    }
  }

  private void report(boolean paused) {
    String warning = paused ? "" : NOT_PAUSED + ", so a restored view may disagree with its source";
    if (sync.isPresent()) {
      sync.get().reach(PAUSED, warning);
    } else if (!paused) {
      operation.warn(warning);
    }
  }

  private Optional<String> obstacle(BackupSource.Snapshot snapshot, BackupSource.Pause pause)
      throws IOException {
    boolean amongShards =
        sync.stream()
                .flatMap(all -> all.hosts().stream())
                .map(Participant::shard)
                .distinct()
                .count()
            > 1;
    return pause.held() ? snapshot.obstacle(amongShards) : Optional.of(NOT_PAUSED);
  }

  private Optional<String> vote(
      StageSync sync, BackupSource.Snapshot snapshot, BackupSource.Pause pause, int attempt)
      throws IOException {
    Map<String, String> versions = new TreeMap<>();
    snapshot.schemaVersions().forEach((path, version) -> versions.put(path, version.toString()));
    Optional<String> obstacle = Optional.empty();
    for (String vote : sync.barrier("gathering metadata (" + attempt + ")", Votes.text(versions))) {
      Function<String, Optional<String>> theirs = Votes.parse(vote);
      for (Map.Entry<String, String> own : versions.entrySet()) {
        if (theirs.apply(own.getKey()).filter(other -> !other.equals(own.getValue())).isPresent()) {
          obstacle = Optional.of("an ALTER has not reached all replicas of " + own.getKey());
        }
      }
    }
    List<String> votes =
        sync.barrier(
            "checking metadata (" + attempt + ")",
            (obstacle.isPresent() ? obstacle : obstacle(snapshot, pause))
                .map(why -> AGAIN + why)
                .orElse(CONSISTENT));
    return IntStream.range(0, votes.size())
        .filter(host -> !votes.get(host).equals(CONSISTENT))
        .mapToObj(host -> sync.describe(host) + ": " + votes.get(host).replace(AGAIN, ""))
        .findFirst();
  }
}
