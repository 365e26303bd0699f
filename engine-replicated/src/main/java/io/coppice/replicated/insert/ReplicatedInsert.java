package io.coppice.replicated.insert;

import io.coppice.base.check.Check;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;

/**
 * What an insert into a replicated table asks for. Each {@code with} method gives a changed copy.
 *
 * @param quorum {@code insert_quorum}: replicas that must have the rows before the insert returns;
 *     0 or 1 for this one alone, or {@link #MAJORITY}
 * @param quorumTimeout {@code insert_quorum_timeout}
 * @param parallel {@code insert_quorum_parallel}; if not, inserts with a quorum wait in line
 * @param version {@code insert_deduplication_version}
 * @param patience how long it waits for a coordinator that has left a commit unanswered
 */
public record ReplicatedInsert(
    int quorum,
    Duration quorumTimeout,
    boolean parallel,
    DedupIds.Version version,
    Duration patience) {
  /** {@code insert_quorum = 'auto'}: more than half of all replicas. */
  public static final int MAJORITY = -1;

  /** No quorum; the ids that the replicas need. */
  public static final ReplicatedInsert DEFAULT =
      new ReplicatedInsert(
          0, Duration.ofMinutes(10), true, DedupIds.Version.AUTO, Duration.ofSeconds(30));

  public ReplicatedInsert {
    Check.argument(
        quorum >= MAJORITY,
        "the quorum of an insert is %s, expected a number of replicas or MAJORITY",
        quorum);
  }

  /** So many replicas must have the rows within a time. */
  public ReplicatedInsert withQuorum(int replicas, Duration timeout) {
    return new ReplicatedInsert(replicas, timeout, parallel, version, patience);
  }

  /** Whether inserts wait for their quorums side by side. */
  public ReplicatedInsert withParallel(boolean beside) {
    return new ReplicatedInsert(quorum, quorumTimeout, beside, version, patience);
  }

  /** Which ids blocks are known by. */
  public ReplicatedInsert withVersion(DedupIds.Version other) {
    return new ReplicatedInsert(quorum, quorumTimeout, parallel, other, patience);
  }

  /** How long an unanswered commit is waited for. */
  public ReplicatedInsert withPatience(Duration other) {
    return new ReplicatedInsert(quorum, quorumTimeout, parallel, version, other);
  }

  /** What the settings of a statement ask for. */
  public static ReplicatedInsert of(Map<String, Literal> settings) {
    long quorum = InsertKeys.INSERT_QUORUM.in(settings).orElse(MAJORITY);
    long timeoutMillis = InsertKeys.INSERT_QUORUM_TIMEOUT.in(settings).toMillis();
    String version = InsertKeys.INSERT_DEDUPLICATION_VERSION.in(settings);
    return DEFAULT
        .withQuorum(
            (int) Math.min(Integer.MAX_VALUE, quorum),
            Duration.ofMillis(Math.min(Integer.MAX_VALUE, timeoutMillis)))
        .withParallel(InsertKeys.INSERT_QUORUM_PARALLEL.in(settings))
        .withVersion(DedupIds.Version.valueOf(version.toUpperCase(Locale.ROOT)));
  }
}
