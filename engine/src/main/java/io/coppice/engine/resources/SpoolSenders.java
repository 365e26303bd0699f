package io.coppice.engine.resources;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Remembers whether the spool of an earlier release has lately sent a block to any table.
 * Thread-safe.
 */
public final class SpoolSenders {
  /** So long after its last block, a sender of an earlier release is taken to be gone. */
  private static final Duration EARLIER_SENDER = Duration.ofHours(1);

  private volatile OptionalLong earlierNanos = OptionalLong.empty();

  /**
   * Notes whether a spool sends the identities of its blocks, and tells whether all lately have.
   */
  public boolean allSendIdentities(boolean thisOne, long nowNanos) {
    if (!thisOne) {
      earlierNanos = OptionalLong.of(nowNanos);
    }
    return earlierNanos.stream().allMatch(then -> nowNanos - then > EARLIER_SENDER.toNanos());
  }
}
