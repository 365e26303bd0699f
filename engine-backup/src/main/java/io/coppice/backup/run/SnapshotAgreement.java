package io.coppice.backup.run;

import io.coppice.backup.cluster.StageSync;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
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
  private static final String CONSISTENT = "consistent";
  private static final String AGAIN = "need_another_attempt: ";

  /**
   * A snapshot that all hosts accept. The caller closes it.
   *
   * @throws EngineException INCONSISTENT_METADATA_FOR_BACKUP after the configured time
   */
  BackupSource.Snapshot take() throws IOException {
    Duration limit = operation.config().collectTimeout();
    TimeSource time = operation.time();
    long start = time.monotonicNanos();
    BackupSettings settings = operation.settings();
    for (int attempt = 0; ; attempt++) {
      BackupSource.Snapshot snapshot =
          source.snapshot(
              operation.statement().elements(),
              settings.withData(),
              Optional.of(limit).filter(any -> settings.waitForRows()));
      Optional<String> obstacle = Optional.of("");
      try {
        obstacle = sync.isPresent() ? vote(sync.get(), snapshot, attempt) : snapshot.obstacle();
      } finally {
        if (obstacle.isPresent()) {
          snapshot.close();
        }
      }
      if (obstacle.isEmpty()) {
        return snapshot;
      }
      if (time.monotonicNanos() - start > limit.toNanos()) {
        throw EngineException.of(
            ErrorCode.INCONSISTENT_METADATA_FOR_BACKUP,
            "the tables kept changing for %d s: %s",
            limit.toSeconds(),
            obstacle.get());
      }
      if (attempt % 2 == 1) { // two attempts at a time, 0.1 s apart at first and 5 s at most
        operation
            .transfer()
            .pause(Duration.ofMillis(Math.min(5000, 100L << Math.min(attempt / 2, 6))));
      }
    }
  }

  private static Optional<String> vote(StageSync sync, BackupSource.Snapshot snapshot, int attempt)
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
            (obstacle.isPresent() ? obstacle : snapshot.obstacle())
                .map(why -> AGAIN + why)
                .orElse(CONSISTENT));
    return IntStream.range(0, votes.size())
        .filter(host -> !votes.get(host).equals(CONSISTENT))
        .mapToObj(host -> sync.describe(host) + ": " + votes.get(host).replace(AGAIN, ""))
        .findFirst();
  }
}
