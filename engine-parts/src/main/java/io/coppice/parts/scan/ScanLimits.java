package io.coppice.parts.scan;

import io.coppice.parts.column.Vectors;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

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
