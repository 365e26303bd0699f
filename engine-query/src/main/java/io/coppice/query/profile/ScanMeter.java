package io.coppice.query.profile;

import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import java.util.Optional;

/** Collects what the scans of one table or projection choose and read. Thread-safe. */
final class ScanMeter implements Scan.Observer {
  private final String name;
  private Optional<ScanReport> chosen = Optional.empty();
  private long cachedGranules;
  private long boundedGranules;
  private long rowCount;
  private long compressedBytes;
  private long uncompressedBytes;
  private long cacheHits;
  private long cacheMisses;

  ScanMeter(String name) {
    this.name = name;
  }

  /** A source may give a scan up and open another, so the last choice counts. */
  @Override
  public synchronized void chose(ScanReport report, long cached, long bounded) {
    boundedGranules = bounded;
    chosen = Optional.of(report);
    cachedGranules = cached;
  }

  @Override
  public synchronized void read(long rows, long compressed, long uncompressed) {
    rowCount += rows;
    compressedBytes += compressed;
    uncompressedBytes += uncompressed;
  }

  @Override
  public synchronized void askedCache(long hits, long misses) {
    cacheHits += hits;
    cacheMisses += misses;
  }

  /** The figures; empty if no scan was opened. */
  synchronized Optional<Measurement.OfScan> measurement() {
    return chosen.map(
        report ->
            new Measurement.OfScan(
                name,
                report,
                cachedGranules,
                boundedGranules,
                rowCount,
                compressedBytes,
                uncompressedBytes,
                cacheHits,
                cacheMisses));
  }
}
