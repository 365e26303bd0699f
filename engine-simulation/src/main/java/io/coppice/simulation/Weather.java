package io.coppice.simulation;

import java.time.Duration;

/**
 * How often things go wrong between processes and the coordinator. All are shares, 0 to 1.
 *
 * @param delays of messages and tasks that are held up, so that others overtake them
 * @param stalls of those delays that may last seconds, not a millisecond
 * @param faults of transactions that meet silence; more of those that commit a part, fewer of reads
 * @param lagging of sessions whose reads lag
 */
public record Weather(double delays, double stalls, double faults, double lagging) {
  /** Nothing fails; the order of things still varies with the seed. */
  public static final Weather CALM = new Weather(0.1, 0, 0, 0);

  /** The longest that the coordinator keeps a session which its process has given up. */
  public static final Duration LONGEST_LINGER = Duration.ofSeconds(10);
}
