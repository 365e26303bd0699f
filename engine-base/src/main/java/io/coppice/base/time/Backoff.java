package io.coppice.base.time;

import java.time.Duration;

/**
 * How long to wait after failures in a row: twice as long after each.
 *
 * @param first the wait after one failure
 * @param longest that it grows to
 */
public record Backoff(Duration first, Duration longest) {
  /** The wait after so many failures, 1 or more. */
  public Duration after(int failures) {
    Duration wait = first.multipliedBy(1L << Math.min(failures - 1, 30));
    return wait.compareTo(longest) < 0 ? wait : longest;
  }
}
