package io.coppice.query.profile;

import io.coppice.parts.scan.ScanReport;
import java.util.List;

/**
 * The final figures of a {@link Meter}, with those of the meters below it.
 *
 * @param isInput whether its rows go to its parent; false for a subquery in an expression
 * @param isConcealed whether only its rows, bytes and time may be shown
 * @param runCount how often it was planned, as in the steps of a recursive query
 * @param estimatedRows of its output; NaN if unknown, or if the user may not read all that the
 *     query reads
 * @param rowCount of its output
 * @param sizeBytes of its output, in Arrow vectors
 * @param nanos during which at least one thread worked for it, without the work of its inputs
 * @param threadCount the most threads that worked for it at once; 0 if it never ran
 */
public record Measurement(
    String title,
    List<String> details,
    boolean isInput,
    boolean isConcealed,
    int runCount,
    double estimatedRows,
    long rowCount,
    long sizeBytes,
    long nanos,
    int threadCount,
    long peakBytes,
    long spilledBytes,
    List<OfScan> scans,
    List<Measurement> children) {
  /**
   * The scans of a table or projection.
   *
   * @param chosen the parts and granules that the indexes left
   * @param cachedGranules those of them that the query condition cache skipped
   * @param boundedGranules the further ones that their bounds excluded
   * @param rowCount read from the parts, before any condition
   * @param cacheHits segments of columns that the cache of columns had
   */
  public record OfScan(
      String name,
      ScanReport chosen,
      long cachedGranules,
      long boundedGranules,
      long rowCount,
      long compressedBytes,
      long uncompressedBytes,
      long cacheHits,
      long cacheMisses) {}
}
