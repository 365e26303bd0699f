package io.coppice.s3;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Limits the heap of the parts that one store's uploads fill and send. Thread-safe. */
final class PartMemory {
  private final int limitMebibytes;
  private final Semaphore mebibytes;
  private final Semaphore senders;

  PartMemory(long limitBytes, int maxSenders) {
    limitMebibytes = (int) Math.max(1, Math.min(Integer.MAX_VALUE, limitBytes >> 20));
    mebibytes = new Semaphore(limitMebibytes, true);
    senders = new Semaphore(maxSenders);
  }

  /**
   * Parts of the usual size are limited by the number of threads. A part beyond the limit takes all
   * of it.
   */
  private int cost(int partBytes) {
    return partBytes <= S3Upload.PART_BYTES ? 0 : Math.min(limitMebibytes, partBytes >> 20);
  }

  /**
   * Waits until a part may be allocated. The caller must hold no other that it is still filling.
   */
  void reserve(int partBytes) {
    acquire(mebibytes, cost(partBytes));
  }

  void release(int partBytes) {
    mebibytes.release(cost(partBytes));
  }

  /** Waits until one more part may be sent. */
  void beginSending() {
    acquire(senders, 1);
  }

  void endSending() {
    senders.release();
  }

  private static void acquire(Semaphore permits, int count) {
    try {
      while (count > 0
          && !permits.tryAcquire(count, S3Requests.POLL_MILLIS, TimeUnit.MILLISECONDS)) {
        S3Requests.checkCancellation();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      S3Requests.checkCancellation();
    }
  }
}
