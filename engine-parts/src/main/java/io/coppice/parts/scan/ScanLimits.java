package io.coppice.parts.scan;

/** The report that serial and parallel scans share. Stateless. */
final class ScanLimits {
  private ScanLimits() {}

  static ScanReport report(
      ScanReport chosen, long rowsRead, long rowsReturned, long compressed, long uncompressed) {
    return new ScanReport(
        chosen.parts(),
        chosen.partsRead(),
        chosen.granules(),
        chosen.granulesAfterPartition(),
        chosen.granulesAfterKey(),
        chosen.granulesAfterIndexes(),
        rowsRead,
        rowsReturned,
        compressed,
        uncompressed,
        chosen.rowsChosen(),
        chosen.ranges(),
        chosen.rowsCounted(),
        chosen.rowsByPartition(),
        chosen.indexes());
  }
}
