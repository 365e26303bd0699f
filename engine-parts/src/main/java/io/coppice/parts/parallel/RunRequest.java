package io.coppice.parts.parallel;

/**
 * The runs that a consumer wants. Each operator passes the request on to its input.
 *
 * @param maxBatches how many batches of a scan a run may have
 * @param holdsRows whether the consumer keeps all rows of a run in memory. An operator that can
 *     multiply or widen rows gives no runs then.
 * @param rowNanos about what a row costs after the scan. Costly rows make short runs.
 * @param picksRows whether the consumer reads most columns in only a few rows
 */
public record RunRequest(int maxBatches, boolean holdsRows, long rowNanos, boolean picksRows) {
  /** For a consumer that keeps the rows of a run. */
  public static RunRequest held(int maxBatches) {
    return new RunRequest(maxBatches, true, 0, false);
  }

  /** For a consumer that keeps the first few rows of an order. */
  public static RunRequest picked(int maxBatches) {
    return new RunRequest(maxBatches, true, 0, true);
  }

  /** For a consumer that aggregates or spills the rows as they come. */
  public static RunRequest streamed(long rowNanos) {
    return new RunRequest(Integer.MAX_VALUE, false, rowNanos, false);
  }

  /** This request with a further cost of each row. */
  public RunRequest costing(long moreNanos) {
    return new RunRequest(maxBatches, holdsRows, rowNanos + moreNanos, picksRows);
  }
}
