package io.coppice.keeper.raft;

import io.coppice.keeper.state.Tree;
import io.coppice.keeper.store.Changelog;
import io.coppice.keeper.store.Snapshots;
import java.util.List;
import java.util.OptionalLong;

/**
 * How a replica runs.
 *
 * @param initialVoters the members at its first start; without {@code id} if it joins an ensemble
 * @param recover whether it replaces its snapshots by the leader's before it starts
 * @param snapshotDistance log entries between snapshots
 * @param memoryLimitBytes the size of the tree from which a leader refuses to let it grow
 * @param reapPeriodMillis how often a leader looks for empty containers and expired znodes
 * @param recoverIntervalMillis a member of an ensemble recovers by itself, unless it has recovered
 *     within this time; empty if it never does
 */
public record ReplicaConfig(
    int id,
    List<Integer> initialVoters,
    boolean recover,
    DigestMode digest,
    int snapshotDistance,
    boolean zstd,
    Changelog.Limits logLimits,
    long memoryLimitBytes,
    long reapPeriodMillis,
    Tampering tampering,
    Snapshots.Policy snapshots,
    OptionalLong recoverIntervalMillis) {

  /** A replica that keeps three full snapshots, and recovers only when it is told to. */
  public ReplicaConfig(
      int id,
      List<Integer> initialVoters,
      boolean recover,
      DigestMode digest,
      int snapshotDistance,
      boolean zstd,
      Changelog.Limits logLimits,
      long memoryLimitBytes,
      long reapPeriodMillis,
      Tampering tampering) {
    this(
        id,
        initialVoters,
        recover,
        digest,
        snapshotDistance,
        zstd,
        logLimits,
        memoryLimitBytes,
        reapPeriodMillis,
        tampering,
        Snapshots.Policy.FULL,
        OptionalLong.empty());
  }

  /** How the digest is kept. */
  public enum DigestMode {
    OFF,
    INCREMENTAL,
    /** Also computed from the whole tree at each commit. */
    RECOMPUTED
  }

  /** Where tests plant a divergence. */
  public interface Tampering {
    Tampering NONE = (committing, index, tree) -> tree;

    /** The tree to go on with after an entry was preprocessed or committed. */
    Tree after(boolean committing, long index, Tree tree);
  }

  boolean hashed() {
    return digest != DigestMode.OFF;
  }
}
