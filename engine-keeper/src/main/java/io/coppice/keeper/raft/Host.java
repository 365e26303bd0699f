package io.coppice.keeper.raft;

import io.coppice.base.time.TimeSource;
import io.coppice.keeper.store.Membership;
import java.util.Random;

/**
 * What a replica needs from the process around it. All tasks but background work share one thread.
 */
public interface Host {
  /** Runs a task after the input that is waiting now. Any thread may call this. */
  void later(Runnable task);

  void schedule(long delayMillis, Runnable task);

  /** Runs slow work on another thread, one piece after the other. */
  void background(Runnable work);

  /** Sends a message to another member. It may be lost, repeated or overtaken. */
  void send(int member, byte[] message);

  /** Says who the members are now, with the addresses of those that were added later. */
  void membersChanged(Membership membership);

  TimeSource time();

  Random random();

  /** Milliseconds on the monotonic clock. */
  default long nowMillis() {
    return time().monotonicNanos() / 1_000_000;
  }
}
