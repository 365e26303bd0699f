package io.coppice.replicated.execute;

import io.coppice.parts.name.PartName;
import io.coppice.replicated.znode.ReplicaAddress;

/**
 * A part on its way here, as system.replicated_fetches tells of it.
 *
 * @param sourcePath of the replica that sends it
 * @param startedNanos by the monotonic clock
 */
public record FetchInfo(
    PartName part,
    String sourcePath,
    ReplicaAddress source,
    boolean toDetached,
    long startedNanos,
    long doneBytes,
    long totalBytes,
    long threadId) {
  /** A fetch that the calling thread runs. */
  public FetchInfo(
      PartName part,
      String sourcePath,
      ReplicaAddress source,
      boolean toDetached,
      long startedNanos,
      long doneBytes,
      long totalBytes) {
    this(
        part,
        sourcePath,
        source,
        toDetached,
        startedNanos,
        doneBytes,
        totalBytes,
        Thread.currentThread().getId());
  }
}
