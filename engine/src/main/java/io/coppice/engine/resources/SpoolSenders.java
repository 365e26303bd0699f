package io.coppice.engine.resources;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Remembers whether the spool of an earlier release has lately sent a block to any table. A
 * directory that such a release has left counts as if one had, because its cluster is being
 * upgraded. Thread-safe.
 */
public final class SpoolSenders {
  /** So long after its last block, a sender of an earlier release is taken to be gone. */
  private static final Duration EARLIER_SENDER = Duration.ofHours(1);

  /** Exists once no such sender was left. */
  private static final String MARK = "coppice_upgraded_senders.txt";

  private final Disk disk;
  private final AtomicBoolean marked;
  private volatile OptionalLong earlierNanos = OptionalLong.empty();

  SpoolSenders(Disk disk, long nowNanos) throws IOException {
    this.disk = disk;
    this.marked = new AtomicBoolean(disk.exists(MARK));
    if (!marked.get() && disk.exists("metadata")) {
      earlierNanos = OptionalLong.of(nowNanos);
    }
  }

  /**
   * Notes whether a spool sends the identities of its blocks, and tells whether all lately have.
   */
  public boolean allSendIdentities(boolean thisOne, long nowNanos) {
    if (!thisOne) {
      earlierNanos = OptionalLong.of(nowNanos);
    }
    boolean all =
        earlierNanos.stream().allMatch(then -> nowNanos - then > EARLIER_SENDER.toNanos());
    if (all && !marked.getAndSet(true)) {
      try {
        AtomicFile.write(disk, MARK, "version 1\n".getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        marked.set(false); // the next block tries again
      }
    }
    return all;
  }
}
