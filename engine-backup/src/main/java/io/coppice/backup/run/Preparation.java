package io.coppice.backup.run;

import io.coppice.backup.cluster.StageSync;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The stage of a cluster's BACKUP in which the hosts send their spools. A host's vote has the keys
 * {@code rounds}, {@code views}, {@code unsent}, {@code writing} and {@code plan}. A host of
 * release 60fa973e votes nothing and knows no further stages, so with such a host there are none.
 * One of ba281d02 lacks {@code writing}, and those up to 0.4 lack {@code plan}.
 */
final class Preparation {
  private static final String STAGE = "preparing";
  private static final String ROUNDS = "rounds";
  private static final String VIEWS = "views";
  private static final String UNSENT = "unsent";

  /** In version 1 a host knows its ranges without elections, and its files appear whole. */
  private static final String WRITING = "writing";

  private static final String WRITING_VERSION = "1";

  /** With this key, a host can let one replica stand for all its tables. */
  private static final String PLAN = "plan";

  private Preparation() {}

  /** Sends this host's spools. Returns whether all hosts pause inserts through views. */
  static boolean run(Operation operation, BackupSource source, StageSync sync) throws IOException {
    BackupSource.Routes routes = source.routes(operation.statement().elements());
    List<String> votes =
        sync.barrier(
            STAGE,
            Votes.text(
                Map.of(
                    ROUNDS,
                    String.valueOf(routes.spoolDepth()),
                    VIEWS,
                    String.valueOf(routes.throughViews() && operation.settings().withData()),
                    WRITING,
                    WRITING_VERSION,
                    PLAN,
                    "1",
                    UNSENT,
                    String.join("; ", send(operation, source)))));
    if (!allNew(votes)) {
      return false;
    }
    // Rows that one spool sends can end up in another host's spool.
    int rounds = values(votes, ROUNDS).stream().mapToInt(Integer::parseInt).max().orElse(0);
    for (int round = 2; round <= rounds; round++) {
      send(operation, source);
      sync.barrier(STAGE + " (" + round + ")", "");
    }
    return pauses(votes);
  }

  /**
   * Waits for the stage, and names a host that needs elections and cannot resume, if there is one.
   */
  static Optional<String> earlierHost(StageSync sync) {
    List<String> votes = sync.votes(STAGE);
    return IntStream.range(0, votes.size())
        .filter(
            host ->
                !Votes.parse(votes.get(host)).apply(WRITING).equals(Optional.of(WRITING_VERSION)))
        .mapToObj(sync::describe)
        .findFirst();
  }

  /** Waits for the stage, and tells which {@link BackupPlan} all hosts can compute. */
  static boolean plansByHost(StageSync sync) {
    List<String> votes = sync.votes(STAGE);
    return values(votes, PLAN).size() == votes.size();
  }

  private static boolean allNew(List<String> votes) {
    return values(votes, ROUNDS).size() == votes.size();
  }

  private static boolean pauses(List<String> votes) {
    return allNew(votes) && values(votes, VIEWS).contains("true");
  }

  private static List<String> send(Operation operation, BackupSource source) throws IOException {
    BackupSettings settings = operation.settings();
    return settings.waitForRows()
        ? source.sendSpools(operation.statement().elements(), settings.allowIncomplete())
        : List.of();
  }

  private static List<String> values(List<String> votes, String key) {
    return votes.stream().flatMap(vote -> Votes.parse(vote).apply(key).stream()).toList();
  }

  /** For the initiator, after the snapshots: what the hosts have left out. */
  static List<String> warnings(StageSync sync) {
    List<String> warnings = new ArrayList<>();
    List<String> votes = sync.votes(STAGE);
    for (int host = 0; host < votes.size(); host++) {
      for (String unsent : values(votes.subList(host, host + 1), UNSENT)) {
        if (!unsent.isEmpty()) {
          warnings.add("the backup lacks rows of " + sync.describe(host) + ": " + unsent);
        }
      }
    }
    if (pauses(votes)) {
      sync.votes(SnapshotAgreement.PAUSED).stream()
          .filter(vote -> !vote.isEmpty())
          .distinct()
          .forEach(warnings::add);
    }
    return warnings;
  }
}
