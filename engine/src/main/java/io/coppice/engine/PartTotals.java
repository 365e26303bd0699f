package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.parts.set.PartSet;

/**
 * Sums over a table's active parts.
 *
 * @param mostParts of one partition
 * @param rows with those that a lightweight DELETE has marked
 */
public record PartTotals(int parts, int mostParts, long rows, long sizeBytes) {
  @Internal
  public static PartTotals of(PartSet.Totals totals) {
    return new PartTotals(
        totals.parts(), totals.mostInPartition(), totals.rowCount(), totals.sizeBytes());
  }
}
