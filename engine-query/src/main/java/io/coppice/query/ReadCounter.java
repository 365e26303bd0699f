package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;

/**
 * What a statement has read so far. The statement counts, batch by batch, and ends where it does so
 * once it was cancelled or the thread interrupted; any thread may ask.
 */
public final class ReadCounter {
  private final LongAdder rows = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private volatile boolean cancelled;
  private volatile Runnable timeCheck = () -> {};
  private final Runnable progress;

  ReadCounter(Runnable progress) {
    this.progress = progress;
  }

  /**
   * Lets the statement end by TIMEOUT_EXCEEDED where it would if cancelled, once a time has passed.
   */
  void limit(TimeSource time, Duration limit) {
    long begun = time.monotonicNanos();
    timeCheck =
        () -> {
          if (time.monotonicNanos() - begun > limit.toNanos()) {
            throw EngineException.of(
                ErrorCode.TIMEOUT_EXCEEDED,
                "the statement has taken more than max_execution_time, %d ms",
                limit.toMillis());
          }
        };
  }

  /**
   * Counts what was read.
   *
   * @throws EngineException QUERY_WAS_CANCELLED
   */
  void add(long moreRows, long moreBytes) {
    refuseIfCancelled();
    rows.add(moreRows);
    bytes.add(moreBytes);
  }

  /** Lets the statement end when it reads or gives its next batch; any thread may call it. */
  void cancel() {
    cancelled = true;
  }

  /**
   * Ends the statement if it was cancelled, or the thread that asks was interrupted.
   *
   * @throws EngineException QUERY_WAS_CANCELLED
   */
  void refuseIfCancelled() {
    timeCheck.run();
    progress.run();
    if (cancelled || Thread.currentThread().isInterrupted()) {
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED, "the query was cancelled before its end");
    }
  }

  /** Rows of tables, files and table functions. */
  public long rows() {
    return rows.sum();
  }

  /** Their bytes, as they are held in memory. */
  public long bytes() {
    return bytes.sum();
  }
}
