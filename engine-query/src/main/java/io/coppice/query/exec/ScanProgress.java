package io.coppice.query.exec;

import io.coppice.parts.scan.ScanReport;

/** Adds the growing totals of one scan to a statement's progress. Confined to one thread. */
final class ScanProgress {
  private final ReadProgress progress;
  private long rowsExpected;
  private long rowsCounted;
  private long bytesCounted;

  ScanProgress(ReadProgress progress) {
    this.progress = progress;
  }

  /** Throws if the statement is cancelled or beyond a limit. */
  void count(ScanReport report) {
    progress.expect(report.rowsChosen() - rowsExpected);
    rowsExpected = report.rowsChosen();
    progress.add(report.rowsRead() - rowsCounted, report.uncompressedBytes() - bytesCounted);
    rowsCounted = report.rowsRead();
    bytesCounted = report.uncompressedBytes();
  }
}
